//! Names for the other crates of Squall, by the paths of their modules. Any version may change those that `squall-async` does not export.

pub mod builder {
    pub use crate::builder::{budgets, group, program, version};
}

pub mod checks {
    pub use crate::checks::{activity, assertions, linearizability};
}

#[cfg(feature = "breakpoints")]
pub mod code {
    pub use crate::code::{backtrace, report};
}

pub mod context {
    pub use crate::context::{
        ClientCall, Host, ProgramContext, call_ordinals, group_of, group_position, knobs_mut, made_up_client,
        retain_members, set_host, version_position,
    };
}

pub mod diagnostics {
    pub use crate::diagnostics::{ending, streams};
}

pub mod host {
    pub use crate::host::{
        Hosted, SnapshotRequests, blueprint, choices, delays, disk, errors, event, exit, experiment, listener,
        periodic, points, real_files, restart, shared, supervisor, transcript, vanished,
    };
}

pub mod launch {
    pub use crate::launch::{container, fingerprints, keys, layout, nurseries, setup};
}

pub mod operation {
    pub use crate::operation::ClientOperation;
}

pub mod postgres {
    pub use crate::postgres::{INITDB_OPTIONS, newest_with};
}

pub mod record {
    pub use crate::record::{ProgramFact, Recorded, fact, is_returned, is_sentence, reached, recorded};
}

pub mod stock {
    pub use crate::stock::{DiskAssumption, Durability, KnownStartFailure, POSTGRES, REDIS, StockDatabase};
}

pub mod storage {
    pub use crate::storage::{AsyncKeyValue, Batch, CrashTest, Error, KeyValue, Result, Scan, test, test_async};
}

pub mod supervision {
    pub use crate::supervision::{
        health, known, pattern, policy, recovery, reported, restarts, server, sign, stages, startup,
    };
}

pub mod user_cache {
    pub use crate::user_cache::folder;
}

pub mod vocabulary {
    pub use crate::vocabulary::{Vocabulary, addresses, packet};
}
