//! The verdict on a failed test that nothing in its own run excuses.
//!
//! Only proof blames a test. A control run without a result for it proves nothing, so the test then stays undecided.

use fault_sweep::tally::Excuse;

use self::ControlResult::{FailedAlike, FailedOtherwise, Missing, Passed, Unrepeated};
use super::evidence::Breakage;

/// What a broken connection destroys.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Loss {
    /// The server has done its work.
    Response,
    Request,
}

pub(crate) const LOSSES: [Loss; 2] = [Loss::Response, Loss::Request];

/// A repetition of the run with one thing changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Control {
    /// The servers get no fault, but the same requests of earlier tests break.
    EarlierBreaks(Loss),
    /// Those of the test itself break too.
    SameBreaks(Loss),
    /// No server is reachable from the last broken request on.
    Outage,
    /// A stock database keeps its data in place of a restart.
    KeptData,
    /// No fault occurs, but the clocks jump, and the requests take as long.
    OnlyTime,
    /// The suite runs again and again without faults.
    Repetition,
}

/// What the test does in a control run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ControlResult {
    Passed,
    FailedAlike,
    FailedOtherwise,
    /// The earlier tests have not failed as they did, so the run has other leftovers.
    Unrepeated,
    Missing,
}

/// What the run of a failed test has shown.
#[derive(Clone, Copy, Default)]
pub(crate) struct Circumstances {
    /// Whether an earlier test has failed or has ignored an error, and may have left data behind.
    pub(crate) has_leftovers: bool,
    pub(crate) breakage: Option<Breakage>,
    /// What its broken request has lost, if that is known.
    pub(crate) loss: Option<Loss>,
    /// Whether a stock database has restarted whose settings allow it to lose data.
    pub(crate) may_lose_data: bool,
    /// Whether anything could have hidden a fault from the suite: a service of the project or a restart, unless the only fault
    /// has struck the suite's own request.
    pub(crate) may_hide_fault: bool,
    /// Whether the test was slower than usual, or a clock has jumped.
    pub(crate) has_moved_time: bool,
}

/// Why a test is an incident.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Proof {
    /// The suite's own process has gone on after a broken request.
    HiddenByClient,
    /// The suite has seen no error that explains the failure.
    HiddenByServer,
}

pub(crate) fn decide(seen: Circumstances, run: &mut dyn FnMut(Control) -> ControlResult) -> Result<Proof, Excuse> {
    if seen.has_leftovers {
        rule_out_leftovers(run)?;
    }
    let proof = seen.breakage.map_or(Ok(Proof::HiddenByServer), |breakage| trace_breakage(breakage, seen.loss, run))?;
    match if seen.may_lose_data { run(Control::KeptData) } else { FailedAlike } {
        FailedAlike => {}
        Passed | FailedOtherwise => return Err(Excuse::Loss),
        Unrepeated | Missing => return Err(Excuse::Unproven),
    }
    match run(Control::OnlyTime) {
        Passed if proof == Proof::HiddenByClient || seen.may_hide_fault => {}
        Passed | Unrepeated | Missing => return Err(Excuse::Unproven),
        FailedAlike | FailedOtherwise => return Err(if seen.has_moved_time { Excuse::Time } else { Excuse::Flaky }),
    }
    match run(Control::Repetition) {
        Passed => Ok(proof),
        FailedAlike | FailedOtherwise => Err(Excuse::Flaky),
        Unrepeated | Missing => Err(Excuse::Unproven),
    }
}

fn rule_out_leftovers(run: &mut dyn FnMut(Control) -> ControlResult) -> Result<(), Excuse> {
    match run(Control::EarlierBreaks(Loss::Response)) {
        FailedAlike => Err(Excuse::Leftovers),
        first => match [first, run(Control::EarlierBreaks(Loss::Request))] {
            [_, FailedAlike] => Err(Excuse::Leftovers),
            [Passed, Passed | Unrepeated] | [Unrepeated, Passed] => Ok(()),
            _ => Err(Excuse::Unproven),
        },
    }
}

/// A test that merely reports its broken connection fails whatever the server has got. If it passes with one loss and fails with the
/// other, the code has hidden the error, and has repeated or lost a write.
fn trace_breakage(
    breakage: Breakage,
    known: Option<Loss>,
    run: &mut dyn FnMut(Control) -> ControlResult,
) -> Result<Proof, Excuse> {
    let Breakage { is_own, may_write, is_retried, .. } = breakage;
    let results = (may_write || !is_own).then(|| {
        let [first, second] = if known == Some(Loss::Response) { [Loss::Request, Loss::Response] } else { LOSSES };
        match run(Control::SameBreaks(first)) {
            // The run itself has failed with the other loss.
            result if known.is_some() && result != Passed => [result, FailedAlike],
            result => [result, run(Control::SameBreaks(second))],
        }
    });
    match results {
        Some([Passed, FailedAlike] | [FailedAlike, Passed]) if may_write => Ok(Proof::HiddenByClient),
        Some([Missing, _] | [_, Missing]) => Err(Excuse::Unproven),
        Some([Passed, Passed]) if !is_own => Ok(Proof::HiddenByServer),
        _ if !is_own => Err(Excuse::Leftovers),
        _ if !is_retried => Err(Excuse::Told),
        // A retry on a new connection has lost the transaction and the settings of the old one, whatever the server has got.
        _ => match run(Control::Outage) {
            FailedOtherwise => Ok(Proof::HiddenByClient),
            FailedAlike => Err(Excuse::Told),
            Passed | Unrepeated | Missing => Err(Excuse::Unproven),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `seen` has words for the circumstances. `results` has each control run that must take place, in order.
    fn verdict(seen: &str, results: &str) -> Result<Proof, Excuse> {
        let has = |word| seen.split(' ').any(|it| it == word);
        let (is_own, may_write, is_retried) = (!has("earlier"), has("write"), has("retried"));
        let circumstances = Circumstances {
            has_leftovers: has("leftovers"),
            breakage: (may_write || has("read")).then_some(Breakage {
                first: 0,
                last: 0,
                is_own,
                may_write,
                is_retried,
            }),
            loss: has("response").then_some(Loss::Response),
            may_lose_data: has("restart"),
            may_hide_fault: has("service") || has("restart"),
            has_moved_time: has("slow"),
        };
        let mut results = results.split_whitespace().map(|word| word.split_once('=').unwrap());
        let verdict = decide(circumstances, &mut |control| {
            let (name, result) = results.next().unwrap_or_else(|| panic!("{seen}: one more run, {control:?}"));
            assert!(format!("{control:?}").starts_with(name), "{seen}: {control:?} in place of {name}");
            [
                ("ok", Passed),
                ("alike", FailedAlike),
                ("other", FailedOtherwise),
                ("apart", Unrepeated),
                ("none", Missing),
            ]
            .into_iter()
            .find_map(|(word, value)| (word == result).then_some(value))
            .unwrap()
        });
        assert_eq!(results.next(), None, "{seen}");
        verdict
    }

    #[test]
    fn only_control_runs_with_a_result_blame_a_test() {
        let (by_client, by_server) = (Ok(Proof::HiddenByClient), Ok(Proof::HiddenByServer));
        let (told, leftovers, unproven) = (Err(Excuse::Told), Err(Excuse::Leftovers), Err(Excuse::Unproven));
        for (seen, results, expected) in [
            // A wrong result without any error.
            ("service", "OnlyTime=ok Repetition=ok", by_server),
            ("service", "OnlyTime=none", unproven),
            ("service", "OnlyTime=ok Repetition=none", unproven),
            ("service", "OnlyTime=ok Repetition=alike", Err(Excuse::Flaky)),
            ("service", "OnlyTime=alike", Err(Excuse::Flaky)),
            ("service slow", "OnlyTime=other", Err(Excuse::Time)),
            ("slow", "OnlyTime=ok", unproven),
            ("restart", "KeptData=ok", Err(Excuse::Loss)),
            ("restart", "KeptData=none", unproven),
            ("restart", "KeptData=alike OnlyTime=ok Repetition=ok", by_server),
            // A repeated write, a lost one, and one whose error has reached the test.
            ("write retried", "Same=alike Same=ok OnlyTime=ok Repetition=ok", by_client),
            ("write", "Same=ok Same=alike OnlyTime=ok Repetition=ok", by_client),
            ("write", "Same=alike Same=alike", told),
            ("write response", "SameBreaks(Request)=alike", told),
            ("write response", "SameBreaks(Request)=ok Same=alike OnlyTime=ok Repetition=ok", by_client),
            ("write", "Same=ok Same=other", told),
            ("write retried", "Same=alike Same=none", unproven),
            // A retry that has lost its session.
            ("read", "", told),
            ("read retried", "Outage=other OnlyTime=ok Repetition=ok", by_client),
            ("read retried", "Outage=alike", told),
            ("read retried", "Outage=none", unproven),
            // The broken request belongs to an earlier test, which has passed.
            ("earlier write retried", "Same=alike Same=ok OnlyTime=ok Repetition=ok", by_client),
            ("earlier read retried", "Same=alike Same=ok", leftovers),
            ("earlier read", "Same=ok Same=ok OnlyTime=ok", unproven),
            ("earlier read service", "Same=ok Same=ok OnlyTime=ok Repetition=ok", by_server),
            // An earlier test has failed.
            ("leftovers service", "Earlier=alike", leftovers),
            ("leftovers service", "Earlier=ok Earlier=alike", leftovers),
            ("leftovers service", "Earlier=ok Earlier=other", unproven),
            ("leftovers service", "Earlier=apart Earlier=apart", unproven),
            ("leftovers service", "Earlier=none Earlier=ok", unproven),
            ("leftovers service", "Earlier=apart Earlier=ok OnlyTime=ok Repetition=ok", by_server),
        ] {
            assert_eq!(verdict(seen, results), expected, "{seen}: {results}");
        }
    }
}
