//! The built-in client for Postgres.

use clients::internal::postgres::Settings;
use clients::internal::{self as built_in, Protocol, Url};

use crate::scenario_file::keys::clients::ClientKeys;
use crate::scenario_file::mistake::Mistake;
use crate::scenario_file::model::clients::{Model, Workload};

pub(super) const MODELS: &[(Model, built_in::Model)] = &[(Model::Register, built_in::Model::Register)];

pub(super) fn resolve(keys: &ClientKeys, url: &Url, _: &mut Workload) -> Result<Protocol, Mistake> {
    Settings::new(url).map(Protocol::Postgres).map_err(|error| keys.url.at.refuse(error))
}
