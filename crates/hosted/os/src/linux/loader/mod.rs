//! Runs an executable in the process of a node, in place of its program.
//!
//! The *guest* gets the lower addresses, with its own dynamic linker and libc. This program stays in the upper ones, as its kernel. A
//! filter traps each call from a lower address, so the real kernel never learns of the guest's threads and signals.
//!
//! | module | holds |
//! |---|---|
//! | here | the start of a guest |
//! | `machine` | what the real machine must offer |
//! | `jobs` | the start of a job's program |
//! | `entry` | the way from a trap to the kernel, and back |
//! | `rewriting` | the way to the kernel without a trap |
//! | `residence` | the choice of the process that needs no stub |
//! | `handlers` | what the table of calls asks of the loader |
//! | `processes` | the calls that start processes and programs |
//! | `threads` | the calls that start and end threads |
//! | `sharing` | the calls for shared segments |
//! | `breakpoints` | the sites in the code of a guest, and what a hit does |
//! | `delays` | the places at which a thread of a project's tests can be delayed |
//! | `emulation`, `counters` | the instructions of the virtual processor; the rounds of spin loops |
//! | `stepping` | the look of the watchdog at a busy thread |
//! | `frames` | the frames of signal handlers |
//! | `image`, `stack` | the segments and the first stack of a program |
//! | `vdso` | the clocks without a trap |
//! | `elf` | the headers of an executable |
//! | `space` | the addresses of the guest |

mod breakpoints;
mod counters;
mod delays;
pub mod elf;
mod emulation;
mod entry;
mod frames;
mod handlers;
mod image;
mod jobs;
mod machine;
mod processes;
mod residence;
mod rewriting;
mod sharing;
mod space;
pub mod stack;
mod stepping;
mod threads;
mod vdso;

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use self::elf::Refusal;
pub use self::emulation::host_level;
use self::processes::{Program, search_path};
use crate::linux::kernel::error::Error;
use crate::linux::kernel::files::encoding::path_text;
use crate::linux::kernel::process::signals::{Action, SIGNAL_MAX};
use crate::linux::kernel::vfs;
use crate::linux::node::{cannot_start, give_up, give_up_at, has_disk_error, startup, with};
use crate::message::{Exit, Subject};

/// The way out for a program that cannot start.
const INSTALL: &str = "install it for x86-64, or correct the path";

/// Replaces the program of this node by an executable or a script, with the arguments and variables of the node. A name without a slash is
/// searched in `PATH`.
///
/// It returns only if an injected error of the disk strikes first. Any other failure is a mistake of the test, and ends the run.
pub fn exec(program: &Path) -> Exit {
    machine::demand();
    if (exec as *const () as usize) < space::END {
        give_up(
            "needs the low addresses, which this test program uses".into(),
            "link it as a position-independent executable",
        );
    }
    match load(program) {
        Ok(()) => entry::resume(),
        Err(Refusal { text, .. }) if has_disk_error() => Exit::failed(format!("cannot load {program:?}: {text}")),
        Err(Refusal { error: Error::Refused(limit), .. }) => give_up_at(limit),
        Err(Refusal { text, .. }) => cannot_start(Subject::Program, format!("cannot run {program:?}: {text}"), INSTALL),
    }
}

fn load(program: &Path) -> Result<(), Refusal> {
    let (mut arguments, variables) = (startup::arguments(), startup::own_variables());
    arguments[0] = find(program, &variables)?.into_os_string().into_encoded_bytes();
    let program = Program::find(&vfs::Path(libc::AT_FDCWD, path_text(&arguments[0])), None, arguments, variables)?;
    with(|kernel| {
        assert_eq!(kernel.process.threads.alive.len(), 1, "a program starts no thread before its executable");
        (1..=SIGNAL_MAX).for_each(|signal| kernel.process.signals.set_action(signal, Action::default()));
        kernel.allow_jobs(jobs::begin);
    });
    vdso::map()?;
    Ok(entry::begin(program.start()?)?)
}

fn find(program: &Path, variables: &[Vec<u8>]) -> Result<PathBuf, Refusal> {
    if program.as_os_str().as_encoded_bytes().contains(&b'/') {
        return Ok(program.to_owned());
    }
    let with_mode = |bits: u32| {
        let fits = |path: &PathBuf| path.metadata().is_ok_and(|status| status.is_file() && status.mode() & bits != 0);
        search_path(variables, |folder| Some(Path::new(folder).join(program)).filter(fits))
    };
    // The second search keeps a program that has lost its mode in an archive.
    with_mode(0o111).or_else(|_| with_mode(u32::MAX))
}
