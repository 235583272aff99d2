//! The experiments. Each fills its places in `document.md`, and checks the claims of its section.

mod availability;
mod connectivity;
mod cost;
mod elections;
mod failover;
mod order;

use campaign::Base;
use sim::Seed;

use crate::report::Draft;

type Experiment = fn(Base, &mut Draft);

pub(crate) const ALL: [(&str, Experiment); 6] = [
    ("partial connectivity", connectivity::measure),
    ("primary order", order::measure),
    ("leader failure", failover::measure),
    ("cost", cost::measure),
    ("availability", availability::measure),
    ("election times", elections::measure),
];

fn seeds(base: Base, count: u64) -> impl Iterator<Item = Seed> {
    (0..count).map(move |index| base.seed(index))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The other experiments take minutes. Most changes to a core, its adapter or the engine change these too.
    #[test]
    fn document_has_the_current_text_and_the_results_of_the_short_experiments() {
        let base = Base::parse(crate::DEFAULT_BASE).expect("a number");
        let mut draft = Draft::new(base);
        [order::measure, cost::measure, connectivity::measure].iter().for_each(|measure| measure(base, &mut draft));
        let document =
            std::fs::read_to_string(crate::directory().join(crate::report::DOCUMENT)).expect("the document exists");
        let missing = draft.finished_lines().find(|line| !document.lines().any(|known| known == *line));
        assert_eq!(missing, None, "run `cargo xtask compare`");
        assert!(!document.contains("contradict these statements"), "the text needs an update");
    }
}
