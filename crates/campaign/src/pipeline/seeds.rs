//! Runs the fresh seeds of a scenario, and tells of each failure, incident and abandoned seed at once.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use sim::Seed;
use sim::sweep::Sweeps;

use super::forecast::Forecast;
use super::lines::found_line;
use super::provisional::Provisional;
use super::{Findings, Pipeline, Rules, share};
use crate::environment::GRACE;
use crate::environment::progress::{BRIEF, Phase};
use crate::health_check::HealthCheck;
use crate::quantity::{Quantity, Span, in_words};
use crate::report::{Report, Warning};
use crate::run::Failure;
use crate::runner::{Campaign, Control};
use crate::scenario::{CoverageGoal, Scenario};
use crate::text::plain;
use crate::triage::ALIKE_MAX;

/// What the user has said about the sweep.
#[derive(Clone, Copy)]
pub(crate) enum Sweeping {
    Off,
    /// The campaign has a number of seeds or events, which a sweep would double. So its scenario must ask for one, or need one.
    IfAsked,
    /// The campaign has only a time limit, so scenario files and Compose files get a sweep, and state machines dense variants.
    ByDefault,
    On,
}

impl Sweeping {
    fn applies(self, scenario: &Scenario) -> bool {
        match (scenario.search().usage(scenario.spec()), self) {
            (Sweeps::Never, _) | (_, Sweeping::Off) => false,
            (Sweeps::Always, _) | (_, Sweeping::On) | (Sweeps::WithinTime, Sweeping::ByDefault) => true,
            (Sweeps::WithinTime, Sweeping::IfAsked) => !scenario.incidents_needing_sweep().is_empty(),
            (Sweeps::OnRequest, _) => false,
        }
    }
}

impl Pipeline<'_> {
    /// Runs the seeds of one of the scenarios that are `left`.
    pub(super) fn run_seeds(
        &self,
        scenario: &Scenario,
        left: usize,
        findings: &Findings<'_>,
        provisional: &Provisional,
    ) -> Report {
        // Scenarios that finish early leave their time to the later ones.
        let spent = findings.scenarios.iter().map(|result| result.report.wall_time).sum();
        let time = share(self.campaign.time, spent, left);
        // Known failures must not hide new ones, so continue after them.
        let known: Vec<&str> = findings.cases_of(scenario).filter_map(|stored| stored.known.as_deref()).collect();
        let has_known = !known.is_empty();
        let keep_going = self.goes_on(scenario) || (has_known && scenario.expected.must_fail.is_none());
        let campaign = Campaign { time, keep_going, ..self.campaign_of(scenario) };

        let (name, progress) = (scenario.name(), self.watchdog.progress());
        let phase = progress.main_phase(format!("{name}: 0 seeds"));
        if let (Some(time), None) = (time, self.seed_time) {
            let line = format!("{name}: the time is over; the seeds in flight get {} more", Span(GRACE));
            phase.notice(time.saturating_add(BRIEF), line + ", or the limit of --seed-time");
        }
        let (directory, scratch, by) = (&self.directory, &self.place.scratch, &self.finder);
        let (place, keeps_going) = (self.place, self.goes_on(scenario));
        let stores = self.awaited(scenario).is_none() && (keeps_going || !self.is_test());
        let failing = Vec::from_iter(findings.cases_of(scenario).filter_map(|it| it.failure.as_ref()));
        let announced = Mutex::new(BTreeSet::new());
        let explain_early = self.explainer(scenario, &provisional.first_part);
        let on_failure = |failure: &Failure| {
            // The stored case of this finding has had its line.
            if failing.iter().any(|stored| stored.file_for(failure, directory).is_some()) {
                return;
            }
            // Only the end of the campaign tells whether such a part ever passes.
            if failure.fails_in_baseline(scenario) || failing.iter().any(|stored| stored.has_part_of(failure)) {
                return;
            }
            // Only its shrunk case tells whether it is known. Until then it must not turn the corpus red, or look like news.
            let may_be_known = known.contains(&failure.finding.signature.as_str());
            let directory = if may_be_known { scratch } else { directory };
            let is_asked_to_go_on = keeps_going || failure.is_of_automatic_checks();
            let written = stores.then(|| provisional.store(failure, directory, by, is_asked_to_go_on));
            let Some(written) = written.flatten() else { return };
            let case = match &written {
                Ok(path) => place.shown(path).display().to_string(),
                Err(error) => format!("cannot write its case: {error}"),
            };
            let mut line = found_line(failure, case);
            // Its report waits for the end of the campaign.
            if failure.is_of_automatic_checks() {
                let wording = &scenario.context().wording;
                line += &format!("\n  {}", plain(&wording.explanation(&failure.finding.message())));
            } else if !announced.lock().expect("no holder panics").insert(failure.finding.signature.clone())
                && failure.part().is_none()
            {
                line += "\n  a further message or trigger of this property, perhaps of the same bug";
            }
            if is_asked_to_go_on || keep_going && !may_be_known {
                progress.print(&line);
            } else if !may_be_known {
                // Its report follows at once, unless a lower seed is slow.
                phase.notice(BRIEF, line);
            }
            if let Some(path) = written.ok().filter(|_| !may_be_known) {
                explain_early(failure, &path);
            }
        };
        let announcer = stores.then(|| self.announcer(scenario));
        let abandoned = AtomicUsize::new(0);
        let on_abandoned = |seed: Seed, reason: &str| {
            if abandoned.fetch_add(1, Ordering::Relaxed) < ALIKE_MAX {
                progress.print(&format!("{name}  seed {seed}: {reason}"));
            }
        };
        let (seed_time, forecast) = (self.seed_time, Mutex::<Forecast>::default());
        let control = Control {
            progress: &|report| {
                show(&phase, report);
                forecast.lock().expect("no holder panics").take(report).iter().for_each(|line| progress.print(line));
            },
            sweeps: self.sweeping.applies(scenario),
            swept_before: self.previous.swept_points(name),
            cores: self.idle_cores,
            seed_time: &|elapsed| run_time(seed_time, time.map(|time| time.saturating_sub(elapsed))),
            on_failure: &on_failure,
            on_incidents: &|incidents, time| {
                if let Some(announcer) = &announcer {
                    announcer.hear(incidents, time);
                }
            },
            on_abandoned: &on_abandoned,
            ..Control::new(self.watchdog, self.stop)
        };
        // A command with a number of seeds or events runs exactly these.
        let adds_dense = self.is_test() || matches!(self.sweeping, Sweeping::ByDefault);
        let run = if adds_dense { Campaign::run_with_dense } else { Campaign::run_with };
        match (self.rules, campaign.seeds) {
            (Rules::Test { seeks_goals: true, .. }, Some(planned)) if self.awaited(scenario).is_none() => {
                // More seeds would not help a campaign that has tested nothing, or that has failed.
                let is_enough = |report: &Report| {
                    report.seeds >= planned
                        && (!report.coverage.has_open_label()
                            || (!has_known && report.unaccepted().next().is_some())
                            || report.lacks_contact()
                            || report.symptoms().any(|it| it.is_gap))
                };
                let longer = Campaign { seeds: Some(CoverageGoal::NEEDS_SEEDS), ..campaign };
                run(&longer, scenario, Control { is_enough: &is_enough, ..control })
            }
            _ => run(&campaign, scenario, control),
        }
    }

    /// Returns the warning about the checks that a scenario asks for, and that a campaign without a sweep never starts.
    pub(super) fn unstarted_checks(&self, scenario: &Scenario, report: &Report) -> Option<Warning> {
        let kinds = scenario.incidents_needing_sweep();
        let is_unstarted = !kinds.is_empty() && report.health_data.has_faults && !self.sweeping.applies(scenario);
        is_unstarted.then(|| {
            let kinds = in_words(&Vec::from_iter(kinds.iter().map(|kind| format!("`{}`", kind.name()))));
            Warning::new(
                HealthCheck::CheckNotStarted,
                format!("`fail_on_incidents` has {kinds}, and no run has looked for that"),
            )
        })
    }

    /// Whether a scenario would have had a sweep, but for the number of seeds or events.
    pub(crate) fn omits_sweep(&self, scenario: &Scenario, report: &Report) -> bool {
        let is_omitted = matches!(self.sweeping, Sweeping::IfAsked) && !self.sweeping.applies(scenario);
        is_omitted && Sweeping::ByDefault.applies(scenario) && report.health_data.has_faults
    }

    /// Whether the user has asked to go on after a failure.
    pub(super) fn goes_on(&self, scenario: &Scenario) -> bool {
        self.campaign.keep_going || scenario.keeps_going()
    }

    /// Whether the seeds go on after this failure. Its file then has the name of its finding, because one seed can have several.
    pub(super) fn goes_on_after(&self, scenario: &Scenario, failure: &Failure) -> bool {
        self.goes_on(scenario) || failure.is_of_automatic_checks()
    }
}

/// Returns the real time for a run that begins when the campaign has this time `left`.
pub(crate) fn run_time(seed_time: Option<Duration>, left: Option<Duration>) -> Duration {
    seed_time.or(left.map(|left| left.saturating_add(GRACE))).unwrap_or(Duration::MAX)
}

fn show(phase: &Phase<'_>, report: &Report) {
    phase.update(|| {
        let (seeds, events) = (Quantity(report.seeds), Quantity(report.events));
        let failed: u64 = report.unaccepted().map(|failed| failed.hits).sum();
        let known: u64 = report.accepted().map(|(_, failed)| failed.hits).sum();
        let variants = report.runs() - report.seeds;
        let counts = [
            (variants, "variants"),
            (report.tally.overlapped_runs(), "overlaps"),
            (failed, "failed"),
            (known, "known"),
            (report.abandoned_seeds(), "abandoned"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        let counts: String = counts.map(|(count, what)| format!(", {count} {what}")).collect();
        let round = match report.swept.as_ref().map(|swept| swept.first_round_progress) {
            Some((done, all)) if done < all => format!("; {done} of {all} in the first round"),
            _ => String::new(),
        };
        format!("{}: {seeds} seeds, {events} events{counts}{round}", report.scenario)
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_of_a_seed_replaces_the_grace() {
        let (minute, hour) = (Duration::from_secs(60), Duration::from_secs(3_600));
        assert_eq!(run_time(None, None), Duration::MAX);
        assert_eq!(run_time(None, Some(minute)), minute + GRACE);
        assert_eq!([run_time(Some(hour), Some(minute)), run_time(Some(minute), Some(hour))], [hour, minute]);
    }
}
