//! The user and the limits of a program, as a container runtime would set them.

use std::ops::RangeInclusive;

use os::message::{Quotas, Runtime};

/// The default for an executable.
pub const MEMORY_DEFAULT_BYTES: u64 = 4 << 30;

/// The simulated kernel needs a few MiB itself.
const MEMORY_BYTES: RangeInclusive<u64> = 16 << 20..=16 << 40;

/// A shell moves its script to a descriptor from 10 on.
const OPEN_FILES: RangeInclusive<u64> = 16..=Quotas::OPEN_FILES_MAX as u64;

/// Linux chooses no higher default on any machine.
const WATCHES: RangeInclusive<u64> = 1..=1 << 20;

/// As in `useradd`.
const NAME_BYTES_MAX: usize = 32;

/// Each missing setting has its default.
#[derive(Clone, Debug, Default)]
pub struct ContainerSettings {
    /// The real folders of its unpacked image.
    pub image: Option<Vec<String>>,
    /// See [`os::inputs::RealSettings::is_in_project`].
    pub is_in_project: bool,
    /// See [`os::inputs::RealSettings::project`].
    pub project: Option<String>,
    pub cases: Option<String>,
    pub runtime: Runtime,
    pub stop_signal: Option<i32>,
    pub user: Option<String>,
    pub memory_bytes: Option<u64>,
    pub open_files: Option<u64>,
    pub watches: Option<u64>,
}

/// A setting that no container can have.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ContainerError {
    #[error("expected USER or USER:GROUP, each a name or a 32-bit id; received {0:?}")]
    User(String),
    #[error("expected {} MiB to {} TiB; received {bytes} bytes", MEMORY_BYTES.start() >> 20, MEMORY_BYTES.end() >> 40)]
    Memory { bytes: u64 },
    #[error("expected {} to {}; received {count}", OPEN_FILES.start(), OPEN_FILES.end())]
    OpenFiles { count: u64 },
    #[error("expected {} to {}; received {count}", WATCHES.start(), WATCHES.end())]
    Watches { count: u64 },
}

impl ContainerError {
    /// The name of the setting, as in a scenario file.
    pub(crate) fn key(&self) -> &'static str {
        match self {
            ContainerError::User(_) => "user",
            ContainerError::Memory { .. } => "limits.memory",
            ContainerError::OpenFiles { .. } => "limits.open_files",
            ContainerError::Watches { .. } => "limits.watches",
        }
    }
}

impl ContainerSettings {
    /// Whether a machine without an image gets `/etc/hosts` as an initial file. Only root could change that, so the others spare their disk.
    pub fn has_own_hosts(&self) -> bool {
        let is_root = self.user.as_ref().is_some_and(|user| matches!(user.split(':').next(), Some("root" | "0")));
        is_root && self.image.is_none()
    }

    pub fn check(&self) -> Result<(), ContainerError> {
        let outside = |value: Option<u64>, valid: RangeInclusive<u64>| value.filter(|value| !valid.contains(value));
        if let Some(user) = self.user.as_ref().filter(|user| !user.splitn(2, ':').all(is_name_or_id)) {
            Err(ContainerError::User(user.clone()))
        } else if let Some(bytes) = outside(self.memory_bytes, MEMORY_BYTES) {
            Err(ContainerError::Memory { bytes })
        } else if let Some(count) = outside(self.open_files, OPEN_FILES) {
            Err(ContainerError::OpenFiles { count })
        } else if let Some(count) = outside(self.watches, WATCHES) {
            Err(ContainerError::Watches { count })
        } else {
            Ok(())
        }
    }

    pub(crate) fn memory_limit(&self, is_executable: bool) -> Option<u64> {
        self.memory_bytes.or(is_executable.then_some(MEMORY_DEFAULT_BYTES))
    }

    /// The limits that the kernel enforces, for a container that passes its [check](Self::check).
    pub(crate) fn quotas(&self) -> Quotas {
        let default = Quotas::default();
        Quotas {
            open_files: self.open_files.map_or(default.open_files, |count| [count as u32; 2]),
            watches: self.watches.map_or(default.watches, |count| count as u32),
        }
    }
}

/// Only the node can tell whether a name exists, because it may have its own `/etc/passwd`.
fn is_name_or_id(text: &str) -> bool {
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        // To Linux, the highest id means "unchanged".
        return text.parse().is_ok_and(|id: u32| id < u32::MAX);
    }
    let is_plain = |letter: char| letter.is_alphanumeric() || "_-.@$".contains(letter);
    text.len() <= NAME_BYTES_MAX && !text.starts_with('-') && text.chars().all(is_plain)
}
