//! Parses TOML into a tree with positions.

use std::collections::BTreeMap;

use toml::de::{DeTable, DeValue};

use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};

/// No valid key is deeper.
const DEPTH_MAX: usize = 8;

pub(super) fn parse(text: &str) -> Result<SyntaxNode, Mistake> {
    let (lines, top) =
        (LineIndex(text.match_indices('\n').map(|(offset, _)| offset).collect()), KeyPosition::default());
    let table = DeTable::parse(text).map_err(|error| {
        let line = lines.at(error.span().unwrap_or_default().start);
        top.on_line(line).refuse(Problem::Syntax(error.message().trim().to_owned()))
    })?;
    lines.node(&DeValue::Table(table.into_inner()), top, 0)
}

/// The offset of each line break.
struct LineIndex(Vec<usize>);

impl LineIndex {
    fn at(&self, offset: usize) -> usize {
        self.0.partition_point(|end| *end < offset) + 1
    }

    fn node(&self, value: &DeValue<'_>, at: KeyPosition, depth: usize) -> Result<SyntaxNode, Mistake> {
        at.require(depth <= DEPTH_MAX, format_args!("at most {DEPTH_MAX} levels"))?;
        let value = match value {
            DeValue::String(text) => SyntaxValue::from(&**text),
            DeValue::Boolean(boolean) => SyntaxValue::from(*boolean),
            DeValue::Integer(digits) => {
                let integer = i64::from_str_radix(digits.as_str(), digits.radix());
                SyntaxValue::from(integer.map_err(|_| at.expected("an integer of 64 bits"))?)
            }
            DeValue::Float(digits) => {
                let fits = |float: &f64| !float.is_infinite() || digits.as_str().contains("inf");
                SyntaxValue::Float(
                    digits.as_str().parse().ok().filter(fits).ok_or_else(|| at.expected("a number of 64 bits"))?,
                )
            }
            DeValue::Datetime(date) => SyntaxValue::Date(date.to_string()),
            DeValue::Array(items) => {
                let items =
                    items.iter().map(|it| self.node(it.get_ref(), at.on_line(self.at(it.span().start)), depth + 1));
                SyntaxValue::List(items.collect::<Result<_, _>>()?)
            }
            DeValue::Table(entries) => {
                let entries = entries.iter().map(|(key, value)| {
                    let at = at.below(key.get_ref()).on_line(self.at(key.span().start));
                    Ok((key.get_ref().to_string(), self.node(value.get_ref(), at, depth + 1)?))
                });
                SyntaxValue::Map(entries.collect::<Result<BTreeMap<_, _>, Mistake>>()?)
            }
        };
        Ok(SyntaxNode { at, value })
    }
}
