//! The commands in a block.

use std::ffi::OsString;
use std::fmt::Display;

use crate::page::{Block, Page};

/// Checks that a program accepts each of its commands in the manual. `parse` gets the words behind the name of the program.
///
/// # Panics
/// If it refuses one, or has none.
pub fn assert_commands_parse<T, E: Display>(program: &[&str], parse: impl Fn(Vec<OsString>) -> Result<T, E>) {
    let (mut count, mut refused) = (0, Vec::new());
    for Page { path, blocks } in Page::all() {
        for block in &blocks {
            for command in block.commands() {
                let Some(arguments) = command.arguments_of(program) else { continue };
                count += 1;
                let error = parse(arguments.iter().map(OsString::from).collect()).err();
                refused.extend(error.map(|error| format!("{path}:{}: {}: {error}", block.line, command.0.join(" "))));
            }
        }
    }
    assert!(count > 0, "the manual has no command of {program:?}");
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

/// The name of a program and its arguments, without variables and redirections.
#[derive(PartialEq, Debug)]
pub(crate) struct Command(pub Vec<String>);

impl Command {
    pub fn arguments_of(&self, program: &[&str]) -> Option<&[String]> {
        self.0.split_at_checked(program.len()).filter(|(name, _)| *name == program).map(|(_, arguments)| arguments)
    }
}

impl Block {
    /// Returns the commands behind `$ ` in a `console` block, and those of a shell script that is no file.
    pub fn commands(&self) -> Vec<Command> {
        let prompt = match self.language.as_str() {
            "console" => "$ ",
            "sh" | "bash" | "shell" if self.file.is_none() => "",
            _ => return Vec::new(),
        };
        self.text.replace("\\\n", "").lines().filter_map(|line| line.strip_prefix(prompt)).flat_map(split).collect()
    }
}

fn split(line: &str) -> Vec<Command> {
    let words = shlex::split(line).unwrap_or_else(|| panic!("expected balanced quotes: {line}"));
    let command = |words: &[String]| {
        let words = words.iter().skip_while(|word| word.contains('='));
        words.take_while(|word| !word.trim_start_matches('2').starts_with(['<', '>'])).cloned().collect()
    };
    let parts = words.split(|word| ["&&", "||", "|", ";"].contains(&word.as_str()));
    parts.map(command).map(Command).filter(|command| !command.0.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_has_its_commands_without_variables_redirections_and_comments() {
        let text =
            "```console\n$ rm a && SIM_DIR=b squall replay \\\n  --with 'crash n1' 2>&1 | head # why\nits output\n```";
        let words = Vec::from_iter(Page::parse("page.md", text).blocks[0].commands().into_iter().map(|it| it.0));
        assert_eq!(words, [&["rm", "a"][..], &["squall", "replay", "--with", "crash n1"], &["head"]]);
    }

    #[test]
    #[should_panic(expected = ": squall fuzz ")]
    fn command_that_its_program_refuses_is_named() {
        assert_commands_parse(&["squall"], |words| if words[0] == "fuzz" { Err("unknown command") } else { Ok(()) });
    }
}
