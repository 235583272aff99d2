//! What two values of one column have to do with each other.

use std::collections::{BTreeMap, BTreeSet};

use super::pairs::Version;

/// The digits after the point that count.
const SCALE: usize = 9;

type Words<'a> = Vec<&'a [u8]>;

/// The ids that the same new rows have got in two runs. A gap in the ids is no damage, wherever they occur.
pub(super) struct Renaming {
    ids: BTreeSet<[Vec<u8>; 2]>,
    /// The number of counters that have each pair of values.
    counters: BTreeMap<[String; 2], usize>,
}

impl Renaming {
    /// An id is in the key of a new row. An element of a list has no key, so its id must also be in another row, such as its counter.
    pub(super) fn new(pairs: &[[Version<'_>; 2]]) -> Renaming {
        let mut seen = BTreeMap::<[&[u8]; 2], (BTreeSet<usize>, bool, bool)>::new();
        for (position, [usual, found]) in pairs.iter().enumerate() {
            let is_new = usual.before.or(found.before).is_none();
            for column in usual.row.columns() {
                let texts = usual.row.get(column).zip(found.row.get(column));
                let differing = texts.and_then(|(own, other)| differing_words(own, other)).unwrap_or_default();
                let has_digit = |side: usize| differing.iter().any(|it| it[side].iter().any(u8::is_ascii_digit));
                for words in differing.iter().filter(|_| has_digit(0) && has_digit(1)) {
                    let (rows, is_in_key, is_in_element) = seen.entry(*words).or_default();
                    rows.insert(position);
                    *is_in_key |= is_new && usual.row.key.contains_key(column);
                    *is_in_element |= is_new && usual.row.key.is_empty() && usual.row.is_of_redis();
                }
            }
        }
        seen.retain(|_, (rows, is_in_key, is_in_element)| *is_in_key || (*is_in_element && rows.len() > 1));
        let mut counters = BTreeMap::new();
        for pair in pairs.iter().filter(|[usual, found]| usual.row.is_counter() && usual.row.key == found.row.key) {
            *counters.entry(pair.map(|it| it.row.values.values().cloned().collect())).or_default() += 1;
        }
        Renaming { ids: seen.into_keys().map(|words| words.map(<[u8]>::to_vec)).collect(), counters }
    }

    /// One counter has given the id. Another one with the same values may count something else, since both begin at 1.
    pub(super) fn has_several_counters(&self, usual: &str, found: &str) -> bool {
        self.counters.get(&[usual, found].map(str::to_owned)).is_some_and(|count| *count > 1)
    }

    /// Whether a counter may have given out such an id, and now holds the next one.
    pub(super) fn precedes(&self, before: Option<&str>, usual: &str, found: &str) -> bool {
        let last = |next: &str| Some(next.parse::<u64>().ok()?.checked_sub(1)?.to_string());
        last(usual).zip(last(found)).is_some_and(|(own, other)| before == Some(&own) && self.explains(&own, &other))
    }

    /// Whether two values differ only in such ids, as `?p=5` and `?p=6` may.
    pub(super) fn explains(&self, usual: &str, found: &str) -> bool {
        differing_words(usual, found).is_some_and(|all| all.iter().all(|it| self.ids.contains(&it.map(<[u8]>::to_vec))))
    }
}

/// Returns the words in which two texts differ, if they have the same shape.
fn differing_words<'a>(own: &'a str, other: &'a str) -> Option<Vec<[&'a [u8]; 2]>> {
    let [own, other] = [own, other].map(pieces);
    let differing = Vec::from_iter(own.iter().zip(&other).filter(|(a, b)| a != b).map(|(a, b)| [*a, *b]));
    (own.len() == other.len() && differing.as_flattened().iter().all(|it| is_word(it))).then_some(differing)
}

/// Cuts a text into its words, and what lies between them.
fn pieces(text: &str) -> Words<'_> {
    text.as_bytes().chunk_by(|one, next| one.is_ascii_alphanumeric() == next.is_ascii_alphanumeric()).collect()
}

fn is_word(piece: &[u8]) -> bool {
    piece[0].is_ascii_alphanumeric()
}

/// Whether `found` has the usual change several times: 100, 105 and 110, or `[1]`, `[1, 2]` and `[1, 2, 2]`.
pub(super) fn is_repetition(before: Option<&str>, usual: &str, found: &str) -> bool {
    if let (Some(before), Some(usual), Some(found)) = (before.map_or(Some(0), number), number(usual), number(found)) {
        let (step, whole) = (usual - before, found - before);
        return step != 0 && whole % step == 0 && whole / step > 1;
    }
    let texts = [before.unwrap_or_default(), usual, found];
    let words = texts.map(|text| Words::from_iter(pieces(text).into_iter().filter(|it| is_word(it))));
    has_insertion_twice(words.each_ref().map(Vec::as_slice)) || has_insertion_twice(texts.map(str::as_bytes))
}

fn has_insertion_twice<T: PartialEq + Clone>([before, usual, found]: [&[T]; 3]) -> bool {
    let start = before.iter().zip(usual).take_while(|(one, other)| one == other).count();
    let Some(inserted) = usual[start..].strip_suffix(&before[start..]).filter(|it| !it.is_empty()) else {
        return false;
    };
    found == [&usual[..start], inserted, &usual[start..]].concat()
}

/// Returns a decimal number in billionths, if that is far from an overflow.
fn number(text: &str) -> Option<i128> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let is_plain = (1..=25).contains(&whole.len()) && fraction.bytes().all(|byte| byte.is_ascii_digit());
    format!("{whole}{fraction:0<SCALE$.SCALE$}").parse().ok().filter(|_| is_plain && whole != "-")
}
