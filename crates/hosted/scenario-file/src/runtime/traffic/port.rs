//! The requests to one port. They go to its pages in turn, one at a time.
//!
//! With one open request, a server with one thread and a short backlog loses none, and a port that hangs holds up no other port.

use std::time::Duration;

use clients::poller::{Answer, DISCOVER, Poll};
use sim::Time;

use super::TrafficPhase;
use super::page::{Page, PageRules, PageState, ResponseGrade, SuccessStreak};
use crate::model::traffic::PublishedPort;

/// The time between two requests for a page, before and after the faults.
const PAUSE: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_secs(5);

/// A pool can fail once for each of its connections, so the pause grows only after this many failures.
const QUICK_RETRIES: u32 = 32;

/// The pause doubles this often for a port that has never spoken HTTP. It may count each try as a bad handshake.
const DOUBLINGS_MAX: u32 = 5;

/// The status with which nginx limits a rate.
const UNAVAILABLE: u16 = 503;

pub(super) struct PolledPort {
    /// Such as `web:80`.
    pub(super) server: String,
    pub(super) pages: Vec<Page>,
    rules: PageRules,
    /// Whether a probe has reached it.
    is_probed: bool,
    speaks_http: bool,
    /// Whether it looks for other pages if `/` is refused.
    may_discover: bool,
    /// The page of the open or the last request.
    turn: usize,
    /// The start of the open request.
    sent_at: Option<Time>,
    pub(super) due: Time,
    pause: Duration,
    throttle: ThrottleVerdict,
    timeout: Duration,
    healed_at: Time,
}

/// Whether a 503 after a good answer is a rate limit, or a broken worker. Only a rate limit ends when the requests slow down.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ThrottleVerdict {
    Unseen,
    /// It has come without faults.
    Known,
    /// It has come after the heal, and has ended this pause.
    Suspected(Duration),
    Refuted,
}

impl PolledPort {
    pub(super) fn new(server: String, site: &PublishedPort, recover_within: Duration) -> PolledPort {
        let rules = PageRules { recover_within, paths: site.paths.len() as u32 };
        PolledPort {
            server,
            pages: site.paths.iter().map(|path| Page::new(path, site.key.is_some(), rules)).collect(),
            rules,
            is_probed: false,
            speaks_http: false,
            may_discover: site.key.is_none(),
            turn: site.paths.len() - 1,
            sent_at: None,
            due: Time::ZERO,
            pause: PAUSE.min(recover_within / 80),
            throttle: ThrottleVerdict::Unseen,
            timeout: TIMEOUT,
            healed_at: Time::ZERO,
        }
    }

    /// Returns the time of the next request, if a page needs one.
    pub(super) fn next_request(&self, phase: TrafficPhase) -> Option<Time> {
        self.pages.iter().filter(|page| page.is_open(phase)).map(|page| page.due.max(self.due)).min()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.sent_at.is_none()
    }

    /// Returns the line for the poller, if a request is due.
    pub(super) fn request(&mut self, phase: TrafficPhase, now: Time) -> Option<String> {
        if !self.is_idle() || now < self.due {
            return None;
        }
        let is_refused = matches!(self.pages[0].state, PageState::Judged(400..));
        if self.may_discover && is_refused && matches!(phase, TrafficPhase::Learning(_)) {
            (self.may_discover, self.sent_at) = (false, Some(now));
            return Some(format!("{}\n", Poll { server: &self.server, path: Some(DISCOVER), timeout: self.timeout }));
        }
        let mut turns = (1..=self.pages.len()).map(|step| (self.turn + step) % self.pages.len());
        self.turn = turns.find(|turn| self.pages[*turn].is_open(phase) && self.pages[*turn].due <= now)?;
        self.sent_at = Some(now);
        let path = self.is_probed.then_some(&*self.pages[self.turn].path);
        Some(format!("{}\n", Poll { server: &self.server, path, timeout: self.timeout }))
    }

    /// Takes the answer to the open request.
    pub(super) fn hear(&mut self, answer: &Answer, phase: TrafficPhase, now: Time) {
        let waited = now - self.sent_at.take().expect("the poller answers only requests");
        if let Answer::Pages(paths) = answer {
            self.rules.paths += paths.len() as u32;
            let paths = paths.iter().filter(|_| matches!(phase, TrafficPhase::Learning(_)));
            return self.pages.extend(paths.map(|path| Page::new(path, false, self.rules)));
        }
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
        let page = &mut self.pages[self.turn];
        let was_good = page.streak.count > 0 && page.refusals() == 0;
        let grade = page.hear(answer.clone(), waited, phase, now);
        let failures = page.tally.failures;
        if phase != TrafficPhase::Faults
            && was_good
            && (grade == ResponseGrade::Limited || answer.status() == Some(UNAVAILABLE))
        {
            self.change_pace(grade, phase);
        }
        // The network of a seed can be much slower than that of its warm-up.
        if phase == TrafficPhase::Healed && grade == ResponseGrade::Bad && waited >= self.timeout {
            self.timeout = (2 * self.timeout).min(4 * TIMEOUT);
        }
        if grade == ResponseGrade::Limited {
            self.back_off(answer, phase, now);
        }
        let factor = match grade {
            ResponseGrade::Good | ResponseGrade::Limited => 1,
            ResponseGrade::Bad if self.speaks_http => 1 + failures / QUICK_RETRIES,
            ResponseGrade::Bad => 1 << failures.min(DOUBLINGS_MAX),
        };
        self.due = now + self.pause * factor / self.rules.paths;
    }

    pub(super) fn begin_recovery(&mut self, now: Time) {
        (self.due, self.healed_at) = (now, now);
        self.pages.iter_mut().for_each(Page::begin_recovery);
    }

    pub(super) fn forget_streaks(&mut self) {
        self.pages.iter_mut().for_each(|page| page.streak = SuccessStreak::default());
    }

    /// Takes a 429 or a 503 after a good answer.
    fn change_pace(&mut self, grade: ResponseGrade, phase: TrafficPhase) {
        let pause_max = self.rules.recover_within / 24;
        let doubled = (2 * self.pause).min(pause_max);
        (self.pause, self.throttle) = match self.throttle {
            throttle if grade == ResponseGrade::Limited => (doubled, throttle),
            ThrottleVerdict::Unseen if phase == TrafficPhase::Healed => {
                (pause_max, ThrottleVerdict::Suspected(self.pause))
            }
            ThrottleVerdict::Unseen | ThrottleVerdict::Known => (doubled, ThrottleVerdict::Known),
            ThrottleVerdict::Suspected(pause) => (pause, ThrottleVerdict::Refuted),
            ThrottleVerdict::Refuted => return,
        };
    }

    /// Lets the page of the last request wait after a 429. The other pages go on.
    fn back_off(&mut self, answer: &Answer, phase: TrafficPhase, now: Time) {
        let (page, bound) = (&mut self.pages[self.turn], self.rules.recover_within);
        let asked = if let Answer::Later(wait) = answer { *wait } else { Duration::ZERO };
        page.due = now + self.pause.saturating_mul(2u32.saturating_pow(page.refusals())).min(bound / 8).max(asked);
        // The run has no time to test this promise. A server that has already broken one gets no such credit.
        let is_too_late = page.refusals() == 1 && !asked.is_zero() && now + asked > self.healed_at + bound * 2 / 3;
        if phase == TrafficPhase::Healed && (is_too_late || (asked.is_zero() && page.is_out_of_quota(now))) {
            (page.state, page.has_escaped) = (PageState::Dropped, true);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim::NodeId;

    use super::*;

    const BOUND: Duration = Duration::from_secs(60);

    /// Returns the status of the request with this index, at this time of its phase.
    type Server<'a> = &'a mut dyn FnMut(u32, Duration) -> u16;

    /// These stand for an endless body, and for a 429 whose `Retry-After` has the seconds above this number.
    const ENDLESS: u16 = 0;
    const LATER: u16 = 1_000;

    /// Returns whether the port ends its phase within the bound, if each answer takes this time.
    fn settles(port: &mut PolledPort, phase: TrafficPhase, delay: Duration, server: Server<'_>) -> bool {
        let (start, mut index) = (port.due, 0);
        while let Some(now) = port.next_request(phase).filter(|now| *now - start < BOUND) {
            port.request(phase, now).expect("it is due");
            let answer = match server(index, now - start) {
                _ if delay >= port.timeout => Answer::Lost("did not answer in time".into()),
                ENDLESS => Answer::Unfinished(200, String::new()),
                later @ LATER.. => Answer::Later(Duration::from_secs((later - LATER).into())),
                status => Answer::Status(status, String::new()),
            };
            port.hear(&answer, phase, now + delay.min(port.timeout));
            (port.due, index) = (port.due.max(now), index + 1);
        }
        port.next_request(phase).is_none()
    }

    /// Returns none if the page never gets steady before the faults.
    fn recovers(before: Server<'_>, after: Server<'_>, delay: Duration) -> Option<bool> {
        let site = PublishedPort::plain(NodeId::node(1), 80);
        let mut port = PolledPort { may_discover: false, ..PolledPort::new("web:80".into(), &site, BOUND) };
        settles(&mut port, TrafficPhase::Learning(Time::ZERO), Duration::ZERO, before).then(|| {
            port.pages.iter_mut().for_each(Page::on_start);
            port.begin_recovery(port.due);
            settles(&mut port, TrafficPhase::Healed, delay, after)
        })
    }

    fn failing(count: u32) -> impl FnMut(u32, Duration) -> u16 {
        move |index, _| if index < count { 502 } else { 200 }
    }

    /// Allows a request every two seconds.
    fn limiting(status: u16) -> impl FnMut(u32, Duration) -> u16 {
        let mut free_at = Duration::ZERO;
        move |_, now| {
            let is_free = now >= free_at;
            free_at = if is_free { now + Duration::from_secs(2) } else { free_at };
            if is_free { 200 } else { status }
        }
    }

    #[test]
    fn a_page_must_answer_as_well_as_before_and_for_good() {
        let rarely = [vec![200; 25], vec![500]].concat();
        for (before, after, expected) in [
            (&[200][..], &[302][..], Some(true)),
            (&[200], &[404], Some(false)),
            (&[200], &[200, 200, 200, 500], Some(false)),
            (&[200], &rarely, Some(false)),
            (&rarely, &rarely, Some(true)),
            (&rarely, &[500], Some(false)),
            (&[200], &[ENDLESS], Some(false)),
            (&[ENDLESS], &[ENDLESS], Some(true)),
            (&[401], &[404], Some(true)),
            (&[404], &[502], Some(false)),
            (&[200, 500], &[500], None),
            (&[200, 404], &[200, 404], None),
            (&[404, 200], &[404, 200], None),
            (&[200], &[429], Some(false)),
            (&[200, 429], &[429], Some(false)),
            (&[200], &[429, 429, 500], Some(false)),
            (&[200], &[429, 429, 200], Some(true)),
            (&[429], &[429], Some(true)),
            (&[200], &[LATER + 1], Some(false)),
            (&[200], &[LATER + 30], Some(false)),
            (&[200], &[LATER + 900], Some(true)),
        ] {
            let cycle = |statuses: &[u16], index: u32| statuses[index as usize % statuses.len()];
            let verdict =
                recovers(&mut |index, _| cycle(before, index), &mut |index, _| cycle(after, index), Duration::ZERO);
            assert_eq!(verdict, expected, "{before:?} {after:?}");
        }
    }

    #[test]
    fn a_quota_that_the_traffic_has_used_up_is_no_failure() {
        let mut quota = |index: u32, _| if index < 5 { 200 } else { 429 };
        assert_eq!(recovers(&mut failing(0), &mut quota, Duration::ZERO), Some(true));
        let mut after_error = |index: u32, _| [200, 500].get(index as usize).copied().unwrap_or(429);
        assert_eq!(recovers(&mut failing(0), &mut after_error, Duration::ZERO), Some(false));
    }

    #[test]
    fn a_random_part_of_errors_rarely_passes() {
        for (status, one_in, most) in [(500, 4, 0), (500, 8, 6), (503, 4, 10)] {
            let passes = (0..100).filter(|seed| {
                let mut broken =
                    |index: u32, _| if sim::mix(*seed, index.into()).is_multiple_of(one_in) { status } else { 200 };
                recovers(&mut failing(0), &mut broken, Duration::ZERO) == Some(true)
            });
            let count = passes.count();
            assert!(count <= most, "{status}, one in {one_in}: {count}");
        }
    }

    #[test]
    fn a_slow_start_a_large_pool_a_rate_limit_and_a_slow_network_are_no_failures() {
        assert_eq!(recovers(&mut failing(50), &mut failing(90), Duration::ZERO), Some(true));
        assert_eq!(recovers(&mut failing(0), &mut failing(0), Duration::from_secs(12)), Some(true));
        let mut pool = |index: u32, _| if index < 40 && index % 2 == 1 { 500 } else { 200 };
        assert_eq!(recovers(&mut failing(0), &mut pool, Duration::ZERO), Some(true));
        for status in [429, 503] {
            assert_eq!(recovers(&mut failing(0), &mut limiting(status), Duration::ZERO), Some(true));
            assert_eq!(recovers(&mut limiting(status), &mut limiting(status), Duration::ZERO), Some(true));
        }
        let mut window = |_, now: Duration| if now.as_secs() < 45 { 429 } else { 200 };
        assert_eq!(recovers(&mut failing(0), &mut window, Duration::ZERO), Some(true));
    }
}
