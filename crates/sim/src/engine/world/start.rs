//! The start of a run: the first boots, the warm-up, and the start of the plan.
//!
//! Nobody knows beforehand how long a server needs to get ready. So the times of a plan count from its *origin*: the end of the warm-up,
//! or else the first boot.

use std::mem;
use std::sync::Arc;

use super::aim::Counting;
use super::points::Awaiting;
use super::{Due, Shell, State};
use crate::case::boot_seed;
use crate::case::model::{Action, Aim, Cue, Item, Trigger};
use crate::case::operator::Membership;
use crate::case::parts::{Fault, Network};
use crate::event::{Event, PlanEvent};
use crate::judge::check::WarmUp;
use crate::judge::claim::Claim;
use crate::judge::finding::{Class, Finding};
use crate::vocabulary::{Mixer, Salts, Seed, Time};

/// The time between two looks at a cluster that warms up. It also keeps the origin in its place when shrinking changes a latency.
const POLL_NS: u64 = 100_000_000;

/// A ready cluster gets 30 s for its first answer. Some clients never get one, such as those that only send.
const UNANSWERED_POLLS_MAX: u32 = 300;

impl State {
    /// Schedules the boots, the first sessions, and the plan or the warm-up.
    pub(super) fn schedule_start(&mut self) {
        let has_early_faults = self.case.settings.faults_before_boot && self.case.warm_up().is_none();
        if has_early_faults {
            self.schedule_items(Item::precedes_boot);
        }
        for slot in 0..self.hosts.len() {
            if self.membership(slot) != Membership::Spare {
                self.schedule(Time::ZERO, Due::Boot(slot as u16));
            }
        }
        self.schedule_halt();
        if let Some(begins) = self.network.first_sessions_at() {
            for one in 0..self.hosts.len() {
                for other in one + 1..self.hosts.len() {
                    self.schedule(begins, Due::SessionBegins(one as u16, other as u16));
                }
            }
        }
        if self.case.warm_up().is_none() {
            return self.start_plan(if has_early_faults { |item| !item.precedes_boot() } else { |_| true });
        }
        if let Some(seed) = self.case.boot_seed() {
            self.follow_boot_seed(seed);
        }
        self.network.calm();
        self.disk_chances.calm();
        self.schedule_items(|item| !waits_for_warm_up(item));
        self.schedule_after(POLL_NS, Due::WarmUp(0));
    }

    /// Whether each node has booted once, except for the spare ones.
    pub(super) fn have_booted(&self) -> bool {
        (0..self.cluster.nodes.len())
            .all(|slot| self.hosts[slot].state.incarnation > 0 || self.membership(slot) == Membership::Spare)
    }

    /// Keeps the seed and the settings of the case out of the warm-up.
    fn follow_boot_seed(&mut self, seed: Seed) {
        let cluster = Arc::make_mut(&mut self.cluster);
        cluster.later_mixer = Some(Box::new(mem::replace(&mut cluster.mixer, Mixer::new(seed, &Salts::new()))));
        self.network.disturb(&Network::calm(boot_seed::LATENCY_NS));
        self.speed = boot_seed::SPEED;
    }

    /// Makes this moment the origin, and schedules these items and the heal.
    fn start_plan(&mut self, is_included: fn(&Item) -> bool) {
        let origin = self.now();
        Arc::make_mut(&mut self.cluster).origin = Some(origin);
        self.schedule_items(is_included);
        if !self.cluster.is_scripted {
            let (end_of_faults, delay) = (origin + self.case.plan.heal.at_ns.as_duration(), self.faults.heal_delay());
            Arc::make_mut(&mut self.cluster).heal_at = end_of_faults + delay.unwrap_or_default();
            self.schedule(self.cluster.heal_at, Due::Heal);
            // No fault may last through the delay: a pause that fits into `duration` could then outlast a lease.
            if delay.is_some() {
                self.schedule(end_of_faults, Due::FaultsEnd);
            }
        }
    }

    fn schedule_items(&mut self, is_included: fn(&Item) -> bool) {
        let case = Arc::clone(&self.case);
        for (index, item) in case.plan.items.iter().enumerate().filter(|(_, item)| is_included(item)) {
            let from = self.now().plus_nanos(item.when.time.as_nanos());
            match (&item.when.trigger, item.aim()) {
                (_, Aim::Message { from, to, tag, occurrence }) => {
                    if let (Some(from), Some(to), Some(Fault::Message(fate))) =
                        (self.slot(from), self.slot(to), item.fault())
                    {
                        self.network.plan((from, to), tag.0, occurrence, index, fate);
                    }
                }
                (None, _) => self.schedule(from, Due::Item(index as u32)),
                (Some(Trigger { cue, node, nth, point }), _) => match cue {
                    Cue::Moment(moment) => {
                        let slot = node.and_then(|node| self.slot(node));
                        self.aims.add(Counting { item: index, moment: *moment, slot, from, left: *nth, point: *point });
                    }
                    Cue::Line(_) => self.lines.add(index, from),
                    Cue::Point(_) => self.awaiting.push(Awaiting { item: index, from, left: *nth }),
                    Cue::Fact(label) => self.armed.entry(label.clone()).add(index, from),
                },
            }
        }
    }

    fn end_warm_up(&mut self) {
        self.note(0, &Event::WarmedUp);
        // A real cluster has run for days, so a crash cannot lose the files of its first start.
        (0..self.hosts.len()).for_each(|slot| self.write_back_all(slot));
        let cluster = Arc::make_mut(&mut self.cluster);
        if let Some(mixer) = cluster.later_mixer.take() {
            cluster.mixer = *mixer;
            self.network.forget_fates();
        }
        self.speed = self.case.speed();
        self.start_plan(waits_for_warm_up);
        self.resume_chances();
    }
}

impl dyn Shell {
    /// Looks at a cluster that warms up. `unanswered` is the number of looks that have found it ready.
    pub(super) fn warm_up(&mut self, unanswered: u32) {
        // A stored case must pass once its scenario allows more time.
        let bound =
            self.case.warm_up().max(self.faults.plans.and_then(|plans| plans.warm_up)).expect("the case has a warm-up");
        match self.readiness() {
            WarmUp::Starting(id, missing) if self.now().as_duration() >= bound => {
                self.note(0, &Event::Plan(PlanEvent::Demanded));
                let violation =
                    self.observer.finding(Class::Liveness, "sim::not_ready", Claim::NotReady { missing, bound });
                self.fail_with_threads(Finding { node: Some(id), ..violation });
            }
            WarmUp::Starting(..) => self.schedule_after(POLL_NS, Due::WarmUp(unanswered)),
            WarmUp::Unanswered if unanswered < UNANSWERED_POLLS_MAX => {
                self.schedule_after(POLL_NS, Due::WarmUp(unanswered + 1));
            }
            WarmUp::Unanswered | WarmUp::Complete => self.end_warm_up(),
        }
    }
}

/// A reseed does not wait, because a branch can begin within the warm-up. The fate of a message has no time.
fn waits_for_warm_up(item: &Item) -> bool {
    !matches!(item.action, Action::Reseed { .. } | Action::Inject(Fault::Message(_)))
}
