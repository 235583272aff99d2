//! The delivery of signals to their handlers.

use std::ffi::{c_int, c_void};
use std::mem::MaybeUninit;

use super::exit::kill;
use super::state::with;
use crate::linux::platform::coroutines::Delivery;
use crate::linux::platform::platform;

/// The type of a handler with `SA_SIGINFO`. One without ignores the last two arguments.
pub type Handler = extern "C" fn(c_int, *mut libc::siginfo_t, *mut c_void);

/// Runs the handlers of the signals that are due. Returns whether all of them let an interrupted call begin again.
///
/// Those of an executable run later, when its call has returned.
pub fn handle_signals() -> bool {
    with(|kernel| kernel.process.signals.is_quiet()) || handle_signals_and_block(None)
}

/// The same, and the first handler returns to this mask in place of the present one.
pub fn handle_signals_and_block(mut after: Option<u64>) -> bool {
    let mut restarts = true;
    loop {
        let (mask, due) = with(|kernel| {
            (kernel.process.threads.own().mask, kernel.process.signals.deliver(&mut kernel.process.threads))
        });
        let Some((signal, action)) = due else { return restarts };
        if action.handler == libc::SIG_DFL {
            kill(signal.number);
        }
        restarts &= action.has(libc::SA_RESTART);
        let delivery = Delivery { info: signal.info(), action, mask: after.take().unwrap_or(mask) };
        let Some(Delivery { mut info, mask, .. }) = platform().defer_handler(delivery) else { continue };
        // Linux puts the frames of all due signals on the stack, so the last one runs first.
        handle_signals();
        // The thread is within a call, so its registers tell nothing about the program.
        let mut context = MaybeUninit::<libc::ucontext_t>::zeroed();
        // SAFETY: the program has registered this address as a handler.
        let handler = unsafe { std::mem::transmute::<usize, Handler>(action.handler) };
        handler(signal.number, info.as_mut_ptr().cast(), context.as_mut_ptr().cast());
        with(|kernel| kernel.process.threads.own().mask = mask);
    }
}
