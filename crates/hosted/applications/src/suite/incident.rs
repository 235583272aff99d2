//! The key and the sentence of the incident `suite`.

use campaign::{IncidentKind, ServerError};
use sim::{NodeId, content_hash};

use super::baseline::Baseline;
use super::evidence::Breakage;
use super::exchange::{CONNECTION, Exchange, Status, UNDECODED, describe};
use super::pass::{SuitePass, Test};
use super::verdict::Proof;
use crate::Application;
use crate::incident::KeyMark;

/// An incident, with the test at which its run ends.
#[derive(Clone)]
pub(super) struct SuiteIncident {
    pub(super) pass: usize,
    pub(super) test: usize,
    pub(super) error: ServerError,
}

/// Why a failed test is an incident.
#[derive(Clone, Copy)]
pub(super) enum Symptom {
    WrongResult(Option<Breakage>, Proof),
    /// The position of the broken request, and the number of later tests that have failed.
    Stuck {
        broken: usize,
        tests: usize,
    },
    NoRecovery,
}

impl SuiteIncident {
    pub(super) fn new(
        symptom: Symptom,
        (at, position): (usize, usize),
        pass: &SuitePass,
        application: &Application,
        node: NodeId,
        baseline: &Baseline,
    ) -> SuiteIncident {
        let test = &pass.tests[position];
        let failure = test.error().cloned().unwrap_or_default();
        let of_test =
            || campaign::line_template(failure.lines.first().or(test.name.as_ref()).map_or("", String::as_str));
        let (subject, words) = match symptom {
            Symptom::WrongResult(Some(breakage), proof) => {
                let requests = &pass.exchanges[breakage.first..=breakage.last];
                let broken = requests.iter().find(|it| it.is_write && !it.has_response()).unwrap_or(&requests[0]);
                let words = match proof {
                    Proof::HiddenByClient => hidden_by_client(broken, breakage),
                    Proof::HiddenByServer => hidden_by_server(pass, test, baseline),
                };
                let has_name = ![CONNECTION, UNDECODED].contains(&&*broken.name);
                (if has_name { without_keys(&broken.name) } else { of_test() }, words)
            }
            Symptom::WrongResult(None, _) => (of_test(), hidden_by_server(pass, test, baseline)),
            Symptom::Stuck { broken, tests } => {
                let words = format!(
                    "never reached a server again after {}, so {tests} later tests failed although the fault had ended",
                    damage(&pass.exchanges[broken], "")
                );
                ("stuck".to_owned(), words)
            }
            Symptom::NoRecovery => {
                let unusual = baseline.first_changed(pass, test).map(describe).unwrap_or_default();
                let controls = "neither the leftovers of an interrupted test explain that, nor does a restart help";
                (format!("healed {}", of_test()), format!("kept failing the suite after the heal: {unusual}{controls}"))
            }
        };
        let subject_hash = content_hash(&subject);
        // An accepted finding must not hide the same symptom in another test, route or server. A message can have random words, so it
        // counts only for a script, which has no names of tests.
        let place = match symptom {
            Symptom::WrongResult(Some(_), _) => content_hash(&(subject_hash, &test.name)),
            Symptom::WrongResult(None, _) | Symptom::NoRecovery => {
                let route = baseline.first_changed(pass, test).map(|it| without_keys(&it.name));
                let is_healed = matches!(symptom, Symptom::NoRecovery);
                content_hash(&(test.name.as_ref().unwrap_or(&subject), route, is_healed))
            }
            Symptom::Stuck { broken, .. } => content_hash(&(subject_hash, pass.exchanges[broken].port)),
        };
        let (key, time) = (KeyMark::Suite.key(place), pass.began + test.time.end);
        let bare = application.incident(IncidentKind::Suite, key, node, time, words + &failure.quote());
        let mut error = ServerError { lines: failure.lines, ..bare };
        error.key.heads.push(KeyMark::Suite.key(subject_hash));
        SuiteIncident { pass: at, test: position, error }
    }
}

/// Removes the keys of Redis from the name of a request. Each test may give the same script a key of its own.
fn without_keys(name: &str) -> String {
    Vec::from_iter(name.split(' ').filter(|word| word.starts_with('/') || !word.contains(':'))).join(" ")
}

/// Says what has happened to a broken request.
fn damage(broken: &Exchange, owner: &str) -> String {
    let is_lost = matches!(broken.status, Status::Missing | Status::Closed);
    format!("`{}`{owner} had {}", broken.text, if is_lost { "lost its connection" } else { "got an error" })
}

fn hidden_by_client(broken: &Exchange, breakage: Breakage) -> String {
    let damage = damage(broken, if breakage.is_own { "" } else { " of an earlier test" });
    let retry = if breakage.is_retried { ", and may have repeated that request" } else { "" };
    format!("failed the suite with a wrong result after {damage}; the code went on without an error{retry}")
}

/// Users' patterns know the end of this sentence, and its first form.
fn hidden_by_server(pass: &SuitePass, test: &Test, baseline: &Baseline) -> String {
    let evidence = match baseline.first_changed(pass, test) {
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
