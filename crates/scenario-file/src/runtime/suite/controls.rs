//! The control runs. Each one repeats a run with one thing changed, and so answers one question about a failed test.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use campaign::internal::{AwaitedIncident, map_of, sort_by_key, without_faults};
use sim::internal::model::{Action, Item};
use sim::{Case, Family, Fault, NodeId, Spec, Target, Time};

use super::logbook::Log;
use super::meddler::Mishap;
use crate::model::ScenarioDescription;
use crate::model::suite::evidence::Suspect;
use crate::model::suite::norm::Norm;
use crate::model::suite::pass::Pass;
use crate::model::suite::{CONNECTION, Exchange, Status, Turn};

/// The network of a run without faults is about this fast.
const PROMPT: Duration = Duration::from_millis(20);

/// The time for the restart of a server. One that depends on it restarts later, or it could exit for the lack of a connection.
const START: Duration = Duration::from_secs(3);

/// A constant that makes a run a control run.
#[derive(Clone, Default)]
pub(super) struct Control {
    /// What happens to the requests of each pass.
    pub(super) scripts: BTreeMap<usize, Vec<(Turn, Mishap)>>,
    /// The pass, and the time in it, from which the suite reaches no server.
    pub(super) outage: Option<(usize, Duration)>,
    /// The times of the run before which the first passes do not begin.
    pub(super) starts: Vec<Time>,
    /// Whether each pass follows the last one at once.
    pub(super) is_back_to_back: bool,
    /// The run ends with this pass, or once the test with this name has ended in it.
    pub(super) until: Option<(usize, Option<String>)>,
    /// The servers that restart, each with the time of the run for that.
    pub(super) restarts: BTreeMap<NodeId, Time>,
}

/// A control run.
pub(super) struct Experiment {
    pub(super) case: Case,
    pub(super) control: Control,
}

/// The run that the experiments change.
pub(super) struct Original<'a> {
    pub(super) spec: &'a Spec,
    pub(super) case: &'a Case,
    pub(super) log: &'a Log,
    pub(super) norm: &'a Norm,
}

impl Original<'_> {
    fn same_case(&self) -> Case {
        let mut case = self.case.clone();
        AwaitedIncident::clear(&mut case);
        case
    }

    fn until(&self, &Suspect { pass, test, .. }: &Suspect) -> Option<(usize, Option<String>)> {
        Some((pass, self.log.passes[pass].tests[test].name.clone()))
    }

    /// Would the test fail alike if its servers were simply gone, from its last broken request on? Then its error reports that fault.
    pub(super) fn outage(&self, suspect: &Suspect) -> Option<Experiment> {
        let (exchanges, broken) = (&self.log.passes[suspect.pass].exchanges, suspect.breakage?.1);
        // A handler rolls back before it passes a deadlock on. A reset of that `ROLLBACK` would give the test another error.
        let rollback = exchanges.get(broken + 1).filter(|it| it.name.starts_with("ROLLBACK") && it.has_response());
        let since = rollback.unwrap_or(&exchanges[broken]).ended;
        let control = Control { outage: Some((suspect.pass, since)), until: self.until(suspect), ..Control::default() };
        Some(Experiment { case: self.same_case(), control })
    }

    /// Would a test fail alike without any fault, if the same earlier requests broke? Then the leftovers of those tests are to blame.
    ///
    /// The control run has these passes of the original. `test` is a position in the last one, and nothing breaks from there on.
    pub(super) fn leftovers(&self, passes: &[usize], test: usize, mishap: Mishap) -> Experiment {
        let script = |(position, &at): (usize, &usize)| {
            let pass = &self.log.passes[at];
            let end = if position + 1 < passes.len() { pass.exchanges.len() } else { pass.tests[test].exchanges.start };
            (position, breakages(pass, end, mishap, self.norm))
        };
        let control = Control {
            scripts: passes.iter().enumerate().map(script).collect(),
            is_back_to_back: true,
            until: Some((passes.len() - 1, None)),
            ..Control::default()
        };
        Experiment { case: without_faults(self.spec, self.case), control }
    }

    /// Would the test fail alike if only the time moved? The clocks keep their faults, and each pass and request ends no sooner than it did.
    pub(super) fn time(&self, suspect: &Suspect) -> Experiment {
        let mut case = without_faults(self.spec, self.case);
        let is_kept = |item: &&sim::Item| is_of_clock(&Item::decode(item)) || case.plan.items.contains(item);
        case.plan.items = self.case.plan.items.iter().filter(is_kept).cloned().collect();
        let pass = &self.log.passes[suspect.pass];
        let seen = &pass.exchanges[..pass.tests[suspect.test].exchanges.end];
        let whole = &seen[..suspect.breakage.map_or(seen.len(), |(first, _)| first)];
        let mut ends = map_of(whole.iter().filter(|it| it.name != CONNECTION).map(|it| (it.turn, it.ended)));
        // The retries take their time as well.
        if let Some((first, last)) = suspect.breakage {
            ends.insert(
                seen[first].turn,
                seen[last..].iter().find(|it| it.has_response()).unwrap_or(&seen[last]).ended,
            );
        }
        let control = Control {
            scripts: [(suspect.pass, ends.into_iter().map(|(turn, end)| (turn, Mishap::HeldUntil(end))).collect())]
                .into(),
            starts: self.log.passes.iter().map(|pass| pass.began).collect(),
            until: self.until(suspect),
            ..Control::default()
        };
        Experiment { case, control }
    }

    /// Whether anything but the absence of the other faults is at work in the control run for [`time`](Self::time).
    pub(super) fn has_moved_time(&self, suspect: &Suspect) -> bool {
        let test = &self.log.passes[suspect.pass].tests[suspect.test];
        self.norm.usual(test).is_none_or(|usual| test.time.end > usual.time.end + PROMPT)
            || self.log.strikes.iter().any(|(item, _)| is_of_clock(item))
    }

    /// Would the suite fail if these databases had kept their data? Each of their restarts becomes a pause that resets the connections.
    pub(super) fn kept_data(&self, forgetful: &BTreeSet<NodeId>, suspect: Option<&Suspect>) -> Experiment {
        let mut case = self.same_case();
        let everyone = Vec::from_iter(case.nodes.iter().copied().chain(case.workload.clients.iter().map(|it| it.id)));
        for (item, nodes) in self.log.strikes.iter().filter(|(item, _)| is_restart(item)) {
            if !nodes.iter().any(|node| forgetful.contains(node)) {
                continue;
            }
            case.plan.items.retain(|it| it.id != item.id);
            let mut add = |fault, target, lasts_ns| {
                let when = item.clone().encode().when;
                case.plan.add(Action::Inject(fault).item(when, target, lasts_ns));
            };
            for &node in nodes {
                let (fault, others) = match forgetful.contains(&node) {
                    true => (Fault::Pause, &everyone[..]),
                    false => (Fault::Crash, &[][..]),
                };
                for &other in others.iter().filter(|other| **other != node) {
                    add(Fault::SessionReset, Target::Link { from: node, to: other }, None);
                }
                add(fault, Target::Node(node), item.lasts_ns);
            }
        }
        Experiment { case, control: Control { until: suspect.and_then(|it| self.until(it)), ..Control::default() } }
    }

    /// Would the suite pass if the project's servers restarted with their data, after the first failed pass since the heal?
    pub(super) fn restart(&self, description: &ScenarioDescription, failed: &Pass) -> Experiment {
        let first = failed.began + failed.end.as_ref().map_or(Duration::ZERO, |end| end.took) + PROMPT;
        let servers = self.case.nodes.iter().filter(|node| description.has_own_code(**node));
        let time = |node: &NodeId| {
            let depth = description.depth_of(description.layout.group_of(*node)?);
            Some((*node, first + START * depth))
        };
        let control = Control { restarts: map_of(servers.filter_map(time)), ..Control::default() };
        Experiment { case: self.same_case(), control }
    }
}

fn is_of_clock(item: &Item) -> bool {
    item.kind().is_some_and(|kind| kind.family() == Family::Clock)
}

pub(super) fn is_restart(item: &Item) -> bool {
    matches!(item.fault(), Some(Fault::Stop | Fault::Crash | Fault::PowerLoss))
}

/// Returns the mishaps that repeat the broken requests among the first ones of a pass.
fn breakages(pass: &Pass, end: usize, mishap: Mishap, norm: &Norm) -> Vec<(Turn, Mishap)> {
    let has_failed = |position| pass.failed_tests().any(|(_, test)| test.exchanges.contains(&position));
    let repeat = |(position, exchange): (usize, &Exchange)| match (exchange.name == CONNECTION, exchange.status) {
        (false, _) => Some((exchange.turn, mishap)),
        (true, Status::Missing) => Some((exchange.turn, Mishap::Refusal)),
        // A pool replaces an idle connection without a word.
        (true, _) => has_failed(position).then_some((exchange.turn, Mishap::LostRequest)),
    };
    let signs = norm.signs(pass);
    let mut script =
        Vec::from_iter(pass.exchanges[..end].iter().enumerate().filter(|(it, _)| signs[*it]).filter_map(repeat));
    sort_by_key(&mut script, |(turn, _)| *turn);
    script
}
