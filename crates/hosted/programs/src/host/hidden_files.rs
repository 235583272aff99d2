//! The hints for a program that misses a file of its project. A node has only copies of the files that its scenario names.
//!
//! A hint is a note, so it is no part of a digest.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use os::inputs::WORKING_FOLDER;

/// Python lists a folder to find a module, so only its error names the missing one. The second text is that of Uvicorn.
const BEFORE_MODULE: [&str; 2] = ["No module named ", "Could not import module "];

const KEYS_OF_A_PROJECT: [&str; 5] = ["name", "type", "main", "imports", "scripts"];

/// Watches one boot of an executable that sees the real files.
pub(super) struct HiddenFileWatch {
    /// The real folders of the scenario.
    folders: Vec<String>,
    found: BTreeSet<String>,
}

impl HiddenFileWatch {
    pub(super) fn new(folders: Vec<String>) -> HiddenFileWatch {
        HiddenFileWatch { folders, found: BTreeSet::new() }
    }

    /// Takes a missing path, and returns its name beside the scenario if it is there.
    pub(super) fn on_miss(&mut self, path: &str) -> Option<String> {
        self.look_for(path.strip_prefix(WORKING_FOLDER)?.strip_prefix('/')?)
    }

    /// The same for a missing module in the output.
    pub(super) fn hear(&mut self, text: &[u8]) -> Option<String> {
        let text = String::from_utf8_lossy(text);
        let (_, rest) = BEFORE_MODULE.iter().find_map(|start| text.split_once(start))?;
        let module =
            rest.trim_start_matches(['\'', '"']).split(|it: char| !it.is_alphanumeric() && it != '_').next()?;
        self.look_for(&format!("{module}.py")).or_else(|| self.look_for(module))
    }

    fn look_for(&mut self, name: &str) -> Option<String> {
        let is_cache = name.is_empty() || name.ends_with("__pycache__");
        let exists = !is_cache && self.folders.iter().any(|folder| may_be_needed(&Path::new(folder).join(name)));
        (exists && self.found.insert(name.to_owned())).then(|| name.to_owned())
    }
}

/// Node.js looks for `package.json` at each start, but runs alike without the mere list of dependencies that `npm install` writes.
fn may_be_needed(path: &Path) -> bool {
    let matters = |text: String| KEYS_OF_A_PROJECT.iter().any(|key| text.contains(&format!("{key:?}")));
    if path.ends_with("package.json") { fs::read_to_string(path).is_ok_and(matters) } else { path.exists() }
}

pub(super) fn hint(name: &str) -> String {
    format!("found no {name:?}, which lies beside the scenario file; if it needs that, list it under the key `copy`")
}
