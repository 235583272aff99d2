//! Counts the absent calls, the limits and the outside names that a program meets. A count is no event, so digests do not depend on it.

use os::message::Quota;
use sim::labels::{FIXED_LIMIT_SUFFIX, OUTSIDE_PREFIX};
use sim::{ABSENT_PREFIX, Io, LIMIT_PREFIX, PROCESS_PREFIX, interned};

use crate::vocabulary::Vocabulary;

pub(super) fn count_absent(call: &str, io: &mut Io<'_, Vocabulary>) {
    count(&format!("{ABSENT_PREFIX}{call}"), io);
}

pub(super) fn count_outside_name(name: &str, io: &mut Io<'_, Vocabulary>) {
    io.count(interned(&format!("{PROCESS_PREFIX}{}.{OUTSIDE_PREFIX}{name}", io.id())), 1);
}

pub(super) fn count_limit(quota: Quota, io: &mut Io<'_, Vocabulary>) {
    let (value, what, origin) = match quota {
        Quota::OpenFiles(value) => (value, "open files", " (limits.open_files)"),
        Quota::Watches(value) => (value, "inotify watches", " (limits.watches)"),
        Quota::Processes(value) => (value, "processes", FIXED_LIMIT_SUFFIX),
        Quota::Threads(value) => (value, "threads", FIXED_LIMIT_SUFFIX),
    };
    count(&format!("{LIMIT_PREFIX}{value} {what}{origin}"), io);
}

/// An outcome has only the sum over all processes, and a failure names each one.
fn count(label: &str, io: &mut Io<'_, Vocabulary>) {
    io.count(interned(label), 1);
    io.count(interned(&format!("{PROCESS_PREFIX}{}.{label}", io.id())), 1);
}
