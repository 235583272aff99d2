//! The programs that a suite finds in its project, as in a shell with the project's environment activated.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs};

use campaign::note_dotenv;
use os::inputs::SCENARIO_FOLDER;
use programs::launch::fingerprints::find;
use programs::launch::setup;

use super::InputFiles;

const VIRTUAL_ENV: &str = "VIRTUAL_ENV";
const NODE_PROGRAMS: &str = "node_modules/.bin";

/// The variables of rustup and cargo, each with its default below the user's home.
const RUSTUP_FOLDERS: [(&str, &str); 2] = [("RUSTUP_HOME", ".rustup"), ("CARGO_HOME", ".cargo")];

impl InputFiles {
    /// Returns the path of a command's first word. That of a file in the project is relative.
    pub(crate) fn program(&mut self, word: &str) -> Option<PathBuf> {
        if let Some(folder) = self.folder.clone() {
            let places = if word.contains('/') { vec![PathBuf::new()] } else { self.program_folders() };
            let own = places.iter().map(|place| place.join(word)).find(|path| folder.join(path).is_file());
            let found = own.or_else(|| installed(word).filter(|_| !word.contains('/')));
            self.programs.extend(found.map(|path| (word.to_owned(), self.relative(path))));
        }
        self.programs.get(word).cloned()
    }

    /// Returns the variables by which this program finds the other programs of its project.
    pub(crate) fn variables_for(&mut self, word: &str) -> BTreeMap<&'static str, String> {
        let mut folders = self.program_folders();
        // The scripts of a package begin with `env node`, and a version manager keeps that program in the home folder.
        let words = [word].into_iter().chain(self.has_folder(NODE_PROGRAMS).then_some("node"));
        for path in words.filter(|word| !word.contains('/')).filter_map(|word| self.program(word)) {
            let is_known =
                |folder: &&Path| env::split_paths(setup::PATH).chain(folders.clone()).any(|it| it == **folder);
            folders.extend(path.parent().filter(|folder| !is_known(folder)).map(Path::to_owned));
        }
        let in_node = |path: &PathBuf| Path::new(SCENARIO_FOLDER).join(path).display().to_string();
        let path = Vec::from_iter(folders.iter().map(in_node).chain([setup::PATH.to_owned()])).join(":");
        [("PATH", path)].into_iter().chain(self.virtual_environment().map(|it| (VIRTUAL_ENV, in_node(&it)))).collect()
    }

    /// Returns the variables by which a command finds further tools of its user's shell, given the `path` that it has so far.
    ///
    /// The tools are those that its words name, as in `sh -c 'cargo test'`, and cargo in a project of Rust. With the whole `PATH` of the
    /// shell, a case would depend on each of its entries.
    pub(crate) fn toolchain_variables<'a>(
        &mut self,
        words: impl Iterator<Item = &'a str>,
        path: &str,
    ) -> BTreeMap<&'static str, String> {
        let is_rust = self.local_files.folders.iter().any(|folder| Path::new(folder).join("Cargo.toml").is_file());
        let names = words.flat_map(|word| word.split(|it: char| it.is_whitespace() || ";&|()".contains(it)));
        let names = names.filter(|name| !name.is_empty() && !name.contains('/')).chain(is_rust.then_some("cargo"));
        let (mut folders, mut variables) = (Vec::from_iter(env::split_paths(path)), BTreeMap::new());
        for name in names {
            let program = self.program(name).filter(|program| program.is_absolute());
            let Some(folder) = program.as_ref().and_then(|program| program.parent()) else { continue };
            // At the end of `PATH`, the folder cannot change which program another name stands for.
            if !folders.iter().any(|known| known == folder || known.join(name).is_file()) {
                folders.push(folder.to_owned());
            }
            // The proxies of rustup look for their toolchain in the home folder, and a suite has another one.
            if self
                .program("rustup")
                .is_some_and(|rustup| rustup.parent() == Some(folder) && is_proxy_of(&rustup, name))
            {
                for (variable, default) in RUSTUP_FOLDERS {
                    let value =
                        self.variable(variable).or_else(|| Some(format!("{}/{default}", self.variable("HOME")?)));
                    variables.extend(value.map(|value| (variable, value)));
                }
            }
        }
        variables.insert("PATH", Vec::from_iter(folders.iter().map(|folder| folder.to_string_lossy())).join(":"));
        variables
    }

    /// Lets reports mask the secrets of the project's `.env`, which the tests read by themselves.
    pub(crate) fn note_secrets(&self) {
        self.local_files.folders.last().into_iter().for_each(|folder| note_dotenv(folder.as_ref()));
    }

    fn program_folders(&mut self) -> Vec<PathBuf> {
        let of_python = self.virtual_environment().map(|folder| folder.join("bin"));
        of_python.into_iter().chain(self.has_folder(NODE_PROGRAMS).then(|| NODE_PROGRAMS.into())).collect()
    }

    fn virtual_environment(&mut self) -> Option<PathBuf> {
        let activated = self.variable(VIRTUAL_ENV).map(|path| fs::canonicalize(&path).unwrap_or(path.into()));
        let mut all = activated.map(|path| self.relative(path)).into_iter().chain([".venv".into(), "venv".into()]);
        all.find(|folder| self.has_folder(folder.join("bin")))
    }

    pub(super) fn has_folder(&self, name: impl AsRef<Path>) -> bool {
        self.local_files.folders.iter().any(|folder| Path::new(folder).join(&name).is_dir())
    }

    /// A case must replay whether or not the project's own environment is activated.
    fn relative(&self, path: PathBuf) -> PathBuf {
        let within = self.local_files.folders.last().and_then(|folder| path.strip_prefix(folder).ok());
        within.unwrap_or(&path).to_owned()
    }
}

/// Whether the program with this name beside rustup is a link to it, or a copy.
fn is_proxy_of(rustup: &Path, name: &str) -> bool {
    let [own, other] = [rustup, &rustup.with_file_name(name)].map(|path| fs::metadata(path).map(|it| it.len()).ok());
    own == other
}

#[expect(
    clippy::disallowed_methods,
    reason = "users expect the program that their shell runs, and a case records its hash"
)]
fn installed(name: &str) -> Option<PathBuf> {
    let of_user = env::var_os("PATH").and_then(|folders| find(name.as_ref(), &folders));
    of_user.or_else(|| find(name.as_ref(), setup::PATH.as_ref())).or_else(|| super::of_postgres(name))
}
