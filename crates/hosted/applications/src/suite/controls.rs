//! The control runs. Each one repeats a run with one thing changed, and so answers one question about a failed test.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use campaign::{Reruns, without_faults};
use programs::stock::Durability;
use sim::{Case, Family, Fault, Item, NodeId, Spec, Target, Time};

use super::SuiteContext;
use super::baseline::Baseline;
use super::evidence::Suspect;
use super::exchange::{CONNECTION, Exchange, Status, Turn};
use super::interceptor::Interception;
use super::log::{SharedLog, Strike, SuiteLog, is_restart};
use super::pass::SuitePass;
use super::trial::SharedTrial;
use super::verdict::Loss;
use crate::Application;
use crate::control::ControlRun;

/// The network of a run without faults is about this fast.
const PROMPT: Duration = Duration::from_millis(20);

/// The time for the restart of a server. One that depends on it restarts later, or it could exit for the lack of a connection.
const START: Duration = Duration::from_secs(3);

/// The one change that a control run makes.
#[derive(Clone, Default, PartialEq)]
pub(super) struct ControlSettings {
    /// What happens to the requests of each pass.
    pub(super) scripts: BTreeMap<usize, Vec<(Turn, Interception)>>,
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

#[derive(PartialEq)]
pub(super) struct ControlCase {
    case: Case,
    settings: ControlSettings,
}

/// The run that the controls change.
pub(super) struct Original<'a> {
    pub(super) application: &'a Application,
    /// The machine of the suite.
    pub(super) suite: NodeId,
    pub(super) spec: &'a Spec,
    pub(super) case: &'a Case,
    pub(super) log: &'a SuiteLog,
    pub(super) baseline: &'a Baseline,
}

/// The control runs of one run. Several of its tests can need the same one.
pub(super) struct Controls<'a> {
    reruns: &'a Reruns<'a>,
    baseline: SharedTrial,
    made: Vec<(ControlCase, Rc<[SuitePass]>)>,
}

impl<'a> Controls<'a> {
    pub(super) fn new(reruns: &'a Reruns<'a>, baseline: SharedTrial) -> Controls<'a> {
        Controls { reruns, baseline, made: Vec::new() }
    }

    pub(super) fn count(&self) -> usize {
        self.made.len()
    }

    pub(super) fn has_made(&self, control: &ControlCase) -> bool {
        self.made.iter().any(|(made, _)| made == control)
    }

    /// Returns the passes of a control run. A case that its scenario refuses has none.
    pub(super) fn run(&mut self, control: ControlCase) -> Rc<[SuitePass]> {
        if let Some((_, passes)) = self.made.iter().find(|(made, _)| *made == control) {
            return Rc::clone(passes);
        }
        let log = Arc::<SharedLog>::default();
        let run =
            ControlRun::new(&control.case).with_hosts(|hosts| hosts.restarts.clone_from(&control.settings.restarts));
        let run = run.with(|context| {
            let suite = SuiteContext::edit(&mut context.shared);
            (suite.log, suite.baseline) = (Some(Arc::clone(&log)), self.baseline.clone());
            suite.control = Some(Arc::new(control.settings.clone()));
        });
        let passes = Rc::from(run.run(self.reruns).map(|_| log.take().passes).unwrap_or_default());
        self.made.push((control, Rc::clone(&passes)));
        passes
    }
}

impl Original<'_> {
    fn same_case(&self) -> Case {
        let mut case = self.case.clone();
        case.learned.incident = None;
        case
    }

    /// Returns the last failed test that shares requests with a suspect. One control run then serves them all.
    fn last_of_group(&self, suspect: &Suspect) -> usize {
        let pass = &self.log.passes[suspect.pass];
        (suspect.test..=pass.last_overlapping(suspect.test))
            .rfind(|it| pass.tests[*it].error().is_some())
            .unwrap_or(suspect.test)
    }

    fn until(&self, suspect: &Suspect) -> Option<(usize, Option<String>)> {
        Some((suspect.pass, self.log.passes[suspect.pass].tests[self.last_of_group(suspect)].name.clone()))
    }

    /// Would the test fail alike if its servers were simply gone, from its last broken request on? Then its error reports that fault.
    pub(super) fn outage(&self, suspect: &Suspect, broken: usize) -> ControlCase {
        let exchanges = &self.log.passes[suspect.pass].exchanges;
        // A handler rolls back before it passes a deadlock on. A reset of that `ROLLBACK` would give the test another error.
        let rollback = exchanges.get(broken + 1).filter(|it| it.name.starts_with("ROLLBACK") && it.has_response());
        let outage = Some((suspect.pass, rollback.unwrap_or(&exchanges[broken]).ended));
        let settings = ControlSettings { outage, until: self.until(suspect), ..ControlSettings::default() };
        ControlCase { case: self.same_case(), settings }
    }

    /// Would a test fail alike without any fault, if the same requests broke?
    ///
    /// The control run has these passes of the original. In the last one, nothing breaks from the request at the position `end` on, and
    /// the run ends with the test `until`.
    pub(super) fn breaks(&self, passes: &[usize], end: usize, until: Option<String>, loss: Loss) -> ControlCase {
        let script = |(position, &at): (usize, &usize)| {
            let pass = &self.log.passes[at];
            (position, self.script(pass, if position + 1 < passes.len() { pass.exchanges.len() } else { end }, loss))
        };
        let settings = ControlSettings {
            scripts: passes.iter().enumerate().map(script).collect(),
            // A first pass keeps its time, so that the run resumes from the snapshots of the original.
            is_back_to_back: passes != [0] || self.log.passes[0].is_final,
            until: Some((passes.len() - 1, until)),
            ..ControlSettings::default()
        };
        ControlCase { case: without_faults(self.spec, self.case), settings }
    }

    /// Returns the [breaks](Self::breaks) before a suspect, or with its own.
    pub(super) fn breaks_of(&self, suspect: &Suspect, has_own: bool, loss: Loss) -> ControlCase {
        let pass = &self.log.passes[suspect.pass];
        let (end, last) = match has_own {
            true => (pass.tests[self.last_of_group(suspect)].exchanges.end, self.last_of_group(suspect)),
            // All later tests can have the same leftovers.
            false => (
                pass.requests_of(&pass.tests[suspect.test]).start,
                pass.failed_tests().last().map_or(suspect.test, |it| it.0),
            ),
        };
        self.breaks(&Vec::from_iter(0..=suspect.pass), end, pass.tests[last].name.clone(), loss)
    }

    /// Whether such a control run has failed the same tests before the position `end` of its last pass. A test that has given up by itself
    /// has no request to break, and leaves nothing behind there.
    pub(super) fn has_same_failures(&self, passes: &[usize], end: usize, copies: &[SuitePass]) -> bool {
        let is_repeated = |(at, copy): (&usize, &SuitePass)| {
            let original = &self.log.passes[*at];
            let earlier = original.failed_tests().filter(|(it, _)| Some(at) != passes.last() || *it < end);
            let mut earlier = earlier.map(|(_, test)| test).filter(|test| !self.baseline.is_flaky(test));
            original.is_final
                || earlier.all(|it| copy.test_named(it.name.as_deref()).is_some_and(|it| it.error().is_some()))
        };
        copies.len() == passes.len() && passes.iter().zip(copies).all(is_repeated)
    }

    /// Returns what repeats the broken requests among the first ones of a pass.
    fn script(&self, pass: &SuitePass, end: usize, loss: Loss) -> Vec<(Turn, Interception)> {
        let has_failed = |position| pass.failed_tests().any(|(_, test)| pass.requests_of(test).contains(&position));
        let repeat = |(position, exchange): (usize, &Exchange)| match (exchange.name == CONNECTION, exchange.status) {
            (false, _) if loss == Loss::Response => Some((exchange.turn, Interception::LostResponse)),
            (false, _) => Some((exchange.turn, Interception::LostRequest)),
            (true, Status::Missing) => Some((exchange.turn, Interception::Refusal)),
            // A pool replaces an idle connection without a word.
            (true, _) => has_failed(position).then_some((exchange.turn, Interception::LostRequest)),
        };
        let (exchanges, broken) = (&pass.exchanges[..end], self.baseline.broken_requests(&pass.exchanges[..end]));
        let mut script = Vec::from_iter(exchanges.iter().enumerate().filter(|(it, _)| broken[*it]).filter_map(repeat));
        script.sort_by_key(|(turn, _)| *turn);
        script
    }

    /// Would the test fail alike if only the time moved? The clocks keep their faults, and each pass and request ends no sooner than it did.
    pub(super) fn only_time(&self, suspect: &Suspect) -> ControlCase {
        let mut case = without_faults(self.spec, self.case);
        let is_kept = |item: &&Item| is_of_clock(item) || case.plan.items.contains(item);
        case.plan.items = self.case.plan.items.iter().filter(is_kept).cloned().collect();
        let pass = &self.log.passes[suspect.pass];
        let seen = &pass.exchanges[..pass.tests[self.last_of_group(suspect)].exchanges.end];
        // A retry shifts the turns of its test. Before the first fault nothing is held, so the run resumes from the original's snapshots.
        let shifted = suspect.breakage.map(|it| seen[it.first].turn);
        let is_shifted = |turn: Turn| shifted.is_some_and(|first| first.tests == turn.tests && first <= turn);
        let calm_until =
            self.log.strikes.first().filter(|_| self.case.mode.is_calm).map_or(Time::ZERO, |first| first.time);
        let is_held =
            |it: &&Exchange| it.name != CONNECTION && !is_shifted(it.turn) && pass.began + it.ended >= calm_until;
        let mut ends = BTreeMap::from_iter(seen.iter().filter(is_held).map(|it| (it.turn, it.ended)));
        // The retries take their time as well.
        if let Some(breakage) = suspect.breakage {
            let last = seen[breakage.last..].iter().find(|it| it.has_response()).unwrap_or(&seen[breakage.last]);
            ends.insert(seen[breakage.first].turn, last.ended);
        }
        let script = ends.into_iter().map(|(turn, end)| (turn, Interception::HeldUntil(end))).collect();
        let settings = ControlSettings {
            scripts: [(suspect.pass, script)].into(),
            starts: self.log.passes.iter().map(|pass| pass.began).collect(),
            until: self.until(suspect),
            ..ControlSettings::default()
        };
        ControlCase { case, settings }
    }

    /// Whether anything but the absence of the other faults is at work in the control run for [`only_time`](Self::only_time).
    pub(super) fn has_moved_time(&self, suspect: &Suspect) -> bool {
        let test = &self.log.passes[suspect.pass].tests[suspect.test];
        self.baseline.usual(test).is_none_or(|usual| test.time.end > usual.time.end + PROMPT)
            || self.log.strikes.iter().any(|strike| is_of_clock(&strike.item))
    }

    pub(super) fn restarts(&self) -> impl Iterator<Item = &Strike> {
        self.log.strikes.iter().filter(|strike| is_restart(&strike.item))
    }

    /// Returns the stock databases whose settings let them lose data in a restart of this run, each with a line for the summary.
    pub(super) fn lossy_databases(&self) -> BTreeMap<NodeId, String> {
        let describe = |(item, node): (&Item, NodeId)| {
            let needed = if item.fault() == Some(Fault::Stop) { Durability::Kill } else { Durability::Crash };
            let service = self.application.service_of(node)?;
            let (stock, _) = service.stock.filter(|(_, durability)| *durability < needed)?;
            let note = format!(
                "tests failed because {} lost data in a restart, as its settings allow; with `{}` {} keeps its data",
                service.name, stock.durable_settings, stock.name
            );
            Some((node, note))
        };
        BTreeMap::from_iter(
            self.restarts().flat_map(|it| it.nodes.iter().map(|node| (&it.item, *node))).filter_map(describe),
        )
    }

    /// Would the suite fail if these databases had kept their data? Each of their restarts becomes a pause that resets the connections.
    pub(super) fn kept_data(&self, suspect: Option<&Suspect>) -> ControlCase {
        let (mut case, lossy) = (self.same_case(), BTreeSet::from_iter(self.lossy_databases().into_keys()));
        let everyone = Vec::from_iter(case.nodes.iter().copied().chain(case.workload.clients.iter().map(|it| it.id)));
        for Strike { item, nodes, .. } in self.restarts().filter(|it| it.nodes.iter().any(|node| lossy.contains(node)))
        {
            case.plan.items.retain(|it| it.id != item.id);
            let mut add = |fault: Fault, target: Target, lasts_ns: Option<u64>| {
                case.plan.append(Item::new(item.when.clone(), fault, target).lasting_ns(lasts_ns));
            };
            for &node in nodes {
                let (fault, others) = match lossy.contains(&node) {
                    true => (Fault::Pause, &everyone[..]),
                    false => (Fault::Crash, &[][..]),
                };
                for &other in others.iter().filter(|other| **other != node) {
                    add(Fault::SessionReset, Target::Link { from: node, to: other }, None);
                }
                add(fault, Target::Node(node), item.lasts_ns);
            }
        }
        let until = suspect.and_then(|it| self.until(it));
        ControlCase { case, settings: ControlSettings { until, ..ControlSettings::default() } }
    }

    /// Would the suite pass if the project's servers restarted with their data, after the first failed pass since the heal?
    pub(super) fn restart(&self, failed: &SuitePass) -> ControlCase {
        let first = failed.began + failed.end.as_ref().map_or(Duration::ZERO, |end| end.took) + PROMPT;
        let time = |node: &NodeId| {
            let service = self.application.service_of(*node).filter(|service| service.has_own_code)?;
            Some((*node, first + START * service.depth))
        };
        let settings = ControlSettings {
            restarts: BTreeMap::from_iter(self.case.nodes.iter().filter_map(time)),
            ..ControlSettings::default()
        };
        ControlCase { case: self.same_case(), settings }
    }
}

fn is_of_clock(item: &Item) -> bool {
    item.kind().is_some_and(|kind| kind.family() == Family::Clock)
}
