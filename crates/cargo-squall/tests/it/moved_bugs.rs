//! The stored case of a state machine outlasts an edit that only moves its bug.

use std::collections::BTreeSet;
use std::time::Duration;
use std::{env, thread};

use sim::{Actor, ActorIo, AllReturn, Fact, NodeId};

use crate::folder::Folder;

#[derive(Clone, Debug)]
enum Message {
    Ask(u64),
    Vote(u64),
}

#[derive(Clone, Debug, Hash, PartialEq)]
struct Elected(u64);

impl Fact for Elected {}

/// The source code of a version. No case records it.
struct Version {
    first_timeout: Duration,
    syncs: bool,
}

struct Voter {
    term: u64,
    votes: BTreeSet<NodeId>,
}

impl Actor for Voter {
    type Message = Message;
    type Fact = Elected;

    fn boot(io: &mut ActorIo<'_, Self>) -> Voter {
        io.set_timer(io.config::<Version>().first_timeout);
        let terms = io.log().flat_map(<[u8; 8]>::try_from);
        Voter { term: terms.last().map_or(0, u64::from_le_bytes), votes: BTreeSet::new() }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        let timeout = 100 + io.draw("timeout") % 100;
        io.set_timer(Duration::from_millis(timeout));
        io.send(io.id(), Message::Ask(self.term + 1));
        io.broadcast(Message::Ask(self.term + 1));
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        match message {
            Message::Ask(term) if term > self.term => {
                *self = Voter { term, votes: BTreeSet::new() };
                io.append(&term.to_le_bytes());
                if io.config::<Version>().syncs {
                    io.sync();
                }
                io.send(from, Message::Vote(term));
            }
            Message::Vote(term) if term == self.term && self.votes.insert(from) => {
                if self.votes.len() == io.nodes().len() / 2 + 1 {
                    io.fact(Elected(term));
                }
            }
            Message::Ask(_) | Message::Vote(_) => {}
        }
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the variables mark the copies of this test, and their versions")]
fn another_timeout_hides_no_bug_and_the_fix_passes() {
    if let Ok(first_ms) = env::var("FIRST_MS") {
        let first_timeout = Duration::from_millis(first_ms.parse().unwrap());
        return campaign::scenario::<Voter>("election")
            .config(Version { first_timeout, syncs: env::var_os("SYNCS").is_some() })
            .survival(AllReturn)
            .each_fact("one_leader", |new, earlier| earlier.iter().all(|it| it.fact != new.fact || it.node == new.node))
            .check();
    }
    let (folder, program) = (Folder::with(""), env::current_exe().unwrap());
    let test = format!("'{}' {} --exact --nocapture", program.display(), thread::current().name().unwrap());
    folder.run(&format!("FIRST_MS=50 SIM_BASE=4 SIM_JOBS=1 {test}")).shows(101, "FAILED election");
    let stored = format!("SIM_CASE=$(ls sim-seeds/election/*.json) {test}");
    folder.run(&format!("FIRST_MS=120 {stored}")).shows(101, "fails with the same property");
    folder.run(&format!("FIRST_MS=120 SYNCS=1 {stored}")).shows(0, ".json passed");
}
