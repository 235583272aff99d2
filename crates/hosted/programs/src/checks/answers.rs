//! Counts the operations without an answer, also in a program that no model judges, and looks for answers with data.

use std::collections::BTreeMap;

use oracle::isolation::Reads;
use oracle::linearizability::Answer;
use oracle::{messages, replicated};
use sim::labels::RECOVERY;
use sim::{BrokenProperty, Caveats, Checks, Evaluated, Event, Extent, Gap, Observed, UNANSWERED};

use crate::record::{Recorded, is_returned};
use crate::vocabulary::Vocabulary;

#[derive(Clone, Copy, Default)]
pub(crate) struct AnswerCounter {
    /// Whether its clients are linked programs. The engine judges their `recovery`, and a scenario may ignore that by its name.
    has_recovery: bool,
    /// The number of rejected and unknown operations.
    unanswered: u64,
    /// Whether a transaction has read a value, or a client has received a message or an element. Other workloads leave it unknown.
    has_data: Option<bool>,
}

impl AnswerCounter {
    pub(crate) fn new(has_recovery: bool) -> AnswerCounter {
        AnswerCounter { has_recovery, ..AnswerCounter::default() }
    }
}

impl Checks<Vocabulary> for AnswerCounter {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<BrokenProperty>) {
        let Event::Responded { reply, .. } = observed.what else { return };
        self.unanswered += u64::from(!is_returned(reply));
        if self.has_data != Some(true) {
            self.has_data = self.has_data.max(has_data(reply));
        }
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        let recovery = Evaluated { property: RECOVERY, liveness: true, times: 1, extent: Extent::default() };
        properties.extend(self.has_recovery.then_some(recovery));
    }

    fn reached(&self, counts: &mut BTreeMap<&'static str, u64>) {
        counts.extend((self.unanswered > 0).then_some((UNANSWERED, self.unanswered)));
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        caveats.gaps.extend(self.has_data.map(|has_data| (Gap::NoDataRead, !has_data)));
    }
}

fn has_data(reply: &Recorded) -> Option<bool> {
    match (reply.read::<Answer<Reads>>(), reply.read::<messages::Reply>()) {
        (Some(Answer::Returned(reads)), _) => Some(reads.iter().any(|values| !values.is_empty())),
        (_, Some(Answer::Returned(output))) => {
            Some(matches!(output, messages::Output::Received(all) if !all.is_empty()))
        }
        _ => match reply.read::<replicated::Reply>()? {
            Answer::Returned(output) => Some(matches!(output, replicated::Output::Elements(all) if !all.is_empty())),
            Answer::Unknown | Answer::Rejected => None,
        },
    }
}
