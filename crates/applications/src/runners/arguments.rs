//! Makes a command run only some of its tests. Python, Ruby and Go learn them from variables, and the other runners from arguments.

use std::fs;
use std::path::Path;

use programs::launch::setup::Setup;

use super::selection::{Selection, Selector};
use super::{FORMATS, go};

/// The file from which the plugins read the names.
const NAMES: &str = "/squall-plugins/tests";

/// A script of these is in `package.json`.
const PACKAGE_MANAGERS: [&str; 3] = ["npm", "pnpm", "yarn"];

/// The words that may come before the name of a runner.
const LAUNCHERS: [&str; 12] =
    ["c8", "cargo", "cross-env", "env", "exec", "node", "npm", "npx", "nyc", "pnpm", "run", "yarn"];

/// The way in which one command gets a selection.
#[derive(Clone, Copy, Default)]
pub(crate) struct Arguments {
    pub(crate) selector: Option<Selector>,
    /// Whether the program keeps the words before `--` for itself.
    pub(crate) needs_dashes: bool,
}

impl Arguments {
    /// Finds the runner among the words of a command, or of the script that it names.
    pub(crate) fn of(words: &[String], folder: &Path) -> Arguments {
        let script = script_of(words, folder).unwrap_or_default();
        // An option of Node.js must stand before the files, where no argument of a script can go.
        let of_script = up_to_program(&script).filter(|word| !word.starts_with('-'));
        let words = Vec::from_iter(up_to_program(words).chain(of_script));
        let own = FORMATS.iter().filter_map(|format| format.selector).find(|(word, _)| words.contains(word));
        let needs_dashes = own.is_some_and(|(word, _)| word == "cargo") || words.first() == Some(&"npm");
        Arguments { selector: own.map(|(_, selector)| selector), needs_dashes }
    }

    /// Gives a command its arguments, and the variables of all runners. A script may call any of them.
    pub(crate) fn apply(self, selection: Option<Selection<'_>>, mut arguments: Vec<String>, setup: Setup) -> Setup {
        let Some(selection) = selection else { return setup.args(arguments) };
        if let Some(selector) = self.selector {
            arguments.extend((self.needs_dashes && !arguments.iter().any(|it| it == "--")).then(|| "--".to_owned()));
            selector(selection, &mut arguments);
        }
        let variable = if let Selection::Only(_) = selection { "SQUALL_TESTS" } else { "SQUALL_SKIPPED" };
        let setup = setup.file(NAMES, selection.names().join("\n")).env(variable, NAMES);
        setup.file(go::FLAG, go::flag(selection)).args(arguments)
    }
}

/// Returns the words of a command up to the program that does the work. A later one may be any directory.
fn up_to_program(words: &[String]) -> impl Iterator<Item = &str> {
    let passes_on =
        |word: &str| LAUNCHERS.contains(&file_name(word)) || word.starts_with(['-', '+']) || word.contains('=');
    words.iter().take(words.iter().take_while(|word| passes_on(word)).count() + 1).map(|word| file_name(word))
}

fn file_name(word: &str) -> &str {
    word.rsplit('/').next().unwrap_or(word)
}

/// Returns the last command of the script that `npm test` or `yarn run unit` names. Only that one gets further arguments.
fn script_of(words: &[String], folder: &Path) -> Option<Vec<String>> {
    let (_, rest) = words.split_first().filter(|(program, _)| PACKAGE_MANAGERS.contains(&program.as_str()))?;
    let name = rest.iter().find(|word| *word != "run" && !word.starts_with('-'))?;
    let package: serde_json::Value = serde_json::from_slice(&fs::read(folder.join("package.json")).ok()?).ok()?;
    shlex::split(package["scripts"][name].as_str()?.rsplit("&&").next()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_runner_gets_its_own_words() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/runners/jest");
        for (command, name, only, without) in [
            (
                "npx jest",
                "a › b (c)",
                r"--testNamePattern=(^| )(a b \(c\))$",
                r"--testNamePattern=^(?!(.* )?(a b \(c\))$)",
            ),
            ("npm test", "a", "--testNamePattern=(^| )(a)$", "--testNamePattern=^(?!(.* )?(a)$)"),
            ("vitest run", "t.js > a > b", "--testNamePattern=(^| )(a b)$ t.js", "--testNamePattern=^(?!(.* )?(a b)$)"),
            ("bin/mocha", "b", "--grep=(^| )(b)$", "--grep=^(?!(.* )?(b)$)"),
            ("cargo test", "app a::b", "--exact a::b", "--skip a::b"),
            ("cargo nextest run", "app a::b", "-E test(=a::b)", "-E not (test(=a::b))"),
            ("ctest", "a", "-R ^(a)$", "-E ^(a)$"),
        ] {
            let (words, names) = (shlex::split(command).unwrap(), [name.to_owned()]);
            let added = [Selection::Only(&names), Selection::Without(&names)].map(|selection| {
                let mut arguments = Vec::new();
                Arguments::of(&words, &folder).selector.expect(command)(selection, &mut arguments);
                arguments.join(" ")
            });
            assert_eq!(added, [only, without], "{command}");
        }
        for command in ["pytest -q cargo", "go test ./cmd/ctest", "make mocha"] {
            assert!(Arguments::of(&shlex::split(command).unwrap(), &folder).selector.is_none(), "{command}");
        }
    }
}
