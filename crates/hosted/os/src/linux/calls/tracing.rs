//! System calls as text, for messages and for a trace like that of `strace`.

use std::ffi::c_long;

use super::memory::Argument;
use super::table::find;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::net::address::read_any;
use crate::linux::node::with;
use crate::message::{Call, Output, PathUse};

/// A trace shows so many bytes of a buffer.
const SHOWN_LEN: usize = 64;

/// Returns the name of a system call, or its number.
pub fn name(number: c_long) -> String {
    find(number).map_or_else(|| format!("system call {number}"), |(name, _)| name.to_owned())
}

/// Returns a call with its arguments, such as `mknod("queue", 0x1000, 0x0)`.
pub fn describe(number: c_long, arguments: [Argument; 6]) -> String {
    let shown = parameters(number).bytes().zip(arguments).enumerate().map(|(position, (kind, argument))| match kind {
        b's' => format!("{:?}", argument.text().unwrap_or_default()),
        b'd' if argument.int() == libc::AT_FDCWD => "AT_FDCWD".to_owned(),
        b'd' | b'i' => argument.int().to_string(),
        b'l' => argument.number().to_string(),
        b'b' => buffer(argument, arguments[position + 1].number()),
        b'a' => address(argument, arguments[position + 1].int() as usize),
        _ => format!("{:#x}", argument.number()),
    });
    format!("{}({})", name(number), shown.collect::<Vec<_>>().join(", "))
}

/// Makes a call, and reports it. The report comes first, because the call may never return.
#[cold]
pub fn traced(
    number: c_long,
    arguments: [Argument; 6],
    make: &dyn Fn() -> Result<usize, Error>,
) -> Result<usize, Error> {
    let path = parameters(number).find('s').and_then(|position| arguments[position].text().ok());
    let thread = with(|kernel| kernel.process.threads.running());
    let begun =
        Call { thread, text: describe(number, arguments), path, path_use: path_use(number, arguments), result: None };
    with(|kernel| kernel.output(Output::Call(begun.clone().into())));

    let result = make();
    let shown = Some(match (result, number) {
        (Ok(len @ 1..), libc::SYS_read | libc::SYS_recvfrom) => Ok(format!("{len} {}", buffer(arguments[1], len))),
        (Ok(address), libc::SYS_mmap | libc::SYS_mremap | libc::SYS_brk) => Ok(format!("{address:#x}")),
        (Ok(value), _) => Ok((value as isize).to_string()),
        (Err(error), _) => Err(error.name().map_or_else(|| error.to_string(), String::from)),
    });
    with(|kernel| match kernel.machine.base.outputs.iter_mut().rfind(|output| matches!(output, Output::Call(_))) {
        Some(Output::Call(last)) if **last == begun => last.result = shown,
        _ => kernel.output(Output::Call(Call { result: shown, ..begun }.into())),
    });
    result
}

fn path_use(number: c_long, arguments: [Argument; 6]) -> Option<PathUse> {
    let creates = |flags: Argument| (flags.int() & libc::O_CREAT != 0).then_some(PathUse::CreateFile);
    match number {
        libc::SYS_chdir => Some(PathUse::EnterDirectory),
        libc::SYS_mkdir | libc::SYS_mkdirat => Some(PathUse::MakeDirectory),
        libc::SYS_open => creates(arguments[1]),
        libc::SYS_openat => creates(arguments[2]),
        _ => None,
    }
}

fn parameters(number: c_long) -> &'static str {
    find(number).map_or("", |(_, row)| row.parameters)
}

fn buffer(start: Argument, len: usize) -> String {
    let more = if len > SHOWN_LEN { "..." } else { "" };
    match start.bytes(len.min(SHOWN_LEN)) {
        Ok(bytes) => format!("\"{}\"{more}", bytes.escape_ascii()),
        Err(_) => format!("{:#x}", start.number()),
    }
}

fn address(start: Argument, len: usize) -> String {
    let bytes = start.bytes(len.min(size_of::<libc::sockaddr_storage>())).unwrap_or_default();
    match (read_any(&bytes), bytes.strip_prefix(&(libc::AF_UNIX as u16).to_ne_bytes())) {
        (Some(address), _) => address.to_string(),
        (_, Some(path @ [1..=255, ..])) => {
            format!("\"{}\"", path.split(|byte| *byte == 0).next().unwrap_or(path).escape_ascii())
        }
        _ => format!("{:#x}", start.number()),
    }
}
