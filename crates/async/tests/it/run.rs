//! Runs one seed of a program, and returns what it printed.

use std::thread;
use std::time::Duration;

use campaign::{DEFAULT_SEEDS, Memo, default_seeds, run_with_memo};
use effort::effort;
use programs::host::Hosted;
use sim::{
    Case, Checks, End, Expansion, FaultKind, Faults, Finding, Hex, Outcome, Record, Remark, RunOptions, Survival,
    TracedEvent,
};
use squall_async::{Builder, Program, Scenario, Vocabulary, blocking_program};

/// The result of one run.
pub struct Run {
    pub outcome: Outcome,
    /// The printed lines, each after the name of its process.
    pub lines: Vec<String>,
}

impl Run {
    /// Returns the violation of a run that must fail.
    #[track_caller]
    pub fn violation(&self) -> &Finding {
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

/// Lets `check` run fewer seeds in the short form of a test. A program that must fail needs them all.
pub fn briefly<K: Checks<Vocabulary>, V: Survival<Vocabulary>>(
    builder: Builder<Hosted, Hosted, K, V>,
) -> Builder<Hosted, Hosted, K, V> {
    default_seeds(builder, effort(20, DEFAULT_SEEDS))
}

/// Runs a program without faults.
pub fn calmly<K: Checks<Vocabulary>, V: Survival<Vocabulary>>(program: Program<K, V>) -> Run {
    seed(program.scenario(|builder| builder.faults(Faults::none())), 1)
}

/// Runs a function in one node without faults. It must return.
#[track_caller]
pub fn to_end(name: &str, main: impl Fn() + Send + Sync + 'static) {
    let program = blocking_program(name, move |_| {
        main();
        println!("ends");
        loop {
            thread::park();
        }
    });
    let run = calmly(program.nodes(1..=1));
    run.assert_passed();
    assert_eq!(run.lines, ["n1 ends"]);
}

/// The largest value of `sim.os.timer_slack_ns`, and the time of the calls around a wait.
pub const LATE_MAX: Duration = Duration::from_micros(200 + 20);

/// Asserts that a number of waits have not ended early, and each at most [`LATE_MAX`] late.
#[track_caller]
pub fn assert_on_time(elapsed: Duration, asked_ms: u64, waits: u32) {
    let asked = Duration::from_millis(asked_ms);
    assert!((asked..=asked + waits * LATE_MAX).contains(&elapsed), "expected {asked:?}; received {elapsed:?}");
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
    case_with_memo(scenario, case, None)
}

/// Runs one case, which may resume from earlier runs.
pub fn case_with_memo(scenario: &Scenario, case: &Case, memo: Option<&Memo>) -> Run {
    let mut lines = Vec::new();
    let mut keep = |record: &Record| {
        let line = match &record.what {
            TracedEvent::Note { text } => text.clone(),
            TracedEvent::Remark(
                Remark::ThreadSwitch { .. } | Remark::Starvation { .. } | Remark::ChildKilled { .. },
            ) => return,
            TracedEvent::Remark(remark) => remark.line(),
            _ => return,
        };
        lines.extend(record.node.map(|node| format!("{node} {line}")));
    };
    let mut options = RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    let outcome = run_with_memo(scenario, case, memo, &mut options).expect("the case belongs to the scenario");
    Run { outcome, lines }
}
