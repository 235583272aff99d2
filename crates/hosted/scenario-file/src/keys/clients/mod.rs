//! The table `clients`. `built_in` has its key `url`.

mod built_in;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use clients::{Scheme, Url};
use oracle::isolation::Level;
use oracle::messages::Delivery;
use programs::launch::layout::ClusterLayout;
use sim::{HeavyLoad, NodeId};

use self::built_in::RequestKeys;
use super::limits::{ByteSize, LimitKeys};
use super::machine::{MachineKeys, MachineSettings, PlaceholderScope};
use super::table::{KeyTable, Located, ValueParser, tables, values};
use super::tree::SyntaxNode;
use super::values::{BoundedInteger, CommandWords, Count, Keyword, Map, ValueOrRange, words};
use crate::mistake::{KeyPosition, Mistake};
use crate::model::COUNT_MAX;
use crate::model::clients::{ClientProgram, Clients, Model, OPERATIONS_MAX, VALUE_BYTES_MAX, Workload};

tables! {
    struct ClientKeys {
        /// The number of clients.
        count: ValueOrRange<Count> = 1,
        /// The service for a [built-in client](built-in-clients.md), such as `"redis://db"`, `"postgres://app:secret@db/shop"` or
        /// `"http://web:8080"`.
        url: Option<Url>,
        /// The [request](clients/http.md) for each verb of the model, if the `url` begins with `http://`.
        requests: Map<RequestKeys>,
        /// Or else a client of your own that carries out the operations of a `model`.
        command: Option<CommandWords>,
        // It has a key of its own: a client that has only lost its `model` would read no operation, exit, and pass.
        /// Or else a client that [runs freely](scenario-files.md#scripts).
        script: Option<CommandWords>,
        /// The [operations](scenario-files.md#clients-with-a-model) that the harness draws. With a `url`, the default is `"register"`.
        model: Option<Keyword<Model>>,
        /// The promise for transactions. The models `list-append` and `registers` need this key.
        isolation: Option<Keyword<Level>>,
        /// The promise for [messages](../guides/checking/messages.md). The model `messages` needs this key.
        delivery: Option<Keyword<Delivery>>,
        /// Whether the messages of each key arrive in order. Each key then has one receiver.
        ordered: bool = false,
        /// The groups or nodes that the model [`replicated`](../guides/checking/replicated.md) reads. The default is the hosts of `url`, or
        /// else the only group.
        replicas: Vec<String>,
        /// Operations that the service lacks, such as `["append", "swap"]`.
        skip: Vec<String>,
        /// The [usual time](plans.md#load) between two operations of a client, which makes at most 100,000 operations. A script gets the time
        /// as `{interval_ms}`, and has no default.
        interval: ValueOrRange<Duration> = ["50ms", "1s"],
        // It is long enough for a program that waits a second or two itself, and then reports its error.
        /// The time limit for a response.
        timeout: Duration = "5s",
        /// Whether long faults also pause clients.
        pause: bool = true,
        /// The load of [heavy seeds](plans.md#heavy-seeds).
        heavy: HeavyLoadKeys,
        /// The [limits](scenario-files.md#limits) of each client.
        limits: LimitKeys,
    }

    /// A client may rely on its `count`, or on short values. So only the file can raise them.
    struct HeavyLoadKeys {
        /// The number of clients. The default is the highest `count`.
        count: Option<Count>,
        /// The operations of all clients together.
        operations: ValueOrRange<BoundedInteger<u32, 1, { OPERATIONS_MAX as i64 }>> = [2000, 16000],
        /// The largest value, at most `"256KiB"`. Each seed draws a size for `{value_size}`, and for `put` and `swap` of the model `map`.
        value_size: ByteSize = 1,
    }
}

words! {
    Model {
        "register" = Register, "map" = Map, "counter" = Counter, "set" = Set, "queue" = Queue, "lock" = Lock,
        "list-append" = ListAppend, "registers" = Registers, "bank" = Bank, "messages" = Messages,
        "replicated" = Replicated
    }
    Level {
        "read-committed" = ReadCommitted, "snapshot-isolation" = SnapshotIsolation, "serializable" = Serializable,
        "strict-serializable" = StrictSerializable
    }
    Delivery { "at-least-once" = AtLeastOnce, "at-most-once" = AtMostOnce, "exactly-once" = ExactlyOnce }
}

impl ClientKeys {
    pub(super) fn model(&self) -> Option<Model> {
        self.model.or(self.url.is_given.then_some(Model::Register))
    }

    /// A `duration` limits the cost of a seed. An explicit `interval` of a model may be a rate limit, which heavy seeds would break.
    /// A script has an `interval` only so that it can follow its seed.
    pub(super) fn suit_heavy_seeds(&self, has_duration: bool) -> bool {
        self.heavy.is_given || (!has_duration && self.model().is_some() != self.interval.is_given)
    }

    pub(super) fn interval_ms(&self) -> Option<RangeInclusive<u64>> {
        let ms = |time: &Duration| time.as_millis() as u64;
        (self.model().is_some() || self.interval.is_given).then(|| ms(self.interval.start())..=ms(self.interval.end()))
    }

    /// `at` is the table.
    pub(super) fn resolve(
        &self,
        at: &KeyPosition,
        keys: &MachineKeys,
        machine: &MachineSettings,
        layout: &ClusterLayout,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<Clients, Mistake> {
        let line = match (self.url.is_given, self.command.is_given, self.model.is_given, self.script.is_given) {
            (true, false, _, false) | (false, true, true, false) => &self.command,
            (false, false, false, true) => &self.script,
            _ => return Err(at.expected("a `url`, a `command` with a `model`, or else a `script`")),
        };
        let mut texts = line.iter().flatten().chain(keys.env.values()).chain(keys.files.values());
        let takes_interval = self.model().is_some() || texts.any(|text| text.has_interval());
        self.interval.only_if(takes_interval, "a `model` beside it, or a script that takes {interval_ms}")?;
        let is_http = self.url.as_ref().is_some_and(|url| url.scheme == Scheme::Http);
        self.requests.only_if(is_http, "a `url` beside it that begins with `http://`")?;
        let (mut workload, heavy) = (self.workload(layout)?, self.heavy.load(*self.count.end())?);
        let program = match (&*self.url, &mut workload) {
            (Some(url), Some(workload)) => {
                keys.entrypoint.only_if(false, "a `command` or a `script` beside it")?;
                ClientProgram::BuiltIn(built_in::resolve(self, url, workload, layout)?)
            }
            _ => ClientProgram::Command(
                scope.main(machine, keys.entrypoint.as_deref(), line.as_deref(), &line.at)?.into(),
            ),
        };
        Ok(Clients { program, workload, interval_ms: self.interval_ms(), heavy, are_paused: *self.pause })
    }

    fn workload(&self, layout: &ClusterLayout) -> Result<Option<Workload>, Mistake> {
        let (ClientKeys { isolation, delivery, ordered, skip, timeout, .. }, model) = (self, self.model());
        let has_messages = model == Some(Model::Messages);
        delivery
            .at
            .require(delivery.is_given == has_messages, "`delivery` with the model messages, and with no other")?;
        ordered.only_if(has_messages, "`delivery` with the model messages beside it")?;
        isolation.at.require(
            isolation.is_given == model.is_some_and(Model::has_transactions),
            "`isolation` with the models list-append and registers, and with no other",
        )?;
        self.replicas.only_if(model == Some(Model::Replicated), "the model replicated beside it")?;
        timeout.only_if(model.is_some(), "a `model` beside it")?;
        skip.at.require(model.is_some() || skip.is_empty(), "a `model` beside it")?;
        let Some(model) = model else { return Ok(None) };
        let optional = model.optional_verbs();
        if let Some(verb) = skip.iter().find(|verb| !optional.contains(&verb.as_str())) {
            return Err(verb.at.unexpected(&verb.value, format_args!("some of {optional:?}")));
        }
        Ok(Some(Workload {
            model,
            skip: values(skip),
            timeout: **timeout,
            isolation: **isolation,
            delivery: **delivery,
            is_ordered: **ordered,
            replicas: if model == Model::Replicated { self.replicas(layout)? } else { BTreeMap::new() },
        }))
    }

    fn replicas(&self, layout: &ClusterLayout) -> Result<BTreeMap<NodeId, String>, Mistake> {
        let (groups, nodes_named) = (Vec::from_iter(layout.names()), |name: &str| built_in::nodes_named(name, layout));
        let of_url = self.url.as_ref().map(|url| Vec::from_iter(url.hosts.iter().flat_map(|it| nodes_named(&it.name))));
        let expected = format!("some of the groups {groups:?}, or of their nodes");
        let mut replicas = Vec::new();
        for name in self.replicas.iter() {
            let nodes = nodes_named(name);
            if nodes.is_empty() {
                return Err(name.at.unexpected(&name.value, expected));
            } else if of_url.as_ref().is_some_and(|known| nodes.iter().any(|id| !known.contains(id))) {
                return Err(name.at.unexpected(&name.value, "a host of `url`, or one of its nodes"));
            }
            replicas.extend(nodes);
        }
        if replicas.is_empty() {
            self.replicas.at.require(!self.replicas.is_given && (of_url.is_some() || groups.len() == 1), expected)?;
            replicas = of_url.unwrap_or_else(|| layout.members(0).collect());
        }
        Ok(BTreeMap::from_iter(replicas.into_iter().map(|id| (id, layout.host_name(id)))))
    }
}

impl HeavyLoadKeys {
    /// `usual` is the highest number of clients in other seeds.
    fn load(&self, usual: u16) -> Result<HeavyLoad, Mistake> {
        let (count, size) = (self.count.unwrap_or(usual), &self.value_size);
        self.count.at.require(count >= usual, format_args!("{usual} to {COUNT_MAX}"))?;
        size.at
            .require((1..=VALUE_BYTES_MAX).contains(size), format_args!("1 byte to {} KiB", VALUE_BYTES_MAX >> 10))?;
        Ok(HeavyLoad::new(count, self.operations.value.clone(), size.value))
    }
}
