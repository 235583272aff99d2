//! Jobs: processes that enter a running node from outside. As with `docker exec`, their parent is not in the node.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::Kernel;
use super::device::Device;
use super::family::Death;
use super::machine::{Kind, Sink};
use super::process::signals::{BY_KERNEL, Signal};
use super::process::threads::{Thread, ThreadId};
use super::process::{Descriptor, Process, ProcessId, Ties};
use crate::message::{Job, JobId, JobOutput, Output, Stream};

/// The exit code of a shell for a command that it cannot run.
pub const CANNOT_RUN: u8 = 126;

/// What a node with an executable needs to start jobs.
pub struct Jobs {
    /// The first process, before it could change its user or its working folder.
    origin: Process,
    /// Gives a new thread the code that [takes its words](Kernel::take_words_of_job).
    begin: fn(ThreadId),
    words: BTreeMap<ProcessId, Vec<String>>,
}

impl Kernel {
    /// Lets each job begin as the running process is now.
    pub fn allow_jobs(&mut self, begin: fn(ThreadId)) {
        let origin = self.process.shell();
        origin.files().for_each(|file| self.machine.files.hold(file));
        self.jobs = Some(Box::new(Jobs { origin, begin, words: BTreeMap::new() }));
    }

    pub(super) fn start_job(&mut self, Job { id: job, words }: Job) {
        let (id, jobs) = match (self.next_process(), &mut self.jobs) {
            (Ok(id), Some(jobs)) => (id, jobs),
            (_, None) => return self.refuse_job(job, "the machine runs no executable at this moment"),
            (Err(_), _) => return self.refuse_job(job, "the machine has too many processes"),
        };
        self.last_thread = id;
        jobs.words.insert(id, words);
        (jobs.begin)(id);

        let mut process = jobs.origin.shell();
        process.ties = Ties { id, parent: 0, group: id, session: id };
        (process.job, process.started_ns) = (Some(job), self.machine.base.now());
        process.files().for_each(|file| self.machine.files.hold(file));
        let output = |stream| (Kind::Output(Sink { stream, job: Some(job) }), libc::O_WRONLY);
        let standard = [(Kind::Device(Device::Null), libc::O_RDONLY), output(Stream::Stdout), output(Stream::Stderr)];
        for (number, (kind, flags)) in (0..).zip(standard) {
            process.replace(number, Some(Descriptor { object: self.machine.open(kind, flags), closes_on_exec: false }));
        }
        let has_no_new_privileges = self.confinement.has_no_new_privileges;
        process.threads.add(id, Thread { has_no_new_privileges, ..Thread::default() });
        process.threads.make_runnable(id);
        self.others.push(process);
    }

    fn refuse_job(&mut self, job: JobId, reason: &str) {
        self.print(Sink { stream: Stream::Stderr, job: Some(job) }, format!("sim: {reason}\n").into());
        self.output(Output::Job(job, JobOutput::Exited(CANNOT_RUN)));
    }

    /// Returns the command of the running process, which is a new job. It borrows the memory of process 1, as after `vfork`.
    pub fn take_words_of_job(&mut self) -> Vec<String> {
        let first = self.others.iter().min_by_key(|other| other.ties.id).expect("the node ends with process 1");
        self.process.space = Rc::clone(&first.space);
        self.jobs.as_mut().and_then(|jobs| jobs.words.remove(&self.process.ties.id)).expect("a job begins once")
    }

    pub(super) fn kill_job(&mut self, job: JobId) {
        let members: Vec<_> = self.processes().filter(|it| it.job == Some(job)).map(|it| it.ties.id).collect();
        members.into_iter().for_each(|member| self.signal(member, Signal::new(libc::SIGKILL, BY_KERNEL)));
    }

    /// Reports the end of the running process, if it is the first one of a job.
    pub fn end_job(&mut self, death: Death) {
        let code = match death {
            Death::Exited(code) => code,
            Death::Killed(signal) => 128 + signal as u8,
        };
        if let (Some(job), 0) = (self.process.job, self.process.ties.parent) {
            self.output(Output::Job(job, JobOutput::Exited(code)));
        }
    }
}
