//! Derives the case of a variant: that of an earlier run up to one of its points, one more fault, and a short tail.

mod load;
mod strike;
#[cfg(test)]
mod tests;

use std::ops::RangeInclusive;

use sim::explaining::{Stream, nanos};
use sim::knobs::{BULK_BYTES, FIXED_LOAD_MS, OPERATION_MIX, VERSIONS_BEHIND};
use sim::sweep::{HEAL_HORIZON_NS, Occurrence, SweepRules, ids, restarts, sync_ns, vanishings};
use sim::{
    Action, Case, Cue, DependencyFault, Fault, FaultKind, Item, ItemOutcome, NodeId, Point, RequestId, Seed, Site,
    Spec, Target, Time, TransactionFault, Trigger, When, is_disturbance,
};

use self::load::{renew_load, thin_load};
pub(crate) use self::strike::Strike;
use self::strike::{AFTER, BEFORE, Blow, Length};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;

/// The time until a node restarts. Its peers notice the shorter outages only by their connections.
const DOWN_NS: RangeInclusive<u64> = 100 * MILLISECOND..=1_500 * MILLISECOND;
/// The length of a fault that must outlast a timeout, if the scenario names none.
const LONG_NS: RangeInclusive<u64> = 8 * SECOND..=16 * SECOND;
/// The other sizes of delays and pauses. Each one just exceeds a timeout of a second or a minute.
const SECOND_NS: RangeInclusive<u64> = 1_050 * MILLISECOND..=1_500 * MILLISECOND;
const MINUTE_NS: RangeInclusive<u64> = 61 * SECOND..=70 * SECOND;
/// The shortest disk errors fail only the sync at the point.
const ERROR_NS: RangeInclusive<u64> = MILLISECOND..=64 * MILLISECOND;

/// The time from the end of the fault to the heal. Later variants strike the recovery within it.
const RECOVERY_NS: u64 = 2 * SECOND;

/// A calm run outlasts a timer of one minute.
const CALM_NS: u64 = 65 * SECOND;

/// A repeated fault strikes each replica this often, within this time. The usual pools have up to 15 connections, and each strike may
/// cost one. A restart is too costly for that, and empties no pool.
pub(crate) const REPETITIONS: u32 = 20;
const REPEATED_RESTARTS: u32 = 3;
const REPETITIONS_NS: u64 = 20 * SECOND;
const REPLICAS_MAX: usize = 5;

/// A run whose points variants can strike.
#[derive(Debug)]
pub(crate) struct Base {
    case: Case,
    /// Its items, each with the time of its strike in the plan.
    items: Vec<(Item, Option<Time>)>,
}

/// The end of a variant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Tail {
    /// It heals soon after its fault.
    Short,
    /// It has load for at least as long as the shortest fresh seed, on which a final check may rely.
    Whole,
}

/// What follows the fault of a variant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Sequel {
    /// The load goes on.
    None,
    /// No further operation begins before the heal, because new work can hide a stuck worker.
    Quiet,
    /// Each command of the operator runs, and the struck node restarts again. A recovery can leave damage that only the next one shows.
    Restart,
    /// The fault also strikes the next occurrences of its point, on each replica.
    Repeat,
}

/// Gives a case without faults little load, and a length that reveals slow timers, as far as its scenario allows that.
pub fn make_calm(spec: &Spec, case: &mut Case) {
    let suite_ns = case.knobs.get(FIXED_LOAD_MS).map(|ms| ms.saturating_mul(MILLISECOND));
    let wanted_ns = CALM_NS.max(suite_ns.unwrap_or(0).saturating_add(RECOVERY_NS));
    let (rules, wanted) = (rules(spec), Time::from_nanos(wanted_ns).max(Time::from_duration(*spec.safety.start())));
    // The times of test commands depend on the heal.
    if rules.moves_heal && case.plan.items.is_empty() {
        let latest = if rules.is_open_ended { wanted } else { Time::from_duration(*spec.safety.end()) };
        case.plan.heal.at_ns = wanted.min(latest);
    }
    // One pass of a suite shows all its requests.
    for load in case.workload.clients.iter_mut().filter(|load| suite_ns.is_some() && load.operations > 0) {
        (load.operations, load.omitted, load.starts_ns) = (1, Vec::new(), [(0, Time::ZERO)].into());
    }
    let heal = case.plan.heal.at_ns;
    case.workload.clients.iter_mut().for_each(|load| thin_load(load, &(Time::ZERO..Time::MAX), heal));
    case.mode.is_calm = true;
    // The first round must see each kind of operation, and must stay cheap.
    for name in [OPERATION_MIX, BULK_BYTES] {
        case.knobs.get_mut(name).into_iter().for_each(|value| *value = 0);
    }
    // A calm run has no upgrade, so its nodes must start in the newest version.
    case.knobs.extend(spec.knob(VERSIONS_BEHIND).map(|knob| (knob.name.clone(), *knob.values.start())));
}

/// Whether each node of a case must go on with its periodic requests after the heal.
///
/// Nobody can call a node that stays down. An operator may stop a schedule or change its requests, and a schedule by the wall clock may
/// rightly wait after a jump.
pub fn demands_periodic_requests(spec: &Spec, case: &Case) -> bool {
    let is_excuse = |item: &Item| match item.action {
        Action::Run(_) | Action::ChangeMember(_) | Action::ChangeVersion(_) => is_disturbance(spec, item),
        _ => item.outlasts_heal || item.kind() == Some(FaultKind::WallJump),
    };
    let heals_all = case.plan.heal.core.as_ref() == Some(&case.nodes);
    // Only a scenario file has a property that can wait for a request.
    heals_all
        && SweepRules::of(spec).is_some_and(|rules| rules.moves_heal && rules.operator.pools.is_empty())
        && !case.plan.items.iter().any(is_excuse)
}

impl Base {
    /// Describes a run by its case, the outcomes of its items, and the origin of its plan.
    pub(crate) fn new(case: Case, outcomes: &[ItemOutcome], origin: Time) -> Base {
        let strike = |outcome: &ItemOutcome| match outcome {
            ItemOutcome::Fired(time) => Some(Time::from_duration(*time - origin)),
            ItemOutcome::Withheld(_) | ItemOutcome::Never => None,
        };
        let items = case.plan.items.iter().cloned().zip(outcomes.iter().map(strike)).collect();
        Base { case, items }
    }

    /// Returns its case with a wait for a periodic request, if that wait [proves anything](demands_periodic_requests).
    pub(crate) fn awaiting(&self, spec: &Spec, request: RequestId) -> Option<Case> {
        let mut case = self.case.clone();
        case.mode.is_brief = false;
        case.mode.awaited_request = Some(request);
        case.plan.heal.core = Some(case.nodes.clone());
        demands_periodic_requests(spec, &case).then_some(case)
    }

    /// Whether it is the calm run of a scenario file. Only a variant of that has an operation with exactly one fault.
    pub(crate) fn is_calm_run_of_file(&self, spec: &Spec) -> bool {
        self.case.mode.is_calm && self.items.is_empty() && rules(spec).moves_heal
    }

    /// Whether its faults begin with the first boot.
    pub(crate) fn is_cold(&self) -> bool {
        self.case.warm_up().is_none()
    }

    /// Whether a variant can have this fault at this occurrence.
    pub(crate) fn admits(&self, spec: &Spec, at: &Occurrence, strike: &Strike) -> bool {
        let own = || self.before(at).filter(|item| ids::SWEPT.contains(&item.id));
        strike.kind == at.kind()
            && strike.is_allowed(at)
            && (strike.length != Length::Expiry || self.can_outlast_expiry(spec, at))
            && own().count() + 2 <= ids::SWEPT.count()
            && (!strike.ends_process() || self.restarts_left(spec, at) > 0)
    }

    fn can_outlast_expiry(&self, spec: &Spec, at: &Occurrence) -> bool {
        beyond_expiry_ns(at).is_some_and(|lasts_ns| at.time.plus_nanos(*lasts_ns.start()) < self.latest_heal(spec))
    }

    fn restarts_left(&self, spec: &Spec, at: &Occurrence) -> usize {
        let so_far = || self.before(at).map(restarts).sum();
        rules(spec).restarts_max.map_or(usize::MAX, |most| (most as usize).saturating_sub(so_far()))
    }

    /// Returns the variant with a fault that it [admits](Self::admits), and the position of its new item. The seed draws the lengths.
    pub(crate) fn variant(
        &self,
        spec: &Spec,
        at: &Occurrence,
        strike: &Strike,
        seed: Seed,
        sequel: Sequel,
        tail: Tail,
    ) -> (Case, usize) {
        let (mut case, rules) = (self.case.clone(), rules(spec));
        let (added, effect_ns) = self.items_of(spec, at, strike, &mut Stream::new(seed, "sweep", "lengths"));
        let sequel = strike.sequel(spec, sequel);
        let end = |item: &Item| {
            let delay_ns = match item.when.trigger {
                Some(Trigger { point: Point::AfterNs(delay_ns), .. }) => delay_ns,
                _ => 0,
            };
            item.when.time.max(at.time).plus_nanos(delay_ns).plus_nanos(item.lasts_ns.unwrap_or(0))
        };
        let fault = at.time..added.iter().map(end).fold(at.time.plus_nanos(effect_ns), Time::max);
        let later = match strike.blow {
            Blow::Vanish(fault) => Vec::from_iter(vanishings(fault, at.time.plus_nanos(1)).take(REPETITIONS as usize)),
            _ => self.sequel(spec, at, &added, fault.end, sequel),
        };
        let repeats_until = at.time.plus_nanos(if sequel == Sequel::Repeat { REPETITIONS_NS } else { HEAL_HORIZON_NS });
        let early = later.iter().map(end).fold(fault.end, Time::max).plus_nanos(RECOVERY_NS).max(repeats_until);
        let heal = match tail {
            _ if !rules.moves_heal => case.plan.heal.at_ns,
            Tail::Short => early.min(self.latest_heal(spec)),
            Tail::Whole => early.min(self.latest_heal(spec)).max(Time::from_duration(*spec.safety.start())),
        };
        let mut items: Vec<Item> = self.before(at).cloned().collect();
        let mut free = ids::SWEPT.filter(|id| self.before(at).all(|item| item.id != *id));
        items.extend(self.later_tests(spec, at, heal));
        let position = items.len();
        items.extend(added.into_iter().map(|item| item.with_id(free.next().expect("the base admits it"))));
        let free = ids::SEQUELS.filter(|id| self.before(at).all(|item| item.id != *id));
        items.extend(
            later.into_iter().filter(|item| item.when.time < heal).zip(free).map(|(item, id)| item.with_id(id)),
        );
        case.plan.heal.at_ns = heal;
        case.plan.items = items;
        // An operation at the very time of the point may be the one that passes it.
        let end_of_load = match (sequel, tail) {
            (Sequel::Quiet, Tail::Short) => at.time.plus_nanos(1),
            (Sequel::Quiet, Tail::Whole) => at.time.plus_nanos(1).max(Time::from_duration(*spec.safety.start())),
            _ => heal,
        };
        for load in &mut case.workload.clients {
            match sequel {
                Sequel::Repeat => renew_load(load, &(at.time..heal), REPETITIONS),
                _ => thin_load(load, &fault, end_of_load),
            }
        }
        (case, position)
    }

    /// Returns the items that follow a fault, within the limit for restarts.
    fn sequel(&self, spec: &Spec, at: &Occurrence, fault: &[Item], end: Time, sequel: Sequel) -> Vec<Item> {
        let mut items = Vec::new();
        match (sequel, fault, fault.iter().find(|item| restarts(item) > 0)) {
            (Sequel::Repeat, [item @ Item { when: When { trigger: Some(trigger), time }, .. }], _) => {
                // One replica that retries at once would otherwise take all repetitions.
                let replicas = at.passage.replicas.iter().flat_map(|all| all.iter().copied());
                let present = Vec::from_iter(replicas.filter(|id| self.case.nodes.contains(id)).take(REPLICAS_MAX));
                let nodes = if present.len() > 1 { present.into_iter().map(Some).collect() } else { vec![None] };
                for more in 1..if restarts(item) > 0 { REPEATED_RESTARTS } else { REPETITIONS } {
                    for &node in &nodes {
                        let nth = if node.is_some_and(|it| it != at.subject) { more } else { trigger.nth + more };
                        let when = When::on(Trigger { node, nth, ..trigger.clone() }, *time);
                        items.push(item.clone().with_when(when));
                    }
                }
            }
            (Sequel::Restart, _, Some(restart)) => {
                let node = if let Target::Node(node) = restart.target { node } else { at.subject };
                let mut times = (1..).map(|step| end.plus_nanos(step * RECOVERY_NS));
                let commands = rules(spec).operator.commands.iter().filter(|(_, site)| site.test().is_none());
                let choose = |ids: &[NodeId]| if ids.contains(&node) { node } else { ids[0] };
                items.extend(commands.zip(&mut times).map(|((command, site), time)| site.item(command, time, choose)));
                items.extend(times.next().map(|time| restart.clone().with_when(When::at(time)).with_target(node)));
            }
            _ => {}
        }
        let mut left = self.restarts_left(spec, at).saturating_sub(fault.iter().map(restarts).sum());
        items.retain(|item| left.checked_sub(restarts(item)).inspect(|rest| left = *rest).is_some());
        items
    }

    /// A scenario may survive only faults that fit into its `duration`, such as stalls below the time of a lease.
    fn latest_heal(&self, spec: &Spec) -> Time {
        match rules(spec) {
            rules if !rules.moves_heal => self.case.plan.heal.at_ns,
            rules if rules.is_open_ended => Time::from_nanos(u64::MAX),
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
            let (_, test) = rules(spec).operator.test_named(item.action.command()?)?;
            let time = if test.prefix.is_last() { Time::from_nanos(heal.as_nanos() - 1) } else { item.when.time };
            (at.time < time && time < heal).then(|| item.clone().with_when(When::at(time)))
        })
    }

    /// Returns the items of a fault, and the time that a fault without a duration needs before the heal.
    fn items_of(&self, spec: &Spec, at: &Occurrence, strike: &Strike, stream: &mut Stream) -> (Vec<Item>, u64) {
        // Any process may pass the point, so that the item stays right if the shrinker lets another node lead.
        let on =
            |point| When::on(Trigger { cue: Cue::Point(at.key().to_owned()), node: None, nth: at.nth, point }, at.from);
        let long_ns = stream.between(&match (strike.length, rules(spec).longest_timeout.map(nanos)) {
            (Length::Second, _) => SECOND_NS,
            (Length::Timeout, Some(ns)) => ns.saturating_add(ns / 4)..=ns.saturating_mul(2),
            (Length::Timeout, None) => LONG_NS,
            (Length::Minute, _) => MINUTE_NS,
            (Length::Expiry, _) => beyond_expiry_ns(at).expect("the base admits it"),
        });
        let long_ns = long_ns.min(self.latest_heal(spec).as_nanos().saturating_sub(at.time.as_nanos()).max(2));
        let (down_ns, error_ns) = (stream.between(&DOWN_NS), stream.octaves(&ERROR_NS));
        let inject = |fault, when, target| {
            let lasts_ns = match fault {
                Fault::Crash | Fault::Stop => down_ns,
                // A sync takes at most one and a half times the mean.
                Fault::IoError => error_ns.max(2 * sync_ns(&self.case)),
                _ => long_ns,
            };
            Item::new(when, fault, target).lasting_ns(lasts_ns)
        };
        // The node must know of a hold before its thread gets there, so this item has a time. At the very time of the point, the event
        // that wakes the thread would come first, and the hold would take the next occurrence.
        let just_before = When::at(Time::from_nanos(at.time.as_nanos().saturating_sub(1)));
        let hold = |lasts_ns: u64| {
            Item::new(just_before.clone(), Action::Hold(at.object().to_owned()), at.subject).lasting_ns(lasts_ns)
        };
        let items = match strike.blow {
            Blow::Own(fault, point) => vec![inject(fault, on(point), Target::Subject)],
            Blow::Peer(fault) => vec![inject(fault, on(BEFORE), Target::Node(at.passage.peer.expect("it is allowed")))],
            Blow::StopGracefully { is_of_peer } => {
                let (when, target) = match at.passage.peer.filter(|_| is_of_peer) {
                    Some(peer) => (on(BEFORE), Target::Node(peer)),
                    None => (on(AFTER), Target::Subject),
                };
                vec![Item::new(when, Action::StopGracefully, target).lasting_ns(down_ns)]
            }
            Blow::Reset | Blow::Vanish(_) => vec![Item::new(on(BEFORE), Fault::SessionReset, Target::Subject)],
            Blow::Dependency(fault) => {
                vec![Item::new(on(BEFORE), Action::FailDependency(fault), Target::Subject)]
            }
            Blow::Transaction(fault) => {
                let lasts_ns = if fault == TransactionFault::BusyDatabase { long_ns } else { MILLISECOND };
                vec![Item::new(on(BEFORE), Action::FailTransaction(fault), Target::Subject).lasting_ns(lasts_ns)]
            }
            // Like a hold, this must reach the node before the step in which it creates the file.
            Blow::FailCreation => {
                let action = Action::FailCreation(at.object().to_owned());
                vec![Item::new(just_before.clone(), action, at.subject).lasting_ns(down_ns)]
            }
            Blow::StepClocks(by_ns) => vec![Item::new(on(BEFORE), Fault::WallJump { by_ns }, Target::All)],
            Blow::Delay => {
                let link = Target::Link { from: at.subject, to: at.passage.peer.expect("a connection has a peer") };
                vec![inject(Fault::Clog, on(BEFORE), link)]
            }
            Blow::ThenCrash(fault) => {
                let first = Item::new(on(BEFORE), fault, Target::Subject).lasting_ns(long_ns / 2 + 1);
                vec![first, inject(Fault::Crash, on(Point::AfterNs(long_ns / 2)), Target::Subject)]
            }
            Blow::Hold => vec![hold(long_ns)],
            Blow::HoldAndCrash => {
                let crash = When::at(at.time.plus_nanos(long_ns / 2));
                vec![hold(long_ns / 2 + 1), inject(Fault::Crash, crash, Target::Node(at.subject))]
            }
            Blow::Run(position) => {
                let (command, site) = &rules(spec).operator.commands[position];
                let item = site.item(command, at.time, |ids| ids[0]);
                let runs_here = matches!(site, Site::OneOf(ids) if ids.contains(&at.subject));
                let item = item.with_when(on(AFTER));
                vec![if runs_here { item.with_target(Target::Subject) } else { item }]
            }
        };
        let effect_ns = match strike.blow {
            Blow::Dependency(DependencyFault::Silence) => long_ns,
            // The heal would kill a process that still shuts down.
            Blow::StopGracefully { is_of_peer } => at.grace_ns[usize::from(is_of_peer)].min(*MINUTE_NS.start()),
            _ => 0,
        };
        (items, effect_ns)
    }
}

/// The lengths of a pause that just outlasts the expiry at a point. A rival has then taken the lease, and may still hold it.
fn beyond_expiry_ns(at: &Occurrence) -> Option<RangeInclusive<u64>> {
    at.passage.expiry.map(nanos).map(|ns| ns + ns / 20..=ns + ns / 4)
}

fn rules(spec: &Spec) -> SweepRules<'_> {
    SweepRules::of(spec).expect("only hosted programs have points")
}
