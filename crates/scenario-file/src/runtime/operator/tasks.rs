//! The commands of the operator that run beside the program of one boot. Each one is a job.

use std::sync::Arc;
use std::time::Duration;

use os::message::{Job, JobId, JobOutput};
use programs::internal::context::{ProgramContext, group_position, set_host};
use programs::internal::host::supervisor::Order;
use programs::internal::supervision::reported::state;
use programs::internal::vocabulary::Vocabulary;
use programs::internal::vocabulary::packet::address_of;
use sim::{Io, NodeId, OPERATOR_FACT, Task, Time};

use super::transcript::Transcript;
use crate::model::Description;
use crate::model::nodes::Members;
use crate::runtime::progress::{self, is_in_service};
use crate::runtime::view;

/// The probes of readiness have the numbers before it.
pub(crate) const FIRST_JOB: JobId = JobId(1 << 31);

/// The time between two tries to join.
const RETRY: Duration = Duration::from_secs(2);

pub(crate) struct Tasks {
    description: Arc<Description>,
    /// It has the spare nodes too, because the members can change during a boot.
    place: ProgramContext,
    open: Vec<Open>,
    next_job: JobId,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Action(usize),
    Join,
    Remove(NodeId),
}

struct Open {
    purpose: Purpose,
    job: JobId,
    stage: Stage,
    transcript: Transcript,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    StartsAt(Time),
    RunsUntil(Time),
    Killed,
}

impl Tasks {
    pub(crate) fn new(description: &Arc<Description>, place: &ProgramContext) -> Tasks {
        Tasks { description: Arc::clone(description), place: place.clone(), open: Vec::new(), next_job: FIRST_JOB }
    }

    /// Takes a task of the engine. `is_ready` tells whether the program of this machine is.
    pub(crate) fn take(&mut self, task: Task, is_ready: bool, io: &mut Io<'_, Vocabulary>) {
        match task {
            Task::Run(position) => {
                // An edited plan can give a test command to a client.
                let (Some(action), purpose) = (self.description.actions.get(position), Purpose::Action(position))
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
                    self.plan(Purpose::Remove(id), io.now(), io);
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
            self.plan(Purpose::Join, io.now(), io);
        }
        !has_command
    }

    pub(crate) fn is_busy(&self) -> bool {
        !self.open.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.open.iter().filter_map(Open::deadline).min()
    }

    pub(crate) fn act(&mut self, io: &Io<'_, Vocabulary>) -> Option<Order> {
        let due = self.open.iter().position(|open| open.deadline().is_some_and(|deadline| deadline <= io.now()))?;
        let Open { purpose, job: id, stage, .. } = self.open[due];
        if let Stage::RunsUntil(_) = stage {
            self.open[due].stage = Stage::Killed;
            return Some(Order::KillJob(id));
        }
        let (words, timeout) = self.command(purpose, io);
        self.open[due].stage = Stage::RunsUntil(io.now() + timeout);
        Some(Order::StartJob(Job { id, words }))
    }

    /// Takes the output of any job. Returns whether this node has just joined.
    pub(crate) fn hear(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) -> bool {
        let Some(position) = self.open.iter().position(|open| open.job == job) else { return false };
        let Some(code) = self.open[position].transcript.hear(output, &self.description, io) else { return false };
        let Open { purpose, stage, transcript, .. } = self.open.remove(position);
        self.publish(io);
        let ending =
            if stage == Stage::Killed { "ran for its whole `timeout`".into() } else { format!("exited with {code}") };
        match code {
            0 => self.succeed(purpose, io),
            _ => self.fail(purpose, &(ending + &transcript.after_line()), io),
        }
        code == 0 && purpose == Purpose::Join
    }

    fn members(&self) -> Option<&Members> {
        self.description.nodes[group_position(&self.place)?].members.as_ref()
    }

    fn plan(&mut self, purpose: Purpose, start: Time, io: &Io<'_, Vocabulary>) {
        let name = match purpose {
            Purpose::Action(position) => &self.description.actions[position].name,
            Purpose::Join => "members.join",
            Purpose::Remove(_) => "members.leave",
        };
        self.open.push(Open {
            purpose,
            job: self.next_job,
            stage: Stage::StartsAt(start),
            transcript: Transcript::new(name),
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
    fn command(&self, purpose: Purpose, io: &Io<'_, Vocabulary>) -> (Vec<String>, Duration) {
        let mut place = view::of_operator(&self.place, io);
        let members = || self.members().expect("only a group with spare nodes changes");
        let (command, timeout) = match purpose {
            Purpose::Action(position) => {
                (&self.description.actions[position].command, self.description.actions[position].timeout)
            }
            Purpose::Join => (members().join.as_ref().expect("the join has a command"), members().timeout),
            Purpose::Remove(id) => {
                let host = place.nodes().iter().find(|host| host.address == address_of(id));
                let host = host.expect("the case has this node").clone();
                set_host(&mut place, host);
                (&members().leave, members().timeout)
            }
        };
        (command.words(&place, io), timeout)
    }

    fn succeed(&self, purpose: Purpose, io: &mut Io<'_, Vocabulary>) {
        match purpose {
            Purpose::Action(position) => {
                let action = &self.description.actions[position];
                io.count(action.goal(), 1);
                state(OPERATOR_FACT, 0, format_args!("has run `{}`", action.name), io);
            }
            Purpose::Join => {}
            Purpose::Remove(id) => {
                state(OPERATOR_FACT, id.number().into(), format_args!("has removed {id} from its group"), io);
                io.end_change(id);
            }
        }
    }

    /// `ending` is a sentence without its subject.
    fn fail(&mut self, purpose: Purpose, ending: &str, io: &mut Io<'_, Vocabulary>) {
        match purpose {
            Purpose::Action(position) => {
                state(
                    OPERATOR_FACT,
                    0,
                    format_args!("ran `{}`, which {ending}", self.description.actions[position].name),
                    io,
                );
            }
            Purpose::Join => {
                progress::of_start(io, |node| {
                    node.missing = Some(format!("did not finish its `members.join` (it last {ending})"))
                });
                self.plan(purpose, io.now() + RETRY, io);
            }
            Purpose::Remove(id) => progress::with(io, |progress| progress.changes.fail_removal(id, ending)),
        }
    }
}

impl Open {
    fn deadline(&self) -> Option<Time> {
        match self.stage {
            Stage::StartsAt(time) | Stage::RunsUntil(time) => Some(time),
            Stage::Killed => None,
        }
    }
}
