//! Ordinary programs under simulation.
// Elsewhere no program can be hosted.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "the programs know nothing of the simulation")]

mod addresses;
mod answers;
mod arranged;
mod assertions;
mod builder;
mod captures;
mod causes;
mod choices;
mod clocks;
mod conformance;
mod counting;
mod disks;
mod endings;
mod eventually;
mod executables;
mod export;
mod hangs;
mod kernel;
mod logs;
mod losses;
mod network;
mod pair;
mod pauses;
mod processes;
mod processors;
mod replicated;
mod report;
mod run;
mod scripts;
mod setup;
mod situations;
mod snapshots;
mod startup;
mod stops;
mod streams;
mod sweep;
mod system_calls;
mod tcp;
mod threads;
mod transactions;
mod udp;
mod upgrades;
mod work;
