//! Carries out the operations of the models.

use super::exchange::{Exchange, MISSING, NO_VERSION, Setback};
use super::settings::Request;
use super::template::Values;
use super::verb::Verb;
use crate::failure::Failure;
use crate::operation::{Operation, Output};

/// A key as a read has found it.
pub(super) struct Entry {
    pub(super) text: String,
    pub(super) version: String,
}

impl Exchange<'_> {
    pub(super) fn carry_out(&mut self, operation: &Operation<'_>) -> Result<Output, Setback> {
        match *operation {
            Operation::Get { key } => self.get(key).map(Output::Text),
            Operation::Put { key, value } => self.change(Verb::Put, key, "", value),
            Operation::Append { key, value } => self.change(Verb::Append, key, "", value),
            Operation::Delete { key } => self.change(Verb::Delete, key, "", ""),
            Operation::Swap { key, from, to } => self.change(Verb::Swap, key, from, to),
            Operation::Count => self.count(Verb::Count, 0).map(Output::Number),
            Operation::Increase(amount) => self.write(Verb::Increase, &[("amount", &amount.to_string())]),
            Operation::IncreaseAndCount(amount) => self.count(Verb::IncreaseAndCount, amount).map(Output::Number),
            Operation::Elements | Operation::ElementsAt(_) => self.elements().map(Output::Numbers),
            Operation::Has(element) => self.ask(Verb::Has, &[("element", &element.to_string())]).map(Output::Held),
            Operation::Add(element) => self.write(Verb::Add, &[("element", &element.to_string())]),
            Operation::Remove(element) => self.write(Verb::Remove, &[("element", &element.to_string())]),
            _ => unreachable!("the reader refuses the other models"),
        }
    }

    pub(super) fn get(&mut self, key: &str) -> Result<Option<String>, Setback> {
        let request = self.settings.request(Verb::Get);
        let text = self.send(request, &[("key", key)])?.read(Request::text)?.flatten();
        // A register without a key has nothing to remove, so it may begin as an empty text.
        Ok(text.filter(|text| request.is_tried() || !text.is_empty()))
    }

    pub(super) fn entry(&mut self, key: &str) -> Result<Option<Entry>, Setback> {
        let reply = self.send(self.settings.request(Verb::Get), &[("key", key)])?;
        let Some(text) = reply.read(Request::text)?.flatten() else { return Ok(None) };
        let version = reply.request.version(&reply.response).map_err(|expected| reply.misread(expected))?;
        Ok(Some(Entry { text, version }))
    }

    pub(super) fn count(&mut self, verb: Verb, amount: i64) -> Result<i64, Setback> {
        let reply = self.send(self.settings.request(verb), &[("amount", &amount.to_string())])?;
        Ok(reply.read(Request::number)?.unwrap_or(0))
    }

    pub(super) fn elements(&mut self) -> Result<Vec<i64>, Setback> {
        Ok(self.send(self.settings.request(Verb::Elements), &[])?.read(Request::numbers)?.unwrap_or_default())
    }

    /// Sends a request whose answer is yes or no.
    pub(super) fn ask(&mut self, verb: Verb, values: &Values<'_>) -> Result<bool, Setback> {
        Ok(self.send(self.settings.request(verb), values)?.read(Request::says_yes)?.unwrap_or(false))
    }

    /// Sends a write without a condition. For a removal, `no` means that nothing was left to do.
    pub(super) fn write(&mut self, verb: Verb, values: &Values<'_>) -> Result<Output, Setback> {
        let reply = self.send(self.settings.request(verb), values)?;
        if reply.read(Request::says_yes)? == Some(false) {
            let of_trial = reply.request.unfit("a yes at `answer`", &reply.describe());
            return Err(Setback { of_work: Failure::Unknown(reply.describe()), of_trial, status: None });
        }
        Ok(Output::Done)
    }

    /// Changes a key. Only a swap has a `from`.
    pub(super) fn change(&mut self, verb: Verb, key: &str, from: &str, to: &str) -> Result<Output, Setback> {
        if !self.settings.request(verb).has("version") {
            let values = [("key", key), ("value", to), ("from", from), ("to", to)];
            return if verb == Verb::Swap {
                self.ask(verb, &values).map(Output::Held)
            } else {
                self.write(verb, &values)
            };
        }
        let entry = self.entry(key).map_err(|it| Setback { of_work: it.of_work.before_sending(), ..it })?;
        let (text, version) = entry.as_ref().map_or(("", NO_VERSION), |entry| (&entry.text, &entry.version));
        // These take effect at the read.
        match verb {
            Verb::Swap if entry.is_none() || text != from => return Ok(Output::Held(false)),
            Verb::Delete if entry.is_none() => return Ok(Output::Done),
            _ => {}
        }
        let to = if verb == Verb::Append { [text, to].concat() } else { to.to_owned() };
        let mut values = vec![("key", key), ("value", &to), ("from", from), ("to", &to), ("version", version)];
        values.extend(entry.is_none().then_some(MISSING));
        // A new version can have the old value. So a refused swap is not false.
        if !self.ask(verb, &values)? {
            let of_trial = self.unfit(verb, "a yes for the {version} that it had just read");
            return Err(Setback {
                of_work: Failure::Rejected("the service has another version of the key".into()),
                of_trial,
                status: None,
            });
        }
        Ok(if verb == Verb::Swap { Output::Held(true) } else { Output::Done })
    }

    /// Blames a template for the last response.
    pub(super) fn unfit(&self, verb: Verb, expected: &str) -> Failure {
        self.settings.request(verb).unfit(expected, self.trial.as_ref().map_or("", |trial| &trial.last))
    }
}
