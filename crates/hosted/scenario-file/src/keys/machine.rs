//! Turns the words of a key into a command: checks its placeholders, and finds its executable, its image and its files.

use std::collections::BTreeMap;
use std::path::Path;

use campaign::{Origin, note_arguments, note_variable};
use os::inputs::{GENERATED_SETTINGS, SCENARIO_FOLDER, SETTINGS_OF_IMAGE};
use programs::context::made_up_client;
use programs::launch::container::ContainerSettings;
use programs::launch::fingerprints::CopiedFiles;
use programs::launch::keys::SettingLocations;
use programs::launch::setup::{self, SetupError};

use super::image;
use super::limits::{self, LimitKeys, User};
use super::table::{KeyTable, Located, ValueParser, tables, values};
use super::tree::SyntaxNode;
use super::values::{CommandWord, Map, executable_of};
use crate::inputs::InputFiles;
use crate::mistake::{KeyPosition, Mistake, Problem};
use crate::model::command::{Command, FOLDER};
use crate::model::template::Template;

tables! {
    /// A group of a TOML file and the clients have these keys.
    struct MachineKeys {
        /// A [container image](../guides/servers/images.md), in place of the files of this machine: a name, or the path of an archive.
        image: Option<String>,
        /// A replacement for the image's entrypoint.
        entrypoint: Option<Vec<Template>>,
        /// An environment variable.
        env: Map<Template>,
        /// An initial file: its name is the path, and its value the content.
        files: Map<Template>,
        /// The [user](linux.md#users), as Docker's `USER[:GROUP]` with names or numbers: `"root"`, `999`, `"redis:redis"`. The default is the
        /// image's user, or else an unprivileged one.
        user: Option<User>,
    }
}

/// What all commands on one machine find.
#[derive(Clone, Default)]
pub(crate) struct MachineSettings {
    pub(crate) image: Option<Located<String>>,
    pub(crate) env: BTreeMap<String, CommandWord>,
    pub(crate) files: BTreeMap<String, CommandWord>,
    pub(crate) folders: Vec<CommandWord>,
    pub(crate) container: ContainerSettings,
    /// Where the file names its user, groups and working folder. Without a key, they are those of the image.
    pub(crate) keys: SettingLocations,
    /// A service has its mounts in place of copies of the files beside the scenario, and a well-known server needs neither.
    pub(crate) is_service: bool,
}

impl MachineSettings {
    /// Returns the keys of a command with its program at one position. What has no key of its own comes from `origin`.
    fn keys_with(&self, program: &KeyPosition, origin: &KeyPosition) -> SettingLocations {
        let or_origin = |key: &Option<String>| Some(key.clone().unwrap_or_else(|| origin.to_string()));
        let SettingLocations { user, groups, folder, .. } = &self.keys;
        let (user, groups, folder) = (or_origin(user), or_origin(groups), or_origin(folder));
        SettingLocations { program: Some(program.to_string()), user, groups, folder, ..SettingLocations::default() }
    }

    /// Refuses the variables and paths that no set-up can have.
    fn check_setup(&self, command: &Command) -> Result<(), Mistake> {
        let refuse = |word: &CommandWord, error: SetupError| word.at.refuse(Problem::Refused(error.to_string()));
        for (name, word) in &self.env {
            setup::variable(&(name, "")).map_err(|error| refuse(word, error))?;
        }
        let folders = self.folders.iter().filter_map(|word| Some((word.plain()?, word)));
        for (path, word) in self.files.iter().map(|(name, word)| (name.as_str(), word)).chain(folders) {
            let path = command.on_disk(path);
            setup::absolute(path.as_ref(), Some(&command.working_folder)).map_err(|error| refuse(word, error))?;
        }
        Ok(())
    }
}

impl MachineKeys {
    pub(crate) fn machine(&self, limits: &LimitKeys) -> Result<MachineSettings, Mistake> {
        Ok(MachineSettings {
            image: self.image.as_ref().map(|name| Located::new(&self.image.at, name.clone())),
            env: self.env.value.clone(),
            files: self.files.value.clone(),
            container: ContainerSettings { user: self.user.value.clone(), ..limits.container()? },
            keys: SettingLocations {
                user: self.user.is_given.then(|| self.user.at.to_string()),
                ..SettingLocations::default()
            },
            ..MachineSettings::default()
        })
    }
}

/// What the commands of a file can refer to.
pub(crate) struct PlaceholderScope<'a> {
    pub(super) groups: Vec<&'a str>,
    pub(super) knobs: Vec<&'a str>,
    pub(super) copy: &'a [Located<String>],
    /// Whether the machines without an image work in the scenario's folder, in place of these copies.
    pub(super) is_in_project: bool,
    pub(crate) inputs: &'a mut InputFiles,
}

impl PlaceholderScope<'_> {
    /// Returns a command that runs as with `docker exec`, and so without an entrypoint.
    pub(crate) fn exec(&mut self, machine: &MachineSettings, words: &[CommandWord]) -> Result<Command, Mistake> {
        self.main(machine, Some(&[]), Some(words), &words[0].at)
    }

    /// Returns such a command with copies of the folders that its words name, as in `pytest tests`.
    pub(crate) fn exec_with_folders(
        &mut self,
        machine: &MachineSettings,
        words: &[CommandWord],
    ) -> Result<Command, Mistake> {
        let mut command = self.exec(machine, words)?;
        for (name, at) in words[1..].iter().filter_map(|word| Some((word.plain()?, &word.at))) {
            command.copies.extend(self.inputs.sources(name).map_err(|problem| at.refuse(problem))?);
        }
        Ok(command)
    }

    /// Returns such a command that asks if a node is ready.
    pub(crate) fn probe(&mut self, machine: &MachineSettings, words: &[CommandWord]) -> Result<Box<Command>, Mistake> {
        Ok(Box::new(Command { is_probe: true, ..self.exec(machine, words)? }))
    }

    /// Returns a server or a client. Its image supplies a missing entrypoint or command. `at` is the key of the command.
    pub(crate) fn main(
        &mut self,
        machine: &MachineSettings,
        entrypoint: Option<&[CommandWord]>,
        command: Option<&[CommandWord]>,
        at: &KeyPosition,
    ) -> Result<Command, Mistake> {
        let MachineSettings { env, files, folders, .. } = machine;
        let given = [entrypoint.unwrap_or_default(), command.unwrap_or_default()].concat();
        for word in given.iter().chain(env.values()).chain(files.values()).chain(folders) {
            word.check(&self.groups, &self.knobs).map_err(|problem| word.at.refuse(problem))?;
        }
        // Made-up values reveal a secret beside a placeholder before any run.
        let place = made_up_client(&self.groups, &[&self.knobs[..], &[sim::VALUE_BYTES]].concat());
        for (name, word) in env {
            note_variable(name, &word.fill(&place), Origin::Scenario);
        }
        let words = Vec::from_iter(given.iter().map(|word| word.fill(&place)));
        note_arguments(words.iter().map(String::as_str), Origin::Scenario);
        let texts = |table: &BTreeMap<String, CommandWord>| {
            BTreeMap::from_iter(table.iter().map(|(name, text)| (name.clone(), text.value.clone())))
        };
        let mut resolved = Command {
            env: texts(env),
            files: texts(files),
            folders: values(folders),
            container: machine.container.clone(),
            ..Command::default()
        };
        resolved.container.is_in_project |= self.is_in_project && machine.image.is_none() && !machine.is_service;
        let has_copies = !machine.is_service && !resolved.container.is_in_project;
        let mut copies = if has_copies { self.listed_copies()? } else { CopiedFiles::new() };
        if let Some(name) = &machine.image {
            self.copy_texts(if machine.is_service { &[] } else { &given }, &mut copies)?;
            let image = self.inputs.image(name).map_err(|problem| name.at.refuse(problem))?;
            image::apply(image, &mut resolved.container, &mut resolved.env);
            resolved.container = limits::checked(resolved.container, &name.at)?;
            let words = image::words(image, entrypoint, command.unwrap_or_default(), &name.at);
            let first = words.first().ok_or_else(|| at.expected("a `command`, because there is no entrypoint"))?;
            (resolved.executable, resolved.arguments) = (executable_of(&words, &first.at)?, values(&words[1..]));
            resolved.path = resolved.executable.clone().into();
            resolved.keys = machine.keys_with(&first.at, &name.at);
            resolved.working_folder = image.resolve(image.defaults.working_dir.as_deref().unwrap_or_default());
            resolved.image = Some(image.clone());
        } else if let Some([first, ..]) = entrypoint {
            return Err(first.at.expected("an `image` beside `entrypoint`"));
        } else if given.is_empty() && command.is_none() {
            return Err(at.expected("a `command`, or an `image`"));
        } else if resolved.container.is_in_project {
            self.place_in_project(machine, &given, at, &mut resolved)?;
        } else {
            let words = &given[..];
            (resolved.executable, resolved.arguments) = (executable_of(words, at)?, values(&words[1..]));
            let word = &resolved.executable;
            let installed = self.inputs.executable(word).map_err(|problem| words[0].at.refuse(problem))?;
            // A script is copied too.
            let named = if installed.is_some() { &words[1..] } else { words };
            let unlisted = named.iter().filter_map(|word| word.plain()).filter(|name| !copies.contains_key(*name));
            resolved.in_packages =
                unlisted.filter(|name| self.inputs.is_in_packages(name)).map(str::to_owned).collect();
            self.copy_texts(named, &mut copies)?;
            resolved.local_file = installed.as_ref().and_then(|_| self.inputs.local_files.find(word));
            resolved.path = installed.unwrap_or_else(|| Path::new(FOLDER).join(word).components().collect());
            resolved.working_folder = FOLDER.into();
            if let Some(path) = self.inputs.path_with_packages().filter(|_| has_copies) {
                resolved.env.entry("PATH".into()).or_insert_with(|| Template::literal(&path));
            }
            resolved.keys = machine.keys_with(&words[0].at, at);
        }
        machine.check_setup(&resolved)?;
        self.warn_of_hidden_settings(machine);
        Ok(Command { copies, ..resolved })
    }

    /// Whether a machine in the project, or one with an image, has the program of a command.
    pub(super) fn has_program(&mut self, machine: &MachineSettings, words: &[CommandWord]) -> bool {
        let Some(word) = words[0].plain() else { return false };
        let Some(name) = &machine.image else { return self.inputs.program(word).is_some() };
        let Ok(image) = self.inputs.image(name) else { return false };
        let of_image = image.defaults.env.iter().flatten().rev().find_map(|it| it.strip_prefix("PATH="));
        let folders = match word.contains('/') {
            true => image.defaults.working_dir.as_deref().unwrap_or("/"),
            false => machine.env.get("PATH").and_then(|it| it.plain()).or(of_image).unwrap_or(setup::PATH),
        };
        folders.split(':').any(|folder| image.find(&Path::new(folder).join(word).to_string_lossy()).is_some())
    }

    /// Gives a command the folder of the project, and the programs that are installed there.
    fn place_in_project(
        &mut self,
        machine: &MachineSettings,
        words: &[CommandWord],
        at: &KeyPosition,
        resolved: &mut Command,
    ) -> Result<(), Mistake> {
        (resolved.executable, resolved.arguments) = (executable_of(words, at)?, values(&words[1..]));
        let word = &resolved.executable;
        let path = self.inputs.program(word).ok_or_else(|| words[0].at.refuse(Problem::missing_program(word)))?;
        resolved.local_file = self.inputs.local_files.find(&Path::new(".").join(&path).to_string_lossy());
        resolved.path = Path::new(&self.inputs.origin).join(path);
        let (own, plain) = (self.inputs.variables_for(word), words.iter().filter_map(|word| word.plain()));
        let of_toolchains = self.inputs.toolchain_variables(plain, &own["PATH"]);
        for (name, value) in of_toolchains.into_iter().chain(own) {
            resolved.env.entry(name.to_owned()).or_insert_with(|| Template::literal(&value));
        }
        self.inputs.note_secrets();
        resolved.working_folder = SCENARIO_FOLDER.into();
        resolved.keys = machine.keys_with(&words[0].at, at);
        Ok(())
    }

    fn warn_of_hidden_settings(&mut self, machine: &MachineSettings) {
        let own: &[&str] = if machine.image.is_some() { &SETTINGS_OF_IMAGE } else { &["group", "hosts", "passwd"] };
        for (path, word) in &machine.files {
            if path.strip_prefix("/etc/").is_some_and(|it| GENERATED_SETTINGS.contains(&it) && !own.contains(&it)) {
                self.inputs.warn(format!("{}: this has no effect, because Squall generates {path}", word.at));
            }
        }
    }

    fn listed_copies(&mut self) -> Result<CopiedFiles, Mistake> {
        let mut copies = CopiedFiles::new();
        for name in self.copy {
            let files = self.inputs.tree(name).map_err(|problem| name.at.refuse(problem))?;
            if files.is_empty() {
                return Err(name.at.unexpected(&name.value, "a file beside this one, or a directory with files"));
            }
            copies.extend(files);
        }
        Ok(copies)
    }

    /// Adds the text files that these words name.
    fn copy_texts(&mut self, words: &[CommandWord], copies: &mut CopiedFiles) -> Result<(), Mistake> {
        for (name, at) in words.iter().filter_map(|word| Some((word.plain()?, &word.at))) {
            let content = self.inputs.text(name).map_err(|problem| at.refuse(problem))?;
            copies.extend(content.map(|content| (name.to_owned(), content)));
        }
        Ok(())
    }
}
