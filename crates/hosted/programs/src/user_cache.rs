//! The folder in which Squall keeps what it can make again.

use std::env;
use std::path::PathBuf;

/// Returns a folder within it, unless the user has no cache. The folder may not exist yet.
#[expect(clippy::disallowed_methods, reason = "the place of the cache changes no run")]
pub fn folder(name: &str) -> Option<PathBuf> {
    let absolute = |variable| env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    let cache = absolute("XDG_CACHE_HOME").or_else(|| Some(absolute("HOME")?.join(".cache")))?;
    Some(cache.join("squall").join(name))
}
