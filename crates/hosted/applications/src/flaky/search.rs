//! `squall test` as the search of a campaign: each test is an independent part of a run.

use std::sync::Arc;

use campaign::StoredCase;
use campaign::parts::{Baseline, PartId, Parts, SmallCase, Trial};
use campaign::search::Search;
use campaign::tally::Tally;
use sim::{Annex, Case, End, Seed};

use super::baseline::CalmTests;
use super::choice::TestChoice;
use super::fewest_delays;
use super::mode::{Delay, DelayAmount, TestMode};
use super::summary::FlakyTally;
use super::trail::variation;

pub(super) struct FlakySearch {
    pub(super) choice: TestChoice,
    pub(super) calm: Arc<CalmTests>,
}

impl Search for FlakySearch {
    fn seed(&self, index: u64, usual: Seed) -> Seed {
        self.choice.seed(index, usual)
    }

    fn adjust(&self, case: &mut Case) {
        self.choice.adjust(case);
    }

    fn check_mode(&self, case: &Case) -> serde_json::Result<()> {
        TestMode::read(case).map(drop)
    }

    fn tally(&self) -> Box<dyn Tally> {
        Box::new(FlakyTally(Arc::clone(&self.calm)))
    }

    fn parts(&self) -> Option<&dyn Parts> {
        Some(self)
    }
}

impl Parts for FlakySearch {
    fn baseline(&self, test: PartId) -> Baseline {
        Baseline { is_unlisted: self.calm.omits(test), failure: self.calm.failures.get(&test).map(|it| it.signature) }
    }

    fn objection(&self, stored: &StoredCase, end: &End) -> Option<&'static str> {
        self.calm.objection(stored, end)
    }

    fn vary(&self, case: Case, number: u64) -> Case {
        variation(case, number)
    }

    /// Returns the time for which a machine must stall so that a test fails. The shorter it is, the more often that happens in CI.
    fn rarity(&self, case: &Case, failed: Option<PartId>) -> u64 {
        let time_ns = |delay: &Delay| match delay.amount {
            // It holds for each system call of the test.
            _ if delay.kind == "slow" => u64::MAX,
            DelayAmount::TimeNs(time_ns) => time_ns,
            DelayAmount::Seed(_) => 0,
        };
        match &TestMode::of(case).delays {
            Some(delays) => delays.iter().map(time_ns).fold(0, u64::saturating_add),
            None => failed.map_or(0, |_| u64::MAX),
        }
    }

    fn shrink(&self, case: &Case, test: PartId, trail: &Annex, trial: &mut Trial<'_>) -> Option<SmallCase> {
        fewest_delays::shrink(case, test, trail, trial)
    }
}
