//! The built-in client for PostgreSQL.

use clients::postgres::{Isolation, Settings};
use clients::{self as built_in, Protocol, Url};
use oracle::isolation::Level;

use crate::keys::clients::ClientKeys;
use crate::mistake::Mistake;
use crate::model::clients::{Model, Workload};

pub(super) const MODELS: &[(Model, built_in::Model)] = &[
    (Model::Register, built_in::Model::Register),
    (Model::Map, built_in::Model::Map),
    (Model::Counter, built_in::Model::Counter),
    (Model::Set, built_in::Model::Set),
    (Model::ListAppend, built_in::Model::ListAppend),
    (Model::Bank, built_in::Model::Bank),
    (Model::Replicated, built_in::Model::Replicated),
];

pub(super) fn resolve(keys: &ClientKeys, url: &Url, workload: &mut Workload) -> Result<Protocol, Mistake> {
    let isolation = workload.isolation.map(|level| match level {
        Level::ReadCommitted => Isolation::ReadCommitted,
        Level::SnapshotIsolation => Isolation::RepeatableRead,
        // SQL has no higher level. On one primary it is also strict, because each snapshot has all earlier commits.
        _ => Isolation::Serializable,
    });
    Settings::new(url, isolation).map(Protocol::Postgres).map_err(|error| keys.url.at.refuse(error))
}
