//! The runs with a client: the probe for a protocol, the search for pages, and the test of the result.

use std::collections::BTreeSet;
use std::sync::Arc;

use clients::{Dialect, Protocol};
use os::message::Output;
use parking_lot::Mutex;
use programs::host::listener::{OutputEvent, OutputListener};
use sim::{Hex, NodeId};

use super::boot::likely_port;
use super::draft::ScenarioDraft;
use super::survey::BootObservations;
use crate::commands::CalmRun;
use crate::error::Error;
use crate::model::clients::ClientProgram;
use crate::model::traffic::PublishedPort;

/// Each silent port costs some virtual seconds.
const PORTS_MAX: usize = 4;

/// Asks the ports of the first node. Returns the one for clients, with its protocol.
pub(super) fn probe(draft: &ScenarioDraft, survey: &BootObservations) -> Result<(u16, Option<Dialect>), Error> {
    let likely = likely_port(draft, survey);
    let reachable = survey.sockets.iter().filter(|(address, is_tcp)| *is_tcp && !address.ip().is_loopback());
    let ports = BTreeSet::from_iter(reachable.map(|(address, _)| (address.port() != likely, address.port())));
    let Some((_, first)) = ports.first() else { return Ok((likely, None)) };
    let hosts = Vec::from_iter(ports.iter().take(PORTS_MAX).map(|(_, port)| format!("{}1:{port}", draft.group)));

    let mut draft = draft.clone();
    (draft.ready_port, draft.clients) = (Some(*first), format!("[clients]\nurl = \"redis://{}\"\n", hosts.join(",")));
    let mut file = draft.file()?;
    if let Some(ClientProgram::BuiltIn(client)) = file.description.clients.as_mut().map(|clients| &mut clients.program)
    {
        client.protocol = Protocol::Unknown;
    }
    let printed = Arc::new(Mutex::new(String::new()));
    let shared = Arc::clone(&printed);
    let watch = move |id: NodeId, _, event: OutputEvent<'_>| match event {
        OutputEvent::Output(Output::Print(_, text)) if id.is_client() => {
            shared.lock().push_str(&String::from_utf8_lossy(text))
        }
        OutputEvent::Output(Output::Exited(_)) if id.is_client() => sim::halt(),
        _ => {}
    };
    file.run_calmly(Hex(1), OutputListener { traces_calls: false, watch: Box::new(watch) }, &mut |_| ());

    let printed = printed.lock();
    // A database often has a further port of HTTP, for its metrics.
    let best =
        printed.lines().filter_map(Dialect::parse).min_by_key(|(port, it)| (*it == Dialect::Http, *port != likely));
    Ok(best.map_or((likely, None), |(port, dialect)| (port, Some(dialect))))
}

/// Returns the paths that the default traffic finds on a port, and the names beside the scenario that the server has missed meanwhile.
pub(super) fn pages(draft: &ScenarioDraft, port: u16) -> Result<(Vec<String>, BTreeSet<String>), Error> {
    let mut file = draft.file()?;
    let sites = file.description.layout.members(0).map(|node| PublishedPort::plain(node, port)).collect();
    file.description.add_traffic(sites);
    let found = Arc::new(Mutex::new((Vec::new(), BTreeSet::new())));
    let shared = Arc::clone(&found);
    let watch = move |_, _, event: OutputEvent<'_>| {
        let (paths, hidden) = &mut *shared.lock();
        match event {
            OutputEvent::Hidden(name) => _ = hidden.insert(name.to_owned()),
            OutputEvent::Learned { working_path: Some(path), .. } if paths.iter().all(|it| it != path) => {
                paths.push(path.to_owned());
            }
            _ => {}
        }
    };
    file.run_calmly(Hex(1), OutputListener { traces_calls: false, watch: Box::new(watch) }, &mut |_| ());
    Ok(std::mem::take(&mut *found.lock()))
}

/// Runs the finished scenario as `squall run` does, and returns its failure.
pub(super) fn rehearse(draft: &ScenarioDraft) -> Result<Option<String>, Error> {
    let listener = OutputListener { traces_calls: false, watch: Box::new(|_, _, _| ()) };
    let CalmRun { outcome, .. } = draft.file()?.run_calmly(Hex(1), listener, &mut |_| ());
    Ok(outcome.violation().map(|violation| violation.message().replace('\n', " ")))
}
