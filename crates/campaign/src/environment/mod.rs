//! All external inputs of a campaign: variables, files, seeds from the OS, and wall time.
//!
//! | module | holds |
//! |---|---|
//! | `seed` | the text form of seeds, and the source of a campaign's seeds |
//! | `settings` | the `SIM_*` variables, and `RUST_BACKTRACE` |
//! | `hint`, `cargo` | the command that replays a case, and the options of cargo for it |
//! | `place`, `file` | the folder of the corpus, and atomic writes |
//! | `shell` | quoted words for printed commands |
//! | `outputs` | the files that a user asks for, and the inputs that they must not replace |
//! | `wall`, `watchdog` | wall time, and the runs and calls that take too long; neither changes the result of a finished run |
//! | `speed`, `test_clock` | the slowness of this machine, and the clock of the watchdogs in our own tests |
//! | `progress` | the display of phases, slow runs and signals |
//! | `date` | the date at which runs begin, and `today` |
//! | `cores`, `threads` | the idle cores of the process, and the start of a thread |
//! | `debugger` | whether a debugger is attached, and how to start one |

pub(crate) mod cargo;
pub(crate) mod cores;
pub(crate) mod date;
pub(crate) mod debugger;
pub mod file;
mod hint;
pub mod outputs;
mod place;
pub(crate) mod progress;
mod seed;
pub(crate) mod settings;
mod shell;
mod speed;
mod test_clock;
pub(crate) mod threads;
pub(crate) mod wall;
mod watchdog;

pub(crate) use self::hint::replay_command;
pub use self::place::Place;
pub use self::seed::{Base, parse_seed};
pub use self::settings::{DEFAULT_SEEDS, WrongVariable};
pub(crate) use self::settings::{Only, Settings, wants_backtraces};
pub use self::shell::{shell_line, shell_quoted};
pub use self::speed::on_this_machine;
#[cfg(feature = "cli")]
pub(crate) use self::watchdog::limit_runs;
pub(crate) use self::watchdog::{
    Abandoned, GRACE, is_abandoned, is_within_limit, unless_interrupted, unless_slow, within,
};
pub use self::watchdog::{STEP_LIMIT, Watchdog, halt_if_abandoned, show_progress};
