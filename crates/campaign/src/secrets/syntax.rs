//! Finds the credentials that their place reveals, in URLs, HTTP, Redis and PostgreSQL.
//!
//! The rules read text and not decoded messages, because a password also shows in the bytes of a packet and in the log of a program.
//! So a quote or a line end can have backslashes before it, and a value can end early, where a report has cut it off.

use std::ops::Range;

use super::names::{is_credential, is_of_webhook, may_be_secret};

/// A value of this length is a credential even under a doubtful name. `?key=apple` is the data of a store.
const TOKEN_LEN_MIN: usize = 16;

/// A user and a password are no longer. Without a limit, a long line would take quadratic time.
const LOGIN_LEN_MAX: usize = 256;

const QUOTES: [char; 3] = ['"', '\'', '`'];

/// Returns the places of the credentials in a text. They can overlap.
pub(super) fn credentials(text: &str) -> Vec<Range<usize>> {
    let (mut found, mut at, bytes) = (Vec::new(), 0, text.as_bytes());
    while at < bytes.len() {
        let len = bytes[at..].iter().take_while(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(byte)).count();
        if len == 0 {
            // The `n` of `\nCookie` is no part of the word.
            at += if matches!(bytes[at..], [b'\\', b'n' | b'r' | b't', ..]) { 2 } else { 1 };
            continue;
        }
        let word = Word { before: &text[..at], name: &text[at..at + len], after: &text[at + len..] };
        let values = [
            Word::url,
            Word::webhook,
            Word::dsn,
            Word::assignment,
            Word::field,
            Word::header,
            Word::logged_header,
            Word::scheme,
            Word::redis,
            Word::postgres,
        ];
        for value in values.iter().filter_map(|rule| rule(&word)).filter(|value| !is_dummy(value)) {
            let start = value.as_ptr().addr() - text.as_ptr().addr();
            found.push(start..start + value.len());
        }
        at += len;
    }
    found
}

/// A word in its text. Each rule returns the part of that text which the word marks as a credential.
struct Word<'a> {
    before: &'a str,
    name: &'a str,
    after: &'a str,
}

impl<'a> Word<'a> {
    /// `postgres://app:secret@db`, or a token in place of the user.
    fn url(&self) -> Option<&'a str> {
        let authority = until(self.after.strip_prefix("://")?, |it| it.is_whitespace() || "/\"`\\…".contains(it));
        match authority.rsplit_once('@') {
            Some((user, _)) => user.split_once(':').map(|it| it.1).or((user.len() >= TOKEN_LEN_MIN).then_some(user)),
            None => {
                let is_cut = authority.ends_with("...") || is_cut(&self.after["://".len() + authority.len()..]);
                authority.split_once(':').map(|it| it.1).filter(|rest| is_cut && has_letter(rest))
            }
        }
    }

    /// `https://hooks.slack.com/services/T1/B1/secret`. Without TLS, `/webhooks/<uuid>` is a route of the tested program.
    fn webhook(&self) -> Option<&'a str> {
        let url = word(self.after.strip_prefix("://").filter(|_| self.is("https"))?);
        let token = token_in_path(url)?;
        is_of_webhook(&url[..url.rfind(token)?]).then_some(token)
    }

    /// `app:secret@tcp(db:3306)/shop`, of Go's driver for MySQL. Its password can have any character.
    fn dsn(&self) -> Option<&'a str> {
        let has_address = ["tcp", "tcp4", "tcp6", "unix"].contains(&self.name) && self.after.starts_with('(');
        let before = self.before.strip_suffix(if has_address { "@" } else { "@/" })?;
        let before = &before[before.ceil_char_boundary(before.len().saturating_sub(LOGIN_LEN_MAX))..];
        let login = before.rsplit(|it: char| it.is_whitespace() || QUOTES.contains(&it)).next()?;
        login.split_once(':').map(|(_, password)| password).filter(|_| !login.contains("://"))
    }

    /// `password=secret`, as in a query, a form, an option or a connection string.
    fn assignment(&self) -> Option<&'a str> {
        let rest = self.after.strip_prefix('=')?;
        // In a line of source code, as in `"?token=" + token`, the quote ends a string.
        let string = quoted(rest).filter(|content| !content.starts_with([' ', '+', ',', ')']));
        let value = string.unwrap_or_else(|| word(until(rest, |it| "&;,)]}".contains(it))));
        let is_token = self.before.ends_with(['?', '&']) && value.len() >= TOKEN_LEN_MIN && may_be_secret(self.name);
        (is_token || self.marks(value)).then_some(value)
    }

    /// `"password": "secret"` in JSON or Python, and `password: "secret"` in Rust. The login of NATS has the field `pass`.
    fn field(&self) -> Option<&'a str> {
        let rest = self.after.trim_start_matches('\\').trim_start_matches(['"', '\'']).strip_prefix(':')?;
        quoted(rest.trim_start_matches(' ')).filter(|value| self.marks(value) || self.is("cookie") || self.is("pass"))
    }

    /// `Authorization: Bearer secret`. In small letters within a line, the same words can be a sentence.
    fn header(&self) -> Option<&'a str> {
        let value = self.after.strip_prefix(':')?.trim_start_matches(' ');
        let is_header = ["Authorization", "Proxy-Authorization", "Cookie", "Set-Cookie"].contains(&self.name)
            || (self.before.ends_with("\\r\\n") && may_be_secret(self.name) && !self.is("idempotency-key"));
        is_header.then(|| line(value))
    }

    /// `x-api-key: secret` within a line of a log, also as Go prints a map and as Python prints a pair.
    fn logged_header(&self) -> Option<&'a str> {
        // `token-service: ConnectionRefusedError` and `fencing-token: node1-7` are none.
        let is_custom = self.name.get(..2).is_some_and(|start| start.eq_ignore_ascii_case("x-"));
        let is_usual = ["authorization", "api-key", "apikey", "private-token"].iter().any(|name| self.is(name));
        if !(is_usual || (is_custom && is_credential(self.name))) {
            return None;
        }
        let rest = self.after.trim_start_matches(['\\', '"', '\'']).strip_prefix([':', ','])?.trim_start_matches(' ');
        let value = rest.strip_prefix("b'").unwrap_or(rest).trim_start_matches(['[', '\\', '"', '\'']);
        token(value)
    }

    /// `Bearer secret` and `Basic secret`, whatever precedes them.
    fn scheme(&self) -> Option<&'a str> {
        token(self.after.strip_prefix(' ').filter(|_| self.is("Bearer") || self.name == "Basic")?)
    }

    /// The arguments of `AUTH`, also within `HELLO`, and the passwords of `CONFIG SET`.
    fn redis(&self) -> Option<&'a str> {
        let is_auth = self.is("AUTH");
        if !is_auth && !self.is("requirepass") && !self.is("masterauth") {
            return None;
        }
        if let Some((first, rest)) = bulk_string(self.after) {
            // A second argument of `AUTH` is the password of a user.
            return Some(bulk_string(rest).filter(|_| is_auth).map_or(first, |(second, _)| second));
        }
        let rest = self.after.strip_prefix(' ')?;
        if !is_auth {
            return ends_with(self.before, "SET ").then(|| word(rest));
        }
        let arguments = line(rest);
        if ends_with(self.before, "HELLO 2 ") || ends_with(self.before, "HELLO 3 ") {
            return Some(arguments);
        }
        // A program prints `"auth failed"`, but a command has a line end or backticks.
        let is_sentence = rest[arguments.len()..].starts_with('"')
            && arguments.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b' ');
        (self.before.ends_with(['`', '"']) && arguments.split(' ').count() <= 2 && !is_sentence).then_some(arguments)
    }

    /// `PASSWORD 'secret'` in a statement, and a password message, which has the type `p`. A story prints a dot for an escaped byte.
    fn postgres(&self) -> Option<&'a str> {
        let is_message = self.name == "p"
            && self.before.ends_with('"')
            && ["\\x00\\x00", "··"].iter().any(|length| self.after.starts_with(length));
        match is_message {
            true => Some(up_to_quote(self.after, '"')),
            false => quoted(self.after.strip_prefix(' ').filter(|_| self.is("PASSWORD"))?),
        }
    }

    fn is(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }

    /// `token=17` is a fencing token, and a report about a lock needs it.
    fn marks(&self, value: &str) -> bool {
        (has_letter(value) || ends_with(self.name, "password")) && is_credential(self.name)
    }
}

/// Returns the last part of a URL's path if it looks random.
pub(super) fn token_in_path(url: &str) -> Option<&str> {
    let path = until(url.split_once("://").map_or(url, |(_, rest)| rest), |it| "?#".contains(it));
    let (_, last) = path.trim_end_matches('/').rsplit_once('/')?;
    token(last).filter(|token| token.len() >= TOKEN_LEN_MIN)
}

/// Returns the first word of a text, unless it could be one of a sentence, as in `Basic authentication failed`.
fn token(text: &str) -> Option<&str> {
    let word = until(text, |it| !it.is_ascii_alphanumeric() && !"-._~+/=".contains(it));
    let is_mixed = word.chars().skip(1).any(|it| it.is_ascii_digit() || it.is_ascii_uppercase());
    (word.len() >= TOKEN_LEN_MIN / 2 && is_mixed && has_letter(word)).then_some(word)
}

/// Whether a text begins with the dots that follow an abridged value.
pub(super) fn is_cut(rest: &str) -> bool {
    let rest = rest.trim_start_matches(['\\', '"']);
    ["…", "...", " […"].iter().any(|dots| rest.starts_with(dots))
}

/// Whether a value stands for no secret, as in `USE_API_KEY=false`. With a placeholder, each replay would need a variable.
pub(super) fn is_dummy(value: &str) -> bool {
    ["", "true", "false", "test", "testing", "dummy"].contains(&value)
}

fn has_letter(text: &str) -> bool {
    text.contains(char::is_alphabetic)
}

fn ends_with(text: &str, end: &str) -> bool {
    text.len().checked_sub(end.len()).is_some_and(|at| text.as_bytes()[at..].eq_ignore_ascii_case(end.as_bytes()))
}

fn until(text: &str, is_end: impl Fn(char) -> bool) -> &str {
    &text[..text.find(is_end).unwrap_or(text.len())]
}

fn word(text: &str) -> &str {
    until(text, |it| it.is_whitespace() || it == '\\' || QUOTES.contains(&it))
}

/// Returns the text before the end of its line, or before the quote that closes the text around it.
fn line(text: &str) -> &str {
    let line = until(up_to_quote(text, '"'), |it| it == '`');
    let end = line.match_indices('\\').map(|(at, _)| at).find(|at| line[at + 1..].starts_with(['r', 'n']));
    line[..end.unwrap_or(line.len())].trim_end_matches('\\')
}

/// Returns the text before the first such quote that has no backslash, within one line.
fn up_to_quote(text: &str, quote: char) -> &str {
    let mut is_escaped = false;
    for (at, letter) in text.char_indices() {
        if matches!(letter, '\n' | '\r') || (letter == quote && !is_escaped) {
            return &text[..at];
        }
        is_escaped = letter == '\\' && !is_escaped;
    }
    text
}

/// Returns the content of the string with which a text begins. The closing quote has as many backslashes as the opening one.
fn quoted(text: &str) -> Option<&str> {
    let escapes = text.len() - text.trim_start_matches('\\').len();
    let quote = text[escapes..].chars().next().filter(|it| ['"', '\''].contains(it))?;
    let (opening, rest) = text.split_at(escapes + 1);
    let content = until(up_to_quote(rest, quote), |it| it == '`');
    let mut ends = content.match_indices(opening).map(|(at, _)| at).filter(|_| escapes > 0);
    Some(&content[..ends.find(|at| !content[..*at].ends_with('\\')).unwrap_or(content.len())])
}

/// Splits `\r\n$6\r\nsecret\r\n` into the string and the text behind it.
fn bulk_string(text: &str) -> Option<(&str, &str)> {
    let length = after_line_end(text)?.strip_prefix('$')?;
    let rest = after_line_end(length.trim_start_matches(|it: char| it.is_ascii_digit()))?;
    Some(rest.split_at(line(rest).len()))
}

fn after_line_end(text: &str) -> Option<&str> {
    let rest = text.strip_prefix('\\')?.trim_start_matches('\\').strip_prefix("r\\")?;
    rest.trim_start_matches('\\').strip_prefix('n')
}
