//! What the judges of an application have made of the faults and the overlaps: of one run, and of a whole campaign.
//!
//! | module | holds |
//! |---|---|
//! | here | the totals, and their lines, gaps and fields in a report |
//! | `table` | the table of routes |
//! | `first_round` | how far the first round has come |
//! | `routes` | the faults of each dependency, by route |
//! | `pairs` | the pairs of overlapped requests |
//! | `suite` | the tests that faults have reached |
//! | `doubt` | the reasons why further runs prove nothing |

mod doubt;
mod first_round;
mod pairs;
mod routes;
mod suite;
mod table;

use campaign::tally::{FirstRound, Gap, Summary, Tally, Totals};
use campaign::{Fields, HealthCheck, RunErrors, SweptPoint, UntestedValues, counted};
use serde::{Deserialize, Serialize};
use sim::Annex;

pub use self::doubt::Doubt;
pub use self::pairs::{PairReport, PairResult, PairTally, PairToOverlap};
use self::routes::{JudgedWrites, RouteCell};
pub use self::routes::{OperationNews, Reaction, Route, RouteEntry, RouteTally};
pub use self::suite::{Excuse, TestTally};
pub use self::table::route_table;

/// In a short campaign, the first few faults may be beyond judgement by chance.
const UNJUDGED_MIN: u64 = 16;

/// The verdicts on one run. They travel in its errors.
#[derive(Clone, Default)]
pub struct RunVerdicts {
    /// The tests of its suite.
    pub tests: TestTally,
    pub(crate) operation: OperationNews,
}

/// The verdicts on the runs of a campaign, as the file of a shard has them.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SweepTally {
    /// The tests of the suite, with those that were no incident.
    #[serde(skip_serializing_if = "TestTally::is_empty")]
    tests: TestTally,
    #[serde(skip_serializing_if = "RouteTally::is_empty")]
    routes: RouteTally,
    #[serde(skip_serializing_if = "PairTally::is_empty")]
    pairs: PairTally,
}

/// The fields in the JSON report, which [`route_table`] reads.
#[derive(Serialize)]
struct ReportFields {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    routes: Vec<RouteCell>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overlaps: Vec<PairReport>,
}

impl RunVerdicts {
    /// Returns the verdicts so far on the run with these errors.
    pub fn of(errors: &mut RunErrors) -> &mut RunVerdicts {
        errors.verdicts.annex.edit()
    }
}

impl OperationNews {
    /// Makes this the verdict on the operations of the run with these errors.
    pub fn report(self, errors: &mut RunErrors) {
        errors.verdicts.request = self.routes.route().map(|it| it.route.clone());
        RunVerdicts::of(errors).operation = self;
    }
}

impl Tally for SweepTally {
    fn add_run(&mut self, verdicts: &Annex) {
        if let Some(RunVerdicts { tests, operation }) = verdicts.get() {
            self.add(tests, &operation.routes, &operation.pairs);
        }
    }

    fn to_shard(&self) -> Fields {
        Fields::of(self)
    }

    fn add_shard(&mut self, shard: &Fields) -> serde_json::Result<()> {
        shard.read().map(|SweepTally { tests, routes, pairs }| self.add(&tests, &routes, &pairs))
    }

    fn first_round(&self, points: &[SweptPoint], untested: &UntestedValues) -> Option<FirstRound> {
        first_round::describe(points, untested)
    }

    fn to_report(&self) -> Fields {
        Fields::of(&ReportFields { routes: self.routes.cells(), overlaps: self.pairs.clone().into() })
    }

    fn overlapped_runs(&self) -> u64 {
        self.pairs.moments()
    }

    fn summary(&self, totals: &Totals) -> Summary {
        let SweepTally { tests, routes, pairs } = self;
        Summary {
            held: None,
            notes: tests.lines().chain(RouteCell::line(&routes.cells())).chain(pairs.line()).collect(),
            gaps: Vec::from_iter(self.gap(totals).map(|(check, seen)| Gap { check, subject: None, seen })),
            untried: Vec::from_iter(pairs.untried()),
            out_of_reach: pairs.untested(),
            requests: routes.names(),
        }
    }

    fn would_show(&self, check: &str, subject: Option<&str>) -> bool {
        (check, subject) == (HealthCheck::WritesNotJudged.name(), None) && self.routes.writes().judged > 0
    }
}

impl SweepTally {
    fn add(&mut self, tests: &TestTally, routes: &RouteTally, pairs: &PairTally) {
        self.tests.merge(tests);
        self.routes.merge(routes);
        self.pairs.merge(pairs);
    }

    /// Tells whether the sweep's faults were in vain. A model or a `check` judges them in place of the automatic checks and the tests.
    fn gap(&self, totals: &Totals) -> Option<(HealthCheck, String)> {
        let round = totals.search?;
        if round.lacks_targets {
            return Some((HealthCheck::NoWriteSeen, "the quick round has found no write to disturb".to_owned()));
        }
        let JudgedWrites { judged, pending, not_judged } = self.routes.writes();
        let least = if round.has_finished_first_round { 1 } else { UNJUDGED_MIN };
        match self.tests.all_in_vain() {
            _ if totals.has_data_checker || judged + pending > 0 => None,
            _ if not_judged >= least => {
                let disturbed = counted(not_judged, "writing request");
                let seen = format!("Squall could judge no write, although it has disturbed {disturbed}");
                Some((HealthCheck::WritesNotJudged, seen))
            }
            tests => tests.filter(|count| *count >= least).map(|count| {
                let times = counted(count, "time");
                let seen = format!("faults have reached a test {times}, and it was flaky or undecided each time");
                (HealthCheck::TestsNotJudged, seen)
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use campaign::IncidentKind;

    use super::pairs::tests::pair;
    use super::*;

    #[test]
    fn verdicts_of_a_run_reach_the_table_through_a_shard_and_a_report() {
        let (mut errors, mut news) = (RunErrors::default(), OperationNews::default());
        let route = Route { service: "api".into(), route: "POST /a".into(), dependency: "db".into() };
        news.routes.add(route.clone(), RouteEntry::Suspected(u64::MAX));
        news.routes.add(route.clone(), RouteEntry::Examined(u64::MAX, Reaction::Finding(IncidentKind::LostWrite)));
        news.routes.add(route, RouteEntry::Seen(Reaction::NotJudged(Doubt::Overlap)));
        news.pairs.add(pair(["POST /a", "POST /a"], PairResult::NotJudged(Doubt::TooLarge), 2));
        news.report(&mut errors);
        RunVerdicts::of(&mut errors).tests.count(Some(Excuse::Told));
        assert_eq!(errors.verdicts.request.as_deref(), Some("POST /a"));

        let (mut shard, mut merged) = (SweepTally::default(), SweepTally::default());
        shard.add_run(&errors.verdicts.annex);
        merged.add_shard(&shard.to_shard()).unwrap();
        assert_eq!(serde_json::to_string(&merged.to_shard()).unwrap(), serde_json::to_string(&shard).unwrap());
        let table = route_table(&merged.to_report().read().unwrap()).unwrap();
        assert_eq!(
            table.texts()[1],
            ["api", "POST /a", "1 lost_write, 1 not judged", "1 not judged (with too much data)"]
        );
    }
}
