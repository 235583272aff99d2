//! Child processes that end when this process is interrupted. A terminal signals all of them, but `kill` and `docker stop` do not.

use std::io;
use std::process::{Child, Command, Output};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{fs, thread};

use campaign::cli::{deferring_signals, is_interrupted};

/// Runs a tool, such as cargo, and returns the streams that are piped. A signal ends it together with its own children.
pub fn run(command: &mut Command) -> io::Result<Output> {
    let check = || if is_interrupted() { Err(io::ErrorKind::Interrupted) } else { Ok(()) };
    check()?;
    let output = deferring_signals(|| {
        let child = command.spawn()?;
        let id = child.id();
        on_signal(|| family(id).into_iter().for_each(terminate), || child.wait_with_output())
    });
    check()?;
    output
}

/// Passes a signal during the work on to a simulation, which prints its results and ends its own children.
pub fn passing_on_signals<T>(child: &Child, work: impl FnOnce() -> T) -> T {
    let id = child.id();
    on_signal(|| terminate(id), work)
}

fn on_signal<T>(react: impl FnOnce() + Send, work: impl FnOnce() -> T) -> T {
    thread::scope(|scope| {
        let (_working, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(Duration::from_millis(100)) == Err(RecvTimeoutError::Timeout) {
                if is_interrupted() {
                    return react();
                }
            }
        });
        work()
    })
}

/// Returns a process, followed by its descendants. Only Linux lists them.
fn family(id: u32) -> Vec<u32> {
    let threads = fs::read_dir(format!("/proc/{id}/task")).into_iter().flatten().flatten();
    let children: String =
        threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok()).collect();
    [id].into_iter()
        .chain(children.split_whitespace().filter_map(|child| child.parse().ok()).flat_map(family))
        .collect()
}

#[cfg(unix)]
fn terminate(id: u32) {
    // It may have ended already.
    let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(id.cast_signed()), nix::sys::signal::SIGTERM);
}

#[cfg(not(unix))]
fn terminate(_: u32) {}
