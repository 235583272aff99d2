//! minitest and RSpec. They number their failures as Mocha does.

use super::format::{RunnerFormat, SILENT, number};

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
