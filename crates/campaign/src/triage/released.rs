//! The keys and identities that earlier releases have stored, and the failures of today that they stand for.

use super::FailureKey;
use crate::diagnosis::words::normalized;
use crate::diagnosis::{Diagnosis, earlier_message, earlier_suite_message};

/// Whether a key is the one that its release would give to a failure.
pub(super) fn is_earlier_key(key: &FailureKey, today: &Diagnosis) -> bool {
    match (key.symptom, key.cause) {
        (Some(_), _) => {
            *key == FailureKey::of(&Diagnosis { message: earlier_suite_message(&today.message), ..today.clone() })
        }
        // Commit 2b1b3309 stored the likeliest cause, and the beginning of the message.
        (None, Some(_)) => key.cause == today.causes.likeliest && begins_alike(key, today),
        (None, None) => *key == FailureKey::worded(today),
    }
}

/// Whether the case of a key still shows its bug with another likeliest cause, in a run that `has` certain errors. Commit 2b1b3309
/// may have taken a neighbour's error for the cause.
pub(crate) fn has_blamed_a_neighbour(key: &FailureKey, today: &Diagnosis, has: &dyn Fn(u64) -> bool) -> bool {
    let cause = key.cause.filter(|_| key.symptom.is_none());
    cause.is_some_and(|cause| begins_alike(key, today) && cause.error.is_none_or(has))
}

fn begins_alike(key: &FailureKey, today: &Diagnosis) -> bool {
    let messages = [today.message.clone(), earlier_message(&today.message)];
    today.signature == key.signature
        && is_same_identity(&today.identity, &key.identity)
        && today.known_as.is_none()
        && messages.iter().any(|text| normalized(text).starts_with(&key.explanation))
}

/// Whether today's identity is a recorded one. Release 0.1.0 had vague ones for the end of a hosted program, and each of these stands
/// for all that have replaced it.
pub(super) fn is_same_identity(today: &str, recorded: &str) -> bool {
    let replaces = match recorded.split_once(": ") {
        None => recorded == "returned an error from its main function" && today.starts_with("main returned a"),
        // A signal or a busy loop was a panic of the harness, and has no file now.
        Some((file, _)) => file.ends_with("/src/host.rs") && today.starts_with(": "),
    };
    replaces || normalized(today) == normalized(recorded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vague_identities_of_the_release_match_those_that_replaced_them() {
        let (error, signal) = ("main returned an error: Corruption", ": the process was killed by signal 6");
        let released = [
            "returned an error from its main function",
            "crates/async/src/host.rs: the process was killed by signal 6",
        ];
        assert_eq!(
            released.map(|recorded| [error, signal].map(|today| is_same_identity(today, recorded))),
            [[true, false], [false, true]]
        );
        assert!(!is_same_identity(error, "main returned an error: Locked"));
    }
}
