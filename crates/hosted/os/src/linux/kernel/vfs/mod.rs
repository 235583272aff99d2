//! The tree of names that a process sees.
//!
//! | module | holds |
//! |---|---|
//! | `walk` | the resolution of a path, with its links |
//! | `pseudo` | the files that the kernel generates: `/proc`, `/sys`, `/dev` and parts of `/etc` |
//! | `mounts` | which file system has a path |
//!
//! All other files are in `kernel::files`: those of the node's disk, as an overlay on the real ones.

mod mounts;
mod pseudo;
mod walk;

pub use self::mounts::below;
pub use self::pseudo::page_map::read_page_map;
pub use self::pseudo::settings::setting;
pub use self::pseudo::{Entry, owner as process_of};
pub use self::walk::{Found, Path, Spot, opened, pseudo_names};
