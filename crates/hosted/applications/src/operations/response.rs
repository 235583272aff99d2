//! Tells the usual response from an error. A form fails with a 200 or a redirect, and so does GraphQL.

use std::collections::BTreeMap;

use decoders::{body, header, wording};
use programs::host::transcript::Call;

/// The bytes of the shortest word that counts as prose.
const PROSE_MIN: usize = 5;

/// The words of a response, each with its number.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Wording(BTreeMap<String, usize>);

impl Wording {
    pub(super) fn of(request: &Call) -> Wording {
        let bytes = request.end.as_ref().map_or(&[][..], |end| &end.bytes);
        // A redirect carries its message in a signed cookie, of which only the length says anything.
        let cookies = header(bytes, "set-cookie").filter(|_| matches!(request.status(), Some(300..400)));
        let (body, mut counts) = (body(bytes), BTreeMap::new());
        let words = header(bytes, "location").chain([&*body]).flat_map(wording);
        for word in words.chain(cookies.map(|cookie| format!("a cookie of {} bytes", cookie.len()))) {
            *counts.entry(word).or_default() += 1;
        }
        Wording(counts)
    }

    /// Returns the number of its words that another one lacks.
    fn beyond(&self, other: &Wording) -> usize {
        self.0.iter().map(|(word, count)| count.saturating_sub(other.0.get(word).copied().unwrap_or(0))).sum()
    }

    /// Whether it has a word of prose that none of the others has. A piece of a token is short, or has digits or capitals.
    pub(super) fn has_news(&self, others: &[Wording]) -> bool {
        let is_odd = |byte: u8| byte.is_ascii_digit() || byte.is_ascii_uppercase();
        let mut prose = self.0.keys().filter(|word| word.len() >= PROSE_MIN && !word.bytes().skip(1).any(is_odd));
        prose.any(|word| others.iter().all(|other| !other.0.contains_key(word)))
    }

    /// Returns how far it is from the usual one. A page that only lacks some words may just show that a write is lost.
    pub(super) fn distance(&self, usual: &Wording) -> usize {
        let (lacking, all) = (usual.beyond(self), usual.0.values().sum::<usize>());
        self.beyond(usual) + if 2 * lacking > all { lacking } else { 0 }
    }
}
