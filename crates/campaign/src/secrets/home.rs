//! Keeps the user's home directory out of a case. It has the user's name, and is another one on the next machine.

use std::{env, fs};

/// Stands for the directory in JSON.
const PLACEHOLDER: &str = "[home]";

/// Many images have this directory too, so a fault that waits for a file in it means the same file for each user.
const OF_ROOT: &str = "/root";

/// Returns a text for people, with `~` in place of the directory.
pub(crate) fn abbreviated(text: &str) -> String {
    directories().iter().fold(text.to_owned(), |text, home| replaced(&text, home, "~"))
}

/// Returns JSON with a placeholder in place of the directory, unless an image may have that too.
pub(crate) fn hidden_in_json(json: &str) -> String {
    let own = directories().into_iter().filter(|home| home != OF_ROOT);
    own.fold(json.to_owned(), |json, home| replaced(&json, &escaped(&home), PLACEHOLDER))
}

/// The same for a text that names files of this machine.
pub(super) fn hidden_in_real_path(text: &str) -> String {
    directories().iter().fold(text.to_owned(), |text, home| replaced(&text, home, PLACEHOLDER))
}

/// The same for the path of a real file that any user has recorded.
pub(crate) fn hidden_for_any_user(path: &str) -> String {
    let path = hidden_in_real_path(path);
    let user = path.strip_prefix("/home/").and_then(|rest| rest.split('/').next());
    // Homebrew installs its programs for all users in `/home/linuxbrew`.
    let home = user.filter(|user| !["", "*", "linuxbrew"].contains(user)).map(|user| format!("/home/{user}"));
    match path.strip_prefix(home.as_deref().unwrap_or(OF_ROOT)) {
        Some(rest) if rest.is_empty() || rest.starts_with('/') => format!("{PLACEHOLDER}{rest}"),
        _ => path,
    }
}

/// Puts the directory of the present user in place of each placeholder.
pub(super) fn restored_in_json(json: &str) -> String {
    env::home_dir().map_or_else(
        || json.to_owned(),
        |home| json.replace(PLACEHOLDER, &escaped(home.to_string_lossy().trim_end_matches('/'))),
    )
}

/// Returns the directory without its symbolic links, as programs often print it, and as the user has named it.
fn directories() -> Vec<String> {
    let all = env::home_dir().into_iter().flat_map(|home| fs::canonicalize(&home).into_iter().chain([home]));
    let all = all.filter_map(|home| Some(home.to_str()?.trim_end_matches('/').to_owned()));
    let mut all = Vec::from_iter(all.filter(|home| home.starts_with('/')));
    all.dedup();
    all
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
