//! The Rust sources of this repository as text, for tests that read them.

use std::fs;
use std::iter;
use std::path::PathBuf;

pub use crate::program::root;

/// A Rust file.
pub struct Source {
    pub path: PathBuf,
    pub text: String,
}

/// Returns all Rust files below a directory of the repository.
pub fn sources(directory: &str) -> Vec<Source> {
    let read = |path| Source { text: fs::read_to_string(&path).expect("a source is text"), path };
    files(directory, "rs").into_iter().map(read).collect()
}

/// Returns all files with an extension below a directory of the repository, except for those of git and of builds.
pub fn files(directory: &str, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut directories = vec![root().join(directory)];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(&directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display())) {
            let path = entry.expect("an entry can be read").path();
            if path.is_dir() && !path.ends_with("target") && !path.ends_with(".git") {
                directories.push(path);
            } else if path.extension().is_some_and(|found| found == extension) {
                found.push(path);
            }
        }
    }
    assert!(!found.is_empty(), "{directory} has files that end with .{extension}");
    found
}

/// Removes the comments from Rust code. Strings stay as they are.
pub fn without_comments(text: &str) -> String {
    stripped(text, true)
}

/// Rust code without its comments and its string literals.
pub fn without_comments_or_strings(text: &str) -> String {
    stripped(text, false)
}

fn stripped(text: &str, keeps_strings: bool) -> String {
    let mut code = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let (kept, length) = match first {
            _ if rest.starts_with("//") => (false, rest.find('\n').unwrap_or(rest.len())),
            _ if rest.starts_with("/*") => (false, rest.find("*/").map_or(rest.len(), |end| end + 2)),
            _ if rest.starts_with("r#\"") => (keeps_strings, rest.find("\"#").map_or(rest.len(), |end| end + 2)),
            _ if rest.starts_with("'\"'") => (true, 3),
            '"' => (keeps_strings, string_length(rest)),
            '/' | 'r' | '\'' => (true, 1),
            _ => (true, rest.find(['/', 'r', '\'', '"']).unwrap_or(rest.len())),
        };
        code.push_str(if kept { &rest[..length] } else { "" });
        rest = &rest[length..];
    }
    code
}

/// The length of a string literal in bytes, with both quotes.
fn string_length(text: &str) -> usize {
    let mut escaped = true; // the opening quote does not close the string
    let end = text.find(|character| {
        let closes = character == '"' && !escaped;
        escaped = character == '\\' && !escaped;
        closes
    });
    end.map_or(text.len(), |end| end + 1)
}

/// Removes the unit tests at the end of a file.
pub fn without_tests(text: &str) -> &str {
    text.split("mod tests {").next().unwrap_or_default()
}

/// The identifiers, keywords and numbers in Rust code.
pub fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(|character: char| !is_in_word(character)).filter(|word| !word.is_empty())
}

/// The words in Rust code and all other characters, without whitespace. `::` is one token.
pub fn tokens(code: &str) -> impl Iterator<Item = &str> {
    let mut rest = code;
    iter::from_fn(move || {
        rest = rest.trim_start();
        let length = match rest.find(|character| !is_in_word(character)) {
            Some(0) if rest.starts_with("::") => 2,
            Some(0) => rest.chars().next()?.len_utf8(),
            Some(length) => length,
            None => rest.len(),
        };
        let token;
        (token, rest) = rest.split_at(length);
        Some(token).filter(|token| !token.is_empty())
    })
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

#[test]
fn comments_are_removed_and_strings_stay() {
    let code = without_comments("let a = \"// b\"; // c\n/* d */ let it's = '\"'; // e \"\nr#\"f \" // g\"# + h_i");
    assert_eq!(words(&code).collect::<Vec<&str>>(), ["let", "a", "b", "let", "it", "s", "r", "f", "g", "h_i"]);
    assert_eq!(tokens("a::b_1{ c}\n").collect::<Vec<&str>>(), ["a", "::", "b_1", "{", "c", "}"]);
}
