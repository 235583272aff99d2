//! The steps of a tutorial. Each code block must have one of the forms below. The test fails for other blocks, so it
//! never skips one.
//!
//! | in the document | step |
//! |---|---|
//! | a path in bold code on its own line, then a block in any language | creates this file |
//! | a path in bold code on its own line, then a `diff` block | changes this file, which contains the old lines once |
//! | a `console` block with one line that starts with `$ ` | runs a command |
//! | a `text` block | the output of the command above; `…` stands for omitted lines |
//! | a line `<!-- not run: REASON -->`, then any block | nothing, and neither is the `text` block of such a command |

use super::{read, root};

const NOT_RUN: &str = "<!-- not run: ";

/// A step of the reader.
pub enum Step {
    /// Writes a file.
    Write { path: String, text: String },
    /// Edits a file.
    Edit { path: String, before: String, after: String },
    /// Runs a command, which prints this sample.
    Run { command: String, sample: Option<String> },
}

/// Reads the steps of a document, in order.
pub fn steps(document: &str) -> Vec<Step> {
    parse(&read(&root().join(document)))
}

impl Step {
    /// Whether this is a command that adds a dependency.
    pub fn adds_dependency(&self) -> bool {
        matches!(self, Step::Run { command, .. } if command.starts_with("cargo add "))
    }

    /// Whether this is a command that must fail.
    pub fn fails(&self) -> bool {
        matches!(self, Step::Run { sample: Some(sample), .. } if sample.contains("sim: FAILED "))
    }
}

fn parse(text: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    let mut path: Option<String> = None;
    let (mut is_after_command, mut is_skipped) = (false, false);
    let mut lines = text.lines();
    while let Some(line) = lines.next() {
        let Some(kind) = line.strip_prefix("```") else {
            if !line.is_empty() {
                assert!(path.is_none(), "expected a block after {path:?}, received: {line}");
                path = line.strip_prefix("**`").and_then(|line| line.strip_suffix("`**")).map(str::to_owned);
                is_after_command = false;
                is_skipped = line.starts_with(NOT_RUN) || is_skipped && path.is_some();
            }
            continue;
        };
        let block: Vec<&str> = lines.by_ref().take_while(|line| *line != "```").collect();
        is_skipped &= !is_after_command || kind == "text";
        match (kind, path.take()) {
            _ if is_skipped => is_skipped = kind == "console",
            ("diff", Some(path)) => {
                let (before, after) = (side(&block, '+'), side(&block, '-'));
                steps.push(Step::Edit { path, before, after });
            }
            (language, Some(path)) if language != "console" => steps.push(Step::Write { path, text: joined(&block) }),
            ("console", None) => {
                let command = block.first().and_then(|line| line.strip_prefix("$ ")).filter(|_| block.len() == 1);
                let command = command.unwrap_or_else(|| panic!("one line behind `$ `, not: {block:?}")).to_owned();
                steps.push(Step::Run { command, sample: None });
            }
            ("text", None) if is_after_command => {
                let Some(Step::Run { sample, .. }) = steps.last_mut() else { unreachable!("a command was just read") };
                assert!(sample.replace(joined(&block)).is_none(), "expected one sample for each command: {block:?}");
            }
            (kind, path) => panic!("a block `{kind}` under {path:?}: {block:?}"),
        }
        is_after_command = kind == "console";
    }
    assert!(path.is_none(), "expected a block after {path:?}");
    steps
}

fn joined(lines: &[&str]) -> String {
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// One side of a diff, without the lines of the `other` side.
fn side(block: &[&str], other: char) -> String {
    let is_marked = |line: &&str| line.starts_with(['+', '-', ' ']);
    assert!(block.iter().all(is_marked), "lines of a diff begin with `+`, `-` or a space: {block:?}");
    let lines: Vec<&str> = block.iter().filter(|line| !line.starts_with(other)).map(|line| &line[1..]).collect();
    joined(&lines)
}

/// Compares the words of a sample with a printed text, line by line and in order. It ignores numbers, names and times. It
/// also ignores plans, traces, and the lines of a causal trace without a witness. All these change with the simulator.
///
/// # Panics
/// If a line of the sample is missing.
pub fn compare(sample: &str, printed: &str) {
    let mut lines = printed.lines();
    for expected in sample.lines().filter(|line| is_stable(line)) {
        let found = lines.any(|line| words(line) == words(expected));
        assert!(found, "expected a line like `{expected}`, in this order, in:\n{printed}");
    }
}

fn is_stable(line: &str) -> bool {
    let differs = ["     ", "  plan:"].iter().any(|start| line.starts_with(start));
    let is_traced = line.starts_with(|first: char| first.is_ascii_digit());
    !differs && !is_traced && !words(line).is_empty()
}

/// The words of a line. They have at least four letters, because units are shorter. Hexadecimal numbers are not words.
/// Neither is "cut short": a slow machine shrinks less within the time limit.
fn words(line: &str) -> Vec<&str> {
    let line = line.strip_suffix(", cut short)").unwrap_or(line);
    let words = line.split(|character: char| !character.is_ascii_alphabetic());
    words.filter(|word| word.len() > 3 && !word.bytes().all(|letter| letter.is_ascii_hexdigit())).collect()
}

#[test]
fn unknown_forms_of_blocks_are_refused() {
    let refused = [
        "```rust\nfn main() {}\n```",
        "**`a.rs`**\n\nA word between.\n\n```rust\n```",
        "**`a.rs`**",
        "**`a.rs`**\n\n```console\n$ cargo test\n```",
        "**`a.rs`**\n\n```diff\nno mark\n```",
        "```console\ncargo test\n```",
        "```console\n$ cargo test\n$ cargo run\n```",
        "```text\nof no command\n```",
        "```console\n$ cargo test\n```\n\nA word between.\n\n```text\nok\n```",
        "```sh\ncargo test\n```",
    ];
    for text in refused {
        assert!(std::panic::catch_unwind(|| parse(text)).is_err(), "{text}");
    }
    let accepted = "**`a.rs`**\n\n```diff\n one\n-two\n+three\n```\n\n```console\n$ cargo test\n```\n\n```text\nsim: FAILED lock\n```\n";
    let steps = parse(accepted);
    let [Step::Edit { path, before, after }, run] = &steps[..] else { panic!("two steps") };
    assert_eq!((path.as_str(), before.as_str(), after.as_str()), ("a.rs", "one\ntwo\n", "one\nthree\n"));
    assert!(run.fails());
    let command = "```console\n$ true\n```\n\n";
    assert_eq!(parse(&format!("{NOT_RUN}slow -->\n{command}```text\nok\n```\n\n{command}")).len(), 1);
    assert_eq!(parse(&format!("{NOT_RUN}slow -->\n{command}{command}")).len(), 1);
}

#[test]
fn samples_are_compared_by_their_words_in_order() {
    let printed = "   Compiling lock\n>    0.1s  c1  Acquired(c1#2)\nsim: FAILED lock  seed 0x00000000deadbeef\n  plan:   no faults\n  \
                   shrunk: 9 -> 1 faults   (8 runs, 10.0 s, cut short)\n";
    let sample = ">    2.987s  c3        Acquired(c3#60)\nsim: FAILED lock  seed 0x2a\n  plan:   a crash\n";
    compare(&format!("…\n{sample}  shrunk: 7 -> 0 faults   (9 runs, 0.1 s)\n"), printed);
    let differs = ["sim: FAILED clock  seed 0x2a", "sim: FAILED lock  seed 0x2a\n>  Acquired"];
    for sample in differs {
        assert!(std::panic::catch_unwind(|| compare(sample, printed)).is_err(), "{sample}");
    }
}
