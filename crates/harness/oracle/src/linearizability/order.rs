//! The order in which operations took effect, according to the system.

use std::collections::BTreeMap;

use super::answer::Answer;
use super::model::Model;

/// A known order. It explains an answer without a search.
///
/// Each operation takes effect between its invocation and its answer, so an order that explains all answers proves the
/// history linearizable.
#[derive(Clone, Debug)]
pub(super) struct Order<M: Model> {
    state: M,
    /// Writes that may still take effect.
    writes: BTreeMap<u64, M::Operation>,
    /// The outputs of writes that took effect, until their answers.
    outputs: BTreeMap<u64, M::Output>,
    /// Reads that await their answer.
    reads: BTreeMap<u64, Read<M>>,
    /// The writes that took effect while a read was open.
    past: Vec<M::Operation>,
}

#[derive(Clone, Debug)]
struct Read<M: Model> {
    operation: M::Operation,
    /// The state before the first write that took effect since the read began, and the place of this write in the past.
    ///
    /// The outputs since then follow from it. Their values can be long, and most reads see the last one.
    before: Option<(M, usize)>,
}

impl<M: Model> Default for Order<M> {
    fn default() -> Order<M> {
        let (writes, outputs, reads) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        Order { state: M::default(), writes, outputs, reads, past: Vec::new() }
    }
}

impl<M: Model> Order<M> {
    pub(super) fn invoke(&mut self, id: u64, operation: M::Operation) {
        if M::writes(&operation, None) {
            self.writes.insert(id, operation);
        } else {
            self.reads.insert(id, Read { operation, before: None });
        }
    }

    /// Lets an open operation take effect. Only the first time counts.
    ///
    /// A repeated read takes effect several times, and the client may see any output. So reads are no part of the order.
    pub(super) fn take_effect(&mut self, id: u64) {
        let Some(operation) = self.writes.remove(&id) else { return };
        for read in self.reads.values_mut().filter(|read| read.before.is_none()) {
            read.before = Some((self.state.clone(), self.past.len()));
        }
        self.outputs.insert(id, self.state.apply(&operation));
        if !self.reads.is_empty() {
            self.past.push(operation);
        }
    }

    /// Ends an operation. Returns whether the order explains the answer.
    pub(super) fn explains(&mut self, id: u64, answer: &Answer<M::Output>) -> bool {
        if let Some(read) = self.reads.remove(&id) {
            let is_explained = if let Answer::Returned(output) = answer { self.has_shown(read, output) } else { true };
            if self.reads.is_empty() {
                self.past.clear();
            }
            return is_explained;
        }
        let done = self.outputs.remove(&id);
        if *answer != Answer::Unknown {
            self.writes.remove(&id);
        }
        match answer {
            Answer::Returned(output) => done.as_ref() == Some(output),
            Answer::Rejected => done.is_none(),
            Answer::Unknown => true,
        }
    }

    /// Whether a read could have had this output at some time since it began.
    fn has_shown(&mut self, Read { operation, before }: Read<M>, output: &M::Output) -> bool {
        if self.state.apply(&operation) == *output {
            return true;
        }
        let Some((mut state, from)) = before else { return false };
        self.past[from..].iter().any(|write| {
            let is_shown = state.apply(&operation) == *output;
            state.apply(write);
            is_shown
        })
    }
}
