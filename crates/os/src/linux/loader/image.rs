//! The segments and the first stack of a program, as `execve` leaves them.

use std::io;
use std::os::fd::AsRawFd;

use super::elf::{Elf, SEGMENT_LEN, Segment};
use super::space::{self, END, PAGE_LEN, WRITABLE, pointer};
use super::vdso;
use crate::linux::coroutines::Guest;
use crate::linux::kernel::base::Errno;
use crate::linux::kernel::invented::USER_ID;
use crate::linux::process::with;

const STACK_LEN: usize = 8 << 20;

/// The room for arguments and variables grows in such steps, so that the length of a path does not shift the stack.
const TEXTS_ROOM: usize = 64 << 10;

/// A larger alignment would only waste addresses.
const ALIGNMENT_MAX: usize = 1 << 30;

/// More than the frame of a signal needs.
const SIGNAL_STACK_MIN: usize = 3_584;

/// Maps an executable and its dynamic linker, and returns the first thread.
pub fn build(executable: Elf, linker: Option<Elf>, arguments: &[Vec<u8>], variables: &[Vec<u8>]) -> io::Result<Guest> {
    let build = || {
        vdso::map()?;
        let base = load(&executable)?;
        let linker = linker.as_ref().map(|linker| load(linker).map(|base| (base, base + linker.entry))).transpose()?;
        let has_table = |segment: &&Segment| (segment.at..segment.at + segment.file_len).contains(&executable.table);
        let table = executable.loaded().find(has_table).map_or(0, |it| base + it.address + executable.table - it.at);
        let facts = [
            (libc::AT_PHDR, table),
            (libc::AT_PHENT, SEGMENT_LEN),
            (libc::AT_PHNUM, executable.segments.len()),
            (libc::AT_BASE, linker.map_or(0, |(base, _)| base)),
            (libc::AT_ENTRY, base + executable.entry),
        ];
        let entry = linker.map_or(base + executable.entry, |(_, entry)| entry);
        Ok(Guest::new(entry, first_stack(arguments, variables, &facts)?))
    };
    build().map_err(io::Error::from_raw_os_error)
}

/// Maps all segments. Returns the number that their addresses have grown by.
fn load(elf: &Elf) -> Result<usize, Errno> {
    let end = elf.loaded().map(|segment| segment.address + segment.len).max().unwrap_or_default();
    let alignment = elf.loaded().map(|segment| segment.alignment).filter(|it| it.is_power_of_two()).max();
    let base = if elf.is_movable { space::reserve(end, alignment.unwrap_or(1).min(ALIGNMENT_MAX))? } else { 0 };
    for Segment { flags, at, address, file_len, len, .. } in elf.loaded() {
        let accesses = [(libc::PF_R, libc::PROT_READ), (libc::PF_W, libc::PROT_WRITE), (libc::PF_X, libc::PROT_EXEC)];
        let access =
            accesses.into_iter().filter(|(flag, _)| flags & flag != 0).fold(0, |all, (_, access)| all | access);
        let (start, skew) = (base + address, address % PAGE_LEN);
        let mut zeros = start - skew;
        if *file_len > 0 {
            let (flags, file) = (libc::MAP_PRIVATE | libc::MAP_FIXED, elf.file.as_raw_fd());
            space::map([start - skew, skew + file_len, access as usize, flags as usize, file as usize, at - skew])?;
            zeros = (start + file_len).next_multiple_of(PAGE_LEN);
            // The rest of the last page shows other parts of the file.
            if len > file_len && access & libc::PROT_WRITE != 0 {
                pointer(start + file_len).write_bytes(&vec![0; zeros - start - file_len])?;
            }
        }
        space::clear(zeros..(start + len).next_multiple_of(PAGE_LEN), access)?;
    }
    Ok(base)
}

/// Writes the arguments, the variables and the auxiliary vector. Returns the stack pointer.
fn first_stack(arguments: &[Vec<u8>], variables: &[Vec<u8>], facts: &[(u64, usize)]) -> Result<usize, Errno> {
    space::clear(END - STACK_LEN..END, WRITABLE)?;
    let random = with(|kernel| kernel.machine.base.entropy.bytes(16));
    // Servers overwrite their arguments and variables with a title, and expect them in a row.
    let texts = [&random[..], b"x86_64"].into_iter().chain(arguments.iter().chain(variables).map(Vec::as_slice));
    let texts: Vec<&[u8]> = texts.chain([&arguments[0][..]]).collect();
    let bytes: Vec<u8> = texts.iter().flat_map(|text| text.iter().copied().chain([0])).collect();
    if bytes.len() > STACK_LEN / 4 {
        return Err(libc::E2BIG);
    }
    let start = END - (size_of::<usize>() + bytes.len()).next_multiple_of(TEXTS_ROOM);
    pointer(start).write_bytes(&bytes)?;
    let addresses: Vec<usize> =
        texts.iter().scan(start, |next, text| Some(std::mem::replace(next, *next + text.len() + 1))).collect();
    let [random, platform, lists @ .., path] = &addresses[..] else { unreachable!("three texts are always there") };
    let ids = [libc::AT_UID, libc::AT_EUID, libc::AT_GID, libc::AT_EGID].map(|name| (name, USER_ID as usize));
    let others = [
        (libc::AT_SYSINFO_EHDR, vdso::START),
        (libc::AT_PAGESZ, PAGE_LEN),
        (libc::AT_CLKTCK, 100),
        (libc::AT_MINSIGSTKSZ, SIGNAL_STACK_MIN),
        (libc::AT_SECURE, 0),
        (libc::AT_RANDOM, *random),
        (libc::AT_PLATFORM, *platform),
        (libc::AT_EXECFN, *path),
        (libc::AT_NULL, 0),
    ];
    let (arguments, variables) = lists.split_at(arguments.len());
    let mut words = [&[arguments.len()], arguments, &[0], variables, &[0]].concat();
    words.extend(facts.iter().chain(&ids).chain(&others).flat_map(|(name, value)| [*name as usize, *value]));
    let top = (start - size_of_val(&words[..])) & !15;
    pointer(top).write_bytes(&words.into_iter().flat_map(usize::to_ne_bytes).collect::<Vec<u8>>()).and(Ok(top))
}
