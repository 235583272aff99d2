//! Looks for a stored failure in variations of its case.
//!
//! One more system call shifts all later decisions of the simulated Linux. So the case of a race usually passes after an edit that has
//! fixed nothing. A state machine keeps its decisions, but another timeout moves its work away from the faults. The variations of a case
//! keep the nodes, the workload, the faults and the knobs, which still make the failure likely.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, io};

use sim::{
    Action, Case, Domain, Expansion, Hex, Outcome, Premise, RunOptions, Spec, SwitchBuckets, Time, is_hosted, mix,
};

use super::known::is_known;
use super::{CaseStatus, render, with_origin, write};
use crate::environment::progress::SLOW;
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, GRACE, Place, file, within};
use crate::memo::Memo;
use crate::run::flaky::{self, TestId};
use crate::run::{Expect, Failure, Found, Runs, StoredCase};
use crate::scenario::Scenario;

/// The number of variations. They miss a race that shows in one run of 100 less often than once in 100 times.
const VARIATIONS: u64 = 500;

/// The events of all variations together, and the number of variations that even a longer case gets.
const EVENTS_MAX: u64 = 100_000;
const VARIATIONS_MIN: u64 = 10;

/// Without another limit, a variation gets the [`GRACE`], and this multiple of the real time of its case.
const SLOWDOWN_MAX: u32 = 10;

/// The decisions that depend on the timing of a program.
const DOMAINS: [Domain; 5] = [Domain::Draw, Domain::Latency, Domain::Disk, Domain::Unsynced, Domain::Torn];

/// The plan moves by less than 2^24 ns, about 17 ms.
const SHIFT_BITS: std::ops::Range<u64> = 12..25;

/// That of a state machine moves by less than this multiple of its length.
const SPAN_FACTOR: u64 = 4;

/// What the variations of a case have shown.
pub(crate) enum Verdict {
    /// None of those that ran has the recorded failure.
    Clean,
    Failed(Box<Varied>),
    /// One of them was abandoned.
    Undecided(String),
}

impl Verdict {
    /// Returns the status of a case whose own run had this one, and the failure that counts instead.
    pub(crate) fn with_status(self, status: CaseStatus) -> (CaseStatus, Option<Varied>) {
        match (self, status) {
            (Verdict::Failed(varied), status) => (status, Some(*varied)),
            (Verdict::Undecided(reason), CaseStatus::AsExpected { .. }) => (CaseStatus::Undecided(reason), None),
            (Verdict::Clean | Verdict::Undecided(_), status) => (status, None),
        }
    }
}

/// The confirmed failure of a variation.
pub(crate) struct Varied {
    pub(crate) failure: Failure,
    /// Its origin, for a report.
    pub(crate) found: String,
    /// Its file. It is outside of the corpus, which would otherwise grow with each edit.
    pub(crate) case: io::Result<PathBuf>,
}

/// Notes in a case that this run of it passes because of a fix. It needs no variations while its digest stays the same.
#[cfg(feature = "cli")]
pub(crate) fn accept(stored: &mut StoredCase, outcome: &Outcome) {
    if stored.found.is_some() {
        stored.accepted_digest = Some(short_digest(outcome));
    }
}

/// The variations of a stored case that has just run.
pub(crate) struct Variations<'a> {
    pub(crate) runs: Runs<'a>,
    pub(crate) stored: &'a StoredCase,
    pub(crate) outcome: &'a Outcome,
    /// The real time of that run.
    pub(crate) took: Duration,
    /// The real time for each variation.
    pub(crate) seed_time: Option<Duration>,
    /// The time after which no further variation starts.
    pub(crate) time: Option<Duration>,
    pub(crate) stop: &'a AtomicBool,
}

impl Variations<'_> {
    /// Looks for the recorded failure, if the case at `path` has passed and may have done so by chance. It goes on where the last search
    /// has ended.
    pub(crate) fn search(&self, path: &Path, place: &Place) -> Verdict {
        let Some(found) = self.stored.found.as_ref().filter(|_| self.are_needed()) else {
            return Verdict::Clean;
        };
        let scratch = self.scratch(path, place);
        let mut tally = self.tally(&scratch);
        let before = tally.clean;
        let verdict = self.run_rest(found, place.shown(path), &scratch, place, &mut tally.clean);
        if tally.clean > before {
            tally.write();
        }
        verdict
    }

    /// Whether a [search](Self::search) would run any.
    pub(crate) fn are_due(&self, path: &Path, place: &Place) -> bool {
        self.are_needed() && self.tally(&self.scratch(path, place)).clean < count(self.outcome.events)
    }

    /// The name of the case outside of the corpus.
    fn scratch(&self, path: &Path, place: &Place) -> PathBuf {
        place.scratch.join(self.runs.scenario.name()).join(path.file_name().unwrap_or_default())
    }

    fn tally(&self, scratch: &Path) -> Tally {
        Tally::read(scratch.with_extension("variations"), self.stored, self.outcome)
    }

    /// Runs the variations after the `clean` ones, and counts them in.
    fn run_rest(&self, found: &Found, shown: &Path, scratch: &Path, place: &Place, clean: &mut u64) -> Verdict {
        let Variations { runs, stored, outcome, took, seed_time, time, stop } = *self;
        let (count, shown) = (count(self.outcome.events), shown.display());
        let text = |done| format!("{shown} passes; {done} of its {count} variations");
        let (phase, memo) = (runs.watchdog.progress().phase(text(*clean)), Memo::shared_by(1, false));
        phase.notice(SLOW, "if the failure is fixed, `replay CASE --save CASE` spares its case the variations".into());
        let (started, run_time) = (Stopwatch::start(), seed_time.unwrap_or(GRACE + took * SLOWDOWN_MAX));
        while *clean < count && !stop.load(Ordering::Relaxed) {
            if time.is_some_and(|time| started.elapsed() >= time) {
                runs.watchdog
                    .progress()
                    .print(&(text(*clean) + " have run within --time, and the next campaign goes on"));
                break;
            }
            let number = *clean + 1;
            let case = variation(runs.scenario.spec(), stored.case.clone().with_learned(outcome), number);
            let run = || memo.run(|| runs.run_variant(&case, RunOptions::default()));
            let outcome = match within(move |age| age >= run_time, run) {
                Ok(outcome) => outcome.ok(),
                Err(Abandoned { is_interrupted: true, .. }) => break,
                // The next one would probably take as long.
                Err(Abandoned { reason, .. }) => {
                    return Verdict::Undecided(format!("it passes, but its variation {number} was {reason}"));
                }
            };
            let varied = StoredCase { case, shrunk: None, ..stored.clone() };
            let failure = outcome.and_then(|outcome| Failure::of(runs.scenario, &varied, &outcome));
            if let Some(failure) =
                failure.filter(|it| it.shows(&found.signature, &found.identity) && it.accepted.is_none())
            {
                // The known case would excuse each later failure that counts, too.
                if is_known(&failure, &place.corpus, &runs) {
                    break;
                }
                let (failure, file) = (failure.confirmed(&runs), scratch.with_extension("variation.json"));
                let found = format!("{shown} passes, but its variation {number} fails with the same property");
                let case = write(&file, &with_origin(&failure, "a variation")).map(|()| file);
                return Verdict::Failed(Box::new(Varied { failure, found, case }));
            }
            *clean = number;
            phase.update(|| text(number));
        }
        Verdict::Clean
    }

    fn are_needed(&self) -> bool {
        may_pass_by_chance(self.runs.scenario, self.stored, self.outcome)
    }
}

/// The number of clean variations of a case, which a file keeps between commands. It holds while the case and its digest stay the same.
struct Tally {
    path: PathBuf,
    key: Hex,
    clean: u64,
}

impl Tally {
    fn read(path: PathBuf, stored: &StoredCase, outcome: &Outcome) -> Tally {
        let key = Hex(render(stored).bytes().fold(outcome.digest.as_u64(), |key, byte| mix(key, byte.into())));
        let text = fs::read_to_string(&path).unwrap_or_default();
        let clean = text.strip_prefix(&key.to_string()).and_then(|clean| clean.trim().parse().ok());
        Tally { path, key, clean: clean.unwrap_or(0) }
    }

    /// Errors are ignored, because they only cost time.
    fn write(&self) {
        let Tally { path, key, clean } = self;
        _ = path.parent().map(fs::create_dir_all);
        _ = file::write(path, &format!("{key} {clean}\n"));
    }
}

/// Returns the number of variations for a run with these events.
pub(super) fn count(events: u64) -> u64 {
    (EVENTS_MAX / events.max(1)).clamp(VARIATIONS_MIN, VARIATIONS)
}

/// Whether a case of a failure passes, and nothing says that this is due to a fix.
pub(super) fn may_pass_by_chance(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> bool {
    stored.expect == Expect::Pass
        && outcome.violation().is_none()
        && stored.found.as_ref().is_some_and(|found| !scenario.ignored(&stored.case).contains(&found.signature))
        && stored.accepted_digest != Some(short_digest(outcome))
}

/// Returns the first 12 digits of the digest of a run.
fn short_digest(outcome: &Outcome) -> String {
    format!("{:012x}", outcome.digest.as_u64() >> 16)
}

pub(super) fn variation(spec: &Spec, case: Case, number: u64) -> Case {
    match TestId::of_case(&case) {
        Some(_) => flaky::variation(case, number),
        None if is_hosted(spec) => of_hosted_program(case, number),
        None => of_state_machine(spec, case, number),
    }
}

/// Replaces the decisions that depend on the timing of a program.
fn with_other_timing(mut case: Case, number: u64) -> Case {
    let renew = |salt: &mut Hex| salt.0 = mix(salt.0, number);
    DOMAINS.into_iter().for_each(|domain| renew(case.salts.entry(domain).or_insert(Hex(0))));
    for item in &mut case.plan.items {
        if let Action::Reseed { domain, salt } = &mut item.action
            && DOMAINS.contains(domain)
        {
            renew(salt);
        }
    }
    case
}

/// Moves the faults and their end. A trigger follows the program by itself.
fn with_moved_faults(mut case: Case, moved: impl Fn(Time) -> Time) -> Case {
    let plan = &mut case.plan;
    plan.heal.at_ns = moved(plan.heal.at_ns);
    for item in &mut plan.items {
        let renews_timing = matches!(&item.action, Action::Reseed { domain, .. } if DOMAINS.contains(domain));
        if item.when.trigger.is_none() && !renews_timing {
            item.when.time = moved(item.when.time);
        }
    }
    case
}

/// Another timeout moves the work and leaves the decisions alone. So all variations move the faults, and only every second one has
/// another timing too. If a property may rely on the times that the scenario has arranged, all keep them, and have another timing.
fn of_state_machine(spec: &Spec, mut case: Case, number: u64) -> Case {
    // The recorded core sufficed in the recorded run. In another one, the group can have other members by then.
    case.plan.heal.core = spec.expand(case.seed, &Expansion::default()).plan.heal.core.and(case.plan.heal.core);
    let premise = Premise::of(spec, &case);
    if premise.is_scripted() || case.plan.items.iter().any(|item| premise.has_item(item.id)) {
        return with_other_timing(case, number);
    }
    let random = mix(case.seed.0, number);
    let span_ns = case.plan.heal.at_ns.as_nanos().saturating_mul(SPAN_FACTOR).max(1);
    // Small shifts are as likely as large ones. More edits delay a run than speed it up.
    let (shift_ns, is_earlier) = (((random >> 8) % span_ns) >> (random % 8), number.is_multiple_of(5));
    let mut case = if number.is_multiple_of(2) { with_other_timing(case, number) } else { case };
    // The shrinker has ended the run right after its failure, which may now come later.
    case.plan.heal.at_ns = case.plan.heal.at_ns + Duration::from_nanos(shift_ns);
    with_moved_faults(case, |time| match is_earlier {
        true => Time::from_nanos(time.as_nanos().saturating_sub(shift_ns)),
        false => time + Duration::from_nanos(shift_ns),
    })
}

/// All variations have other schedules and latencies. Every second one also has later faults, because an edit can delay the moment that
/// a crash must hit. Every fourth one has another seed, because no salt changes the warm-up.
fn of_hosted_program(case: Case, number: u64) -> Case {
    let mut case = with_other_timing(case, number);
    // The shrinker has chosen them for one schedule. In any other they only remove switches that the race needs.
    case.settings.dropped_switches = SwitchBuckets::default();
    let random = mix(case.seed.0, number);
    let bits = SHIFT_BITS.start + random % (SHIFT_BITS.end - SHIFT_BITS.start);
    let shift = Duration::from_nanos(if number.is_multiple_of(2) { random >> (64 - bits) } else { 0 });
    let seed = if number % 4 == 3 { Hex(random) } else { case.seed };
    with_moved_faults(case, |time| time + shift).with_seed(seed)
}
