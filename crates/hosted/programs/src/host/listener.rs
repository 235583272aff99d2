//! Lets a command watch the programs of a run while it goes on.

use os::message::Output;
use sim::{Io, NodeId, Time};

use crate::vocabulary::Vocabulary;

/// Watches the programs of a scenario. It does not change a run, but it may [end](sim::halt()) it.
pub struct OutputListener {
    pub traces_calls: bool,
    pub watch: Box<OutputCallback>,
}

type OutputCallback = dyn Fn(NodeId, Time, OutputEvent<'_>) + Send + Sync;

pub enum OutputEvent<'a> {
    /// The number of a boot. Another first boot means that the run has started again.
    Boot(u32),
    /// Text for stdin.
    Input(&'a str),
    Output(&'a Output),
    /// The path of a write beside real files, and whether its folder has the data of this machine.
    Write(&'a str, bool),
    /// The name of a file or a folder beside the scenario, which the program has missed.
    Hidden(&'a str),
    /// An explanation of its last output, or of its end.
    Hint(&'a str),
    /// What the warm-up has learned of a page or a server, for a user. A page that responds with a status below 400 has its path here.
    Learned {
        sentence: &'a str,
        working_path: Option<&'a str>,
    },
}

impl OutputListener {
    /// Passes on an event of the present process.
    pub fn show(&self, event: OutputEvent<'_>, io: &Io<'_, Vocabulary>) {
        (self.watch)(io.id(), io.run_time(), event);
    }
}
