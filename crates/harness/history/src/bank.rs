//! The judge of balances: each read shows the same total, and no negative balance.

use serde_json::Value;

use crate::calls::{Invocations, Judge, feed};
use crate::error::{Cause, Error};
use crate::event::{Client, Event, Kind};
use crate::options::Options;
use crate::page;
use crate::place::Place;
use crate::quote::clipped;
use crate::read::Events;
use crate::report::{Conclusion, Report, SHOWN_MAX};

struct Auditor {
    /// The total of `--initial`, or else that of the first read.
    total: Option<i128>,
    first: Option<Read>,
    /// The first wrong read, after the one that it contradicts, and its fault.
    wrong: Option<(Vec<Read>, String)>,
    has_read: bool,
}

#[derive(Clone)]
struct Read {
    client: Client,
    invoked: Place,
    answered: Place,
    accounts: Vec<Account>,
}

/// A name, and a balance unless the read found none.
type Account = (String, Option<i64>);

pub(crate) fn judge(events: Events<'_>, options: &Options) -> Result<Report, Error> {
    let total =
        |initial: &Value| initial.as_i64().map(i128::from).map_or_else(|| accounts(initial).map(|all| sum(&all)), Ok);
    let total = options.initial.as_ref().map(total).transpose().map_err(|cause| Cause::Initial(Box::new(cause)))?;
    let mut auditor = Auditor { total, first: None, wrong: None, has_read: false };
    let counts = feed(events, Invocations::Recorded, &mut auditor)?;
    let conclusion = auditor.wrong.map_or(Conclusion::Holds(""), |(reads, fault)| {
        let heading =
            |read: &Read| format!("{}: client {}", counts.span(read.invoked, Some(read.answered)), read.client);
        let reads: Vec<_> =
            reads.iter().map(|read| (heading(read), shown(&read.accounts), sum(&read.accounts))).collect();
        let line = |(heading, accounts, _): &(String, Vec<[String; 2]>, _)| {
            let accounts: Vec<String> = accounts.iter().map(|account| account.join(": ")).collect();
            format!("{heading} read {{{}}}", clipped(accounts.join(", "), SHOWN_MAX))
        };
        let mut explanation: Vec<String> = reads.iter().map(line).collect();
        explanation.last_mut().into_iter().for_each(|last| last.push_str(&format!(", but {fault}")));
        Conclusion::Violated { explanation, html: options.view.then(|| page::balances(&fault, &reads)) }
    });
    Ok(Report { promise: "balanced", counts, keys: 0, has_read: auditor.has_read, conclusion })
}

impl Judge for Auditor {
    /// The place of a read.
    type Open = Option<Place>;

    fn invoke(&mut self, event: Event) -> Result<Option<Place>, Cause> {
        match event.operation.as_str() {
            "read" => Ok(Some(event.place)),
            "transfer" => Ok(None),
            _ => event.unknown_operation("read, transfer"),
        }
    }

    fn answer(&mut self, open: Option<Place>, event: Event) -> Result<(), Cause> {
        let Some(invoked) = open.filter(|_| event.kind == Kind::Ok) else { return Ok(()) };
        let read = Read { accounts: accounts(event.result()?)?, client: event.client, invoked, answered: event.place };
        self.has_read = true;
        let total = *self.total.get_or_insert_with(|| sum(&self.first.insert(read.clone()).accounts));
        let (first, fault) = match read.accounts.iter().find(|(_, balance)| balance.is_none_or(|balance| balance < 0)) {
            _ if self.wrong.is_some() => return Ok(()),
            _ if read.accounts.is_empty() => (None, "a bank has accounts".to_owned()),
            Some((name, None)) => (None, format!("account {name} has no balance")),
            Some((name, Some(_))) => (None, format!("the balance of account {name} is negative")),
            None if sum(&read.accounts) == total => return Ok(()),
            None => (self.first.take(), format!("the total is {}, and not {total}", sum(&read.accounts))),
        };
        self.wrong = Some((first.into_iter().chain([read]).collect(), fault));
        Ok(())
    }
}

/// Reads the balances by account, or in a list.
fn accounts(value: &Value) -> Result<Vec<Account>, Cause> {
    let mut named: Vec<(String, &Value)> = match value {
        Value::Object(accounts) => accounts.iter().map(|(name, balance)| (name.clone(), balance)).collect(),
        Value::Array(balances) => (0_u32..).map(|number| number.to_string()).zip(balances).collect(),
        Value::Null => Vec::new(),
        other => return Err(Cause::unexpected("the balances of all accounts", other)),
    };
    // Account 10 comes after account 9.
    named.sort_by_key(|(name, _)| name.len());
    let account = |(name, balance): (String, &Value)| match balance.as_i64() {
        None if !balance.is_null() => Err(Cause::unexpected("an integer as a balance", balance)),
        balance => Ok((clipped(name, SHOWN_MAX), balance)),
    };
    named.into_iter().map(account).collect()
}

fn sum(accounts: &[Account]) -> i128 {
    accounts.iter().filter_map(|(_, balance)| balance.map(i128::from)).sum()
}

fn shown(accounts: &[Account]) -> Vec<[String; 2]> {
    accounts
        .iter()
        .map(|(name, balance)| [name.clone(), balance.map_or("nothing".to_owned(), |it| it.to_string())])
        .collect()
}
