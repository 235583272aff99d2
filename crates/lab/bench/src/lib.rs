//! The speed of this project's code, as ratios to other code measured in the same run.
//!
//! An absolute time says more about the machine and its other users than about the code: on a shared machine it varies
//! by a third within minutes. So each benchmark runs in turns with *peers*, which are published crates, and with a *floor*, the
//! simplest code for the same work. The report shows the median of the ratios.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `command` | the command line |
//! | `suite` | the benchmarks by name |
//! | `report` | the results as a table, as JSON, and in `docs/results/performance.md` |
//! | `waits` | whole commands and builds, with a small input and a ten times larger one |
//! | `campaigns` | `cargo xtask fuzz` and `shrink` |
//! | `ping_pong` | our engine beside a bare heap and `turmoil` |
//! | `cores` | our Raft core beside two others and a bare loop |
//! | `rings`, `ring_floor` | our ring beside sorted points with an index, and how evenly it spreads keys |
//! | `steady` | long runs without faults: their allocations, and the cost of late events |
//! | `histories`, `history_floor`, `recording` | our search for linearizability beside a plain one |
//! | `logs` | histories with known verdicts: generated ones, and those of other projects |
//! | `transactions` | our analysis of isolation beside `adya`: the speed, and a test of the verdicts |
//! | `tokio_programs` | async programs under our simulation, beside `turmoil` |
//! | `hosted` | the tests of hosted programs, and idle members of etcd |
//! | `servers` | packaged servers beside their own work, their cold starts and the real kernel |
//! | `instructions` | the recorded instruction counts that CI checks |
//! | `callgrind` | the instructions of a program, in total and by layer |
//! | `turns`, `row` | several sides with the same work, measured in turns, and the result |
//! | `release` | release builds of the program `squall` |
//! | `heap`, `shell` | an allocator that counts; files and other programs |

mod callgrind;
mod campaigns;
mod command;
mod cores;
mod heap;
mod histories;
mod history_floor;
mod hosted;
mod instructions;
mod logs;
mod ping_pong;
mod recording;
mod release;
mod report;
mod ring_floor;
mod rings;
mod row;
mod servers;
mod shell;
mod steady;
mod suite;
mod tokio_programs;
mod transactions;
mod turns;
mod waits;

pub use command::run;
