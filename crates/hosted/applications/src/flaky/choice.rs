//! Which tests a fresh seed of `squall test` runs, and in which order.

use sim::{Case, Hex, Seed, mix};

use super::mode::TestMode;

/// The upper half of a seed that runs the suite backwards. That swaps each pair of tests, so one such run finds most dependencies.
const BACKWARDS: u64 = u32::MAX as u64;

/// The index of that seed in a campaign.
const INDEX_OF_BACKWARDS: u64 = 1;

/// However few tests are active, one of so many seeds runs the whole suite.
const SEEDS_PER_WHOLE_MAX: u64 = 256;

/// A shuffled suite has no delays and needs a boot of its own, so it is this much rarer than a whole one.
const WHOLE_PER_SHUFFLED: u64 = 16;

/// The tests among which the seeds choose. The default leaves each command as it is.
#[derive(Default)]
pub(super) struct TestChoice {
    /// In the order of the run without delays.
    pub(super) all: Vec<String>,
    /// Those that have waited, or have woken or started a thread or a process. A delay seldom matters to the others.
    /// The few most costly tests may be left out too.
    pub(super) active: Vec<String>,
    /// The cost of the whole suite, divided by that of the active tests. Below 2, each seed runs the whole suite.
    pub(super) active_per_all: u64,
    /// Whether the command has further tests, which no seed runs.
    pub(super) is_partial: bool,
    /// Whether the runner keeps to the order of a list.
    pub(super) can_order: bool,
}

impl TestChoice {
    /// Returns the seed at an index of a campaign, in place of its usual one.
    pub(super) fn seed(&self, index: u64, usual: Seed) -> Seed {
        let is_backwards = index == INDEX_OF_BACKWARDS && self.has_orders();
        if is_backwards { Hex(usual.0 | BACKWARDS << u32::BITS) } else { usual }
    }

    /// Lists the tests of a fresh case. The whole suite gets about a third of the time.
    pub(super) fn adjust(&self, case: &mut Case) {
        let seed = case.seed.0;
        TestMode::edit(case, |mode| self.choose(seed, mode));
    }

    fn choose(&self, seed: u64, mode: &mut TestMode) {
        let seeds_per_whole =
            if self.active_per_all >= 2 { (2 * self.active_per_all).min(SEEDS_PER_WHOLE_MAX) } else { 1 };
        let one_in = |seeds: u64| mix(seed, 0).is_multiple_of(seeds);
        let is_backwards = seed >> u32::BITS == BACKWARDS;
        if self.has_orders() && (is_backwards || one_in(seeds_per_whole * WHOLE_PER_SHUFFLED)) {
            let mut order = Vec::from_iter(self.all.iter().zip(1..));
            order.sort_by_key(|(_, number)| if is_backwards { !number } else { mix(seed, *number) });
            mode.tests = Some(order.into_iter().map(|(name, _)| name.clone()).collect());
            mode.delays = Some(Vec::new());
        } else if !one_in(seeds_per_whole) {
            mode.tests = Some(self.active.clone());
        } else if self.is_partial {
            mode.tests = Some(self.all.clone());
        }
    }

    fn has_orders(&self) -> bool {
        self.can_order && self.all.len() > 1
    }
}

#[cfg(test)]
mod tests {
    use sim::{Expansion, Spec};

    use super::*;

    fn choice(all: usize, active: usize) -> TestChoice {
        let names = |count: usize| Vec::from_iter((0..count).map(|number| number.to_string()));
        TestChoice {
            all: names(all),
            active: names(active),
            active_per_all: all.checked_div(active).unwrap_or(0) as u64,
            is_partial: false,
            can_order: true,
        }
    }

    fn tests_of(choice: &TestChoice, index: u64) -> Option<Vec<String>> {
        let mut case = Spec::new("tests").expand(choice.seed(index, Hex(mix(7, index))), &Expansion::default());
        choice.adjust(&mut case);
        TestMode::of(&case).tests
    }

    #[test]
    fn second_seed_runs_backwards_if_the_runner_can() {
        assert_eq!(tests_of(&choice(3, 0), 1).unwrap(), ["2", "1", "0"]);
        assert_eq!(tests_of(&TestChoice { can_order: false, ..choice(3, 0) }, 1), None);
    }

    #[test]
    fn active_tests_get_most_of_the_time_and_the_others_some() {
        for (all, active) in [(100, 10), (2_000, 20), (40, 20)] {
            let choice = choice(all, active);
            let lengths = Vec::from_iter((2..4_000).map(|index| tests_of(&choice, index).map_or(all, |it| it.len())));
            let of_whole = lengths.iter().filter(|it| **it == all).sum::<usize>() * 100 / lengths.iter().sum::<usize>();
            assert!((20..50).contains(&of_whole), "{all} and {active}: {of_whole} %");
        }
    }
}
