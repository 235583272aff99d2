//! The configuration file.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use store::{Config, NodeId, Placement, Profile};

use crate::error::Error;

/// The settings of one node. Addresses have the form `host:port`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// The name of this node.
    pub id: NodeId,
    /// Its zone.
    pub zone: String,
    /// The folder of its journal.
    pub data: PathBuf,
    /// The address of the HTTP API.
    pub http_address: String,
    /// The address at which other nodes reach this one.
    pub peer_address: String,
    /// The local address for other nodes, if it is not `peer_address`.
    pub peer_listen: Option<String>,
    /// The first nodes of the cluster, if this is one of them. All founders need the same list.
    #[serde(default)]
    pub founders: Vec<Founder>,
    /// Some members of the cluster, if this node joins later.
    #[serde(default)]
    pub contacts: Vec<Contact>,
    /// The numbers with defaults.
    #[serde(default)]
    pub tuning: Tuning,
}

/// One of the first nodes of a cluster.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Founder {
    /// Its name.
    pub id: NodeId,
    /// Its zone.
    pub zone: String,
    /// Its address for other nodes.
    pub peer_address: String,
}

/// A member that a new node can ask for the placement.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Contact {
    /// Its name.
    pub id: NodeId,
    /// Its address for other nodes.
    pub peer_address: String,
}

/// Sizes and times. They should be the same on all nodes.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tuning {
    /// The number of copies of each key. Only the founding reads it.
    pub replicas: usize,
    /// The number of ranges at the founding.
    pub ranges: u16,
    /// The time between heartbeats.
    pub tick_ms: u32,
    /// Other nodes replace a node that is silent for this long.
    pub silence_ms: u32,
    /// The time after which a request to the API fails.
    pub timeout_ms: u32,
    /// See [`Config::range_bytes`].
    pub range_bytes: usize,
    /// See [`Config::log_bytes`].
    pub log_bytes: u32,
    /// The size of a file of the journal.
    pub segment_bytes: u64,
}

impl Default for Tuning {
    fn default() -> Self {
        Self {
            replicas: 3,
            ranges: 8,
            tick_ms: 100,
            silence_ms: 100 * Config::SILENCE_TICKS,
            timeout_ms: 5_000,
            range_bytes: Config::RANGE_BYTES,
            log_bytes: Config::LOG_BYTES as u32,
            segment_bytes: 16 << 20,
        }
    }
}

impl Settings {
    /// Reads a TOML file. A relative data folder begins at the folder of that file.
    ///
    /// # Errors
    ///
    /// The file is unreadable, or has a wrong, missing or unknown key.
    pub fn read(path: &Path) -> Result<Self, Error> {
        let text = fs::read_to_string(path)
            .map_err(|error| Error::Settings(format!("cannot read {}: {error}", path.display())))?;
        let settings: Self = toml::from_str(&text).map_err(|error| {
            let line =
                1 + error.span().map_or(0, |span| text.bytes().take(span.start).filter(|byte| *byte == b'\n').count());
            Error::Settings(format!("{}:{line}: {}", path.display(), error.message().replace('\n', ", ")))
        })?;
        Ok(Self { data: path.with_file_name("").join(&settings.data), ..settings })
    }

    /// Returns the founders and contacts, with their addresses.
    pub(crate) fn peers(&self) -> impl Iterator<Item = (NodeId, &String)> {
        let founders = self.founders.iter().map(|founder| (founder.id, &founder.peer_address));
        founders.chain(self.contacts.iter().map(|contact| (contact.id, &contact.peer_address)))
    }

    pub(crate) fn tick(&self) -> Duration {
        Duration::from_millis(self.tuning.tick_ms.into())
    }

    /// Returns the settings of the store, or the reason why they cannot work.
    pub(crate) fn config(&self) -> Result<Config, String> {
        let Tuning { tick_ms, silence_ms, range_bytes, log_bytes, .. } = self.tuning;
        self.check_numbers()?;
        self.check_addresses()?;
        let silence_ticks = silence_ms / tick_ms;
        if silence_ticks < Config::ELECTION_TICKS {
            return Err(format!(
                "silence_ms: expected at least {} ticks of {tick_ms} ms, received {silence_ms}",
                Config::ELECTION_TICKS
            ));
        }
        Ok(Config {
            id: self.id,
            profile: Profile {
                zone: self.zone.clone(),
                peer_address: self.peer_address.clone(),
                client_address: self.http_address.clone(),
            },
            founding: self.founding()?,
            contacts: self.contacts.iter().map(|contact| contact.id).collect(),
            silence_ticks: silence_ticks.into(),
            range_bytes,
            log_bytes: log_bytes as usize,
        })
    }

    fn check_numbers(&self) -> Result<(), String> {
        let Tuning { tick_ms, timeout_ms, segment_bytes, .. } = self.tuning;
        let numbers =
            [("tick_ms", tick_ms.into()), ("timeout_ms", timeout_ms.into()), ("segment_bytes", segment_bytes)];
        let zero = numbers.iter().find(|(_, number)| *number == 0);
        zero.map_or(Ok(()), |(name, _)| Err(format!("{name}: expected at least 1, received 0")))
    }

    fn check_addresses(&self) -> Result<(), String> {
        let own = [&self.http_address, &self.peer_address].into_iter().chain(&self.peer_listen);
        let mut all = own.chain(self.peers().map(|(_, address)| address));
        let wrong = all.find(|address| {
            address.contains('/') || address.rsplit_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_err())
        });
        wrong.map_or(Ok(()), |address| Err(format!("expected an address as host:port, received `{address}`")))
    }

    fn founding(&self) -> Result<Placement, String> {
        if self.founders.is_empty() {
            let has_contact = self.contacts.iter().any(|contact| contact.id != self.id);
            return has_contact
                .then(Placement::default)
                .ok_or("expected `founders` or other nodes as `contacts`, received neither".into());
        }
        let mut profiles = BTreeMap::new();
        for Founder { id, zone, peer_address } in self.founders.clone() {
            if profiles.insert(id, Profile { peer_address, ..Profile::in_zone(zone) }).is_some() {
                return Err(format!("founders: expected different ids, received {} twice", id.0));
            }
        }
        if !profiles.contains_key(&self.id) {
            return Err(format!(
                "founders: expected this node's id {} in the list; a node that joins has only `contacts`",
                self.id.0
            ));
        }
        Placement::founding(profiles, self.tuning.replicas, self.tuning.ranges).map_err(|error| error.to_string())
    }
}
