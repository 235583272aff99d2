//! The data of a service that Squall cannot read, as far as its traffic tells. Each resource that it has acknowledged is one row.

use std::collections::BTreeSet;

use databases::Row;
use decoders::{body, header};
use programs::host::transcript::{Call, Protocol};
use serde_json::Value;

use super::operation::has_committed;

/// A longer body is no bare id.
const ID_MAX: usize = 64;

/// What the traffic proves about a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Certainty {
    /// It has made or changed a resource that has a name.
    Named,
    /// It has created something, but a second one may be the same.
    Unnamed,
    /// A `POST` may be a search, and a message without a decoder anything.
    Unknown,
    /// The same, but no request is waiting for it. If one more or one fewer follows a repeated or a lost write, it is that of a job.
    OfWorker,
}

struct Resource<'a> {
    call: &'a Call,
    certainty: Certainty,
    key: Option<Vec<u8>>,
    id: Option<Vec<u8>>,
}

impl Certainty {
    pub(super) const ALL: [Certainty; 4] =
        [Certainty::Named, Certainty::Unnamed, Certainty::Unknown, Certainty::OfWorker];
}

/// Returns the rows of each certainty.
///
/// `calls` are the requests since an operation has begun, each with whether it was made for that operation. `calm` has all requests of
/// the run without faults.
pub(super) fn rows(calls: &[(&Call, bool)], calm: &[Call]) -> [Vec<Row>; 4] {
    let commits = calm.iter().chain(calls.iter().map(|(call, _)| *call)).filter(|it| it.is_of_dependency);
    let writers = BTreeSet::from_iter(commits.filter(|it| has_committed(it)).map(|it| (it.caller, it.callee)));
    // A service that writes somewhere else shows its data there. A webhook back to its caller shows nothing.
    let passes_on = |call: &Call| writers.iter().any(|(from, to)| *from == call.callee && *to != call.caller);
    let mut all = Vec::<Resource<'_>>::new();
    for (call, is_of_operation) in calls.iter().filter(|(call, _)| call.is_of_dependency && call.may_commit()) {
        let mut resource = match call.protocol {
            Protocol::Http if has_committed(call) && !passes_on(call) => Resource::of(call),
            Protocol::Undecoded => Resource { call, certainty: Certainty::Unknown, key: None, id: None },
            _ => continue,
        };
        if resource.certainty == Certainty::Unknown && !is_of_operation {
            resource.certainty = Certainty::OfWorker;
        }
        if let Some(removed) = all.iter().position(|it| it.is_deleted_by(call)) {
            all.remove(removed);
        } else if !all.iter().any(|it| it.is(&resource)) {
            all.push(resource);
        }
    }
    let row =
        |it: &Resource<'_>| Row { table: it.call.name.clone(), key: Vec::new(), values: Vec::new(), expires: false };
    Certainty::ALL.map(|certainty| all.iter().filter(|it| it.certainty == certainty).map(row).collect())
}

impl Resource<'_> {
    fn of(call: &Call) -> Resource<'_> {
        if !call.name.starts_with("POST ") {
            return Resource { call, certainty: Certainty::Named, key: None, id: Some(call.text.clone().into()) };
        }
        let key = idempotency_key(&call.bytes);
        let id = call.end.as_ref().and_then(|end| id(&end.bytes));
        let certainty = match (call.status(), &key, &id) {
            // A client sends a key only with a request that must not happen twice.
            (_, Some(_), _) | (Some(201), _, Some(_)) => Certainty::Named,
            (Some(201), ..) => Certainty::Unnamed,
            _ => Certainty::Unknown,
        };
        Resource { call, certainty, key, id: id.filter(|_| certainty == Certainty::Named) }
    }

    fn is(&self, other: &Resource<'_>) -> bool {
        let is_same = |own: &Option<Vec<u8>>, other| own.is_some() && own == other;
        (self.call.callee, &self.call.name) == (other.call.callee, &other.call.name)
            && (is_same(&self.key, &other.key) || is_same(&self.id, &other.id))
    }

    fn is_deleted_by(&self, call: &Call) -> bool {
        let last_segment = |path: &[u8]| path.rsplit(|byte| *byte == b'/').next().map(<[u8]>::to_vec);
        let is_named = self.id.as_deref().and_then(last_segment) == last_segment(call.text.as_bytes());
        call.name.starts_with("DELETE ") && self.call.name != call.name && self.call.callee == call.callee && is_named
    }
}

fn idempotency_key(request: &[u8]) -> Option<Vec<u8>> {
    let of_body = || member(&body(request), |name| name.to_ascii_lowercase().starts_with("idempotency"));
    let of_head = ["idempotency-key", "x-idempotency-key"].into_iter().find_map(|name| header(request, name).next());
    of_head.map(<[u8]>::to_vec).or_else(of_body)
}

/// Returns what a response calls its new resource: `Location` (RFC 9110, 15.3.2), its own `id`, or a body that is only an id.
fn id(response: &[u8]) -> Option<Vec<u8>> {
    let body = body(response);
    let word = body.trim_ascii();
    let is_in_id = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
    // `Created` is no id.
    let bare = || {
        (word.len() <= ID_MAX && word.iter().all(is_in_id) && word.iter().any(u8::is_ascii_digit))
            .then(|| word.to_vec())
    };
    header(response, "location").next().map(<[u8]>::to_vec).or_else(|| member(&body, |name| name == "id")).or_else(bare)
}

/// Returns a member of a JSON object.
fn member(json: &[u8], is_meant: impl Fn(&str) -> bool) -> Option<Vec<u8>> {
    let Value::Object(members) = serde_json::from_slice(json).ok()? else { return None };
    match members.into_iter().find(|(name, _)| is_meant(name))?.1 {
        Value::String(text) => Some(text.into()),
        Value::Number(number) => Some(number.to_string().into()),
        _ => None,
    }
}
