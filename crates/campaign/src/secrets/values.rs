//! Finds the values of secret variables in a text, also escaped or cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::syntax::is_cut;
use crate::template;

/// Begins a reference, such as `[secret:PASSWORD:3fa2]`. That of a piece also has its range, as in `[secret:TOKEN:3fa2:0:40]`.
pub(super) const REFERENCE: &str = "[secret:";

/// A shorter value occurs by chance.
const LEN_MIN: usize = 6;

/// A plain word or number of this length is common, like `postgres`, and its mask would garble a report.
const COMMON_LEN_MAX: usize = 10;

/// A piece of this length is masked anywhere. A shorter one can be a word, like the start of `development-secret`.
const PIECE_LEN_MIN: usize = 16;

/// The bytes by which the search finds a value. They are also the shortest piece that is masked next to the dots of an abridgement.
const ANCHOR_LEN: usize = 4;

/// The limit for all forms, because each seed can invent a password. A run with a trace exceeds it, because its report needs the mask.
const FORMS_MAX: usize = 4_096;

/// When a process learns a secret.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Origin {
    /// While it loads a scenario. So the next process knows the secret before it reads a case.
    Scenario,
    /// During a run. No reference can stand for such a secret, because a case is read before its run.
    Run,
}

#[derive(Default)]
pub(super) struct Values {
    forms: Vec<Form>,
    known: BTreeSet<(String, String, Origin)>,
    /// For some bytes, the forms that have them, and where.
    anchors: BTreeMap<[u8; ANCHOR_LEN], Vec<(usize, usize)>>,
    public: BTreeSet<String>,
    /// The secret for each name that a placeholder can have, even if it is too common for a mask.
    pub(super) named: BTreeMap<String, String>,
    /// The options in each printed command that choose the tests. They have placeholders, which a mask would break.
    pub(super) operands: String,
}

/// One spelling of a secret. The plain one comes first.
struct Form {
    name: String,
    text: String,
    origin: Origin,
}

/// A secret, or a piece of one, in a text.
pub(super) struct Found {
    pub(super) range: Range<usize>,
    form: usize,
    /// Where the piece begins in its form.
    offset: usize,
}

impl Values {
    pub(super) fn add(&mut self, name: &str, value: &str, origin: Origin) {
        let (name, value) = (name.replace(|it: char| !it.is_ascii_alphanumeric(), "_"), value.trim());
        if origin == Origin::Scenario && !value.is_empty() {
            self.named.entry(name.clone()).or_insert_with(|| value.to_owned());
        }
        let is_full = origin == Origin::Run && !self.has_room() && !sim::takes_notes();
        if is_common(value) || is_full || !self.known.insert((name.clone(), value.to_owned(), origin)) {
            return;
        }
        for text in spellings(value) {
            // Each piece of `PIECE_LEN_MIN` bytes has one of these anchors.
            let last = text.len() - ANCHOR_LEN;
            for at in (0..last).step_by(PIECE_LEN_MIN / 2).chain([last]) {
                let anchor = *text.as_bytes()[at..].first_chunk().expect("the anchor is within the text");
                self.anchors.entry(anchor).or_default().push((self.forms.len(), at));
            }
            self.forms.push(Form { name: name.clone(), text, origin });
        }
    }

    pub(super) fn has_room(&self) -> bool {
        self.forms.len() < FORMS_MAX
    }

    pub(super) fn add_public(&mut self, text: &str) {
        self.public.insert(text.to_owned());
    }

    /// Returns the secrets in a text, in their order, and the longest first. They can overlap.
    pub(super) fn find(&self, text: &str) -> Vec<Found> {
        let (mut all, bytes) = (Vec::<Found>::new(), if self.forms.is_empty() { &[] } else { text.as_bytes() });
        for (at, window) in bytes.windows(ANCHOR_LEN).enumerate() {
            for (form, anchor) in self.anchors.get(window).into_iter().flatten().copied() {
                let secret = self.forms[form].text.as_bytes();
                let before = bytes[..at].iter().rev().zip(secret[..anchor].iter().rev()).take_while(|(a, b)| a == b);
                let after = bytes[at..].iter().zip(&secret[anchor..]).take_while(|(a, b)| a == b);
                let start = text.ceil_char_boundary(at - before.count());
                let end = text.floor_char_boundary(at + after.count()).max(start);
                let (offset, piece) = (anchor + start - at, &text[start..end]);
                let is_secret = piece.len() >= PIECE_LEN_MIN.min(secret.len())
                    || (offset == 0 && is_cut(&text[end..]))
                    || (offset + piece.len() == secret.len() && text[..start].ends_with('…'));
                if is_secret && !self.public.iter().any(|public| public.contains(piece)) {
                    all.push(Found { range: start..end, form, offset });
                }
            }
        }
        all.sort_by_key(|found| (found.range.start, usize::MAX - found.range.end));
        all
    }

    /// Replaces each secret of a scenario by a reference.
    pub(super) fn with_references(&self, text: &str) -> String {
        let (mut edited, mut end) = (String::new(), 0);
        for Found { range, form, offset } in self.find(text) {
            let form = &self.forms[form];
            if range.start >= end && form.origin == Origin::Scenario {
                let piece = (range.len() < form.text.len()).then(|| format!(":{offset}:{}", offset + range.len()));
                let (before, piece) = (&text[end..range.start], piece.unwrap_or_default());
                edited += &format!("{before}{REFERENCE}{}:{}{piece}]", form.name, form.tag());
                end = range.end;
            }
        }
        edited + &text[end..]
    }

    /// Replaces each reference by its secret. That of an unknown variable stays, so its fault never strikes, and the replay says so.
    pub(super) fn restored(&self, text: &str) -> String {
        let mut parts = text.split(REFERENCE);
        let mut restored = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match part.split_once(']').and_then(|(reference, rest)| Some([self.resolve(reference)?, rest])) {
                Some(texts) => restored.extend(texts),
                None => restored.extend([REFERENCE, part]),
            }
        }
        restored
    }

    /// If no value has the tag, the variable has changed, as between a CI job and a laptop. The program then uses the new value too.
    fn resolve(&self, reference: &str) -> Option<&str> {
        let words = Vec::from_iter(reference.split(':'));
        let [name, tag, piece @ ..] = &words[..] else { return None };
        let mut named = self.forms.iter().filter(|form| form.name == *name && form.origin == Origin::Scenario);
        let text = &named.clone().find(|form| form.tag() == *tag).or_else(|| named.next())?.text;
        match piece {
            [start, end] => text.get(start.parse().ok()?..end.parse().ok()?),
            _ => Some(text),
        }
    }
}

impl Form {
    /// Separates the values that two services give to one name. It has only 16 bits, so that very many guesses share it.
    fn tag(&self) -> String {
        format!("{:04x}", sim::content_hash(&self.text) >> 48)
    }
}

pub(super) fn is_common(value: &str) -> bool {
    let is_word = value.bytes().all(|byte| byte.is_ascii_lowercase() || b"_-".contains(&byte));
    let is_number = value.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    value.len() < LEN_MIN || (value.len() <= COMMON_LEN_MAX && (is_word || is_number))
}

/// Returns a value as it is, as a URL has or means it, as the key of a log line or a shell has it, and as Rust, JSON and a packet escape it, also twice.
fn spellings(value: &str) -> Vec<String> {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    let inner = |quoted: String| quoted[1..quoted.len() - 1].to_owned();
    let decoded = percent_decode_str(value).decode_utf8_lossy();
    let mut all = vec![value.to_owned(), decoded.to_string()];
    for _ in 0..2 {
        for text in all.clone() {
            let json = serde_json::to_string(&text).expect("a string is plain data");
            all.extend([inner(format!("{text:?}")), inner(json), text.as_bytes().escape_ascii().to_string()]);
        }
    }
    all.push(value.replace('\'', r"'\''"));
    let encoded = utf8_percent_encode(value, RESERVED).to_string();
    all.extend([encoded.clone(), encoded.replace("%2F", "/"), encoded.replace("%20", "+")]);
    all.extend([template::of_plain(value), template::of_plain(&decoded)]);
    let mut seen = BTreeSet::new();
    all.retain(|text| !is_common(text) && seen.insert(text.clone()));
    all
}
