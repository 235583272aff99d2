//! Sends the requests of a recording, and prints their results as TAP.

use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use super::fields::{decoded, encoded, is_number};
use super::origin::is_guard;
use super::place::searchable;
use super::unsaved::{self, hidden_value};
use super::{Piece, Recording, Source, Step, Template, Variable};
use crate::cookies::Cookies;
use crate::failure::{Failure, quoted};
use crate::http::wire::{Head, Request};
use crate::link::{Deadline, Link};
use crate::{Server, pause, print};

const PATIENCE: Duration = Duration::from_secs(60);

/// The time between two requests. A server may still work after its response, and no user clicks at once.
const THINKING: Duration = Duration::from_millis(100);

const USUAL_HEADERS: [(&str, &str); 3] =
    [("user-agent", "Mozilla/5.0 (squall)"), ("accept-encoding", "identity"), ("connection", "close")];

/// What a browser remembers.
pub(super) struct Session<'a> {
    recording: &'a Recording,
    /// One for each variable.
    values: Vec<String>,
    cookies: Cookies,
    responses: Vec<String>,
}

/// A request with its values.
pub(super) struct Filled {
    pub(super) target: String,
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: String,
}

impl Recording {
    /// It ends at the first request that fails, because the later ones need its result.
    pub(crate) fn replay(&self) -> io::Result<()> {
        let mut session = Session::new(self);
        print(format!("1..{}", self.steps.len()))?;
        for (number, step) in (1..).zip(&self.steps) {
            pause(THINKING);
            let test = format!("{number} - request {number}, {}", step.route);
            if let Err(reason) = session.take(step) {
                print(format!("not ok {test}\n# {reason}"))?;
                std::process::exit(1);
            }
            print(format!("ok {test}"))?;
        }
        Ok(())
    }
}

impl<'a> Session<'a> {
    pub(super) fn new(recording: &'a Recording) -> Session<'a> {
        let values = recording.variables.iter().map(|it| it.recorded.clone()).collect();
        Session { recording, values, cookies: Cookies::default(), responses: Vec::new() }
    }

    fn take(&mut self, step: &Step) -> Result<(), String> {
        let (head, body) = send(step, self.fill(step)).map_err(|failure| failure.text().to_owned())?;
        if head.status != step.status {
            let detail = head.header("location").map_or(&body[..], str::as_bytes);
            let detail = if head.status >= 300 { format!(" with {}", quoted(detail)) } else { String::new() };
            return Err(format!(
                "the recording has the status {}, but the response {}{detail}",
                step.status, head.status
            ));
        }
        self.hear(head.headers(), &String::from_utf8_lossy(&body))
    }

    pub(super) fn fill(&mut self, step: &Step) -> Filled {
        self.follow_links(&step.target);
        let text = |template: &Template| self.text(template);
        let mut headers = Vec::from_iter(step.headers.iter().map(|(name, value)| (name.clone(), text(value))));
        headers.extend(self.cookies.header().map(|cookies| ("cookie".to_owned(), cookies)));
        Filled { target: text(&step.target), headers, body: text(&step.body) }
    }

    fn text(&self, pieces: &[Piece]) -> String {
        String::from_iter(pieces.iter().map(|piece| match piece {
            Piece::Text(text) => text.clone(),
            Piece::Variable(variable, true) => encoded(&self.value(*variable)),
            Piece::Variable(variable, false) => self.value(*variable),
        }))
    }

    /// Gives each token of a URL that still has its recorded value the one of a link.
    fn follow_links(&mut self, url: &[Piece]) {
        for (position, piece) in url.iter().enumerate() {
            let Piece::Variable(index, _) = *piece else { continue };
            let Variable { name, recorded, source } = &self.recording.variables[index];
            if *source != Source::Link || self.values[index] != *recorded {
                continue;
            }
            let link = unsaved::Link { before: &self.text(&url[..position]), name, recorded };
            if let Some(token) = link.token(&self.responses, |token| self.values.iter().any(|it| it == token)) {
                self.values[index] = token.to_owned();
            }
        }
    }

    /// Takes the response to the next step.
    pub(super) fn hear<'h>(
        &mut self,
        headers: impl Iterator<Item = (&'h str, &'h str)> + Clone,
        body: &str,
    ) -> Result<(), String> {
        self.cookies.hear(headers.clone());
        let text = searchable(headers, body);
        for (variable, value) in self.recording.variables.iter().zip(&mut self.values) {
            let Source::Response(position, place) = &variable.source else { continue };
            if *position == self.responses.len() {
                match place.find(&text, &variable.recorded) {
                    Some(found) => found.clone_into(value),
                    // It may have been there by chance.
                    None if is_number(&variable.recorded) => {}
                    None => {
                        return Err(format!("the response lacks the value for `{}` of a later request", variable.name));
                    }
                }
            }
        }
        self.responses.push(text);
        Ok(())
    }

    fn value(&self, position: usize) -> String {
        let variable = &self.recording.variables[position];
        let guard = || {
            let of_pages = |name| self.responses.iter().rev().find_map(|page| hidden_value(page, name));
            let of_cookies = || self.cookies.iter().find(|(name, _)| is_guard(name)).map(|(_, value)| decoded(value));
            of_pages(&variable.name).or_else(|| of_pages("csrf-token")).or_else(of_cookies)
        };
        (variable.source == Source::Guard).then(guard).flatten().unwrap_or_else(|| self.values[position].clone())
    }
}

fn send(step: &Step, Filled { target, mut headers, body }: Filled) -> Result<(Head, Vec<u8>), Failure> {
    let server = Server { name: "localhost".into(), address: (Ipv4Addr::LOCALHOST, step.port).into() };
    let mut link = Link::open(&server, Deadline::after(PATIENCE))?;
    headers.extend(USUAL_HEADERS.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let request = Request { method: &step.method, target: &target, headers: &headers, body: body.as_bytes() };
    let mut head = request.send(&mut link)?;
    let body = if step.method == "HEAD" { Vec::new() } else { head.body(&mut link)? };
    Ok((head, body))
}
