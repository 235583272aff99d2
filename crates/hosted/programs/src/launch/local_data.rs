//! The databases that a developer's own runs have left among the files of a project.
//!
//! A report quotes rows and responses, and is meant to be committed. So nodes see a database only if git has the same content, or if the
//! user has named it.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use super::fingerprints::start_of;
use super::nurseries;

const SQLITE_HEADER: &[u8] = b"SQLite format 3\0";

/// Each page size of SQLite is a multiple of this, so hardly any other file needs to be opened.
const SQLITE_PAGE_BYTES_MIN: u64 = 512;

/// The files that SQLite keeps beside a database have its name with one of these suffixes.
const SQLITE_SUFFIXES: [&str; 3] = ["-wal", "-shm", "-journal"];

/// The endings of the files of Redis, Valkey, DuckDB and H2.
const ENDINGS: [&str; 6] = [".rdb", ".aof", ".aof.manifest", ".duckdb", ".duckdb.wal", ".mv.db"];

/// These files mark a data directory of PostgreSQL, MySQL, MariaDB or MongoDB.
const MARKERS: [&str; 3] = ["PG_VERSION", "ibdata1", "WiredTiger"];

/// A database in these directories belongs to an installed package, or to a tool.
const OF_TOOLS: [&str; 7] = [".git", "node_modules", "site-packages", "vendor", ".venv", "venv", ".mypy_cache"];

/// The same holds for a directory with one of these files, such as cargo's `target`. `pyvenv.cfg` is no marker, because a
/// project can be its own virtual environment.
const MARKERS_OF_TOOLS: [&str; 2] = ["CACHEDIR.TAG", "conda-meta"];

/// A file or a directory with data, and the file by which git decides about it.
struct Candidate {
    path: PathBuf,
    witness: PathBuf,
}

/// Returns the paths at or below `top` that nodes must not see. `named` has the databases that the user has asked for.
///
/// The result includes the journals of each SQLite database even if they do not exist: a running application can create them at any time.
pub fn local_databases(top: &Path, named: &[PathBuf]) -> BTreeSet<PathBuf> {
    let named = Vec::from_iter(named.iter().filter_map(|path| path.canonicalize().ok()));
    let mut candidates = Vec::new();
    search(top, &|path| path.canonicalize().is_ok_and(|path| named.contains(&path)), &mut candidates);
    // Each directory can belong to another repository, such as a submodule.
    let mut by_folder = BTreeMap::new();
    candidates.retain(|Candidate { witness, .. }| {
        let folder = witness.parent().unwrap_or(witness);
        !by_folder.entry(folder.to_owned()).or_insert_with(|| committed_in(folder)).contains(witness)
    });
    candidates.into_iter().map(|it| it.path).collect()
}

/// Returns the root of the git checkout that contains a directory. A repository of dotfiles does not make a home directory a project.
pub fn checkout_of(folder: &Path) -> Option<&Path> {
    let is_root = |path: &&Path| path.join(".git").exists();
    folder.ancestors().find(is_root).filter(|root| std::env::home_dir().is_none_or(|home| home != *root))
}

/// Prints the [`notice`] of a hidden path, once in a process. `init` builds a new scenario for each of its runs.
pub fn announce(path: &Path) {
    static ANNOUNCED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
    let is_new = ANNOUNCED.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned());
    if let Some(notice) = notice(path).filter(|_| is_new && nurseries::program_of_copy().is_none()) {
        // A test runner would hide the line of `eprintln!` if the test passes.
        let _ = writeln!(io::stderr(), "sim: {}", campaign::inert(&notice));
    }
}

/// Returns the line that tells the user of a hidden path. The journal of a database needs no line of its own.
pub fn notice(path: &Path) -> Option<String> {
    let is_journal = SQLITE_SUFFIXES.iter().any(|suffix| path.to_string_lossy().ends_with(suffix));
    let shown = std::env::current_dir().ok().and_then(|current| path.strip_prefix(current).ok()).unwrap_or(path);
    (!is_journal).then(|| {
        format!(
            "the database {shown:?} is hidden, because git does not have its content; \
             if it is a fixture, `git add` it, or name it under the key `copy` or in the command of `squall test`"
        )
    })
}

fn search(path: &Path, is_named: &dyn Fn(&Path) -> bool, found: &mut Vec<Candidate>) {
    let Ok(status) = fs::metadata(path) else { return };
    let file = |path: PathBuf| Candidate { witness: path.clone(), path };
    if status.is_file() {
        let is_sqlite = status.len().is_multiple_of(SQLITE_PAGE_BYTES_MIN) && start_of(path).starts_with(SQLITE_HEADER);
        if (is_sqlite || ENDINGS.iter().any(|ending| path.to_string_lossy().ends_with(ending))) && !is_named(path) {
            let journal = |suffix: &str| PathBuf::from(OsString::from_iter([path.as_os_str(), suffix.as_ref()]));
            found.extend(SQLITE_SUFFIXES.into_iter().filter(|_| is_sqlite).map(journal).map(file));
            found.push(file(path.to_owned()));
        }
        return;
    }
    let entries = Vec::from_iter(fs::read_dir(path).into_iter().flatten().flatten());
    let with_name = |names: &[&str]| entries.iter().find(|entry| names.iter().any(|name| entry.file_name() == *name));
    if let Some(marker) = with_name(&MARKERS) {
        found.extend((!is_named(path)).then(|| Candidate { path: path.to_owned(), witness: marker.path() }));
    } else if with_name(&MARKERS_OF_TOOLS).is_none() {
        for entry in entries.iter().filter(|entry| OF_TOOLS.iter().all(|name| entry.file_name() != *name)) {
            // A link to a directory can form a cycle.
            if !entry.file_type().is_ok_and(|kind| kind.is_symlink()) || entry.path().is_file() {
                search(&entry.path(), is_named, found);
            }
        }
    }
}

/// Returns the files of a directory whose present content is in git's index. Without git or a repository, there are none.
fn committed_in(folder: &Path) -> BTreeSet<PathBuf> {
    let mut git = Command::new("git");
    git.args(["ls-files", "-z", "-v", "--cached", "--modified", "--", ":(glob)*"]).current_dir(folder);
    // In a hook, these describe the repository as seen from its root.
    git.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    let output = git.output().ok().filter(|output| output.status.success()).map(|it| it.stdout).unwrap_or_default();
    let output = String::from_utf8_lossy(&output);
    let tagged =
        |tag| BTreeSet::from_iter(output.split('\0').filter_map(|it| Some(folder.join(it.strip_prefix(tag)?))));
    // A file with `--assume-unchanged` or `--skip-worktree` has another tag, and git does not compare its content.
    &tagged("H ") - &tagged("C ")
}
