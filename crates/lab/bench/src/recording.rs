//! Recorded histories of one register, as events.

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

/// Parses lines such as `INFO  jepsen.util - 3 :invoke :cas [3 0]`.
pub(crate) fn parse(text: &str) -> Result<Recording, String> {
    let mut recording = Recording { calls: Vec::new(), events: Vec::new() };
    let mut open: Vec<(&str, usize)> = Vec::new();
    for (line_number, line) in (1..).zip(text.lines()) {
        let invalid = || format!("line {line_number}: expected an event of a register, received `{line}`");
        let words: Vec<&str> = line.split_whitespace().skip(3).collect();
        let [client, kind, operation, value @ ..] = &words[..] else { return Err(invalid()) };
        let number =
            |at: usize| value.get(at).and_then(|word| word.trim_matches(['[', ']']).parse().ok()).ok_or_else(invalid);
        if *kind == ":invoke" {
            let operation = match *operation {
                ":read" => Operation::Read,
                ":write" => Operation::Write(number(0)?),
                _ => Operation::Swap { from: number(0)?, to: number(1)? },
            };
            open.push((client, recording.calls.len()));
            recording.events.push(recording.calls.len());
            recording.calls.push(Call { operation, output: None });
        } else {
            let at = open.iter().position(|(open, _)| open == client).ok_or_else(invalid)?;
            let id = open.remove(at).1;
            recording.events.push(id);
            recording.calls[id].output = match (*kind, *operation) {
                (":ok", ":read") if value == ["nil"] => Some(Output::Found(None)),
                (":ok", ":read") => Some(Output::Found(Some(number(0)?))),
                (":ok", ":write") => Some(Output::Done),
                (":ok" | ":fail", ":cas") => Some(Output::Held(*kind == ":ok")),
                _ => None,
            };
        }
    }
    Ok(recording)
}
