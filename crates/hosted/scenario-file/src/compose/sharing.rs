//! Decides which volumes and bind mounts the services share while they run.
//!
//! All others stay on the disk of their service, where faults can strike them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::definition::DependsOnCondition;
use super::mounts::{Mount, MountSource};
use super::project::Project;

/// The one name in the root of a volume.
const TOP: &str = "source";

/// The shared volumes, by their numbers.
pub(super) struct SharedVolumeSources<'a>(Vec<SharedVolume<'a>>);

struct SharedVolume<'a> {
    /// Its outermost source.
    root: &'a str,
    /// The service and the target of the writable mount, if only one container has one.
    only_writer: Option<(&'a String, &'a String)>,
}

impl<'a> SharedVolumeSources<'a> {
    pub(super) fn of(project: &'a Project) -> SharedVolumeSources<'a> {
        let all = || project.all().flat_map(|(_, it)| &it.mounts).filter_map(|it| it.source.shared_path());
        let mut roots = Vec::new();
        for path in contested(project).into_iter().filter_map(|mount| mount.source.shared_path()) {
            let root = all().filter(|other| Path::new(path).starts_with(other)).min_by_key(|other| other.len());
            roots.extend(root.filter(|root| !roots.contains(root)));
        }
        let volume = |root| SharedVolume { root, only_writer: only_writer(project, root) };
        SharedVolumeSources(roots.into_iter().map(volume).collect())
    }

    /// Returns a warning for each volume that only its readers make shared. A shared volume loses no write, so a backup
    /// service would silently hide a missing sync in its database.
    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        self.0.iter().filter_map(|volume| volume.only_writer).map(|(name, target)| {
            format!("another service reads {target:?} of {name}, so no crash loses a write there, and no disk fault is injected there")
        })
    }

    /// Returns the place of a source in its volume, if that is shared.
    pub(super) fn place(&self, source: &MountSource) -> Option<os::shared::Source> {
        let path = source.shared_path()?;
        let (shared, volume) = self.0.iter().zip(0..).find(|(it, _)| Path::new(path).starts_with(it.root))?;
        let path = format!("{TOP}{}", &path[shared.root.len()..]);
        Some(os::shared::Source { volume, path, is_only_writer: shared.only_writer.is_some() })
    }
}

fn only_writer<'a>(project: &'a Project, root: &str) -> Option<(&'a String, &'a String)> {
    let is_within = |mount: &&Mount| mount.source.shared_path().is_some_and(|it| Path::new(it).starts_with(root));
    let writable = project.all().filter_map(|(name, service)| {
        let mount = service.mounts.iter().filter(is_within).find(|mount| !mount.is_read_only)?;
        Some((name, service.replicas, &mount.target))
    });
    let [(name, 1, target)] = writable.collect::<Vec<_>>()[..] else { return None };
    Some((name, target))
}

/// Returns the mounts that overlap with one of a container that can run at the same time, unless both are read-only.
fn contested(project: &Project) -> Vec<&Mount> {
    let mut completed = BTreeMap::<&String, BTreeSet<&String>>::new();
    let (mut earlier, mut contested) = (Vec::new(), Vec::new());
    for (name, service) in project.order.iter().map(|name| (name, project.definition(name))) {
        let mut before = BTreeSet::from_iter(service.dependencies.keys().flat_map(|other| completed[other].clone()));
        before.extend(service.dependencies.keys().filter(|other| service.awaits(other, DependsOnCondition::Completed)));
        let own = service.mounts.iter().map(|mount| (name, mount));
        contested.extend(service.mounts.iter().filter(|mount| {
            let replicas = own.clone().filter(|_| service.replicas > 1);
            let mut others = earlier.iter().copied().chain(replicas).filter(|(other, _)| !before.contains(other));
            others.any(|(_, it)| !(it.is_read_only && mount.is_read_only) && it.source.overlaps(&mount.source))
        }));
        earlier.extend(own);
        completed.insert(name, before);
    }
    contested
}
