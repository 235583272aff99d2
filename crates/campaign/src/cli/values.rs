//! The text forms of the values of options.

use std::time::Duration;

use sim::{FaultKind, Time};

use crate::expected::Expected;
use crate::health_check::HealthCheck;
use crate::report::Warning;
use crate::runner::Shard;

/// Parses a time, in seconds if it has no unit.
///
/// # Errors
/// Returns examples.
pub fn duration(text: &str) -> Result<Duration, Expected> {
    let seconds = text.parse().ok().map(Duration::from_secs);
    let parsed = seconds.or_else(|| humantime::parse_duration(text).ok()).filter(|time| !time.is_zero());
    parsed.ok_or(Expected::new("a time such as 90s, 5m, 500ms"))
}

/// Returns a duration as one word.
pub(super) fn compact(time: Duration) -> String {
    humantime::format_duration(time).to_string().replace(' ', "")
}

/// A bare number is one of seconds.
pub(super) fn moment(text: &str) -> Result<Time, Expected> {
    let unit = if text.ends_with(|last: char| last.is_ascii_digit()) { "s" } else { "" };
    let nanos =
        humantime::parse_duration(&format!("{text}{unit}")).ok().and_then(|time| i64::try_from(time.as_nanos()).ok());
    let time = nanos.map(|nanos| Time::from_nanos(nanos.cast_unsigned()));
    time.ok_or(Expected::new("a moment of the run, such as 3.404s"))
}

pub(super) fn shard(text: &str) -> Result<Shard, Expected> {
    let parts = text.split_once('/').and_then(|(number, of)| Shard::new(number.parse().ok()?, of.parse().ok()?));
    parts.ok_or(Expected::new("I/N with I from 1 to N, such as 2/4"))
}

pub(super) fn reason(text: &str) -> Result<String, Expected> {
    Some(text.trim().to_owned()).filter(|text| !text.is_empty()).ok_or(Expected::new("a reason that is not empty"))
}

pub(super) fn fault_kind(text: &str) -> Result<FaultKind, Expected> {
    named(text, &FaultKind::ALL, FaultKind::name)
}

pub(super) fn health_check(text: &str) -> Result<HealthCheck, Expected> {
    named(text, &Vec::from_iter(HealthCheck::of_totals()), HealthCheck::name)
}

pub(super) fn gap(name: &str) -> Result<String, Expected> {
    let kinds = Vec::from_iter(HealthCheck::ALL.iter().copied().filter(|check| check.is_gap()));
    named(Warning::parts_of(name).0, &kinds, HealthCheck::name).map(|_| name.to_owned())
}

fn named<T: Copy>(text: &str, all: &[T], name: fn(T) -> &'static str) -> Result<T, Expected> {
    all.iter().copied().find(|it| name(*it) == text).ok_or_else(|| Expected::one_of(all.iter().copied().map(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units_or_are_seconds() {
        assert_eq!(duration("90"), Ok(Duration::from_secs(90)));
        assert_eq!(duration("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(duration("1m 30s"), Ok(Duration::from_secs(90)));
        for wrong in ["", "0", "soon", "-1s", "5 parsecs"] {
            assert!(duration(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn shards_start_at_1() {
        assert_eq!(shard("1/1"), Ok(Shard::WHOLE));
        for wrong in ["0/2", "3/2", "1", "a/b", "1/0"] {
            assert!(shard(wrong).is_err(), "{wrong}");
        }
    }
}
