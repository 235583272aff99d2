//! The value of `clients.url`: `SCHEME://[USER][:PASSWORD]@HOST[:PORT][,HOST[:PORT]…][/PATH]`.
//!
//! It has several hosts, as in libpq. The standard for URLs allows only one, and so do its libraries.

use std::str::FromStr;

use percent_encoding::percent_decode_str;

const SCHEMES: [(&str, Scheme); 7] = [
    ("http", Scheme::Http),
    ("postgres", Scheme::Postgres),
    ("postgresql", Scheme::Postgres),
    ("redis", Scheme::Redis),
    ("valkey", Scheme::Redis),
    // Celery and Lettuce have different spellings.
    ("redis+sentinel", Scheme::Sentinel),
    ("redis-sentinel", Scheme::Sentinel),
];

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Url {
    pub scheme: Scheme,
    pub user: Option<String>,
    pub password: Option<String>,
    /// At least one.
    pub hosts: Vec<Host>,
    /// The parts between its slashes.
    pub path: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Scheme {
    Http,
    Postgres,
    Redis,
    Sentinel,
}

/// A group, a service or a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Host {
    pub name: String,
    pub port: u16,
}

/// No message repeats the password.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum UrlError {
    #[error(
        "expected a URL such as \"redis://db:6379\", which begins with `http://`, `postgres://`, `redis://` or `redis+sentinel://`"
    )]
    Scheme,
    #[error("expected a URL without TLS: built-in clients do not encrypt")]
    Tls,
    #[error(
        "expected a host in each part of the list, and a port from 1 to 65535 behind a colon; a password needs `%2F` for a slash"
    )]
    Host,
    #[error("expected no options behind `?` or `#`; a password needs `%3F` and `%23` for them")]
    Options,
    #[error("expected UTF-8 without NUL behind each `%`")]
    Encoding,
    /// A rule of one protocol.
    #[error("expected {0}")]
    Expected(&'static str),
}

impl FromStr for Url {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Url, UrlError> {
        let (scheme, rest) = text.trim().split_once("://").ok_or(UrlError::Scheme)?;
        let scheme = match SCHEMES.iter().find(|(name, _)| name.eq_ignore_ascii_case(scheme)) {
            Some((_, scheme)) => *scheme,
            None if ["https", "rediss", "valkeys"].contains(&scheme) => return Err(UrlError::Tls),
            None => return Err(UrlError::Scheme),
        };
        if rest.contains(['?', '#']) {
            return Err(UrlError::Options);
        }
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        let (login, hosts) = authority.rsplit_once('@').unwrap_or(("", authority));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let optional = |part: &str| (!part.is_empty()).then(|| decoded(part)).transpose();
        Ok(Url {
            scheme,
            user: optional(user)?,
            password: optional(password)?,
            hosts: hosts.split(',').map(|host| Host::parse(host.trim(), scheme)).collect::<Result<_, _>>()?,
            path: path.split('/').filter(|part| !part.is_empty()).map(decoded).collect::<Result<_, _>>()?,
        })
    }
}

impl Scheme {
    pub fn default_port(self) -> u16 {
        match self {
            Scheme::Http => 80,
            Scheme::Postgres => 5432,
            Scheme::Redis => 6379,
            Scheme::Sentinel => 26379,
        }
    }
}

impl Host {
    fn parse(text: &str, scheme: Scheme) -> Result<Host, UrlError> {
        let (name, port) = match text.split_once(':') {
            Some((name, port)) => (name, port.parse().ok().filter(|port| *port != 0)),
            None => (text, Some(scheme.default_port())),
        };
        Ok(Host { name: name.to_owned(), port: port.filter(|_| !name.is_empty()).ok_or(UrlError::Host)? })
    }
}

fn decoded(part: &str) -> Result<String, UrlError> {
    let text = percent_decode_str(part).decode_utf8().ok().filter(|text| !text.contains('\0'));
    text.map(String::from).ok_or(UrlError::Encoding)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_host_has_its_own_port_and_parts_are_decoded() {
        let url: Url = "postgresql://app:p@ss%2F:w@a,b:6000/my%20shop/".parse().unwrap();
        assert_eq!((url.user.as_deref(), url.password.as_deref()), (Some("app"), Some("p@ss/:w")));
        assert_eq!(url.hosts, [Host { name: "a".into(), port: 5432 }, Host { name: "b".into(), port: 6000 }]);
        assert_eq!(url.path, ["my shop"]);
    }

    #[test]
    fn mistakes_are_refused() {
        for (text, error) in [
            ("db:6379", UrlError::Scheme),
            ("mysql://db", UrlError::Scheme),
            ("https://db", UrlError::Tls),
            ("redis://", UrlError::Host),
            ("redis://a,,b", UrlError::Host),
            ("redis://db:0", UrlError::Host),
            ("redis://:se/cret@db", UrlError::Host),
            ("postgres://db?sslmode=require", UrlError::Options),
            ("postgres://a%00@db", UrlError::Encoding),
        ] {
            assert_eq!(text.parse::<Url>(), Err(error), "{text}");
        }
    }
}
