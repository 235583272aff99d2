//! Runs an executable in the process of a node, in place of its program.
//!
//! The *guest* gets the lower addresses, with its own dynamic linker and libc. This program stays in the upper ones, as its kernel. A
//! filter traps each call from a lower address, so the real kernel never learns of the guest's threads and signals.
//!
//! | module | holds |
//! |---|---|
//! | here | the start of a guest |
//! | `entry` | the way from a trap to the kernel, and back |
//! | `threads` | the calls that start and end threads |
//! | `frames` | the frames of signal handlers |
//! | `image` | the segments and the first stack of a program |
//! | `vdso` | the clocks without a trap |
//! | `elf` | the headers of an executable |
//! | `space` | the addresses of the guest |

mod elf;
mod entry;
mod frames;
mod image;
mod space;
mod threads;
mod vdso;

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

use self::elf::Elf;
use crate::linux::coroutines::Guest;
use crate::linux::kernel::invented::PROCESS_ID;
use crate::linux::kernel::process::signals::{Action, SIGNAL_MAX};
use crate::linux::process::{give_up, has_disk_error, with};
use crate::linux::startup;
use crate::message::Exit;

/// The bit of `AT_HWCAP2` that lets a program set the register FS.
const FSGSBASE: u64 = 2;

/// Linux reads so many bytes of the first line of a script.
const SCRIPT_LINE_MAX: u64 = 256;

/// Replaces the program of this node by an executable or a script, with the arguments and variables of the node. A name without a slash is
/// searched in `PATH`.
///
/// It returns only if an injected error of the disk strikes first. Any other failure is a mistake of the test, and ends the run.
pub fn exec(program: &Path) -> Exit {
    // SAFETY: the call has no requirements.
    if unsafe { libc::getauxval(libc::AT_HWCAP2) } & FSGSBASE == 0 {
        give_up("needs the instruction `wrfsbase`, which this machine refuses".into(), "use Linux 5.9 or later");
    }
    if (exec as *const () as usize) < space::END {
        give_up(
            "needs the low addresses, which this test program uses".into(),
            "link it as a position-independent executable",
        );
    }
    if (libc::qsort as *const () as usize) < space::END {
        give_up(
            "needs the low addresses, where Linux has put libc".into(),
            "limit the stack, as with `ulimit -s 8192`",
        );
    }
    match load(program).and_then(entry::begin) {
        Ok(()) => entry::resume(),
        Err(error) if has_disk_error() => Exit::failed(format!("cannot load {program:?}: {error}")),
        Err(error) => give_up(format!("cannot run {program:?}: {error}"), "install it for x86-64, or correct the path"),
    }
}

fn load(program: &Path) -> io::Result<Guest> {
    let variables = startup::own_variables();
    let mut path = find(program, &variables)?;
    let mut arguments = startup::arguments();
    arguments[0] = bytes(&path);
    if let Some(mut command) = interpreter(&path)? {
        // `env` would start a second executable.
        if let [_, name] = &command[..]
            && command[0].ends_with("/env")
            && !name.starts_with('-')
        {
            command = vec![find(Path::new(name), &variables)?.to_string_lossy().into_owned()];
        }
        path = PathBuf::from(&command[0]);
        arguments.splice(..0, command.into_iter().map(String::into_bytes));
    }
    let executable = Elf::open(&path)?;
    let in_linker = |error: io::Error| io::Error::other(format!("its dynamic linker: {error}"));
    let linker = executable.linker()?.map(|linker| Elf::open(&linker).map_err(in_linker)).transpose()?;
    // `canonicalize` makes a call for each folder, so the run would depend on the depth of a checkout.
    let real_path = fs::read_link(format!("/proc/self/fd/{}", executable.file.as_raw_fd()))?;
    let guest = image::build(executable, linker, &arguments, &variables)?;
    startup::replace(real_path.to_string_lossy().into_owned(), arguments, variables);
    with(|kernel| {
        assert!(
            kernel.process.threads.alive.keys().eq(&[PROCESS_ID]),
            "a program starts no thread before its executable"
        );
        (1..=SIGNAL_MAX).for_each(|signal| kernel.process.signals.set_action(signal, Action::default()));
        let inherited = kernel.process.descriptors().filter(|(_, descriptor)| descriptor.closes_on_exec);
        inherited.map(|(number, _)| number).collect::<Vec<_>>().into_iter().for_each(|number| _ = kernel.close(number));
    });
    Ok(guest)
}

fn find(program: &Path, variables: &[Vec<u8>]) -> io::Result<PathBuf> {
    if bytes(program).contains(&b'/') {
        return Ok(program.to_owned());
    }
    let folders = variables.iter().find_map(|variable| variable.strip_prefix(b"PATH=")).unwrap_or_default();
    let folders = String::from_utf8_lossy(folders);
    let found = folders.split(':').map(|folder| Path::new(folder).join(program)).find(|path| path.is_file());
    found.ok_or_else(|| io::Error::other(format!("it is in none of the folders {folders}")))
}

/// Returns the interpreter of a script, and its argument if it has one.
fn interpreter(path: &Path) -> io::Result<Option<Vec<String>>> {
    let mut start = Vec::new();
    File::open(path)?.take(SCRIPT_LINE_MAX).read_to_end(&mut start)?;
    let start = String::from_utf8_lossy(&start);
    let line = start.strip_prefix("#!").and_then(|rest| rest.lines().next()).map(str::trim);
    Ok(line.map(|line| line.splitn(2, [' ', '\t']).map(|word| word.trim().to_owned()).collect()))
}

fn bytes(path: &Path) -> Vec<u8> {
    path.as_os_str().as_encoded_bytes().to_vec()
}
