//! The watch over a node's server.

use std::net::SocketAddr;
use std::time::Duration;

use os::message::{Exit, JobId, JobOutput, Port, Stream};
use sim::{Io, Membership, OPERATOR_FACT, Task, Time};

use super::group::Servers;
use super::operator::{NodeCheck, Tasks, TestCommands};
use super::output::judge;
use super::ports::Ports;
use super::probe::Probe;
use super::progress::{NodeStage, is_in_service, next_look, of_node, of_start, with};
use super::restarts::Restarts;
use super::stability::Stability;
use crate::diagnostics::ending::after_line;
use crate::host::choices::has_verdict_rules;
use crate::host::exit::Ending;
use crate::host::points::pass_line;
use crate::host::supervisor::{Order, Supervisor};
use crate::scenario_file::model::nodes::{Life, Nodes};
use crate::scenario_file::model::readiness::Ready;
use crate::supervision::known;
use crate::supervision::reported::{INIT, state};
use crate::supervision::sign::{Sign, Verdict};
use crate::supervision::startup::UPTIME;
use crate::supervision::startup::state_ready;
use crate::vocabulary::Vocabulary;

/// A plan prints the template of a line, so it keeps only this many characters.
const TEMPLATE_CHARACTERS_MAX: usize = 100;

/// Returns the supervisor for one boot of a node.
pub(super) fn watch(
    servers: Servers,
    probe: Option<Probe>,
    tasks: Tasks,
    check: Option<NodeCheck>,
    io: &Io<'_, Vocabulary>,
) -> Box<dyn Supervisor> {
    let nodes = servers.nodes();
    let exit = of_node(io, |node| node.last_exit.take()).map_or(String::new(), |exit| format!(" (it last {exit})"));
    of_start(io, |node| node.begin(nodes.ready.as_ref().map(|ready| ready.missing() + &exit)));
    let (uptime, is_first_boot) = of_node(io, |node| {
        let is_first_boot = !node.has_started();
        let is_checked_again = nodes.service.is_some() && probe.is_some();
        node.stage = NodeStage::Started { life: nodes.life(), is_checked_again };
        (node.probation, is_first_boot)
    });
    Box::new(Watch {
        // Only an exit of its own hands them on.
        restarts: of_node(io, |node| std::mem::take(&mut node.restarts)),
        tests: TestCommands::new(&servers.description),
        stability: has_verdict_rules(io).then(|| Stability::new(servers.clone(), io)),
        servers,
        is_first_boot,
        is_ready: false,
        probe,
        tasks,
        check,
        uptime,
        resting: None,
        is_signalled: false,
        has_disk_excuse: false,
        last_line: None,
    })
}

struct Watch {
    servers: Servers,
    is_first_boot: bool,
    is_ready: bool,
    /// It ends once the node is ready.
    probe: Option<Probe>,
    tasks: Tasks,
    tests: TestCommands,
    check: Option<NodeCheck>,
    /// A case without the verdict rules has none.
    stability: Option<Stability>,
    /// The health check of a service until the heal, and the next look for that.
    resting: Option<(Probe, Time)>,
    /// A service that has failed is not ready before this.
    uptime: Duration,
    restarts: Restarts,
    /// Whether a fault may be the cause of its exit.
    is_signalled: bool,
    has_disk_excuse: bool,
    /// Only a service keeps it.
    last_line: Option<String>,
}

impl Watch {
    fn nodes(&self) -> &Nodes {
        self.servers.nodes()
    }

    /// The line or the port that it still waits for.
    fn sign(&self) -> Option<&Sign> {
        if let (Some(Ready::Sign(sign)), false) = (&self.nodes().ready, self.is_ready) { Some(sign) } else { None }
    }

    /// The time at which a service without a health check is ready.
    fn ready_at(&self) -> Option<Time> {
        let by_ports = self.stability.as_ref().map_or(Some(Time::ZERO), |stability| stability.ready_from)?;
        (!self.is_ready && matches!(self.nodes().ready, Some(Ready::Uptime)))
            .then(|| Time::from_duration(self.uptime.max(UPTIME)).max(by_ports))
    }

    fn note_setback(&self, setback: &str, io: &Io<'_, Vocabulary>) {
        let missing = self.nodes().ready.as_ref().map(|ready| format!("{} (it last {setback})", ready.missing()));
        of_start(io, |node| node.missing = missing);
    }

    /// Returns whether its restart policy allows another restart, and counts it.
    fn takes_restart(&self, code: u8, io: &mut Io<'_, Vocabulary>) -> bool {
        let limits = self.nodes().service.as_ref().and_then(|service| service.restart_limits);
        let Some(limits) = limits.filter(|_| !self.is_signalled && !self.has_disk_excuse) else { return true };
        let Some(restarts) = self.restarts.next(limits, code, io) else {
            state(OPERATOR_FACT, 0, format_args!("has used up the restarts that its policy allows"), io);
            return false;
        };
        of_node(io, |node| node.restarts = restarts);
        sim::internal::delay_restart(io, restarts.delay(limits));
        true
    }

    fn become_ready(&mut self, io: &mut Io<'_, Vocabulary>) {
        self.is_ready = true;
        // A pool of connections can stay broken after the fault of another service.
        self.resting = self
            .probe
            .take()
            .filter(|_| self.nodes().service.is_some() && !io.is_healed())
            .map(|probe| (probe, io.now()));
        let has_been_ready = of_node(io, |node| {
            node.probation = Duration::ZERO;
            std::mem::replace(&mut node.has_been_ready, true)
        });
        if !has_been_ready
            && self.stability.is_some()
            && self.nodes().awaits_ports()
            && let Some(unused) = Ports::unused(self.nodes(), io)
        {
            state(OPERATOR_FACT, 0, format_args!("has not opened {unused}, so the run goes on without it"), io);
        }
        if io.membership(io.id()) != Membership::Joining || self.tasks.join(io) {
            self.enter_service(io);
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

impl Supervisor for Watch {
    fn gives_input(&self) -> bool {
        self.nodes().service.as_ref().is_some_and(|service| service.has_input)
    }

    fn on_mount(&self, io: &mut Io<'_, Vocabulary>) {
        if let Some(service) = self.nodes().service.as_ref().filter(|_| self.is_first_boot) {
            with(io, |progress| progress.volumes.clone()).give(&service.volumes, io);
        }
    }

    fn on_signal(&mut self) {
        self.is_signalled = true;
        self.tests.disturb();
    }

    fn on_disk_excuse(&mut self) {
        self.has_disk_excuse = true;
    }

    fn on_setup(&mut self, io: &Io<'_, Vocabulary>) {
        with(io, |progress| progress.awaits_setup = false);
    }

    fn is_spared(&self) -> bool {
        self.nodes().is_spared
    }

    fn grace(&self) -> Option<Duration> {
        self.nodes().service.as_ref()?.grace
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
            pass_line(&self.nodes().name, line, io);
        }
        if self.sign().is_some_and(|sign| sign.is_line(line)) {
            self.become_ready(io);
        }
    }

    fn on_port(&mut self, address: SocketAddr, io: &mut Io<'_, Vocabulary>) {
        match self.sign().and_then(|sign| sign.judge_port(address)) {
            Some(Verdict::Passed) => self.become_ready(io),
            Some(Verdict::Failed(setback)) => self.note_setback(&setback, io),
            None => {}
        }
    }

    fn on_open_ports(&mut self, open: Vec<Port>, io: &mut Io<'_, Vocabulary>) {
        if let Some(stability) = &mut self.stability {
            stability.on_open_ports(open, self.is_signalled, io);
        }
    }

    fn on_job(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) {
        self.tests.hear(job, output, io);
        self.check.iter_mut().for_each(|check| check.hear(job, output, io));
        if self.tasks.hear(job, output, io) {
            self.enter_service(io);
        }
        match self.probe.as_mut().and_then(|probe| probe.hear(job, output, io.now())) {
            Some(Verdict::Passed) if io.now().as_duration() < self.uptime => {
                self.probe.iter_mut().for_each(|probe| probe.deadline = Time::from_duration(self.uptime))
            }
            Some(Verdict::Passed) => self.become_ready(io),
            Some(Verdict::Failed(ending)) => self.note_setback(&ending, io),
            None => {}
        }
    }

    fn on_task(&mut self, task: Task, io: &mut Io<'_, Vocabulary>) {
        if !self.tests.take(task, io) {
            self.tasks.take(task, self.is_ready, io);
        }
    }

    fn on_spin(&mut self, place: Option<String>, io: &Io<'_, Vocabulary>) {
        with(io, |progress| match place {
            Some(place) => progress.spinning.insert(io.id(), place),
            None => progress.spinning.remove(&io.id()),
        });
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> Ending {
        let ending = format!("{}{}", exit.reason, after_line(self.last_line.take()));
        if exit.code == 0 && self.nodes().life() != Life::Server {
            let stage = match self.is_signalled {
                // After a fault it starts again.
                true => NodeStage::Started { life: self.nodes().life(), is_checked_again: false },
                false => NodeStage::Completed(self.nodes().life()),
            };
            of_node(io, |node| node.stage = stage);
            Ending::Planned
        } else if self.nodes().restart_codes.contains(&exit.code) && self.takes_restart(exit.code, io) {
            if let Some(stability) = self.stability.as_mut().filter(|_| !self.is_signalled) {
                stability.on_exit(exit.code, &ending, io);
            }
            if self.nodes().service.is_some() {
                self.note_setback(&ending, io);
                // A program can try for some seconds before it gives up.
                let has_failed = exit.code != 0 && !self.is_signalled;
                let probation_max = self.servers.description.recover_within / 2;
                let probation = has_failed.then(|| (2 * io.now().as_duration()).min(probation_max));
                of_node(io, |node| {
                    (node.last_exit, node.probation) = (Some(ending), probation.unwrap_or(node.probation))
                });
            }
            Ending::Planned
        } else if self.nodes().life() == Life::OneShot {
            state(INIT.broken, 0, format_args!("had to complete, but {ending}"), io);
            Ending::Planned
        } else if exit.code == self.nodes().sigterm_code || exit.is_clean() {
            Ending::Clean
        } else {
            Ending::Undeclared
        }
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        self.stability.iter_mut().for_each(|stability| stability.act(io));
        if (!self.is_ready && self.nodes().ready.is_none()) || self.ready_at().is_some_and(|time| time <= io.now()) {
            self.become_ready(io);
        }
        if let Some((probe, _)) = self.resting.take_if(|_| io.is_healed()) {
            self.probe = Some(probe);
        }
        self.resting.iter_mut().for_each(|(_, look)| *look = next_look(io));
        // A test command may rely on the server of its own container.
        let is_intact = self.is_ready && !(self.is_signalled && self.stability.is_some());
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
            .chain(self.ready_at())
            .chain(self.stability.as_ref().and_then(|stability| stability.deadline))
            .chain(self.resting.as_ref().map(|(_, look)| *look))
            .min()
    }
}

fn template(line: &str) -> String {
    campaign::line_template(line).chars().take(TEMPLATE_CHARACTERS_MAX).collect()
}
