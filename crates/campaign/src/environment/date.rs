//! The date at which the runs of a scenario begin. A case has it as a knob, so only the word `today` reads the real clock.

use std::ops::RangeInclusive;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use sim::Case;
use sim::knobs::{DATE_DEFAULT_S, DATE_LAG_MAX_S, DATE_MAX_S, DATE_S};

use crate::environment::WrongVariable;
use crate::expected::Expected;

/// The variable that fixes `today`.
const VARIABLE: &str = "SIM_TODAY";

const EXPECTED: &str = "a date from 1971 to 2199, such as 2026-03-01 or 2026-03-01T12:00:00Z";

const HOUR_S: u64 = 3_600;

/// The years 1971 to 2199.
const DATES_S: RangeInclusive<u64> = 365 * 24 * HOUR_S..=DATE_MAX_S;

/// What `today` means in this process, once a scenario has asked.
static TODAY_S: OnceLock<u64> = OnceLock::new();

/// The reason why a text gives no date.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WrongDate {
    /// The text has another form.
    #[error(transparent)]
    Text(#[from] Expected),
    /// It is `today`, and `SIM_TODAY` has another form.
    #[error(transparent)]
    Today(#[from] WrongVariable),
}

/// Returns the seconds since 1970 of a date, of a date with a time, or of `today`.
///
/// # Errors
/// Returns the expected form.
pub fn resolve(text: &str) -> Result<u64, WrongDate> {
    if text.trim().eq_ignore_ascii_case("today") {
        let today_s = today_s()?;
        return Ok(*TODAY_S.get_or_init(|| today_s));
    }
    let refused = || Expected::new(format!("\"today\", or {EXPECTED}")).received_value(format_args!("{text:?}"));
    Ok(parse(text).ok_or_else(refused)?)
}

/// Parses RFC 3339. The time, its seconds and its offset may be missing, and then are 0.
pub fn parse(text: &str) -> Option<u64> {
    let text = text.trim().to_ascii_uppercase();
    let (date, time) = text.split_once(['T', ' ']).unwrap_or((&text, "00:00"));
    let (time, zone) = time.split_at(time.find(['Z', '+', '-']).unwrap_or(time.len()));
    let local_s = seconds(date, time.trim())?;
    let offset_s = |offset| seconds("1970-01-01", offset);
    let utc_s = match zone.split_at_checked(1) {
        None | Some(("Z", "")) => local_s,
        Some(("+", offset)) => local_s.checked_sub(offset_s(offset)?)?,
        Some(("-", offset)) => local_s + offset_s(offset)?,
        Some(_) => return None,
    };
    DATES_S.contains(&utc_s).then_some(utc_s)
}

fn seconds(date: &str, time: &str) -> Option<u64> {
    let lacking = if time.len() == "00:00".len() { ":00" } else { "" };
    let moment = humantime::parse_rfc3339(&format!("{date}T{time}{lacking}Z")).ok()?;
    Some(moment.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs())
}

/// For example `2026-03-01T12:00:00Z`.
pub(crate) fn text(date_s: u64) -> String {
    humantime::format_rfc3339_seconds(SystemTime::UNIX_EPOCH + Duration::from_secs(date_s)).to_string()
}

/// The date at which the run of a case begins.
pub(crate) fn of(case: &Case) -> u64 {
    case.knobs.get(DATE_S).copied().filter(|date_s| *date_s > 0).unwrap_or(DATE_DEFAULT_S)
}

/// Returns the assignment with which the seed of a case expands to the same date on another day, if that depends on the day.
pub(crate) fn assignment(case: &Case) -> Option<String> {
    let date_s = case.knobs.get(DATE_S).filter(|_| TODAY_S.get().is_some())?;
    Some(fixing(*date_s))
}

/// Returns the assignment that fixes `today`.
pub(crate) fn fixing(today_s: u64) -> String {
    format!("{VARIABLE}={}", text(today_s))
}

/// The same, for the start of a command line.
#[cfg(feature = "cli")]
pub(crate) fn command_prefix(case: &Case) -> String {
    assignment(case).map_or(String::new(), |assignment| format!("env {assignment} "))
}

/// Returns the date of `today`, if a scenario uses it. The merge of a shard may run on another day.
#[cfg(feature = "cli")]
pub(crate) fn today_of(spec: &sim::Spec) -> Option<u64> {
    let knob =
        spec.knobs.iter().find(|knob| knob.name == DATE_S).filter(|knob| TODAY_S.get() == Some(knob.values.start()))?;
    Some(*knob.values.start())
}

#[expect(clippy::disallowed_methods, reason = "the user has asked for the real date, and each case records it")]
pub(crate) fn today_s() -> Result<u64, WrongVariable> {
    if let Some(today_s) = TODAY_S.get() {
        return Ok(*today_s);
    }
    match std::env::var_os(VARIABLE).filter(|value| !value.is_empty()) {
        Some(value) => value.to_str().and_then(parse).ok_or_else(|| {
            WrongVariable::Value(VARIABLE, Expected::new(EXPECTED).received_value(format_args!("{value:?}")))
        }),
        None => Ok(after(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs())),
    }
}

/// Returns the next 11:00 or 23:00 UTC from which no jump of a clock leads back to this moment.
///
/// So the campaigns of half a day have the same runs, and a certificate for a single day is still valid.
fn after(now_s: u64) -> u64 {
    (now_s + 1 + DATE_LAG_MAX_S + HOUR_S).next_multiple_of(12 * HOUR_S) - HOUR_S
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_spellings_of_one_moment_agree() {
        let noon =
            ["2026-03-01T12:00:00Z", "2026-03-01 12:00", "2026-03-01t13:30:00.25+01:30", "2026-03-01 07:00:00 -05:00"];
        assert_eq!(noon.map(parse), [Some(1_772_366_400); 4]);
        assert_eq!(parse("2026-03-01").map(text).as_deref(), Some("2026-03-01T00:00:00Z"));
        let wrong =
            ["", "2026-02-30", "01/03/2026", "2026", "12:00:00", "1970-01-01", "2200-01-01", "2026-03-01T12:00+1", "ä"];
        assert_eq!(wrong.map(parse), [None; 9]);
    }

    #[test]
    fn certificate_for_one_day_is_valid_today_at_any_time_of_the_day() {
        for now_s in (DATE_DEFAULT_S..).take(86_400) {
            assert!((now_s + DATE_LAG_MAX_S + 1..now_s + 14 * HOUR_S).contains(&after(now_s)), "{}", text(now_s));
        }
    }
}
