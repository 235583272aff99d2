//! Keeps [the developer's own databases](local_data) out of the files that nodes get or see.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use programs::launch::local_data::{self, checkout_of, local_databases};

use super::InputFiles;

impl InputFiles {
    /// Takes paths that the user has asked for. A database among them stays visible, but not one in a directory among them.
    pub(crate) fn allow_databases(&mut self, names: impl IntoIterator<Item = impl AsRef<Path>>) {
        if let Some(folder) = &self.folder {
            self.named.extend(names.into_iter().map(|name| folder.join(name)));
        }
    }

    /// Returns the databases that a copy of this file or directory must leave out, and tells the user of them.
    pub(crate) fn withhold_below(&self, top: &Path) -> BTreeSet<PathBuf> {
        // A bundle has its copies already.
        let hidden = self.folder.as_ref().map(|_| local_databases(top, &self.named)).unwrap_or_default();
        hidden.iter().for_each(|path| local_data::announce(path));
        hidden
    }

    /// Finds the databases that a node without an image could reach by their real paths. Call it after all commands are known.
    pub(crate) fn find_local_data(&mut self) {
        let Some(folder) = self.local_files.folders.last().filter(|_| self.folder.is_some()).map(Path::new) else {
            return;
        };
        // Any other directory may be as large as `/tmp`.
        if !self.programs.is_empty() || (!self.executables.is_empty() && checkout_of(folder).is_some()) {
            self.local_data = of_project(folder, &self.named);
        }
    }

    /// Adds the project of `squall test`, whose command names these paths.
    pub(crate) fn add_tests(&mut self, folder: &Path, named: Vec<PathBuf>) {
        self.named.extend(named);
        self.find_local_data();
        self.local_data.extend(of_project(folder, &self.named));
    }
}

/// Returns the real paths of the local databases in a directory, and in the checkout around it.
pub(crate) fn of_project(folder: &Path, named: &[PathBuf]) -> Vec<String> {
    // The search of a checkout skips some directories, and the project can lie in one of them.
    let tops = BTreeSet::from_iter([folder].into_iter().chain(checkout_of(folder)));
    let paths = BTreeSet::from_iter(tops.into_iter().flat_map(|top| local_databases(top, named)));
    paths.into_iter().filter(|path| !folder.starts_with(path)).map(|path| path.display().to_string()).collect()
}
