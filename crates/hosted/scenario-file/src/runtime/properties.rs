//! The checkers of a scenario. A file selects them at run time.

use std::collections::BTreeMap;

use oracle::bank::Balanced;
use oracle::isolation::Isolation;
use oracle::linearizability::{Counter, Lock, Map, Queue, Register, Set};
use oracle::messages::Messages;
use oracle::replicated::Replicas;
use programs::checks::linearizability::Linearizable;
use programs::supervision::reported::{INIT, SupervisorProperty};
use programs::vocabulary::Vocabulary;
use sim::{BoxedChecks, BrokenProperty, Case, Caveats, Checker, Checks, Evaluated, Observed, Property};

use crate::model::ScenarioDescription;
use crate::model::clients::Model;
use crate::model::nodes::ExitExpectation;
use crate::workload::convergence::ReplicaConvergence;
use crate::workload::{BANK, FinalReadTracker};

pub(crate) const OUTPUT: SupervisorProperty = SupervisorProperty::new("output", "forbidden_output");
pub(crate) const CLIENT: SupervisorProperty = SupervisorProperty::new("client", "client_failed");
pub(crate) const PROTOCOL: SupervisorProperty = SupervisorProperty::new("protocol", "protocol_broken");
pub(crate) const COMMAND: SupervisorProperty = SupervisorProperty::new("command", "command_failed");
pub(crate) const CHECK: SupervisorProperty =
    SupervisorProperty { passed: Some(CHECK_PASSED), ..SupervisorProperty::new("check", "check_failed") };

/// The label of the fact that a check has passed.
pub(crate) const CHECK_PASSED: &str = "check_passed";

#[derive(Clone)]
pub(crate) struct Properties(Vec<BoxedChecks<Vocabulary>>);

pub(crate) fn of(description: &ScenarioDescription) -> Properties {
    let has_pattern = description.nodes.iter().any(|nodes| nodes.fail_on.is_some());
    let stated = |property: SupervisorProperty| named(property.name, property);
    let of_clients = description.clients.as_ref().map(|_| of_model(description).unwrap_or_else(|| stated(CLIENT)));
    let init = description
        .nodes
        .iter()
        .any(|nodes| nodes.init.is_some() || nodes.life() == ExitExpectation::OneShot)
        .then(|| stated(INIT));
    let command = (!description.tests.is_empty()).then(|| stated(COMMAND));
    let all = [
        of_clients,
        has_pattern.then(|| stated(OUTPUT)),
        description.has_check().then(|| stated(CHECK)),
        init,
        command,
        description.built_in().map(|_| stated(PROTOCOL)),
    ];
    Properties(all.into_iter().flatten().collect())
}

fn of_model(description: &ScenarioDescription) -> Option<BoxedChecks<Vocabulary>> {
    const NAME: &str = "linearizability";
    let workload = description.workload()?;
    Some(match workload.model {
        Model::Register => named(NAME, Linearizable::<Register<u64>>::default()),
        Model::Map => named(NAME, Linearizable::<Map>::default()),
        Model::Counter => named(NAME, Linearizable::<Counter>::default()),
        Model::Set => named(NAME, Linearizable::<Set<u64>>::default()),
        Model::Queue => named(NAME, Linearizable::<Queue<u64>>::default()),
        Model::Lock => named(NAME, Linearizable::<Lock<u64>>::default()),
        Model::ListAppend | Model::Registers => {
            named("isolation", Isolation::new(workload.isolation.expect("the file demands a level")))
        }
        Model::Messages | Model::Replicated => match ledger(description).expect("the file demands a delivery") {
            FinalReadTracker::Messages { checker, .. } => named("messages", checker),
            FinalReadTracker::Replicas(convergence) if description.built_in().is_some() => {
                named("replicated", convergence.checker.without_retries())
            }
            FinalReadTracker::Replicas(convergence) => named("replicated", convergence.checker),
        },
        Model::Bank => named("bank", Balanced::new(BANK)),
    })
}

/// The checker of the model `messages` or `replicated`. It decides before the bound of the recovery, whose failure would explain less.
pub(crate) fn ledger(description: &ScenarioDescription) -> Option<FinalReadTracker> {
    let (workload, patience) = (description.workload()?, description.recover_within * 3 / 4);
    if workload.model == Model::Replicated {
        let checker = Replicas::converge_within(patience + description.time_for_operator());
        // A divergence takes two rounds of reads, and these must fit into the last quarter.
        let convergence = ReplicaConvergence::new(checker, workload.replicas.clone(), description.recover_within / 16);
        return Some(FinalReadTracker::Replicas(convergence.into()));
    }
    let messages = Messages::new(workload.delivery?).redelivers_within(patience);
    let is_ordered = workload.is_ordered;
    Some(FinalReadTracker::Messages { checker: if is_ordered { messages.ordered() } else { messages }, is_ordered })
}

fn named(name: &'static str, checker: impl Checker<Vocabulary>) -> BoxedChecks<Vocabulary> {
    BoxedChecks::new(Property::new(name, checker))
}

impl Checks<Vocabulary> for Properties {
    fn begin(&mut self, case: &Case) {
        self.0.iter_mut().for_each(|property| property.begin(case));
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, found: &mut Vec<BrokenProperty>) {
        self.0.iter_mut().for_each(|property| property.observe(observed, found));
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        self.0.iter().for_each(|property| property.properties(properties));
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        self.0.iter().for_each(|property| property.reached(goals));
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        self.0.iter().for_each(|property| property.add_caveats(caveats));
    }
}
