//! Takes the absolute paths and the secrets out of a new scenario, so that it can be committed, and works in CI.

use std::collections::BTreeSet;
use std::path::Path;

use campaign::{secrets_of_command, secrets_of_variable};
use regex_lite::Regex;

/// It is as long as frameworks demand of their keys.
const MADE_UP: &str = "made-up-for-tests-0123456789abcdefghijklmnopqrstuvwxyz";

pub(super) struct Portable<'a> {
    pub(super) folder: Option<&'a Path>,
    /// The text of the suite's files. A password in them must stay, or the suite could not log in.
    pub(super) load: &'a str,
    /// The names of the secrets that it has replaced.
    pub(super) made_up: BTreeSet<String>,
}

impl Portable<'_> {
    pub(super) fn variable(&mut self, name: &str, value: &str) -> String {
        let value = self.local(value);
        let secrets = Vec::from_iter(secrets_of_variable(name, &value).into_iter().map(|secret| (name, secret)));
        self.without(&secrets, &value)
    }

    pub(super) fn command(&mut self, words: &[String]) -> Vec<String> {
        let mut words = Vec::from_iter(words.iter().map(|word| self.local(word)));
        // Squall reads the program before there is a `/sim`.
        if let Some(program) = words[0].strip_prefix("/sim/") {
            words[0] = format!("./{program}");
        }
        let secrets = secrets_of_command(&Vec::from_iter(words.iter().map(String::as_str)));
        words.iter().map(|word| self.without(&secrets, word)).collect()
    }

    /// Removes the password of a local server, which needs none in the simulation, and the path of the checkout.
    fn local(&self, word: &str) -> String {
        let login = Regex::new(r"(\w+://)([^:/@]*):[^/]*@(localhost|127\.0\.0\.1)\b").expect("the pattern is valid");
        let word = login.replace_all(word, |parts: &regex_lite::Captures<'_>| match (&parts[1], &parts[2]) {
            // Without a login, each client of RabbitMQ is `guest`.
            (scheme, user) if user.is_empty() || scheme.ends_with("amqp://") => format!("{scheme}{}", &parts[3]),
            (scheme, user) => format!("{scheme}{user}@{}", &parts[3]),
        });
        let Some(folder) = self.folder.and_then(Path::to_str).filter(|folder| *folder != "/") else {
            return word.into();
        };
        // Some programs demand an absolute path.
        let path = Regex::new(&format!(r"{}($|[^\w.-])", regex_lite::escape(folder))).expect("the pattern is valid");
        path.replace_all(&word, "/sim$1").into()
    }

    /// Replaces those of some secrets that are parts of a word.
    fn without(&mut self, secrets: &[(&str, &str)], word: &str) -> String {
        // As in `PASSWORD_MIN_LENGTH=8` and `USE_TOKEN=false`.
        let is_setting =
            |value: &str| value.parse::<u16>().is_ok() || value.to_ascii_lowercase().parse::<bool>().is_ok();
        // As in `--key dev.pem` and `--basic-auth=*,htpasswd,realm`.
        let folder = self.folder;
        let is_file = |name: &str| folder.is_some_and(|it| it.join(name.trim_start_matches("/sim/")).is_file());
        let is_needed = |value: &str| is_setting(value) || self.load.contains(value) || value.split(',').any(is_file);
        let mut places = BTreeSet::new();
        for (name, secret) in secrets.iter().filter(|(_, it)| !is_needed(it)) {
            if word.as_bytes().as_ptr_range().contains(&secret.as_ptr()) {
                let start = secret.as_ptr().addr() - word.as_ptr().addr();
                places.insert((start, start + secret.len()));
                self.made_up.insert((*name).to_owned());
            }
        }
        let (mut text, mut done) = (String::new(), 0);
        for (start, end) in places {
            if start >= done {
                text = text + &word[done..start] + MADE_UP;
            }
            done = done.max(end);
        }
        text + &word[done..]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn portable() -> Portable<'static> {
        Portable { folder: Some("/home/ann/shop".as_ref()), load: "pw=Typed1234", made_up: BTreeSet::new() }
    }

    #[test]
    fn variable_loses_its_secret_and_its_checkout() {
        for (name, value, expected) in [
            ("A", "postgres://shop:hun@ter2@localhost/shop", "postgres://shop@localhost/shop"),
            ("A", "redis://:hunter2@127.0.0.1:6379/0", "redis://127.0.0.1:6379/0"),
            ("A", "amqp://shop:hunter2@localhost/", "amqp://localhost/"),
            ("A", "postgresql://localhost/x?user=u&password=hunter2", "postgresql://localhost/x?user=u&password=NEW"),
            ("A", "smtp://bob:hunter2@mail.example.com", "smtp://bob:NEW@mail.example.com"),
            ("A", "host=localhost user=shop1 password=shop1", "host=localhost user=shop1 password=NEW"),
            ("A", "-w /home/ann/shop -c /home/ann/shop/ini /home/ann/shop", "-w /sim -c /sim/ini /sim"),
            ("A", "sqlite:////home/ann/shop/db.sqlite3", "sqlite:////sim/db.sqlite3"),
            ("A", "/home/ann/shopping", "/home/ann/shopping"),
            ("SECRET_KEY", "hunter2", "NEW"),
            ("ADMIN_PASSWORD", "Typed1234", "Typed1234"),
            ("PASSWORD_MIN_LENGTH", "8", "8"),
            ("USE_TOKEN", "False", "False"),
            ("REDIS_PASSWORD", "", ""),
        ] {
            assert_eq!(portable().variable(name, value).replace(MADE_UP, "NEW"), expected);
        }
    }

    #[test]
    fn name_of_a_file_in_the_checkout_is_no_secret() {
        let mut portable = Portable { folder: Some(env!("CARGO_MANIFEST_DIR").as_ref()), ..portable() };
        for (value, stays) in [("*,Cargo.toml,realm", true), ("*,Absent.toml,realm", false)] {
            let words = ["serve".to_owned(), format!("--basic-auth={value}")];
            assert_eq!(portable.command(&words) == words, stays, "{value}");
        }
    }

    #[test]
    fn command_loses_its_secrets() {
        for line in ["seed|--password|hunter2", "sh|-ec|DB_PASSWORD=hunter2 seed --password Typed1234"] {
            let words = portable().command(&Vec::from_iter(line.split('|').map(String::from)));
            assert_eq!(words.join("|"), line.replace("hunter2", MADE_UP));
        }
    }
}
