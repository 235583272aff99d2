//! The calls that start a process, and that replace its program.

use std::ffi::c_int;
use std::rc::Rc;

use libc::{
    CLONE_CHILD_CLEARTID, CLONE_CHILD_SETTID, CLONE_PARENT_SETTID, CLONE_PIDFD, CLONE_SETTLS, CLONE_VFORK, CLONE_VM,
};

use super::breakpoints;
use super::elf::Refusal;
use super::image::Image;
use super::space::{self, pointer};
use super::threads::successor;
use crate::inputs::Access;
use crate::linux::calls::{Pointer, ProgramFile};
use crate::linux::kernel::error::{E2BIG, EINVAL, ELOOP, ENOENT, ENOEXEC, EPERM, Error};
use crate::linux::kernel::files::encoding::{path_bytes, path_text};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Wait};
use crate::linux::kernel::process::{Command, ProcessId};
use crate::linux::kernel::vfs::Path;
use crate::linux::node::{give_up, give_up_at, lack, wait, with};
use crate::linux::platform::coroutines::{self, Entry, Guest};
use crate::linux::platform::mappings::{CLOCKS, active};
use crate::linux::platform::{robust, spaces};

/// The flags of `clone` for a process, with the signal at its end.
const FLAGS: c_int = CLONE_VM
    | CLONE_VFORK
    | CLONE_SETTLS
    | CLONE_PARENT_SETTID
    | CLONE_CHILD_SETTID
    | CLONE_CHILD_CLEARTID
    | CLONE_PIDFD
    | libc::CLONE_UNTRACED
    | libc::CSIGNAL;

/// The flags `CLONE_NEW…`.
const NAMESPACES: c_int = 0x7e02_0000;
/// `MAX_ARG_STRLEN`.
const ARGUMENT_LEN_MAX: usize = 128 << 10;

/// Arguments and variables get a quarter of the stack, but no more than this.
const ARGUMENTS_LEN_MAX: usize = 6 << 20;
/// Linux reads so many bytes of the first line of a script, and follows so many interpreters.
const SCRIPT_LINE_MAX: usize = 256;
const INTERPRETERS_MAX: usize = 5;

/// Carries out `clone` for a process. Its thread begins with `entry`.
pub fn start(arguments @ [flags, _, parent_id, child_id, ..]: [usize; 6], entry: Entry) -> Result<usize, Error> {
    let has = |flag: c_int| flags as c_int & flag != 0;
    if flags as c_int & !FLAGS != 0 {
        let others = flags as c_int & !FLAGS;
        return Err(lack(&format!("clone_{others:#x}"), if others & NAMESPACES == 0 { EINVAL } else { EPERM }));
    }
    if has(CLONE_PIDFD) && has(CLONE_PARENT_SETTID) {
        return Err(EINVAL);
    }
    let guest = successor(arguments)?;
    let descriptor = has(CLONE_PIDFD).then(|| with(|kernel| kernel.free_descriptor(0))).transpose()?;
    descriptor.map_or(Ok(()), |descriptor| pointer(parent_id).write(descriptor))?;
    let child = with(|kernel| kernel.next_process())?;
    coroutines::add(child, guest, entry)?;
    if active().regions().from(0).any(|(own, region)| region.is_contested() && own.start != CLOCKS) {
        breakpoints::allow_preemption();
    }
    let space = if has(CLONE_VM) { active() } else { with(spaces::copy).unwrap_or_else(|error| lack_process(error)) };
    with(|kernel| {
        kernel.fork(Rc::clone(&space), flags as c_int & libc::CSIGNAL);
        if has(CLONE_PIDFD) {
            kernel.open(Kind::Process(child, 0), libc::O_RDWR | libc::O_CLOEXEC).expect("a descriptor was free");
        }
        // Linux ignores a bad address here.
        for (flag, address, space) in
            [(CLONE_CHILD_SETTID, child_id, space), (CLONE_PARENT_SETTID, parent_id, active())]
        {
            spaces::activate(space, kernel);
            _ = has(flag).then(|| pointer(address).write::<ProcessId>(child));
        }
    });
    if has(CLONE_VFORK) {
        wait(Wait { on: Awaited::Memory(child), until: None, breaks: Breaks::Never });
    }
    Ok(child as usize)
}

/// An error for the guest would make the run depend on the real machine.
fn lack_process(error: Error) -> ! {
    if let Error::Refused(limit) = error {
        give_up_at(limit);
    }
    give_up(
        format!("needs a process, which this machine refuses with error {}", error.number()),
        "raise `ulimit -u` or the limits of the container, or use fewer jobs",
    )
}

/// Reads the arguments of `execveat`, and finds the program.
pub fn read_program([start, path, arguments, variables, flags, _]: [usize; 6]) -> Result<Program, Error> {
    if flags as c_int & !(libc::AT_EMPTY_PATH | libc::AT_SYMLINK_NOFOLLOW) != 0 {
        return Err(EINVAL);
    }
    let path = pointer(path).path_at(start as c_int)?;
    let mut room = (space::stack().len() / 4).clamp(ARGUMENT_LEN_MAX, ARGUMENTS_LEN_MAX);
    let (arguments, variables) = (texts(pointer(arguments), &mut room)?, texts(pointer(variables), &mut room)?);
    let is_named =
        path.1.rsplit_once('/').is_some_and(|(_, name)| arguments.first().is_some_and(|it| *it == name.as_bytes()));
    let program = Program::find(&path, Some(flags as c_int), arguments, variables).map_err(|refusal| refusal.error)?;
    if is_named {
        with(|kernel| kernel.machine.files.real.note_use(Access::Started(path.1)));
    }
    Ok(program)
}

fn texts(list: Pointer, room: &mut usize) -> Result<Vec<Vec<u8>>, Error> {
    let mut texts = Vec::new();
    while !list.is_null() {
        let text = list.at(texts.len() * size_of::<usize>()).follow()?;
        if text.is_null() {
            break;
        }
        let text = text.text_below(ARGUMENT_LEN_MAX)?.ok_or(E2BIG)?;
        *room = room.checked_sub(size_of::<usize>() + text.len() + 1).ok_or(E2BIG)?;
        texts.push(text);
    }
    Ok(texts)
}

/// A program that is about to start. So far the process is as it was.
pub struct Program {
    image: Image,
    command: Command,
}

impl Program {
    /// Follows the interpreters of scripts. `flags` are those of `execveat`.
    ///
    /// The command of a scenario has none, and may be as people save it: without the right to run, and with CRLF.
    pub fn find(
        path: &Path,
        flags: Option<c_int>,
        mut arguments: Vec<Vec<u8>>,
        variables: Vec<Vec<u8>>,
    ) -> Result<Program, Refusal> {
        arguments.resize(arguments.len().max(1), Vec::new());
        let (is_strict, start) =
            (flags.is_some(), Some(path.0).filter(|start| *start != libc::AT_FDCWD && !path.1.starts_with('/')));
        let name =
            start.map_or(path.1.clone(), |start| format!("/dev/fd/{start}/{}", path.1).trim_end_matches('/').into());
        let (mut file, mut script) =
            (ProgramFile::open(path, flags.unwrap_or(0), is_strict)?, path_bytes(&name).to_vec());
        for _ in 0..=INTERPRETERS_MAX {
            let mut head = file.read(0, SCRIPT_LINE_MAX)?;
            if !head.starts_with(b"#!") {
                let command = Command { executable: file.path.clone(), file: Some(file.file), arguments, variables };
                return Ok(Program { image: Image::read(name, file, is_strict)?, command });
            }
            head.retain(|byte| is_strict || *byte != b'\r');
            let words = interpreter(&head).ok_or(ENOEXEC)?;
            // The interpreter could not open the script.
            if start
                .is_some_and(|start| with(|kernel| kernel.process.descriptor(start).is_ok_and(|it| it.closes_on_exec)))
            {
                return Err(ENOENT.into());
            }
            file = ProgramFile::open(&Path(libc::AT_FDCWD, path_text(&words[0])), 0, is_strict)?;
            let script = std::mem::replace(&mut script, words[0].clone());
            arguments.splice(..1, words.into_iter().chain([script]));
        }
        Err(ELOOP.into())
    }

    /// Replaces the program of the running process, and returns its first thread. After an error the process cannot go on.
    pub fn start(self) -> Result<Guest, Error> {
        let Program { image, command } = self;
        let renewed = with(|kernel| {
            robust::abandon_all(kernel);
            kernel.exec(command.clone(), &path_bytes(image.name.rsplit('/').next().unwrap_or_default()));
            spaces::renew(kernel)
        });
        renewed.unwrap_or_else(|error| lack_process(error));
        space::unmap_all()?;
        image.build(&command)
    }
}

/// Returns the interpreter in the first bytes of a script, and its argument if it has one. Only the argument may be cut off.
fn interpreter(head: &[u8]) -> Option<Vec<Vec<u8>>> {
    const BLANKS: [char; 2] = [' ', '\t'];
    let end =
        head.iter().position(|byte| matches!(byte, b'\n' | 0)).or((head.len() < SCRIPT_LINE_MAX).then_some(head.len()));
    let line = path_text(&head[2..end.unwrap_or(SCRIPT_LINE_MAX - 1)]);
    let line = line.trim_start_matches(BLANKS);
    let (path, argument) = line.split_once(BLANKS).or(end.map(|_| (line, "")))?;
    let words = [path, argument.trim_matches(BLANKS)].into_iter().filter(|word| !word.is_empty());
    (!path.is_empty()).then(|| words.map(|word| path_bytes(word).into()).collect())
}

/// Returns the first result for a folder in the variable `PATH`.
pub fn search_path<T>(variables: &[Vec<u8>], find: impl FnMut(&str) -> Option<T>) -> Result<T, Refusal> {
    let folders = variables.iter().find_map(|variable| variable.strip_prefix(b"PATH=")).unwrap_or_default();
    let folders = String::from_utf8_lossy(folders);
    let found = folders.split(':').find_map(find);
    // A job prints this text, so it enters the digests of stored cases.
    found.ok_or_else(|| Refusal { error: ENOENT, text: format!("it is in none of the folders {folders}") })
}
