//! The start and the end of a thread of a linked program.

use std::ffi::c_void;
use std::sync::OnceLock;

use super::scheduling::next_thread;
use super::state::{Role, set_role, with};
use crate::linux::platform::{robust, signal_stack, turns};

/// The function that a new thread runs.
pub type Function = extern "C" fn(*mut c_void) -> *mut c_void;

/// The start of a new thread.
pub struct Start {
    pub function: Function,
    pub argument: *mut c_void,
}

/// Runs a new thread.
pub extern "C" fn begin_thread(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has passed ownership of a `Start`.
    let start = unsafe { Box::from_raw(start.cast::<Start>()) };
    turns::begin();
    signal_stack::open();
    set_role(Role::Member);
    end_with_destructors();
    let Start { function, argument } = *start;
    function(argument)
}

/// The key whose destructor ends a thread.
static KEY: OnceLock<libc::pthread_key_t> = OnceLock::new();

/// The rounds in which libc calls the destructors of keys. In the last one, those of the program have run.
const ROUNDS: usize = 4;

/// Ends this thread's turn after its destructors, which belong to the program.
fn end_with_destructors() {
    let key = *KEY.get_or_init(|| {
        let mut key = 0;
        // SAFETY: the key lives during the call.
        unsafe { libc::pthread_key_create(&mut key, Some(end_of_round)) };
        key
    });
    // SAFETY: the key exists.
    unsafe { libc::pthread_setspecific(key, std::ptr::without_provenance(1)) };
}

unsafe extern "C" fn end_of_round(round: *mut c_void) {
    let round = round as usize;
    if round < ROUNDS {
        let key = *KEY.get().expect("the destructor belongs to the key");
        // SAFETY: the key exists.
        unsafe { libc::pthread_setspecific(key, std::ptr::without_provenance(round + 1)) };
        return;
    }
    set_role(Role::Former);
    signal_stack::close();
    with(|kernel| {
        robust::abandon(kernel, kernel.process.threads.running(), turns::robust_list());
        kernel.end_thread();
    });
    turns::leave_to(next_thread());
}
