//! The test commands that run beside the program of one boot. Each one is a job.

use std::collections::BTreeMap;
use std::sync::Arc;

use os::message::{Job, JobId, JobOutput};
use programs::host::supervisor::SupervisorAction;
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::{Io, OPERATOR_FACT, Task, Time};

use super::tasks::FIRST_JOB;
use super::transcript::JobOutputLog;
use super::{CANCELLED, goal_of_test};
use crate::model::{ScenarioDescription, TEMPLATES};
use crate::runtime::progress::{self, TURN_ENDED};
use crate::runtime::properties::COMMAND;
use crate::runtime::turns::TestCommandRun;

/// The other jobs of the operator have the numbers before it.
const FIRST_TEST: u32 = FIRST_JOB.0 + (1 << 30);

pub(crate) struct TestCommands {
    description: Arc<ScenarioDescription>,
    jobs: BTreeMap<JobId, RunningCommand>,
    /// The time at which it kills the commands that have outlasted the heal.
    patient_until: Option<Time>,
    pub(crate) deadline: Option<Time>,
}

struct RunningCommand {
    turn: TestCommandRun,
    transcript: JobOutputLog,
    /// Whether a fault may have killed one of its processes.
    is_disturbed: bool,
    is_killed: bool,
    /// Whether a hang violates `recovery`. Otherwise the command is killed without a failure.
    must_end: bool,
}

impl TestCommands {
    pub(crate) fn new(description: &Arc<ScenarioDescription>) -> TestCommands {
        TestCommands {
            description: Arc::clone(description),
            jobs: BTreeMap::new(),
            patient_until: None,
            deadline: None,
        }
    }

    /// Takes a task of the engine, and returns whether it is a test command.
    pub(crate) fn take(&self, task: Task, io: &mut Io<'_, Vocabulary>) -> bool {
        let Task::Run(position) = task else { return false };
        let Some(position) = position.checked_sub(self.description.actions.len()) else { return false };
        let (name, test) = self.description.tests.iter().nth(position).expect("the operator has this command");
        let asked = match test.nodes.contains(&io.id()) {
            true => progress::with(io, |progress| progress.turns.ask(name, test.prefix, io.id())),
            false => Err("it belongs to other services"),
        };
        if let Err(reason) = asked {
            state(OPERATOR_FACT, 0, format_args!("skips `{name}`, because {reason}"), io);
        }
        true
    }

    pub(crate) fn disturb(&mut self) {
        self.jobs.values_mut().for_each(|job| job.is_disturbed = true);
    }

    /// `is_ready` tells whether the program of this machine is.
    pub(crate) fn act(&mut self, is_ready: bool, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let patience = (!self.description.tests.is_empty()).then_some(self.description.recover_within)?;
        let (is_involved, are_cancelled) =
            progress::with(io, |it| (it.turns.involves(io.id()), it.turns.are_cancelled()));
        if !is_involved {
            self.deadline = progress::with(io, |it| it.turns.may_involve(io.id())).then(|| progress::next_look(io));
            return None;
        }
        self.deadline = Some(io.now() + POLL);
        let is_late = io.is_healed() && *self.patient_until.get_or_insert(io.now() + patience) <= io.now();
        if let Some((id, job)) = self
            .jobs
            .iter_mut()
            .find(|(_, job)| (are_cancelled || (is_late && !job.must_end)) && !job.is_killed && !job.turn.is_alone())
        {
            job.is_killed = true;
            io.count(CANCELLED, 1);
            return Some(SupervisorAction::KillJob(*id));
        }
        let turn = is_ready.then(|| progress::with(io, |progress| progress.start_turn(io.id())))??;
        // Only `squall run` starts a driver after the heal. It may have too little time left, so it gets no blame.
        let must_end = !io.is_healed();
        let id = JobId(FIRST_TEST + turn.number);
        state(OPERATOR_FACT, 0, format_args!("starts `{}`", turn.name), io);
        self.jobs.insert(
            id,
            RunningCommand {
                turn,
                transcript: JobOutputLog::new(turn.name),
                is_disturbed: false,
                is_killed: false,
                must_end,
            },
        );
        Some(SupervisorAction::StartJob(Job { id, words: vec![format!("{TEMPLATES}/{}", turn.name)] }))
    }

    /// Takes the output of any job.
    pub(crate) fn hear(&mut self, id: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) {
        let Some(code) = self.jobs.get_mut(&id).and_then(|job| job.transcript.hear(output, &self.description, io))
        else {
            return;
        };
        let RunningCommand { turn: TestCommandRun { name, number, .. }, transcript, is_disturbed, is_killed, .. } =
            self.jobs.remove(&id).expect("it has just ended");
        // A shell may exit with 0 after the kill of its child.
        if is_killed || is_disturbed {
            progress::with(io, |progress| progress.turns.cut_short());
        }
        let ending = match code {
            0 => "succeeded",
            _ if is_killed => "was cancelled",
            _ if is_disturbed => "a fault has cut short",
            _ => {
                state(
                    COMMAND.broken,
                    0,
                    format_args!("ran `{name}`, which exited with {code}{}", transcript.after_line()),
                    io,
                );
                "failed"
            }
        };
        io.count(goal_of_test(name), (code == 0).into());
        state(OPERATOR_FACT, TURN_ENDED + u64::from(number), format_args!("ran `{name}`, which {ending}"), io);
    }
}
