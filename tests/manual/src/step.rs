//! The blocks of a page as the steps of a reader. A page that a test follows has only the forms below, so no block is skipped unnoticed.
//!
//! | in the page | step |
//! |---|---|
//! | a path in bold code on its own line, then a block in any language | creates this file |
//! | a path in bold code on its own line, then a `diff` block | changes this file, which contains the old lines once |
//! | a `console` block with one line that starts with `$ ` | runs a command |
//! | a `text` block | the output of the command above; `…` stands for omitted lines |
//! | a Rust block without a path | nothing: it is an excerpt |
//! | a line `<!-- not run: REASON -->`, then any block | nothing, and neither is the `text` block of such a command |

use std::collections::BTreeMap;

use crate::page::{Block, Page};

/// A step of the reader.
pub enum Step {
    /// Writes a file.
    Write {
        /// The name of the file.
        path: String,
        /// Its content.
        text: String,
    },
    /// Edits a file.
    Edit {
        /// The name of the file.
        path: String,
        /// The old lines.
        before: String,
        /// The new lines.
        after: String,
    },
    /// Runs a command.
    Run {
        /// A line for the shell.
        command: String,
        /// A part of what it prints.
        sample: Option<String>,
    },
}

/// Reads the steps of a page, in order.
///
/// # Panics
/// If a block has an unknown form.
pub fn steps(page: &str) -> Vec<Step> {
    Page::read(page).steps()
}

/// Returns the files after these steps.
pub fn files_after(steps: &[Step]) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for step in steps {
        match step {
            Step::Write { path, text } => drop(files.insert(path.clone(), text.clone())),
            Step::Edit { path, before, after } => {
                let text = files.get_mut(path).unwrap_or_else(|| panic!("{path} is edited before it exists"));
                *text = replaced(path, text, before, after);
            }
            Step::Run { .. } => {}
        }
    }
    files
}

/// Replaces a text that occurs once in a file.
pub fn replaced(file: &str, text: &str, before: &str, after: &str) -> String {
    assert_eq!(text.matches(before).count(), 1, "{file} must contain this once: {before}");
    text.replace(before, after)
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

    /// Returns the step of a block that writes or edits a file.
    pub(crate) fn of_file(block: &Block) -> Option<Step> {
        let path = block.file.clone().filter(|_| !block.is_excused)?;
        match block.language.as_str() {
            "console" => None,
            "diff" => Some(Step::Edit { path, before: side(&block.text, '+'), after: side(&block.text, '-') }),
            _ => Some(Step::Write { path, text: block.text.clone() }),
        }
    }
}

impl Page {
    fn steps(&self) -> Vec<Step> {
        let (mut steps, mut blocks) = (Vec::new(), self.blocks.iter().peekable());
        while let Some(block) = blocks.next() {
            let is_command = block.language == "console";
            let sample = blocks.next_if(|next| is_command && next.is_adjacent && next.language == "text");
            let line = block.text.strip_prefix("$ ").map(str::trim_end).filter(|line| !line.contains('\n'));
            if let Some(step) = Step::of_file(block) {
                steps.push(step);
            } else if !block.is_excused && block.language != "rust" {
                let command = line.filter(|_| is_command && block.file.is_none()).unwrap_or_else(|| {
                    panic!("{}:{}: expected a file, one command, or `<!-- not run: REASON -->`", self.path, block.line)
                });
                steps.push(Step::Run { command: command.to_owned(), sample: sample.map(|it| it.text.clone()) });
            }
        }
        steps
    }
}

/// Returns one side of a diff, without the lines of the `other` side.
fn side(diff: &str, other: char) -> String {
    let is_marked = |line: &str| line.starts_with(['+', '-', ' ']);
    assert!(diff.lines().all(is_marked), "lines of a diff begin with `+`, `-` or a space:\n{diff}");
    diff.split_inclusive('\n').filter(|line| !line.starts_with(other)).map(|line| &line[1..]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Vec<Step> {
        Page::parse("page.md", text).steps()
    }

    #[test]
    fn each_followed_page_has_only_known_forms() {
        let count: usize = crate::followed::all().iter().map(|page| steps(page).len()).sum();
        assert!(count > 100, "expected hundreds of steps, found {count}");
    }

    #[test]
    fn unknown_forms_of_blocks_are_refused() {
        let refused = [
            "**`a.toml`**\n\nA word between.\n\n```toml\n```",
            "**`a.rs`**\n\n```console\n$ cargo test\n```",
            "**`a.rs`**\n\n```diff\nno mark\n```",
            "```console\ncargo test\n```",
            "```console\n$ cargo test\n$ cargo run\n```",
            "```text\nof no command\n```",
            "```console\n$ cargo test\n```\n\nA word between.\n\n```text\nok\n```",
            "```console\n$ cargo test\n```\n\n```text\nok\n```\n\n```text\nagain\n```",
            "```sh\ncargo test\n```",
        ];
        for text in refused {
            assert!(std::panic::catch_unwind(|| parse(text)).is_err(), "{text}");
        }
    }

    #[test]
    fn diff_is_an_edit_and_text_is_the_output_of_its_command() {
        let diff = "**`a.rs`**\n\n```diff\n one\n-two\n+three\n```\n\n";
        let steps = parse(&format!("{diff}```console\n$ cargo test\n```\n\n```text\nsim: FAILED lock\n```\n"));
        let [Step::Edit { path, before, after }, run] = &steps[..] else { panic!("two steps") };
        assert_eq!((path.as_str(), before.as_str(), after.as_str()), ("a.rs", "one\ntwo\n", "one\nthree\n"));
        assert!(run.fails());
    }

    #[test]
    fn marker_excuses_one_command_with_its_output() {
        let command = "```console\n$ true\n```\n\n";
        assert_eq!(parse(&format!("<!-- not run: slow -->\n{command}```text\nok\n```\n\n{command}")).len(), 1);
        assert_eq!(parse(&format!("<!-- not run: slow -->\n{command}{command}")).len(), 1);
    }
}
