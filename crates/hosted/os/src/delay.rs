//! The part of the messages that concerns the delays of a machine under load.
//!
//! Without any delay, each thread runs until it waits, and then the one that has not run for the longest time follows. So each departure
//! from that order is a [`Delay`] with a key, and a case can list the few that matter.

use serde::{Deserialize, Serialize};

use crate::code::Location;
use crate::schedule::ThreadName;

/// The delays from now until the next plan. That period is mostly one test.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DelayPlan {
    /// The seed of the program's random bytes, unless a delay replaces it.
    pub calm_seed: u64,
    /// Selects the sites in the code at which a thread can be delayed. All plans of a boot have the same.
    pub site_seed: u64,
    /// Where the delays come from.
    pub source: DelaySource,
    /// When the node [shows its threads](crate::message::Input::ShowThreads).
    pub shown: Option<Moment>,
}

/// A moment of the delay with this key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Moment {
    /// Its beginning. The delay itself then does not take place.
    Beginning(u32),
    /// Its end, which the program may not live to see.
    End(u32),
}

/// Where delays come from.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DelaySource {
    /// The node draws them.
    Random {
        /// The seed.
        seed: u64,
        /// The limit for their sum.
        budget_ns: u64,
        /// Whether they include the [rare](DelayKind::is_rare) kinds.
        has_rare: bool,
        /// One of so many plans also has delays at sites.
        plans_per_sites: u64,
    },
    /// Only these take place.
    Listed(Vec<Delay>),
}

/// One departure from the calm order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Delay {
    /// What happens.
    pub kind: DelayKind,
    /// A hash of the thread, the place, and the number of earlier visits of that thread. It is odd at a site.
    pub key: u32,
    /// The time in nanoseconds, or else a seed.
    pub value: u64,
}

/// What a delay does.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DelayKind {
    /// One thread waits. With the time 0, it only lets the other runnable threads go first.
    Wait,
    /// All threads stop, as at the end of a CPU quota.
    Throttle,
    /// A packet on loopback arrives late, and so do those behind it.
    Delivery,
    /// Each system call takes this time, until the budget is spent or the plan ends.
    Slow,
    /// The program gets other random bytes.
    RandomBytes,
    /// The bytes of one write on loopback arrive in several parts.
    Split,
    /// A futex wait returns without a wake-up.
    SpuriousWake,
}

impl DelayKind {
    /// Each kind with its name in a stored case.
    pub const NAMES: [(DelayKind, &str); 7] = [
        (DelayKind::Wait, "wait"),
        (DelayKind::Throttle, "throttle"),
        (DelayKind::Delivery, "delivery"),
        (DelayKind::Slow, "slow"),
        (DelayKind::RandomBytes, "random_bytes"),
        (DelayKind::Split, "split"),
        (DelayKind::SpuriousWake, "spurious_wake"),
    ];

    /// Whether its value is a time.
    pub fn has_time(self) -> bool {
        matches!(self, DelayKind::Wait | DelayKind::Throttle | DelayKind::Delivery | DelayKind::Slow)
    }

    /// Whether Linux may do this, but hardly ever does.
    pub fn is_rare(self) -> bool {
        matches!(self, DelayKind::Split | DelayKind::SpuriousWake)
    }
}

/// The place of a delay.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DelayPlace {
    /// It holds for the whole plan.
    Anywhere,
    /// Before the system call with this number.
    Before(i64),
    /// After one that has woken or started another thread.
    AfterWaking(i64),
    /// After one in which the thread has waited for an event.
    AfterWait(i64),
    /// After one in which it has waited until its timeout.
    AfterTimeout(i64),
    /// At a breakpoint in an executable.
    Site(Location),
    /// On loopback.
    Packet(PacketKind),
}

/// What a packet on loopback means to its receiver.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PacketKind {
    /// A step of the handshake.
    Handshake,
    /// Bytes of TCP, or a datagram.
    Data,
    /// The end of a connection.
    End,
}

/// A delay that has begun.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Delayed {
    /// The delay.
    pub delay: Delay,
    /// The running thread.
    pub thread: ThreadName,
    /// Its place.
    pub place: DelayPlace,
    /// The thread that runs next, if any can.
    pub next: Option<ThreadName>,
}

/// What an unwinder needs to know of one thread.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ThreadStack {
    /// The thread.
    pub thread: ThreadName,
    /// What it waits for, as a sentence with the thread as its subject.
    pub state: String,
    /// Whether it has run during the delay that has just ended.
    pub has_run: bool,
    /// Its thread pointer, which is the value of `pthread_self`.
    pub pointer: u64,
    /// Its instruction pointer, stack pointer and frame pointer.
    pub registers: [u64; 3],
    /// Its stack, from that pointer on.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
    /// The code of its process: the first and the last address of each map, and the place of the first one in its file.
    pub code: Vec<(u64, u64, Location)>,
}
