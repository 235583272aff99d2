//! The command of `squall exec`, as a job in a node.

use std::env;

use campaign::{RunRequest, Visit};
use os::message::{Input, Job, JobId, JobOutput, Stream};
use sim::Io;

use crate::launch::fingerprints::find;
use crate::vocabulary::Vocabulary;

/// Supervisors number their jobs from 1 on.
pub(super) const JOB: JobId = JobId(0);

#[expect(clippy::disallowed_methods, reason = "users expect the program that their shell runs, as in a scenario file")]
pub(super) fn start(has_image: bool, io: &Io<'_, Vocabulary>) -> Input {
    let mut words = of_run(io).words.clone();
    if !has_image
        && !words[0].contains('/')
        && let Some(path) = find(words[0].as_ref(), &env::var_os("PATH").unwrap_or_default())
    {
        words[0] = path.display().to_string();
    }
    Input::StartJob(Job { id: JOB, words })
}

pub(super) fn hear(output: JobOutput, io: &Io<'_, Vocabulary>) {
    match output {
        JobOutput::Print(stream, text) => of_run(io).print(stream == Stream::Stderr, &text),
        JobOutput::Exited(code) => of_run(io).end(code),
    }
}

fn of_run<'a>(io: &Io<'a, Vocabulary>) -> &'a Visit {
    RunRequest::of(io.shared()).visit.as_ref().expect("a halt with a visit comes with its command")
}
