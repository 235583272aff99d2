//! What state machines repeat while they are stuck, and the operations before that.
//!
//! A client that is rejected tries again at once. The last steps of such a run show one of thousands of retries, and their cause lies before the first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::changes::Changes;
use super::events::Events;
use super::gather::Gathered;
use super::phrase::{abridged, abridged_message, invocation, phrase_record, phrase_text};
use super::{Part, Phrase, Story, StoryLine};
use sim::{Event, NodeId, OperationId, PlanEvent, Record, Time, Wording, content_hash};

/// The number of operations that a story shows, and that of repeated messages.
const SHOWN_MAX: usize = 6;

/// A client retries if it repeats so many operations with one reply. Different writes that all succeed are no retries.
const RETRIES_MIN: u64 = 8;

/// A message repeats if so many steps have sent it.
const REPEATS_MIN: u64 = 3;

/// The number of different messages at which the half with the fewest and oldest repeats is forgotten.
const MESSAGES_MAX: usize = 1 << 14;

/// Follows a run that ends without its progress.
#[derive(Default)]
pub(super) struct Repetition {
    healed_at: Option<Time>,
    /// The last operations before the heal. Those of a shrunk case are all necessary.
    operations: VecDeque<(OperationId, StoryLine)>,
    /// The hashes of the open operations that have begun since the heal.
    open: BTreeMap<OperationId, u64>,
    replies: BTreeMap<NodeId, SameReplies>,
    /// The messages since the heal, by sender and text, each with its receivers.
    messages: BTreeMap<(NodeId, String), (BTreeSet<NodeId>, Series)>,
    before_retries: Option<BeforeRetries>,
    /// The number of copies of the run so far. Each needs twice the retries of the last, so there are few.
    copies: u32,
}

/// The run up to the end of the first of a client's retries.
pub(super) struct BeforeRetries {
    client: NodeId,
    pub(super) event: u64,
    pub(super) events: Events,
    pub(super) changes: Changes,
}

/// The last calls of a client that have all had one reply.
struct SameReplies {
    reply: String,
    series: Series,
    operations: BTreeSet<u64>,
    /// The number of these calls that have repeated an operation.
    retries: u64,
}

/// Steps that have done the same. Their lines have no text yet.
struct Series {
    count: u64,
    first: StoryLine,
    last: StoryLine,
}

impl Series {
    fn new(first: &StoryLine) -> Series {
        Series { count: 1, first: first.clone(), last: first.clone() }
    }

    fn add(&mut self, next: StoryLine) {
        if next.event != self.last.event {
            (self.count, self.last) = (self.count + 1, next);
        }
    }
}

impl Repetition {
    pub(super) fn observe(&mut self, ordinal: u64, record: &Record, gathered: &Gathered, changes: &Changes) {
        let here = StoryLine {
            time: record.time,
            event: record.event,
            record: ordinal,
            part: Part::Context,
            text: Phrase::default(),
        };
        match (&record.what, record.node, self.healed_at) {
            (Event::Plan(PlanEvent::Healed { .. }), ..) => self.healed_at = Some(record.time),
            (Event::Invoked { id, .. }, _, None) => {
                if self.operations.len() == SHOWN_MAX {
                    self.operations.pop_front();
                }
                self.operations
                    .push_back((*id, StoryLine { text: phrase_record(&Wording::default(), record), ..here }));
            }
            (Event::Responded { id, reply }, ..)
                if let Some((_, call)) = self.operations.iter_mut().find(|(known, _)| known == id) =>
            {
                call.text = call.text.clone().and(&format!("; its reply at {} is {}", record.time, abridged(reply)));
            }
            (Event::Invoked { id, operation }, _, Some(_)) => _ = self.open.insert(*id, content_hash(operation)),
            (Event::Responded { id, reply }, _, Some(_)) => self.add_reply(*id, reply, here, gathered, changes),
            (Event::Sent { to, message, .. }, Some(from), Some(_)) => self.add_message(from, *to, message, here),
            _ => {}
        }
    }

    /// Returns the beginning of the run, if a client retries from there to its end.
    pub(super) fn before_retries(&self, end: Time) -> Option<&BeforeRetries> {
        self.before_retries.as_ref().filter(|before| self.is_retrying(before.client, end))
    }

    pub(super) fn is_retrying(&self, client: NodeId, end: Time) -> bool {
        self.replies.get(&client).is_some_and(|same| same.retries >= RETRIES_MIN && self.goes_on(&same.series, end))
    }

    /// Adds a line for each operation, each client that retries, and each message that repeats.
    pub(super) fn add_lines(&self, story: &mut Story, end: Time) {
        for (id, call) in &self.operations {
            let words = invocation(id.ordinal);
            if !story.lines.iter().any(|line| line.event == call.event && line.text.what.contains(&words)) {
                story.lines.push(call.clone());
            }
        }
        for (client, SameReplies { reply, series: Series { count, first, last }, .. }) in &self.replies {
            if self.is_retrying(*client, end) {
                let text = format!("has had the same reply to {count} calls since {}: {}", first.time, abridged(reply));
                story
                    .lines
                    .push(StoryLine { text: phrase_text(&Wording::default(), Some(*client), &text), ..last.clone() });
            }
        }
        let mut repeated = Vec::from_iter(
            self.messages.iter().filter(|(_, (_, it))| it.count >= REPEATS_MIN && self.goes_on(it, end)),
        );
        repeated.sort_by_key(|(_, (_, series))| Reverse(series.last.time - series.first.time));
        // A message of one retry can repeat too, but only for a moment.
        repeated.retain(|(_, (_, series))| series.last.time - series.first.time >= self.stuck_for(end) / 4);
        for ((from, message), (receivers, Series { count, first, last })) in repeated.into_iter().take(SHOWN_MAX) {
            let receivers = Vec::from_iter(receivers.iter().map(NodeId::to_string)).join("+");
            let text = format!("{}, sent {count} times since {}", abridged_message(message), first.time);
            story.lines.retain(|line| line.record != last.record || line.part == Part::Evidence);
            story.lines.push(StoryLine {
                text: Phrase::new(&Wording::default(), &format!("{from} -> {receivers}"), &text),
                ..last.clone()
            });
        }
        story.lines.sort_by_key(|line| line.record);
    }

    fn stuck_for(&self, end: Time) -> Duration {
        end - self.healed_at.unwrap_or(end)
    }

    /// Whether a series outlasts the first quarter of the time since the heal. That allows for an exponential backoff.
    fn goes_on(&self, series: &Series, end: Time) -> bool {
        series.last.time + self.stuck_for(end) / 4 * 3 >= end
    }

    fn add_reply(&mut self, id: OperationId, reply: &str, here: StoryLine, gathered: &Gathered, changes: &Changes) {
        let (client, Some(operation)) = (id.client, self.open.remove(&id)) else { return };
        let Some(SameReplies { series, operations, retries, .. }) =
            self.replies.get_mut(&client).filter(|same| same.reply == reply)
        else {
            let (reply, series) = (reply.to_owned(), Series::new(&here));
            self.replies.insert(client, SameReplies { reply, series, operations: [operation].into(), retries: 0 });
            self.before_retries.take_if(|before| before.client == client);
            return;
        };
        series.add(here);
        *retries += u64::from(!operations.insert(operation));
        if self.before_retries.is_none() && *retries >= RETRIES_MIN << self.copies {
            let event = series.first.event;
            self.before_retries =
                Some(BeforeRetries { client, event, events: gathered.through(event), changes: changes.through(event) });
            self.copies += 1;
        }
    }

    fn add_message(&mut self, from: NodeId, to: NodeId, message: &str, here: StoryLine) {
        if self.messages.len() == MESSAGES_MAX {
            let worth = |series: &Series| (series.count.min(REPEATS_MIN), series.last.record);
            let mut all = Vec::from_iter(self.messages.values().map(|(_, series)| worth(series)));
            all.sort_unstable();
            self.messages.retain(|_, (_, series)| worth(series) > all[MESSAGES_MAX / 2]);
        }
        let (receivers, series) =
            self.messages.entry((from, message.to_owned())).or_insert_with(|| (BTreeSet::new(), Series::new(&here)));
        receivers.insert(to);
        series.add(here);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim::{Class, Finding, TracedEvent};

    /// Whether a client retries whose 20 calls after the heal have these operations, and all the same reply.
    fn retries(operation: fn(u32) -> String) -> bool {
        let (client, end) = (NodeId::client(1), Time::from_nanos(41));
        let violation = Finding::new(Class::Liveness, "", sim::Claim::Text(String::new()), end, 41);
        let call = |ordinal| -> [TracedEvent; 2] {
            let id = OperationId { client, ordinal };
            [Event::Invoked { id, operation: operation(ordinal) }, Event::Responded { id, reply: "same".into() }]
        };
        let events = [Event::Plan(PlanEvent::Healed { core: Vec::new() })].into_iter().chain((0..20).flat_map(call));
        let mut repetition = Repetition::default();
        for (event, what) in (0..).zip(events) {
            let record = Record::new(event, Time::from_nanos(event), Some(client), what);
            repetition.observe(event, &record, &Gathered::about(&violation), &Changes::default());
        }
        repetition.before_retries(end).is_some()
    }

    #[test]
    fn repeated_operations_are_retries_and_different_ones_are_none() {
        assert!(retries(|ordinal| format!("read k{}", ordinal % 3)));
        assert!(!retries(|ordinal| format!("write {ordinal}")));
    }
}
