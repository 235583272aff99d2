//! Tests of the core through its public interface.
//!
//! | module | contents |
//! |---|---|
//! | `driver` | a single node with hand-made inputs |
//! | `cluster` | several nodes with messages, disks and crashes under a test's control; it checks Raft's properties after every step |
//! | `election`, `steadiness`, `durability`, `following`, `leading`, `leases`, `recovery`, `boundary` | single nodes, by subject |
//! | `scenarios` | clusters in known situations |
//! | `budgets` | limits on messages and bytes |
//! | `transcripts` | clusters driven by readable files of commands and expected output |
//! | `chaos` | clusters under many random schedules |
//! | `exhaustive` | a small cluster under every schedule, up to a number of events |

mod boundary;
mod budgets;
mod chaos;
mod cluster;
mod driver;
mod durability;
mod election;
mod exhaustive;
mod following;
mod leading;
mod leases;
mod recovery;
mod scenarios;
mod steadiness;
mod transcripts;
