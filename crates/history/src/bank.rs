//! The judge of balances: each read shows the same total, and no negative balance.

use oracle::bank::Imbalance;
use serde_json::Value;

use crate::calls::{Invocations, Judge, feed};
use crate::event::{Client, Error, Event, Kind, Place, clipped, quoted};
use crate::options::Options;
use crate::page;
use crate::read::Events;
use crate::report::{Finding, Report, SHOWN_MAX};

struct Auditor {
    /// The total of `--initial`, or else that of the first read.
    total: Option<i128>,
    first: Option<Read>,
    /// The first wrong read, and its fault.
    wrong: Option<(Read, Imbalance)>,
    has_read: bool,
}

#[derive(Clone)]
struct Read {
    client: Client,
    invoked: Place,
    answered: Place,
    accounts: Vec<(String, i64)>,
}

pub(crate) fn judge(events: Events<'_>, options: &Options) -> Result<Report, Error> {
    let total =
        |initial: &Value| initial.as_i64().map(i128::from).map_or_else(|| accounts(initial).map(|all| sum(&all)), Ok);
    let total = options.initial.as_ref().map(total).transpose().map_err(|cause| format!("--initial: {cause}"))?;
    let mut auditor = Auditor { total, first: None, wrong: None, has_read: false };
    let counts = feed(events, Invocations::Recorded, &mut auditor)?;
    let finding = match auditor {
        Auditor { wrong: Some((wrong, imbalance)), total: Some(total), first, .. } => {
            let (first, fault) = match imbalance {
                Imbalance::Negative(at) => {
                    (None, format!("the balance of account {} is negative", wrong.accounts[at].0))
                }
                _ => (first, format!("the total is {}, and not {total}", sum(&wrong.accounts))),
            };
            let heading =
                |read: &Read| format!("{}: client {}", counts.span(read.invoked, Some(read.answered)), read.client);
            let reads: Vec<_> = first.iter().chain([&wrong]).map(|read| (heading(read), &read.accounts[..])).collect();
            let mut explanation: Vec<String> =
                reads.iter().map(|(heading, all)| format!("{heading} read {}", shown(all))).collect();
            explanation.last_mut().into_iter().for_each(|last| last.push_str(&format!(", but {fault}")));
            Finding::Violated { explanation, html: options.view.then(|| page::balances(&fault, &reads)) }
        }
        Auditor { has_read: false, .. } => Finding::Unjudged("no read has an answer"),
        _ => Finding::Holds(""),
    };
    Ok(Report { promise: "balanced", counts, finding })
}

impl Judge for Auditor {
    /// The place of a read.
    type Open = Option<Place>;

    fn invoke(&mut self, event: Event) -> Result<Option<Place>, String> {
        match event.operation.as_str() {
            "read" => Ok(Some(event.place)),
            "transfer" => Ok(None),
            _ => event.unknown_operation("read, transfer"),
        }
    }

    fn answer(&mut self, open: Option<Place>, event: Event) -> Result<(), String> {
        let Some(invoked) = open.filter(|_| event.kind == Kind::Ok) else { return Ok(()) };
        let read = Read { accounts: accounts(event.result()?)?, client: event.client, invoked, answered: event.place };
        self.has_read = true;
        let total = *self.total.get_or_insert_with(|| sum(&self.first.insert(read.clone()).accounts));
        let balances: Vec<i64> = read.accounts.iter().map(|(_, balance)| *balance).collect();
        if self.wrong.is_none() {
            self.wrong = Imbalance::of(&balances, total).map(|imbalance| (read, imbalance));
        }
        Ok(())
    }
}

/// Reads the balances by account, or in a list. A missing balance is no money.
fn accounts(value: &Value) -> Result<Vec<(String, i64)>, String> {
    let mut named: Vec<(String, &Value)> = match value {
        Value::Object(accounts) => accounts.iter().map(|(name, balance)| (name.clone(), balance)).collect(),
        Value::Array(balances) => (0_u32..).map(|number| number.to_string()).zip(balances).collect(),
        Value::Null => Vec::new(),
        other => return Err(format!("expected the balances of all accounts, received {}", quoted(other))),
    };
    // Account 10 comes after account 9.
    named.sort_by_key(|(name, _)| name.len());
    let account = |(name, balance): (String, &Value)| match balance.as_i64() {
        Some(balance) => Ok((name, balance)),
        None => Err(format!("expected an integer as a balance, received {}", quoted(balance))),
    };
    named.into_iter().filter(|(_, balance)| !balance.is_null()).map(account).collect()
}

fn sum(accounts: &[(String, i64)]) -> i128 {
    accounts.iter().map(|(_, balance)| i128::from(*balance)).sum()
}

fn shown(accounts: &[(String, i64)]) -> String {
    let accounts: Vec<String> = accounts.iter().map(|(name, balance)| format!("{name}: {balance}")).collect();
    format!("{{{}}}", clipped(accounts.join(", "), SHOWN_MAX))
}
