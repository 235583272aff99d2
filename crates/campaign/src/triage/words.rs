//! The parts of a message that are the same in all seeds. A checker returns only a sentence, and a user's check only a line, so their
//! words must stand for values. Accepted cases and reports contain the results, so a new rule makes their failures new.

use std::collections::BTreeSet;

use sim::labels::RECOVERY;
use sim::{Identity, content_hash};

use crate::secrets::{MASK, masked, masked_for_key, note_test};
use crate::template;

/// Each `0` stands for a hex digit.
const UUID: &[u8] = b"00000000-0000-0000-0000-000000000000";

/// Hashes what the explanation of a server's failure claims. Ids, repeated words and the order within a list do not count.
pub(super) fn hash_of_claim(property: &str, explanation: &str) -> u64 {
    let explanation = &*with_location(explanation);
    let claim = match explanation.contains('"') {
        // One lost write has as many forms as there are operations around it.
        _ if property == "linearizability" => "",
        // The number of further lost writes depends on the moment of the fault.
        _ if property == "replicated" => {
            [": ", ", with ", "; "].iter().fold(explanation, |text, rest| before(text, rest))
        }
        // A check or a client has said what is wrong. The recovery only quotes the last thing that it has heard.
        true if property != RECOVERY => explanation,
        _ => [": ", ", with ", " (it last "].iter().fold(explanation, |text, proof| before(text, proof)),
    };
    let mut seen = BTreeSet::new();
    let names = lists(&normalized(&without_uuids(claim))).into_iter().flatten();
    content_hash(&Vec::from_iter(names.filter(|name| !name.is_empty() && seen.insert(name.clone()))))
}

/// In the hash that accepted cases hold, an assertion without a location is at line 0 of a file without a name.
fn with_location(explanation: &str) -> String {
    let end = explanation.find("\"), with ").map_or(explanation.len(), |at| at + 2);
    let (assertion, details) = explanation.split_at(end);
    let lacks_location = assertion.contains(" broke the assertion ") && assertion.ends_with("\")");
    format!("{assertion}{}{details}", if lacks_location { " at :0" } else { "" })
}

/// Shortens a hash for a case or a report. JavaScript and `jq` round numbers of more than 53 bits.
pub(super) fn shortened(hash: u64) -> u64 {
    (hash >> 16).max(1)
}

/// Returns the part of an identity that is the same in all seeds.
pub(crate) fn stable(identity: &Identity) -> String {
    // Some runners name a test only when it fails.
    if let Identity::Test { test } = identity {
        note_test(test);
    }
    match identity {
        Identity::Test { test } => match masked_for_key(test) {
            shown if shown == *test => shown,
            // The names of two tests can differ only in a secret.
            shown => format!("{shown} [{}]", hash_in_letters(test)),
        },
        _ => normalized(identity.as_str()),
    }
}

/// Returns an identity as a case stores it. The file masks its text, so it could not become [stable] later.
pub(crate) fn storable(identity: Identity) -> Identity {
    match &identity {
        Identity::Test { .. } => Identity::Test { test: concealed(&stable(&identity)) },
        Identity::Text(text) if masked(text) != masked_for_key(text) => Identity::Text(concealed(&stable(&identity))),
        _ => identity,
    }
}

/// Returns the text of a key for a file. If it loses a secret it gets a hash, by which a shell with other variables [knows it](is_same).
pub(crate) fn concealed(key: &str) -> String {
    match masked(key) {
        shown if shown == key => shown,
        shown => format!("{shown} [{}]", hash_in_letters(key)),
    }
}

/// Whether two texts are those of one key. Each may be [concealed].
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    fn letters(text: &str) -> Option<&str> {
        Some(text.strip_suffix(']').filter(|_| text.contains(MASK))?.rsplit_once(" [")?.1)
    }
    let conceals = |shown, key| letters(shown).is_some_and(|letters| letters == hash_in_letters(key));
    one == other
        || conceals(one, other)
        || conceals(other, one)
        || (letters(one).is_some() && letters(one) == letters(other))
}

/// Spells 32 bits of the hash of a name.
pub(crate) fn hash_in_letters(name: &str) -> String {
    let hash = content_hash(name) >> 17;
    String::from_iter((0..8).map(|digit| char::from(b'k' + (hash >> (4 * digit) & 15) as u8)))
}

/// A group of a UUID can look like a word, as `face` does.
fn without_uuids(text: &str) -> String {
    let fits = |(byte, form): (&u8, &u8)| if *form == b'0' { byte.is_ascii_hexdigit() } else { byte == form };
    let mut text = text.to_owned();
    while let Some(at) = text.as_bytes().windows(UUID.len()).position(|bytes| bytes.iter().zip(UUID).all(fits)) {
        text.replace_range(at..at + UUID.len(), "0");
    }
    text
}

/// Splits a normalized text into names without their numbered words. The names around a comma share a set, and each other one has its own.
fn lists(text: &str) -> Vec<BTreeSet<String>> {
    let is_in_word = |it: char| it.is_alphanumeric() || it == '#';
    let without_ids = |name: &str| {
        let words = name.split(|it| !is_in_word(it)).filter(|word| !word.is_empty() && !word.contains('#'));
        Vec::from_iter(words).join(" ")
    };
    let mut lists: Vec<BTreeSet<String>> = Vec::new();
    for part in text.replace(" and ", ",").split(',') {
        let names = part.split(|it| !is_in_word(it) && !"-_./".contains(it));
        let mut names = names.filter(|name| name.contains(is_in_word)).map(without_ids);
        if let Some(list) = lists.last_mut() {
            list.extend(names.next());
        }
        lists.extend(names.map(|name| BTreeSet::from([name])));
    }
    lists
}

/// Returns what a checker of state machines has observed, without the proof that it is wrong. A single letter is the name of a key.
pub(crate) fn observation(property: &str, explanation: &str) -> String {
    let Some((answer, _)) = explanation.split_once(", but ").filter(|_| property == "linearizability") else {
        return normalized(explanation);
    };
    let answer = normalized(answer);
    answer.split(|it: char| !it.is_alphabetic()).filter(|word| word.len() > 1).collect::<Vec<_>>().join(" ")
}

fn before<'a>(text: &'a str, end: &str) -> &'a str {
    text.split_once(end).map_or(text, |(start, _)| start)
}

/// Replaces the parts that differ between seeds: `n5 voted for n2 at 5.184s` becomes `n# voted for n# at #`. The
/// letters before the first digit of a word stay, so nodes and clients remain different.
pub(crate) fn normalized(text: &str) -> String {
    // A stored text has no secrets, and must still equal that of today's run.
    without_lists(&without_repeats(&template::without_numbers(&masked_for_key(text))))
}

/// Merges list items that continue each other: `n# applied #, n# applied # of # entries` becomes `n# applied # of #
/// entries`.
fn without_repeats(sentence: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in sentence.split(", ") {
        let goes_on = |before: &str| before.contains('#') && part.strip_prefix(before).is_some_and(is_end_of_word);
        match parts.last_mut() {
            Some(before) if goes_on(before) => *before = part,
            _ => parts.push(part),
        }
    }
    parts.join(", ")
}

fn is_end_of_word(rest: &str) -> bool {
    rest.is_empty() || rest.starts_with(' ')
}

/// Merges lists of names, because their length differs between seeds: `n#, n# and n#` becomes `n#`.
fn without_lists(sentence: &str) -> String {
    let mut sentence = sentence.to_owned();
    for name in ["n#", "c#"] {
        for link in [", ", " and ", "+"] {
            let pair = format!("{name}{link}{name}");
            while sentence.contains(&pair) {
                sentence = sentence.replace(&pair, name);
            }
        }
    }
    sentence
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_is_what_a_check_says_without_ids_and_the_order_of_its_lists() {
        let check = |line: &str| hash_of_claim("check", &format!("c1 ran the check: exit 1, after the line {line:?}"));
        for (one, other, is_same) in [
            ("lost: job-7, mail, order", "lost: order, job-31, job-4, mail", true),
            ("lost job-7", "lost job-8, job-9", true),
            ("mail, job and order are lost", "order, mail and job are lost", true),
            (r#"lost ["mail", "job"]"#, r#"lost ["job", "mail"]"#, true),
            ("saw 3 of 9", "saw 3, 4 of 9", true),
            ("job 3 is lost", "job 3 is lost, job 4 is lost", true),
            ("lost 123e4567-face-b2d3-ab56-426614174000", "lost abcdefab-c0de-4bad-dead-a26614174fff", true),
            ("lost order xk3f9", "lost order b71qz", true),
            ("lost: job-7", "repeated: job-7", false),
            ("lost: job-7", "lost: mail-7", false),
            ("expected paid, got cancelled", "expected cancelled, got paid", false),
            ("expected: paid, got: sent", "expected: sent, got: paid", false),
            ("paid before sent", "sent before paid", false),
        ] {
            assert_eq!(check(one) == check(other), is_same, "{one} and {other}");
        }
    }

    #[test]
    fn message_is_a_claim_without_its_proof() {
        let lost = ["message 7 is lost: c1 sent it", "message 9 is lost: c2 got a later one", "message 9 came twice"];
        let [one, other, repeated] = lost.map(|explanation| hash_of_claim("messages", explanation));
        assert!(one == other && one != repeated);
        let missing = ["write 3 is missing on n1", "write 4 is missing on n1; n1 lacks 94 more"];
        assert_eq!(hash_of_claim("replicated", missing[0]), hash_of_claim("replicated", missing[1]));
    }

    #[test]
    fn names_times_and_numbers_do_not_matter() {
        for (one, other) in [
            (
                "n2 and n3 both lead term 25: n5 voted for n2 at 5.184s and for n3 at 5.241s",
                "n1 and n4 both lead term 7: n3 voted for n1 at 43ms and for n4 at 12.001s",
            ),
            ("n1 at 3 holds a04f9c1bb2d3e4f5", "n2 at 4 holds 914f9c1bb2d3e4f5"),
            ("none of n1, n2 and n3 has key k17", "none of n2 and n3 has key k4"),
            ("cut off n1+n2 at 1.5s.", "cut off n3+n4+n5 at 2s."),
            ("item 3 of 0x00ff", "item 12 of 0x0"),
            (
                "[c1] got no answer, n2 applied 3 of 7 entries",
                "[c2, c3] got no answer, n2 applied 3, n1 applied 0 of 9 entries",
            ),
            (
                "c1 got no answer to operation 17 (invoked at 3.201s), n2 (at entry 3 since 2.931s) did not apply entry 9 \
                 within 60s of the heal",
                "c2 got no answer to operation 0 (invoked at 0.100s), c3 got no answer to operation 4 (invoked at 12s), \
                 n1 (at entry 0 since 0.000s) did not apply entry 12, n4 (at entry 7 since 9.110s) did not apply \
                 entry 12 within 60s of the heal",
            ),
            (
                "n1 did not detect that n2.1 is gone (since 0.500s) within 29s of the heal",
                "n1 did not detect that n4.7 is gone (since 2.000s), n3 did not detect that n4.7 is gone (since 2.000s) \
                 within 34.8s of the heal",
            ),
        ] {
            assert_eq!(normalized(one), normalized(other));
        }
    }

    #[test]
    fn key_that_another_shell_has_concealed_is_known_by_its_hash() {
        let stored = format!("*** has failed [{}]", hash_in_letters("OrderService has failed"));
        assert!(is_same(&stored, "OrderService has failed") && is_same("OrderService has failed", &stored));
        assert!(!is_same(&stored, "MailService has failed"));
        let today = Identity::Text("OrderService has failed".into());
        assert!(is_same(&stable(&storable(Identity::Text(stored))), &stable(&today)));
    }

    #[test]
    fn different_events_and_roles_matter() {
        for (one, other) in [
            ("n1 lost entry 3", "n1 repeated entry 3"),
            ("n1 answered n2", "n1 answered c2"),
            ("n1 or n2 is gone", "n1 and n2 are gone"),
        ] {
            assert_ne!(normalized(one), normalized(other));
        }
        assert_eq!(normalized("n5 voted for n2 at 5.184s."), "n# voted for n# at #.");
        assert_eq!(normalized("händler é1 – ä"), "händler é# – ä");
    }
}
