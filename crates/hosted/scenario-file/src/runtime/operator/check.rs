//! The command `check` inside a node. It is a job beside the server, and runs again if the server restarts before its end.

use os::message::{Job, JobId, JobOutput};
use programs::context::ProgramContext;
use programs::host::context::HostContext;
use programs::host::supervisor::SupervisorAction;
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::{Io, Time};

use super::tasks::FIRST_JOB;
use super::transcript::JobOutputLog;
use crate::runtime::group::ServerGroup;
use crate::runtime::progress::{self, of_node};
use crate::runtime::properties::{CHECK, CHECK_PASSED};
use crate::runtime::view;

/// It lies between the numbers of the tasks and those of the test commands.
const JOB: JobId = JobId(FIRST_JOB.0 + (1 << 29));

pub(crate) struct NodeCheck {
    servers: ServerGroup,
    /// It has the spare nodes too, because the members can change during a boot.
    place: ProgramContext,
    transcript: Option<JobOutputLog>,
    /// The next look for its turn, until it has started.
    pub(crate) deadline: Option<Time>,
}

impl NodeCheck {
    /// Returns none if the check runs elsewhere.
    pub(crate) fn new(servers: &ServerGroup, place: &ProgramContext, io: &Io<'_, Vocabulary>) -> Option<NodeCheck> {
        servers.check()?;
        of_node(io, |node| node.has_check = true);
        Some(NodeCheck { servers: servers.clone(), place: place.clone(), transcript: None, deadline: Some(io.now()) })
    }

    pub(crate) fn act(&mut self, io: &Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.deadline.take()?;
        if !io.is_healed() {
            self.deadline = Some(progress::next_look(io));
            return None;
        }
        let (is_awaited, is_at_rest) =
            progress::with(io, |progress| (progress.unchecked().any(|id| id == io.id()), progress.is_at_rest()));
        let is_at_rest = is_at_rest && !HostContext::of(io.shared()).states.vanished_clients.may_occupy_a_server(io);
        if !is_awaited || !is_at_rest {
            self.deadline = (!is_at_rest).then(|| io.now() + POLL);
            return None;
        }
        self.transcript = Some(JobOutputLog::new("check"));
        HostContext::of(io.shared()).states.activity.on_check(io);
        let words = self.servers.check()?.words(&view::of_operator(&self.place, io));
        Some(SupervisorAction::StartJob(Job { id: JOB, words }))
    }

    /// Takes the output of any job.
    pub(crate) fn hear(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) {
        let transcript = self.transcript.as_mut().filter(|_| job == JOB);
        let Some(code) = transcript.and_then(|it| it.hear(output, &self.servers.description, io)) else { return };
        let last_line = self.transcript.take().expect("it has just ended").after_line();
        let (label, name) = (if code == 0 { CHECK_PASSED } else { CHECK.broken }, &self.place.host().name);
        state(label, 0, format_args!("ran the check in {name}, which exited with {code}{last_line}"), io);
    }
}
