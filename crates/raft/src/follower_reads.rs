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
    /// The time at which all unserved reads are refused. Each new question moves it.
    pub(crate) deadline: Duration,
}

/// The name of a question to the leader. No node uses one twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct QuestionId {
    /// The incarnation of the follower.
    pub incarnation: u64,
    /// The number of the question in this incarnation.
    pub number: u64,
}

impl FollowerReads {
    pub(crate) fn requests(&self) -> Vec<RequestId> {
        [self.asked.as_slice(), &self.waiting].concat()
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        // The node adds the deadline, because only it knows whether reads still wait.
        let Self { waiting, asked, deadline: _ } = self;
        for requests in [waiting, asked] {
            digest.count(requests.len());
            requests.iter().for_each(|request| digest.word(request.0));
        }
    }
}
