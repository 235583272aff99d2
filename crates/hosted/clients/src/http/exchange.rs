//! One request from its template, and the meaning of its response.

use std::time::Duration;

use super::settings::{Request, Settings};
use super::template::{Escape, Values};
use super::transport::{Response, Transport};
use super::verb::Meaning;
use super::wire;
use crate::failure::{Failure, quoted};
use crate::link::Deadline;
use crate::pause;

/// The `{version}` of a missing key, as in etcd and Consul.
pub(super) const NO_VERSION: &str = "0";

/// It stands among the values of a write whose key is missing. The version cannot tell, because some stores count from 0.
pub(super) const MISSING: (&str, &str) = ("missing", "");

/// Client errors that say "not now", and so nothing about a template.
const TRANSIENT: [u16; 6] = [408, 409, 421, 423, 425, 429];

/// A failure, seen in two ways. Until a template has worked once, it is the likely cause of a strange response.
pub(super) struct Setback {
    pub(super) of_work: Failure,
    pub(super) of_trial: Failure,
    /// The status, if that is the cause.
    pub(super) status: Option<u16>,
}

/// A response whose status means `ok` or `no`.
pub(super) struct Reply<'a> {
    pub(super) request: &'a Request,
    pub(super) response: Response,
    target: String,
    is_no: bool,
}

/// The requests of one operation.
pub(super) struct Exchange<'a> {
    pub(super) settings: &'a Settings,
    pub(super) transport: &'a mut Transport,
    pub(super) deadline: Deadline,
    /// The only server that may answer.
    pub(super) replica: Option<&'a str>,
    pub(super) trial: Option<Trial>,
}

pub(super) struct Trial {
    /// The time for each request. A trial has a dozen, which a slow service could not answer in the time of one operation.
    pub(super) patience: Duration,
    /// The time before each request.
    pub(super) pause: Duration,
    /// The number of responses to the present template's trial.
    pub(super) responses: u32,
    /// A description of the last response.
    pub(super) last: String,
}

impl From<Failure> for Setback {
    fn from(failure: Failure) -> Setback {
        Setback { of_work: failure.clone(), of_trial: failure, status: None }
    }
}

impl<'a> Exchange<'a> {
    pub(super) fn send(&mut self, request: &'a Request, values: &Values<'_>) -> Result<Reply<'a>, Setback> {
        let target = self.settings.base.clone() + &request.path.fill(values, Escape::Percent);
        let body = request.body.as_ref().map_or(String::new(), |(body, escape)| body.fill(values, *escape));
        let headers = self.headers(request, values)?;
        let filled =
            wire::Request { method: &request.method, target: &target, headers: &headers, body: body.as_bytes() };
        self.trial.iter().filter(|trial| !trial.pause.is_zero()).for_each(|trial| pause(trial.pause));
        let deadline = self.trial.as_ref().map_or(self.deadline, |trial| Deadline::after(trial.patience));
        let is_safe = request.verb.is_read() && ["GET", "HEAD"].contains(&&*request.method);
        let may_move = |status| is_safe && request.stated(status).is_none();
        let response = self.transport.send(&filled, self.replica, may_move, deadline)?;
        let status = response.head.status;
        let meaning = request.stated(status).unwrap_or_else(|| request.verb.meaning(status, request.is_tried()));
        let reply = Reply { request, response, target, is_no: meaning == Meaning::No };
        if let Some(trial) = &mut self.trial {
            (trial.last, trial.responses) = (reply.describe(), trial.responses + 1);
        }
        let of_work = match meaning {
            Meaning::Ok | Meaning::No => return Ok(reply),
            Meaning::Rejected => Failure::Rejected(reply.describe()),
            Meaning::Unknown => Failure::Unknown(reply.describe()),
        };
        let of_trial = match status {
            401 | 403 => Failure::Denied(reply.describe()),
            500 | 502.. => of_work.clone(),
            _ if TRANSIENT.contains(&status) => of_work.clone(),
            _ => request.unfit("a status that means `ok`", &reply.describe()),
        };
        Err(Setback { of_work, of_trial, status: Some(status) })
    }

    fn headers(&self, request: &Request, values: &Values<'_>) -> Result<Vec<(String, String)>, Failure> {
        let is_missing = values.contains(&MISSING);
        let mut headers = Vec::new();
        for (name, template) in &request.headers {
            let value = template.fill(values, Escape::None);
            // The harness draws no such text, so it is a version or a value from the service.
            if value.contains(char::is_control) {
                let value = quoted(value.as_bytes());
                return Err(Failure::Garbage(format!("the service returned {value}, which cannot stand in a header")));
            }
            // RFC 9110, section 13.1.2.
            let creates = is_missing && name.eq_ignore_ascii_case("if-match") && template.has("version");
            headers.push(if creates { ("If-None-Match".into(), "*".into()) } else { (name.clone(), value) });
        }
        if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization")) {
            headers.extend(self.settings.authorization.clone().map(|value| ("Authorization".into(), value)));
        }
        Ok(headers)
    }
}

impl Reply<'_> {
    /// Returns what `parse` finds in the body, or none if the status means `no`.
    pub(super) fn read<T>(
        &self,
        parse: impl FnOnce(&Request, &[u8]) -> Result<T, &'static str>,
    ) -> Result<Option<T>, Setback> {
        let Response { head, body, .. } = &self.response;
        if self.is_no {
            return Ok(None);
        }
        // A server that dies behind its headers seems to have sent an empty body, which is no proof of an empty value.
        if self.request.verb.returns_data() && body.is_empty() && head.ends_by_close() {
            return Err(self.misread("a body, or a `Content-Length`"));
        }
        parse(self.request, body).map(Some).map_err(|expected| self.misread(expected))
    }

    pub(super) fn misread(&self, expected: &str) -> Setback {
        let text = format!("{}: expected {expected}", self.describe());
        // A body without a length may have been cut short.
        let of_work = if self.response.head.ends_by_close() { Failure::Unknown(text) } else { Failure::Garbage(text) };
        Setback { of_work, of_trial: self.request.unfit(expected, &self.describe()), status: None }
    }

    pub(super) fn describe(&self) -> String {
        let Response { server, head, body } = &self.response;
        // The start of a body is often a header of the application, and its end has the data or the error.
        const END_BYTES: usize = 55;
        let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
        let body = match body.len() {
            0 => String::new(),
            length if length <= 2 * END_BYTES => format!(" and `{}`", text(body)),
            length => format!(" and `{}…{}`", text(&body[..END_BYTES]), text(&body[length - END_BYTES..])),
        };
        format!("{server} answered `{} {:.60}` with {}{body}", self.request.method, self.target, head.status)
    }
}

impl Request {
    pub(super) fn unfit(&self, expected: &str, received: &str) -> Failure {
        Failure::Unfit(format!("clients.requests.{}: expected {expected}; {received}", self.name))
    }
}
