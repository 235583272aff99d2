//! The commands for each operation.

use std::collections::BTreeMap;

use super::connection::Connection;
use super::errors::Setback;
use super::resp::Reply;
use crate::operation::{Operation, Output};
use crate::{Bulk, Failure};

/// The most messages of one receive.
const BATCH: usize = 100;

pub(super) const OWN_NUMBER: &str = "a number that a client has written";

/// How a client takes messages from the lists.
pub(super) enum Consumer {
    /// It pops them, so a lost answer loses them.
    AtMostOnce,
    /// It reads them, and removes them at its next receive from the key. By then the harness has seen them. It holds the last batch of each key.
    AtLeastOnce(BTreeMap<u32, Vec<i64>>),
}

/// Returns the one key that an operation uses. The prefix keeps it apart from the data of an application.
pub(super) fn key_of(operation: &Operation<'_>) -> String {
    use Operation::*;
    match operation {
        Get { key } | Put { key, .. } | Append { key, .. } | Delete { key } | Swap { key, .. } => {
            format!("squall:{key}")
        }
        Count | Increase(_) | IncreaseAndCount(_) => "squall:counter".into(),
        Elements | ElementsAt(_) | Has(_) | Add(_) | Remove(_) => "squall:set".into(),
        Send { key, .. } | Receive { key } => format!("squall:messages:{key}"),
        Balances | Transfer { .. } | Transaction(_) => unreachable!("the scenario file refuses these models"),
    }
}

/// Makes one try.
pub(super) fn carry_out(
    operation: &Operation<'_>,
    key: &str,
    consumer: &mut Consumer,
    connection: &mut Connection,
) -> Result<Output, Setback> {
    let mut read = |command: &[&str]| connection.read(&[command]).map(|mut replies| replies.remove(0));
    Ok(match *operation {
        Operation::Get { .. } => {
            let reply = read(&["GET", key])?;
            Output::Text(connection.text(&reply)?)
        }
        Operation::Put { value, .. } => {
            let reply = connection.write(&["SET", key, value])?;
            connection.expect_ok(&reply).map(|()| Output::Done)?
        }
        Operation::Append { value, .. } => change(&["APPEND", key, value], connection)?,
        Operation::Delete { .. } => change(&["DEL", key], connection)?,
        Operation::Swap { from, to, .. } => Output::Held(connection.swap(key, from, to)?),

        Operation::Count => match read(&["GET", key])? {
            Reply::Nil => Output::Number(0),
            reply => Output::Number(number(&reply, connection)?),
        },
        Operation::Increase(amount) => change(&["INCRBY", key, &amount.to_string()], connection)?,
        Operation::IncreaseAndCount(amount) => {
            Output::Number(integer(&["INCRBY", key, &amount.to_string()], connection)?)
        }

        Operation::Elements | Operation::ElementsAt(_) => {
            let mut elements = numbers(&read(&["SMEMBERS", key])?, connection)?;
            elements.sort_unstable();
            Output::Numbers(elements)
        }
        Operation::Has(element) => match read(&["SISMEMBER", key, &element.to_string()])? {
            Reply::Integer(count @ (0 | 1)) => Output::Held(count == 1),
            reply => return Err(connection.unexpected(&reply, "0 or 1").into()),
        },
        Operation::Add(element) => change(&["SADD", key, &element.to_string()], connection)?,
        Operation::Remove(element) => change(&["SREM", key, &element.to_string()], connection)?,

        Operation::Send { message, .. } => change(&["RPUSH", key, &message.to_string()], connection)?,
        Operation::Receive { key: number } => Output::Numbers(match consumer {
            Consumer::AtMostOnce => match connection.write(&["LPOP", key, &BATCH.to_string()])? {
                Reply::Nil => Vec::new(),
                reply => numbers(&reply, connection)?,
            },
            Consumer::AtLeastOnce(batches) => {
                let batch = batches.entry(number).or_default();
                *batch = replace_batch(key, batch, connection)?;
                batch.clone()
            }
        }),
        Operation::Balances | Operation::Transfer { .. } | Operation::Transaction(_) => {
            unreachable!("the scenario file refuses these models")
        }
    })
}

/// Overwrites the fields of one hash, so the memory of the server stays bounded. The braces give it the shard of the operation.
pub(super) fn store_bulk(bulk: Bulk, key: &str, connection: &mut Connection) -> Result<(), Setback> {
    let ((rows, value), key) = (bulk.rows(), format!("squall:bulk{{{key}}}"));
    let fields = Vec::from_iter((0..rows).map(|row| row.to_string()));
    let command = ["HSET", &key].into_iter().chain(fields.iter().flat_map(|field| [field.as_str(), &value]));
    connection.write(&Vec::from_iter(command)).map(drop).map_err(Setback::without_effect)
}

/// Removes the delivered messages, and returns the next ones.
///
/// It removes them by value. `LTRIM` would remove others if a lost request arrived late, or if another client had been faster.
fn replace_batch(key: &str, delivered: &[i64], connection: &mut Connection) -> Result<Vec<i64>, Setback> {
    let (delivered, last) = (Vec::from_iter(delivered.iter().map(i64::to_string)), (BATCH - 1).to_string());
    let removals = delivered.iter().map(|message| ["LREM", key, "1", message]);
    let commands = Vec::from_iter(removals.chain([["LRANGE", key, "0", &last]]));
    let replies = connection.read(&Vec::from_iter(commands.iter().map(|command| &command[..])))?;
    Ok(numbers(&replies[delivered.len()], connection)?)
}

fn change(command: &[&str], connection: &mut Connection) -> Result<Output, Setback> {
    integer(command, connection).map(|_| Output::Done)
}

fn integer(command: &[&str], connection: &mut Connection) -> Result<i64, Setback> {
    match connection.write(command)? {
        Reply::Integer(integer) => Ok(integer),
        reply => Err(connection.unexpected(&reply, "an integer").into()),
    }
}

fn number(reply: &Reply, connection: &Connection) -> Result<i64, Failure> {
    let number = reply.text().and_then(|text| text.parse().ok());
    number.ok_or_else(|| connection.unexpected(reply, OWN_NUMBER))
}

fn numbers(reply: &Reply, connection: &Connection) -> Result<Vec<i64>, Failure> {
    match reply {
        Reply::Array(items) => items.iter().map(|item| number(item, connection)).collect(),
        _ => Err(connection.unexpected(reply, "an array")),
    }
}
