//! A result for each contender, and the rule for differences.

use rayon::prelude::*;

use super::{Figure, Line, Panel, percentile};
use crate::contender::{Contender, Protocol};

/// One result for each contender.
pub(crate) struct Rows<T>(Vec<(Contender, T)>);

impl<T: Send> Rows<T> {
    /// Measures all contenders, on all cores.
    pub(crate) fn measure(measure: impl Fn(Contender) -> T + Sync) -> Rows<T> {
        Rows(Contender::all().into_par_iter().map(|contender| (contender, measure(contender))).collect())
    }
}

impl<T> Rows<T> {
    pub(crate) fn map<U>(&self, change: impl Fn(&T) -> U) -> Rows<U> {
        Rows(self.0.iter().map(|(contender, result)| (*contender, change(result))).collect())
    }

    /// Returns the rows of some contenders.
    pub(crate) fn filter(&self, is_wanted: impl Fn(Contender) -> bool) -> Rows<&T> {
        Rows(
            self.0
                .iter()
                .filter(|(contender, _)| is_wanted(*contender))
                .map(|(contender, result)| (*contender, result))
                .collect(),
        )
    }

    pub(crate) fn of(&self, protocol: Protocol) -> Rows<&T> {
        self.filter(|contender| contender.protocol == protocol)
    }

    pub(crate) fn all(&self, holds: impl Fn(Contender, &T) -> bool) -> bool {
        self.0.iter().all(|(contender, result)| holds(*contender, result))
    }

    pub(crate) fn results(&self) -> impl Iterator<Item = &T> {
        self.0.iter().map(|(_, result)| result)
    }

    /// Returns a table with a row for each contender.
    pub(crate) fn table(&self, headings: &[&str], cells: impl Fn(&T) -> Vec<String>) -> String {
        let row = |(contender, result): &(Contender, T)| {
            [contender.cells().map(String::from).to_vec(), cells(result)].concat()
        };
        table(&Contender::HEADINGS, headings, self.0.iter().map(row))
    }
}

impl Rows<Figure> {
    /// Returns the lowest and the highest figure of a protocol as text.
    pub(crate) fn range(&self, protocol: Protocol) -> String {
        match [0, 100].map(|percent| self.percentile(protocol, percent).to_string()) {
            [low, high] if low == high => low,
            [low, high] => format!("{low}–{high}"),
        }
    }

    pub(crate) fn percentile(&self, protocol: Protocol, percent: usize) -> Figure {
        percentile(self.of(protocol).results().map(|figure| **figure), percent)
    }

    /// Whether one protocol has lower figures than another. Their medians must differ by more than any two settings of either. All
    /// settings share their seeds, so a gap below a tenth may be chance.
    pub(crate) fn is_lower(&self, low: Protocol, high: Protocol) -> bool {
        let spread = |protocol| self.percentile(protocol, 100).0 - self.percentile(protocol, 0).0;
        let [lower, higher] = [low, high].map(|protocol| self.percentile(protocol, 50).0);
        lower + spread(low).max(spread(high)).max(higher / 10) < higher
    }

    /// Whether no two of these protocols differ.
    pub(crate) fn are_alike(&self, protocols: &[Protocol]) -> bool {
        protocols.iter().all(|low| protocols.iter().all(|high| !self.is_lower(*low, *high)))
    }

    /// Returns a panel with a line for each protocol, and a dot for each of its settings.
    pub(crate) fn panel(&self, heading: &str) -> Panel {
        let line = |(colour, protocol): (usize, Protocol)| Line {
            label: protocol.name().into(),
            colour,
            dots: self.of(protocol).results().map(|figure| **figure).collect(),
            text: self.range(protocol),
        };
        Panel { heading: heading.into(), lines: Protocol::ALL.into_iter().enumerate().map(line).collect() }
    }
}

/// Returns a Markdown table. The columns of `labels` align to the left, and those of `figures` to the right.
pub(crate) fn table(labels: &[&str], figures: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let headings = [labels, figures].concat().join(" | ");
    let alignment = "---|".repeat(labels.len()) + &"--:|".repeat(figures.len());
    let rows: String = rows.into_iter().map(|cells| format!("| {} |\n", cells.join(" | "))).collect();
    format!("| {headings} |\n|{alignment}\n{rows}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contender::Detector;

    #[test]
    fn gap_within_the_spread_of_one_protocol_is_no_difference() {
        let rows = |zab: u64| {
            Rows::measure(|contender| match (contender.protocol, contender.detector) {
                (Protocol::Raft, Detector::PreVote) => Figure(15),
                (Protocol::Zab, _) => Figure(zab),
                _ => Figure(10),
            })
        };
        assert!(!rows(15).is_lower(Protocol::Raft, Protocol::Zab));
        assert!(rows(15).is_lower(Protocol::Paxos, Protocol::Zab));
        assert!(rows(16).is_lower(Protocol::Raft, Protocol::Zab));
        assert!(rows(11).are_alike(&Protocol::OURS) && !rows(12).are_alike(&Protocol::OURS));
        assert_eq!(rows(16).range(Protocol::Raft), "1–1.5");
    }
}
