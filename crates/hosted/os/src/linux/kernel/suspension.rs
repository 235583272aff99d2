//! A kernel whose processes are paused, as by `SIGSTOP`.
//!
//! Sockets and timers change, but their waiters learn of it only at the end. So `SIGCONT` still finds a thread in `epoll_wait`, and the
//! call fails with `EINTR` although a socket is ready, as on Linux.

use super::Kernel;

impl Kernel {
    /// Does the work of a step that needs no thread.
    pub(super) fn step_suspended(&mut self) {
        self.is_suspended = true;
        self.machine.expire();
        while let Some(packet) = self.machine.base.looped.pop_front() {
            self.machine.take_packet(packet);
        }
    }

    /// Ends a suspension, if there is one. Its changes get a random order, because epoll promises none.
    pub(super) fn resume(&mut self) {
        if std::mem::take(&mut self.is_suspended) {
            let woken = &mut self.machine.base.woken;
            (1..woken.len()).for_each(|index| woken.swap(index, self.order.below(index + 1)));
        }
    }
}
