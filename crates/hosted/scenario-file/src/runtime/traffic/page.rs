//! One path on one port, and the rule by which it answers well.

use std::time::Duration;

use clients::poller::Answer;
use sim::Time;

use super::TrafficPhase;

/// The good answers in a row that make a page steady without faults.
pub(super) const STREAK: u32 = 10;

/// Those that show its recovery. A server that has lost one worker of eight gives so many in one run of fifty.
const RECOVERY_STREAK: u32 = 30;

/// Those after a relapse, because any server gives a short streak now and then. The warm-up shows that the page can give so many.
const LONG_STREAK: u32 = 60;

const TOO_MANY_REQUESTS: u16 = 429;

/// What all pages of a port have in common.
#[derive(Clone, Copy)]
pub(super) struct PageRules {
    pub(super) recover_within: Duration,
    pub(super) paths: u32,
}

pub(super) struct Page {
    pub(super) path: String,
    pub(super) state: PageState,
    rules: PageRules,
    /// Whether an error such as 404 is no answer from the start. The file has named it, or it is an heir.
    demands_success: bool,
    habits: PageBaseline,
    pub(super) streak: SuccessStreak,
    /// The first of its latest answers with 429, and their number.
    limited: Option<(Time, u32)>,
    quota: RateLimitState,
    /// The end of its wait after a 429.
    pub(super) due: Time,
    pub(super) last: Option<Answer>,
    /// Whether a rate limit has outlasted the time after the heal, so that the run cannot judge the page.
    pub(super) has_escaped: bool,
    /// The requests since the start, and later those since the heal.
    pub(super) tally: RequestCounts,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PageState {
    /// The warm-up waits for it.
    Unknown,
    /// It has steadily answered with this status, and must answer as well after the heal.
    Judged(u16),
    /// Its node has refused it without faults, and may take over the role of another one. It gets requests once that one fails.
    Heir { is_asked: bool },
    /// It gets no further request.
    Dropped,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ResponseGrade {
    Good,
    /// A rate limit tells nothing about the page.
    Limited,
    Bad,
}

/// Tells a quota that our own requests have used up from a 429 that a fault has left behind.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RateLimitState {
    Unknown,
    /// The last answer was good, and no server has started since.
    Open,
    /// A 429 has directly followed such an answer.
    Spent,
}

/// What a page has done without faults, and so may do after the heal.
#[derive(Clone, Copy, Default)]
struct PageBaseline {
    /// It has failed after it was steady.
    is_flaky: bool,
    /// It is an endless stream, or leads away from the published pages.
    is_unfinished: bool,
    /// Its rate limit lasts longer than a run can wait.
    is_limited: bool,
}

/// The latest answers without a failure.
#[derive(Clone, Copy, Default)]
pub(super) struct SuccessStreak {
    /// The good ones.
    pub(super) count: u32,
    /// The time that the poller has waited for these.
    waited: Duration,
    began: Option<Time>,
    /// The time until the last good one.
    lasted: Duration,
    is_throttled: bool,
    /// Whether an earlier streak has ended in a failure.
    follows_relapse: bool,
}

#[derive(Default)]
pub(super) struct RequestCounts {
    pub(super) requests: u32,
    pub(super) failures: u32,
    pub(super) last_failure: Option<Answer>,
}

impl Page {
    pub(super) fn new(path: &str, is_named: bool, rules: PageRules) -> Page {
        Page {
            path: path.to_owned(),
            state: PageState::Unknown,
            rules,
            demands_success: is_named,
            habits: PageBaseline::default(),
            streak: SuccessStreak::default(),
            limited: None,
            quota: RateLimitState::Unknown,
            has_escaped: false,
            due: Time::ZERO,
            last: None,
            tally: RequestCounts::default(),
        }
    }

    /// Returns the page that shows whether this one has begun to serve, if it has refused to so far.
    pub(super) fn heir(&self) -> Option<Page> {
        let has_refused = !matches!(self.last, None | Some(Answer::Status(..400, _) | Answer::Foreign));
        let heir = || Page { state: PageState::Heir { is_asked: false }, ..Page::new(&self.path, true, self.rules) };
        // A standby may send each browser to its leader, under a name that only the real deployment knows.
        let leads_away = matches!(self.last, Some(Answer::Unfinished(300..400, _)));
        (leads_away || (has_refused && !self.takes_load())).then(heir)
    }

    pub(super) fn hear(&mut self, answer: Answer, waited: Duration, phase: TrafficPhase, now: Time) -> ResponseGrade {
        let is_learning = matches!(phase, TrafficPhase::Learning(_));
        let grade = self.grade(&answer, is_learning, now);
        self.tally.requests += 1;
        self.quota = match (grade, self.quota) {
            (ResponseGrade::Good, _) => RateLimitState::Open,
            (ResponseGrade::Limited, RateLimitState::Open | RateLimitState::Spent) => RateLimitState::Spent,
            // A request that gets no answer leaves a spent quota as it is.
            (ResponseGrade::Bad, RateLimitState::Spent) if answer.status().is_none() => RateLimitState::Spent,
            _ => RateLimitState::Unknown,
        };
        // After the heal a success needs a whole streak of successes, so it needs one before the faults too.
        let has_declined =
            matches!(self.state, PageState::Unknown | PageState::Judged(400..)) && self.status() >= Some(400);
        if is_learning && has_declined && grade == ResponseGrade::Good && answer.status() < Some(400) {
            (self.state, self.streak) = (PageState::Unknown, SuccessStreak::default());
        }
        let (streak, began) = (self.streak, self.streak.began.unwrap_or(now));
        self.streak = match grade {
            ResponseGrade::Good => {
                let (count, waited) = (streak.count + 1, streak.waited + waited);
                SuccessStreak { count, waited, began: Some(began), lasted: now - began, ..streak }
            }
            ResponseGrade::Limited => SuccessStreak { began: Some(began), is_throttled: true, ..streak },
            ResponseGrade::Bad => SuccessStreak {
                follows_relapse: streak.follows_relapse || streak.count > 0,
                ..SuccessStreak::default()
            },
        };
        if grade != ResponseGrade::Good {
            self.tally.failures += 1;
            self.tally.last_failure = Some(answer.clone());
        }
        self.habits.is_flaky |= is_learning && grade == ResponseGrade::Bad && self.state != PageState::Unknown;
        // The answer before a rate limit stays.
        if self.last.is_none() || answer.status() != Some(TOO_MANY_REQUESTS) {
            self.last = Some(answer);
        }
        if let (PageState::Unknown, Some(status), true) = (self.state, self.status(), self.has_streak(STREAK)) {
            self.state = PageState::Judged(status);
            self.habits.is_unfinished = matches!(self.last, Some(Answer::Unfinished(..)));
        }
        grade
    }

    /// Whether it needs a further request.
    pub(super) fn is_open(&self, phase: TrafficPhase) -> bool {
        match (phase, self.state) {
            (TrafficPhase::Learning(_), PageState::Unknown) => true,
            (TrafficPhase::Learning(_), PageState::Judged(_)) => !self.habits.is_flaky && !self.has_streak(LONG_STREAK),
            (TrafficPhase::Faults, _) => self.takes_load(),
            (TrafficPhase::Healed, PageState::Judged(_) | PageState::Heir { is_asked: true }) => !self.has_recovered(),
            _ => false,
        }
    }

    pub(super) fn has_recovered(&self) -> bool {
        self.has_streak(self.streak_to_recover())
    }

    pub(super) fn streak_to_recover(&self) -> u32 {
        match self.streak.follows_relapse {
            _ if self.habits.is_flaky => 1,
            true => LONG_STREAK,
            false => RECOVERY_STREAK,
        }
    }

    pub(super) fn begin_recovery(&mut self) {
        (self.streak, self.tally, self.limited, self.due) =
            (SuccessStreak::default(), RequestCounts::default(), None, Time::ZERO);
    }

    /// Takes the start of any server.
    pub(super) fn on_start(&mut self) {
        if self.quota == RateLimitState::Open {
            self.quota = RateLimitState::Unknown;
        }
    }

    /// Whether a quota has kept the page at 429 for two thirds of the time to recover.
    pub(super) fn is_out_of_quota(&self, now: Time) -> bool {
        self.quota == RateLimitState::Spent
            && self.limited.is_some_and(|(since, _)| now - since >= self.rules.recover_within * 2 / 3)
    }

    /// The number of its latest answers with 429.
    pub(super) fn refusals(&self) -> u32 {
        self.limited.map_or(0, |(_, count)| count)
    }

    /// Whether it gets requests during the faults. Those for a page such as 404 would test little, and hide the warning `no_traffic`.
    pub(super) fn takes_load(&self) -> bool {
        matches!(self.state, PageState::Judged(..400))
    }

    pub(super) fn status(&self) -> Option<u16> {
        self.last.as_ref()?.status()
    }

    fn grade(&mut self, answer: &Answer, is_learning: bool, now: Time) -> ResponseGrade {
        if answer.status() == Some(TOO_MANY_REQUESTS) {
            let (since, count) = self.limited.unwrap_or((now, 0));
            self.limited = Some((since, count + 1));
            let wait = if let Answer::Later(wait) = answer { *wait } else { Duration::ZERO };
            self.habits.is_limited |= is_learning && now - since + wait >= self.rules.recover_within / 4;
            return if self.habits.is_limited { ResponseGrade::Good } else { ResponseGrade::Limited };
        }
        self.limited = None;
        let is_good = match *answer {
            Answer::Status(status, _) => status < if self.demands_success || self.takes_load() { 400 } else { 500 },
            Answer::Unfinished(..) => self.habits.is_unfinished || self.state == PageState::Unknown,
            _ => false,
        };
        if is_good { ResponseGrade::Good } else { ResponseGrade::Bad }
    }

    /// A slow page or a rate limit leaves no time for a whole streak, so fewer answers do if they have taken long.
    fn has_streak(&self, length: u32) -> bool {
        let (SuccessStreak { count, waited, lasted, is_throttled, .. }, rules) = (self.streak, self.rules);
        let is_slow = count >= 2 && waited >= rules.recover_within / 6 / rules.paths;
        let is_long = count >= if is_throttled { 2 } else { STREAK } && lasted >= rules.recover_within / 3;
        count >= length || is_slow || is_long
    }
}
