//! Handwritten histories of replicated logs. `crate::story` describes the format and the lines common to all families.
//!
//! | line | event |
//! |---|---|
//! | `n1 recovered 3/2 a`, `n1 restarted 3 n2` | at a boot: entry 2 of term 3 with payload `a`; term 3 and a vote for n2 |
//! | `n1 enters 3`, `n1 shows 3` | its term, in memory and as a promise to others |
//! | `n1 casts 3 n2`, `n1 voted 3 n2` | its vote for n2 in term 3, in memory and as a promise to others |
//! | `n1 pre-votes 3 n2`, `n1 nominates 3 n2` | it allows n2 to stand for term 3, or asks it to |
//! | `n1 elected 3`, `n1 deposed 3` | the start and end of its leadership |
//! | `n1 configures 3/2 n1 n2`, `n1 configures 3/2 n1 and n2 n3` | entry 2 of term 3 sets one or two groups of voters |
//! | `n1 appends 3/2 a`, `n1 truncates 2` | its log in memory |
//! | `n1 durable 3/2 a`, `n1 forgets 2` | its log on disk |
//! | `n1 accepts 3/2 a` | its disk has the proposal of ballot 3 for slot 2 |
//! | `n1 applies 3/2 a` | its state machine |
//! | `n1 commits 2` | its commit index |
//! | `n1 matched 3 n2 4 6` | as leader of term 3, it has match index 4 and next index 6 for n2 |
//! | `n1 uses 5 of 4` | it has 5 entries in flight, with a limit of 4 |
//! | `n1 asked 3`, `n1 serves 3` | it received read 3, and answers it from its state machine |
//! | `n1 confirms 3 n2` | it confirms n2 as the leader of term 3 |
//! | `n1 proposes a` | it received a client's proposal |
//! | `n1 snapshot 2 a b` | it has a snapshot through entry 2, with payloads `a` and `b` |
//! | `n1 compacts 2 1 3` | it has a snapshot through entry 2, and the entries after 1 through 3 |
//! | `n1 adopts n1 n2`, `n1 adopts at 2 n1 n2` | it decides by these voters: those of its log, or of its 2 applied entries |
//! | `n1 leased 3` | it holds a lease of term 3 |
//! | `n1 works`, `n1 rests` | it has an unfinished change, or no work |
//! | `c1 asks`, `c1 answered 2 a` | an operation, and its acknowledgement as entry 2 |
//! | `c1 shown n2 7 4 a b` | a read from n2, whose log ends at entry 7: entry 4 is `a`, entry 5 is `b` |

use sim::{Case, Checker, Event, Judgement, LiveEvent, Observed, OperationId, Protocol, content_hash};

use super::fact::{Acknowledged, Entry, Limit, LogFact, Read, Replicated, Work};
use super::model::Cluster;
use super::rule::Rule;
use super::voters::Voters;
pub(crate) use crate::story::run;
use crate::story::{self, NoMessage, Vocabulary, name, number};

/// The protocol of the histories.
pub(crate) struct History;

impl Protocol for History {
    type Message = NoMessage;
    type Fact = LogFact;
    type Operation = ();
    type Reply = Reply;
}

/// The answer to an operation.
#[derive(Clone, Debug, Hash)]
pub(crate) enum Reply {
    Acknowledged(Acknowledged),
    Read(Read),
}

impl Replicated for History {
    fn log_fact(fact: &LogFact) -> Option<&LogFact> {
        Some(fact)
    }

    fn acknowledged(reply: &Reply) -> Option<Acknowledged> {
        match reply {
            Reply::Acknowledged(acknowledged) => Some(*acknowledged),
            Reply::Read(_) => None,
        }
    }

    fn read(reply: &Reply) -> Option<&Read> {
        match reply {
            Reply::Acknowledged(_) => None,
            Reply::Read(read) => Some(read),
        }
    }
}

impl Vocabulary for History {
    fn interpret(words: &[&str], operation: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, History>)) {
        let fact = match *words {
            ["asks"] => return emit(Event::Invoked { id: operation, operation: &() }),
            ["answered", index, payload] => {
                let reply = Acknowledged { index: number(index), payload: content_hash(payload) };
                return emit(Event::Responded { id: operation, reply: &Reply::Acknowledged(reply) });
            }
            ["shown", server, through, first, ref payloads @ ..] => {
                let payloads = payloads.iter().map(|payload| content_hash(*payload)).collect();
                let read = Read { server: name(server), through: number(through), first: number(first), payloads };
                return emit(Event::Responded { id: operation, reply: &Reply::Read(read) });
            }
            ["recovered", position, payload] => LogFact::Recovered(entry(position, payload)),
            ["restarted", term] => LogFact::Restarted { term: number(term), voted_for: None },
            ["restarted", term, vote] => LogFact::Restarted { term: number(term), voted_for: Some(name(vote)) },
            ["enters", term] => LogFact::Entered { term: number(term) },
            ["casts", term, candidate] => LogFact::Cast { term: number(term), candidate: name(candidate) },
            ["shows", term] => LogFact::Shown { term: number(term) },
            ["voted", term, candidate] => LogFact::Voted { term: number(term), candidate: name(candidate) },
            ["pre-votes", term, candidate] => LogFact::PreVoted { term: number(term), candidate: name(candidate) },
            ["nominates", term, candidate] => LogFact::Nominated { term: number(term), candidate: name(candidate) },
            ["elected", term] => LogFact::Elected { term: number(term) },
            ["deposed", term] => LogFact::Deposed { term: number(term) },
            ["configures", position, ref voters @ ..] => {
                let Entry { index, term, .. } = entry(position, "");
                LogFact::Configured { index, term, voters: groups(voters) }
            }
            ["adopts", "at", index, ref voters @ ..] => {
                LogFact::Adopted { voters: groups(voters), applied: Some(number(index)) }
            }
            ["adopts", ref voters @ ..] => LogFact::Adopted { voters: groups(voters), applied: None },
            ["leased", term] => LogFact::Leased { term: number(term) },
            ["compacts", snapshot, removed, last] => {
                LogFact::Compacted { snapshot: number(snapshot), removed: number(removed), last: number(last) }
            }
            ["works"] => LogFact::Unfinished(Some(Work::Change)),
            ["rests"] => LogFact::Unfinished(None),
            ["appends", position, payload] => LogFact::Appended(entry(position, payload)),
            ["truncates", from] => LogFact::Truncated { from: number(from) },
            ["durable", position, payload] => LogFact::Durable(entry(position, payload)),
            ["accepts", position, payload] => LogFact::Accepted(entry(position, payload)),
            ["forgets", from] => LogFact::DurablyTruncated { from: number(from) },
            ["applies", position, payload] => LogFact::Applied(entry(position, payload)),
            ["commits", index] => LogFact::Committed { index: number(index) },
            ["matched", term, follower, matched, next] => LogFact::Matched {
                term: number(term),
                follower: name(follower),
                matched: number(matched),
                next: number(next),
            },
            ["uses", amount, "of", max] => {
                LogFact::Used { limit: Limit::EntriesInFlight, amount: number(amount), max: number(max) }
            }
            ["asked", read] => LogFact::ReadAsked { read: number(read) },
            ["confirms", term, leader] => LogFact::Confirmed { term: number(term), leader: name(leader) },
            ["serves", read] => LogFact::ReadServed { read: number(read) },
            ["proposes", payload] => LogFact::Proposed { payload: content_hash(payload) },
            ["snapshot", index, ref payloads @ ..] => {
                let prefix = super::prefix(payloads.iter().map(|payload| content_hash(*payload)));
                LogFact::Snapshotted { index: number(index), prefix }
            }
            _ => panic!("unknown line: {words:?}"),
        };
        emit(Event::Fact(&fact));
    }
}

story::assertions_of!(History);

/// Returns a checker with only this rule.
pub(crate) fn alone<R: Rule>() -> impl Checker<History> {
    Alone(Cluster::default(), R::default())
}

#[derive(Clone)]
struct Alone<R>(Cluster, R);

impl<R: Rule> Checker<History> for Alone<R> {
    fn begin(&mut self, case: &Case) {
        self.0 = Cluster::new(&case.nodes);
    }

    fn observe(&mut self, observed: &Observed<'_, History>) -> Judgement {
        let judgement = self.1.judge(&self.0, observed);
        self.0.observe(observed);
        judgement
    }
}

/// Parses `n1 and n2 n3` as two groups of voters.
fn groups(words: &[&str]) -> Voters {
    let mut groups = words.split(|word| *word == "and").map(|group| group.iter().map(|node| name(node)));
    Voters::new(groups.next().expect("one group at least"), groups.next().into_iter().flatten())
}

/// Parses `3/2` as index 2 of term 3.
fn entry(position: &str, payload: &str) -> Entry {
    let (term, index) = position.split_once('/').expect("term/index");
    Entry { index: number(index), term: number(term), payload: content_hash(payload) }
}
