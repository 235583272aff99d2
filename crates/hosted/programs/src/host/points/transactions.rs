//! The keys of SQLite's transactions. No statement shows, so a key has the place of the transaction in the work of its service.

use os::disk::file_template;
use sim::sweep::{Passage, PointKind, Purpose, pass_point};
use sim::{Io, content_hash};

use super::{InjectionPoints, passage_of};
use crate::host::calls::CallerKind;
use crate::host::transcript::Store;
use crate::vocabulary::Vocabulary;

impl InjectionPoints {
    /// Takes a transaction that is about to write to the database at a path.
    pub(in crate::host) fn on_transaction(&self, path: &str, io: &mut Io<'_, Vocabulary>) {
        let (node, mut calls) = (io.id(), self.calls.lock());
        if calls.caller(node) != CallerKind::Application {
            return;
        }
        let store = Store::File { node, path: path.to_owned() };
        let connection = content_hash(&store);
        calls.take_step(node, connection);
        let context = calls.context(connection).map(|it| format!(" {}", it.words)).unwrap_or_default();
        drop(calls);
        let file = file_template(path.rsplit('/').next().unwrap_or(path));
        let name = format!("transaction on `{file}`{context}");
        let passage = passage_of(&self.own, PointKind::Transaction, &name, &name);
        self.record(io, |transcript| {
            transcript.on_transaction(store, connection, &file, &passage.key.text, io.run_time());
        });
        pass_point(io, |_| Passage { purpose: Purpose::Write, is_between_services: true, ..passage });
    }
}
