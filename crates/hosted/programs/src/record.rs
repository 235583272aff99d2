//! Facts and operations that hosted programs record.
//!
//! The program serialises them in its own process. Checkers read them in the engine's process.

use std::any::type_name;
use std::fmt::{self, Debug};

use oracle::linearizability::Answer;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sim::scripting::ScriptRequest;
use sim::{Fact, interned};

/// A message of a program to its [host](crate::host::Hosted).
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum ProgramMessage {
    Fact { label: String, subject: u64, value: Recorded },
    Reached(String),
    Invoked { ordinal: u32, operation: Recorded },
    Responded { ordinal: u32, reply: Recorded },
    Finished,
    Restart(String),
    Script(ScriptRequest),
}

/// A value that a program has recorded. A trace shows it as the program would.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Recorded {
    /// The name of its type.
    kind: String,
    text: String,
    bytes: Vec<u8>,
}

impl Recorded {
    /// Records a `String` that a trace shows without quotes.
    pub(crate) fn of_text(text: String) -> Recorded {
        Recorded { text: text.clone(), ..recorded(&text) }
    }

    /// Returns the value, or `None` if it has another type.
    pub fn read<T: DeserializeOwned>(&self) -> Option<T> {
        // A reference has the bytes of its value.
        let is_same = self.kind.trim_start_matches('&') == type_name::<T>();
        is_same.then(|| postcard::from_bytes(&self.bytes).ok()).flatten()
    }

    /// Returns the value for a checker. With another type it would judge nothing, and the test would pass.
    pub(crate) fn expect<T: DeserializeOwned>(&self) -> T {
        self.read().unwrap_or_else(|| self.refuse(type_name::<T>()))
    }

    fn refuse(&self, expected: &str) -> ! {
        // Two types may differ only in their modules, as the operations of two models do.
        let (expected, received) = match (without_modules(expected), without_modules(&self.kind)) {
            (short, other) if short == other => (expected.to_owned(), self.kind.clone()),
            both => both,
        };
        sim::refuse(sim::Mistake::InTest(format!(
            "a client recorded `{self:?}`: expected the type `{expected}`, received `{received}`; \
             `ClientCall::invoke` lets the compiler check the type of a response"
        )))
    }
}

/// Serialises a value for a checker.
pub fn recorded<T: Serialize + Debug>(value: &T) -> Recorded {
    let bytes = postcard::to_allocvec(value);
    let bytes = bytes.unwrap_or_else(|error| panic!("cannot serialise {}: {error}", type_name::<T>()));
    Recorded { kind: type_name::<T>().into(), text: format!("{value:?}"), bytes }
}

/// Whether a recorded [`Answer`] has an output. `postcard` puts the variant first, so the type of the output does not matter.
pub fn is_returned(answer: &Recorded) -> bool {
    postcard::from_bytes(&answer.bytes) == Ok(Answer::Returned(()))
}

/// Whether a supervisor has stated a fact, with this label. A linked program may use the same label for a fact of its own type.
pub fn is_sentence(fact: &ProgramFact, label: &str) -> bool {
    fact.label == label && fact.value.kind == type_name::<String>()
}

/// Returns `Option<Vec<u8>>` for `core::option::Option<alloc::vec::Vec<u8>>`.
fn without_modules(name: &str) -> String {
    let paths = name.split_inclusive(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
    paths.filter_map(|path| path.rsplit("::").next()).collect()
}

impl Debug for Recorded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// A fact that a program has stated.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct ProgramFact {
    label: &'static str,
    subject: u64,
    value: Recorded,
}

impl ProgramFact {
    pub(crate) fn new(label: &str, subject: u64, value: Recorded) -> ProgramFact {
        ProgramFact { label: interned(label), subject, value }
    }

    /// Returns the fact, or `None` if it has another type.
    pub fn read<T: DeserializeOwned>(&self) -> Option<T> {
        self.value.read()
    }
}

impl Debug for ProgramFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Debug::fmt(&self.value, f)
    }
}

impl Fact for ProgramFact {
    fn label(&self) -> &'static str {
        self.label
    }

    fn subject(&self) -> u64 {
        self.subject
    }
}

/// States a fact, such as "this value is saved". Checkers see it, and plans of faults can refer to its label.
///
/// It does nothing outside of the simulation.
pub fn fact<F: Fact + Serialize>(fact: &F) {
    tell(|| ProgramMessage::Fact { label: fact.label().into(), subject: fact.subject(), value: recorded(fact) });
}

/// Counts one more visit to this place in the code, for a coverage goal. It does nothing outside of the simulation.
pub fn reached(label: &str) {
    tell(|| ProgramMessage::Reached(label.into()));
}

pub(crate) fn invoked<T: Serialize + Debug>(ordinal: u32, operation: &T) {
    tell(|| ProgramMessage::Invoked { ordinal, operation: recorded(operation) });
}

pub(crate) fn responded<T: Serialize + Debug>(ordinal: u32, reply: &T) {
    tell(|| ProgramMessage::Responded { ordinal, reply: recorded(reply) });
}

/// Tells that the function of a client has returned.
pub(crate) fn finished() {
    tell(|| ProgramMessage::Finished);
}

/// Asks for the end of this process, and for a new one. It takes effect once all threads wait.
pub(crate) fn restart(reason: &str) {
    tell(|| ProgramMessage::Restart(reason.into()));
}

/// Makes a request to the script. The host writes the answer to stdin.
pub(crate) fn ask_script(request: ScriptRequest) {
    tell(|| ProgramMessage::Script(request));
}

fn tell(message: impl FnOnce() -> ProgramMessage) {
    if os::is_inside() {
        os::tell(&postcard::to_allocvec(&message()).expect("messages are plain data"));
    }
}
