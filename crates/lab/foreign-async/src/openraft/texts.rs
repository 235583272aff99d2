//! The state machine. It lives in memory, and a boot applies the whole log again.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use openraft::storage::RaftStateMachine;
use openraft::{
    BasicNode, Entry, EntryPayload, LogId, OptionalSend, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError,
    StoredMembership,
};
use squall_async::oracle::linearizability::Output;
use squall_async::oracle::linearizability::model::map::{Action, Operation};

use super::Types;

#[derive(Clone, Default)]
pub struct Texts(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    texts: BTreeMap<String, String>,
    applied: Option<LogId<u64>>,
    members: StoredMembership<u64, BasicNode>,
}

const COMPLETE: &str = "the log is complete, so nobody needs a snapshot";

impl Texts {
    pub fn get(&self, key: &str) -> Option<String> {
        self.state().texts.get(key).cloned()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn apply(&mut self, Entry { log_id, payload }: Entry<Types>) -> Output<String> {
        self.applied = Some(log_id);
        match payload {
            EntryPayload::Normal(operation) => return self.change(operation),
            EntryPayload::Membership(members) => self.members = StoredMembership::new(Some(log_id), members),
            EntryPayload::Blank => {}
        }
        Output::Done
    }

    fn change(&mut self, Operation { key, action }: Operation) -> Output<String> {
        match action {
            Action::Get => return Output::Found(self.texts.get(&key).cloned()),
            Action::Put(text) => drop(self.texts.insert(key, text)),
            Action::Append(text) => self.texts.entry(key).or_default().push_str(&text),
            Action::Delete => drop(self.texts.remove(&key)),
            Action::Swap { from, to } => {
                let found = self.texts.get_mut(&key).filter(|text| **text == from);
                return Output::Held(found.map(|text| *text = to).is_some());
            }
        }
        Output::Done
    }
}

impl RaftStateMachine<Types> for Texts {
    type SnapshotBuilder = Texts;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>), StorageError<u64>> {
        let state = self.state();
        Ok((state.applied, state.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<Output<String>>, StorageError<u64>>
    where
        I: IntoIterator<Item = Entry<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut state = self.state();
        Ok(entries.into_iter().map(|entry| state.apply(entry)).collect())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>, StorageError<u64>> {
        Ok(None)
    }

    async fn get_snapshot_builder(&mut self) -> Texts {
        unreachable!("{COMPLETE}")
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>, StorageError<u64>> {
        unreachable!("{COMPLETE}")
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, BasicNode>,
        _: Box<Cursor<Vec<u8>>>,
    ) -> Result<(), StorageError<u64>> {
        unreachable!("{COMPLETE}")
    }
}

impl RaftSnapshotBuilder<Types> for Texts {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>, StorageError<u64>> {
        unreachable!("{COMPLETE}")
    }
}
