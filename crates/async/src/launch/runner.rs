//! The process of one boot. The runs of one search share their beginnings.
//!
//! The answers of a process are a function of its messages. So a search records them in a tree, and a boot needs no process while its
//! messages follow a recorded path. At its first new message, it resumes the last snapshot on that path, and replays the rest.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use campaign::Memo;
use os::{Ended, Nursery, Process, Snapshot};

use crate::diagnostics::ending::give_up;

/// A shorter replay is cheaper than a snapshot.
const REPLAY_MIN: usize = 64;

/// Each snapshot is a sleeping process.
const SNAPSHOTS_MAX: usize = 64;
const SNAPSHOT_BYTES_MAX: u64 = 1 << 30;

/// A tree of this size gives way to an empty one.
const BYTES_MAX: usize = 256 << 20;

/// Passes the messages of one boot to its process.
pub(crate) struct Runner {
    nursery: &'static Nursery,
    memory_limit: Option<u64>,
    /// It has had all messages so far.
    process: Option<Process>,
    /// None outside of a search, and once the tree is full.
    position: Option<Position>,
}

impl Runner {
    pub(crate) fn new(nursery: &'static Nursery, memory_limit: Option<u64>) -> Runner {
        let position = Memo::current::<Newest>().map(|newest| newest.root());
        let process = position.is_none().then(|| boot(nursery).with_memory_limit(memory_limit));
        Runner { nursery, memory_limit, process, position }
    }

    /// Returns the answer to a message in a buffer.
    pub(crate) fn exchange(&mut self, message: &[u8], answer: &mut Vec<u8>) -> Result<(), Ended> {
        // The end may be that of a replay or of a fork, and no fault of the program at this message.
        self.ask(message, answer).inspect_err(|_| Memo::spoil())
    }

    fn ask(&mut self, message: &[u8], answer: &mut Vec<u8>) -> Result<(), Ended> {
        if let (None, Some(position)) = (&self.process, &mut self.position) {
            if position.follow(message, answer) {
                return Ok(());
            }
            self.process = Some(position.catch_up(self.nursery, answer)?.with_memory_limit(self.memory_limit));
        }
        self.process.as_mut().expect("only a recorded path needs no process").exchange(message, answer)?;
        self.position.take_if(|position| !position.record(message, answer));
        Ok(())
    }
}

fn boot(nursery: &'static Nursery) -> Process {
    nursery.boot().unwrap_or_else(|error| {
        give_up(&format!("cannot start: {error}"), "allow more processes, or use fewer jobs", "")
    })
}

/// The tree for the next boots of a search.
#[derive(Default)]
struct Newest(Mutex<Arc<Mutex<Tree>>>);

impl Newest {
    fn root(&self) -> Position {
        let mut newest = lock(&self.0);
        if lock(&newest).bytes > BYTES_MAX {
            *newest = Arc::default();
        }
        Position { tree: Arc::clone(&newest), at: ROOT }
    }
}

/// The position before a boot.
const ROOT: usize = 0;

struct Tree {
    nodes: Vec<Node>,
    snapshots: Snapshots<Arc<Snapshot>>,
    bytes: usize,
}

#[derive(Default)]
struct Node {
    parent: usize,
    children: Vec<usize>,
    message: Arc<[u8]>,
    answer: Arc<[u8]>,
}

impl Default for Tree {
    fn default() -> Tree {
        Tree { nodes: vec![Node::default()], snapshots: Snapshots(VecDeque::new()), bytes: 0 }
    }
}

impl Tree {
    fn child(&self, parent: usize, message: &[u8]) -> Option<usize> {
        self.nodes[parent].children.iter().copied().find(|child| *self.nodes[*child].message == *message)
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

/// Snapshots by the position at which they were taken. The last one was used last.
struct Snapshots<S>(VecDeque<Kept<S>>);

struct Kept<S> {
    at: usize,
    bytes: u64,
    snapshot: S,
}

impl<S: Clone> Snapshots<S> {
    /// Adds a snapshot, and ends the least recently used ones. One that is too large alone ends no other.
    fn keep(&mut self, at: usize, bytes: u64, snapshot: S) {
        if bytes > SNAPSHOT_BYTES_MAX {
            return;
        }
        self.0.push_back(Kept { at, bytes, snapshot });
        while self.0.len() > SNAPSHOTS_MAX || self.0.iter().map(|kept| kept.bytes).sum::<u64>() > SNAPSHOT_BYTES_MAX {
            self.0.pop_front();
        }
    }

    fn index(&self, at: usize) -> Option<usize> {
        self.0.iter().position(|kept| kept.at == at)
    }

    fn get(&mut self, at: usize) -> Option<S> {
        let kept = self.0.remove(self.index(at)?)?;
        Some(self.0.push_back_mut(kept).snapshot.clone())
    }
}

/// The messages of a boot so far.
struct Position {
    tree: Arc<Mutex<Tree>>,
    at: usize,
}

impl Position {
    /// Takes the recorded answer to a message, if there is one.
    fn follow(&mut self, message: &[u8], answer: &mut Vec<u8>) -> bool {
        let tree = lock(&self.tree);
        let Some(child) = tree.child(self.at, message) else { return false };
        answer.clear();
        answer.extend_from_slice(&tree.nodes[child].answer);
        self.at = child;
        true
    }

    /// Returns false if the tree is full.
    fn record(&mut self, message: &[u8], answer: &[u8]) -> bool {
        let (mut tree, parent) = (lock(&self.tree), self.at);
        // Another thread may have come first.
        self.at = tree.child(parent, message).unwrap_or_else(|| {
            let child = tree.nodes.len();
            tree.nodes.push(Node { parent, children: Vec::new(), message: message.into(), answer: answer.into() });
            tree.nodes[parent].children.push(child);
            tree.bytes += 2 * size_of::<Node>() + message.len() + answer.len();
            child
        });
        check(answer, &tree.nodes[self.at].answer);
        tree.bytes <= BYTES_MAX
    }

    /// Returns a process that has had all messages so far.
    fn catch_up(&self, nursery: &'static Nursery, answer: &mut Vec<u8>) -> Result<Process, Ended> {
        let snapshot = lock(&self.tree).last_snapshot(self.at);
        let resumed = snapshot.and_then(|(at, snapshot)| Some((at, snapshot.resume()?)));
        let (from, mut process) = resumed.unwrap_or_else(|| (ROOT, boot(nursery)));
        let missed: Vec<[Arc<[u8]>; 2]> = {
            let tree = lock(&self.tree);
            tree.path(from, self.at)
                .map(|at| [&tree.nodes[at].message, &tree.nodes[at].answer].map(Arc::clone))
                .collect()
        };
        for [message, recorded] in missed.iter().rev() {
            process.exchange(message, answer)?;
            check(answer, recorded);
            Memo::show_progress();
        }
        if let Some(snapshot) = (missed.len() >= REPLAY_MIN).then(|| process.snapshot()).flatten() {
            lock(&self.tree).snapshots.keep(self.at, snapshot.bytes(), Arc::new(snapshot));
        }
        Ok(process)
    }
}

/// Ends the run if a program is not deterministic. The search repeats it, and shares nothing from then on.
fn check(answer: &[u8], recorded: &[u8]) {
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

    fn positions(snapshots: &Snapshots<()>) -> Vec<usize> {
        snapshots.0.iter().map(|kept| kept.at).collect()
    }

    #[test]
    fn one_snapshot_too_many_ends_the_least_recently_used() {
        let mut snapshots = Snapshots(VecDeque::new());
        (1..=64).for_each(|at| snapshots.keep(at, 1, ()));
        assert_eq!(snapshots.get(1), Some(()));
        snapshots.keep(65, 1, ());
        assert_eq!(positions(&snapshots), Vec::from_iter((3..=64).chain([1, 65])));
    }

    #[test]
    fn snapshots_have_one_gibibyte_together() {
        let mut snapshots = Snapshots(VecDeque::new());
        (1..=4).for_each(|at| snapshots.keep(at, 256 << 20, ()));
        assert_eq!(positions(&snapshots), [1, 2, 3, 4]);
        snapshots.keep(5, (256 << 20) + 1, ());
        assert_eq!(positions(&snapshots), [3, 4, 5]);
        snapshots.keep(6, (1 << 30) + 1, ());
        assert_eq!(positions(&snapshots), [3, 4, 5]);
    }

    #[test]
    fn full_tree_serves_its_boots_to_their_end_and_the_next_boot_records_anew() {
        let (newest, mut answer) = (Newest::default(), Vec::new());
        let (mut first, mut second) = (newest.root(), newest.root());
        assert!(first.record(b"boot", b"up"));
        lock(&first.tree).bytes = BYTES_MAX;
        assert!(!first.record(b"tick", b"tock"));

        let mut next = newest.root();
        assert!(!next.follow(b"boot", &mut answer));
        assert!(next.record(b"boot", b"up"));
        assert!(second.follow(b"boot", &mut answer) && second.follow(b"tick", &mut answer));
        assert_eq!(answer, b"tock");
    }
}
