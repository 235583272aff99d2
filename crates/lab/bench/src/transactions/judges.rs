//! One history of transactions, for our analysis and for that of `adya`.

use adya::r#gen::Kind;
use adya::history::{Id, Mop, OpType, ReadValue, Scalar};
use adya::{Opts, Report, Workload};
use oracle::isolation::{Access, History, Level, Reads, Transaction, Verdict};
use oracle::linearizability::Answer;

/// A parsed history, in the form of each analysis.
pub(super) struct Parsed {
    kind: Kind,
    theirs: adya::History,
    /// The input of our analysis. Each event has the position of its invocation as its id.
    pub(super) events: Vec<(u64, Event)>,
}

pub(super) enum Event {
    Invoked(Transaction),
    Answered(Answer<Reads>),
}

impl Parsed {
    /// Parses a generated history in JSON.
    pub(super) fn new(kind: Kind, text: &str) -> Parsed {
        let theirs = adya::History::from_json(text).expect("the generator writes valid lines");
        let events = (0..theirs.ops.len()).map(|position| event(&theirs, position)).collect();
        Parsed { kind, theirs, events }
    }

    /// Returns our first verdict other than [`Verdict::Holds`], or that one, and the history up to it.
    ///
    /// The analysis consumes each answer, so the copy of the answers is part of its time.
    pub(super) fn ours(&self, level: Level) -> (Verdict, History) {
        let mut history = History::new(level);
        let verdicts = self.events.iter().map(|(id, event)| match event {
            Event::Invoked(transaction) => history.invoke(*id, transaction).map(|()| Verdict::Holds),
            Event::Answered(answer) => history.answer(*id, answer.clone()),
        });
        let verdict = verdicts.map(|it| it.expect("the workload is well-formed")).find(|it| *it != Verdict::Holds);
        (verdict.unwrap_or(Verdict::Holds), history)
    }

    /// For registers, `adya` gets the assumptions about the order of versions that our analysis derives from the level.
    pub(super) fn theirs(&self, level: Level) -> Report {
        let workload = if self.kind == Kind::ListAppend { Workload::ListAppend } else { Workload::RwRegister };
        let options = Opts {
            models: vec![level.to_string().replace(' ', "-")],
            wfr_keys: level != Level::ReadCommitted,
            linearizable_keys: level == Level::StrictSerializable,
            ..Opts::default()
        };
        adya::check(&self.theirs, workload, &options)
    }
}

fn event(history: &adya::History, position: usize) -> (u64, Event) {
    let number = |id: &Id| match history.show(*id) {
        Scalar::Int(number) => number.cast_unsigned(),
        Scalar::Str(text) => panic!("expected a number, received {text}"),
    };
    let access = |part: &Mop| match part {
        Mop::Read { key, .. } => Access::Read { key: number(key) },
        Mop::Append { key, value } => Access::Append { key: number(key), value: number(value) },
        Mop::Write { key, value } => Access::Write { key: number(key), value: number(value) },
    };
    let result = |part: &Mop| match part {
        Mop::Read { value: ReadValue::Nil, .. } => Some(Vec::new()),
        Mop::Read { value: ReadValue::Scalar(value), .. } => Some(vec![number(value)]),
        Mop::Read { value: ReadValue::List(values), .. } => Some(values.iter().map(number).collect()),
        Mop::Append { .. } | Mop::Write { .. } => None,
    };
    let parts = history.ops[position].value.iter();
    let answer = match history.ops[position].kind {
        OpType::Invoke => return (position as u64, Event::Invoked(Transaction::new(parts.map(access)))),
        OpType::Ok => Answer::Returned(parts.filter_map(result).collect()),
        OpType::Fail => Answer::Rejected,
        OpType::Info => Answer::Unknown,
    };
    (history.pair[position].expect("each answer has an invocation") as u64, Event::Answered(answer))
}
