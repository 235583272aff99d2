//! The steps of a traced run, and what makes two of them alike.

use std::collections::BTreeSet;
use std::mem::discriminant;
use std::ops::Range;

use sim::{Event, Input, NodeId, Record, Taken, Target, Time, TracedEvent, content_hash};

/// The words of a message that tell its kind. Later ones are mostly its content.
const WORDS_MAX: usize = 6;

/// One call of a process, with its effects.
pub(super) struct Step {
    pub(super) process: NodeId,
    pub(super) time: Time,
    /// The address and the latency of each message that it has sent.
    pub(super) messages: Vec<(Target, u64)>,
    pub(super) uses_disk: bool,
    /// The kinds of its input and its effects. Two steps are alike if these are equal, whatever their processes and numbers are.
    kinds: BTreeSet<u64>,
}

/// Collects the new kinds of step from the records of a run.
pub(super) struct NewSteps<'a> {
    /// The kinds that earlier runs have had, or this one so far.
    seen: &'a mut BTreeSet<BTreeSet<u64>>,
    period: Range<Time>,
    /// The last step, with the number of its event.
    open: Option<(u64, Step)>,
    new: Vec<Step>,
}

impl<'a> NewSteps<'a> {
    pub(super) fn new(seen: &'a mut BTreeSet<BTreeSet<u64>>, period: Range<Time>) -> NewSteps<'a> {
        NewSteps { seen, period, open: None, new: Vec::new() }
    }

    pub(super) fn finish(mut self) -> Vec<Step> {
        self.close();
        self.new
    }

    fn close(&mut self) {
        self.new.extend(self.open.take().map(|(_, step)| step).filter(|step| self.seen.insert(step.kinds.clone())));
    }

    pub(super) fn take(&mut self, record: &Record) {
        let process = record.node.filter(|_| self.period.contains(&record.time));
        let Some((process, kind)) = process.and_then(|process| Some((process, kind(&record.what)?))) else { return };
        if self.open.as_ref().is_some_and(|(event, step)| (*event, step.process) != (record.event, process)) {
            self.close();
        }
        let (_, step) = self.open.get_or_insert_with(|| {
            let kinds = BTreeSet::from([u64::from(process.is_client())]);
            (record.event, Step { process, time: record.time, messages: Vec::new(), uses_disk: false, kinds })
        });
        step.kinds.insert(kind);
        step.uses_disk |= matches!(record.what, Event::Disk(_));
        if let Event::Sent { to, tag, occurrence, latency_ns: Some(latency_ns), is_planned: false, .. } = record.what
            && to != process
        {
            step.messages.push((Target::Message { from: process, to, tag, occurrence }, latency_ns));
        }
    }
}

/// Returns the kind of an input or an effect of a process.
fn kind(event: &TracedEvent) -> Option<u64> {
    Some(match event {
        Event::Arrived { message, taken: Taken::Handled, .. } | Event::Took(Input::Message { message, .. }) => {
            content_hash(&("received", words(message)))
        }
        Event::Deadline | Event::Took(Input::Deadline) => content_hash("deadline"),
        Event::Sent { message, .. } => content_hash(&("sent", words(message))),
        Event::Fact(fact) => content_hash(fact.label),
        Event::Reached { label } => content_hash(label),
        Event::Disk(request) => content_hash(&("disk", discriminant(request))),
        _ => return None,
    })
}

/// Returns the first words of a message that have no digit.
fn words(text: &str) -> Vec<&str> {
    let is_word = |word: &&str| !word.is_empty() && word.chars().all(char::is_alphabetic);
    text.split(|it: char| !it.is_alphanumeric()).filter(is_word).take(WORDS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_alike_if_only_their_numbers_differ() {
        assert_eq!(words("Vote { term: 3, to: n1, granted: true }"), words("Vote { term: 41, to: n2, granted: true }"));
        assert_ne!(words("Vote { term: 3, granted: true }"), words("Vote { term: 3, granted: false }"));
    }
}
