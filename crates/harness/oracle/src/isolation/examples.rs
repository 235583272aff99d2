//! Each anomaly has a history that shows it, and a near one that does not.

use super::*;
use crate::linearizability::Answer;

use Level::{ReadCommitted, Serializable, SnapshotIsolation, StrictSerializable};

/// Judges transactions that `;` separates. `x+1` appends, `x=1` writes, and `x:12` reads 1 and 2.
///
/// They all overlap, unless `|` stands between them. One that begins with `!` is rejected, one with `?` has no answer, and one with
/// `~` returns last of all.
fn judge(level: Level, text: &str) -> Result<Option<Anomaly>, Misuse> {
    let (mut history, mut ids) = (History::new(level), 1..);
    let mut late = Vec::new();
    for round in text.split('|') {
        let mut answers = Vec::new();
        for (words, id) in round.split(';').map(str::trim).zip(&mut ids) {
            let (transaction, reads) = parse(words.trim_start_matches(['!', '?', '~']));
            history.invoke(id, &transaction)?;
            match words.as_bytes()[0] {
                b'!' => answers.push((id, Answer::Rejected)),
                b'?' => answers.push((id, Answer::Unknown)),
                b'~' => late.push((id, Answer::Returned(reads))),
                _ => answers.push((id, Answer::Returned(reads))),
            }
        }
        for (id, answer) in answers {
            history.answer(id, answer)?;
        }
    }
    for (id, answer) in late {
        history.answer(id, answer)?;
    }
    Ok(history.anomaly(&Letters))
}

fn parse(text: &str) -> (Transaction, Reads) {
    let mut reads = Reads::new();
    let transaction = Transaction::new(text.split(' ').map(|word| {
        let [key, sign, digits @ ..] = word.as_bytes() else { panic!("{word}") };
        let (key, values) = (u64::from(*key), digits.iter().map(|digit| u64::from(digit - b'0')).collect::<Vec<_>>());
        match sign {
            b'+' => Access::Append { key, value: values[0] },
            b'=' => Access::Write { key, value: values[0] },
            _ => {
                reads.push(values);
                Access::Read { key }
            }
        }
    }));
    (transaction, reads)
}

struct Letters;

impl Names for Letters {
    fn key(&self, key: u64) -> String {
        char::from(key as u8).to_string()
    }
}

/// Asserts that `weakest` and all stronger levels refuse a history, and that all accept the near one. Returns the explanation.
#[track_caller]
fn shows(name: &str, weakest: Level, history: &str, near: &str) -> Vec<String> {
    for level in Level::ALL.iter().copied() {
        let found = judge(level, history).expect("a valid workload").map(|anomaly| anomaly.name());
        assert_eq!(found.as_deref(), (level as u8 >= weakest as u8).then_some(name), "{level}: {history}");
        assert_eq!(judge(level, near), Ok(None), "{level}: {near}");
    }
    let anomaly = judge(weakest, history).ok().flatten().expect("it is refused");
    let edges = anomaly.cycle.iter().map(|edge| format!("{}: {}", edge.dependency, edge.sentence));
    if anomaly.cycle.is_empty() { vec![anomaly.summary] } else { edges.collect() }
}

#[test]
fn garbage_read() {
    let said = shows("garbage read", ReadCommitted, "x+1; x:12", "x+1; ?x+2; x:12");
    assert_eq!(said, ["T2 read [1 2] from x, but no transaction had written 2"]);
    shows("garbage read", ReadCommitted, "x=1; y=2; x:2", "x=1; y=2; x:1");
}

#[test]
fn duplicate_element() {
    let said = shows("duplicate element", ReadCommitted, "x+1; x+2; x:121", "x+1; x+2; x:12");
    assert_eq!(said, ["T3 read [1 2 1] from x, with the 1 that T1 appended twice"]);
}

#[test]
fn incompatible_order() {
    let said = shows("incompatible order", ReadCommitted, "x+1; x+2; x:12; x:21", "x+1; x+2; x:12; x:1");
    let place = "so the 2 that T2 appended and the 1 that T1 appended have the same place";
    assert_eq!(said, [format!("T4 read [2 1] from x, and T3 read [1 2] from x, {place}")]);
    let said = shows("incompatible order", ReadCommitted, "x+1 x+2; x:21", "x+1 x+2; x:12");
    assert_eq!(said, ["T2 read [2 1] from x, where the 2 that T1 appended does not follow its 1"]);
}

#[test]
fn internal_inconsistency() {
    let name = "internal inconsistency";
    assert_eq!(shows(name, ReadCommitted, "x+1 x:", "x: x+1"), ["T1 read [] from x, right after it appended 1"]);
    assert_eq!(shows(name, ReadCommitted, "x:1 x+1", "x+1 x:1"), ["T1 read [1] from x, before it appended 1"]);
    let said = shows(name, SnapshotIsolation, "x+1; x: x:1", "x+1; x:1 x:1");
    assert_eq!(said, ["T2 read [1] from x, but it had read [] before"]);
    assert_eq!(
        shows(name, ReadCommitted, "x=1; x=2 x:1", "x=1; x:1 x=2"),
        ["T2 read 1 from x, right after it wrote 2"]
    );
    shows(name, ReadCommitted, "x:1 x=1", "x=1 x:1");
    shows(name, SnapshotIsolation, "x=1; x=2; x:1 x:2", "x=1; x=2; x:2 x:2");
}

#[test]
fn aborted_read_before_and_after_the_rejection() {
    let said = shows("G1a", ReadCommitted, "!x+1; x:1", "?x+1; x:1");
    assert_eq!(said, ["T2 read [1] from x, with the 1 that T1 appended, but T1 aborted"]);
    shows("G1a", ReadCommitted, "x:1; !x+1", "x:; !x+1");
    shows("G1a", ReadCommitted, "x:1; !x=1", "x:1; ?x=1");
}

#[test]
fn intermediate_read() {
    let said = shows("G1b", ReadCommitted, "x+1 x+2; x:1", "x+1 x+2; x:12");
    assert_eq!(said, ["T2 read [1] from x, with the 1 that T1 appended, but without its later 2"]);
    shows("G1b", ReadCommitted, "x=1 x=2; x:1", "x=1 x=2; x:2");
}

#[test]
fn lost_update() {
    let said = shows("lost update", SnapshotIsolation, "x: x+1; x: x+2", "x: x+1; x:1 x+2");
    let missed = [
        "rw: T1 read [] from x, without the 2 that T2 appended",
        "rw: T2 read [] from x, without the 1 that T1 appended",
    ];
    assert_eq!(said, missed);
    shows("lost update", SnapshotIsolation, "x=1; x:1 x=2; x:1 x=3", "x=1; x:1 x=2; x:2 x=3");
}

#[test]
fn write_cycle() {
    let said = shows("G0", ReadCommitted, "x+1 y+1; x+2 y+2; x:12 y:21", "x+1 y+1; x+2 y+2; x:12 y:12");
    let first = "ww: T2 appended 2 to x after the 1 that T1 appended, because T3 read [1 2]";
    assert_eq!(said, [first, "ww: T1 appended 1 to y after the 2 that T2 appended, because T3 read [2 1]"]);
}

#[test]
fn circular_information_flow() {
    let said = shows("G1c", ReadCommitted, "x+1 y:1; y+1 x:1", "x+1 y:; y+1 x:1");
    let first = "wr: T2 read [1] from x, with the 1 that T1 appended";
    assert_eq!(said, [first, "wr: T1 read [1] from y, with the 1 that T2 appended"]);
    shows("G1c", ReadCommitted, "x=1 y:1; y=1 x:1", "x=1 y:; y=1 x:1");
}

#[test]
fn read_skew() {
    let said = shows("G-single", SnapshotIsolation, "x+1 y+1; x: y:1", "x+1 y+1; x: y:");
    let first = "wr: T2 read [1] from y, with the 1 that T1 appended";
    assert_eq!(said, [first, "rw: T2 read [] from x, without the 1 that T1 appended"]);
    let said = shows("G-single", SnapshotIsolation, "x=1; x:1 x=2 y=2; x:1 y:2", "x=1; x:1 x=2 y=2; x:2 y:2");
    assert_eq!(said[1], "rw: T3 read 1 from x, which is older than the 2 that T2 wrote");
}

#[test]
fn long_fork() {
    let said = shows("G-nonadjacent", SnapshotIsolation, "x+1; y+1; x:1 y:; x: y:1", "x+1; y+1; x:1 y:; x:1 y:1");
    assert_eq!(said.iter().map(|edge| &edge[..2]).collect::<Vec<_>>(), ["wr", "rw", "wr", "rw"]);
    shows("G-nonadjacent", SnapshotIsolation, "x=1; y=1; x:1 y:; x: y:1", "x=1; y=1; x:1 y:; x: y:");
}

#[test]
fn write_skew() {
    shows("G2-item", Serializable, "x: y+1; y: x+1", "x: y+1; y:1 x+1");
    shows("G2-item", Serializable, "x: y=1; y: x=1", "x: y=1; y:1 x=1");
}

#[test]
fn each_cycle_has_a_variant_with_real_time() {
    let said = shows("G-single-realtime", StrictSerializable, "x+1 | x:", "x+1; x:");
    assert_eq!(said, ["rt: T1 had ended when T2 began", "rw: T2 read [] from x, without the 1 that T1 appended"]);
    shows("G0-realtime", StrictSerializable, "x+1 | x+2 | x:21", "x+1; x+2 | x:21");
    shows("G1c-realtime", StrictSerializable, "?x+1 y+1; y:1 | x+2; x:21", "?x+1 y+1; y:1; x+2; x:21");
    shows("G2-item-realtime", StrictSerializable, "~x: y+1; x+1 | y:", "~x: y+1; x+1; y:");
    shows("G-nonadjacent-realtime", StrictSerializable, "~y+1; ~x: y:1; x+1 | y:", "~y+1; ~x: y:1; x+1; y:");
}

#[test]
fn real_time_orders_the_values_of_a_register() {
    let said = shows("G-single-realtime", StrictSerializable, "x=1 | x=2 | x:1", "x=1; x=2 | x:1");
    assert_eq!(
        said[1],
        "rw: T3 read 1 from x, which is older than the 2 that T2 wrote, because T1 had ended when T2 began"
    );
}

#[test]
fn a_transaction_without_an_answer_commits_as_a_whole_or_never() {
    shows("G-single", SnapshotIsolation, "?x+1 y+1; x:1 y:", "?x+1 y+1 | x: y: | x:1 y:1");
    shows("G-single-realtime", StrictSerializable, "?x+1 y+1 | x:1 | y:", "?x+1 y+1 | x: | y:");
}

#[test]
fn the_cycle_is_the_shortest_one() {
    let chain = "a+1 z+1; a:1 b+1; b:1 c+1; c:1 d+1";
    let length =
        |last: &str| judge(Serializable, &format!("{chain}; {last}")).ok().flatten().map(|found| found.cycle.len());
    assert_eq!([length("d:1 z:"), length("d:1 b:1 z:"), length("z: d:1 a:1 b:1")], [Some(5), Some(3), Some(2)]);
}

#[test]
fn a_workload_that_the_analysis_cannot_use_is_an_error() {
    let key = u64::from(b'x');
    assert_eq!(judge(ReadCommitted, "x+1; !x+1"), Err(Misuse::RepeatedValue { key, value: 1 }));
    assert_eq!(judge(ReadCommitted, "x+1; x=2"), Err(Misuse::MixedDatatypes { key }));
    assert_eq!(judge(ReadCommitted, "x=1; x=2; x:12"), Err(Misuse::MixedDatatypes { key }));
    let mut history = History::new(ReadCommitted);
    history.invoke(1, &parse("x:").0).expect("one read");
    assert_eq!(history.answer(1, Answer::Returned(Reads::new())), Err(Misuse::Results { expected: 1, received: 0 }));
    assert_eq!(history.answer(1, Answer::Unknown), Ok(Verdict::Unjudged));
}

#[test]
fn a_history_with_too_many_dependencies_remains_unjudged() {
    let mut history = History::new(Serializable);
    let mut verdicts = (0..10_000).map(|id| {
        let (access, reads) = if id % 2 == 0 {
            (Access::Read { key: 0 }, vec![vec![]])
        } else {
            (Access::Append { key: 0, value: id }, vec![])
        };
        history.invoke(id, &Transaction::new([access])).and_then(|()| history.answer(id, Answer::Returned(reads)))
    });
    assert_eq!(verdicts.find(|verdict| *verdict != Ok(Verdict::Holds)), Some(Ok(Verdict::Unjudged)));
}
