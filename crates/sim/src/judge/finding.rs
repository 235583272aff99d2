//! What a failed run has found, as one value.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};

use crate::judge::check::Witness;
use crate::judge::claim::{Claim, Identity, Mistake, Shortfall};
use crate::vocabulary::{NodeId, Time, content_hash, is_of_engine, property_of};

/// The violation that has ended a run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// The class.
    pub class: Class,
    /// `family::property`. A smaller case must fail with the same signature, and campaigns group failures by it.
    pub signature: String,
    /// The process, if the violation concerns a single one.
    pub node: Option<NodeId>,
    /// The time of its detection.
    pub time: Time,
    /// The step of its detection.
    pub event: u64,
    /// The events that prove it.
    pub witnesses: Vec<Witness>,
    /// What has gone wrong.
    pub claim: Claim,
    /// The service and the errors behind it. Only a campaign over servers finds them.
    pub causes: Option<ServerCauses>,
}

/// The class of a finding. It determines the exit code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Class {
    /// A safety property does not hold.
    Safety,
    /// Hosted code panicked.
    Panic,
    /// Demanded progress was not made.
    Liveness,
    /// The run exceeded a limit.
    Limit,
}

/// The service and the errors behind the failure of a server. Each error is a key, which is the same in all runs.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ServerCauses {
    /// The failed service, with its own error or with what it lacks to recover.
    pub symptom: ServiceError,
    /// The error that best explains the failure, of any service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub likeliest_error: Option<u64>,
    /// The further errors that have followed the first fault.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub other_errors: BTreeSet<u64>,
}

/// A failed service and an error.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServiceError {
    /// The hash of the service's name, unless no server has failed by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<u16>,
    /// The key of the error, which has 32 bits, or the number of a [`RecoveryGap`](crate::RecoveryGap).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<u64>,
}

impl Finding {
    /// Creates a finding without a process, witnesses and causes.
    pub fn new(class: Class, signature: &str, claim: Claim, time: Time, event: u64) -> Finding {
        let signature = signature.to_owned();
        Finding { class, signature, node: None, time, event, witnesses: Vec::new(), claim, causes: None }
    }

    /// Returns the second half of the signature.
    pub fn property(&self) -> &str {
        property_of(&self.signature)
    }

    /// Returns the claim in words. Reports print them, and the patterns of known failures match them.
    ///
    /// The first line is a sentence. Further lines have the state of a node, or the rest of a panic.
    pub fn message(&self) -> String {
        self.claim.about(self.node).to_string()
    }

    /// Returns what separates it from other findings with its signature.
    pub fn identity(&self) -> Identity {
        self.claim.identity()
    }

    /// Returns the mistake that has ended the run. It leaves the system unjudged.
    pub fn mistake(&self) -> Option<&Mistake> {
        if let Claim::Mistake(mistake) = &self.claim { Some(mistake) } else { None }
    }

    /// Returns why a server has not recovered, if that is the claim.
    pub fn shortfall(&self) -> Option<&Shortfall> {
        if let Claim::NotRecovered { shortfall, .. } = &self.claim { Some(shortfall) } else { None }
    }

    /// Returns the server that has failed by itself. The node of a checker's finding has only revealed the violation.
    pub fn failed_server(&self) -> Option<NodeId> {
        let own = self.node.filter(|_| is_of_engine(&self.signature));
        own.or(self.shortfall().map(|shortfall| shortfall.failed.node)).filter(|node| !node.is_client())
    }
}

impl ServerCauses {
    /// Collects the causes of a run. `errors` may include the likeliest one.
    pub fn new(symptom: ServiceError, likeliest_error: Option<u64>, errors: impl Iterator<Item = u64>) -> ServerCauses {
        let other_errors = errors.filter(|error| Some(*error) != likeliest_error).collect();
        ServerCauses { symptom, likeliest_error, other_errors }
    }

    /// Returns the failed service with the likeliest error.
    pub fn likeliest(&self) -> ServiceError {
        ServiceError { error: self.likeliest_error, ..self.symptom }
    }
}

impl ServiceError {
    /// Names an error of the service with this name.
    pub fn new(service: Option<&str>, error: Option<u64>) -> ServiceError {
        ServiceError { service: service.map(|name| (content_hash(name) >> 48) as u16).filter(|hash| *hash != 0), error }
    }
}

/// Accepted cases and the names of their files contain this hash, so it must not depend on the layout of the fields.
impl Hash for ServiceError {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (u64::from(self.service.unwrap_or(0)) << 32 | self.error.unwrap_or(0)).hash(state);
    }
}
