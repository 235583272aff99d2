//! Loggers that write the log of hosted code into the trace of a run. Each crate for logs has a feature of its own:
//! `log`, `tracing` and `slog`.
//!
//! Without a trace, these loggers are disabled and format nothing.

#[cfg(feature = "log")]
mod log;
#[cfg(feature = "slog")]
mod slog;
#[cfg(feature = "tracing")]
mod tracing;

#[cfg(feature = "log")]
pub use self::log::install_log;
#[cfg(feature = "slog")]
pub use self::slog::slog_logger;
#[cfg(feature = "tracing")]
pub use self::tracing::install_tracing;
