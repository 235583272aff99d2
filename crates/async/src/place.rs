//! The place of a hosted program in the cluster.

use std::fmt::Debug;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use oracle::linearizability::Answer;
use serde::{Deserialize, Serialize};

use crate::record;

/// The place of a program in the cluster.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Place {
    pub(crate) own: Host,
    pub(crate) nodes: Vec<Host>,
    pub(crate) clients: Vec<Host>,
    pub(crate) boot: u32,
    pub(crate) is_client: bool,
    pub(crate) calls: Vec<Call>,
    /// The source of the final calls.
    pub(crate) first_final_call: Call,
    /// The time from the boot to the end of the faults.
    pub(crate) heal_after: Duration,
}

/// One operation of a client. The shrinker removes those that do not matter for a failure.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Call {
    pub(crate) ordinal: u32,
    pub(crate) random: u64,
}

impl Call {
    /// Returns a random number below `end`. It depends on the seed, the call and the label, and not on other calls.
    ///
    /// # Panics
    /// If `end` is 0.
    pub fn below(&self, end: u64, label: &str) -> u64 {
        sim::sample::below(sim::mix(self.random, sim::content_hash(label)), end)
    }

    /// Records an operation, from its start to its answer. If the client cannot know whether the operation took effect, the answer is
    /// [`Answer::Unknown`].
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
    /// The name: `n1`, `n2`, … for nodes, and `c1`, `c2`, … for clients.
    pub name: String,
    /// The address, which survives restarts.
    pub address: Ipv4Addr,
}

impl Host {
    /// Returns the address with a port.
    pub fn at(&self, port: u16) -> SocketAddr {
        SocketAddr::new(IpAddr::V4(self.address), port)
    }
}

impl Place {
    /// The machine that the program runs on.
    pub fn host(&self) -> &Host {
        &self.own
    }

    /// All nodes of the cluster, in order, including this one.
    pub fn nodes(&self) -> &[Host] {
        &self.nodes
    }

    /// The other nodes of the cluster, in order.
    pub fn peers(&self) -> impl Iterator<Item = &Host> {
        self.nodes.iter().filter(|node| **node != self.own)
    }

    /// The number of starts of this program, from 1 on. It grows with each crash.
    pub fn boot(&self) -> u32 {
        self.boot
    }

    /// The operations of this client, in order. A node has none.
    pub fn calls(&self) -> &[Call] {
        &self.calls
    }

    /// Whether the faults have ended. This is for clients: a real node cannot know it.
    pub fn is_healed(&self) -> bool {
        self.until_heal().is_zero()
    }

    /// Waits until the faults have ended, and returns a new call. A client reads its data with such calls, as often as it needs to.
    /// Without these reads, a crash after its last operation could lose everything unnoticed.
    ///
    /// The run goes on until the function of each client has returned, [within a bound](campaign::Builder::finish_within).
    ///
    /// ```no_run
    /// # use squall_async::oracle::linearizability::model::map::{Action, Operation};
    /// # use squall_async::oracle::linearizability::{Answer, Output};
    /// # async fn get(key: &str) -> Answer<Output<String>> { Answer::Unknown }
    /// # async fn client(client: squall_async::ProgramContext) {
    /// for key in ["x", "y"] {
    ///     let read = Operation { key: key.into(), action: Action::Get };
    ///     // The nodes may still be starting.
    ///     while !matches!(client.final_call().await.record(read.clone(), get(key)).await, Answer::Returned(_)) {
    ///         tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    ///     }
    /// }
    /// # }
    /// ```
    pub async fn final_call(&self) -> Call {
        // Each client is a process, so all clones of its context share this number.
        static TAKEN: AtomicU32 = AtomicU32::new(0);
        while !self.is_healed() {
            tokio::time::sleep(self.until_heal()).await;
        }
        let (Call { ordinal, random }, taken) = (self.first_final_call, TAKEN.fetch_add(1, Ordering::Relaxed));
        Call { ordinal: ordinal + taken, random: sim::mix(random, taken.into()) }
    }

    fn until_heal(&self) -> Duration {
        self.heal_after.saturating_sub(os::uptime())
    }

    /// This machine, and then the others.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Host> {
        let others = self.nodes.iter().chain(&self.clients).filter(|host| **host != self.own);
        std::iter::once(&self.own).chain(others)
    }
}
