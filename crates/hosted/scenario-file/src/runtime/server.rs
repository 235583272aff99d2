//! What a file adds to the watch over a server: probes, the commands of the operator, and services that complete.

use std::sync::Arc;
use std::time::Duration;

use os::message::{Exit, JobId, JobOutput, Stream, Subject};
use programs::diagnostics::ending::after_line;
use programs::host::event::ServerEvent;
use programs::host::exit::ExitVerdict;
use programs::host::points::LogLinePoints;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::supervision::health::HealthReaction;
use programs::supervision::known;
use programs::supervision::reported::{INIT, state};
use programs::supervision::server::ServerMonitor;
use programs::supervision::startup::{NodeStartState, state_ready};
use programs::vocabulary::Vocabulary;
use sim::{Io, Membership, OPERATOR_FACT, Task, Time};

use super::group::ServerGroup;
use super::localhost;
use super::operator::{NodeCheck, OperatorTasks, TestCommands};
use super::output::judge;
use super::probe::ReadinessProbe;
use super::progress::{NodeStage, is_in_service, next_look, of_node, of_start, with};
use crate::model::nodes::{ExitExpectation, NodeGroup};

/// A plan prints the template of a line, so it keeps only this many characters.
const TEMPLATE_CHARACTERS_MAX: usize = 100;

/// Returns the supervisor for one boot of a node.
pub(super) fn watch(
    servers: ServerGroup,
    version: usize,
    probe: Option<ReadinessProbe>,
    tasks: OperatorTasks,
    check: Option<NodeCheck>,
    io: &Io<'_, Vocabulary>,
) -> Box<dyn Supervisor> {
    let nodes = servers.nodes();
    let (is_first_boot, is_new_program) = of_node(io, |node| {
        let is_first_boot = !node.has_started();
        let is_checked_again = nodes.service.is_some() && probe.is_some();
        node.stage = NodeStage::Started { life: nodes.life(), is_checked_again };
        (is_first_boot, node.started_versions.insert(version))
    });
    with(io, |progress| progress.starts += 1);
    Box::new(ServerSupervisor {
        server: ServerMonitor::boot(Arc::clone(&servers.policy), io),
        tests: TestCommands::new(&servers.description),
        servers,
        is_first_boot,
        is_new_program,
        probe,
        tasks,
        check,
        resting: None,
        last_line: None,
        line_points: LogLinePoints::default(),
    })
}

struct ServerSupervisor {
    server: ServerMonitor<ServerGroup>,
    servers: ServerGroup,
    is_first_boot: bool,
    /// Whether this version of the server starts for the first time on its disk.
    is_new_program: bool,
    /// The probe ends once the node is ready.
    probe: Option<ReadinessProbe>,
    tasks: OperatorTasks,
    tests: TestCommands,
    check: Option<NodeCheck>,
    /// The health check of a service until the heal, and the next look for that.
    resting: Option<(ReadinessProbe, Time)>,
    /// Only a service keeps it.
    last_line: Option<String>,
    line_points: LogLinePoints,
}

impl ServerSupervisor {
    fn nodes(&self) -> &NodeGroup {
        self.servers.nodes()
    }

    fn react(&mut self, reaction: &HealthReaction, io: &mut Io<'_, Vocabulary>) {
        if let (Some(probe), Some(time)) = (&mut self.probe, reaction.probe_at) {
            probe.deadline = time;
        }
        if reaction.became_ready {
            // A pool of connections can stay broken after the fault of another service.
            let is_checked_again = self.nodes().service.is_some() && !io.is_healed();
            self.resting = self.probe.take().filter(|_| is_checked_again).map(|probe| (probe, io.now()));
            if io.membership(io.id()) != Membership::Joining || self.tasks.join(io) {
                self.enter_service(io);
            }
        }
    }

    fn complete(&self, io: &Io<'_, Vocabulary>) {
        let life = self.nodes().life();
        if self.server.is_signalled() {
            // After a fault it starts again.
            of_node(io, |node| node.stage = NodeStage::Started { life, is_checked_again: false });
        } else {
            of_node(io, |node| node.stage = NodeStage::Completed(life));
            of_start(io, NodeStartState::complete);
        }
    }

    fn enter_service(&self, io: &mut Io<'_, Vocabulary>) {
        if io.membership(io.id()) == Membership::Joining {
            state(OPERATOR_FACT, 0, format_args!("has joined its group"), io);
            io.end_change(io.id());
        }
        state_ready(self.servers.group, io);
    }
}

impl Supervisor for ServerSupervisor {
    fn gives_input(&self) -> bool {
        self.nodes().service.as_ref().is_some_and(|service| service.has_input)
    }

    fn has_started_before(&self, subject: &Subject, io: &Io<'_, Vocabulary>) -> bool {
        let has_passed = |program| {
            self.probe.as_ref().is_some_and(|probe| probe.runs(program))
                && with(io, |progress| !progress.startup.is_starting(io.id()))
        };
        !self.is_new_program && if let Subject::Job(program) = subject { has_passed(program) } else { true }
    }

    fn on_mount(&self, io: &mut Io<'_, Vocabulary>) {
        if let Some(service) = self.nodes().service.as_ref().filter(|_| self.is_first_boot) {
            with(io, |progress| progress.volumes.clone()).give(&service.volumes, io);
        }
    }

    fn on_event(&mut self, event: ServerEvent<'_>, io: &mut Io<'_, Vocabulary>) {
        match &event {
            ServerEvent::Signal => self.tests.disturb(),
            ServerEvent::OpenPorts(open) => localhost::note_ports(open, io),
            _ => {}
        }
        let reaction = self.server.on(event, io);
        self.react(&reaction, io);
    }

    fn on_setup(&mut self, io: &Io<'_, Vocabulary>) {
        with(io, |progress| progress.awaits_setup = false);
    }

    fn is_spared(&self) -> bool {
        self.nodes().is_spared
    }

    fn is_workload(&self) -> bool {
        self.nodes()
            .service
            .as_ref()
            .is_some_and(|service| service.only_drives || service.life == ExitExpectation::MustComplete)
    }

    fn is_server(&self) -> bool {
        // A worker of a Compose file often has no port and no health check, so it may complete.
        matches!(self.nodes().life(), ExitExpectation::Server | ExitExpectation::MayComplete)
    }

    fn is_ready(&self) -> bool {
        self.server.is_ready()
    }

    fn grace(&self) -> Option<Duration> {
        self.nodes().grace
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        // The first election would reach a goal such as "a new leader" in each seed.
        if is_in_service(io) {
            self.servers.description.goals.hear(line, io);
        }
        judge(self.nodes(), line, io);
        self.nodes().roles.hear(line, io);
        if self.nodes().service.is_some() && !line.trim().is_empty() {
            line.clone_into(self.last_line.get_or_insert_default());
        }
        if !self.nodes().is_spared {
            io.printed(|| template(line));
            self.line_points.pass(&self.servers.nodes().name, line, io);
        }
        self.on_event(ServerEvent::Line(line), io);
    }

    fn on_job(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) {
        self.tests.hear(job, output, io);
        self.check.iter_mut().for_each(|check| check.hear(job, output, io));
        if self.tasks.hear(job, output, io) {
            self.enter_service(io);
        }
        if let Some(verdict) = self.probe.as_mut().and_then(|probe| probe.hear(job, output, io.now())) {
            self.on_event(ServerEvent::Probe(verdict), io);
        }
    }

    fn on_task(&mut self, task: Task, io: &mut Io<'_, Vocabulary>) {
        if !self.tests.take(task, io) {
            self.tasks.take(task, self.server.is_ready(), io);
        }
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        let ending = format!("{}{}", exit.reason, after_line(self.last_line.take()));
        if exit.code == 0 && self.nodes().life() != ExitExpectation::Server {
            self.complete(io);
            return ExitVerdict::Planned;
        }
        let reaction = self.server.on(ServerEvent::Exit { code: exit.code, ending: &ending }, io);
        self.react(&reaction, io);
        if reaction.restarts {
            ExitVerdict::Planned
        } else if self.nodes().service.as_ref().is_some_and(|service| service.may_fail) {
            state(OPERATOR_FACT, 0, format_args!("{ending}, but no service requires its success"), io);
            self.complete(io);
            ExitVerdict::Planned
        } else if self.nodes().life() == ExitExpectation::OneShot {
            state(INIT.broken, 0, format_args!("had to complete, but {ending}"), io);
            ExitVerdict::Planned
        } else if exit.code == self.nodes().sigterm_code || exit.is_clean() {
            ExitVerdict::Clean
        } else {
            ExitVerdict::Undeclared
        }
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let reaction = self.server.act(io);
        self.react(&reaction, io);
        if let Some((probe, _)) = self.resting.take_if(|_| io.is_healed()) {
            self.probe = Some(probe);
        }
        self.resting.iter_mut().for_each(|(_, look)| *look = next_look(io));
        // A test command may rely on the server of its own container.
        let is_intact = self.server.is_ready() && !self.server.is_signalled();
        let of_operator = self.tasks.act(io).or_else(|| self.tests.act(is_intact, io));
        of_operator.or_else(|| self.check.as_mut()?.act(io)).or_else(|| self.probe.as_mut()?.act(io.now()))
    }

    fn deadline(&self) -> Option<Time> {
        self.probe
            .iter()
            .map(|probe| probe.deadline)
            .chain(self.tasks.deadline())
            .chain(self.tests.deadline)
            .chain(self.check.as_ref().and_then(|check| check.deadline))
            .chain(self.server.deadline())
            .chain(self.resting.as_ref().map(|(_, look)| *look))
            .min()
    }
}

fn template(line: &str) -> String {
    campaign::line_template(line).chars().take(TEMPLATE_CHARACTERS_MAX).collect()
}
