//! What a hosted program knows about the cluster, and the calls of a client.

use std::fmt::Debug;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use oracle::Draw;
use oracle::linearizability::Answer;
use serde::{Deserialize, Serialize};
use sim::{NodeId, OperationId};

use crate::operation::ClientOperation;
use crate::record;
use crate::vocabulary::packet::process_at;

/// The time until the heal, for a process that boots during the warm-up, or whose script decides it.
pub(crate) const UNKNOWN: Duration = Duration::MAX;

/// The interval at which such a process polls for the heal.
const HEAL_POLL: Duration = Duration::from_millis(100);

/// What a program knows about the cluster, and about its own place in it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProgramContext {
    pub(crate) own: Host,
    pub(crate) nodes: Vec<Host>,
    pub(crate) clients: Vec<Host>,
    /// The name and the members of each group.
    pub(crate) groups: Vec<(String, Vec<Host>)>,
    /// The position of this node's group.
    pub(crate) group: Option<usize>,
    /// The position and the name of its version.
    pub(crate) version: Option<(usize, String)>,
    pub(crate) knobs: Vec<(String, u64)>,
    pub(crate) boot: u32,
    pub(crate) is_client: bool,
    pub(crate) calls: Vec<ClientCall>,
    /// The source of the final calls.
    pub(crate) first_final_call: ClientCall,
    /// The time from the boot to the end of the faults, or [`UNKNOWN`].
    pub(crate) heal_after: Duration,
}

/// One operation of a client. The shrinker removes those that do not matter for a failure.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClientCall {
    pub(crate) client: u16,
    pub(crate) ordinal: u32,
    pub(crate) random: u64,
    pub(crate) is_final: bool,
}

impl ClientCall {
    /// Returns a random number below `end`. It depends on the seed, the call and the label, and not on other calls.
    ///
    /// # Panics
    /// If `end` is 0.
    pub fn below(&self, end: u64, label: &str) -> u64 {
        sim::sample::below(sim::mix(self.random, sim::content_hash(label)), end)
    }

    /// Returns the input of a ready workload, such as [`Transaction::list_append`](oracle::isolation::Transaction::list_append). For a
    /// [final call](ProgramContext::final_call), the workload reads all its data.
    pub fn draw(&self) -> Draw {
        let draw = Draw::new(OperationId { client: NodeId::client(self.client), ordinal: self.ordinal }, self.random);
        if self.is_final { draw.into_final() } else { draw }
    }

    /// Records an operation, from its start to its answer. If the client cannot know whether the operation took effect, the answer is
    /// [`Answer::Unknown`].
    ///
    /// The operation determines the type of its answer.
    ///
    /// ```
    /// # use squall_async::oracle::linearizability::model::counter::Operation;
    /// # use squall_async::oracle::linearizability::{Answer, Output};
    /// # async fn client(call: squall_async::ClientCall) {
    /// call.invoke(Operation::AddAndRead(1), async { Answer::Returned(Output::Found(Some(1))) }).await;
    /// # }
    /// ```
    ///
    /// So the compiler refuses any other type.
    ///
    /// ```compile_fail
    /// # use squall_async::oracle::linearizability::model::counter::Operation;
    /// # use squall_async::oracle::linearizability::{Answer, Output};
    /// # async fn client(call: squall_async::ClientCall) {
    /// call.invoke(Operation::AddAndRead(1), async { Answer::Returned(1) }).await;
    /// # }
    /// ```
    pub async fn invoke<O: ClientOperation>(
        &self,
        operation: O,
        answer: impl Future<Output = Answer<O::Output>>,
    ) -> Answer<O::Output> {
        self.record(operation, answer).await
    }

    /// Like [`invoke`](Self::invoke), for values of any type. A type that the checker does not expect ends the check with one line.
    pub async fn record<O, A>(&self, operation: O, answer: impl Future<Output = Answer<A>>) -> Answer<A>
    where
        O: Serialize + Debug,
        A: Serialize + Debug,
    {
        record::invoked(self.ordinal, &operation);
        let answer = answer.await;
        record::responded(self.ordinal, &answer);
        answer
    }
}

/// A machine of the cluster. Its name resolves to its address.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Host {
    /// The name: `n1`, `n2`, … for nodes, and `c1`, `c2`, … for clients. The nodes of a [group](crate::builder::group::Group) `db` are `db1`,
    /// `db2`, …
    pub name: String,
    /// The address, which survives restarts.
    pub address: Ipv4Addr,
}

impl Host {
    /// Returns the id by which plans and checkers know this machine.
    ///
    /// # Panics
    /// Panics if no machine of a [`Program`](crate::builder::program::Program) has its address.
    #[track_caller]
    pub fn id(&self) -> NodeId {
        process_at(self.address).expect("the address is that of a simulated machine")
    }

    /// Returns the address with a port.
    pub fn at(&self, port: u16) -> SocketAddr {
        SocketAddr::new(IpAddr::V4(self.address), port)
    }

    /// Returns the IPv6 address: `fd00::` with the IPv4 address in its last 32 bits.
    pub fn address_v6(&self) -> Ipv6Addr {
        os::packet::v6_of(self.address)
    }
}

impl ProgramContext {
    /// The machine that the program runs on.
    pub fn host(&self) -> &Host {
        &self.own
    }

    /// All nodes of the cluster, in order, including this one and those of other groups.
    pub fn nodes(&self) -> &[Host] {
        &self.nodes
    }

    /// The other nodes of the cluster, in order. For a node of a [group](crate::builder::group::Group), these are the other nodes of this group.
    pub fn peers(&self) -> impl Iterator<Item = &Host> {
        let nodes = self.group.map_or(&self.nodes, |group| &self.groups[group].1);
        nodes.iter().filter(|node| **node != self.own)
    }

    /// The name of this node's [group](crate::builder::group::Group). A client has none, and neither has a node of a scenario without groups.
    pub fn group(&self) -> Option<&str> {
        self.group.map(|group| self.groups[group].0.as_str())
    }

    /// The name of the [version](crate::builder::group::Group::with_versions) of this boot, if the group has versions.
    pub fn version(&self) -> Option<&str> {
        self.version.as_ref().map(|(_, name)| name.as_str())
    }

    /// The nodes of a [group](crate::builder::group::Group), in order. There is at least one.
    ///
    /// # Panics
    /// If the scenario has no group of this name.
    #[track_caller]
    pub fn members(&self, group: &str) -> &[Host] {
        find("group", group, &self.groups).as_slice()
    }

    /// The value of one of the scenario's [knobs](campaign::Builder::knob). It is the same in all processes of a run.
    ///
    /// # Panics
    /// If the scenario declares no knob of this name.
    #[track_caller]
    pub fn knob(&self, name: &str) -> u64 {
        *find("knob", name, &self.knobs)
    }

    /// The number of starts of this program, from 1 on. It grows with each crash.
    pub fn boot(&self) -> u32 {
        self.boot
    }

    /// The operations of this client, in order. A node has none.
    pub fn calls(&self) -> &[ClientCall] {
        &self.calls
    }

    /// Whether the faults have ended. This is for clients: a real node cannot know it.
    pub fn is_healed(&self) -> bool {
        self.until_heal().is_zero()
    }

    /// Waits until the faults have ended, and returns a new call. A client reads its data with such calls, as often as it needs to.
    /// Without these reads, a crash after its last operation could lose everything unnoticed.
    ///
    /// The run goes on until the function of each client has returned, [within a bound](campaign::Builder::finish_within). If all nodes
    /// work again, a client that still asks in vain gets another minute, and then violates the property `recovery`.
    ///
    /// ```no_run
    /// # use squall_async::oracle::linearizability::model::map::{Action, Operation};
    /// # use squall_async::oracle::linearizability::{Answer, Output};
    /// # async fn get(key: &str) -> Answer<Output<String>> { Answer::Unknown }
    /// # async fn client(client: squall_async::ProgramContext) {
    /// for key in ["x", "y"] {
    ///     let read = Operation { key: key.into(), action: Action::Get };
    ///     // The nodes may still be starting.
    ///     while !matches!(client.final_call().await.invoke(read.clone(), get(key)).await, Answer::Returned(_)) {
    ///         tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    ///     }
    /// }
    /// # }
    /// ```
    pub async fn final_call(&self) -> ClientCall {
        // Each client is a process, so all clones of its context share this number.
        static TAKEN: AtomicU32 = AtomicU32::new(0);
        while !self.is_healed() {
            tokio::time::sleep(self.until_heal()).await;
        }
        let (first, taken) = (self.first_final_call, TAKEN.fetch_add(1, Ordering::Relaxed));
        ClientCall { ordinal: first.ordinal + taken, random: sim::mix(first.random, taken.into()), ..first }
    }

    fn until_heal(&self) -> Duration {
        if self.heal_after == UNKNOWN {
            return if os::is_inside() && os::is_healed() { Duration::ZERO } else { HEAL_POLL };
        }
        // A set-up runs at the moment of the boot, in the engine's process.
        self.heal_after.saturating_sub(if os::is_inside() { os::uptime() } else { Duration::ZERO })
    }

    /// The name of this machine, those of the others, and then that of each group with each of its members.
    pub(crate) fn names(&self) -> impl Iterator<Item = (&str, &Host)> {
        let others = self.nodes.iter().chain(&self.clients).filter(|host| **host != self.own);
        let hosts = std::iter::once(&self.own).chain(others).map(|host| (host.name.as_str(), host));
        hosts.chain(self.groups.iter().flat_map(|(name, members)| members.iter().map(|host| (name.as_str(), host))))
    }
}

// As methods, the next functions would be promised to users.

/// Returns the context of a client outside of any run. Each group has one member, and each knob is 1.
pub fn made_up_client(groups: &[&str], knobs: &[&str]) -> ProgramContext {
    let host = |group: &str| Host { name: format!("{group}1"), address: Ipv4Addr::LOCALHOST };
    ProgramContext {
        own: host("c"),
        nodes: Vec::new(),
        clients: Vec::new(),
        groups: groups.iter().map(|group| ((*group).to_owned(), vec![host(group)])).collect(),
        group: None,
        version: None,
        knobs: knobs.iter().map(|knob| ((*knob).to_owned(), 1)).collect(),
        boot: 1,
        is_client: true,
        calls: Vec::new(),
        first_final_call: ClientCall { client: 0, ordinal: 0, random: 0, is_final: false },
        heal_after: Duration::ZERO,
    }
}

/// Returns the position of the node's group.
pub fn group_position(context: &ProgramContext) -> Option<usize> {
    context.group
}

/// Returns the position of the node's version. The only program of a group has 0.
pub fn version_position(context: &ProgramContext) -> usize {
    context.version.as_ref().map_or(0, |(position, _)| *position)
}

/// Returns the name of the group that lists a machine.
pub fn group_of<'a>(context: &'a ProgramContext, host: &Host) -> Option<&'a str> {
    context.groups.iter().find(|(_, members)| members.contains(host)).map(|(name, _)| name.as_str())
}

/// Returns the ordinal of each call of a client.
pub fn call_ordinals(context: &ProgramContext) -> impl Iterator<Item = u32> {
    context.calls.iter().map(|call| call.ordinal)
}

/// Lets the context describe another machine as its own.
pub fn set_host(context: &mut ProgramContext, host: Host) {
    context.own = host;
}

/// Removes members from their groups. `keep` gets the position of the group.
pub fn retain_members(context: &mut ProgramContext, keep: &dyn Fn(usize, &Host) -> bool) {
    for (group, (_, members)) in context.groups.iter_mut().enumerate() {
        members.retain(|host| keep(group, host));
    }
}

/// Returns the knobs that the program can read, by their names.
pub fn knobs_mut(context: &mut ProgramContext) -> &mut Vec<(String, u64)> {
    &mut context.knobs
}

#[track_caller]
fn find<'a, T>(what: &str, name: &str, all: &'a [(String, T)]) -> &'a T {
    let Some((_, found)) = all.iter().find(|(known, _)| known == name) else {
        let known: Vec<&str> = all.iter().map(|(known, _)| known.as_str()).collect();
        let known =
            if known.is_empty() { "it has none".into() } else { format!("expected one of {}", known.join(", ")) };
        panic!("the scenario has no {what} `{name}`: {known}")
    };
    found
}
