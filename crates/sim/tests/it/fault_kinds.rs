//! Every fault kind is documented, drawn by seeds, and able to strike.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sim::{DiskError, FaultCount, FaultKind, Faults, File, Io, Recoverable, Refusal, Request, System, Time, Types};

use crate::rig::{Actor, Lenient, Number, Numbers, Refit, expanded, ms, n, rig, run};
use crate::sessions::counting;

/// Writes, syncs and sends every millisecond. Stops itself when a disk request fails.
struct Busy {
    file: File,
    round: u64,
}

impl Actor for Busy {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Busy, Refusal> {
        let _ = io.surviving("rounds");
        let file = io.open("rounds");
        io.sync_directory();
        Ok(Busy { file, round: 0 })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.round += 1;
        io.write(self.file, self.round * 600, &[1; 600]);
        io.sync(self.file);
        io.nodes().to_vec().into_iter().for_each(|node| io.send(node, Number(self.round)));
        if io.id() == n(1) {
            // Enough to fill the queue of a slow link.
            (0..30).for_each(|extra| io.send(n(2), Number(self.round << 8 | extra)));
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(ms(self.round + 1))
    }

    fn on_disk_error(&mut self, request: Request, error: DiskError, io: &mut Io<'_, Numbers>) {
        io.stop(format!("{request}: {error}"));
    }
}

#[test]
fn every_fault_kind_strikes() {
    let mut missing: BTreeSet<FaultKind> = FaultKind::ALL.into_iter().collect();
    for seed in 0..400 {
        // Only streams have sessions.
        let faults = match seed % 4 {
            0 => faults(counting(), seed),
            _ => faults(rig::<Busy>().survival(Lenient(Recoverable::Yes)), seed),
        };
        missing.retain(|kind| faults[kind].fired == 0);
        if missing.is_empty() {
            return;
        }
    }
    panic!("these kinds never struck: {missing:?}; their behaviour belongs to engine/world/fault");
}

/// Runs a seed with all fault kinds.
fn faults(mut system: System<impl Types>, seed: u64) -> BTreeMap<FaultKind, FaultCount> {
    system.spec.faults = FaultKind::ALL.into_iter().fold(Faults::none(), Faults::with);
    system.spec.safety = Duration::from_millis(100)..=Duration::from_millis(300);
    let case = expanded(&system, seed);
    // Formats each item too, because a kind without a text panics.
    case.plan.items.iter().for_each(|item| assert!(!item.to_string().is_empty()));
    run(&system, &case).faults
}

#[test]
fn every_fault_kind_is_documented() {
    let document = include_str!("../../../../docs/reference/faults.md");
    for kind in FaultKind::ALL {
        let family = format!("{:?}", kind.family()).to_lowercase();
        let row = format!("| `{kind}` | {family} |");
        assert!(document.contains(&row), "docs/reference/faults.md has no row that begins with {row}");
    }
}
