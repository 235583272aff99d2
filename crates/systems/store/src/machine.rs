//! The replicated state of a group, and the commands of its log.

use std::sync::Arc;

use raft::{Index, Position, Snapshot, Term};
use serde::{Deserialize, Serialize};
use sessions::Sessions;

use crate::codec::encode;
use crate::id::{GroupId, Ticket};
use crate::message::{Read, Reply, Update};
use crate::notice::Notice;
use crate::operation::Output;
use crate::outbox::Outbox;
use crate::placement::{Change, Placement};
use crate::range::{PartitionId, Range};
use crate::roster::Roster;

/// The state of a group after its applied entries.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Machine {
    pub(crate) roster: Roster,
    pub(crate) state: State,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum State {
    Directory(Arc<Placement>),
    Shard(Shard),
}

/// The state of the group of a range.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Shard {
    pub(crate) range: Range,
    sessions: Sessions<Output>,
    /// The new group of a split and its first snapshot, until a majority has it. Without this copy, one failure could lose keys:
    ///
    /// 1. n1 applies a split, and compacts its log.
    /// 2. n2 and n3 lag, and install the snapshot of n1. They never apply the split.
    /// 3. n1 fails for good, with the only replica of the new range.
    pub(crate) handover: Option<(GroupId, Snapshot)>,
}

/// The content of an entry.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Command {
    Change(Change),
    Update(Call, Update),
    /// Gives the positions from this one on to a new group on the same nodes.
    Split(u64),
    /// Ends the handover.
    Release,
}

/// The name and the partition of a client's task.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Call {
    pub(crate) ticket: Ticket,
    pub(crate) partition: PartitionId,
}

/// The most sessions in one range. Each client needs one.
const SESSIONS_MAX: usize = 256;

impl Machine {
    /// Returns the first snapshot of a group in a new cluster.
    pub(crate) fn founding(group: GroupId, placement: &Arc<Placement>) -> Snapshot {
        let state = match group {
            GroupId::Directory => State::Directory(Arc::clone(placement)),
            GroupId::Range(first) => {
                let range = Range::new(placement.span(first));
                State::Shard(Shard { range, sessions: Sessions::new(SESSIONS_MAX), handover: None })
            }
        };
        let roster = placement.groups[&group].roster.clone();
        Self { roster, state }.snapshot(Position { term: Term(1), index: Index(1) })
    }

    pub(crate) fn shard(&self) -> Option<&Shard> {
        if let State::Shard(shard) = &self.state { Some(shard) } else { None }
    }

    /// Applies the command of an entry. Returns the reply, if it is the command of a client.
    pub(crate) fn apply(&mut self, entry: Position, command: Command, out: &mut Outbox) -> Option<(Ticket, Reply)> {
        match (&mut self.state, command) {
            (State::Directory(placement), Command::Change(change)) => Arc::make_mut(placement).apply(change),
            (State::Shard(shard), Command::Update(call, update)) => {
                return Some((call.ticket, shard.update(entry.index.0, call, update, out)));
            }
            (State::Shard(shard), Command::Split(at)) => shard.split(entry, at, self.roster.clone(), out),
            (State::Shard(shard), Command::Release) => {
                let (group, _) = shard.handover.take().expect("invariant: a release follows a split");
                out.notice(Notice::Released(group));
            }
            (_, command) => unreachable!("invariant: {command:?} belongs to another kind of group"),
        }
        None
    }

    pub(crate) fn read(&self, partition: &PartitionId, read: Read) -> Reply {
        match self.shard() {
            Some(Shard { range, .. }) if range.owns(partition) => Reply::Done(range.read(partition, read)),
            _ => Reply::Unavailable,
        }
    }

    fn snapshot(&self, last: Position) -> Snapshot {
        Snapshot { last, members: Arc::clone(&self.roster.members), state: encode(self).into() }
    }
}

impl Shard {
    fn update(&mut self, index: u64, Call { ticket, partition }: Call, update: Update, out: &mut Outbox) -> Reply {
        // The leader cannot check this before it proposes, because a split may be in its log already.
        if !self.range.owns(&partition) {
            return Reply::Unavailable;
        }
        let span = self.range.span();
        let Update::Write(header, batch) = update else {
            return Reply::Opened(span, self.sessions.open(index, ticket.client.0));
        };
        let output = self.sessions.execute(index, header, || {
            out.notice(Notice::Executed {
                group: GroupId::Range(span.first),
                index,
                position: partition.position,
                ticket,
            });
            self.range.write(partition, batch)
        });
        output.map_or(Reply::Expired, Reply::Done)
    }

    /// The new group inherits the sessions, because a client may repeat a write there. Its log continues after `entry`, so
    /// its own sessions get other names.
    fn split(&mut self, entry: Position, at: u64, roster: Roster, out: &mut Outbox) {
        assert!(self.handover.is_none() && !roster.is_moving(), "invariant: a group takes one step at a time");
        let range = self.range.split_off(at);
        out.notice(Notice::Split { kept: self.range.span(), given: range.span() });
        let state = State::Shard(Self { range, sessions: self.sessions.clone(), handover: None });
        self.handover = Some((GroupId::Range(at), Machine { roster, state }.snapshot(entry)));
    }
}
