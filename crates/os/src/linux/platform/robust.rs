//! The robust mutexes that a thread holds at its end. libc keeps them in a list, and the kernel tells their next owners.

use super::{mappings, stubs};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::process::threads::ThreadId;

/// `ROBUST_LIST_LIMIT`. A damaged list can be a circle.
const ENTRIES_MAX: usize = 2_048;

/// Frees those of all threads of the running process, whose space is active.
pub fn abandon_all(kernel: &mut Kernel) {
    let lists: Vec<_> = kernel.process.threads.alive.iter().map(|(id, thread)| (*id, thread.robust_list)).collect();
    lists.into_iter().for_each(|(thread, head)| abandon(kernel, thread, head));
}

/// The head of a list has its first entry, the distance from an entry to its word, and an entry that is about to come or go.
pub fn abandon(kernel: &mut Kernel, thread: ThreadId, head: usize) {
    let Some(words) = (head != 0).then(|| read::<24>(head)).flatten() else { return };
    let [first, distance, pending] = std::array::from_fn(|index| usize::from_ne_bytes(words.as_chunks().0[index]));
    // The lowest bit marks a mutex with priority inheritance.
    let entries =
        std::iter::successors(Some(first & !1), |entry| read(*entry).map(|next| usize::from_ne_bytes(next) & !1));
    let entries =
        entries.take_while(|entry| *entry != head).take(ENTRIES_MAX).chain((pending != 0).then_some(pending & !1));
    for word in entries.map(|entry| entry.wrapping_add(distance)) {
        if let Some(value) = read(word).map(u32::from_ne_bytes).filter(|it| it & libc::FUTEX_TID_MASK == thread) {
            let value = value & libc::FUTEX_WAITERS | libc::FUTEX_OWNER_DIED;
            mappings::allow_store(word);
            // SAFETY: the program has registered the word for this write.
            unsafe { stubs::write(word, &raw const value as usize, size_of_val(&value)) };
        }
        // Also for a free word: the thread may have ended between its unlock and the wake-up.
        kernel.wake_futex(word, u32::MAX, 1, true);
    }
}

fn read<const LEN: usize>(address: usize) -> Option<[u8; LEN]> {
    let mut bytes = [0; LEN];
    // SAFETY: the array has this length.
    unsafe { stubs::read(bytes.as_mut_ptr() as usize, address, LEN) }.then_some(bytes)
}
