//! Reads the time or the trigger with which a printed item begins.

use crate::case::model::{Cue, Moment, RUN_TIME, Trigger, When, Wording};
use crate::case::parts::Point;
use crate::vocabulary::Time;

/// Returns each way to read these words as an onset and the words of an action. The name of a point can contain any text.
pub(super) fn readings<'a>(words: &'a str, wording: &Wording) -> Vec<(When, &'a str)> {
    let at_points =
        words.rmatch_indices(", ").filter_map(|(at, _)| Some((at_point(&words[..at], wording)?, &words[at + 2..])));
    [at_time(words, wording), on_fact(words, wording), at_moment(words, wording)]
        .into_iter()
        .flatten()
        .chain(at_points)
        .collect()
}

/// `at 1.250s`
fn at_time<'a>(words: &'a str, wording: &Wording) -> Option<(When, &'a str)> {
    let (time, action) = leading_time(words.strip_prefix("at ")?, wording)?;
    Some((When::at(time), action))
}

/// `on elected(n3)#1 from 2.000s ACTION after 2 effects`
fn on_fact<'a>(words: &'a str, wording: &Wording) -> Option<(When, &'a str)> {
    let (fact, rest) = words.strip_prefix("on ")?.rsplit_once('#')?;
    let (nth, rest) = rest.split_once(' ')?;
    let of_node = fact.strip_suffix(')').and_then(|fact| fact.rsplit_once('('));
    let (fact, node) =
        of_node.and_then(|(fact, id)| Some((fact, Some(wording.parse_node(id)?)))).unwrap_or((fact, None));
    let (from, rest) = without_start(rest, wording);
    let (action, point) = if let Some(action) = rest.strip_suffix(" before effects") {
        (action, Point::Effects(0))
    } else if let Some(rest) = rest.strip_suffix(" later") {
        rest.rsplit_once(' ').and_then(|(action, time)| Some((action, Point::AfterNs(nanos(time)?))))?
    } else {
        let (action, count) = rest.trim_end_matches('s').strip_suffix(" effect")?.rsplit_once(" after ")?;
        (action, Point::Effects(count.parse().ok()?))
    };
    Some((When::on(Trigger { cue: Cue::labelled(fact), node, nth: nth.parse().ok()?, point }, from), action))
}

/// `in the 3rd sync of n1 from 2.000s`, or `after the 2nd line "saved #" of any node`
fn at_moment<'a>(words: &'a str, wording: &Wording) -> Option<(When, &'a str)> {
    let (at, nth, rest) = words.match_indices(" the ").find_map(|(at, the)| {
        let (number, rest) = words[at + the.len()..].split_once(' ')?;
        Some((at, ordinal(number)?, rest))
    })?;
    let (cue, rest) = match rest.strip_prefix("line \"") {
        // A template has no quotes.
        Some(rest) => rest.split_once('"').map(|(template, rest)| (Cue::Line(Some(template.into())), rest))?,
        None => {
            let nouns = Moment::NOUNS.map(|(moment, noun)| (Cue::Moment(moment), noun));
            let mut nouns = nouns.into_iter().chain([(Cue::Line(None), "rare line")]);
            nouns.find_map(|(cue, noun)| Some((cue, rest.strip_prefix(noun).filter(|rest| rest.starts_with(' '))?)))?
        }
    };
    let rest = rest.strip_prefix(" of ")?;
    let (node, rest) = match rest.strip_prefix("any node ") {
        Some(rest) => (None, rest),
        None => rest.split_once(' ').and_then(|(id, rest)| Some((Some(wording.parse_node(id)?), rest)))?,
    };
    let (point, (from, action)) = (point_of_moment(&words[..at], &cue)?, without_start(rest, wording));
    Some((When::on(Trigger { cue, node, nth, point }, from), action))
}

fn point_of_moment(words: &str, cue: &Cue) -> Option<Point> {
    // A line is no disk request, so it does not count among them.
    let own = u32::from(!matches!(cue, Cue::Line(_)));
    Some(match words {
        "before" | "at the start of" => Point::Effects(0),
        "in" => Point::AfterNs(0),
        "after" => Point::Effects(own),
        _ if let Some(count) = words.strip_suffix(" into") => Point::Effects(requests(count)?),
        _ => {
            let distance = words.strip_suffix(" after the start of").or(words.strip_suffix(" after"))?;
            delay(distance).or_else(|| Some(Point::Effects(requests(distance)?.checked_add(own)?)))?
        }
    })
}

/// ``before db's sync of `#.snap` on n1 the 2nd time from 2.000s``
fn at_point(words: &str, wording: &Wording) -> Option<When> {
    let (words, from) = without_end(words, " from ", |rest| start(rest, wording));
    let (words, nth) = without_end(words, " the ", |rest| ordinal(rest.strip_suffix(" time")?));
    let (words, node) = without_end(words, " on ", |id| wording.parse_node(id));
    let plain = [("before ", Point::Effects(0)), ("right after ", Point::Effects(1)), ("after ", Point::AfterNs(0))];
    let (key, point) =
        plain.into_iter().find_map(|(start, point)| Some((words.strip_prefix(start)?, point))).or_else(|| {
            let (distance, key) = words.split_once(" after ")?;
            let by_requests = || Some(Point::Effects(requests(distance)?.checked_add(1)?));
            Some((key, delay(distance).or_else(by_requests)?))
        })?;
    let trigger = Trigger { cue: Cue::Point(key.into()), node, nth: nth.unwrap_or(1), point };
    Some(When::on(trigger, from.unwrap_or(Time::ZERO)))
}

/// Removes an optional last part, which begins with this word.
fn without_end<'a, T>(words: &'a str, word: &str, parse: impl Fn(&str) -> Option<T>) -> (&'a str, Option<T>) {
    let parsed = words.rsplit_once(word).and_then(|(rest, end)| Some((rest, Some(parse(end)?))));
    parsed.unwrap_or((words, None))
}

/// Removes the optional time from which a trigger counts.
fn without_start<'a>(words: &'a str, wording: &Wording) -> (Time, &'a str) {
    let split = words.strip_prefix("from ").and_then(split_time);
    split.and_then(|(time, rest)| Some((start(time, wording)?, rest))).unwrap_or((Time::ZERO, words))
}

/// Returns the time of the plan with which these words begin, and the rest.
pub(super) fn leading_time<'a>(words: &'a str, wording: &Wording) -> Option<(Time, &'a str)> {
    split_time(words).and_then(|(first, rest)| Some((time(first, wording)?, rest)))
}

fn split_time(words: &str) -> Option<(&str, &str)> {
    let (_, rest) = words.strip_prefix(RUN_TIME).unwrap_or(words).split_once(' ')?;
    Some((words[..words.len() - rest.len()].trim_end(), rest))
}

/// Reads the time from which a trigger counts. It can lie within the warm-up, if the run that printed it had a shorter one.
fn start(words: &str, wording: &Wording) -> Option<Time> {
    time(words, wording).or_else(|| nanos(words.strip_prefix(RUN_TIME)?).map(|_| Time::ZERO))
}

/// Reads `0.020s`, or `run time 0.320s`. No item is due before the end of the warm-up.
fn time(words: &str, wording: &Wording) -> Option<Time> {
    let Some(of_run) = words.strip_prefix(RUN_TIME) else { return nanos(words).map(Time::from_nanos) };
    // A printed time lacks the rest of its millisecond, so that of the first moment can lie just before the origin.
    let origin_ns = wording.origin.as_nanos() / 1_000_000 * 1_000_000;
    nanos(of_run)?.checked_sub(origin_ns).map(Time::from_nanos)
}

/// A delay below a microsecond is printed as `0us`, and no delay has other words.
fn delay(word: &str) -> Option<Point> {
    nanos(word).map(|delay_ns| Point::AfterNs(delay_ns.max(1)))
}

fn ordinal(word: &str) -> Option<u32> {
    ["st", "nd", "rd", "th"].into_iter().find_map(|suffix| word.strip_suffix(suffix)?.parse().ok())
}

fn requests(words: &str) -> Option<u32> {
    words.trim_end_matches('s').strip_suffix(" disk request")?.parse().ok()
}

/// Parses a time such as `1.25s`, `40ms` or `300us`.
pub(super) fn nanos(text: &str) -> Option<u64> {
    let units = [("us", 1_000), ("µs", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000)];
    let (number, unit) = units.into_iter().find_map(|(name, unit)| Some((text.strip_suffix(name)?, unit)))?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let scale = 10u64.checked_pow(fraction.len() as u32)?;
    whole.parse::<u64>().ok()?.checked_mul(unit)?.checked_add(fraction.parse::<u64>().ok()?.checked_mul(unit)? / scale)
}
