//! A chart of dots, as SVG. All panels have one scale, which begins at 0.

use super::Figure;

pub(crate) struct Panel {
    pub(crate) heading: String,
    pub(crate) lines: Vec<Line>,
}

pub(crate) struct Line {
    pub(crate) label: String,
    /// An index into [`COLOURS`].
    pub(crate) colour: usize,
    pub(crate) dots: Vec<Figure>,
    /// The figures as text, behind the last dot.
    pub(crate) text: String,
}

/// Colours that colour-blind readers can tell apart (Okabe and Ito).
const COLOURS: [&str; 4] = ["#0072b2", "#e69f00", "#009e73", "#cc79a7"];

/// Sizes in pixels.
const WIDTH: u64 = 760;
const AXIS_LEFT: u64 = 130;
const AXIS_WIDTH: u64 = 530;
const LINE_HEIGHT: u64 = 19;

pub(super) fn render(title: &str, panels: &[Panel]) -> String {
    let highest = panels.iter().flat_map(|panel| &panel.lines).flat_map(|line| &line.dots).max();
    let highest = highest.map_or(1, |figure| figure.0.max(1));
    let (mut body, mut y) = (String::new(), 30);
    for Panel { heading, lines } in panels {
        y += LINE_HEIGHT + 8;
        body += &format!("<text x=\"12\" y=\"{y}\" font-weight=\"bold\">{heading}</text>\n");
        for line in lines {
            y += LINE_HEIGHT;
            body += &line.svg(y, highest);
        }
    }
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{}" font-family="sans-serif" font-size="13">
<rect width="100%" height="100%" fill="white"/>
<text x="12" y="26" font-size="15">{title}</text>
{body}</svg>
"#,
        y + LINE_HEIGHT
    )
}

impl Line {
    fn svg(&self, y: u64, highest: u64) -> String {
        let Line { label, colour, dots, text } = self;
        let places = || dots.iter().map(|dot| dot.0 * AXIS_WIDTH / highest);
        let circles: String = places().map(|x| format!(r#"<circle cx="{x}" cy="-4" r="5"/>"#)).collect();
        let end = places().max().unwrap_or(0);
        format!(
            r##"<g transform="translate({AXIS_LEFT} {y})"><text x="-12" text-anchor="end">{label}</text><path d="M0 -13v18m0 -9h{end}" stroke="#bbb"/>
  <g fill="{}" fill-opacity="0.7">{circles}</g><text x="{}">{text}</text></g>
"##,
            COLOURS[*colour],
            end + 12
        )
    }
}
