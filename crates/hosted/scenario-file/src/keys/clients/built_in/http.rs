//! The built-in client for HTTP, and the tables `clients.requests.VERB`.

use std::collections::BTreeMap;

use clients::http::{Draft, DraftError, Field, Meaning, Settings};
use clients::{self as built_in, Protocol, Url};
use programs::launch::layout::ClusterLayout;

use crate::keys::clients::ClientKeys;
use crate::keys::table::{KeyTable, Located, ValueParser, tables};
use crate::keys::tree::SyntaxNode;
use crate::keys::values::{Keyword, Map, words};
use crate::mistake::{Mistake, Problem};
use crate::model::clients::{Model, Workload};

pub(super) const MODELS: &[(Model, built_in::Model)] = &[
    (Model::Register, built_in::Model::Register),
    (Model::Map, built_in::Model::Map),
    (Model::Counter, built_in::Model::Counter),
    (Model::Set, built_in::Model::Set),
    (Model::Replicated, built_in::Model::Replicated),
];

tables! {
    struct RequestKeys {
        /// The HTTP method. The default [follows from the verb](clients/http.md#requests).
        method: Option<String>,
        /// The text after the path of the URL, with an optional query, as in `"/kv/{key}?raw"`.
        path: String,
        /// A header of the request.
        headers: Map<String>,
        /// JSON, a form or a plain text.
        body: Option<String>,
        /// A JSON Pointer to [the result](clients/http.md#answers), such as `"/value"`. By default the result is the whole body.
        answer: Option<String>,
        /// The encoding of the result.
        decode: Option<Keyword<Encoding>>,
        /// The header or the JSON Pointer at which a read finds [the version](clients/http.md#versions) of its key.
        version: Option<String>,
        /// The [meaning of a status](clients/http.md#statuses), as in `statuses.503 = "rejected"`.
        statuses: Map<Keyword<Meaning>>,
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encoding {
    Base64,
}

words! {
    Encoding { "base64" = Base64 }
    Meaning { "ok" = Ok, "no" = No, "rejected" = Rejected, "unknown" = Unknown }
}

pub(super) fn resolve(
    keys: &ClientKeys,
    url: &Url,
    workload: &mut Workload,
    layout: &ClusterLayout,
) -> Result<Protocol, Mistake> {
    let (requests, verbs) = (&keys.requests, workload.model.verbs());
    if let Some((name, request)) = requests.iter().find(|(name, _)| !verbs.contains(&name.as_str())) {
        let hint = if keys.model.is_given { "" } else { ", or another `model`" };
        return Err(request
            .at
            .expected(format_args!("one of the verbs `{}`{hint}; received {name:.64?}", verbs.join("`, `"))));
    }
    let (model, mut settings) = (super::model(keys, workload, MODELS)?, Settings::new(url));
    for host in &url.hosts {
        super::nodes_named(&host.name, layout).into_iter().for_each(|id| settings.add_node(host, layout.host_name(id)));
    }
    for verb in verbs {
        let is_skipped = workload.skip.iter().any(|skipped| skipped == verb);
        match requests.get(*verb) {
            _ if is_skipped => {}
            Some(request) => settings.add(model, verb, &request.draft()?).map_err(|error| located(error, request))?,
            None if workload.model.optional_verbs().contains(verb) => workload.skip.push((*verb).to_owned()),
            None => return Err(requests.at.below(verb).refuse(Problem::MissingKey)),
        }
    }
    let writers = ["write", "put", "append", "add", "add-and-read"].into_iter().filter(|verb| verbs.contains(verb));
    let writers = Vec::from_iter(writers);
    let can_write = writers.iter().any(|verb| !workload.skip.iter().any(|skipped| skipped == verb));
    requests.at.require(can_write, format_args!("a request for `{}`", writers.join("` or `")))?;
    Ok(Protocol::Http(settings))
}

impl RequestKeys {
    fn draft(&self) -> Result<Draft, Mistake> {
        let mut statuses = BTreeMap::new();
        for (name, meaning) in self.statuses.iter() {
            let status =
                name.parse().ok().filter(|it| name.len() == 3 && (200..600).contains(it) && ![307, 308].contains(it));
            let expected = "a status from 200 to 599 as the key; the client follows 307 and 308";
            statuses.insert(status.ok_or_else(|| meaning.at.expected(expected))?, meaning.value);
        }
        Ok(Draft {
            method: self.method.value.clone(),
            path: self.path.value.clone(),
            headers: self.headers.iter().map(|(name, text)| (name.clone(), text.value.clone())).collect(),
            body: self.body.value.clone(),
            answer: self.answer.value.clone(),
            is_base64: *self.decode == Some(Encoding::Base64),
            version: self.version.value.clone(),
            statuses,
        })
    }
}

fn located(DraftError { field, expected }: DraftError, keys: &Located<RequestKeys>) -> Mistake {
    let at = match field {
        Field::Whole => &keys.at,
        Field::Method => &keys.method.at,
        Field::Path => &keys.path.at,
        Field::Header(name) => &keys.headers.value[&name].at,
        Field::Body => &keys.body.at,
        Field::Answer => &keys.answer.at,
        Field::Decode => &keys.decode.at,
        Field::Version => &keys.version.at,
        Field::Status(status) => &keys.statuses.value[&status.to_string()].at,
    };
    at.expected(expected)
}
