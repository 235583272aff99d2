//! One path on one port, and the rule by which it answers well.

use std::time::Duration;

use clients::internal::poller::Answer;

/// The good answers in a row that make a page steady. One would not do: a server with several workers may have lost only one of them.
pub(super) const STREAK: u32 = 10;

const TOO_MANY_REQUESTS: u16 = 429;

pub(super) struct Page {
    pub(super) path: String,
    pub(super) state: PageState,
    /// Whether the file names it. An error such as 404 is then no answer.
    is_named: bool,
    pub(super) streak: Streak,
    pub(super) last: Option<Answer>,
    /// The requests since the start, and later those since the heal.
    pub(super) tally: Tally,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PageState {
    /// The warm-up waits for it.
    Unknown,
    /// It has steadily answered with this status, and must answer as well after the heal.
    Judged(u16),
    /// It has answered well, but a container of the same kind has not. So its answer may depend on a role that faults can move.
    OfRole(u16),
    /// It gets no further request.
    Dropped,
}

/// The latest good answers.
#[derive(Clone, Copy, Default)]
pub(super) struct Streak {
    pub(super) count: u32,
    /// The time that the poller has waited for them.
    waited: Duration,
}

#[derive(Default)]
pub(super) struct Tally {
    pub(super) requests: u32,
    pub(super) failures: u32,
    pub(super) last_failure: Option<Answer>,
}

impl Page {
    pub(super) fn new(path: &str, is_named: bool) -> Page {
        let (streak, tally) = Default::default();
        Page { path: path.to_owned(), state: PageState::Unknown, is_named, streak, last: None, tally }
    }

    /// Takes an answer, and returns whether it is good.
    pub(super) fn hear(&mut self, answer: Answer, waited: Duration) -> bool {
        let is_good = answer.status().is_some_and(|status| self.accepts(status));
        self.tally.requests += 1;
        if is_good {
            // After the heal a success needs a whole streak of successes, so it needs one before the faults too.
            if self.state == PageState::Unknown && self.status() >= Some(400) && answer.status() < Some(400) {
                self.streak = Streak::default();
            }
            self.streak = Streak { count: self.streak.count + 1, waited: self.streak.waited + waited };
        } else {
            self.streak = Streak::default();
            self.tally.failures += 1;
            self.tally.last_failure = Some(answer.clone());
        }
        // A rate limit tells nothing about the page, so the answer before it stays.
        if !is_good || self.last.is_none() || answer.status() != Some(TOO_MANY_REQUESTS) {
            self.last = Some(answer);
        }
        is_good
    }

    /// A slow page has no time for a whole streak, so two answers do if they have taken `enough`.
    pub(super) fn is_steady(&self, enough: Duration) -> bool {
        self.streak.count >= STREAK || (self.streak.count >= 2 && self.streak.waited >= enough)
    }

    /// Whether it gets requests during the faults. Those for a page such as 404 would test little, and hide the warning `no_traffic`.
    pub(super) fn takes_load(&self) -> bool {
        matches!(self.state, PageState::Judged(..400) | PageState::OfRole(..400))
    }

    pub(super) fn status(&self) -> Option<u16> {
        self.last.as_ref()?.status()
    }

    fn accepts(&self, status: u16) -> bool {
        let demands_success = self.is_named || self.takes_load();
        status == TOO_MANY_REQUESTS || status < if demands_success { 400 } else { 500 }
    }
}
