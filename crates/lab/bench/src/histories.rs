//! The search for linearizability beside a plain search.

use oracle::linearizability::{Answer, History, Register, Verdict};

use crate::history_floor;
use crate::logs::{self, Log};
use crate::recording::{self, Call, Recording};
use crate::row::{Results, Row};
use crate::turns::{Effort, in_turns, unit_ns};

/// Measures the search on generated histories, and on recorded ones if there are any.
pub(crate) fn measure(effort: Effort) -> Result<Results, String> {
    let sets = [("generated", logs::generated()), ("recorded", logs::recorded()?)];
    sets.iter().filter(|(_, logs)| !logs.is_empty()).map(|(kind, logs)| row(kind, logs, effort)).collect()
}

/// Repeats the search until it has judged about a hundredth of this number of events.
fn row(kind: &str, logs: &[Log], Effort { events, rounds }: Effort) -> Result<Row, String> {
    let checked = |log: &Log| checked(log).map_err(|reason| format!("{}: {reason}", log.name));
    let recordings: Vec<Recording> = logs.iter().map(checked).collect::<Result<_, _>>()?;
    let total: u64 = recordings.iter().map(|recording| recording.events.len() as u64).sum();
    let repetitions = (events / total.max(1) / 100).max(1);
    let judge_all = |judge: fn(&Recording) -> bool| {
        (0..repetitions).map(|_| recordings.iter().filter(|recording| judge(recording)).count()).sum::<usize>()
    };
    Ok(in_turns(format!("{} {kind} histories", recordings.len()), &["plain search"], rounds, || {
        [is_linearizable, history_floor::is_linearizable].map(|judge| unit_ns(repetitions, || judge_all(judge)))
    }))
}

/// Parses a log, and checks that both searches come to its verdict.
fn checked(log: &Log) -> Result<Recording, String> {
    let recording = recording::parse(&log.text)?;
    let (calls, calls_max) = (recording.calls.len(), history_floor::CALLS_MAX);
    if calls != log.operations || calls > calls_max {
        return Err(format!("expected {} operations and at most {calls_max}, received {calls}", log.operations));
    }
    let verdicts = [is_linearizable, history_floor::is_linearizable].map(|judge| judge(&recording));
    if verdicts != [log.is_linearizable; 2] {
        return Err(format!("expected the verdict {} of both searches, received {verdicts:?}", log.is_linearizable));
    }
    Ok(recording)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_searches_come_to_the_known_verdicts() {
        let results = measure(Effort { events: 1_000, rounds: 1 }).expect("all verdicts are as known");
        assert_eq!(results.rows[0].name, "24 generated histories");
    }

    #[test]
    fn wrong_verdict_and_cut_line_are_errors() {
        let honest = logs::generated().remove(0);
        let refusal = |log: Log| checked(&log).err().expect("the log is flawed");
        assert!(refusal(Log { is_linearizable: false, ..honest.clone() }).contains("expected the verdict false"));
        assert!(refusal(Log { text: "INFO  jepsen.util - 3 :invoke".into(), ..honest }).starts_with("line 1: "));
    }
}
