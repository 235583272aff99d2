//! Paused processes and their waiting input.

use sim::{Cue, Event, Fault, Io, NodeId, Point, Refusal, Request, Target, Time, Trigger, When};

use crate::rig::{Actor, MS, Number, Numbers, Report, at, calm, ms, n, rig, traced, transcript, with_items, with_knob};

/// n1 sends a number every millisecond. n2 notes it, and has a deadline every 4 ms.
struct Stream {
    next: u64,
    every: u64,
}

impl Actor for Stream {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Stream, Refusal> {
        Ok(Stream { next: 1, every: if io.id() == n(1) { 1 } else { 4 } })
    }

    fn on_message(&mut self, _: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives {number}"));
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        if io.id() == n(1) {
            io.send(n(2), Number(self.next));
        } else {
            io.note(format!("wakes at {:?}", io.now()));
        }
        self.next += 1;
    }

    fn next_deadline(&self) -> Option<Time> {
        (self.next <= 6 / self.every).then(|| ms(self.next * self.every))
    }
}

fn paused(item: sim::Item) -> Vec<String> {
    transcript(&rig::<Stream>(), &with_items(calm(3), [item]))
        .into_iter()
        .filter(|line| line.contains(" n2 "))
        .collect()
}

#[test]
fn paused_process_keeps_its_input_and_its_clock_runs_on() {
    let lines = paused(at(2 * MS + 1, Target::Node(n(2)), Fault::Pause, Some(3 * MS)));
    let expected = [
        "2000us n2 receives 1",
        // The pause ends at 5 ms and 1 ns. The input that waited longest comes first, before the deadline of 4 ms.
        "5000us n2 receives 2",
        "5000us n2 receives 3",
        "5000us n2 wakes at 0.005000001s",
        "5000us n2 receives 4",
        "6000us n2 receives 5",
        "7000us n2 receives 6",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn crash_during_a_pause_drops_the_inbox() {
    let pause = at(2 * MS + 1, Target::Node(n(2)), Fault::Pause, Some(10 * MS));
    let crash = at(5 * MS + 1, Target::Node(n(2)), Fault::Crash, Some(MS));
    let lines = transcript(&rig::<Stream>(), &with_items(calm(3), [pause, crash]));
    let received: Vec<&String> = lines.iter().filter(|line| line.contains("n2 receives")).collect();
    assert_eq!(received, ["2000us n2 receives 1", "7000us n2 receives 6"]);
}

/// n1 syncs at its boot, and sends a message to n2 once that is durable.
struct Syncs;

impl Actor for Syncs {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Syncs, Refusal> {
        if io.id() == n(1) {
            let file = io.open("log");
            io.sync_directory();
            io.write(file, 0, &[1]);
            let synced = io.sync(file);
            io.when_durable(synced, Report("durable", 1));
            io.send_after(synced, n(2), Number(1));
        }
        Ok(Syncs)
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        io.note("synced");
    }

    fn on_message(&mut self, _: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives {number}"));
    }
}

#[test]
fn disk_works_during_a_pause_but_messages_wait() {
    let case = with_knob(calm(3), "sim.sync_ns", 2 * MS);
    let case = with_items(case, [at(1, Target::Node(n(1)), Fault::Pause, Some(20 * MS))]);
    let lines = transcript(&rig::<Syncs>(), &case);
    assert!(lines[0].ends_with("n1 Report(\"durable\", 1)"), "{lines:?}");
    assert!(!lines[0].starts_with("20000us"), "the pause must not affect the disk: {lines:?}");
    // The directory is synced first, then the file.
    assert_eq!(lines[1..], ["20000us n1 synced", "20000us n1 synced", "21000us n2 receives 1"]);
}

/// n1 boots like [`Syncs`]. At 1 ms it sends one message to n3, and stops.
struct Stops(Option<Time>);

impl Actor for Stops {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Stops, Refusal> {
        Syncs::boot(io).map(|_| Stops((io.id() == n(1)).then(|| ms(1))))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 = None;
        io.fact(Report("stopping", 1));
        io.send(n(3), Number(2));
        io.stop("enough");
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0
    }
}

#[test]
fn message_released_during_a_pause_does_not_follow_a_stop() {
    let when =
        When::on(Trigger { cue: Cue::labelled("stopping"), node: None, nth: 1, point: Point::Effects(0) }, Time::ZERO);
    let pause = at(0, Target::Node(n(1)), Fault::Pause, Some(20 * MS)).with_when(when);
    let case = with_items(with_knob(calm(3), "sim.sync_ns", 2 * MS), [pause]);
    let (_, records) = traced(&rig::<Stops>(), &case);
    let receiver = |record: &sim::Record| if let Event::Sent { to, .. } = record.what { Some(to) } else { None };
    assert_eq!(records.iter().filter_map(receiver).collect::<Vec<_>>(), [n(3)]);
}
