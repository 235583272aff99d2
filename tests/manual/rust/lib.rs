//! The Rust code of the manual, as `build.rs` has collected it.

include!(concat!(env!("OUT_DIR"), "/projects.rs"));
