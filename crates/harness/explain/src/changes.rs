//! The steps that have changed the state of a node, and the order in which they matter.
//!
//! A state can go wrong long before a property notices. Most changes since then are routine, such as a log that grows. So a change
//! counts more if its kind is rare, if it is the last of its kind, and if it has a value that the violation names.
//!
//! Without states, the messages between nodes stand for them: a heartbeat with a new epoch differs from the one before it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::messages::Message;
use sim::explaining::{Difference, Kind, differences};
use sim::{Event, Finding, NodeId, NodeState, Record, Taken};

/// The number of last steps whose changes are kept.
const STEPS_MAX: usize = 1 << 14;

/// The number of fields that a line shows.
const FIELDS_MAX: usize = 5;

/// A change counts so many times less at a node without evidence, and without a value of the violation.
const BYSTANDER_FACTOR: usize = 2;
const UNNAMED_FACTOR: usize = 4;

/// A value identifies something if each node has it in at most so many changes, on average.
const MENTIONS_MAX: usize = 4;

/// The changes along a run.
#[derive(Clone, Default)]
pub(super) struct Changes {
    /// They outlast a crash, so a boot shows what the node has forgotten.
    states: BTreeMap<NodeId, String>,
    /// The last message of each sender, receiver and variant, if messages stand for the states.
    messages: Option<BTreeMap<(NodeId, NodeId, String), String>>,
    /// The changed fields, by event and node.
    steps: BTreeMap<(u64, NodeId), Vec<Difference>>,
    /// The number of changes of each kind, at all nodes.
    counts: BTreeMap<Kind, usize>,
}

impl Changes {
    pub(super) fn of_messages() -> Changes {
        Changes { messages: Some(BTreeMap::new()), ..Changes::default() }
    }

    pub(super) fn add(&mut self, NodeState { node, event, text }: &NodeState) {
        if let Some(old) = self.states.insert(*node, text.clone()) {
            self.compare(&old, text, (*event, *node));
        }
    }

    pub(super) fn observe(&mut self, record: &Record) {
        let Some(node) = record.node else { return };
        match (&record.what, &mut self.messages, Message::of(record)) {
            // A node with a status has a state only at its boots, and the difference between these is not that of one step.
            (Event::Status(_), ..) => _ = self.states.remove(&node),
            // No process has received it.
            (Event::Arrived { taken: Taken::Nobody | Taken::Reset, .. }, ..) => {}
            (_, Some(last), Some(Message { peer, is_sent: false, text, .. }))
                if !peer.is_client() && !node.is_client() =>
            {
                let variant = text.split(|it: char| !it.is_alphanumeric()).next().unwrap_or_default();
                self.states.entry(node).or_default();
                if let Some(old) = last.insert((peer, node, variant.to_owned()), text.to_owned()) {
                    self.compare(&old, text, (record.event, node));
                }
            }
            _ => {}
        }
    }

    fn compare(&mut self, old: &str, new: &str, step: (u64, NodeId)) {
        // `msg_type: MsgAppend to: 2 from: 1 ter… -> msg_type: MsgAppend to: 2 from: 1 ter…` says less than the message itself.
        let is_cut = |field: &Difference| field.text.contains(" -> ") && field.text.contains('…');
        for field in differences(old, new).into_iter().filter(|field| self.messages.is_none() || !is_cut(field)) {
            *self.counts.entry(field.kind.clone()).or_default() += 1;
            self.steps.entry(step).or_default().push(field);
        }
        if self.steps.len() > STEPS_MAX {
            self.steps.pop_first();
        }
    }

    /// Returns the changes up to an event.
    pub(super) fn through(&self, last: u64) -> Changes {
        let mut earlier = self.clone();
        earlier.steps.retain(|(event, _), _| *event <= last);
        earlier
    }

    pub(super) fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Describes what a step has changed, the rarest change first.
    pub(super) fn describe(&self, event: u64, node: NodeId) -> Option<String> {
        let mut fields: Vec<&Difference> = self.steps.get(&(event, node))?.iter().collect();
        fields.sort_by_key(|field| self.count(field));
        let text = |Difference { path, text, .. }: &Difference| match path.is_empty() {
            true => text.clone(),
            false => format!("{path}: {text}"),
        };
        let mut texts: Vec<String> = fields.iter().copied().take(FIELDS_MAX).map(text).collect();
        texts.extend((fields.len() > FIELDS_MAX).then(|| format!("{} more", fields.len() - FIELDS_MAX)));
        let verb =
            if self.messages.is_some() { "gets a message that differs from the previous one:" } else { "changes" };
        Some(format!("{verb} {}", texts.join("; ")))
    }

    /// Returns the steps by their event and node, the most telling first.
    pub(super) fn ranked(&self, violation: &Finding) -> Vec<(u64, NodeId)> {
        let message = violation.message();
        let named = self.named_values(&message);
        let (mut ages, mut ranked) = (BTreeMap::new(), BTreeSet::new());
        for (&(event, node), fields) in self.steps.iter().rev() {
            let cost = |index: usize| {
                let field = &fields[index];
                let is_named = values(&field.text).any(|value| named.contains(value));
                let age = ages.entry((node, &field.kind, is_named)).or_insert(0);
                *age += 1;
                *age * self.count(field) * if is_named { 1 } else { UNNAMED_FACTOR }
            };
            let cost = (0..fields.len()).map(cost).min().unwrap_or_default();
            let has_evidence = violation.node == Some(node) || violation.witnesses.iter().any(|it| it.node == node);
            ranked.insert((cost * if has_evidence { 1 } else { BYSTANDER_FACTOR }, Reverse(event), node));
        }
        ranked.into_iter().map(|(_, Reverse(event), node)| (event, node)).collect()
    }

    /// Returns the values in the first line of the explanation that few changes have.
    fn named_values<'a>(&self, message: &'a str) -> BTreeSet<&'a str> {
        let mut mentions = BTreeMap::new();
        mentions.extend(message.lines().take(1).flat_map(values).map(|value| (value, 0)));
        for value in self.steps.values().flatten().flat_map(|field| values(&field.text)) {
            mentions.get_mut(value).into_iter().for_each(|count| *count += 1);
        }
        mentions.retain(|_, count| *count <= MENTIONS_MAX * self.states.len());
        mentions.into_keys().collect()
    }

    fn count(&self, field: &Difference) -> usize {
        self.counts[&field.kind]
    }
}

/// Returns the numbers and the quoted words of a text.
fn values(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|it: char| !it.is_alphanumeric() && !matches!(it, '.' | '"'));
    words.filter(|word| word.starts_with(|it: char| it.is_ascii_digit() || it == '"'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_that_is_down_learns_nothing() {
        let (mut changes, node) = (Changes::of_messages(), NodeId::node(2));
        for (event, taken) in [(1, Taken::Handled), (2, Taken::Nobody), (3, Taken::Reset), (4, Taken::Handled)] {
            let (from, message) = (NodeId::node(1), format!("Heartbeat {{ epoch: {event} }}"));
            let what = Event::Arrived { from, tag: sim::Hex(0), occurrence: 0, message, taken };
            let (time, digest) = (sim::Time::ZERO, sim::Digest::START);
            changes.observe(&with!(Record::new(event, time, Some(node), what), digest = digest));
        }
        assert_eq!([2, 3].map(|event| changes.describe(event, node)), [None, None]);
        assert_eq!(
            changes.describe(4, node).as_deref(),
            Some("gets a message that differs from the previous one: epoch: 1 -> 4")
        );
    }

    #[test]
    fn message_shows_a_change_only_if_the_line_can_name_it() {
        let (mut changes, node) = (Changes::of_messages(), NodeId::node(1));
        let opaque =
            |index| format!("Peer(msg_type: MsgAppendResponse to: 1 from: 2 term: 1 commit: 1 index: {index})");
        changes.compare(&opaque(1), &opaque(2), (1, node));
        assert!(changes.is_empty());
        changes.compare("Heartbeat { epoch: 1 }", "Heartbeat { epoch: 2 }", (2, node));
        assert_eq!(
            changes.describe(2, node).as_deref(),
            Some("gets a message that differs from the previous one: epoch: 1 -> 2")
        );
    }
}
