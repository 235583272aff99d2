//! The fault kinds, each declared once, and the planned faults.
//!
//! The behaviour of a planned fault is in the file of its family in `engine/world/fault`.

use std::fmt;

use serde::{Deserialize, Serialize, Serializer};

use crate::case::stream::Stream;
use crate::vocabulary::PPM;

const MILLISECOND: u64 = 1_000_000;

/// Declares all fault kinds, each with name and family. Planned kinds also have a target, a duration and a harm.
macro_rules! fault_kinds {
    (
        by_chance { $($(#[$chance_doc:meta])* $chance:ident $chance_name:literal $chance_family:ident;)* }
        by_plan { $($(#[$doc:meta])* $kind:ident $name:literal $family:ident $target:ident $duration:ident $harm:ident;)* }
    ) => {
        /// A kind of fault. Scenarios class it, campaigns count it, and `--without` disables it.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
        pub enum FaultKind {
            $($(#[$chance_doc])* #[serde(rename = $chance_name)] $chance,)*
            $($(#[$doc])* #[serde(rename = $name)] $kind,)*
        }

        impl FaultKind {
            /// Every kind.
            pub const ALL: [FaultKind; [$($chance_name,)* $($name),*].len()] =
                [$(FaultKind::$chance,)* $(FaultKind::$kind),*];

            /// The planned kinds. Their order determines the item ids of a seed.
            pub(crate) const PLANNED: [FaultKind; [$($name),*].len()] = [$(FaultKind::$kind),*];

            /// The name in files and on the command line.
            pub const fn name(self) -> &'static str {
                match self {
                    $(FaultKind::$chance => $chance_name,)*
                    $(FaultKind::$kind => $name,)*
                }
            }

            /// The struck part of the cluster.
            pub const fn family(self) -> Family {
                match self {
                    $(FaultKind::$chance => Family::$chance_family,)*
                    $(FaultKind::$kind => Family::$family,)*
                }
            }

            /// The target of a plan item. Kinds by chance have none.
            pub(crate) const fn target_shape(self) -> Option<TargetShape> {
                match self {
                    $(FaultKind::$chance => None,)*
                    $(FaultKind::$kind => Some(TargetShape::$target),)*
                }
            }

            const fn duration(self) -> Duration {
                match self {
                    $(FaultKind::$chance => Duration::Once,)*
                    $(FaultKind::$kind => Duration::$duration,)*
                }
            }

            /// The harm to a struck node.
            pub(crate) const fn harm(self) -> Harm {
                match self {
                    $(FaultKind::$chance => Harm::None,)*
                    $(FaultKind::$kind => Harm::$harm,)*
                }
            }
        }

        impl Fault {
            /// The kind of this fault.
            pub const fn kind(self) -> FaultKind {
                match self {
                    $(Fault::$kind { .. } => FaultKind::$kind,)*
                    Fault::Message(Fate::Lose) => FaultKind::Loss,
                    Fault::Message(Fate::Deliver { .. }) => FaultKind::Delay,
                    Fault::Message(Fate::Duplicate { .. }) => FaultKind::Duplication,
                    Fault::Message(Fate::Corrupt { .. }) => FaultKind::Corruption,
                }
            }
        }
    };
}

fault_kinds! {
    by_chance {
        /// A message never arrives.
        Loss "loss" Link;
        /// A message takes far longer than usual.
        Delay "delay" Link;
        /// A message arrives twice.
        Duplication "duplication" Link;
        /// Later messages overtake a message.
        Reordering "reordering" Link;
        /// A message arrives damaged. If the receiver cannot decode it, it is lost.
        Corruption "corruption" Link;
        /// A message waits behind others on a link with little bandwidth.
        Bandwidth "bandwidth" Link;
        /// The queue of a link is full and drops a message.
        QueueOverflow "queue_overflow" Link;
        /// A crash loses unsynced writes.
        UnsyncedLoss "unsynced_loss" Disk;
        /// A crash leaves a sector with some new and some old bytes.
        TornWrite "torn_write" Disk;
        /// A sync takes far longer than usual.
        DiskDelay "disk_delay" Disk;
    }
    by_plan {
        /// A machine dies and restarts.
        Crash "crash" Process Node Lasting Reboot;
        /// A process stands still.
        Pause "pause" Process Node Lasting Halt;
        /// Two sides cannot reach each other.
        Partition "partition" Link Side Lasting None;
        /// One side cannot reach the other, but receives its messages.
        OneWayPartition "one_way_partition" Link Side Lasting None;
        /// Two groups cannot reach each other, and a third reaches both.
        PartialPartition "partial_partition" Link Groups Lasting None;
        /// A monotonic clock runs too fast, too slow, or not at all.
        ClockRate "clock_rate" Clock Node Lasting None;
        /// A wall clock jumps.
        WallJump "wall_jump" Clock Node Once None;
        /// A session ends and loses its messages in flight.
        SessionReset "session_reset" Link Session Once None;
        /// A process ends and restarts. Its machine keeps running.
        Stop "stop" Process Node Lasting Restart;
        /// A machine dies and restarts under its old name with an empty disk.
        Wipe "wipe" Process Node Lasting Damage;
        /// Each call to a process takes longer.
        Slow "slow" Process Node Lasting None;
        /// No sync completes.
        DiskStall "disk_stall" Disk Node Lasting None;
        /// Every sync fails.
        IoError "io_error" Disk Node Lasting DiskFailure;
        /// No file can grow.
        NoSpace "no_space" Disk Node Lasting DiskFailure;
        /// A sync reports success and makes nothing durable.
        LyingSync "lying_sync" Disk Node Lasting Damage;
        /// A sync reports success, but one sector is not written.
        LostWrite "lost_write" Disk Node Once Damage;
        /// A sync reports success, but one sector is written over another.
        MisdirectedWrite "misdirected_write" Disk Node Once Damage;
        /// One durable bit flips.
        BitRot "bit_rot" Disk Node Once Damage;
        /// Messages on some links wait until the clog ends.
        Clog "clog" Link Links Lasting None;
        /// A boot reads an earlier version of a sector.
        StaleRead "stale_read" Disk Node AtBoot Damage;
        /// A boot reads another sector instead of the right one.
        MisdirectedRead "misdirected_read" Disk Node AtBoot Damage;
        /// Several machines of one rack lose power at the same moment.
        PowerLoss "power_loss" Process Rack Lasting Reboot;
    }
}

/// A part of the cluster. The behaviour of its faults is in one source file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Family {
    /// Processes and their machines.
    Process,
    /// Clocks.
    Clock,
    /// Links and the messages on them.
    Link,
    /// Disks.
    Disk,
}

/// The target of a planned fault in a fresh seed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TargetShape {
    /// One node.
    Node,
    /// Several nodes, but a minority.
    Rack,
    /// Some nodes and clients, as one side.
    Side,
    /// Two groups of nodes.
    Groups,
    /// The session between two processes.
    Session,
    /// All links of a node, or the links between two processes.
    Links,
}

impl TargetShape {
    /// The smallest cluster with such a target.
    pub(crate) const fn nodes_min(self) -> usize {
        match self {
            TargetShape::Node | TargetShape::Side | TargetShape::Links => 1,
            TargetShape::Session => 2,
            // Some nodes are spared.
            TargetShape::Groups => 3,
            // Two nodes, and a majority besides.
            TargetShape::Rack => 5,
        }
    }
}

/// The duration of a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Duration {
    /// It ends immediately.
    Once,
    /// It lasts until something ends it.
    Lasting,
    /// It sets a trap, and strikes at the first boot that reads the affected file.
    AtBoot,
}

/// The harm of a fault to its node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Harm {
    /// The node continues to serve.
    None,
    /// The process stands still.
    Halt,
    /// The process dies, and restarts.
    Restart,
    /// The machine dies, loses unsynced writes, and restarts.
    Reboot,
    /// Disk requests fail, so the process may stop itself.
    DiskFailure,
    /// Durable bytes are lost or changed, or a sync reported success without making them durable. Misreads count too,
    /// because a process can overwrite good data after them.
    Damage,
}

impl FaultKind {
    /// Whether it strikes messages, syncs or crashes by chance. Such faults are never withheld, because they are not in
    /// the plan.
    pub const fn is_by_chance(self) -> bool {
        self.target_shape().is_none()
    }

    /// Whether its items set a trap for the first boot that reads the affected file. An item has
    /// [fired](crate::ItemOutcome::Fired) once the trap is set. The fault is [counted](crate::FaultCount::fired) at
    /// that boot.
    pub const fn strikes_at_boot(self) -> bool {
        matches!(self.duration(), Duration::AtBoot)
    }

    /// Whether it cuts links until it ends.
    pub const fn cuts_links(self) -> bool {
        matches!(self, FaultKind::Partition | FaultKind::OneWayPartition | FaultKind::PartialPartition)
    }

    /// Whether it takes a process, a disk or a link out of service until it ends.
    pub const fn is_outage(self) -> bool {
        self.cuts_links()
            || matches!(self, FaultKind::Clog | FaultKind::DiskStall | FaultKind::Wipe)
            || !matches!(self.harm(), Harm::None | Harm::Damage)
    }

    /// Whether the struck process restarts.
    pub const fn ends_process(self) -> bool {
        matches!(self.harm(), Harm::Reboot | Harm::Restart) || matches!(self, FaultKind::Wipe)
    }

    /// Whether it needs a disk with files.
    pub const fn is_of_disks(self) -> bool {
        matches!(self.family(), Family::Disk)
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// A planned fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum Fault {
    /// The machine dies, and its process with it. Unsynced writes may be lost.
    Crash,
    /// Several machines lose power at the same moment, and each crashes.
    PowerLoss,
    /// The process ends. Its machine keeps running and loses no writes.
    Stop,
    /// The machine dies and loses its disk. The node keeps its name.
    Wipe,
    /// The process stands still. Its input waits in its inbox.
    Pause,
    /// The process takes longer for each call.
    Slow {
        /// The additional time.
        service_ns: u64,
    },
    /// No message passes between the target and all others.
    Partition,
    /// No message from the target reaches the others; theirs reach the target.
    OneWayPartition,
    /// No message passes between two groups; all others reach both.
    PartialPartition,
    /// Messages on the target's links wait until the fault ends. None is lost.
    Clog,
    /// The monotonic clock runs at another rate until the item ends.
    ClockRate {
        /// The error in parts per million. It is negative for a slow clock, and -1 000 000 for a stopped one.
        error_ppm: i32,
    },
    /// The wall clock jumps.
    WallJump {
        /// The distance; negative for a jump back.
        by_ns: i64,
    },
    /// The session between two processes ends, and a new one begins. Datagram links are not affected.
    SessionReset,
    /// No sync completes.
    DiskStall,
    /// Every sync fails. Its writes are kept or lost as in a crash.
    IoError,
    /// No file can grow: a write beyond the end of a file fails.
    NoSpace,
    /// Every sync reports success and makes nothing durable.
    LyingSync,
    /// The next sync reports success, but one of its sectors is not written.
    LostWrite,
    /// The next sync reports success, but one of its sectors is written over another sector of the file.
    MisdirectedWrite,
    /// One durable bit flips.
    BitRot,
    /// The next boot reads an old version of one sector: the one before the next sync. The data on the disk stays
    /// correct, and later boots read it.
    StaleRead,
    /// The next boot reads another sector of the file in place of the right one. The data on the disk stays correct,
    /// and later boots read it.
    MisdirectedRead,
    /// One message gets this fate in place of a random one.
    Message(Fate),
}

/// The fate of one message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Fate {
    /// It never arrives.
    Lose,
    /// It arrives once.
    Deliver {
        /// The time to its arrival.
        latency_ns: u64,
    },
    /// It arrives twice.
    Duplicate {
        /// The time to its first arrival.
        latency_ns: u64,
        /// The time from the first arrival to the second.
        gap_ns: u64,
    },
    /// It arrives once, damaged by [`Payload::corrupted`](crate::Payload::corrupted).
    Corrupt {
        /// The time to its arrival.
        latency_ns: u64,
    },
}

impl Fault {
    /// Whether it lasts until something ends it. Other faults end immediately.
    pub const fn lasts(self) -> bool {
        matches!(self.kind().duration(), Duration::Lasting)
    }

    /// The target of its plan items. A message's fate has none.
    pub(crate) const fn target_shape(self) -> Option<TargetShape> {
        self.kind().target_shape()
    }

    /// Whether it cuts links until it ends.
    pub(crate) const fn cuts_links(self) -> bool {
        self.kind().cuts_links()
    }

    /// Creates a fault of a planned kind with a random size. One clock fault in eight stops the clock, and the others
    /// are wrong by up to a tenth. A wall clock jumps by up to a day. A slow process needs up to 10 ms more for each
    /// call.
    pub(crate) fn drawn(kind: FaultKind, stream: &mut Stream) -> Option<Fault> {
        Some(match kind {
            FaultKind::Crash => Fault::Crash,
            FaultKind::PowerLoss => Fault::PowerLoss,
            FaultKind::Pause => Fault::Pause,
            FaultKind::Partition => Fault::Partition,
            FaultKind::OneWayPartition => Fault::OneWayPartition,
            FaultKind::PartialPartition => Fault::PartialPartition,
            FaultKind::ClockRate if stream.chance(PPM / 8) => Fault::ClockRate { error_ppm: -(PPM as i32) },
            FaultKind::ClockRate => {
                let size = stream.octaves(&(10..=u64::from(PPM / 10))) as i32;
                Fault::ClockRate { error_ppm: if stream.chance(PPM / 2) { size } else { -size } }
            }
            FaultKind::WallJump => {
                let size = stream.octaves(&(MILLISECOND..=86_400_000 * MILLISECOND)) as i64;
                Fault::WallJump { by_ns: if stream.chance(PPM / 2) { size } else { -size } }
            }
            FaultKind::SessionReset => Fault::SessionReset,
            FaultKind::Stop => Fault::Stop,
            FaultKind::Wipe => Fault::Wipe,
            FaultKind::Slow => Fault::Slow { service_ns: stream.octaves(&(MILLISECOND / 100..=10 * MILLISECOND)) },
            FaultKind::DiskStall => Fault::DiskStall,
            FaultKind::IoError => Fault::IoError,
            FaultKind::NoSpace => Fault::NoSpace,
            FaultKind::LyingSync => Fault::LyingSync,
            FaultKind::LostWrite => Fault::LostWrite,
            FaultKind::MisdirectedWrite => Fault::MisdirectedWrite,
            FaultKind::BitRot => Fault::BitRot,
            FaultKind::Clog => Fault::Clog,
            FaultKind::StaleRead => Fault::StaleRead,
            FaultKind::MisdirectedRead => Fault::MisdirectedRead,
            FaultKind::Loss
            | FaultKind::Delay
            | FaultKind::Duplication
            | FaultKind::Reordering
            | FaultKind::Corruption
            | FaultKind::Bandwidth
            | FaultKind::QueueOverflow
            | FaultKind::UnsyncedLoss
            | FaultKind::TornWrite
            | FaultKind::DiskDelay => return None,
        })
    }
}

/// A set of fault kinds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FaultKinds(u64);

impl FaultKinds {
    /// No kind.
    pub const NONE: FaultKinds = FaultKinds(0);

    /// This set and one more kind.
    #[must_use]
    pub const fn with(self, kind: FaultKind) -> FaultKinds {
        FaultKinds(self.0 | 1 << kind as u32)
    }

    /// This set without a kind.
    #[must_use]
    pub const fn without(self, kind: FaultKind) -> FaultKinds {
        FaultKinds(self.0 & !(1 << kind as u32))
    }

    pub(crate) fn insert(&mut self, kind: FaultKind) {
        *self = self.with(kind);
    }

    /// Whether the set has a kind.
    pub const fn contains(self, kind: FaultKind) -> bool {
        self.0 & 1 << kind as u32 != 0
    }

    /// Whether the set has no kind.
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The kinds of the set.
    pub fn iter(self) -> impl Iterator<Item = FaultKind> {
        // It visits only the kinds in the set, because this runs for every struck message.
        let mut rest = self.0;
        std::iter::from_fn(move || {
            let kind = FaultKind::ALL.get(rest.trailing_zeros() as usize)?;
            rest &= rest - 1;
            Some(*kind)
        })
    }
}

/// The names of the kinds, such as `delay, duplication`.
impl fmt::Display for FaultKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.iter().enumerate().try_for_each(|(index, kind)| {
            let comma = if index == 0 { "" } else { ", " };
            write!(f, "{comma}{kind}")
        })
    }
}

impl Serialize for FaultKinds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}
