//! The delays of each period: those that a seed draws, or those that a case lists.

use std::collections::BTreeMap;
use std::sync::Arc;

use campaign::parts::PartId;
use os::delay::{Delay, DelayKind, DelayPlan, DelaySource, Moment};
use sim::knobs::{MAX_STALL_NS, RARE_DELAYS};
use sim::{Case, content_hash, mix};

use super::mode::{self, DelayAmount, TestMode};
use super::record::TestRecord;
use super::trail::ListedDelay;
use crate::runners::selection::Selection;

/// If the runner does not tell of its start, one of this many seeds has delays from its boot on. Those cannot share a snapshot.
const SEEDS_PER_COLD_START: u64 = 8;

/// A trap at a site costs as much as ten system calls. A command with at most so many tests can afford them twice as often.
const FEW_TESTS: usize = 16;

/// What a further run of a failure finds out for its report.
#[derive(Clone)]
pub(super) enum Question {
    /// Where are the threads at this moment of this period?
    Threads(usize, Moment),
    /// Does the test also fail with the random bytes that this number selects?
    OtherBytes(u64),
    /// Does it also fail in a run of these tests?
    Tests(Vec<String>),
}

/// The delays of one run.
#[derive(Clone)]
pub(super) struct Schedule {
    /// What the same tests have done without delays, unless this is that run.
    pub(super) calm: Option<Arc<TestRecord>>,
    /// None runs all tests that are not set aside.
    tests: Option<Vec<String>>,
    set_aside: Arc<[String]>,
    pub(super) test: Option<PartId>,
    pub(super) boot_seed: u64,
    /// Whether the run ends once that test has failed.
    pub(super) ends_at_failure: bool,
    question: Option<Question>,
    seed: u64,
    max_stall_ns: u64,
    has_rare: bool,
    /// 0 draws all delays, 1 has only the listed ones, and a higher number varies these.
    listing: u64,
    /// By the ids of their periods.
    listed: BTreeMap<u64, Vec<Delay>>,
}

impl Schedule {
    pub(super) fn of(case: &Case, calm: Option<Arc<TestRecord>>, set_aside: Arc<[String]>) -> Schedule {
        let knob = |name| case.knobs.get(name).copied().unwrap_or(0);
        let mode = TestMode::of(case);
        let mut listed = BTreeMap::<u64, Vec<Delay>>::new();
        for (period, delay) in mode.delays.iter().flatten().filter_map(read) {
            listed.entry(period).or_default().push(delay);
        }
        Schedule {
            listing: if calm.is_some() {
                mode.delays.as_ref().map_or(0, |_| mode.delay_variation.saturating_add(1))
            } else {
                1
            },
            calm,
            tests: mode.tests,
            set_aside,
            test: PartId::of_case(case),
            boot_seed: case.boot_seed().unwrap_or(case.seed).0,
            ends_at_failure: false,
            question: None,
            seed: case.seed.0,
            max_stall_ns: knob(MAX_STALL_NS),
            has_rare: knob(RARE_DELAYS) == 1,
            listed,
        }
    }

    pub(super) fn asking(&self, question: Question) -> Schedule {
        Schedule { question: Some(question), ..self.clone() }
    }

    pub(super) fn selection(&self) -> Option<Selection<'_>> {
        match (&self.question, &self.tests) {
            (Some(Question::Tests(tests)), _) | (_, Some(tests)) => Some(Selection::Only(tests)),
            (_, None) => (!self.set_aside.is_empty()).then(|| Selection::Without(&self.set_aside)),
        }
    }

    /// Whether the first period begins with the boot.
    pub(super) fn starts_cold(&self) -> bool {
        let is_chosen = content_hash(&self.seed).is_multiple_of(SEEDS_PER_COLD_START);
        self.calm.as_ref().is_some_and(|calm| !calm.has_left_start || (!calm.has_told_start && is_chosen))
    }

    pub(super) fn plan(&self, period: usize) -> DelayPlan {
        let id = self.id_of(period);
        // A subtest runs within the period of its parent.
        let is_alone = self.tests.as_ref().is_some_and(|tests| tests.len() == 1);
        let is_varied = || is_alone || self.listed.contains_key(&id) || self.test.is_some_and(|it| it.number() == id);
        let source = if self.listing == 0 || (self.listing > 1 && is_varied()) {
            let seed = mix(mix(self.seed, self.listing), id);
            let is_short = self.calm.as_ref().is_some_and(|calm| calm.periods.len() <= FEW_TESTS);
            let plans_per_sites = if is_short { 2 } else { 4 };
            DelaySource::Random { seed, budget_ns: self.max_stall_ns, has_rare: self.has_rare, plans_per_sites }
        } else {
            DelaySource::Listed(self.listed.get(&id).cloned().unwrap_or_default())
        };
        let (shown, salt) = match self.question {
            Some(Question::Threads(own, moment)) if own == period => (Some(moment), 0),
            Some(Question::OtherBytes(salt)) => (None, salt),
            _ => (None, 0),
        };
        DelayPlan { calm_seed: content_hash(&(period, salt)), site_seed: self.boot_seed, source, shown }
    }

    /// Returns the form in which a case repeats a delay.
    pub(super) fn list(&self, period: usize, Delay { kind, key, value }: Delay) -> ListedDelay {
        let (_, word) = DelayKind::NAMES.into_iter().find(|(own, _)| *own == kind).expect("each kind has a name");
        let amount = if kind.has_time() { DelayAmount::TimeNs(value) } else { DelayAmount::Seed(value) };
        let delay = mode::Delay { kind: word.to_owned(), amount, test_hash: self.id_of(period), place_hash: key };
        ListedDelay { delay, period }
    }

    fn id_of(&self, period: usize) -> u64 {
        let name = self.calm.as_ref().and_then(|calm| calm.periods.get(period)?.as_ref());
        name.map_or(period as u64, |name| PartId::of_name(name).number())
    }
}

/// Returns the id of the period, and the delay. A time in an edited case must not overflow the clock.
fn read(listed: &mode::Delay) -> Option<(u64, Delay)> {
    const TIME_MAX_NS: u64 = 3_600_000_000_000;
    let value = listed.amount.value();
    let (kind, _) = DelayKind::NAMES.into_iter().find(|(_, own)| *own == listed.kind)?;
    let value = if kind.has_time() { value.min(TIME_MAX_NS) } else { value };
    Some((listed.test_hash, Delay { kind, key: listed.place_hash, value }))
}
