//! How Squall finds and initialises PostgreSQL. `Group::postgres` and `squall init` both use it.

use std::fs;
use std::path::PathBuf;

/// The packages of Debian and those for RPM keep each version outside of `PATH`, in a directory with this parent and prefix.
const PACKAGES: [(&str, &str); 2] = [("/usr/lib/postgresql", ""), ("/usr", "pgsql-")];

/// The options of `initdb`. Small segments keep boots and snapshots cheap. The harness makes the files of `init` durable.
pub const INITDB_OPTIONS: &str =
    "--username postgres --auth trust --no-locale --encoding UTF8 --no-sync --wal-segsize 1";

/// Returns the directory of the newest packaged version that has all these programs.
pub fn newest_with(programs: &[&str]) -> Option<PathBuf> {
    let mut versions: Vec<(u32, PathBuf)> = Vec::new();
    for (parent, prefix) in PACKAGES {
        for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
            let version = entry.file_name().to_str().and_then(|name| name.strip_prefix(prefix)?.parse().ok());
            versions.extend(version.map(|version| (version, entry.path().join("bin"))));
        }
    }
    versions.retain(|(_, directory)| programs.iter().all(|name| directory.join(name).is_file()));
    versions.into_iter().max().map(|(_, directory)| directory)
}
