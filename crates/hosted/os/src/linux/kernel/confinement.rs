//! The privileges and limits that a container runtime sets.

use std::ffi::c_int;

use super::Kernel;
use crate::message::Confinement;

impl Kernel {
    /// Applies them to the first process, once it has its user. All others inherit them.
    pub(super) fn confine(&mut self) {
        let Confinement { added, dropped, has_no_new_privileges, ref limits, .. } = self.confinement;
        let process = &mut self.process;
        let sets = &mut process.credentials.capabilities;
        sets.bounding = sets.bounding & !dropped | added;
        // `execve` takes them from any other user.
        if process.credentials.user.real == 0 {
            (sets.permitted, sets.effective) = (sets.bounding, sets.bounding);
        }
        process.threads.own().has_no_new_privileges = has_no_new_privileges;
        limits.iter().for_each(|(resource, limit)| process.limits[*resource as usize] = *limit);
    }

    /// Cuts the backlog of `listen` to `somaxconn`. A negative one is the highest.
    pub fn limit_backlog(&self, backlog: c_int) -> c_int {
        self.confinement.backlog_max.map_or(backlog, |most| (backlog as u32).min(most) as c_int)
    }
}
