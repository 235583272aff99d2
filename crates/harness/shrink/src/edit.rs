//! One change to a case, as data. An edit without a change, or with a less simple result, has no effect.

use std::collections::BTreeMap;
use std::mem;
use std::ops::{Range, RangeInclusive};

use super::number::{is_simpler, is_step, rounded_up};
use super::size::Size;
use super::splice::Splice;
use sim::{
    Action, Case, ClientLoad, Cue, Fate, Fault, FaultKind, Item, ItemOutcome, Moment, Network, Point, SwitchBuckets,
    Target, Trigger, VersionStep, When,
};

use sim::explaining::PPM;
use sim::knobs::{UNSYNCED_KEPT_PPM, VERSIONS_BEHIND};
use sim::labels::SWITCHES;
use sim::{Domain, Fates, Hex, NodeId, OperationId, Outcome, Time};

/// The smallest failing case so far.
pub(super) struct Best {
    pub(super) case: Case,
    /// The outcome of its run, or nothing before the first run.
    pub(super) outcome: Option<Outcome>,
}

/// One change to a case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Edit {
    /// Removes the items that did not strike.
    DropIdle,
    /// Removes one item.
    DropItem(u32),
    /// Removes all other items, and lets this one strike at this time, or on the first fact from then on.
    Alone { item: u32, at: Time },
    /// Moves all times of items by the distance from the first strike to this earlier time, in nanoseconds.
    Earlier(u64),
    /// Removes all other items, and the time before and after these.
    Excerpt(Vec<u32>),
    /// Cuts a period out of the run.
    Splice(Splice),
    /// Removes a fault kind from the plan and the network.
    DropKind(FaultKind),
    /// Removes one client from the case and the plan, if at least `least` clients with the numbers of its `kind` remain.
    DropClient { id: NodeId, kind: RangeInclusive<u16>, least: usize },
    /// Removes nodes from the case and the plan, if at least `least` nodes remain.
    DropNodes { ids: Vec<NodeId>, least: usize },
    /// Removes the operations that did not start.
    DropUnstarted,
    /// Removes all operations behind this number of each client.
    KeepFirst(u32),
    /// Removes one operation.
    DropOperation(NodeId, u32),
    /// Lets an operation start at an earlier or rounder time, in nanoseconds. 0 means as soon as possible.
    Start { client: NodeId, ordinal: u32, nanos: u64 },
    /// Turns the faults of the network into plan items, and makes the network reliable.
    StateFates,
    /// Replaces a trigger by the time of its strike, plus a delay.
    Time { item: u32, after_ns: u64 },
    /// The same, unless the trigger is the first fact that counts.
    TimeForCount { item: u32, after_ns: u64 },
    /// Replaces a trigger on a later fact by one on the first fact from its strike on.
    FirstFact(u32),
    /// Simplifies one number of an item.
    Number { item: u32, what: ItemNumber, value: u64 },
    /// Simplifies one number of the network.
    Network(NetworkNumber, u64),
    /// Simplifies a knob.
    Knob(String, u64),
    /// Turns a choice of the operating system off.
    DropChoice(String),
    /// Replaces starvation by the random walk that it contains.
    NoStarvation,
    /// Removes these [buckets](SwitchBuckets) of the switches between threads.
    DropSwitches(u64),
    /// Keeps one switch in 2 to this power, whichever were removed before. It leaves two switches alone: a race needs one or two.
    ThinSwitches(u32),
    /// Lets the nodes begin with the next version, and removes the steps that have led there.
    BeginLater,
    /// Simplifies the time of the heal, in nanoseconds.
    Heal(u64),
    /// Ends the safety phase at this time, in nanoseconds. It may be far earlier.
    Cut(u64),
    /// Gives all messages this latency, in nanoseconds.
    Latency(u64),
    /// Turns latencies into plan items. All other messages take the maximum latency.
    StateLatencies,
    /// Removes the salts.
    Unsalt,
    /// Makes all these changes.
    All(Vec<Edit>),
}

/// A number of an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ItemNumber {
    /// The time of the strike, in nanoseconds.
    At,
    /// The time from which facts count, in nanoseconds.
    From,
    /// The number of the fact that triggers the item.
    Nth,
    /// The number of effects before the strike.
    Effects,
    /// The delay after the step, in nanoseconds.
    After,
    /// The duration, in nanoseconds.
    Lasts,
    /// The size of the fault: a latency, a clock error or jump, or the slowness of a process.
    Size,
}

/// A number of the network without a plan item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum NetworkNumber {
    /// The bandwidth of a link, in bytes per second.
    Bandwidth,
    /// The maximum length of a link's queue, in bytes.
    QueueMax,
}

impl Best {
    /// Returns the case with these edits.
    pub(super) fn edited<'a>(&self, edits: impl Iterator<Item = &'a Edit>) -> Case {
        let mut case = self.case.clone();
        edits.for_each(|edit| edit.apply(&mut case, self));
        case
    }

    /// Returns an edited case with the same start for each operation behind a newly omitted one. Otherwise all later
    /// operations of the client start earlier, and meet other faults.
    pub(super) fn with_starts(&self, mut case: Case) -> Case {
        case.workload.clients.iter_mut().for_each(|load| self.keep_starts(load));
        case
    }

    fn keep_starts(&self, load: &mut ClientLoad) {
        let Some(before) = self.case.workload.clients.iter().find(|before| before.id == load.id) else { return };
        let ClientLoad { id, omitted, starts_ns, .. } = load;
        let mut is_longer = false;
        for ordinal in omitted.iter() {
            is_longer |= before.omitted.binary_search(ordinal).is_err();
            let next = ordinal + 1;
            if omitted.binary_search(&next).is_err() && mem::take(&mut is_longer) {
                starts_ns.extend(self.start(*id, next).filter(|start| *start > Time::ZERO).map(|start| (next, start)));
            }
        }
    }

    /// Returns the start of an operation, or nothing if it did not start.
    pub(super) fn start(&self, client: NodeId, ordinal: u32) -> Option<Time> {
        self.outcome.as_ref()?.starts.get(&OperationId { client, ordinal }).copied()
    }

    /// Returns the size of the case, or nothing before its first run.
    pub(super) fn size(&self) -> Option<Size> {
        self.outcome.as_ref().map(|outcome| Size::of(&self.case, outcome.time))
    }

    /// Returns whether the case fails before its heal, or nothing before its first run.
    pub(super) fn fails_before_heal(&self) -> Option<bool> {
        self.failed_at().map(|time| time < self.case.plan.heal.at_ns)
    }

    /// Returns the time of the failure. Like those of strikes, it counts from the origin of the plan.
    pub(super) fn failed_at(&self) -> Option<Time> {
        self.outcome.as_ref().map(|outcome| outcome.plan_time(outcome.time))
    }

    /// Returns the number of switches between threads.
    pub(super) fn switches(&self) -> u64 {
        self.outcome.as_ref().map_or(0, switches)
    }

    /// Returns the times of all strikes.
    pub(super) fn strikes(&self) -> impl Iterator<Item = Time> {
        self.outcome.iter().flat_map(|outcome| {
            outcome.items.iter().filter_map(|item| match item {
                ItemOutcome::Fired(time) => Some(outcome.plan_time(*time)),
                ItemOutcome::Withheld(_) | ItemOutcome::Never => None,
            })
        })
    }

    /// Returns the id and the period of each outage that has struck.
    pub(super) fn outages(&self) -> impl Iterator<Item = (u32, Range<Time>)> {
        let plan = &self.case.plan;
        let outages = plan.items.iter().filter(|item| item.kind().is_some_and(FaultKind::is_outage));
        outages.filter_map(|item| Some((item.id, plan.period(item, self.struck(item.id)?.0))))
    }

    fn fates(&self) -> impl Iterator<Item = &Fates> {
        self.outcome.iter().filter_map(|outcome| outcome.fates.as_ref())
    }

    /// Returns the time of an item's strike, and the node that emitted the fact it waited for.
    pub(super) fn struck(&self, id: u32) -> Option<(Time, Option<NodeId>)> {
        let outcome = self.outcome.as_ref()?;
        let index = self.case.plan.items.iter().position(|item| item.id == id)?;
        match outcome.items[index] {
            ItemOutcome::Fired(time) => Some((outcome.plan_time(time), outcome.subjects[index])),
            ItemOutcome::Withheld(_) | ItemOutcome::Never => None,
        }
    }
}

impl Edit {
    pub(super) fn apply(&self, case: &mut Case, best: &Best) {
        match self {
            Edit::DropIdle => case.plan.items.retain(|item| best.struck(item.id).is_some()),
            Edit::DropItem(id) => case.plan.items.retain(|item| item.id != *id),
            Edit::Alone { item, at } if case.plan.items.len() > 1 => {
                case.plan.items.retain(|known| known.id == *item);
                case.plan.items.iter_mut().for_each(|item| strike_from(item, *at));
            }
            Edit::Earlier(nanos) => {
                let first = case.plan.items.iter().filter_map(|item| Some(best.struck(item.id)?.0)).min();
                let by_ns = first.map_or(0, |first| first.as_nanos().saturating_sub(*nanos));
                advance(case, by_ns);
            }
            Edit::Excerpt(kept) => excerpt(case, kept, best),
            Edit::Splice(splice) => apply_splice(case, *splice, best),
            // A rounder time is not worth a longer run of a server.
            Edit::Cut(nanos) | Edit::Heal(nanos)
                if case.warm_up().is_some() && *nanos > case.plan.heal.at_ns.as_nanos() => {}
            Edit::Cut(nanos) if is_simpler(*nanos, case.plan.heal.at_ns.as_nanos()) => {
                case.plan.heal.at_ns = Time::from_nanos(*nanos);
            }
            Edit::DropKind(kind) => drop_kind(case, *kind),
            Edit::DropClient { id, kind, least }
                if case.workload.clients.iter().filter(|client| kind.contains(&client.id.number())).count()
                    > *least =>
            {
                case.workload.clients.retain(|client| client.id != *id);
                drop_process(&mut case.plan.items, *id);
            }
            Edit::DropNodes { ids, least } if case.nodes.len() >= least + ids.len() => {
                case.nodes.retain(|node| !ids.contains(node));
                ids.iter().for_each(|id| drop_process(&mut case.plan.items, *id));
                // The core was chosen among the old nodes. A smaller cluster needs a smaller majority.
                case.plan.heal.core = None;
            }
            Edit::Cut(_) | Edit::Alone { .. } | Edit::DropClient { .. } | Edit::DropNodes { .. } => {}
            Edit::DropOperation(client, ordinal) => {
                let loads = &mut case.workload.clients;
                loads.iter_mut().filter(|load| load.id == *client).for_each(|load| omit(load, *ordinal));
            }
            Edit::DropUnstarted => case.workload.clients.iter_mut().for_each(|load| drop_unstarted(load, best)),
            Edit::KeepFirst(count) => case.workload.clients.iter_mut().for_each(|load| keep_first(load, *count)),
            Edit::Start { client, ordinal, nanos } => {
                let loads = case.workload.clients.iter_mut().filter(|load| load.id == *client);
                loads.for_each(|load| set_start(load, *ordinal, *nanos));
            }
            Edit::StateFates => state_fates(case, best),
            Edit::Time { item, after_ns } => {
                let struck = best.struck(*item);
                let items = case.plan.items.iter_mut().filter(|known| known.id == *item);
                items.for_each(|item| replace_trigger(item, struck, *after_ns));
            }
            Edit::TimeForCount { item, after_ns } => {
                let counts =
                    |known: &Item| known.id == *item && matches!(known.when.trigger, Some(Trigger { nth: 2.., .. }));
                if case.plan.items.iter().any(counts) {
                    Edit::Time { item: *item, after_ns: *after_ns }.apply(case, best);
                }
            }
            Edit::FirstFact(id) => {
                let struck = best.struck(*id);
                let items = case.plan.items.iter_mut().filter(|item| item.id == *id);
                items.for_each(|item| count_from_strike(item, struck));
            }
            Edit::Number { item, what, value } => {
                let items = case.plan.items.iter_mut().filter(|known| known.id == *item);
                items.for_each(|item| what.set(item, *value));
            }
            Edit::Network(what, value) => simplify(what.of(&mut case.network), *value),
            Edit::Knob(name, value) => {
                case.knobs.get_mut(name).into_iter().for_each(|knob| simplify(knob, *value));
            }
            Edit::DropChoice(name) => case.knobs.get_mut(name).into_iter().for_each(|knob| *knob = 0),
            Edit::NoStarvation => case.settings.forbid_starvation(),
            Edit::DropSwitches(buckets) => drop_switches(case, *buckets, best),
            Edit::ThinSwitches(power) if best.switches() > 2 => {
                let halves = (0..*power).fold(0, |halves, byte| halves | 0x0f << (8 * byte));
                case.settings.dropped_switches = SwitchBuckets(halves);
            }
            Edit::ThinSwitches(_) => {}
            Edit::BeginLater => begin_later(case, best),
            Edit::Heal(nanos) => {
                let mut at_ns = case.plan.heal.at_ns.as_nanos();
                simplify(&mut at_ns, *nanos);
                case.plan.heal.at_ns = Time::from_nanos(at_ns);
            }
            Edit::Latency(nanos) => set_latency(&mut case.network, *nanos),
            Edit::StateLatencies => state_latencies(case, best),
            Edit::Unsalt => case.salts.clear(),
            Edit::All(edits) => edits.iter().for_each(|edit| edit.apply(case, best)),
        }
    }
}

/// Returns the number of switches between threads.
pub(super) fn switches(outcome: &Outcome) -> u64 {
    outcome.reached.get(SWITCHES).copied().unwrap_or(0)
}

/// Returns the case with other salts for latencies, disks and the draws of processes.
pub(super) fn salted(mut case: Case, times: u32) -> Case {
    if times == 0 {
        return case;
    }
    for domain in [Domain::Latency, Domain::Disk, Domain::Unsynced, Domain::Draw] {
        let salt = case.salts.entry(domain).or_insert(Hex(0));
        salt.0 = salt.0.wrapping_add(u64::from(times));
    }
    case
}

fn strike_from(item: &mut Item, at: Time) {
    item.when.time = at;
    if let Some(Trigger { cue, nth, .. }) = &mut item.when.trigger {
        *nth = 1;
        // Without another item there is no recovery, and the failure may need only its sync.
        if *cue == Cue::Moment(Moment::Recovery) {
            *cue = Cue::Moment(Moment::Sync);
        }
    }
}

/// Moves all items towards the origin. After a warm-up, the heal and the operations are planned around them, and move too.
fn advance(case: &mut Case, by_ns: u64) {
    let advanced = |time: Time| Time::from_nanos(time.as_nanos().saturating_sub(by_ns));
    for item in &mut case.plan.items {
        item.when.time = advanced(item.when.time);
    }
    if case.warm_up().is_none() {
        return;
    }
    case.plan.heal.at_ns = advanced(case.plan.heal.at_ns);
    for load in &mut case.workload.clients {
        for (ordinal, start) in mem::take(&mut load.starts_ns) {
            match start.as_nanos() < by_ns {
                true => omit(load, ordinal),
                false => _ = load.starts_ns.insert(ordinal, advanced(start)),
            }
        }
    }
}

/// A server may need as long to settle as it needs to notice a fault. So the excerpt keeps that much time before it, and half of it after.
fn excerpt(case: &mut Case, kept: &[u32], best: &Best) {
    let periods = || best.outages().filter(|(id, _)| kept.contains(id)).map(|(_, period)| period);
    let (start, end) = (periods().map(|it| it.start).min(), periods().map(|it| it.end).max());
    // An earlier excerpt may have removed some of these items.
    if let (Some(start), Some(end)) = (start, end)
        && periods().count() == kept.len()
        && kept.len() < case.plan.items.len()
    {
        case.plan.items.retain(|item| kept.contains(&item.id));
        case.plan.heal.at_ns = case.plan.heal.at_ns.min(end + (end - start) / 2);
        advance(case, start.as_nanos().saturating_sub(end.as_nanos() - start.as_nanos()));
    }
}

fn apply_splice(case: &mut Case, splice: Splice, best: &Best) {
    let Some(cut) = best.outcome.as_ref().and_then(|outcome| splice.draw(case, outcome)) else { return };
    Edit::DropIdle.apply(case, best);
    case.plan.items.iter_mut().for_each(|item| count_from_strike(item, best.struck(item.id)));
    for load in &mut case.workload.clients {
        for ordinal in 0..load.operations {
            if best.start(load.id, ordinal).is_some_and(|start| cut.contains(start)) {
                omit(load, ordinal);
            }
        }
        best.keep_starts(load);
    }
    Edit::DropNodes { ids: cut.nodes.clone(), least: 1 }.apply(case, best);
    cut.apply(case);
}

fn begin_later(case: &mut Case, best: &Best) {
    let Some(behind) = case.knobs.get_mut(VERSIONS_BEHIND).filter(|behind| **behind > 0) else { return };
    *behind -= 1;
    let is_step = |item: &Item| matches!(item.action, Action::ChangeVersion(_));
    let mut steps: Vec<&Item> = best.case.plan.items.iter().filter(|item| is_step(item)).collect();
    steps.sort_by_key(|item| best.struck(item.id));
    let (mut upgrades, mut kept) = (BTreeMap::<&Target, i32>::new(), Vec::new());
    for item in steps.into_iter().filter(|item| best.struck(item.id).is_some()) {
        let (count, is_upgrade) =
            (upgrades.entry(&item.target).or_default(), item.action == Action::ChangeVersion(VersionStep::Upgrade));
        let before = mem::replace(count, *count + if is_upgrade { 1 } else { -1 });
        kept.extend((before.min(*count) > 0).then_some(item.id));
    }
    case.plan.items.retain(|item| !is_step(item) || kept.contains(&item.id));
}

fn drop_switches(case: &mut Case, buckets: u64, best: &Best) {
    let dropped = case.settings.dropped_switches.0 | buckets;
    // A full byte removes all switches, and so does the removal of the last one. The first edit of the pass tries that.
    let leaves_some = !dropped.to_le_bytes().contains(&u8::MAX) && best.switches() > 1;
    if leaves_some || (buckets == SwitchBuckets::ALL.0 && best.switches() > 0) {
        case.settings.dropped_switches = SwitchBuckets(dropped);
    }
}

fn drop_kind(case: &mut Case, kind: FaultKind) {
    case.plan.items.retain(|item| item.kind() != Some(kind));
    let network = &mut case.network;
    match kind {
        FaultKind::Loss => network.loss_ppm = 0,
        FaultKind::Delay => network.delay_ppm = 0,
        FaultKind::Duplication => network.duplication_ppm = 0,
        FaultKind::Reordering => network.reordering_ppm = 0,
        FaultKind::Corruption => network.corruption_ppm = 0,
        FaultKind::Bandwidth => (network.bandwidth_bytes_per_s, network.queue_max_bytes) = (0, 0),
        FaultKind::QueueOverflow => network.queue_max_bytes = 0,
        FaultKind::TornWrite => case.disks.torn_ppm = 0,
        FaultKind::DiskDelay => case.disks.delay_ppm = 0,
        FaultKind::UnsyncedLoss => {
            case.knobs.get_mut(UNSYNCED_KEPT_PPM).into_iter().for_each(|kept| *kept = u64::from(PPM));
        }
        _ => {}
    }
}

/// Removes a process from the plan. Drops items that concern only this process, and keeps the others without it.
pub(super) fn drop_process(items: &mut Vec<Item>, id: NodeId) {
    let without = |ids: &mut Vec<NodeId>| {
        ids.retain(|known| *known != id);
        !ids.is_empty()
    };
    items.retain_mut(|item| {
        let waits_for_it = item.when.trigger.as_ref().is_some_and(|trigger| trigger.node == Some(id));
        !waits_for_it
            && match &mut item.target {
                Target::Node(node) => *node != id,
                Target::Nodes(ids) | Target::AllBut(ids) => without(ids),
                Target::Between { one, other } => without(one) && without(other),
                Target::Link { from, to } | Target::Message { from, to, .. } => *from != id && *to != id,
                _ => true,
            }
    });
}

/// Omits one operation. Operations at the end are cut off instead of listed.
fn omit(load: &mut ClientLoad, ordinal: u32) {
    if ordinal < load.operations
        && let Err(place) = load.omitted.binary_search(&ordinal)
    {
        load.omitted.insert(place, ordinal);
    }
    while load.operations > 0 && load.omitted.last() == Some(&(load.operations - 1)) {
        load.omitted.pop();
        load.operations -= 1;
    }
    load.starts_ns.remove(&ordinal);
}

/// Removes the operations behind the last one that started.
fn drop_unstarted(load: &mut ClientLoad, best: &Best) {
    // The client of a scenario file takes all operations at its boot, and then waits for their times.
    let end = best
        .failed_at()
        .filter(|_| best.case.warm_up().is_some())
        .map_or(Time::MAX, |end| end.min(best.case.plan.heal.at_ns));
    let was_due = |ordinal: &u32| load.starts_ns.get(ordinal).is_none_or(|start| *start <= end);
    let started =
        (0..load.operations).rev().find(|ordinal| best.start(load.id, *ordinal).is_some() && was_due(ordinal));
    cut_off(load, started.map_or(0, |last| last + 1));
}

fn keep_first(load: &mut ClientLoad, count: u32) {
    let mut there = (0..load.operations).filter(|ordinal| load.omitted.binary_search(ordinal).is_err());
    if let Some(end) = there.nth(count as usize) {
        cut_off(load, end);
    }
}

/// Removes the operations from this ordinal on.
fn cut_off(load: &mut ClientLoad, end: u32) {
    load.operations = end;
    load.omitted.retain(|ordinal| *ordinal < load.operations);
    load.starts_ns.retain(|ordinal, _| *ordinal < load.operations);
}

fn set_start(load: &mut ClientLoad, ordinal: u32, nanos: u64) {
    if nanos == 0 {
        load.starts_ns.remove(&ordinal);
    } else if let Some(start) = load.starts_ns.get_mut(&ordinal).filter(|start| is_step(nanos, start.as_nanos())) {
        *start = Time::from_nanos(nanos);
    }
}

fn state_fates(case: &mut Case, best: &Best) {
    add_fates(case, best.fates().flat_map(|fates| &fates.met));
    // The bandwidth stays. Waiting times in a queue follow from the other messages, so only dropped messages become
    // items.
    let Network { latency_min_ns, latency_max_ns, bandwidth_bytes_per_s, .. } = case.network;
    case.network = Network { bandwidth_bytes_per_s, ..Network::calm(latency_min_ns..=latency_max_ns) };
}

fn state_latencies(case: &mut Case, best: &Best) {
    let usual_ns = case.network.latency_max_ns;
    // Planned fates have no effect after the heal. So the heal must come after the violation, which may happen long
    // after it if no fault is needed.
    let showed = best.failed_at().unwrap_or(Time::ZERO);
    case.plan.heal.at_ns = case.plan.heal.at_ns.max(Time::from_nanos(rounded_up(showed.as_nanos(), 1)));
    let is_usual = |fate: Fate| fate == Fate::Deliver { latency_ns: usual_ns };
    add_fates(case, best.fates().flat_map(|fates| &fates.carried).filter(|(_, fate)| !is_usual(*fate)));
    set_latency(&mut case.network, usual_ns);
}

/// Adds the fates of these messages to the plan.
fn add_fates<'a>(case: &mut Case, fates: impl Iterator<Item = &'a (Target, Fate)>) {
    let next = case.plan.items.iter().map(|item| item.id).max().unwrap_or(0).saturating_add(1);
    // The fate of a message is decided when it is sent, so its time has no meaning.
    let item = |(id, (target, fate)): (u32, &(Target, Fate))| {
        Item::at(Time::ZERO, Fault::Message(*fate), target.clone()).with_id(id)
    };
    case.plan.items.extend((next..).zip(fates).map(item));
}

fn set_latency(network: &mut Network, nanos: u64) {
    (network.latency_min_ns, network.latency_max_ns) = (nanos, nanos);
}

fn replace_trigger(item: &mut Item, struck: Option<(Time, Option<NodeId>)>, after_ns: u64) {
    let (Some(_), Some((at, subject))) = (&item.when.trigger, struck) else { return };
    match (&item.target, subject) {
        (Target::Subject, None) => return,
        (Target::Subject, Some(subject)) => item.target = Target::Node(subject),
        _ => {}
    }
    item.when = When::at(at.plus_nanos(after_ns));
}

/// Counts facts from the one that triggered the item. Omitted operations then cannot change the count.
fn count_from_strike(item: &mut Item, struck: Option<(Time, Option<NodeId>)>) {
    let (Some(Trigger { nth, point, .. }), Some((at, _))) = (&mut item.when.trigger, struck) else { return };
    if *nth > 1 {
        let waited_ns = if let Point::AfterNs(nanos) = point { *nanos } else { 0 };
        (item.when.time, *nth) = (Time::from_nanos(at.as_nanos().saturating_sub(waited_ns)), 1);
    }
}

impl ItemNumber {
    /// All numbers of an item.
    pub(super) const ALL: [ItemNumber; 7] = [
        ItemNumber::From,
        ItemNumber::Nth,
        ItemNumber::Effects,
        ItemNumber::After,
        ItemNumber::At,
        ItemNumber::Lasts,
        ItemNumber::Size,
    ];

    /// Returns the number, if the item has it.
    pub(super) fn get(self, item: &Item) -> Option<u64> {
        let is_message = matches!(item.action, Action::Inject(Fault::Message(_)));
        match (self, &item.when.trigger) {
            (ItemNumber::At, None) if !is_message => Some(item.when.time.as_nanos()),
            (ItemNumber::From, Some(_)) => Some(item.when.time.as_nanos()),
            (ItemNumber::Nth, Some(Trigger { nth, .. })) => Some(u64::from(*nth)),
            (ItemNumber::Effects, Some(Trigger { point: Point::Effects(count), .. })) => Some(u64::from(*count)),
            (ItemNumber::After, Some(Trigger { point: Point::AfterNs(nanos), .. })) => Some(*nanos),
            (ItemNumber::Lasts, _) => item.lasts_ns,
            (ItemNumber::Size, _) => item.fault()?.size(),
            _ => None,
        }
    }

    /// Sets the number if the new value is simpler.
    fn set(self, item: &mut Item, value: u64) {
        if !self.get(item).is_some_and(|current| is_step(value, current)) {
            return;
        }
        match (self, &mut item.when.trigger) {
            (ItemNumber::At | ItemNumber::From, _) => item.when.time = Time::from_nanos(value),
            (ItemNumber::Nth, Some(Trigger { nth, .. })) => *nth = u32::try_from(value).unwrap_or(*nth).max(1),
            (ItemNumber::Effects, Some(Trigger { point, .. })) => {
                *point = u32::try_from(value).map_or(*point, Point::Effects);
            }
            (ItemNumber::After, Some(Trigger { point, .. })) => *point = Point::AfterNs(value),
            // A duration of 0 is hard to read, and no simpler.
            (ItemNumber::Lasts, _) => item.lasts_ns = Some(value).filter(|nanos| *nanos > 0).or(item.lasts_ns),
            (ItemNumber::Size, _) if let Action::Inject(fault) = item.action => {
                item.action = Action::Inject(fault.resized(value))
            }
            _ => {}
        }
    }
}

impl NetworkNumber {
    /// All numbers of the network.
    pub(super) const ALL: [NetworkNumber; 2] = [NetworkNumber::Bandwidth, NetworkNumber::QueueMax];

    /// Returns the number. 0 means no limit.
    pub(super) fn get(self, network: &Network) -> u64 {
        match self {
            NetworkNumber::Bandwidth => network.bandwidth_bytes_per_s,
            NetworkNumber::QueueMax => network.queue_max_bytes,
        }
    }

    fn of(self, network: &mut Network) -> &mut u64 {
        match self {
            NetworkNumber::Bandwidth => &mut network.bandwidth_bytes_per_s,
            NetworkNumber::QueueMax => &mut network.queue_max_bytes,
        }
    }
}

fn simplify(current: &mut u64, value: u64) {
    if is_step(value, *current) {
        *current = value;
    }
}
