//! Whether a candidate still has the cause of the original failure.
//!
//! A violation of safety shows its cause, because something wrong has happened. Missing progress does not: a cluster also makes
//! none without clients, or with timeouts below its latency. Two control runs of the original case reveal these traps:
//!
//! | control | result | a candidate must then |
//! |---|---|---|
//! | without faults | passes | pass without its faults too |
//! | without faults and operations | fails | end with a waiting operation if the original does, or else keep all operations |

use std::collections::BTreeSet;

use super::premise::Premise;
use sim::knobs::{INSTRUMENTED, is_choice};
use sim::labels::SCRIPT;
use sim::{Case, Class, Disks, Network, Outcome, Workload, property_of};

/// The marks of one failure.
#[derive(Clone)]
pub(super) struct Cause {
    signature: String,
    /// The [comparable] identity of the violation.
    identity: String,
    /// Whether a candidate must pass [without its faults](without_faults).
    pub(super) needs_faults: bool,
    work: Work,
    pub(super) premise: Premise,
    /// The items of the premise that must strike.
    strikes: BTreeSet<u32>,
}

/// The operations that a candidate must have.
#[derive(Clone)]
enum Work {
    Any,
    /// One that waits for its reply at the end.
    Waiting,
    /// All of these. A client that gives up on its operations ends like one without work.
    All(Workload),
}

impl Cause {
    pub(super) fn new(signature: &str, identity: &str, premise: Premise) -> Cause {
        let (signature, identity) = (signature.to_owned(), comparable(signature, identity));
        Cause { signature, identity, needs_faults: false, work: Work::Any, premise, strikes: BTreeSet::new() }
    }

    /// Whether a run fails with the same signature and identity.
    pub(super) fn is_shown_by(&self, outcome: &Outcome) -> bool {
        let shown = outcome.violation().filter(|shown| shown.signature == self.signature);
        shown.is_some_and(|shown| comparable(&shown.signature, shown.identity().as_str()) == self.identity)
    }

    /// Demands the work of the original run from each candidate, because the property also fails without any.
    pub(super) fn demand_work(&mut self, case: &Case, outcome: &Outcome) {
        self.work = if is_waiting(outcome) { Work::Waiting } else { Work::All(case.workload.clone()) };
    }

    /// Demands from each candidate the strikes of the premise that this run has.
    pub(super) fn demand_strikes(&mut self, case: &Case, outcome: &Outcome) {
        self.strikes = self.premise.struck(case, outcome);
    }

    /// Whether a failing run had the demanded work and strikes.
    pub(super) fn is_kept_by(&self, case: &Case, outcome: &Outcome) -> bool {
        self.has_work(case, outcome) && self.strikes.is_subset(&self.premise.struck(case, outcome))
    }

    fn has_work(&self, case: &Case, outcome: &Outcome) -> bool {
        match &self.work {
            Work::Any => true,
            Work::Waiting => is_waiting(outcome),
            Work::All(workload) => case.workload == *workload,
        }
    }
}

/// Whether the failure of a run needs the control runs.
pub(super) fn lacks_progress(outcome: &Outcome) -> bool {
    outcome.violation().is_some_and(|shown| matches!(shown.class, Class::Liveness | Class::Limit))
}

/// Returns the case without planned and random faults, and without choices and starvation. The premise stays.
pub(super) fn without_faults(case: &Case, premise: &Premise) -> Case {
    let network = Network::calm(case.network.latency_min_ns..=case.network.latency_max_ns);
    let mut calm = case.clone();
    (calm.network, calm.disks) = (network, Disks::default());
    calm.plan.items.retain(|item| premise.has_item(item.id));
    calm.knobs
        .iter_mut()
        .filter(|(name, _)| is_choice(name) && *name != INSTRUMENTED)
        .for_each(|(_, value)| *value = 0);
    calm.settings.forbid_starvation();
    calm
}

/// Returns the case without faults and operations.
pub(super) fn without_work(case: &Case, premise: &Premise) -> Case {
    let mut idle = without_faults(case, premise);
    idle.workload.clients.iter_mut().for_each(|load| load.operations = 0);
    idle
}

fn is_waiting(outcome: &Outcome) -> bool {
    outcome.counts.get("invoked") > outcome.counts.get("responded")
}

/// The identity of a script's failure is its line, and another line is another assertion.
fn comparable(signature: &str, identity: &str) -> String {
    if property_of(signature) == SCRIPT { identity.to_owned() } else { without_numbers(identity) }
}

/// Replaces each number in the identity by `#`. A panic at index 12 of 9 counts as the same as one at index 1 of 0.
/// Otherwise an edit that changes such a number would always be rejected.
fn without_numbers(identity: &str) -> String {
    let mut text = String::new();
    for piece in identity.split_inclusive(|character: char| !character.is_alphanumeric()) {
        let word = piece.trim_end_matches(|character: char| !character.is_alphanumeric());
        let is_hash = word.len() >= 8 && word.chars().all(|character| character.is_ascii_hexdigit());
        match word.find(|character: char| character.is_ascii_digit()) {
            Some(first) => text.extend([if is_hash { "" } else { &word[..first] }, "#", &piece[word.len()..]]),
            None => text.push_str(piece),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_checksums_do_not_matter() {
        assert_eq!(without_numbers("é: checksum a04f9c1b of n12, not 0x1f – bad"), "é: checksum # of n#, not # – bad");
    }
}
