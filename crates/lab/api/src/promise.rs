//! One line of a list, and the comparison of two lists.
//!
//! A promise holds while the current list has its claim with the same conditions, or with fewer. This one rule also
//! refuses additions: a new variant is a new condition of the claim `match sim::FaultKind`.

use std::collections::BTreeSet;
use std::fmt;

/// The mark of a type that comes from an exempt library or module.
pub const EXEMPT: &str = "exempt::";

/// Something on which a program may rely, such as `impl<T0> clone::Clone for sim::Timers<T0> if T0: clone::Clone`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Promise {
    pub claim: String,
    /// What the program must supply: bounds, features, or all variants, fields or required items.
    pub conditions: BTreeSet<String>,
}

impl Promise {
    pub fn parse(line: &str) -> Promise {
        let (claim, conditions) = line.split_once(" if ").unwrap_or((line, ""));
        let conditions = conditions.split_terminator(" and ").map(str::to_owned).collect();
        Promise { claim: claim.to_owned(), conditions }
    }

    /// Returns the name of the type or trait that this promise declares.
    pub fn declared_type(&self) -> Option<&str> {
        self.subject(&["struct", "enum", "union", "trait", "type"])
    }

    fn subject(&self, keywords: &[&str]) -> Option<&str> {
        let (keyword, rest) = self.claim.split_once(' ')?;
        rest.split(['<', ' ']).next().filter(|_| keywords.contains(&keyword))
    }
}

impl fmt::Display for Promise {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.claim)?;
        for (index, condition) in self.conditions.iter().enumerate() {
            write!(formatter, " {} {condition}", if index == 0 { "if" } else { "and" })?;
        }
        Ok(())
    }
}

/// Returns a line for each broken promise, and for each new promise that the project does not want to give.
pub fn refusals(
    released: &BTreeSet<Promise>,
    released_types: &BTreeSet<&str>,
    current: &BTreeSet<Promise>,
) -> Vec<String> {
    let mut refusals: Vec<String> = released.iter().filter_map(|promise| breach(promise, current)).collect();
    for promise in current {
        let must_grow = |name: &&str| !released_types.contains(name);
        if let Some(name) = promise.subject(&["match", "build"]).filter(must_grow) {
            refusals.push(format!("new, and needs #[non_exhaustive]: {name}"));
        }
        if promise.to_string().contains(EXEMPT) {
            refusals.push(format!("exposes a type that may change: {promise}"));
        }
    }
    refusals
}

fn breach(promise: &Promise, current: &BTreeSet<Promise>) -> Option<String> {
    let first = Promise { claim: promise.claim.clone(), conditions: BTreeSet::new() };
    let same_claim = current.range(first..).take_while(|other| other.claim == promise.claim);
    let added = same_claim.map(|other| other.conditions.difference(&promise.conditions).cloned().collect::<Vec<_>>());
    match added.min_by_key(Vec::len) {
        None => Some(format!("gone or changed: {}", promise.claim)),
        Some(added) if added.is_empty() => None,
        Some(added) => Some(format!("now also needs {}: {}", added.join(" and "), promise.claim)),
    }
}
