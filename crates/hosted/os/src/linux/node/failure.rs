//! The end of a program by a mistake of its own, or at a limit of the harness.

use super::handover::{exchange, pause_for_ever};
use super::state::{Role, output, set_role, with};
use crate::disk::DiskOutput;
use crate::linux::kernel::unsupported::{LIMITS, Limit};
use crate::linux::platform::platform;
use crate::message::{Output, Panic, Subject};

/// Ends the program for a mistake of its own.
pub fn fail(message: &str) -> ! {
    end_with_backtrace(Output::Panicked(Panic { message: message.to_owned(), ..Panic::default() }))
}

/// Ends the program, because it has called a function that is not simulated. `way_out` tells the user what to do.
pub fn refuse(call: &str, way_out: &str) -> ! {
    give_up(format!("called {call}, which is not simulated"), way_out)
}

/// Ends the program at a limit of the harness. `limit` is a sentence without its subject.
pub fn give_up(limit: String, way_out: &str) -> ! {
    // The run ends, and the writes of this step may be the limit. The engine should not spend its memory on them.
    with(|kernel| kernel.machine.base.outputs.retain(|output| !matches!(output, Output::Disk(DiskOutput::Write(..)))));
    end_with_backtrace(Output::Unsupported { limit, way_out: way_out.to_owned() })
}

/// Ends the program at a limit that no single call has met.
pub fn give_up_at(limit: Limit) -> ! {
    let (limit, way_out, _) = LIMITS[limit as usize];
    give_up(format!("needs {limit}"), way_out)
}

/// Ends the node at a mistake in its set-up. `reason` is a sentence without its subject.
pub fn cannot_start(subject: Subject, reason: String, way_out: &str) -> ! {
    output(Output::CannotStart { subject, reason, way_out: way_out.to_owned() });
    pause_for_ever()
}

/// The names in a backtrace cost more time than most runs, so the engine has to ask for it with one more step.
pub fn end_with_backtrace(end: Output) -> ! {
    output(end);
    if !exchange(false) {
        pause_for_ever();
    }
    // The backtrace reads real files, and no other thread may run in between.
    set_role(Role::Former);
    let backtrace = platform().backtrace();
    with(|kernel| kernel.output(Output::Backtrace(backtrace)));
    pause_for_ever()
}
