//! The commands of the operator that run beside the program of one boot. Each one is a job.

use std::sync::Arc;
use std::time::Duration;

use os::message::{Job, JobId, JobOutput};
use programs::context::{ProgramContext, group_position, set_host};
use programs::host::supervisor::SupervisorAction;
use programs::supervision::reported::state;
use programs::vocabulary::Vocabulary;
use programs::vocabulary::packet::address_of;
use sim::{Io, NodeId, OPERATOR_FACT, Task, Time};

use super::transcript::JobOutputLog;
use crate::model::ScenarioDescription;
use crate::model::nodes::MembershipCommands;
use crate::runtime::progress::{self, is_in_service};
use crate::runtime::view;

/// The probes of readiness have the numbers before it.
pub(crate) const FIRST_JOB: JobId = JobId(1 << 31);

/// The time between two tries to join.
const RETRY: Duration = Duration::from_secs(2);

pub(crate) struct OperatorTasks {
    description: Arc<ScenarioDescription>,
    /// It has the spare nodes too, because the members can change during a boot.
    place: ProgramContext,
    open: Vec<OpenTask>,
    next_job: JobId,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TaskKind {
    Action(usize),
    Join,
    Remove(NodeId),
}

struct OpenTask {
    purpose: TaskKind,
    job: JobId,
    stage: TaskStage,
    transcript: JobOutputLog,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TaskStage {
    StartsAt(Time),
    RunsUntil(Time),
    Killed,
}

impl OperatorTasks {
    pub(crate) fn new(description: &Arc<ScenarioDescription>, place: &ProgramContext) -> OperatorTasks {
        OperatorTasks {
            description: Arc::clone(description),
            place: place.clone(),
            open: Vec::new(),
            next_job: FIRST_JOB,
        }
    }

    /// Takes a task of the engine. `is_ready` tells whether the program of this machine is.
    pub(crate) fn take(&mut self, task: Task, is_ready: bool, io: &mut Io<'_, Vocabulary>) {
        match task {
            Task::Run(position) => {
                // An edited plan can give a test command to a client.
                let (Some(action), purpose) = (self.description.actions.get(position), TaskKind::Action(position))
                else {
                    return;
                };
                let reason = if action.group != group_position(&self.place) {
                    "it belongs to other machines"
                } else if !is_ready && io.id().is_client() {
                    "its client does not run"
                } else if !is_ready || !is_in_service(io) {
                    "the service is not ready"
                } else if self.open.iter().any(|open| open.purpose == purpose) {
                    "it still runs"
                } else {
                    return self.plan(purpose, io.now(), io);
                };
                state(OPERATOR_FACT, 0, format_args!("skips `{}`, because {reason}", action.name), io);
            }
            Task::Remove(id) => {
                if progress::with(io, |progress| progress.changes.claim_removal(id, is_ready.then_some(io.id()))) {
                    self.plan(TaskKind::Remove(id), io.now(), io);
                }
            }
            _ => unreachable!("the engine has no other task"),
        }
    }

    /// Lets this node join its group. Returns whether that needs no command.
    pub(crate) fn join(&mut self, io: &Io<'_, Vocabulary>) -> bool {
        let has_command = self.members().is_some_and(|members| members.join.is_some());
        if has_command {
            progress::of_start(io, |node| node.missing = Some("did not finish its `members.join`".into()));
            self.plan(TaskKind::Join, io.now(), io);
        }
        !has_command
    }

    pub(crate) fn is_busy(&self) -> bool {
        !self.open.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.open.iter().filter_map(OpenTask::deadline).min()
    }

    pub(crate) fn act(&mut self, io: &Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let due = self.open.iter().position(|open| open.deadline().is_some_and(|deadline| deadline <= io.now()))?;
        let OpenTask { purpose, job: id, stage, .. } = self.open[due];
        if let TaskStage::RunsUntil(_) = stage {
            self.open[due].stage = TaskStage::Killed;
            return Some(SupervisorAction::KillJob(id));
        }
        let (words, timeout) = self.command(purpose, io);
        self.open[due].stage = TaskStage::RunsUntil(io.now() + timeout);
        Some(SupervisorAction::StartJob(Job { id, words }))
    }

    /// Takes the output of any job. Returns whether this node has just joined.
    pub(crate) fn hear(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) -> bool {
        let Some(position) = self.open.iter().position(|open| open.job == job) else { return false };
        let Some(code) = self.open[position].transcript.hear(output, &self.description, io) else { return false };
        let OpenTask { purpose, stage, transcript, .. } = self.open.remove(position);
        self.publish(io);
        let ending = if stage == TaskStage::Killed {
            "ran for its whole `timeout`".into()
        } else {
            format!("exited with {code}")
        };
        match code {
            0 => self.succeed(purpose, io),
            _ => self.fail(purpose, &(ending + &transcript.after_line()), io),
        }
        code == 0 && purpose == TaskKind::Join
    }

    fn members(&self) -> Option<&MembershipCommands> {
        self.description.nodes[group_position(&self.place)?].members.as_ref()
    }

    fn plan(&mut self, purpose: TaskKind, start: Time, io: &Io<'_, Vocabulary>) {
        let name = match purpose {
            TaskKind::Action(position) => &self.description.actions[position].name,
            TaskKind::Join => "members.join",
            TaskKind::Remove(_) => "members.leave",
        };
        self.open.push(OpenTask {
            purpose,
            job: self.next_job,
            stage: TaskStage::StartsAt(start),
            transcript: JobOutputLog::new(name),
        });
        self.next_job.0 += 1;
        self.publish(io);
    }

    /// Lets the check wait for these jobs.
    fn publish(&self, io: &Io<'_, Vocabulary>) {
        progress::with(io, |progress| match self.open.is_empty() {
            true => progress.operating.remove(&io.id()),
            false => progress.operating.insert(io.id()),
        });
    }

    /// Returns the words of a job, and its timeout.
    fn command(&self, purpose: TaskKind, io: &Io<'_, Vocabulary>) -> (Vec<String>, Duration) {
        let mut place = view::of_operator(&self.place, io);
        let members = || self.members().expect("only a group with spare nodes changes");
        let (command, timeout) = match purpose {
            TaskKind::Action(position) => {
                (&self.description.actions[position].command, self.description.actions[position].timeout)
            }
            TaskKind::Join => (members().join.as_ref().expect("the join has a command"), members().timeout),
            TaskKind::Remove(id) => {
                let host = place.nodes().iter().find(|host| host.address == address_of(id));
                let host = host.expect("the case has this node").clone();
                set_host(&mut place, host);
                (&members().leave, members().timeout)
            }
        };
        (command.words(&place), timeout)
    }

    fn succeed(&self, purpose: TaskKind, io: &mut Io<'_, Vocabulary>) {
        match purpose {
            TaskKind::Action(position) => {
                let action = &self.description.actions[position];
                io.count(action.goal(), 1);
                state(OPERATOR_FACT, 0, format_args!("has run `{}`", action.name), io);
            }
            TaskKind::Join => {}
            TaskKind::Remove(id) => {
                state(OPERATOR_FACT, id.number().into(), format_args!("has removed {id} from its group"), io);
                io.end_change(id);
            }
        }
    }

    /// `ending` is a sentence without its subject.
    fn fail(&mut self, purpose: TaskKind, ending: &str, io: &mut Io<'_, Vocabulary>) {
        match purpose {
            TaskKind::Action(position) => {
                state(
                    OPERATOR_FACT,
                    0,
                    format_args!("ran `{}`, which {ending}", self.description.actions[position].name),
                    io,
                );
            }
            TaskKind::Join => {
                progress::of_start(io, |node| {
                    node.missing = Some(format!("did not finish its `members.join` (it last {ending})"))
                });
                self.plan(purpose, io.now() + RETRY, io);
            }
            TaskKind::Remove(id) => progress::with(io, |progress| progress.changes.fail_removal(id, ending)),
        }
    }
}

impl OpenTask {
    fn deadline(&self) -> Option<Time> {
        match self.stage {
            TaskStage::StartsAt(time) | TaskStage::RunsUntil(time) => Some(time),
            TaskStage::Killed => None,
        }
    }
}
