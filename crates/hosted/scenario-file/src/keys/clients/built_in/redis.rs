//! The built-in client for Redis.

use clients::redis::Settings;
use clients::{self as built_in, Protocol, Scheme, Url};
use oracle::messages::Delivery;

use crate::keys::clients::ClientKeys;
use crate::mistake::Mistake;
use crate::model::clients::{Model, Workload};

pub(super) const MODELS: &[(Model, built_in::Model)] = &[
    (Model::Register, built_in::Model::Register),
    (Model::Map, built_in::Model::Map),
    (Model::Counter, built_in::Model::Counter),
    (Model::Set, built_in::Model::Set),
    (Model::Messages, built_in::Model::Messages),
    (Model::Replicated, built_in::Model::Replicated),
];

pub(super) fn resolve(keys: &ClientKeys, url: &Url, workload: &mut Workload) -> Result<Protocol, Mistake> {
    let mut settings = Settings::new(url).map_err(|error| keys.url.at.refuse(error))?;
    // A client that restarts cannot know whether the harness has seen its last batch.
    keys.delivery.at.require(
        matches!(workload.delivery, None | Some(Delivery::AtLeastOnce | Delivery::AtMostOnce)),
        "`at-least-once` or `at-most-once` with this `url`: a list of Redis cannot promise both",
    )?;
    keys.url.at.require(
        url.scheme != Scheme::Sentinel || workload.model != Model::Replicated,
        "`redis://` and the nodes with data, because the model replicated reads each host",
    )?;
    settings.delivers_at_most_once = workload.delivery == Some(Delivery::AtMostOnce);
    Ok(Protocol::Redis(settings))
}
