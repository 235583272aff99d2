//! A program that is linked into the test.

use std::backtrace::Backtrace;

use super::coroutines::Delivery;
use super::{Platform, turns, unsharing};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::process::threads::ThreadId;

pub struct Linked;

impl Platform for Linked {
    fn shares_runtime(&self) -> bool {
        true
    }

    fn owns(&self, _: usize, _: usize) -> bool {
        true
    }

    fn switch_to(&self, thread: ThreadId) {
        turns::pass_to(thread);
    }

    fn nap(&self, _: &mut Kernel) -> bool {
        // Naps would change the stored cases of linked programs.
        false
    }

    fn defer_handler(&self, delivery: Delivery) -> Option<Delivery> {
        Some(delivery)
    }

    fn has_due_handlers(&self) -> bool {
        false
    }

    fn backtrace(&self) -> String {
        Backtrace::force_capture().to_string()
    }

    fn can_unshare(&self, kernel: &Kernel) -> bool {
        // The model does not know the maps of such a file.
        !kernel.machine.files.has_had_memfd
    }

    fn unshare(&self, kernel: &Kernel, _: usize) -> Result<(), Error> {
        unsharing::of_linked(kernel)
    }
}
