//! The search for linearizability beside a plain search, on the histories of `tests/histories`.

use oracle::linearizability::{Answer, History, Register, Verdict};

use crate::history_floor;
use crate::recording::{self, Call, Recording};
use crate::row::Results;
use crate::turns::{Effort, in_turns, unit_ns};

/// The highest acceptable ratio. Unlike the floor, our search judges each answer, and names the operations that
/// contradict each other.
const GOAL: f64 = 1.0;

/// Measures the search, repeated until it has judged about this number of events.
///
/// # Panics
/// If a history cannot be read, or if our search and the floor disagree.
pub(crate) fn measure(Effort { events, rounds }: Effort) -> Results {
    let recordings = recording::read_all().expect("the histories are in the repository");
    for recording in &recordings {
        assert_eq!(is_linearizable(recording), history_floor::is_linearizable(recording), "the verdicts differ");
    }
    let total: u64 = recordings.iter().map(|recording| recording.events.len() as u64).sum();
    let repetitions = (events / total / 100).max(1);
    let judge_all = |judge: fn(&Recording) -> bool| {
        (0..repetitions).map(|_| recordings.iter().filter(|recording| judge(recording)).count()).sum::<usize>()
    };
    let row =
        in_turns(format!("{} recorded histories", recordings.len()), &[("plain search", Some(GOAL))], rounds, || {
            [is_linearizable, history_floor::is_linearizable].map(|judge| unit_ns(repetitions, || judge_all(judge)))
        });
    [row].into_iter().collect()
}

fn is_linearizable(recording: &Recording) -> bool {
    let mut history = History::<Register<u8>, usize>::default();
    let mut invoked = vec![false; recording.calls.len()];
    recording.events.iter().zip(0..).all(|(id, line)| {
        let Call { operation, output } = &recording.calls[*id];
        if !std::mem::replace(&mut invoked[*id], true) {
            history.invoke(*id as u64, operation.clone(), line);
            return true;
        }
        let answer = output.clone().map_or(Answer::Unknown, Answer::Returned);
        history.answer(*id as u64, answer, line) == Verdict::Linearizable
    })
}
