//! The secrets in the command of a project's tests, and the placeholders by which a stored or printed command names them.

use std::ops::Range;
use std::path::Path;

use super::shape::{is_random, typed_parts};
use super::values::{Grounds, Origin, REFERENCE, Values, is_common};
use super::{is_variable, names, secrets_of, secrets_of_command, shell_words, syntax, unquoted};

/// The name of a secret whose place has none.
const UNNAMED: &str = "PASSWORD";

/// The programs that take a password after a short option, which means something else to others.
const SHORT_OPTIONS: [(&str, &str); 5] =
    [("curl", "-u"), ("curl", "--user"), ("mysql", "-p"), ("redis-cli", "-a"), ("valkey-cli", "-a")];

/// The variable for a placeholder is not set.
#[derive(PartialEq, Eq, Debug, thiserror::Error)]
#[error("its command needs a secret: set the variable {0}, or pass the command itself")]
pub struct MissingSecret(String);

impl Values {
    /// Notes the secrets of a command, and replaces each by `[secret:NAME]`.
    pub(super) fn with_placeholders(&mut self, command: &str) -> String {
        let place = |secret: &str| {
            let start = secret.as_ptr().addr() - command.as_ptr().addr();
            start..start + secret.len()
        };
        let mut all = Vec::from_iter(secrets_in(command).into_iter().map(|(name, it)| (place(it), name.to_owned())));
        let present = Vec::from_iter(places(command));
        for (name, value) in assignments(command).into_iter().filter(|(_, value)| !value.contains(REFERENCE)) {
            self.add_private(name, typed_parts(value), Grounds::Private);
            self.variables.entry(name.to_owned()).or_insert_with(|| value.to_owned());
        }
        let (marked, mut others): (Vec<_>, Vec<_>) = self.find(command).into_iter().partition(|it| it.is_in_keys);
        all.extend(marked.into_iter().map(|found| (found.range, UNNAMED.to_owned())));
        // A name from source code can be the value of a variable too, and the next machine lacks that variable.
        others.retain(|it| is_random(&command[it.range.clone()]));
        // The rest of a URL stays readable beside the placeholder of its password.
        others.retain(|it| !all.iter().any(|(range, _)| it.range.start < range.end && range.start < it.range.end));
        all.extend(others.iter().map(|found| (found.range.clone(), self.name_behind(found).to_owned())));
        all.retain(|(range, _)| !present.iter().any(|it| it.start < range.end && range.start < it.end));
        all.sort_by_key(|(range, _)| range.start);
        all.dedup_by(|(later, _), (first, _)| {
            let overlaps = later.start < first.end;
            first.end = if overlaps { first.end.max(later.end) } else { first.end };
            overlaps
        });
        let (mut edited, mut end) = (String::new(), 0);
        for (range, name) in all {
            let secret = &command[range.clone()];
            let is_marked = !others.iter().any(|found| found.range.start == range.start);
            let is_variable = !is_marked && self.value_of(&name) == Some(secret);
            let name = if is_variable { name } else { self.name_of(secret, &name) };
            if is_marked {
                // The program gets the word without the quotes of a shell.
                self.add(&name, &secret.replace(r"'\''", "'"), Origin::Scenario);
            }
            edited.extend([&command[end..range.start], REFERENCE, &name, "]"]);
            end = range.end;
        }
        edited + &command[end..]
    }

    /// Replaces each placeholder by its secret.
    pub(super) fn filled(&self, command: &str) -> Result<String, MissingSecret> {
        let (mut filled, mut end) = (String::new(), 0);
        for range in places(command) {
            let name = &command[range.start + REFERENCE.len()..range.end - 1];
            let missing = || MissingSecret(name.to_owned());
            filled.extend([&command[end..range.start], self.value_of(name).ok_or_else(missing)?]);
            end = range.end;
        }
        Ok(filled + &command[end..])
    }

    fn value_of(&self, name: &str) -> Option<&str> {
        let of_variable = || self.variables.get(name).filter(|value| !value.is_empty());
        self.named.get(name).or_else(of_variable).map(String::as_str)
    }

    /// Returns the variable with this secret. Without one, it gets a name after its place.
    fn name_of(&mut self, secret: &str, place: &str) -> String {
        let place = place.trim_start_matches('-').replace(|it: char| !it.is_ascii_alphanumeric(), "_").to_uppercase();
        let place = if names::may_be_secret(&place) { place } else { UNNAMED.to_owned() };
        let mut known = self.named.get_key_value(&place).into_iter().chain(&self.named);
        if let Some((name, _)) = known.find(|(_, value)| *value == secret) {
            return name.clone();
        }
        let mut free = [place.clone()].into_iter().chain((2..).map(|number: u32| format!("{place}_{number}")));
        let name = free.find(|name| !self.named.contains_key(name)).expect("there are more numbers than secrets");
        self.named.insert(name.clone(), secret.to_owned());
        name
    }
}

/// Returns the places of the placeholders in a text.
pub(super) fn places(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices(REFERENCE).filter_map(|(start, _)| {
        let rest =
            text[start + REFERENCE.len()..].trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '_');
        rest.starts_with(']').then(|| start..text.len() - rest.len() + 1)
    })
}

/// Returns a command whose placeholders have no names.
pub fn unnamed(command: &str) -> String {
    places(command).fold(command.to_owned(), |text, place| text.replace(&command[place], REFERENCE))
}

/// Returns the secrets in a line for a shell, each with the name of its place.
fn secrets_in(line: &str) -> Vec<(&str, &str)> {
    let words = Vec::from_iter(shell_words(line).map(unquoted));
    let mut all = Vec::new();
    for (at, word) in words.iter().copied().enumerate() {
        let before = words[..at].last().copied().unwrap_or_default();
        if word.len() < line.len() && before.starts_with('-') && before.ends_with('c') && word.contains(' ') {
            all.extend(secrets_in(word));
            continue;
        }
        if let Some((name, value)) = assignment(word) {
            all.extend(secrets_of(name, value).into_iter().map(|secret| (name, secret)));
        }
        let place = word.split_once([':', '=']).map_or("", |(name, _)| name);
        all.extend(syntax::credentials(word).into_iter().map(|range| (place, &word[range])));
        all.extend(after_short_option(&words[..at], word).map(|secret| (UNNAMED, secret)));
    }
    all.extend(secrets_of_command(&words));
    // `--key apple` is plain data, `--no-auth tests/api` is no option with a value, and `$TOKEN` is the name of a variable.
    let is_plain = |name: &str, secret: &str| {
        (names::may_be_secret(name) && !names::is_credential(name) && is_common(secret))
            || syntax::is_dummy(secret)
            || Path::new(secret).exists()
    };
    all.retain(|(name, secret)| {
        !secret.is_empty() && !secret.contains("${") && !is_variable(secret) && !is_plain(name, secret)
    });
    all
}

/// Returns the variables that a line sets before its program.
fn assignments(line: &str) -> Vec<(&str, &str)> {
    let words = shell_words(line).map(unquoted).skip_while(|word| *word == "env");
    words.map_while(assignment).filter(|(_, value)| !value.contains("${") && !is_variable(value)).collect()
}

fn assignment(word: &str) -> Option<(&str, &str)> {
    let (name, value) = word.split_once('=')?;
    name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_').then(|| (name, unquoted(value)))
}

fn after_short_option<'a>(before: &[&str], word: &'a str) -> Option<&'a str> {
    let mut options =
        SHORT_OPTIONS.iter().filter(|(program, _)| before.iter().any(|it| it.rsplit('/').next() == Some(program)));
    options.find_map(|(program, option)| match *program {
        "mysql" => word.strip_prefix(option),
        _ if before.last() != Some(option) => None,
        "curl" => word.split_once(':').map(|(_, password)| password),
        _ => Some(word),
    })
}
