//! The part of a session that carries out the [`ServerProbes`](crate::workload::visits::ServerProbes) of a built-in client.

use std::time::Duration;

use clients::internal::{LEAVE, Visit};
use programs::internal::vocabulary::Vocabulary;
use sim::internal::revision;
use sim::{Io, Membership};

use super::built_in;
use super::progress::{self, PollingStage, of_client};
use super::traffic::state_learned;
use crate::model::ScenarioModel;
use crate::workload::visits::{NextProbe, ServerProbes};

/// The state of one boot of a client.
#[derive(Default)]
pub(super) struct ServerProber {
    /// Whether the program owes the answer to a visit.
    pub(super) is_open: bool,
    /// Whether it has closed its connections, so that they hold up no visit of the first client.
    has_left: bool,
}

/// What the dialogue does in place of an operation.
pub(super) enum ProbeStep {
    /// It writes the line, and waits for its answer.
    Ask(String),
    Tell(&'static str),
    Wait(Duration),
}

/// Lets the warm-up wait for the visits of this client, if it needs any. With one server, the final operations show as much.
pub(super) fn begin(description: &ScenarioModel, io: &Io<'_, Vocabulary>) {
    let servers = description.built_in().into_iter().flat_map(|client| &client.servers);
    let servers = Vec::from_iter(servers.filter(|(id, _)| io.nodes().contains(id)));
    if servers.len() > 1 && io.id() == io.clients()[0] && io.is_warming_up() && revision(io).visits_each_server() {
        let servers = servers.into_iter().map(|(id, port)| (*id, built_in::server(&description.layout, *id, *port)));
        let visits = ServerProbes::new(servers, description.recover_within / 16);
        of_client(io, |machine| (machine.visits, machine.polling) = (Some(visits), Some(PollingStage::Learning)));
    }
}

impl ServerProber {
    /// Returns the next errand before the heal, if one is due.
    pub(super) fn learn(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<ProbeStep> {
        let is_learning = of_client(io, |machine| machine.polling == Some(PollingStage::Learning));
        if !is_learning || (io.is_warming_up() && !progress::with(io, |progress| progress.is_set_up_for_work())) {
            return None;
        }
        // A run that demands no recovery does not wait for the visits.
        let is_member = |id| io.membership(id) == Membership::Member;
        let turn = if io.is_warming_up() { with_visits(io, |it| it.learn(is_member))? } else { NextProbe::End };
        self.carry_out(turn).or_else(|| {
            for (server, duties) in with_visits(io, ServerProbes::end_learning)? {
                if duties.is_empty() {
                    let advice = "refuses the reads and writes for a primary, which is right only for a replica";
                    state_learned(&format!("{server} serves nothing"), &format!("{server} {advice}"), None, io);
                } else {
                    let fact = format!("{server} serves {}", duties.join(" and "));
                    state_learned(&fact, &fact, None, io);
                }
            }
            of_client(io, |machine| machine.polling = None);
            None
        })
    }

    /// Whether the client has no errand left after its final operations.
    pub(super) fn is_done(&self, io: &Io<'_, Vocabulary>) -> bool {
        progress::with(io, |progress| {
            let Some(visits) = &progress.clients[&io.clients()[0]].visits else { return true };
            if io.id() == io.clients()[0] { visits.are_over(&progress.healed_nodes()) } else { self.has_left }
        })
    }

    /// Returns the next errand after the final operations.
    pub(super) fn judge(&mut self, io: &Io<'_, Vocabulary>) -> Option<ProbeStep> {
        let healed = progress::with(io, |progress| progress.healed_nodes());
        let Some(turn) = with_visits(io, |visits| visits.judge(&healed)) else {
            self.has_left = true;
            return Some(ProbeStep::Tell(LEAVE));
        };
        self.carry_out(turn)
    }

    /// Takes the answer to the open visit.
    pub(super) fn hear(&mut self, line: &str, io: &Io<'_, Vocabulary>) {
        self.is_open = false;
        with_visits(io, |visits| visits.hear(Visit::result(line), io.is_healed()));
        if io.is_healed() {
            let healed = progress::with(io, |progress| progress.healed_nodes());
            of_client(io, |it| {
                it.polling = it.visits.as_ref().and_then(|it| it.missing(&healed)).map(PollingStage::Missing)
            });
        }
    }

    fn carry_out(&mut self, turn: NextProbe) -> Option<ProbeStep> {
        self.is_open = matches!(turn, NextProbe::Visit(_));
        match turn {
            NextProbe::Visit(line) => Some(ProbeStep::Ask(line)),
            NextProbe::Pause(time) => Some(ProbeStep::Wait(time)),
            NextProbe::End => None,
        }
    }
}

fn with_visits<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut ServerProbes) -> T) -> Option<T> {
    of_client(io, |machine| machine.visits.as_mut().map(action))
}
