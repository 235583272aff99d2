//! The real files that a case records, and their fingerprints.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::path::Path;

use campaign::internal::sort_by_key;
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
pub(crate) struct RealTree {
    /// See [`os::inputs::RealSettings::folders`].
    pub(crate) folders: Vec<String>,
}

impl RealTree {
    /// Whether the names in a folder come and go with other work, such as the cases and reports of a campaign.
    pub(crate) fn is_shared(&self, folder: &str) -> bool {
        SHARED.contains(&folder)
            || matches!(from_scenario(folder), Some((_, "")))
            || self.folders.iter().any(|own| own == folder)
            || env::current_dir().is_ok_and(|current| current == Path::new(folder))
    }

    /// The sorted names in a folder.
    pub(crate) fn list(&self, folder: &str) -> Vec<String> {
        let names = os::describe_real(&format!("{folder}/"), &self.folders).unwrap_or_default();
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
        sort_by_key(&mut by_folder, |(_, names)| Reverse(names.len()));
        let mut selected = Vec::new();
        for (folder, mut names) in by_folder {
            let before = names.len();
            if count > NAMES_MAX && self.is_shared(folder) {
                // Temporary files have ever new names.
                names.retain(|name| self.hash(&format!("{folder}/{name}")).is_some());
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
        let path = absolute(name);
        let hash = match path.rsplit_once('/') {
            Some((folder, "")) => Some(content_hash(&self.list(folder))),
            Some((folder, "*")) => {
                let files = self.list(folder).into_iter().map(|name| (self.hash(&format!("{folder}/{name}")), name));
                Some(content_hash(&Vec::from_iter(files)))
            }
            _ => self.hash(&path),
        };
        hash.map_or(0, |hash| (hash >> (u64::BITS - BITS)).max(1))
    }

    fn hash(&self, path: &str) -> Option<u64> {
        os::describe_real(path, &self.folders).map(|description| content_hash(&description))
    }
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
