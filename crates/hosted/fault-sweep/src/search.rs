//! The sweep as the search of a campaign.

use std::collections::BTreeMap;

use campaign::search::{After, Observation, Planner, Progress, Proposal, RepeatedFault, Scope, Search, Start};
use campaign::table::Table;
use campaign::tally::Tally;
use campaign::{StoredCase, SweptPoint, UntestedValues};
use serde_json::{Map, Value};
use sim::sweep::Sweeps;
use sim::{Case, Expansion, Seed, Spec};

use super::{Focus, RunObservations, Sweep, Variant, has_suite};
use crate::mode::{self, Examination, LoadRequest};
use crate::tally::{SweepTally, route_table};

/// The search of a scenario with hosted programs.
#[derive(Default)]
pub struct SweepSearch {
    /// Whether the load may send HTTP requests. The sweep then overlaps them, whichever faults the scenario allows.
    pub has_http_load: bool,
}

struct SweepPlanner<'a> {
    sweep: Sweep<'a>,
    expansion: &'a Expansion,
    /// The variants whose runs it has not seen yet, by their ids.
    pending: BTreeMap<u64, Variant>,
    proposed: u64,
}

impl Search for SweepSearch {
    fn usage(&self, spec: &Spec) -> Sweeps {
        match Sweeps::of(spec) {
            // Random faults seldom hit the few requests of a test.
            Sweeps::WithinTime if has_suite(spec) => Sweeps::Always,
            usage => usage,
        }
    }

    fn has_quick_round(&self, spec: &Spec) -> bool {
        has_suite(spec)
    }

    fn begin<'a>(&self, Start { spec, expansion, shard, previous, scope }: Start<'a>) -> Option<Box<dyn Planner + 'a>> {
        let whole = Sweep::new(spec, self.has_http_load, expansion, shard, previous)?;
        let sweep = match scope {
            Scope::Whole => whole,
            Scope::Quick => whole.into_quick(),
            Scope::FaultOf(stored) => whole.into_focused(Focus::of(spec, stored)?),
        };
        Some(Box::new(SweepPlanner { sweep, expansion, pending: BTreeMap::new(), proposed: 0 }))
    }

    fn fault_of(&self, spec: &Spec, stored: &StoredCase) -> Option<RepeatedFault> {
        Focus::of(spec, stored).map(|focus| RepeatedFault { action: focus.action, is_of_first_round: focus.is_brief })
    }

    fn check_mode(&self, case: &Case) -> serde_json::Result<()> {
        mode::check(case)
    }

    fn tried_by_run(&self, case: &Case) -> Option<String> {
        let [one, other] = LoadRequest::overlapped_in(case)?;
        Some(format!("the overlaps of `{}` with `{}`", one.route, other.route))
    }

    fn depends_on_timing(&self, case: &Case) -> bool {
        Examination::of(case).is_none()
    }

    fn tally(&self) -> Box<dyn Tally> {
        Box::<SweepTally>::default()
    }

    fn table(&self, fields: &Map<String, Value>) -> Option<Table> {
        route_table(fields)
    }
}

impl Planner for SweepPlanner<'_> {
    /// The first round visits the points of these runs, and the search for races overlaps their requests.
    fn baselines(&mut self, index: u64, seed: Seed) -> Vec<Proposal> {
        let count = if self.sweep.has_first_round() { usize::MAX } else { self.sweep.has_overlaps().into() };
        let mut all = if count == 0 { Vec::new() } else { Variant::calm(self.sweep.spec, self.expansion, index, seed) };
        all.truncate(count);
        self.proposals(all)
    }

    fn learn(&mut self, Observation { proposal, index, outcome, failure, incidents, survey }: Observation<'_>) {
        let Some(id) = proposal else { return self.sweep.take_seed(index, RunObservations::new(survey, outcome)) };
        let mut variant = self.pending.remove(&id).expect("each proposal runs at most once");
        variant.has_run_as(&survey.case);
        self.sweep.take_variant(&variant, outcome, RunObservations::new(survey, outcome), failure, incidents);
    }

    fn propose(&mut self, after: After, base: Seed) -> Vec<Proposal> {
        let variants = match after {
            After::Seeds => self.sweep.plan(base),
            After::Proposals => self.sweep.plan_more(base),
        };
        self.proposals(variants)
    }

    fn progress(&self) -> Progress {
        Progress { first_round: self.sweep.first_round_progress(), lacks_targets: self.sweep.lacks_writes }
    }

    fn tried(&self) -> (Vec<SweptPoint>, UntestedValues) {
        (self.sweep.points().collect(), self.sweep.untested.clone())
    }
}

impl SweepPlanner<'_> {
    fn proposals(&mut self, variants: Vec<Variant>) -> Vec<Proposal> {
        let propose = |variant: Variant| {
            self.proposed += 1;
            self.pending.entry(self.proposed).or_insert(variant).proposal(self.proposed)
        };
        variants.into_iter().map(propose).collect()
    }
}
