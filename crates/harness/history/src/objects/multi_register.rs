//! Registers that one operation uses together. Their values may repeat, so this needs a search, and not the analysis of transactions.

use std::collections::BTreeMap;
use std::fmt;

use oracle::linearizability::Model;

/// The values by key, and under `None` that of all other keys. A value is a JSON text.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MultiRegister(BTreeMap<Option<String>, String>);

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Accesses(pub(super) Vec<Access>);

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Access {
    Read(String),
    /// A read whose result means nothing.
    Blind(String),
    Write(Option<String>, String),
}

/// The result of each [`Access::Read`].
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Results(pub(super) Vec<String>);

impl Model for MultiRegister {
    type Operation = Accesses;
    type Output = Results;
    type Key = ();

    fn key(_: &Accesses) {}

    fn apply(&mut self, Accesses(accesses): &Accesses) -> Results {
        let mut results = Vec::new();
        for access in accesses {
            match access {
                Access::Read(key) => {
                    let value = self.0.get(&Some(key.clone())).or(self.0.get(&None));
                    results.push(value.map_or("null", String::as_str).to_owned());
                }
                Access::Blind(_) => {}
                Access::Write(key, value) => _ = self.0.insert(key.clone(), value.clone()),
            }
        }
        Results(results)
    }

    fn writes(Accesses(accesses): &Accesses, _: Option<&Results>) -> bool {
        accesses.iter().any(|access| matches!(access, Access::Write(..)))
    }

    fn reads(Accesses(accesses): &Accesses) -> bool {
        accesses.iter().any(|access| matches!(access, Access::Read(_)))
    }
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Access::Read(key) => write!(f, "read {key}"),
            Access::Blind(key) => write!(f, "read {key} without a result"),
            Access::Write(key, value) => write!(f, "write {value:?} to {}", key.as_deref().unwrap_or("all")),
        }
    }
}

impl fmt::Debug for Accesses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for Results {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() { f.write_str("ok") } else { self.0.fmt(f) }
    }
}
