//! Plan items: their triggers, their strikes and their ends. This includes the heal.

use std::mem;
use std::time::Duration;

use super::aim::{Aims, request_of};
use super::points::Message;
use super::{Due, Phase, Shell, Slot, State, World};
use crate::case::knobs::LASTING_STALLS;
use crate::case::model::{Action, Aim, Item, Plan, Trigger};
use crate::case::operator::Membership;
use crate::case::parts::{Fault, FaultKind, Harm, ItemOutcome, Point};
use crate::engine::by_name::ByName;
use crate::engine::disk::Condition;
use crate::engine::network::LinkEnds;
use crate::engine::process::Effect;
use crate::engine::system::Types;
use crate::event::{Event, PlanEvent};
use crate::judge::check::WarmUp;
use crate::judge::property::BrokenProperty;
use crate::judge::survival::{Permission, Service, Strike};
use crate::vocabulary::{Address, Domain, Fact, Hex, NodeId, Request, Time};

/// The state of one plan item.
#[derive(Clone)]
pub(super) struct ItemState {
    pub(super) outcome: ItemOutcome,
    /// The number of facts counted so far.
    seen: u32,
    /// The process of the trigger fact.
    pub(super) subject: Option<Slot>,
    /// The struck processes, each with its incarnation.
    pub(super) struck: Vec<(Slot, u32)>,
    /// The cut or clogged links.
    pub(super) links: Vec<LinkEnds>,
    pub(super) message: Option<Message>,
    /// Whether it has struck only a child, a thread or a connection, so that there is no outage.
    pub(super) spares_process: bool,
}

impl Default for ItemState {
    fn default() -> ItemState {
        ItemState {
            outcome: ItemOutcome::Never,
            seen: 0,
            subject: None,
            struck: Vec::new(),
            links: Vec::new(),
            message: None,
            spares_process: false,
        }
    }
}

/// The items that wait for facts with one label.
#[derive(Clone)]
pub(super) struct Armed {
    items: Vec<usize>,
    /// The time from which any of them counts facts.
    from: Time,
}

impl Default for Armed {
    fn default() -> Armed {
        Armed { items: Vec::new(), from: Time::MAX }
    }
}

impl Armed {
    pub(super) fn add(&mut self, index: usize, from: Time) {
        self.items.push(index);
        self.from = self.from.min(from);
    }
}

impl<S: Types> World<S> {
    /// Whether a plan item may count one of the facts, lines or disk requests among these effects.
    #[inline]
    pub(super) fn may_trigger(&self, effects: &[Effect<S::Protocol>]) -> bool {
        let is_awaited = |effect: &Effect<S::Protocol>| match effect {
            Effect::Fact(fact) | Effect::WhenDurable { fact, .. } => {
                self.state.armed.get(fact.label()).is_some_and(|armed| armed.from <= self.state.now())
            }
            _ => false,
        };
        effects.iter().any(is_awaited)
            || self.state.cluster.awaits_output
            || self.state.cluster.watches_points
            || (self.state.aims.from <= self.state.now()
                && effects.iter().any(|it| request_of(it).is_some() || it.is_published()))
    }

    /// Returns the items triggered by the facts of a step, each with the number of effects before it. Items with a
    /// delay are scheduled instead.
    #[cold]
    pub(super) fn strikes_in(&mut self, slot: Slot, effects: &[Effect<S::Protocol>]) -> Vec<(u32, usize)> {
        let mut strikes = Vec::new();
        for effect in effects {
            let label = match effect {
                Effect::Fact(fact) => fact.label(),
                // The request is already durable, so this step states the fact too.
                Effect::WhenDurable { request, fact } if self.state.is_durable(slot, *request) => fact.label(),
                _ => continue,
            };
            self.state.set_off_in_step(label, slot, &mut strikes);
        }
        strikes
    }
}

impl State {
    /// Adds the items that a fact of a step triggers to the sorted `strikes`.
    fn set_off_in_step(&mut self, label: &str, slot: Slot, strikes: &mut Vec<(u32, usize)>) {
        for (index, point) in self.set_off(label, slot) {
            match point {
                Point::Effects(count) => {
                    strikes.insert(strikes.partition_point(|earlier| *earlier < (count, index)), (count, index))
                }
                Point::AfterNs(nanos) => self.schedule_after(nanos, Due::Item(index as u32)),
            }
        }
    }

    #[inline]
    fn is_durable(&self, slot: Slot, request: Request) -> bool {
        self.hosts[slot].state.disk.is_durable(request)
    }

    /// Disarms the items triggered by a fact with this label. Returns each with its point.
    fn set_off(&mut self, label: &str, slot: Slot) -> Vec<(usize, Point)> {
        let origin_ns = self.cluster.origin.map_or(0, Time::as_nanos);
        let (id, plan_time) = (self.id(slot), Time::from_nanos(self.now().as_nanos() - origin_ns));
        let mut set_off = Vec::new();
        let Some(armed) = self.armed.get_mut(label) else { return set_off };
        armed.from = Time::MAX;
        armed.items.retain(|index| {
            let (item, state) = (&self.case.plan.items[*index], &mut self.items[*index]);
            let point = due(item, id, plan_time, &mut state.seen);
            if let Some(point) = point {
                state.subject = Some(slot);
                set_off.push((*index, point));
            } else {
                armed.from = armed.from.min(item.when.time.plus_nanos(origin_ns));
            }
            point.is_none()
        });
        set_off
    }

    /// Triggers items by the facts that became true in a crash. They strike after the crash, regardless of their point.
    pub(super) fn set_off_by_crash(&mut self, slot: Slot, labels: &[&str]) {
        for label in labels {
            for (index, point) in self.set_off(label, slot) {
                let nanos = if let Point::AfterNs(nanos) = point { nanos } else { 0 };
                self.schedule_after(nanos, Due::Item(index as u32));
            }
        }
    }

    /// Whether an item has struck, and has not ended yet.
    pub(super) fn is_in_force(&self, index: usize) -> bool {
        self.case.plan.items[index].lasts() && !self.items[index].struck.is_empty()
    }

    /// Whether a user's `arrange` has added the item at this position.
    pub(super) fn is_arranged(&self, index: usize) -> bool {
        let ids = Plan::ARRANGED_IDS..=self.case.settings.last_arranged_id.unwrap_or(0);
        !self.is_of_script(index) && ids.contains(&self.case.plan.items[index].id)
    }

    /// Whether an item strikes although the survival budget objects.
    ///
    /// A test that arranges more harm than its budget allows has asked for that. But it has not asked for its crash of n1 on top of a
    /// drawn crash of n2, which a correct system of three nodes need not survive.
    fn overrides_budget(&self, index: usize) -> bool {
        let harms_now = |other: usize| match self.case.plan.items[other].kind().map(FaultKind::harm) {
            None | Some(Harm::None) => false,
            Some(Harm::Damage) => matches!(self.items[other].outcome, ItemOutcome::Fired(_)),
            Some(_) => self.is_in_force(other),
        };
        let mut drawn = (0..self.planned_count).filter(|other| !self.is_arranged(*other));
        self.is_of_script(index) || self.is_arranged(index) && !drawn.any(harms_now)
    }

    pub(super) fn targets(&self, index: usize, subject: Option<Slot>) -> Vec<Slot> {
        let (item, nodes) = (&self.case.plan.items[index], 0..self.cluster.nodes.len());
        let resets = item.fault() == Some(Fault::SessionReset) && self.has_connections();
        let fits_link = matches!(item.fault(), Some(Fault::Clog | Fault::OneWayPartition));
        match item.aim() {
            _ if item.steps_all_clocks() => (0..self.hosts.len()).collect(),
            Aim::Processes(ids) => ids.iter().filter_map(|id| self.slot(*id)).collect(),
            Aim::Between(one, other) => one.iter().chain(other).filter_map(|id| self.slot(*id)).collect(),
            Aim::OtherNodes(ids) => nodes.filter(|slot| !ids.contains(&self.id(*slot))).collect(),
            Aim::Subject if resets => {
                subject.into_iter().chain(self.items[index].message.map(|it| it.receiver)).collect()
            }
            Aim::Subject => subject.into_iter().collect(),
            Aim::Link(from, to) if resets || self.network.has_sessions() || fits_link => {
                [from, to].into_iter().filter_map(|id| self.slot(id)).collect()
            }
            Aim::Link(..) | Aim::Message { .. } => Vec::new(),
        }
    }
}

impl dyn Shell {
    /// Handles a scheduled item.
    pub(super) fn item_due(&mut self, index: usize) {
        let item = self.case.plan.items[index].clone();
        if let Some(role) = item.role() {
            self.items[index].subject = self.holder_of(role);
        }
        let subject = self.items[index].subject;
        self.emit(0, Event::Plan(PlanEvent::ItemDue { item }));
        self.strike(index, subject);
    }

    /// Carries out an item while its subject has effects left.
    pub(super) fn strike_between_effects(&mut self, index: usize, subject: Slot) {
        self.hosts[subject].has_effects_left = true;
        self.strike(index, Some(subject));
        self.hosts[subject].has_effects_left = false;
    }

    /// Carries out an item, unless it is withheld.
    pub(super) fn strike(&mut self, index: usize, subject: Option<Slot>) {
        if self.phase != Phase::Safety {
            return;
        }
        let case = std::sync::Arc::clone(&self.case);
        let item = &case.plan.items[index];
        let step = match item.action {
            Action::Reseed { domain, salt } => return self.reseed(index, domain, salt),
            _ if self.awaits_shutdowns() => return,
            Action::ChangeVersion(step) => Some(step).filter(|_| !self.faults.versions.is_empty()),
            Action::Run(_) | Action::ChangeMember(_) => return self.operate(index, subject),
            Action::Inject(_)
            | Action::Hold(_)
            | Action::FailDependency(_)
            | Action::FailTransaction(_)
            | Action::FailCreation(_)
            | Action::StopGracefully => None,
        };
        let Some((fault, kind)) = item.fault().zip(item.kind()) else { return };
        let mut slots = self.targets(index, subject);
        // At its end, this item restarts or resumes only the processes it struck. The others belong to another item.
        let objection = step.and_then(|step| slots.iter().find_map(|slot| self.objection(step, *slot)));
        let objection = objection.or(self.is_quiet().then_some("a process has stopped the faults"));
        let objection = objection.or(match (&item.action, self.items[index].message) {
            (Action::FailDependency(fault), message) if !message.is_some_and(|it| it.faults.contains(*fault)) => {
                Some("no server or proxy could do that to this message")
            }
            _ => None,
        });
        let is_spared = slots.iter().any(|slot| self.would_skip_sigterm(&item.action, *slot));
        slots.retain(|slot| !self.would_skip_sigterm(&item.action, *slot));
        slots.retain(|slot| objection.is_none() && (item.steps_all_clocks() || self.can_strike(kind, *slot)));
        slots.sort_unstable();
        slots.dedup();
        if kind == FaultKind::SessionReset && slots.len() < 2 {
            slots.clear();
        }
        let objection = objection.or(is_spared.then_some("a paused process could not stop gracefully"));
        let outcome = match self.permission(kind, &slots) {
            // This is not a decision of the survival budget, so it does not count as withheld.
            _ if slots.is_empty() => ItemOutcome::Withheld(objection.unwrap_or("there was nothing to strike")),
            Permission::Withhold(reason) if !self.overrides_budget(index) => ItemOutcome::Withheld(reason),
            Permission::Withhold(_) | Permission::Fire => ItemOutcome::Fired(self.now()),
        };
        self.items[index].outcome = outcome;
        self.emit_strike(item, &slots, outcome);
        if matches!(outcome, ItemOutcome::Withheld(_)) {
            return;
        }
        if self.is_interference(&item.action) {
            return self.begin_interference(index, &slots);
        }
        if let Some(step) = step {
            slots.iter().for_each(|slot| self.take_step(step, *slot));
        }
        self.strike_all(index, item, fault, &slots);
        self.items[index].struck = slots.iter().map(|slot| (*slot, self.hosts[*slot].state.incarnation)).collect();
        if let Some(lasts_ns) = item.lasts_ns.filter(|_| item.lasts()) {
            self.schedule_after(lasts_ns, Due::ItemEnd(index as u32));
        }
    }

    /// Ends the effect of an item. After the heal no effect ends: all nodes outside the core stay as they are.
    pub(super) fn item_ends(&mut self, index: usize) {
        // A node outside the core stays cut off, but a report would read `ItemEnded` before the heal as the end of its partition.
        if self.awaits_shutdowns() {
            return;
        }
        let id = self.case.plan.items[index].id;
        self.emit(0, Event::Plan(PlanEvent::ItemEnded { id }));
        if self.phase != Phase::Safety {
            return;
        }
        let fault = self.case.plan.items[index].fault().expect("only a fault has an end");
        for (slot, incarnation) in mem::take(&mut self.items[index].struck) {
            let same_life = self.hosts[slot].state.incarnation == incarnation;
            self.end_fault(fault, slot, same_life);
        }
        self.end_link_fault(index, fault);
    }

    /// Returns the nodes that a heal would mend now.
    pub(super) fn choose_core(&mut self) -> Vec<NodeId> {
        let address = Address::new(0, 0, 0);
        let draw = self.cluster.mixer.decide(Domain::Heal, address);
        let core = match &self.case.plan.heal.core {
            _ if self.cluster.is_scripted => self.cluster.nodes.clone(),
            // After an edit or a fix, the members can differ from those that a stored core was chosen from.
            _ if !self.faults.operator.pools.is_empty() => {
                self.with_changing_groups(self.heal_core(&self.damage(), draw))
            }
            Some(core) => core.clone(),
            None => self.heal_core(&self.damage(), draw),
        };
        self.with_all_if_needed(core)
    }

    /// Ends the safety phase. A sufficient core is healed, and all other nodes stay as they are.
    pub(super) fn heal(&mut self) {
        self.kill_terminating();
        self.kill_parents();
        // A case stores only one core, so the heal reuses the one from the end of the faults, unless the members can have changed since.
        let early_core = self.early_core.take().filter(|_| self.faults.operator.pools.is_empty());
        let core = early_core.unwrap_or_else(|| self.choose_core());
        self.phase = Phase::Healing;
        self.core = Some(core.clone());
        // Checkers see the heal before its consequences. Otherwise they would count the first facts of a restarted
        // process as progress of the safety phase.
        self.emit(0, Event::Plan(PlanEvent::Healed { core: core.clone() }));
        self.mend(&core);
        self.wake_callers();
        (0..self.cluster.nodes.len()).for_each(|slot| self.try_removal(slot));
        self.phase = Phase::Liveness(self.now());
        self.schedule_demands();
    }

    /// Ends all faults of the core and of the clients. On the other nodes it ends only clock faults, slowness and disk stalls.
    pub(super) fn mend(&mut self, core: &[NodeId]) {
        self.armed = ByName::default();
        self.aims = Aims::default();
        let healed: Vec<Slot> = core.iter().chain(&self.cluster.clients).filter_map(|id| self.slot(*id)).collect();
        self.disk_chances.calm();
        self.heal_links(&healed);
        self.unblock_all();
        if self.faults.aligns_wall_clocks() {
            self.align_wall_clocks();
        }
        for slot in healed {
            self.mend_disk(slot);
            self.hosts[slot].state.disk.disarm();
            self.hosts[slot].termination.iter_mut().for_each(|termination| termination.is_restart_due = true);
            match self.hosts[slot].service {
                Service::Down => self.restart(slot),
                Service::Paused => self.resume(slot),
                Service::Up | Service::Refused => {}
            }
        }
        self.pause_suspended_machines();
    }

    /// Adds all sound nodes to a core in two cases.
    ///
    /// 1. A cold start has not brought the cluster into service yet. A majority keeps a cluster running, but cannot always create it: a
    ///    stream with three replicas needs three nodes.
    /// 2. A closure demands progress. It could not tell a node that stays cut off from a sound leader outside of the core.
    fn with_all_if_needed(&self, mut core: Vec<NodeId>) -> Vec<NodeId> {
        let is_cold = self.case.warm_up().is_none() && self.readiness() != WarmUp::Complete;
        let has_closure = self.inspection.as_ref().is_some_and(|inspection| inspection.demands_progress())
            || self.faults.plans.is_some_and(|plans| plans.heals_all);
        if is_cold || has_closure {
            core.extend(self.damage().nodes.iter().filter(|node| node.is_able()).map(|node| node.id));
            core.sort_unstable();
            core.dedup();
        }
        core
    }

    /// Corrects all clocks, and ends all stalls and slowness, even outside of the core. No system can survive a node
    /// that is alive and blocked forever. For example, a leader outside of the core with a stopped clock sends no
    /// heartbeats, and never notices its missing followers. A leader with a stalled disk keeps its followers, but never
    /// has a durable entry to apply and answer. A system that replaces such a leader sets
    /// [`LASTING_STALLS`](crate::LASTING_STALLS).
    fn unblock_all(&mut self) {
        let ends_stalls = self.case.knob_if_on(LASTING_STALLS).is_none();
        for slot in 0..self.hosts.len() {
            if self.hosts[slot].clock.rate_error_ppm() != 0 {
                self.set_clock_rate(slot, 0);
            }
            self.hosts[slot].slowed_by_ns = 0;
            if ends_stalls && self.hosts[slot].state.disk.condition() == Condition::Stalled {
                self.mend_disk(slot);
            }
        }
    }

    /// Pauses the whole machine of each process that stays suspended. Its kernel would otherwise accept connections for ever, and a client
    /// that fails over by a timeout of `connect` would hang.
    fn pause_suspended_machines(&mut self) {
        for slot in 0..self.hosts.len() {
            if mem::take(&mut self.hosts[slot].state.is_suspended) {
                self.renew_deadline(slot);
            }
        }
    }

    /// Checks the liveness properties when a bound has passed.
    pub(super) fn demand(&mut self) {
        self.emit(0, Event::Plan(PlanEvent::Demanded));
        if self.is_watching() {
            self.inspect_progress();
        }
        let Some(since_heal) = self.since_heal() else { return };
        self.fail_if_overdue(since_heal);
    }

    /// Checks the liveness properties when no event is left.
    pub(crate) fn demand_now(&mut self) {
        if matches!(self.phase, Phase::Liveness(_)) {
            self.fail_if_overdue(Duration::MAX);
        }
    }

    fn fail_if_overdue(&mut self, since_heal: Duration) {
        let (ignored, mut overdue) = self.overdue(since_heal);
        if let Some(broken) = overdue.pop() {
            self.fail_by_progress(broken);
        } else if !ignored.is_empty() && self.overdue(Duration::MAX).1.is_empty() && !self.is_watching() {
            // Only ignored progress is missing, and the run would wait for it for ever.
            self.phase = Phase::Over;
        }
    }

    /// Returns the progress that is missing at this time after the heal: first that of ignored properties, then all
    /// other.
    fn overdue(&self, since_heal: Duration) -> (Vec<BrokenProperty>, Vec<BrokenProperty>) {
        let mut overdue = Vec::new();
        self.find_overdue(since_heal, &mut overdue);
        overdue.into_iter().partition(|broken| self.observer.ignores(broken.property))
    }

    fn schedule_demands(&mut self) {
        let mut bounds = Vec::new();
        self.bounds(&mut bounds);
        let now = self.now();
        for bound in bounds {
            self.schedule(now + bound, Due::Demand);
        }
        self.inspect_progress();
    }

    pub(super) fn permission(&self, kind: FaultKind, slots: &[Slot]) -> Permission {
        if !self.bounded {
            return Permission::Fire;
        }
        let nodes: Vec<NodeId> = slots.iter().map(|slot| self.id(*slot)).filter(|id| !id.is_client()).collect();
        self.allows(&self.damage(), &Strike { kind, nodes: &nodes })
    }

    pub(super) fn restart(&mut self, slot: Slot) {
        // A node can leave while it is down.
        if self.membership(slot) != Membership::Spare {
            self.start(slot);
            self.connect(slot);
        }
    }

    /// Emits the outcome of a due item, before its consequences.
    pub(super) fn emit_strike(&mut self, item: &Item, slots: &[Slot], outcome: ItemOutcome) {
        let withheld = if let ItemOutcome::Withheld(reason) = outcome { Some(reason) } else { None };
        let nodes: Vec<NodeId> = slots.iter().map(|slot| self.id(*slot)).collect();
        let at = slots.first().copied().unwrap_or_default();
        let shared = &self.cluster.context.shared;
        if let Some(on_strike) = shared.on_strike {
            on_strike(shared, item, withheld.is_none().then_some(&nodes), self.now());
        }
        self.emit(at, Event::Plan(PlanEvent::Struck { item: item.clone(), nodes, withheld }));
    }

    fn reseed(&mut self, index: usize, domain: Domain, salt: Hex) {
        let outcome = ItemOutcome::Fired(self.now());
        self.items[index].outcome = outcome;
        let case = std::sync::Arc::clone(&self.case);
        self.emit_strike(&case.plan.items[index], &[], outcome);
        let cluster = std::sync::Arc::make_mut(&mut self.cluster);
        cluster.mixer.reseed(cluster.seed, domain, salt.0);
        cluster.later_mixer.iter_mut().for_each(|mixer| mixer.reseed(cluster.seed, domain, salt.0));
    }
}

/// Counts a fact for an item that waits for its label. If the fact triggers the item, returns the point of the strike.
fn due(item: &Item, id: NodeId, now: Time, seen: &mut u32) -> Option<Point> {
    let Trigger { node, nth, point, .. } = item.when.trigger.as_ref()?;
    if now < item.when.time || node.is_some_and(|node| node != id) {
        return None;
    }
    *seen += 1;
    (*seen == *nth).then_some(*point)
}
