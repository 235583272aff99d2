//! Plan items that strike within a step.

use sim::{
    Cue, Event, Fault, FaultKind, Io, Item, ItemOutcome, NodeId, PlanEvent, Point, ProcessEvent, Recoverable, Refusal,
    Request, Target, Time, Trigger, When,
};

use crate::rig::{
    Actor, Lenient, MS, Number, Numbers, Refit, Report, at, calm, ms, n, rig, run, traced, transcript, with_items,
};

/// Every 10 ms each node reports `stepped`. n1 does so between four effects: it sends 1, writes, syncs and sends 2.
struct Steps {
    file: sim::File,
    taken: u64,
}

impl Actor for Steps {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Steps, Refusal> {
        let found = io.surviving("log").len();
        if io.incarnation() > 1 {
            io.note(format!("found {found}"));
        }
        Ok(Steps { file: io.open("log"), taken: 0 })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.taken += 1;
        let acts = io.id() == n(1);
        if acts {
            io.send(n(2), Number(1));
            io.write(self.file, 0, &[7]);
        }
        io.fact(Report("stepped", self.taken));
        if acts {
            io.sync(self.file);
            io.send(n(2), Number(2));
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        (self.taken < 3).then(|| ms(10 * (self.taken + 1)))
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        io.note("synced");
    }

    fn on_message(&mut self, from: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives {number} from {from}"));
    }
}

fn on(nth: u32, point: Point, fault: Fault) -> Item {
    let when = When::on(Trigger { cue: Cue::labelled("stepped"), node: Some(n(1)), nth, point }, Time::ZERO);
    Item::new(when, fault, Target::Subject).lasting_ns(5 * MS).with_id(1)
}

/// Returns the transcript of n1 and n2 for their first step.
fn first_step(item: Item) -> Vec<String> {
    let lines = transcript(&rig::<Steps>(), &with_items(calm(3), [item]));
    lines.into_iter().take_while(|line| !line.starts_with("20000us")).filter(|line| !line.contains("n3")).collect()
}

#[test]
fn crash_within_a_step_drops_the_later_effects() {
    let stated = "10000us n1 Report(\"stepped\", 1)";
    let peer = "10000us n2 Report(\"stepped\", 1)";
    let receives = |number| format!("11000us n2 receives {number} from n1");
    for left in 0..=5 {
        let lines = first_step(on(1, Point::Effects(left), Fault::Crash));
        let mut expected = vec![stated.to_owned(), peer.to_owned()];
        if left >= 1 {
            expected.push(receives(1));
        }
        if left >= 4 {
            expected.push(receives(2));
        }
        let before_restart: Vec<String> = lines.into_iter().filter(|line| !line.contains("found")).collect();
        assert_eq!(before_restart, expected, "after {left} effects");
    }
}

#[test]
fn write_after_the_crash_point_cannot_survive() {
    let kept = |left| {
        let mut case = with_items(calm(3), [on(1, Point::Effects(left), Fault::Crash)]);
        case.knobs.insert("sim.unsynced_kept_ppm".into(), 1_000_000);
        transcript(&rig::<Steps>(), &case).into_iter().find(|line| line.contains("found"))
    };
    assert_eq!(kept(1), Some("15000us n1 found 0".to_owned()));
    assert_eq!(kept(2), Some("15000us n1 found 1".to_owned()));
}

#[test]
fn pause_within_a_step_delays_the_later_effects() {
    let lines = first_step(on(1, Point::Effects(3), Fault::Pause));
    let of_n1: Vec<&String> = lines.iter().filter(|line| line.contains("n1")).collect();
    let expected = [
        "10000us n1 Report(\"stepped\", 1)",
        "11000us n2 receives 1 from n1",
        "15000us n1 synced",
        "16000us n2 receives 2 from n1",
    ];
    assert_eq!(of_n1, expected);
}

#[test]
fn delayed_strike_comes_after_the_whole_step() {
    let case = with_items(calm(3), [on(2, Point::AfterNs(3 * MS), Fault::Crash)]);
    assert_eq!(run(&rig::<Steps>(), &case).items, [ItemOutcome::Fired(ms(23))]);
}

#[test]
fn item_waits_for_the_nth_fact_of_its_node() {
    let system = rig::<Steps>();
    let when = |node, nth| {
        let when = When::on(Trigger { cue: Cue::labelled("stepped"), node, nth, point: Point::Effects(0) }, Time::ZERO);
        let item = Item::new(when, Fault::Crash, Target::Node(n(3))).with_id(1);
        run(&system, &with_items(calm(3), [item])).items[0]
    };
    // The nodes step at 10, 20 and 30 ms, in the order n1, n2, n3. n3 is down after the strike.
    assert_eq!(when(Some(n(2)), 2), ItemOutcome::Fired(ms(20)));
    assert_eq!(when(None, 5), ItemOutcome::Fired(ms(20)));
    assert_eq!(when(None, 7), ItemOutcome::Fired(ms(30)));
    assert_eq!(when(Some(n(2)), 4), ItemOutcome::Never);
}

#[test]
fn facts_before_the_start_time_do_not_count() {
    let system = rig::<Steps>();
    let struck = |from: u64, nth| {
        let point = Point::Effects(0);
        let when = When::on(Trigger { cue: Cue::labelled("stepped"), node: None, nth, point }, Time::from_nanos(from));
        let item = on(1, point, Fault::Pause).with_when(when);
        run(&system, &with_items(calm(3), [item])).items[0]
    };
    // There are three facts each at 10, 20 and 30 ms.
    assert_eq!(struck(10 * MS, 1), ItemOutcome::Fired(ms(10)), "the start time itself counts");
    assert_eq!(struck(10 * MS + 1, 1), ItemOutcome::Fired(ms(20)));
    assert_eq!(struck(10 * MS + 1, 4), ItemOutcome::Fired(ms(30)));
    assert_eq!(struck(10 * MS + 1, 7), ItemOutcome::Never);
}

#[test]
fn item_ends_as_fired_withheld_or_never() {
    let dead_twice = [2, 3].map(|millis| at(millis * MS, Target::Node(n(1)), Fault::Crash, Some(5 * MS)));
    let majority = at(4 * MS, Target::Nodes(vec![n(2), n(3)]), Fault::Crash, None);
    let never = on(9, Point::Effects(0), Fault::Crash);
    let late = at(5_000 * MS, Target::Node(n(1)), Fault::Pause, None);
    let [first, second] = dead_twice;
    let case = with_items(calm(3), [first, second, majority, never, late]);
    let outcome = run(&rig::<Steps>(), &case);
    let expected = [
        ItemOutcome::Fired(ms(2)),
        ItemOutcome::Withheld("there was nothing to strike"),
        ItemOutcome::Withheld("it would leave no majority serving"),
        ItemOutcome::Never,
        ItemOutcome::Never,
    ];
    assert_eq!(outcome.items, expected);
    let crashes = outcome.faults[&FaultKind::Crash];
    assert_eq!((crashes.fired, crashes.withheld), (1, 1), "an item without a target does not count as withheld");
}

#[test]
fn item_restarts_only_the_nodes_that_it_crashed() {
    // The second item finds n1 already down, because of an item with a longer duration.
    let long = at(2 * MS, Target::Node(n(1)), Fault::Crash, Some(100 * MS));
    let short = at(3 * MS, Target::Nodes(vec![n(1), n(2)]), Fault::Crash, Some(MS));
    let system = rig::<Steps>().survival(Lenient(Recoverable::Yes));
    let lines = transcript(&system, &with_items(calm(5), [long, short]));
    let restarts: Vec<&String> = lines.iter().filter(|line| line.contains("found")).collect();
    assert_eq!(restarts, ["4000us n2 found 0", "102000us n1 found 0"]);
}

#[test]
fn strikes_within_a_step_are_recorded_even_if_withheld() {
    let items = [
        on(1, Point::Effects(1), Fault::Crash),
        on(1, Point::Effects(2), Fault::Crash).with_target(Target::Node(n(2))),
    ];
    let (_, records) = traced(&rig::<Steps>(), &with_items(calm(3), items));
    let lines = records.iter().filter(|record| {
        matches!(record.what, Event::Plan(PlanEvent::Struck { .. }) | Event::Process(ProcessEvent::Died(_)))
    });
    let lines: Vec<String> = lines.map(|record| record.what.to_string()).collect();
    let expected = [
        "struck by item 1: on stepped(n1)#1 crash it after 1 effect for 5ms",
        "crashes; unsynced writes: 0 kept, 0 dropped",
        "not struck by item 2: on stepped(n1)#1 crash n2 after 2 effects for 5ms; it would leave no majority serving",
    ];
    assert_eq!(lines, expected);
}
