//! The place of each thread, in the few frames that a reader of the project knows.

use std::collections::BTreeMap;

use os::delay::ThreadStack;
use programs::code::backtrace::{self, Frame};

use super::record::TestRecord;

/// The innermost frames that are shown. The innermost ones of the project follow.
const INNERMOST: usize = 4;
const OF_PROJECT: usize = 2;

/// Parts of the paths of the runtimes of Rust, C and Node.js, and of the threads and the test runners of Python.
const OF_RUNTIME: [&str; 14] = [
    "/deps/uv/",
    "/deps/v8/",
    "/unittest/case.py",
    "/unittest/suite.py",
    "/_pytest/",
    "-packages/pytest/",
    "/pluggy/",
    "/rustc/",
    "/rustlib/",
    "/sysdeps/",
    "./nptl/",
    "/usr/include/",
    "/threading.py",
    "<frozen ",
];

/// The beginnings of their functions, for a program without lines.
const RUNTIME_FUNCTIONS: [&str; 10] =
    ["std::", "core::", "alloc::", "test::", "<std::", "<core::", "<alloc::", "v8::", "node::", "_"];

/// Those of the runtime of Go.
const OF_GO: [&str; 5] = ["runtime.", "runtime/", "testing.", "syscall.", "internal/"];

/// Parts of the paths of installed packages.
const OF_PACKAGES: [&str; 4] = ["-packages/", "/node_modules/", "/vendor/", "/.cargo/"];

pub(super) struct ThreadPlace {
    pub(super) id: u32,
    pub(super) name: String,
    /// What it waits for, as a sentence.
    pub(super) state: String,
    pub(super) has_run: bool,
    /// The innermost one comes first.
    pub(super) frames: Vec<String>,
    /// The innermost line of the project, or else of a library.
    pub(super) own_line: Option<String>,
}

/// Returns the threads that a run has shown, beginning with those that have run last.
pub(super) fn of(record: &TestRecord, folder: &str) -> Vec<ThreadPlace> {
    let Some((stacks, line)) = &record.stacks else { return Vec::new() };
    let mut of_python = of_python(&record.lines[*line..]);
    let place = |(stack, native): (&ThreadStack, Vec<Frame>)| {
        let (frames, own_line) = abridged(of_python.remove(&stack.pointer).unwrap_or(native), folder);
        let (id, name, state) = (stack.thread.id, stack.thread.to_string(), stack.state.clone());
        ThreadPlace { id, name, state, has_run: stack.has_run, frames, own_line }
    };
    stacks.iter().zip(backtrace::of(stacks)).map(place).collect()
}

/// Reads the output of `faulthandler`, which names each thread by its pointer.
fn of_python(lines: &[String]) -> BTreeMap<u64, Vec<Frame>> {
    let mut threads = Vec::<(u64, Vec<Frame>)>::new();
    for line in lines.iter().skip_while(|line| !line.contains("Fatal Python error")) {
        let pointer = line.split_once("hread 0x").and_then(|(_, rest)| rest.split(' ').next());
        if let Some(Ok(pointer)) = pointer.map(|digits| u64::from_str_radix(digits, 16)) {
            threads.push((pointer, Vec::new()));
        } else if let Some(((_, frames), frame)) = threads.last_mut().zip(python_frame(line)) {
            frames.push(frame);
        }
    }
    // A forked child has the pointer of its parent. The running thread prints first, and its stack is the first one too.
    threads.into_iter().rev().collect()
}

fn python_frame(line: &str) -> Option<Frame> {
    let (file, rest) = line.strip_prefix("  File \"")?.rsplit_once("\", line ")?;
    let (number, function) = rest.split_once(" in ")?;
    Some(Frame { function: Some(function.to_owned()), line: Some((file.to_owned(), number.parse().ok()?)) })
}

/// Returns the frames that are shown, and the [own line](ThreadPlace::own_line).
fn abridged(mut frames: Vec<Frame>, folder: &str) -> (Vec<String>, Option<String>) {
    frames.retain(|frame| !is_of_runtime(frame));
    frames.dedup_by(|outer, inner| outer.line.is_some() && outer.line == inner.line);
    let is_own = |frame: &&Frame| {
        let is_in_project = |file: &str| file.starts_with(folder) || !file.starts_with('/');
        frame
            .line
            .as_ref()
            .is_some_and(|(file, _)| is_in_project(file) && !OF_PACKAGES.iter().any(|it| file.contains(it)))
    };
    let (inner, outer) = frames.split_at(frames.len().min(INNERMOST));
    let shown = inner.iter().chain(outer.iter().filter(is_own).take(OF_PROJECT));
    let describe = |frame: &Frame| {
        let function = frame.function.as_deref().map(|name| format!("in {}", shortened(name)));
        Vec::from_iter(line_of(frame, folder).into_iter().chain(function)).join(" ")
    };
    let own_line = frames.iter().find(is_own).or(frames.first()).and_then(|frame| line_of(frame, folder));
    (shown.map(describe).collect(), own_line)
}

fn is_of_runtime(Frame { function, line }: &Frame) -> bool {
    match (line, function) {
        // The path of Go's runtime is also that of tokio's.
        (_, Some(name)) if OF_GO.iter().any(|start| name.starts_with(start)) => true,
        (Some((file, _)), _) => OF_RUNTIME.iter().any(|part| file.contains(part)),
        // A name without a path is one of the C library.
        (None, Some(name)) => {
            let name = name.trim_start_matches("non-virtual thunk to ");
            !name.contains([':', '.']) || RUNTIME_FUNCTIONS.iter().any(|start| name.starts_with(start))
        }
        (None, None) => true,
    }
}

/// A report must not depend on the place of the project, or of an installed package.
fn line_of(frame: &Frame, folder: &str) -> Option<String> {
    let (file, number) = frame.line.as_ref()?;
    let of_crate = file.split_once("/registry/src/").and_then(|(_, rest)| Some(rest.split_once('/')?.1));
    let of_package = of_crate.or_else(|| Some(file.rsplit_once("-packages/")?.1));
    let short = of_package.or_else(|| file.strip_prefix(folder)?.strip_prefix('/')).unwrap_or(file);
    Some(format!("{short}:{number}"))
}

/// Drops the arguments of a function of C++, and cuts a long list of types.
fn shortened(function: &str) -> String {
    const CHARACTERS_MAX: usize = 100;
    let function = &function.replace("(anonymous namespace)::", "");
    // Go has the receiver of a method in parentheses.
    let name = function.split_once('(').map(|(name, _)| name).filter(|name| !name.is_empty() && !name.ends_with('.'));
    let name = name.unwrap_or(function);
    name.char_indices().nth(CHARACTERS_MAX).map_or(name.to_owned(), |(end, _)| format!("{}…", &name[..end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn function_loses_its_arguments_and_keeps_its_receiver() {
        assert_eq!(["pool::run(int)", "pond.(*pool).worker"].map(shortened), ["pool::run", "pond.(*pool).worker"]);
    }

    #[test]
    fn threads_of_python_keep_the_lines_of_the_project() {
        let dump = r#"Fatal Python error: Aborted
Thread 0x00007f01 (most recent call first):
  File "/usr/lib/python3.11/threading.py", line 320 in wait
  File "/app/server.py", line 12 in serve
  File "/usr/lib/python3.11/threading.py", line 995 in _bootstrap
Current thread 0x00007f02 (most recent call first):
  File "/app/.venv/lib/python3.11/site-packages/redis/client.py", line 7 in get
  File "/app/test_server.py", line 30 in test_get"#;
        let threads = of_python(&Vec::from_iter(dump.lines().map(String::from)));
        assert_eq!(abridged(threads[&0x7f01].clone(), "/app").0, ["server.py:12 in serve"]);
        let (frames, own_line) = abridged(threads[&0x7f02].clone(), "/app");
        assert_eq!(frames, ["redis/client.py:7 in get", "test_server.py:30 in test_get"]);
        assert_eq!(own_line.as_deref(), Some("test_server.py:30"));
    }
}
