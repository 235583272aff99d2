//! An executable with its arguments and files.
//!
//! A process works in [`FOLDER`], with copies of the files that it needs. In the real folder of the scenario, its run would depend on that
//! path, and on each case that a campaign stores there.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Component, Path, PathBuf};
use std::{env, fs, io};

use serde::{Deserialize, Serialize};
use sim::Io;

use super::defaults;
use super::format::{Description, Program};
use super::neighbours::Neighbours;
use super::template::SCRIPT_INTERVAL_MS;
use super::values::Words;
use crate::host::real_files::has_fixed_folder;
use crate::image::Image;
use crate::launch::fingerprints::{Copies, find, interpreter, start_of};
use crate::launch::setup::{self, Setup};
use crate::place::Place;
use crate::vocabulary::Vocabulary;

const FOLDER: &str = "/sim";

/// Each first boot writes them to its disk.
const COPY_BYTES_MAX: u64 = 16 << 20;
const COPIES_MAX: usize = 1_000;

/// The files beside a scenario file, as far as it names them.
#[derive(Serialize, Deserialize)]
pub(super) struct Inputs {
    /// None once they are packed: another machine lacks the folder.
    #[serde(skip)]
    folder: Option<PathBuf>,
    pub(super) copies: Copies,
    /// The path of each executable that stays where it is.
    executables: BTreeMap<String, PathBuf>,
    pub(super) neighbours: Neighbours,
    /// By their names in the file.
    pub(super) images: BTreeMap<String, Image>,
}

impl Inputs {
    pub(super) fn in_folder(folder: PathBuf) -> Inputs {
        Inputs {
            neighbours: Neighbours::of(&folder),
            folder: Some(folder),
            copies: BTreeMap::new(),
            executables: BTreeMap::new(),
            images: BTreeMap::new(),
        }
    }

    /// Copies the images, and the executables beside the scenario, into the folder `bin` of a bundle.
    pub(super) fn copy_to(&self, bin: &Path) -> io::Result<()> {
        self.images.values().try_for_each(|image| image.copy_to(bin))?;
        self.neighbours.copy_to(bin, &Vec::from_iter(self.executables.keys()), &Vec::from_iter(self.copies.keys()))
    }

    /// Uses the files that [`copy_to`](Self::copy_to) has put into a folder.
    pub(super) fn prefer(&mut self, bin: &Path) -> Result<(), String> {
        self.neighbours.prefer(bin);
        self.images.iter_mut().try_for_each(|(name, image)| {
            image.move_to(bin).map_err(|error| format!("the image {name:?} of the bundle: {error}"))
        })
    }

    fn image(&mut self, name: &str) -> Result<&Image, String> {
        if let Some(folder) = self.folder.as_ref().filter(|_| !self.images.contains_key(name)) {
            self.images.insert(
                name.to_owned(),
                Image::open(name, folder).map_err(|error| format!("image {name:?}: {error}"))?,
            );
        }
        Ok(&self.images[name])
    }

    /// Returns the real path of a word that stays within the folder.
    fn below(&self, word: &str) -> Option<PathBuf> {
        let is_below = |part| matches!(part, Component::Normal(_) | Component::CurDir);
        self.folder.as_ref().filter(|_| Path::new(word).components().all(is_below)).map(|folder| folder.join(word))
    }

    /// Returns the text file that a word of a command names. In `--db data.db`, the rest of a run by hand must not become the initial state.
    fn text(&mut self, word: &str) -> Result<Option<Vec<u8>>, String> {
        if let Some(path) = self.below(word).filter(|path| path.is_file() && !start_of(path).contains(&0)) {
            self.add(word, &path)?;
        }
        Ok(self.copies.get(word).cloned())
    }

    /// Returns the file with this name, or all files below the folder with it.
    fn tree(&mut self, name: &str) -> Result<Copies, String> {
        let mut names = vec![name.to_owned()];
        while let Some((path, next)) = names.pop().and_then(|next| Some((self.below(&next)?, next))) {
            if path.is_file() {
                self.add(&next, &path)?;
            } else if next == name || !path.is_symlink() {
                let entries = fs::read_dir(&path).into_iter().flatten().flatten();
                names.extend(entries.map(|entry| Path::new(&next).join(entry.file_name()).display().to_string()));
            }
        }
        Ok(self
            .copies
            .iter()
            .filter(|(path, _)| Path::new(path).starts_with(name))
            .map(|(path, content)| (path.clone(), content.clone()))
            .collect())
    }

    fn add(&mut self, name: &str, path: &Path) -> Result<(), String> {
        let content = read(path, COPY_BYTES_MAX).map_err(|mistake| format!("{name:?}: {mistake}"))?;
        self.copies.insert(name.to_owned(), content);
        let bytes: usize = self.copies.values().map(Vec::len).sum();
        if bytes as u64 > COPY_BYTES_MAX || self.copies.len() > COPIES_MAX {
            return Err(format!(
                "{name:?}: expected at most {COPIES_MAX} copied files, with {} MiB in all",
                COPY_BYTES_MAX >> 20
            ));
        }
        Ok(())
    }

    /// Returns the real path of a command's first word, or none for a script that is copied.
    #[expect(
        clippy::disallowed_methods,
        reason = "users expect the program that their shell runs, and a case records its hash"
    )]
    fn executable(&mut self, word: &str) -> Result<Option<PathBuf>, String> {
        let Some(folder) = &self.folder else { return Ok(self.executables.get(word).cloned()) };
        let mut folders = env::var_os("PATH").unwrap_or_default();
        folders.extend([":".as_ref(), std::ffi::OsStr::new(setup::PATH)]);
        let name = if word.contains('/') { folder.join(word) } else { word.into() };
        let path = find(&name, &folders).ok_or_else(|| match word.contains('/') {
            true => format!("cannot run {word:?}: there is no such file"),
            false => format!("cannot run {word:?}: it is in no folder of PATH; a file beside this one needs \"./\""),
        })?;
        if start_of(&path).starts_with(b"#!") && word.contains('/') && self.text(word)?.is_some() {
            return Ok(None);
        }
        self.executables.insert(word.to_owned(), path.clone());
        Ok(Some(path))
    }
}

/// Reads a file that is no longer than `bytes_max`.
pub(super) fn read(path: &Path, bytes_max: u64) -> Result<Vec<u8>, String> {
    let mut content = Vec::new();
    let read = fs::File::open(path).and_then(|file| file.take(bytes_max + 1).read_to_end(&mut content));
    match read.map_err(|error| error.to_string())? as u64 > bytes_max {
        true => Err(format!("expected at most {} MiB", bytes_max >> 20)),
        false => Ok(content),
    }
}

pub(super) struct Command {
    program: Program,
    words: Words,
    working_folder: String,
    image: Option<Image>,
    path: PathBuf,
    /// For an executable beside the scenario: its fixed path in a node, and the real file behind that.
    neighbour: Option<(PathBuf, PathBuf)>,
    copies: Copies,
}

impl Command {
    /// Checks a program, and reads its files.
    pub(super) fn new(mut program: Program, description: &Description, inputs: &mut Inputs) -> Result<Command, String> {
        let Program { command, entrypoint, env, files, folders, .. } = &program;
        let arguments = entrypoint.iter().flatten().chain(command.iter().flat_map(|line| &line.0));
        let groups: Vec<&str> = description.nodes.keys().map(String::as_str).collect();
        let knobs: Vec<&str> = description
            .knobs
            .keys()
            .map(String::as_str)
            .filter(|it| !it.starts_with("sim."))
            .chain(description.script_interval_ms().map(|_| SCRIPT_INTERVAL_MS))
            .collect();
        let mut templates = arguments.clone().chain(env.values()).chain(files.values()).chain(folders);
        templates.find_map(|template| template.refusal(&groups, &knobs)).map_or(Ok(()), Err)?;

        let mut copies = BTreeMap::new();
        for name in &description.copy {
            let files = Some(inputs.tree(name)?).filter(|files| !files.is_empty());
            copies
                .extend(files.ok_or_else(|| {
                    format!("copy {name:?}: expected a file beside this one, or a folder with files")
                })?);
        }
        if let Some(name) = &program.image {
            for word in arguments.filter_map(|word| word.plain()) {
                copies.extend(inputs.text(word)?.map(|content| (word.to_owned(), content)));
            }
            let image = inputs.image(name)?.clone();
            let (words, working_folder) = defaults::apply(&image, &mut program)?;
            return Ok(Command {
                path: words.executable.clone().into(),
                program,
                words,
                working_folder,
                image: Some(image),
                neighbour: None,
                copies,
            });
        }
        if entrypoint.iter().flatten().next().is_some() {
            return Err("expected an `image` beside `entrypoint`".into());
        }
        let command = Words::try_from(command.clone().ok_or("expected a `command`, or an `image`")?)?;
        let installed = inputs.executable(&command.executable)?;
        let script = installed.is_none().then_some(command.executable.as_str());
        for word in command.arguments.iter().filter_map(|word| word.plain()).chain(script) {
            copies.extend(inputs.text(word)?.map(|content| (word.to_owned(), content)));
        }
        let neighbour = installed.as_ref().and_then(|_| inputs.neighbours.find(&command.executable));
        // A case without the fixed folder depends on the original path, so a bundle keeps that where it exists.
        let installed =
            installed.map(|path| neighbour.clone().filter(|_| !path.exists()).map_or(path, |(_, real)| real));
        let path = installed.unwrap_or_else(|| Path::new(FOLDER).join(&command.executable).components().collect());
        Ok(Command { program, words: command, working_folder: FOLDER.into(), image: None, path, neighbour, copies })
    }

    /// The real file that the process runs: for a script that is copied, its interpreter. That of an image is no real file.
    pub(super) fn executable(&self) -> Option<PathBuf> {
        let script = self.copies.get(&self.words.executable).filter(|_| self.path.starts_with(FOLDER));
        let real = self.neighbour.as_ref().map_or(&self.path, |(_, real)| real);
        self.program
            .image
            .is_none()
            .then(|| script.and_then(|content| interpreter(content)).unwrap_or_else(|| real.clone()))
    }

    /// Adds the files that the program needs.
    pub(super) fn install(&self, mut setup: Setup, place: &Place) -> Setup {
        let Program { files, folders, .. } = &self.program;
        // A machine that only waits has the image too.
        match self.program.image {
            Some(_) => setup.container = self.program.container.clone(),
            None => setup = setup.dir(FOLDER),
        }
        let setup = folders.iter().fold(setup, |setup, it| setup.dir(self.on_disk(&it.fill(place))));
        let setup =
            self.copies.iter().fold(setup, |setup, (name, content)| setup.file(self.on_disk(name), content.as_slice()));
        files
            .iter()
            .fold(setup, |setup, (name, content)| setup.file(self.on_disk(name), content.fill(place)))
            .current_dir(&self.working_folder)
    }

    /// Adds the executable, its arguments, variables, user and limits.
    pub(super) fn launch(&self, mut setup: Setup, place: &Place, io: &Io<'_, Vocabulary>) -> Setup {
        let Program { env, container, .. } = &self.program;
        setup.executable = Some(self.path_in_node(io).to_owned());
        setup.container = container.clone();
        let variables = env.iter().map(|(name, value)| (name, value.fill(place)));
        setup.args(self.words.arguments.iter().map(|word| word.fill(place))).envs(variables)
    }

    /// Returns the executable and its arguments, for a process beside the first one.
    pub(super) fn words(&self, place: &Place, io: &Io<'_, Vocabulary>) -> Vec<String> {
        let arguments = self.words.arguments.iter().map(|word| word.fill(place));
        [self.path_in_node(io).display().to_string()].into_iter().chain(arguments).collect()
    }

    /// An initial folder would hide a link of the image, such as `/var/run`, and part it from its target.
    fn on_disk(&self, path: &str) -> String {
        self.image.as_ref().map_or_else(
            || path.to_owned(),
            |image| image.resolve(&Path::new(&self.working_folder).join(path).to_string_lossy()),
        )
    }

    fn path_in_node(&self, io: &Io<'_, Vocabulary>) -> &Path {
        self.neighbour.as_ref().filter(|_| has_fixed_folder(io)).map_or(&self.path, |(fixed, _)| fixed)
    }
}
