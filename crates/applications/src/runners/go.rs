//! The variables that make `go test` run its tests, and run them alike each time. Each command gets them, because a script may call Go.

/// With any `-count`, Go prints no cached result in place of a test.
pub const UNCACHED: &str = "-count=1";

/// The path of the script that announces each test program.
pub(crate) const STARTER: &str = "/squall-plugins/go-exec";

/// Go names its index of a package by the size and time of each file in that directory, even of a log:
///
/// 1. `squall test -- go test ./... | tee log` finds a failure, and prints it, so `log` grows.
/// 2. Squall repeats the run, and Go writes another index to another path.
/// 3. The two runs differ.
const NO_INDEX: &str = "goindex=0";

/// Returns the flags with which Go also tells of each test as it goes. While it tests several packages at once, it holds their output back.
pub(crate) fn flags_for_delays() -> String {
    format!("{UNCACHED} -test.v -p=1 -exec={STARTER}")
}

/// Returns the variables to set. The user's own settings come last, and so prevail.
pub fn variables(
    flags: &str,
    variable: impl Fn(&str) -> Option<String>,
    read: impl Fn(&str) -> Option<String>,
) -> [(&'static str, String); 2] {
    let variable = |name: &str| variable(name).filter(|value| !value.is_empty());
    // `go env -w` writes this file, and the variable would hide it.
    let stored = || {
        let folder = variable("XDG_CONFIG_HOME").or_else(|| Some(variable("HOME")? + "/.config"));
        let text = read(&variable("GOENV").or_else(|| Some(folder? + "/go/env"))?)?;
        text.lines().rev().find_map(|line| line.strip_prefix("GOFLAGS=")).map(str::to_owned)
    };
    [
        ("GOFLAGS", variable("GOFLAGS").or_else(stored).map_or(flags.to_owned(), |own| format!("{flags} {own}"))),
        ("GODEBUG", variable("GODEBUG").map_or(NO_INDEX.to_owned(), |own| format!("{NO_INDEX},{own}"))),
    ]
}
