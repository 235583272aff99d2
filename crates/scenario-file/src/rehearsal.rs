//! The runs without faults.

use std::sync::Once;

use campaign::internal::mistake_of;
use campaign::{Scenario, plain};
use sim::internal::Revision;
use sim::internal::knobs::RULES;
use sim::{CHOICE_PREFIX, Case, Expansion, FaultKind, Hex, RunOptions, Seed};

use super::file::ScenarioFile;
use super::model::suite::{SharedTrial, Trial};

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
    ///
    /// Returns a function that does the same by the rules of commit 2b1b3309. Only a stored case of that release needs it.
    pub(super) fn try_suite(&self) -> Option<Box<dyn Fn() + Send + Sync>> {
        let suite = self.description.suite.as_ref().filter(|_| !self.description.turn_rules.is_rehearsal)?;
        let mut copy = ScenarioFile::unpack(&self.pack()).expect("this file has been read");
        copy.description.rehearse();
        copy.description.suite.as_mut()?.trial = suite.trial.clone();
        let scenario = copy.build();
        let mut case = case(&scenario, Hex(1));
        case.plan.items.clear();
        let (is_current, trials, once) = (Revision::of(&case).judges_by_controls(), suite.trial.clone(), Once::new());
        if is_current {
            run_trial(&scenario, &case, &trials.current);
        }
        case.knobs.remove(RULES);
        let try_released = move || once.call_once(|| run_trial(&scenario, &case, &trials.released));
        if !is_current {
            try_released();
        }
        Some(Box::new(try_released))
    }
}

fn run_trial<T>(scenario: &Scenario, case: &Case, trial: &SharedTrial<T>) {
    let outcome = scenario.run(case, &mut RunOptions::default()).expect("the case of a seed fits its scenario");
    match trial.get() {
        Trial::Passed(_) => {}
        Trial::Failed(_, output) => {
            eprintln!("sim: the suite fails without faults, and its output ends with these lines:");
            for line in output {
                eprintln!("  | {}", campaign::internal::inert(&plain(&line)));
            }
        }
        Trial::Open => {
            let reason =
                outcome.violation().map_or("the run has ended", |it| mistake_of(it).unwrap_or(&it.explanation));
            trial.set(Trial::Failed(format!("did not end (`squall run` shows why): {reason}"), Vec::new()));
        }
    }
}
