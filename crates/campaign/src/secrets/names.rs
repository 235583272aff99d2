//! The names of variables, options, parameters and headers that mark their values as secret.

/// A word with such an end is a credential, as in `PGPASSWORD` and `accessToken`.
const ENDINGS: [&str; 13] = [
    "password",
    "passwd",
    "passphrase",
    "requirepass",
    "masterauth",
    "secret",
    "token",
    "credential",
    "credentials",
    "authorization",
    "apikey",
    "accesskey",
    "privatekey",
];

/// These last words also name plain data, as in `partition_key`.
const DOUBTFUL: [&str; 11] = ["key", "pass", "pwd", "pw", "pat", "jwt", "auth", "salt", "cookie", "sig", "signature"];

/// After such a last word, the value only describes a secret, as in `PASSWORD_FILE`.
const DESCRIPTIONS: [&str; 17] = [
    "file",
    "path",
    "dir",
    "url",
    "uri",
    "endpoint",
    "host",
    "name",
    "user",
    "id",
    "type",
    "method",
    "algorithm",
    "encryption",
    "header",
    "issuer",
    "ttl",
];

/// Whether a name leaves no doubt.
pub(super) fn is_credential(name: &str) -> bool {
    let words = words(name);
    // Two words count as one, for `API_KEY`.
    let ends_at = |last: usize| ENDINGS.iter().any(|end| words[last.saturating_sub(1)..=last].concat().ends_with(end));
    (0..words.len()).any(ends_at) && words.last().is_some_and(|last| !DESCRIPTIONS.contains(&last.as_str()))
}

pub(super) fn may_be_secret(name: &str) -> bool {
    is_credential(name) || words(name).last().is_some_and(|last| DOUBTFUL.contains(&last.as_str()))
}

/// Whoever knows the URL of a webhook can call it.
pub(super) fn is_of_webhook(name: &str) -> bool {
    words(name).iter().any(|word| ["hook", "hooks", "webhook", "webhooks"].contains(&word.as_str()))
}

/// Splits `DB_PASSWORD2` and `dbPassword` into `db` and `password`.
fn words(name: &str) -> Vec<String> {
    let (mut spaced, mut before) = (String::new(), ' ');
    for letter in name.chars() {
        spaced.extend((before.is_ascii_lowercase() && letter.is_ascii_uppercase()).then_some(' '));
        spaced.push(if letter.is_ascii_alphabetic() { letter.to_ascii_lowercase() } else { ' ' });
        before = letter;
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}
