//! An instance of the log: appends, syncs, removals.

use crate::effects::Effects;
use crate::error::{Refused, Stopped};
use crate::format::{Fragment, HEADER_LEN, Header, Kind, OVERHEAD, SECTOR_LEN, seed};
use crate::id::{SegmentNumber, Sequence, SyncId};

/// The layout of a log. It may differ between instances.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// Once a segment has this many bytes, the next record begins a new one. A record is never split between segments,
    /// so a segment may exceed the limit by one record.
    pub segment_bytes: u64,
}

impl Default for Config {
    /// Returns a segment size of 64 MiB.
    fn default() -> Config {
        Config { segment_bytes: 64 << 20 }
    }
}

/// An instance of the log, created by [`recover`](crate::recover).
///
/// - **Requests**: [`append`](Log::append), [`sync`](Log::sync), [`remove_before`](Log::remove_before).
/// - **Results of effects**: [`synced`](Log::synced), [`sync_failed`](Log::sync_failed),
///   [`file_failed`](Log::file_failed).
/// - **Getters**: [`last`](Log::last), [`durable_through`](Log::durable_through), [`stopped`](Log::stopped).
///
/// Calls may come in any order. Impossible ones return [`Refused`].
#[derive(Clone, Debug)]
pub struct Log {
    config: Config,
    state: State,
    /// The segment that this instance appends to; `None` before its first record.
    current: Option<Current>,
    /// The number of the next segment.
    next: SegmentNumber,
    /// The checksum of the last fragment.
    chain: u32,
    last: Sequence,
    durable_through: Sequence,
    /// The last record stated as synced by the newest fragment.
    claimed: Sequence,
    /// The last record stated as synced by a durable fragment.
    claimed_durably: Sequence,
    /// The segments of the log, in order.
    live: Vec<Live>,
    /// The void segments left by crashes, in order.
    void: Vec<SegmentNumber>,
    /// The files with records not covered by a requested sync.
    unsynced: Vec<SegmentNumber>,
    directory: Directory,
    batch: Batch,
    syncs: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Running,
    Stopped(Stopped),
}

#[derive(Clone, Copy, Debug)]
struct Current {
    number: SegmentNumber,
    seed: u32,
    len: u64,
}

/// A segment of the log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Live {
    pub(crate) number: SegmentNumber,
    /// The segment's first record. It may not be written yet.
    pub(crate) first: Sequence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Directory {
    Synced,
    Changed,
}

/// The pending syncs. There is at most one batch, and it takes effect once all its syncs are done.
#[derive(Clone, Debug, Default)]
struct Batch {
    outstanding: Vec<SyncId>,
    covers: Sequence,
    /// The value of `claimed` covered by this batch.
    claims: Sequence,
    then: Then,
}

/// The action after a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Then {
    #[default]
    Rest,
    SyncAgain,
}

/// The result of recovery.
pub(crate) struct Known {
    pub(crate) next: SegmentNumber,
    pub(crate) chain: u32,
    pub(crate) last: Sequence,
    pub(crate) durable_through: Sequence,
    pub(crate) live: Vec<Live>,
    pub(crate) void: Vec<SegmentNumber>,
    /// The segments that may exist only in the cache.
    pub(crate) unsynced: Vec<SegmentNumber>,
}

impl Log {
    /// Continues a recovered log. Only records known to be synced count as durable:
    ///
    /// 1. A process appends a record and dies before it syncs. The machine and its cache survive.
    /// 2. The next instance reads the record from the cache, and others learn about it.
    /// 3. The machine crashes, and the record is gone.
    ///
    /// So the first sync of an instance covers the recovered segments.
    pub(crate) fn resume(config: Config, known: Known, effects: &mut Effects) -> Log {
        let Known { next, chain, last, durable_through, live, void, unsynced } = known;
        let directory = if unsynced.is_empty() { Directory::Synced } else { Directory::Changed };
        let mut log = Log {
            config,
            state: State::Running,
            current: None,
            next,
            chain,
            last,
            durable_through,
            claimed: Sequence(0),
            claimed_durably: Sequence(0),
            live,
            void,
            unsynced,
            directory,
            batch: Batch::default(),
            syncs: 0,
        };
        log.begin_batch(effects);
        log
    }

    /// Appends a record by requesting a write. The record is durable once [`durable_through`](Self::durable_through)
    /// reaches it, which requires a [`sync`](Self::sync).
    ///
    /// # Errors
    /// If the log has stopped.
    pub fn append(&mut self, content: &[u8], effects: &mut Effects) -> Result<Sequence, Refused> {
        self.running()?;
        let mut current = match self.current {
            Some(current) if current.len < self.config.segment_bytes => current,
            _ => self.begin_segment(effects),
        };
        let sequence = self.last.next();
        let (chain, durable_through) = (self.chain, self.durable_through);
        effects.write(current.number, current.len, |bytes| {
            let from = bytes.len();
            self.chain = append_record(bytes, current, content, (sequence, durable_through, chain));
            current.len += (bytes.len() - from) as u64;
        });
        self.last = sequence;
        self.claimed = durable_through;
        self.current = Some(current);
        if self.unsynced.last() != Some(&current.number) {
            self.unsynced.push(current.number);
        }
        Ok(sequence)
    }

    /// Requests that all appended records become durable. If syncs are pending, the next ones start after them and
    /// cover everything appended meanwhile.
    ///
    /// # Errors
    /// If the log has stopped.
    pub fn sync(&mut self, effects: &mut Effects) -> Result<(), Refused> {
        self.running()?;
        if self.batch.outstanding.is_empty() {
            self.begin_batch(effects);
        } else {
            self.batch.then = Then::SyncAgain;
        }
        Ok(())
    }

    /// Reports a completed sync.
    ///
    /// # Errors
    /// If the log has stopped, or this sync is not pending.
    pub fn synced(&mut self, sync: SyncId, effects: &mut Effects) -> Result<(), Refused> {
        self.running()?;
        let at = self.outstanding(sync)?;
        self.batch.outstanding.swap_remove(at);
        if self.batch.outstanding.is_empty() {
            self.durable_through = self.batch.covers;
            self.claimed_durably = self.batch.claims;
            if std::mem::take(&mut self.batch.then) == Then::SyncAgain {
                self.begin_batch(effects);
            }
        }
        Ok(())
    }

    /// Reports a failed sync. The log stops, and [`durable_through`](Self::durable_through) no longer changes.
    ///
    /// # Errors
    /// If the log has already stopped, or this sync is not pending.
    pub fn sync_failed(&mut self, sync: SyncId) -> Result<(), Refused> {
        self.running()?;
        self.outstanding(sync)?;
        self.state = State::Stopped(Stopped::Sync(sync));
        Ok(())
    }

    /// Reports that a file could not be created, written or removed. The log stops.
    ///
    /// # Errors
    /// If the log has already stopped.
    pub fn file_failed(&mut self, segment: SegmentNumber) -> Result<(), Refused> {
        self.running()?;
        self.state = State::Stopped(Stopped::File(segment));
        Ok(())
    }

    /// Removes segments that contain only records before `sequence`, as far as currently possible. A later call removes
    /// the rest.
    ///
    /// A segment can become the new beginning only once a durable fragment states that all records before it were
    /// synced. Such a fragment comes from an append after that sync, and needs another sync itself.
    ///
    /// # Errors
    /// If the log has stopped.
    pub fn remove_before(&mut self, sequence: Sequence, effects: &mut Effects) -> Result<(), Refused> {
        self.running()?;
        // Without the claim, a void segment could be mistaken for the beginning:
        //
        // 1. A crash destroys the end of segment 1. Segment 2 continued from there, so it is void.
        // 2. Segment 1 is lost later. Segment 2 is now the oldest, and would return records that were never part of the
        //    log.
        //
        // Segment 2 does not claim that all records before it were synced, which reveals the problem.
        let may_begin = |segment: &Live| segment.first <= sequence && segment.first.previous() <= self.claimed_durably;
        let Some(keep) = self.live.iter().rposition(may_begin).filter(|keep| *keep > 0) else { return Ok(()) };
        let kept = self.live[keep].number;
        // Void segments go first. If one became the oldest file, no earlier file would show that it is void. The latest
        // goes first, because it may follow another void one. The others then go from the earliest on. So the
        // predecessor of each remaining segment exists, or is older than all remaining files.
        let void_count = self.void.partition_point(|number| *number < kept);
        self.void.drain(..void_count).rev().for_each(|number| effects.remove(number));
        self.live.drain(..keep).for_each(|segment| effects.remove(segment.number));
        self.directory = Directory::Changed;
        Ok(())
    }

    /// Returns the last appended or recovered record.
    #[must_use]
    pub fn last(&self) -> Sequence {
        self.last
    }

    /// Returns the last record that is known to survive a crash, together with all before it.
    #[must_use]
    pub fn durable_through(&self) -> Sequence {
        self.durable_through
    }

    /// Returns the void segments: a crash left them, and their records do not count. They are removed together with the
    /// segments before them.
    #[must_use]
    pub fn void_segments(&self) -> &[SegmentNumber] {
        &self.void
    }

    /// Returns why the log has stopped, or `None` if it is running.
    #[must_use]
    pub fn stopped(&self) -> Option<Stopped> {
        match self.state {
            State::Running => None,
            State::Stopped(why) => Some(why),
        }
    }

    fn running(&self) -> Result<(), Refused> {
        self.stopped().map_or(Ok(()), |why| Err(Refused::Stopped(why)))
    }

    fn outstanding(&self, sync: SyncId) -> Result<usize, Refused> {
        let at = self.batch.outstanding.iter().position(|outstanding| *outstanding == sync);
        at.ok_or(Refused::UnknownSync { received: sync })
    }

    fn begin_segment(&mut self, effects: &mut Effects) -> Current {
        let number = self.next;
        self.next = number.next().expect("fewer than 2^64 segments");
        let header = Header {
            number: number.get(),
            follows: self.live.last().map_or(0, |last| last.number.get()),
            first: self.last.next(),
            synced_through: self.durable_through,
            chain: self.chain,
        };
        effects.create(number);
        effects.write(number, 0, |bytes| header.encode(bytes));
        self.live.push(Live { number, first: header.first });
        self.directory = Directory::Changed;
        Current { number, seed: seed(number), len: HEADER_LEN as u64 }
    }

    /// Requests all necessary syncs, if any.
    fn begin_batch(&mut self, effects: &mut Effects) {
        let Log { batch, syncs, .. } = self;
        let mut begin = || {
            let sync = SyncId(*syncs);
            *syncs += 1;
            batch.outstanding.push(sync);
            sync
        };
        // A synced file can be gone after a crash if its name is not synced. So a batch needs both. The directory comes
        // first: if a host's disk works in order, the last sync of a batch then implies all others.
        if self.directory == Directory::Changed {
            effects.sync_directory(begin());
            self.directory = Directory::Synced;
        }
        for segment in self.unsynced.drain(..) {
            effects.sync_file(begin(), segment);
        }
        self.batch.covers = self.last;
        self.batch.claims = self.claimed;
    }
}

/// Appends the fragments of a record and the padding before them. Returns the checksum of the last fragment.
fn append_record(
    bytes: &mut Vec<u8>,
    current: Current,
    content: &[u8],
    (sequence, synced_through, mut chain): (Sequence, Sequence, u32),
) -> u32 {
    let mut in_sector = usize::try_from(current.len % SECTOR_LEN as u64).expect("less than a sector");
    let (mut rest, mut begun) = (content, false);
    loop {
        let mut room = SECTOR_LEN - in_sector;
        if room <= OVERHEAD {
            bytes.resize(bytes.len() + room, 0);
            (in_sector, room) = (0, SECTOR_LEN);
        }
        let (content, later) = rest.split_at(rest.len().min(room - OVERHEAD));
        let kind = match (begun, later.is_empty()) {
            (false, true) => Kind::Full,
            (false, false) => Kind::First,
            (true, false) => Kind::Middle,
            (true, true) => Kind::Last,
        };
        chain = Fragment { kind, chain, sequence, synced_through, content }.encode(bytes, current.seed);
        in_sector = (in_sector + OVERHEAD + content.len()) % SECTOR_LEN;
        (rest, begun) = (later, true);
        if later.is_empty() {
            return chain;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::Effect;
    use crate::recovery::recover;

    #[test]
    fn grown_buffers_are_reused() {
        let mut effects = Effects::new();
        let mut log = recover(Config::default(), [], &mut effects).expect("a new log").log;
        let mut synced = Vec::new();
        let mut round = |log: &mut Log| {
            (0..10).for_each(|_| assert!(log.append(&[7; 700], &mut effects).is_ok()));
            log.sync(&mut effects).expect("the log is running");
            let mut buffer = None;
            for effect in effects.drain() {
                match effect {
                    Effect::Write { bytes, .. } => buffer = Some(bytes.as_ptr()),
                    Effect::SyncFile { sync, .. } | Effect::SyncDirectory { sync } => synced.push(sync),
                    Effect::Create(_) | Effect::Remove(_) => {}
                }
            }
            synced.drain(..).for_each(|sync| log.synced(sync, &mut effects).expect("the sync is pending"));
            let capacities = [log.unsynced.capacity(), log.batch.outstanding.capacity(), log.live.capacity()];
            (buffer.expect("there is a write"), capacities)
        };
        let grown = (0..3).map(|_| round(&mut log)).last();
        (0..1000).for_each(|_| assert_eq!(Some(round(&mut log)), grown));
    }
}
