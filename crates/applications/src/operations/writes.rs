//! Names the write behind a difference in the data, for the sentence and the key of a finding.

use decoders::Write;
use programs::host::transcript::{Call, Protocol};
use stores::compare::Difference;

use super::operation::has_committed;

/// A write, with the request that has committed it.
#[derive(Clone, Debug)]
pub(crate) struct Committed<'a> {
    pub(crate) position: usize,
    pub(crate) call: &'a Call,
    pub(crate) write: Write,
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

    pub(super) fn names_any(&self, tables: &[&str]) -> bool {
        self.0.iter().any(|it| it.names_any(tables))
    }

    /// Returns the last write that names one of these tables, or else the last one. That may be a function, a script or a trigger's cause.
    pub(super) fn behind(&self, tables: &[&str]) -> Option<Committed<'a>> {
        let mut found = self.0.iter().rfind(|it| it.names_any(tables)).or(self.0.last())?.clone();
        if let Some(table) = tables.first().filter(|_| found.write.object.is_empty()) {
            found.write.object = (*table).to_owned();
            if found.call.protocol == Protocol::Sqlite {
                found.write.text = format!("a write to {table}");
            }
        }
        Some(found)
    }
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

    fn names_any(&self, tables: &[&str]) -> bool {
        let Write { verb, object, .. } = &self.write;
        let is_named = |table: &&str| match self.call.protocol {
            Protocol::Http => **table == format!("{verb} {object}"),
            // A table may have a schema, and a key begins with the prefix that stands for its table.
            _ => {
                let table = decoders::masked(table.rsplit('.').next().unwrap_or(table).as_bytes());
                object.eq_ignore_ascii_case(&table) || object.starts_with(&format!("{table}:"))
            }
        };
        tables.iter().any(is_named)
    }
}

/// Returns the tables of some differences, if there are any.
pub(super) fn tables<'d>(differences: impl IntoIterator<Item = &'d Difference>) -> Option<Vec<&'d str>> {
    let mut tables = Vec::from_iter(differences.into_iter().map(|it| it.row().table.name.as_str()));
    tables.sort_unstable();
    tables.dedup();
    (!tables.is_empty()).then_some(tables)
}
