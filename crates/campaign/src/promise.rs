//! What the properties of Squall promise, for a reader who does not know their names.

use sim::{ASSERTION_PREFIX, is_of_engine, property_of};

use crate::quantity::in_words;

/// The promises that a verdict names. It counts the others.
const NAMED_MAX: usize = 3;

/// The properties of hosted programs, the most telling first. Each has its words if it holds, and if it is violated.
const OF_PROGRAMS: [(&str, &str, &str); 8] = [
    ("replicated", "no acknowledged write was lost", "an acknowledged write was lost, or the replicas differ"),
    ("messages", "each message was delivered as promised", "a message was not delivered as promised"),
    ("linearizability", "no client saw stale, lost or repeated data", "a client saw stale, lost or repeated data"),
    ("isolation", "transactions stayed isolated", "transactions were not isolated"),
    ("bank", "no money was lost or created", "a client saw a wrong balance"),
    ("check", "the check always passed", "the check failed"),
    ("output", "no line matched `fail_on`", "a line of output matched `fail_on`"),
    ("recovery", "the system always recovered", "the system did not recover after the faults"),
];

/// The best known properties of our checkers for replicated logs and hash rings. A verdict names them first.
const OF_PROTOCOLS: [(&str, &str); 3] = [
    ("election_safety", "one leader per term"),
    ("log_matching", "log matching"),
    ("bounded_movement", "bounded key movement"),
];

/// That a client or a setup has not failed is no news, so these have only the words for their violation.
const OF_HELPERS: [(&str, &str); 5] = [
    ("client", "a client failed"),
    ("command", "a test command failed"),
    ("init", "the `init` of a node failed"),
    ("protocol", "a server responded with an unexpected error or invalid data"),
    ("suite", "the tests failed"),
];

const OF_ENGINE: [(&str, &str); 11] = [
    ("deadlock", "a program has a deadlock"),
    ("divergence", "two runs of one case differ"),
    ("message_storm", "the nodes sent ever more messages"),
    ("no_progress", "time stopped advancing"),
    ("not_ready", "the system did not start"),
    ("panic", "a program crashed"),
    ("refused", "a node refused to start"),
    ("sanitizer", "a sanitizer found a bug"),
    ("stopped", "a program exited"),
    ("test_failed", "a test is flaky"),
    ("test_hung", "a test hangs at times"),
];

/// Says what these properties have shown. Those without words in the tables above keep their names.
pub(crate) fn kept(properties: &[&str], is_hosted: bool) -> String {
    let known = OF_PROGRAMS.iter().filter(|(name, ..)| is_hosted && properties.contains(name));
    let mut parts = Vec::from_iter(known.map(|(_, kept, _)| (*kept).to_owned()));
    let (assertions, own): (Vec<&str>, Vec<&str>) = properties.iter().partition(|it| it.starts_with(ASSERTION_PREFIX));
    let own = Vec::from_iter(own.into_iter().filter(|name| !is_hosted || words_of_program(name).is_none()));
    let first = OF_PROTOCOLS.iter().filter(|(name, _)| own.contains(name)).map(|(_, words)| (*words).to_owned());
    let others = own.iter().filter(|name| OF_PROTOCOLS.iter().all(|(known, _)| known != *name));
    let mut names = Vec::from_iter(first.chain(others.map(|name| format!("`{name}`"))).take(NAMED_MAX));
    names.extend((own.len() > NAMED_MAX).then(|| format!("{} more", own.len() - NAMED_MAX)));
    names.extend((!assertions.is_empty()).then(|| "each assertion".to_owned()));
    if !names.is_empty() {
        parts.insert(0, format!("{} held", in_words(&names)));
    }
    match &parts[..] {
        [] => "no program crashed".to_owned(),
        [only] => only.clone(),
        [first @ .., last] => format!("{}, and {last}", first.join(", ")),
    }
}

/// Says which promise a failure with this signature has broken.
pub(crate) fn broken(signature: &str, is_hosted: bool) -> String {
    let name = property_of(signature);
    let known = match is_of_engine(signature) {
        true => OF_ENGINE.iter().find(|(own, _)| *own == name).map(|(_, words)| *words),
        false => words_of_program(name).filter(|_| is_hosted),
    };
    match (known, name.strip_prefix(ASSERTION_PREFIX)) {
        (Some(words), _) => words.to_owned(),
        (None, Some(assertion)) => format!("the assertion `{assertion}` failed"),
        (None, None) => format!("the property `{name}` was violated"),
    }
}

/// Whether a property of hosted programs looks at their data.
pub(crate) fn judges_data(name: &str) -> bool {
    ["replicated", "messages", "linearizability", "isolation", "bank", "check", "command"].contains(&name)
}

fn words_of_program(name: &str) -> Option<&'static str> {
    let mut all = OF_PROGRAMS.iter().map(|(name, _, broken)| (*name, *broken)).chain(OF_HELPERS);
    all.find(|(own, _)| *own == name).map(|(_, words)| words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_properties_of_squall_lose_their_names() {
        let of_server = ["protocol", "recovery", "replicated"];
        assert_eq!(kept(&of_server, true), "no acknowledged write was lost, and the system always recovered");
        assert_eq!(
            kept(&["a", "assert.b", "recovery"], true),
            "`a` and each assertion held, and the system always recovered"
        );
        assert_eq!(kept(&["a", "b", "check", "d", "e"], false), "`a`, `b`, `check` and 2 more held");
        assert_eq!(
            [true, false].map(|is_hosted| broken("s::check", is_hosted)),
            ["the check failed", "the property `check` was violated"]
        );
        assert_eq!(
            kept(&["a", "b", "election_safety", "log_matching"], false),
            "one leader per term, log matching, `a` and 1 more held"
        );
        assert_eq!(broken("sim::panic", false), "a program crashed");
    }
}
