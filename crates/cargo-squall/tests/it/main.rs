//! The program `squall`, as its users run it.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod boots;
mod breakpoints;
mod commands;
mod compose;
mod coverage;
mod dates;
mod endless;
mod folder;
mod gaps;
mod images;
mod inputs;
mod inspection;
mod known;
mod limits;
mod line;
mod messages;
mod mistakes;
mod needs;
mod operator;
mod output;
mod pauses;
mod plans;
mod processes;
mod promises;
mod recovery;
mod released;
mod reports;
mod sanitizers;
mod scenarios;
mod schema;
mod starts;
mod templates;
mod unstartable;
mod variations;
mod writeback;
