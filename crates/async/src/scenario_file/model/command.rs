//! An executable with its arguments and files.
//!
//! A process works in [`FOLDER`], with copies of the files that it needs. In the real folder of the scenario, its run would depend on that
//! path, and on each case that a campaign stores there.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use sim::Io;

use super::defaults;
use super::inputs::Inputs;
use super::template::SCRIPT_INTERVAL_MS;
use crate::host::real_files::has_fixed_folder;
use crate::image::Image;
use crate::launch::fingerprints::{Copies, interpreter};
use crate::launch::setup::Setup;
use crate::place::Place;
use crate::scenario_file::toml::format::{Description, Program};
use crate::scenario_file::toml::values::Words;
use crate::vocabulary::Vocabulary;

const FOLDER: &str = "/sim";

pub(crate) struct Command {
    program: Program,
    words: Words,
    working_folder: String,
    image: Option<Image>,
    path: PathBuf,
    /// For an executable beside the scenario: its fixed path in a node, and the real file behind that.
    local_file: Option<(PathBuf, PathBuf)>,
    copies: Copies,
}

impl Command {
    /// Checks a program, and reads its files.
    pub(crate) fn new(mut program: Program, description: &Description, inputs: &mut Inputs) -> Result<Command, String> {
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
        for name in description.copy.iter().filter(|_| program.gets_copies) {
            let files = Some(inputs.tree(name)?).filter(|files| !files.is_empty());
            copies
                .extend(files.ok_or_else(|| {
                    format!("copy {name:?}: expected a file beside this one, or a folder with files")
                })?);
        }
        if let Some(name) = &program.image {
            for word in arguments.filter_map(|word| word.plain()).filter(|_| program.gets_copies) {
                copies.extend(inputs.text(word)?.map(|content| (word.to_owned(), content)));
            }
            let image = inputs.image(name)?.clone();
            let (words, working_folder) = defaults::apply(&image, &mut program)?;
            program.container.refusal().map_or(Ok(()), Err)?;
            return Ok(Command {
                path: words.executable.clone().into(),
                program,
                words,
                working_folder,
                image: Some(image),
                local_file: None,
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
        let local_file = installed.as_ref().and_then(|_| inputs.local_files.find(&command.executable));
        // A case without the fixed folder depends on the original path, so a bundle keeps that where it exists.
        let installed =
            installed.map(|path| local_file.clone().filter(|_| !path.exists()).map_or(path, |(_, real)| real));
        let path = installed.unwrap_or_else(|| Path::new(FOLDER).join(&command.executable).components().collect());
        Ok(Command { program, words: command, working_folder: FOLDER.into(), image: None, path, local_file, copies })
    }

    /// The real file that the process runs: for a script that is copied, its interpreter. That of an image is no real file.
    pub(crate) fn executable(&self) -> Option<PathBuf> {
        let script = self.copies.get(&self.words.executable).filter(|_| self.path.starts_with(FOLDER));
        let real = self.local_file.as_ref().map_or(&self.path, |(_, real)| real);
        self.program
            .image
            .is_none()
            .then(|| script.and_then(|content| interpreter(content)).unwrap_or_else(|| real.clone()))
    }

    /// Adds the files that the program needs.
    pub(crate) fn install(&self, mut setup: Setup, place: &Place) -> Setup {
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
    pub(crate) fn launch(&self, mut setup: Setup, place: &Place, io: &Io<'_, Vocabulary>) -> Setup {
        let Program { env, container, .. } = &self.program;
        setup.executable = Some(self.path_in_node(io).to_owned());
        setup.container = container.clone();
        let variables = env.iter().map(|(name, value)| (name, value.fill(place)));
        setup.args(self.words.arguments.iter().map(|word| word.fill(place))).envs(variables)
    }

    /// Returns the executable and its arguments, for a process beside the first one.
    pub(crate) fn words(&self, place: &Place, io: &Io<'_, Vocabulary>) -> Vec<String> {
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
        self.local_file.as_ref().filter(|_| has_fixed_folder(io)).map_or(&self.path, |(fixed, _)| fixed)
    }
}
