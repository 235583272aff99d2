//! Handwritten histories of group membership. `crate::story` describes the format and the lines common to all families.
//!
//! | line | event |
//! |---|---|
//! | `n1 joins 2`, `n1 leaves 2` | it joins as n1.2; it leaves with that identity |
//! | `n1 refutes n1.2 3` | it raises its own incarnation to 3 |
//! | `n1 holds n2.1 alive`, `… suspected`, `… down`, `… alive 3` | its list has this entry, at incarnation 0 or 3 |
//! | `n1 forgets n2.1`, `n1 empties` | it removes n2 or everything from its list |
//! | `n1 tells n2.1 up`, `… down`, `n1 tells n2.1 n2.2` | it notifies its user; n2.1 is renamed to n2.2 |
//! | `n1 settles`, `n1 fails why`, `n1 passed 7 1` | the end of a step; an error; an interval with 7 messages and 1 change |

use sim::{Event, LiveEvent, NodeId, OperationId, Protocol};

use super::fact::{Gossiping, Identity, MembershipFact, Notice, Standing};
use crate::story::{self, NoMessage, Vocabulary, name, number};

/// The protocol of the histories.
pub(crate) struct History;

impl Protocol for History {
    type Message = NoMessage;
    type Fact = MembershipFact;
    type Operation = ();
    type Reply = ();
}

impl Gossiping for History {
    fn membership_fact(fact: &MembershipFact) -> Option<&MembershipFact> {
        Some(fact)
    }
}

impl Vocabulary for History {
    fn interpret(words: &[&str], operation: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, History>)) {
        let own = |word| Identity { node: subject(operation), generation: number(word) };
        let fact = match *words {
            ["joins", generation] => MembershipFact::Joined(own(generation)),
            ["leaves", generation] => MembershipFact::Left(own(generation)),
            ["refutes", who, incarnation] => {
                MembershipFact::Refuted { identity: identity(who), incarnation: number(incarnation) }
            }
            ["holds", who, standing] => holds(who, standing, "0"),
            ["holds", who, standing, incarnation] => holds(who, standing, incarnation),
            ["forgets", who] => MembershipFact::Forgot(identity(who)),
            ["tells", who, "up"] => MembershipFact::Told(Notice::Up(identity(who))),
            ["tells", who, "down"] => MembershipFact::Told(Notice::Down(identity(who))),
            ["tells", from, to] => MembershipFact::Told(Notice::Renamed { from: identity(from), to: identity(to) }),
            ["empties"] => MembershipFact::Emptied,
            ["settles"] => MembershipFact::Settled,
            ["fails", "no-such-timer"] => MembershipFact::Failed("no-such-timer"),
            ["passed", sent, changes] => MembershipFact::Passed { sent: number(sent), changes: number(changes) },
            _ => panic!("unknown line: {words:?}"),
        };
        emit(Event::Fact(&fact));
    }
}

/// Returns the node at the start of the line. Each operation has it as its client.
fn subject(operation: OperationId) -> NodeId {
    operation.client
}

fn holds(who: &str, standing: &str, incarnation: &str) -> MembershipFact {
    let standing = match standing {
        "alive" => Standing::Alive,
        "suspected" => Standing::Suspected,
        "down" => Standing::Down,
        other => panic!("alive, suspected or down, not {other}"),
    };
    MembershipFact::Holds { identity: identity(who), incarnation: number(incarnation), standing }
}

/// Parses `n2.1`.
fn identity(word: &str) -> Identity {
    let (node, generation) = word.split_once('.').expect("n2.1");
    Identity { node: name(node), generation: number(generation) }
}

story::assertions_of!(History);
