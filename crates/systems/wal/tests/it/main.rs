//! Tests of the log through its public interface.
//!
//! | module | contents |
//! |---|---|
//! | `golden` | the bytes of version 1 |
//! | `ends` | the end of a log, cut and damaged at every byte |
//! | `segments` | hand-made crashes of several segments and instances |
//! | `order` | the order of requests, acknowledgements, and refused calls |
//! | `campaign` | thousands of crashes on a simulated disk, and damage to the remaining files |
//! | `crafted` | files that no log ever wrote |
//! | `directory` | the log on real files |
//! | `host`, `torture` | files in memory; the simulated disk |

mod campaign;
mod crafted;
mod directory;
mod ends;
mod golden;
mod host;
mod order;
mod segments;
mod torture;
