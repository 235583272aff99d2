//! The probes of `ready.command` and of a health check.

use os::message::{Job, JobId, JobOutput};
use programs::diagnostics::ending::after_line;
use programs::diagnostics::streams::LineBuffers;
use programs::host::event::ReadinessResult;
use programs::host::supervisor::SupervisorAction;
use sim::Time;

use crate::model::readiness::ProbeTiming;

/// Runs a command inside of a node, again and again.
pub(crate) struct ReadinessProbe {
    /// The last try.
    job: Job,
    pace: ProbeTiming,
    is_running: bool,
    begun: LineBuffers,
    last_line: Option<String>,
    /// The timeout of this try, or else the start of the next one.
    pub(crate) deadline: Time,
}

impl ReadinessProbe {
    pub(crate) fn new(words: Vec<String>, pace: ProbeTiming) -> ReadinessProbe {
        let (job, deadline) = (Job { id: JobId(0), words }, Time::from_duration(*pace.pause.start()));
        ReadinessProbe { job, pace, is_running: false, begun: LineBuffers::default(), last_line: None, deadline }
    }

    pub(crate) fn runs(&self, program: &str) -> bool {
        self.job.words.first().is_some_and(|word| word == program)
    }

    pub(crate) fn act(&mut self, now: Time) -> Option<SupervisorAction> {
        if now < self.deadline {
            return None;
        }
        self.deadline = now + self.pace.timeout;
        if std::mem::replace(&mut self.is_running, true) {
            self.last_line = Some(format!("sim: killed after {:?}", self.pace.timeout));
            return Some(SupervisorAction::KillJob(self.job.id));
        }
        self.job.id.0 += 1;
        Some(SupervisorAction::StartJob(self.job.clone()))
    }

    /// Takes the output of any job.
    pub(crate) fn hear(&mut self, job: JobId, output: &JobOutput, now: Time) -> Option<ReadinessResult> {
        let mut keep = |line: &str| self.last_line = Some(line.to_owned());
        match output {
            _ if job != self.job.id => None,
            JobOutput::Print(stream, text) => {
                self.begun.split(*stream, text, keep);
                None
            }
            JobOutput::Exited(0) => {
                (self.is_running, self.deadline) = (false, now);
                Some(ReadinessResult::Passed)
            }
            JobOutput::Exited(code) => {
                self.begun.flush(|_, line| keep(line));
                self.is_running = false;
                self.deadline = now + (now.as_duration() / 4).clamp(*self.pace.pause.start(), *self.pace.pause.end());
                Some(ReadinessResult::Failed(format!("exited with {code}{}", after_line(self.last_line.take()))))
            }
        }
    }
}
