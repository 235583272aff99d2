//! Panics of hosted code. They are not printed. Instead they fail the run, with their location in the source.

use std::any::Any;
use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;

use crate::judge::claim::{Claim, Mistake};

/// A panic of hosted code.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Panicked {
    /// The source file. Together with the message it identifies the panic. The line does not, because it moves with
    /// every edit.
    pub(crate) file: String,
    pub(crate) line: u32,
    pub(crate) message: String,
    /// The signature and the claim, unless it is an ordinary panic.
    pub(crate) verdict: Option<(&'static str, Claim)>,
}

/// The signature of a run that [`not_simulated`] has ended.
pub const NOT_SIMULATED: &str = "sim::not_simulated";

/// The signature of a run that [`fail_by_deadlock`] has ended.
pub const DEADLOCK: &str = "sim::deadlock";

/// The signature of a run that [`fail_by_sanitizer`] has ended.
pub const SANITIZER: &str = "sim::sanitizer";

/// The payload of [`fail_with`].
struct Verdict(&'static str, Claim);

thread_local! {
    /// Whether this thread is in a call to hosted code. This is separate from `PLACE`, because it changes twice in
    /// every event, and a plain `bool` is fast to write.
    static CALLING: Cell<bool> = const { Cell::new(false) };
    /// The location of the panic that ended the call.
    static PLACE: RefCell<Option<(String, u32)>> = const { RefCell::new(None) };
    /// The backtrace of the last panic, empty before it; none if the run keeps no backtraces.
    static BACKTRACE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls hosted code, and returns its panic as a value.
#[inline]
pub(crate) fn catch<T>(call: impl FnOnce() -> T) -> Result<T, Box<Panicked>> {
    catch_payload(call).map_err(|payload| Box::new(panicked(payload.as_ref())))
}

/// Calls hosted code, and returns the payload of its panic.
#[inline(always)]
pub(crate) fn catch_payload<T>(call: impl FnOnce() -> T) -> Result<T, Box<dyn Any + Send>> {
    CALLING.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(call));
    CALLING.set(false);
    result
}

/// Calls the engine from a script, which is hosted code.
pub(crate) fn as_engine<T>(call: impl FnOnce() -> T) -> T {
    CALLING.set(false);
    let result = call();
    CALLING.set(true);
    result
}

#[cold]
pub(crate) fn panicked(payload: &(dyn Any + Send)) -> Panicked {
    let mistake = payload.downcast_ref().map(|mistake: &Mistake| (NOT_SIMULATED, Claim::Mistake(mistake.clone())));
    let verdict = payload.downcast_ref().map(|Verdict(signature, claim)| (*signature, claim.clone()));
    if let Some((signature, claim)) = verdict.or(mistake) {
        return Panicked {
            file: String::new(),
            line: 0,
            message: claim.to_string(),
            verdict: Some((signature, claim)),
        };
    }
    let text = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
    let message = text.or_else(|| payload.downcast_ref::<String>().cloned());
    let (file, line) = PLACE.take().unwrap_or_else(|| ("unknown file".to_owned(), 0));
    Panicked { file, line, message: message.unwrap_or_else(|| "a panic without a message".to_owned()), verdict: None }
}

/// Installs a panic hook. It does not print panics of hosted code, but stores their location. All other panics go to
/// the previous hook. A backtrace takes milliseconds, so the hook keeps one only on request.
pub(crate) fn watch(keeps_backtrace: bool) {
    static WATCHED: Once = Once::new();
    // Hosted code can catch its own panics. The next run must not report the location of such a panic.
    PLACE.set(None);
    BACKTRACE.set(keeps_backtrace.then(String::new));
    WATCHED.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !note(info) {
                before(info);
            }
        }));
    });
}

/// Stores the location of a panic in hosted code. Returns false for other panics.
fn note(info: &PanicHookInfo<'_>) -> bool {
    if !CALLING.get() {
        return false;
    }
    let place = info.location();
    remember(place.map_or("unknown file", |place| place.file()), place.map_or(0, |place| place.line()), || {
        frames_of_hosted_code(&Backtrace::force_capture().to_string())
    });
    true
}

fn remember(file: &str, line: u32, backtrace: impl Fn() -> String) {
    PLACE.set(Some((below_registry(&file.replace('\\', "/")).to_owned(), line)));
    BACKTRACE.with_borrow_mut(|kept| kept.iter_mut().for_each(|kept| *kept = backtrace()));
}

/// Ends the current call by a panic that happened elsewhere, such as in another process that belongs to the node.
pub fn panic_from(file: &str, line: u32, message: String, backtrace: &str) -> ! {
    remember(file, line, || frames_of_hosted_code(backtrace));
    panic::resume_unwind(Box::new(message))
}

/// Whether the current run keeps the backtrace of a panic. If not, [`panic_from`] and [`not_simulated`] need none.
pub fn keeps_backtrace() -> bool {
    BACKTRACE.with_borrow(Option::is_some)
}

/// Ends the run, because hosted code needs something that the harness does not simulate. This is no bug of that code: the
/// violation has the signature [`NOT_SIMULATED`], and a campaign ends without shrinking or storing its case.
pub fn not_simulated(explanation: &str, backtrace: &str) -> ! {
    let frames = frames_of_hosted_code(backtrace);
    let backtrace = if frames.is_empty() { frames } else { format!("\nbacktrace:\n{frames}") };
    fail_with(NOT_SIMULATED, Claim::NotSimulated(format!("{explanation}{backtrace}")))
}

/// Ends the run, because its scenario has a mistake. From a checker, the mistake unwinds as the payload of a panic to the caller of the run.
pub fn refuse(mistake: Mistake) -> ! {
    panic::resume_unwind(Box::new(mistake))
}

/// Fails the run, because no thread of this process can ever run again. `threads` tells what each one waits for, and `identity`
/// separates this deadlock from others.
pub fn fail_by_deadlock(threads: &str, identity: String) -> ! {
    fail_with(DEADLOCK, Claim::Deadlock { threads: threads.to_owned(), identity })
}

/// Ends the run with a finding about this process.
pub fn fail_with(signature: &'static str, claim: Claim) -> ! {
    panic::resume_unwind(Box::new(Verdict(signature, claim)))
}

/// Ends the run without a verdict, because its observer has seen enough.
pub fn halt() -> ! {
    fail_with(super::halt::HALTED, Claim::Text(String::new()))
}

/// Fails the run, because a sanitizer has found a bug in this process. Its `report` becomes the last note of the process.
pub fn fail_by_sanitizer(summary: &str, identity: String, report: &str) -> ! {
    super::notes::note(report);
    fail_with(SANITIZER, Claim::Sanitizer { summary: summary.to_owned(), identity })
}

/// Returns the path of a published crate's file, such as `raft-0.7.0/src/raft.rs`. The directory above it differs between
/// machines, and stored cases must not.
fn below_registry(file: &str) -> &str {
    let below = file.split_once("/registry/src/").and_then(|(_, below)| below.split_once('/'));
    below.map_or(file, |(_, file)| file)
}

/// Returns the backtrace of the last panic in hosted code, from the panic to the call by the engine.
pub(crate) fn take_backtrace() -> Option<String> {
    BACKTRACE.take().filter(|kept| !kept.is_empty())
}

/// Removes the frames of the panic itself, and those of the engine and its callers.
fn frames_of_hosted_code(backtrace: &str) -> String {
    let mut frames: Vec<String> = Vec::new();
    for line in backtrace.lines() {
        match (line.trim_start().strip_prefix("at "), frames.last_mut()) {
            (Some(place), Some(frame)) => *frame += &format!("\n      at {place}"),
            _ => frames.push(format!("  {}", line.split_once(": ").map_or(line, |(_, function)| function))),
        }
    }
    // The standard library marks the end of the panic's own frames.
    let panic_end = frames.iter().position(|frame| frame.contains("__rust_end_short_backtrace"));
    let is_panicking = |frame: &String| frame.contains("rust_begin_unwind") || frame.contains("core::panicking::");
    // The name of an inlined function can lack its module, and a name without debug information lacks its file.
    let is_engine = |frame: &String| {
        ["sim::engine::world", "src/engine/world/step.rs", "ScriptFn"].iter().any(|part| frame.contains(part))
    };
    let hosted = frames.into_iter().skip(panic_end.map_or(0, |end| end + 1)).skip_while(is_panicking);
    hosted.take_while(|frame| !is_engine(frame)).collect::<Vec<String>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_published_crates_have_the_same_path_on_all_machines() {
        assert_eq!(
            below_registry("/home/a/.cargo/registry/src/index-1949/raft-0.7.0/src/raft.rs"),
            "raft-0.7.0/src/raft.rs"
        );
        assert_eq!(below_registry("crates/raft/src/raft.rs"), "crates/raft/src/raft.rs");
    }

    #[test]
    fn a_caught_panic_has_its_location_and_message() {
        watch(false);
        let number = 3;
        let panicked = catch(|| assert!(number == 4, "expected 4, received {number}")).unwrap_err();
        assert_eq!(panicked.message, "expected 4, received 3");
        assert!(panicked.file.ends_with("panics.rs"), "{}", panicked.file);
        assert!(panicked.line > 0);
        assert_eq!(catch(|| 5), Ok(5));
    }
}
