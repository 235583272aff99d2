//! The files that a scenario names by relative paths. Nodes see them at a fixed place, and a bundle carries them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use os::inputs::{SCENARIO_FOLDER, SCENARIO_TOP, real_path};
use programs::launch::fingerprints::libraries;
use serde::{Deserialize, Serialize};
use sim::content_hash;

/// The limit of Linux.
const LINKS_MAX: usize = 40;

/// The scripts of a bundle tell two builds apart by the plain files in `bin`.
const CHECKSUM: &str = "checksum";

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct LocalFiles {
    /// The folder in a bundle, if this is one, and then that of the scenario. The second has the files that nobody has named.
    pub(crate) folders: Vec<String>,
}

/// The way to a file, in the paths of a node.
#[derive(Default)]
struct SymlinkChain {
    /// The folders and links on it, and the file.
    steps: BTreeSet<PathBuf>,
    /// None if an absolute link leads to an installed file.
    end: Option<PathBuf>,
}

impl LocalFiles {
    pub(crate) fn of(folder: &Path) -> LocalFiles {
        LocalFiles { folders: Vec::from_iter(canonical(folder)) }
    }

    /// Prefers the files that [`copy_to`](Self::copy_to) has put into a folder.
    pub(crate) fn prefer(&mut self, bin: &Path) {
        self.folders.splice(..0, canonical(&within(bin, SCENARIO_FOLDER.as_ref())));
    }

    /// Returns the path for a node and the real one, unless a command's first word is an installed program or too far above the scenario.
    pub(crate) fn find(&self, word: &str) -> Option<(PathBuf, PathBuf)> {
        let path: PathBuf = Path::new(SCENARIO_FOLDER).join(word).components().collect();
        self.trail(&path).filter(|_| word.contains('/'))?;
        self.real(&path).map(|real| (path, real))
    }

    /// Copies these executables with the libraries that they find by `$ORIGIN`, and further files.
    pub(crate) fn copy_to(&self, bin: &Path, executables: &[&String], others: &[&String]) -> io::Result<()> {
        let mut paths: Vec<PathBuf> = executables.iter().filter_map(|word| Some(self.find(word)?.0)).collect();
        paths.extend(Vec::from_iter(paths.iter().filter_map(|path| self.own_libraries(path)).flatten()));
        paths.extend(others.iter().map(|name| Path::new(SCENARIO_FOLDER).join(name)));
        let steps = paths.iter().filter_map(|path| self.trail(path)).flat_map(|trail| trail.steps);
        let mut checksum = 0;
        // A folder sorts before its files.
        for (path, real) in BTreeMap::from_iter(steps.filter_map(|path| self.real(&path).map(|real| (path, real)))) {
            copy(&real, &within(bin, &path))?;
            checksum = content_hash(&(checksum, fs::read(real).ok()));
        }
        fs::write(bin.join(CHECKSUM), format!("{checksum:016x}\n"))
    }

    fn own_libraries(&self, executable: &Path) -> Option<Vec<PathBuf>> {
        let path = self.trail(executable)?.end?;
        let real = self.real(&path)?;
        // `ldd` puts the folder in place of `$ORIGIN`, and keeps each `..`.
        let for_node = |library: &PathBuf| Some(path.with_file_name(library.strip_prefix(real.parent()?).ok()?));
        Some(libraries(&real).iter().filter_map(for_node).collect())
    }

    fn real(&self, path: &Path) -> Option<PathBuf> {
        let places = self.folders.iter().filter_map(|folder| real_path(path.to_str()?, folder));
        // The root is an empty path.
        places.map(|place| Path::new("/").join(place)).find(|place| place.symlink_metadata().is_ok())
    }

    /// Resolves a path as a node does. Returns none if it leaves the folders around the scenario.
    fn trail(&self, path: &Path) -> Option<SymlinkChain> {
        let (mut trail, mut links) = (SymlinkChain::default(), 0);
        let (mut at, mut rest) = (PathBuf::from(SCENARIO_TOP), path.strip_prefix(SCENARIO_TOP).ok()?.to_owned());
        while let Some(part) = rest.components().next() {
            match part {
                Component::Normal(name) => at.push(name),
                Component::ParentDir => _ = at.pop(),
                Component::CurDir => {}
                Component::RootDir | Component::Prefix(_) => return Some(trail),
            }
            rest = rest.components().skip(1).collect();
            trail.steps.insert(at.clone());
            if let Ok(target) = fs::read_link(self.real(&at)?) {
                links = Some(links + 1).filter(|links| *links <= LINKS_MAX)?;
                rest = target.join(rest);
                at.pop();
            }
        }
        Some(SymlinkChain { end: Some(at), ..trail })
    }
}

fn canonical(folder: &Path) -> Option<String> {
    fs::canonicalize(folder).ok()?.into_os_string().into_string().ok()
}

fn within(bin: &Path, path: &Path) -> PathBuf {
    bin.join(path.strip_prefix("/").unwrap_or(path))
}

/// Keeps the time of a file, because it is an input of a run.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    #[cfg(unix)]
    if let Ok(target) = fs::read_link(from) {
        return std::os::unix::fs::symlink(target, to);
    }
    if from.is_dir() {
        return fs::create_dir_all(to);
    }
    fs::copy(from, to)?;
    fs::File::open(to)?.set_modified(from.metadata()?.modified()?)
}
