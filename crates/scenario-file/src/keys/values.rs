//! The kinds of value that several keys share.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::time::Duration;

use campaign::internal::resolve_date;
use regex_lite::Regex;

use super::released;
use super::table::{Kind, Located, entries};
use super::tree::{Node, Value};
use crate::mistake::{Mistake, Position, Problem};
use crate::model::COUNT_MAX;
use crate::model::template::Template;

const SPAN: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_secs(86_400);
pub(crate) const NAME_BYTES_MAX: usize = 40;

impl<K: Kind> Kind for Option<K> {
    type Value = Option<K::Value>;

    fn read(node: &Node) -> Result<Self::Value, Mistake> {
        K::read(node).map(Some)
    }

    fn absent(_: &Position) -> Result<Self::Value, Mistake> {
        Ok(None)
    }
}

impl<K: Kind> Kind for Vec<K> {
    type Value = Vec<Located<K::Value>>;

    fn read(node: &Node) -> Result<Self::Value, Mistake> {
        let Value::List(items) = &node.value else { return Err(node.instead_of("a list")) };
        items.iter().map(Located::read::<K>).collect()
    }

    fn absent(_: &Position) -> Result<Self::Value, Mistake> {
        Ok(Vec::new())
    }
}

/// A table with any keys.
pub(crate) struct Map<K>(PhantomData<K>);

impl<K: Kind> Kind for Map<K> {
    type Value = BTreeMap<String, Located<K::Value>>;

    fn read(node: &Node) -> Result<Self::Value, Mistake> {
        let mut map = BTreeMap::new();
        for (name, node) in entries(node)? {
            map.insert(name.clone(), Located::read::<K>(node)?);
        }
        Ok(map)
    }

    fn absent(_: &Position) -> Result<Self::Value, Mistake> {
        Ok(BTreeMap::new())
    }
}

/// A table whose keys become part of labels.
pub(crate) struct Named<K>(PhantomData<K>);

impl<K: Kind> Kind for Named<K> {
    type Value = <Map<K> as Kind>::Value;

    fn read(node: &Node) -> Result<Self::Value, Mistake> {
        for (name, node) in entries(node)? {
            let is_valid = is_plain(name) && (1..=NAME_BYTES_MAX).contains(&name.len());
            node.at.require(is_valid, format_args!("a name of 1 to {NAME_BYTES_MAX} letters, digits, `_` and `-`"))?;
        }
        Map::<K>::read(node)
    }

    fn absent(at: &Position) -> Result<Self::Value, Mistake> {
        Map::<K>::absent(at)
    }
}

pub(super) fn is_plain(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

/// One value, or a list of the lowest and the highest one.
pub(crate) struct Between<K>(PhantomData<K>);

impl<K: Kind<Value: Ord>> Kind for Between<K> {
    type Value = RangeInclusive<K::Value>;

    fn read(node: &Node) -> Result<Self::Value, Mistake> {
        let range = match &node.value {
            Value::List(ends) if ends.len() == 2 => Some(K::read(&ends[0])?..=K::read(&ends[1])?),
            Value::List(_) => None,
            _ => Some(K::read(node)?..=K::read(node)?),
        };
        range.filter(|range| !range.is_empty()).ok_or_else(|| node.at.expected("one value, or [LOWEST, HIGHEST]"))
    }
}

/// An integer of the type `T` within these bounds.
pub(crate) struct Within<T, const MIN: i64, const MAX: i64>(PhantomData<T>);

pub(crate) type Count = Within<u16, 1, { COUNT_MAX as i64 }>;
pub(crate) type U32 = Within<u32, 0, { u32::MAX as i64 }>;

impl<T: TryFrom<i64>, const MIN: i64, const MAX: i64> Kind for Within<T, MIN, MAX> {
    type Value = T;

    fn read(node: &Node) -> Result<T, Mistake> {
        let integer = node.integer().ok_or_else(|| node.instead_of("an integer, without quotes"))?;
        let valid = T::try_from(integer).ok().filter(|_| (MIN..=MAX).contains(&integer));
        valid.ok_or_else(|| node.instead_of(format_args!("{MIN} to {MAX}")))
    }
}

/// A type with a word for each value.
pub(crate) trait Words: Copy {
    fn words() -> Vec<(&'static str, Self)>;
}

/// Gives the variants of enums their words.
macro_rules! words {
    ($($enum:ident { $($word:literal = $variant:ident),+ })+) => {$(
        impl $crate::keys::values::Words for $enum {
            fn words() -> Vec<(&'static str, $enum)> {
                vec![$(($word, $enum::$variant)),+]
            }
        }
    )+};
}
pub(crate) use words;

pub(crate) struct OneOf<T>(PhantomData<T>);

impl<T: Words> Kind for OneOf<T> {
    type Value = T;

    fn read(node: &Node) -> Result<T, Mistake> {
        let (known, values): (Vec<_>, Vec<_>) = T::words().into_iter().unzip();
        let Some(word) = node.scalar().or_else(|| released::word_of_table(node)) else {
            return Err(node.instead_of(format_args!("one of `{}`", known.join("`, `"))));
        };
        let position = known.iter().position(|known| *known == word);
        Ok(values[position.ok_or_else(|| node.at.refuse(Problem::UnknownWord { word: word.to_owned(), known }))?])
    }
}

impl Kind for bool {
    type Value = bool;

    fn read(node: &Node) -> Result<bool, Mistake> {
        node.boolean().ok_or_else(|| node.instead_of("true or false"))
    }
}

impl Kind for String {
    type Value = String;

    fn read(node: &Node) -> Result<String, Mistake> {
        node.string().map(String::from).ok_or_else(|| node.instead_of("a text, in quotes"))
    }
}

/// A virtual time, such as `1.5s`.
impl Kind for Duration {
    type Value = Duration;

    fn read(node: &Node) -> Result<Duration, Mistake> {
        let span = node.string().and_then(|text| humantime::parse_duration(text).ok());
        span.filter(|span| SPAN.contains(span))
            .ok_or_else(|| node.instead_of("a time from \"1ms\" to \"24h\", in quotes"))
    }
}

/// A date, a date with a time, or `today`. Its value is in seconds since 1970.
pub(crate) struct Date;

impl Kind for Date {
    type Value = u64;

    fn read(node: &Node) -> Result<u64, Mistake> {
        let (Value::Date(text) | Value::Plain(text) | Value::Quoted(text)) = &node.value else {
            return Err(node.instead_of("\"today\", or a date such as 2026-03-01"));
        };
        resolve_date(text).map_err(|line| node.at.refuse(Problem::Refused(line)))
    }
}

impl Kind for Regex {
    type Value = Regex;

    fn read(node: &Node) -> Result<Regex, Mistake> {
        Regex::new(&String::read(node)?)
            .map_err(|error| node.at.expected(format_args!("a regular expression: {error}")))
    }
}

impl Kind for Template {
    type Value = Template;

    fn read(node: &Node) -> Result<Template, Mistake> {
        let template = match &node.value {
            Value::Plain(text) | Value::Quoted(text) => Template::new(text),
            Value::Float(number) => Template::new(&format!("{number:?}")),
            Value::Date(_) => return Err(node.at.expected("quotes around a date or a time of day")),
            _ => return Err(node.instead_of("a text or a number")),
        };
        template.map_err(|problem| node.at.refuse(problem))
    }
}

pub(crate) type Word = Located<Template>;

/// The words of a command that may follow an entrypoint, and then need no executable.
pub(crate) struct Line;

impl Kind for Line {
    type Value = Vec<Word>;

    fn read(node: &Node) -> Result<Vec<Word>, Mistake> {
        let expected = "a list of words such as [\"server\", \"--port\", \"80\"], because no shell runs";
        node.at.require(matches!(node.value, Value::List(_)), expected)?;
        Vec::<Template>::read(node)
    }
}

/// A line that begins with its executable.
pub(crate) struct Exec;

impl Kind for Exec {
    type Value = Vec<Word>;

    fn read(node: &Node) -> Result<Vec<Word>, Mistake> {
        let words = Line::read(node)?;
        executable_of(&words, &node.at)?;
        Ok(words)
    }
}

pub(super) fn executable_of(words: &[Word], at: &Position) -> Result<String, Mistake> {
    let executable = words.first().and_then(|word| word.plain());
    executable.map(String::from).ok_or_else(|| at.expected("an executable first, without placeholders"))
}

/// Words whose braces mean nothing.
pub(crate) fn literal(words: &[String], at: &Position) -> Vec<Word> {
    words.iter().map(|word| Located::new(at, Template::literal(word))).collect()
}
