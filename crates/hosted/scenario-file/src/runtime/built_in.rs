//! The start of a built-in client, and the judgement of its preparation.

use std::net::SocketAddr;
use std::time::Duration;

use campaign::refuse_mistake;
use clients::{Failure, Job, Protocol, SHARDED, Server, Task};
use programs::launch::layout::ClusterLayout;
use programs::supervision::reported::state;
use programs::vocabulary::Vocabulary;
use sim::knobs::KEY_SUFFIX;
use sim::{Io, NodeId, Time};

use super::progress::{self, of_client};
use super::properties::PROTOCOL;
use crate::model::ScenarioDescription;
use crate::model::clients::BuiltInClient;
use crate::workload::visits;

/// The time for which a server may deny a client or stay silent, before the URL counts as wrong. An application may create its user late.
const PATIENCE: Duration = Duration::from_secs(15);

/// Returns the time that the warm-up may need to tell a wrong URL, and for its visits. Without it, a server that starts late would be blamed for the password.
pub(crate) fn time_to_judge(description: &ScenarioDescription) -> Duration {
    let workload = description.built_in().and(description.workload());
    let servers = description.built_in().map(|client| client.servers.len()).filter(|count| *count > 1);
    let time_to_visit = |timeout| servers.map_or(Duration::ZERO, |count| visits::time_to_learn(count, timeout));
    // One try raises the first doubt, and another may have just begun when the patience ends.
    workload.map_or(Duration::ZERO, |workload| {
        PATIENCE + 2 * (workload.timeout + Duration::from_secs(1)) + time_to_visit(workload.timeout)
    })
}

/// Returns what the process of a client runs, if the scenario has a built-in one.
pub(super) fn job(description: &ScenarioDescription, task: Task, io: &Io<'_, Vocabulary>) -> Option<Job> {
    let (BuiltInClient { protocol, model, servers, .. }, workload) = (description.built_in()?, description.workload()?);
    let servers = servers.iter().filter(|(id, _)| io.nodes().contains(id));
    let mut protocol = protocol.clone();
    if let Protocol::Redis(settings) = &mut protocol
        && (task == Task::Prepare || progress::with(io, |progress| progress.is_sharded))
    {
        settings.key_suffix = io.find_knob(KEY_SUFFIX).unwrap_or(0);
    }
    Some(Job {
        task,
        protocol,
        model: *model,
        servers: servers.map(|(id, port)| server(&description.layout, *id, *port)).collect(),
        timeout: workload.timeout,
    })
}

pub(super) fn server(layout: &ClusterLayout, id: NodeId, port: u16) -> Server {
    Server { name: layout.host_name(id), address: SocketAddr::new(layout.addresses.of(id).into(), port) }
}

/// Tells a wrong URL from a service that is not ready.
#[derive(Default)]
pub(super) struct FirstContactTracker {
    first_doubt: Option<Time>,
}

impl FirstContactTracker {
    /// Marks a cold start, so that a failure is repeated without faults. With a silent server, the run can end before the first try times out.
    pub(super) fn begin(io: &mut Io<'_, Vocabulary>) {
        if !io.is_warming_up() {
            io.caveats().suspects_mistake = true;
        }
    }

    /// Takes the failure of one try. With `--unbounded`, the warm-up may have ended since [`begin`](Self::begin).
    pub(super) fn hear(&mut self, description: &ScenarioDescription, line: &str, io: &mut Io<'_, Vocabulary>) {
        progress::with(io, |progress| progress.is_sharded |= line == SHARDED);
        let (Some(client), Some(failure)) = (description.built_in(), Failure::parse(line)) else { return };
        let (key, text) = (&client.key, failure.text());
        of_client(io, |machine| machine.setback = Some(format!("found that {text}")));
        let mistake = match failure {
            Failure::Rejected(_) if misses_service(&failure, client, description, io) => {
                refuse_mistake(&format!("{key}: {text}; expected the host and the port of a server that takes writes"))
            }
            Failure::Rejected(_) | Failure::Unknown(_) => return,
            Failure::Foreign(_) if io.is_warming_up() => refuse_mistake(&format!("{key}: {text}")),
            Failure::Foreign(_) | Failure::Garbage(_) => {
                io.caveats().suspects_mistake |= matches!(failure, Failure::Foreign(_));
                return state(PROTOCOL.broken, 0, format_args!("prepared the service, and {text}"), io);
            }
            Failure::Silent(_) => format!("{key}: {text}; expected a server for this protocol"),
            Failure::Denied(_) => format!("{key}: {text}"),
            Failure::Unfit(_) => text.to_owned(),
        };
        // The faults of a cold start can make a server hang, or lose the user that a set-up has created.
        if !io.is_warming_up() {
            io.caveats().suspects_mistake = true;
        } else if io.now() >= *self.first_doubt.get_or_insert(io.now()) + PATIENCE {
            refuse_mistake(&mistake);
        }
    }
}

/// Whether the nodes are ready without faults, and have had all their time to start, but the URL names a closed port or only standbys.
fn misses_service(
    failure: &Failure,
    client: &BuiltInClient,
    description: &ScenarioDescription,
    io: &Io<'_, Vocabulary>,
) -> bool {
    // If the URL names all nodes, the service has failed to choose a primary.
    let leaves_out_nodes = io.nodes().iter().any(|id| client.servers.iter().all(|(server, _)| server != id));
    (failure.is_closed_port() || (failure.is_standby() && leaves_out_nodes))
        && io.is_warming_up()
        && io.run_time().as_duration() >= *description.duration.end() + description.recover_within + PATIENCE
        && progress::with(io, |progress| progress.startup.awaited().is_none())
}
