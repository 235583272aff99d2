//! Catches the system calls that bypass the replaced functions of libc.
//!
//! | module | holds |
//! |---|---|
//! | `traps` | the handlers of `SIGSYS` and of faults |
//! | `filter` | the programs of seccomp |

pub mod filter;
pub mod traps;
