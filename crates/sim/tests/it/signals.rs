//! Graceful stops, and the signal after a pause.

use std::collections::BTreeSet;
use std::time::Duration;

use explain::StoryTeller;
use sim::{
    Case, Cue, DiskError, Event, Fault, FaultKind, Faults, GRACE_NS, Io, Item, ItemOutcome, Knob, NodeId, PlanEvent,
    Point, ProcessEvent, Refusal, Request, SIGCONT_PPM, SIGTERM_PPM, Signal, Stop, Target, Time, Trigger, When,
};

use crate::rig::{
    Actor, MS, Number, Numbers, Report, Rig, at, calm, event_lines, expanded, ms, n, rig, run, traced, with_items,
};

/// After SIGTERM it works on for `drain_ms`, syncs its log, and stops. It also stops after a failed request. Every 100 ms, it greets n2.
struct Drains {
    greets_at: Time,
    syncs_at: Option<Time>,
}

const NEVER_MS: u64 = 100_000;

impl Actor for Drains {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Drains, Refusal> {
        Ok(Drains { greets_at: ms(100), syncs_at: None })
    }

    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, Numbers>) {
        match (signal, io.knob("drain_ms")) {
            (Signal::Terminate, 0) => io.stop("at once"),
            (Signal::Terminate, drain_ms) => self.syncs_at = Some(io.now() + Duration::from_millis(drain_ms)),
            _ => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        if self.syncs_at.take_if(|at| *at <= io.now()).is_some() {
            let file = io.open("log");
            io.sync(file);
        } else {
            self.greets_at = io.now() + Duration::from_millis(100);
            io.fact(Report("greets", 0));
            io.send(n(2), Number(1));
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.syncs_at.unwrap_or(Time::MAX).min(self.greets_at))
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        io.stop("drained");
    }

    fn on_disk_error(&mut self, _: Request, _: DiskError, io: &mut Io<'_, Numbers>) {
        io.stop("no disk");
    }

    fn on_stop(&mut self, _: Stop, io: &mut Io<'_, Numbers>) -> bool {
        io.count("stops", 1);
        false
    }
}

fn with_signals<A: Actor>() -> Rig {
    let mut system = rig::<A>();
    let signals = [SIGTERM_PPM, SIGCONT_PPM].map(|name| Knob::linear(name, 0..=1_000_000));
    system.spec.knobs = signals.into_iter().chain([Knob::octaves("drain_ms", 0..=NEVER_MS)]).collect();
    system
}

/// Returns a case of 5 s in which each stop and each pause has its signal.
fn case(drain_ms: u64, items: &[Item]) -> Case {
    let mut case = with_items(calm(3), items.to_vec());
    let knobs = [(SIGTERM_PPM, 1_000_000), (SIGCONT_PPM, 1_000_000), ("drain_ms", drain_ms)];
    case.knobs.extend(knobs.map(|(name, value)| (name.to_owned(), value)));
    (case.plan.heal.at_ns, case.plan.heal.core) = (ms(5_000), Some(vec![n(1), n(2)]));
    case
}

fn strike(fault: Fault, at_ms: u64, lasts_ms: impl Into<Option<u64>>) -> Item {
    at(at_ms * MS, Target::Node(n(2)), fault, lasts_ms.into().map(|ms| ms * MS))
}

/// Returns the life of n2 after its first boot, with times in milliseconds. The run must pass.
fn life(case: &Case) -> Vec<String> {
    let (outcome, records) = traced(&with_signals::<Drains>(), case);
    assert_eq!(outcome.violation(), None);
    let of_life =
        records.iter().filter(|it| matches!(it.what, Event::Process(_) | Event::Signal(_) | Event::Reached { .. }));
    let own = of_life.filter(|it| it.node == Some(n(2))).skip(1);
    own.map(|it| format!("{} {}", it.time.as_nanos() / MS, it.what)).collect()
}

const KILLED: &str = "is killed, because it still runs after SIGTERM";

#[test]
fn process_that_ends_at_once_is_down_as_long_as_after_a_plain_stop() {
    let mut case = case(0, &[strike(Fault::Stop, 10, 300)]);
    assert_eq!(life(&case), ["10 gets SIGTERM", "10 stops: at once", "10 ends", "310 boots again"]);
    assert_eq!(run(&with_signals::<Drains>(), &case).reached, [(SIGTERM_PPM, 1), ("stops", 1)].into());
    case.knobs.remove(SIGTERM_PPM);
    assert_eq!(life(&case), ["10 ends", "310 boots again"]);
}

#[test]
fn restart_waits_for_the_end_of_the_process() {
    let expected =
        ["10 gets SIGTERM", "260 stops: drained", "260 ends", "260 is restarted by its supervisor", "260 boots again"];
    let case = case(250, &[strike(Fault::Stop, 10, 5)]);
    assert_eq!(life(&case), expected);
    let lines = event_lines(&with_signals::<Drains>(), &case);
    assert!(lines.contains(&"201000us n2 from n1 Number(1)".to_owned()), "it serves meanwhile");
}

#[test]
fn process_is_killed_after_the_grace_period() {
    let lines = life(&case(NEVER_MS, &[strike(Fault::Stop, 10, 3_000)]));
    assert_eq!(lines, ["10 gets SIGTERM", &format!("2010 {KILLED}"), "2010 ends", "3010 boots again"]);
}

#[test]
fn knob_sets_the_grace_period() {
    let mut system = with_signals::<Drains>();
    system.spec.knobs.push(Knob::linear(GRACE_NS, 0..=u64::MAX));
    for (grace_ns, killed) in
        [(0, "2010000us"), (30 * MS, "40000us"), (4_000 * MS, "4010000us"), (u64::MAX, "5000000us")]
    {
        let mut case = case(NEVER_MS, &[strike(Fault::Stop, 10, 5)]);
        case.knobs.insert(GRACE_NS.into(), grace_ns);
        let lines = event_lines(&system, &case);
        assert_eq!(lines.iter().find_map(|line| Some(line.split_once(" n2 is killed")?.0)), Some(killed));
    }
}

#[test]
fn grace_period_of_an_earlier_process_kills_no_later_one() {
    let lines = life(&case(500, &[strike(Fault::Stop, 10, 600), strike(Fault::Stop, 1_900, 600)]));
    assert_eq!(lines[4..], ["1900 gets SIGTERM", "2400 stops: drained", "2400 ends", "2500 boots again"]);
}

#[test]
fn stop_without_an_end_lasts_until_the_heal() {
    let lines = life(&case(20, &[strike(Fault::Stop, 10, None)]));
    assert_eq!(lines, ["10 gets SIGTERM", "30 stops: drained", "30 ends", "5000 boots again"]);
}

#[test]
fn heal_kills_first_and_restarts_only_the_core() {
    let mut case = case(500, &[strike(Fault::Stop, 4_900, 5)]);
    assert_eq!(
        life(&case),
        [
            "4900 gets SIGTERM",
            "5000 is killed, because the faults end during its shutdown",
            "5000 ends",
            "5000 boots again"
        ]
    );
    let lines = event_lines(&with_signals::<Drains>(), &case);
    let position = |end: &str| lines.iter().position(|line| line.ends_with(end)).expect("it happens");
    assert!(position("n2 ends") < position("healed: [n1, n2]"));
    case.plan.heal.core = Some(vec![n(1), n(3)]);
    assert_eq!(life(&case)[2..], ["5000 ends"]);
}

#[test]
fn crash_in_the_grace_period_takes_over() {
    let lines = life(&case(NEVER_MS, &[strike(Fault::Stop, 10, 50), strike(Fault::Crash, 20, 2_500)]));
    assert_eq!(lines, ["10 gets SIGTERM", "20 crashes; unsynced writes: 0 kept, 0 dropped", "2520 boots again"]);
}

#[test]
fn pause_does_not_lengthen_the_grace_period() {
    let lines = life(&case(50, &[strike(Fault::Stop, 10, 2_500), strike(Fault::Pause, 20, 2_200)]));
    assert_eq!(lines, ["10 gets SIGTERM", "20 pauses", &format!("2010 {KILLED}"), "2010 ends", "2510 boots again"]);
}

#[test]
fn signal_waits_for_a_process_that_pauses_at_the_same_moment() {
    let lines = life(&case(0, &[strike(Fault::Stop, 10, 300), strike(Fault::Pause, 10, 20)]));
    assert_eq!(lines[..5], ["10 pauses", "30 resumes", "30 gets SIGCONT", "30 gets SIGTERM", "30 stops: at once"]);
}

#[test]
fn stop_of_a_paused_process_has_no_signal() {
    let lines = life(&case(0, &[strike(Fault::Pause, 10, 50), strike(Fault::Stop, 20, 100)]));
    assert_eq!(lines, ["10 pauses", "20 ends", "120 boots again"]);
}

#[test]
fn failed_request_in_the_grace_period_leaves_the_restart_to_the_item() {
    let lines = life(&case(20, &[strike(Fault::IoError, 5, 100), strike(Fault::Stop, 10, 300)]));
    assert_eq!(lines, ["10 gets SIGTERM", "30 stops: no disk", "30 ends", "310 boots again"]);
}

#[test]
fn budget_counts_the_node_as_down_from_the_signal_on() {
    let other = at(20 * MS, Target::Node(n(3)), Fault::Crash, Some(MS));
    let case = case(500, &[strike(Fault::Stop, 10, 5), other, strike(Fault::Stop, 30, 5)]);
    let withheld = ["it would leave no majority serving", "there was nothing to strike"].map(ItemOutcome::Withheld);
    assert_eq!(run(&with_signals::<Drains>(), &case).items[1..], withheld);
}

#[test]
fn signal_comes_after_the_effects_of_the_step_that_triggers_it() {
    let (fact, point) = ("greets".to_owned(), Point::Effects(0));
    let when = When::on(Trigger { cue: Cue::labelled(&fact), node: Some(n(2)), nth: 1, point }, Time::ZERO);
    let lines = event_lines(&with_signals::<Drains>(), &case(0, &[strike(Fault::Stop, 0, 5).with_when(when)]));
    let position = |start: &str| lines.iter().position(|line| line.starts_with(start)).expect("it happens");
    assert!(position("100000us n2 -> n2") < position("100000us n2 gets SIGTERM"));
}

#[test]
fn continue_comes_before_the_waiting_inputs() {
    let lines = event_lines(&with_signals::<Drains>(), &case(0, &[strike(Fault::Pause, 50, 80)]));
    let resumed: Vec<&str> = lines.iter().filter_map(|line| line.strip_prefix("130000us n2 ")).take(3).collect();
    assert_eq!(resumed, ["resumes", "gets SIGCONT", "takes deadline"]);
}

/// Takes SIGCONT for a reason to stop. With `AT_BOOT`, it panics at its second boot instead.
struct Confused<const AT_BOOT: bool>;

impl<const AT_BOOT: bool> Actor for Confused<AT_BOOT> {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        assert!(!AT_BOOT || io.incarnation() == 1, "again");
        Ok(Confused)
    }

    fn on_signal(&mut self, _: Signal, io: &mut Io<'_, Numbers>) {
        io.stop("a signal");
    }
}

#[test]
fn only_sigterm_excuses_a_stop() {
    let outcome = run(&with_signals::<Confused<false>>(), &case(0, &[strike(Fault::Pause, 10, 5)]));
    assert_eq!(outcome.violation().map(|it| it.signature.as_str()), Some("sim::stopped"));
}

#[test]
fn story_shows_the_signal_with_its_item_and_the_exit() {
    let (outcome, records) = traced(&with_signals::<Confused<true>>(), &case(0, &[strike(Fault::Stop, 10, 5)]));
    let mut teller = StoryTeller::about(outcome.violation().expect("it panics"));
    records.iter().for_each(|record| teller.hear(record));
    let story = teller.tell();
    let lines: Vec<&str> = story.lines.iter().map(|line| line.text.what.as_str()).take(4).collect();
    assert_eq!(lines, ["gets SIGTERM  (item 1: at 0.010s stop n2 for 5ms)", "stops: a signal", "ends", "boots again"]);
}

#[test]
fn decision_depends_on_the_item_alone() {
    let signalled = |case: &Case| -> BTreeSet<String> {
        life(case).into_iter().filter(|line| line.ends_with("gets SIGTERM")).collect()
    };
    let stops: Vec<Item> = (1..=40).map(|index| strike(Fault::Stop, index * 10, 5)).collect();
    let mut case = case(0, &stops);
    case.knobs.insert(SIGTERM_PPM.into(), 500_000);
    let all = signalled(&case);
    assert!((10..30).contains(&all.len()), "{all:?}");
    case.plan.items.drain(..20);
    let is_late = |line: &String| line.split(' ').next().and_then(|ms| ms.parse().ok()) > Some(200);
    assert_eq!(signalled(&case), all.into_iter().filter(is_late).collect());
}

#[test]
fn graceful_stops_under_the_swarm_pass_and_keep_a_majority() {
    let mut system = with_signals::<Drains>();
    system.spec.faults = Faults::swarm().with(FaultKind::IoError);
    system.spec.triggers = vec!["greets"];
    let mut seen = BTreeSet::new();
    for seed in 0..150 {
        let case = expanded(&system, seed);
        let (outcome, records) = traced(&system, &case);
        assert_eq!((outcome.violation(), outcome.digest), (None, run(&system, &case).digest), "seed {seed}");
        let mut out: BTreeSet<NodeId> = BTreeSet::new();
        for record in &records {
            match record.what {
                Event::Signal(sim::SignalEvent::Terminate) | Event::Process(ProcessEvent::Died(_)) => {
                    out.extend(record.node)
                }
                Event::Process(ProcessEvent::Booted { .. }) => out.retain(|node| Some(*node) != record.node),
                _ => {}
            }
            assert!(out.len() * 2 < case.nodes.len(), "seed {seed}: {record}");
        }
        let healed = records.iter().skip_while(|it| !matches!(it.what, Event::Plan(PlanEvent::Healed { .. })));
        assert!(healed.into_iter().all(|it| !matches!(it.what, Event::Process(ProcessEvent::Died(_)))), "seed {seed}");
        let core = outcome.core.expect("the run has a heal");
        assert!(core.iter().all(|node| !out.contains(node)), "seed {seed}");
        seen.extend(outcome.reached.into_keys());
    }
    assert_eq!(seen, ["sim.killed", "sim.killed_at_heal", SIGCONT_PPM, SIGTERM_PPM, "stops"].into());
}

#[test]
fn signal_has_its_own_kind_of_record_in_json() {
    let system = with_signals::<Drains>();
    let records = (0..20).flat_map(|seed| traced(&system, &expanded(&system, seed)).1);
    let signal = records.into_iter().find(|it| it.what == Event::Signal(sim::SignalEvent::Terminate));
    let json = serde_json::to_value(signal.expect("a graceful stop")).unwrap();
    assert_eq!([&json["what"], &json["signal"]], ["signal", "terminate"]);
}
