//! The cookies of one session.
//!
//! All servers of a project count as one site, so a cookie has no domain and no path. It has no age either, which would need the clock.

use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Cookies(BTreeMap<String, String>);

impl Cookies {
    /// Takes the headers of a response, whose names are in lower case.
    pub(super) fn hear<'a>(&mut self, headers: impl Iterator<Item = (&'a str, &'a str)>) {
        for (_, line) in headers.filter(|(name, _)| *name == "set-cookie") {
            let (cookie, attributes) = line.split_once(';').unwrap_or((line, ""));
            let Some((name, value)) = pair(cookie) else { continue };
            if is_removal(attributes) {
                self.0.remove(name);
            } else {
                self.0.insert(name.to_owned(), value.to_owned());
            }
        }
    }

    /// Returns the names and the values, in the order of the names.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns the value of the header `Cookie`, unless there is no cookie.
    pub(super) fn header(&self) -> Option<String> {
        let pairs = Vec::from_iter(self.iter().map(|(name, value)| format!("{name}={value}")));
        (!pairs.is_empty()).then(|| pairs.join("; "))
    }
}

/// `Max-Age` overrides `Expires` (RFC 6265, section 5.3). Of the dates in the past, only the usual year is recognised.
fn is_removal(attributes: &str) -> bool {
    let value = |name| attributes.rsplit(';').filter_map(pair).find(|it| it.0.eq_ignore_ascii_case(name));
    match value("max-age").and_then(|(_, seconds)| seconds.parse::<i64>().ok()) {
        Some(seconds) => seconds <= 0,
        None => value("expires").is_some_and(|(_, date)| date.contains("1970")),
    }
}

fn pair(text: &str) -> Option<(&str, &str)> {
    text.split_once('=').map(|(name, value)| (name.trim(), value.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header_after(lines: &[&str]) -> Option<String> {
        let mut cookies = Cookies::default();
        cookies.hear(lines.iter().map(|line| ("set-cookie", *line)).chain([("location", "/?c=1")]));
        cookies.header()
    }

    #[test]
    fn each_name_has_its_last_value() {
        assert_eq!(header_after(&["b=1", "a = x== ; Path=/", "b=2", "none; Path=/"]).unwrap(), "a=x==; b=2");
        assert_eq!(header_after(&[]), None);
    }

    #[test]
    fn only_an_expiry_in_the_past_removes_a_cookie() {
        for (attributes, is_removed) in [
            ("Max-Age=0", true),
            ("path=/; max-age=-1", true),
            ("Expires=Thu, 01 Jan 1970 00:00:00 GMT", true),
            ("Expires=Thu, 01 Jan 1970 00:00:00 GMT; Max-Age=60", false),
            ("Expires=Fri, 01 Jan 2100 00:00:00 GMT", false),
            ("Max-Age=19700", false),
            ("Path=/albums/1970", false),
        ] {
            assert_eq!(header_after(&["a=1", &format!("a=2; {attributes}")]).is_none(), is_removed, "{attributes}");
        }
    }
}
