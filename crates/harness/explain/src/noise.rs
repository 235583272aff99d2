//! The lines that explain nothing about executables.

use super::events::Events;
use super::phrase::phrase_text;
use super::slice::phrase_alone;
use super::{Draft, Rank};
use sim::{Event, ProcessEvent};

/// Removes the bytes of packets, outdated facts, and the restarts by which a client goes from its set-up to its script and its check.
pub(super) fn remove(drafts: &mut Vec<Draft>, events: &Events) {
    let is_answer = |event: &u64| events.of(*event).any(|(_, it)| matches!(it.what, Event::Responded { .. }));
    let evidence = drafts.iter().filter(|draft| draft.rank == Rank::Evidence).map(|draft| draft.line.event);
    let answers: Vec<u64> = evidence.filter(is_answer).filter_map(|event| Some(events.origin(event)?.1)).collect();
    drafts.retain_mut(|draft| {
        // The last fact of a process can be older than all kept records.
        let Some(record) = events.get(draft.line.record) else { return draft.rank != Rank::Rest };
        match record.what {
            _ if draft.rank == Rank::Evidence => true,
            // It matters which server has answered.
            Event::Sent { to, .. } if answers.contains(&draft.line.record) => {
                draft.line.text =
                    phrase_text(&events.wording, record.node, &format!("answers {}", events.wording.node(to)));
                true
            }
            Event::Sent { .. } => false,
            Event::Fact(_) => draft.rank != Rank::Rest,
            Event::Process(_) if record.node.is_some_and(|node| node.is_client()) => false,
            // Without the fact "is ready".
            Event::Process(ProcessEvent::Booted { .. }) => {
                draft.line.text = phrase_alone(events, draft.line.record, |_| true);
                true
            }
            _ => true,
        }
    });
}
