//! The file system of each service: its image, with its mounts on top.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use os::disk::Owner;
use os::image::{Content, Entry};
use os::message::MountPoint;

use super::antithesis;
use super::definition::ServiceDefinition;
use super::mounts::{MOUNTS_MAX, Mount, MountSource, SHARED_MEMORY};
use super::project::Project;
use super::sharing::SharedVolumeSources;
use crate::image::{Image, MountLayer};
use crate::inputs::InputFiles;
use crate::keys::table::Located;
use crate::mistake::{Mistake, Problem};
use crate::model::nodes::SharedMount;

pub(super) struct ContainerFileSystem {
    /// The key of its image among the inputs.
    pub(super) key: String,
    pub(super) image: Image,
    /// Their targets have no links, and each comes after those above it.
    mounts: Vec<Mount>,
    /// The place of each shared mount in its volume, by its target.
    shared: BTreeMap<String, os::shared::Source>,
    shared_memory_size: Option<u64>,
}

/// The default of Linux.
const TMPFS_PERMISSIONS: u32 = 0o1777;
const ROOT: [u32; 2] = [0; 2];

/// All that decides the first content of the mounts.
struct MountContents<'a> {
    project: &'a Project,
    bases: &'a BTreeMap<&'a String, Image>,
    origins: VolumeOrigins<'a>,
    sharing: SharedVolumeSources<'a>,
    /// What no bind mount shows: the folder with the images, and the developer's own databases.
    hidden: BTreeSet<PathBuf>,
}

/// The image and the path of the folder with which each named volume begins.
type VolumeOrigins<'a> = BTreeMap<&'a str, (&'a Image, &'a str)>;

/// Returns one for each of [`Project::all`].
pub(super) fn of(project: &Project, inputs: &mut InputFiles) -> Result<Vec<ContainerFileSystem>, Mistake> {
    let mut bases = BTreeMap::new();
    for (name, service) in project.all() {
        let image = inputs.image_by(&service.image, project.pull_of(&service.image)).map_err(|problem| {
            match service.build_context {
                Some(_) => Problem::NotBuilt(problem.into()),
                None => problem,
            }
        });
        let image = image.map_err(|problem| service.image.at.refuse(problem))?.clone();
        if let Some(context) = &service.build_context {
            let is_mounted = |path: &str| service.mounts.iter().any(|mount| Path::new(path).starts_with(&mount.target));
            let checked = inputs.require_current(&service.image, context, is_mounted);
            checked.map_err(|problem| service.image.at.refuse(Problem::NotBuilt(problem.into())))?;
        }
        bases.insert(name, image);
    }
    let mut hidden = local_databases(project, inputs);
    hidden.insert(fs::canonicalize(&inputs.origin).unwrap_or_default().join("images"));
    let (origins, sharing) = (origins(project, &bases), SharedVolumeSources::of(project));
    sharing.warnings().for_each(|warning| inputs.warn(warning));
    let contents = MountContents { project, bases: &bases, origins, sharing, hidden };
    let assemble = |(name, service): (&String, &ServiceDefinition)| {
        let (key, base) = (format!("mounts of {name}"), &bases[name]);
        let mounts = mounts(service, base)?;
        // A bundle has it already.
        if !inputs.images.contains_key(&key) {
            inputs.images.insert(key.clone(), mounted(service, base, &mounts, &contents)?);
        }
        let place = |mount: &Mount| {
            let mut place = contents.sharing.place(&mount.source)?;
            place.is_only_writer &= !mount.is_read_only;
            Some((mount.target.clone(), place))
        };
        let shared = mounts.iter().filter_map(place).collect();
        Ok(ContainerFileSystem {
            image: inputs.images[&key].clone(),
            key,
            mounts,
            shared,
            shared_memory_size: service.shared_memory_size,
        })
    };
    project.all().map(assemble).collect()
}

/// Returns the databases that the bind mounts leave out. A read-only mount of a single file is an input that the user has asked for.
fn local_databases(project: &Project, inputs: &mut InputFiles) -> BTreeSet<PathBuf> {
    let mut sources = BTreeSet::new();
    for mount in project.all().flat_map(|(_, service)| &service.mounts) {
        if let MountSource::Bind { path, .. } = &*mount.source
            && let Ok(path) = fs::canonicalize(path)
        {
            inputs.allow_databases((mount.is_read_only && path.is_file()).then_some(&path));
            sources.insert(path);
        }
    }
    sources.iter().flat_map(|top| inputs.withhold_below(top)).collect()
}

/// Docker copies the folder of an image into a volume, with its owner, as long as the volume is empty.
fn origins<'a>(project: &'a Project, bases: &'a BTreeMap<&String, Image>) -> VolumeOrigins<'a> {
    let (mut origins, mut filled) = (VolumeOrigins::new(), Vec::new());
    for (service, image) in project.order.iter().map(|name| (project.definition(name), &bases[name])) {
        for Mount { source, target, .. } in &service.mounts {
            if let MountSource::Volume { name: Some(name), copies: true } = &source.value
                && folder_at(target, image).is_some()
                && !filled.contains(&name)
            {
                origins.insert(name, (image, target));
                filled.extend((!image.list(target).is_empty()).then_some(name));
            }
        }
    }
    origins
}

fn folder_at(path: &str, image: &Image) -> Option<Entry> {
    image.find(path).filter(|entry| matches!(entry.content, Content::Folder(_)))
}

/// Adds an anonymous volume for each `VOLUME` of the image.
fn mounts(service: &ServiceDefinition, base: &Image) -> Result<Vec<Mount>, Mistake> {
    let anonymous = base.defaults.volumes.iter().flat_map(BTreeMap::keys).map(|target| Mount {
        at: service.image.at.clone(),
        source: Located::new(&service.image.at, MountSource::Volume { name: None, copies: true }),
        target: target.clone(),
        is_read_only: false,
    });
    let mounts = BTreeMap::from_iter(
        anonymous.chain(service.mounts.clone()).map(|mount| (base.resolve(&format!("/{}", mount.target)), mount)),
    );
    if mounts.len() > MOUNTS_MAX {
        return Err(service.at.expected(format!("at most {MOUNTS_MAX} mounts")));
    }
    Ok(mounts.into_iter().map(|(target, mount)| Mount { target, ..mount }).collect())
}

fn mounted(
    service: &ServiceDefinition,
    base: &Image,
    mounts: &[Mount],
    contents: &MountContents<'_>,
) -> Result<Image, Mistake> {
    let (mut layer, mut defaults) = (MountLayer::above(base), base.defaults.clone());
    defaults.user = service.user.value.clone().or(defaults.user);
    defaults.working_dir = service.working_dir.value.clone().or(defaults.working_dir);
    defaults.stop_signal = service.stop_signal.clone().or(defaults.stop_signal);
    let is_kept = |variable: &String| !service.environment.contains_key(variable.split('=').next().unwrap_or_default());
    defaults.env.iter_mut().for_each(|env| env.retain(is_kept));
    contents.add_volumes(mounts, &mut layer)?;
    for mount @ Mount { at, source, target, .. } in mounts {
        // The replica will cover this copy. It is for those who look into the image, such as the search for test commands.
        let shared = contents.sharing.place(source).and_then(|place| layer.find(&place.in_image()));
        let entry = match shared {
            Some(entry) => layer.copy(entry),
            None => contents.entry(mount, base, user_of(service, base), &mut layer)?,
        };
        layer.mount(target, entry).map_err(|error| at.refuse(error))?;
    }
    let working = layer.make_folder(defaults.working_dir.as_deref().unwrap_or_default());
    let origin = if service.working_dir.is_some() { &service.working_dir.at } else { &service.image.at };
    working.map_err(|error| origin.refuse(error))?;
    let mut image =
        antithesis::add_files(&mut layer).and_then(|()| layer.finish()).map_err(|error| service.at.refuse(error))?;
    image.defaults = defaults;
    Ok(image)
}

fn user_of(service: &ServiceDefinition, base: &Image) -> [u32; 2] {
    base.ids_of(service.user.as_deref().or(base.defaults.user.as_deref()).unwrap_or_default())
}

impl MountContents<'_> {
    /// Adds the shared volumes of these mounts. Each service gets the same files for a volume, whichever part it mounts.
    fn add_volumes(&self, mounts: &[Mount], layer: &mut MountLayer<'_>) -> Result<(), Mistake> {
        let own = mounts.iter().filter_map(|mount| Some((self.sharing.place(&mount.source)?.volume, &mount.at)));
        for (volume, at) in BTreeMap::from_iter(own) {
            let mut users = Vec::new();
            for (service, base) in self.project.order.iter().map(|it| (self.project.definition(it), &self.bases[it])) {
                let places = service.mounts.iter().filter_map(|it| Some((self.sharing.place(&it.source)?, it)));
                let places = places.filter(|(place, _)| place.volume == volume);
                users.extend(places.map(|(place, mount)| (place, mount, base, user_of(service, base))));
            }
            // A real folder has one owner, and root can use it in any case.
            let ordinary = users.iter().filter(|(.., user)| user[0] != 0);
            let owner = ordinary.min_by_key(|(_, mount, ..)| mount.is_read_only).map_or(ROOT, |(.., user)| *user);
            users.sort_by_key(|(place, ..)| place.path.len());
            for (place, mount, base, _) in users {
                layer.make_folder(&place.root()).map_err(|error| at.refuse(error))?;
                // The node creates a missing folder when it starts. An inner source can be one that a copy leaves out.
                let adds_nothing = match &*mount.source {
                    MountSource::Bind { path, .. } => !Path::new(path).exists(),
                    other => other.shared_path().is_some_and(|name| name.contains('/')),
                };
                if !adds_nothing && layer.find(&place.in_image()).is_none() {
                    let entry = self.entry(mount, base, owner, layer)?;
                    layer.mount(&place.in_image(), entry).map_err(|error| mount.at.refuse(error))?;
                }
            }
        }
        Ok(())
    }

    /// Returns the first content of a named volume, or of a part of it.
    fn origin(&self, name: &str) -> Option<(&Image, Entry)> {
        let (volume, subpath) = name.split_once('/').unwrap_or((name, ""));
        let (image, folder) = self.origins.get(volume)?;
        Some((image, image.find(&format!("{folder}/{subpath}"))?))
    }

    /// Returns the first content of a mount. A real file gets this owner, because its own differs between machines.
    fn entry(
        &self,
        mount: &Mount,
        base: &Image,
        owner: [u32; 2],
        layer: &mut MountLayer<'_>,
    ) -> Result<Entry, Mistake> {
        let Mount { source, target, .. } = mount;
        Ok(match &source.value {
            MountSource::Bind { path, may_be_missing } => match fs::canonicalize(path) {
                Err(error)
                    if *may_be_missing
                        && error.kind() == io::ErrorKind::NotFound
                        && base.find(target) == folder_at(target, base) =>
                {
                    layer.folder(0o755, ROOT)
                }
                real => real
                    .and_then(|real| layer.real(&real, owner, &self.hidden))
                    .map_err(|error| source.at.refuse(Problem::from(error).in_file(path)))?,
            },
            MountSource::Volume { name, copies } => {
                let own = || folder_at(target, base).filter(|_| *copies).map(|folder| (base, folder));
                match name.as_deref().map_or_else(own, |name| self.origin(name)) {
                    Some((image, folder)) => layer.of_image(image, folder),
                    None => layer.folder(0o755, ROOT),
                }
            }
            MountSource::Tmpfs { permissions, owner, volume, .. } => {
                let covered = folder_at(target, base).filter(|_| volume.is_none()).map(|folder| folder.permissions);
                layer.folder(permissions.or(covered).unwrap_or(TMPFS_PERMISSIONS), *owner)
            }
            MountSource::Text { text, permissions, owner } => Entry { owner: *owner, ..layer.text(text, *permissions) },
        })
    }
}

impl ContainerFileSystem {
    pub(super) fn mount_points(&self, is_read_only: bool) -> Vec<MountPoint> {
        let point = |path: &str, is_read_only, is_tmpfs| MountPoint {
            path: path.to_owned(),
            is_read_only,
            is_tmpfs,
            size: None,
            source: self.shared.get(path).cloned(),
        };
        // Compose copies a text into the container. Only a mount can put it above a shared one.
        let own = self
            .mounts
            .iter()
            .filter(|it| !matches!(*it.source, MountSource::Text { .. }) || self.is_shared(&it.target));
        let own = own.map(|mount| match *mount.source {
            MountSource::Tmpfs { size, .. } => MountPoint { size, ..point(&mount.target, mount.is_read_only, true) },
            _ => point(&mount.target, mount.is_read_only, false),
        });
        let shared_memory = MountPoint { size: self.shared_memory_size, ..point(SHARED_MEMORY, false, true) };
        let usual = [point("/", is_read_only, false), shared_memory, point(antithesis::OUTPUT, false, false)];
        usual.into_iter().chain(own).collect()
    }

    /// The working folder, if a shared mount covers that of the image.
    pub(super) fn shared_working_folder(&self) -> Option<String> {
        Some(self.image.resolve(self.image.defaults.working_dir.as_deref()?)).filter(|path| self.is_shared(path))
    }

    fn is_shared(&self, path: &str) -> bool {
        self.shared.keys().any(|target| Path::new(path).starts_with(target))
    }

    /// The mounts whose changes a one-shot service can hand on.
    pub(super) fn volumes(&self) -> Vec<SharedMount> {
        let volume = |mount: &Mount| {
            let targets = self.mounts.iter().map(|inner| inner.target.clone());
            let inner =
                targets.filter(|inner| *inner != mount.target && Path::new(inner).starts_with(&mount.target)).collect();
            let [user, group] = self.image.ids_of(self.image.defaults.user.as_deref().unwrap_or_default());
            let owner = matches!(*mount.source, MountSource::Bind { .. }).then_some(Owner { user, group });
            Some(SharedMount {
                owner,
                source: mount.source.shared_path()?.to_owned(),
                target: mount.target.clone(),
                inner,
            })
        };
        let is_on_disk =
            |it: &&Mount| !self.shared.contains_key(&it.target) && !matches!(*it.source, MountSource::Tmpfs { .. });
        self.mounts.iter().filter(is_on_disk).filter_map(volume).collect()
    }
}
