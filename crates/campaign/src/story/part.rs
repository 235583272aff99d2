//! The report of a failed [part](crate::parts). Its judge tells the cause and the output, so the events of the engine would add nothing.

use sim::{Record, Remark};

use super::block::RunFacts;
use super::opening::Account;
use super::{FailureReport, ReplayCommand};
use crate::figure::Figures;
use crate::run::Failure;
use crate::run::failure::Rerun;

impl FailureReport {
    /// Completes a brief report.
    pub(super) fn of_part(
        mut self,
        failure: &Failure,
        story: &Figures,
        rerun: &Rerun,
        replay: &ReplayCommand,
    ) -> FailureReport {
        let account = || Account { lines: Vec::new(), details: story.clone() };
        (self.opening, self.cause) = (account(), account());
        let shrunk = failure.stored.shrunk.clone();
        let is_delay = |record: &&Record| matches!(record.remark(), Some(Remark::Delay { .. }));
        let first = rerun.records.iter().flatten().find(is_delay).filter(|_| shrunk.is_some());
        let option =
            first.and_then(|it| replay.setting("--break", "SIM_BREAK").map(|name| format!("{name} {}", it.event)));
        let debug =
            option.map(|option| ("debug:", format!("replay with {option} to stop a debugger before the first delay")));
        self.block.facts = Some(RunFacts {
            shrunk: shrunk.map(|shrunk| (shrunk, failure.shrink_time)),
            clues: debug.into_iter().collect(),
            ..RunFacts::default()
        });
        self
    }
}
