//! Machines that outlive their process.

use std::time::Duration;

use sim::knobs::SIGSTOP_PPM;
use sim::{
    Case, ClientLoad, Cue, Event, Fault, Hex, Io, Item, Knob, NodeId, Point, Refusal, StaticMajority, Stop, System,
    Target, Time, Trigger, When,
};

use crate::rig::{
    Actor, Hosted, MS, Number, Numbers, Report, at, calm, event_lines, expanded, ms, n, rig, run, traced, transcript,
    with_items, with_knob,
};

/// n1 sends 1 to n2 after 10 ms. A machine says goodbye to n1, refuses messages, and wakes once, 5 ms after the stop.
struct Refuses {
    is_machine: bool,
    wakes_at: Option<Time>,
}

const GOODBYE: u64 = 90;
const REFUSED: u64 = 91;

impl Actor for Refuses {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Refuses, Refusal> {
        Ok(Refuses { is_machine: false, wakes_at: (io.id() == n(1)).then(|| ms(10)) })
    }

    fn on_message(&mut self, from: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives {number}"));
        // Two machines must not refuse each other for ever.
        if self.is_machine && number != REFUSED {
            io.fact(Report("dead", 0));
            let file = io.open("ghost");
            let written = io.write(file, 0, &[1]);
            io.send_after(written, from, Number(0));
            io.send(from, Number(REFUSED));
            io.stop("again");
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.wakes_at = None;
        if self.is_machine { io.note(format!("wakes at {}", io.now())) } else { io.send(n(2), Number(1)) }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.wakes_at
    }

    fn on_stop(&mut self, _: Stop, io: &mut Io<'_, Numbers>) -> bool {
        *self = Refuses { is_machine: true, wakes_at: Some(io.now() + Duration::from_millis(5)) };
        io.send(n(1), Number(GOODBYE));
        true
    }

    fn on_restart(&mut self, uptime: Time, io: &mut Io<'_, Numbers>) {
        io.note(format!("restarts at {} after {uptime} with {} files", io.now(), io.file_names().count()));
    }
}

fn strike(fault: Fault, at_ms: u64, lasts_ms: u64) -> Item {
    at(at_ms * MS, Target::Node(n(2)), fault, Some(lasts_ms * MS))
}

#[test]
fn machine_has_messages_and_deadlines_and_nothing_else() {
    let case = with_items(calm(3), [strike(Fault::Crash, 1, 1), strike(Fault::Stop, 3, 20)]);
    let expected = [
        "4000us n1 receives 90",
        // The clock began at the boot after the crash.
        "8000us n2 wakes at 0.006s",
        "11000us n2 receives 1",
        "12000us n1 receives 91",
        "23000us n2 restarts at 0.000s after 0.021s with 0 files",
    ];
    assert_eq!(transcript(&rig::<Refuses>(), &case), expected);
    assert_eq!(run(&rig::<Refuses>(), &case).violation(), None);
}

#[test]
fn crash_leaves_no_machine() {
    let case = with_items(calm(3), [strike(Fault::Crash, 3, 20)]);
    assert_eq!(transcript(&rig::<Refuses>(), &case), [] as [&str; 0]);
}

#[test]
fn node_of_a_machine_is_down() {
    let other = at(5 * MS, Target::Node(n(3)), Fault::Crash, Some(MS));
    let case = with_items(calm(3), [strike(Fault::Stop, 3, 20), other, strike(Fault::Crash, 6, 1)]);
    let items = format!("{:?}", &run(&rig::<Refuses>(), &case).items[1..]);
    assert_eq!(items, r#"[Withheld("it would leave no majority serving"), Withheld("there was nothing to strike")]"#);
}

#[test]
fn machine_of_a_client_does_not_idle_until_the_next_operation() {
    let rig = rig::<Refuses>();
    let system = System::<(Hosted, Hosted, _, _)> { spec: rig.spec, checks: rig.checks, survival: StaticMajority };
    let client = NodeId::client(1);
    let mut case = with_items(calm(3), [at(MS, Target::Node(client), Fault::Stop, Some(20 * MS))]);
    case.workload.clients.push(ClientLoad { starts_ns: [(0, ms(500))].into(), ..ClientLoad::new(client, 1) });
    let lines: Vec<String> = transcript(&system, &case).into_iter().filter(|line| line.contains(" c1 ")).collect();
    assert_eq!(lines, ["6000us c1 wakes at 0.006s", "21000us c1 restarts at 0.000s after 0.021s with 0 files"]);
}

/// At 5 ms, n2 states a fact, writes, syncs, and answers after the sync. Only n2 lives on as a machine.
struct Writes {
    is_due: bool,
}

impl Actor for Writes {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Writes, Refusal> {
        if io.incarnation() > 1 {
            io.note(format!("finds {:?}", io.surviving("log")));
        }
        io.open("log");
        Ok(Writes { is_due: io.id() == n(2) && io.incarnation() == 1 })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.is_due = false;
        io.fact(Report("begins", 0));
        let file = io.open("log");
        io.write(file, 0, &[7, 8]);
        let synced = io.sync(file);
        io.send_after(synced, n(1), Number(1));
    }

    fn next_deadline(&self) -> Option<Time> {
        self.is_due.then(|| ms(5))
    }

    fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, Numbers>) -> bool {
        io.note(format!("cut short: {}", stop.is_cut_short));
        io.send(n(1), Number(GOODBYE));
        true
    }
}

fn after_effects(count: u32, item: Item) -> Item {
    let point = Point::Effects(count);
    item.with_when(When::on(Trigger { cue: Cue::labelled("begins"), node: None, nth: 1, point }, Time::ZERO))
}

#[test]
fn stop_is_cut_short_if_effects_are_dropped() {
    let is_cut_short = |items: &[Item]| {
        let case = with_knob(with_items(calm(3), items.to_vec()), "sim.sync_ns", 2 * MS);
        let lines = transcript(&rig::<Writes>(), &case);
        lines.iter().find_map(|line| line.split_once("cut short: ")).expect("it stops").1 == "true"
    };
    let stop = |at_ms| strike(Fault::Stop, at_ms, 1);
    assert!(!is_cut_short(&[stop(4)]));
    assert!(is_cut_short(&[after_effects(1, stop(0))]), "between the write and the sync");
    assert!(is_cut_short(&[after_effects(3, stop(0))]), "the answer waits for the sync");
    assert!(!is_cut_short(&[stop(20)]));
    assert!(is_cut_short(&[after_effects(0, strike(Fault::Pause, 0, 50)), stop(20)]), "the pause holds the write");
    assert!(!is_cut_short(&[strike(Fault::Pause, 15, 50), stop(20)]));
}

/// Only notes something at 5 ms, as a kernel does for a retransmission.
struct Notes {
    is_due: bool,
}

impl Actor for Notes {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Notes, Refusal> {
        Ok(Notes { is_due: true })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.is_due = false;
        io.note("repeats a segment");
    }

    fn next_deadline(&self) -> Option<Time> {
        self.is_due.then(|| ms(5))
    }

    fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, Numbers>) -> bool {
        io.note(format!("was called: {}, cut short: {}", !self.is_due, stop.is_cut_short));
        true
    }
}

#[test]
fn note_of_a_suspended_process_does_not_cut_its_stop_short() {
    let mut system = rig::<Notes>();
    system.spec.knobs.push(Knob::linear(SIGSTOP_PPM, 0..=1_000_000));
    let mut case = with_items(calm(3), [strike(Fault::Pause, 1, 50), strike(Fault::Stop, 20, 1)]);
    case.knobs.insert(SIGSTOP_PPM.to_owned(), 1_000_000);
    let lines = transcript(&system, &case);
    assert!(lines.contains(&"20000us n2 was called: true, cut short: false".to_owned()), "{lines:#?}");
}

#[test]
fn stop_of_another_node_within_a_step_leaves_this_step_whole() {
    let other = after_effects(0, at(0, Target::Node(n(3)), Fault::Stop, Some(MS)));
    let lines = transcript(&rig::<Writes>(), &with_items(calm(3), [other, strike(Fault::Stop, 20, 1)]));
    assert!(lines.contains(&"5000us n3 cut short: false".to_owned()), "{lines:#?}");
    assert!(lines.contains(&"21000us n2 finds [7, 8]".to_owned()), "{lines:#?}");
}

/// Acts in `on_stop`, but does not live on. With `PANICS`, it panics there.
struct Leaves<const PANICS: bool>;

impl<const PANICS: bool> Actor for Leaves<PANICS> {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        Ok(Leaves)
    }

    fn on_stop(&mut self, _: Stop, io: &mut Io<'_, Numbers>) -> bool {
        assert!(!PANICS, "at the end");
        io.send(n(1), Number(GOODBYE));
        false
    }

    fn on_restart(&mut self, _: Time, _: &mut Io<'_, Numbers>) {
        panic!("the value has not lived on");
    }
}

#[test]
fn value_that_does_not_live_on_has_no_effects() {
    let case = with_items(calm(3), [strike(Fault::Stop, 3, 20)]);
    let lines = event_lines(&rig::<Leaves<false>>(), &case);
    assert!(lines.contains(&"23000us n2 boots again".to_owned()) && !lines.concat().contains("->"), "{lines:#?}");
    assert_eq!(run(&rig::<Leaves<false>>(), &case).violation(), None);
}

#[test]
fn panic_in_on_stop_fails_the_run() {
    let outcome = run(&rig::<Leaves<true>>(), &with_items(calm(3), [strike(Fault::Stop, 3, 20)]));
    let violation = outcome.violation().expect("it panics");
    assert_eq!((violation.signature.as_str(), violation.node), ("sim::panic", Some(n(2))));
}

#[test]
fn machines_under_the_swarm_state_no_facts_and_replay() {
    let system = rig::<Refuses>();
    let mut goodbyes = 0;
    for seed in 0..100 {
        let case: Case = expanded(&system, seed);
        let (outcome, records) = traced(&system, &case);
        assert_eq!((outcome.violation(), outcome.digest), (None, run(&system, &case).digest), "seed {seed}");
        assert!(!outcome.counts.contains_key("dead") && !records.iter().any(|it| matches!(it.what, Event::Disk(_))));
        goodbyes += records.iter().filter(|it| matches!(it.what, Event::Sent { tag: Hex(GOODBYE), .. })).count();
    }
    assert!(goodbyes > 100, "{goodbyes}");
}
