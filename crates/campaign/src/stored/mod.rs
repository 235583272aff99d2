//! The format of stored cases.

mod command;

use std::collections::{BTreeMap, BTreeSet};

use serde::de::{self, Deserializer};
use serde::{Deserialize, Serialize, Serializer};
use shrink::Shrunk;
use sim::{Case, Disks, Identity, Learned, Mode, Network, NodeId, Plan, Salts, Seed, ServerCauses, Settings, Workload};

pub use self::command::CaseCommand;
use crate::triage::SweptFault;

/// The format number of new cases, and the newest readable one.
pub const CASE_FORMAT: u32 = 2;

/// A case with its expected result and origin. It is stored as JSON.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(from = "Document", into = "Document")]
#[non_exhaustive]
pub struct StoredCase {
    /// The run as data.
    pub case: Case,
    /// The tests that have found it; `None` for a scenario in Rust, and for an older case.
    pub command: Option<CaseCommand>,
    /// The expected result.
    pub expect: Expect,
    /// The origin; `None` for a case that was only expanded from a seed.
    pub found: Option<Found>,
    /// The hash of the symptom and the message that the failure of a server must keep. Otherwise the cases of two bugs could shrink to
    /// the simpler one, and an accepted case could excuse another bug.
    pub kept_message: Option<u64>,
    /// Whether its failure needs the fault that the sweep has added.
    pub swept_fault: SweptFault,
    /// The route of the request that its only fault has disturbed, such as `POST /orders`. After an edit, a search looks for the failure there.
    pub request: Option<String>,
    /// The size before and after shrinking; `None` for an unshrunk case.
    pub shrunk: Option<Shrunk>,
    /// The ids of the plan items that struck when the case was found.
    pub fired: Vec<u32>,
    /// The labels reached when the case was found.
    pub reached: Vec<String>,
    /// A remark by a person.
    pub note: String,
    /// The first 12 digits of the digest of a passing run, after which a search has not found the failure.
    pub accepted_digest: Option<String>,
    /// The hash of the command that has found it, if it lacks the [command](Self::command) itself.
    pub command_hash: Option<u64>,
    /// The real files that its run has used.
    pub files: RealFiles,
}

/// The hashes of the real files that a run has used. They change no run, and only explain why a later one differs.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct RealFiles {
    /// The executables, their libraries and the copied files, by their names.
    pub versions: BTreeMap<String, u64>,
    /// The files and directories that the executables have looked at, by their paths. A missing one has 0.
    pub inputs: BTreeMap<String, u64>,
}

/// Wraps a case that was only expanded from a seed.
impl From<Case> for StoredCase {
    fn from(case: Case) -> StoredCase {
        let (expect, fired, reached, note) = (Expect::Pass, Vec::new(), Vec::new(), String::new());
        StoredCase {
            case,
            command: None,
            accepted_digest: None,
            command_hash: None,
            files: RealFiles::default(),
            expect,
            found: None,
            kept_message: None,
            swept_fault: SweptFault::Untested,
            request: None,
            shrunk: None,
            fired,
            reached,
            note,
        }
    }
}

/// The expected result of a stored case.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Expect {
    /// No violation.
    Pass,
    /// This signature, in a scenario with an expected failure.
    Signature(String),
    /// A known failure: a documented bug of third-party code.
    Known {
        /// The signature.
        known: String,
        /// The document of the bug.
        finding: String,
    },
}

/// The signature of each failing incident up to release 4bed1c3e. Only a file with `found` tells the kind, which its migration needs.
pub(crate) const OLD_SIGNATURE: &str = "sim::incident";

/// Whether the signature in the mark of a known failure stands for this finding.
pub(crate) fn marks(known: &str, finding: &sim::Finding) -> bool {
    known == finding.signature || (known == OLD_SIGNATURE && matches!(finding.claim, sim::Claim::Incident { .. }))
}

impl Expect {
    /// Returns the document of a known failure.
    pub fn finding(&self) -> Option<&str> {
        match self {
            Expect::Known { finding, .. } => Some(finding),
            Expect::Pass | Expect::Signature(_) => None,
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(untagged, deny_unknown_fields)]
enum ExpectForm {
    Text(String),
    Known { known: String, finding: String },
}

impl Serialize for Expect {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.clone() {
            Expect::Pass => ExpectForm::Text("pass".into()),
            Expect::Signature(signature) => ExpectForm::Text(signature),
            Expect::Known { known, finding } => ExpectForm::Known { known, finding },
        }
        .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Expect {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Expect, D::Error> {
        let form = ExpectForm::deserialize(deserializer)
            .map_err(|_| de::Error::custom("expected `pass`, a signature, or {known, finding}"))?;
        match form {
            ExpectForm::Text(text) if text == "pass" => Ok(Expect::Pass),
            ExpectForm::Text(text) if text.contains("::") => Ok(Expect::Signature(text)),
            ExpectForm::Text(text) => Err(de::Error::custom(format!("`{text}` is neither `pass` nor a signature"))),
            ExpectForm::Known { known, finding } => Ok(Expect::Known { known, finding }),
        }
    }
}

/// The origin of a stored case.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Found {
    /// The signature of the failure.
    pub signature: String,
    /// Separates failures of one signature, such as the text of a panic. Usually empty.
    #[serde(default, skip_serializing_if = "Identity::is_empty", serialize_with = "storable")]
    pub identity: Identity,
    /// The service and the errors behind the failure of a server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub causes: Option<ServerCauses>,
    /// The digest of the run, 16 hex digits.
    pub digest: String,
    /// The event of the violation.
    pub event: u64,
    /// The commit, or `unknown`.
    pub commit: String,
    /// The compiler, or `unknown`.
    pub rustc: String,
    /// The date, such as `2026-11-24`.
    pub date: String,
    /// The finder: a command, such as `fuzz`, or the name of a test.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub by: String,
}

/// The fields of a stored case, in the order of the file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename = "Case")]
struct Document {
    format: u32,
    scenario: String,
    #[serde(default, skip_serializing_if = "is_default")]
    command: Option<CaseCommand>,
    seed: Seed,
    salts: Salts,
    expect: Expect,
    #[serde(default, skip_serializing_if = "is_default")]
    settings: Settings,
    #[serde(default, skip_serializing_if = "is_default")]
    mode: Mode,
    #[serde(default, skip_serializing_if = "is_default")]
    learned: Learned,
    knobs: BTreeMap<String, u64>,
    nodes: Vec<NodeId>,
    network: Network,
    #[serde(default, skip_serializing_if = "is_default")]
    disks: Disks,
    workload: Workload,
    plan: Plan,
    #[serde(default, skip_serializing_if = "is_default")]
    unbounded: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    ignored_properties: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    found: Option<Found>,
    #[serde(default, skip_serializing_if = "is_default")]
    kept_message: Option<u64>,
    #[serde(default, skip_serializing_if = "is_default")]
    swept_fault: SweptFault,
    #[serde(default, skip_serializing_if = "is_default")]
    request: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    shrunk: Option<Shrunk>,
    #[serde(default, skip_serializing_if = "is_default")]
    fired: Vec<u32>,
    #[serde(default, skip_serializing_if = "is_default")]
    reached: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    note: String,
    #[serde(default, skip_serializing_if = "is_default")]
    accepted_digest: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    command_hash: Option<u64>,
    #[serde(default, skip_serializing_if = "is_default")]
    files: RealFiles,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl From<Document> for StoredCase {
    fn from(document: Document) -> StoredCase {
        let mut case = Case::new(document.scenario, document.seed);
        (case.salts, case.settings, case.knobs) = (document.salts, document.settings, document.knobs);
        (case.nodes, case.network, case.disks) = (document.nodes, document.network, document.disks);
        (case.workload, case.plan) = (document.workload, document.plan);
        (case.mode, case.learned) = (document.mode, document.learned);
        (case.unbounded, case.ignored_properties) = (document.unbounded, document.ignored_properties);
        let Document { expect, found, kept_message, swept_fault, shrunk, fired, reached, note, .. } = document;
        let Document { command, accepted_digest, command_hash, files, request, .. } = document;
        StoredCase {
            case,
            command,
            accepted_digest,
            command_hash,
            files,
            expect,
            found,
            kept_message,
            swept_fault,
            request,
            shrunk,
            fired,
            reached,
            note,
        }
    }
}

impl From<StoredCase> for Document {
    fn from(stored: StoredCase) -> Document {
        let StoredCase {
            case,
            command,
            accepted_digest,
            command_hash,
            files,
            expect,
            found,
            kept_message,
            swept_fault,
            request,
            shrunk,
            fired,
            reached,
            note,
        } = stored;
        let Case { scenario, seed, salts, knobs, nodes, network, disks, workload, plan, .. } = case;
        let Case { settings, mode, learned, unbounded, ignored_properties, .. } = case;
        let format = CASE_FORMAT;
        Document {
            format,
            scenario,
            command,
            seed,
            salts,
            expect,
            settings,
            mode,
            learned,
            knobs,
            nodes,
            network,
            disks,
            workload,
            plan,
            unbounded,
            ignored_properties,
            found,
            kept_message,
            swept_fault,
            request,
            shrunk,
            fired,
            reached,
            note,
            accepted_digest,
            command_hash,
            files,
        }
    }
}

/// Another shell than that of the finder can know a secret in an identity, and can write the case again.
fn storable<S: Serializer>(identity: &Identity, serializer: S) -> Result<S::Ok, S::Error> {
    crate::triage::words::storable(identity.clone()).serialize(serializer)
}

#[cfg(test)]
mod tests {
    use sim::{Expansion, Hex, Spec};

    use super::*;

    #[test]
    fn unknown_fields_are_rejected() {
        let stored = StoredCase::from(Spec::new("toy").expand(Hex(1), &Expansion::default()));
        let value = serde_json::to_value(stored).expect("a case is plain data");
        for place in ["", "/network", "/plan"] {
            let mut value = value.clone();
            value.pointer_mut(place).expect("the object exists")["colour"] = 7.into();
            let refused = serde_json::from_value::<StoredCase>(value).expect_err("the field is unknown");
            assert!(refused.to_string().starts_with("unknown field `colour`, expected "), "{refused}");
        }
    }
}
