//! What the judge gives to the supervisor of one run.

use std::sync::Arc;

use programs::host::context::HostContext;
use sim::{Annex, RunContext, Shared};

use super::record::SharedRecord;
use super::schedule::Schedule;

/// The part of `squall test` in the context of a run.
#[derive(Clone)]
pub(super) struct TestContext {
    pub(super) schedule: Arc<Schedule>,
    pub(super) record: Arc<SharedRecord>,
}

impl TestContext {
    /// Creates the context of a run with an empty record.
    pub(super) fn new(schedule: Schedule) -> TestContext {
        TestContext { schedule: Arc::new(schedule), record: Arc::default() }
    }

    pub(super) fn of(shared: &Shared) -> &TestContext {
        HostContext::of(shared).annex.get().expect("the judge makes each run")
    }

    pub(super) fn add_to(&self, context: &mut RunContext) {
        HostContext::edit(&mut context.shared).annex = Annex::new(self.clone());
    }
}
