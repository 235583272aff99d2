//! The messages and answers of earlier boots, as a tree, and the snapshots along its paths. Both share one budget of memory.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use campaign::Memo;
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

impl Default for BootRecordings {
    fn default() -> BootRecordings {
        BootRecordings::new(Memo::budget())
    }
}

impl BootRecordings {
    fn new(budget: u64) -> BootRecordings {
        BootRecordings { budget, newest: Mutex::new(RecordingTree::new(budget)) }
    }

    pub(super) fn root(&self) -> RecordingCursor {
        let mut newest = lock(&self.newest);
        if lock(&newest).is_full() {
            *newest = RecordingTree::new(self.budget);
        }
        RecordingCursor { tree: Arc::clone(&newest), at: ROOT, boot: None }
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
    exchange: MessageAndAnswer,
}

#[derive(Clone, Default)]
pub(super) struct MessageAndAnswer {
    pub(super) message: Arc<[u8]>,
    pub(super) answer: Arc<[u8]>,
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

    fn add(&mut self, parent: usize, message: &[u8], answer: &[u8]) -> usize {
        let child = self.nodes.len();
        let exchange = MessageAndAnswer { message: message.into(), answer: answer.into() };
        self.nodes.push(RecordingNode { parent, children: Vec::new(), exchange });
        self.nodes[parent].children.push(child);
        self.bytes += (2 * size_of::<RecordingNode>() + message.len() + answer.len()) as u64;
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
    tree: Arc<Mutex<RecordingTree>>,
    at: usize,
    /// The message of the boot, if no process has had it. The tree has only its hash, because it contains the whole disk.
    boot: Option<Arc<[u8]>>,
}

impl RecordingCursor {
    /// Returns what the tree keeps of the next message.
    fn kept<'a>(&self, message: &'a [u8]) -> Cow<'a, [u8]> {
        if self.at == ROOT { content_hash(message).to_le_bytes().to_vec().into() } else { message.into() }
    }

    /// Takes the recorded answer to a message, if there is one.
    pub(super) fn follow(&mut self, message: &[u8], answer: &mut Vec<u8>) -> bool {
        let (kept, tree) = (self.kept(message), lock(&self.tree));
        let Some(child) = tree.child(self.at, &kept) else { return false };
        if self.at == ROOT {
            self.boot = Some(message.into());
        }
        answer.clear();
        answer.extend_from_slice(&tree.nodes[child].exchange.answer);
        self.at = child;
        true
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

    /// Returns false if the tree is full.
    pub(super) fn record(&mut self, message: &[u8], answer: &[u8]) -> bool {
        let (kept, mut tree) = (self.kept(message), lock(&self.tree));
        // Another thread may have come first.
        self.at = tree.child(self.at, &kept).unwrap_or_else(|| tree.add(self.at, &kept, answer));
        check(answer, &tree.nodes[self.at].exchange.answer);
        !tree.is_full()
    }

    /// Resumes the last snapshot on the way here, if there is one. Also returns the exchanges after it, the last one first.
    pub(super) fn resume(&mut self) -> (Option<Process>, Vec<MessageAndAnswer>) {
        let snapshot = lock(&self.tree).last_snapshot(self.at);
        let (from, process) = snapshot.and_then(|(at, snapshot)| Some((at, snapshot.resume()?))).unzip();
        let tree = lock(&self.tree);
        let mut missed =
            Vec::from_iter(tree.path(from.unwrap_or(ROOT), self.at).map(|at| tree.nodes[at].exchange.clone()));
        if let (Some(boot), Some(first), None) = (self.boot.take(), missed.last_mut(), from) {
            first.message = boot;
        }
        (process, missed)
    }

    /// Takes a snapshot of the process that is here, unless there is one or it does not fit. It took `cost` to get here.
    pub(super) fn keep(&self, process: &mut Process, cost: Duration) {
        let is_missing = |tree: &MutexGuard<'_, RecordingTree>| tree.snapshots.index(self.at).is_none();
        // Each seed needs all nodes. If they evicted each other, no seed would find any.
        let taken = |tree: &RecordingTree| if Memo::is_search() { 0 } else { tree.snapshots.bytes };
        let bytes_max = Some(lock(&self.tree)).filter(is_missing).map(|tree| tree.room().saturating_sub(taken(&tree)));
        if let Some(snapshot) = bytes_max.and_then(|bytes_max| process.snapshot(bytes_max))
            && let Some(mut tree) = Some(lock(&self.tree)).filter(is_missing)
        {
            let (bytes, room) = (snapshot.bytes(), tree.room());
            tree.snapshots.keep(self.at, Arc::new(snapshot), bytes, cost, room);
        }
    }
}

/// Ends the run if a program is not deterministic. The run then repeats, and its memo shares nothing from then on.
pub(super) fn check(answer: &[u8], recorded: &[u8]) {
    if answer != recorded {
        Memo::spoil();
        give_up("has answered the same messages in two ways", "find the difference with `twin`", "");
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
        let recordings = BootRecordings::new(2_000);
        let ended =
            Ended::Spins(os::code::Suspect { head: None, body: 0, is_periodic: true, is_alone: false, now_ns: 0 });
        let mut position = recordings.root();
        position.record(b"boot", b"up");
        position.record_spin(b"tick", &ended);
        assert_eq!(
            [recordings.root().find_spin(b"tick"), position.find_spin(b"tock"), position.find_spin(b"tick")],
            [None, None, Some(ended)]
        );
    }

    #[test]
    fn full_tree_serves_its_boots_to_their_end_and_the_next_boot_records_anew() {
        let (recordings, mut answer) = (BootRecordings::new(2_000), Vec::new());
        let (mut first, mut second) = (recordings.root(), recordings.root());
        assert!(first.record(b"boot", b"up"));
        lock(&first.tree).bytes = 1_000;
        assert!(!first.record(b"tick", b"tock"));

        let mut next = recordings.root();
        assert!(!next.follow(b"boot", &mut answer));
        assert!(next.record(b"boot", b"up"));
        assert!(second.follow(b"boot", &mut answer) && second.follow(b"tick", &mut answer));
        assert_eq!(answer, b"tock");
    }
}
