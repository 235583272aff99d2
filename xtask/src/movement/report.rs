//! The table and the picture.

use super::method::{Growth, KEY_COUNT, Method, Share, VNODES};

pub(super) const DOCUMENT: &str = "key-movement.md";
pub(super) const PICTURE: &str = "images/key-movement.svg";

/// Sizes in the picture, in pixels.
const LINE_HEIGHT: usize = 20;
const ROW_HEIGHT: usize = LINE_HEIGHT * (Method::ALL.len() + 1);
const TITLE_HEIGHT: usize = 48;
const BAR_LEFT: u64 = 210;
const BAR_WIDTH_MAX: u64 = 500;

pub(super) struct Report {
    rows: Vec<Row>,
}

struct Row {
    growth: Growth,
    cells: [Cell; Method::ALL.len()],
}

struct Cell {
    method: Method,
    measured: Share,
    expected: Share,
}

impl Report {
    pub(super) fn measure(growths: &[Growth]) -> Report {
        let row = |&growth: &Growth| Row {
            growth,
            cells: Method::ALL.map(|method| Cell {
                method,
                measured: method.measure(growth),
                expected: method.expected(growth),
            }),
        };
        Report { rows: growths.iter().map(row).collect() }
    }

    /// `to_root` is the way from the folder of the document to the one that contains `images`.
    pub(super) fn document(&self, to_root: &str) -> String {
        let names = Method::ALL.map(Method::name).join(" | ");
        let alignment = "--:|".repeat(Method::ALL.len());
        let rows: String = self.rows.iter().map(Row::markdown).collect();
        format!(
            "# Keys that move when a cluster grows

`cargo xtask movement` writes this file. Do not edit it.

Each cell shows the share of {KEY_COUNT} keys that moved, with the expected share in brackets.

| nodes | {names} |
|---|{alignment}
{rows}
![The table as bars]({to_root}{PICTURE})

A cluster grows from N to M nodes. The new nodes need (M − N) / M of the keys, so no balanced method moves fewer.

- **Modulo** takes the remainder of the hash. It moves 1 − gcd(N, M) / M. That is the minimum only if M is a multiple of N.
- **Rendezvous** takes the node with the highest hash of key and node. It moves the minimum, but each lookup visits all nodes.
- **Jump** moves the minimum and needs no memory. Its nodes are numbered, and only the last one can leave.
- **Ring** moves the minimum on average. Each node has {VNODES} tokens here, and their random positions cause the deviation. Only the ring
  moves whole ranges of hashes, so a store can copy them without a lookup for each key.
"
        )
    }

    pub(super) fn picture(&self) -> String {
        let (width, height) = (BAR_LEFT + BAR_WIDTH_MAX + 30, TITLE_HEIGHT + ROW_HEIGHT * self.rows.len());
        let tops = (TITLE_HEIGHT..).step_by(ROW_HEIGHT);
        let rows: String = self.rows.iter().zip(tops).map(|(row, top)| row.svg(top)).collect();
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" font-family="sans-serif" font-size="13">
<rect width="100%" height="100%" fill="white"/>
<text x="12" y="26" font-size="15">Share of keys that move. Black marks show the expected share.</text>
{rows}</svg>
"#
        )
    }
}

impl Row {
    fn markdown(&self) -> String {
        let cells = self.cells.each_ref().map(|cell| format!("{} ({})", cell.measured, cell.expected));
        format!("| {} | {} |\n", self.growth, cells.join(" | "))
    }

    fn svg(&self, top: usize) -> String {
        let bars: String =
            self.cells.iter().zip((top..).step_by(LINE_HEIGHT)).map(|(cell, top)| cell.svg(top)).collect();
        format!("<text x=\"12\" y=\"{top}\" dy=\"12\" font-weight=\"bold\">{} nodes</text>\n{bars}", self.growth)
    }
}

impl Cell {
    fn svg(&self, top: usize) -> String {
        let (name, measured) = (self.method.name(), self.measured);
        let [bar, mark] = [self.measured, self.expected].map(|share| share.per_mille * BAR_WIDTH_MAX / 1000);
        let label = bar.max(mark) + 8;
        let colour = if matches!(self.method, Method::Modulo) { "#e69f00" } else { "#56b4e9" };
        format!(
            r#"<g transform="translate({BAR_LEFT} {top})">
  <text x="-8" y="12" text-anchor="end">{name}</text><rect width="{bar}" height="16" fill="{colour}"/>
  <path d="M{mark} -1v18" stroke="black" stroke-width="2"/><text x="{label}" y="12">{measured}</text>
</g>
"#
        )
    }
}
