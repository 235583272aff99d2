//! Plan items that wait for a line of output.
//!
//! A fresh seed cannot know what a server prints. So its items count *rare* lines: the k-th line of a run with one template is rare with
//! a chance of 1/k. A thousand heartbeats then count about as much as seven new lines. The outcome tells the template that has set each
//! item off, and a stored case [has that](crate::Outcome::name_lines) instead.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use super::{Slot, State};
use crate::case::model::{Cue, Trigger};
use crate::vocabulary::{Time, below, content_hash, mix};

/// The number of lines, by the hash of their template.
type Counts = BTreeMap<u64, u32>;

#[derive(Clone, Default)]
pub(super) struct Lines {
    printed: Counts,
    waiting: Vec<Waiting>,
    /// The value of [`Outcome::trigger_lines`](crate::Outcome::trigger_lines).
    triggers: BTreeMap<u32, (String, u32)>,
}

#[derive(Clone)]
struct Waiting {
    item: usize,
    from: Time,
    printed: Counts,
    rare: u32,
}

impl Lines {
    pub(super) fn add(&mut self, item: usize, from: Time) {
        self.waiting.push(Waiting { item, from, printed: Counts::new(), rare: 0 });
    }
}

impl State {
    pub(crate) fn trigger_lines(&self) -> BTreeMap<u32, (String, u32)> {
        self.lines.triggers.clone()
    }

    /// Counts a line of a process. Adds the items that strike behind it to `due`.
    #[cold]
    pub(super) fn count_line(&mut self, slot: Slot, template: &str, due: &mut Vec<usize>) {
        let (case, hash) = (Arc::clone(&self.case), content_hash(template));
        let in_run = u64::from(count(&mut self.lines.printed, hash));
        let is_rare = below(mix(mix(case.seed.0, hash), in_run), in_run) == 0;
        let mut all = mem::take(&mut self.lines.waiting);
        all.retain_mut(|waiting| {
            let item = &case.plan.items[waiting.item];
            let Some(Trigger { cue: Cue::Line(ref wanted), node, nth, point }) = item.when.trigger else {
                unreachable!("the item waits for a line")
            };
            if self.now() < waiting.from || node.is_some_and(|node| node != self.id(slot)) {
                return true;
            }
            let occurrence = count(&mut waiting.printed, hash);
            waiting.rare += u32::from(is_rare);
            let is_set_off =
                wanted.as_ref().map_or(waiting.rare == nth, |wanted| wanted == template && occurrence == nth);
            if is_set_off {
                self.lines.triggers.insert(item.id, (template.to_owned(), occurrence));
                self.set_off_at(point, waiting.item, (slot, self.hosts[slot].state.incarnation), due);
            }
            !is_set_off
        });
        self.lines.waiting = all;
    }
}

fn count(counts: &mut Counts, hash: u64) -> u32 {
    *counts.entry(hash).and_modify(|count| *count = count.saturating_add(1)).or_insert(1)
}
