//! The requests to one port. They go to its pages in turn, one at a time.

use std::time::Duration;

use clients::internal::visitor::{Answer, Visit};
use sim::Time;

use super::Phase;
use super::page::{Page, Standing, Streak};
use crate::scenario_file::model::traffic::Site;

/// The time between two requests for a page, before and after the faults.
const PAUSE: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_secs(5);

/// A pool can fail once for each of its connections, so the pause grows only after this many failures.
const QUICK_RETRIES: u32 = 32;

/// The pause doubles this often for a port that has never spoken HTTP. It may count each try as a bad handshake.
const DOUBLINGS_MAX: u32 = 5;

/// The status with which nginx limits a rate.
const UNAVAILABLE: u16 = 503;

pub(super) struct Port {
    /// Such as `web:80`.
    pub(super) server: String,
    pub(super) pages: Vec<Page>,
    recover_within: Duration,
    /// Whether a probe has reached it.
    is_probed: bool,
    speaks_http: bool,
    /// The page of the open or the last request.
    turn: usize,
    /// The start of the open request.
    sent_at: Option<Time>,
    pub(super) due: Time,
    pause: Duration,
    timeout: Duration,
}

impl Port {
    pub(super) fn new(server: String, site: &Site, recover_within: Duration) -> Port {
        Port {
            server,
            pages: site.paths.iter().map(|path| Page::new(path, site.key.is_some())).collect(),
            recover_within,
            is_probed: false,
            speaks_http: false,
            turn: site.paths.len() - 1,
            sent_at: None,
            due: Time::ZERO,
            pause: PAUSE.min(recover_within / 80),
            timeout: TIMEOUT,
        }
    }

    /// Whether a page needs a further request.
    pub(super) fn wants(&self, page: &Page, phase: Phase) -> bool {
        match phase {
            Phase::Starting | Phase::Done => false,
            Phase::Learning(_) => page.standing == Standing::Unknown,
            Phase::Faults => page.takes_load(),
            Phase::Healed => matches!(page.standing, Standing::Judged(_)) && !page.is_steady(self.enough()),
        }
    }

    pub(super) fn has_work(&self, phase: Phase) -> bool {
        self.pages.iter().any(|page| self.wants(page, phase))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.sent_at.is_none()
    }

    /// Returns the line for the visitor, if a request is due.
    pub(super) fn request(&mut self, phase: Phase, now: Time) -> Option<String> {
        if !self.is_idle() || now < self.due {
            return None;
        }
        let mut turns = (1..=self.pages.len()).map(|step| (self.turn + step) % self.pages.len());
        self.turn = turns.find(|turn| self.wants(&self.pages[*turn], phase))?;
        self.sent_at = Some(now);
        let path = self.is_probed.then_some(&*self.pages[self.turn].path);
        Some(format!("{}\n", Visit { server: &self.server, path, timeout: self.timeout }))
    }

    /// Takes the answer to the open request. Returns its page if the answer differs from the one before.
    pub(super) fn hear(&mut self, answer: &Answer, phase: Phase, now: Time) -> Option<&Page> {
        let waited = now - self.sent_at.take().expect("the visitor answers only requests");
        self.speaks_http |= answer.status().is_some();
        if *answer == Answer::Foreign && !self.speaks_http {
            for page in &mut self.pages {
                (page.standing, page.last) = (Standing::Dropped, Some(Answer::Foreign));
            }
            return None;
        }
        let is_probe = !self.is_probed;
        self.is_probed |= !matches!(answer, Answer::Unreached(_));
        if is_probe && self.speaks_http {
            return None;
        }
        let (enough, count) = (self.enough(), self.pages.len() as u32);
        let page = &mut self.pages[self.turn];
        let (was_good, before) = (page.streak.count > 0, page.status());
        let is_good = page.hear(answer.clone(), waited);
        if let (Standing::Unknown, Some(status), true) = (page.standing, page.status(), page.is_steady(enough)) {
            page.standing = Standing::Judged(status);
        }
        if phase != Phase::Faults && was_good && answer.status() == Some(UNAVAILABLE) {
            self.pause = (2 * self.pause).min(self.recover_within / 24);
        }
        // The network of a seed can be much slower than that of its warm-up.
        if phase == Phase::Healed && !is_good && waited >= self.timeout {
            self.timeout = (2 * self.timeout).min(4 * TIMEOUT);
        }
        let factor = match is_good {
            true => 1,
            false if self.speaks_http => 1 + page.tally.failures / QUICK_RETRIES,
            false => 1 << page.tally.failures.min(DOUBLINGS_MAX),
        };
        self.due = now + self.pause * factor / count;
        (page.status() != before).then_some(page)
    }

    pub(super) fn forget_streaks(&mut self) {
        self.pages.iter_mut().for_each(|page| page.streak = Streak::default());
    }

    fn enough(&self) -> Duration {
        self.recover_within / 6 / self.pages.len() as u32
    }
}
