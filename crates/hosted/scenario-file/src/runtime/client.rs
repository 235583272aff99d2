//! The stages of a client's machine: it waits for the nodes, runs the set-up, the client and the check.
//!
//! A process runs one executable, so each stage is a boot of its own. The disk stays.

use std::sync::Arc;
use std::time::Duration;

use applications::{Application, flaky};
use campaign::refuse_mistake;
use clients::{Program, Task as ClientTask};
use os::message::{Exit, JobId, JobOutput, Stream};
use programs::context::{ProgramContext, call_ordinals};
use programs::diagnostics::ending::after_line;
use programs::host::context::HostContext;
use programs::host::exit::ExitVerdict;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::launch::setup::{BootSettings, Setup};
use programs::supervision::known;
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::{Io, Task, Time, delay_restart};

use super::built_in::{self, FirstContactTracker};
use super::dialogue::ClientSession;
use super::operator::OperatorTasks;
use super::progress::{self, ClientStage, of_client};
use super::properties::{CHECK, CHECK_PASSED, CLIENT};
use super::{localhost, suite, traffic, view, visitor};
use crate::model::ScenarioDescription;
use crate::model::clients::ClientProgram;
use crate::model::command::Command;
use crate::workload::SCRIPT_STARTED;

/// The clients that `squall init` writes exit with these words.
const UNFILLED: &str = "fill in put() and get()";

/// After this many failures, a set-up pauses for a second. The pause doubles, but a server that starts late must still get a try.
const QUICK_SETUPS: u32 = 3;
const SETUP_DOUBLINGS_MAX: u32 = 4;

/// Returns all that runs on the clients' machines.
pub(crate) fn commands(description: &ScenarioDescription) -> impl Iterator<Item = &Command> {
    let stages = [ClientStage::SettingUp, ClientStage::Working, ClientStage::Checking].into_iter();
    stages.filter_map(|stage| command_of(stage, description)).chain(description.actions_on(None))
}

fn command_of(stage: ClientStage, description: &ScenarioDescription) -> Option<&Command> {
    match stage {
        ClientStage::SettingUp => description.setup.as_ref().map(|(command, _)| command),
        ClientStage::Working => match &description.clients.as_ref()?.program {
            ClientProgram::Command(command) => Some(command),
            ClientProgram::BuiltIn(_) => None,
        },
        ClientStage::Checking => description.check.as_ref(),
        ClientStage::Waiting | ClientStage::Preparing | ClientStage::Resting | ClientStage::Done => None,
    }
}

pub(crate) fn boot(
    description: &Arc<ScenarioDescription>,
    application: &Arc<Application>,
    place: &ProgramContext,
    io: &Io<'_, Vocabulary>,
) -> (Setup, Option<Box<dyn Supervisor>>) {
    if description.traffic.as_ref().is_some_and(|traffic| traffic.machine == io.id()) {
        return traffic::boot(description, io);
    }
    if let Some((mut setup, supervisor)) = suite::boot(description, application, place, io) {
        BootSettings::of(&mut setup).container.runtime.published = localhost::servers(description, io);
        return (setup, Some(supervisor));
    }
    if let Some((_, runner)) = description.test_runner.as_ref().filter(|(machine, _)| *machine == io.id()) {
        of_client(io, |machine| machine.stage = ClientStage::Working);
        progress::with(io, |progress| progress.has_answer = true);
        let (mut setup, supervisor) = flaky::boot(runner, io);
        BootSettings::of(&mut setup).container.runtime.published = localhost::servers(description, io);
        return (setup, supervisor);
    }
    let stage = of_client(io, |machine| {
        // Only the first boot has calls.
        machine.agenda.ordinals.extend(call_ordinals(place));
        machine.stage
    });
    let whole = view::of_program(place, io);
    // Only the first boot installs files.
    let mut setup = commands(description).fold(Setup::new(), |setup, command| command.install(setup, &whole));
    let own = if stage == ClientStage::Working { whole } else { view::of_operator(place, io) };
    if let Some(command) = command_of(stage, description) {
        setup = command.launch(setup, &own).current_dir(&command.working_folder);
    }
    if stage == ClientStage::SettingUp {
        BootSettings::of(&mut setup).container.runtime.published = localhost::servers(description, io);
    }
    BootSettings::of(&mut setup).client = match stage {
        ClientStage::Preparing => {
            built_in::job(description, ClientTask::Prepare, io).map(Box::new).map(Program::Client)
        }
        ClientStage::Working => built_in::job(description, ClientTask::Work, io).map(Box::new).map(Program::Client),
        _ => None,
    };
    let dialogue = |workload| ClientSession::new(workload, description.built_in().is_some());
    let client = ClientSupervisor {
        description: Arc::clone(description),
        stage,
        dialogue: description.workload().filter(|_| stage == ClientStage::Working).cloned().map(dialogue),
        preparation: FirstContactTracker::default(),
        tasks: OperatorTasks::new(description, place),
        has_begun: false,
        last_line: None,
        deadline: None,
    };
    (setup, Some(Box::new(client)))
}

/// Slows the tries of a set-up that keeps failing without faults. A migration costs a second of CPU time, and would run hundreds of times.
///
/// Beside a suite, the set-up is part of the user's tests, so its lasting failure is a mistake, as that of the suite is.
fn after_failed_setup(description: &ScenarioDescription, ending: &str, io: &mut Io<'_, Vocabulary>) {
    if !io.is_warming_up() {
        return;
    }
    let failures = of_client(io, |machine| {
        machine.failed_setups += 1;
        machine.failed_setups
    });
    let Some(doublings) = failures.checked_sub(QUICK_SETUPS) else { return };
    let pause = Duration::from_secs(1 << doublings.min(SETUP_DOUBLINGS_MAX));
    // The warm-up could end before the next try does, and that would count as a failure of the service.
    let is_last = io.run_time().as_duration() + 2 * pause >= description.recover_within;
    if is_last && description.suite.is_some() {
        let expected = "setup.command: expected a command that succeeds without faults";
        refuse_mistake(&format!("{expected}, but it has failed {failures} times, and last {ending}"));
    }
    delay_restart(io, pause);
}

/// The supervisor for one boot.
struct ClientSupervisor {
    description: Arc<ScenarioDescription>,
    stage: ClientStage,
    dialogue: Option<ClientSession>,
    preparation: FirstContactTracker,
    tasks: OperatorTasks,
    has_begun: bool,
    last_line: Option<String>,
    deadline: Option<Time>,
}

impl ClientSupervisor {
    fn after_work(&self) -> ClientStage {
        if self.description.check.is_some() { ClientStage::Resting } else { ClientStage::Done }
    }

    fn setup_timeout(&self) -> Duration {
        self.description.setup.as_ref().map_or(Duration::ZERO, |(_, timeout)| *timeout)
    }

    fn enter(&mut self, stage: ClientStage, io: &mut Io<'_, Vocabulary>) {
        self.stage = stage;
        of_client(io, |machine| (machine.stage, machine.setback) = (stage, None));
        match stage {
            ClientStage::Preparing => FirstContactTracker::begin(io),
            ClientStage::Working => visitor::begin(&self.description, io),
            ClientStage::Done => state("finished", 0, format_args!("has finished"), io),
            _ => {}
        }
    }

    fn start(&mut self, stage: ClientStage, what: &str, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.enter(stage, io);
        Some(SupervisorAction::Restart(format!("the {what} starts")))
    }

    fn begin_script(&mut self, io: &mut Io<'_, Vocabulary>) {
        if !std::mem::replace(&mut self.has_begun, true) && !io.is_healed() {
            state(SCRIPT_STARTED, 0, format_args!("starts its script"), io);
        }
    }

    fn poll(&mut self, io: &Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.deadline = Some(io.now() + POLL);
        None
    }

    /// Describes the end of a program, as a sentence without its subject.
    fn describe(&self, exit: &Exit) -> String {
        format!("{}{}", exit.reason, after_line(self.last_line.clone()))
    }

    fn wait(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        match progress::with(io, |progress| (progress.startup.has_started(), progress.is_set_up)) {
            (true, false) if io.id() == io.clients()[0] => {
                let stage =
                    if self.description.setup.is_some() { ClientStage::SettingUp } else { ClientStage::Preparing };
                self.start(stage, "set-up", io)
            }
            (true, true) if self.description.clients.is_some() => self.start(ClientStage::Working, "client", io),
            (true, true) => {
                self.enter(self.after_work(), io);
                self.act(io)
            }
            _ => self.poll(io),
        }
    }

    fn work(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        match &mut self.dialogue {
            Some(dialogue) if dialogue.is_over(io) => {
                self.enter(self.after_work(), io);
                self.act(io)
            }
            Some(dialogue) => {
                let order = dialogue.act(io);
                self.deadline = Some(dialogue.deadline);
                order
            }
            // The end of the script would cut an action short.
            None if io.is_healed() && self.tasks.is_busy() => None,
            None if io.is_healed() => {
                self.enter(self.after_work(), io);
                Some(SupervisorAction::Restart("the faults have ended".into()))
            }
            None => {
                self.begin_script(io);
                self.deadline = Some(io.now() + progress::until_next_phase(io));
                None
            }
        }
    }
}

impl Supervisor for ClientSupervisor {
    fn gives_input(&self) -> bool {
        self.dialogue.is_some()
    }

    fn counts_contacts(&self) -> bool {
        self.stage == ClientStage::Working
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, stream: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.description.goals.hear(line, io);
        if self.stage == ClientStage::Preparing {
            self.preparation.hear(&self.description, line, io);
        }
        // A client with a model prints the errors of each fault, and these must not excuse a wrong answer.
        if self.dialogue.is_none() {
            known::hear(line, io);
        }
        match &mut self.dialogue {
            _ if line.trim().is_empty() => {}
            Some(dialogue) if stream == Stream::Stdout => dialogue.hear(line, io),
            _ => self.last_line = Some(line.to_owned()),
        }
    }

    fn on_data(&mut self, io: &Io<'_, Vocabulary>) {
        if self.stage == ClientStage::Working && self.dialogue.is_none() {
            progress::with(io, |progress| progress.has_answer = true);
        }
    }

    fn on_job(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) {
        self.tasks.hear(job, output, io);
    }

    fn on_task(&mut self, task: Task, io: &mut Io<'_, Vocabulary>) {
        self.tasks.take(task, self.stage == ClientStage::Working, io);
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        let ending = self.describe(exit);
        match (self.stage, exit.code) {
            _ if self.dialogue.is_some() && ending.contains(UNFILLED) => {
                refuse_mistake(&format!("clients.command: expected a client that is filled in, but it {ending}"))
            }
            _ if self.dialogue.is_some() => return ExitVerdict::Failed,
            (ClientStage::SettingUp, 0) if self.description.built_in().is_some() => {
                self.enter(ClientStage::Preparing, io)
            }
            (ClientStage::SettingUp | ClientStage::Preparing, 0) => {
                progress::with(io, |progress| progress.is_set_up = true);
                state("set_up", 0, format_args!("has set the service up"), io);
                self.enter(
                    if self.description.clients.is_some() { ClientStage::Working } else { ClientStage::Waiting },
                    io,
                );
            }
            // The service may not serve yet, and after a cold start faults strike too.
            (ClientStage::SettingUp, _) => {
                after_failed_setup(&self.description, &ending, io);
                of_client(io, |machine| machine.setback = Some(ending));
            }
            (ClientStage::Working, code) => {
                self.begin_script(io);
                if code != 0 {
                    state(CLIENT.broken, 0, format_args!("ran its script, which {ending}"), io);
                }
                self.enter(self.after_work(), io);
            }
            (ClientStage::Checking, code) => {
                let label = if code == 0 { CHECK_PASSED } else { CHECK.broken };
                state(label, 0, format_args!("ran the check, which {ending}"), io);
                self.enter(ClientStage::Done, io);
            }
            (ClientStage::Waiting | ClientStage::Preparing | ClientStage::Resting | ClientStage::Done, _) => {
                return ExitVerdict::Failed;
            }
        }
        ExitVerdict::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        // The property `recovery` lets the run wait.
        io.set_finished(true);
        if let Some(order) = self.tasks.act(io) {
            return Some(order);
        }
        self.deadline = None;
        match self.stage {
            ClientStage::Waiting => self.wait(io),
            ClientStage::SettingUp if io.now().as_duration() >= self.setup_timeout() => {
                let what = format!("ran for its whole `timeout` of {:?}", self.setup_timeout());
                of_client(io, |machine| machine.setback = Some(what.clone()));
                Some(SupervisorAction::Restart(format!("the set-up {what}")))
            }
            ClientStage::SettingUp => {
                self.deadline = Some(Time::from_duration(self.setup_timeout()));
                None
            }
            ClientStage::Working => self.work(io),
            ClientStage::Resting
                if progress::with(io, |progress| progress.is_at_rest())
                    && !HostContext::of(io.shared()).states.vanished_clients.may_occupy_a_server(io) =>
            {
                self.start(ClientStage::Checking, "check", io)
            }
            ClientStage::Resting => self.poll(io),
            ClientStage::Preparing | ClientStage::Checking | ClientStage::Done => None,
        }
    }

    fn deadline(&self) -> Option<Time> {
        self.deadline.into_iter().chain(self.tasks.deadline()).min()
    }
}
