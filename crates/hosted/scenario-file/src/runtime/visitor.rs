//! The part of a session that carries out the [`DutyChecks`](crate::workload::visits::DutyChecks) of a built-in client.

use std::time::Duration;

use clients::{LEAVE, Visit};
use programs::vocabulary::Vocabulary;
use sim::{Io, Membership};

use super::built_in;
use super::progress::{self, PollingStage, of_client};
use super::traffic::state_learned;
use crate::model::ScenarioDescription;
use crate::workload::visits::{DutyChecks, NextDutyCheck};

/// The state of one boot of a client.
#[derive(Default)]
pub(super) struct DutyChecker {
    /// Whether the program owes the answer to a visit.
    pub(super) is_open: bool,
    /// Whether it has closed its connections, so that they hold up no visit of the first client.
    has_left: bool,
}

/// What the dialogue does in place of an operation.
pub(super) enum DutyCheckStep {
    /// It writes the line, and waits for its answer.
    Ask(String),
    Tell(&'static str),
    Wait(Duration),
}

/// Lets the warm-up wait for the visits of this client, if it needs any. With one server, the final operations show as much.
pub(super) fn begin(description: &ScenarioDescription, io: &Io<'_, Vocabulary>) {
    let servers = description.built_in().into_iter().flat_map(|client| &client.servers);
    let servers = Vec::from_iter(servers.filter(|(id, _)| io.nodes().contains(id)));
    if servers.len() > 1 && io.id() == io.clients()[0] && io.is_warming_up() {
        let servers = servers.into_iter().map(|(id, port)| (*id, built_in::server(&description.layout, *id, *port)));
        let visits = DutyChecks::new(servers, description.recover_within / 16);
        of_client(io, |machine| (machine.visits, machine.polling) = (Some(visits), Some(PollingStage::Learning)));
    }
}

impl DutyChecker {
    /// Returns the next errand before the heal, if one is due.
    pub(super) fn learn(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<DutyCheckStep> {
        let is_learning = of_client(io, |machine| machine.polling == Some(PollingStage::Learning));
        if !is_learning || (io.is_warming_up() && !progress::with(io, |progress| progress.is_set_up_for_work())) {
            return None;
        }
        // A run that demands no recovery does not wait for the visits.
        let is_member = |id| io.membership(id) == Membership::Member;
        let turn = if io.is_warming_up() { with_visits(io, |it| it.learn(is_member))? } else { NextDutyCheck::End };
        self.carry_out(turn).or_else(|| {
            for (server, duties) in with_visits(io, DutyChecks::end_learning)? {
                let replica = "refuses the reads and writes for a primary, which is right only for a replica";
                let sentence = duties.is_empty().then(|| format!("{server} {replica}"));
                let duties = if duties.is_empty() { "nothing".to_owned() } else { duties.join(" and ") };
                state_learned(&format!("{server} serves {duties}"), sentence.as_deref(), None, io);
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
    pub(super) fn judge(&mut self, io: &Io<'_, Vocabulary>) -> Option<DutyCheckStep> {
        let healed = progress::with(io, |progress| progress.healed_nodes());
        let Some(turn) = with_visits(io, |visits| visits.judge(&healed)) else {
            self.has_left = true;
            return Some(DutyCheckStep::Tell(LEAVE));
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

    fn carry_out(&mut self, turn: NextDutyCheck) -> Option<DutyCheckStep> {
        self.is_open = matches!(turn, NextDutyCheck::Visit(_));
        match turn {
            NextDutyCheck::Visit(line) => Some(DutyCheckStep::Ask(line)),
            NextDutyCheck::Pause(time) => Some(DutyCheckStep::Wait(time)),
            NextDutyCheck::End => None,
        }
    }
}

fn with_visits<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut DutyChecks) -> T) -> Option<T> {
    of_client(io, |machine| machine.visits.as_mut().map(action))
}
