//! The runs without faults.

use std::sync::{Arc, Once};

use campaign::Scenario;
use campaign::internal::calm_case;
use sim::internal::Revision;
use sim::internal::knobs::RULES;
use sim::{CHOICE_PREFIX, Case, Expansion, FaultKind, Hex, RunOptions, Seed};

use super::file::ScenarioFile;
use super::model::suite::Trials;
use super::runtime::suite::{self, Baselines};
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
        let suite = self.description.suite.as_ref().filter(|_| !self.description.turn_rules.is_rehearsal)?;
        let copy = || {
            let mut copy = ScenarioFile::unpack(&self.pack()).expect("this file has been read");
            copy.description.suite.iter_mut().for_each(|own| own.trial = suite.trial.clone());
            copy
        };
        // The knobs of the real scenario depend on the result.
        let ScenarioFile { source, description } = copy();
        let scenario = scenario::build(&source.name, Arc::new(description), source.inputs);
        let own = Revision::of(&case(&scenario, Hex(1)));
        let calm = calm_case(scenario.spec(), &Expansion::default(), Hex(1)).filter(|_| own.ends_variants_by_traffic());

        let rehearse = rehearser(copy(), suite.trial.clone());
        if calm.is_none() {
            rehearse(own);
        }
        let mut baselines = Baselines::new(suite, Box::new(rehearse));
        if let Some(calm) = calm {
            baselines.try_calm_run(scenario, calm, suite.timeout);
        }
        Some(baselines)
    }
}

/// Returns a function that makes the passes of `squall run` by the rules of a revision, unless that has happened.
fn rehearser(mut file: ScenarioFile, trials: Trials) -> impl Fn(Revision) + Send + Sync {
    file.description.rehearse();
    let (scenario, once) = (file.build(), [Once::new(), Once::new()]);
    move |revision| {
        once[usize::from(revision.judges_by_controls())].call_once(|| {
            let mut case = case(&scenario, Hex(1));
            case.plan.items.clear();
            if !revision.judges_by_controls() {
                case.knobs.remove(RULES);
            } else if !revision.ends_variants_by_traffic() {
                case.knobs.insert(RULES.to_owned(), 1);
            }
            let outcome =
                scenario.run(&case, &mut RunOptions::default()).expect("the case of a seed fits its scenario");
            match revision.judges_by_controls() {
                true => suite::conclude_trial(&trials.rehearsed, &outcome),
                false => suite::conclude_trial(&trials.released, &outcome),
            }
        });
    }
}
