//! The requests to one port. They go to its pages in turn, one at a time.

use std::time::Duration;

use clients::internal::poller::{Answer, Poll};
use sim::Time;

use super::Phase;
use super::page::{Page, PageState, Streak, Tally};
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
            Phase::Learning(_) => page.state == PageState::Unknown,
            Phase::Faults => page.takes_load(),
            Phase::Healed => matches!(page.state, PageState::Judged(_)) && !page.is_steady(self.enough()),
        }
    }

    pub(super) fn has_work(&self, phase: Phase) -> bool {
        self.pages.iter().any(|page| self.wants(page, phase))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.sent_at.is_none()
    }

    /// Returns the line for the poller, if a request is due.
    pub(super) fn request(&mut self, phase: Phase, now: Time) -> Option<String> {
        if !self.is_idle() || now < self.due {
            return None;
        }
        let mut turns = (1..=self.pages.len()).map(|step| (self.turn + step) % self.pages.len());
        self.turn = turns.find(|turn| self.wants(&self.pages[*turn], phase))?;
        self.sent_at = Some(now);
        let path = self.is_probed.then_some(&*self.pages[self.turn].path);
        Some(format!("{}\n", Poll { server: &self.server, path, timeout: self.timeout }))
    }

    /// Takes the answer to the open request.
    pub(super) fn hear(&mut self, answer: &Answer, phase: Phase, now: Time) {
        let waited = now - self.sent_at.take().expect("the poller answers only requests");
        self.speaks_http |= answer.status().is_some();
        if *answer == Answer::Foreign && !self.speaks_http {
            for page in &mut self.pages {
                (page.state, page.last) = (PageState::Dropped, Some(Answer::Foreign));
            }
            return;
        }
        let is_probe = !self.is_probed;
        self.is_probed |= !matches!(answer, Answer::Unreached(_));
        if is_probe && self.speaks_http {
            return;
        }
        let (enough, count) = (self.enough(), self.pages.len() as u32);
        let page = &mut self.pages[self.turn];
        let was_good = page.streak.count > 0;
        let is_good = page.hear(answer.clone(), waited);
        if let (PageState::Unknown, Some(status), true) = (page.state, page.status(), page.is_steady(enough)) {
            page.state = PageState::Judged(status);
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
    }

    pub(super) fn begin_recovery(&mut self, now: Time) {
        self.due = now;
        self.forget_streaks();
        self.pages.iter_mut().for_each(|page| page.tally = Tally::default());
    }

    pub(super) fn forget_streaks(&mut self) {
        self.pages.iter_mut().for_each(|page| page.streak = Streak::default());
    }

    fn enough(&self) -> Duration {
        self.recover_within / 6 / self.pages.len() as u32
    }
}

#[cfg(test)]
mod tests {
    use sim::NodeId;

    use super::*;

    const BOUND: Duration = Duration::from_secs(60);

    /// Returns the status of the request with this index and time.
    type Server<'a> = &'a mut dyn FnMut(u32, Time) -> u16;

    /// Returns whether the port ends its phase within the bound, if each answer takes this time.
    fn settles(port: &mut Port, phase: Phase, delay: Duration, server: Server<'_>) -> bool {
        let (start, mut index) = (port.due, 0);
        let mut now = start;
        while now - start < BOUND && port.request(phase, now).is_some() {
            now = now + delay.min(port.timeout);
            let answer = match delay < port.timeout {
                true => Answer::Status(server(index, now), String::new()),
                false => Answer::Lost("did not answer in time".into()),
            };
            port.hear(&answer, phase, now);
            (now, index) = (now.max(port.due), index + 1);
        }
        !port.has_work(phase)
    }

    /// Returns none if the page never gets steady before the faults.
    fn recovers(before: Server<'_>, after: Server<'_>, delay: Duration) -> Option<bool> {
        let site = Site { node: NodeId::node(1), port: 80, program: 0, paths: vec!["/".into()], key: None };
        let mut port = Port::new("web:80".into(), &site, BOUND);
        settles(&mut port, Phase::Learning(Time::ZERO), Duration::ZERO, before).then(|| {
            port.begin_recovery(port.due);
            settles(&mut port, Phase::Healed, delay, after)
        })
    }

    #[test]
    fn a_page_must_answer_as_well_as_before_and_for_good() {
        for (before, after, expected) in [
            (&[200][..], &[302][..], Some(true)),
            (&[200], &[429], Some(true)),
            (&[200], &[404], Some(false)),
            (&[200], &[200, 200, 200, 500], Some(false)),
            (&[401], &[404], Some(true)),
            (&[404], &[502], Some(false)),
            (&[200, 500], &[500], None),
            (&[200, 404], &[200, 404], None),
            (&[404, 200], &[404, 200], None),
        ] {
            let cycle = |statuses: &'static [u16]| move |index: u32, _: Time| statuses[index as usize % statuses.len()];
            let verdict = recovers(&mut cycle(before), &mut cycle(after), Duration::ZERO);
            assert_eq!(verdict, expected, "{before:?} {after:?}");
        }
    }

    #[test]
    fn a_slow_start_a_large_pool_a_rate_limit_and_a_slow_network_are_no_failures() {
        let failing = |count: u32| move |index: u32, _: Time| if index < count { 502 } else { 200 };
        assert_eq!(recovers(&mut failing(50), &mut failing(90), Duration::ZERO), Some(true));
        assert_eq!(recovers(&mut failing(0), &mut failing(0), Duration::from_secs(12)), Some(true));
        let mut free_at = Time::ZERO;
        let mut limited = |_: u32, now: Time| match now >= free_at {
            true => {
                free_at = now + Duration::from_secs(2);
                200
            }
            false => 503,
        };
        assert_eq!(recovers(&mut failing(0), &mut limited, Duration::ZERO), Some(true));
    }
}
