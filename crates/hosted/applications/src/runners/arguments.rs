//! Makes a command run only some of its tests. Some runners learn them from variables, and the others from arguments.

use std::fs;
use std::path::Path;

use programs::launch::setup::Setup;

use super::others::CONSOLE_LAUNCHER;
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
    /// The arguments that load our listener.
    pub(crate) listener: &'static [&'static str],
    /// Whether the program keeps the words before `--` for itself.
    pub(crate) needs_dashes: bool,
}

impl Arguments {
    /// Finds the runner among the words of a command, or of the script that it names.
    pub(crate) fn of(words: &[String], folder: &Path) -> Arguments {
        let script = script_of(words, folder).unwrap_or_default();
        let words = Vec::from_iter(up_to_program(words).chain(up_to_program(&script)).chain(main_class(words)));
        let own = FORMATS.iter().find(|format| format.selector.is_some_and(|(word, _)| words.contains(&word)));
        let Some(((word, selector), listener)) = own.and_then(|own| Some((own.selector?, own.listener))) else {
            return Arguments::default();
        };
        Arguments { selector: Some(selector), listener, needs_dashes: word == "cargo" || words[0] == "npm" }
    }

    /// Gives a command its arguments, and the variables of all runners. A script may call any of them.
    pub(crate) fn apply(self, selection: Option<Selection<'_>>, mut arguments: Vec<String>, setup: Setup) -> Setup {
        let selector = self.selector.zip(selection);
        let has_more = selector.is_some() || !self.listener.is_empty();
        if has_more && self.needs_dashes && !arguments.iter().any(|it| it == "--") {
            arguments.push("--".to_owned());
        }
        if let Some((selector, selection)) = selector {
            selector(selection, &mut arguments);
        }
        // The listener's arguments come last, because Jest takes each further word for a reporter.
        let setup = setup.args(arguments).args(self.listener.iter().copied());
        let Some(selection) = selection else { return setup };
        let variable = if let Selection::Only(_) = selection { "SQUALL_TESTS" } else { "SQUALL_SKIPPED" };
        setup.file(NAMES, selection.names().join("\n")).env(variable, NAMES).file(go::FLAG, go::flag(selection))
    }
}

/// Returns JUnit's launcher, if `java` starts it by its name or by its archive.
fn main_class(words: &[String]) -> Option<&'static str> {
    let is_archive = |pair: &[String]| pair[0] == "-jar" && file_name(&pair[1]).starts_with("junit-platform-console");
    let has_launcher = words.iter().any(|word| word == CONSOLE_LAUNCHER) || words.windows(2).any(is_archive);
    (has_launcher && up_to_program(words).last() == Some("java")).then_some(CONSOLE_LAUNCHER)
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
    // Options such as `--workspace` and `--prefix` lead to another file.
    let own = rest.iter().take_while(|word| *word != "--");
    let mut own = own.filter(|word| !["run", "-s", "--silent"].contains(&word.as_str()));
    let name = own.next().filter(|_| own.all(|word| !word.starts_with('-')))?;
    let package: serde_json::Value = serde_json::from_slice(&fs::read(folder.join("package.json")).ok()?).ok()?;
    let words = shlex::split(package["scripts"][name].as_str()?.rsplit("&&").next()?)?;
    (!words.iter().any(|word| word.starts_with('|') || word.ends_with(';'))).then_some(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runners_of_javascript_get_a_pattern_and_the_files() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/runners/jest");
        for (command, name, option, title, files) in [
            ("npx jest", "a › b (c)", "--testNamePattern", r"a\s*›?\s*b\s*\(c\)", ""),
            ("npm test", "[t].js > a", "--testNamePattern", "a", r" \[t\]\.js"),
            ("vitest run", "t.js > a > b", "--testNamePattern", r"a\s*>?\s*b", " t.js"),
            ("bin/mocha", "1 > 0 (404)", "--grep", r"1\s*>?\s*0\s*(\(404\))?", ""),
        ] {
            let expected =
                [format!(r"{option}=(^|\s)({title})\s*${files}"), format!(r"{option}=^(?!([^]*\s)?({title})\s*$)")];
            assert_eq!(added(command, name, &folder), expected);
        }
    }

    /// Returns the arguments that run only one test, and those that leave it out.
    fn added(command: &str, name: &str, folder: &Path) -> [String; 2] {
        let (words, names) = (shlex::split(command).unwrap(), [name.to_owned()]);
        [Selection::Only(&names), Selection::Without(&names)].map(|selection| {
            let mut arguments = Vec::new();
            Arguments::of(&words, folder).selector.expect(command)(selection, &mut arguments);
            arguments.join(" ")
        })
    }

    #[test]
    fn each_runner_gets_its_own_words() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/runners/jest");
        for (command, name, only, without) in [
            ("java -jar lib/junit-platform-console-standalone-1.9.jar", "A.b", "", ""),
            ("cargo test", "app a::b", "--exact a::b", "--skip a::b"),
            ("cargo nextest run", "app a::b", "-E test(=a::b)", "-E not (test(=a::b))"),
            ("ctest", "a", "-R ^(a)$", "-E ^(a)$"),
        ] {
            assert_eq!(added(command, name, &folder), [only, without], "{command}");
        }
        for command in [
            "pytest -q cargo",
            "go test ./cmd/ctest",
            "make mocha",
            "npm test -w a",
            "npm run logged",
            "java -cp junit-platform-console.jar Main",
        ] {
            assert!(Arguments::of(&shlex::split(command).unwrap(), &folder).selector.is_none(), "{command}");
        }
    }
}
