//! Color on a terminal. It is added last, by the tone of each row.

use std::io::{self, Write};

use clap::{Arg, ArgMatches, ColorChoice, value_parser};
use console::Style;

use crate::inert::inert;
use crate::rows::{Row, Rows, Tone};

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

/// Prints rows to stdout. A closed pipe, such as that of `head`, does not fail a campaign.
pub fn print(rows: &Rows) {
    let mut out = io::stdout();
    let _ = out.write_all(painted(&rows.0, &Style::new()).as_bytes()).and_then(|()| out.flush());
}

/// Prints rows to stderr.
pub(super) fn eprint(rows: &[Row]) {
    let _ = io::stderr().write_all(painted(rows, &Style::new().for_stderr()).as_bytes());
}

fn painted(rows: &[Row], plain: &Style) -> String {
    let style = |tone| match tone {
        Tone::Good => plain.clone().bold().green(),
        Tone::Bad => plain.clone().bold().red(),
        Tone::Doubt => plain.clone().bold().yellow(),
        Tone::Fault => plain.clone().yellow(),
        Tone::Label => plain.clone().bold(),
    };
    let line = |row: &Row| match row.parts() {
        (Some((tone, lead)), rest) => format!("{}{rest}\n", style(tone).apply_to(lead)),
        (None, text) => format!("{text}\n"),
    };
    inert(&String::from_iter(rows.iter().map(line)))
}
