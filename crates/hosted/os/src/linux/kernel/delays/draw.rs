//! Draws the delays of one plan.
//!
//! Nobody knows in advance how many places a test passes. So the chance of a place falls with each visit: a loop gets a few delays,
//! and so does a line that runs once.

use crate::delay::{Delay, DelayKind, DelayPlace};
use crate::linux::kernel::base::{MILLISECOND_NS, Random};

/// The longest delay of a plan is its budget, halved so many times: from 800 ms down to 0.1 ms by default.
const HALVINGS: [u32; 7] = [0, 1, 2, 4, 6, 9, 13];

/// The first visit of a place gets a delay in one of so many cases.
const ODDS_OF_CALLS: [u64; 7] = [2, 4, 8, 16, 32, 64, 128];
const ODDS_OF_SITES: [u64; 5] = [8, 32, 128, 512, 2_048];
const ODDS_OF_PREEMPTIONS: [u64; 4] = [2, 4, 8, 32];

/// An interpreter passes thousands of sites in each test. So their odds grow after each group of so many delays.
const SITE_DELAYS_PER_STEP: u64 = 64;

/// Linux often switches to the thread that was just woken. Each plan does so in this many of eight cases.
const WAKEUP_PREEMPTIONS: [u64; 4] = [0, 1, 4, 7];
const WAKEUP_VISITS_MAX: u32 = 64;

/// A busy `ksoftirqd` delivers a packet after a few time slices.
const DELIVERY_MAX_NS: u64 = 20 * MILLISECOND_NS;

/// The times of a system call on a slow machine, and the share of the plans that have one.
const SLOW_CALLS_NS: [u64; 3] = [10_000, 50_000, 250_000];
const PLANS_PER_SLOW: u64 = 8;

/// A test that sleeps in place of a wait fails only if another thread is late by that very time. So one of so many plans aims its delays
/// at the timers of other threads, with these odds.
const PLANS_PER_AIMING: u64 = 2;
const ODDS_OF_AIMING: [u64; 3] = [1, 2, 8];

/// How long such a delay lasts beyond the timer, so that the woken thread runs first.
const LEAD_NS: u64 = MILLISECOND_NS;

pub(super) struct Draw {
    seed: u64,
    has_rare: bool,
    budget_ns: u64,
    /// A position in [`HALVINGS`].
    longest: usize,
    odds_of_calls: u64,
    odds_of_sites: Option<u64>,
    site_delays: u64,
    /// Whether no thread waits for any time. A wait would part two threads that must be in the same few lines at once.
    only_preempts: bool,
    wakeup_preemptions: u64,
    odds_of_aiming: Option<u64>,
}

impl Draw {
    pub(super) fn new(seed: u64, budget_ns: u64, has_rare: bool, plans_per_sites: u64) -> Draw {
        let mut random = Random(seed);
        let has_sites = random.draw().is_multiple_of(plans_per_sites);
        let only_preempts = has_sites && random.below(2) == 0;
        let odds_of_sites =
            if only_preempts { pick(ODDS_OF_PREEMPTIONS, &mut random) } else { pick(ODDS_OF_SITES, &mut random) };
        Draw {
            seed: random.draw(),
            has_rare,
            budget_ns,
            longest: random.below(HALVINGS.len()),
            odds_of_calls: pick(ODDS_OF_CALLS, &mut random),
            odds_of_sites: has_sites.then_some(odds_of_sites),
            site_delays: 0,
            only_preempts,
            wakeup_preemptions: pick(WAKEUP_PREEMPTIONS, &mut random),
            odds_of_aiming: (!only_preempts && random.draw().is_multiple_of(PLANS_PER_AIMING))
                .then(|| pick(ODDS_OF_AIMING, &mut random)),
        }
    }

    pub(super) fn has_sites(&self) -> bool {
        self.odds_of_sites.is_some()
    }

    /// Returns a delay that holds for the whole plan.
    pub(super) fn lasting(&self, kind: DelayKind) -> Option<Delay> {
        let mut random = Random(Random(self.seed ^ kind as u64).draw());
        // JavaScript and `jq` round larger numbers.
        let seed = random.draw() >> 16;
        let value = match kind {
            DelayKind::Slow => random.draw().is_multiple_of(PLANS_PER_SLOW).then(|| pick(SLOW_CALLS_NS, &mut random)),
            _ => (!kind.is_rare() || (self.has_rare && random.below(2) == 0)).then_some(seed),
        };
        Some(Delay { kind, key: 0, value: value? })
    }

    /// Whether the plan may [outlast a timer](Self::outlasting) at this place.
    pub(super) fn aims_at(&self, place: DelayPlace) -> bool {
        self.odds_of_aiming.is_some() && !matches!(place, DelayPlace::Site(_) | DelayPlace::Packet(_))
    }

    /// Decides whether the running thread waits until a timer has fired, which takes this time.
    pub(super) fn outlasting(&self, key: u32, visits: u32, timer_ns: u64) -> Option<Delay> {
        let mut random = Random(Random(!self.seed ^ u64::from(key) << 8).draw());
        let is_chosen = random.draw().is_multiple_of(self.odds_of_aiming? * u64::from(visits + 1));
        is_chosen.then_some(Delay { kind: DelayKind::Wait, key, value: timer_ns + LEAD_NS })
    }

    /// Decides at a place that the running thread has visited so often before.
    pub(super) fn at(&mut self, key: u32, place: DelayPlace, visits: u32) -> Option<Delay> {
        let mut random = Random(Random(self.seed ^ u64::from(key) << 8).draw());
        let is_site = matches!(place, DelayPlace::Site(_));
        let odds = match is_site {
            true => self.odds_of_sites? * (1 + self.site_delays / SITE_DELAYS_PER_STEP),
            false => self.odds_of_calls,
        };
        if !random.draw().is_multiple_of(odds * u64::from(visits + 1)) {
            let may_preempt = matches!(place, DelayPlace::AfterWaking(_)) && visits < WAKEUP_VISITS_MAX;
            let preempts = may_preempt && random.draw() % 8 < self.wakeup_preemptions;
            return preempts.then_some(Delay { kind: DelayKind::Wait, key, value: 0 });
        }
        let shorter = self.longest + random.below(HALVINGS.len() - self.longest);
        let scale = if random.below(2) == 0 { self.longest } else { shorter };
        let most_ns = self.budget_ns >> HALVINGS[scale];
        self.site_delays += u64::from(is_site);
        let time_ns = most_ns - random.draw() % (most_ns / 2 + 1);
        let (kind, value) = match (place, random.below(8)) {
            _ if self.only_preempts => (DelayKind::Wait, 0),
            (DelayPlace::Packet(_), _) => (DelayKind::Delivery, time_ns.min(DELIVERY_MAX_NS)),
            (_, 0) => (DelayKind::Throttle, time_ns),
            (_, 1..4) => (DelayKind::Wait, 0),
            _ => (DelayKind::Wait, time_ns),
        };
        Some(Delay { kind, key, value })
    }
}

fn pick<const N: usize>(values: [u64; N], random: &mut Random) -> u64 {
    values[random.below(N)]
}
