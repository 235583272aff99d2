//! The commands that only a scenario file has.
//!
//! | module | holds |
//! |---|---|
//! | here | a run without faults |
//! | `console` | `squall run` |
//! | `init` | `squall init` |

mod console;
pub(super) mod init;

use std::sync::Arc;

use programs::host::context::HostContext;
use programs::host::listener::OutputListener;
use sim::{Case, Outcome, Record, RunOptions, Seed};

use super::file::ScenarioFile;
use super::rehearsal;
use super::runtime::operator;

/// A run without faults.
struct CalmRun {
    case: Case,
    outcome: Outcome,
}

impl ScenarioFile {
    /// Runs a seed with a warm-up, and without faults, upgrades and optional choices of Linux. The operator does everything once.
    fn run_calmly(mut self, seed: Seed, listener: OutputListener, trace: &mut dyn FnMut(&Record)) -> CalmRun {
        self.description.rehearse();
        let operator = operator::of(&self.description);
        let scenario =
            self.build().with_context(|it| HostContext::edit(&mut it.shared).listener = Some(Arc::new(listener)));
        let mut case = rehearsal::case(&scenario, seed);
        operator.rehearse(&mut case.plan, &case.nodes, seed);
        let mut options = RunOptions { trace: Some(trace), ..RunOptions::default() };
        let outcome = scenario.run(&case, &mut options).expect("the case of a seed fits its scenario");
        CalmRun { case, outcome }
    }
}
