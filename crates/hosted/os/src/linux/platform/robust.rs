//! The release of robust mutexes in the memory of the running process.

use super::{mappings, spaces, stubs};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::futexes::ALL_BITS;
use crate::linux::kernel::process::threads::ThreadId;
use crate::linux::kernel::robust::abandoned;

/// Frees those of all threads of the running process, whose space is active.
pub fn abandon_all(kernel: &mut Kernel) {
    let lists: Vec<_> = kernel.process.threads.alive.iter().map(|(id, thread)| (*id, thread.robust_list)).collect();
    lists.into_iter().for_each(|(thread, head)| abandon(kernel, thread, head));
}

/// Frees those in the list of one thread.
pub fn abandon(kernel: &mut Kernel, thread: ThreadId, head: usize) {
    for word in kernel.robust_words(&kernel.process.space, head) {
        if let Some(new) = abandoned(&spaces::peek(&kernel.process.space, word..word + 4), thread) {
            mappings::allow_store(word);
            // SAFETY: the program has registered the word for this write.
            unsafe { stubs::write(word, new.as_ptr() as usize, new.len()) };
        }
        // Also for a free word: the thread may have ended between its unlock and the wake-up.
        kernel.wake_futex(word, true, ALL_BITS, 1);
    }
}
