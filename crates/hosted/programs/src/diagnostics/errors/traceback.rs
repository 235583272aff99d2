//! The lines with which Python, Node.js, Java, Go and Rust tell of an error.

/// Python's `socketserver` prints this, and goes on with the next request.
pub(super) const END_OF_REQUEST: &str = "Exception occurred during processing of request";

/// Begins the lines about a thread, a task or a goroutine that has died.
const THREAD_DEATHS: [&str; 17] = [
    "Exception in thread ",
    "Exception in callback ",
    END_OF_REQUEST,
    "Uncaught exception",
    "Uncaught Exception",
    "uncaughtException",
    "Unhandled Rejection",
    "Unhandled rejection",
    "unhandledRejection",
    "Exception ignored in thread started by",
    "Unhandled exception in thread started by",
    "Task exception was never retrieved",
    "UnhandledPromiseRejection",
    "http: panic serving ",
    "' panicked at ",
    ") panicked at ",
    " terminated with exception",
];

/// Parts of the frames that start each thread. They would make all tracebacks look alike.
const RUNTIME: [&str; 10] = [
    "/threading.py",
    "/multiprocessing/",
    "/asyncio/",
    "/concurrent/futures/",
    "runpy",
    "node:",
    "java.base/",
    "at java.",
    "at jdk.",
    "<module>",
];

pub(super) const PYTHON_START: &str = "Traceback (most recent call last):";

/// Returns the position of the words that tell of the death of a thread.
pub(super) fn thread_death(line: &str) -> Option<usize> {
    // One look at most lines is enough.
    let may_be = line.contains("xception") || line.contains("panic") || line.contains("ejection");
    line.starts_with("panic: ")
        .then_some(0)
        .or_else(|| THREAD_DEATHS.iter().filter(|_| may_be).find_map(|it| line.find(it)))
}

/// Whether the words of a thread's death are those of Python, which names the exception only after a traceback.
pub(super) fn precedes_traceback(words: &str) -> bool {
    (words.contains("in thread ") && !words.trim_end().contains(": "))
        || ["Task exception", "Exception in callback", "Exception occurred"].iter().any(|it| words.starts_with(it))
}

/// Python draws a box around the traceback of a group of exceptions.
pub(super) fn without_group_marks(line: &str) -> &str {
    line.strip_prefix("  + Exception Group ").or_else(|| line.strip_prefix("  | ")).unwrap_or(line)
}

/// Whether a line says nothing about the exit that follows it.
pub(crate) fn is_filler(line: &str) -> bool {
    line.trim().is_empty() || line.starts_with("Node.js v") || line.starts_with("(Use `node ")
}

/// Whether the traceback of one exception is followed by that of the next.
pub(super) fn continues_chain(line: &str) -> bool {
    line.starts_with("During handling of the above exception") || line.starts_with("The above exception was the direct")
}

/// A call in a traceback.
pub(super) enum Frame<'a> {
    /// Python begins with the outermost one.
    Inner(&'a str),
    /// Java and Node.js end with it.
    Outer(&'a str),
}

/// Returns the function of a frame of the program or its libraries.
pub(super) fn frame(line: &str) -> Option<Frame<'_>> {
    let line = line.trim();
    if RUNTIME.iter().any(|part| line.contains(part)) {
        return None;
    }
    if line.starts_with("File \"") {
        return line.rsplit_once(", in ").map(|(_, function)| Frame::Inner(function));
    }
    let (function, _) = line.strip_prefix("at ")?.split_once('(')?;
    let function = function.trim().trim_start_matches("async ");
    // A Java class keeps its name, and loses its package.
    let start = function.rmatch_indices('.').nth(1).map_or(0, |(at, _)| at + 1);
    (!function.is_empty() && !function.contains('<')).then(|| Frame::Outer(&function[start..]))
}

/// Whether a line names an exception, such as `ValueError: no index`. At the end of a traceback, a class can have any name.
pub(super) fn is_exception(line: &str, ends_traceback: bool) -> bool {
    let (name, message) = line.split_once(':').map_or((line, None), |(name, message)| (name, Some(message)));
    // Node.js writes `TypeError [ERR_INVALID_ARG_TYPE]: …`.
    let name = name.split_once(" [").map_or(name, |(name, _)| name);
    if name.is_empty() || !name.chars().all(|it| it.is_ascii_alphanumeric() || "._$".contains(it)) {
        return false;
    }
    let class = name.rsplit('.').next().unwrap_or(name);
    let is_class =
        class.starts_with(|it: char| it.is_ascii_uppercase()) && class.contains(|it: char| it.is_ascii_lowercase());
    let is_qualified = class != name && message.is_some();
    class.ends_with("Error") || class.ends_with("Exception") || (ends_traceback && (is_class || is_qualified))
}
