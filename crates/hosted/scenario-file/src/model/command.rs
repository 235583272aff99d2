//! An executable with its arguments and files.
//!
//! A process works in [`FOLDER`], with copies of the files that it needs. In the real folder of the scenario, its run would depend on that
//! path, and on each case that a campaign stores there. A suite and an application work in that folder, at a fixed path and without those cases.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clients::Program;
use clients::recording::Recording;
use os::inputs::SCENARIO_FOLDER;
use programs::context::ProgramContext;
use programs::launch::container::ContainerSettings;
use programs::launch::fingerprints::{CopiedFiles, interpreter};
use programs::launch::keys::{JobLocation, SettingLocations};
use programs::launch::setup::{BootSettings, Setup, absolute};

use super::template::Template;
use crate::image::Image;

pub(crate) const FOLDER: &str = os::inputs::WORKING_FOLDER;

/// The time in which an entrypoint may write the script of a probe, and in which it may link a tool into `PATH`.
const PROBE_PATH_PATIENCE: Duration = Duration::from_secs(30);
const PROBE_NAME_PATIENCE: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct Command {
    /// The first word, as the file or the image has it.
    pub(crate) executable: String,
    /// The same word, resolved.
    pub(crate) path: PathBuf,
    /// For an executable beside the scenario: its fixed path in a node, and the real file behind that.
    pub(crate) local_file: Option<(PathBuf, PathBuf)>,
    pub(crate) arguments: Vec<Template>,
    pub(crate) env: BTreeMap<String, Template>,
    pub(crate) working_folder: String,
    pub(crate) image: Option<Image>,
    pub(crate) container: ContainerSettings,
    pub(crate) files: BTreeMap<String, Template>,
    pub(crate) folders: Vec<Template>,
    pub(crate) copies: CopiedFiles,
    /// Those copies that lie within installed packages. One of them would hide the link to all the others.
    pub(crate) in_packages: BTreeSet<String>,
    /// Where the file names its parts. It has no jobs.
    pub(crate) keys: SettingLocations,
    /// Whether it asks if a node is ready.
    pub(crate) is_probe: bool,
    /// What Squall's own client replays, in place of an executable.
    pub(crate) recording: Option<Arc<Recording>>,
}

impl Command {
    /// The real file that the process runs: for a script that is copied, its interpreter. That of an image is no real file.
    pub(crate) fn executable(&self) -> Option<PathBuf> {
        let script = self.copies.get(&self.executable).filter(|_| self.path.starts_with(FOLDER));
        let real = self.local_file.as_ref().map_or(&self.path, |(_, real)| real);
        let is_real = self.image.is_none() && self.recording.is_none();
        is_real.then(|| script.and_then(|content| interpreter(content)).unwrap_or_else(|| real.clone()))
    }

    /// Adds the files that the program needs.
    pub(crate) fn install(&self, mut setup: Setup, place: &ProgramContext) -> Setup {
        let Command { files, folders, .. } = self;
        let boot = BootSettings::of(&mut setup);
        self.add_keys(&mut boot.keys);
        // A machine that only waits has the image too, and gets the same initial files.
        if self.container.has_own_hosts() {
            boot.container.user.clone_from(&self.container.user);
        }
        match self.image {
            Some(_) => boot.container = self.container.clone(),
            // A scenario may name an initial file by its absolute path.
            None if self.container.is_in_project => _ = boot.links.insert(FOLDER.into(), SCENARIO_FOLDER.into()),
            None => {
                boot.links.clear();
                setup = setup.dir(FOLDER);
            }
        }
        let folders = Vec::from_iter(folders.iter().map(|it| self.on_disk(&it.fill(place))));
        // The set-up refuses a bad path. It ignores `/etc`, of which the machine needs files.
        let apart = folders.iter().filter_map(|it| absolute(Path::new(it), Some(&self.working_folder)).ok());
        BootSettings::of(&mut setup).data_folders.extend(apart.filter(|it| it != "/etc"));
        let setup = folders.iter().fold(setup, Setup::dir);
        let copies = self.copies.iter().filter(|(name, _)| !self.in_packages.contains(*name));
        let setup = copies.fold(setup, |setup, (name, content)| setup.file(self.on_disk(name), content.as_slice()));
        files
            .iter()
            .fold(setup, |setup, (name, content)| setup.file(self.on_disk(name), content.fill(place)))
            .current_dir(&self.working_folder)
    }

    /// Adds the executable, its arguments, variables, user and limits.
    pub(crate) fn launch(&self, mut setup: Setup, place: &ProgramContext) -> Setup {
        let Command { env, container, .. } = self;
        let boot = BootSettings::of(&mut setup);
        match &self.recording {
            Some(recording) => boot.client = Some(Program::Replay(Recording::clone(recording))),
            None => boot.executable = Some(self.path_in_node().to_owned()),
        }
        boot.container = container.clone();
        boot.keys = SettingLocations { jobs: mem::take(&mut boot.keys.jobs), ..self.keys.clone() };
        let variables = BTreeMap::from_iter(env.iter().map(|(name, value)| (name.as_str(), value.fill(place))));
        setup.args(self.arguments.iter().map(|word| word.fill(place))).envs(variables)
    }

    /// Returns the executable and its arguments, for a process beside the first one.
    pub(crate) fn words(&self, place: &ProgramContext) -> Vec<String> {
        let arguments = self.arguments.iter().map(|word| word.fill(place));
        [self.path_in_node().display().to_string()].into_iter().chain(arguments).collect()
    }

    /// Adds its key to those of the jobs. The first command of a machine also stands for that machine while it waits.
    fn add_keys(&self, keys: &mut SettingLocations) {
        if keys.program.is_none() {
            *keys = self.keys.clone();
        }
        let patience = match self.executable.contains('/') {
            _ if !self.is_probe => Duration::ZERO,
            true => PROBE_PATH_PATIENCE,
            false => PROBE_NAME_PATIENCE,
        };
        let Some(key) = &self.keys.program else { return };
        let fixed = self.local_file.as_ref().map(|(fixed, _)| fixed);
        for word in fixed.into_iter().chain([&self.path]).map(|path| path.display().to_string()) {
            if self.is_probe || !keys.jobs.contains_key(&word) {
                keys.jobs.insert(word, JobLocation::new(key.clone(), patience));
            }
        }
    }

    /// An initial folder would hide a link of the image, such as `/var/run`, and part it from its target.
    pub(crate) fn on_disk(&self, path: &str) -> String {
        let whole = |path: &str| Path::new(&self.working_folder).join(path).display().to_string();
        match &self.image {
            Some(image) => image.resolve(&whole(path)),
            None if self.container.is_in_project => whole(path.strip_prefix(&format!("{FOLDER}/")).unwrap_or(path)),
            None => path.to_owned(),
        }
    }

    fn path_in_node(&self) -> &Path {
        self.local_file.as_ref().map_or(&self.path, |(fixed, _)| fixed)
    }
}
