//! The released names at the root of the crate that only Squall itself needs. They are promised like all others, so none may go.
//! A new one belongs in `internal`.

#[doc(hidden)]
pub use crate::{
    case::model::{Action as PlanAction, DependencyFault, MemberStep, VersionStep},
    case::operator::{Membership, Operator, Pool, Site, Task},
    case::parts::{SWITCH_NOTE, THREAD_NOTE},
    case::stored::Names as ItemNames,
    case::stored::knobs::{
        DROPPED_SWITCHES, FIXED_FOLDER, FREE_KNOBS, FULL_VDSO, HEAVY_INTERVAL_MS, INPUT_PREFIX, LEARNED_PREFIX,
        VALUE_BYTES, free_knobs,
    },
    case::stored::labels::{
        ASSERTION_PREFIX, CLIENT_ATTEMPTS, CLIENT_CONTACTS, LIMIT_PREFIX, LONGEST_OUTAGE_NS, MEMBER_GOALS,
        OPERATOR_FACT, PROCESS_PREFIX, RESTARTS, SWITCHES, VERSION_PREFIX,
    },
    case::style::HeavyLoad,
    case::template::{Prefix, TestCommand},
    case::upgrades::Versions,
    engine::halt::{HALTED, Halt},
    engine::learning::repeat_with_knob,
    engine::panics::{SANITIZER, fail_by_sanitizer, halt},
    engine::process::file_system,
    judge::check::WarmUp,
    judge::context::{RunContext, RunState},
    vocabulary::interned,
};
