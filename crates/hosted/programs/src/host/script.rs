//! A program in a scripted run: what the script can see of a node, and the requests of a client.

use std::fmt;

use os::message::Stream;
use serde::de::DeserializeOwned;
use sim::scripting::{ScriptRequest, ask_script};
use sim::{Io, Mistake};

use super::Hosted;
use crate::diagnostics::streams::LineBuffers;
use crate::record::ProgramFact;
use crate::vocabulary::Vocabulary;

impl Hosted {
    /// The whole lines that the program has printed since its boot, to stdout and to stderr.
    pub fn output(&self) -> &str {
        &self.visible().output
    }

    /// The latest [fact](crate::record::fact) of this type that the program has stated since its boot.
    pub fn fact<F: DeserializeOwned>(&self) -> Option<F> {
        self.visible().facts.iter().rev().find_map(ProgramFact::read)
    }

    fn visible(&self) -> &VisibleState {
        self.visible.as_ref().expect("only a script or a closure gets a node")
    }
}

impl fmt::Debug for Hosted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let last_fact = self.visible.as_ref().and_then(|visible| visible.facts.last());
        f.debug_struct("Hosted").field("last_fact", &last_fact).finish_non_exhaustive()
    }
}

/// What a node has told since its boot. It stands in for the memory of the program, which is in another process.
#[derive(Default)]
pub(super) struct VisibleState {
    begun: LineBuffers,
    output: String,
    facts: Vec<ProgramFact>,
}

impl VisibleState {
    /// Returns none if nobody can look, so that other runs keep no output.
    pub(super) fn new(io: &Io<'_, Vocabulary>) -> Option<VisibleState> {
        let is_watched = io.is_scripted() || !io.context().node_properties.is_empty();
        (is_watched && !io.id().is_client()).then(VisibleState::default)
    }

    pub(super) fn on_print(&mut self, stream: Stream, text: &[u8]) {
        self.begun.split(stream, text, |line| self.output.extend([line, "\n"]));
    }

    pub(super) fn on_fact(&mut self, fact: &ProgramFact) {
        self.facts.push(fact.clone());
    }
}

/// Whether the process may take the steps of a script. Its stdin then carries the answers.
pub(super) fn takes_steps(io: &Io<'_, Vocabulary>) -> bool {
    io.is_scripted() && io.id().is_client()
}

/// Passes a request on to the engine.
pub(super) fn on_request(request: ScriptRequest, io: &mut Io<'_, Vocabulary>) {
    if !takes_steps(io) {
        let call = match &request {
            ScriptRequest::Take { step, place } => format!("{place}: {} cannot {step}", io.id()),
            ScriptRequest::HasReached(label) => format!("{} cannot wait for `{label}`", io.id()),
        };
        sim::refuse(Mistake::InTest(format!("{call}: expected a client of a test with `client_script` or `script`")));
    }
    if let ScriptRequest::Take { step, place } = &request {
        io.note(format_args!("sim: {step} ({place})"));
    }
    ask_script(io, request);
}
