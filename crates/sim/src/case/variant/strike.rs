//! The faults that a variant can have at each kind of point.

use crate::case::parts::{Fault, FaultKind, Point};
use crate::case::point::{Occurrence, PointKind};
use crate::case::spec::{Expansion, Spec};
use crate::case::stored::knobs::SIGTERM_PPM;

/// What a [`Strike`] does at its point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Blow {
    /// Strikes the process at the point.
    Own(Fault, Point),
    /// Strikes the receiver of a message, before that arrives.
    Peer(Fault),
    /// Resets the connection of a message, which is lost.
    Reset,
    /// Holds the messages to the receiver for longer than its timeouts.
    Delay,
    Hold,
    /// Computing takes no time, so no other crash finds work that has been under way for seconds.
    HoldAndCrash,
    /// A stall or a pause that ends with a crash. Meanwhile the other nodes have acted on what the crash then loses.
    ThenCrash(Fault),
    /// Runs the command of the operator at this position.
    Run(usize),
}

pub(super) const BEFORE: Point = Point::Effects(0);
const AFTER_REQUEST: Point = Point::Effects(1);
pub(super) const AFTER: Point = Point::AfterNs(0);

const RESET: &str = "reset";
const DELAY: &str = "delay";

/// Each fault of each kind of point, with its name and its weight. As in fresh seeds, crashes weigh most.
const BLOWS: [(PointKind, Blow, &str, u64); 23] = [
    (PointKind::Sync, Blow::Own(Fault::Crash, BEFORE), "crash", 6),
    (PointKind::Sync, Blow::Own(Fault::Stop, BEFORE), "kill", 1),
    (PointKind::Sync, Blow::Own(Fault::IoError, BEFORE), "disk error", 4),
    (PointKind::Wait, Blow::Own(Fault::DiskStall, BEFORE), "stall", 4),
    (PointKind::Wait, Blow::ThenCrash(Fault::DiskStall), "stall and crash", 2),
    (PointKind::Change, Blow::Own(Fault::Crash, AFTER_REQUEST), "crash", 2),
    (PointKind::Change, Blow::Own(Fault::Stop, BEFORE), "kill", 1),
    (PointKind::Request, Blow::Peer(Fault::Crash), "crash the receiver", 5),
    (PointKind::Request, Blow::Reset, RESET, 1),
    (PointKind::Request, Blow::Own(Fault::Stop, AFTER), "kill the sender", 1),
    (PointKind::Request, Blow::Own(Fault::Pause, BEFORE), "pause the sender", 1),
    (PointKind::Request, Blow::ThenCrash(Fault::Pause), "pause and crash the sender", 1),
    (PointKind::Answer, Blow::Reset, RESET, 2),
    (PointKind::Answer, Blow::Delay, DELAY, 1),
    (PointKind::Answer, Blow::Own(Fault::Crash, AFTER), "crash after it", 2),
    (PointKind::Answer, Blow::Own(Fault::Crash, BEFORE), "crash before it", 1),
    (PointKind::Answer, Blow::Peer(Fault::Stop), "kill the receiver", 1),
    (PointKind::Work, Blow::Hold, "hold", 2),
    (PointKind::Work, Blow::HoldAndCrash, "hold and crash", 1),
    (PointKind::Goal, Blow::Own(Fault::Crash, BEFORE), "crash", 1),
    (PointKind::Goal, Blow::Own(Fault::Partition, BEFORE), "cut off", 1),
    (PointKind::Line, Blow::Own(Fault::Crash, BEFORE), "crash", 3),
    (PointKind::Line, Blow::Own(Fault::Partition, BEFORE), "cut off", 1),
];

/// The weight of each command of the operator, at goals and at lines.
const RUN_WEIGHT: u64 = 1;

/// One fault at one kind of point.
#[derive(Clone, Debug)]
pub struct Strike {
    /// The points at which it strikes.
    pub kind: PointKind,
    /// Its name in a report.
    pub name: String,
    /// Its share of the variants, in proportion to the other weights.
    pub weight: u64,
    pub(super) blow: Blow,
}

impl Strike {
    /// Returns those that the faults of a scenario allow.
    pub fn all(spec: &Spec, expansion: &Expansion) -> Vec<Strike> {
        // A stop at a point is SIGKILL, which a scenario with only graceful stops has ruled out.
        let is_graceful = spec.knob(SIGTERM_PPM).is_some_and(|knob| *knob.values.start() >= 1_000_000);
        let allows = |kind| spec.allows(kind, expansion) && !(is_graceful && kind == FaultKind::Stop);
        let allows = |blow: &Blow| blow.kinds().into_iter().flatten().all(allows);
        let faults = BLOWS.into_iter().filter(|(_, blow, ..)| allows(blow));
        let faults = faults.map(|(kind, blow, name, weight)| Strike { kind, name: name.to_owned(), weight, blow });
        let commands = spec.faults.operator.commands.iter().enumerate().filter(|(_, (_, site))| site.test().is_none());
        let runs = commands.flat_map(|(position, (command, _))| {
            let (name, blow) = (format!("run {command}"), Blow::Run(position));
            [PointKind::Goal, PointKind::Line].map(|kind| Strike { kind, name: name.clone(), weight: RUN_WEIGHT, blow })
        });
        let has_lines = spec.faults.plans.is_some_and(|plans| plans.strikes_at_lines);
        faults.chain(runs).filter(|strike| strike.kind != PointKind::Line || has_lines).collect()
    }

    /// Returns its rank in the first round, which has the faults that restart nothing. A lost answer hides the most from a sender.
    pub fn first_round(&self) -> Option<u8> {
        match (self.blow, self.kind) {
            (Blow::Reset, PointKind::Answer) => Some(0),
            (Blow::Reset, _) => Some(1),
            (Blow::Delay, _) => Some(2),
            _ => None,
        }
    }

    /// Whether it restarts a server that has just responded, and so has a connection. The first round of a suite begins with that.
    pub fn restarts_server(&self) -> bool {
        (self.kind, self.blow) == (PointKind::Answer, Blow::Own(Fault::Crash, AFTER))
    }

    /// Whether it loses a response.
    pub fn loses_response(&self) -> bool {
        (self.kind, self.blow) == (PointKind::Answer, Blow::Reset)
    }

    /// Whether the strike with this name belongs to the first round.
    pub fn is_of_first_round(name: &str) -> bool {
        [RESET, DELAY].contains(&name)
    }
}

impl Blow {
    /// The faults of the subject and of its peer.
    pub(super) fn kinds(self) -> [Option<FaultKind>; 2] {
        match self {
            Blow::Own(fault, _) => [fault.kind(), None],
            Blow::Peer(fault) => [None, fault.kind()],
            Blow::Reset => [Some(FaultKind::SessionReset); 2],
            Blow::Delay => [Some(FaultKind::Clog), None],
            Blow::Hold => [Some(FaultKind::Pause), None],
            // Both faults strike the subject.
            Blow::ThenCrash(fault) => [fault.kind(), Some(FaultKind::Crash)],
            Blow::HoldAndCrash => [Some(FaultKind::Pause), Some(FaultKind::Crash)],
            Blow::Run(_) => [None; 2],
        }
    }

    pub(super) fn is_allowed(self, at: &Occurrence) -> bool {
        let allowed =
            if matches!(self, Blow::HoldAndCrash | Blow::ThenCrash(_)) { [at.allowed[0]; 2] } else { at.allowed };
        let has_connection = !matches!(self, Blow::Reset | Blow::Delay) || at.passage.connection.is_some();
        has_connection
            && self.kinds().into_iter().zip(allowed).all(|(kind, all)| kind.is_none_or(|it| all.contains(it)))
    }
}
