//! Handwritten histories of hash rings. `crate::story` describes the format and the lines common to all families.
//!
//! | line | event |
//! |---|---|
//! | `n1 decides 2 b n3+4/8` | epoch 2 with digest 0xb: n3 gains 4 of 8 tokens; `n3-4/8`: it loses them |
//! | `n1 plans 2 10..20 n2>n3` | its plan moves (10, 20] from n2 to n3; `>n3`: from nobody |
//! | `n1 lists 2 15:3 n2 n3` | in epoch 2, the preference list of position 15 for 3 replicas is n2, n3 |
//! | `n2 learns 2 b`, `n2 recovered 2 b` | it knows epoch 2, or still knows it after a restart |
//! | `n2 found 7@15=1` | at a boot: key 7, at position 15, at version 1 |
//! | `n2 writes 1 7@15=1` | it accepted this write in epoch 1 |
//! | `n3 received 2 7@15=1`, `n3 accepts 2 10..20 n2>n3` | it received a key of a range, then accepted the range |
//! | `n2 releases 2 10..20 n2>n3` | it deleted the keys of the range |
//! | `c1 asks 7`, `c1 wrote 7 2`, `c1 read 7 2` | an operation on key 7; the answers to a write and to a read of version 2 |

use sim::{Event, LiveEvent, NodeId, OperationId, Protocol};

use super::fact::{Access, Answered, Change, Direction, Item, Movement, Partitioned, RingFact};
use super::range::Range;
use crate::story::{self, NoMessage, Vocabulary, name, number};

/// The protocol of the histories.
pub(crate) struct History;

impl Protocol for History {
    type Message = NoMessage;
    type Fact = RingFact;
    type Operation = u64;
    type Reply = Answered;
}

impl Partitioned for History {
    fn ring_fact(fact: &RingFact) -> Option<&RingFact> {
        Some(fact)
    }

    fn asked(operation: &u64) -> u64 {
        *operation
    }

    fn answered(reply: &Answered) -> Answered {
        *reply
    }
}

impl Vocabulary for History {
    fn interpret(words: &[&str], operation: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, History>)) {
        let answered = |access, key, version| Answered { access, key: number(key), version: number(version) };
        let fact = match *words {
            ["asks", key] => return emit(Event::Invoked { id: operation, operation: &number(key) }),
            ["wrote", key, version] => {
                return emit(Event::Responded { id: operation, reply: &answered(Access::Write, key, version) });
            }
            ["read", key, version] => {
                return emit(Event::Responded { id: operation, reply: &answered(Access::Read, key, version) });
            }
            ["decides", epoch, word, changed] => {
                RingFact::Decided { epoch: number(epoch), digest: digest(word), change: change(changed) }
            }
            ["plans", epoch, range, nodes] => RingFact::Planned(movement(epoch, range, nodes)),
            ["lists", epoch, word, ref nodes @ ..] => {
                let (position, replicas) = word.split_once(':').expect("position:replicas");
                RingFact::Listed {
                    epoch: number(epoch),
                    position: number(position),
                    replicas: u32::try_from(number(replicas)).unwrap_or(u32::MAX),
                    nodes: nodes.iter().copied().map(name).collect(),
                }
            }
            ["learns", epoch, word] => RingFact::Learned { epoch: number(epoch), digest: digest(word) },
            ["found", word] => RingFact::Found(item(word)),
            ["recovered", epoch, word] => RingFact::Recovered { epoch: number(epoch), digest: digest(word) },
            ["writes", epoch, word] => RingFact::Written { epoch: number(epoch), item: item(word) },
            ["received", epoch, word] => RingFact::Received { epoch: number(epoch), item: item(word) },
            ["accepts", epoch, range, nodes] => RingFact::Accepted(movement(epoch, range, nodes)),
            ["releases", epoch, range, nodes] => RingFact::Released(movement(epoch, range, nodes)),
            _ => panic!("unknown line: {words:?}"),
        };
        emit(Event::Fact(&fact));
    }
}

story::assertions_of!(History);

fn digest(word: &str) -> u64 {
    u64::from_str_radix(word, 16).expect("hexadecimal digits")
}

/// Parses `n3+4/8`: n3 gains 4 of 8 tokens.
fn change(word: &str) -> Change {
    let direction = if word.contains('+') { Direction::Gains } else { Direction::Loses };
    let parts: Vec<&str> = word.split(['+', '-', '/']).collect();
    let [node, changed, total] = parts[..] else { panic!("n3+4/8") };
    let count = |word| u32::try_from(number(word)).expect("a small number");
    Change { node: name(node), direction, tokens_changed: count(changed), tokens_total: count(total) }
}

/// Parses `10..20` and `n2>n3`: (10, 20] moves from n2 to n3.
fn movement(epoch: &str, range: &str, nodes: &str) -> Movement {
    let (start, end) = range.split_once("..").expect("start..end");
    let (from, to) = nodes.split_once('>').expect("from>to");
    let node = |word: &str| -> Option<NodeId> { (!word.is_empty()).then(|| name(word)) };
    let range = Range { start: number(start), end: number(end) };
    Movement { epoch: number(epoch), range, from: node(from), to: node(to) }
}

/// Parses `7@15=1`: key 7, at position 15, at version 1.
fn item(word: &str) -> Item {
    let parts: Vec<u64> = word.split(['@', '=']).map(number).collect();
    let [key, position, version] = parts[..] else { panic!("key@position=version") };
    Item { key, position, version }
}
