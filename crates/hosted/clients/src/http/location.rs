//! The URL of a request, and the one that a `Location` makes of it (RFC 3986, section 5.2).
//!
//! `fluent-uri` refuses what servers send and browsers follow, such as `?tags[]=a`. `url` accepts it, but brings the tables of Unicode.

use percent_encoding::{CONTROLS, utf8_percent_encode};

const DEFAULT_PORT: u16 = 80;

/// A URL with the scheme `http`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Location {
    pub(crate) host: String,
    pub(crate) port: u16,
    /// The path and the query.
    pub(crate) target: String,
}

impl Location {
    pub(crate) fn new(authority: &str, target: &str) -> Option<Location> {
        let (host, port) =
            authority.rsplit_once(':').filter(|(_, port)| !port.contains(']')).unwrap_or((authority, ""));
        let port = if port.is_empty() { DEFAULT_PORT } else { port.parse().ok()? };
        Some(Location { host: host.to_owned(), port, target: target.to_owned() })
    }

    /// The value of the header `Host`.
    pub(crate) fn authority(&self) -> String {
        if self.port == DEFAULT_PORT { self.host.clone() } else { format!("{}:{}", self.host, self.port) }
    }

    pub(crate) fn is_at(&self, host: &str, port: u16) -> bool {
        self.host.eq_ignore_ascii_case(host) && self.port == port
    }

    /// Returns none for another scheme, and for a malformed port.
    pub(crate) fn resolve(&self, reference: &str) -> Option<Location> {
        let reference = utf8_percent_encode(reference.split('#').next()?, CONTROLS).to_string().replace(' ', "%20");
        let reference = match reference.split_once(':').filter(|(scheme, _)| !scheme.contains(['/', '?'])) {
            Some((scheme, rest)) => scheme.eq_ignore_ascii_case("http").then_some(rest)?,
            None => &reference,
        };
        let (path, query) = reference.split_at(reference.find('?').unwrap_or(reference.len()));
        if let Some(rest) = path.strip_prefix("//") {
            let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
            return Location::new(authority, &(without_dots(path) + query));
        }
        let own_path = self.target.split('?').next()?;
        let target = match path {
            "" if query.is_empty() => self.target.clone(),
            "" => format!("{own_path}{query}"),
            _ if path.starts_with('/') => without_dots(path) + query,
            _ => without_dots(&format!("{}{path}", &own_path[..=own_path.rfind('/')?])) + query,
        };
        Some(Location { target, ..self.clone() })
    }
}

/// Removes the segments `.` and `..` from a path that is empty or absolute.
fn without_dots(path: &str) -> String {
    let mut segments = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => _ = segments.pop(),
            _ => segments.push(segment),
        }
    }
    segments.extend((path.ends_with("/.") || path.ends_with("/..")).then_some(""));
    format!("/{}", segments.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_resolve_as_in_a_browser() {
        let base = Location::new("web:8080", "/a/b/c?q=/").unwrap();
        for (reference, expected) in [
            ("/login?next=http://a/#top", Some("web:8080/login?next=http://a/")),
            ("HTTP://db?x", Some("db/?x")),
            ("//[::1]:81/d/../e", Some("[::1]:81/e")),
            ("//[::1]", Some("[::1]/")),
            ("./d", Some("web:8080/a/b/d")),
            ("../../../d/.", Some("web:8080/d/")),
            ("?page=2", Some("web:8080/a/b/c?page=2")),
            ("", Some("web:8080/a/b/c?q=/")),
            ("/é b\r\n", Some("web:8080/%C3%A9%20b%0D%0A")),
            ("https://web/", None),
            ("http://web:http/", None),
        ] {
            let resolved = base.resolve(reference).map(|it| it.authority() + &it.target);
            assert_eq!(resolved.as_deref(), expected, "{reference}");
        }
    }
}
