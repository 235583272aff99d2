//! Takes the absolute paths and the secrets out of a new scenario, so that it can be committed, and works in CI.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use campaign::{private_parts, random_parts, secrets_of_command, secrets_of_variable};
use regex_lite::Regex;

/// It is as long as frameworks demand of their keys.
pub(super) const MADE_UP: &str = "made-up-for-tests-0123456789abcdefghijklmnopqrstuvwxyz";

#[derive(Default)]
pub(super) struct Portable<'a> {
    pub(super) folder: Option<&'a Path>,
    /// The text of the suite's scripts. A password in their source code must stay, or the suite could not log in.
    pub(super) load: &'a str,
    /// The placeholders for the values of the suite's recording, with these values.
    pub(super) recorded: &'a [(String, String)],
    /// The names of the secrets that it has replaced.
    pub(super) made_up: BTreeSet<String>,
}

impl Portable<'_> {
    pub(super) fn variable(&mut self, name: &str, value: &str) -> String {
        let value = self.local(value);
        let mut secrets = secrets_of_variable(name, &value);
        let mut unusual = random_parts(&value);
        // The URL of a local server is there for its user and its database, which may well be `ShopDevelopment`.
        if !["localhost", "127.0.0.1"].iter().any(|host| value.contains("://") && value.contains(host)) {
            unusual.extend(private_parts(&value).into_iter().map(|(_, part)| part));
        }
        secrets.extend(innermost(&value, unusual, &secrets));
        self.without(&Vec::from_iter(secrets.into_iter().map(|secret| (name, secret))), &value)
    }

    pub(super) fn command(&mut self, words: &[String]) -> Vec<String> {
        let mut words = Vec::from_iter(words.iter().map(|word| self.local(word)));
        // Squall reads the program before there is a `/sim`.
        if let Some(program) = words[0].strip_prefix("/sim/") {
            words[0] = format!("./{program}");
        }
        let secrets = secrets_of_command(&Vec::from_iter(words.iter().map(String::as_str)));
        self.arguments(&words, &secrets)
    }

    /// The same for a stock server. Its options take words such as `--auth-token simple`, so a typed value counts only if it is random.
    pub(super) fn server(&mut self, words: &[String]) -> Vec<String> {
        let mut secrets = secrets_of_command(&Vec::from_iter(words.iter().map(String::as_str)));
        secrets.retain(|(_, secret)| !random_parts(secret).is_empty());
        self.arguments(words, &secrets)
    }

    /// Returns a line for each secret that it has replaced.
    pub(super) fn warnings(&self) -> Vec<String> {
        self.made_up.iter().map(|name| format!("{name} has a made-up value, so that the file has no secret")).collect()
    }

    /// Replaces some secrets of a command, and those that the shell has put into it.
    fn arguments(&mut self, words: &[String], marked: &[(&str, &str)]) -> Vec<String> {
        let values = Vec::from_iter(marked.iter().map(|(_, secret)| *secret));
        let without = |word: &String| {
            let private = private_parts(word);
            let parts = innermost(word, private.iter().map(|(_, part)| *part).collect(), &values);
            let private = private.iter().filter(|(_, part)| parts.contains(part)).map(|(name, part)| (&**name, *part));
            self.without(&Vec::from_iter(marked.iter().copied().chain(private)), word)
        };
        words[..1].iter().cloned().chain(words[1..].iter().map(without)).collect()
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
                let recorded = self.recorded.iter().find(|(_, value)| value == secret).map(|(it, _)| it.as_str());
                places.insert((start, Reverse(start + secret.len()), recorded.unwrap_or(MADE_UP)));
                self.made_up.extend(recorded.is_none().then(|| (*name).to_owned()));
            }
        }
        let (mut text, mut done) = (String::new(), 0);
        for (start, Reverse(end), stand_in) in places {
            if start >= done {
                text = text + &word[done..start] + stand_in;
            }
            done = done.max(end);
        }
        text + &word[done..]
    }
}

/// A program must still be able to parse a URL or a connection string, so only their fields get made-up values.
fn innermost<'a>(word: &str, parts: Vec<&'a str>, marked: &[&str]) -> Vec<&'a str> {
    let field = Regex::new(r"^[\w .-]+=[^=]").expect("the pattern is valid");
    let has_fields = |part: &str| word.contains("://") || field.is_match(part);
    let has_inner = |part: &str| parts.iter().chain(marked).any(|it| it.len() < part.len() && part.contains(it));
    parts.iter().copied().filter(|part| !(has_fields(part) && has_inner(part))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn portable() -> Portable<'static> {
        Portable { folder: Some("/home/ann/shop".as_ref()), load: "pw=Typed1234", ..Portable::default() }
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
            ("A", "https://Made555UpValue@errors.example/1", "https://NEW@errors.example/1"),
            ("A", "AccountName=a;AccountKey=Made666UpValue==", "AccountName=a;AccountKey=NEW=="),
            ("A", "postgres://localhost/ShopDevelopment?k=x9Kq2LmZ", "postgres://localhost/ShopDevelopment?k=NEW"),
            ("A", "q7/Z+x9Kq2LmZ/a", "NEW"),
            ("A", "shop.wsgi:createApplication", "shop.wsgi:createApplication"),
            ("A", "-Xmx512m -XX:+UseG1GC", "-Xmx512m -XX:+UseG1GC"),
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
    fn server_loses_its_password_and_keeps_its_settings() {
        let words = "db --requirepass x9Kq2LmZ --auth-token simple".split(' ').map(String::from);
        let expected = format!("db --requirepass {MADE_UP} --auth-token simple");
        assert_eq!(portable().server(&Vec::from_iter(words)).join(" "), expected);
    }

    #[test]
    fn command_loses_its_secrets() {
        for line in ["seed|--password|hunter2", "sh|-ec|DB_PASSWORD=hunter2 seed --password Typed1234"] {
            let words = portable().command(&Vec::from_iter(line.split('|').map(String::from)));
            assert_eq!(words.join("|"), line.replace("hunter2", MADE_UP));
        }
    }
}
