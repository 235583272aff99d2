//! Tries each template before the first operation, on data that no operation sees.
//!
//! A wrong path gets 404, and a wrong pointer finds no field. Both look like a missing key, so the checker would blame the service for a lost write.
//!
//! Each trial can be repeated, and has its own key. So neither a late write of an earlier try nor a stale read can fail it for good.

use super::exchange::{Exchange, Setback};
use super::settings::Request;
use super::verb::Verb;
use crate::operation::{Output, REGISTER};
use crate::{Duty, Failure, Model, random_below};

/// The harness draws none of these. They fit into 31 bits, as a column may demand.
const KEPT: i64 = 2_000_000_000;
const REMOVED: i64 = 2_000_100_000;
const NEVER_ADDED: i64 = 2_000_200_000;

/// The last five digits of each element of the harness name its client, so they are never 0.
const STEP: i64 = 100_000;

/// A visit adds one of this many elements behind [`NEVER_ADDED`], because a service may refuse one that it has.
const VISITS: usize = 1_000;
const VISITED: &str = "squallvisit";

/// They suit a register and a map, and differ from their Base64.
const FIRST: &str = "41";
const SECOND: &str = "42";

/// Whether the result of a read must leave this element out.
pub(super) fn is_own(element: i64) -> bool {
    (KEPT..=NEVER_ADDED + STEP * VISITS as i64).contains(&element) && element % STEP == 0 && element != NEVER_ADDED
}

impl Exchange<'_> {
    pub(super) fn try_out(&mut self, verb: Verb) -> Result<(), Setback> {
        let request = self.settings.request(verb);
        let key = &format!("squall{}", request.name);
        match verb {
            Verb::Get if !request.is_tried() => {
                let is_empty = self.get(REGISTER)?.is_none();
                self.require(is_empty, verb, "a register that begins empty")
            }
            Verb::Count => {
                let is_zero = self.count(verb, 0)? == 0;
                self.require(is_zero, verb, "a counter that begins at 0")
            }
            // An application may refuse to add nothing.
            Verb::Increase => self.write(verb, &[("amount", "0")]).map(drop).or_else(unless_refused),
            Verb::IncreaseAndCount => self.count(verb, 0).map(drop).or_else(unless_refused),
            _ if !request.is_tried() => Ok(()),
            Verb::Get => {
                let is_missing = self.get(key)?.is_none();
                self.require(is_missing, verb, "no value for a missing key")
            }
            Verb::Put | Verb::Append => self.try_write(verb, key).and_then(|()| self.try_stale_version(verb, key)),
            Verb::Swap => self.try_swap(key).and_then(|()| self.try_stale_version(verb, key)),
            Verb::Delete => {
                self.change(self.writer(), key, "", FIRST)?;
                self.change(verb, key, "", "")?;
                let is_missing = self.get(key)?.is_none();
                self.require(is_missing, verb, "that it removes the key")
            }
            Verb::Elements => Ok(()),
            Verb::Add => {
                self.add(KEPT)?;
                let is_listed = self.elements()?.contains(&KEPT);
                self.require(is_listed, Verb::Elements, &format!("the element {KEPT}, which `add` had added"))
            }
            Verb::Has => {
                self.add(KEPT)?;
                let reply = self.send(request, &[("element", &KEPT.to_string())])?;
                let is_echo = request.answer.is_some() && request.number(&reply.response.body) == Ok(KEPT);
                self.require(!is_echo, verb, "an `answer` other than the element itself, because 0 means no")?;
                let has = reply.read(Request::says_yes)? == Some(true);
                self.require(has, verb, "a yes for an element that `add` had added")?;
                let has = self.ask(verb, &[("element", &NEVER_ADDED.to_string())])?;
                self.require(!has, verb, "a no for a missing element")
            }
            Verb::Remove => {
                self.add(REMOVED)?;
                self.write(verb, &[("element", &REMOVED.to_string())])?;
                let is_listed = self.elements()?.contains(&REMOVED);
                self.require(!is_listed, verb, &format!("that it removes the element {REMOVED}"))
            }
        }
    }

    /// Shows that the model begins without data, once the trial of this verb has shown that the read works.
    pub(super) fn try_start(&mut self, verb: Verb, model: Model) -> Result<(), Setback> {
        match verb {
            Verb::Get if self.settings.request(verb).is_tried() => model.keys().iter().try_for_each(|key| {
                let is_missing = self.get(key)?.is_none();
                self.require(is_missing, verb, &format!("no value for the key `{key}` before the first operation"))
            }),
            Verb::Add => {
                let is_empty = self.elements()?.into_iter().all(is_own);
                self.require(is_empty, Verb::Elements, "no elements before the first operation")
            }
            _ => Ok(()),
        }
    }

    /// Sends the first template that does this duty.
    pub(super) fn visit(&mut self, duty: Duty) -> Result<(), Setback> {
        let mut requests = self.settings.requests.iter();
        let request = requests.find(|request| request.verb.is_read() == (duty == Duty::Reads));
        match request.map(|request| (request.verb, request.is_tried())) {
            Some((Verb::Get, _)) => self.get(VISITED).map(drop),
            Some((Verb::Elements, _)) => self.elements().map(drop),
            Some((verb @ (Verb::Count | Verb::IncreaseAndCount), _)) => self.count(verb, 0).map(drop),
            Some((Verb::Increase, _)) => self.write(Verb::Increase, &[("amount", "0")]).map(drop),
            Some((verb @ (Verb::Put | Verb::Append), true)) => self.change(verb, VISITED, "", FIRST).map(drop),
            Some((Verb::Add, _)) => {
                let element = NEVER_ADDED + STEP * (1 + random_below(VISITS)) as i64;
                self.write(Verb::Add, &[("element", &element.to_string())]).map(drop)
            }
            _ => Err(Failure::Rejected("the templates have no write that would spare the model's data".into()).into()),
        }
    }

    fn try_write(&mut self, verb: Verb, key: &str) -> Result<(), Setback> {
        self.change(verb, key, "", FIRST)?;
        let expected = format!("the value {FIRST}, which `{}` had written", self.settings.request(verb).name);
        // Each try appends again.
        let text = self.get(key)?.unwrap_or_default();
        self.require(!text.is_empty() && text.replace(FIRST, "").replace(SECOND, "").is_empty(), Verb::Get, &expected)
    }

    fn try_swap(&mut self, key: &str) -> Result<(), Setback> {
        self.change(self.writer(), key, "", FIRST)?;
        let old = self.get(key)?.unwrap_or_else(|| FIRST.into());
        let output = self.change(Verb::Swap, key, "43", SECOND)?;
        self.require(output == Output::Held(false), Verb::Swap, "a no for another value than {from}")?;
        let output = self.change(Verb::Swap, key, &old, SECOND)?;
        self.require(output == Output::Held(true), Verb::Swap, "a yes for the value {from}")?;
        let has_swapped = self.get(key)?.as_deref() == Some(SECOND);
        self.require(has_swapped, Verb::Swap, &format!("that it writes {{to}}, which was {SECOND}"))
    }

    /// A refusal that passes for a success would look like a lost write.
    fn try_stale_version(&mut self, verb: Verb, key: &str) -> Result<(), Setback> {
        if !self.settings.request(verb).has("version") {
            return Ok(());
        }
        let Some(old) = self.entry(key)? else {
            return Err(self.unfit(Verb::Get, "the value that it had just read").into());
        };
        // A version can be a hash of the value. And a server may accept an old one for the value that it has (RFC 9110, section 13.1.1).
        let (new, late) = if old.text == FIRST { (SECOND, FIRST) } else { (FIRST, SECOND) };
        self.change(self.writer(), key, "", new)?;
        let values = [("key", key), ("value", late), ("from", &old.text), ("to", late), ("version", &old.version)];
        let is_accepted = matches!(self.ask(verb, &values), Ok(true));
        self.require(!is_accepted, verb, "a no for an old {version}")
    }

    /// A service may refuse an element that it has.
    fn add(&mut self, element: i64) -> Result<(), Setback> {
        if self.elements().is_ok_and(|elements| elements.contains(&element)) {
            return Ok(());
        }
        self.write(Verb::Add, &[("element", &element.to_string())]).map(drop)
    }

    fn writer(&self) -> Verb {
        if self.settings.find(Verb::Put).is_some() { Verb::Put } else { Verb::Append }
    }

    fn require(&self, holds: bool, verb: Verb, expected: &str) -> Result<(), Setback> {
        if holds { Ok(()) } else { Err(self.unfit(verb, expected).into()) }
    }
}

fn unless_refused(setback: Setback) -> Result<(), Setback> {
    if matches!(setback.status, Some(400 | 422)) { Ok(()) } else { Err(setback) }
}
