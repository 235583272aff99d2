//! Faults of disks.

use std::fmt;

use crate::case::parts::{Fault, FaultKind};
use crate::engine::disk::{Condition, ReadTrap, WriteTrap};
use crate::engine::world::{Slot, State};
use crate::event::{DiskEvent, Event};
use crate::vocabulary::{Address, Domain};

const NOT_A_DISK_FAULT: &str = "not a disk fault";

pub(super) fn write(fault: Fault, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
    match fault {
        Fault::DiskStall => write!(f, "stall the disk of {target}"),
        Fault::IoError => write!(f, "fail the syncs of {target}"),
        Fault::NoSpace => write!(f, "fill the disk of {target}"),
        Fault::LyingSync => write!(f, "let the syncs of {target} lie"),
        Fault::LostWrite => write!(f, "lose one sector of the next sync of {target}"),
        Fault::MisdirectedWrite => write!(f, "misdirect one sector of the next sync of {target}"),
        Fault::BitRot => write!(f, "flip a bit on the disk of {target}"),
        Fault::StaleRead => write!(f, "let the next boot of {target} read a stale sector"),
        Fault::MisdirectedRead => write!(f, "let the next boot of {target} read a wrong sector"),
        _ => unreachable!("{NOT_A_DISK_FAULT}: {fault:?}"),
    }
}

impl State {
    pub(super) fn can_strike_disk(&self, kind: FaultKind, slot: Slot) -> bool {
        let disk = &self.hosts[slot].state.disk;
        match kind {
            FaultKind::BitRot => disk.has_bytes(),
            FaultKind::LostWrite | FaultKind::MisdirectedWrite => !disk.has_write_trap(),
            FaultKind::StaleRead | FaultKind::MisdirectedRead => !disk.has_read_trap(),
            _ => disk.condition() == Condition::Sound,
        }
    }

    /// Carries out a fault of a disk. The id of the plan item keys the random choice.
    pub(super) fn strike_disk(&mut self, fault: Fault, slot: Slot, item: u32) {
        self.write_back_old(slot);
        let node = self.hosts[slot].state.id.key();
        let draw = self.cluster.mixer.decide(Domain::Damage, Address::new(node, u64::from(item), 0));
        let disk = &mut self.hosts[slot].state.disk;
        match fault {
            Fault::DiskStall => disk.set_condition(Condition::Stalled),
            Fault::IoError => disk.set_condition(Condition::Failing),
            Fault::NoSpace => disk.set_condition(Condition::Full),
            Fault::LyingSync => disk.set_condition(Condition::Lying),
            Fault::LostWrite => disk.set_write_trap(WriteTrap::Lost(draw)),
            Fault::MisdirectedWrite => disk.set_write_trap(WriteTrap::Misdirected(draw)),
            Fault::StaleRead => disk.set_read_trap(ReadTrap::Stale(draw)),
            Fault::MisdirectedRead => disk.set_read_trap(ReadTrap::Misdirected(draw)),
            Fault::BitRot => {
                if let Some((file, at)) = disk.rot(draw) {
                    self.note(slot, &Event::Disk(DiskEvent::Rotted { file, at }));
                }
            }
            _ => unreachable!("{NOT_A_DISK_FAULT}: {fault:?}"),
        }
        self.hosts[slot].suffered.insert(fault.kind());
    }
}
