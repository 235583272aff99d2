//! The short form of a test: actors, closures as properties, and given seeds.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use campaign::{Builder, Failure, Scenario, scenario};
use proptest::prelude::*;
use sim::{Actor, ActorIo, AllReturn, End, Fact, FaultKind, Faults, Idle, NodeId, PlainProtocol, Statement};

use crate::planted;

/// It has no `Hash`, like the messages of many crates.
#[derive(Clone, Debug)]
enum Message {
    Ask(u64),
    Vote(u64),
}

#[derive(Clone, Debug, Hash, PartialEq)]
enum Seen {
    HasVoted(u64),
    Elected(u64),
}

impl Fact for Seen {}

/// An election. The knob `flaw` selects a bug, so that all tests share one copy of the engine.
#[derive(Debug)]
struct Voter {
    term: u64,
    votes: BTreeSet<NodeId>,
    leads: bool,
}

const CORRECT: u64 = 0;
const NEVER_SYNCS: u64 = 1;
const NEEDS_ONE_VOTE: u64 = 2;
const NEVER_ASKS: u64 = 3;

thread_local! {
    static BOOTS: Cell<u64> = const { Cell::new(0) };
}

impl Actor for Voter {
    type Message = Message;
    type Fact = Seen;

    fn boot(io: &mut ActorIo<'_, Self>) -> Voter {
        BOOTS.set(BOOTS.get() + 1);
        io.set_timer(Duration::from_millis(50));
        let term = io.log().next_back().map_or(0, |record| u64::from_le_bytes(record.try_into().unwrap()));
        Voter { term, votes: BTreeSet::new(), leads: false }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        let timeout = 100 + io.draw("timeout") % 200;
        io.set_timer(Duration::from_millis(timeout));
        if io.knob("flaw") != NEVER_ASKS {
            io.broadcast(Message::Ask(self.term + 1));
            io.send(io.id(), Message::Ask(self.term + 1));
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        let flaw = io.knob("flaw");
        match message {
            Message::Ask(term) if term > self.term => {
                *self = Voter { term, votes: BTreeSet::new(), leads: false };
                io.append(&term.to_le_bytes());
                if flaw != NEVER_SYNCS {
                    io.sync();
                }
                io.fact(Seen::HasVoted(term));
                io.send(from, Message::Vote(term));
            }
            Message::Vote(term) if term == self.term && !self.leads => {
                self.votes.insert(from);
                self.leads = flaw == NEEDS_ONE_VOTE || 2 * self.votes.len() > io.nodes().len();
                if self.leads {
                    io.fact(Seen::Elected(term));
                }
            }
            Message::Ask(_) | Message::Vote(_) => {}
        }
    }
}

type Election = Builder<Voter, Idle<PlainProtocol<Message, Seen>>, (), AllReturn>;

fn election(flaw: u64) -> Election {
    let safety = Duration::from_millis(500)..=Duration::from_secs(2);
    scenario::<Voter>("election").nodes(3..=3).safety(safety).knob("flaw", flaw..=flaw).survival(AllReturn)
}

type Holds = fn(&Statement<Seen>, &[Statement<Seen>]) -> bool;

fn with_facts(election: Election, holds: Holds) -> Scenario {
    election.each_fact("facts", holds).build()
}

fn votes_once(new: &Statement<Seen>, earlier: &[Statement<Seen>]) -> bool {
    earlier.iter().all(|old| old.node != new.node || old.fact != new.fact || matches!(new.fact, Seen::Elected(_)))
}

fn has_one_leader(nodes: &[&Voter]) -> bool {
    let terms: Vec<u64> = nodes.iter().filter(|node| node.leads).map(|node| node.term).collect();
    terms.len() == terms.iter().collect::<BTreeSet<_>>().len()
}

fn failure(scenario: &Scenario) -> (Failure, String) {
    let error = scenario.try_check(0..200).expect_err("a seed fails");
    (error.failure().unwrap_or_else(|| panic!("{error}")).clone(), error.to_string())
}

#[test]
fn correct_election_passes_each_kind_of_closure_under_crashes_and_disk_errors() {
    let faults = Faults::swarm().with(FaultKind::IoError).with(FaultKind::NoSpace);
    let election = election(CORRECT).faults(faults).always("one_leader", has_one_leader);
    let election = election.eventually("elects", Duration::from_secs(10), |nodes| nodes.iter().any(|node| node.leads));
    let scenario = with_facts(election, votes_once);
    assert_eq!(scenario.signatures(), ["election::facts", "election::one_leader", "election::elects"]);
    scenario.try_check(0..200).unwrap();

    let outcome = scenario.run_seed(1).outcome;
    assert!(outcome.properties.iter().all(|property| property.times > 0), "{:?}", outcome.properties);
    assert!(outcome.counts["has_voted"] > 0 && outcome.recoveries.len() == 1, "{outcome:?}");
}

#[test]
fn unsynced_vote_is_found_and_replayed_and_its_fix_passes() {
    let [broken, fixed] = [NEVER_SYNCS, CORRECT].map(|flaw| with_facts(election(flaw), votes_once));
    let mut failure = planted::find_and_replay(&broken, "election::facts");
    failure.stored.case.knobs.insert("flaw".into(), CORRECT);
    planted::assert_fixed(&fixed, failure);
}

#[test]
fn closure_over_facts_names_the_earlier_fact_and_shrinks_to_one_crash() {
    let (failure, report) = failure(&with_facts(election(NEVER_SYNCS), votes_once));
    assert_eq!((failure.finding.signature.as_str(), failure.struck.len()), ("election::facts", 1), "{report}");
    let message = failure.finding.message();
    let (new, old) = message.split_once(" after ").expect("it has evidence");
    assert!(old.starts_with(new.trim_start_matches("the property refuses ")) && !old.contains(" and "), "{report}");
    assert_eq!(
        report.lines().filter(|line| line.starts_with('>') && line.contains("HasVoted(")).count(),
        2,
        "{report}"
    );
    assert!(report.contains(" Ask(") && !report.contains("Plain"), "{report}");
    assert!(report.ends_with(&format!("replay: try_check([{}])", failure.seed())), "{report}");
}

#[test]
fn story_has_the_message_behind_its_evidence_and_is_complete_if_it_says_so() {
    let scenario = with_facts(election(NEVER_SYNCS), votes_once);
    let mut complete = 0;
    for first in [0, 1000, 2000, 3000, 4000] {
        let report = scenario.try_check(first..first + 1000).expect_err("a seed fails").to_string();
        let lines = Vec::from_iter(report.lines().map(|line| Vec::from_iter(line.split_whitespace())));
        let has_arrival =
            |time: &str, node: &str| lines.iter().any(|words| words.windows(3).any(|it| it == [time, node, "<-"]));
        let evidence = Vec::from_iter(lines.iter().filter(|words| words.first() == Some(&">")));
        assert!(evidence.len() == 2 && evidence.iter().all(|words| has_arrival(words[1], words[2])), "{report}");
        if report.contains("these are all steps of the run") {
            complete += 1;
            for words in lines.iter().filter(|words| words.get(2) == Some(&"->")) {
                let Some(pair) = words.windows(2).find(|pair| pair[0] == "arrives") else { continue };
                let (time, seconds) =
                    (pair[1].trim_end_matches(';'), |it: &str| it.trim_end_matches('s').parse::<f64>());
                let is_in_run = seconds(time).unwrap() < seconds(evidence[1][1]).unwrap();
                assert!(!is_in_run || has_arrival(time, words[3]), "{words:?} in {report}");
            }
        }
    }
    assert!(complete > 0);
}

#[test]
fn evidence_of_a_closure_is_no_gap_in_the_history() {
    // Only the vote directly before the fourth election is wrong. A search from the oldest fact on would blame the first one.
    let holds: Holds =
        |new, earlier| new.fact != Seen::Elected(4) || !matches!(earlier.last(), Some(it) if it.fact != new.fact);
    let scenario = with_facts(election(CORRECT).faults(Faults::none()), holds);
    let run =
        (0..20).map(|seed| scenario.run_seed(seed)).find(|run| run.outcome.end != End::Passed).expect("a failure");
    let explanation = &run.outcome.violation().expect("it has failed").message();
    assert!(explanation.contains(" after HasVoted(4) of "), "{explanation}");
}

#[test]
fn assertion_in_a_closure_is_a_violation_with_its_message() {
    let holds: Holds = |new, earlier| {
        // With less input the index panics too, which is no evidence.
        assert!(earlier.is_empty() || earlier[0].fact != new.fact, "seen twice");
        true
    };
    let (failure, report) = failure(&with_facts(election(CORRECT), holds));
    assert_eq!(failure.finding.signature, "election::facts", "{report}");
    assert!(
        failure.finding.message().contains(" after HasVoted(1) of ")
            && failure.finding.message().ends_with(": seen twice"),
        "{report}"
    );
}

#[test]
fn closure_over_states_names_only_the_nodes_that_contradict_each_other() {
    let (failure, report) =
        failure(&with_facts(election(NEEDS_ONE_VOTE).always("one_leader", has_one_leader), |_, _| true));
    assert_eq!(failure.finding.signature, "election::one_leader", "{report}");
    let message = failure.finding.message();
    let states: Vec<&str> = message.lines().skip(1).collect();
    assert!(states.len() == 2 && states.iter().all(|state| state.ends_with("leads: true }")), "{report}");
    assert!(report.lines().any(|line| line.starts_with('>')), "{report}");
}

#[test]
fn closure_that_never_holds_fails_at_its_bound_with_all_states() {
    let election =
        election(NEVER_ASKS).eventually("elects", Duration::from_secs(3), |nodes| nodes.iter().any(|it| it.leads));
    let (failure, report) = failure(&with_facts(election, |_, _| true));
    assert_eq!((failure.finding.signature.as_str(), failure.struck.len()), ("election::elects", 0), "{report}");
    assert!(failure.finding.message().contains(" within 3s of the heal\nn"), "{report}");
}

#[test]
fn closure_for_progress_sees_all_nodes_and_needs_to_hold_only_once() {
    let elects = |index: usize| move |nodes: &[&Voter]| nodes.len() == 3 && nodes[index].leads;
    let minute = Duration::from_secs(60);
    let election = election(CORRECT).survival(sim::StaticMajority);
    let election = election.eventually("first", minute, elects(0)).eventually("second", minute, elects(1));
    election.build().try_check(0..20).unwrap();
}

#[test]
fn actor_takes_no_input_during_its_sync() {
    let faults = Faults::none().with(FaultKind::DiskStall).with(FaultKind::DiskDelay);
    let scenario = with_facts(election(CORRECT).nodes(1..=1).faults(faults), votes_once);
    for seed in 0..20 {
        let (trace, mut is_syncing) = (scenario.run_seed(seed).trace(), false);
        for line in trace.lines() {
            assert!(!(is_syncing && (line.contains("n1  deadline") || line.contains("n1  takes"))), "{line}\n{trace}");
            is_syncing =
                line.contains("begins to sync `journal") || is_syncing && !line.contains("has synced `journal");
        }
    }
}

#[test]
fn ignored_closure_ends_no_run() {
    let election = election(NEEDS_ONE_VOTE).always("one_leader", has_one_leader).ignore_property("one_leader");
    let election = election.eventually("never", Duration::from_secs(1), |_| false).ignore_property("never");
    with_facts(election, |_, _| true).try_check(0..20).unwrap();
}

#[test]
fn without_restarts_no_node_boots_twice() {
    let strict = with_facts(election(NEVER_SYNCS).without_restarts(), votes_once);
    strict.try_check(0..100).unwrap();
    assert!((0..20).all(|seed| !strict.run_seed(seed).trace().contains("boots again")));
}

#[test]
fn budget_of_time_replaces_the_number_of_seeds() {
    with_facts(election(CORRECT).without_restarts().time(Duration::ZERO), votes_once).check();
    // The one seed runs again as a check of determinism.
    assert!((3..=9).contains(&BOOTS.get()), "{}", BOOTS.get());
}

#[test]
fn clients_can_be_actors() {
    let scenario = election(CORRECT).clients::<Voter>(1..=1).faults(Faults::none()).build();
    let run = scenario.run_seed(1);
    assert!(run.trace().contains("c1    -> n1 Ask(") && run.outcome.time.as_duration() <= Duration::from_secs(2));
}

#[test]
fn trace_of_a_seed_is_stable_text() {
    let short = Duration::from_millis(60);
    let scenario = with_facts(election(CORRECT).nodes(1..=1).faults(Faults::none()).safety(short..=short), votes_once);
    insta::assert_snapshot!(scenario.run_seed(7).trace());
}

#[test]
fn proptest_finds_the_smallest_failing_input_and_no_seed_is_an_error() {
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let result = runner.run(&(1..50u64), |limit| {
        let election = election(CORRECT).faults(Faults::none());
        with_facts(election.always("low", move |nodes| limit < 30 || nodes.is_empty()), votes_once).try_check([1])?;
        Ok::<(), TestCaseError>(())
    });
    assert!(matches!(result, Err(proptest::test_runner::TestError::Fail(_, 30))), "{result:?}");

    let error = with_facts(election(CORRECT), votes_once).try_check([]).unwrap_err();
    assert_eq!(error.to_string(), "sim: election: expected at least one seed");
}
