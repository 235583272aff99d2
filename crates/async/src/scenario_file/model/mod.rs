//! What both readers produce.

pub(super) mod command;
pub(super) mod defaults;
pub(super) mod goals;
pub(super) mod inputs;
pub(super) mod known;
pub(super) mod local_files;
pub(super) mod readiness;
pub(super) mod service;
pub(super) mod template;
