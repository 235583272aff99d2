//! Keeps secrets out of the text that people commit or upload.
//!
//! | module | holds |
//! |---|---|
//! | here | the secrets of this process, and their masks in text and in JSON |
//! | `home` | the user's home directory in a case |
//! | `names` | the names that mark a value as secret |
//! | `placeholders` | the secrets in the command of a project's tests |
//! | `shell` | the variables of the user's shell and of `.env` |
//! | `syntax` | the credentials that their place reveals, such as the password of a URL |
//! | `values` | the values of secret variables, also escaped or cut off |
//!
//! Only text that leaves the program is masked. A run, its digest and the patterns of known failures see the real text.

pub(crate) mod home;
mod names;
mod placeholders;
mod shell;
mod syntax;
#[cfg(test)]
mod tests;
mod values;

use std::ops::Range;
use std::path::Path;
use std::sync::{LazyLock, Once, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

pub use self::placeholders::MissingSecret;
pub(crate) use self::placeholders::unnamed;
pub use self::values::Origin;
use self::values::Values;

pub(crate) const MASK: &str = "***";

/// The fields of JSON that a later run compares with its own labels and points. A mask would keep a stored fault from striking.
const EXACT_FIELDS: [&str; 12] = [
    "tests",
    "fact",
    "point",
    "reached",
    "fault",
    "inject",
    "fail_dependency",
    "run_command",
    "hold_work",
    "fail_creation",
    "role",
    "output_line",
];

/// One list for the process, because the macros that print have no scenario at hand.
static VALUES: LazyLock<RwLock<Values>> = LazyLock::new(|| {
    let mut values = Values::default();
    // Commands and paths repeat these words. With `DB_PASSWORD=order-service`, a mask would break `replay order-service.toml`.
    let words = shell::own_words(std::env::args_os().map(|word| word.to_string_lossy().into_owned()));
    for word in words.into_iter().chain(std::env::current_dir().map(|path| path.display().to_string())) {
        values.add_public(&word);
    }
    RwLock::new(values)
});

/// Notes the secrets in a variable: its value if its name marks it as secret, and the credentials within its value.
pub fn note_variable(name: &str, value: &str, origin: Origin) {
    let secrets = secrets_of_variable(name, value);
    if !secrets.is_empty() {
        let mut values = values_mut();
        for secret in secrets {
            values.add(name, secret, origin);
        }
    }
}

/// The same for a command line, in which an option such as `--requirepass` names the next word.
pub fn note_arguments<'a>(words: impl IntoIterator<Item = &'a str>, origin: Origin) {
    for (name, secret) in secrets_of_command(&Vec::from_iter(words)) {
        values_mut().add(name, secret, origin);
    }
}

/// Notes the secrets in the files such as `.env` that the tests in a directory may read by themselves.
pub fn note_dotenv(directory: &Path) {
    note_shell();
    shell::dotenv(directory).iter().for_each(|(name, value)| note_variable(name, value, Origin::Scenario));
}

/// Notes the secrets of the user's shell. It waits for the first output, because a linked program shares its heap with [`VALUES`].
fn note_shell() {
    static NOTED: Once = Once::new();
    NOTED.call_once(|| {
        let of_files = std::env::current_dir().map(|directory| shell::dotenv(&directory)).unwrap_or_default();
        shell::variables().chain(of_files).for_each(|(name, value)| note_variable(&name, &value, Origin::Scenario));
    });
}

/// Returns a command with a placeholder for each secret, and notes these secrets. A second call changes nothing.
pub(crate) fn with_placeholders(command: &str) -> String {
    note_shell();
    values_mut().with_placeholders(command)
}

/// Returns a command with the secret for each placeholder.
pub(crate) fn filled(command: &str) -> Result<String, MissingSecret> {
    values().filled(command)
}

/// Notes a name that reports must show, such as that of a service, even if a password is the same word.
pub fn note_public(name: &str) {
    values_mut().add_public(name);
}

/// Notes the options that each printed command repeats. They have placeholders for their secrets.
#[cfg(feature = "cli")]
pub(crate) fn note_operands(operands: &str) {
    operands.clone_into(&mut values_mut().operands);
}

/// Whether the runs without a trace have had room for all their secrets.
pub(crate) fn knows_all() -> bool {
    values().has_room()
}

/// Returns a text with `***` in place of each secret. A second call changes nothing.
pub(crate) fn masked(text: &str) -> String {
    values().masked(text)
}

/// Returns a value without its secrets, or only `***` if one of its names marks it as secret.
pub fn masked_value<'a>(mut names: impl Iterator<Item = &'a str>, value: &str) -> String {
    if names.any(names::may_be_secret) { MASK.to_owned() } else { masked(value) }
}

/// Masks the strings of a JSON text. In the fields that a replay needs, it names the variable of a secret, for [`restored_json`].
pub(crate) fn masked_json(json: &str) -> String {
    values().masked_json(json)
}

/// Puts the values of today's variables back into the fields that a replay needs.
pub(crate) fn restored_json(json: &str) -> String {
    values().restored_json(&home::restored_in_json(json))
}

impl Values {
    fn masked(&self, text: &str) -> String {
        let mut ranges = syntax::credentials(text);
        ranges.extend(self.find(text).into_iter().map(|found| found.range));
        for (at, operands) in text.match_indices(&self.operands).take_while(|(_, it)| !it.is_empty()) {
            ranges.retain(|range| range.start <= at || range.start >= at + operands.len());
        }
        for placeholder in placeholders::places(text) {
            ranges.retain(|range| !placeholder.contains(&range.start));
        }
        ranges.sort_by_key(|range| range.start);
        let (mut shown, mut end) = (String::with_capacity(text.len()), 0);
        for range in ranges {
            if range.start > end || shown.is_empty() {
                shown.extend([&text[end..range.start], MASK]);
            }
            end = end.max(range.end);
        }
        shown + &text[end..]
    }

    fn masked_json(&self, json: &str) -> String {
        edit_strings(json, |place, text| match place {
            JsonStringKind::Exact => self.with_references(text),
            JsonStringKind::Input => home::hidden_in_json(&self.with_references(text)),
            JsonStringKind::Other => self.masked(text),
        })
    }

    fn restored_json(&self, json: &str) -> String {
        if !json.contains(values::REFERENCE) {
            return json.to_owned();
        }
        edit_strings(json, |place, text| match place {
            JsonStringKind::Exact | JsonStringKind::Input => self.restored(text),
            JsonStringKind::Other => text.to_owned(),
        })
    }
}

fn values() -> RwLockReadGuard<'static, Values> {
    note_shell();
    VALUES.read().unwrap_or_else(PoisonError::into_inner)
}

fn values_mut() -> RwLockWriteGuard<'static, Values> {
    VALUES.write().unwrap_or_else(PoisonError::into_inner)
}

/// A variable can hold the options of a command, as `REDIS_ARGS` does.
/// Returns the parts of a value that are secret.
pub fn secrets_of_variable<'a>(name: &str, value: &'a str) -> Vec<&'a str> {
    let options = if value.contains("--") { secrets_of_command(&[value]) } else { Vec::new() };
    // `POSTGRES_INITDB_ARGS` often has `--auth=scram-sha-256`.
    let certain = options.into_iter().filter(|(option, _)| names::is_credential(option) || *option == "pass");
    secrets_of(name, value).into_iter().chain(certain.map(|(_, secret)| secret)).collect()
}

/// The tokens of Stripe, GitHub, GitLab and Slack are secret under any name.
const TOKEN_PREFIXES: [&str; 6] = ["sk_live_", "sk_test_", "ghp_", "github_pat_", "glpat-", "xoxb-"];

fn secrets_of<'a>(name: &str, value: &'a str) -> Vec<&'a str> {
    // `TLS_KEY=/etc/tls/key.pem` names a file, and a report must be able to name that file too.
    let is_path = value.starts_with(['/', '.']) && !value.contains(char::is_uppercase);
    let is_token = TOKEN_PREFIXES.iter().any(|prefix| value.starts_with(prefix));
    let whole = (is_token || (names::may_be_secret(name) && !is_path)).then_some(value);
    let of_webhook = syntax::token_in_path(value).filter(|_| names::is_of_webhook(name));
    whole
        .into_iter()
        .chain(of_webhook)
        .chain(syntax::credentials(value).into_iter().map(|range| &value[range]))
        .collect()
}

/// Returns the secrets of a command, each with its name.
pub fn secrets_of_command<'a>(arguments: &[&'a str]) -> Vec<(&'a str, &'a str)> {
    // One argument can be a whole line for a shell, and a quoted word in that line can be another one.
    let quoted = Vec::from_iter(arguments.iter().copied().flat_map(shell_words).map(unquoted));
    let words = Vec::from_iter(arguments.iter().copied().flat_map(str::split_whitespace).map(unquoted));
    let named = [arguments, &quoted, &words].into_iter().flat_map(options);
    let named = named.chain(words.iter().map(|word| ("argument", *word)));
    let secrets = named.flat_map(|(name, value)| secrets_of(name, value).into_iter().map(move |it| (name, it)));
    secrets.filter(|(_, secret)| !is_variable(secret)).collect()
}

/// Whether a value ends with a variable of the shell, as `Bearer $TOKEN` does. `$2b$Xk9` is a password.
fn is_variable(value: &str) -> bool {
    let Some(name) = value.rsplit(' ').next().and_then(|word| word.strip_prefix('$')) else { return false };
    name.starts_with(['{', '(']) || !(name.contains(char::is_uppercase) && name.contains(char::is_lowercase))
}

/// Returns the names and values of the options that may be secret, as in `--pass a`, `--pass=a` and Go's `-pass a`.
fn options<'a>(words: &[&'a str]) -> impl Iterator<Item = (&'a str, &'a str)> {
    let all = words.iter().enumerate().filter_map(|(at, word)| {
        let option = word.strip_prefix("--").or(word.strip_prefix('-'))?;
        let next = words.get(at + 1).filter(|next| !next.starts_with('-')).map(|next| (option, *next));
        option.split_once('=').map(|(name, value)| (name, unquoted(value))).or(next)
    });
    all.filter(|(name, _)| names::may_be_secret(name))
}

/// Splits a line at the spaces outside of quotes.
fn shell_words(line: &str) -> impl Iterator<Item = &str> {
    let mut open = None;
    let is_gap = move |letter: char| {
        match open {
            None if matches!(letter, '"' | '\'') => open = Some(letter),
            Some(quote) if quote == letter => open = None,
            _ => {}
        }
        open.is_none() && letter.is_whitespace()
    };
    line.split(is_gap).filter(|word| !word.is_empty())
}

fn unquoted(word: &str) -> &str {
    word.trim_matches(['"', '\'', ';'])
}

enum JsonStringKind {
    /// One of [`EXACT_FIELDS`], or a label that is the key of an object.
    Exact,
    /// The path of a real file, in a case that a report embeds.
    Input,
    Other,
}

/// Replaces the strings of a JSON text, and keeps its layout and the names of its fields. A broken text stays broken for its parser.
fn edit_strings(json: &str, edit: impl Fn(JsonStringKind, &str) -> String) -> String {
    let (mut edited, mut end, mut field) = (String::with_capacity(json.len()), 0, "");
    let mut is_in_inputs = false;
    while let Some(range) = next_string(json, end) {
        let (literal, is_key) = (&json[range.clone()], json[range.end..].trim_start().starts_with(':'));
        is_in_inputs &= !json[end..range.start].contains('}');
        let place = match is_key {
            true if is_in_inputs => Some(JsonStringKind::Input),
            true => literal.contains(' ').then_some(JsonStringKind::Exact),
            false if EXACT_FIELDS.contains(&field) => Some(JsonStringKind::Exact),
            false => Some(JsonStringKind::Other),
        };
        let changed = place.and_then(|place| {
            let text: String = serde_json::from_slice(literal.as_bytes()).ok()?;
            Some(edit(place, &text)).filter(|changed| *changed != text)
        });
        let changed = changed.map(|text| serde_json::to_string(&text).expect("a string is plain data"));
        edited.extend([&json[end..range.start], changed.as_deref().unwrap_or(literal)]);
        field = if is_key { literal.trim_matches('"') } else { field };
        is_in_inputs |=
            is_key && field == "inputs" && json[range.end..].trim_start_matches([':', ' ', '\n']).starts_with('{');
        end = range.end;
    }
    edited + &json[end..]
}

/// Returns the next string with its quotes.
fn next_string(json: &str, from: usize) -> Option<Range<usize>> {
    let start = from + json[from..].find('"')?;
    let mut at = start + 1;
    loop {
        match json.as_bytes().get(at)? {
            b'"' => return Some(start..at + 1),
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
}
