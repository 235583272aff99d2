//! minitest and RSpec. Our plugin prints their results as TAP.

use programs::launch::setup::Setup;

use super::format::{RunnerFormat, SILENT, number};

const PLUGIN: &str = "/squall-plugins/ruby.rb";

/// Lets each Ruby load the plugin. Takes the user's own `RUBYOPT`.
pub(crate) fn install_plugin(setup: Setup, options: Option<&String>) -> Setup {
    let options = format!("-r{PLUGIN} {}", options.map_or("", String::as_str));
    setup.file(PLUGIN, include_str!("plugins/ruby.rb")).env("RUBYOPT", options.trim_end())
}

pub(super) const MINITEST: RunnerFormat = RunnerFormat {
    count: |line, _| match line.words[..] {
        [tests, "runs", _, "assertions", ..] => Some(number(tests)? - line.sum_of(&["skips"])),
        _ => None,
    },
    ..SILENT
};

pub(super) const RSPEC: RunnerFormat = RunnerFormat {
    count: |line, _| match line.words[..] {
        [tests, "example" | "examples", _, "failure" | "failures", ..] => {
            Some(number(tests)? - line.sum_of(&["pending"]))
        }
        _ => None,
    },
    failed_test: &["rspec "],
    ..SILENT
};
