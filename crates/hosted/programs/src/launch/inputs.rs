//! The real files that a case records, and their fingerprints.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::path::{Path, PathBuf};

use campaign::{CONTENT_MARK, TIMED_BITS};
use os::inputs::{SCENARIO_FOLDER, from_scenario};
use sim::content_hash;

use super::fingerprints::BITS;

/// With more names, a case records its largest folders as a whole, as `FOLDER/*`.
const NAMES_MAX: usize = 500;

/// The folders in which all programs of a machine put files. The first one is the root.
const SHARED: [&str; 6] = ["", "/tmp", "/var/tmp", "/run", "/var/log", "/dev/shm"];

/// The folder of the stored cases.
const CORPUS: &str = "sim-seeds";

/// The real files, as the nodes of a scenario see them.
#[derive(Clone)]
pub(crate) struct RealFileTree {
    /// See [`os::inputs::RealSettings::folders`].
    pub(crate) folders: Vec<String>,
    /// See [`os::inputs::RealSettings::local_data`].
    pub(crate) local_data: Vec<String>,
    /// The programs that were found in the user's `PATH`. A program sees its own path, so its run depends on that.
    pub(crate) from_path: Vec<PathBuf>,
}

impl RealFileTree {
    /// Whether the names in a folder come and go with other work, such as the cases and reports of a campaign.
    pub(crate) fn is_shared(&self, folder: &str) -> bool {
        SHARED.contains(&folder)
            || matches!(from_scenario(folder), Some((_, "")))
            || self.folders.iter().any(|own| own == folder)
            || env::current_dir().is_ok_and(|current| current == Path::new(folder))
    }

    /// The sorted names in a folder.
    pub(crate) fn list(&self, folder: &str) -> Vec<String> {
        let names =
            os::describe_real(&format!("{folder}/"), &self.folders, &self.local_data, false).unwrap_or_default();
        String::from_utf8_lossy(&names).split_terminator('/').filter(|name| *name != CORPUS).map(String::from).collect()
    }

    /// Returns the names under which a case records the paths that its run has read.
    pub(crate) fn select(&self, paths: &BTreeSet<String>) -> Vec<String> {
        let mut by_folder = BTreeMap::<&str, Vec<&str>>::new();
        let counts =
            |path: &&String| !self.is_shared(path.trim_end_matches('/')) && !path.split('/').any(|it| it == CORPUS);
        for (folder, name) in paths.iter().filter(counts).filter_map(|path| path.rsplit_once('/')) {
            by_folder.entry(folder).or_default().push(name);
        }
        let mut count: usize = by_folder.values().map(Vec::len).sum();
        let mut by_folder = Vec::from_iter(by_folder);
        by_folder.sort_by_key(|(_, names)| Reverse(names.len()));
        let mut selected = Vec::from_iter(self.from_path.iter().map(|program| path_name(program)));
        for (folder, mut names) in by_folder {
            let before = names.len();
            if count > NAMES_MAX && self.is_shared(folder) {
                // Temporary files have ever new names.
                names.retain(|name| self.hash(&format!("{folder}/{name}"), false).is_some());
            } else if count > NAMES_MAX && before > 1 {
                names = vec!["*"];
            }
            count -= before - names.len();
            selected.extend(names.iter().map(|name| relative(format!("{folder}/{name}"))));
        }
        selected
    }

    /// Returns the present fingerprint for a [selected](Self::select) name.
    pub(crate) fn fingerprint(&self, name: &str) -> u64 {
        if let Some(program) = self.from_path.iter().find(|program| path_name(program) == name) {
            return content_hash(&program.display().to_string()) >> (u64::BITS - BITS);
        }
        let path = absolute(name);
        let hash = |has_time| match path.rsplit_once('/') {
            Some((folder, "")) => Some(content_hash(&self.list(folder))),
            Some((folder, "*")) => {
                let hashed = |name: String| (self.hash(&format!("{folder}/{name}"), has_time), name);
                Some(content_hash(&Vec::from_iter(self.list(folder).into_iter().map(hashed))))
            }
            _ => self.hash(&path, has_time),
        };
        let Some((content, timed)) = hash(false).zip(hash(true)) else { return 0 };
        let [content, timed] = [content, timed].map(|hash| hash >> (u64::BITS - BITS));
        CONTENT_MARK | (content >> TIMED_BITS << TIMED_BITS) | (timed % (1 << TIMED_BITS))
    }

    fn hash(&self, path: &str, has_time: bool) -> Option<u64> {
        os::describe_real(path, &self.folders, &self.local_data, has_time).map(|description| content_hash(&description))
    }
}

/// The name under which a case records where a program is.
fn path_name(program: &Path) -> String {
    format!("path of {}", program.file_name().unwrap_or_default().display())
}

/// Names a file near the scenario as its user does.
fn relative(path: String) -> String {
    match from_scenario(&path) {
        Some((0, rest)) => format!(".{rest}"),
        Some((levels, rest)) => vec![".."; levels].join("/") + rest,
        None => path,
    }
}

/// The inverse of [`relative`].
fn absolute(name: &str) -> String {
    let rest = name.trim_start_matches("../");
    let start = Path::new(SCENARIO_FOLDER).ancestors().nth((name.len() - rest.len()) / "../".len());
    start.unwrap_or(Path::new("/")).join(rest.trim_start_matches("./")).display().to_string()
}
