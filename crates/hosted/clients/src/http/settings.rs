//! The templates of a scenario, and their checks.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::pointer::Pointer;
use super::template::{Escape, Template};
use super::verb::{Meaning, Verb};
use crate::{Host, Model, Server, Url};

const FORM: &str = "application/x-www-form-urlencoded";

/// One table of `clients.requests`, as the user wrote it.
#[derive(Clone, Default)]
pub struct Draft {
    pub method: Option<String>,
    pub path: String,
    pub headers: Vec<(String, String)>,
    pub body: Option<String>,
    pub answer: Option<String>,
    pub is_base64: bool,
    pub version: Option<String>,
    pub statuses: BTreeMap<u16, Meaning>,
}

/// A mistake in a [`Draft`].
#[derive(Debug)]
pub struct DraftError {
    pub field: Field,
    pub expected: String,
}

#[derive(PartialEq, Eq, Debug)]
pub enum Field {
    Whole,
    Method,
    Path,
    Header(String),
    Body,
    Answer,
    Decode,
    Version,
    Status(u16),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Settings {
    /// The path of the URL, which is empty or begins with a slash.
    pub(super) base: String,
    pub(super) authorization: Option<String>,
    pub(super) requests: Vec<Request>,
    /// The name and the port of each node, with the host of the URL that stands for it.
    hosts: Vec<(String, u16, String)>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Request {
    /// The word of its model.
    pub(super) name: String,
    pub(super) verb: Verb,
    pub(super) method: String,
    pub(super) path: Template,
    pub(super) headers: Vec<(String, Template)>,
    pub(super) body: Option<(Template, Escape)>,
    pub(super) answer: Option<Pointer>,
    pub(super) is_base64: bool,
    pub(super) version: Option<Version>,
    statuses: Vec<(u16, Meaning)>,
}

/// Where a response has the version of a key.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Version {
    Body(Pointer),
    /// The name is in lower case.
    Header(String),
}

impl Settings {
    pub fn new(url: &Url) -> Settings {
        let [user, password] = [&url.user, &url.password].map(|part| part.as_deref().unwrap_or_default());
        let login = format!("{user}:{password}");
        Settings {
            base: url.path.iter().map(|part| format!("/{}", Escape::Percent.apply(part))).collect(),
            authorization: (login != ":").then(|| format!("Basic {}", BASE64_STANDARD.encode(login))),
            requests: Vec::new(),
            hosts: Vec::new(),
        }
    }

    /// Notes that a host of the URL stands for the node with this name.
    pub fn add_node(&mut self, host: &Host, node: String) {
        self.hosts.push((node, host.port, host.name.clone()));
    }

    /// The name of a server in the header `Host`, which must be that of the URL (RFC 9112, section 3.2).
    pub(super) fn host_of<'a>(&'a self, server: &'a Server) -> &'a str {
        let host = self.hosts.iter().find(|(node, port, _)| *node == server.name && *port == server.address.port());
        host.map_or(&server.name, |(_, _, host)| host)
    }

    /// Takes the request for one verb of the model. The read must come first.
    pub fn add(&mut self, model: Model, name: &str, draft: &Draft) -> Result<(), DraftError> {
        let request = Request::new(model, name, draft)?;
        if let Some(get) = self.find(Verb::Get) {
            let expected = format!("a `version` in the request `{}`, for {{version}}", get.name);
            Field::Whole.require(get.version.is_some() || !request.has("version"), expected)?;
            Field::Whole.require(get.has("key") == request.has("key"), "{key} in all requests, or in none")?;
        }
        self.requests.push(request);
        Ok(())
    }

    pub(super) fn find(&self, verb: Verb) -> Option<&Request> {
        self.requests.iter().find(|request| request.verb == verb)
    }

    pub(super) fn request(&self, verb: Verb) -> &Request {
        self.find(verb).expect("the harness skips a verb without a request")
    }
}

impl Request {
    fn new(model: Model, name: &str, draft: &Draft) -> Result<Request, DraftError> {
        let verb = Verb::named(model, name).expect("the reader knows the verbs of the model");
        let method = draft.method.as_deref().unwrap_or(verb.method());
        let is_method = is_token(method) && !method.contains(|letter: char| letter.is_ascii_lowercase());
        Field::Method.require(is_method, "a method in capitals, such as \"POST\"")?;
        let has_data = verb.returns_data() || draft.answer.is_some();
        Field::Method.require(method != "HEAD" || !has_data, "a method whose response has a body")?;
        Field::Decode.require(!draft.is_base64 || verb.returns_data(), "it only in a request that returns data")?;

        let is_path = draft.path.starts_with('/') && draft.path.bytes().all(|it| it.is_ascii_graphic() && it != b'#');
        let expected =
            "a path that begins with `/`, with `%20` for a space, and likewise for `#` and all but visible ASCII";
        Field::Path.require(is_path, expected)?;
        let path = Field::Path.template(&draft.path, verb)?;
        let mut headers: Vec<_> = draft.headers.iter().map(|it| header(it, verb)).collect::<Result<_, _>>()?;
        let mut body = None;
        if let Some(text) = &draft.body {
            let given = draft.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
            let media_type = given.map_or(media_type_of(text), |(_, value)| value);
            if given.is_none() {
                headers.push(header(&("Content-Type".into(), media_type.into()), verb)?);
            }
            body = Some(body_of(text, media_type, model, verb)?);
        }
        let answer = draft.answer.as_deref().map(|text| Pointer::parse(text, verb == Verb::Elements));
        let request = Request {
            name: name.to_owned(),
            verb,
            method: method.to_owned(),
            path,
            headers,
            body,
            answer: answer.transpose().map_err(|expected| Field::Answer.refuse(expected))?,
            is_base64: draft.is_base64,
            version: draft.version.as_deref().map(|text| version(text, verb)).transpose()?,
            statuses: draft.statuses.iter().map(|(status, meaning)| (*status, *meaning)).collect(),
        };
        request.check(model).map(|()| request)
    }

    fn check(&self, model: Model) -> Result<(), DraftError> {
        let is_optional = |name: &str| {
            name == "version" || (name == "from" && self.has("version")) || (name == "key" && model == Model::Register)
        };
        if let Some(name) = self.verb.placeholders().iter().find(|name| !self.has(name) && !is_optional(name)) {
            let or = if *name == "from" { " or {version}" } else { "" };
            return Err(Field::Whole.refuse(format!("{{{name}}}{or} in its `path`, `headers` or `body`")));
        }
        for (status, meaning) in &self.statuses {
            let is_valid = *meaning != Meaning::No || self.verb.takes_no() || self.has("version");
            Field::Status(*status).require(is_valid, "`ok`, `rejected` or `unknown`: this write has no condition")?;
        }
        Ok(())
    }

    pub(super) fn has(&self, placeholder: &str) -> bool {
        let headers = self.headers.iter().map(|(_, value)| value);
        headers.chain([&self.path]).chain(self.body.iter().map(|(body, _)| body)).any(|it| it.has(placeholder))
    }

    /// Whether the trial can write data of its own with it, or read them. A counter and a register without a key have no room for that.
    pub(super) fn is_tried(&self) -> bool {
        self.has("key") || self.has("element") || self.verb == Verb::Elements
    }

    /// The meaning that the user has given to a status.
    pub(super) fn stated(&self, status: u16) -> Option<Meaning> {
        self.statuses.iter().find(|(other, _)| *other == status).map(|(_, meaning)| *meaning)
    }
}

impl Field {
    fn refuse(self, expected: impl Into<String>) -> DraftError {
        DraftError { field: self, expected: expected.into() }
    }

    fn require(self, holds: bool, expected: impl Into<String>) -> Result<(), DraftError> {
        if holds { Ok(()) } else { Err(self.refuse(expected)) }
    }

    fn template(self, text: &str, verb: Verb) -> Result<Template, DraftError> {
        Template::parse(text, verb.placeholders()).map_err(|expected| self.refuse(expected))
    }
}

/// RFC 9110, section 5.6.2.
fn is_token(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
}

fn header((name, value): &(String, String), verb: Verb) -> Result<(String, Template), DraftError> {
    let field = || Field::Header(name.clone());
    let expected = format!("names of letters, digits and `-` in its `headers`; received {name:.40?}");
    Field::Whole.require(is_token(name), expected)?;
    let is_ours = ["content-length", "transfer-encoding"].contains(&name.to_ascii_lowercase().as_str());
    field().require(!is_ours, "another header: the client states the length of the body")?;
    field().require(!value.contains(char::is_control), "a value without a line break or another control character")?;
    Ok((name.clone(), field().template(value, verb)?))
}

fn media_type_of(body: &str) -> &'static str {
    let is_object = |rest: &str| !rest.starts_with(|first: char| first.is_ascii_lowercase());
    let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.{}".contains(&byte));
    let body = body.trim_start();
    if body.starts_with(['[', '"']) || body.strip_prefix('{').is_some_and(is_object) {
        "application/json"
    } else if body.split_once('=').is_some_and(|(name, _)| is_name(name)) {
        FORM
    } else {
        "text/plain"
    }
}

fn body_of(text: &str, media_type: &str, model: Model, verb: Verb) -> Result<(Template, Escape), DraftError> {
    let template = Field::Body.template(text, verb)?;
    let media_type = media_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    if !media_type.ends_with("/json") && !media_type.ends_with("+json") {
        return Ok((template, if media_type == FORM { Escape::Percent } else { Escape::None }));
    }
    let sample = |name| if name == "key" || (model == Model::Map && name != "version") { "a" } else { "1" };
    let values = Vec::from_iter(verb.placeholders().iter().map(|name| (*name, sample(*name))));
    match serde_json::from_str::<Value>(&template.fill(&values, Escape::Json)) {
        Ok(_) => Ok((template, Escape::Json)),
        Err(error) => Err(Field::Body.refuse(format!("JSON, with quotes around the placeholder of a text: {error}"))),
    }
}

fn version(text: &str, verb: Verb) -> Result<Version, DraftError> {
    Field::Version.require(verb == Verb::Get, "it only in the request that reads a map or a register")?;
    if is_token(text) {
        return Ok(Version::Header(text.to_ascii_lowercase()));
    }
    let expected = "a header such as \"ETag\", or a JSON Pointer such as \"/revision\"";
    Pointer::parse(text, false).map(Version::Body).map_err(|_| Field::Version.refuse(expected))
}
