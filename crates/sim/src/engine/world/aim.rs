//! Plan items that wait for a disk request, or for a message.
//!
//! An item first counts the requests of its [`Moment`]. One of them sets it off. If its point is a number of effects, it then follows
//! that process, also through later steps, and counts all its disk requests. It is never due if the process ends before.

use super::{Due, Shell, Slot, State};
use crate::case::model::Moment;
use crate::case::parts::Point;
use crate::engine::process::{Effect, FileEffect, Rare};
use crate::event::NameChange;
use crate::judge::survival::Service;
use crate::vocabulary::{Protocol, Request, Time};

/// Returns the disk request of an effect, and its moment if it has one.
#[inline]
pub(super) fn request_of<P: Protocol>(effect: &Effect<P>) -> Option<(Request, Option<Moment>)> {
    match effect {
        Effect::Write { request, .. } => Some((*request, Some(Moment::Write))),
        Effect::Truncate { request, .. } => Some((*request, Some(Moment::Resize))),
        Effect::Sync { request } => Some((*request, Some(Moment::Sync))),
        Effect::Rare(rare) => match &**rare {
            Rare::Names { request, change: NameChange::Create { .. }, .. } => Some((*request, None)),
            Rare::Names { request, .. } => Some((*request, Some(Moment::Rename))),
            Rare::Files(FileEffect::Write { request, .. } | FileEffect::Punch { request, .. }) => {
                Some((*request, Some(Moment::Write)))
            }
            Rare::Files(FileEffect::Failed(request, _)) => Some((*request, None)),
            Rare::Files(_)
            | Rare::Note(_)
            | Rare::Stop(_)
            | Rare::Line(_)
            | Rare::Answer(_)
            | Rare::Point(_)
            | Rare::Changed(_)
            | Rare::Quiet(_)
            | Rare::Published(_)
            | Rare::Invoke(..)
            | Rare::Respond(..)
            | Rare::EndRun
            | Rare::Script(_)
            | Rare::Wake(..) => None,
        },
        _ => None,
    }
}

/// All items that wait for disk requests. There are none after the heal.
#[derive(Clone)]
pub(super) struct Aims {
    /// In the order of `from`.
    waiting: Vec<Counting>,
    following: Vec<Following>,
    /// The time from which any of them counts requests.
    pub(super) from: Time,
    /// Whether any of them has waited for [`Moment::UnsyncedSend`].
    pub(super) counts_sends: bool,
}

/// An item that waits for its moment.
#[derive(Clone)]
pub(super) struct Counting {
    pub(super) item: usize,
    pub(super) moment: Moment,
    /// The process whose requests count. Without one, those of all nodes count.
    pub(super) slot: Option<Slot>,
    pub(super) from: Time,
    /// The number of moments until it is set off.
    pub(super) left: u32,
    pub(super) point: Point,
}

/// An item that was set off, and waits for more requests of that process.
#[derive(Clone)]
struct Following {
    item: usize,
    slot: Slot,
    incarnation: u32,
    left: u32,
}

impl Default for Aims {
    fn default() -> Aims {
        Aims { waiting: Vec::new(), following: Vec::new(), from: Time::MAX, counts_sends: false }
    }
}

impl Aims {
    pub(super) fn add(&mut self, aim: Counting) {
        self.from = self.from.min(aim.from);
        self.counts_sends |= aim.moment == Moment::UnsyncedSend;
        self.waiting.insert(self.waiting.partition_point(|earlier| earlier.from <= aim.from), aim);
    }

    fn renew_from(&mut self) {
        let first = self.waiting.first().map_or(Time::MAX, |aim| aim.from);
        self.from = if self.following.is_empty() { first } else { Time::ZERO };
    }
}

impl dyn Shell {
    /// Counts a line, an answer, a point or a change of a shared file. Adds the items that strike before the next action to `due`.
    pub(super) fn count_output(&mut self, slot: Slot, effect: &Rare, due: &mut Vec<usize>) {
        match effect {
            Rare::Line(template) => self.count_line(slot, template, due),
            Rare::Answer(moment) if slot < self.cluster.nodes.len() => {
                self.count_moments(slot, &[*moment, Moment::Answer], due)
            }
            Rare::Published(Some(moment)) => {
                self.count_moments(slot, &[*moment], due);
                let incarnation = self.hosts[slot].state.incarnation;
                self.after_request(slot, incarnation, due);
            }
            Rare::Point(passage) => self.pass_point(slot, passage, due),
            _ => {}
        }
    }
}

impl State {
    /// Counts a request that is about to be carried out. Adds the items that strike before it to `due`.
    pub(super) fn before_request(
        &mut self,
        slot: Slot,
        request: Request,
        moment: Option<Moment>,
        due: &mut Vec<usize>,
    ) {
        let (now, is_node) = (self.now(), slot < self.cluster.nodes.len());
        let host = &mut self.hosts[slot];
        // A pause can strike before a request, which then comes here again.
        if host.service != Service::Up || host.counted_request == request.number {
            return;
        }
        host.counted_request = request.number;
        let recovers = request.incarnation > 1 && u64::from(request.number) == host.requests_before_boot + 1;
        let mut is_any_set_off = false;
        for aim in self.aims.waiting.iter_mut().take_while(|aim| aim.from <= now) {
            let is_its_moment = Some(aim.moment) == moment
                || (aim.moment, moment) == (Moment::Write, Some(Moment::Resize))
                || (recovers && aim.moment == Moment::Recovery);
            if is_its_moment && aim.slot.map_or(is_node, |own| own == slot) {
                aim.left -= 1;
                is_any_set_off |= aim.left == 0;
            }
        }
        if is_any_set_off {
            self.set_off_aims(slot, request.incarnation, due);
        }
    }

    /// Counts a message that may promise more than a crash keeps. Its items strike after the step, whose later facts they could falsify.
    #[cold]
    pub(super) fn count_send(&mut self, from: Slot, to: Slot) {
        if from != to && from < self.cluster.nodes.len() && !self.hosts[from].state.disk.unsynced().is_empty() {
            let mut due = Vec::new();
            self.count_moments(from, &[Moment::UnsyncedSend], &mut due);
            for item in due {
                self.schedule_after(0, Due::Item(item as u32));
            }
        }
    }

    fn count_moments(&mut self, slot: Slot, moments: &[Moment], due: &mut Vec<usize>) {
        let now = self.now();
        for aim in self.aims.waiting.iter_mut().filter(|aim| aim.from <= now && aim.slot.is_none_or(|own| own == slot))
        {
            aim.left -= u32::from(moments.contains(&aim.moment));
        }
        self.set_off_aims(slot, self.hosts[slot].state.incarnation, due);
    }

    #[cold]
    fn set_off_aims(&mut self, slot: Slot, incarnation: u32, due: &mut Vec<usize>) {
        while let Some(at) = self.aims.waiting.iter().position(|aim| aim.left == 0) {
            let Counting { item, point, .. } = self.aims.waiting.remove(at);
            self.set_off_at(point, item, (slot, incarnation), due);
        }
    }

    /// Sets an item off by a request or a line of this incarnation of a process. Adds it to `due` if it strikes at once.
    pub(super) fn set_off_at(
        &mut self,
        point: Point,
        item: usize,
        (slot, incarnation): (Slot, u32),
        due: &mut Vec<usize>,
    ) {
        self.items[item].subject = Some(slot);
        match point {
            Point::Effects(0) => due.push(item),
            Point::Effects(left) => self.aims.following.push(Following { item, slot, incarnation, left }),
            Point::AfterNs(nanos) => self.schedule_after(nanos, Due::Item(item as u32)),
        }
        self.aims.renew_from();
    }

    /// Counts a request that was carried out. Adds the items that strike after it to `due`.
    pub(super) fn after_request(&mut self, slot: Slot, incarnation: u32, due: &mut Vec<usize>) {
        if self.aims.following.is_empty() {
            return;
        }
        self.aims.following.retain_mut(|following| {
            if following.slot != slot {
                return true;
            }
            if following.incarnation != incarnation {
                return false;
            }
            following.left -= 1;
            due.extend((following.left == 0).then_some(following.item));
            following.left > 0
        });
        self.aims.renew_from();
    }
}
