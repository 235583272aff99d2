//! The command `history` judges recorded operations of clients, from Jepsen, Maelstrom, Porcupine or your own test.
//!
//! `docs/guides/checking/recorded-histories.md` describes the files. The checkers are those of [`oracle`].
//!
//! ```
//! use campaign::cli::Exit;
//!
//! assert_eq!(history::main("cargo squall", ["--help".into()].into_iter()), Exit::Clean);
//! ```
//!
//! # Map
//!
//! Each module uses only those below it:
//!
//! | module | content |
//! |---|---|
//! | `command` | the files, the verdicts and the exit code |
//! | `judge` | the judgement of one text |
//! | `objects`, `transactions`, `bank` | the judges of linearizability, of isolation, and of balances |
//! | `page` | the page of `--view` |
//! | `report` | the result for one text |
//! | `guess` | the model that fits a history |
//! | `calls` | the invocation of each answer |
//! | `options` | the model, the level and the initial value |
//! | `read` | the formats of files |
//! | `event` | one event of a client |
//! | `error` | why a file cannot be judged |
//! | `place`, `quote` | the place of an event, and a text from the file, for messages |
//! | `tests` | whole files, also damaged ones |

mod bank;
mod calls;
mod command;
mod error;
mod event;
mod guess;
mod judge;
mod objects;
mod options;
mod page;
mod place;
mod quote;
mod read;
mod report;
#[cfg(test)]
mod tests;
mod transactions;

pub use command::{PURPOSE, main};

pub use self::command::Arguments;

/// The example in the help of the command.
pub const EXAMPLE: &str = "history store/latest/history.edn --model register";
