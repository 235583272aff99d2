//! The machine of a project's own tests, as one client of the run.

use std::sync::Arc;
use std::time::Duration;

use applications::Application;
use applications::suite::{self, Surroundings};
use programs::context::{ProgramContext, call_ordinals};
use programs::host::supervisor::Supervisor;
use programs::launch::setup::Setup;
use programs::vocabulary::Vocabulary;
use sim::Io;

use super::progress::{self, ClientStage, PollingStage, of_client, with_course};
use super::view;
use crate::model::ScenarioDescription;
use crate::workload::agenda::NextOperation;

struct SuiteClient(Arc<ScenarioDescription>);

/// Returns none on any other machine.
pub(super) fn boot(
    description: &Arc<ScenarioDescription>,
    application: &Arc<Application>,
    place: &ProgramContext,
    io: &Io<'_, Vocabulary>,
) -> Option<(Setup, Box<dyn Supervisor>)> {
    let (own, command) = description.suite.as_ref().filter(|(own, _)| own.machine() == io.id())?;
    // Only the first boot has calls.
    of_client(io, |machine| {
        machine.agenda.ordinals.extend(call_ordinals(place));
        machine.stage = machine.stage.max(ClientStage::Working);
        machine.polling.get_or_insert_with(|| PollingStage::Missing(format!("the suite on {} did not end", io.id())));
    });
    progress::with(io, |progress| progress.has_answer = true);
    let (supervisor, is_pass) = suite::boot(application, own, Box::new(SuiteClient(Arc::clone(description))), io);
    let place = view::of_operator(place, io);
    // Only the first boot installs files, and it is no pass.
    let mut setup = command.install(Setup::new(), &place);
    if is_pass {
        setup = command.launch(setup, &place);
    }
    Some((suite::with_plugins(setup, command.env.get("PYTHONPATH").map(|path| path.fill(&place))), supervisor))
}

impl Surroundings for SuiteClient {
    fn next_pass(&self, io: &Io<'_, Vocabulary>) -> Option<Duration> {
        let now = with_course(io, |course| course.elapsed(io));
        match of_client(io, |machine| machine.agenda.next(now, io)) {
            NextOperation::Due(_) => Some(Duration::ZERO),
            NextOperation::In(time) => Some(time),
            NextOperation::Nothing => None,
        }
    }

    fn are_servers_ready(&self, io: &Io<'_, Vocabulary>) -> bool {
        progress::with(io, |progress| progress.are_nodes_ready() && progress.operating.is_empty())
    }

    fn set_missing(&self, sentence: String, io: &Io<'_, Vocabulary>) {
        of_client(io, |machine| machine.polling = Some(PollingStage::Missing(sentence)));
    }

    fn finish(&self, io: &Io<'_, Vocabulary>) {
        of_client(io, |machine| machine.stage = ClientStage::Done);
    }

    fn has_finished(&self, io: &Io<'_, Vocabulary>) -> bool {
        of_client(io, |machine| machine.stage == ClientStage::Done)
    }

    fn on_line(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.0.goals.hear(line, io);
    }
}
