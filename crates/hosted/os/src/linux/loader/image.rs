//! The segments and the first stack of a program, as `execve` leaves them.

use super::elf::{Elf, Refusal, Segment};
use super::space::{self, PAGE_LEN, STACK_END, WRITABLE, pointer};
use super::stack::Stack;
use crate::linux::calls::ProgramFile;
use crate::linux::kernel::credentials::Credentials;
use crate::linux::kernel::error::{ELIBBAD, ENOEXEC, Error};
use crate::linux::kernel::files::encoding::path_bytes;
use crate::linux::kernel::mm::Backing;
use crate::linux::kernel::process::Command;
use crate::linux::kernel::processor;
use crate::linux::kernel::vfs::Path;
use crate::linux::node::with;
use crate::linux::platform::coroutines::{FSGSBASE, Guest};
use crate::linux::platform::mappings::active;

/// The most that the first stack has at the start. With a higher limit, it grows.
const STACK_LEN: usize = 8 << 20;

/// The least room below the arguments. Their padding must not use up a low limit.
const STACK_ROOM_MIN: usize = 64 << 10;
/// More than the frame of a signal needs.
const SIGNAL_STACK_MIN: usize = 3_584;

/// An executable and its dynamic linker.
pub struct Image {
    /// The path that `execve` has got.
    pub name: String,
    executable: (Elf, ProgramFile),
    linker: Option<(Elf, ProgramFile)>,
}

impl Image {
    pub fn read(name: String, file: ProgramFile, needs_right: bool) -> Result<Image, Refusal> {
        let read = |file: ProgramFile| Ok((Elf::read(file.len, |at, len| file.read(at, len))?, file));
        let executable = read(file)?;
        let linker = executable
            .0
            .linker
            .as_ref()
            .map(|path| {
                let file = ProgramFile::open(&Path(libc::AT_FDCWD, path.clone()), 0, needs_right)?;
                read(file).map_err(|it: Refusal| Refusal {
                    error: if it.error == ENOEXEC { ELIBBAD } else { it.error },
                    ..it
                })
            })
            .transpose();
        let linker =
            linker.map_err(|it: Refusal| Refusal { text: format!("its dynamic linker: {}", it.text), ..it })?;
        Ok(Image { name, executable, linker })
    }

    /// Maps it, and returns the first thread.
    pub fn build(self, command: &Command) -> Result<Guest, Error> {
        let base = load(&self.executable)?;
        let linker = self.linker.as_ref().map(|it| load(it).map(|base| (base, base + it.0.entry))).transpose()?;
        let facts = [&self.executable.0.facts(base)[..], &[(libc::AT_BASE, linker.map_or(0, |(base, _)| base))]];
        let entry = linker.map_or(base + self.executable.0.entry, |(_, entry)| entry);
        let wish = self.executable.0.segments.iter().find(|segment| segment.kind == libc::PT_GNU_STACK);
        Ok(Guest::new(
            entry,
            first_stack(&self.name, command, &facts.concat(), WRITABLE | wish.map_or(0, Segment::access))?,
        ))
    }
}

/// Maps all segments. Returns the number that their addresses have grown by.
fn load((elf, file): &(Elf, ProgramFile)) -> Result<usize, Error> {
    let (end, alignment) = elf.extent();
    let base = if elf.is_movable { space::reserve(end, alignment)? } else { 0 };
    for segment @ Segment { at, address, file_len, len, .. } in elf.loaded() {
        let access = segment.access();
        let (start, skew) = (base + address, address % PAGE_LEN);
        let mut zeros = start - skew;
        if *file_len > 0 {
            let (flags, file) = (libc::MAP_PRIVATE | libc::MAP_FIXED, file.descriptor);
            space::map([start - skew, skew + file_len, access as usize, flags as usize, file as usize, at - skew])?;
            zeros = (start + file_len).next_multiple_of(PAGE_LEN);
            // The rest of the last page shows other parts of the file.
            if len > file_len && access & libc::PROT_WRITE != 0 {
                pointer(start + file_len).write_bytes(&vec![0; zeros - start - file_len])?;
            }
        }
        space::clear(zeros..(start + len).next_multiple_of(PAGE_LEN), access, Backing::Anonymous)?;
    }
    Ok(base)
}

/// Writes the arguments, the variables and the auxiliary vector. Returns the stack pointer.
fn first_stack(name: &str, command: &Command, facts: &[(u64, usize)], access: i32) -> Result<usize, Error> {
    let Command { arguments, variables, .. } = command;

    let random = with(|kernel| kernel.machine.base.entropy.bytes(16));
    let own @ Credentials { user, group, .. } = with(|kernel| kernel.process.credentials.clone());
    let ids = [
        (libc::AT_UID, user.real),
        (libc::AT_EUID, user.effective),
        (libc::AT_GID, group.real),
        (libc::AT_EGID, group.effective),
    ];
    let ids = ids.map(|(name, id)| (name, id as usize));
    let others = [
        (libc::AT_SYSINFO_EHDR, space::VDSO),
        (libc::AT_PAGESZ, PAGE_LEN),
        (libc::AT_CLKTCK, 100),
        (libc::AT_FLAGS, 0),
        // It is EDX of leaf 1, which all levels share.
        (libc::AT_HWCAP, processor::cpuid(1, 1, 0)[3] as usize),
        (libc::AT_HWCAP2, FSGSBASE as usize),
        (libc::AT_MINSIGSTKSZ, SIGNAL_STACK_MIN),
        (libc::AT_SECURE, own.is_set_id().into()),
    ];
    let stack =
        Stack::new(STACK_END, &random, &path_bytes(name), arguments, variables, &[facts, &ids, &others].concat());
    let start =
        space::stack().start.max(STACK_END - STACK_LEN).min((stack.pointer - STACK_ROOM_MIN) / PAGE_LEN * PAGE_LEN);
    space::clear(start..STACK_END, access, Backing::Stack)?;
    active().usage().first_stack = stack.layout;
    pointer(stack.pointer).write_bytes(&stack.bytes).and(Ok(stack.pointer))
}
