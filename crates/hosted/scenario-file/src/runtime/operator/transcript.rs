//! The output of a job.

use os::message::JobOutput;
use programs::diagnostics::ending::after_line;
use programs::diagnostics::streams::LineBuffers;
use programs::vocabulary::Vocabulary;
use sim::Io;

use crate::model::ScenarioDescription;
use crate::runtime::output::judge_job;

pub(super) struct JobOutputLog {
    /// The name of the job in a report.
    name: String,
    begun: LineBuffers,
    last_line: Option<String>,
}

impl JobOutputLog {
    pub(super) fn new(name: &str) -> JobOutputLog {
        JobOutputLog { name: name.to_owned(), begun: LineBuffers::default(), last_line: None }
    }

    /// Passes each line on to the trace, the goals and the properties. Returns the exit code at the end.
    pub(super) fn hear(
        &mut self,
        output: &JobOutput,
        description: &ScenarioDescription,
        io: &mut Io<'_, Vocabulary>,
    ) -> Option<u8> {
        let mut on_line = |line: &str| {
            io.note(line);
            description.goals.hear(line, io);
            judge_job(description, &self.name, line, io);
            if !line.trim().is_empty() {
                self.last_line = Some(line.to_owned());
            }
        };
        match output {
            JobOutput::Print(stream, text) => {
                self.begun.split(*stream, text, on_line);
                None
            }
            JobOutput::Exited(code) => {
                self.begun.flush(|_, line| on_line(line));
                Some(*code)
            }
        }
    }

    /// Quotes the last line, for the end of a sentence.
    pub(super) fn after_line(self) -> String {
        after_line(self.last_line)
    }
}
