//! The panics of a program. Each ends the run, even if the program would catch it, unless the scenario allows it.

use std::any::Any;
use std::cell::RefCell;
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use super::failure::{end_with_backtrace, fail};
use super::handover::pause_for_ever;
use super::state::{abort, is_in_kernel, output, with};
use crate::message::{Output, Panic};

/// Parts of the messages of the panics that the program may catch.
static ALLOWED: OnceLock<Vec<String>> = OnceLock::new();

/// Whether our hook has allowed a panic in this process, and still judges all others.
static HAS_ALLOWED: AtomicBool = AtomicBool::new(false);

/// Our hook. It is dropped if the program replaces it.
struct Hook;

impl Drop for Hook {
    fn drop(&mut self) {
        HAS_ALLOWED.store(false, Ordering::Relaxed);
    }
}

thread_local! {
    /// The last allowed panic of this thread. It counts after all if nothing catches it.
    static UNWINDING: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// Runs the main function of a program, once in a process. It may catch the panics whose message contains one of the `allowed` texts.
pub fn watch_panics<T>(allowed: Vec<String>, main: impl FnOnce() -> T) -> T {
    ALLOWED.set(allowed).expect("a process runs one program");
    let hook = Hook;
    panic::set_hook(Box::new(move |info| on_panic(&hook, message_of(info.payload()), info.location())));
    let payload = match panic::catch_unwind(AssertUnwindSafe(main)) {
        Ok(result) => return result,
        Err(payload) => payload,
    };
    let message = message_of(payload.as_ref());
    let known = UNWINDING.take().filter(|known| known.message == message);
    // The frames of the panic are gone, so there is no backtrace.
    output(Output::Panicked(known.unwrap_or(Panic { message, ..Panic::default() })));
    pause_for_ever()
}

fn is_allowed(message: &str) -> bool {
    ALLOWED.get().into_iter().flatten().any(|text| message.contains(text))
}

fn message_of(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| payload.downcast_ref::<String>().cloned()).unwrap_or_else(|| "a panic without a message".into())
}

fn on_panic(_: &Hook, message: String, place: Option<&Location<'_>>) {
    if is_in_kernel() {
        abort(&format!("a bug of the simulated kernel: {message} at {place:?}"));
    }
    let (file, line) = place.map_or(("", 0), |place| (place.file(), place.line()));
    let panic = Panic { message, file: file.to_owned(), line };
    if !is_allowed(&panic.message) {
        end_with_backtrace(Output::Panicked(panic));
    }
    HAS_ALLOWED.store(true, Ordering::Relaxed);
    let text = format!("panicked at {file}:{line}: {}\n", panic.message);
    with(|kernel| kernel.print(crate::message::Stream::Stderr.into(), text.into_bytes()));
    // A destructor of another thread-local can panic after this one is gone.
    let _ = UNWINDING.try_with(|unwinding| unwinding.replace(Some(panic)));
}

/// Judges a panic that begins to unwind. The program may have replaced the hook, so its message is unknown here.
///
/// After an allowed panic, all may unwind: `resume_unwind` hands it on to another thread, and calls no hook.
pub fn on_unwind() {
    if !HAS_ALLOWED.load(Ordering::Relaxed) && !is_allowed("") {
        fail("a panic, whose message only the program's own hook knows");
    }
}
