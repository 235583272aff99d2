//! Declares keys, and reads them from a tree.
//!
//! Serde would lose the position of a value that proves wrong only later, and would reduce each error to a text. Its derived code also
//! takes long to compile.

use std::collections::BTreeMap;
use std::ops::Deref;

use super::released;
use super::tree::{Node, Value};
use crate::mistake::{Mistake, Position, Problem};

/// Declares tables. A key is its description for the manual, its name, its [`Kind`], and optionally its default as users write it.
macro_rules! tables {
    ($($(#[$about:meta])* struct $table:ident {
        $($(#[doc = $meaning:literal])+ $key:ident: $kind:ty $(= $default:tt)?,)+
    })+) => {$(
        $(#[$about])*
        pub(crate) struct $table {
            $(pub(crate) $key: Located<<$kind as Kind>::Value>,)+
        }

        impl Table for $table {
            const NAME: &str = stringify!($table);

            fn keys() -> Vec<&'static str> {
                vec![$(stringify!($key)),+]
            }

            fn take(node: &Node) -> Result<$table, Mistake> {
                Ok($table { $($key: Located::of_key::<$kind>(node, stringify!($key), None$(.or(Some($default.into())))?)?,)+ })
            }
        }

        #[cfg(test)]
        impl $crate::keys::shape::Described for $table {
            fn shape() -> $crate::keys::shape::Shape {
                use $crate::keys::shape::Shape;
                Shape::table()$(.key::<$kind>(
                    stringify!($key),
                    concat!($($meaning),+),
                    stringify!($($default)?),
                    <$kind as Kind>::absent(&Default::default()).is_ok(),
                ))+
            }
        }
    )+};
}
pub(crate) use tables;

/// What a key accepts, and the value that it then has.
pub(crate) trait Kind {
    type Value;

    fn read(node: &Node) -> Result<Self::Value, Mistake>;

    /// The value of a missing key without a default.
    fn absent(at: &Position) -> Result<Self::Value, Mistake> {
        Err(at.refuse(Problem::MissingKey))
    }
}

/// [`tables`] implements it. A pair is one table with the keys of both.
pub(crate) trait Table: Sized {
    const NAME: &str;

    fn keys() -> Vec<&'static str>;

    /// Reads its own keys, and ignores all others.
    fn take(node: &Node) -> Result<Self, Mistake>;
}

/// A value with its position, for the mistakes that show only beside other keys or files.
#[derive(Clone)]
pub(crate) struct Located<T> {
    pub(crate) at: Position,
    pub(crate) value: T,
    /// False for a default.
    pub(crate) is_given: bool,
}

impl<T> Located<T> {
    pub(crate) fn new(at: &Position, value: T) -> Located<T> {
        Located { at: at.clone(), value, is_given: true }
    }

    pub(crate) fn read<K: Kind<Value = T>>(node: &Node) -> Result<Located<T>, Mistake> {
        Ok(Located::new(&node.at, K::read(node)?))
    }

    pub(crate) fn of_key<K: Kind<Value = T>>(
        table: &Node,
        key: &str,
        default: Option<Value>,
    ) -> Result<Located<T>, Mistake> {
        if let Some(node) = entries(table)?.get(key) {
            return Located::read::<K>(node);
        }
        let at = table.at.below(key);
        let value = default.map_or_else(|| K::absent(&at), |value| K::read(&Node { at: at.clone(), value }))?;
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

pub(super) fn entries(node: &Node) -> Result<&BTreeMap<String, Node>, Mistake> {
    if let Value::Map(entries) = &node.value { Ok(entries) } else { Err(node.instead_of("a table")) }
}

impl<T: Table> Kind for T {
    type Value = T;

    fn read(node: &Node) -> Result<T, Mistake> {
        let listed = released::table_of_list(T::NAME, node);
        let node = listed.as_ref().unwrap_or(node);
        refuse_unknown_keys(node, T::keys())?;
        T::take(node)
    }

    fn absent(at: &Position) -> Result<T, Mistake> {
        T::take(&Node { at: at.clone(), value: Value::Map(BTreeMap::new()) })
    }
}

impl<A: Table, B: Table> Table for (A, B) {
    const NAME: &str = A::NAME;

    fn keys() -> Vec<&'static str> {
        [A::keys(), B::keys()].concat()
    }

    fn take(node: &Node) -> Result<(A, B), Mistake> {
        Ok((A::take(node)?, B::take(node)?))
    }
}

fn refuse_unknown_keys(table: &Node, known: Vec<&'static str>) -> Result<(), Mistake> {
    let unknown = entries(table)?.iter().filter(|(key, _)| !known.contains(&key.as_str()));
    match unknown.min_by_key(|(_, node)| node.at.line) {
        Some((key, node)) => Err(node.at.refuse(Problem::UnknownKey { key: key.clone(), known })),
        None => Ok(()),
    }
}
