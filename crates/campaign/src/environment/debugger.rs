//! Debuggers: whether one is attached, and how to start one.

use std::path::Path;
use std::{env, fs};

use sim::Spec;

use super::shell_quoted;

/// Whether a debugger is attached to this process. Only Linux tells; on other systems the answer is always no.
pub(crate) fn is_attached() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    status.lines().filter_map(|line| line.strip_prefix("TracerPid:")).any(|tracer| tracer.trim() != "0")
}

/// Returns a command that runs this program again in a debugger, up to the breakpoint.
pub(crate) fn command(spec: &Spec) -> String {
    let debugger = if spec.has_executables {
        // A program that runs executables has an embedded gdb script that attaches to the node handling the event.
        r#"gdb -ex 'set language c' -ex 'python exec(gdb.parse_and_eval("(char *) &squall_gdb").string())' --args"#
    } else if cfg!(target_os = "linux") {
        "rust-gdb -ex 'break sim::sim_break' -ex run -ex finish --args"
    } else {
        "rust-lldb -o 'breakpoint set --name sim_break' -o run -o finish --"
    };
    // The command of the tests can have secrets. The next process fills the placeholders in.
    let quoted = |text: &std::ffi::OsStr| match text.to_str() {
        Some(text) => shell_quoted(Path::new(&crate::secrets::with_placeholders(text))),
        None => shell_quoted(Path::new(text)),
    };
    let variables = env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("SIM_"));
    let variables = variables.map(|(name, value)| format!("{}={}", name.display(), quoted(&value)));
    let program = env::current_exe().unwrap_or_default().into_os_string();
    let arguments = [program].into_iter().chain(env::args_os().skip(1));
    let words = variables.chain([debugger.to_owned()]).chain(arguments.map(|argument| quoted(&argument)));
    words.collect::<Vec<String>>().join(" ")
}
