//! The end of a program, in words: the error of its main function, and its backtrace.

use std::process::{ExitCode, Termination};

/// Returns why a main function has failed, in one line, or none if it has succeeded.
///
/// The trait shows an error only by printing it.
pub fn failure_of(result: impl Termination) -> Option<String> {
    let (code, printed) = os::printed_by(|| result.report());
    // `anyhow` appends a backtrace if `RUST_BACKTRACE` is set, and a failure must be the same in each environment.
    let lines = printed.strip_prefix("Error: ").unwrap_or(&printed).lines().map(str::trim);
    let lines: Vec<&str> =
        lines.take_while(|line| *line != "Stack backtrace:").filter(|line| !line.is_empty()).collect();
    (code != ExitCode::SUCCESS).then(|| match lines[..] {
        [] => "main returned an exit code other than 0".to_owned(),
        _ => format!("main returned an error: {}", lines.join(" ")),
    })
}

/// Returns the frames of a backtrace that belong to the program and its libraries.
pub fn frames_of_program(backtrace: &str) -> String {
    let mut frames: Vec<String> = Vec::new();
    for line in backtrace.split_inclusive('\n') {
        match frames.last_mut().filter(|_| line.trim_start().starts_with("at ")) {
            Some(frame) => frame.push_str(line),
            None => frames.push(line.to_owned()),
        }
    }
    // The name of an inlined function can lack its module, and a name without debug information lacks its file.
    let is_in = |frame: &str, places: &[&str]| places.iter().any(|place| frame.contains(place));
    let own = &file!().replace("ending.rs", "program.rs");
    let starts_it = ["squall_async::program", own, "__rust_begin_short_backtrace"];
    let end = frames.iter().position(|frame| is_in(frame, &starts_it)).unwrap_or(frames.len());
    let kernel = frames[..end]
        .iter()
        .rposition(|frame| is_in(frame, &[" os::linux::", "/src/linux/calls/", "/src/linux/traps.rs"]));
    frames[kernel.map_or(0, |last| last + 1)..end].concat()
}
