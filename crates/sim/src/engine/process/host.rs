//! The state that a call of a process can reach.

use std::any::{Any, TypeId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, OnceLock};

use super::journal::Journal;
use crate::case::model::{Case, DependencyFault, TransactionFault};
use crate::case::operator::{Membership, Task};
use crate::case::parts::ClientLoad;
use crate::case::point::FaultPlace;
use crate::engine::by_name::ByName;
use crate::engine::context::RunContext;
use crate::engine::disk::{Disk, File};
use crate::engine::flag::Flag;
use crate::engine::tickets::Ticket;
use crate::judge::calls::AnyValue;
use crate::judge::caveats::Caveats;
use crate::vocabulary::{Mixer, NodeId, OperationId, Request, Seed, Time};

/// The state of a process that survives its restarts.
#[derive(Clone)]
pub(crate) struct HostState {
    pub(crate) id: NodeId,
    pub(crate) incarnation: u32,
    /// The position of the version that it boots next.
    pub(crate) version: usize,
    /// The last step with a call to the process; 0 for none.
    pub(crate) last_step: u64,
    pub(crate) disk: Disk<Ticket>,
    /// Each drawn label with its hash, and the number of its draws in this incarnation.
    pub(crate) draws: Vec<(&'static str, u64, u32)>,
    pub(crate) load: Load,
    /// The reason for stopping after the current call.
    pub(crate) stopping: Option<String>,
    /// Whether that reason is an error, which SIGTERM does not excuse.
    pub(crate) has_error: bool,
    /// Whether the stop is a part of the test.
    pub(crate) is_stop_planned: bool,
    /// Whether the process has recovered from its failed requests, so that they do not excuse this stop.
    pub(crate) is_disk_excuse_over: bool,
    /// The value of [`Io::ahead_until`](crate::Io::ahead_until).
    pub(crate) ahead_until: Time,
    /// Whether the current boot waits until its files are durable.
    pub(crate) syncs_surviving: bool,
    /// Whether the process has ended, and its value lives on.
    pub(crate) is_machine: bool,
    /// The value of [`Io::is_suspended`](crate::Io::is_suspended).
    pub(crate) is_suspended: bool,
    /// The value of [`Io::set_has_children`](crate::Io::set_has_children).
    pub(crate) has_children: bool,
    /// Whether a step has changed a shared file. Otherwise nobody needs to search its effects for such a change.
    pub(crate) has_published: bool,
    /// The value of [`Io::set_spared`](crate::Io::set_spared).
    pub(crate) is_spared: bool,
    /// Whether a boot has called [`assume_atomic_sectors`](crate::assume_atomic_sectors).
    pub(crate) has_atomic_sectors: bool,
    /// The values of [`set_grace`](crate::set_grace) and [`delay_restart`](crate::delay_restart).
    pub(crate) grace_ns: Option<u64>,
    pub(crate) restart_delay_ns: Option<u64>,
    /// Whether the process has [asked for a new disk](crate::renew_disk).
    pub(crate) wants_new_disk: bool,
    /// The role of this incarnation, and the time of the world at which it got it.
    pub(crate) role: Option<(&'static str, Time)>,
    pub(crate) task: Option<Task>,
    pub(crate) interference: Option<Interference>,
    /// The answer to this incarnation's request to a script, until the process takes it.
    pub(crate) script_answer: Option<bool>,
    /// An incarnation, and its [work](crate::sweep::add_work) since its boot or the end of a shared warm-up.
    pub(crate) work: (u32, u64),

    /// Whether this incarnation is the first one with its disk.
    pub(crate) has_new_disk: bool,
    /// The files that the current call has installed, if the run has a trace.
    pub(crate) installed: Vec<File>,
    /// The installed folders that the trace has not named yet. Most are only on the way to a file, and would look like output.
    pub(crate) unnamed: Vec<File>,
    /// The sums of [`Io::count`](crate::Io::count), over all incarnations.
    pub(crate) counts: BTreeMap<&'static str, u64>,
    /// The value of [`Io::caveats`](crate::Io::caveats), over all incarnations.
    pub(crate) caveats: Option<Box<Caveats>>,
    /// Whether the process has read the wall clock, or any clock if it is an actor. Other processes need the time for each deadline.
    pub(crate) has_read_clock: Flag,
    /// The timer and the log of an [`Actor`](crate::Actor).
    pub(crate) actor: ActorState,
}

/// What the engine keeps for an actor until its next boot.
#[derive(Clone, Default)]
pub(crate) struct ActorState {
    pub(crate) timer: Option<Time>,
    pub(super) journal: Journal,
    /// Whether no sync has followed the last record.
    pub(super) is_dirty: bool,
    /// The last sync, until it ends. The later messages and facts of its call wait for it.
    pub(crate) barrier: Option<Request>,
    /// Whether that sync has begun. The actor takes no input then.
    pub(crate) is_blocked: bool,
    /// Whether the actor has never asked the run to wait for it.
    pub(crate) is_never_awaited: bool,
    /// The type of the actor, if it is a caller.
    pub(crate) caller: Option<TypeId>,
    /// The calls of a script that have not begun.
    pub(crate) chosen_calls: VecDeque<Arc<ChosenCall>>,
    /// The open call, if a script has chosen it.
    pub(super) open_chosen_call: Option<Arc<ChosenCall>>,
    /// The call without a reply.
    pub(crate) open_call: Option<OperationId>,
    /// The open or the next call, which keys the random numbers.
    pub(super) draws_for: Option<OperationId>,
}

/// A call that a script has chosen. The script and the caller share it.
pub(crate) struct ChosenCall {
    /// The closure that replaces `on_call`, until the call begins.
    pub(super) begin: Mutex<Option<Box<dyn Any + Send>>>,
    pub(crate) reply: OnceLock<AnyValue>,
}

/// A fault that the kernel of a hosted program carries out.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Interference {
    /// Resets TCP connections, without a segment for the other end.
    Reset {
        /// The other end.
        peer: NodeId,
        /// The [number](crate::sweep::Passage::connection) of one connection, or else all of them.
        connection: Option<u64>,
    },
    /// Fails one message. Both ends of its connection learn of that before the message arrives.
    FailDependency {
        /// What happens to it.
        fault: DependencyFault,
        /// The [number](crate::sweep::Passage::connection) of the connection.
        connection: u64,
        /// Only the end that will receive the message gets this.
        place: Option<FaultPlace>,
    },
    /// Fails the transaction of SQLite that waits at its point.
    FailTransaction {
        /// What happens to it.
        fault: TransactionFault,
        /// The time from now until a busy database is free again.
        lasts_ns: u64,
    },
    /// Fails the creation of a file, and of all later ones.
    FailCreation {
        /// The name of the first file, with its numbers masked.
        name: String,
        /// The time from now until the disk has room again.
        lasts_ns: u64,
    },
    /// Holds the next child process or thread that begins some work.
    Hold {
        /// The beginning of the name of this work.
        work: String,
        /// The time from now until the hold ends.
        lasts_ns: u64,
    },
}

/// The operations of one client.
#[derive(Clone, Default)]
pub(crate) struct Load {
    next: u32,
    end: u32,
    omitted: Vec<u32>,
    earliest: BTreeMap<u32, Time>,
    /// The first ordinal of the final calls, once they have replaced the operations of the case.
    pub(super) final_from: Option<u32>,
    /// The number of operations without a reply.
    pub(super) open: u32,
    /// What the client says about the end of its work.
    pub(super) is_finished: Option<bool>,
    /// The time of the run from which the client has asked in vain, after the heal.
    pub(crate) unserved_since: Option<Time>,
    /// The time of the run of its last reply.
    pub(crate) responded_at: Time,
    /// The starts of operations, if they are recorded.
    pub(crate) started: Option<Vec<(u32, Time)>>,
}

impl Load {
    pub(crate) fn new(load: &ClientLoad) -> Load {
        let mut omitted = load.omitted.clone();
        omitted.sort_unstable();
        Load { end: load.operations, omitted, earliest: load.starts_ns.clone(), ..Load::default() }
    }

    /// Takes the next operation at `now`, by the client's clock.
    pub(super) fn take(&mut self, now: Time) -> Option<u32> {
        let ordinal = self.peek()?;
        self.next = ordinal + 1;
        self.open += 1;
        // The shrinker cannot move or remove a final call.
        self.started.iter_mut().filter(|_| self.final_from.is_none()).for_each(|started| started.push((ordinal, now)));
        Some(ordinal)
    }

    /// Takes an ordinal for the call of a script, even if no operation is left. The shrinker cannot move such a call.
    pub(super) fn take_for_script(&mut self) -> u32 {
        let ordinal = self.peek().unwrap_or(self.end);
        self.next = ordinal + 1;
        // It must not take the place of a final read.
        self.end = self.next.max(self.end + u32::from(self.final_from.is_some()));
        self.open += 1;
        ordinal
    }

    /// Replaces the remaining operations by the final calls. Workloads choose the key of a final read by its ordinal. So the ordinals
    /// differ between clients, and count from a round number, which seldom changes when the shrinker removes operations.
    pub(super) fn begin_final(&mut self, client: NodeId, count: u32) {
        self.next = self.end.clamp(1, u32::MAX / 2).next_multiple_of(1_000) + u32::from(client.number());
        (self.end, self.final_from) = (self.next.saturating_add(count), Some(self.next));
        self.omitted.clear();
        self.earliest.clear();
    }

    /// Adds a further call for a final one without an answer.
    pub(super) fn repeat_if_final(&mut self, ordinal: u32) {
        self.end = self.end.saturating_add(self.final_from.is_some_and(|first| ordinal >= first).into());
    }

    pub(crate) fn has_begun(&self) -> bool {
        self.next > 0
    }

    pub(super) fn peek(&self) -> Option<u32> {
        (self.next..self.end).find(|ordinal| self.omitted.binary_search(ordinal).is_err())
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.is_finished.unwrap_or_else(|| self.open == 0 && self.peek().is_none())
    }

    /// Whether the client has said that it has work left, or has operations left behind an open one. A client that says nothing may ignore
    /// its operations, or give one up without a reply.
    pub(crate) fn is_waiting(&self) -> bool {
        self.is_finished.map_or_else(|| self.open > 0 && self.peek().is_some(), |is_finished| !is_finished)
    }

    /// Returns the time until which the client idles. Between two operations this is the start of the next one.
    pub(crate) fn idles_until(&self) -> Time {
        if self.open > 0 { Time::ZERO } else { self.next_start() }
    }

    pub(super) fn next_start(&self) -> Time {
        if self.earliest.is_empty() {
            return Time::ZERO;
        }
        self.peek().and_then(|next| self.earliest.get(&next)).copied().unwrap_or(Time::ZERO)
    }
}

/// The data shared by all processes of a run.
#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) scenario: String,
    pub(crate) seed: Seed,
    pub(crate) mixer: Mixer,
    /// The mixer of the seed, while that of the boot seed decides.
    pub(crate) later_mixer: Option<Box<Mixer>>,
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) clients: Vec<NodeId>,
    pub(crate) case: Arc<Case>,
    pub(crate) knobs: ByName<String, u64>,
    /// The moment from which the times of the plan count. During the warm-up there is none, and the heal is at the end of time.
    pub(crate) origin: Option<Time>,
    pub(crate) heal_at: Time,
    /// The end of the present period without faults that a process has asked for.
    pub(crate) quiet_until: Option<Time>,
    /// The nodes that are no members.
    pub(crate) outsiders: BTreeMap<NodeId, Membership>,
    /// Whether any plan item waits for a line or an answer.
    pub(crate) awaits_output: bool,
    /// Whether any plan item waits for a point, or the run has a log of points.
    pub(crate) watches_points: bool,
    pub(crate) is_scripted: bool,
    /// As a field of `Io`, it would cost each call of a process a store.
    pub(crate) context: RunContext,
}

impl Cluster {
    pub(crate) fn membership(&self, id: NodeId) -> Membership {
        self.outsiders.get(&id).copied().unwrap_or_default()
    }
}
