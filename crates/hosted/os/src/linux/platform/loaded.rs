//! An executable, which the loader has mapped below this program.

use super::coroutines::{self, Delivery};
use super::{Platform, mappings, mirrors, unsharing};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::process::threads::ThreadId;

pub struct Loaded;

impl Platform for Loaded {
    fn shares_runtime(&self) -> bool {
        false
    }

    fn owns(&self, start: usize, len: usize) -> bool {
        mappings::is_of_guest(start, len)
    }

    fn switch_to(&self, thread: ThreadId) {
        coroutines::switch_to(thread);
    }

    fn nap(&self, kernel: &mut Kernel) -> bool {
        kernel.nap()
    }

    fn defer_handler(&self, delivery: Delivery) -> Option<Delivery> {
        coroutines::own(|guest| guest.due.push(delivery));
        None
    }

    fn has_due_handlers(&self) -> bool {
        coroutines::own(|guest| !guest.due.is_empty())
    }

    fn backtrace(&self) -> String {
        format!("   0: the instruction at {:#x}\n", coroutines::own(|guest| guest.registers[libc::REG_RIP]))
    }

    fn can_unshare(&self, _: &Kernel) -> bool {
        mirrors::can_copy()
    }

    fn unshare(&self, kernel: &Kernel, cpu: usize) -> Result<(), Error> {
        unsharing::of_loaded(kernel, cpu)
    }
}
