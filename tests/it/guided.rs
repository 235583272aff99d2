//! The guided search.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use campaign::{Base, Campaign, Report, STEP_LIMIT, Scenario, Watchdog};
use sim::{Checker, Fact, FaultKind, Faults, Flaw, Io, Judgement, Observed, Payload, Process, Protocol, Refusal, Time};

use crate::program::{Block, Desk};
use crate::registered;

/// A lock with five dials of eight digits. A burglar sets one dial after the other. The first wrong digit blocks the lock.
struct Burglar {
    dials_set: usize,
    next: Option<Time>,
}

const DIGITS: u64 = 8;

const PAUSE: Duration = Duration::from_millis(10);

#[derive(Clone, Debug, Hash)]
struct Set(usize);

impl Fact for Set {
    fn label(&self) -> &'static str {
        ["first", "second", "third", "fourth", "fifth"][self.0]
    }
}

#[derive(Clone, Debug, Hash)]
struct Silence;
impl Payload for Silence {}

struct Dials;
impl Protocol for Dials {
    type Message = Silence;
    type Fact = Set;
    type Operation = ();
    type Reply = ();
}

impl Process for Burglar {
    type Protocol = Dials;

    fn boot(io: &mut Io<'_, Dials>) -> Result<Burglar, Refusal> {
        Ok(Burglar { dials_set: 0, next: Some(io.now() + PAUSE) })
    }

    fn on_message(&mut self, _: sim::NodeId, _: Silence, _: &mut Io<'_, Dials>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Dials>) {
        let is_right = io.draw("digit").is_multiple_of(DIGITS);
        if is_right {
            io.fact(Set(self.dials_set));
            self.dials_set += 1;
        }
        self.next = (is_right && self.dials_set < 5).then(|| io.now() + PAUSE);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.next
    }
}

#[derive(Clone)]
struct StaysLocked;

impl Checker<Dials> for StaysLocked {
    fn observe(&mut self, observed: &Observed<'_, Dials>) -> Judgement {
        let is_open = observed.fact().is_some_and(|Set(dial)| *dial == 4);
        Judgement::holds_if(!is_open, || Flaw {
            explanation: "the lock is open".into(),
            witnesses: vec![observed.witness(0)],
        })
    }
}

fn lock() -> Scenario {
    let safety = Duration::from_secs(1)..=Duration::from_secs(1);
    let lock = campaign::scenario::<Burglar>("lock").nodes(1..=1).faults(Faults::none()).safety(safety);
    lock.checker("stays_locked", StaysLocked).build()
}

fn report(scenario: &Scenario, campaign: &Campaign) -> Report {
    let report = campaign.run(scenario, &Watchdog::new(STEP_LIMIT), &AtomicBool::new(false), &|_| {});
    assert_eq!(report.error, None);
    report
}

fn base() -> Base {
    Base::parse("1").expect("a number")
}

#[test]
fn guided_search_finds_a_bug_behind_several_steps() {
    let random = Campaign::new(base(), 4000);
    assert_eq!(report(&lock(), &random).failures.len(), 0, "one seed in {} fails", DIGITS.pow(5));
    let guided = Campaign { guided: true, ..random };
    assert_eq!(report(&lock(), &guided).failures.len(), 1);
}

#[test]
fn variants_have_no_excluded_faults() {
    let mut campaign = Campaign { guided: true, ..Campaign::new(base(), 400) };
    campaign.expansion.without = vec![FaultKind::Crash];
    let canary = registered("canary");
    let report = report(&canary, &campaign);
    assert_eq!((report.seeds, report.failures.len()), (400, 0));
    assert_eq!(report.faults[&FaultKind::Crash].fired, 0);
}

#[test]
fn failure_of_a_guided_run_is_stored_and_replays() {
    let desk = Desk::new("guided");
    let arguments = ["fuzz", "canary", "--guided", "--base", "1", "--seeds", "1000", "-v"];
    let ended = desk.sim(&arguments);
    let block = Block::at_the_end_of(&ended.stderr);
    assert!(ended.stderr.contains("  found:  guided run "), "{}", ended.stderr);
    assert_eq!(Block::at_the_end_of(&desk.paste(&block.replay).stderr).heading, block.heading);

    // A case that cannot be written is printed.
    desk.write("file", "");
    let printed = desk.sim(&[&arguments[..], &["--no-shrink", "--out", "file/below"]].concat()).stderr;
    let (_, case) = printed.split_once("file/below: ").and_then(|(_, rest)| rest.split_once('\n')).expect("an error");
    let (case, _) = case.split_once("sim: to replay this case, ").expect("a hint");
    desk.write("case.json", case);
    let block = Block::at_the_end_of(&printed);
    assert_eq!(Block::at_the_end_of(&desk.paste(&block.replay).stderr).heading, block.heading);
}
