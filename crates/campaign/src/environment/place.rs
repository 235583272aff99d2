//! The folders of the workspace, the corpus and temporary cases.

use std::env;
use std::path::{Path, PathBuf};

use crate::environment::{Settings, WrongVariable};
use crate::expected::Expected;

/// The folders of one workspace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Place {
    /// The folder of the nearest `Cargo.lock` above the package.
    pub root: PathBuf,
    /// The corpus: `SIM_DIR`, or `sim-seeds` by default.
    pub corpus: PathBuf,
    /// The folder for cases outside the corpus: `target/sim/cases`.
    pub scratch: PathBuf,
}

impl Place {
    /// [Finds](Self::find) the folders with the corpus of `SIM_DIR`.
    ///
    /// # Errors
    /// If any `SIM_*` variable is wrong.
    pub fn from_env() -> Result<Place, WrongVariable> {
        Place::find(Settings::from_env()?.dir.as_deref())
    }

    /// Finds the folders of the running package, or of the current directory without cargo.
    ///
    /// # Errors
    /// Blames `SIM_DIR` if `corpus` or a parent of it is not a directory. A missing folder is valid.
    #[expect(clippy::disallowed_methods, reason = "cargo passes the folder of the running package in a variable")]
    pub fn find(corpus: Option<&Path>) -> Result<Place, WrongVariable> {
        let package = env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
        let start = package.or_else(|| env::current_dir().ok()).unwrap_or_else(|| ".".into());
        let target = env::var_os("CARGO_TARGET_DIR").map(PathBuf::from);
        let place = Place::above(&start, corpus, target.as_deref());
        match place.corpus.ancestors().find(|path| path.exists()) {
            Some(file) if corpus.is_some() && !file.is_dir() => {
                Err(WrongVariable::Value("SIM_DIR", Expected::new("a directory").received(file.display())))
            }
            _ => Ok(place),
        }
    }

    fn above(start: &Path, corpus: Option<&Path>, target: Option<&Path>) -> Place {
        let root = start.ancestors().find(|directory| directory.join("Cargo.lock").is_file()).unwrap_or(start);
        Place {
            root: root.to_owned(),
            corpus: root.join(corpus.unwrap_or(Path::new("sim-seeds"))),
            scratch: root.join(target.unwrap_or(Path::new("target"))).join("sim").join("cases"),
        }
    }

    /// Returns the path relative to the root, for messages and commands.
    pub fn shown<'a>(&self, path: &'a Path) -> &'a Path {
        path.strip_prefix(&self.root).unwrap_or(path)
    }

    /// Finds the file of a relative path. It tries the parent of the corpus, the corpus, and the current directory.
    pub fn resolve(&self, path: &Path) -> PathBuf {
        let beside = self.corpus.parent().unwrap_or(&self.root);
        let candidates = [beside.join(path), self.corpus.join(path), path.to_owned()];
        candidates.iter().find(|candidate| candidate.is_file()).unwrap_or(&candidates[2]).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn root_contains_the_lock_file() {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let place = Place::above(package, None, None);
        assert!(place.root.join("crates/campaign") == package, "{place:?}");
        assert_eq!(place.shown(&place.corpus), Path::new("sim-seeds"));
        assert_eq!(place.shown(&place.scratch), Path::new("target/sim/cases"));
        let elsewhere = package.join("seeds");
        assert_eq!(Place::above(package, Some(&elsewhere), None).corpus, elsewhere, "an absolute path stays");
    }

    #[test]
    fn relative_paths_start_at_the_root() {
        let place = Place::above(Path::new(env!("CARGO_MANIFEST_DIR")), None, None);
        assert_eq!(place.resolve(Path::new("Cargo.lock")), place.root.join("Cargo.lock"));
        assert_eq!(place.resolve(Path::new("no/such/file")), Path::new("no/such/file"));
    }
}
