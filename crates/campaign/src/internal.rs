//! Names for the other crates of Squall. Any version may change them.

pub use crate::diagnosis::mistake::{mistake_of, refuse_mistake, refuse_test};
pub use crate::diagnosis::{
    AwaitedIncident, Diagnosis, NodeCondition, RecoveryGap, Shortfall, UnrecoveredNode, messages_to_match,
};
pub use crate::environment::date::{parse as parse_date, resolve as resolve_date};
pub use crate::environment::outputs;
pub use crate::environment::wall::Stopwatch;
pub use crate::environment::{halt_if_abandoned, on_this_machine, shell_quoted};
pub use crate::exit::Exit;
pub use crate::first_run::{LastLines, first_run};
pub use crate::inert::inert;
pub use crate::report::flaky::count_tests;
pub use crate::report::gaps::Gap;
pub use crate::run::boots::SuiteMemo;
pub use crate::run::command::{with_command, with_other_commands};
pub use crate::run::errors::{
    DependencyRequest, ErrorLog, Examination, Excuse, INCIDENT_FAILURE, IncidentKind, IncidentRules, OpenConnection,
    OperationNews, Reaction, RequestId, RequestTimings, Route, RouteEntry, RouteTally, RunErrors, ServerError,
    TestTally, first_fault, without_faults,
};
pub use crate::run::flaky::{
    CalmFailure, CalmTests, DELAY_NOTE, EndsAtResult, ListedDelay, TEST_FAILED, TEST_HUNG, TestId, TestNews,
};
pub use crate::run::{CONTENT_MARK, ForReport, TIMED_BITS, run_diagnosed};
pub use crate::runner::VariantEvents;
pub use crate::scenario::builder::{BoxedBuilder, boxed, default_arrange, default_seeds};
pub use crate::scenario::judged::{JudgedRun, Reruns, judged_by};
pub use crate::scenario::{Notes, refusing_given_seeds, settled_by};
pub use crate::secrets::{Origin, note_arguments, note_dotenv, note_public, note_variable};
pub use crate::sorting::{map_of, sort_by_key, try_map_of};
pub use crate::story::Clues;
pub use crate::sweep::{NEEDS_WHOLE_RUN, calm_case};

/// The parts from which a program builds its command line.
#[cfg(feature = "cli")]
pub mod cli {
    pub use crate::cli::args::{
        Command, Corpus, Explain, Fuzz, Ignored, Jobs, List, Merge, Replay, Shrink, Twin, TwinSeeds, View, Why,
        duration,
    };
    pub use crate::cli::color::print;
    pub use crate::cli::handover::skip_to_marker;
    pub use crate::cli::progress::{deferring_signals, is_interrupted};
    pub use crate::cli::results::cases_of;
    pub use crate::cli::tree::{assert_examples, examples, parse, refuse, with_examples};
    pub use crate::corpus::{command_of, list as cases_of_scenario, list_all as all_cases};
}
