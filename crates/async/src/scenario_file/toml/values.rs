//! The kinds of value that several keys of a scenario file share.

use std::ops::RangeInclusive;
use std::time::Duration;

use regex_lite::Regex;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};

use crate::scenario_file::model::template::Template;

/// The limit for the nodes of a group, and that for the clients. Each one is a process.
pub(crate) const COUNT_MAX: u16 = 100;
const SPAN: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_secs(86_400);

/// A command: an executable and its arguments.
#[derive(Clone, Deserialize)]
#[serde(try_from = "Line")]
pub(crate) struct Words {
    pub(crate) executable: String,
    pub(crate) arguments: Vec<Template>,
}

/// The words of a command that may follow an entrypoint, and then need no executable.
#[derive(Clone, Default)]
pub(crate) struct Line(pub(crate) Vec<Template>);

impl<'de> Deserialize<'de> for Line {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Line, D::Error> {
        const EXPECTED: &str =
            "expected a list of words such as [\"server\", \"--port\", \"80\"], because no shell runs";
        let toml::Value::Array(words) = toml::Value::deserialize(deserializer)? else {
            return Err(D::Error::custom(EXPECTED));
        };
        let template = |word: &toml::Value| Template::try_from(word.clone());
        words.iter().map(template).collect::<Result<_, _>>().map(Line).map_err(D::Error::custom)
    }
}

impl TryFrom<Line> for Words {
    type Error = &'static str;

    fn try_from(Line(mut words): Line) -> Result<Words, &'static str> {
        let executable = words
            .first()
            .and_then(Template::plain)
            .ok_or("expected an executable first, without placeholders")?
            .to_owned();
        Ok(Words { executable, arguments: words.split_off(1) })
    }
}

impl From<Words> for Line {
    fn from(Words { executable, arguments }: Words) -> Line {
        Line([Template::literal(&executable)].into_iter().chain(arguments).collect())
    }
}

/// One value, or a list of the lowest and the highest one.
#[derive(Clone, Copy)]
pub(crate) struct Between<T>(pub(crate) T, pub(crate) T);

impl<T: Copy> Between<T> {
    pub(crate) fn range(self) -> RangeInclusive<T> {
        self.0..=self.1
    }
}

impl<'de, T: DeserializeOwned + Copy + Ord> Deserialize<'de> for Between<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Between<T>, D::Error> {
        let end =
            |value: &toml::Value| T::deserialize(value.clone()).map_err(|error| D::Error::custom(error.message()));
        let between = match toml::Value::deserialize(deserializer)? {
            toml::Value::Array(ends) if ends.len() == 2 => Some(Between(end(&ends[0])?, end(&ends[1])?)),
            toml::Value::Array(_) => None,
            value => Some(Between(end(&value)?, end(&value)?)),
        };
        let sorted = between.filter(|Between(lowest, highest)| lowest <= highest);
        sorted.ok_or_else(|| D::Error::custom("expected one value, or [LOWEST, HIGHEST]"))
    }
}

/// A virtual time, such as `1.5s`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(crate) struct Span(pub(crate) Duration);

impl TryFrom<toml::Value> for Span {
    type Error = &'static str;

    fn try_from(value: toml::Value) -> Result<Span, &'static str> {
        let span = value.as_str().and_then(|text| humantime::parse_duration(text).ok());
        span.filter(|span| SPAN.contains(span)).map(Span).ok_or("expected a time from \"1ms\" to \"24h\", in quotes")
    }
}

/// A regular expression.
#[derive(Clone, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Pattern(pub(crate) Regex);

impl TryFrom<String> for Pattern {
    type Error = String;

    fn try_from(text: String) -> Result<Pattern, String> {
        Regex::new(&text).map(Pattern).map_err(|error| format!("expected a regular expression: {error}"))
    }
}

pub(crate) fn one() -> Between<u16> {
    Between(1, 1)
}

pub(crate) fn seconds<const SECONDS: u64>() -> Span {
    Span(Duration::from_secs(SECONDS))
}
