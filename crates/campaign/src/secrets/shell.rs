//! What the user's shell gives to a project's tests: its variables, the files `.env`, and the words of this program.

use std::path::Path;
use std::{env, fs};

/// The options whose value is the command of the tests or of a migration.
const OF_TESTS: [&str; 4] = ["--suite", "--command", "--filter", "--migrate"];

/// Returns the variables of the process, without those of Squall, those that describe the package under test, and those that name a
/// directory as if it were a password.
pub(super) fn variables() -> impl Iterator<Item = (String, String)> {
    let all = env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    let is_public = |name: &str| {
        ["SIM_", "SQUALL_HANDOVER", "CARGO_PKG_", "NEXTEST_BINARY_"].iter().any(|prefix| name.starts_with(prefix))
    };
    all.filter(move |(name, _)| !is_public(name) && !["PWD", "OLDPWD"].contains(&name.as_str()))
}

/// Returns the base of the seeds. It can be a commit that another variable holds too, and printed commands repeat it.
#[expect(clippy::disallowed_methods, reason = "the settings have parsed it, and no longer know its text")]
pub(super) fn base() -> Option<String> {
    env::var("SIM_BASE").ok()
}

/// Returns the variables of `.env` and of files such as `.env.test`. Libraries look for them in the directories above too.
pub(super) fn dotenv(directory: &Path) -> Vec<(String, String)> {
    let is_dotenv = |name: &str| name == ".env" || name.starts_with(".env.");
    let mut all = Vec::new();
    for directory in directory.ancestors() {
        let entries = fs::read_dir(directory).into_iter().flatten().flatten();
        let entries = entries.filter(|entry| entry.file_name().to_str().is_some_and(is_dotenv));
        let paths = std::collections::BTreeSet::from_iter(entries.map(|entry| entry.path()));
        let texts = paths.iter().filter(|path| path.is_file()).filter_map(|path| fs::read(path).ok());
        all.extend(texts.flat_map(|text| assignments(&String::from_utf8_lossy(&text))));
    }
    all
}

/// Reads what it can, because each library has its own dialect. A quoted value can have several lines.
pub(super) fn assignments(mut text: &str) -> Vec<(String, String)> {
    let mut all = Vec::new();
    while let Some((before, rest)) = text.split_once('=') {
        let name = before.rsplit('\n').next().and_then(|line| line.split_whitespace().last()).unwrap_or_default();
        let rest = rest.trim_start_matches([' ', '\t']);
        let quoted = rest.chars().next().filter(|it| ['"', '\''].contains(it)).and_then(|quote| {
            let mut ends = rest.match_indices(quote).skip(1).map(|(at, _)| at);
            ends.find(|at| !rest[..*at].ends_with('\\')).map(|end| (&rest[1..end], &rest[end + 1..]))
        });
        let (line, next) = rest.split_once('\n').unwrap_or((rest, ""));
        let (value, next) = quoted.unwrap_or((line.split(" #").next().unwrap_or_default(), next));
        all.push((name.to_owned(), value.trim().replace("\\\"", "\"")));
        text = next;
    }
    all
}

/// Returns the arguments of this program that belong to no other command.
pub(super) fn own_words(arguments: impl Iterator<Item = String>) -> Vec<String> {
    let mut is_value = false;
    let is_own = |word: &String| {
        let was_value = std::mem::replace(&mut is_value, OF_TESTS.contains(&word.as_str()));
        !was_value && !OF_TESTS.contains(&word.split('=').next().unwrap_or_default())
    };
    arguments.take_while(|word| word != "--").filter(is_own).collect()
}
