//! The real threads behind those of the kernel. Each waits on a word of its own until it may run.

use std::sync::atomic::{AtomicBool, AtomicI32, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::linux::kernel::process::threads::ThreadId;
use crate::linux::real::{self, Scope};

/// A word that is 1 if its thread may run.
pub type Turn = Arc<AtomicU32>;

/// The living threads, each with its id in libc. Only the running thread takes this lock.
static THREADS: Mutex<Vec<(ThreadId, libc::pthread_t, Turn)>> = Mutex::new(Vec::new());

/// The real id of a thread that is about to exit; 0 for none.
static LEAVING: AtomicI32 = AtomicI32::new(0);

static HAS_SEVERAL: AtomicBool = AtomicBool::new(false);

/// Whether the program has ever started a thread.
pub fn has_several() -> bool {
    HAS_SEVERAL.load(Ordering::Relaxed)
}

fn threads() -> MutexGuard<'static, Vec<(ThreadId, libc::pthread_t, Turn)>> {
    THREADS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Only the kernel may call this: elsewhere the allocator could make a call, and let another thread run while the lock is held.
pub fn add(thread: ThreadId) -> Turn {
    let turn = Turn::default();
    HAS_SEVERAL.store(!threads().is_empty(), Ordering::Relaxed);
    threads().push((thread, 0, Arc::clone(&turn)));
    turn
}

/// The position of the thread's id in the structure of glibc for a thread.
const ID_IN_LIBC: usize = 0x2d0;

/// Notes the id that libc has given to a thread, and tells libc the simulated one. It would store the real one in each mutex, and LMDB
/// keeps its mutexes in a file.
///
/// # Safety
/// The thread must be alive, and wait for its first turn or be the caller.
pub unsafe fn name(thread: ThreadId, name: libc::pthread_t) {
    threads().iter_mut().filter(|(known, ..)| *known == thread).for_each(|(_, known, _)| *known = name);
    // SAFETY: the structure is larger, and lives as long as its thread.
    let id = unsafe { AtomicI32::from_ptr((name as usize + ID_IN_LIBC) as *mut i32) };
    if is_real(id.load(Ordering::Relaxed)) {
        id.store(thread as i32, Ordering::Relaxed);
    }
}

/// Marks the robust mutexes of the calling thread as abandoned, and returns their words. The real kernel knows it by another id.
pub fn abandon_mutexes(thread: ThreadId) -> Vec<usize> {
    let (mut head, mut len, mut words) = (0usize, 0usize, Vec::new());
    // SAFETY: libc has registered the list, whose head has the first entry and the distance from an entry to its word.
    unsafe {
        real::call(libc::SYS_get_robust_list, [0, &raw mut head as usize, &raw mut len as usize, 0, 0, 0]);
        let next = |entry: usize| Some(*(entry as *const usize) & !1).filter(|next| *next != head);
        for entry in std::iter::successors((head != 0).then(|| next(head)).flatten(), |entry| next(*entry)) {
            let word = entry.wrapping_add(*(head as *const usize).add(1)) as *mut u32;
            if *word & libc::FUTEX_TID_MASK == thread {
                *word = *word & libc::FUTEX_WAITERS | libc::FUTEX_OWNER_DIED;
                words.push(word as usize);
            }
        }
    }
    words
}

/// Returns the thread with this id of libc, unless it has ended.
pub fn find(name: libc::pthread_t) -> Option<ThreadId> {
    threads().iter().find(|(_, known, _)| *known == name).map(|(thread, ..)| *thread)
}

/// Whether a thread of this process has this id in the real kernel.
pub fn is_real(id: i32) -> bool {
    // SAFETY: signal 0 only asks whether the thread exists.
    unsafe {
        real::call(libc::SYS_tgkill, [real::call(libc::SYS_getpid, [0; 6]) as usize, id as usize, 0, 0, 0, 0]) == 0
    }
}

pub fn of(thread: ThreadId) -> Turn {
    threads()
        .iter()
        .find(|(known, ..)| *known == thread)
        .map(|(.., turn)| Arc::clone(turn))
        .expect("each thread has a turn")
}

/// Forgets the calling thread.
pub fn leave(thread: ThreadId) {
    let _own = threads().extract_if(.., |(known, ..)| *known == thread).next();
    // SAFETY: the call has no arguments.
    LEAVING.store(unsafe { real::call(libc::SYS_gettid, [0; 6]) } as i32, Ordering::Relaxed);
}

pub fn pass_to(thread: ThreadId) {
    // The other thread may end at once, so this one must not be the last owner of its turn.
    let turn = Arc::as_ptr(&of(thread));
    // SAFETY: the list keeps the turn until its thread has run, and the real kernel only compares the address.
    unsafe {
        (*turn).store(1, Ordering::Release);
        real::wake(turn, Scope::Process);
    }
}

/// Passes the turn, and never takes it back. A caller that has left does not exit then, so nobody may wait for that.
pub fn pass_for_ever(thread: ThreadId) -> ! {
    LEAVING.store(0, Ordering::Relaxed);
    pass_to(thread);
    loop {
        // SAFETY: the call has no arguments.
        unsafe { real::call(libc::SYS_pause, [0; 6]) };
    }
}

pub fn wait_for(turn: &AtomicU32) {
    while turn.swap(0, Ordering::Acquire) == 0 {
        real::wait_on(turn, 0, None, Scope::Process);
    }
    // A thread that exits returns its memory. This must not happen at the same time as anything else.
    let leaving = LEAVING.swap(0, Ordering::Relaxed);
    while leaving != 0 && is_real(leaving) {
        // SAFETY: the call has no arguments.
        unsafe { real::call(libc::SYS_sched_yield, [0; 6]) };
    }
}
