//! The reads of a follower. They need a commit index from its leader.

use std::time::Duration;

use crate::digest::Digest;
use crate::id::RequestId;

/// The reads of a follower that wait for its leader.
#[derive(Clone, Debug, Default)]
pub(crate) struct FollowerReads {
    /// The reads for the next question.
    pub(crate) waiting: Vec<RequestId>,
    /// The reads that the last question is for. The list is empty after the answer.
    pub(crate) asked: Vec<RequestId>,
    /// When the last question expires, if it has no answer.
    pub(crate) deadline: Duration,
}

/// The name of a question to the leader. No node uses one twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct QuestionId {
    /// The incarnation of the follower.
    pub incarnation: u64,
    /// The number of the question in this incarnation.
    pub number: u64,
}

impl FollowerReads {
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        (!self.asked.is_empty()).then_some(self.deadline)
    }

    pub(crate) fn requests(&self) -> Vec<RequestId> {
        [self.asked.as_slice(), &self.waiting].concat()
    }

    pub(crate) fn digest(&self, now: Duration, digest: &mut Digest) {
        let Self { waiting, asked, deadline: _ } = self;
        self.next_deadline().iter().for_each(|deadline| digest.remaining(*deadline, now));
        for requests in [waiting, asked] {
            digest.count(requests.len());
            requests.iter().for_each(|request| digest.word(request.0));
        }
    }
}
