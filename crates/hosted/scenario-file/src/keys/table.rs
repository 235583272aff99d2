//! Declares keys, and reads them from a tree.
//!
//! Serde would lose the position of a value that proves wrong only later, and would reduce each error to a text. Its derived code also
//! takes long to compile.

use std::collections::BTreeMap;
use std::ops::Deref;

use super::released;
use super::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};

/// Declares tables. A key is its description for the manual, its name, its [`ValueParser`], and optionally its default as users write it.
macro_rules! tables {
    ($($(#[$about:meta])* struct $table:ident {
        $($(#[doc = $meaning:literal])+ $key:ident: $kind:ty $(= $default:tt)?,)+
    })+) => {$(
        $(#[$about])*
        pub(crate) struct $table {
            $(pub(crate) $key: Located<<$kind as ValueParser>::Value>,)+
        }

        impl KeyTable for $table {
            const NAME: &str = stringify!($table);

            fn keys() -> Vec<&'static str> {
                vec![$(stringify!($key)),+]
            }

            fn take(node: &SyntaxNode) -> Result<$table, Mistake> {
                Ok($table { $($key: Located::of_key::<$kind>(node, stringify!($key), None$(.or(Some($default.into())))?)?,)+ })
            }
        }

        #[cfg(test)]
        impl $crate::keys::shape::HasSchema for $table {
            fn shape() -> $crate::keys::shape::ValueSchema {
                use $crate::keys::shape::ValueSchema;
                ValueSchema::table()$(.key::<$kind>(
                    stringify!($key),
                    concat!($($meaning),+),
                    stringify!($($default)?),
                    <$kind as ValueParser>::absent(&Default::default()).is_ok(),
                ))+
            }
        }
    )+};
}
pub(crate) use tables;

/// What a key accepts, and the value that it then has.
pub(crate) trait ValueParser {
    type Value;

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake>;

    /// The value of a missing key without a default.
    fn absent(at: &KeyPosition) -> Result<Self::Value, Mistake> {
        Err(at.refuse(Problem::MissingKey))
    }
}

/// [`tables`] implements it. A pair is one table with the keys of both.
pub(crate) trait KeyTable: Sized {
    const NAME: &str;

    fn keys() -> Vec<&'static str>;

    /// Reads its own keys, and ignores all others.
    fn take(node: &SyntaxNode) -> Result<Self, Mistake>;
}

/// A value with its position, for the mistakes that show only beside other keys or files.
#[derive(Clone)]
pub(crate) struct Located<T> {
    pub(crate) at: KeyPosition,
    pub(crate) value: T,
    /// False for a default.
    pub(crate) is_given: bool,
}

impl<T> Located<T> {
    pub(crate) fn new(at: &KeyPosition, value: T) -> Located<T> {
        Located { at: at.clone(), value, is_given: true }
    }

    pub(crate) fn read<K: ValueParser<Value = T>>(node: &SyntaxNode) -> Result<Located<T>, Mistake> {
        Ok(Located::new(&node.at, K::read(node)?))
    }

    pub(crate) fn of_key<K: ValueParser<Value = T>>(
        table: &SyntaxNode,
        key: &str,
        default: Option<SyntaxValue>,
    ) -> Result<Located<T>, Mistake> {
        if let Some(node) = entries(table)?.get(key) {
            return Located::read::<K>(node);
        }
        let at = table.at.below(key);
        let value = default.map_or_else(|| K::absent(&at), |value| K::read(&SyntaxNode { at: at.clone(), value }))?;
        Ok(Located { at, value, is_given: false })
    }

    /// Refuses a key that the file has, unless the other keys allow it.
    pub(crate) fn only_if(&self, is_allowed: bool, expected: &str) -> Result<(), Mistake> {
        self.at.require(is_allowed || !self.is_given, expected)
    }
}

impl<T> Deref for Located<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// Drops the positions of a list.
pub(crate) fn values<T: Clone>(list: &[Located<T>]) -> Vec<T> {
    list.iter().map(|item| item.value.clone()).collect()
}

pub(super) fn entries(node: &SyntaxNode) -> Result<&BTreeMap<String, SyntaxNode>, Mistake> {
    if let SyntaxValue::Map(entries) = &node.value { Ok(entries) } else { Err(node.instead_of("a table")) }
}

impl<T: KeyTable> ValueParser for T {
    type Value = T;

    fn read(node: &SyntaxNode) -> Result<T, Mistake> {
        let listed = released::table_of_list(T::NAME, node);
        let node = listed.as_ref().unwrap_or(node);
        refuse_unknown_keys(node, T::keys())?;
        T::take(node)
    }

    fn absent(at: &KeyPosition) -> Result<T, Mistake> {
        T::take(&SyntaxNode { at: at.clone(), value: SyntaxValue::Map(BTreeMap::new()) })
    }
}

impl<A: KeyTable, B: KeyTable> KeyTable for (A, B) {
    const NAME: &str = A::NAME;

    fn keys() -> Vec<&'static str> {
        [A::keys(), B::keys()].concat()
    }

    fn take(node: &SyntaxNode) -> Result<(A, B), Mistake> {
        Ok((A::take(node)?, B::take(node)?))
    }
}

fn refuse_unknown_keys(table: &SyntaxNode, known: Vec<&'static str>) -> Result<(), Mistake> {
    let unknown = entries(table)?.iter().filter(|(key, _)| !known.contains(&key.as_str()));
    match unknown.min_by_key(|(_, node)| node.at.line) {
        Some((key, node)) => Err(node.at.refuse(Problem::UnknownKey { key: key.clone(), known })),
        None => Ok(()),
    }
}
