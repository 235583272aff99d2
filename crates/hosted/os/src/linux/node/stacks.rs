//! Shows the engine where the threads of an executable are.

use libc::{REG_RBP, REG_RIP, REG_RSP};

use crate::delay::ThreadStack;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::mm::PAGE_LEN;
use crate::linux::kernel::process::Process;
use crate::linux::kernel::process::signals::{BY_KILL, Signal};
use crate::linux::kernel::process::threads::ThreadId;
use crate::linux::platform::{coroutines, spaces};
use crate::message::Output;
use crate::schedule::ThreadName;

/// A frame of an unoptimised future can have tens of KiB.
const STACK_PAGES_MAX: usize = 64;
const THREADS_MAX: usize = 32;

/// Does so if the engine has asked for it.
pub fn show_threads(kernel: &mut Kernel) {
    if !kernel.delays.as_mut().is_some_and(|delays| std::mem::take(&mut delays.must_show)) {
        return;
    }
    // The threads that have run last belong to the present test.
    let (running, since) = (kernel.process.threads.running(), kernel.delays.as_ref().and_then(|it| it.shown_since));
    let process_of = |id: ThreadId| kernel.processes().find(|process| process.threads.alive.contains_key(&id));
    let mut waits = kernel.waits();
    waits.sort_by_key(|(id, ..)| (*id != running, process_of(*id).map(|it| !it.threads.alive[id].demoted)));
    let stack = |(id, _, state): (ThreadId, bool, String)| stack_of(process_of(id)?, id, state, since);
    let stacks = waits.into_iter().take(THREADS_MAX).filter_map(stack).collect();
    kernel.output(Output::Stacks(stacks));
    let pythons = Vec::from_iter(kernel.processes().filter(|it| is_python(it)).map(|it| it.ties.id));
    for process in pythons {
        let thread = (process == kernel.process.ties.id).then_some(running);
        let thread = thread.filter(|id| kernel.process.threads.alive.contains_key(id));
        kernel.signal(process, Signal { thread, ..Signal::new(libc::SIGABRT, BY_KILL) });
    }
}

/// Only its `faulthandler` knows the lines that an interpreter runs.
fn is_python(process: &Process) -> bool {
    let name = process.command.as_ref().and_then(|command| command.executable.rsplit('/').next());
    name.is_some_and(|name| name.starts_with("python")) && process.signals.action(libc::SIGABRT).handler > libc::SIG_IGN
}

fn stack_of(process: &Process, id: ThreadId, state: String, since: Option<u64>) -> Option<ThreadStack> {
    let (registers, pointer) = coroutines::registers_of(id)?;
    let (start, mut bytes) = (registers[REG_RSP], Vec::new());
    for _ in 0..STACK_PAGES_MAX {
        let from = start + bytes.len();
        let page = spaces::peek(&process.space, from..(from + 1).next_multiple_of(PAGE_LEN));
        if page.is_empty() {
            break;
        }
        bytes.extend(page);
    }
    let code = process.space.code();
    let maps =
        code.modules.iter().map(|it| (it.addresses.start, it.addresses.end - 1, it.location(it.addresses.start)));
    Some(ThreadStack {
        thread: ThreadName { id, name: process.threads.alive[&id].comm() },
        state,
        has_run: since.is_some_and(|since| process.threads.alive[&id].demoted > since),
        pointer: pointer as u64,
        registers: [REG_RIP, REG_RSP, REG_RBP].map(|register| registers[register] as u64),
        bytes,
        code: maps.map(|(first, last, place)| (first as u64, last as u64, place)).collect(),
    })
}
