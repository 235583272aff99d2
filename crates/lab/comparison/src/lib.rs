//! Raft, Multi-Paxos, Zab and omnipaxos in one set of experiments. The result is `RESULTS.md` in this package.
//!
//! # Map
//!
//! Each module uses only those below it:
//!
//! | module | holds |
//! |---|---|
//! | `experiments` | one file for each section of the document: its runs, its tables, and the claims of its text |
//! | `report` | figures, tables and charts; `document.md` has the text |
//! | `trial` | one run: the cluster, its clients and its faults |
//! | `contender` | the protocols with their settings |
//! | `lab` | the nodes and clients of all protocols, and the events of a run |

#![forbid(unsafe_code)]
#![deny(clippy::float_arithmetic)]

mod contender;
mod experiments;
mod lab;
mod report;
mod trial;

use std::path::PathBuf;

use campaign::Base;

pub use self::report::Report;

/// The base of the document in the repository.
pub const DEFAULT_BASE: &str = "1";

/// Returns the directory of this package, which holds the document and its charts.
pub fn directory() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

impl Report {
    /// Runs all experiments. `begins` gets the name of each.
    ///
    /// # Panics
    /// If a protocol violates agreement, validity or integrity, or elects no leader without faults.
    pub fn measure(base: Base, mut begins: impl FnMut(&str)) -> Report {
        let mut draft = report::Draft::new(base);
        for (name, experiment) in experiments::ALL {
            begins(name);
            experiment(base, &mut draft);
        }
        draft.finish()
    }
}
