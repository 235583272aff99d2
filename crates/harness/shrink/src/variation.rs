//! Random variations of a failing case with many faults.
//!
//! In a deep failure, the removal of any one fault changes all that follows, so the failure disappears. But among thousands of similar
//! cases some fail again, and some of those with fewer faults or sooner. Each gain makes the next runs cheaper.
//!
//! A correct system need not survive more than a seed can do. So a variation adds no kind of fault, and never lengthens an item.

use std::cmp::Reverse;
use std::mem;
use std::sync::Arc;

use sim::explaining::{PPM, Stream};
use sim::knobs::is_shrunk;
use sim::{Case, Domain, Expansion, FaultKind, Hex, Item, ItemOutcome, Outcome, Plan, Spec, Target, Time};

use super::cause::lacks_progress;
use super::edit::{Best, Edit};
use super::pass::Pass;
use super::size::READABLE_FAULTS;
use super::splice::{Splice, rename};

/// The events and the runs after which a search draws no more variations.
pub(super) const EVENTS_MAX: u64 = 5_000_000;
const COUNT_MAX: u64 = 25_000;

/// The maximum number of items in a new plan, and the largest factor by which its run is shortened.
const ITEMS_MAX: u64 = 16;
const SPEEDUP_MAX: u64 = 16;

/// The smallest cluster in which a majority can go on without a node.
const CLUSTER_MIN: usize = 3;

/// The position of a search among its variations.
#[derive(Clone)]
pub(super) struct Variations {
    /// The kinds of fault in the original case. The user may have excluded any other one.
    kinds: Arc<[FaultKind]>,
    /// The number of earlier variations.
    count: u64,
}

impl Variations {
    pub(super) fn of(original: &Case) -> Variations {
        Variations { kinds: original.fault_kinds().into(), count: 0 }
    }

    /// Returns the current variation of the best case, unless that has few faults or there were enough attempts.
    pub(super) fn current(&self, best: &Best, spec: &Spec) -> Option<Case> {
        let outcome = best.outcome.as_ref().filter(|outcome| is_tangled(outcome) && self.count < COUNT_MAX)?;
        let counted = best.case.plan.items.iter().map(|item| Edit::FirstFact(item.id));
        let case = best.edited(Vec::from_iter([Edit::DropIdle].into_iter().chain(counted)).iter());
        let end_ns = outcome.time.min(case.plan.heal.at_ns).as_nanos().max(1);
        let stream = Stream::new(Hex(self.count), "shrink", "variation");
        let mut draft = Draft { case, best, spec, end_ns, stream };
        match draft.stream.below(4) {
            0 => draft.resample(&self.kinds),
            1 => draft.replan(),
            _ => draft.mutate(),
        }
        Some(draft.case)
    }

    pub(super) fn advance(&mut self) {
        self.count += 1;
    }
}

/// Whether a run has more strikes than a reader can follow.
pub(super) fn is_tangled(outcome: &Outcome) -> bool {
    strikes(outcome) > READABLE_FAULTS.into()
}

/// Returns the number that a variation must lower. Strikes count most, and events decide the price of further runs.
pub(super) fn cost(outcome: &Outcome) -> u64 {
    // Without the constants, a ratio between tiny numbers would outweigh the other factor.
    (strikes(outcome) + 2).pow(2).saturating_mul(outcome.events + 200)
}

/// Counts the items that have struck, and each message that the network has struck by chance.
fn strikes(outcome: &Outcome) -> u64 {
    let items = outcome.items.iter().filter(|item| matches!(item, ItemOutcome::Fired(_))).count();
    (items + outcome.fates.as_ref().map_or(0, |fates| fates.met.len())) as u64
}

/// A variation while it is drawn.
struct Draft<'a> {
    case: Case,
    best: &'a Best,
    spec: &'a Spec,
    /// The time of the failure, or of the heal if that is earlier.
    end_ns: u64,
    stream: Stream,
}

impl Draft<'_> {
    /// Takes the cluster, the workload and the faults of another seed. It suits a bug that many seeds find, most of them by a simpler way.
    fn resample(&mut self, kinds: &[FaultKind]) {
        let is_left_out = |kind: &FaultKind| !kinds.contains(kind) || self.stream.chance(PPM / 4);
        let expansion = Expansion { without: FaultKind::ALL.into_iter().filter(is_left_out).collect() };
        let Case { knobs, nodes, network, disks, workload, plan, .. } =
            self.spec.expand(Hex(self.stream.word()), &expansion);
        let case = &mut self.case;
        // Knobs that are not shrunk belong to the model, such as the writeback of ext4.
        case.knobs.extend(knobs.into_iter().filter(|(name, _)| is_shrunk(name)));
        (case.nodes, case.workload) = (nodes, workload);
        (case.network, case.disks, case.plan) = (network, disks, plan);
        self.salt(&Domain::ALL);
    }

    /// Draws a short run of a small cluster from the items of the case. The items that were in force last are the most likely.
    fn replan(&mut self) {
        let Draft { case, best, spec, end_ns, stream } = self;
        let mut items = mem::take(&mut case.plan.items);
        // `arrange` has chosen the targets of its items.
        items.retain(|item| spec.arrange.is_none() || item.id < Plan::ARRANGED_IDS);
        let start_ns = |item: &Item| best.struck(item.id).map_or(0, |(time, _)| time.as_nanos());
        items.sort_by_key(|item| Reverse(start_ns(item).saturating_add(item.lasts_ns.unwrap_or(0)).min(*end_ns)));

        let mut names = case.nodes.clone();
        let least = usize::from(*spec.nodes.start()).max(CLUSTER_MIN).min(names.len()) as u64;
        let most = if stream.chance(PPM / 2) { least } else { names.len() as u64 };
        case.nodes.truncate(stream.between(&(least..=most)) as usize);
        let length_ns = stream.octaves(&(end_ns.div_ceil(SPEEDUP_MAX)..=*end_ns));
        heal_soon_after(case, length_ns);
        case.plan.heal.core = None;

        let count = if items.is_empty() { 0 } else { stream.octaves(&(1..=ITEMS_MAX)) };
        for id in 1..=count as u32 {
            let mut item = items[stream.octaves(&(1..=items.len() as u64)) as usize - 1].clone().with_id(id);
            item.when.time = Time::from_nanos(stream.below(length_ns));
            if stream.chance(PPM / 2) {
                item.lasts_ns =
                    item.lasts_ns.map(|ns| ns.min(stream.octaves(&(length_ns.div_ceil(SPEEDUP_MAX)..=length_ns))));
            }
            stream.choose(&mut names, case.nodes.len());
            let name = |old| names.iter().position(|it| *it == old).map_or(old, |at| case.nodes[at % case.nodes.len()]);
            rename(&mut item, name);
            case.plan.items.extend(has_two_sides(&item.target).then_some(item));
        }
        let kept_ppm = if stream.below(3) == 0 { 0 } else { PPM / 2 };
        for kind in case.network.kinds().chain([FaultKind::DiskDelay]).filter(|_| !stream.chance(kept_ppm)) {
            Edit::DropKind(kind).apply(case, best);
        }
        self.salt(&Domain::ALL);
        if self.stream.chance(PPM / 2) {
            (0..4).for_each(|_| self.redraw_knob());
        }
    }

    /// Makes up to three small changes.
    fn mutate(&mut self) {
        if self.best.fails_before_heal() == Some(true) {
            heal_soon_after(&mut self.case, self.end_ns);
        }
        for _ in 0..self.stream.between(&(1..=3)) {
            match self.stream.below(24) {
                0..6 => self.drop_items(),
                6..10 => Edit::Splice(Splice::new(self.stream.word(), self.spec)).apply(&mut self.case, self.best),
                10..14 => self.move_item(),
                14..16 => self.apply_one(Pass::Kinds),
                16 => self.apply_one(Pass::Nodes),
                17 => self.apply_one(Pass::Clients),
                18 => self.salt(&[Domain::Draw]),
                19 => self.salt(&[Domain::Draw, Domain::Latency]),
                20..22 => self.redraw_knob(),
                _ => self.calm_network(),
            }
        }
    }

    fn apply_one(&mut self, pass: Pass) {
        if let Some(edit) = one_of(&mut pass.edits(self.best, self.spec), &mut self.stream) {
            edit.apply(&mut self.case, self.best);
        }
    }

    fn drop_items(&mut self) {
        let (items, stream) = (&mut self.case.plan.items, &mut self.stream);
        let len = items.len() as u64;
        for _ in 0..stream.octaves(&(len.min(1)..=len)) {
            items.remove(stream.below(items.len() as u64) as usize);
        }
    }

    fn move_item(&mut self) {
        let Draft { case, end_ns, stream, .. } = self;
        let Some(item) = one_of(&mut case.plan.items, stream) else { return };
        let (at_ns, by_ns) = (item.when.time.as_nanos(), stream.octaves(&(*end_ns / 1_024..=*end_ns / 2)));
        match stream.below(4) {
            0 => item.when.time = Time::from_nanos(at_ns.saturating_sub(by_ns)),
            1 => item.when.time = item.when.time.plus_nanos(by_ns),
            _ => item.lasts_ns = item.lasts_ns.map(|ns| stream.between(&(ns.div_ceil(8)..=ns))),
        }
    }

    fn salt(&mut self, domains: &[Domain]) {
        self.case.salts.extend(domains.iter().map(|domain| (*domain, Hex(self.stream.word()))));
    }

    /// Draws one knob again, unless the failure is one of liveness: extreme knobs can stall a correct system.
    fn redraw_knob(&mut self) {
        if self.best.outcome.as_ref().is_some_and(lacks_progress) {
            return;
        }
        let mut knobs = Vec::from_iter(self.spec.knobs.iter().filter(|knob| is_shrunk(&knob.name)));
        if let Some(knob) = one_of(&mut knobs, &mut self.stream)
            && let Some(value) = self.case.knobs.get_mut(&knob.name)
        {
            *value = if self.stream.chance(PPM / 2) { *knob.values.start() } else { self.stream.octaves(&knob.values) };
        }
    }

    fn calm_network(&mut self) {
        let it = &mut self.case.network;
        for ppm in [
            &mut it.loss_ppm,
            &mut it.delay_ppm,
            &mut it.duplication_ppm,
            &mut it.reordering_ppm,
            &mut it.corruption_ppm,
        ] {
            *ppm = *ppm / 8 * self.stream.between(&(4..=8)) as u32;
        }
    }
}

fn heal_soon_after(case: &mut Case, end_ns: u64) {
    let heal = &mut case.plan.heal;
    heal.at_ns = heal.at_ns.min(Time::from_nanos(end_ns + end_ns.div_ceil(4)));
}

/// Whether the sides of a target differ. Two nodes of a larger cluster can have become one.
fn has_two_sides(target: &Target) -> bool {
    match target {
        Target::Link { from, to } | Target::Message { from, to, .. } => from != to,
        Target::Between { one, other } => one.iter().all(|node| !other.contains(node)),
        _ => true,
    }
}

fn one_of<'a, T>(all: &'a mut [T], stream: &mut Stream) -> Option<&'a mut T> {
    all.get_mut(stream.below(all.len().max(1) as u64) as usize)
}
