//! Finds the different messages and triggers among the failures of a campaign.
//!
//! A variant has proven its trigger. A seed has many faults, so several seeds must tell:
//!
//! 1. Three runs lose a message. They have a restart and a pause, a restart and a partition, and only a pause.
//! 2. The third run proves that a pause is enough. That explains the first run too.
//! 3. The second run needs another trigger, so there are two findings, and not three.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sim::content_hash;

use super::{FailureKey, SuspectedFaults, Trigger, TriggerClass};

/// The most further symptoms of one property, and the most further messages, errors and triggers of one symptom. An error can have a
/// random word. Each level has its own room, so a hundred triggers of one bug cannot displace the message of another.
pub(crate) const FURTHER_MAX: usize = 16;

/// The most alike failures of a state machine that get a line and a case of their own. Further ones only count.
pub(crate) const ALIKE_MAX: usize = 20;

/// The levels of [`FailedRun::path`].
const LEVELS: usize = 5;

/// All that tells one failed run from another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FailedRun {
    pub(crate) key: FailureKey,
    /// Only the failure of a server has any.
    pub(super) suspects: SuspectedFaults,
}

/// The place of a failed run among earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RunNovelty {
    /// The run at this position has the same key and suspects.
    Same(usize),
    New,
    /// Its level is full, so it counts for the closest run, at this position.
    NoRoom(usize),
}

/// The runs with the same key and suspects, by their cheapest one.
pub(crate) struct DuplicateRuns {
    pub(crate) failed_run: FailedRun,
    pub(crate) hits: u64,
    /// The work of a replay.
    pub(crate) cost: u64,
    /// The index of the seed.
    pub(crate) index: u64,
}

/// The failures that get one case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AlikeFailures {
    /// The position of the member with the simplest case.
    pub(crate) best: usize,
    pub(crate) hits: u64,
    /// None for a state machine, and for a failure that needs no fault.
    pub(crate) trigger: Option<Trigger>,
    /// The [name](FailedRun::name) of its file.
    pub(crate) name: Option<u64>,
    /// All its runs.
    pub(crate) failed_runs: Vec<FailedRun>,
}

impl FailedRun {
    pub(crate) fn new(key: FailureKey, suspects: SuspectedFaults) -> FailedRun {
        // The key of an incident has its place, so a further trigger is no news.
        let has_triggers = key.symptom().is_some() && key.incident().is_none();
        FailedRun { suspects: if has_triggers { suspects } else { SuspectedFaults::default() }, key }
    }

    /// Returns the name of the finding that a server's failure begins, if it is the first one with its key. It does not depend on the seed.
    pub(crate) fn name(&self) -> Option<u64> {
        self.key.name(self.suspects.proven())
    }

    /// Returns the name for the file of a server's failure, or none if one that is `announced` can have the same bug.
    pub(crate) fn name_after(&self, announced: &[FailedRun]) -> Option<u64> {
        let mut alike = announced.iter().filter(|it| it.name() == self.name()).peekable();
        if alike.peek().is_none() {
            return self.name();
        }
        self.names_by_class().next().filter(|_| !alike.any(|it| it.may_explain(self)))
    }

    /// Returns the names that the finding of a seed can have beside another one with its key.
    pub(crate) fn names_by_class(&self) -> impl Iterator<Item = u64> {
        let classes = self.suspects.classes.iter().filter(|_| self.suspects.proven().is_none());
        classes.filter_map(|class| self.key.name(Some(Trigger { class: *class, point: None })))
    }

    /// Whether another failure with the same signature and identity can belong to the finding of this one. A run with only a pause
    /// cannot belong to that of a restart.
    pub(crate) fn may_explain(&self, other: &FailedRun) -> bool {
        other.name().is_none() || (self.name() == other.name() && self.suspects.may_explain(&other.suspects))
    }

    /// Returns the hashes of the property, the symptom, the message, the error and the trigger.
    fn path(&self) -> Option<[u64; LEVELS]> {
        let ([message, error], trigger) = (self.key.details(), content_hash(&self.suspects.proven()));
        Some([content_hash(self.key.signature()), self.key.symptom()?, message, error, trigger])
    }
}

impl FailureKey {
    /// Returns the name of the finding of a server with this key and this trigger.
    pub(crate) fn name(&self, trigger: Option<Trigger>) -> Option<u64> {
        self.symptom().map(|_| content_hash(&(self, trigger)))
    }
}

/// Decides whether a campaign keeps a failed run beside those that it knows.
pub(crate) fn admit(known: &[FailedRun], new: &FailedRun) -> RunNovelty {
    if let Some(same) = known.iter().position(|failed_run| failed_run == new) {
        return RunNovelty::Same(same);
    }
    let Some(path) = new.path() else { return RunNovelty::New };
    let paths = Vec::from_iter(known.iter().enumerate().filter_map(|(position, it)| Some((position, it.path()?))));
    let shared = |other: &[u64; LEVELS]| path.iter().zip(other).take_while(|(own, other)| own == other).count();
    let closest = paths.iter().map(|(position, other)| (shared(other), Reverse(*position))).max();
    // Seeds with the whole path in common differ in their classes of fault, which have few combinations.
    let Some((level @ 1..LEVELS, Reverse(closest))) = closest else { return RunNovelty::New };
    let rivals = paths.iter().map(|(_, other)| other).filter(|other| shared(other) >= level.min(2));
    let count = |len: usize| BTreeSet::from_iter(rivals.clone().map(|other| &other[..len])).len();
    if count(level + 1) - count(level) < FURTHER_MAX { RunNovelty::New } else { RunNovelty::NoRoom(closest) }
}

/// Returns the findings of members that are in the order of their first runs. Those of one symptom follow each other, the simplest first.
pub(crate) fn findings(members: &[DuplicateRuns]) -> Vec<AlikeFailures> {
    let (mut findings, mut rest) = (Vec::new(), Vec::from_iter(0..members.len()));
    while let Some(first) = rest.first().map(|first| &members[*first].failed_run) {
        let is_alike = |other: &FailedRun| other.key == first.key && other.suspects.proven() == first.suspects.proven();
        let alike = Vec::from_iter(rest.extract_if(.., |other| is_alike(&members[*other].failed_run)));
        match first.suspects.proven() {
            None if first.key.symptom().is_some() => findings.extend(by_classes(members, alike)),
            trigger => findings.push(joined(members, &alike, trigger, first.name())),
        }
    }
    findings.sort_by_key(|finding| {
        let symptom = members[finding.best].failed_run.key.symptom();
        let first = symptom.and_then(|_| members.iter().position(|it| it.failed_run.key.symptom() == symptom));
        (first.unwrap_or(finding.best), members[finding.best].rank())
    });
    findings
}

/// Divides the seeds with one key.
fn by_classes(members: &[DuplicateRuns], mut rest: Vec<usize>) -> Vec<AlikeFailures> {
    let (first, key) = (rest[0], &members[rest[0]].failed_run.key);
    let classes = |member: usize| &members[member].failed_run.suspects.classes;
    // A failure without a fault explains all others.
    if rest.iter().any(|member| classes(*member).is_empty()) {
        return vec![joined(members, &rest, None, key.name(None))];
    }
    let mut findings = Vec::new();
    while let Some(class) = likeliest(&Vec::from_iter(rest.iter().map(|member| &members[*member]))) {
        let explained = Vec::from_iter(rest.extract_if(.., |member| classes(*member).contains(&class)));
        let trigger = Some(Trigger { class, point: None });
        // The campaign has announced the first seed, before it knew any class.
        let name = key.name(trigger.filter(|_| !explained.contains(&first)));
        findings.push(joined(members, &explained, trigger, name));
    }
    findings
}

/// Returns the class that explains most failures. One that has been enough on its own comes first.
fn likeliest(members: &[&DuplicateRuns]) -> Option<TriggerClass> {
    let with =
        |class: TriggerClass| members.iter().filter(move |member| member.failed_run.suspects.classes.contains(&class));
    let is_enough = |class| with(class).any(|member| member.failed_run.suspects.classes.len() == 1);
    let hits = |class| with(class).map(|member| member.hits).sum::<u64>();
    let all = members.iter().flat_map(|member| member.failed_run.suspects.classes.iter().copied());
    all.max_by_key(|class| (is_enough(*class), hits(*class), Reverse(*class)))
}

fn joined(members: &[DuplicateRuns], alike: &[usize], trigger: Option<Trigger>, name: Option<u64>) -> AlikeFailures {
    let best = alike.iter().copied().min_by_key(|member| members[*member].rank()).expect("a finding has a member");
    let failed_runs = alike.iter().map(|member| members[*member].failed_run.clone()).collect();
    AlikeFailures { best, hits: alike.iter().map(|member| members[*member].hits).sum(), trigger, name, failed_runs }
}

impl DuplicateRuns {
    /// A run with further classes of fault may have another trigger, so it is a worse example than a costly one.
    fn rank(&self) -> (usize, u64, u64) {
        (self.failed_run.suspects.classes.len(), self.cost, self.index)
    }
}
