//! Judges the lines of a server, of `init`, and of the commands of the operator.
//!
//! A probe is meant to fail until its node is ready, so its lines do not come here.

use programs::diagnostics::ending::shortened;
use programs::supervision::known;
use programs::supervision::reported::state;
use programs::vocabulary::Vocabulary;
use sim::Io;

use super::properties::OUTPUT;
use crate::model::ScenarioDescription;
use crate::model::nodes::NodeGroup;

/// Takes a line of the server or of `init`.
pub(super) fn judge(nodes: &NodeGroup, line: &str, io: &mut Io<'_, Vocabulary>) {
    known::hear(line, io);
    if is_forbidden(nodes, line) {
        state(OUTPUT.broken, 0, format_args!("printed {:?}", shortened(line.to_owned())), io);
    }
}

/// Takes a line of the job with this name. The machine of a client has no `fail_on`.
pub(super) fn judge_job(description: &ScenarioDescription, name: &str, line: &str, io: &mut Io<'_, Vocabulary>) {
    known::hear(line, io);
    let group = description.layout.group_of(io.id());
    if group.is_some_and(|group| is_forbidden(&description.nodes[group], line)) {
        state(OUTPUT.broken, 0, format_args!("ran `{name}`, which printed {:?}", shortened(line.to_owned())), io);
    }
}

fn is_forbidden(nodes: &NodeGroup, line: &str) -> bool {
    nodes.fail_on.as_ref().is_some_and(|pattern| pattern.is_match(line))
}
