//! A fact about bytes that only the page cache has.

use std::time::Duration;

use sim::{AllReturn, Fact, FaultKind, Faults, File, Io, NodeId, Plain, PlainProtocol, Process, Refusal, Time};

#[derive(Clone, Debug, Hash, PartialEq)]
struct Stored(u64);

impl Fact for Stored {}

type Counting = PlainProtocol<(), Stored>;

/// Appends a byte again and again, and states each new length once it is durable.
struct Counter {
    file: File,
    len: u64,
    next: Time,
}

impl Process for Counter {
    type Protocol = Counting;

    fn boot(io: &mut Io<'_, Counting>) -> Result<Counter, Refusal> {
        if io.knob("syncs_at_boot") == 1 {
            io.sync_surviving();
        }
        let (len, file) = (io.surviving("count").len() as u64, io.open("count"));
        io.sync_directory();
        Ok(Counter { file, len, next: Time::ZERO + Duration::from_millis(200) })
    }

    fn on_message(&mut self, _: NodeId, _: Plain<()>, _: &mut Io<'_, Counting>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Counting>) {
        io.write(self.file, self.len, &[1]);
        (self.len, self.next) = (self.len + 1, io.now() + Duration::from_millis(5));
        let synced = io.sync(self.file);
        io.when_durable(synced, Stored(self.len));
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next)
    }
}

#[test]
fn report_names_sync_surviving_if_a_crash_loses_the_bytes_of_a_fact() {
    let check = |syncs_at_boot| {
        let faults =
            [FaultKind::Stop, FaultKind::Crash, FaultKind::UnsyncedLoss].into_iter().fold(Faults::none(), Faults::with);
        let builder = campaign::scenario::<Counter>("counter").nodes(1..=1).faults(faults).survival(AllReturn);
        let builder = builder.knob("syncs_at_boot", syncs_at_boot..=syncs_at_boot);
        let builder = builder.safety(Duration::from_secs(1)..=Duration::from_secs(2));
        builder
            .each_fact("grows", |new, earlier| earlier.last().is_none_or(|last| last.fact.0 < new.fact.0))
            .build()
            .try_check(0..300)
    };
    let report = check(0).expect_err("a stop and a crash lose a byte").to_string();
    assert!(
        report.contains("note:   a stop of n1 made `when_durable`") && report.contains("`sync_surviving`"),
        "{report}"
    );
    check(1).unwrap();
}
