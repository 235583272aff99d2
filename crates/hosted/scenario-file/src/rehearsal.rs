//! The runs without faults.

use std::sync::Arc;

use applications::suite::Baselines;
use campaign::Scenario;
use fault_sweep::calm_case;
use sim::{CHOICE_PREFIX, Case, Expansion, FaultKind, Hex, Seed};

use super::file::ScenarioFile;
use super::scenario;

/// Returns the case of a seed without faults and optional choices of Linux.
pub(super) fn case(scenario: &Scenario, seed: Seed) -> Case {
    let mut case = scenario.spec().expand(seed, &Expansion { without: FaultKind::ALL.to_vec() });
    for choice in scenario.spec().knobs.iter().filter(|knob| knob.name.starts_with(CHOICE_PREFIX)) {
        case.knobs.insert(choice.name.clone(), *choice.values.start());
    }
    case
}

impl ScenarioFile {
    /// Finds out what the suite does without faults. The seed is fixed, so the result depends only on the inputs of the scenario.
    pub(super) fn try_suite(&self) -> Option<Baselines> {
        let (suite, _) = self.description.suite.as_ref().filter(|_| !self.description.turn_rules.is_rehearsal)?;
        let copy = || {
            let mut copy = ScenarioFile::unpack(&self.pack()).expect("this file has been read");
            copy.description.suite.iter_mut().for_each(|(own, _)| own.clone_from(suite));
            copy
        };
        // The knobs of the real scenario depend on the result, so the calm run takes place in a copy.
        let ScenarioFile { source, description } = copy();
        let scenario = scenario::build(&source.name, Arc::new(description), source.inputs);
        if let Some(calm) = calm_case(scenario.spec(), &Expansion::default(), Hex(1)) {
            return Some(Baselines::of_calm_run(suite, scenario, calm));
        }
        let mut rehearsal = copy();
        rehearsal.description.rehearse();
        let rehearsal = rehearsal.build();
        let mut case = case(&rehearsal, Hex(1));
        case.plan.items.clear();
        Some(Baselines::of_rehearsal(suite, &rehearsal, &case))
    }
}
