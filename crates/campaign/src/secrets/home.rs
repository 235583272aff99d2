//! Keeps the user's home directory out of a case. It has the user's name, and is another one on the next machine.

use std::env;

/// Stands for the directory in JSON.
const PLACEHOLDER: &str = "[home]";

/// Returns a text for people, with `~` in place of the directory.
pub(crate) fn abbreviated(text: &str) -> String {
    directory().map_or_else(|| text.to_owned(), |home| replaced(text, &home, "~"))
}

/// Returns JSON with a placeholder in place of the directory.
pub(crate) fn hidden_in_json(json: &str) -> String {
    directory().map_or_else(|| json.to_owned(), |home| replaced(json, &escaped(&home), PLACEHOLDER))
}

/// Puts the directory of the present user in place of each placeholder.
pub(super) fn restored_in_json(json: &str) -> String {
    env::home_dir().map_or_else(
        || json.to_owned(),
        |home| json.replace(PLACEHOLDER, &escaped(home.to_string_lossy().trim_end_matches('/'))),
    )
}

/// `/root` names nobody, and is a path in many images.
fn directory() -> Option<String> {
    let home = env::home_dir()?.into_os_string().into_string().ok()?;
    let home = home.trim_end_matches('/');
    (home.starts_with('/') && home != "/root").then(|| home.to_owned())
}

fn escaped(text: &str) -> String {
    let string = serde_json::to_string(text).expect("a string is plain data");
    string[1..string.len() - 1].to_owned()
}

/// Leaves `/home/anna` and `/mnt/home/ann` alone if the directory is `/home/ann`.
pub(super) fn replaced(text: &str, home: &str, mark: &str) -> String {
    let is_of_name = |letter: char| letter.is_alphanumeric() || "_-".contains(letter);
    let (mut edited, mut end) = (String::new(), 0);
    for (at, _) in text.match_indices(home) {
        let (before, after) = (&text[..at], &text[at + home.len()..]);
        let is_start =
            !before.ends_with(is_of_name) || ["\\n", "\\t", "-I", "-L"].iter().any(|it| before.ends_with(it));
        if is_start && !after.strip_prefix('.').unwrap_or(after).starts_with(is_of_name) {
            edited.extend([&text[end..at], mark]);
            end = at + home.len();
        }
    }
    edited + &text[end..]
}
