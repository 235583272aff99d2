//! Keeps secrets out of the text that people commit or upload.
//!
//! | module | holds |
//! |---|---|
//! | here | the secrets of this process, and their masks in text and in JSON |
//! | `home` | the user's home directory in a case |
//! | `names` | the names that mark a value as secret |
//! | `placeholders` | the secrets in the command of a project's tests |
//! | `shape` | the private values that may be secrets, whatever their names are |
//! | `shell` | the variables of the user's shell and of `.env` |
//! | `spellings` | the encodings of a secret |
//! | `syntax` | the credentials that their place reveals, such as the password of a URL |
//! | `values` | the values of secret variables, also escaped or cut off |
//!
//! Only text that leaves the program is masked. A run, its digest and the patterns of known failures see the real text.
//!
//! A value of the shell, `.env` or a recording is a secret by its origin, unless it looks like a setting. Names and places mark further
//! secrets, such as a weak password. Only those are masked in the keys of findings, so that a key is the same in each shell.

pub(crate) mod home;
mod names;
mod placeholders;
#[cfg(test)]
mod planted;
mod shape;
mod shell;
mod spellings;
mod syntax;
#[cfg(test)]
mod tests;
mod values;

use std::ops::Range;
use std::path::Path;
use std::sync::{LazyLock, Once, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

pub use self::placeholders::{MissingSecret, unnamed};
pub use self::values::Origin;
use self::values::{Found, Grounds, Values};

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

/// The fields of JSON that Squall has made up, and reads back. CI has the commit in a variable, and a variable may name a scenario.
const OWN_FIELDS: [&str; 7] = ["scenario", "signature", "known", "seed", "boot_seed", "digest", "commit"];

/// The fields of a stored command of `squall test`.
const COMMAND_FIELDS: [&str; 4] = ["line", "directory", "options", "filter"];

/// A longer field of a recording is a document or an upload.
const RECORDED_LEN_MAX: usize = 8 * 1024;

/// One list for the process, because the macros that print have no scenario at hand.
static VALUES: LazyLock<RwLock<Values>> = LazyLock::new(RwLock::default);

/// Notes the secrets in a variable: its value if its name marks it as secret, and the credentials within its value.
pub fn note_variable(name: &str, value: &str, origin: Origin) {
    let secrets = secrets_of_variable(name, value);
    if !secrets.is_empty() {
        let mut values = values_mut();
        for secret in secrets {
            values.add(name, secret, origin);
        }
    }
    note_given(value, origin);
}

/// Notes a text that a program receives. A stored fault must not hold a variable of the shell that is part of it.
pub fn note_given(text: &str, origin: Origin) {
    if shape::is_unusual(text) {
        values_mut().add_given(text, origin);
    }
}

/// Notes a variable from a file such as `.env`.
pub fn note_private(name: &str, value: &str) {
    values_mut().add_variable(name, value, Grounds::Private);
}

/// Notes a value that a recording sends.
pub fn note_recorded(name: &str, value: &str) {
    values_mut().add_recorded(name, value);
}

/// Notes the name of a test, which a variable of the shell may hold too.
pub fn note_test(name: &str) {
    note_shell();
    values_mut().add_test(name);
}

/// The same for a command line, in which an option such as `--requirepass` names the next word.
pub fn note_arguments<'a>(words: impl IntoIterator<Item = &'a str>, origin: Origin) {
    let words = Vec::from_iter(words);
    words.iter().for_each(|word| note_given(word, origin));
    for (name, secret) in secrets_of_command(&words) {
        values_mut().add(name, secret, origin);
    }
}

/// Notes the secrets in the files such as `.env` that the tests in a directory may read by themselves.
pub fn note_dotenv(directory: &Path) {
    note_shell();
    shell::dotenv(directory).iter().for_each(|(name, value)| note_private(name, value));
}

/// Notes the secrets of the user's shell. It waits for the first output, because a linked program shares its heap with [`VALUES`].
fn note_shell() {
    static NOTED: Once = Once::new();
    NOTED.call_once(|| {
        let of_files = std::env::current_dir().map(|directory| shell::dotenv(&directory)).unwrap_or_default();
        let mut values = values_mut();
        // Commands and paths repeat these words. With `DB_PASSWORD=order-service`, a mask would break `replay order-service.toml`.
        let words = shell::own_words(std::env::args_os().map(|word| word.to_string_lossy().into_owned()));
        for word in words.into_iter().chain(std::env::current_dir().map(|path| path.display().to_string())) {
            values.add_public(&word);
        }
        shell::variables().for_each(|(name, value)| values.add_variable(&name, &value, Grounds::Shell));
        of_files.iter().for_each(|(name, value)| values.add_variable(name, value, Grounds::Private));
        shell::base().into_iter().for_each(|base| values.add_ordinary(&base));
    });
}

/// Returns a command with a placeholder for each secret, and notes these secrets. A second call changes nothing.
pub fn with_placeholders(command: &str) -> String {
    note_shell();
    values_mut().with_placeholders(command)
}

/// Returns a command with the secret for each placeholder.
///
/// # Errors
/// Returns the variable that is missing.
pub fn filled(command: &str) -> Result<String, MissingSecret> {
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

/// Masks only the known values. A trace or a log is for debugging, so it keeps a text such as `token=expired`.
pub(crate) fn without_values(text: &str) -> String {
    values().without_values(text)
}

/// The same for the strings of a JSON text.
#[cfg(feature = "cli")]
pub(crate) fn json_without_values(json: &str) -> String {
    edit_strings(json, |_, text| without_values(text))
}

/// Does what [`masked`] does, for the key of a finding. It keeps what is secret only by its origin, so it must pass [`masked`] before it is stored.
pub(crate) fn masked_for_key(text: &str) -> String {
    values().masked_for_key(text)
}

/// Returns the parts of a text that come from the secrets of the shell or of `.env`, each with the name of its variable.
pub fn private_parts(text: &str) -> Vec<(String, &str)> {
    let values = values();
    values.find(text).iter().map(|found| (values.name_behind(found).to_owned(), &text[found.range.clone()])).collect()
}

/// Returns the parts of a typed value that are too random for a setting or a name from source code. The whole value comes first.
pub fn random_parts(value: &str) -> Vec<&str> {
    shape::typed_parts(value)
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
    fn add_variable(&mut self, name: &str, value: &str, grounds: Grounds) {
        secrets_of_variable(name, value).into_iter().for_each(|secret| self.add(name, secret, Origin::Scenario));
        shape::paths(value).into_iter().for_each(|path| self.add_ordinary(path));
        self.add_private(name, shape::parts(value, shape::is_unusual), grounds);
        self.variables.entry(name.to_owned()).or_insert_with(|| value.to_owned());
    }

    /// Requests are full of names from source code, such as routes and the fields of GraphQL.
    fn add_recorded(&mut self, name: &str, value: &str) {
        self.add_private(name, secrets_of_variable(name, value), Grounds::Private);
        if value.len() <= RECORDED_LEN_MAX {
            self.add_private(name, shape::parts(value, shape::is_random), Grounds::Private);
        }
    }

    fn masked(&self, text: &str) -> String {
        self.with_masks(text, syntax::credentials(text), |_| true)
    }

    fn without_values(&self, text: &str) -> String {
        self.with_masks(text, Vec::new(), |_| true)
    }

    fn masked_for_key(&self, text: &str) -> String {
        self.with_masks(text, syntax::credentials(text), |found| found.is_in_keys)
    }

    /// Masks some ranges, and those known secrets that count.
    fn with_masks(&self, text: &str, mut ranges: Vec<Range<usize>>, counts: fn(&Found) -> bool) -> String {
        ranges.extend(self.find(text).into_iter().filter(counts).map(|found| found.range));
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
            JsonStringKind::Input => home::hidden_in_real_path(&self.with_references(text)),
            JsonStringKind::Command => home::hidden_in_real_path(&self.masked_for_key(text)),
            JsonStringKind::Own => self.masked_for_key(text),
            JsonStringKind::Other => self.masked(text),
        })
    }

    fn restored_json(&self, json: &str) -> String {
        if !json.contains(values::REFERENCE) {
            return json.to_owned();
        }
        edit_strings(json, |place, text| match place {
            JsonStringKind::Exact | JsonStringKind::Input => self.restored(text),
            JsonStringKind::Command | JsonStringKind::Own | JsonStringKind::Other => text.to_owned(),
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
    /// A part of the command of `squall test`. It has placeholders for its secrets, and a mask would break it.
    Command,
    /// One of [`OWN_FIELDS`], or the command of a suite, which may run in an image.
    Own,
    Other,
}

/// Replaces the strings of a JSON text, and keeps its layout and the names of its fields. A broken text stays broken for its parser.
fn edit_strings(json: &str, edit: impl Fn(JsonStringKind, &str) -> String) -> String {
    let (mut edited, mut end, mut field) = (String::with_capacity(json.len()), 0, "");
    // The key of the innermost object, until any object ends.
    let mut object = "";
    while let Some(range) = next_string(json, end) {
        let (literal, is_key) = (&json[range.clone()], json[range.end..].trim_start().starts_with(':'));
        object = if json[end..range.start].contains('}') { "" } else { object };
        let place = match is_key {
            true if object == "inputs" => Some(JsonStringKind::Input),
            true => literal.contains(' ').then_some(JsonStringKind::Exact),
            false if EXACT_FIELDS.contains(&field) => Some(JsonStringKind::Exact),
            false if ["test", "cargo"].contains(&object) && COMMAND_FIELDS.contains(&field) => {
                Some(JsonStringKind::Command)
            }
            false if OWN_FIELDS.contains(&field) || (object, field) == ("command", "suite") => {
                Some(JsonStringKind::Own)
            }
            false => Some(JsonStringKind::Other),
        };
        let changed = place.and_then(|place| {
            let text: String = serde_json::from_slice(literal.as_bytes()).ok()?;
            Some(edit(place, &text)).filter(|changed| *changed != text)
        });
        let changed = changed.map(|text| serde_json::to_string(&text).expect("a string is plain data"));
        edited.extend([&json[end..range.start], changed.as_deref().unwrap_or(literal)]);
        field = if is_key { literal.trim_matches('"') } else { field };
        if is_key && json[range.end..].trim_start_matches([':', ' ', '\n']).starts_with('{') {
            object = field;
        }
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
