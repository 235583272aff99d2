//! The key and the sentence of the incident `suite`.

use campaign::internal::{IncidentKind, ServerError};
use sim::{NodeId, content_hash};

use super::describe;
use crate::model::suite::evidence::Suspect;
use crate::model::suite::norm::Norm;
use crate::model::suite::pass::{Pass, Test};
use crate::model::suite::{CONNECTION, Status, UNDECODED};

/// The highest of the 32 bits of each key. The case of a server's incident then needs no judge.
const KEY_MARK: u64 = 0x5e;
const HASH_BITS: u32 = 24;

/// A constant that ends the run at an incident.
#[derive(Clone)]
pub(super) struct Incident {
    pub(super) pass: usize,
    pub(super) test: usize,
    pub(super) error: ServerError,
}

/// Why a failed test is an incident.
#[derive(Clone, Copy)]
pub(super) enum Charge {
    Hidden(Suspect),
    /// The position of the broken request, and the number of later tests that have failed.
    Stuck(usize, usize),
    Unexplained {
        restart_helps: bool,
    },
}

pub(super) fn may_be_of_suite(key: u64) -> bool {
    key >> HASH_BITS == KEY_MARK
}

impl Incident {
    pub(super) fn new(
        charge: Charge,
        (at, position): (usize, usize),
        pass: &Pass,
        node: NodeId,
        norm: &Norm,
    ) -> Incident {
        let test = &pass.tests[position];
        let failure = test.error().cloned().unwrap_or_default();
        let of_test =
            || campaign::line_template(failure.lines.first().or(test.name.as_ref()).map_or("", String::as_str));
        // One request that is unsafe to repeat fails many tests.
        let (subject, words) = match charge {
            Charge::Hidden(Suspect { breakage: Some((first, last)), .. }) => {
                let write = pass.exchanges[first..=last].iter().find(|it| it.is_write && it.status == Status::Missing);
                let broken = write.unwrap_or(&pass.exchanges[first]);
                let words = format!(
                    "failed the suite with a wrong result after `{}` had lost its connection; the code went on without an error, \
                     and may have repeated that request",
                    broken.text
                );
                (
                    if [CONNECTION, UNDECODED].contains(&&*broken.name) {
                        of_test()
                    } else {
                        without_keys(&broken.name)
                    },
                    words,
                )
            }
            Charge::Hidden(_) => (of_test(), hidden(pass, test, norm)),
            Charge::Stuck(broken, count) => {
                let words = format!(
                    "never reached a server again after `{}` had lost its connection, so {count} later tests failed although the \
                     fault had ended",
                    pass.exchanges[broken].text
                );
                ("stuck".to_owned(), words)
            }
            Charge::Unexplained { restart_helps } => {
                let unusual =
                    norm.first_unusual(&pass.exchanges[test.exchanges.clone()]).map(describe).unwrap_or_default();
                let controls = match restart_helps {
                    true => {
                        "a restart of the services helps, but it may only clear the leftovers of an interrupted test"
                    }
                    false => "neither the leftovers of an interrupted test explain that, nor does a restart help",
                };
                let words = format!("kept failing the suite after the heal: {unusual}{controls}");
                (format!("healed {}", of_test()), words)
            }
        };
        let error = ServerError {
            incident: Some(IncidentKind::Suite),
            key: KEY_MARK << HASH_BITS | content_hash(&subject) >> (u64::BITS - HASH_BITS),
            node,
            host: node.to_string(),
            time: pass.began + test.time.end,
            sentence: words + &failure.quote(),
            lines: failure.lines,
            is_outage: false,
            heads: Vec::new(),
            unexplained: None,
            exit_key: None,
            stands_for: None,
        };
        Incident { pass: at, test: position, error }
    }
}

/// Removes the keys of Redis from the name of a request. Each test may give the same script a key of its own.
fn without_keys(name: &str) -> String {
    Vec::from_iter(name.split(' ').filter(|word| word.starts_with('/') || !word.contains(':'))).join(" ")
}

/// Users' patterns know the end of this sentence, and its first form.
fn hidden(pass: &Pass, test: &Test, norm: &Norm) -> String {
    let evidence = match norm.first_unusual(&pass.exchanges[test.exchanges.clone()]) {
        None => "each request got its usual status".to_owned(),
        Some(unusual) => format!("{}no response reported an outage", describe(unusual)),
    };
    format!("failed the suite although {evidence}, so the service has hidden a fault and may have returned wrong data")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_command_is_one_incident_whatever_its_key() {
        assert_eq!(without_keys("MULTI HSET rq:job:# RPUSH rq:queue:low EXEC"), "MULTI HSET RPUSH EXEC");
        assert_eq!(without_keys("POST /orders:cancel"), "POST /orders:cancel");
    }
}
