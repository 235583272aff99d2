//! What a failure needs, in the words of an operator. A lost write after a kill is more urgent than one after a torn sector.

use std::collections::BTreeSet;
use std::fmt;

use shrink::Premise;
use sim::labels::STARVATIONS;
use sim::{
    Action, Case, CrashModel, Event, Family, Fault, FaultKind, Item, KILL_CHILD_PPM, Outcome, PlanEvent, Record,
    SIGTERM_PPM,
};

use super::ext4::{self, NotOnExt4};
use super::{Failure, FailureClass, Runs, with_warm_up};

/// A class of faults. The most ordinary one comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Need {
    Action,
    Members,
    Sigterm,
    Upgrade,
    Kill,
    CleanCrash,
    KilledChild,
    ErrorResponse,
    Network,
    Starvation,
    Pause,
    SlowDisk,
    Partition,
    Clock,
    PowerLossOnExt4,
    PowerLoss,
    DiskError,
    WeakerDisk,
    Damage,
    FirstBoot,
}

/// The classes of the faults that struck in a failing case.
#[derive(Clone, Debug)]
pub(crate) struct Needs {
    all: BTreeSet<Need>,
    /// Whether the shrinker has tried to do without each of them.
    is_minimal: bool,
}

impl Needs {
    /// Takes up to five runs. A failure that does not repeat has no answer. Nor has that of a script, whose faults no run can omit.
    pub(crate) fn of(runs: &Runs<'_>, failure: &Failure, tried: Option<&NotOnExt4>) -> Option<Needs> {
        let premise = Premise::of(runs.scenario.spec(), &failure.stored.case);
        if failure.class == FailureClass::Divergence || premise.is_scripted() || failure.part().is_some() {
            return None;
        }
        let _phase = failure.phase(runs, "explaining");
        let (mut ready, mut died_unready) = (BTreeSet::new(), false);
        let mut observe = |record: &Record| match (&record.what, record.node.filter(|node| !node.is_client())) {
            (Event::Fact(fact), Some(node)) if fact.label == "ready" => _ = ready.insert(node),
            // The end of `init` is a death too, but no fault.
            (Event::Plan(PlanEvent::Struck { item, nodes, withheld: None }), _)
                if matches!(item.fault(), Some(Fault::Crash | Fault::PowerLoss | Fault::Stop)) =>
            {
                died_unready |= nodes.iter().any(|node| !ready.contains(node));
            }
            _ => {}
        };
        let outcome = runs.run_traced(&failure.stored.case, &mut observe).ok()?;
        let mut needs = Needs::without_restarts(failure, &outcome);
        let must_crash = failure.struck.iter().any(|item| premise.has_item(item.id) && ext4::is_crash(&item.action));
        // A kill closes connections and so shifts the timing. The failure may then come after the heal, which the shrinker has moved close.
        let with_kills = with_kills(failure.stored.case.clone()).into();
        // A kill is no milder than a stop by SIGTERM for a server that saves its data at that signal.
        let must_terminate =
            premise.has_graceful_stops() && !failure.struck.iter().any(|it| ext4::is_crash(&it.action));
        let is_kill_enough =
            || !must_crash && !must_terminate && runs.today(&with_kills).is_some_and(|found| found.repeats(failure));
        if let Some(restart) = restart(failure, &outcome, tried, &is_kill_enough, &|| ext4::needs_loss(runs, failure)) {
            needs.all.insert(restart);
            needs.all.extend((died_unready && needs_cold_start(runs, failure)).then_some(Need::FirstBoot));
        }
        Some(needs)
    }

    /// Returns all that has struck in this run of the failure. It takes no further run, so milder faults may do.
    pub(crate) fn at_most(failure: &Failure, outcome: &Outcome) -> Option<Needs> {
        let mut needs = Needs { is_minimal: false, ..Needs::without_restarts(failure, outcome) };
        needs.all.extend(restart(failure, outcome, None, &|| false, &|| ext4::may_lose(failure)));
        (failure.class != FailureClass::Divergence && failure.part().is_none()).then_some(needs)
    }

    fn without_restarts(failure: &Failure, outcome: &Outcome) -> Needs {
        let fired = outcome.faults.iter().filter(|(_, count)| count.fired > 0).map(|(kind, _)| *kind);
        let is_error = |item: &&Item| matches!(item.action, Action::FailDependency(it) if it.is_error_response());
        // An error response counts as a reset, but needs no fault of the network.
        let has_error = failure.struck.iter().any(|item| is_error(&item));
        let fired = fired.filter(|kind| !has_error || *kind != FaultKind::SessionReset);
        let planned = failure.struck.iter().filter(|item| !is_error(item)).filter_map(|item| item.kind());
        let mut all: BTreeSet<Need> = fired.chain(planned).filter_map(Need::of_kind).collect();
        all.extend(has_error.then_some(Need::ErrorResponse));
        all.extend(failure.struck.iter().filter_map(|item| match item.action {
            Action::Run(_) => Some(Need::Action),
            Action::ChangeMember(_) => Some(Need::Members),
            Action::ChangeVersion(_) => Some(Need::Upgrade),
            Action::StopGracefully => Some(Need::Sigterm),
            _ => None,
        }));
        all.extend(outcome.reached.contains_key(STARVATIONS).then_some(Need::Starvation));
        Needs { all, is_minimal: failure.stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal) }
    }

    /// Lists them for a reader who has not seen the whole report.
    pub(crate) fn in_words(&self) -> String {
        let words = Vec::from_iter(self.all.iter().map(|need| need.words())).join(" and ");
        match self.is_minimal {
            _ if self.all.is_empty() => self.to_string(),
            true => words,
            false => format!("{words}, or less: the case is not fully shrunk"),
        }
    }

    /// Sorts the most ordinary failures first.
    pub(crate) fn rank(&self) -> impl Ord + use<> {
        (self.all.last().copied(), self.all.len(), !self.is_minimal)
    }

    /// Whether the other failure needs the same, or may do so once it is fully shrunk.
    pub(crate) fn may_be_those_of(&self, other: &Needs) -> bool {
        // Both lose only the memory. Mostly the timing decides whether a kill can replace the crash of one case.
        let as_kill = |need: &Need| if *need == Need::CleanCrash { Need::Kill } else { *need };
        let [own, others] = [self, other].map(|needs| needs.all.iter().map(as_kill).collect::<BTreeSet<_>>());
        own == others || (!other.is_minimal && own.is_subset(&others))
    }
}

/// Returns the mildest end of a process that is known to show the failure, if its plan ends any.
fn restart(
    failure: &Failure,
    outcome: &Outcome,
    tried: Option<&NotOnExt4>,
    is_kill_enough: &dyn Fn() -> bool,
    needs_loss: &dyn Fn() -> bool,
) -> Option<Need> {
    let case = &failure.stored.case;
    let has = |fault| failure.struck.iter().any(|item| item.action == Action::Inject(fault));
    if !has(Fault::Crash) && !has(Fault::PowerLoss) {
        let signals = [(KILL_CHILD_PPM, Need::KilledChild), (SIGTERM_PPM, Need::Sigterm)];
        let signal = signals.into_iter().find(|(label, _)| outcome.reached.contains_key(label));
        return has(Fault::Stop).then(|| signal.filter(|_| !is_kill_enough()).map_or(Need::Kill, |(_, need)| need));
    }
    Some(match case.settings.crash_model {
        _ if is_kill_enough() => Need::Kill,
        _ if tried.is_none() && !needs_loss() => Need::CleanCrash,
        Some(CrashModel::Ext4) => Need::PowerLossOnExt4,
        _ if tried.is_some_and(|tried| tried.failed == 0) => Need::WeakerDisk,
        _ => Need::PowerLoss,
    })
}

/// Turns each crash and each stop into a `SIGKILL` of the whole node.
fn with_kills(mut case: Case) -> Case {
    let crashes = case.plan.items.iter_mut().filter(|item| ext4::is_crash(&item.action));
    crashes.for_each(|item| item.action = Action::Inject(Fault::Stop));
    case.knobs.retain(|name, _| name != SIGTERM_PPM && name != KILL_CHILD_PPM);
    case
}

/// The shrinker moves any crash towards the start. So the first boot matters only if the failure is gone once the faults wait for
/// the nodes. Only those of a scenario file tell when they are ready.
fn needs_cold_start(runs: &Runs<'_>, failure: &Failure) -> bool {
    let case = &failure.stored.case;
    let is_gone = |outcome: Outcome| outcome.counts.contains_key("ready") && outcome.violation().is_none();
    case.warm_up().is_none() && runs.scenario.spec().has_executables && runs.run(&with_warm_up(case)).is_ok_and(is_gone)
}

impl Need {
    /// The kinds that end a process have none, because only further runs tell.
    fn of_kind(kind: FaultKind) -> Option<Need> {
        use FaultKind as K;
        Some(match (kind, kind.family()) {
            (K::Stop | K::Crash | K::PowerLoss | K::UnsyncedLoss | K::TornWrite, _) => return None,
            (K::Pause | K::Slow, _) => Need::Pause,
            (K::Partition | K::OneWayPartition | K::PartialPartition | K::Clog, _) => Need::Partition,
            (K::DiskDelay | K::DiskStall, _) => Need::SlowDisk,
            (K::IoError | K::NoSpace, _) => Need::DiskError,
            (_, Family::Link) => Need::Network,
            (_, Family::Clock) => Need::Clock,
            (_, Family::Disk | Family::Process) => Need::Damage,
        })
    }

    fn words(self) -> &'static str {
        match self {
            Need::Action => "an action",
            Need::ErrorResponse => "an error response",
            Need::Members => "a change of members",
            Need::Sigterm => "a stop by SIGTERM",
            Need::Upgrade => "a change of version",
            Need::Kill => "a kill",
            Need::CleanCrash => "a crash that keeps all written data",
            Need::KilledChild => "a kill of a child process",
            Need::Network => "an unreliable network",
            Need::Starvation => "a starved thread",
            Need::Pause => "a paused or slow process",
            Need::SlowDisk => "a slow disk",
            Need::Partition => "a partition",
            Need::Clock => "a wrong clock",
            Need::PowerLossOnExt4 => "a power loss on ext4",
            Need::PowerLoss => "a power loss",
            Need::DiskError => "a full or failing disk",
            Need::WeakerDisk => "a power loss on a disk that keeps less than ext4 does; ext4 has not shown it",
            Need::Damage => "damage to synced data",
            Need::FirstBoot => "a crash in the first boot",
        }
    }
}

/// For example `at most a kill · a partition`.
impl fmt::Display for Needs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<&str> = self.all.iter().map(|need| need.words()).collect();
        match words[..] {
            [] => f.write_str("no fault"),
            _ => write!(f, "{}{}", if self.is_minimal { "" } else { "at most " }, words.join(" · ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim::{Expansion, Hex, NodeId, Spec, Target, Time, VersionStep};

    use super::*;

    #[test]
    fn crash_behind_an_upgrade_becomes_a_kill_and_no_second_upgrade() {
        let mut case = Spec::new("upgraded").expand(Hex(1), &Expansion::default());
        case.plan.items.clear();
        let upgrade = Action::ChangeVersion(VersionStep::Upgrade);
        for action in [upgrade.clone(), Action::Inject(Fault::Crash)] {
            case.plan.add(Item::at(Time::ZERO, action, Target::Node(NodeId::node(1))));
        }
        let actions: Vec<Action> = with_kills(case).plan.items.into_iter().map(|item| item.action).collect();
        assert_eq!(actions, [upgrade, Action::Inject(Fault::Stop)]);
    }
}
