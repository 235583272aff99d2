//! How far a run has come. The supervisors of its processes share this, as the control node of a real test would know it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use oracle::messages::Messages;
use sim::{
    Case, Checker, Event, Fact, Io, Liveness, NodeId, OPERATOR_FACT, Observed, Operator, PlanEvent, ProcessEvent,
    RunContext, RunState, Time, WarmUp,
};

use super::changes::Changes;
use super::turns::{Phase, Turn, TurnRules, Turns};
use super::volumes::Filled;
use crate::scenario_file::workload::agenda::{Agenda, Next};

use crate::record::{Recorded, Stated};
use crate::vocabulary::Vocabulary;

/// The label of the fact that a node is ready. Its subject is the position of the node's group.
pub(crate) const READY: &str = "ready";

/// The subject of an operator's fact that a test command has ended, without the number of its turn.
pub(crate) const TURN_ENDED: u64 = 1 << 32;
/// The name of the liveness property.
pub(crate) const RECOVERY: &str = "recovery";

/// The time between two looks at the other processes.
pub(crate) const POLL: Duration = Duration::from_millis(50);
const NO_SETUP: &str =
    "no service reported `setup_complete`; if none will, set `setup_complete: false` under `x-squall`";

#[derive(Clone, Default)]
pub(crate) struct Progress {
    groups: usize,
    /// The groups of which a node has been ready.
    started: BTreeSet<u64>,
    /// The nodes that are ready now.
    ready: BTreeSet<NodeId>,
    /// The nodes that have not been ready so far.
    starting: BTreeSet<NodeId>,
    /// The nodes with a thread in a spin loop, and its place. The run goes on until the loop has ended, or proves endless.
    pub(crate) spinning: BTreeMap<NodeId, String>,
    /// The machines on which a command of the operator runs.
    pub(crate) operating: BTreeSet<NodeId>,
    pub(crate) changes: Changes,
    pub(crate) turns: Turns,
    /// Whether the faults still wait for `setup_complete`.
    pub(crate) awaits_setup: bool,
    pub(crate) volumes: Filled,
    /// The healed nodes.
    core: Option<Vec<NodeId>>,
    heal_at: Time,
    pub(crate) is_set_up: bool,
    pub(crate) has_warm_up: bool,
    /// Whether an operation has had a result, or a node has sent data to a script.
    pub(crate) has_answer: bool,
    /// The highest ordinal that has been due.
    pub(crate) furthest_ordinal: u32,
    pub(crate) ledger: Option<Ledger>,
    nodes: BTreeMap<NodeId, Node>,
    pub(crate) clients: BTreeMap<NodeId, Machine>,
}

/// What the clients know of the messages of their run.
#[derive(Clone)]
pub(crate) struct Ledger {
    pub(crate) messages: Messages,
    pub(crate) is_ordered: bool,
}

/// What outlasts the programs of a node.
#[derive(Clone, Default)]
pub(crate) struct Node {
    /// Whether `init` has prepared its present disk.
    pub(crate) is_initialised: bool,
    /// Whether it has come by a change of members.
    pub(crate) is_newcomer: bool,
    /// Whether its server has run, and whether that has exited for good.
    pub(crate) has_started: bool,
    pub(crate) has_completed: bool,
    /// The exit after which a service restarts, as a sentence without its subject.
    pub(crate) last_exit: Option<String>,
    /// The uptime that shows that such a service is in no crash loop.
    pub(crate) probation: Duration,
    pub(crate) must_complete: bool,
    /// Whether it must pass its health check again after the heal.
    pub(crate) is_checked_again: bool,
    /// Whether it waits for other nodes.
    pub(crate) is_waiting: bool,
    /// Why it is not ready, as a sentence without its subject.
    pub(crate) missing: Option<String>,
}

/// What outlasts the programs of a client.
#[derive(Clone, Default)]
pub(crate) struct Machine {
    pub(crate) stage: Stage,
    pub(crate) agenda: Agenda,
    /// Whether it has no operation left for the warm-up.
    has_given_up: bool,
    /// The operations after the heal, and those of them that have read their part.
    pub(crate) final_tries: u32,
    pub(crate) final_reads: u32,
    /// The last thing that went wrong, as a sentence without its subject.
    pub(crate) setback: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Stage {
    /// For the nodes, or for the set-up on another machine.
    #[default]
    Waiting,
    SettingUp,
    Working,
    /// Until the check can begin.
    Resting,
    Checking,
    Done,
}

/// Reads or changes the progress of this run. The action must not call this again.
pub(crate) fn with<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut Progress) -> T) -> T {
    match io.context().lock() {
        Some(mut progress) => action(&mut progress),
        // A plain scenario can run the nodes of a file by its name, without its checks.
        None => action(&mut Progress::default()),
    }
}

pub(crate) fn of_node<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut Node) -> T) -> T {
    with(io, |progress| action(progress.nodes.entry(io.id()).or_default()))
}

pub(crate) fn of_client<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut Machine) -> T) -> T {
    with(io, |progress| action(progress.clients.get_mut(&io.id()).expect("the case has this client")))
}

/// Returns the time since the origin of the plan, until the heal. The clock of a process begins anew with each boot.
pub(crate) fn elapsed(io: &Io<'_, Vocabulary>) -> Duration {
    duration(io).saturating_sub(io.until_heal())
}

/// Returns the time with faults.
pub(crate) fn duration(io: &Io<'_, Vocabulary>) -> Duration {
    with(io, |progress| progress.heal_at.as_duration())
}

/// Returns the time for which a supervisor can sleep without missing the end of the warm-up, or the heal.
pub(crate) fn until_next_phase(io: &Io<'_, Vocabulary>) -> Duration {
    if io.is_warming_up() { POLL } else { io.until_heal().max(Duration::from_nanos(1)) }
}

/// Returns the time at which a node looks for the heal. Its clock can be wrong, so one deadline would not do.
pub(crate) fn next_look(io: &Io<'_, Vocabulary>) -> Time {
    io.now() + io.until_heal().clamp(POLL, Duration::from_secs(1))
}

/// Whether the warm-up is over, or a cold start has come as far.
pub(crate) fn is_in_service(io: &Io<'_, Vocabulary>) -> bool {
    with(io, |progress| match progress.has_warm_up {
        true => !io.is_warming_up(),
        false => progress.readiness() == WarmUp::Complete,
    })
}

/// Takes the next operation of a client, if it is due.
pub(crate) fn next_operation(io: &Io<'_, Vocabulary>) -> Next {
    let (now, has_answer) = (elapsed(io), with(io, |progress| progress.has_answer));
    let next = of_client(io, |machine| match io.is_warming_up() {
        true if has_answer => Next::Nothing,
        true => {
            let next = machine.agenda.next_of_warm_up();
            machine.has_given_up = next.is_none();
            next.map_or(Next::Nothing, Next::Due)
        }
        false => machine.agenda.next(now, io),
    });
    if let Next::Due(ordinal) = next {
        with(io, |progress| progress.furthest_ordinal = progress.furthest_ordinal.max(ordinal));
    }
    next
}

/// States a fact whose text is this sentence.
pub(crate) fn state(label: &str, subject: u64, sentence: std::fmt::Arguments<'_>, io: &mut Io<'_, Vocabulary>) {
    io.fact(Stated::new(label, subject, Recorded::of_text(sentence.to_string())));
}

impl Progress {
    pub(crate) fn has_started(&self) -> bool {
        self.started.len() == self.groups
    }

    /// Whether the healed nodes are ready, and the operator and all clients have done their work.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.core.is_some()
            && self.unready().is_none()
            && self.clients.values().all(|it| it.stage > Stage::Working)
            && self.missing_of_operator().is_none()
    }

    fn missing_of_operator(&self) -> Option<String> {
        let busy =
            self.operating.iter().find(|id| id.is_client() || self.core.iter().flatten().any(|healed| healed == *id));
        let test = || Some(self.turns.open().find(|turn| !turn.prefix.is_last())?.missing().1);
        let workload = || {
            self.nodes
                .iter()
                .find(|(_, node)| node.must_complete && !node.has_completed)
                .map(|(id, _)| format!("{id} did not complete"))
        };
        self.changes
            .missing()
            .or_else(test)
            .or_else(workload)
            .or_else(|| busy.map(|id| format!("an action on {id} did not end")))
    }

    /// Returns the test command that a node must start now.
    pub(crate) fn start_turn(&mut self, node: NodeId) -> Option<Turn> {
        let phase = if self.has_recovered() {
            Phase::Recovered
        } else if self.starting.is_empty() && self.is_set_up && !self.awaits_setup {
            Phase::SetUp
        } else {
            Phase::Starting
        };
        self.turns.start(node, phase)
    }

    fn has_recovered(&self) -> bool {
        self.is_at_rest() && self.clients.values().all(|it| it.stage == Stage::Done)
    }

    pub(crate) fn has_run(&self, id: NodeId) -> bool {
        self.nodes.get(&id).is_some_and(|node| node.has_started)
    }

    fn readiness(&self) -> WarmUp {
        let may_get_answer = |machine: &Machine| machine.stage <= Stage::Working && !machine.has_given_up;
        match (self.slowest(self.starting.iter()), self.clients.first_key_value()) {
            (Some(node), _) => WarmUp::Starting(node, self.never_ready(node)),
            (_, Some((id, machine))) if !self.is_set_up => WarmUp::Starting(*id, machine.missing(*id)),
            _ if self.awaits_setup => WarmUp::Starting(NodeId::node(1), NO_SETUP.into()),
            _ if let Some((node, missing)) = self.turns.first().map(Turn::missing) => {
                WarmUp::Starting(node, missing + "; `recover_within` allows more time")
            }
            _ if let Some((id, _)) = self.nodes.iter().find(|(_, node)| node.must_complete && node.has_completed) => {
                WarmUp::Starting(*id, format!("{id} completed before the faults began; let it repeat its work"))
            }
            _ if self.nodes.values().all(|node| node.has_completed) && !self.nodes.is_empty() => WarmUp::Starting(
                NodeId::node(1),
                "all services have exited; a server must stay in the foreground".into(),
            ),
            _ if !self.has_answer && self.clients.values().any(may_get_answer) => WarmUp::Unanswered,
            _ => WarmUp::Complete,
        }
    }

    fn unready(&self) -> Option<NodeId> {
        self.slowest(
            self.core.iter().flatten().filter(|id| {
                !self.ready.contains(id) && !self.changes.is_leaving(**id) && !self.changes.has_left(**id)
            }),
        )
    }

    /// Returns the first of these nodes that does not just wait for another one.
    fn slowest<'a>(&self, nodes: impl Iterator<Item = &'a NodeId>) -> Option<NodeId> {
        nodes.copied().min_by_key(|id| self.nodes.get(id).is_some_and(|node| node.is_waiting))
    }

    fn never_ready(&self, id: NodeId) -> String {
        format!("{id} {}", self.nodes.get(&id).and_then(|node| node.missing.as_deref()).unwrap_or("did not boot"))
    }

    /// Whether a node has never been ready, and still must be. One outside of the healed core may stay down.
    pub(crate) fn is_starting(&self, id: NodeId) -> bool {
        self.starting.contains(&id) && self.core.as_ref().is_none_or(|core| core.contains(&id))
    }
}

impl Machine {
    /// Says what the client has failed to do.
    fn missing(&self, id: NodeId) -> String {
        let setback = self.setback.as_ref().map_or(String::new(), |setback| format!(" (it last {setback})"));
        match self.stage {
            Stage::Waiting | Stage::SettingUp => format!("the set-up on {id}{setback} did not succeed"),
            Stage::Working => format!("{id}{setback} got no answers to its final reads"),
            _ => format!("the check on {id} did not end"),
        }
    }
}

/// Demands that the healed nodes are ready, and that each client comes to its end.
#[derive(Clone)]
pub(crate) struct Recovered {
    groups: usize,
    has_setup: bool,
    rules: TurnRules,
    ledger: Option<Ledger>,
    operator: Operator,
    /// Whether the run demands no recovery. The faults then begin even if a node, such as a standby, never gets ready.
    is_optional: bool,
    progress: RunState<Progress>,
}

impl Recovered {
    pub(crate) fn new(
        groups: usize,
        has_setup: bool,
        rules: TurnRules,
        ledger: Option<Ledger>,
        operator: Operator,
    ) -> Recovered {
        Recovered { operator, groups, has_setup, rules, ledger, is_optional: false, progress: RunState::default() }
    }
}

impl Liveness<Vocabulary> for Recovered {
    fn begin(&mut self, case: &Case) {
        self.is_optional =
            case.unbounded || case.ignored_properties.contains(&format!("{}::{RECOVERY}", case.scenario));
        let machine = |load| Machine { agenda: Agenda::new(case, load), ..Machine::default() };
        let spares = self.operator.spares(&case.nodes);
        *self.progress.lock() = Progress {
            groups: self.groups,
            starting: case.nodes.iter().copied().filter(|id| !spares.contains(id)).collect(),
            has_warm_up: case.warm_up().is_some(),
            heal_at: case.plan.heal.at_ns,
            is_set_up: !self.has_setup,
            awaits_setup: self.rules.awaits_setup,
            turns: Turns::new(case, &self.operator, self.rules.is_rehearsal),
            ledger: self.ledger.clone(),
            clients: case.workload.clients.iter().map(|load| (load.id, machine(load))).collect(),
            ..Progress::default()
        };
    }

    fn share_state(&self, context: &mut RunContext) {
        context.share(&self.progress);
    }

    /// Lets the faults wait for all nodes, for the set-up, and for a first answer.
    fn readiness(&self) -> WarmUp {
        let stage = self.progress.lock().readiness();
        if self.is_optional { stage.max(WarmUp::Unanswered) } else { stage }
    }

    /// A crash can drop the actions of a node's last step. So a node is ready only once its fact is seen.
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        let mut progress = self.progress.lock();
        progress.ledger.iter_mut().for_each(|ledger| _ = ledger.messages.observe(observed));
        progress.changes.observe(observed);
        match observed.what {
            Event::Fact(fact) if fact.label() == READY => {
                progress.started.insert(fact.subject());
                progress.starting.remove(&observed.node);
                progress.ready.insert(observed.node);
            }
            Event::Fact(fact) if fact.label() == OPERATOR_FACT && fact.subject() > TURN_ENDED => {
                progress.turns.end((fact.subject() - TURN_ENDED) as u32)
            }
            Event::Process(ProcessEvent::Died(_) | ProcessEvent::Stopped { .. }) => {
                progress.ready.remove(&observed.node);
                progress.spinning.remove(&observed.node);
                progress.operating.remove(&observed.node);
                progress.turns.lose(observed.node);
            }
            Event::Plan(PlanEvent::Healed { core }) => {
                progress.core = Some(core.clone());
                progress.turns.heal();
                let Progress { ready, nodes, .. } = &mut *progress;
                ready.retain(|id| nodes.get(id).is_none_or(|node| !node.is_checked_again));
            }
            _ => {}
        }
    }

    fn met(&self) -> bool {
        let progress = self.progress.lock();
        progress.has_recovered() && progress.spinning.is_empty() && progress.turns.open().next().is_none()
    }

    fn missing(&self) -> String {
        let progress = self.progress.lock();
        if let Some(node) = progress.unready() {
            return progress.never_ready(node);
        }
        // Those that wait or rest depend on the others.
        let is_busy = |stage| [Stage::SettingUp, Stage::Working, Stage::Checking].contains(&stage);
        let busy = progress.clients.iter().find(|(_, it)| is_busy(it.stage));
        let spin =
            progress.spinning.first_key_value().map(|(id, place)| format!("{id} did not leave its loop in {place}"));
        busy.map(|(id, machine)| machine.missing(*id))
            .or(spin)
            .or_else(|| progress.missing_of_operator())
            .or_else(|| Some(progress.turns.open().next()?.missing().1))
            .unwrap_or_else(|| "the clients did not begin".into())
    }
}
