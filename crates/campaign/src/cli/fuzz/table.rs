//! The tables of `--verbose`.

use std::io::{self, Write};

use crate::environment::Base;
use crate::health_check::{Basis, HealthCheck};
use crate::pipeline::{HandledFailure, ScenarioResult, Standing};
use crate::points::SweptPoint;
use crate::quantity::{Quantity, ShortSpan, Span};
use crate::report::labels::is_of_system;
use crate::report::swept::Swept;
use crate::report::{Closest, GoalState, GoalTotal, Report, Sought, Unrecoverable, Warning};

/// Prints one line per scenario, then the details of each one.
///
/// # Errors
/// Returns the error of the stream.
pub(super) fn print(out: &mut dyn Write, base: Base, results: &[ScenarioResult<'_>]) -> io::Result<()> {
    writeln!(
        out,
        "{:<20} {:>8} {:>9} {:>9} {:>8} {:>8} {:>7}  digest",
        "scenario", "seeds", "events", "virtual", "wall", "seeds/s", "failed"
    )?;
    for ScenarioResult { report, .. } in results {
        let failed: u64 = report.failures.iter().map(|failed| failed.hits).sum();
        let millis = u64::try_from(report.wall_time.as_millis()).unwrap_or(u64::MAX).max(1);
        writeln!(
            out,
            "{:<20} {:>8} {:>9} {:>9} {:>8} {:>8} {:>7}  {}",
            report.scenario,
            Quantity(report.seeds),
            Quantity(report.events),
            Span(report.virtual_time),
            Span(report.wall_time),
            Quantity(report.seeds.saturating_mul(1_000) / millis),
            failed,
            report.digest
        )?;
    }
    for ScenarioResult { report, warnings, .. } in results {
        report.median_seed().iter().try_for_each(|median| writeln!(out, "{}: {median}", report.scenario))?;
        report
            .swept
            .iter()
            .flat_map(|swept| swept.lines(report.first_round()))
            .try_for_each(|line| writeln!(out, "{}: {line}", report.scenario))?;
        report.dense.line().iter().try_for_each(|dense| writeln!(out, "{}: {dense}", report.scenario))?;
        let has_no_table = |warning: &&Warning| match warning.check {
            HealthCheck::AllOperationsFailed => report.unanswered_so_far().is_some(),
            HealthCheck::NoContact
            | HealthCheck::Ignored
            | HealthCheck::FindingGone
            | HealthCheck::GapGone
            | HealthCheck::Nondeterministic => true,
            check => check.basis() == Basis::Runs,
        };
        for warning in warnings.iter().filter(has_no_table) {
            writeln!(out, "{}: {warning}", report.scenario)?;
        }
    }
    results.iter().try_for_each(|result| details(out, base, result))
}

/// Prints the tables of one scenario.
fn details(out: &mut dyn Write, base: Base, result: &ScenarioResult<'_>) -> io::Result<()> {
    let ScenarioResult { report, failures, fixed, .. } = result;
    if report.runs() == 0 {
        return Ok(());
    }
    writeln!(out, "\n{}, base {base}", report.scenario)?;
    result.notes().iter().try_for_each(|note| writeln!(out, "  {}", crate::plain(note)))?;
    // A variant can fail before the first seed.
    if report.seeds > 0 {
        faults(out, report)?;
        counts(out, report)?;
        report.system_lines().iter().try_for_each(|line| writeln!(out, "  {line}"))?;
        recoveries(out, report)?;
    }
    report.swept.iter().try_for_each(|swept| points(out, swept))?;
    if report.seeds > 0 {
        properties_and_goals(out, report)?;
    }
    failures.iter().try_for_each(|handled| failure(out, report, handled))?;
    // As in the summary, these begin their lines.
    result.incidents.lines().iter().try_for_each(|line| writeln!(out, "{line}"))?;
    for symptom in report.symptoms() {
        writeln!(out, "  health: {symptom}")?;
    }
    report.silence().iter().try_for_each(|line| writeln!(out, "  {line}"))?;
    fixed.iter().try_for_each(|fixed| writeln!(out, "  {fixed}"))
}

fn faults(out: &mut dyn Write, report: &Report) -> io::Result<()> {
    if report.faults.values().all(|total| total.fired == 0 && total.withheld == 0) {
        return writeln!(out, "  no fault was injected");
    }
    writeln!(out, "  {:<30} {:>9} {:>9} {:>9} {:>9}", "fault", "fired", "withheld", "in seeds", "off in")?;
    // Skip impossible kinds, such as session resets on datagram links.
    let possible = report.faults.iter().filter(|(_, total)| total.fired > 0 || total.off < report.seeds);
    for (kind, total) in possible {
        let (fired, withheld) = (Quantity(total.fired), Quantity(total.withheld));
        let (seeds, off) = (share(total.seeds, report.seeds), share(total.off, report.seeds));
        writeln!(out, "  {kind:<30} {fired:>9} {withheld:>9} {seeds:>9} {off:>9}")?;
    }
    Ok(())
}

fn counts(out: &mut dyn Write, report: &Report) -> io::Result<()> {
    writeln!(out, "  {:<30} {:>9} {:>9} {:>9}", "seen", "total", "median", "in seeds")?;
    // The labels of the system have lines of their own.
    for (name, count) in report.counts.iter().filter(|(name, count)| count.total > 0 && !is_of_system(name)) {
        let (total, median) = (Quantity(count.total), Quantity(report.median(name)));
        writeln!(out, "  {name:<30} {total:>9} {median:>9} {:>9}", share(count.seeds, report.seeds))?;
    }
    Ok(())
}

/// Prints the points of each class, the rarest first, each with the number of strikes of each fault.
fn points(out: &mut dyn Write, swept: &Swept) -> io::Result<()> {
    for of_class in swept.points.chunk_by(|one, other| one.class == other.class) {
        writeln!(out, "  {:>9} {:>9}  points of {}", "seen", "injected", of_class[0].class)?;
        for SweptPoint { point, seen, faults, .. } in of_class {
            let (seen, struck) = (Quantity(*seen), Quantity(faults.values().sum()));
            let faults: Vec<String> = faults.iter().map(|(name, struck)| format!("{name} {struck}")).collect();
            writeln!(out, "  {seen:>9} {struck:>9}  {point}: {}", faults.join(", "))?;
        }
    }
    Ok(())
}

/// Prints the recovery times, and the run closest to its bound.
fn recoveries(out: &mut dyn Write, report: &Report) -> io::Result<()> {
    if report.recoveries.is_empty() {
        return Ok(());
    }
    let [progress, median, most, in_seeds, worst] =
        ["progress after the heal", "median", "99th", "in seeds", "closest to its bound"];
    writeln!(out, "  {progress:<30} {median:>9} {most:>9} {in_seeds:>9}  {worst}")?;
    for (property, recoveries) in &report.recoveries {
        let [median, most] = [50, 99].map(|percent| ShortSpan(recoveries.percentile(percent)));
        let Closest { took, bound, seed, .. } = recoveries.closest;
        let (seeds, took, bound) = (share(recoveries.runs, report.seeds), ShortSpan(took), ShortSpan(bound));
        writeln!(out, "  {property:<30} {median:>9} {most:>9} {seeds:>9}  {took} of {bound}, seed {seed}")?;
    }
    Ok(())
}

/// Prints the properties, the goals, and the runs without progress.
fn properties_and_goals(out: &mut dyn Write, report: &Report) -> io::Result<()> {
    let evaluated = report.properties.values().filter(|times| **times > 0).count();
    write!(out, "  {evaluated} of {} properties were evaluated", report.properties.len())?;
    list(out, "; never", report.properties.iter().filter(|(_, times)| **times == 0).map(|(name, _)| *name))?;
    list(out, "; ignored", report.ignored_properties.iter().map(String::as_str))?;
    writeln!(out)?;
    goals(out, report)?;
    if let Some(undecided) = report.without_verdict() {
        let (runs, seed, reason) = (undecided.runs, undecided.seed, &undecided.reason);
        writeln!(out, "  {runs} seeds were undecided, the first {seed}: {reason}")?;
    }
    if let Some(Unrecoverable { runs, seed, reason, .. }) = report.unrecoverable {
        writeln!(out, "  {runs} seeds were unrecoverable, the first {seed}: {reason}")?;
    }
    Ok(())
}

/// Prints the goals. Fault kinds are left out if they struck often enough, because the table above contains them.
fn goals(out: &mut dyn Write, report: &Report) -> io::Result<()> {
    let hit = report.goals().filter(|goal| goal.state == GoalState::Hit).count();
    let to_be_hit = report.goals().filter(|goal| goal.exempt.is_none()).count();
    if to_be_hit > 0 {
        writeln!(out, "  {hit} of {to_be_hit} goals were reached, including fault kinds")?;
    }
    let struck = |goal: &GoalTotal| matches!(goal.sought, Sought::Fault(_)) && goal.state == GoalState::Hit;
    let is_rare = |goal: &GoalTotal| goal.suggested_seeds(report.seeds).is_some() && !report.coverage.is_optional(goal);
    let is_shown = |goal: &&GoalTotal| !struck(goal) || is_rare(goal);
    let mut shown = report.goals().filter(is_shown).peekable();
    if shown.peek().is_some() {
        writeln!(out, "  {:<30} {:>9} {:>9} {:>9}  state", "goal", "hits", "in seeds", "needs")?;
    }
    for goal in shown {
        let (sought, hits, needs) = (goal.sought, Quantity(goal.hits), Quantity(goal.needs_seeds));
        let (seeds, state) = (share(goal.seeds, report.seeds), goal.state.name());
        write!(out, "  {sought:<30} {hits:>9} {seeds:>9} {needs:>9}  {state}")?;
        let suggested =
            goal.suggested_seeds(report.seeds).map(|suggested| format!(", but rare: needs {suggested} seeds"));
        let reason = goal.exempt.map(|reason| format!(": {reason}"));
        writeln!(out, "{}", suggested.or(reason).unwrap_or_default())?;
    }
    Ok(())
}

fn failure(out: &mut dyn Write, report: &Report, handled: &HandledFailure) -> io::Result<()> {
    let HandledFailure { failure, seed, hits, standing, .. } = handled;
    match hits {
        0 => write!(out, "  {} failed only in its case", failure.finding.signature)?,
        _ => write!(out, "  {} failed {hits} of {}, the first {seed}", failure.finding.signature, report.all_runs())?,
    }
    if *standing != Standing::New || failure.is_known() {
        write!(out, ", {}", handled.state())?;
    }
    writeln!(out)
}

fn list<'a>(out: &mut dyn Write, heading: &str, names: impl Iterator<Item = &'a str>) -> io::Result<()> {
    let names: Vec<&str> = names.collect();
    if names.is_empty() { Ok(()) } else { write!(out, "{heading}: {}", names.join(", ")) }
}

/// Formats a share: 7 in 1 000 is `0.7 %`. A share above zero is never shown as zero.
fn share(part: u64, whole: u64) -> String {
    match (part, part.saturating_mul(1_000) / whole.max(1)) {
        (0, _) => "-".to_owned(),
        (_, 0) => "<0.1 %".to_owned(),
        (_, thousandths @ 1..100) => format!("{}.{} %", thousandths / 10, thousandths % 10),
        (_, thousandths) => format!("{} %", thousandths / 10),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_shares_are_not_shown_as_zero() {
        let shares = [share(0, 10), share(1, 5_000), share(7, 1_000), share(1, 3), share(3, 3), share(0, 0)];
        assert_eq!(shares, ["-", "<0.1 %", "0.7 %", "33 %", "100 %", "-"]);
    }
}
