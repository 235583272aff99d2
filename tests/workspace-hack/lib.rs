//! Three packages without code, which let all cargo commands share one build of each library.
//!
//! Cargo turns on only the features that the selected packages need. So `cargo test -p squall-raft` would build another `serde`
//! than `cargo test`, and then each crate above `serde` again. These manifests name the features of the whole workspace.
//!
//! | package | for a package whose tests build |
//! |---|---|
//! | `workspace-hack` | neither of the crates below |
//! | `workspace-hack-harness` | `campaign` or `adapters` |
//! | `workspace-hack-hosted` | `async` |
//!
//! With a single package, the tests of a core would wait for the simulated Linux. A published crate has these packages only as
//! dev-dependencies, so its users get none of the features. `tests/it/shared_builds.rs` names each missing feature.
