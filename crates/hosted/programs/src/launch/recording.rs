//! The messages and answers of earlier boots, as a tree, and the snapshots along its paths. Both share one budget of memory.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use campaign::Memo;
use os::disk::DiskOutput;
use os::message::{Answer, Output};
use os::{Ended, Process, Snapshot};
use sim::content_hash;

use crate::diagnostics::ending::give_up;

/// Each snapshot has a sleeping process for each process of its node.
const SNAPSHOTS_MAX: usize = 64;
/// The position before a boot.
const ROOT: usize = 0;

/// The tree for the next boots. A full one gives way to an empty one.
pub(super) struct BootRecordings {
    budget: u64,
    newest: Mutex<Arc<Mutex<RecordingTree>>>,
}

impl BootRecordings {
    pub(super) fn new(budget: u64) -> BootRecordings {
        BootRecordings { budget, newest: Mutex::new(RecordingTree::new(budget)) }
    }

    pub(super) fn root(&self, memo: Arc<Memo>) -> RecordingCursor {
        let mut newest = lock(&self.newest);
        if lock(&newest).is_full() {
            *newest = RecordingTree::new(self.budget);
        }
        RecordingCursor { tree: Arc::clone(&newest), at: ROOT, memo }
    }
}

struct RecordingTree {
    nodes: Vec<RecordingNode>,
    snapshots: SnapshotCache<Arc<Snapshot>>,
    /// The messages that got no answer, with their positions. Each seed learns a spin loop anew, and the watchdog is slow.
    spins: Vec<(usize, Vec<u8>, Ended)>,
    /// The bytes of the nodes.
    bytes: u64,
    budget: u64,
}

#[derive(Default)]
struct RecordingNode {
    parent: usize,
    children: Vec<usize>,
    exchange: Arc<Exchange>,
}

/// A message with its answer. That is kept decoded, so that all runs share the bytes of its writes.
#[derive(Default)]
pub(super) struct Exchange {
    pub(super) message: Box<[u8]>,
    answer: Answer,
    /// The length and the hash of the encoded answer.
    len: usize,
    hash: u64,
}

impl Exchange {
    fn new(message: &[u8], encoded: &[u8], answer: &mut Answer) -> Exchange {
        for output in &mut answer.pause.outputs {
            if let Output::Disk(DiskOutput::Write(.., data) | DiskOutput::Install(.., data)) = output {
                data.hash = Some(content_hash(&data[..]));
            }
        }
        Exchange { message: message.into(), answer: answer.clone(), len: encoded.len(), hash: content_hash(encoded) }
    }

    fn bytes(&self) -> usize {
        size_of::<Exchange>() + self.message.len() + self.len + size_of_val(&self.answer.pause.outputs[..])
    }

    /// Ends the run if a program is not deterministic. The run then repeats, and its memo shares nothing from then on.
    pub(super) fn check(&self, encoded: &[u8], memo: &Memo) {
        if content_hash(encoded) != self.hash {
            memo.spoil();
            give_up("has answered the same messages in two ways", "find the difference with `twin`", "");
        }
    }
}

impl RecordingTree {
    fn new(budget: u64) -> Arc<Mutex<RecordingTree>> {
        Arc::new(Mutex::new(RecordingTree {
            nodes: vec![RecordingNode::default()],
            snapshots: SnapshotCache::default(),
            spins: Vec::new(),
            bytes: 0,
            budget,
        }))
    }

    fn is_full(&self) -> bool {
        self.bytes > self.budget / 2
    }

    /// The bytes that the snapshots may have.
    fn room(&self) -> u64 {
        self.budget.saturating_sub(self.bytes)
    }

    fn child(&self, parent: usize, message: &[u8]) -> Option<usize> {
        self.nodes[parent].children.iter().copied().find(|child| *self.nodes[*child].exchange.message == *message)
    }

    fn add(&mut self, parent: usize, exchange: Exchange) -> usize {
        let child = self.nodes.len();
        self.bytes += (2 * size_of::<RecordingNode>() + exchange.bytes()) as u64;
        self.nodes.push(RecordingNode { parent, children: Vec::new(), exchange: Arc::new(exchange) });
        self.nodes[parent].children.push(child);
        self.snapshots.trim(self.room());
        child
    }

    /// Returns the last snapshot on the path to a position, with its own position.
    fn last_snapshot(&mut self, to: usize) -> Option<(usize, Arc<Snapshot>)> {
        let at = self.path(ROOT, to).find(|at| self.snapshots.index(*at).is_some())?;
        Some((at, self.snapshots.get(at)?))
    }

    /// The positions from `to` back to the one after `from`.
    fn path(&self, from: usize, to: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(to), |at| Some(self.nodes[*at].parent)).take_while(move |at| *at != from)
    }
}

/// Snapshots by the position at which they were taken.
///
/// They are evicted as in the cache policy GreedyDual. A snapshot after a boot of 3 s outlasts many that each save 50 ms of a replay.
struct SnapshotCache<S> {
    /// The last one was used last.
    kept: VecDeque<CachedSnapshot<S>>,
    bytes: u64,
    /// The worth of the last one that was evicted. It rises, so that an unused snapshot gives way in the end.
    floor: Duration,
}

struct CachedSnapshot<S> {
    at: usize,
    bytes: u64,
    /// The real time that it took to get here, from the boot or from the snapshot before.
    cost: Duration,
    /// The floor at its last use.
    floor: Duration,
    snapshot: S,
}

impl<S> Default for SnapshotCache<S> {
    fn default() -> SnapshotCache<S> {
        SnapshotCache { kept: VecDeque::new(), bytes: 0, floor: Duration::ZERO }
    }
}

impl<S: Clone> SnapshotCache<S> {
    fn keep(&mut self, at: usize, snapshot: S, bytes: u64, cost: Duration, room: u64) {
        self.bytes += bytes;
        self.kept.push_back(CachedSnapshot { at, bytes, cost, floor: self.floor, snapshot });
        self.trim(room);
    }

    /// Ends those of the least worth until the others fit. Among equals, the least recently used one ends first.
    fn trim(&mut self, room: u64) {
        while (self.kept.len() > SNAPSHOTS_MAX || self.bytes > room)
            && let Some(index) = (0..self.kept.len()).min_by_key(|index| self.kept[*index].worth())
            && let Some(evicted) = self.kept.remove(index)
        {
            (self.bytes, self.floor) = (self.bytes - evicted.bytes, evicted.worth());
        }
    }

    fn index(&self, at: usize) -> Option<usize> {
        self.kept.iter().position(|kept| kept.at == at)
    }

    fn get(&mut self, at: usize) -> Option<S> {
        let kept = self.kept.remove(self.index(at)?)?;
        Some(self.kept.push_back_mut(CachedSnapshot { floor: self.floor, ..kept }).snapshot.clone())
    }
}

impl<S> CachedSnapshot<S> {
    fn worth(&self) -> Duration {
        self.floor + self.cost
    }
}

/// The messages of a boot so far.
pub(super) struct RecordingCursor {
    /// The memo of the run, which holds the tree.
    pub(super) memo: Arc<Memo>,
    tree: Arc<Mutex<RecordingTree>>,
    at: usize,
}

impl RecordingCursor {
    /// Takes the recorded answer to a message, if there is one.
    pub(super) fn follow(&mut self, message: &[u8]) -> Option<Answer> {
        let tree = lock(&self.tree);
        self.at = tree.child(self.at, message)?;
        let exchange = Arc::clone(&tree.nodes[self.at].exchange);
        drop(tree);
        Some(exchange.answer.clone())
    }

    /// Returns the loop in which an earlier process has stayed after this message.
    pub(super) fn find_spin(&self, message: &[u8]) -> Option<Ended> {
        lock(&self.tree)
            .spins
            .iter()
            .find(|(at, known, _)| *at == self.at && known == message)
            .map(|(.., ended)| ended.clone())
    }

    pub(super) fn record_spin(&self, message: &[u8], ended: &Ended) {
        let mut tree = lock(&self.tree);
        tree.bytes += message.len() as u64;
        tree.spins.push((self.at, message.to_vec(), ended.clone()));
    }

    /// Takes an answer in both forms. Returns false if the tree is full.
    pub(super) fn record(&mut self, message: &[u8], encoded: &[u8], answer: &mut Answer) -> bool {
        let (exchange, mut tree) = (Exchange::new(message, encoded, answer), lock(&self.tree));
        // Another thread may have come first.
        self.at = match tree.child(self.at, message) {
            Some(known) => {
                tree.nodes[known].exchange.check(encoded, &self.memo);
                known
            }
            None => tree.add(self.at, exchange),
        };
        !tree.is_full()
    }

    /// Resumes the last snapshot on the way here, if there is one. Also returns the exchanges after it, the last one first.
    pub(super) fn resume(&self) -> (Option<Process>, Vec<Arc<Exchange>>) {
        let snapshot = lock(&self.tree).last_snapshot(self.at);
        let (from, process) = snapshot.and_then(|(at, snapshot)| Some((at, snapshot.resume()?))).unzip();
        let tree = lock(&self.tree);
        (process, tree.path(from.unwrap_or(ROOT), self.at).map(|at| Arc::clone(&tree.nodes[at].exchange)).collect())
    }

    /// Takes a snapshot of the process that is here, unless there is one or it does not fit. It took `cost` to get here.
    pub(super) fn keep(&self, process: &mut Process, cost: Duration) {
        let is_missing = |tree: &MutexGuard<'_, RecordingTree>| tree.snapshots.index(self.at).is_none();
        // Each seed needs all nodes. If they evicted each other, no seed would find any.
        let taken = |tree: &RecordingTree| if self.memo.is_search() { 0 } else { tree.snapshots.bytes };
        let bytes_max = Some(lock(&self.tree)).filter(is_missing).map(|tree| tree.room().saturating_sub(taken(&tree)));
        if let Some(snapshot) = bytes_max.and_then(|bytes_max| process.snapshot(bytes_max))
            && let Some(mut tree) = Some(lock(&self.tree)).filter(is_missing)
        {
            let (bytes, room) = (snapshot.bytes(), tree.room());
            tree.snapshots.keep(self.at, Arc::new(snapshot), bytes, cost, room);
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keep(snapshots: &mut SnapshotCache<()>, at: usize, bytes: u64) -> Vec<usize> {
        snapshots.keep(at, (), bytes, Duration::ZERO, 100);
        snapshots.kept.iter().map(|kept| kept.at).collect()
    }

    fn record(position: &mut RecordingCursor, message: &[u8], monotonic_ns: u64) -> bool {
        position.record(message, &monotonic_ns.to_le_bytes(), &mut Answer { monotonic_ns, ..Answer::default() })
    }

    #[test]
    fn one_snapshot_too_many_ends_the_least_recently_used() {
        let mut snapshots = SnapshotCache::default();
        (1..=64).for_each(|at| _ = keep(&mut snapshots, at, 1));
        assert_eq!(snapshots.get(1), Some(()));
        assert_eq!(keep(&mut snapshots, 65, 1), Vec::from_iter((3..=64).chain([1, 65])));
    }

    #[test]
    fn snapshot_after_a_slow_boot_outlasts_cheap_ones_but_not_for_ever() {
        let mut snapshots = SnapshotCache::default();
        snapshots.keep(0, (), 50, Duration::from_secs(3), 100);
        let mut is_kept_after = |mut positions: std::ops::Range<usize>| {
            positions.all(|at| {
                snapshots.keep(at, (), 50, Duration::from_millis(100), 100);
                snapshots.index(0).is_some()
            })
        };
        assert!(is_kept_after(1..30) && !is_kept_after(30..90));
    }

    #[test]
    fn snapshots_share_their_room() {
        let mut snapshots = SnapshotCache::default();
        (1..=3).for_each(|at| _ = keep(&mut snapshots, at, 25));
        assert_eq!(keep(&mut snapshots, 4, 25), [1, 2, 3, 4]);
        assert_eq!(keep(&mut snapshots, 5, 26), [3, 4, 5]);
    }

    #[test]
    #[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
    fn spin_loop_belongs_to_one_message_at_one_position() {
        let recordings = BootRecordings::new(20_000);
        let ended =
            Ended::Spins(os::code::Suspect { head: None, body: 0, is_periodic: true, is_alone: false, now_ns: 0 });
        let mut position = recordings.root(Arc::default());
        record(&mut position, b"boot", 1);
        position.record_spin(b"tick", &ended);
        assert_eq!(
            [
                recordings.root(Arc::default()).find_spin(b"tick"),
                position.find_spin(b"tock"),
                position.find_spin(b"tick")
            ],
            [None, None, Some(ended)]
        );
    }

    #[test]
    fn full_tree_serves_its_boots_to_their_end_and_the_next_boot_records_anew() {
        let recordings = BootRecordings::new(20_000);
        let (mut first, mut second) = (recordings.root(Arc::default()), recordings.root(Arc::default()));
        assert!(record(&mut first, b"boot", 1));
        lock(&first.tree).bytes = 10_000;
        assert!(!record(&mut first, b"tick", 2));

        let mut next = recordings.root(Arc::default());
        assert_eq!(next.follow(b"boot"), None);
        assert!(record(&mut next, b"boot", 1));
        assert_eq!([b"boot", b"tick"].map(|it| second.follow(it).unwrap().monotonic_ns), [1, 2]);
    }
}
