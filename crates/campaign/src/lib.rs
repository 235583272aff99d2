//! Runs many seeds of a simulated system, in `cargo test` or from the command line.
//!
//! ```
//! use std::time::Duration;
//!
//! use sim::{Checker, Io, Judgement, NodeId, Observed, Process, Protocol, Refusal, Time};
//!
//! // The system: each node greets every other node once.
//! #[derive(Clone, Debug, Hash)]
//! struct Greeting;
//! impl sim::Payload for Greeting {}
//!
//! #[derive(Clone, Debug, Hash)]
//! struct Greeted(NodeId);
//! impl sim::Fact for Greeted {
//!     fn label(&self) -> &'static str {
//!         "greeted"
//!     }
//! }
//!
//! struct Hello;
//! impl Protocol for Hello {
//!     type Message = Greeting;
//!     type Fact = Greeted;
//!     type Operation = ();
//!     type Reply = ();
//! }
//!
//! struct Greeter;
//! impl Process for Greeter {
//!     type Protocol = Hello;
//!     fn boot(io: &mut Io<'_, Hello>) -> Result<Self, Refusal> {
//!         for peer in io.nodes().to_vec() {
//!             if peer != io.id() {
//!                 io.send(peer, Greeting);
//!             }
//!         }
//!         Ok(Greeter)
//!     }
//!     fn on_message(&mut self, from: NodeId, _: Greeting, io: &mut Io<'_, Hello>) {
//!         io.fact(Greeted(from));
//!     }
//!     fn on_deadline(&mut self, _: &mut Io<'_, Hello>) {}
//!     fn next_deadline(&self) -> Option<Time> {
//!         None
//!     }
//! }
//!
//! // The property: no node greets itself.
//! #[derive(Clone, Default)]
//! struct NeverItself;
//! impl Checker<Hello> for NeverItself {
//!     fn observe(&mut self, observed: &Observed<'_, Hello>) -> Judgement {
//!         let Some(Greeted(from)) = observed.fact() else { return Judgement::Irrelevant };
//!         Judgement::holds_if(*from != observed.node, || sim::Flaw {
//!             explanation: format!("{from} greeted itself"),
//!             witnesses: vec![observed.witness(0)],
//!         })
//!     }
//! }
//!
//! // In a project, put this into a `#[test]`.
//! campaign::scenario::<Greeter>("hello")
//!     .nodes(2..=4)
//!     .safety(Duration::from_millis(100)..=Duration::from_secs(1))
//!     .checker("never_itself", NeverItself)
//!     .check();
//! ```
//!
//! # Variables
//!
//! Variables such as `SIM_SEED`, `SIM_CASE` and `SIM_SEEDS` control each test with `check()`. The reference
//! `docs/reference/command-line.md` in the repository lists them all.
//!
//! # Map
//!
//! Each module uses only those below it:
//!
//! | module | holds |
//! |---|---|
//! | `check` | `check()` for tests, to which `cargo squall` can hand a command; given seeds for other test tools |
//! | `cli` | feature `cli`: the commands |
//! | `first_run` | the run that a scenario makes before its command begins |
//! | `exit` | the exit codes of the commands |
//! | `pipeline` | the way of `check()`, `fuzz` and `merge` through stored cases, fresh seeds and their failures |
//! | `corpus` | the stored cases |
//! | `view` | a page that shows one run |
//! | `export` | the files that the restarts of one run have found |
//! | `halt` | a run as far as one moment |
//! | `story` | the report of a failure |
//! | `runner` | many seeds on several threads |
//! | `report` | the merged results: failures, incidents, coverage, health, recovery times, behaviours |
//! | `systematic` | single faults and pairs at each distinct step of a short run |
//! | `rows` | text for a terminal, with the tones of its first words |
//! | `logs` | the lines that the processes of one run print |
//! | `run` | one run: its inputs, its incidents, its failure, and the shrinker |
//! | `scenario` | a system under test with its expectations |
//! | `request` | what a campaign asks of the judges and the hosted programs of a run |
//! | `visit` | the command that runs inside of a node at a halt |
//! | `last_lines` | the end of the output of a first run |
//! | `search` | the interface of a strategy that proposes further cases |
//! | `tally` | what a search adds to a report |
//! | `table` | a table of graded results |
//! | `fields` | JSON fields that only a search knows |
//! | `points` | what such a search has tried |
//! | `errors` | the errors of the servers in one run |
//! | `parts` | runs whose independent parts fail separately |
//! | `stored` | a case with its expected result and its origin |
//! | `real_inputs` | the real files on which runs depend |
//! | `health_check` | the table of health checks |
//! | `triage` | whether two failures are the same |
//! | `promise` | the plain words for each property of Squall |
//! | `code_coverage` | the lines and functions that a campaign has run |
//! | `memo` | the snapshots and recordings that runs share |
//! | `environment` | variables, files, wall time |
//! | `figure` | the parts of an explanation that a page draws |
//! | `text` | the output of a program as plain text |
//! | `inert` | text that the runner of a CI job does not take for a command |
//! | `secrets` | text without passwords and tokens |
//! | `template` | a line without its numbers, times and ids |
//! | `expected` | the error of each parser |
//! | `quantity` | readable numbers and times |

// It comes first, so that its macros apply to all other modules.
#[macro_use]
mod inert;

mod check;
#[cfg(feature = "cli")]
pub mod cli;
pub mod code_coverage;
mod corpus;
mod environment;
mod errors;
mod exit;
mod expected;
mod export;
mod fields;
pub mod figure;
mod first_run;
mod halt;
mod health_check;
mod last_lines;
mod logs;
mod memo;
pub mod parts;
mod pipeline;
mod points;
mod promise;
mod quantity;
mod real_inputs;
mod report;
mod request;
mod rows;
mod run;
mod runner;
mod scenario;
pub mod search;
mod secrets;
mod stored;
mod story;
mod systematic;
pub mod table;
pub mod tally;
mod template;
mod text;
mod triage;
mod view;
mod visit;

pub use check::{CheckError, SeedRun, skip_test};
pub use corpus::{Unreadable, read as read_case};
pub use environment::date::{WrongDate, parse as parse_date, resolve as resolve_date};
pub use environment::wall::Stopwatch;
pub use environment::{
    Base, DEFAULT_SEEDS, Place, STEP_LIMIT, Watchdog, WrongVariable, file, halt_if_abandoned, on_this_machine, outputs,
    parse_seed, shell_line, shell_quoted, show_progress,
};
pub use errors::{
    ErrorKey, ErrorLog, IncidentKind, IncidentRules, OpenConnection, RunErrors, ServerError, Severity, Verdicts,
    first_fault, without_faults,
};
pub use exit::Exit;
pub use expected::Expected;
pub use fields::Fields;
pub use first_run::first_run;
pub use health_check::HealthCheck;
pub use inert::inert;
pub use last_lines::LastLines;
pub use memo::Memo;
pub use points::{SweptPoint, UntestedValues};
pub use quantity::{Span, counted, in_words};
pub use real_inputs::{CONTENT_MARK, ReadFiles, RealInputs, TIMED_BITS};
pub use report::{
    Behaviours, Closest, Count, Failed, FaultTotal, GoalState, GoalTotal, HEALTH_SEEDS, HarnessError, Recoveries,
    Report, ShardReport, Sought, Undecided, Unrecoverable, Warning,
};
pub use request::RunRequest;
pub use rows::Rows;
pub use run::{Failure, FailureClass, RunError, SHRINK_EVENTS_MAX, SHRINK_TIME, Shrinking, boots, refuse_mistake};
pub use runner::{Campaign, Shard};
pub use scenario::builder::{BoxedBuilder, boxed, default_arrange, default_seeds};
pub use scenario::command::{with_command, with_other_commands};
pub use scenario::judged::{JudgedRun, Reruns, judged_by};
pub use scenario::{
    Builder, CoverageGoal, DIVERGENCE, Exemption, Expectations, Scenario, refusing_given_seeds, run_with_memo,
    scenario, settled_by, with_baseline_memo, with_incident_rules, with_notes, with_real_inputs, with_search,
    with_variant_events,
};
pub use secrets::{
    MissingSecret, Origin, filled, masked_value, note_arguments, note_dotenv, note_given, note_private, note_public,
    note_recorded, note_test, note_variable, private_parts, random_parts, secrets_of_command, secrets_of_variable,
    unnamed, with_placeholders,
};
pub use stored::{CASE_FORMAT, CaseCommand, Expect, Found, RealFiles, StoredCase};
pub use story::Clues;
pub use text::{plain, template as line_template};
pub use triage::{Acceptance, SweptFault};
pub use visit::Visit;
