//! The files of `/proc` that a process can write.

use super::owner;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::credentials::Capability;
use crate::linux::kernel::error::{EACCES, EINVAL, Error};
use crate::linux::kernel::process::threads::{ThreadId, thread_name};

/// Takes the text of one write, for a thread or the first thread of a process.
type Setter = fn(&mut Kernel, ThreadId, &[u8]) -> Result<(), Error>;

/// Returns what a write to this path does, unless the file is read-only.
pub fn setting(kernel: &Kernel, path: &str) -> Option<(Setter, ThreadId)> {
    let mut names = owner(kernel, path).map(|_| path.rsplit('/'))?;
    let setter: Setter = match names.next()? {
        "comm" => rename,
        "oom_score_adj" => adjust,
        _ => return None,
    };
    Some((setter, names.next()?.parse().ok()?))
}

/// `pthread_setname_np` names another thread like this.
fn rename(kernel: &mut Kernel, thread: ThreadId, text: &[u8]) -> Result<(), Error> {
    kernel.process.threads.alive.get_mut(&thread).ok_or(EINVAL)?.name = thread_name(text.iter().copied());
    Ok(())
}

fn adjust(kernel: &mut Kernel, thread: ThreadId, text: &[u8]) -> Result<(), Error> {
    kernel.relative(thread as i32)?.oom_adjustment = match String::from_utf8_lossy(text).trim().parse() {
        Ok(-1_000..0) if !kernel.process.credentials.can(Capability::SysResource) => return Err(EACCES),
        Ok(value @ -1_000..=1_000) => value,
        _ => return Err(EINVAL),
    };
    Ok(())
}
