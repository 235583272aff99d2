//! The threads and the memory of a program, on the real machine.
//!
//! | module | holds |
//! |---|---|
//! | here | the differences between the two kinds of program |
//! | `linked`, `loaded` | a program that is linked into the test; an executable |
//! | `turns` | the threads of a linked program, on one real thread |
//! | `coroutines` | the threads of an executable, likewise |
//! | `robust` | the mutexes that a thread holds at its end |
//! | `moves` | the move of a process from its stub to the node's process |
//! | `unsharing` | what a snapshot needs beyond a fork |
//! | `spaces` | the real memory behind the address spaces of its processes |
//! | `mappings` | the memory that shows files, and the stores to it |
//! | `stubs` | the real processes that hold the memory of child processes |
//! | `mailbox` | the orders to such a process |
//! | `mirrors` | the memory that maps can share |
//! | `patches` | changes of single bytes in the code of an executable |
//! | `probes` | the runtime of an instrumented build |
//! | `signal_stack` | the stack on which a thread handles a fault |

pub mod coroutines;
mod linked;
mod loaded;
pub mod mailbox;
pub mod mappings;
pub mod mirrors;
pub mod moves;
pub mod patches;
pub mod probes;
pub mod robust;
pub mod signal_stack;
pub mod spaces;
pub mod stubs;
pub mod turns;
mod unsharing;

use self::coroutines::Delivery;
use self::linked::Linked;
use self::loaded::Loaded;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::process::threads::ThreadId;

/// The way in which the program of a node runs.
pub trait Platform {
    /// Whether the program uses the libc and the stacks of this crate. Then the replaced functions serve it, and its threads can
    /// capture their backtraces.
    fn shares_runtime(&self) -> bool;

    /// Whether the program may pass these addresses to a call.
    fn owns(&self, start: usize, len: usize) -> bool;

    /// Lets another thread run. Returns at the next turn of this one.
    fn switch_to(&self, thread: ThreadId);

    /// Lets a short wait of all threads pass without the engine. Returns whether it has.
    fn nap(&self, kernel: &mut Kernel) -> bool;

    /// Takes a handler that begins when the call returns. Gives it back if the caller must run it now.
    fn defer_handler(&self, delivery: Delivery) -> Option<Delivery>;

    /// Whether a deferred handler must begin before the call can go on.
    fn has_due_handlers(&self) -> bool;

    /// Describes where the running thread is.
    fn backtrace(&self) -> String;

    /// Whether [`unshare`](Self::unshare) would give an exact copy.
    fn can_unshare(&self, kernel: &Kernel) -> bool;

    /// Gives a fork of the real process its own copy of all shared memory, and its own stubs on this processor.
    fn unshare(&self, kernel: &Kernel, cpu: usize) -> Result<(), Error>;
}

/// Each node starts as a linked program, and the loader can replace that.
#[inline]
pub fn platform() -> &'static dyn Platform {
    if coroutines::is_active() { &Loaded } else { &Linked }
}
