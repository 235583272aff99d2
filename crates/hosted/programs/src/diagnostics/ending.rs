//! The end of a program, in words: the error of its main function, and its backtrace.

use std::process::{ExitCode, Termination};

use os::message::Exit;

use super::lines::{is_of_dependency, shown};

const ERROR_CHARACTERS_MAX: usize = 2_000;

/// Returns the end of a main function with an error or a code other than 0, in one line, or none if it has succeeded.
///
/// The trait shows an error only by printing it.
pub fn failure_of(result: impl Termination) -> Option<Exit> {
    let (code, printed) = os::printed_by(|| result.report());
    // `anyhow` appends a backtrace if `RUST_BACKTRACE` is set, and a failure must be the same in each environment.
    let lines = printed.strip_prefix("Error: ").unwrap_or(&printed).lines().map(str::trim);
    let lines: Vec<&str> =
        lines.take_while(|line| *line != "Stack backtrace:").filter(|line| !line.is_empty()).collect();
    let reason = match lines[..] {
        [] => "main returned an exit code other than 0".to_owned(),
        _ => format!("main returned an error: {}", shortened(lines.join(" "))),
    };
    // An `ExitCode` does not tell its number.
    (1..=u8::MAX).find(|number| ExitCode::from(*number) == code).map(|code| Exit::new(reason, code))
}

/// An error can contain a whole file, and its text becomes a part of the stored case.
pub fn shortened(text: String) -> String {
    match text.char_indices().nth(ERROR_CHARACTERS_MAX) {
        Some((end, _)) => format!("{} ({} more characters)", &text[..end], text[end..].chars().count()),
        None => text,
    }
}

/// Returns the end of a sentence about the exit of a program.
pub fn after_line(last: Option<String>) -> String {
    last.map(|line| format!(" after the line {:?}", shortened(line))).unwrap_or_default()
}

/// Ends the run at a limit of the harness. `limit` is a sentence about the process, without its subject.
pub fn give_up(limit: &str, way_out: &str, backtrace: &str) -> ! {
    sim::not_simulated(&format!("{limit}.\nway out: {way_out}"), backtrace)
}

/// Ends the run, because the real machine has refused something. A low limit of this process is then the most likely cause.
pub fn give_up_on_host(limit: &str, way_out: &str) -> ! {
    match &os::host_limits()[..] {
        [] => give_up(limit, way_out, ""),
        limits => give_up(limit, &format!("raise `{}`; or else {way_out}", limits.join("` or `")), ""),
    }
}

/// Splits a backtrace into frames: a function, and a line with its place if that is known.
fn frames(backtrace: &str) -> Vec<String> {
    let mut frames: Vec<String> = Vec::new();
    for line in backtrace.split_inclusive('\n') {
        match frames.last_mut().filter(|_| line.trim_start().starts_with("at ")) {
            Some(frame) => frame.push_str(line),
            None => frames.push(line.to_owned()),
        }
    }
    frames
}

/// Returns the innermost function of a backtrace that belongs to the project, or else to a dependency, with its line if that is known.
pub fn innermost_function(backtrace: &str) -> Option<String> {
    let frames = frames(&frames_of_program(backtrace));
    let mut functions = frames.iter().filter_map(|frame| {
        let (function, place) = frame.split_once('\n').unwrap_or((frame, ""));
        let (function, place) = (function.split_once(": ")?.1, place.trim().strip_prefix("at ").unwrap_or_default());
        let is_standard =
            ["std::", "core::", "alloc::"].iter().any(|it| function.trim_start_matches('<').starts_with(it));
        let is_rust = place.contains(".rs:") || (place.is_empty() && function.contains("::"));
        (is_rust && !is_standard && !place.starts_with("/rustc/")).then_some((function, place))
    });
    let (function, place) = functions.clone().find(|(_, place)| !is_of_dependency(place)).or(functions.next())?;
    Some(if place.is_empty() { function.to_owned() } else { format!("{function} at {}", shown(place)) })
}

/// Returns the frames of a backtrace that belong to the program and its libraries.
pub fn frames_of_program(backtrace: &str) -> String {
    let mut frames = frames(backtrace);
    // The name of an inlined function can lack its module, and a name without debug information lacks its file.
    let is_in = |frame: &str, places: &[&str]| places.iter().any(|place| frame.contains(place));
    let own = &file!().replace("diagnostics/ending.rs", "builder/program.rs");
    let starts_it = ["squall_programs::builder::program", own, "__rust_begin_short_backtrace"];
    let end = frames.iter().position(|frame| is_in(frame, &starts_it)).unwrap_or(frames.len());
    frames.truncate(end);
    // The runtime calls the program through dozens of frames.
    let runtime = [" tokio::", "/tokio-1.", " std::", " core::", " <core::", "at /rustc/", "__rust_try"];
    while frames.pop_if(|frame| is_in(frame, &runtime)).is_some() {}
    let kernel = [" os::linux::", "/src/linux/calls/", "/src/linux/entry/traps.rs"];
    let kernel = [kernel, [" intercept::functions", "/crates/harness/intercept/src/", "/squall-intercept-"]].concat();
    let start = frames.iter().rposition(|frame| is_in(frame, &kernel)).map_or(0, |last| last + 1);
    // The engine needs the mark at the end of a panic's own frames.
    let is_noise = |frame: &str| is_in(frame, &[" std::sys::", " <unknown>"]) && !frame.contains("short_backtrace");
    frames.into_iter().skip(start).filter(|frame| !is_noise(frame)).collect()
}
