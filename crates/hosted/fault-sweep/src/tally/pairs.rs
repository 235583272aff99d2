//! What the overlap of each pair of requests has shown.

use std::collections::{BTreeMap, BTreeSet};

use campaign::table::{Cell, Grade};
use campaign::{counted, in_words};
use serde::{Deserialize, Serialize};
use sim::NodeId;

use super::doubt::Doubt;
use crate::mode::LoadRequest;

/// A pair that the sweep should overlap.
#[derive(Clone, Debug)]
pub struct PairToOverlap {
    /// The requests, in the order of the load.
    pub requests: [LoadRequest; 2],
    /// A further node that gets the second one, because their server has served them one after the other.
    pub copy: Option<NodeId>,
}

/// The result of one pair.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PairReport {
    /// The group that serves the first request.
    pub service: String,
    /// The requests, in the order of the load.
    pub requests: [LoadRequest; 2],
    /// The most telling result of all its moments.
    #[serde(flatten)]
    pub result: PairResult,
    /// The moments at which one request was held.
    pub moments: u32,
    /// The other accesses to a store, before which a hold would show nothing new.
    pub skipped: u32,
}

/// What a pair has shown. A later variant says more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "result", content = "reason")]
pub enum PairResult {
    /// The campaign has ended before its turn.
    Waiting,
    /// At no time of the load do both requests get their usual responses.
    Unfit,
    /// Each request has only one access that matters, so any hold would give a serial order.
    NoMoment,
    /// Its server has served one request after the other.
    NotOverlapped,
    /// The data were always those of a serial order.
    Serial,
    /// Some moment has proved nothing.
    NotJudged(Doubt),
    /// It shows an error with intact data, or a race that needs a second copy of its server.
    Incident,
    /// Two requests have not ended.
    Hang,
    /// It fails the campaign.
    Race,
}

/// The pairs of some runs.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(from = "Vec<PairReport>", into = "Vec<PairReport>")]
pub struct PairTally(BTreeMap<[LoadRequest; 2], PairReport>);

impl PairToOverlap {
    /// Whether it is one request twice, or a pair whose turn has already come.
    pub fn is_urgent(&self) -> bool {
        self.requests[0] == self.requests[1] || self.copy.is_some()
    }
}

impl PairTally {
    /// Takes a result, unless its pair has one that says more.
    pub fn add(&mut self, report: PairReport) {
        if self.0.get(&report.requests).is_none_or(|known| known.result < report.result) {
            self.0.insert(report.requests.clone(), report);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn merge(&mut self, other: &PairTally) {
        other.0.values().for_each(|report| self.add(report.clone()));
    }

    /// Returns the number of runs in which a request was held.
    pub fn moments(&self) -> u64 {
        self.0.values().map(|it| u64::from(it.moments)).sum()
    }

    /// Names what a longer campaign would try.
    pub(super) fn untried(&self) -> Option<String> {
        let count = self.with(PairResult::Waiting).count();
        (count > 0).then(|| format!("{count} of {} pairs of requests", self.0.len()))
    }

    /// Names what it would not.
    pub(super) fn untested(&self) -> Option<String> {
        let services = BTreeSet::from_iter(self.with(PairResult::NotOverlapped).map(|it| it.service.as_str()));
        let pairs = counted(self.with(PairResult::NotOverlapped).count() as u64, "pair");
        let services = Some(Vec::from_iter(services)).filter(|all| !all.is_empty())?;
        Some(format!(
            "races were not tested in {pairs} of requests, which {} served one at a time",
            in_words(&services)
        ))
    }

    fn with(&self, result: PairResult) -> impl Iterator<Item = &PairReport> {
        self.0.values().filter(move |it| it.result == result)
    }

    /// Returns the line of the summary.
    pub fn line(&self) -> Option<String> {
        let skipped: u32 = self.0.values().map(|it| it.skipped).sum();
        let (pairs, moments) = (counted(self.0.len() as u64, "pair"), counted(self.moments(), "moment"));
        let results = cell_of_pairs(self.0.values());
        (!self.is_empty()).then(|| {
            format!("overlapping requests: {pairs}, held at {moments} ({skipped} more cannot differ): {results}")
        })
    }
}

/// For example `1 with a race, 2 serializable`.
pub(super) fn cell_of_pairs<'a>(pairs: impl Iterator<Item = &'a PairReport>) -> Cell {
    let mut counts = BTreeMap::<PairResult, usize>::new();
    pairs.for_each(|pair| *counts.entry(pair.result).or_default() += 1);
    let words = |(result, count): (PairResult, usize)| match result {
        PairResult::Race => (Grade::Bad, format!("{count} with a race")),
        PairResult::Hang => (Grade::Bad, format!("{count} with a hang")),
        PairResult::Incident => (Grade::Bad, format!("{count} with an incident")),
        PairResult::NotJudged(doubt) => (Grade::NotJudged, format!("{count} not judged ({})", doubt.words())),
        PairResult::Serial => (Grade::Good, format!("{count} serializable")),
        PairResult::NotOverlapped => (Grade::NotJudged, format!("{count} served one at a time")),
        PairResult::NoMoment => (Grade::Good, format!("{count} with no moment to hold")),
        PairResult::Unfit => (Grade::NotJudged, format!("{count} never possible together")),
        PairResult::Waiting => (Grade::NotJudged, format!("{count} left for a longer campaign")),
    };
    Cell(counts.into_iter().rev().map(words).collect())
}

impl From<Vec<PairReport>> for PairTally {
    fn from(reports: Vec<PairReport>) -> PairTally {
        PairTally(reports.into_iter().map(|it| (it.requests.clone(), it)).collect())
    }
}

impl From<PairTally> for Vec<PairReport> {
    fn from(tally: PairTally) -> Vec<PairReport> {
        tally.0.into_values().collect()
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::tally) fn pair(routes: [&str; 2], result: PairResult, moments: u32) -> PairReport {
        let requests = routes.map(|route| LoadRequest { route: route.to_owned(), earlier: 0 });
        PairReport { service: "api".into(), requests, result, moments, skipped: moments }
    }

    #[test]
    fn pair_keeps_its_most_telling_result_in_any_order_of_shards() {
        let doubt = PairResult::NotJudged(Doubt::OtherValues);
        let one = PairTally::from(vec![pair(["a", "a"], doubt, 2), pair(["a", "b"], PairResult::Waiting, 0)]);
        let other = vec![pair(["a", "a"], PairResult::Waiting, 0), pair(["b", "b"], PairResult::NotOverlapped, 0)];
        for [mut first, second] in [[one.clone(), other.clone().into()], [other.into(), one]] {
            first.merge(&serde_json::from_str(&serde_json::to_string(&second).unwrap()).unwrap());
            assert_eq!(
                first.line().unwrap(),
                "overlapping requests: 3 pairs, held at 2 moments (2 more cannot differ): 1 not judged (with other values), \
                 1 served one at a time, 1 left for a longer campaign"
            );
            assert_eq!(
                [first.untested().unwrap(), first.untried().unwrap()],
                [
                    "races were not tested in 1 pair of requests, which api served one at a time",
                    "1 of 3 pairs of requests"
                ]
            );
        }
    }
}
