//! The supervisors of nodes and clients, and the state of a run that they share. They extend those of `programs::supervision`.
//!
//! | module | holds |
//! |---|---|
//! | `client` | the stages of a client's machine |
//! | `dialogue` | the operations and answers of one client program |
//! | `built_in` | the start of a built-in client, and mistakes in its URL |
//! | `visitor` | the visits of a built-in client to each of its servers |
//! | `traffic` | the default requests of HTTP |
//! | `suite` | the machine of a project's own tests |
//! | `localhost` | the servers that a suite or an application reaches there |
//! | `group` | the part of the model that the nodes of a group share |
//! | `node` | the stages of a node |
//! | `server` | what a file adds to the watch over a server: probes, commands and completion |
//! | `probe` | the command that tells whether a node is ready |
//! | `operator` | actions, joins, removals, test commands, and the check inside a node |
//! | `properties` | the checkers of a scenario |
//! | `output` | the lines that fail a run |
//! | `gaps` | the runs that test nothing |
//! | `progress` | how far a run has come |
//! | `turns` | the order of test commands |
//! | `volumes` | the files that a one-shot service hands on |
//! | `changes` | the nodes that leave or have left |
//! | `view` | the values of placeholders that depend on the run |

pub(super) mod built_in;
mod changes;
pub(super) mod client;
mod dialogue;
pub(super) mod gaps;
pub(super) mod group;
mod localhost;
mod node;
pub(super) mod operator;
mod output;
mod probe;
pub(super) mod progress;
pub(super) mod properties;
mod server;
mod suite;
pub(super) mod traffic;
mod turns;
pub(super) mod view;
mod visitor;
mod volumes;
