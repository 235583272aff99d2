//! Names for the other crates of Squall. Any version may change them.

pub use crate::case::fit::is_refused_for_a_knob;
pub use crate::case::model::Revision;
pub use crate::case::spec::{has_crash_models, has_executables, is_hosted, is_instrumented, prescribes_faults};
pub use crate::case::stored::ids::FIRST_OF_BRANCH;
pub use crate::case::stored::{diagnosis_names, knobs, labels, test_names};
pub use crate::case::style::{after_warm_up, healing_all, with_graceful_stops};
pub use crate::case::swarm::arranged::order_before_boot;
pub use crate::case::variant::is_disturbance;
pub use crate::engine::closures::{EachFact, NodeProperty};
pub use crate::engine::panics::fail_with;
pub use crate::engine::probe::{Probe, StrikeListener};
pub use crate::engine::process::journal::{Found, Journal, Tail};
pub use crate::engine::process::{
    assume_atomic_sectors, assume_ext4, delay_restart, end_disk_excuse, renew_disk, revision, set_grace, set_unserved,
};
pub use crate::engine::relay::LiveTrace;
pub use crate::engine::state_log::{Describer, NodeState, SMALL_CLUSTER_MAX, StateLog};
pub use crate::engine::world::{AwaitedClients, step_of_script};
pub use crate::event::debug_text::abridged_state;
pub use crate::event::{FileFate, Loss, NameFate, Note, Writes};
pub use crate::explain::shrink::premise::{Premise, with_random_arrangement};
pub use crate::explain::shrink::with_patience;
pub use crate::explain::story::starvation::{STARVATION_MIN, Starvations};
pub use crate::explain::story::{hear_state, inferring_changes, with_inputs, wording};
pub use crate::judge::boxed::{BoxedChecks, BoxedSurvival};
pub use crate::judge::claim::{ClaimLog, EngineClaim, LoggedClaim, overdue_message};
pub use crate::vocabulary::{is_of_engine, property_of};

/// The decoded form of a plan. Code that reads or edits items uses it, because a stored item can be in disguise.
pub mod model {
    pub use crate::case::model::{
        Action, Cue, DependencyFault, DependencyFaults, Item, Moment, Onset, Plan, READ_TIMEOUT_MAX, Trigger, Wording,
    };
    pub use crate::engine::world::fault::NamedMessage;
}

/// The parts of a protocol test that its builder puts together.
pub mod protocol {
    pub use crate::case::protocol::ProtocolSpec;
    pub use crate::case::spec::{protocol_spec, set_protocol_spec};
    pub use crate::engine::process::caller::{Calling, FinalCallCount};
    pub use crate::engine::process::config::Configs;
    pub use crate::engine::process::kinds::{Either, FirstNumbers};
    pub use crate::engine::script::ScriptFn;
    pub use crate::engine::world::warnings::Explicit;
    pub use crate::judge::calls::{AnyCalls, AnyValue, CallChecks, FinalCalls};
}

/// The dense variants of the seeds of state machines.
pub mod dense {
    pub use crate::case::swarm::dense::{Attack, Cues, is_dense, variant};
}

/// The files that several processes share.
pub mod sharing {
    pub use crate::engine::process::sharing::{SharedFile, SharedFiles, publish, wake};
}

/// The points of a run, and the variants that strike them.
pub mod sweep {
    pub use crate::case::point::{
        CHILD_WORK, FaultPlace, Occurrence, Passage, PointClass, PointKey, PointKind, Purpose, REST, Sighting,
        THREAD_WORK,
    };
    pub use crate::case::shape::Shape;
    pub use crate::case::variant::{
        Base, HEAL_HORIZON_NS, REPETITIONS, Sequel, Strike, Sweeps, Tail, demands_periodic_requests, is_calm, is_swept,
        is_variant, make_calm, struck_points,
    };
    pub use crate::engine::point_log::PointLog;
    pub use crate::engine::process::Interference;
    pub use crate::engine::process::points::{add_work, end_variant, pass_point, take_interference, watches_points};
}

/// Tells that a process has closed a file that it had truncated to zero.
pub fn close_file<P: crate::Protocol>(disk: &mut crate::file_system::FileSystem<'_, '_, P>, file: crate::File) {
    disk.close(file);
}

/// Gives the next record of a run to the names of its files.
pub fn follow_files(names: &mut crate::FileNames, record: &crate::Record) {
    names.follow(record);
}
