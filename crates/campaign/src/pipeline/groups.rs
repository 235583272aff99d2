//! The failures that share a report: the first one with each message gets a report, and each further one a line.

use std::cmp::Reverse;

use sim::Wording;

use super::{HandledFailure, Standing};
use crate::environment::Place;
use crate::rows::Rows;
use crate::run::Failure;
use crate::run::needs::Needs;
use crate::story::{ShortReport, action};
use crate::text::plain;
use crate::triage::{FURTHER_MAX, TriggerClass};

/// A line lists the faults of a case that has at most this many.
const FAULTS_MAX: usize = 2;

/// The failures of servers with one symptom, or those of state machines with the same signature, identity, observation and needs.
pub(crate) struct Group<'a> {
    pub(crate) first: &'a HandledFailure,
    pub(crate) others: Vec<&'a HandledFailure>,
}

impl<'a> Group<'a> {
    /// Returns the groups, the most ordinary one first.
    pub(crate) fn all(mut failures: Vec<&'a HandledFailure>) -> Vec<Group<'a>> {
        failures.sort_by_key(|it| {
            (Reverse(it.standing), it.is_brief, it.failure.rarity, it.needs.as_ref().map(Needs::rank))
        });
        let mut groups: Vec<Group<'a>> = Vec::new();
        for handled in failures {
            match groups.iter_mut().find(|group| group.takes(handled)) {
                // A seed can lead to a stored case that has failed already.
                Some(group) if group.members().any(|it| it.path() == handled.path()) && group.is_symptom() => {}
                Some(group) => group.others.push(handled),
                None => groups.push(Group { first: handled, others: Vec::new() }),
            }
        }
        for Group { first, others } in &mut groups {
            let keys = Vec::from_iter([&*first].into_iter().chain(&*others).map(|it| it.key.clone()));
            others.sort_by_key(|other| other.has_symptom().then(|| keys.iter().position(|key| *key == other.key)));
        }
        groups
    }

    /// Returns the entries of a file with results: one for each symptom of servers, and one for each other failure.
    #[cfg(feature = "cli")]
    pub(crate) fn entries(failures: Vec<&'a HandledFailure>) -> Vec<Group<'a>> {
        let (of_servers, others): (Vec<_>, Vec<_>) = failures.iter().partition(|it| it.has_symptom());
        let mut groups = Group::all(of_servers);
        groups.extend(others.into_iter().map(|first| Group { first, others: Vec::new() }));
        groups.sort_by_key(|group| failures.iter().position(|it| std::ptr::eq(*it, group.first)));
        groups
    }

    pub(crate) fn is_symptom(&self) -> bool {
        self.first.has_symptom()
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = &'a HandledFailure> {
        [self.first].into_iter().chain(self.others.iter().copied())
    }

    /// Splits the failures of one symptom by their messages, because two bugs can break one check.
    pub(crate) fn by_message(&self) -> Vec<Group<'a>> {
        let mut parts: Vec<Group<'a>> = Vec::new();
        for member in self.members() {
            match parts.iter_mut().find(|part| !self.is_symptom() || part.first.key.has_message_of(&member.key)) {
                Some(part) => part.others.push(member),
                None => parts.push(Group { first: member, others: Vec::new() }),
            }
        }
        parts
    }

    /// Returns the broken promise, with as much as tells it from the others among `all` failures of its scenario.
    pub(crate) fn headline(&self, all: &[HandledFailure]) -> String {
        let HandledFailure { report, needs, .. } = self.first;
        let is_rival = |other: &&HandledFailure| {
            other.counts()
                && other.report.broken_promise == report.broken_promise
                && self.members().all(|member| !std::ptr::eq(member, *other))
        };
        let rivals = Vec::from_iter(all.iter().filter(is_rival));
        let mut headline = report.broken_promise.clone();
        if !rivals.is_empty() {
            let detail = report.telling_line();
            headline += &format!(": {detail}");
            let is_ambiguous = rivals.iter().any(|other| other.report.telling_line() == detail);
            headline.extend(needs.as_ref().filter(|_| is_ambiguous).map(|needs| format!("; it needs {needs}")));
        }
        match self.others.len() + 1 {
            count @ 2.. if self.is_symptom() => format!("{headline} ({count} triggers, which may be different bugs)"),
            _ => headline,
        }
    }

    /// Returns the [short report](crate::story::FailureReport::short) of the first failure, with the others.
    pub(crate) fn short_report(&self, place: &Place) -> ShortReport {
        let file = self.first.report_file.as_deref().map(|path| place.shown(path));
        // The verdict has the base of a fresh run.
        let found = self.first.found.clone().filter(|_| self.first.was_stored);
        let found = found.map(|it| ("found", it));
        self.first.report.short(&Vec::from_iter(found.into_iter().chain(self.lines(place))), file)
    }

    /// Returns the whole report of the first failure, with the others.
    pub(crate) fn report(&self, place: &Place) -> Rows {
        self.first.report.with_lines(&self.lines(place))
    }

    /// Returns a label and a line for each further failure.
    pub(crate) fn lines(&self, place: &Place) -> Vec<(&'static str, String)> {
        let line = |(position, other): (usize, &&HandledFailure)| {
            let case = other.path().map(|path| place.shown(path).display().to_string()).unwrap_or_default();
            match self.is_symptom() {
                true => ("also", format!("{}  {case}", self.describe(position + 1))),
                false => ("alike", format!("{case}  {}", other.found.as_deref().unwrap_or_default())),
            }
        };
        let is_full = self.is_symptom() && self.others.len() >= FURTHER_MAX;
        let limit = format!("a symptom lists at most {FURTHER_MAX} further messages, and as many further triggers");
        let doubt = "Squall cannot tell whether the following are the same bug, so replay them after your fix";
        let doubt = (self.is_symptom() && !self.others.is_empty()).then(|| ("note", doubt.to_owned()));
        doubt
            .into_iter()
            .chain(self.others.iter().enumerate().map(line))
            .chain(is_full.then_some(("also", limit)))
            .collect()
    }

    /// Says in one line what the member at a position adds to those before it.
    pub(crate) fn describe(&self, position: usize) -> String {
        let member = self.members().nth(position).expect("the group has this member");
        let HandledFailure { failure, key, report, hits, standing, first_seen, .. } = member;
        let wording = &if report.story.is_some() { report } else { &self.first.report }.wording;
        let mut line = String::new();
        if self.members().take(position).all(|earlier| earlier.key != *key) {
            let message = wording.explanation(failure.finding.message().lines().next().unwrap_or_default());
            line.extend([message].into_iter().chain(report.error.clone()).map(|part| part + "; "));
        }
        line += &format!("trigger: {}", trigger(failure, wording));
        line += &match (hits, standing) {
            (_, Standing::Old) => format!(" (known since base {first_seen})"),
            (0 | 1, _) => String::new(),
            (hits, _) => format!(" ({hits} runs)"),
        };
        plain(&line)
    }

    /// A failure without a file needs its own report, for the command that replays it.
    fn takes(&self, other: &HandledFailure) -> bool {
        let needs = self.first.needs.as_ref().zip(other.needs.as_ref());
        other.path().is_some()
            && match self.is_symptom() {
                true => {
                    other.has_symptom()
                        && self.first.failure.stored.case.scenario == other.failure.stored.case.scenario
                        && self.first.key.is_alike(&other.key)
                }
                false => {
                    self.first.standing == other.standing
                        && self.first.failure.is_alike(&other.failure)
                        && (other.is_brief || needs.is_some_and(|(own, new)| own.may_be_those_of(new)))
                }
            }
    }
}

/// Describes the fault that a failure needs, as far as runs have shown it.
fn trigger(failure: &Failure, wording: &Wording) -> String {
    let (suspects, needed_fault) = (failure.suspects(), failure.stored.swept_fault.needed_among(&failure.struck));
    let faults = Vec::from_iter(failure.struck.iter().filter(|item| TriggerClass::of(item).is_some()));
    let classes = Vec::from_iter(suspects.classes.iter().map(TriggerClass::to_string));
    let describe = |item: &sim::Item| action(item, &[], wording);
    match needed_fault {
        _ if classes.is_empty() => "none".to_owned(),
        _ if (1..=FAULTS_MAX).contains(&faults.len()) => Vec::from_iter(faults.into_iter().map(describe)).join(" · "),
        Some(fault) => format!("{}, after {} other faults", describe(fault), faults.len().saturating_sub(1)),
        None => format!("random {}", classes.join(", ")),
    }
}
