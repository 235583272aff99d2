//! The threads of a campaign. If the machine refuses one, that is a limit of the harness, and no panic.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::{Builder, Scope, ScopedJoinHandle};
use std::time::Duration;
use std::{fs, io, process};

/// The exit code at a limit of the harness, such as a hanging call.
pub(super) const EXIT_CODE: i32 = 70;

/// The exit code after a signal.
pub(super) const INTERRUPTED_CODE: i32 = 130;

/// What the scheduler of Linux knows about one thread.
#[derive(Clone)]
pub(super) struct Statistics(Arc<PathBuf>);

impl Statistics {
    pub(super) fn of_this_thread() -> Option<Statistics> {
        thread_local! {
            static OWN: Option<Statistics> = fs::read_link("/proc/thread-self")
                .ok()
                .map(|thread| Statistics(Path::new("/proc").join(thread).join("schedstat").into()));
        }
        OWN.with(Clone::clone)
    }

    /// Returns the total time for which the thread could have run, but has waited for a processor.
    pub(super) fn delay(&self) -> Option<Duration> {
        fs::read_to_string(&*self.0).ok()?.split(' ').nth(1)?.parse().ok().map(Duration::from_nanos)
    }
}

/// Starts a thread that nobody waits for.
pub(crate) fn spawn(work: impl FnOnce() + Send + 'static) {
    drop(Builder::new().spawn(work).unwrap_or_else(|error| give_up(&error)));
}

/// Ends this process soon after its parent. A parent that is killed cannot end its children.
#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "this thread takes no part in a run")]
pub(crate) fn end_with_parent() {
    #[cfg(unix)]
    {
        use std::os::unix::process::parent_id;
        let parent = parent_id();
        spawn(move || {
            while parent_id() == parent {
                std::thread::sleep(Duration::from_millis(100));
            }
            process::exit(INTERRUPTED_CODE);
        });
    }
}

/// Starts a thread within a scope.
pub(crate) fn spawn_in<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    work: impl FnOnce() -> T + Send + 'scope,
) -> ScopedJoinHandle<'scope, T> {
    Builder::new().spawn_scoped(scope, work).unwrap_or_else(|error| give_up(&error))
}

fn give_up(error: &io::Error) -> ! {
    eprintln!("sim: this machine refuses a thread: {error}; raise `ulimit -u` or `ulimit -v`, or use fewer jobs");
    process::exit(EXIT_CODE)
}
