//! Tells whether two failures have the same cause, as far as one run shows it.

use serde::{Deserialize, Serialize};
use sim::internal::labels::RECOVERY;

use super::cause::Cause;
use super::failure::Failure;

/// Follows the node that keeps exiting, in the explanation of a missing recovery. The releases named only the node behind it.
pub const ALSO: &str = "; also, ";

/// The parts that equal failures have in common. Names, times and numbers in the texts are replaced.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct FailureKey {
    signature: String,
    identity: String,
    explanation: String,
    /// Only the failures of servers have one, and not in the reports of the releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cause: Option<Cause>,
}

impl FailureKey {
    /// The wording of a server's failure says little: each `exit(1)` has the same, and one lost write has many.
    pub(crate) fn of(failure: &Failure) -> FailureKey {
        let worded = FailureKey::worded(failure);
        let Some(cause) = Cause::of(&failure.stored.case).filter(|_| failure.accepted().is_none()) else {
            return worded;
        };
        let (text, property) = (&failure.explanation, failure.property());
        let explanation = match text.contains('"') {
            _ if property == "linearizability" => String::new(),
            // A check or a client has said what is wrong. The recovery only quotes the error.
            true if property != RECOVERY && failure.identity.is_empty() => worded.explanation,
            _ if cause.has_error() => String::new(),
            _ => normalized([": ", ", with ", " (it last "].iter().fold(text.as_str(), |text, at| before(text, at))),
        };
        FailureKey { explanation, cause: Some(cause), ..worded }
    }

    /// Returns the key of the releases, which has the whole explanation.
    pub(crate) fn worded(failure: &Failure) -> FailureKey {
        // Two exits can have the same explanation, and only one of them the known line in its log.
        if let Some(line) = failure.accepted() {
            return FailureKey {
                signature: failure.signature.clone(),
                identity: line.to_owned(),
                explanation: String::new(),
                cause: None,
            };
        }
        FailureKey {
            signature: failure.signature.clone(),
            identity: normalized(&failure.identity),
            explanation: normalized(&released_wording(&failure.explanation)),
            cause: None,
        }
    }

    /// Creates the key of a failure with this explanation.
    #[cfg(test)]
    pub(crate) fn of_explanation(explanation: &str) -> FailureKey {
        FailureKey {
            signature: String::new(),
            identity: String::new(),
            explanation: normalized(explanation),
            cause: None,
        }
    }
}

impl FailureKey {
    pub(crate) fn signature(&self) -> &str {
        &self.signature
    }

    pub(crate) fn has_cause(&self) -> bool {
        self.cause.is_some()
    }

    /// Whether this key of an earlier report is that of a failure.
    pub(crate) fn is_of(&self, failure: &Failure) -> bool {
        *self == if self.has_cause() { FailureKey::of(failure) } else { FailureKey::worded(failure) }
    }

    /// Whether a failure has the same signature and identity, and no other error. Its explanation may differ, like that of a shrunk case.
    pub(crate) fn is_shown_by(&self, failure: &Failure) -> bool {
        let causes = self.cause.zip(Cause::of(&failure.stored.case));
        let is_other = causes.is_some_and(|(own, other)| own != other && own.has_error() && other.has_error());
        failure.shows(&self.signature, &self.identity) && failure.accepted().is_none() && !is_other
    }
}

fn before<'a>(text: &'a str, end: &str) -> &'a str {
    text.split_once(end).map_or(text, |(start, _)| start)
}

/// Returns an explanation in the words of the releases. Their reports and the patterns of known failures have these.
pub fn released_wording(explanation: &str) -> String {
    let text = explanation.rsplit_once(ALSO).map_or(explanation, |(_, rest)| rest);
    text.replacen(" stopped unexpectedly: ", " stopped, although none of its disk requests had failed: ", 1)
}

impl Failure {
    /// Returns what was observed, without the proof that it is wrong. The proof of one lost write has as many forms as there are
    /// operations around it. A single letter is the name of a key.
    pub(crate) fn symptom(&self) -> String {
        let is_answer = self.property() == "linearizability";
        let Some((answer, _)) = self.explanation.split_once(", but ").filter(|_| is_answer) else {
            return normalized(&self.explanation);
        };
        let answer = normalized(answer);
        answer.split(|it: char| !it.is_alphabetic()).filter(|word| word.len() > 1).collect::<Vec<_>>().join(" ")
    }

    /// Whether a variant of a case has the failure of that case.
    pub(super) fn repeats(&self, first: &Failure) -> bool {
        self.shows(&first.signature, &first.identity) && self.accepted() == first.accepted()
    }

    /// Whether the failure has this signature and identity. Numbers in the identity do not matter.
    pub(crate) fn shows(&self, signature: &str, identity: &str) -> bool {
        self.signature == signature && is_same(&self.identity, identity)
    }
}

/// Whether today's identity is a recorded one. Release 0.1.0 had vague ones for the end of a hosted program, and each of these stands
/// for all that have replaced it.
fn is_same(today: &str, recorded: &str) -> bool {
    let replaces = match recorded.split_once(": ") {
        None => recorded == "returned an error from its main function" && today.starts_with("main returned a"),
        // A signal or a busy loop was a panic of the harness, and has no file now.
        Some((file, _)) => file.ends_with("/src/host.rs") && today.starts_with(": "),
    };
    replaces || normalized(today) == normalized(recorded)
}

/// Replaces the parts that differ between seeds: `n5 voted for n2 at 5.184s` becomes `n# voted for n# at #`. The
/// letters before the first digit of a word stay, so nodes and clients remain different.
pub(crate) fn normalized(text: &str) -> String {
    let mut sentence = String::new();
    let mut word = String::new();
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        // `5.241s` is one word. A point without a following digit ends a sentence.
        let point = character == '.' && !word.is_empty() && characters.peek().is_some_and(char::is_ascii_digit);
        if character.is_alphanumeric() || character == '_' || point {
            word.push(character);
        } else {
            sentence.push_str(&placeholder(&word));
            word.clear();
            sentence.push(character);
        }
    }
    sentence.push_str(&placeholder(&word));
    without_lists(&without_repeats(&sentence))
}

fn placeholder(word: &str) -> String {
    let hash = word.len() >= 8 && word.chars().all(|character| character.is_ascii_hexdigit());
    match word.find(|character: char| character.is_ascii_digit()) {
        Some(_) if hash => "#".to_owned(),
        Some(first) => format!("{}#", &word[..first]),
        None => word.to_owned(),
    }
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
    fn vague_identities_of_the_release_match_those_that_replaced_them() {
        let (error, signal) = ("main returned an error: Corruption", ": the process was killed by signal 6");
        let released = [
            "returned an error from its main function",
            "crates/async/src/host.rs: the process was killed by signal 6",
        ];
        assert_eq!(
            released.map(|recorded| [error, signal].map(|today| is_same(today, recorded))),
            [[true, false], [false, true]]
        );
        assert!(!is_same(error, "main returned an error: Locked"));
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
