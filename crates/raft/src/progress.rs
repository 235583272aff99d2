//! The replication progress of one follower, as its leader knows it.

use crate::digest::Digest;
use crate::id::Index;
use crate::log::Log;

/// How a leader currently sends to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mode {
    /// The leader does not know where the logs match. It may send one append to find out.
    Probe,
    /// The probe is under way. The next one follows with the heartbeat or after a reply.
    ProbeSent,
    /// The logs match. The leader sends new entries without waiting for replies, up to a window of unacknowledged
    /// entries. These are the entries between `matched` and `next`, so the window needs no state of its own.
    Replicate,
    /// The follower needs entries that the leader has compacted, and gets a snapshot first.
    Snapshot,
}

/// The replication progress of one follower (Raft figure 2, `nextIndex` and `matchIndex`).
///
/// `matched < next` always holds, and `matched` never decreases during a leadership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    matched: Index,
    next: Index,
    mode: Mode,
}

impl Progress {
    /// Returns the last index through which the follower's log is known to match, durably.
    #[must_use]
    pub fn matched(&self) -> Index {
        self.matched
    }

    /// Returns the index of the first entry in the next append.
    #[must_use]
    pub fn next(&self) -> Index {
        self.next
    }

    /// Returns how the leader currently sends.
    #[must_use]
    pub fn mode(&self) -> Mode {
        self.mode
    }

    /// Starts with no knowledge of the follower. The first probe assumes that it has all entries before `next`.
    pub(crate) fn new(next: Index) -> Self {
        assert!(next > Index::ZERO, "invariant: the next index is at least 1, received 0");
        Self { matched: Index::ZERO, next, mode: Mode::Probe }
    }

    /// Whether entries may be sent now, without waiting for the next heartbeat.
    pub(crate) fn may_send(&self, window: usize) -> bool {
        matches!(self.mode, Mode::Probe | Mode::Replicate) && self.room(window) > 0
    }

    /// Returns how many more entries may be sent. A probe assumes that none are under way.
    pub(crate) fn room(&self, window: usize) -> usize {
        match self.mode {
            Mode::Probe | Mode::ProbeSent | Mode::Snapshot => window,
            Mode::Replicate => {
                let under_way = usize::try_from(self.next.0 - self.matched.next().0).unwrap_or(usize::MAX);
                window.saturating_sub(under_way)
            }
        }
    }

    /// Returns the bytes of the entries under way.
    pub(crate) fn bytes_in_flight(&self, log: &Log) -> usize {
        match self.mode {
            Mode::Replicate if self.matched < self.next.previous() => log.bytes(self.matched, self.next.previous()),
            _ => 0,
        }
    }

    /// Records an append with the entries before `end`.
    pub(crate) fn sent(&mut self, end: Index) {
        match self.mode {
            Mode::Probe | Mode::ProbeSent => self.mode = Mode::ProbeSent,
            Mode::Replicate => self.next = self.next.max(end),
            Mode::Snapshot => {}
        }
        self.check();
    }

    /// Records that the follower gets a snapshot.
    pub(crate) fn offered_snapshot(&mut self) {
        self.mode = Mode::Snapshot;
    }

    /// Records that the follower has all entries through `matched`. A repeated or overtaken acknowledgement changes
    /// nothing: lowering `matched` could take back an acknowledgement that was already counted.
    pub(crate) fn accepted(&mut self, matched: Index) {
        if matched < self.matched {
            return;
        }
        self.matched = matched;
        match self.mode {
            Mode::Replicate => self.next = self.next.max(matched.next()),
            // Restart from the known match, even if this reply was a repeated one. Sending too much is harmless.
            Mode::Probe | Mode::ProbeSent | Mode::Snapshot => {
                self.mode = Mode::Replicate;
                self.next = matched.next();
            }
        }
        self.check();
    }

    /// Records that the follower's log does not match at `previous`. `hint` is the last index at which the logs may
    /// still match. Returns false, and changes nothing, if the reply is stale.
    ///
    /// When probing, only the reply to the current probe counts, so `previous` must be the index it asked about.
    /// Otherwise a rejection repeated by the network would move the probe a second time.
    #[must_use]
    pub(crate) fn rejected(&mut self, previous: Index, hint: Index) -> bool {
        let asked = self.next.previous();
        let is_current = match self.mode {
            Mode::Probe | Mode::ProbeSent => previous == asked,
            // After a loss, any append under way may be the first that does not match.
            Mode::Replicate => previous <= asked,
            Mode::Snapshot => false,
        };
        // A follower never loses acknowledged entries, so this rejection was sent before the acknowledgement.
        if !is_current || previous <= self.matched {
            return false;
        }
        // `hint` is at most the leader's last index. The new probe must lie before `previous` to make progress, and
        // after `matched`, because the logs match up to there.
        self.next = hint.next().min(previous).max(self.matched.next());
        self.mode = Mode::Probe;
        self.check();
        true
    }

    pub(crate) fn digest(&self, digest: &mut Digest) {
        let Self { matched, next, mode } = self;
        digest.word(matched.0);
        digest.word(next.0);
        digest.word(*mode as u64);
    }

    fn check(&self) {
        assert!(self.matched < self.next, "invariant: matched < next, found {self:?}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Mode::{Probe, ProbeSent, Replicate, Snapshot};

    fn progress(matched: u64, next: u64, mode: Mode) -> Progress {
        Progress { matched: Index(matched), next: Index(next), mode }
    }

    #[test]
    fn sending_completes_a_probe_and_advances_a_pipeline() {
        let table = [
            (progress(3, 8, Probe), 12, progress(3, 8, ProbeSent)),
            (progress(3, 8, ProbeSent), 8, progress(3, 8, ProbeSent)),
            (progress(3, 8, Replicate), 12, progress(3, 12, Replicate)),
            (progress(3, 8, Replicate), 8, progress(3, 8, Replicate)),
            (progress(3, 8, Snapshot), 12, progress(3, 8, Snapshot)),
        ];
        for (before, end, after) in table {
            let mut progress = before;
            progress.sent(Index(end));
            assert_eq!(progress, after, "{before:?} sent before {end}");
        }
    }

    #[test]
    fn a_pipeline_fills_its_window_and_a_probe_sends_one_append() {
        let table = [
            (progress(3, 4, Replicate), 4, 4, true),
            (progress(3, 7, Replicate), 4, 1, true),
            (progress(3, 8, Replicate), 4, 0, false),
            (progress(3, 20, Replicate), 4, 0, false),
            (progress(0, 8, Probe), 4, 4, true),
            (progress(0, 8, ProbeSent), 4, 4, false),
            (progress(0, 8, Snapshot), 4, 4, false),
        ];
        for (progress, window, room, may_send) in table {
            assert_eq!((progress.room(window), progress.may_send(window)), (room, may_send), "{progress:?}");
        }
    }

    #[test]
    fn an_acknowledgement_never_lowers_the_match() {
        let table = [
            (progress(0, 8, ProbeSent), 7, progress(7, 8, Replicate)),
            (progress(3, 8, ProbeSent), 3, progress(3, 4, Replicate)),
            (progress(3, 8, ProbeSent), 2, progress(3, 8, ProbeSent)),
            (progress(3, 8, Replicate), 5, progress(5, 8, Replicate)),
            (progress(3, 8, Replicate), 9, progress(9, 10, Replicate)),
            (progress(5, 8, Replicate), 4, progress(5, 8, Replicate)),
            (progress(3, 8, Snapshot), 20, progress(20, 21, Replicate)),
        ];
        for (before, matched, after) in table {
            let mut progress = before;
            progress.accepted(Index(matched));
            assert_eq!(progress, after, "{before:?} accepted {matched}");
        }
    }

    #[test]
    fn a_rejection_never_moves_the_probe_back_to_matched_entries() {
        let table = [
            // (before, previous, hint, after)
            (progress(0, 8, ProbeSent), 7, 4, Some(progress(0, 5, Probe))),
            (progress(0, 8, ProbeSent), 7, 0, Some(progress(0, 1, Probe))),
            // A hint at or beyond the rejection must still move the probe back.
            (progress(0, 8, ProbeSent), 7, 7, Some(progress(0, 7, Probe))),
            (progress(5, 8, ProbeSent), 7, 1, Some(progress(5, 6, Probe))),
            (progress(3, 12, Replicate), 9, 6, Some(progress(3, 7, Probe))),
            // Stale: not the current probe, matched since, or never sent.
            (progress(0, 8, ProbeSent), 6, 2, None),
            (progress(0, 8, ProbeSent), 9, 2, None),
            (progress(7, 8, ProbeSent), 7, 2, None),
            (progress(9, 12, Replicate), 9, 2, None),
            (progress(3, 8, Replicate), 8, 2, None),
            (progress(3, 8, Snapshot), 7, 2, None),
        ];
        for (before, previous, hint, after) in table {
            let mut progress = before;
            let moved = progress.rejected(Index(previous), Index(hint));
            assert_eq!(moved.then_some(progress), after, "{before:?} rejected {previous}, hint {hint}");
            if !moved {
                assert_eq!(progress, before, "a stale rejection changes nothing");
            }
        }
    }

    #[test]
    fn no_sequence_of_replies_lowers_the_match_or_next_below_it() {
        // Every sequence of three replies: indices 0 to 4, both kinds of reply.
        for code in 0..50_u64.pow(3) {
            let mut progress = Progress::new(Index(4));
            for step in 0..3 {
                let answer = code / 50_u64.pow(step) % 50;
                let (a, b) = (Index(answer / 2 % 5), Index(answer / 10));
                let matched_before = progress.matched;
                if answer % 2 == 0 {
                    progress.accepted(a);
                } else {
                    let next_before = progress.next;
                    let moved = progress.rejected(a, b);
                    assert!(!moved || progress.next < next_before, "every rejection moves the probe back");
                }
                assert!(progress.matched >= matched_before && progress.next > progress.matched);
                progress.sent(Index(5));
            }
        }
    }
}
