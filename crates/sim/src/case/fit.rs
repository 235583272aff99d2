//! Whether a case fits its scenario.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;

use crate::case::knobs::{self, CRASH_MODEL, DATE_S, Row, Scope, THREAD_SCHEDULE, free_knobs};
use crate::case::labels::is_reserved;
use crate::case::model::{Case, Item, Settings};
use crate::case::spec::Spec;
use crate::vocabulary::NodeId;

/// The reason for rejecting a case. The message names the field.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CaseError {
    /// The case belongs to another scenario.
    OtherScenario {
        /// The scenario of the system.
        expected: String,
        /// The scenario of the case.
        received: String,
    },
    /// The case does not fit the scenario, for example after a change of its knobs.
    Misfit(String),
}

impl fmt::Display for CaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CaseError::OtherScenario { expected, received } => {
                write!(f, "the case belongs to scenario `{received}`, not `{expected}`")
            }
            CaseError::Misfit(reason) => f.write_str(reason),
        }
    }
}

impl std::error::Error for CaseError {}

impl Spec {
    /// Returns a case with the knobs that it may lack.
    ///
    /// # Errors
    /// Returns a [`CaseError`] with the first mismatch.
    pub(crate) fn admit<'a>(&self, case: &'a Case) -> Result<Cow<'a, Case>, CaseError> {
        if case.scenario != self.name {
            return Err(CaseError::OtherScenario { expected: self.name.clone(), received: case.scenario.clone() });
        }
        let knobs = Knobs::of(self);
        let of_item = |item: &Item| item.refusal().or_else(|| self.faults.operator.refusal(item));
        let reason = case.oversize_for_a_run().or_else(|| misfit(case, &knobs));
        match reason.or_else(|| case.plan.items.iter().find_map(of_item)) {
            Some(reason) => Err(CaseError::Misfit(reason)),
            None => Ok(knobs.complete(case)),
        }
    }
}

fn misfit(case: &Case, knobs: &Knobs<'_>) -> Option<String> {
    let clients: Vec<NodeId> = case.workload.clients.iter().map(|client| client.id).collect();
    let misplaced = case.nodes.iter().find(|id| id.is_client()).or(clients.iter().find(|id| !id.is_client()));
    misplaced
        .map(|id| format!("{id} is in the wrong list: nodes are n1, n2, …, clients are c1, c2, …"))
        .or_else(|| case.nodes.is_empty().then(|| "nodes: expected at least one".into()))
        .or_else(|| (!sorted(&case.nodes)).then(|| "nodes: expected increasing ids, each once".into()))
        .or_else(|| (!sorted(&clients)).then(|| "workload.clients: expected increasing ids, each once".into()))
        .or_else(|| knobs.refusal(&case.knobs))
        .or_else(|| case.network.refusal())
        .or_else(|| case.disks.refusal())
        .or_else(|| case.plan.refusal(&case.nodes, &clients))
}

fn sorted(ids: &[NodeId]) -> bool {
    ids.windows(2).all(|pair| pair[0] < pair[1])
}

/// A knob that the cases of a scenario have.
struct Declared<'a> {
    name: &'a str,
    values: RangeInclusive<u64>,
    /// Its value in a case without it. A knob of the tested system has none.
    off: Option<u64>,
}

impl Declared<'_> {
    fn of(row: &Row) -> Self {
        Declared { name: row.name, values: 0..=row.max.unwrap_or(u64::MAX), off: Some(row.off) }
    }

    fn allows(&self, value: u64) -> bool {
        self.values.contains(&value) || self.off == Some(value)
    }
}

/// The knobs of one scenario.
pub struct Knobs<'a>(Vec<Declared<'a>>);

impl<'a> Knobs<'a> {
    /// Layers above the engine declare their knobs in the `Spec`. 0 turns each of them off.
    pub fn of(spec: &'a Spec) -> Knobs<'a> {
        let own = spec.knobs.iter().filter(|knob| !Settings::KNOBS.contains(&&*knob.name)).map(|knob| Declared {
            name: &knob.name,
            values: knobs::max(&knob.name).map_or(knob.values.clone(), |max| 0..=max),
            off: is_reserved(&knob.name).then_some(0),
        });
        Knobs(own.chain(knobs::with_scope(Scope::Every).map(Declared::of)).collect())
    }

    /// Returns the reason why these values do not fit.
    fn refusal(&self, values: &BTreeMap<String, u64>) -> Option<String> {
        // The search is slow, and shrinking validates thousands of short runs.
        let is_suspect = self.absent(values).next().is_some() || values.len() > self.0.len();
        // The expansion leaves a value that selects no setting, and the check of the ranges names it.
        let is_unselected = |name: &str| Settings::KNOBS.contains(&name) && Some(values[name]) > knobs::max(name);
        let is_free = |name: &str| free_knobs().any(|free| free == name) || is_unselected(name);
        let unknown =
            values.keys().find(|name| is_suspect && !is_free(name) && self.0.iter().all(|knob| knob.name != *name));
        let lacks = |name: &str| {
            is_suspect
                && values.get(name).is_some_and(|value| *value > 0)
                && self.0.iter().all(|knob| knob.name != name)
        };
        let needed = knobs::TABLE.iter().find_map(|row| row.needs.filter(|_| lacks(row.name)));
        needed
            .map(|needed| format!("the case needs {needed}"))
            .or_else(|| unknown.map(|name| format!("unknown knob `{name}`")))
            .or_else(|| self.wrong_value(values))
    }

    /// Names a knob that has no value, or one outside of its range.
    fn wrong_value(&self, values: &BTreeMap<String, u64>) -> Option<String> {
        let outside = |knob @ Declared { name, values: range, .. }: &Declared<'_>| {
            let value = values.get(*name).filter(|value| !knob.allows(**value))?;
            Some(format!("knob `{name}` is {value}: expected {} to {}", range.start(), range.end()))
        };
        let missing = self.absent(values).find(|knob| knob.off.is_none());
        missing
            .map(|knob| format!("knob `{}` is missing", knob.name))
            .or_else(|| self.0.iter().find_map(outside))
            .or_else(|| {
                [CRASH_MODEL, DATE_S, THREAD_SCHEDULE]
                    .into_iter()
                    .find_map(|name| outside(&Declared::of(knobs::row(name)?)))
            })
    }

    /// Adds the missing knobs to a case that fits.
    fn complete<'c>(&self, case: &'c Case) -> Cow<'c, Case> {
        let mut complete = Cow::Borrowed(case);
        for Declared { name, off, .. } in self.absent(&case.knobs) {
            let off = off.expect("a case that fits has each knob of its system");
            complete.to_mut().knobs.entry((*name).to_owned()).or_insert(off);
        }
        complete
    }

    /// Whether a case may give this value to a knob.
    pub fn allows(&self, name: &str, value: u64) -> bool {
        self.0.iter().filter(|knob| knob.name == name).all(|knob| knob.allows(value))
    }

    fn absent(&self, values: &BTreeMap<String, u64>) -> impl Iterator<Item = &Declared<'a>> {
        self.0.iter().filter(|knob| !values.contains_key(knob.name))
    }
}
