//! What executables do with real files: a case records their reads, and a write among real data gets a warning.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use campaign::{RealInputs, RunRequest};
use os::inputs::{Access, RealSettings};
use sim::Io;

use super::listener::{OutputEvent, OutputListener};
use crate::launch::container::ContainerSettings;
use crate::launch::inputs::RealFileTree;
use crate::launch::local_data;
use crate::vocabulary::Vocabulary;

/// Parts of the paths of caches, and of the counters of a JVM. Their real content does not decide a verdict.
const HARMLESS: [&str; 3] = ["/__pycache__/", "/.cache/", "/hsperfdata_"];

/// A new file in these trees is a setting, a log or a process id, and no data.
pub const WITHOUT_DATA: [&str; 3] = ["/etc", "/run", "/var/log"];

const WARNINGS_MAX: usize = 3;

/// Warns of writes among real files.
pub(crate) struct RealFileWatch {
    tree: RealFileTree,
    /// The folders that have had their warning.
    warned: Mutex<BTreeSet<String>>,
}

/// Watches the executables of a scenario. A scenario file has [folders](RealSettings::folders).
pub(crate) fn watch(versions: BTreeMap<String, u64>, tree: RealFileTree) -> (RealInputs, Arc<RealFileWatch>) {
    let (selects, hashes) = (tree.clone(), tree.clone());
    let inputs = RealInputs::new(versions, move |paths| selects.select(&paths), move |name| hashes.fingerprint(name));
    (inputs, Arc::new(RealFileWatch { tree, warned: Mutex::default() }))
}

/// Returns the real folders that a node sees as that of its scenario.
pub(super) fn folders(watch: Option<&RealFileWatch>) -> Vec<String> {
    watch.map(|watch| watch.tree.folders.clone()).unwrap_or_default()
}

/// A linked program reports nothing: it shares its heap with the kernel, so a list would change its addresses.
pub(super) fn settings(
    is_executable: bool,
    container: &ContainerSettings,
    watch: Option<&RealFileWatch>,
    io: &Io<'_, Vocabulary>,
) -> RealSettings {
    // The digest of an image stands for all its files.
    if container.image.is_some() {
        return RealSettings { image: container.image.clone(), ..RealSettings::default() };
    }

    RealSettings {
        has_own_hosts: container.has_own_hosts(),
        folders: folders(watch),
        is_in_project: container.is_in_project,
        project: container.project.clone(),
        local_data: watch.map(|watch| watch.tree.local_data.clone()).unwrap_or_default(),
        cases: container.cases.clone(),
        reports_reads: is_executable && RunRequest::of(io.shared()).read_files.is_some(),
        reports_writes: is_executable && container.project.is_none(),
        image: None,
    }
}

pub(super) fn take(
    access: Access,
    watch: Option<&RealFileWatch>,
    listener: Option<&OutputListener>,
    io: &Io<'_, Vocabulary>,
) {
    let (path, is_new) = match access {
        Access::Read(path) => {
            return RunRequest::of(io.shared()).read_files.as_ref().map_or((), |files| files.add(path));
        }
        Access::Changed(path) => (path, false),
        Access::Created(path) => (path, true),
        Access::Withheld(path) => return local_data::announce(path.as_ref()),
        Access::Started(_) | Access::Missed(_) => return,
    };
    let (Some(watch), Some((folder, _))) = (watch, path.rsplit_once('/')) else { return };
    let is_below = |above: &str| Path::new(folder).starts_with(above);
    let has_no_data =
        || WITHOUT_DATA.into_iter().any(is_below) || watch.tree.is_shared(folder) || watch.tree.list(folder).is_empty();
    let is_harmless = || HARMLESS.iter().any(|part| path.contains(part));
    if let Some(listener) = listener.filter(|_| !is_harmless()) {
        return listener.show(OutputEvent::Write(&path, !is_new || !has_no_data()), io);
    }
    let mut warned = watch.warned.lock().unwrap_or_else(PoisonError::into_inner);
    let is_known = warned.len() == WARNINGS_MAX || warned.iter().any(|known| is_below(known));
    if is_known || is_harmless() || is_new && has_no_data() {
        return;
    }
    warned.insert(folder.to_owned());
    let key = if watch.tree.folders.is_empty() { "`Setup::dir`" } else { "the key `folders`" };
    // A test runner would hide the line of `eprintln!` if the test passes.
    let _ = writeln!(
        io::stderr(),
        "sim: {}: {} writes among real files, at {}, so each node starts with the data of this machine: hide that directory with {key}",
        io.scenario(),
        io.id(),
        campaign::inert(&campaign::plain(&format!("{path:?}")))
    );
}
