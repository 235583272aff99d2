//! Color on a terminal. It is added last, by the first word of a line, so no report, file or pattern has it.

use std::io::{self, Write};

use clap::{Arg, ArgMatches, ColorChoice, value_parser};
use console::Style;

use crate::inert::inert;

const OPTION: &str = "color";

/// Returns the option that each command has.
pub(super) fn option() -> Arg {
    let help = "Color the output: auto, always or never [default: auto, on a terminal without NO_COLOR or CI]";
    let option = Arg::new(OPTION).long(OPTION).value_name("WHEN").value_parser(value_parser!(ColorChoice));
    option.global(true).hide_possible_values(true).help(help).help_heading("Output")
}

/// Applies that option. By itself, `console` looks for a terminal and for `NO_COLOR`.
pub(super) fn choose(matches: &ArgMatches) {
    let is_on = match matches.try_get_one(OPTION).ok().flatten() {
        Some(ColorChoice::Always) => true,
        Some(ColorChoice::Never) => false,
        _ if is_ci() => false,
        _ => return,
    };
    console::set_colors_enabled(is_on);
    console::set_colors_enabled_stderr(is_on);
}

/// Some CI servers give their jobs a terminal, and still keep only a log.
#[expect(clippy::disallowed_methods, reason = "the variable changes no run")]
pub(super) fn is_ci() -> bool {
    std::env::var_os("CI").is_some_and(|value| !["", "0", "false"].iter().any(|off| value == *off))
}

/// Prints whole lines to stdout. A closed pipe, such as that of `head`, does not fail a campaign.
pub fn print(text: &str) {
    let mut out = io::stdout();
    let _ = out.write_all(painted(&inert(text), &Style::new()).as_bytes()).and_then(|()| out.flush());
}

/// Prints a text and a line end to stderr.
pub(super) fn eprint(text: &str) {
    let _ = writeln!(io::stderr(), "{}", painted(&inert(text), &Style::new().for_stderr()));
}

fn painted(text: &str, plain: &Style) -> String {
    let bold = || plain.clone().bold();
    let styles = [
        (&["PASS", "  ok "][..], bold().green()),
        (&["FAIL", "UNTESTED", "sim: FAILED", "  failed ", "  untested "], bold().red()),
        (&["INTERRUPTED", "sim: INCIDENT", "sim: KNOWN", "warning:", "incident"], bold().yellow()),
        (&["  fault:", "  faults:"], plain.clone().yellow()),
        (&["  replay:", "  repeat", "  tested", "  left", "  note", "  remedy", "  accept"], bold()),
    ];
    let paint = |line: &str| {
        let mut words = styles.iter().flat_map(|(words, style)| words.iter().map(move |word| (word, style)));
        let painted =
            words.find_map(|(word, style)| Some(format!("{}{}", style.apply_to(word), line.strip_prefix(word)?)));
        painted.unwrap_or_else(|| line.to_owned())
    };
    text.split_inclusive('\n').map(paint).collect()
}
