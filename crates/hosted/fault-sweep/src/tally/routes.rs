//! What the faults of each dependency have done to each route of a service.

use std::collections::{BTreeMap, BTreeSet};

use campaign::IncidentKind;
use serde::{Deserialize, Serialize};

use super::doubt::Doubt;
use super::pairs::{PairTally, PairToOverlap};
use crate::mode::Examination;

/// A path can have random words. The lowest entries are kept, so that the order of the runs does not matter.
const ENTRIES_MAX: usize = 16_384;

/// What one run tells about the operation that its only fault has disturbed.
#[derive(Clone, Default, Debug)]
pub struct OperationNews {
    /// Its part of the table.
    pub routes: RouteTally,
    /// Variants with one key would have the same result, so the sweep examines only the first one.
    pub suspicions: Vec<(u64, Examination)>,
    /// Whether the same fault at another occurrence of this write would tell little more.
    pub is_write_judged: bool,
    /// The pairs of requests that it asks for, the most promising one first, and what it knows of any.
    pub to_overlap: Vec<PairToOverlap>,
    /// Its part of their results.
    pub pairs: PairTally,
}

/// The requests of one route to one dependency.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Route {
    /// The group that serves the route.
    pub service: String,
    /// Such as `POST /accounts/#`.
    pub route: String,
    /// The group that has got the disturbed request.
    pub dependency: String,
}

/// What an operation has made of a fault.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reaction {
    /// It has its usual status, and has left the usual data.
    Survived,
    /// It has another response, and has left the usual data, the earlier ones, or some that a retry completes.
    FailedCleanly,
    /// Nothing is proved.
    NotJudged(Doubt),
    /// It shows an incident of this kind.
    Finding(IncidentKind),
}

/// What one run adds to its route.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RouteEntry {
    /// The run alone has shown this.
    Seen(Reaction),
    /// It has raised the suspicion with this key.
    Suspected(u64),
    /// Its further runs have examined that suspicion.
    Examined(u64, Reaction),
}

/// The entries of some runs, each with their number.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(from = "Vec<((Route, RouteEntry), u64)>", into = "Vec<((Route, RouteEntry), u64)>")]
pub struct RouteTally(BTreeMap<(Route, RouteEntry), u64>);

/// The numbers of faults in requests that write.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) struct JudgedWrites {
    pub(super) judged: u64,
    /// The campaign has ended before their examination.
    pub(super) pending: u64,
    pub(super) not_judged: u64,
}

/// One cell of the table in a report, with its numbers of faults.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct RouteCell {
    #[serde(flatten)]
    pub(super) route: Route,
    pub(super) survived: u64,
    pub(super) failed_cleanly: u64,
    pub(super) not_judged: u64,
    /// Those that are not judged, by their reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    reasons: BTreeMap<Doubt, u64>,
    /// By the kind of incident.
    pub(super) findings: BTreeMap<String, u64>,
}

impl RouteTally {
    /// Returns the route of one run.
    pub fn route(&self) -> Option<&Route> {
        self.0.keys().next().map(|(route, _)| route)
    }

    /// Returns the routes whose requests a fault has disturbed.
    pub(super) fn names(&self) -> BTreeSet<String> {
        self.0.keys().map(|(own, _)| own.route.clone()).collect()
    }

    /// Counts a run.
    pub fn add(&mut self, route: Route, entry: RouteEntry) {
        *self.0.entry((route, entry)).or_default() += 1;
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn merge(&mut self, other: &RouteTally) {
        for (entry, count) in &other.0 {
            *self.0.entry(entry.clone()).or_default() += count;
        }
        while self.0.len() > ENTRIES_MAX {
            self.0.pop_last();
        }
    }

    /// Counts the faults in routes whose method does not promise to change nothing. A hang or a leak says nothing about writes.
    pub(super) fn writes(&self) -> JudgedWrites {
        let mut writes = JudgedWrites::default();
        let is_read = |route: &Route| ["GET ", "HEAD ", "OPTIONS "].iter().any(|it| route.route.starts_with(it));
        for ((route, entry), count) in self.0.iter().filter(|((route, _), _)| !is_read(route)) {
            let reaction = match *entry {
                RouteEntry::Seen(reaction) => Some(reaction),
                RouteEntry::Suspected(key) => self.examined(route, key),
                RouteEntry::Examined(..) => continue,
            };
            *match reaction {
                Some(Reaction::Finding(IncidentKind::Hang | IncidentKind::Leak)) => continue,
                Some(Reaction::NotJudged(_)) => &mut writes.not_judged,
                Some(_) => &mut writes.judged,
                None => &mut writes.pending,
            } += count;
        }
        writes
    }

    /// A suspect gets the result of the variant that was examined for its key.
    pub(super) fn cells(&self) -> Vec<RouteCell> {
        let mut cells: Vec<RouteCell> = Vec::new();
        for ((route, entry), count) in &self.0 {
            let reaction = match *entry {
                RouteEntry::Seen(reaction) => reaction,
                RouteEntry::Suspected(key) => {
                    self.examined(route, key).unwrap_or(Reaction::NotJudged(Doubt::OutOfTime))
                }
                RouteEntry::Examined(..) => continue,
            };
            if cells.last().is_none_or(|cell| cell.route != *route) {
                let (route, reasons, findings) = (route.clone(), BTreeMap::new(), BTreeMap::new());
                cells.push(RouteCell { route, survived: 0, failed_cleanly: 0, not_judged: 0, reasons, findings });
            }
            let cell = cells.last_mut().expect("it has been added");
            *match reaction {
                Reaction::Survived => &mut cell.survived,
                Reaction::FailedCleanly => &mut cell.failed_cleanly,
                Reaction::NotJudged(doubt) => {
                    cell.not_judged += count;
                    cell.reasons.entry(doubt).or_default()
                }
                Reaction::Finding(kind) => cell.findings.entry(kind.name().to_owned()).or_default(),
            } += count;
        }
        cells
    }

    /// Shards examine on their own, and a finding of one of them counts.
    fn examined(&self, route: &Route, key: u64) -> Option<Reaction> {
        let later = self.0.range((route.clone(), RouteEntry::Examined(key, Reaction::Survived))..);
        let results = later.map_while(|((own, entry), _)| match entry {
            RouteEntry::Examined(other, reaction) if (own, *other) == (route, key) => Some(*reaction),
            _ => None,
        });
        results.last()
    }
}

impl RouteCell {
    /// Returns the line of the summary.
    pub(super) fn line(cells: &[RouteCell]) -> Option<String> {
        let sum = |count: fn(&RouteCell) -> u64| cells.iter().map(count).sum::<u64>();
        let (survived, failed, open) = (sum(|it| it.survived), sum(|it| it.failed_cleanly), sum(|it| it.not_judged));
        let findings = sum(|it| it.findings.values().sum());
        let counts =
            format!("{survived} survived, {failed} failed cleanly, {findings} with a finding, {open} not judged");
        let mut reasons = BTreeMap::<Doubt, u64>::new();
        cells.iter().flat_map(|it| &it.reasons).for_each(|(doubt, count)| *reasons.entry(*doubt).or_default() += count);
        let reasons = Vec::from_iter(reasons.into_iter().map(|(doubt, count)| format!("{count} {}", doubt.words())));
        let reasons = if reasons.is_empty() { String::new() } else { format!(" ({})", reasons.join(", ")) };
        (!cells.is_empty()).then(|| format!("requests with a fault of a dependency: {counts}{reasons}"))
    }
}

impl From<Vec<((Route, RouteEntry), u64)>> for RouteTally {
    fn from(entries: Vec<((Route, RouteEntry), u64)>) -> RouteTally {
        RouteTally(BTreeMap::from_iter(entries))
    }
}

impl From<RouteTally> for Vec<((Route, RouteEntry), u64)> {
    fn from(tally: RouteTally) -> Vec<((Route, RouteEntry), u64)> {
        tally.0.into_iter().collect()
    }
}
