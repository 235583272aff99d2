//! Variants: the case of an earlier run up to one of its [points](super::point), one more fault, and a short tail.

use std::ops::{Range, RangeInclusive};

use super::model::{Action, Cue, Item, Onset, Plan, Trigger};
use super::operator::Site;
use super::parts::{ClientLoad, Fault, FaultKind, ItemOutcome, Point, Target};
use super::point::{Occurrence, PointKind, START_OF};
use super::spec::{Expansion, Spec};
use super::stored::knobs::SIGTERM_PPM;
use super::stored::{Case, ids};
use super::stream::Stream;
use super::style::Plans;
use super::swarm::restarts::restarts;
use crate::case::swarm::dense::is_dense;
use crate::vocabulary::{Seed, Time, nanos};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;

/// The time until a node restarts. Its peers notice the shorter outages only by their connections.
const DOWN_NS: RangeInclusive<u64> = 100 * MILLISECOND..=1_500 * MILLISECOND;
/// The length of a fault that must outlast a timeout, if the scenario names none.
const LONG_NS: RangeInclusive<u64> = 8 * SECOND..=16 * SECOND;
/// The shortest disk errors fail only the sync at the point.
const ERROR_NS: RangeInclusive<u64> = MILLISECOND..=64 * MILLISECOND;

/// The time from the end of the fault to the heal. Later variants strike the recovery within it.
const RECOVERY_NS: u64 = 2 * SECOND;

/// During the fault, the gap between two operations is at least this part of their distance from its start or its end.
const THINNING: u32 = 4;

/// A node learns of the heal this long before it. With an earlier heal, the run could part from its base before the point.
pub const HEAL_HORIZON_NS: u64 = 3 * SECOND;

/// What a [`Strike`] does at its point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Blow {
    /// Strikes the process at the point.
    Own(Fault, Point),
    /// Strikes the receiver of a message, before that arrives.
    Peer(Fault),
    /// Resets the connection of a message, which is lost.
    Reset,
    Hold,
    /// Computing takes no time, so no other crash finds work that has been under way for seconds.
    HoldAndCrash,
    /// Runs the command of the operator at this position.
    Run(usize),
}

const BEFORE: Point = Point::Effects(0);
const AFTER_REQUEST: Point = Point::Effects(1);
const AFTER: Point = Point::AfterNs(0);

/// Each fault of each kind of point, with its name and its weight. As in fresh seeds, crashes weigh most.
const BLOWS: [(PointKind, Blow, &str, u64); 20] = [
    (PointKind::Sync, Blow::Own(Fault::Crash, BEFORE), "crash", 6),
    (PointKind::Sync, Blow::Own(Fault::Stop, BEFORE), "kill", 1),
    (PointKind::Sync, Blow::Own(Fault::IoError, BEFORE), "disk error", 4),
    (PointKind::Wait, Blow::Own(Fault::DiskStall, BEFORE), "stall", 4),
    (PointKind::Change, Blow::Own(Fault::Crash, AFTER_REQUEST), "crash", 2),
    (PointKind::Change, Blow::Own(Fault::Stop, BEFORE), "kill", 1),
    (PointKind::Request, Blow::Peer(Fault::Crash), "crash the receiver", 5),
    (PointKind::Request, Blow::Reset, "reset", 1),
    (PointKind::Request, Blow::Own(Fault::Stop, AFTER), "kill the sender", 1),
    (PointKind::Request, Blow::Own(Fault::Pause, BEFORE), "pause the sender", 1),
    (PointKind::Answer, Blow::Reset, "reset", 2),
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
    blow: Blow,
}

/// A run whose points variants can strike.
#[derive(Debug)]
pub struct Base {
    case: Case,
    /// Its items, each with the time of its strike in the plan.
    items: Vec<(Item, Option<Time>)>,
}

/// The end of a variant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tail {
    /// It heals soon after its fault.
    Short,
    /// It lasts at least as long as the shortest fresh seed, on which a final check may rely.
    Whole,
}

/// Whether a campaign of a scenario sweeps.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Sweeps {
    /// State machines have no points, and classic seeds no sweep.
    Never,
    /// Only `--sweep` turns it on.
    OnRequest,
    /// It sweeps if the campaign has no number of seeds or events.
    WithinTime,
    /// The scenario has [asked for it](Plans::sweep).
    Always,
}

impl Sweeps {
    /// Returns the rule of a scenario.
    pub fn of(spec: &Spec) -> Sweeps {
        match spec.faults.plans.filter(|plans| !plans.is_classic()) {
            None => Sweeps::Never,
            Some(plans) if plans.sweeps => Sweeps::Always,
            Some(plans) if plans.is_supervised() => Sweeps::WithinTime,
            Some(_) => Sweeps::OnRequest,
        }
    }
}

/// Whether a case is a dense variant or has a fault that the sweep has added, so that its seed does not expand to it.
pub fn is_variant(case: &Case) -> bool {
    is_dense(case) || case.plan.items.iter().any(is_swept)
}

/// Whether an item disturbs the system. A reseed does not, and a test command is the load.
pub fn is_disturbance(spec: &Spec, item: &super::stored::Item) -> bool {
    let is_test = item.command().is_some_and(|command| spec.faults.operator.test_named(command).is_some());
    !is_test && !matches!(item.action(), Action::Reseed(..))
}

/// Whether the sweep has added an item to its case.
pub fn is_swept(item: &super::stored::Item) -> bool {
    ids::SWEPT.contains(&item.id)
}

/// Returns the points at which the sweep has added faults to a case.
pub fn struck_points(case: &Case) -> Vec<String> {
    let added = case.plan.items.iter().filter(|item| is_swept(item)).map(Item::decode);
    let point = |item: Item| match item.action {
        Action::Hold => Some(format!("the start of {}", item.command?)),
        _ => item.point().map(str::to_owned),
    };
    added.filter_map(point).collect()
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
}

impl Blow {
    /// The faults of the subject and of its peer.
    fn kinds(self) -> [Option<FaultKind>; 2] {
        match self {
            Blow::Own(fault, _) => [fault.kind(), None],
            Blow::Peer(fault) => [None, fault.kind()],
            Blow::Reset => [Some(FaultKind::SessionReset); 2],
            Blow::Hold => [Some(FaultKind::Pause), None],
            // The second entry only names the kind: this point has no peer.
            Blow::HoldAndCrash => [Some(FaultKind::Pause), Some(FaultKind::Crash)],
            Blow::Run(_) => [None; 2],
        }
    }

    fn is_allowed(self, at: &Occurrence) -> bool {
        let allowed = if self == Blow::HoldAndCrash { [at.allowed[0]; 2] } else { at.allowed };
        let has_connection = self != Blow::Reset || at.passage.connection.is_some();
        has_connection
            && self.kinds().into_iter().zip(allowed).all(|(kind, all)| kind.is_none_or(|it| all.contains(it)))
    }
}

impl Base {
    /// Describes a run by its case, the outcomes of its items, and the origin of its plan.
    pub fn new(case: Case, outcomes: &[ItemOutcome], origin: Time) -> Base {
        let strike = |outcome: &ItemOutcome| match outcome {
            ItemOutcome::Fired(time) => Some(Time::from_duration(*time - origin)),
            ItemOutcome::Withheld(_) | ItemOutcome::Never => None,
        };
        let items = case.plan.items.iter().map(Item::decode).zip(outcomes.iter().map(strike)).collect();
        Base { case, items }
    }

    /// Whether its faults begin with the first boot.
    pub fn is_cold(&self) -> bool {
        self.case.warm_up().is_none()
    }

    /// Whether a variant can have this fault at this occurrence.
    pub fn admits(&self, spec: &Spec, at: &Occurrence, strike: &Strike) -> bool {
        let own = || self.before(at).filter(|item| ids::SWEPT.contains(&item.id));
        let restarts_so_far = || self.before(at).map(restarts).sum::<usize>();
        let ends_process = strike.blow.kinds().iter().flatten().any(|kind| kind.ends_process());
        let most = plans(spec).restarts_max.filter(|_| ends_process);
        strike.kind == at.kind()
            && strike.blow.is_allowed(at)
            && own().count() + 2 <= ids::SWEPT.count()
            && most.is_none_or(|most| restarts_so_far() < most as usize)
    }

    /// Returns the variant with a fault that it [admits](Self::admits), and the position of its new item. The seed draws the lengths.
    pub fn variant(&self, spec: &Spec, at: &Occurrence, strike: &Strike, seed: Seed, tail: Tail) -> (Case, usize) {
        let (mut case, plans) = (self.case.clone(), plans(spec));
        let added = self.items_of(spec, at, strike.blow, &mut Stream::new(seed, "sweep", "lengths"));
        let end = |item: &Item| item.onset.time.max(at.time).plus_nanos(item.lasts_ns.unwrap_or(0));
        let fault = at.time..added.iter().map(end).fold(at.time, Time::max);
        let early = fault.end.plus_nanos(RECOVERY_NS).max(at.time.plus_nanos(HEAL_HORIZON_NS));
        let heal = match tail {
            _ if !plans.moves_heal => case.plan.heal.at_ns,
            Tail::Short => early.min(self.latest_heal(spec)),
            Tail::Whole => early.min(self.latest_heal(spec)).max(Time::from_duration(*spec.safety.start())),
        };
        let mut items: Vec<Item> = self.before(at).cloned().collect();
        let mut free = ids::SWEPT.filter(|id| self.before(at).all(|item| item.id != *id));
        items.extend(self.later_tests(spec, at, heal));
        let position = items.len();
        items.extend(added.into_iter().map(|item| Item { id: free.next().expect("the base admits it"), ..item }));
        case.plan.heal.at_ns = heal;
        case.plan = Plan { heal: case.plan.heal, items }.encode();
        case.workload.clients.iter_mut().for_each(|load| thin_load(load, &fault, heal));
        (case, position)
    }

    /// A scenario may survive only faults that fit into its `duration`, such as stalls below the time of a lease.
    fn latest_heal(&self, spec: &Spec) -> Time {
        match plans(spec) {
            plans if !plans.moves_heal => self.case.plan.heal.at_ns,
            plans if plans.is_open_ended => Time::from_nanos(u64::MAX),
            _ => Time::from_duration(*spec.safety.end()).max(self.case.plan.heal.at_ns),
        }
    }

    /// The items that have struck until an occurrence.
    fn before(&self, at: &Occurrence) -> impl Iterator<Item = &Item> {
        self.items.iter().filter(|(_, struck)| struck.is_some_and(|time| time <= at.time)).map(|(item, _)| item)
    }

    /// The test commands after an occurrence. They are the load and the check of their run.
    fn later_tests(&self, spec: &Spec, at: &Occurrence, heal: Time) -> impl Iterator<Item = Item> {
        let later = self.items.iter().filter(|(_, struck)| struck.is_none_or(|time| time > at.time));
        later.filter_map(move |(item, _)| {
            let (_, test) = spec.faults.operator.test_named(item.command.as_deref()?)?;
            let time = if test.prefix.is_last() { Time::from_nanos(heal.as_nanos() - 1) } else { item.onset.time };
            (at.time < time && time < heal).then(|| Item { onset: Onset::at(time), ..item.clone() })
        })
    }

    fn items_of(&self, spec: &Spec, at: &Occurrence, blow: Blow, stream: &mut Stream) -> Vec<Item> {
        // Any process may pass the point, so that the item stays right if the shrinker lets another node lead.
        let on = |point| {
            Onset::on(Trigger { cue: Cue::Point(at.key().to_owned()), node: None, nth: at.nth, point }, at.from)
        };
        let long_ns = match plans(spec).longest_timeout.map(nanos) {
            Some(timeout_ns) => {
                stream.between(&(timeout_ns.saturating_add(timeout_ns / 4)..=timeout_ns.saturating_mul(2)))
            }
            None => stream.between(&LONG_NS),
        };
        let long_ns = long_ns.min(self.latest_heal(spec).as_nanos().saturating_sub(at.time.as_nanos()).max(2));
        let (down_ns, error_ns) = (stream.between(&DOWN_NS), stream.octaves(&ERROR_NS));
        let inject = |fault, onset, target| {
            let lasts_ns = match fault {
                Fault::Crash | Fault::Stop => down_ns,
                // A sync takes at most one and a half times the mean.
                Fault::IoError => error_ns.max(2 * self.case.settings().speed.sync_ns),
                _ => long_ns,
            };
            Item::inject(fault, onset, target, Some(lasts_ns))
        };
        // The node must know of a hold before its thread gets there, so this item has a time.
        let hold = |lasts_ns| {
            let work = at.key().split_once(START_OF).map(|(_, work)| work.to_owned());
            Item {
                command: work,
                ..Item::new(Action::Hold, Onset::at(at.time), Target::Node(at.subject), Some(lasts_ns))
            }
        };
        match blow {
            Blow::Own(fault, point) => vec![inject(fault, on(point), Target::Subject)],
            Blow::Peer(fault) => vec![inject(fault, on(BEFORE), Target::Node(at.passage.peer.expect("it is allowed")))],
            Blow::Reset => vec![Item::inject(Fault::SessionReset, on(BEFORE), Target::Subject, None)],
            Blow::Hold => vec![hold(long_ns)],
            Blow::HoldAndCrash => {
                let crash = Onset::at(at.time.plus_nanos(long_ns / 2));
                vec![hold(long_ns / 2 + 1), inject(Fault::Crash, crash, Target::Node(at.subject))]
            }
            Blow::Run(position) => {
                let (command, site) = &spec.faults.operator.commands[position];
                let item = site.item(command, at.time, |ids| ids[0]);
                let runs_here = matches!(site, Site::OneOf(ids) if ids.contains(&at.subject));
                vec![Item { onset: on(AFTER), target: if runs_here { Target::Subject } else { item.target }, ..item }]
            }
        }
    }
}

fn plans(spec: &Spec) -> Plans {
    spec.faults.plans.expect("only hosted programs have points")
}

/// Removes the operations that are planned for the time after the heal, and most of those in the middle of a long fault.
fn thin_load(load: &mut ClientLoad, fault: &Range<Time>, heal: Time) {
    if let Some((&end, _)) = load.starts_ns.iter().find(|(_, start)| **start >= heal) {
        load.operations = end;
        load.starts_ns.split_off(&end);
        load.omitted.retain(|ordinal| *ordinal < end);
    }
    let mut last = fault.start;
    let thinned = load.starts_ns.extract_if(.., |_, start| {
        let is_close =
            fault.contains(start) && (*start - last) * THINNING < (*start - fault.start).min(fault.end - *start);
        last = if is_close { last } else { *start };
        is_close
    });
    load.omitted.extend(thinned.map(|(ordinal, _)| ordinal));
    load.omitted.sort_unstable();
}
