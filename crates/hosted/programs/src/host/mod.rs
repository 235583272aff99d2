//! The engine's side of a hosted program.
//!
//! | module | holds |
//! |---|---|
//! | here | the process that the engine calls |
//! | `boot` | the first message to that process |
//! | `outputs` | what the engine does for each output of a step |
//! | `context` | what the scenario and the judges give to the programs of a run |
//! | `states` | the state that outlives the boots of a run |
//! | `blueprint` | what the engine needs to boot the processes of a scenario |
//! | `supervisor` | the engine's side of a program's input and output |
//! | `script` | what a script can see of a node, and the requests of a client |
//! | `experiment` | the steps of an experiment after a fault |
//! | `alarm` | a time of the run at which a process wants a call |
//! | `visit` | the command of `squall exec` |
//! | `listener` | shows the programs to a command while they run |
//! | `exit` | which ends of a program are failures |
//! | `errors`, `connections` | the errors and incidents of a server, and the connections on which a program waits |
//! | `first_start` | the hint for a node that fails on the remains of its first start |
//! | `disk_errors` | whether a program has recovered from its disk errors |
//! | `transport` | the messages to and from its process |
//! | `disk` | the files of a program on the disk of the engine |
//! | `shared` | the volumes that running services share |
//! | `event` | what a supervisor learns about the health of its server |
//! | `containers` | which containers run, for DNS |
//! | `breakpoints` | the breakpoints of an executable, and the spin loops that a case learns |
//! | `real_files` | what executables read and write of the real files |
//! | `search_path` | the hints for a script that misses the `PATH` of its user |
//! | `hidden_files` | the hints for a program that misses a file of its project |
//! | `choices` | the choices of the simulated Linux, as knobs |
//! | `threads` | the schedule of a program's threads |
//! | `delays` | the behaviour of Linux for a project's tests, and the sentence about each delay |
//! | `contacts` | counts whether clients reach the nodes |
//! | `captions` | marks the connection of a segment, and a retransmission, in a trace |
//! | `proxy` | the faults of dependencies |
//! | `redis` | which errors each Redis could send |
//! | `vanished` | the connections on which a server waits for a vanished client |
//! | `stranded` | the clients that wait on a connection that a fault has killed silently |
//! | `points` | the keys of its actions, for the sweep |
//! | `periodic` | the requests that a node makes regularly |
//! | `conversations` | decodes its connections, for points and reports |
//! | `transcript` | the requests of all programs, with their responses and their writes |
//! | `calls` | who calls whom, and for which request |
//! | `obstacles` | names the limits that a program meets |

mod alarm;
pub mod blueprint;
mod boot;
mod breakpoints;
mod calls;
mod captions;
pub mod choices;
mod connections;
mod contacts;
mod containers;
pub mod context;
mod conversations;
pub mod delays;
pub mod disk;
mod disk_errors;
pub mod errors;
pub mod event;
pub mod exit;
pub mod experiment;
mod first_start;
mod hidden_files;
pub mod listener;
mod obstacles;
mod outputs;
pub mod periodic;
pub mod points;
mod proxy;
pub mod real_files;
mod redis;
mod script;
mod search_path;
pub mod shared;
pub mod states;
mod stranded;
pub mod supervisor;
mod threads;
pub mod transcript;
mod transport;
pub mod vanished;
mod visit;

use std::sync::Arc;

use os::Ended;
use os::inputs::Access;
use os::message::{Exit, Input, Output, Panic, Pause};
use sim::scripting::take_script_answer;
use sim::sweep::{Interference, add_work, take_interference};
use sim::{Io, NodeId, Process, Refusal, Request, Signal, Stop, Time, TransactionFault};

use self::alarm::Alarm;
use self::captions::SegmentAnnotator;
use self::contacts::ClientContactCounter;
use self::containers::RunningContainerGuard;
use self::context::HostContext;
use self::conversations::ConnectionTracker;
use self::disk::Disk;
use self::errors::{ErrorWatch, ServerStatus};
use self::event::ServerEvent;
use self::exit::{ExitPolicy, ExitVerdict};
use self::experiment::{Arrival, Participant};
use self::hidden_files::HiddenFileWatch;
use self::listener::{OutputEvent, OutputListener};
use self::points::InjectionPoints;
use self::proxy::{FaultProxy, SegmentFate};
use self::script::VisibleState;
use self::search_path::MissingProgramWatch;
use self::shared::VolumeHandle;
use self::states::HostStates;
use self::supervisor::{LineBufferedSupervisor, SupervisorAction};
pub use self::transport::SnapshotRequests;
use self::transport::{ProcessChannel, is_healed};
use crate::checks::assertions;
use crate::diagnostics::ending::{frames_of_program, give_up, give_up_on_host};
use crate::diagnostics::output::ProcessOutput;
use crate::diagnostics::sanitizer::{Report, ReportScanner};
use crate::launch::keys::SettingLocations;
use crate::vocabulary::addresses::AddressOverrides;
use crate::vocabulary::packet::Packet;
use crate::vocabulary::{Vocabulary, wire};

/// The [work](add_work) of a step and of a boot, in system calls. It has only to be right within a factor of two.
const STEP_WORK: u64 = 10;
const BOOT_WORK: u64 = 5_000;

/// A hosted program, on a node or as a client. It runs in an operating system process of its own, from a boot to the next crash.
///
/// If only the program ends, that process goes on as its machine: it closes the sockets, and refuses new connections.
///
/// A [script](sim::Script) sees the [output](Self::output) and the [facts](Self::fact) of a node.
pub struct Hosted {
    own: NodeId,
    addresses: AddressOverrides,
    states: HostStates,
    transport: ProcessChannel,
    exit_policy: ExitPolicy,
    keys: SettingLocations,
    disk: Disk,
    /// Only a service with shared mounts has one.
    share: Option<VolumeHandle>,
    /// Only a service of a Compose file has one, until its program ends.
    presence: Option<RunningContainerGuard>,
    printed: ProcessOutput,
    /// Only a node that a script or a closure can look at has one.
    visible: Option<VisibleState>,
    /// Only an executable has one.
    scanner: Option<ReportScanner>,
    /// Only a server has one.
    errors: Option<ErrorWatch>,
    conversations: Option<ConnectionTracker>,
    /// Only an executable without an image has one, in a run that somebody reads.
    search_path: Option<MissingProgramWatch>,
    hidden_files: Option<HiddenFileWatch>,
    assertions: assertions::AssertionReader,
    /// It ends with the program.
    supervision: Option<LineBufferedSupervisor>,
    restart: Option<Alarm>,
    experiment: Option<Participant>,
    /// The time at which the run ends, if its case awaits an incident that a judge has found.
    incident: Option<Alarm>,
    /// Only a scenario with executables counts them.
    contacts: Option<ClientContactCounter>,
    /// Only a run that watches its points has them.
    points: Option<InjectionPoints>,
    proxy: FaultProxy,
    captions: SegmentAnnotator,
    listener: Option<Arc<OutputListener>>,
    /// Whether it runs the command of `squall exec`.
    is_visited: bool,
    has_image: bool,
    /// Whether a sync has ended since its last answer.
    has_synced: bool,
}

impl Process for Hosted {
    type Protocol = Vocabulary;

    const IS_SEQUENTIAL: bool = true;

    fn boot(io: &mut Io<'_, Vocabulary>) -> Result<Hosted, Refusal> {
        Ok(Hosted::start(0, None, SegmentAnnotator::default(), io))
    }

    fn restart(mut machine: Hosted, uptime: Time, io: &mut Io<'_, Vocabulary>) -> Result<Hosted, Refusal> {
        let remains = match machine.transport.ask(vec![Input::HandOver]) {
            Some(Output::Remains(remains)) => remains,
            _ => give_up("has lost the process of its machine", "allow more memory, or use fewer jobs", ""),
        };
        let started_ns = machine.transport.started_ns + uptime.as_nanos();
        let captions = std::mem::take(&mut machine.captions);
        drop(machine);
        Ok(Hosted::start(started_ns, Some(remains), captions, io))
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, io: &mut Io<'_, Vocabulary>) {
        let incoming = wire::incoming(from, self.own, packet.clone(), &self.addresses);
        let (peer, arrival) = match &incoming {
            os::packet::Packet::Segment(peer, segment) => {
                if let Some(experiment) = &mut self.experiment
                    && let Arrival::Taken(reply) = experiment.on_receive(*peer, segment, self.supervision.is_some(), io)
                {
                    reply.into_iter().for_each(|it| self.transmit(os::packet::Packet::Segment(*peer, it), io));
                    return self.take_part_in_experiment(io);
                }
                let is_healed = is_healed(io) || self.experiment.as_ref().is_some_and(|it| it.has_ended_silence(io));
                (*peer, self.proxy.take(segment, is_healed))
            }
            os::packet::Packet::Datagram(_) => return self.receive(from, incoming, io),
        };
        match arrival {
            SegmentFate::Delivered => {}
            SegmentFate::Replaced(seen) => {
                // A suite's judge must know what its test has read. The original then looks like a duplicate.
                if let Some(supervision) = &mut self.supervision {
                    supervision.supervisor.on_segment(peer, &seen, false, io);
                }
            }
            SegmentFate::Changed(segment) => return self.receive(from, os::packet::Packet::Segment(peer, segment), io),
            SegmentFate::Dropped => return,
            SegmentFate::Refused(reset) => return self.transmit(os::packet::Packet::Segment(peer, reset), io),
        }
        connections::follow(from, &packet, &[], io);
        if let os::packet::Packet::Segment(_, segment) = &incoming {
            self.states.client_connections.on_receive(segment, io);
        }
        self.receive(from, incoming, io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Vocabulary>) {
        self.fail_by_due_report(io);
        self.transport.is_stopped = self.is_stopped(io);
        // The deadline may be that of the supervisor alone.
        if self.supervision.is_none() || self.transport.is_due(io) || self.has_urgent_news() {
            self.run(None, io);
        } else {
            self.supervise(io);
        }
    }

    fn on_disk(&mut self, request: Request, result: Result<(), sim::DiskError>, io: &mut Io<'_, Vocabulary>) {
        let (file, synced) = self.disk.synced(request, result);
        self.exit_policy.on_synced(file, result.is_ok(), io.now());
        self.has_synced = true;
        self.run(Some(synced), io);
    }

    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, Vocabulary>) {
        self.exit_policy.on_signal(signal);
        if matches!(signal, Signal::Terminate | Signal::KillChild) {
            self.assertions.on_kill();
            self.errors.iter_mut().for_each(|errors| errors.on_signal(signal, io));
            self.tell(ServerEvent::Signal, io);
        }
        let input = match signal {
            Signal::Terminate => Input::Terminate(self.exit_policy.stop_signal()),
            Signal::KillChild => {
                Input::KillChild { random: io.draw("child"), restarts: self.exit_policy.excuses_all() }
            }
            Signal::Visit => {
                self.is_visited = true;
                visit::start(self.has_image, io)
            }
            Signal::Task if let Some(interference) = take_interference(io) => match interference {
                Interference::Reset { peer, connection } => {
                    let peer = self.addresses.of(peer);
                    if let Some(supervision) = &mut self.supervision {
                        supervision.supervisor.on_reset(peer, connection, io);
                    }
                    if let Some((points, connection)) = self.points.as_ref().zip(connection) {
                        points.on_reset(connection, io);
                    }
                    Input::Reset { peer, connection }
                }
                Interference::FailDependency { fault, connection, place } => {
                    if fault.is_vanishing() {
                        self.states.vanished_clients.on_vanishing(connection, io);
                    }
                    return self.proxy.expect(fault, connection, place);
                }
                Interference::FailTransaction { fault: TransactionFault::BusyDatabase, lasts_ns } => {
                    Input::LockDatabase { lasts_ns }
                }
                Interference::FailTransaction { .. } => Input::FillDatabase,
                Interference::FailCreation { name, lasts_ns } => {
                    Input::FailCreation { name, lasts_ns: lasts_ns.min(io.until_heal().as_nanos() as u64) }
                }
                Interference::Hold { work, lasts_ns } => {
                    Input::Hold { work, lasts_ns: lasts_ns.min(io.until_heal().as_nanos() as u64) }
                }
            },
            Signal::Task if let Some(answer) = take_script_answer(io) => Input::Text(format!("{answer}\n")),
            Signal::Task => {
                if let (Some(task), Some(supervision)) = (io.take_task(), &mut self.supervision) {
                    supervision.supervisor.on_task(task, io);
                }
                return self.supervise(io);
            }
            _ => Input::Continue,
        };
        self.run(Some(input), io);
    }

    fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, Vocabulary>) -> bool {
        if self.is_visited {
            sim::halt();
        }
        self.fail_by_any_report(io);
        (self.supervision, self.errors) = (None, None);
        self.share.iter().for_each(VolumeHandle::leave);
        self.presence = None;
        self.printed.finish(io);
        // After a cut, TCP could repeat an answer whose write never reached the disk.
        self.run(Some(Input::Kill { resets: stop.is_cut_short }), io);
        true
    }

    fn next_deadline(&self) -> Option<Time> {
        let supervision = self.supervision.as_ref().filter(|_| !self.transport.was_suspended);
        let supervisor = supervision.and_then(|it| it.supervisor.deadline());
        let report = self.report().map(|report| report.due);
        self.transport
            .wakes_at
            .into_iter()
            .chain(supervisor)
            .chain(report)
            .chain(self.restart.filter(|_| supervision.is_some()).map(|it| it.deadline))
            .chain(self.experiment.iter().flat_map(Participant::alarms).chain(self.incident).map(|it| it.deadline))
            .chain(self.has_urgent_news().then_some(Time::ZERO))
            .min()
    }

    fn unfinished_note(hosted: &Hosted) -> Option<String> {
        hosted.printed.unfinished()
    }

    fn threads(hosted: &mut Hosted) -> Vec<String> {
        match hosted.transport.ask(vec![Input::Describe]) {
            Some(Output::Threads(waiters)) => threads::describe(waiters),
            _ => Vec::new(),
        }
    }
}

impl Hosted {
    fn run(&mut self, input: Option<Input>, io: &mut Io<'_, Vocabulary>) {
        let news =
            [self.share.as_ref().and_then(VolumeHandle::news), self.presence.as_mut().and_then(|it| it.news(io))];
        let stand_in = self.proxy.news.take().map(|it| Input::StandIn(Box::new(it)));
        let of_experiment = self.experiment.as_mut().map(|it| it.news(io)).unwrap_or_default();
        self.transport.is_stopped = self.is_stopped(io);
        let news = news.into_iter().chain([stand_in]).chain(of_experiment).flatten();
        let answer = self.transport.step(news, input, io);
        self.on_answer(answer, io);
        self.supervise(io);
    }

    fn receive(&mut self, from: NodeId, packet: os::packet::Packet, io: &mut Io<'_, Vocabulary>) {
        self.contacts.iter_mut().for_each(|contacts| contacts.on_receive(from, &packet, io));
        if contacts::has_data(&packet) {
            self.states.activity.on_data(from, io);
        }
        if !from.is_client() && contacts::has_data(&packet) {
            self.supervision.iter_mut().for_each(|it| it.supervisor.on_data(io));
        }
        if let (os::packet::Packet::Segment(peer, segment), Some(supervision)) = (&packet, &mut self.supervision) {
            if supervision.supervisor.intercepts(*peer, segment, false, io) {
                return self.supervise(io);
            }
            supervision.supervisor.on_segment(*peer, segment, false, io);
        }
        match self.transport.hold(packet, io) {
            Some(urgent) => self.run(Some(Input::Packet(urgent)), io),
            None => self.supervise(io),
        }
    }

    fn is_stopped(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.experiment.as_ref().is_some_and(|it| it.is_stopped(io))
    }

    fn seed_of_tests(&self) -> Option<u64> {
        self.supervision.as_ref()?.supervisor.seed_of_tests()
    }

    fn has_urgent_news(&self) -> bool {
        self.share.as_ref().is_some_and(VolumeHandle::is_due)
    }

    fn show(&self, event: OutputEvent<'_>, io: &Io<'_, Vocabulary>) {
        if let Some(listener) = &self.listener {
            listener.show(event, io);
        }
    }

    fn tell(&mut self, event: ServerEvent<'_>, io: &mut Io<'_, Vocabulary>) {
        if let Some(supervision) = &mut self.supervision {
            supervision.supervisor.on_event(event, io);
        }
    }

    fn take_part_in_experiment(&mut self, io: &mut Io<'_, Vocabulary>) {
        while let Some((experiment, connections)) = self.experiment.as_mut().zip(self.conversations.as_ref()) {
            if let Some(input) = experiment.next_input(connections, self.addresses.of(self.own)) {
                // What a reading asks depends on the earlier ones, so no other run could use the answers.
                self.transport.leave_recording();
                return self.run(Some(input), io);
            }
            let segments = experiment.act(connections, &self.addresses, io);
            if segments.is_empty() {
                return;
            }
            segments.into_iter().for_each(|(peer, it)| self.transmit(os::packet::Packet::Segment(peer, it), io));
        }
    }

    fn supervise(&mut self, io: &mut Io<'_, Vocabulary>) {
        if let Some(alarm) = self.incident {
            self.incident = Some(alarm.unless_due(io).unwrap_or_else(|| {
                errors::fail_as_judged(
                    HostContext::of(io.shared()).incident.as_ref().expect("it has set the alarm"),
                    &self.states.final_incident,
                    io,
                )
            }));
        }
        self.take_part_in_experiment(io);
        if io.is_suspended() || self.is_stopped(io) {
            return;
        }
        let was_pending = self.restart.is_some() && self.supervision.is_some();
        self.restart = self.restart.and_then(|it| it.unless_due(io));
        let restart = (was_pending && self.restart.is_none())
            .then(|| SupervisorAction::Restart("a control run restarts it".into()));
        match restart.or_else(|| self.supervision.as_mut()?.supervisor.act(io)) {
            Some(SupervisorAction::Send(peer, segment)) => {
                self.transmit(os::packet::Packet::Segment(peer, segment), io);
                self.supervise(io);
            }
            Some(SupervisorAction::Deliver(peer, segment)) => {
                if let Some(supervision) = &mut self.supervision {
                    supervision.supervisor.on_segment(peer, &segment, false, io);
                }
                self.run(Some(Input::Packet(os::packet::Packet::Segment(peer, segment))), io);
            }
            Some(SupervisorAction::Write(text)) => {
                self.show(OutputEvent::Input(&text), io);
                self.run(Some(Input::Text(text)), io);
            }
            Some(SupervisorAction::StartJob(job)) => {
                if let Some(scanner) = &mut self.scanner {
                    scanner.watch(&job);
                }
                self.run(Some(Input::StartJob(job)), io);
            }
            Some(SupervisorAction::KillJob(job)) => {
                self.assertions.on_kill();
                self.run(Some(Input::KillJob(job)), io);
            }
            Some(SupervisorAction::Delay(plan)) => {
                self.transport.plan = Some(plan);
                self.supervise(io);
            }
            Some(SupervisorAction::ShowThreads) => self.run(Some(Input::ShowThreads), io),
            Some(SupervisorAction::Restart(reason)) => {
                self.fail_by_any_report(io);
                self.supervision = None;
                self.printed.finish(io);
                io.stop_to_restart(reason);
            }
            None => {}
        }
    }

    fn exit(&mut self, exit: Exit, io: &mut Io<'_, Vocabulary>) {
        if self.exit_policy.has_disk_excuse() {
            self.tell(ServerEvent::DiskExcuse, io);
        }
        let circumstances = self.circumstances();
        let ending = self.supervision.take().map_or(ExitVerdict::of(&exit), |supervision| supervision.end(&exit, io));
        if let Some(errors) = &mut self.errors {
            errors.on_exit(&exit, ending, circumstances, io);
        }
        self.end_at_incident(io);
        self.printed.last_read.take_if(|_| ending == ExitVerdict::Planned);
        self.printed.finish(io);
        if matches!(ending, ExitVerdict::Failed | ExitVerdict::Undeclared) {
            self.give_hints(self.search_path.iter().flat_map(MissingProgramWatch::explain_failure).collect(), io);
            self.states.first_starts.on_failure(io);
        }
        self.exit_policy.stop(exit, ending, io);
    }

    fn circumstances(&self) -> ServerStatus {
        let is_ready = self.supervision.as_ref().is_none_or(|it| it.supervisor.is_ready());
        ServerStatus { is_ready, has_disk_excuse: self.exit_policy.has_disk_excuse() }
    }

    /// Ends the run if it is that of the case of an incident, and the incident has come.
    fn end_at_incident(&mut self, io: &mut Io<'_, Vocabulary>) {
        if let Some(errors) = self.errors.as_mut().filter(|errors| errors.is_due()) {
            self.printed.rescue(io);
            errors.fail(io);
        }
        if let Some(incident) = errors::due_of_suite(io) {
            self.printed.rescue(io);
            errors::fail(incident, io);
        }
    }

    /// Lets go of a program that has ended without an exit code.
    fn end_program(&mut self, io: &mut Io<'_, Vocabulary>) {
        self.supervision = None;
        self.printed.finish(io);
    }

    /// Carries out the actions of one step.
    fn on_answer(&mut self, answer: Result<Pause, Ended>, io: &mut Io<'_, Vocabulary>) {
        let pause = answer.unwrap_or_else(|ended| {
            self.fail_by_any_report(io);
            self.printed.rescue(io);
            match ended.limit() {
                Some((limit, way_out)) if ended.may_be_of_host() => give_up_on_host(&limit, way_out),
                Some((limit, way_out)) => give_up(&limit, way_out, ""),
                None if let Some(suspect) = ended.suspect() => {
                    let reason = breakpoints::learn(suspect, io);
                    if !suspect.is_alone {
                        errors::end_at_spin(self.errors.as_ref(), &reason, io);
                    }
                    sim::panic_from("", 0, reason, "")
                }
                None => sim::panic_from("", 0, ended.reason(), ""),
            }
        });
        add_work(io, STEP_WORK + u64::from(pause.calls));
        io.set_has_children(pause.has_children);
        if pause.has_children {
            self.states.first_starts.on_children(io);
        }
        if let Some(supervision) = &mut self.supervision {
            supervision.on_spin(pause.spins_in, io);
            supervision.supervisor.on_calls(pause.calls);
        }
        if let Some(struck) = pause.struck {
            choices::count(struck, io);
        }
        for access in pause.accesses {
            match (access, &mut self.search_path) {
                (Access::Started(path), Some(search_path)) => search_path.on_start(path),
                (Access::Missed(path), _) => {
                    let name = self.hidden_files.as_mut().and_then(|hidden| hidden.on_miss(&path));
                    self.explain_hidden(name, io);
                }
                (access, _) => {
                    let watch = HostContext::of(io.shared()).real_files.as_deref();
                    real_files::take(access, watch, self.listener.as_deref(), io);
                }
            }
        }
        // At its first boot, a program can read only what it has just written.
        self.printed.last_read = pause.last_read.filter(|_| io.incarnation() > 1);
        threads::count(pause.switch_count, &pause.switches, io);
        let mut switches = pause.switches.iter().filter(|_| sim::takes_notes()).peekable();
        for (position, output) in pause.outputs.into_iter().map(Some).chain([None]).enumerate() {
            while let Some(switch) = switches.next_if(|switch| switch.position <= position) {
                self.printed.remark(threads::remark(switch), io);
            }
            output.into_iter().for_each(|output| self.carry_out(output, io));
        }
        if let Some(open) = pause.ports {
            self.tell(ServerEvent::OpenPorts(open), io);
        }
        self.fail_by_due_report(io);
        self.end_at_incident(io);
        self.printed.end_call();
        self.contacts.iter_mut().for_each(|contacts| contacts.end_step(io));
    }

    /// A backtrace costs more than most runs, so it is empty unless this run keeps one.
    fn backtrace(&mut self) -> String {
        match sim::keeps_backtrace().then(|| self.transport.ask(Vec::new())).flatten() {
            Some(Output::Backtrace(backtrace)) => frames_of_program(&backtrace),
            _ => String::new(),
        }
    }

    fn fail(&mut self, Panic { message, file, line }: Panic, io: &mut Io<'_, Vocabulary>) -> ! {
        self.printed.rescue(io);
        sim::panic_from(&file, line, message, &self.backtrace())
    }

    fn report(&self) -> Option<&Report> {
        self.scanner.as_ref()?.report()
    }

    fn fail_by_due_report(&mut self, io: &mut Io<'_, Vocabulary>) {
        if self.report().is_some_and(|report| report.due <= io.now()) {
            self.fail_by_any_report(io);
        }
    }

    /// Even the beginning of a sanitizer's report explains more than the end of the program, and nothing excuses it.
    fn fail_by_any_report(&mut self, io: &mut Io<'_, Vocabulary>) {
        if let Some(report) = self.scanner.as_ref().and_then(ReportScanner::report) {
            self.supervision.iter().for_each(|it| it.supervisor.on_report(&report.lines, io));
            self.printed.rescue(io);
            report.fail();
        }
    }
}
