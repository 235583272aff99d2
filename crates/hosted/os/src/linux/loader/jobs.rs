//! The start of a job's program.

use super::elf::Refusal;
use super::entry;
use super::processes::{Program, search_path};
use crate::linux::kernel::error::{ENOENT, Error};
use crate::linux::kernel::jobs::CANNOT_RUN;
use crate::linux::kernel::machine::Sink;
use crate::linux::kernel::process::threads::ThreadId;
use crate::linux::kernel::vfs::Path;
use crate::linux::node::{self, startup, with};
use crate::linux::platform::coroutines::{self, Guest};
use crate::linux::platform::spaces;
use crate::message::{Output, Stream, Subject};

/// The exit code of a shell for a command that does not exist.
const NOT_FOUND: u8 = 127;

/// Prepares the first thread of a job.
pub fn begin(thread: ThreadId) {
    coroutines::add(thread, Guest::new(0, 0), run).expect("the host has memory for a stack");
}

extern "C" fn run() -> ! {
    load();
    entry::leave()
}

/// Returns only if the program has replaced this process.
fn load() {
    let words = with(|kernel| {
        let words = kernel.take_words_of_job();
        spaces::activate(kernel.process.space.clone(), kernel);
        words
    });
    match find(&words).and_then(|program| Ok(program.start()?)) {
        Ok(guest) => coroutines::own(|own| *own = guest),
        Err(Refusal { error: Error::Refused(limit), .. }) => node::give_up_at(limit),
        Err(Refusal { error, text }) => {
            let reason = format!("cannot run {:?}: {text}", words[0]);
            let line = format!("sim: {reason}\n");
            if !node::has_disk_error() {
                let (subject, way_out) = (Subject::Job(words[0].clone()), super::INSTALL.to_owned());
                with(|kernel| kernel.output(Output::CannotStart { subject, reason, way_out }));
            }
            with(|kernel| kernel.print(Sink { stream: Stream::Stderr, job: kernel.process.job }, line.into()));
            node::end(if error == ENOENT { NOT_FOUND } else { CANNOT_RUN }.into());
        }
    }
}

fn find(words: &[String]) -> Result<Program, Refusal> {
    let (name, variables) = (&words[0], startup::own_variables());
    let open = |path: String| {
        let arguments = words.iter().map(|word| word.clone().into_bytes()).collect();
        Program::find(&Path(libc::AT_FDCWD, path), None, arguments, variables.clone())
    };
    if name.contains('/') {
        return open(name.clone());
    }
    let in_folder = |folder: &str| Some(open(format!("{folder}/{name}")));
    // A file that cannot run must not hide a later program.
    if let Ok(program) = search_path(&variables, |folder| in_folder(folder)?.ok()) {
        return Ok(program);
    }
    search_path(&variables, |folder| in_folder(folder).filter(|it| !matches!(it, Err(Refusal { error: ENOENT, .. }))))?
}
