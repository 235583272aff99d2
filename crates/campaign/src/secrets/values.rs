//! Finds the values of secret variables in a text, also escaped or cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::shape::{LEN_MIN, is_random, is_unusual};
use super::spellings;
use super::syntax::is_cut;

/// Begins a reference, such as `[secret:PASSWORD:3fa2]`. That of a piece also has its range, as in `[secret:TOKEN:3fa2:0:40]`.
pub(super) const REFERENCE: &str = "[secret:";

/// A plain word or number of this length is common, like `postgres`, and its mask would garble a report.
const COMMON_LEN_MAX: usize = 10;

/// A piece of this length is masked anywhere. A shorter one can be a word, like the start of `development-secret`.
const PIECE_LEN_MIN: usize = 16;

/// The bytes by which the search finds a value. They are also the shortest piece that is masked next to the dots of an abridgement.
const ANCHOR_LEN: usize = 4;

/// The limit for the secrets of runs, because each seed can invent a password. A run with a trace exceeds it, because its report needs the mask.
const OF_RUNS_MAX: usize = 4_096;

/// When a process learns a secret.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Origin {
    /// While it loads a scenario. So the next process knows the secret before it reads a case.
    Scenario,
    /// During a run. No reference can stand for such a secret, because a case is read before its run.
    Run,
}

/// Why a value counts as a secret.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Grounds {
    /// Its name or its place marks it, as `DB_PASSWORD` and the login of a URL do.
    Marked,
    /// It is an unusual value of `.env`, of a recording, or of an assignment in a command.
    Private,
    /// It is an unusual value of the shell, which most programs in a simulation cannot read.
    Shell,
}

#[derive(Default)]
pub(super) struct Values {
    secrets: Vec<Secret>,
    known: BTreeSet<Secret>,
    of_runs: usize,
    /// The different forms with a name and a hash.
    namesakes: BTreeMap<(String, u64), Vec<String>>,
    forms: Vec<Form>,
    /// For some bytes, the forms that have them, and where.
    anchors: BTreeMap<[u8; ANCHOR_LEN], Vec<(usize, usize)>>,
    public: BTreeSet<String>,
    /// The paths and the names of tests that only look unusual. They may still hold a marked secret.
    ordinary: BTreeSet<String>,
    /// The unusual variables and arguments that programs have received.
    given: BTreeSet<String>,
    /// The secret for each name that a placeholder can have, even if it is too common for a mask.
    pub(super) named: BTreeMap<String, String>,
    /// The private variables. One that is a secret on one machine can be ordinary on the next, where it still fills its placeholder.
    pub(super) variables: BTreeMap<String, String>,
    /// The options in each printed command that choose the tests. They have placeholders, which a mask would break.
    pub(super) operands: String,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Secret {
    name: String,
    value: String,
    origin: Origin,
    grounds: Grounds,
}

/// One spelling of a secret. The plain one comes first.
struct Form {
    secret: usize,
    text: String,
    /// Separates the forms of one name. It has only 16 bits of their hash, so that very many guesses share it.
    tag: u64,
    is_in_keys: bool,
}

/// A secret, or a piece of one, in a text.
pub(super) struct Found {
    pub(super) range: Range<usize>,
    /// Whether the keys of findings mask it too. They must not depend on the ordinary variables of a machine.
    pub(super) is_in_keys: bool,
    form: usize,
    /// Where the piece begins in its form.
    offset: usize,
}

impl Values {
    /// Adds a secret that its name or its place marks.
    pub(super) fn add(&mut self, name: &str, value: &str, origin: Origin) {
        if origin == Origin::Scenario && !value.trim().is_empty() {
            self.named.entry(identifier(name)).or_insert_with(|| value.trim().to_owned());
        }
        self.insert(name, value, origin, Grounds::Marked);
    }

    /// Adds the secrets of a variable or a field that belongs to the user, and not to the project.
    pub(super) fn add_private(&mut self, name: &str, parts: Vec<&str>, grounds: Grounds) {
        parts.into_iter().for_each(|part| self.insert(name, part, Origin::Scenario, grounds));
    }

    fn insert(&mut self, name: &str, value: &str, origin: Origin, grounds: Grounds) {
        let secret = Secret { name: identifier(name), value: value.trim().to_owned(), origin, grounds };
        if is_common(&secret.value) || self.is_full_for(origin) || !self.known.insert(secret.clone()) {
            return;
        }
        let is_marked = grounds == Grounds::Marked;
        // Without its numbers, `refs/heads/x9Kq2LmZ` is a text that any program may print.
        let is_telling = |text: &String| is_marked || !text.contains('#') || is_unusual(text);
        let usual = spellings::usual(&secret.value).into_iter().filter(is_telling).map(|text| (text, is_marked));
        let mut seen = BTreeSet::new();
        for (text, is_in_keys) in usual.chain(spellings::further(&secret.value).into_iter().map(|text| (text, false))) {
            if is_common(&text) || !seen.insert(text.clone()) {
                continue;
            }
            // Each piece of `PIECE_LEN_MIN` bytes has one of these anchors.
            let last = text.len() - ANCHOR_LEN;
            for at in (0..last).step_by(PIECE_LEN_MIN / 2).chain([last]) {
                let anchor = *text.as_bytes()[at..].first_chunk().expect("the anchor is within the text");
                self.anchors.entry(anchor).or_default().push((self.forms.len(), at));
            }
            // Two of the many forms of one name can share their hash, and a reference must find the right one.
            let mut tag = sim::content_hash(&text) >> 48;
            if origin == Origin::Scenario {
                let texts = self.namesakes.entry((secret.name.clone(), tag)).or_default();
                let position = texts.iter().position(|it| *it == text).unwrap_or(texts.len());
                texts.extend((position == texts.len()).then(|| text.clone()));
                tag |= (position as u64) << 16;
            }
            self.forms.push(Form { secret: self.secrets.len(), text, tag, is_in_keys });
        }
        self.of_runs += usize::from(origin == Origin::Run);
        self.secrets.push(secret);
    }

    /// Notes a variable or an argument of a program.
    pub(super) fn add_given(&mut self, value: &str, origin: Origin) {
        if origin == Origin::Scenario || self.given.len() < OF_RUNS_MAX || sim::takes_notes() {
            self.given.insert(value.to_owned());
        }
    }

    pub(super) fn has_room(&self) -> bool {
        self.of_runs < OF_RUNS_MAX
    }

    fn is_full_for(&self, origin: Origin) -> bool {
        origin == Origin::Run && !self.has_room() && !sim::takes_notes()
    }

    pub(super) fn add_public(&mut self, text: &str) {
        self.public.insert(text.to_owned());
    }

    pub(super) fn add_ordinary(&mut self, text: &str) {
        self.ordinary.insert(text.to_owned());
    }

    /// Notes that the identifiers in the name of a test come from source code. Its parameters and its further words may hold a secret.
    pub(super) fn add_test(&mut self, name: &str) {
        let head = name.split([' ', '[']).next().unwrap_or_default();
        // As in `TestLogin/parameter` of Go.
        let head = if head.contains("::") { head } else { head.split('/').next().unwrap_or_default() };
        let is_inner = |letter: char| letter.is_alphanumeric() || "_-".contains(letter);
        for Found { range, .. } in self.find(head) {
            if !head[..range.start].ends_with(is_inner) && !head[range.end..].starts_with(is_inner) {
                self.add_ordinary(&head[range]);
            }
        }
    }

    /// Returns the secrets in a text, in their order, and the longest first. They can overlap.
    pub(super) fn find(&self, text: &str) -> Vec<Found> {
        let (mut all, bytes) = (Vec::<Found>::new(), if self.forms.is_empty() { &[] } else { text.as_bytes() });
        // The end of the last match of each form at each shift. A long match has many anchors, and one of them is enough.
        let mut ends = BTreeMap::new();
        for (at, window) in bytes.windows(ANCHOR_LEN).enumerate() {
            for (form, anchor) in self.anchors.get(window).into_iter().flatten().copied() {
                let known_end = ends.entry((form, at.wrapping_sub(anchor))).or_insert(0);
                if at < *known_end {
                    continue;
                }
                let secret = self.forms[form].text.as_bytes();
                let before = bytes[..at].iter().rev().zip(secret[..anchor].iter().rev()).take_while(|(a, b)| a == b);
                let after = bytes[at..].iter().zip(&secret[anchor..]).take_while(|(a, b)| a == b);
                let start = text.ceil_char_boundary(at - before.count());
                let end = text.floor_char_boundary(at + after.count()).max(start);
                *known_end = end;
                all.extend(self.judged(text, start..end, form, anchor + start - at));
            }
        }
        all.sort_by_key(|found| (found.range.start, usize::MAX - found.range.end, found.form));
        all
    }

    /// Decides whether a piece of a form is enough for a mask.
    fn judged(&self, text: &str, range: Range<usize>, form: usize, offset: usize) -> Option<Found> {
        let (piece, whole) = (&text[range.clone()], &self.forms[form]);
        let is_marked = self.secrets[whole.secret].grounds == Grounds::Marked;
        let is_certain = piece.len() == whole.text.len()
            || (piece.len() >= PIECE_LEN_MIN && (is_marked || is_unusual(piece)))
            || (offset == 0 && is_cut(&text[range.end..]))
            || (offset + piece.len() == whole.text.len() && text[..range.start].ends_with('…'));
        // The name of a request can end within a secret, without any dots.
        let is_telling = || piece.len() >= PIECE_LEN_MIN / 2 && is_random(piece);
        // The first dot of an abridgement can also be the next character of the secret.
        let is_cut_at_dot = offset == 0 && is_cut(&text[range.start + piece.trim_end_matches('.').len()..]);
        let is_secret = is_certain || is_cut_at_dot || is_telling();
        let is_in = |texts: &BTreeSet<String>| texts.iter().any(|text| text.contains(piece));
        let is_in_keys = is_certain && whole.is_in_keys;
        // A command or a page has a public name in its own spelling.
        let is_public =
            || is_in(&self.public) || self.public.iter().any(|it| it.contains(&self.secrets[whole.secret].value));
        (is_secret && !is_public() && (is_in_keys || !is_in(&self.ordinary))).then_some(Found {
            range,
            is_in_keys,
            form,
            offset,
        })
    }

    /// Returns the name of the variable or the field that a secret comes from.
    pub(super) fn name_behind(&self, found: &Found) -> &str {
        &self.secrets[self.forms[found.form].secret].name
    }

    /// Replaces each secret of a scenario by a reference.
    pub(super) fn with_references(&self, text: &str) -> String {
        let (mut edited, mut end) = (String::new(), 0);
        for Found { range, form, offset, .. } in self.find(text) {
            let (form, secret) = (&self.forms[form], &self.secrets[self.forms[form].secret]);
            // A program that has not received a variable has the same text by chance, and on each machine.
            let is_read = || secret.grounds != Grounds::Shell || self.given.iter().any(|it| it.contains(&secret.value));
            if range.end > end && secret.origin == Origin::Scenario && is_read() {
                // Two secrets can overlap.
                let (offset, range) = (offset + end.saturating_sub(range.start), range.start.max(end)..range.end);
                let piece = (range.len() < form.text.len()).then(|| format!(":{offset}:{}", offset + range.len()));
                let (before, piece) = (&text[end..range.start], piece.unwrap_or_default());
                edited += &format!("{before}{REFERENCE}{}:{:04x}{piece}]", secret.name, form.tag);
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
        let is_named = |secret: &Secret| secret.name == *name && secret.origin == Origin::Scenario;
        let mut named = self.forms.iter().filter(|form| is_named(&self.secrets[form.secret]));
        let text =
            &named.clone().find(|form| u64::from_str_radix(tag, 16) == Ok(form.tag)).or_else(|| named.next())?.text;
        match piece {
            [start, end] => text.get(start.parse().ok()?..end.parse().ok()?),
            _ => Some(text),
        }
    }
}

pub(super) fn is_common(value: &str) -> bool {
    let is_word = value.bytes().all(|byte| byte.is_ascii_lowercase() || b"_-".contains(&byte));
    let is_number = value.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    value.len() < LEN_MIN || (value.len() <= COMMON_LEN_MAX && (is_word || is_number))
}

/// Returns a name as a reference can hold it.
fn identifier(name: &str) -> String {
    name.replace(|it: char| !it.is_ascii_alphanumeric(), "_")
}
