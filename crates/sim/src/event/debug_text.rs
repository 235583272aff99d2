//! Shortens and compares the texts that `#[derive(Debug)]` prints. Any other text counts as one value.

use crate::vocabulary::set_of;

/// The number of characters shown of one side of a difference.
const SIDE_MAX: usize = 44;

/// A part of a value gets at least so many characters, or is omitted.
const PART_MIN: usize = 16;

/// Deeper values are compared as a whole.
const DEPTH_MAX: usize = 8;

/// A value with brackets, such as `Vote { term: 1, to: n2 }` or `[1, 2]`.
struct Compound<'a> {
    /// All up to the first part.
    head: &'a str,
    parts: Vec<&'a str>,
    /// It is empty if the text was cut off.
    tail: &'a str,
}

/// A field that has changed.
#[derive(Clone)]
pub struct Difference {
    /// The way to the field, such as `core.peers[n2].next`.
    pub path: String,
    /// How the field has changed.
    pub kind: Kind,
    /// The change in words.
    pub text: String,
}

/// What similar differences have in common: the path without its keys, and the trend.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kind(String, Trend);

/// The direction of a change. A log that loses entries, or a term that falls, is rare among the changes of its field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Trend {
    Grows,
    Shrinks,
    Other,
}

/// Shortens a state to about `width` characters. Long collections lose their middle, so that the fields behind them stay.
pub fn abridged_state(text: &str, width: usize) -> String {
    let Some((end, _)) = text.char_indices().nth(width) else { return text.to_owned() };
    match Compound::of(text).filter(|value| value.head.len() < width) {
        Some(value) if value.has_fields() && value.parts.len() * PART_MIN <= width => {
            let room = width - value.head.len();
            let length = |share: usize| value.parts.iter().map(|part| part.len().min(share) + 2).sum::<usize>();
            let share = Vec::from_iter(1..=room).partition_point(|share| length(*share) <= room);
            let parts: Vec<String> = value.parts.iter().map(|part| abridged_state(part, share)).collect();
            [value.head, &parts.join(", "), value.tail].concat()
        }
        Some(Compound { head, parts, tail }) => [head, &abridged_list(&parts, width - head.len()), tail].concat(),
        None => format!("{}…", &text[..end]),
    }
}

/// Shortens the states of several nodes to about `width` characters each. The fields in which they differ stay, however deep they lie.
pub fn contrasted_states(states: &[&str], width: usize) -> Vec<String> {
    states.iter().map(|state| contrasted(state, states, width)).collect()
}

/// Shortens one of `all` values. With a `width` of 0, it keeps only the fields that differ.
fn contrasted(text: &str, all: &[&str], width: usize) -> String {
    let Some((value, columns)) = columns(text, all).filter(|_| text.len() > width) else {
        return abridged_state(text, width.max(SIDE_MAX));
    };
    let differs = |at: &usize| columns[*at].iter().any(|other| *other != value.parts[*at]);
    let (differing, mut equal): (Vec<usize>, Vec<usize>) = (0..value.parts.len()).partition(differs);
    let mut shown = vec![String::new(); value.parts.len()];
    differing.iter().for_each(|at| shown[*at] = contrasted(value.parts[*at], &columns[*at], 0));
    let len = |shown: &[String]| value.head.len() + shown.iter().map(|part| part.len() + 2).sum::<usize>();
    // An equal field can be the cause too, such as the term of two leaders. So the shortest ones get half of the remaining room.
    let lacking: usize = differing.iter().map(|at| value.parts[*at].len().saturating_sub(shown[*at].len())).sum();
    let reserved = lacking.min(width.saturating_sub(len(&shown)) / 2);
    equal.sort_by_key(|at| value.parts[*at].len());
    for at in equal {
        if len(&shown) + value.parts[at].len() + reserved <= width {
            value.parts[at].clone_into(&mut shown[at]);
        }
    }
    let share = width.saturating_sub(len(&shown)) / differing.len();
    for at in differing.into_iter().filter(|_| share > 0) {
        shown[at] = contrasted(value.parts[at], &columns[at], shown[at].len() + share);
    }
    let rest = shown.iter().any(String::is_empty).then(|| "..".to_owned());
    let shown = Vec::from_iter(shown.into_iter().filter(|part| !part.is_empty()).chain(rest));
    [value.head, &shown.join(", "), value.tail].concat()
}

/// Returns a struct, and for each of its fields the texts in all structs of its type. Returns none unless some of these differ.
fn columns<'a>(text: &'a str, all: &[&'a str]) -> Option<(Compound<'a>, Vec<Vec<&'a str>>)> {
    let value = Compound::of(text).filter(Compound::has_fields)?;
    let is_alike = |other: &Compound<'_>| (other.head, other.parts.len()) == (value.head, value.parts.len());
    let alike = Vec::from_iter(all.iter().filter_map(|other| Compound::of(other)).filter(is_alike));
    let columns = (0..value.parts.len()).map(|at| alike.iter().map(|other| other.parts[at]).collect()).collect();
    alike.iter().any(|other| other.parts != value.parts).then_some((value, columns))
}

/// Joins the first and the last parts of a list, and counts the others.
fn abridged_list(parts: &[&str], width: usize) -> String {
    let fitting = |parts: &mut dyn Iterator<Item = &&str>| {
        let mut length = 0;
        let fits = |part: &&&str| {
            length += part.len() + 2;
            length <= width / 2
        };
        parts.take_while(fits).count()
    };
    let (first, rest) = parts.split_at(fitting(&mut parts.iter()));
    let (middle, last) = rest.split_at(rest.len().saturating_sub(fitting(&mut rest.iter().rev()).max(1)));
    let omitted = (!middle.is_empty()).then(|| format!("… {} more", middle.len()));
    let shown = |part: &&str| abridged_state(part, width);
    Vec::from_iter(first.iter().map(shown).chain(omitted).chain(last.iter().map(shown))).join(", ")
}

/// Returns the fields in which two states differ.
pub fn differences(old: &str, new: &str) -> Vec<Difference> {
    let mut found = Vec::new();
    compare(&[], old, new, &mut found);
    found
}

fn compare(path: &[String], old: &str, new: &str, found: &mut Vec<Difference>) {
    // `Timers` change in most steps, and a story shows when they expire.
    if old == new || new.starts_with("Timers { armed: ") {
        return;
    }
    let replaced = || format!("{} -> {}", abridged_state(old, SIDE_MAX), abridged_state(new, SIDE_MAX));
    let is_short = old.len().max(new.len()) <= SIDE_MAX / 2;
    let alike = Compound::of(old).zip(Compound::of(new)).filter(|(old, new)| old.head == new.head);
    let (trend, text) = match alike.filter(|_| path.len() < DEPTH_MAX) {
        Some((old, new)) if !new.has_fields() => {
            if let Some((key, old, new)) = changed_element(&old, &new).filter(|_| !is_short) {
                return compare(&[path, &[format!("[{key}]")]].concat(), old, new, found);
            }
            let (trend, text) = compare_elements(&old.parts, &new.parts);
            (trend, text.filter(|_| !is_short).unwrap_or_else(replaced))
        }
        // `Some(1) -> Some(2)` says more than the position of the number.
        Some((old, new)) if !(is_short && new.head.ends_with('(')) => {
            for (index, (old, new)) in old.parts.iter().zip(&new.parts).enumerate() {
                let ((_, old), (name, new)) = (field(old), field(new));
                let name = name.map_or_else(|| format!(".{index}"), |name| format!(".{name}"));
                compare(&[path, &[name]].concat(), old, new, found);
            }
            return;
        }
        _ => match (old.parse::<i128>(), new.parse::<i128>()) {
            (Ok(old), Ok(new)) => (if old < new { Trend::Grows } else { Trend::Shrinks }, replaced()),
            _ => (Trend::Other, replaced()),
        },
    };
    let kind = Kind(path.iter().filter(|part| part.starts_with('.')).cloned().collect(), trend);
    found.push(Difference { path: path.concat().trim_start_matches('.').to_owned(), kind, text });
}

/// Returns the index or key of the only element that differs between two lists or maps, and its two values.
fn changed_element<'a>(old: &Compound<'a>, new: &Compound<'a>) -> Option<(String, &'a str, &'a str)> {
    let mut changed = old.parts.iter().zip(&new.parts).enumerate().filter(|(_, (old, new))| old != new);
    let (index, (before, after)) = changed.next()?;
    if changed.next().is_some() || old.parts.len() != new.parts.len() {
        return None;
    }
    if new.head.ends_with('[') {
        return Some((index.to_string(), before, after));
    }
    let ((key, before), (same, after)) = before.split_once(": ").zip(after.split_once(": "))?;
    (key == same && !key.contains('{')).then(|| (abridged_state(key, PART_MIN), before, after))
}

/// Tells what a collection has lost and gained, unless only the order or the number of equal elements differs.
fn compare_elements(old: &[&str], new: &[&str]) -> (Trend, Option<String>) {
    let same = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let only = |verb: &str, one: &[&str], other: &[&str]| {
        let other = set_of(other[same..].iter().copied());
        let own: Vec<&str> = one[same..].iter().copied().filter(|part| !other.contains(part)).collect();
        (!own.is_empty()).then(|| format!("{verb} {}", abridged_list(&own, SIDE_MAX)))
    };
    match (only("loses", old, new), only("gains", new, old)) {
        (Some(lost), Some(gained)) => (Trend::Other, Some(format!("{lost} and {gained}"))),
        (None, None) => (Trend::Other, None),
        (None, gained) => (Trend::Grows, gained),
        (lost, None) => (Trend::Shrinks, lost),
    }
}

/// Splits a field into its name, if it has one, and its value.
fn field(part: &str) -> (Option<&str>, &str) {
    let named = part.split_once(": ").filter(|(name, _)| name.chars().all(|it| it.is_alphanumeric() || it == '_'));
    named.map_or((None, part), |(name, value)| (Some(name), value))
}

impl<'a> Compound<'a> {
    fn of(text: &'a str) -> Option<Compound<'a>> {
        let open = text.find(['(', '[', '{', '"']).filter(|open| !text[*open..].starts_with('"'))?;
        let body = text[open + 1..].trim_start();
        let (mut parts, mut start, mut end, mut depth, mut quote) = (Vec::new(), 0, body.len(), 0, None);
        let mut bytes = body.bytes().enumerate();
        while let Some((index, byte)) = bytes.next() {
            match byte {
                b'\\' => _ = bytes.next(),
                _ if quote.is_some() => quote = quote.filter(|quote| *quote != byte),
                b'"' | b'\'' => quote = Some(byte),
                b'(' | b'[' | b'{' => depth += 1,
                b')' | b']' | b'}' if depth > 0 => depth -= 1,
                b')' | b']' | b'}' if index + 1 < body.len() => return None,
                b')' | b']' | b'}' => end = body[..index].trim_end().len(),
                b',' if depth == 0 => {
                    parts.push(body[start..index].trim());
                    start = index + 1;
                }
                _ => {}
            }
        }
        parts.extend(Some(body[start..end].trim()).filter(|last| !last.is_empty()));
        Some(Compound { head: &text[..text.len() - body.len()], parts, tail: &body[end..] })
    }

    /// Whether it is a struct or a tuple. A set or a map has no space behind its brace.
    fn has_fields(&self) -> bool {
        self.head.ends_with("{ ") || self.head.ends_with('(')
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_name_nested_fields_and_the_elements_of_long_lists() {
        let state =
            |term, log: &[u64]| format!(r#"Node {{ name: "a, \"}}", core: Core {{ term: {term}, log: {log:?} }} }}"#);
        let found = differences(&state(2, &[1001, 1002, 1003, 1004]), &state(1, &[1001, 1002, 7]));
        let found: Vec<String> = found.iter().map(|it| format!("{}: {}", it.path, it.text)).collect();
        assert_eq!(found, ["core.term: 2 -> 1", "core.log: loses 1003, 1004 and gains 7"]);
    }

    #[test]
    fn difference_within_a_map_names_its_key() {
        let found =
            differences("{n1: Peer { next: 1 }, n2: Peer { next: 1 }}", "{n1: Peer { next: 1 }, n2: Peer { next: 5 }}");
        assert_eq!((&*found[0].path, &*found[0].text), ("[n2].next", "1 -> 5"));
    }

    #[test]
    fn field_behind_a_long_list_stays() {
        let text = abridged_state(&format!("Node {{ log: {:?}, term: 7 }}", Vec::from_iter(0..1000)), 44);
        assert_eq!(text, "Node { log: [0, 1, 2, … 995 more, 998, 999], term: 7 }");
    }

    #[test]
    fn long_states_keep_the_field_that_differs_and_the_short_equal_ones() {
        let state = |index| {
            let (list, nested) = (Vec::from_iter(0..40), format!("Log {{ last: Id {{ term: 3, index: {index} }} }}"));
            format!("Node {{ peers: {list:?}, core: Core {{ queue: {list:?}, log: {nested} }}, id: 1 }}")
        };
        let [one, other] = [7, 8].map(state);
        let shown = |index| {
            format!("Node {{ core: Core {{ log: Log {{ last: Id {{ term: 3, index: {index} }} }}, .. }}, id: 1, .. }}")
        };
        assert_eq!(contrasted_states(&[&one, &other], 120), [7, 8].map(shown));
        assert_eq!(contrasted_states(&[&one, &other], 500), [one.clone(), other]);
        assert_eq!(contrasted_states(&[&one, &one], 120)[0], abridged_state(&one, 120));
    }

    #[test]
    fn any_part_of_a_text_can_be_shortened_and_compared() {
        let text = r#"É { a: ['ü', '\''], b: {(1, ): "\\)"}, c: [[], [ ], [,]] } }"#;
        for (one, other) in text.char_indices().map(|(index, _)| text.split_at(index)) {
            for part in [one, other] {
                assert!((0..60).all(|width| abridged_state(part, width).len() < 2 * text.len()));
                assert!((0..60).all(|width| contrasted_states(&[text, part], width)[1].len() < 2 * text.len()));
                assert!(differences(text, part).len() <= 3);
            }
        }
    }
}
