//! The commands that only this repository has. All others are in `campaign` and `history`.
//!
//! ```
//! // `cargo xtask mutants --help`
//! let ended = xtask::mutants::main(&scenarios::registry(), ["--help".into()].into_iter());
//! assert_eq!(format!("{ended:?}"), format!("{:?}", std::process::ExitCode::SUCCESS));
//! ```
//!
//! # Map
//!
//! | module | command |
//! |---|---|
//! | [`against`] | `against` runs the same cases on another commit, and reports differences in speed and waste |
//! | [`availability`] | `availability` measures the service of the store during each kind of fault |
//! | [`bundle`] | `campaign` gets the fully optimised program for its bundle |
//! | [`movement`] | `movement` counts the keys that move when a cluster grows |
//! | [`mutants`] | `mutants` plants known bugs in a copy of the sources, and measures how fast campaigns find them |
//! | [`novelty`] | `novelty` compares the predicted chance of a new behaviour with the observed one |

pub mod against;
mod arguments;
pub mod availability;
mod builder;
pub mod bundle;
pub mod movement;
pub mod mutants;
pub mod novelty;

/// The variable with the command that started this program, for printed replay commands. `mutants --run` sets it.
pub const PROGRAM_NAME: &str = "XTASK_PROGRAM_NAME";
