//! The stored case of a state machine outlasts an edit that only moves its bug, and a new name of its scenario does not hide it.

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

#[expect(clippy::disallowed_methods, reason = "the variable selects the version in a copy of a test")]
fn election(name: &str, first_ms: u64) -> campaign::Scenario {
    campaign::scenario::<Voter>(name)
        .config(Version { first_timeout: Duration::from_millis(first_ms), syncs: env::var_os("SYNCS").is_some() })
        .survival(AllReturn)
        .each_fact("one_leader", |new, earlier| earlier.iter().all(|it| it.fact != new.fact || it.node == new.node))
        .build()
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the variables mark the copies of this test, and their versions")]
fn another_timeout_hides_no_bug_and_the_fix_passes() {
    if let Ok(first_ms) = env::var("FIRST_MS") {
        return election("election", first_ms.parse().unwrap()).check();
    }
    let (folder, program) = (Folder::with(""), env::current_exe().unwrap());
    let test = format!("'{}' {} --exact --nocapture", program.display(), thread::current().name().unwrap());
    folder.run(&format!("FIRST_MS=50 SIM_BASE=4 SIM_JOBS=1 {test}")).shows(101, "FAILED election");
    let stored = format!("SIM_CASE=$(ls sim-seeds/election/*.json) {test}");
    folder.run(&format!("FIRST_MS=120 {stored}")).shows(101, "fails in the same way");
    folder.run(&format!("FIRST_MS=120 SYNCS=1 {stored}")).shows(0, ".json passed");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the variables mark the copies of this test, and their versions")]
fn test_names_the_cases_of_a_scenario_that_is_gone() {
    if let Ok(names) = env::var("NAMES") {
        return names.split(' ').for_each(|name| election(name, 50).check());
    }
    let (folder, program) = (Folder::with(""), env::current_exe().unwrap());
    let test = format!("SIM_JOBS=1 '{}' {} --exact", program.display(), thread::current().name().unwrap());
    folder.run(&format!("NAMES=old SIM_BASE=4 SIM_SHRINK=0 {test}")).shows(101, "");
    let warns = |source: &str, names: &str| {
        folder.write("test.rs", source);
        let ended = folder.run(&format!("NAMES='{names}' SYNCS=1 SIM_SEEDS=5 {test}"));
        ended.shows(0, "1 passed");
        let (_, warning) = ended.text.split_once("sim: warning: sim-seeds/old: ")?;
        warning.lines().next().map(str::to_owned)
    };
    let (possible, declared) = (r#"const NAME: &str = "old";"#, r#"scenario::<Voter>("old")"#);
    let renamed = warns(possible, "new").unwrap();
    assert!(renamed.ends_with("_gone no longer checks the scenario `old`, so 1 case never runs"), "{renamed}");
    assert_eq!([warns("", "new old"), warns(declared, "new")], [None, None]);

    folder.run(r#"sed -i 's/"by": ".*"/"by": "fuzz"/' sim-seeds/old/*.json"#).shows(0, "");
    assert_eq!(warns("", "new").unwrap(), "no Rust source names the scenario `old`, so 1 case never runs");
    assert_eq!(warns(possible, "new"), None);
    folder.run(&format!("NAMES=new SIM_CASE=$(ls sim-seeds/old/*.json) {test}")).shows(0, "new: skipped, because");
}
