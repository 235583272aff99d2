//! Handwritten histories of versions. `crate::story` describes the format.
//!
//! | line | event |
//! |---|---|
//! | `c1 asks` | an invocation |
//! | `c1 wrote x 3 a`, `c1 read x 3 a` | its answer: version 3 of x with content `a` |

use sim::{Event, LiveEvent, NoFact, OperationId, Protocol, content_hash};

use super::{Version, Versioned};
use crate::story::{NoMessage, Vocabulary, number};

pub(crate) struct History;

impl Protocol for History {
    type Message = NoMessage;
    type Fact = NoFact;
    type Operation = ();
    type Reply = Version;
}

impl Versioned for History {
    fn version(reply: &Version) -> Option<Version> {
        Some(*reply)
    }
}

impl Vocabulary for History {
    fn interpret(words: &[&str], id: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, History>)) {
        let (object, version, content, is_new) = match *words {
            ["asks"] => return emit(Event::Invoked { id, operation: &() }),
            ["wrote", object, version, content] => (object, version, content, true),
            ["read", object, version, content] => (object, version, content, false),
            _ => panic!("unknown line: {words:?}"),
        };
        let (object, content) = (content_hash(object), content_hash(content));
        emit(Event::Responded { id, reply: &Version { object, number: number(version), content, is_new } });
    }
}
