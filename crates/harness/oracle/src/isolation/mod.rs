//! The isolation of transactions, judged by the answers to clients (Kingsbury and Alvaro, "Elle", VLDB 2020).
//!
//! Each write has a value of its own, so a read shows whom it depends on. A read of a list also shows the order of all earlier appends.
//! These dependencies form a graph (Adya 1999), and each [`Level`] forbids some of its cycles.
//!
//! [`Isolation`] judges the clients of any system during a run. [`History`] judges recorded transactions:
//!
//! ```
//! use oracle::isolation::{Access, History, Kind, Level, Transaction, Verdict};
//! use oracle::linearizability::Answer;
//!
//! // Write skew: each transaction finds one list empty, and appends to the other one.
//! let mut history = History::new(Level::Serializable);
//! history.invoke(1, &Transaction::new([Access::Read { key: 0 }, Access::Append { key: 1, value: 7 }]))?;
//! history.invoke(2, &Transaction::new([Access::Read { key: 1 }, Access::Append { key: 0, value: 8 }]))?;
//! assert_eq!(history.answer(1, Answer::Returned(vec![vec![]]))?, Verdict::Holds);
//! assert_eq!(history.answer(2, Answer::Returned(vec![vec![]]))?, Verdict::Violated);
//!
//! let anomaly = history.anomaly(&()).expect("the verdict says so");
//! assert_eq!(anomaly.kind, Kind::G2Item);
//! assert_eq!(anomaly.cycle[0].sentence, "T1 read [] from k0, without the 8 that T2 appended");
//! # Ok::<(), oracle::isolation::Misuse>(())
//! ```
//!
//! # Map
//!
//! Each module uses only those below it:
//!
//! | module | content |
//! |---|---|
//! | `checker` | the property, for a protocol whose clients run transactions |
//! | `history` | the transactions so far, judged with each answer |
//! | `explanation` | an anomaly in sentences |
//! | `cycle` | the shortest cycle |
//! | `registers`, `lists` | the dependencies that reads and writes of each datatype show |
//! | `dependencies` | the graph that a level demands to be acyclic |
//! | `order` | a topological order that is kept while edges arrive |
//! | `ledger` | the transactions and their accesses, by index |
//! | `anomaly`, `level`, `transaction` | the vocabulary, and the ready workloads |
//!
//! # Limits
//!
//! Each reported anomaly is real. With lists, none is missed; snapshot isolation needs a read of each append for that. Registers hide
//! the order of their writes, so some of their anomalies stay unseen.
//!
//! A history has at most 4 million dependencies, and 32 more for each access. Beyond that it remains unjudged.

mod anomaly;
mod checker;
mod cycle;
mod dependencies;
#[cfg(test)]
mod examples;
#[cfg(test)]
mod exhaustive;
mod explanation;
mod history;
mod ledger;
mod level;
mod lists;
mod order;
mod registers;
mod transaction;

pub use anomaly::{Anomaly, Dependency, Edge, Involved, Kind, Misuse, Names};
pub use checker::{Isolation, Transactional};
pub use history::{History, Verdict};
pub use level::Level;
pub use transaction::{Access, KEYS, Reads, Transaction};
