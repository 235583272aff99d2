//! The runs without faults.

use std::sync::Arc;

use campaign::internal::mistake_of;
use campaign::{Scenario, plain};
use sim::{CHOICE_PREFIX, Case, Expansion, FaultKind, Hex, RunOptions, Seed};

use super::ScenarioFile;
use super::model::suite::Trial;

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
    pub(super) fn try_suite(&self) {
        let Some(suite) = self.description.suite.as_ref().filter(|_| !self.description.turn_rules.is_rehearsal) else {
            return;
        };
        let mut copy = ScenarioFile::unpack(&self.pack()).expect("this file has been read");
        copy.description.rehearse();
        copy.description.suite.iter_mut().for_each(|own| own.trial = Arc::clone(&suite.trial));
        let scenario = copy.build();
        let mut case = case(&scenario, Hex(1));
        case.plan.items.clear();
        let outcome = scenario.run(&case, &mut RunOptions::default()).expect("the case of a seed fits its scenario");
        match suite.trial() {
            Trial::Passed(_) => {}
            Trial::Failed(_, output) => {
                eprintln!("sim: the suite fails without faults, and its output ends with these lines:");
                output.iter().for_each(|line| eprintln!("  | {}", campaign::internal::inert(&plain(line))));
            }
            Trial::Open => {
                let reason =
                    outcome.violation().map_or("the run has ended", |it| mistake_of(it).unwrap_or(&it.explanation));
                suite.set_trial(Trial::Failed(format!("did not end (`squall run` shows why): {reason}"), Vec::new()));
            }
        }
    }
}
