//! The robust mutexes that a thread holds at its end. libc keeps them in a list, and the kernel tells their next owners.

use super::Kernel;
use super::machine::Abandoned;
use super::mm::Space;
use super::process::Process;
use super::process::threads::ThreadId;

/// `ROBUST_LIST_LIMIT`. A damaged list can be a circle.
const ENTRIES_MAX: usize = 2_048;

/// Returns the new content of a mutex's word after the end of a thread, if that has held it.
pub fn abandoned(word: &[u8], thread: ThreadId) -> Option<[u8; 4]> {
    let value = u32::from_ne_bytes(*word.first_chunk()?);
    (value & libc::FUTEX_TID_MASK == thread)
        .then(|| (value & libc::FUTEX_WAITERS | libc::FUTEX_OWNER_DIED).to_ne_bytes())
}

impl Kernel {
    /// Returns the addresses of the words in a list. Its head has the first entry, the distance from an entry to its word, and an entry
    /// that is about to come or go.
    pub fn robust_words(&self, space: &Space, head: usize) -> Vec<usize> {
        let read =
            |at: usize| Some(usize::from_ne_bytes(*(self.hooks.peek)(space, at..at.checked_add(8)?).first_chunk()?));
        let Some([Some(first), Some(distance), Some(pending)]) =
            (head != 0).then(|| [0, 8, 16].map(|at| read(head.wrapping_add(at))))
        else {
            return Vec::new();
        };
        // The lowest bit marks a mutex with priority inheritance.
        let entries = std::iter::successors(Some(first & !1), |entry| Some(read(*entry)? & !1));
        let entries =
            entries.take_while(|entry| *entry != head).take(ENTRIES_MAX).chain((pending != 0).then_some(pending & !1));
        entries
            .map(|entry| entry.wrapping_add(distance))
            .filter(|word| word.is_multiple_of(4) && *word < isize::MAX as usize)
            .collect()
    }

    /// Notes the mutexes in files that the node holds at its end. The disk takes no write then, so the next start marks them.
    pub(super) fn note_abandoned(&mut self) {
        let mut found = Vec::new();
        for Process { space, threads, .. } in
            self.processes().filter(|it| it.space.maps().all().any(|map| map.is_shared))
        {
            for (id, thread) in &threads.alive {
                let maps =
                    self.robust_words(space, thread.robust_list).into_iter().filter_map(|word| space.maps().page(word));
                let inode = |file| self.machine.files.inode(file).attributes.inode;
                found.extend(maps.filter(|map| map.is_shared).map(|map| Abandoned {
                    inode: inode(map.file),
                    at: map.at,
                    thread: *id,
                }));
            }
        }
        self.machine.abandoned.extend(found);
    }

    pub(super) fn mark_abandoned(&mut self) {
        for Abandoned { inode, at, thread } in std::mem::take(&mut self.machine.abandoned) {
            self.machine.files.change_word(inode, at, |word| abandoned(word, thread), &mut self.machine.base);
        }
    }
}
