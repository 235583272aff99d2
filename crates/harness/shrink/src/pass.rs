//! The passes of the shrinker: their edits, and the order of these edits.

use std::cmp::Reverse;

use super::edit::{Best, Edit, ItemNumber, NetworkNumber};
use super::number::{rounded_up, simpler};
use super::size::READABLE_FAULTS;
use super::splice::Splice;
use super::sweep::Sweep;
use sim::explaining::{Knobs, PPM};
use sim::knobs::{INSTRUMENTED, UNSYNCED_KEPT_PPM, is_shrunk};
use sim::{
    Action, Case, ClientLoad, Cue, Fate, Fault, FaultKind, Item, Moment, Network, NodeId, Point, Spec, SwitchBuckets,
    ThreadSchedule, Time, Trigger, When,
};

/// One way of making a case smaller.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Pass {
    /// Removes items that did not strike, and everything after the violation.
    Idle,
    /// Removes all random faults of the network and of syncs.
    Calm,
    /// Turns choices of the operating system off.
    Choices,
    /// Removes the oldest version.
    Versions,
    /// Removes all switches between threads.
    NoSwitches,
    /// Searches other schedules with few switches. In a tangle of them, each one can be needed to bring the next one to its place.
    OtherSwitches,
    /// Removes more and more of them. This comes late: with few switches left, a smaller cluster hardly ever fails.
    Switches,
    /// Lets a case run in an ordinary build. This comes last: without probes, a thread that spins costs 10 s.
    Probes,
    /// Keeps only one long fault, and cuts away the time before and after.
    Excerpt,
    /// Cuts random periods out of a long run. This comes early: all later runs get cheaper, and with many faults left, more of them fail.
    Splices,
    /// Keeps only the items of one kind.
    OneKind,
    /// Keeps only the items that struck last.
    Latest,
    /// Keeps only one of the items that struck last, and lets it strike at other moments. Without the others, a program gets
    /// further in the same time, so the item would meet it in another state.
    Alone,
    /// Moves all items towards the start, and keeps their distances.
    Earlier,
    /// Keeps only the first operations of each client.
    First,
    /// Keeps only the last operations. This comes early: each operation costs events in all later runs.
    Recent,
    /// Removes whole fault kinds.
    Kinds,
    /// Removes nodes. This comes early: with many faults left, a smaller cluster probably still meets the necessary
    /// ones.
    Nodes,
    /// Removes clients.
    Clients,
    /// Shortens the safety phase to a fraction. This comes early for the same reason.
    Sooner,
    /// Removes items.
    Items,
    /// Replaces triggers by times, or else by the first fact from a time. This comes before the operations, because each
    /// of them adds facts that triggers count.
    Triggers,
    /// Removes operations.
    Operations,
    /// Turns the faults of the network into items.
    Fates,
    /// Removes items again, now with those of messages.
    StatedFates,
    /// Simplifies the numbers of items and the end of the safety phase.
    Numbers,
    /// Simplifies knobs.
    Knobs,
    /// Gives all messages the same latency.
    Latency,
    /// Turns latencies into items.
    Latencies,
    /// Removes the latencies without an effect. If too many remain, the search returns to random latencies.
    StatedLatencies,
    /// Removes the salts of earlier edits.
    Salts,
}

/// The maximum number of messages with a latency of their own. A reader could not follow more, so random latencies are
/// better.
pub(super) const STATED_LATENCIES_MAX: usize = 4;

/// The maximum number of operations with a start of their own for which these starts are simplified.
const SIMPLIFIED_STARTS_MAX: usize = 16;

/// The maximum number of items for which a removal is retried under other salts.
const RETRIED_ITEMS_MAX: usize = 16;

/// The number of moments at which one fault is tried alone.
const MOMENTS: u64 = 48;

/// The maximum number of events in the splices of one round, and that of these splices.
const SPLICED_EVENTS: u64 = 1_000_000;
const SPLICES_MAX: u64 = 500;

impl Pass {
    /// Returns the edits of this pass.
    pub(super) fn edits(self, best: &Best, spec: &Spec) -> Vec<Edit> {
        let case = &best.case;
        match self {
            // A script keeps its operations, and has many.
            Pass::Operations | Pass::Recent | Pass::Excerpt | Pass::Splices if spec.is_scripted => Vec::new(),
            Pass::Idle => idle(best),
            Pass::Calm => vec![calm(case)],
            Pass::Choices => choices(best),
            Pass::Versions => vec![Edit::BeginLater],
            Pass::NoSwitches => vec![Edit::DropSwitches(SwitchBuckets::ALL.0)],
            Pass::OtherSwitches => [3, 5, 1].map(Edit::ThinSwitches).into(),
            Pass::Switches => switches(),
            Pass::Probes => vec![Edit::DropChoice(INSTRUMENTED.to_owned())],
            Pass::Excerpt => excerpts(best),
            Pass::Splices => splices(best, spec),
            Pass::OneKind => one_kind(best),
            Pass::Latest => latest(best),
            Pass::Alone => alone(best),
            Pass::Earlier => earlier(best),
            Pass::First => first(best),
            Pass::Recent => recent(best),
            Pass::Kinds => kinds(best),
            Pass::Items | Pass::StatedFates => by_strike(best).into_iter().map(Edit::DropItem).collect(),
            Pass::Clients => clients(case, spec),
            Pass::Nodes => nodes(case, spec),
            Pass::Sooner => {
                [8, 4, 2].map(|part| Edit::Cut(rounded_up(case.plan.heal.at_ns.as_nanos() / part, 1))).into()
            }
            Pass::Operations => operations(best),
            Pass::Fates => vec![Edit::StateFates],
            Pass::Triggers => triggers(case),
            Pass::Numbers => numbers(case, spec),
            Pass::Knobs => knobs(case, spec),
            Pass::Latency => latency(&case.network),
            Pass::Latencies => latencies(case),
            Pass::StatedLatencies => stated_latencies(case).map(|item| Edit::DropItem(item.id)).collect(),
            Pass::Salts => vec![Edit::Unsalt],
        }
    }

    /// Returns the order in which to try this many edits.
    pub(super) fn sweep(self, edits: usize) -> Sweep {
        match self {
            Pass::Items | Pass::StatedFates | Pass::Operations | Pass::StatedLatencies => Sweep::in_groups(edits),
            _ => Sweep::one_by_one(edits),
        }
    }

    /// Returns the number of other salts to try if an edit makes the failure disappear. A smaller cluster makes all
    /// decisions anew, and fails in the same way about as often as a fresh seed.
    pub(super) fn retries(self, sweep: &Sweep) -> u32 {
        let is_few = sweep.singles().is_some_and(|left| left <= RETRIED_ITEMS_MAX);
        match self {
            Pass::Nodes => 50,
            Pass::Recent | Pass::Sooner => 20,
            Pass::Kinds | Pass::Choices | Pass::Clients | Pass::Latency => 10,
            Pass::Items | Pass::StatedFates if is_few => 50,
            Pass::StatedLatencies if is_few => 5,
            Pass::OtherSwitches => 150,
            Pass::Switches => 2,
            // Without the earlier faults, another node may lead. Other salts can give the struck node its role back.
            Pass::Excerpt => 2,
            // The retry lets the operations behind the omitted ones start earlier.
            Pass::Operations => 1,
            _ => 0,
        }
    }
}

/// Returns the items that only set the latency of a message.
pub(super) fn stated_latencies(case: &Case) -> impl Iterator<Item = &Item> {
    let is_latency = |item: &&Item| matches!(item.action, Action::Inject(Fault::Message(Fate::Deliver { .. })));
    case.plan.items.iter().filter(is_latency)
}

/// Cuts off the end: all at once, or else part by part. The heal follows the violation, or the last strike if the violation came
/// after the heal.
fn idle(best: &Best) -> Vec<Edit> {
    let has_warm_up = best.case.warm_up().is_some();
    let end = match best.fails_before_heal() {
        Some(true) => best.failed_at(),
        // A server needs the whole fault to notice it.
        _ if has_warm_up => best.outages().map(|(_, period)| period.end).max(),
        _ => best.strikes().max(),
    };
    // With one digit, 110 s would become 200 s.
    let heal = end.map(|end| Edit::Cut(rounded_up(end.as_nanos(), if has_warm_up { 2 } else { 1 })));
    let parts: Vec<Edit> = [Edit::DropIdle, Edit::DropUnstarted].into_iter().chain(heal).collect();
    [vec![Edit::All(parts.clone())], parts].concat()
}

/// Returns the ids of the items in the order of their strikes. So a group covers a period.
fn by_strike(best: &Best) -> Vec<u32> {
    let mut items: Vec<_> = best.case.plan.items.iter().map(|item| (best.struck(item.id), item.id)).collect();
    items.sort_unstable();
    items.into_iter().map(|(_, id)| id).collect()
}

fn calm(case: &Case) -> Edit {
    Edit::All(case.network.kinds().chain([FaultKind::DiskDelay]).map(Edit::DropKind).collect())
}

/// Turns the choices off: all at once, then one by one. Starvation becomes the random walk that it contains.
fn choices(best: &Best) -> Vec<Edit> {
    let names = best.case.choices().map(|(name, _)| name).filter(|name| *name != INSTRUMENTED);
    let each: Vec<Edit> = names.map(|name| Edit::DropChoice(name.to_owned())).collect();
    let all = (each.len() > 1).then(|| Edit::All(each.clone()));
    let starves = best.case.settings.thread_schedule == Some(ThreadSchedule::Starvation);
    all.into_iter().chain(each).chain(starves.then_some(Edit::NoStarvation)).collect()
}

/// Removes all switches, and then for each part of the hash its halves and its single buckets.
fn switches() -> Vec<Edit> {
    let of_byte =
        |shift| [0x0f, 0xf0].into_iter().chain((0..8).map(|bit| 1 << bit)).map(move |bits: u64| bits << shift);
    let buckets = (0..SwitchBuckets::ALL.0.count_ones()).step_by(8).flat_map(of_byte);
    [SwitchBuckets::ALL.0].into_iter().chain(buckets).map(Edit::DropSwitches).collect()
}

/// Returns an excerpt for each moment at which outages begin, the latest first. A failure before the heal mostly has a recent cause.
fn excerpts(best: &Best) -> Vec<Edit> {
    let mut outages: Vec<_> = best.outages().collect();
    outages.sort_unstable_by_key(|(id, period)| (period.start, *id));
    let rounds = outages.chunk_by(|(_, one), (_, other)| one.start == other.start).rev();
    let rounds = rounds.take(if best.fails_before_heal() == Some(true) { 2 } else { usize::MAX });
    rounds.map(|round| Edit::Excerpt(round.iter().map(|(id, _)| *id).collect())).collect()
}

/// Returns as many splices as [`SPLICED_EVENTS`] pay for.
fn splices(best: &Best, spec: &Spec) -> Vec<Edit> {
    let count = best.outcome.as_ref().map_or(0, |outcome| SPLICED_EVENTS / outcome.events.max(1));
    (0..count.min(SPLICES_MAX)).map(|number| Edit::Splice(Splice::new(number, spec))).collect()
}

/// Keeps only one kind of items, if there are many: the fewest first.
fn one_kind(best: &Best) -> Vec<Edit> {
    let items = &best.case.plan.items;
    let others = |kind| -> Vec<Edit> {
        items.iter().filter(|item| item.kind() != Some(kind)).map(|item| Edit::DropItem(item.id)).collect()
    };
    let mut all: Vec<Vec<Edit>> = FaultKind::ALL.map(others).into();
    all.retain(|others| (1..items.len()).contains(&others.len()) && items.len() > READABLE_FAULTS as usize);
    all.sort_by_key(|others| Reverse(others.len()));
    all.into_iter().map(|others| with_rest_earlier(best, Edit::All(others))).collect()
}

/// Lets the remaining items strike earlier. Without the others, the clients may have finished at the old time.
fn with_rest_earlier(best: &Best, removal: Edit) -> Edit {
    let last_ns = best.strikes().max().map_or(0, Time::as_nanos);
    Edit::All(vec![removal, Edit::Earlier(rounded_up(last_ns / 8, 1))])
}

/// Keeps only the last items: the fewest first.
fn latest(best: &Best) -> Vec<Edit> {
    let all: Vec<Edit> = by_strike(best).into_iter().map(Edit::DropItem).collect();
    let in_place = all_but_last(&all, &[0, 1, 2, 4]);
    let moved = in_place.iter().map(|edit| with_rest_earlier(best, edit.clone()));
    moved.chain(in_place.iter().cloned()).collect()
}

/// Returns edits that make all of these changes, except for the last few.
fn all_but_last(all: &[Edit], kept: &[usize]) -> Vec<Edit> {
    let kept = kept.iter().filter(|kept| **kept < all.len());
    kept.map(|kept| Edit::All(all[..all.len() - kept].into())).collect()
}

/// Tries each of the last two items alone, if the plan is still hard to read.
fn alone(best: &Best) -> Vec<Edit> {
    let (items, last) = (by_strike(best), best.strikes().max().unwrap_or(Time::ZERO).as_nanos());
    if items.len() <= READABLE_FAULTS as usize || best.case.nodes.len() > 1 {
        return Vec::new();
    }
    let at = |moment| {
        let at = Time::from_nanos(last / MOMENTS * moment);
        items.iter().rev().take(2).map(move |item| Edit::Alone { item: *item, at })
    };
    (1..=MOMENTS).flat_map(at).collect()
}

/// Lets the first item strike after a fraction of its time.
fn earlier(best: &Best) -> Vec<Edit> {
    let first = best.strikes().min().unwrap_or(Time::ZERO).as_nanos();
    [64, 16, 4, 2].map(|part| Edit::Earlier(rounded_up(first / part, 1))).into()
}

/// Keeps only the first operations: the fewest first. A hosted client takes all of them at its boot, so only the number of
/// invocations shows that the others did not start.
fn first(best: &Best) -> Vec<Edit> {
    let invoked = best.outcome.as_ref().and_then(|outcome| outcome.counts.get("invoked"));
    let invoked = invoked.map_or(0, |invoked| u32::try_from(*invoked).unwrap_or(u32::MAX));
    let each = invoked.div_ceil(best.case.workload.clients.len().max(1) as u32);
    let mut kept = vec![0, 2, each / 4, each / 2, each, each.saturating_add(each / 4 + 1), invoked];
    kept.sort_unstable();
    kept.into_iter().map(Edit::KeepFirst).collect()
}

fn kinds(best: &Best) -> Vec<Edit> {
    let possible = best.case.fault_kinds();
    let is_there = |kind: &FaultKind| match kind {
        FaultKind::UnsyncedLoss => best.case.unsynced_kept_ppm() < u64::from(PPM),
        _ => possible.contains(kind),
    };
    FaultKind::ALL.into_iter().filter(is_there).map(Edit::DropKind).collect()
}

/// Removes the last clients first, down to the minimum of each kind.
fn clients(case: &Case, spec: &Spec) -> Vec<Edit> {
    let drop = |id: NodeId| {
        let own = spec.client_numbers().find(|(_, numbers)| numbers.contains(&id.number()));
        let (count, kind) = own.unwrap_or((&spec.clients, 1..=u16::MAX));
        Edit::DropClient { id, kind, least: usize::from(*count.start()) }
    };
    case.workload.clients.iter().rev().map(|client| drop(client.id)).collect()
}

/// Removes the last nodes first, down to the minimum of the scenario: all at once, then in pairs, then one by one.
/// Pairs matter because four nodes need the same majority as five. A failure of clusters of five and of three may be
/// very rare in clusters of four.
fn nodes(case: &Case, spec: &Spec) -> Vec<Edit> {
    let least = usize::from(*spec.nodes.start()).max(1);
    let nodes: Vec<NodeId> = case.nodes.iter().rev().copied().collect();
    let all = nodes.len().saturating_sub(least);
    let groups = nodes[..all].chunks(all.max(1)).chain(nodes.windows(2)).chain(nodes.chunks(1));
    groups.map(|ids| Edit::DropNodes { ids: ids.to_vec(), least }).collect()
}

/// Keeps only the last operations: the fewest first.
fn recent(best: &Best) -> Vec<Edit> {
    all_but_last(&operations(best), &[0, 2, 8, 32, 128, 512])
}

/// Removes operations in the order of their starts. So a group covers a period of all clients.
fn operations(best: &Best) -> Vec<Edit> {
    let ids = |load: &ClientLoad| {
        let (client, omitted) = (load.id, load.omitted.clone());
        let there = (0..load.operations).filter(move |ordinal| omitted.binary_search(ordinal).is_err());
        there.map(move |ordinal| (best.start(client, ordinal), ordinal, client)).collect::<Vec<_>>()
    };
    let mut there: Vec<_> = best.case.workload.clients.iter().flat_map(ids).collect();
    there.sort_unstable();
    there.into_iter().map(|(_, ordinal, client)| Edit::DropOperation(client, ordinal)).collect()
}

/// Replaces complicated triggers by times. A trigger on the first fact of its kind explains more than a time. A trigger
/// with a delay, a higher count or a start time explains less.
///
/// A disk request or a line explains more than any time, unless the fault may as well come later. A recovery must not keep an
/// earlier crash in the plan if the first sync does as well.
fn triggers(case: &Case) -> Vec<Edit> {
    /// It is longer than a sync of a fresh seed.
    const LATER_NS: u64 = 20_000_000;
    let edits = |&Item { id: item, when: When { time, ref trigger }, ref action, .. }: &Item| match trigger {
        // An item with a role keeps it, because it stays right when an edit lets another node lead.
        None => Vec::new(),
        // Only its point tells which connection it strikes.
        Some(Trigger { cue: Cue::Point(_), .. }) if action.fault() == Some(Fault::SessionReset) => {
            vec![Edit::FirstFact(item)]
        }
        Some(Trigger { cue: Cue::Moment(_) | Cue::Line(_) | Cue::Point(_), .. }) => vec![
            Edit::Time { item, after_ns: LATER_NS },
            Edit::FirstFact(item),
            Edit::TimeForCount { item, after_ns: 0 },
            Edit::TimeForCount { item, after_ns: 1 },
        ],
        Some(Trigger { nth: 1, point: Point::Effects(_), .. }) if time == Time::ZERO => Vec::new(),
        Some(_) => {
            vec![Edit::Time { item, after_ns: 0 }, Edit::Time { item, after_ns: 1 }, Edit::FirstFact(item)]
        }
    };
    let recoveries = case.plan.items.iter().filter(|item| item.when.cue() == Some(&Cue::Moment(Moment::Recovery)));
    let alone = recoveries.map(|item| Edit::Alone { item: item.id, at: Time::ZERO });
    alone.chain(case.plan.items.iter().flat_map(edits)).collect()
}

fn numbers(case: &Case, spec: &Spec) -> Vec<Edit> {
    let mut edits: Vec<Edit> = simpler(case.plan.heal.at_ns.as_nanos()).into_iter().map(Edit::Heal).collect();
    for what in NetworkNumber::ALL {
        // Removing the limit is an edit of its own.
        let values = simpler(what.get(&case.network)).into_iter().filter(|value| *value > 0);
        edits.extend(values.map(|value| Edit::Network(what, value)));
    }
    edits.extend(starts(case));
    for item in &case.plan.items {
        for what in ItemNumber::ALL {
            let mut values = what.get(item).map(simpler).unwrap_or_default();
            // A rounder drift can be a larger one, which the system need not survive.
            let is_drift = matches!(what, ItemNumber::Size) && item.kind() == Some(FaultKind::ClockRate);
            if let Some(max_ppm) = spec.drift_max_ppm.filter(|_| is_drift) {
                values.retain(|value| *value <= max_ppm.into());
            }
            edits.extend(values.into_iter().map(|value| Edit::Number { item: item.id, what, value }));
        }
    }
    edits
}

/// Simplifies the starts of operations, if they are few.
fn starts(case: &Case) -> Vec<Edit> {
    let starts = |load: &ClientLoad| {
        let client = load.id;
        let all = load.starts_ns.iter().map(|(ordinal, start)| (*ordinal, start.as_nanos()));
        let edits = all.flat_map(move |(ordinal, start)| {
            simpler(start).into_iter().map(move |nanos| Edit::Start { client, ordinal, nanos })
        });
        edits.collect::<Vec<_>>()
    };
    let clients = &case.workload.clients;
    let is_few = clients.iter().map(|load| load.starts_ns.len()).sum::<usize>() <= SIMPLIFIED_STARTS_MAX;
    if is_few { clients.iter().flat_map(starts).collect() } else { Vec::new() }
}

fn knobs(case: &Case, spec: &Spec) -> Vec<Edit> {
    let declared = Knobs::of(spec);
    let edits = |(name, value): (&String, &u64)| {
        let values = simpler(*value).into_iter().filter(|value| declared.allows(name, *value));
        values.map(|value| Edit::Knob(name.clone(), value)).collect::<Vec<_>>()
    };
    // A crash that keeps all unsynced writes is no fault, so this value is the simplest. A change to 0 would be undone
    // by a later pass, for ever.
    let is_fault_free = |(name, value): &(&String, &u64)| *name == UNSYNCED_KEPT_PPM && **value == u64::from(PPM);

    case.knobs.iter().filter(|knob| !is_fault_free(knob) && is_shrunk(knob.0)).flat_map(edits).collect()
}

/// Gives all messages the same latency: a round one above the maximum, the maximum or the minimum. Low latencies come last,
/// because they let clients start many more operations.
fn latency(network: &Network) -> Vec<Edit> {
    let Network { latency_min_ns, latency_max_ns, .. } = *network;
    if latency_min_ns == latency_max_ns {
        return Vec::new();
    }
    [rounded_up(latency_max_ns, 1), latency_max_ns].map(Edit::Latency).into()
}

/// States the latencies, unless a single node meets planned faults. Latencies then only decide where these find the node.
fn latencies(case: &Case) -> Vec<Edit> {
    let may_explain = case.nodes.len() > 1 || case.plan.items.is_empty();
    if may_explain && case.network.latency_min_ns < case.network.latency_max_ns {
        vec![Edit::StateLatencies]
    } else {
        Vec::new()
    }
}
