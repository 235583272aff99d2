//! How far the first round has come, for a report.

use campaign::tally::FirstRound;
use campaign::{SweptPoint, UntestedValues};

use crate::derivation::Strike;

pub(super) fn describe(points: &[SweptPoint], untested: &UntestedValues) -> Option<FirstRound> {
    let pairs = points.iter().flat_map(|point| point.faults.keys().map(|fault| (fault, point.has_had(fault))));
    let pairs = Vec::from_iter(pairs.filter(|(fault, _)| Strike::is_of_first_round(fault)));
    let (tried, known) = (pairs.iter().filter(|(_, is_tried)| *is_tried).count(), pairs.len());
    let has_errors = pairs.iter().any(|(fault, _)| Strike::is_error_response(fault));
    let faults = if has_errors { "resets, delays and errors" } else { "resets and delays" };
    let ambiguous = Vec::from_iter(points.iter().filter(|point| point.ambiguous));
    let line = match ambiguous.len() {
        _ if known == 0 => return None,
        0 if known == tried && untested.is_empty() => {
            format!("the first round is complete, with all {known} {faults} of requests and responses")
        }
        0 => format!("the first round has tried {tried} of {known} {faults} of requests and responses"),
        count => {
            let of_round = |point: &&SweptPoint| {
                point.faults.iter().filter(|(fault, _)| Strike::is_of_first_round(fault)).map(|(_, it)| *it).max()
            };
            let sampled: u64 = ambiguous.iter().filter_map(of_round).sum();
            let (seen, plural) = (ambiguous.iter().map(|it| it.seen).sum::<u64>(), if count == 1 { "" } else { "s" });
            format!(
                "the first round has tried {tried} of {known} {faults} of requests and responses; Squall cannot tell apart the \
                     requests at {count} point{plural}, and has tried {sampled} of their {seen} occurrences"
            )
        }
    };
    Some(FirstRound { line, tried, known })
}
