//! The integration tests of the workspace. `cargo test --workspace` runs them.
//!
//! | module | content |
//! |---|---|
//! | `architecture` | rules for dependencies and sources |
//! | `bad_input` | unusable input: one line on stderr, an exit code, and no effect |
//! | `cached_facts` | a fact about bytes that only the page cache has |
//! | `call_checkers` | each ready-made checker judges callers |
//! | `causes` | what the shrinker keeps of a protocol's failure, and the states in its report |
//! | `check` | the output of a failing `check()` |
//! | `choices` | choices of the operating system in reports and failures |
//! | `commands` | exit codes, failure blocks and files of the commands |
//! | `coverage` | coverage goals and health checks |
//! | `cycles` | sibling modules do not import each other in a cycle |
//! | `determinism` | two processes compute the same digests |
//! | `documents` | links, and the indexes of the manual and of the examples |
//! | `export` | the export of the files that a crash has left |
//! | `ext4` | whether a failure also happens on ext4 |
//! | `histories` | shrinking of violations in client histories |
//! | `ignored_properties` | properties whose violations do not end a run |
//! | `inspection` | commands that look into one failure |
//! | `journal` | a boot finds exactly the durable records of a log |
//! | `keep_going` | a scenario that goes on after a failure |
//! | `known_failures` | known failures of third-party code |
//! | `leases` | the clocks of clients, and a bounded drift |
//! | `lifecycle` | stored cases: shrinking, comparison, migration and removal |
//! | `logs` | the log of hosted code in a trace |
//! | `lost_results` | kills, floods of failures, endless seeds, and exact commands |
//! | `median_seed` | the answers, restarts and longest outage of a typical seed |
//! | `models` | the workload of each client model, on a right server and on a forgetful one |
//! | `nights` | new, known and fixed failures, and the jobs of `campaign` |
//! | `no_contact` | campaigns whose clients never reach a node |
//! | `properties` | property tests of samples, seeds and cases |
//! | `protocols` | textbook bugs of Raft, CASPaxos and two-phase commit, by scripts and by variants |
//! | `raft` | the scenarios `raft` and `raft/partial` |
//! | `reports` | a program's text in JUnit XML, Markdown, HTML and printed commands |
//! | `ring` | the scenario `ring` |
//! | `shards` | shards and their merge |
//! | `shared_builds` | all cargo commands share their libraries |
//! | `silence` | the estimates for further seeds |
//! | `story` | stories of failures |
//! | `survival` | campaigns with a wrong survival budget |
//! | `transactions` | the isolation of a database with snapshots, under each level and workload |
//! | `warnings` | the parts of a test without effect |
//! | `sources` | a helper for tests that read the repository's code |
//!
//! Slow tests are in `xtask/tests/slow`, because they compile other projects.

mod architecture;
mod bad_input;
mod cached_facts;
mod call_checkers;
mod causes;
mod check;
mod choices;
mod commands;
mod coverage;
mod cycles;
mod determinism;
mod documents;
mod export;
mod ext4;
mod fresh_seeds;
mod histories;
mod ignored_properties;
mod inspection;
mod journal;
mod keep_going;
mod known_failures;
mod leases;
mod lifecycle;
mod logs;
mod lost_results;
mod median_seed;
mod models;
mod nights;
mod no_contact;
mod properties;
mod protocols;
mod raft;
mod released;
mod reports;
mod ring;
mod shards;
mod shared_builds;
mod silence;
mod sources;
mod story;
mod summary;
mod survival;
mod transactions;
mod warnings;

use tests::{program, registered};
