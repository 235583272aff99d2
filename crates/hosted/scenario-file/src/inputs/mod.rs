//! All that a scenario reads from its machine, apart from installed files. A bundle carries it.

pub(crate) mod local_data;
mod local_files;
mod project;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Component, Path, PathBuf};
use std::{env, fs, io};

use campaign::outputs::note_input;
use clients::recording::Recording;
use os::inputs::{SCENARIO_FOLDER, WORKING_FOLDER};
use programs::launch::fingerprints::{CopiedFiles, find, start_of};
use programs::launch::{nurseries, setup};
use programs::postgres::newest_with;
use serde::{Deserialize, Serialize};
use sim::content_hash;
use sim::knobs::{DATE_DEFAULT_S, DATE_LAG_MAX_S, DATE_MAX_S};

use self::local_files::LocalFiles;
use super::mistake::Problem;
use crate::image::{Image, PullPolicy};

const TEXT_BYTES_MAX: u64 = 1 << 20;
/// Each first boot writes them to its disk.
const COPY_BYTES_MAX: u64 = 16 << 20;
const COPIES_MAX: usize = 1_000;
/// A browser also saves each picture and each script.
const RECORDING_BYTES_MAX: u64 = 128 << 20;

/// The folders in which a project installs its packages, and the folders with their programs.
const PACKAGES: [&str; 3] = ["node_modules", ".venv", "venv"];
const PROGRAMS: [&str; 3] = ["node_modules/.bin", ".venv/bin", "venv/bin"];

/// These change with each run by hand or each campaign.
const GENERATED: [&str; 5] = ["__pycache__", ".pytest_cache", ".git", "sim-seeds", "target"];

/// The archives of a Compose project. A deeper folder with this name holds a test's pictures.
const IMAGES: &str = "images";

/// The files beside a scenario file, as far as it names them.
#[derive(Serialize, Deserialize)]
pub(crate) struct InputFiles {
    /// None once they are packed: another machine lacks the folder.
    #[serde(skip)]
    folder: Option<PathBuf>,
    pub(crate) copies: CopiedFiles,
    /// The path of each executable that stays where it is.
    executables: BTreeMap<String, PathBuf>,
    /// The same for the commands that work in the project.
    programs: BTreeMap<String, PathBuf>,
    pub(crate) local_files: LocalFiles,
    /// The paths that the user has asked for, as in the key `copy`.
    #[serde(skip)]
    named: Vec<PathBuf>,
    /// See [`os::inputs::RealSettings::local_data`].
    pub(crate) local_data: Vec<String>,
    /// By their names in the file.
    pub(crate) images: BTreeMap<String, Image>,
    recordings: BTreeMap<String, Recording>,
    /// Whether the key `copy` stands for the whole folder.
    is_whole: bool,
    /// The absolute path of the folder on the machine that has read the scenario.
    pub(crate) origin: String,
    /// The value of `--suite`.
    pub(crate) suite: Option<String>,
    /// The variables of that machine that a Compose file uses, and its files with further ones.
    variables: BTreeMap<String, String>,
    settings: BTreeMap<String, String>,
    /// The real paths of its bind mounts.
    links: BTreeMap<String, String>,
    warnings: BTreeSet<String>,
}

impl InputFiles {
    pub(crate) fn in_folder(folder: PathBuf) -> InputFiles {
        InputFiles {
            local_files: LocalFiles::of(&folder),
            origin: folder.display().to_string(),
            named: Vec::new(),
            local_data: Vec::new(),
            suite: None,
            variables: BTreeMap::new(),
            settings: BTreeMap::new(),
            links: BTreeMap::new(),
            warnings: BTreeSet::new(),
            folder: Some(folder),
            copies: BTreeMap::new(),
            executables: BTreeMap::new(),
            programs: BTreeMap::new(),
            images: BTreeMap::new(),
            recordings: BTreeMap::new(),
            is_whole: false,
        }
    }

    /// Copies the images, and the executables beside the scenario, into the folder `bin` of a bundle.
    pub(crate) fn copy_to(&self, bin: &Path) -> io::Result<()> {
        self.images.values().try_for_each(|image| image.copy_to(bin))?;
        let executables = Vec::from_iter(self.executables.keys());
        // A suite reads the files of its project in place of their copies.
        let is_needed =
            !self.programs.is_empty() || executables.iter().any(|word| self.local_files.find(word).is_some());
        if is_needed {
            self.local_files.copy_to(bin, &executables, &Vec::from_iter(self.copies.keys()))
        } else {
            Ok(())
        }
    }

    /// Uses the files that [`copy_to`](Self::copy_to) has put into a folder.
    pub(crate) fn prefer(&mut self, bin: &Path) -> Result<(), Problem> {
        self.local_files.prefer(bin);
        self.images.iter_mut().try_for_each(|(name, image)| image.move_to(bin).map_err(|error| of_image(name, error)))
    }

    pub(crate) fn image(&mut self, name: &str) -> Result<&Image, Problem> {
        self.image_by(name, PullPolicy::IfMissing)
    }

    pub(crate) fn image_by(&mut self, name: &str, pull: PullPolicy) -> Result<&Image, Problem> {
        if let Some(folder) = self.folder.as_ref().filter(|_| !self.images.contains_key(name)) {
            let image = Image::open(name, folder, pull).map_err(|error| of_image(name, error))?;
            self.images.insert(name.to_owned(), image);
        }
        Ok(&self.images[name])
    }

    /// Refuses an open image whose sources in the directory `context` have changed since its build. A bundle has no sources.
    pub(crate) fn require_current(
        &self,
        name: &str,
        context: &str,
        is_mounted: impl Fn(&str) -> bool,
    ) -> Result<(), Problem> {
        let Some(folder) = &self.folder else { return Ok(()) };
        let error = match self.images[name].outdated_file(&folder.join(context), is_mounted) {
            Ok(None) => return Ok(()),
            Ok(Some(file)) => io::Error::other(format!("{file:?} has changed since the image was built")),
            Err(error) => error,
        };
        Err(of_image(name, error))
    }

    #[expect(clippy::disallowed_methods, reason = "Compose defines it, and a case records a hash of the result")]
    pub(crate) fn variable(&mut self, name: &str) -> Option<String> {
        self.variables.extend(self.folder.as_ref().and_then(|_| Some((name.to_owned(), env::var(name).ok()?))));
        self.variables.get(name).cloned()
    }

    /// Returns a file of variables or an override file, if it exists. A virtual environment of Python can have the name `.env` too.
    pub(crate) fn settings(&mut self, name: &str) -> Result<Option<String>, Problem> {
        if let Some(path) = self.folder.as_ref().map(|folder| folder.join(name)).filter(|path| path.is_file()) {
            self.settings.insert(name.to_owned(), read_text(&path)?);
        }
        Ok(self.settings.get(name).cloned())
    }

    /// Resolves the links of an absolute path, as far as it exists.
    pub(crate) fn without_links(&mut self, path: String) -> String {
        let resolve =
            |start: &Path| Some(fs::canonicalize(start).ok()?.join(Path::new(&path).strip_prefix(start).ok()?));
        if let Some(real) = self.folder.as_ref().and_then(|_| Path::new(&path).ancestors().find_map(resolve)) {
            note_input(&real);
            self.links.insert(path.clone(), real.components().as_path().display().to_string());
        }
        self.links.get(&path).cloned().unwrap_or(path)
    }

    pub(crate) fn recording(&mut self, name: &str) -> Result<Recording, Problem> {
        if let Some(folder) = &self.folder {
            let text = text_of(&read(&folder.join(name), RECORDING_BYTES_MAX)?)?;
            let recording = Recording::of_har(&text).map_err(|error| Problem::Refused(error.to_string()))?;
            self.recordings.insert(name.to_owned(), recording);
        }
        Ok(self.recordings[name].clone())
    }

    /// Whether the names in the key `copy` stand for the whole folder: one of them is `.`, or they have too much to copy.
    pub(crate) fn stands_for_project(&mut self, names: &[String]) -> bool {
        if self.folder.is_some() {
            let before = self.copies.clone();
            self.is_whole = names.iter().any(|name| Path::new(name) == Path::new(".") || self.tree(name).is_err());
            self.copies = before;
        }
        self.is_whole
    }

    pub(crate) fn has_file(&self, name: &str) -> bool {
        self.below(name).is_some_and(|path| path.is_file())
    }

    /// Returns all that a case must record, by the names that a warning shows.
    pub(crate) fn fingerprints(&self) -> CopiedFiles {
        let named = |(key, image): (&String, &Image)| match image.folders.len() {
            1 => (image.digest.clone(), Vec::new()),
            _ => (key.clone(), image.digest.clone().into()),
        };
        let recordings = self.recordings.iter().map(|(name, it)| (name.clone(), content_hash(it).to_le_bytes().into()));
        BTreeMap::from_iter(self.copies.clone().into_iter().chain(self.images.iter().map(named)).chain(recordings))
    }

    /// Returns a date at which the certificates of all images are valid, however a clock jumps. None is the default date.
    pub(crate) fn date_of_images(&self) -> Option<u64> {
        let date_s = |image: &Image| image.created_s.map(|time_s| (time_s + 1 + DATE_LAG_MAX_S).min(DATE_MAX_S));
        // An image of an unknown age must not move to the past with an old one.
        let newest_s = self.images.values().map(|image| date_s(image).unwrap_or(DATE_DEFAULT_S)).max();
        newest_s.filter(|date_s| *date_s != DATE_DEFAULT_S)
    }

    /// Prints each warning once.
    pub(crate) fn warn(&mut self, warning: String) {
        if self.warnings.insert(warning.clone()) && nurseries::program_of_copy().is_none() {
            eprintln!("sim: {}", campaign::inert(&warning));
        }
    }

    /// Returns the real path of a word that stays within the folder.
    fn below(&self, word: &str) -> Option<PathBuf> {
        let is_below = |part| matches!(part, Component::Normal(_) | Component::CurDir);
        self.folder.as_ref().filter(|_| Path::new(word).components().all(is_below)).map(|folder| folder.join(word))
    }

    /// Returns the text file that a word of a command names. In `--db data.db`, the rest of a run by hand must not become the initial state.
    pub(crate) fn text(&mut self, word: &str) -> Result<Option<Vec<u8>>, Problem> {
        if let Some(path) = self.below(word).filter(|path| path.is_file() && !start_of(path).contains(&0)) {
            self.add(word, &path)?;
        }
        Ok(self.copies.get(word).cloned())
    }

    /// Returns the file with this name, or all files below the folder with it.
    pub(crate) fn tree(&mut self, name: &str) -> Result<CopiedFiles, Problem> {
        self.tree_without(name, &[])
    }

    /// Returns the files below a folder, without what tools have generated there. Any other word has none.
    pub(crate) fn sources(&mut self, word: &str) -> Result<CopiedFiles, Problem> {
        // Go names its packages as `./...`, and pytest a test as `tests/test_api.py::test_sum`.
        let name = word.trim_end_matches("/...").split("::").next().unwrap_or_default();
        let is_missing =
            name.is_empty() || self.folder.is_some() && !self.below(name).is_some_and(|path| path.exists());
        let skipped =
            [&GENERATED[..], &PACKAGES, (Path::new(name) == Path::new(".")).then_some(IMAGES).as_slice()].concat();
        if is_missing {
            return Ok(CopiedFiles::new());
        }
        self.below(name).iter().for_each(|path| note_input(path));
        // A suite that works in its project needs no copies, so its excess must not count against other commands.
        let before = self.copies.clone();
        self.tree_without(name, &skipped).inspect_err(|_| self.copies = before)
    }

    /// Returns the links by which a node finds the installed packages of its project. They are too large for copies.
    pub(crate) fn links(&self) -> BTreeMap<String, String> {
        let exists = |name: &&str| self.has_folder(name);
        let link = |name| (format!("{WORKING_FOLDER}/{name}"), format!("{SCENARIO_FOLDER}/{name}"));
        BTreeMap::from_iter(PACKAGES.into_iter().filter(exists).map(link))
    }

    /// Returns a `PATH` that begins with the programs of these packages, if there are any.
    pub(crate) fn path_with_packages(&self) -> Option<String> {
        let own = PROGRAMS.iter().filter(|name| self.has_folder(name));
        Some(String::from_iter(own.map(|name| format!("{SCENARIO_FOLDER}/{name}:"))))
            .filter(|own| !own.is_empty())
            .map(|own| own + setup::PATH)
    }

    /// Whether a word names a file behind one of these links.
    pub(crate) fn is_in_packages(&self, word: &str) -> bool {
        let path = Path::new(word.trim_start_matches("./"));
        PACKAGES.into_iter().any(|name| path.starts_with(name) && self.has_folder(name))
    }

    fn tree_without(&mut self, name: &str, skipped: &[&str]) -> Result<CopiedFiles, Problem> {
        let mut names = vec![name.to_owned()];
        let hidden = self.below(name).map(|top| self.withhold_below(&top)).unwrap_or_default();
        while let Some((path, next)) = names.pop().and_then(|next| Some((self.below(&next)?, next))) {
            if hidden.contains(&path) {
                continue;
            }
            if path.is_file() {
                self.add(&next, &path)?;
            } else if next == name || !path.is_symlink() {
                let entries = fs::read_dir(&path).into_iter().flatten().flatten();
                let entries = entries.filter(|entry| skipped.iter().all(|name| entry.file_name() != *name));
                names.extend(entries.map(|entry| Path::new(&next).join(entry.file_name()).display().to_string()));
            }
        }
        let inside = self.copies.iter().filter(|(path, _)| Path::new(path).starts_with(name));
        Ok(BTreeMap::from_iter(inside.map(|(path, content)| (path.clone(), content.clone()))))
    }

    fn add(&mut self, name: &str, path: &Path) -> Result<(), Problem> {
        let content = read(path, COPY_BYTES_MAX).map_err(|problem| problem.in_file(name))?;
        self.copies.insert(name.to_owned(), content);
        let bytes: usize = self.copies.values().map(Vec::len).sum();
        if bytes as u64 > COPY_BYTES_MAX || self.copies.len() > COPIES_MAX {
            let expected = format!("at most {COPIES_MAX} copied files, with {} MiB in all", COPY_BYTES_MAX >> 20);
            return Err(Problem::expected(expected).in_file(name));
        }
        Ok(())
    }

    /// Returns the real path of a command's first word, or none for a script that is copied.
    #[expect(
        clippy::disallowed_methods,
        reason = "users expect the program that their shell runs, and a case records its hash"
    )]
    pub(crate) fn executable(&mut self, word: &str) -> Result<Option<PathBuf>, Problem> {
        let Some(folder) = &self.folder else { return Ok(self.executables.get(word).cloned()) };
        let mut folders = env::var_os("PATH").unwrap_or_default();
        folders.extend([":".as_ref(), std::ffi::OsStr::new(setup::PATH)]);
        PROGRAMS.iter().for_each(|own| folders.extend([":".as_ref(), folder.join(own).as_os_str()]));
        let name = if word.contains('/') { folder.join(word) } else { word.into() };
        let path = find(&name, &folders).or_else(|| of_postgres(word)).ok_or_else(|| Problem::missing_program(word))?;
        if start_of(&path).starts_with(b"#!") && word.contains('/') && self.text(word)?.is_some() {
            return Ok(None);
        }
        note_input(&path);
        self.executables.insert(word.to_owned(), path.clone());
        Ok(Some(path))
    }
}

/// Whether a command of one word names a HAR file.
pub(crate) fn is_recording(name: &str) -> bool {
    name.to_ascii_lowercase().ends_with(".har")
}

/// The packages of PostgreSQL keep its server out of `PATH`.
fn of_postgres(name: &str) -> Option<PathBuf> {
    Some(newest_with(&[name]).filter(|_| !name.contains('/'))?.join(name))
}

pub(crate) fn read_text(path: &Path) -> Result<String, Problem> {
    text_of(&read(path, TEXT_BYTES_MAX)?)
}

fn text_of(bytes: &[u8]) -> Result<String, Problem> {
    campaign::file::text(bytes).ok_or_else(|| Problem::expected("UTF-8"))
}

fn of_image(name: &str, error: io::Error) -> Problem {
    Problem::Image { name: name.to_owned(), problem: Box::new(error.into()) }
}

/// Reads a file that is no longer than `bytes_max`.
fn read(path: &Path, bytes_max: u64) -> Result<Vec<u8>, Problem> {
    note_input(path);
    let (file, mut content) = (fs::File::open(path)?, Vec::new());
    // A pipe or a device does not tell its size.
    match file.metadata()?.len() > bytes_max || file.take(bytes_max + 1).read_to_end(&mut content)? as u64 > bytes_max {
        true => Err(Problem::expected(format!("at most {} MiB", bytes_max >> 20))),
        false => Ok(content),
    }
}
