//! Logs on disks that tear writes, stall and fail. A boot finds all durable records, and a record that one life did not find
//! never comes back.

mod logs;

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

use self::logs::{Files, Log, Wal};
use sim::{
    AllReturn, Case, Checker, DiskError, End, Expansion, Fault, FaultKind, Flaw, Hex, Idle, Io, Item, Judgement,
    NodeId, Observed, Payload, Process, Property, Protocol, Refusal, Request, RunOptions, Spec, System, Target, Time,
    sample,
};

struct Diary;

impl Protocol for Diary {
    type Message = Nothing;
    type Fact = Said;
    type Operation = ();
    type Reply = ();
}

#[derive(Clone, Copy, Debug, Hash)]
struct Nothing;

impl Payload for Nothing {}

/// The n-th record of a life. On disk it has a filler as well.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
struct Line {
    life: u32,
    number: u32,
}

#[derive(Clone, Copy, Debug, Hash)]
enum Said {
    /// A boot found this record.
    Found(Line),
    /// The boot found no more records.
    FoundAll,
    /// A record is durable.
    Durable(Line),
    /// The log reported this record as durable.
    Told(Line),
    /// A request failed.
    Failed,
}

impl sim::Fact for Said {
    fn label(&self) -> &'static str {
        match self {
            Said::Found(_) => "found",
            Said::FoundAll => "found_all",
            Said::Durable(_) => "durable",
            Said::Told(_) => "told",
            Said::Failed => "failed",
        }
    }
}

/// A process that writes a line every few milliseconds.
struct Writer<L> {
    log: L,
    written: u32,
    /// The number of lines that the log reported as durable.
    told: u32,
    deadline: Time,
}

impl<L: Log> Process for Writer<L> {
    type Protocol = Diary;

    fn boot(io: &mut Io<'_, Diary>) -> Result<Writer<L>, Refusal> {
        let (log, lines) = L::open(io)?;
        lines.iter().for_each(|line| io.fact(Said::Found(*line)));
        io.fact(Said::FoundAll);
        let mut writer = Writer { log, written: 0, told: 0, deadline: Time::ZERO };
        writer.wait(io);
        Ok(writer)
    }

    fn on_message(&mut self, _: NodeId, _: Nothing, _: &mut Io<'_, Diary>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Diary>) {
        self.written += 1;
        let line = Line { life: io.incarnation(), number: self.written };
        let filler = [32, 32, 40, 300][sample::below(io.draw("filler"), 4) as usize];
        let request = self.log.write(line, filler, io);
        io.when_durable(request, Said::Durable(line));
        self.wait(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.deadline)
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Diary>) {
        if let Err(error) = result {
            io.fact(Said::Failed);
            return io.stop(format_args!("{error}"));
        }
        let durable = self.log.synced(request, io);
        (self.told + 1..=durable).for_each(|number| io.fact(Said::Told(Line { life: io.incarnation(), number })));
        self.told = durable;
    }
}

impl<L> Writer<L> {
    fn wait(&mut self, io: &mut Io<'_, Diary>) {
        self.deadline = io.now() + Duration::from_micros(sample::below(io.draw("wait"), 20_000));
    }
}

/// A boot finds the records that the previous boot found, and then the durable records of the life in between.
///
/// With fewer records, the log reported a lost record as durable. It may find more only if it
/// [reads torn ends](Log::READS_TORN_ENDS).
struct FindsWhatIsDurable<L>(BTreeMap<NodeId, Shelf>, PhantomData<fn() -> L>);

impl<L> Clone for FindsWhatIsDurable<L> {
    fn clone(&self) -> Self {
        FindsWhatIsDurable(self.0.clone(), PhantomData)
    }
}

#[derive(Clone, Default)]
struct Shelf {
    /// The records that the last boot found.
    before: Vec<Line>,
    /// The number of durable records of this life.
    durable: u32,
    /// The records that this boot has found so far.
    found: Vec<Line>,
}

impl<L: Log> Checker<Diary> for FindsWhatIsDurable<L> {
    fn observe(&mut self, observed: &Observed<'_, Diary>) -> Judgement {
        let shelf = self.0.entry(observed.node).or_default();
        let flaw = |explanation| Flaw { explanation, witnesses: vec![observed.witness(0)] };
        match observed.fact() {
            Some(Said::Durable(line)) => shelf.durable = line.number,
            Some(Said::Told(Line { number, .. })) => {
                let durable = shelf.durable;
                return Judgement::holds_if(*number <= durable, || {
                    flaw(format!("the log reported {number} durable records, but there are {durable}"))
                });
            }
            Some(Said::Found(line)) => shelf.found.push(*line),
            Some(Said::FoundAll) => {
                let opened = std::mem::take(shelf);
                let is_right = opened.is_right::<L>(observed.incarnation - 1);
                let judgement = Judgement::holds_if(is_right, || flaw(opened.to_string()));
                shelf.before = opened.found;
                return judgement;
            }
            Some(Said::Failed) | None => {}
        }
        Judgement::Irrelevant
    }
}

impl Shelf {
    /// Whether this boot found the records of the previous boot, and then the durable ones of `life`, the life in
    /// between.
    fn is_right<L: Log>(&self, life: u32) -> bool {
        self.found.strip_prefix(&*self.before).is_some_and(|new| {
            let in_order = (1..).zip(new).all(|(number, line)| *line == Line { life, number });
            let durable = self.durable as usize;
            in_order && (new.len() == durable || L::READS_TORN_ENDS && new.len() > durable)
        })
    }
}

impl fmt::Display for Shelf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Shelf { before, durable, found } = self;
        let common = before.iter().zip(found).take_while(|(one, other)| one == other).count();
        let new = &found[common..];
        write!(
            f,
            "the last boot found {} records, and {durable} became durable; \
             this boot found {common} of the old ones, then {new:?}",
            before.len()
        )
    }
}

/// Returns a case in which the disk stalls half of the time and sometimes fails, and the machine crashes often and
/// tears many writes.
fn torn(spec: &Spec, seed: u64) -> Case {
    let mut case = spec.expand(Hex(seed), &Expansion::default());
    case.disks.torn_ppm = 500_000;
    case.knobs.insert("sim.unsynced_kept_ppm".into(), 500_000);
    let item = |id, at_ms: u32, fault, lasts_ms: u64| {
        Item::at(Time::from_duration(Duration::from_millis(at_ms.into())), fault, Target::Node(case.nodes[0]))
            .lasting_ns(lasts_ms * 1_000_000)
            .with_id(id)
    };
    let stalls = (0..4).map(|number| item(number + 1, number * 500, Fault::DiskStall, 250));
    let errors = (0..8).map(|number| item(number + 60, 260 + number / 2 * 500 + number % 2 * 120, Fault::IoError, 15));
    let crashes = (1..40).map(|number| item(number + 10, number * 50, Fault::Crash, 1));
    case.plan.items = stalls.chain(crashes).chain(errors).collect();
    case.plan.heal.at_ns = Time::from_duration(Duration::from_secs(2));
    case
}

/// Checks a node with this log.
fn holds<L: Log>() {
    let diaries = System::<(Writer<L>, Idle<Diary>, _, _)> {
        spec: Spec { clients: 0..=0, ..Spec::new("diary") },
        checks: Property::new("finds_what_is_durable", FindsWhatIsDurable::<L>(BTreeMap::new(), PhantomData)),
        survival: AllReturn,
    };
    let (mut torn_writes, mut failed, mut found) = (0, 0, 0);
    for seed in 0..500 {
        let outcome = diaries.run(&torn(&diaries.spec, seed), &mut RunOptions::default()).expect("the case fits");
        let violation = outcome.violation().map(sim::Finding::message);
        assert!(outcome.end == End::Passed, "seed {seed}: {:?} {violation:?}", outcome.end);
        let count = |label| outcome.counts.get(label).copied().unwrap_or_default();
        torn_writes += outcome.faults[&FaultKind::TornWrite].fired;
        failed += count("failed");
        found += count("found");
    }
    let counts = format!("{torn_writes} torn, {failed} failed, {found} found");
    assert!(torn_writes > 3_000 && failed > 1_000 && found > 300_000, "{counts}");
}

#[test]
fn journal_holds_exactly_its_durable_records_after_a_crash() {
    holds::<Files>();
}

#[test]
fn write_ahead_log_holds_its_durable_records_after_a_crash() {
    holds::<Wal>();
}
