//! The faults that a variant can have at each kind of point.

use sim::explaining::nanos;
use sim::knobs::{
    SIGTERM_PPM, WITHOUT_CLOCK_STEP, WITHOUT_ERROR_RESPONSE, WITHOUT_LONG_DELAY, WITHOUT_REPETITION,
    WITHOUT_SHORT_DELAY, WITHOUT_SILENT_CONNECTION, WITHOUT_TRUNCATED_RESPONSE,
};
use sim::sweep::{Occurrence, PointKind, SweepRules};
use sim::{Action, DependencyFault, Expansion, Fault, FaultKind, Point, Spec, TransactionFault};

use super::{MINUTE_NS, SECOND, Sequel, rules};

/// What a [`Strike`] does at its point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Blow {
    /// Strikes the process at the point.
    Own(Fault, Point),
    /// Strikes the receiver of a message, before that arrives.
    Peer(Fault),
    /// Resets the connection of a message, which is lost.
    Reset,
    /// Holds the messages to the receiver.
    Delay,
    Dependency(DependencyFault),
    Transaction(TransactionFault),
    FailCreation,
    /// Resets the connection of a client, and lets the clients vanish on their next connections.
    Vanish(DependencyFault),
    /// Sends the stop signal to the process after its message, or to the receiver before that arrives.
    StopGracefully {
        is_of_peer: bool,
    },
    /// Steps all wall clocks together.
    StepClocks(i64),
    Hold,
    /// Computing takes no time, so no other crash finds work that has been under way for seconds.
    HoldAndCrash,
    /// A stall or a pause that ends with a crash. Meanwhile the other nodes have acted on what the crash then loses.
    ThenCrash(Fault),
    /// Runs the command of the operator at this position.
    Run(usize),
}

/// The length of a fault that lasts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Length {
    Second,
    /// It exceeds the timeouts of the system.
    Timeout,
    Minute,
    /// It exceeds the [expiry](sim::sweep::Passage::expiry) at its point.
    Expiry,
}

pub(super) const BEFORE: Point = Point::Effects(0);
const AFTER_REQUEST: Point = Point::Effects(1);
pub(super) const AFTER: Point = Point::AfterNs(0);

const HOUR_NS: i64 = 3_600 * SECOND as i64;

const RESET: &str = "reset";
const DELAY: &str = "delay";

/// Each fault of each kind of point, with its name and its weight. As in fresh seeds, crashes weigh most.
const BLOWS: [(PointKind, Blow, &str, u64); 35] = [
    (PointKind::Sync, Blow::Own(Fault::Crash, BEFORE), "crash", 12),
    (PointKind::Sync, Blow::Own(Fault::Stop, BEFORE), "kill", 1),
    (PointKind::Sync, Blow::Own(Fault::IoError, BEFORE), "disk error", 4),
    (PointKind::Wait, Blow::Own(Fault::DiskStall, BEFORE), "stall", 4),
    (PointKind::Wait, Blow::ThenCrash(Fault::DiskStall), "stall and crash", 2),
    (PointKind::Change, Blow::Own(Fault::Crash, AFTER_REQUEST), "crash", 3),
    (PointKind::Change, Blow::Own(Fault::Stop, BEFORE), "kill", 1),
    (PointKind::Request, Blow::Peer(Fault::Crash), "crash the receiver", 3),
    (PointKind::Request, Blow::Reset, RESET, 1),
    (PointKind::Request, Blow::Own(Fault::Stop, AFTER), "kill the sender", 1),
    (PointKind::Request, Blow::Own(Fault::Pause, BEFORE), "pause the sender", 1),
    (PointKind::Request, Blow::ThenCrash(Fault::Pause), "pause and crash the sender", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::Unavailable), "503", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::TooManyRequests), "429", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::Shutdown), "shutdown", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::Deadlock), "deadlock", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::Loading), "LOADING", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::MysqlDeadlock), "MySQL's deadlock", 1),
    (PointKind::Answer, Blow::Reset, RESET, 4),
    (PointKind::Answer, Blow::Delay, DELAY, 1),
    (PointKind::Answer, Blow::Own(Fault::Crash, AFTER), "crash after it", 2),
    (PointKind::Answer, Blow::Own(Fault::Crash, BEFORE), "crash before it", 1),
    (PointKind::Answer, Blow::Peer(Fault::Stop), "kill the receiver", 1),
    (PointKind::Answer, Blow::Dependency(DependencyFault::GatewayTimeout), "504", 1),
    (PointKind::Answer, Blow::Dependency(DependencyFault::Truncation), "truncate", 1),
    (PointKind::Answer, Blow::Dependency(DependencyFault::Silence), "drop silently", 1),
    (PointKind::Transaction, Blow::Own(Fault::Stop, BEFORE), "kill before it", 2),
    (PointKind::Transaction, Blow::Transaction(TransactionFault::BusyDatabase), "busy database", 1),
    (PointKind::Transaction, Blow::Transaction(TransactionFault::FullDisk), "full disk", 1),
    (PointKind::Work, Blow::Hold, "hold", 2),
    (PointKind::Work, Blow::HoldAndCrash, "hold and crash", 1),
    (PointKind::Goal, Blow::Own(Fault::Crash, BEFORE), "crash", 1),
    (PointKind::Goal, Blow::Own(Fault::Partition, BEFORE), "cut off", 1),
    (PointKind::Line, Blow::Own(Fault::Crash, BEFORE), "crash", 3),
    (PointKind::Line, Blow::Own(Fault::Partition, BEFORE), "cut off", 2),
];

/// The faults at requests that a server meets each day, although nothing is broken.
const EVERYDAY_BLOWS: [(Blow, &str); 4] = [
    (Blow::Vanish(DependencyFault::Vanishing), "clients vanish"),
    (Blow::Vanish(DependencyFault::LateVanishing), "clients vanish within requests"),
    (Blow::StopGracefully { is_of_peer: true }, "gracefully stop the receiver"),
    (Blow::StopGracefully { is_of_peer: false }, "gracefully stop the sender"),
];

/// The steps of all clocks. A timer can begin at a line, and a token can expire before any request.
const STEPS: [(PointKind, i64, &str); 3] = [
    (PointKind::Line, -HOUR_NS, "step the clocks back"),
    (PointKind::Line, HOUR_NS, "step the clocks forward"),
    (PointKind::Request, HOUR_NS, "step the clocks forward"),
];

/// The faults that need something of their point, such as a certain kind of server. The position of a strike breaks ties, so these come
/// last, and change no campaign that has no such point.
const SPECIFIC_BLOWS: [(PointKind, Blow, &str, u64); 5] = [
    (PointKind::Request, Blow::Dependency(DependencyFault::ReadOnly), "READONLY", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::OutOfMemory), "OOM", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::Cancellation), "cancel", 1),
    (PointKind::Request, Blow::Dependency(DependencyFault::MysqlCancellation), "interrupt", 1),
    (PointKind::Creation, Blow::FailCreation, "no space", 1),
];

/// The other sizes of delays and pauses, each with the end of its name.
const SIZES: [(Length, &str); 2] = [(Length::Second, "for a second"), (Length::Minute, "for a minute")];

/// One fault at one kind of point.
#[derive(Clone, Debug)]
pub(crate) struct Strike {
    /// The points at which it strikes.
    pub(crate) kind: PointKind,
    /// Its name in a report.
    pub(crate) name: String,
    /// Its share of the work, in proportion to the other weights.
    pub(crate) weight: u64,
    pub(super) blow: Blow,
    pub(super) length: Length,
    /// Whether it always has [`Sequel::Repeat`].
    is_repeated: bool,
}

impl Strike {
    fn new(kind: PointKind, blow: Blow, name: &str, weight: u64) -> Strike {
        Strike { kind, name: name.to_owned(), weight, blow, length: Length::Timeout, is_repeated: false }
    }

    /// Returns those that the faults of a scenario allow.
    pub(crate) fn all(spec: &Spec, expansion: &Expansion) -> Vec<Strike> {
        let Some(rules) = SweepRules::of(spec) else { return Vec::new() };
        let mut all = Vec::from(BLOWS.map(|(kind, blow, name, weight)| Strike::new(kind, blow, name, weight)));
        let sized = all.iter().filter(|it| matches!(it.blow, Blow::Delay | Blow::Own(Fault::Pause, _)));
        let sizes = |it: &Strike| {
            SIZES.map(|(length, size)| Strike { name: format!("{} {size}", it.name), length, ..it.clone() })
        };
        all.extend(Vec::from_iter(sized.flat_map(sizes)));
        all.push(Strike { is_repeated: true, ..Strike::new(PointKind::Request, Blow::Reset, "reset repeatedly", 1) });
        all.extend(STEPS.map(|(kind, by_ns, name)| Strike::new(kind, Blow::StepClocks(by_ns), name, 1)));
        let commands = rules.operator.commands.iter().enumerate().filter(|(_, (_, site))| site.test().is_none());
        for (position, (command, _)) in commands {
            let at = |kind| Strike::new(kind, Blow::Run(position), &format!("run {command}"), 1);
            all.extend([PointKind::Goal, PointKind::Line].map(at));
        }
        all.extend(EVERYDAY_BLOWS.map(|(blow, name)| Strike {
            is_repeated: matches!(blow, Blow::Vanish(_)),
            ..Strike::new(PointKind::Request, blow, name, 1)
        }));
        all.extend(SPECIFIC_BLOWS.map(|(kind, blow, name, weight)| Strike::new(kind, blow, name, weight)));
        // The response then waits for the sender, which acts on it when its lease is long gone.
        let pause = Strike::new(PointKind::Request, Blow::Own(Fault::Pause, AFTER), "pause beyond an expiry", 1);
        all.push(Strike { length: Length::Expiry, ..pause });
        all.retain(|strike| strike.suits(spec, expansion));
        all
    }

    fn suits(&self, spec: &Spec, expansion: &Expansion) -> bool {
        match self.blow {
            Blow::Vanish(_) => return spec.has_vanishing_clients(expansion) && spec.may_be_zero(WITHOUT_REPETITION),
            Blow::StopGracefully { .. } => return spec.has_graceful_stops(expansion),
            _ => {}
        }
        // A stop at a point is SIGKILL, which a scenario with only graceful stops has ruled out.
        let is_graceful = spec.knob(SIGTERM_PPM).is_some_and(|knob| *knob.values.start() >= 1_000_000);
        let allows = |kind| spec.allows(kind, expansion) && !(is_graceful && kind == FaultKind::Stop);
        let rules = rules(spec);
        // A scenario that names its longest timeout has a delay beyond that.
        let has_minute =
            rules.longest_timeout.is_none() && (rules.is_open_ended || nanos(*spec.safety.end()) >= *MINUTE_NS.end());
        self.blow.kinds().into_iter().flatten().all(allows)
            && (self.kind != PointKind::Line || rules.strikes_at_lines)
            && (self.length != Length::Minute || has_minute)
            && self.switch().is_none_or(|knob| spec.may_be_zero(knob))
    }

    /// The knob that turns it off.
    fn switch(&self) -> Option<&'static str> {
        match self.blow {
            Blow::Dependency(DependencyFault::Silence) => Some(WITHOUT_SILENT_CONNECTION),
            Blow::Dependency(DependencyFault::Truncation) => Some(WITHOUT_TRUNCATED_RESPONSE),
            Blow::Dependency(_) => Some(WITHOUT_ERROR_RESPONSE),
            Blow::StepClocks(_) => Some(WITHOUT_CLOCK_STEP),
            _ if self.length == Length::Second => Some(WITHOUT_SHORT_DELAY),
            _ if self.is_long() => Some(WITHOUT_LONG_DELAY),
            _ => self.is_repeated.then_some(WITHOUT_REPETITION),
        }
    }

    /// Returns what follows it, if a variant has drawn this sequel.
    pub(crate) fn sequel(&self, spec: &Spec, drawn: Sequel) -> Sequel {
        let is_repeatable = !matches!(
            self.blow,
            Blow::StepClocks(_) | Blow::Hold | Blow::HoldAndCrash | Blow::ThenCrash(_) | Blow::FailCreation
        ) && !self.is_long()
            && spec.may_be_zero(WITHOUT_REPETITION);
        match drawn {
            _ if self.is_repeated => Sequel::Repeat,
            // A short fault that restarts nothing is cheap enough to strike many occurrences in one run.
            Sequel::Restart if self.is_brief() && is_repeatable => Sequel::Repeat,
            Sequel::Repeat if !is_repeatable => Sequel::None,
            _ => drawn,
        }
    }

    fn is_long(&self) -> bool {
        matches!(self.length, Length::Minute | Length::Expiry)
    }

    fn is_brief(&self) -> bool {
        matches!(self.blow, Blow::Dependency(fault) if fault != DependencyFault::Silence)
            || self.blow == Blow::Reset
            || self.length == Length::Second
    }

    /// Estimates the work of a variant, from that of a usual tail and that of a boot of all nodes.
    pub(crate) fn estimate(&self, tail: u64, boot: u64) -> u64 {
        match self.length {
            _ if self.ends_process() => tail + boot / 2,
            // Such a step ends all timers at once, or lets a run wait for its whole deadline.
            _ if self.is_repeated || matches!(self.blow, Blow::StepClocks(_)) => 3 * tail,
            _ if self.is_brief() => tail,
            Length::Minute => 8 * tail,
            Length::Expiry => 4 * tail,
            Length::Second | Length::Timeout => 2 * tail,
        }
    }

    /// Returns its rank in the first round, which has the faults of single requests. A lost answer hides the most from a sender.
    pub(crate) fn first_round(&self) -> Option<u8> {
        match (self.blow, self.kind) {
            _ if self.is_repeated || self.length != Length::Timeout => None,
            (Blow::Reset, PointKind::Answer) => Some(0),
            (Blow::Reset, _) => Some(1),
            (Blow::Dependency(_), _) if self.switch() == Some(WITHOUT_ERROR_RESPONSE) => Some(2),
            (_, PointKind::Transaction) => Some(2),
            (Blow::Delay, _) => Some(3),
            _ => None,
        }
    }

    /// Whether it crashes or kills a process.
    pub(crate) fn ends_process(&self) -> bool {
        self.blow.kinds().iter().flatten().any(|kind| kind.ends_process())
    }

    /// Whether it always strikes many occurrences of its point.
    pub(crate) fn is_repeated(&self) -> bool {
        self.is_repeated
    }

    /// Whether it restarts a server that has just responded, and so has a connection.
    pub(crate) fn restarts_server(&self) -> bool {
        (self.kind, self.blow) == (PointKind::Answer, Blow::Own(Fault::Crash, AFTER))
    }

    /// Whether it sets the wall clocks back.
    pub(crate) fn steps_back(&self) -> bool {
        matches!(self.blow, Blow::StepClocks(..0))
    }

    /// Whether it resets a connection, at a request or at its response.
    pub(crate) fn is_reset(&self) -> bool {
        self.blow == Blow::Reset && !self.is_repeated
    }

    /// Whether it only fails or delays one request.
    pub(crate) fn disturbs_one_request(&self) -> bool {
        self.first_round().is_some() || matches!(self.blow, Blow::Dependency(_))
    }

    /// Whether it loses a response.
    pub(crate) fn loses_response(&self) -> bool {
        (self.kind, self.blow) == (PointKind::Answer, Blow::Reset)
    }

    /// Whether the strike with this name belongs to the first round.
    pub(crate) fn is_of_first_round(name: &str) -> bool {
        Strike::named(name).is_some_and(|strike| strike.first_round().is_some())
    }

    /// Whether the strike with this name is an error response.
    pub(crate) fn is_error_response(name: &str) -> bool {
        Strike::named(name).is_some_and(|strike| strike.switch() == Some(WITHOUT_ERROR_RESPONSE))
    }

    fn named(name: &str) -> Option<Strike> {
        let (kind, blow, _, weight) = BLOWS.into_iter().chain(SPECIFIC_BLOWS).find(|(_, _, own, _)| *own == name)?;
        Some(Strike::new(kind, blow, name, weight))
    }

    pub(super) fn is_allowed(&self, at: &Occurrence) -> bool {
        let (blow, passage) = (self.blow, &at.passage);
        let allowed =
            if matches!(blow, Blow::HoldAndCrash | Blow::ThenCrash(_)) { [at.allowed[0]; 2] } else { at.allowed };
        let fits = match blow {
            Blow::Dependency(fault) => {
                passage.is_of_dependency && passage.faults.contains(fault) && !passage.unreal_faults.contains(fault)
            }
            Blow::Vanish(_) => at.subject.is_client() && passage.connection.is_some(),
            Blow::StepClocks(_) => self.kind != PointKind::Request || passage.is_of_dependency,
            Blow::Reset if self.is_repeated => passage.is_of_dependency,
            Blow::Reset | Blow::Delay => passage.connection.is_some(),
            _ => true,
        };
        fits && blow.kinds().into_iter().zip(allowed).all(|(kind, all)| kind.is_none_or(|it| all.contains(it)))
    }
}

impl Blow {
    /// The faults of the subject and of its peer.
    pub(super) fn kinds(self) -> [Option<FaultKind>; 2] {
        match self {
            Blow::Own(fault, _) => [Some(fault.kind()), None],
            Blow::Peer(fault) => [None, Some(fault.kind())],
            Blow::StopGracefully { is_of_peer: false } => [Some(FaultKind::Stop), None],
            Blow::StopGracefully { is_of_peer: true } => [None, Some(FaultKind::Stop)],
            Blow::Reset | Blow::Dependency(_) | Blow::Vanish(_) => [Some(FaultKind::SessionReset); 2],
            Blow::Transaction(fault) => [Action::FailTransaction(fault).kind(), None],
            Blow::FailCreation => [Some(FaultKind::NoSpace), None],
            Blow::Delay => [Some(FaultKind::Clog), None],
            Blow::StepClocks(_) => [Some(FaultKind::WallJump), None],
            Blow::Hold => [Some(FaultKind::Pause), None],
            // Both faults strike the subject.
            Blow::ThenCrash(fault) => [Some(fault.kind()), Some(FaultKind::Crash)],
            Blow::HoldAndCrash => [Some(FaultKind::Pause), Some(FaultKind::Crash)],
            Blow::Run(_) => [None; 2],
        }
    }
}
