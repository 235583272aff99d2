//! The limits of the kernel, as a report names them.

use os::message::Quota;
use sim::Obstacle;

pub(super) fn of_limit(quota: Quota) -> Obstacle {
    let (value, what, key) = match quota {
        Quota::OpenFiles(value) => (value, "open files", Some("limits.open_files")),
        Quota::Watches(value) => (value, "inotify watches", Some("limits.watches")),
        Quota::Processes(value) => (value, "processes", None),
        Quota::Threads(value) => (value, "threads", None),
    };
    Obstacle::Limit { amount: format!("{value} {what}"), key }
}
