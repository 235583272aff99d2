//! Names the write behind a difference in the data, for the sentence and the key of a finding.

use std::collections::BTreeSet;

use databases::compare::Difference;
use decoders::Write;
use programs::host::transcript::{Call, Protocol};

use super::operation::has_committed;

/// A write, with the request that has committed it.
#[derive(Clone, Debug)]
pub(crate) struct Committed<'a> {
    pub(crate) position: usize,
    pub(crate) call: &'a Call,
    pub(crate) write: Write,
}

/// What has caused some differences in the data.
pub(super) struct Culprit<'a> {
    /// The likeliest one of the `suspects`.
    pub(super) named: Committed<'a>,
    pub(super) suspects: Vec<Committed<'a>>,
    pub(super) tables: Vec<String>,
}

/// The writes of some requests, in their order.
pub(super) struct Writes<'a>(Vec<Committed<'a>>);

impl<'a> Writes<'a> {
    /// Takes requests with their positions.
    pub(super) fn of(calls: &[(usize, &'a Call)]) -> Writes<'a> {
        // The writes of a service tell better what a request to it has done.
        let is_passed_on = |call: &Call| {
            call.protocol == Protocol::Http && calls.iter().any(|(_, it)| it.caller == call.callee && has_committed(it))
        };
        let own = calls.iter().filter(|(_, call)| has_committed(call) && !is_passed_on(call));
        let named = |&(position, call): &(usize, &'a Call)| {
            names(call).into_iter().map(move |write| Committed { position, call, write })
        };
        Writes(own.flat_map(named).collect())
    }

    /// Returns the writes that are left once each one of the others has taken the first with its name.
    pub(super) fn beyond(&self, others: &Writes<'_>) -> Writes<'a> {
        let mut left = self.0.clone();
        for other in &others.0 {
            if let Some(at) = left.iter().position(|it| it.name() == other.name()) {
                left.remove(at);
            }
        }
        Writes(left)
    }

    pub(super) fn retain(mut self, is_kept: impl Fn(&Committed<'_>) -> bool) -> Writes<'a> {
        self.0.retain(is_kept);
        self
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether it has a write with the name of this one.
    pub(super) fn has(&self, like: &Committed<'_>) -> bool {
        self.0.iter().any(|it| it.name() == like.name())
    }

    pub(super) fn names_table_of(&self, difference: &Difference) -> bool {
        self.0.iter().any(|it| it.names(&difference.row().table.name))
    }

    /// Names the last write that has most of the words of some differences. A function or a script may have none.
    pub(super) fn behind(self, differences: &[&Difference]) -> Option<Culprit<'a>> {
        let fit = |it: &&Committed<'_>| {
            let own = differences.iter().filter(|difference| it.names(&difference.row().table.name));
            own.map(|difference| words(difference).filter(|word| it.write.text.contains(word.as_str())).count()).max()
        };
        let (mut named, tables) = (self.0.iter().max_by_key(fit)?.clone(), tables(differences.iter().copied()));
        // A service may write the differing rows after its response. Its statement about another table would then mislead.
        let is_beside = !named.write.object.is_empty()
            && named.call.protocol == Protocol::Database
            && differences.iter().all(|it| !it.row().is_of_redis() && !named.names(&it.row().table.name));
        if let Some(table) = tables.first().filter(|_| is_beside || named.call.protocol == Protocol::Sqlite) {
            named.write.text = format!("a write to {table}");
        }
        Some(Culprit { named, suspects: self.0, tables })
    }
}

/// Returns what the text of a write may have in common with its effect.
fn words(difference: &Difference) -> impl Iterator<Item = &String> {
    let row = difference.row();
    let columns = row.values.keys().filter(|it| difference.column.as_ref().is_none_or(|own| own == *it));
    columns.chain(row.key.values().filter(|_| row.is_of_redis()))
}

fn names(call: &Call) -> Vec<Write> {
    let (verb, object) = match call.protocol {
        _ if !call.writes().is_empty() => return call.writes().to_vec(),
        // A transaction may go on after its server has written to a file.
        Protocol::Database if call.end.as_ref().is_some_and(|end| end.is_in_transaction) => return Vec::new(),
        Protocol::Http => call.name.split_once(' ').unwrap_or_default(),
        Protocol::Database | Protocol::Sqlite | Protocol::Undecoded => (call.name.as_str(), ""),
    };
    vec![Write { verb: verb.to_owned(), object: object.to_owned(), text: call.text.clone() }]
}

impl Committed<'_> {
    /// What the same write has in common in all runs.
    fn name(&self) -> (u16, &str, &str) {
        (self.call.port, &self.write.verb, &self.write.object)
    }

    fn names(&self, table: &str) -> bool {
        let Write { verb, object, .. } = &self.write;
        if self.call.protocol == Protocol::Http {
            return table == format!("{verb} {object}");
        }
        // A table may have a schema, and a key begins with the prefix that stands for its table.
        let table = decoders::masked(table.rsplit('.').next().unwrap_or(table).as_bytes());
        object.eq_ignore_ascii_case(&table) || object.starts_with(&format!("{table}:"))
    }
}

pub(super) fn tables<'d>(differences: impl IntoIterator<Item = &'d Difference>) -> Vec<String> {
    Vec::from_iter(BTreeSet::from_iter(differences.into_iter().map(|it| it.row().table.name.clone())))
}
