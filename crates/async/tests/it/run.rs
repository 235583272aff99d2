//! Runs one seed of a program, and returns what it printed.

use sim::{
    Case, Checks, End, Expansion, FaultKind, Faults, Hex, Outcome, Record, RunOptions, Survival, TracedEvent, Violation,
};
use squall_async::{Program, Scenario, Vocabulary};

/// The result of one run.
pub struct Run {
    pub outcome: Outcome,
    /// The printed lines, each after the name of its process.
    pub lines: Vec<String>,
}

impl Run {
    /// Returns the violation of a run that must fail.
    #[track_caller]
    pub fn violation(&self) -> &Violation {
        match &self.outcome.end {
            End::Failed(violation) => violation,
            end => panic!("expected a violation; received {end:?}, and printed {:#?}", self.lines),
        }
    }

    #[track_caller]
    pub fn assert_passed(&self) {
        assert_eq!(self.outcome.end, End::Passed, "{:#?}", self.lines);
    }
}

/// Runs a program without faults.
pub fn calmly<K: Checks<Vocabulary>, V: Survival<Vocabulary>>(program: Program<K, V>) -> Run {
    seed(program.scenario(|builder| builder.faults(Faults::none())), 1)
}

/// Runs one seed of a program.
pub fn seed<K: Checks<Vocabulary>, V: Survival<Vocabulary>>(program: Program<K, V>, seed: u64) -> Run {
    let scenario = program.build();
    case(&scenario, &scenario.spec().expand(Hex(seed), &Expansion::default()))
}

/// Returns a case without faults.
pub fn calm_case(scenario: &Scenario) -> Case {
    scenario.spec().expand(Hex(1), &Expansion { without: FaultKind::ALL.to_vec() })
}

/// Runs one case of a program.
pub fn case(scenario: &Scenario, case: &Case) -> Run {
    let mut lines = Vec::new();
    let mut keep = |record: &Record| {
        if let (Some(node), TracedEvent::Note { text }) = (record.node, &record.what) {
            lines.push(format!("{node} {text}"));
        }
    };
    let mut options = RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    let outcome = scenario.run(case, &mut options).expect("the case belongs to the scenario");
    Run { outcome, lines }
}
