//! The start of a node.

use std::ffi::c_int;
use std::rc::Rc;
use std::sync::atomic::{AtomicU32, Ordering};

use super::exit::exit;
use super::failure::{cannot_start, give_up};
use super::scheduling::on_probe;
use super::startup;
use super::state::{Role, install, move_to, set_role, with};
use crate::OTHER_MACHINES;
use crate::linux::host::memory::{Place, Turn};
use crate::linux::host::real::{self, Scope};
use crate::linux::host::{limits, real_files};
use crate::linux::kernel::error::Error;
use crate::linux::kernel::files::Folder;
use crate::linux::kernel::identity::PROCESS_ID;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::Command;
use crate::linux::kernel::process::signals::Action;
use crate::linux::kernel::{Hooks, Kernel};
use crate::linux::platform::{mappings, probes, signal_stack, spaces, turns};
use crate::message::{Boot, Exit, Subject};

/// Runs a program in this process, which the nursery has just forked. `trap` begins to catch its system calls.
pub fn run(
    place: &'static Place,
    actions: &[(c_int, Action)],
    trap: fn() -> Result<(), Error>,
    main: impl FnOnce(Vec<u8>) -> String + Send,
) {
    let mut message = Vec::new();
    place.receive(Turn::Node, &mut message, || None).expect("the engine waits for this process");
    let mut boot: Boot<'_> = postcard::from_bytes(message.leak()).expect("the engine sends a boot first");
    move_to(place);
    let argument = std::mem::take(&mut boot.argument);
    let heritage = real_files::heritage();
    // SAFETY: no other thread exists.
    unsafe { install(Kernel::boot(&mut boot, &real_files::Host, Hooks { linked_command, peek: spaces::peek })) };
    with(|kernel| kernel.machine.files.replicas.history = std::mem::take(&mut boot.shared));
    let logged_in = with(|kernel| kernel.log_in(boot.user.as_deref(), &boot.runtime));
    with(|kernel| {
        kernel.machine.files.set_apart(&boot.data_folders);
        mappings::set_active(Rc::clone(&kernel.process.space));
        // If an earlier process has removed the folder of the test, this one starts in the root.
        // A scenario file has a working folder of its own, and even a lookup of the real one would change the order of inodes.
        if boot.real.folders.is_empty()
            && boot.real.image.is_none()
            && let Some(folder) = kernel.machine.files.find_folder(&heritage.folder)
        {
            kernel.enter(Folder::Own(folder));
        }
        actions.iter().for_each(|(signal, action)| kernel.process.signals.set_action(*signal, *action));
        for (number, name, position, flags) in heritage.descriptors.iter().cloned() {
            let object = kernel.machine.open(Kind::Inherited { name, position }, flags);
            // One beyond the limit is closed for the program.
            let _ = kernel.describe(object, libc::O_CLOEXEC, number);
        }
    });
    let is_alone = AtomicU32::new(0);
    // The program gets a thread of its own: the thread-locals of this one contain random numbers that all boots share.
    std::thread::scope(|scope| {
        let program = std::thread::Builder::new().name("main".into()).stack_size(8 << 20);
        let program = program.spawn_scoped(scope, || {
            while is_alone.load(Ordering::Acquire) == 0 {
                real::wait_on(&is_alone, 0, None, Scope::Process);
            }
            with(|_| turns::start(PROCESS_ID));
            signal_stack::open();
            let is_caught = trap();
            set_role(Role::Member);
            if boot.schedule.is_some_and(|schedule| schedule.uses_probes) {
                probes::start(on_probe);
            }
            if let Err(error) = is_caught {
                let limit = format!("needs seccomp, which this machine refuses with error {}", error.number());
                give_up(
                    limit,
                    &format!("allow seccomp filters, which qemu-user and some sandboxes lack; {OTHER_MACHINES}"),
                );
            }
            if let Err(subject) = logged_in {
                let reason = match (&subject, boot.user.unwrap_or_default(), &boot.runtime.groups) {
                    (Subject::User, user, _) => format!("cannot start as the user {user:?}, which does not exist"),
                    (_, _, groups) => format!("cannot start in the groups {groups:?}: one of them does not exist"),
                };
                let accounts = if boot.real.image.is_some() {
                    "an account of its image"
                } else {
                    "`root`, a system account of this machine"
                };
                cannot_start(subject, reason, &format!("choose {accounts}, or a number"));
            }
            exit(Exit::failed(main(argument)));
        });
        if program.is_err() {
            real::exit(limits::REFUSED);
        }
        is_alone.store(1, Ordering::Release);
        real::wake(&is_alone, Scope::Process);
        loop {
            // SAFETY: the call has no arguments.
            unsafe { real::call(libc::SYS_pause, [0; 6]) };
        }
    });
}

fn linked_command() -> Command {
    let executable = real_files::heritage().executable.clone();
    Command { executable, file: None, arguments: startup::arguments(), variables: startup::variables() }
}
