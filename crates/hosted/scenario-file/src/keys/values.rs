//! The kinds of value that several keys share.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::time::Duration;

use campaign::resolve_date;
use regex_lite::Regex;

use super::released;
use super::table::{Located, ValueParser, entries};
use super::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};
use crate::model::COUNT_MAX;
use crate::model::template::Template;

const SPAN: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_secs(86_400);
pub(crate) const NAME_BYTES_MAX: usize = 40;

impl<K: ValueParser> ValueParser for Option<K> {
    type Value = Option<K::Value>;

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake> {
        K::read(node).map(Some)
    }

    fn absent(_: &KeyPosition) -> Result<Self::Value, Mistake> {
        Ok(None)
    }
}

impl<K: ValueParser> ValueParser for Vec<K> {
    type Value = Vec<Located<K::Value>>;

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake> {
        let SyntaxValue::List(items) = &node.value else { return Err(node.instead_of("a list")) };
        items.iter().map(Located::read::<K>).collect()
    }

    fn absent(_: &KeyPosition) -> Result<Self::Value, Mistake> {
        Ok(Vec::new())
    }
}

/// A table with any keys.
pub(crate) struct Map<K>(PhantomData<K>);

impl<K: ValueParser> ValueParser for Map<K> {
    type Value = BTreeMap<String, Located<K::Value>>;

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake> {
        let mut map = BTreeMap::new();
        for (name, node) in entries(node)? {
            map.insert(name.clone(), Located::read::<K>(node)?);
        }
        Ok(map)
    }

    fn absent(_: &KeyPosition) -> Result<Self::Value, Mistake> {
        Ok(BTreeMap::new())
    }
}

/// A table whose keys become part of labels.
pub(crate) struct LabelMap<K>(PhantomData<K>);

impl<K: ValueParser> ValueParser for LabelMap<K> {
    type Value = <Map<K> as ValueParser>::Value;

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake> {
        for (name, node) in entries(node)? {
            let is_valid = is_plain(name) && (1..=NAME_BYTES_MAX).contains(&name.len());
            node.at.require(is_valid, format_args!("a name of 1 to {NAME_BYTES_MAX} letters, digits, `_` and `-`"))?;
        }
        Map::<K>::read(node)
    }

    fn absent(at: &KeyPosition) -> Result<Self::Value, Mistake> {
        Map::<K>::absent(at)
    }
}

pub(super) fn is_plain(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

/// One value, or a list of the lowest and the highest one.
pub(crate) struct ValueOrRange<K>(PhantomData<K>);

impl<K: ValueParser<Value: Ord>> ValueParser for ValueOrRange<K> {
    type Value = RangeInclusive<K::Value>;

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake> {
        let range = match &node.value {
            SyntaxValue::List(ends) if ends.len() == 2 => Some(K::read(&ends[0])?..=K::read(&ends[1])?),
            SyntaxValue::List(_) => None,
            _ => Some(K::read(node)?..=K::read(node)?),
        };
        range.filter(|range| !range.is_empty()).ok_or_else(|| node.at.expected("one value, or [LOWEST, HIGHEST]"))
    }
}

/// An integer of the type `T` within these bounds.
pub(crate) struct BoundedInteger<T, const MIN: i64, const MAX: i64>(PhantomData<T>);

pub(crate) type Count = BoundedInteger<u16, 1, { COUNT_MAX as i64 }>;
pub(crate) type U32 = BoundedInteger<u32, 0, { u32::MAX as i64 }>;

impl<T: TryFrom<i64>, const MIN: i64, const MAX: i64> ValueParser for BoundedInteger<T, MIN, MAX> {
    type Value = T;

    fn read(node: &SyntaxNode) -> Result<T, Mistake> {
        let integer = node.integer().ok_or_else(|| node.instead_of("an integer, without quotes"))?;
        let valid = T::try_from(integer).ok().filter(|_| (MIN..=MAX).contains(&integer));
        valid.ok_or_else(|| node.instead_of(format_args!("{MIN} to {MAX}")))
    }
}

/// A type with a word for each value.
pub(crate) trait KeywordEnum: Copy {
    fn words() -> Vec<(&'static str, Self)>;
}

/// Gives the variants of enums their words.
macro_rules! words {
    ($($enum:ident { $($word:literal = $variant:ident),+ })+) => {$(
        impl $crate::keys::values::KeywordEnum for $enum {
            fn words() -> Vec<(&'static str, $enum)> {
                vec![$(($word, $enum::$variant)),+]
            }
        }
    )+};
}
pub(crate) use words;

pub(crate) struct Keyword<T>(PhantomData<T>);

impl<T: KeywordEnum> ValueParser for Keyword<T> {
    type Value = T;

    fn read(node: &SyntaxNode) -> Result<T, Mistake> {
        let (known, values): (Vec<_>, Vec<_>) = T::words().into_iter().unzip();
        let Some(word) = node.scalar().or_else(|| released::word_of_table(node)) else {
            return Err(node.instead_of(format_args!("one of `{}`", known.join("`, `"))));
        };
        let position = known.iter().position(|known| *known == word);
        Ok(values[position.ok_or_else(|| node.at.refuse(Problem::UnknownWord { word: word.to_owned(), known }))?])
    }
}

impl ValueParser for bool {
    type Value = bool;

    fn read(node: &SyntaxNode) -> Result<bool, Mistake> {
        node.boolean().ok_or_else(|| node.instead_of("true or false"))
    }
}

impl ValueParser for String {
    type Value = String;

    fn read(node: &SyntaxNode) -> Result<String, Mistake> {
        node.string().map(String::from).ok_or_else(|| node.instead_of("a text, in quotes"))
    }
}

/// A virtual time, such as `1.5s`.
impl ValueParser for Duration {
    type Value = Duration;

    fn read(node: &SyntaxNode) -> Result<Duration, Mistake> {
        let span = node.string().and_then(|text| humantime::parse_duration(text).ok());
        span.filter(|span| SPAN.contains(span))
            .ok_or_else(|| node.instead_of("a time from \"1ms\" to \"24h\", in quotes"))
    }
}

/// A date, a date with a time, or `today`. Its value is in seconds since 1970.
pub(crate) struct Date;

impl ValueParser for Date {
    type Value = u64;

    fn read(node: &SyntaxNode) -> Result<u64, Mistake> {
        let (SyntaxValue::Date(text) | SyntaxValue::Plain(text) | SyntaxValue::Quoted(text)) = &node.value else {
            return Err(node.instead_of("\"today\", or a date such as 2026-03-01"));
        };
        resolve_date(text).map_err(|error| node.at.refuse(Problem::Refused(error.to_string())))
    }
}

impl ValueParser for Regex {
    type Value = Regex;

    fn read(node: &SyntaxNode) -> Result<Regex, Mistake> {
        Regex::new(&String::read(node)?)
            .map_err(|error| node.at.expected(format_args!("a regular expression: {error}")))
    }
}

impl ValueParser for Template {
    type Value = Template;

    fn read(node: &SyntaxNode) -> Result<Template, Mistake> {
        let template = match &node.value {
            SyntaxValue::Plain(text) | SyntaxValue::Quoted(text) => Template::new(text),
            SyntaxValue::Float(number) => Template::new(&format!("{number:?}")),
            SyntaxValue::Date(_) => return Err(node.at.expected("quotes around a date or a time of day")),
            _ => return Err(node.instead_of("a text or a number")),
        };
        template.map_err(|problem| node.at.refuse(problem))
    }
}

pub(crate) type CommandWord = Located<Template>;

/// The words of a command that may follow an entrypoint, and then need no executable.
pub(crate) struct CommandWords;

impl ValueParser for CommandWords {
    type Value = Vec<CommandWord>;

    fn read(node: &SyntaxNode) -> Result<Vec<CommandWord>, Mistake> {
        let expected = "a list of words such as [\"server\", \"--port\", \"80\"], because no shell runs";
        node.at.require(matches!(node.value, SyntaxValue::List(_)), expected)?;
        Vec::<Template>::read(node)
    }
}

/// A line that begins with its executable.
pub(crate) struct CommandLine;

impl ValueParser for CommandLine {
    type Value = Vec<CommandWord>;

    fn read(node: &SyntaxNode) -> Result<Vec<CommandWord>, Mistake> {
        let words = CommandWords::read(node)?;
        executable_of(&words, &node.at)?;
        Ok(words)
    }
}

pub(super) fn executable_of(words: &[CommandWord], at: &KeyPosition) -> Result<String, Mistake> {
    let executable = words.first().and_then(|word| word.plain());
    executable.map(String::from).ok_or_else(|| at.expected("an executable first, without placeholders"))
}

/// Words whose braces mean nothing.
pub(crate) fn literal(words: &[String], at: &KeyPosition) -> Vec<CommandWord> {
    words.iter().map(|word| Located::new(at, Template::literal(word))).collect()
}
