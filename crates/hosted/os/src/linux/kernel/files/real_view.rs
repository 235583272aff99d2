//! The real files by the paths of a node, and the list of those that it uses.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;

use super::host::{RealFile, RealFiles};
use super::image::Image;
use crate::inputs::{Access, RealSettings, SCENARIO_FOLDER, WORKING_FOLDER, from_scenario, real_path};
use crate::linux::kernel::error::Error;

/// A database can look for a new file in each request.
const MISSED_MAX: usize = 256;

/// The stored cases of campaigns, and what test runners remember of their last run.
const LEFTOVERS: [&str; 4] = ["sim-seeds", "sim-campaign", ".pytest_cache", ".hypothesis"];

pub struct RealView {
    host: &'static dyn RealFiles,
    settings: RealSettings,
    /// Generated files, such as `/etc/passwd`, read through a shared reference.
    accesses: RefCell<Vec<Access>>,
    missed: RefCell<BTreeSet<String>>,
}

impl RealView {
    pub fn new(host: &'static dyn RealFiles, settings: RealSettings) -> RealView {
        let host: &dyn RealFiles = match &settings.image {
            // A process has one view.
            Some(folders) => Box::leak(Box::new(Image::new(host, folders.clone()))),
            None => host,
        };
        RealView { host, settings, accesses: RefCell::default(), missed: RefCell::default() }
    }

    pub fn has_own_hosts(&self) -> bool {
        self.settings.has_own_hosts
    }

    /// An image has its own accounts, and each file keeps its owner.
    pub fn is_image(&self) -> bool {
        self.settings.image.is_some()
    }

    pub fn status(&self, path: &str) -> Option<libc::stat64> {
        if matches!(from_scenario(path), Some((_, ""))) && !self.settings.folders.is_empty() {
            // The modes and the owners of these folders belong to the place of the scenario.
            let mut status = self.host.status("/")?;
            (status.st_mode, status.st_uid, status.st_gid) = (libc::S_IFDIR | 0o755, 0, 0);
            return Some(status);
        }
        if self.is_link_to_project(path) {
            let mut status = self.host.status("/")?;
            (status.st_mode, status.st_uid, status.st_gid) = (libc::S_IFLNK | 0o777, 0, 0);
            (status.st_mtime, status.st_mtime_nsec) = (0, 0);
            return Some(status);
        }
        let status = self.host.status(&self.resolve(path)).filter(|_| !self.is_leftover(path))?;
        if self.is_local_data(path) {
            self.accesses.borrow_mut().push(Access::Withheld(self.resolve(path).into_owned()));
            return None;
        }
        Some(status)
    }

    pub fn read_link(&self, path: &str) -> Result<String, Error> {
        if self.is_link_to_project(path) {
            Ok(SCENARIO_FOLDER.into())
        } else {
            self.host.read_link(&self.resolve(path))
        }
    }

    /// The names in a folder, in any order and possibly twice. Its path ends with a slash.
    pub fn list(&self, path: &str) -> Vec<String> {
        self.note_read(path);
        let mut names = self.names(path);
        if self.settings.is_in_project || self.settings.project.is_some() {
            names.retain(|name| !self.is_leftover(&format!("{path}{name}")));
        }
        if !self.settings.local_data.is_empty() {
            names.retain(|name| !self.is_local_data(&format!("{path}{name}")));
        }
        names
    }

    pub fn open(&self, path: &str) -> Result<Box<dyn RealFile>, Error> {
        self.host.open(&self.resolve(path))
    }

    pub fn note_read(&self, path: &str) {
        if self.settings.reports_reads {
            self.accesses.borrow_mut().push(Access::Read(path.to_owned()));
        }
    }

    pub fn note_write(&self, access: fn(String) -> Access, path: &str) {
        self.note_read(path);
        // A suite writes its reports and caches among the files of its project.
        if self.settings.reports_writes && !self.is_of_project(path) {
            self.accesses.borrow_mut().push(access(path.to_owned()));
        }
    }

    /// Reports an access that is no input of the run.
    pub fn note_use(&self, access: Access) {
        self.accesses.borrow_mut().extend(self.settings.reports_writes.then_some(access));
    }

    /// Whether it reports the accesses that are no input of the run.
    pub fn is_watched(&self) -> bool {
        self.settings.reports_writes
    }

    /// Reports a missing file for the first time, if the folder of the scenario may have it.
    pub fn note_miss(&self, path: impl FnOnce() -> String) {
        let mut missed = self.missed.borrow_mut();
        if self.is_watched() && !self.settings.folders.is_empty() && missed.len() < MISSED_MAX {
            let path = path();
            if Path::new(&path).starts_with(WORKING_FOLDER) && missed.insert(path.clone()) {
                self.note_use(Access::Missed(path));
            }
        }
    }

    pub fn take_accesses(&self) -> Vec<Access> {
        self.accesses.take()
    }

    fn names(&self, path: &str) -> Vec<String> {
        self.places(path).chain([path.to_owned()]).flat_map(|place| self.host.list(&place)).collect()
    }

    fn is_of_project(&self, path: &str) -> bool {
        (self.settings.is_in_project && from_scenario(path).is_some())
            || self.settings.project.as_ref().is_some_and(|project| Path::new(path).starts_with(project))
    }

    /// A shebang or an editable install has the real path. Without the link, a write by one path would not show by the other.
    fn is_link_to_project(&self, path: &str) -> bool {
        self.settings.is_in_project && self.settings.folders.last().is_some_and(|folder| folder == path)
    }

    /// Whether a campaign or a test run has left this file in the project. A run that could see it would differ from its replay.
    fn is_leftover(&self, path: &str) -> bool {
        self.is_of_project(path)
            && match path.rsplit_once('/').unwrap_or_default() {
                _ if self.settings.cases.as_deref() == Some(path) => true,
                // Each boot would compile the installed packages for seconds.
                (_, "__pycache__") => !path.contains("/site-packages/"),
                (folder, "sim") => folder.ends_with("/target"),
                (_, "target") => self.names(&format!("{path}/")) == ["sim"],
                (_, name) => LEFTOVERS.contains(&name),
            }
    }

    fn is_local_data(&self, path: &str) -> bool {
        let hidden = &self.settings.local_data;
        !hidden.is_empty() && self.places(path).chain([path.to_owned()]).any(|place| hidden.contains(&place))
    }

    fn places(&self, path: &str) -> impl Iterator<Item = String> {
        self.settings.folders.iter().filter_map(move |folder| real_path(path, folder))
    }

    fn resolve<'a>(&self, path: &'a str) -> Cow<'a, str> {
        self.places(path).find(|place| self.host.status(place).is_some()).map_or(path.into(), Cow::Owned)
    }
}
