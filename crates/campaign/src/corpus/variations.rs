//! Looks for a stored failure in variations of its case.
//!
//! One more system call shifts all later decisions of the simulated Linux. So the case of a race usually passes after an edit that has
//! fixed nothing. Its variations keep the nodes, the workload, the faults and the knobs, which still make the race likely.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sim::internal::is_hosted;
use sim::internal::model::{Action, Plan};
use sim::{Case, DROPPED_SWITCHES, Domain, FINGERPRINT_PREFIX, Hex, LEARNED_PREFIX, Outcome, RunOptions, mix};

use super::{with_origin, write};
use crate::environment::progress::SLOW;
use crate::environment::{Place, within};
use crate::run::{Expect, Failure, Memo, Runs, StoredCase};

/// The number of variations. They miss a race that shows in one run of 100 less often than once in 100 times.
const VARIATIONS: u64 = 500;

/// The events of all variations together, and the number of variations that even a longer case gets.
const EVENTS_MAX: u64 = 100_000;
const VARIATIONS_MIN: u64 = 10;

/// The decisions that depend on the timing of a program.
const DOMAINS: [Domain; 5] = [Domain::Draw, Domain::Latency, Domain::Disk, Domain::Unsynced, Domain::Torn];

/// The plan moves by less than 2^24 ns, about 17 ms.
const SHIFT_BITS: std::ops::Range<u64> = 12..25;

/// The confirmed failure of a variation.
pub(crate) struct Varied {
    pub(crate) failure: Failure,
    /// Its origin, for a report.
    pub(crate) found: String,
    /// Its file. It is outside of the corpus, which would otherwise grow with each edit.
    pub(crate) case: io::Result<PathBuf>,
}

/// Notes in a case that this run of it passes because of a fix. It needs no variations while its run and its inputs stay the same.
#[cfg(feature = "cli")]
pub(crate) fn accept(scenario: &crate::scenario::Scenario, stored: &mut StoredCase, outcome: &Outcome) {
    if stored.found.is_some() && is_hosted(scenario.spec()) {
        stored.case.knobs.insert(accepted_knob(), fingerprint(outcome));
    }
}

/// The variations of a stored case that has just run.
pub(crate) struct Variations<'a> {
    pub(crate) runs: Runs<'a>,
    pub(crate) stored: &'a StoredCase,
    pub(crate) outcome: &'a Outcome,
    /// The real time for each run.
    pub(crate) run_time: Duration,
    pub(crate) stop: &'a AtomicBool,
}

impl Variations<'_> {
    /// Returns the first variation with the recorded failure, if the case at `path` has passed and may have done so by chance.
    pub(crate) fn search(&self, path: &Path, place: &Place) -> Option<Varied> {
        let Variations { runs, stored, outcome, run_time, stop } = *self;
        let found = stored.found.as_ref().filter(|found| self.are_needed(&found.signature))?;
        let count = (EVENTS_MAX / outcome.events.max(1)).clamp(VARIATIONS_MIN, VARIATIONS);
        let text = |done| format!("{} passes; {done} of its {count} variations", place.shown(path).display());
        let (phase, memo) = (runs.watchdog.progress().phase(text(0)), Memo::for_warm_ups(1));
        phase.notice(SLOW, "if the failure is fixed, `replay CASE --save CASE` spares its case the variations".into());
        for number in (1..=count).take_while(|_| !stop.load(Ordering::Relaxed)) {
            let case = variation(stored.case.clone().with_learned(outcome), number);
            let run = || memo.run(|| runs.run_variant(&case, RunOptions::default()));
            // A variation without an end shows nothing, and the next one would take as long.
            let Ok(outcome) = within(move |age| age >= run_time, run).ok()? else { continue };
            let failure = Failure::of(runs.scenario, &StoredCase { case, shrunk: None, ..stored.clone() }, &outcome);
            let is_same = |it: &Failure| it.shows(&found.signature, &found.identity) && it.accepted().is_none();
            if let Some(failure) = failure.filter(is_same) {
                let (failure, shown) = (failure.confirmed(&runs), place.shown(path).display());
                let found = format!("not fixed: {shown} passes by chance, and this is its variation {number}");
                let name = path.with_extension("variation.json");
                let file = place.scratch.join(runs.scenario.name()).join(name.file_name().unwrap_or_default());
                let case = write(&file, &with_origin(&failure, "a variation")).map(|()| file);
                return Some(Varied { failure, found, case });
            }
            phase.update(|| text(number));
        }
        None
    }

    /// The decisions about a state machine have keys, so an edit leaves its run as it was.
    fn are_needed(&self, signature: &str) -> bool {
        let Variations { runs, stored, outcome, .. } = self;
        let is_accepted = || stored.case.knobs.get(&accepted_knob()) == Some(&fingerprint(outcome));
        is_hosted(runs.scenario.spec())
            && stored.expect == Expect::Pass
            && outcome.violation().is_none()
            && !runs.scenario.ignored(&stored.case).contains(signature)
            && !(is_accepted() && runs.changed_inputs(&stored.case).is_empty())
    }
}

/// All variations have other schedules and latencies. Every second one also has later faults, because an edit can delay the moment that
/// a crash must hit. Every fourth one has another seed, because no salt changes the warm-up.
fn variation(mut case: Case, number: u64) -> Case {
    let renew = |salt: &mut Hex| salt.0 = mix(salt.0, number);
    DOMAINS.into_iter().for_each(|domain| renew(case.salts.entry(domain).or_insert(Hex(0))));
    // The shrinker has chosen them for one schedule. In any other they only remove switches that the race needs.
    case.knobs.remove(DROPPED_SWITCHES);
    // It was never recorded, so it needs no warning about other versions of the files.
    case.knobs.retain(|name, _| !name.starts_with(FINGERPRINT_PREFIX));
    let random = mix(case.seed.0, number);
    let bits = SHIFT_BITS.start + random % (SHIFT_BITS.end - SHIFT_BITS.start);
    let shift = Duration::from_nanos(if number.is_multiple_of(2) { random >> (64 - bits) } else { 0 });
    let mut plan = Plan::decode(&case.plan);
    plan.heal.at_ns = plan.heal.at_ns + shift;
    for item in &mut plan.items {
        match &mut item.action {
            Action::Reseed(domain, salt) if DOMAINS.contains(domain) => renew(salt),
            // A trigger follows the program by itself.
            _ if item.onset.trigger.is_some() => {}
            _ => item.onset.time = item.onset.time + shift,
        }
    }
    case.plan = plan.encode();
    if number % 4 == 3 {
        case.seed = Hex(random);
    }
    case
}

/// The knob with the digest of the passing run that the user has accepted. No version refuses a learned knob that it does not know.
fn accepted_knob() -> String {
    format!("{LEARNED_PREFIX}passed")
}

/// JavaScript and `jq` round larger numbers.
fn fingerprint(outcome: &Outcome) -> u64 {
    outcome.digest.as_u64() >> 16
}
