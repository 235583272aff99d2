//! Recorded histories of one register, as events.

use std::path::Path;
use std::{fs, io};

use oracle::linearizability::Output;
use oracle::linearizability::model::register::Operation;

/// A recorded history of one register.
pub(crate) struct Recording {
    /// All operations.
    pub(crate) calls: Vec<Call>,
    /// Invocations and answers in their order, each as an index of a call. The second event of a call is its answer.
    pub(crate) events: Vec<usize>,
}

/// An operation and its answer.
pub(crate) struct Call {
    /// The operation.
    pub(crate) operation: Operation<u8>,
    /// The output; `None` if it is unknown.
    pub(crate) output: Option<Output<u8>>,
}

/// Reads all recorded histories of this repository.
pub(crate) fn read_all() -> io::Result<Vec<Recording>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/histories");
    let mut logs: Vec<_> = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?.iter().map(|it| it.path()).collect();
    logs.retain(|path| path.extension().is_some_and(|extension| extension == "log"));
    logs.sort();
    logs.iter().map(|path| fs::read_to_string(path).map(|text| parse(&text))).collect()
}

/// Parses lines such as `INFO  jepsen.util - 3 :invoke :cas [3 0]`.
fn parse(text: &str) -> Recording {
    let mut recording = Recording { calls: Vec::new(), events: Vec::new() };
    let mut open: Vec<(&str, usize)> = Vec::new();
    for line in text.lines() {
        let words: Vec<&str> = line.split_whitespace().skip(3).collect();
        let [client, kind, operation, value @ ..] = &words[..] else { panic!("a cut line: {line}") };
        let number = |at: usize| value[at].trim_matches(['[', ']']).parse().expect("a small number");
        if *kind == ":invoke" {
            let operation = match *operation {
                ":read" => Operation::Read,
                ":write" => Operation::Write(number(0)),
                _ => Operation::Swap { from: number(0), to: number(1) },
            };
            open.push((client, recording.calls.len()));
            recording.events.push(recording.calls.len());
            recording.calls.push(Call { operation, output: None });
        } else {
            let at = open.iter().position(|(open, _)| open == client).expect("the client has an open operation");
            let id = open.remove(at).1;
            recording.events.push(id);
            recording.calls[id].output = match (*kind, *operation) {
                (":ok", ":read") => Some(Output::Found((value[0] != "nil").then(|| number(0)))),
                (":ok", ":write") => Some(Output::Done),
                (":ok" | ":fail", ":cas") => Some(Output::Held(*kind == ":ok")),
                _ => None,
            };
        }
    }
    recording
}
