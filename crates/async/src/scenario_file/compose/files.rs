//! The file system of each service: its image, with its mounts on top.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use os::disk::Owner;
use os::image::{Content, Entry};
use os::message::MountPoint;

use super::antithesis;
use super::definition::Definition;
use super::mounts::{MOUNTS_MAX, Mount, Source};
use super::project::Project;
use crate::image::{Image, Layer};
use crate::scenario_file::inputs::Inputs;
use crate::scenario_file::keys::table::Located;
use crate::scenario_file::mistake::{Mistake, Problem};
use crate::scenario_file::model::nodes::Volume;

pub(super) struct FileSystem {
    /// The key of its image among the inputs.
    pub(super) key: String,
    pub(super) image: Image,
    /// Their targets have no links, and each comes after those above it.
    mounts: Vec<Mount>,
}

/// The folder with which each named volume begins.
type Origins<'a> = BTreeMap<&'a str, (&'a Image, Entry)>;

/// Returns one for each service, in the order of their names.
pub(super) fn of(project: &Project, inputs: &mut Inputs) -> Result<Vec<FileSystem>, Mistake> {
    let mut bases = BTreeMap::new();
    for (name, service) in &project.services {
        let image = inputs.image(&service.image).map_err(|problem| match service.has_build {
            true => Problem::NotBuilt(problem.into()),
            false => problem,
        });
        bases.insert(name, image.map_err(|problem| service.image.at.refuse(problem))?.clone());
    }
    let origins = origins(project, &bases);
    let archives = fs::canonicalize(&inputs.origin).unwrap_or_default().join("images");
    let assemble = |(name, service): (&String, &Definition)| {
        let (key, base) = (format!("mounts of {name}"), &bases[name]);
        let mounts = mounts(service, base)?;
        // A bundle has it already.
        if !inputs.images.contains_key(&key) {
            inputs.images.insert(key.clone(), mounted(service, base, &mounts, &origins, &archives)?);
        }
        Ok(FileSystem { image: inputs.images[&key].clone(), key, mounts })
    };
    project.services.iter().map(assemble).collect()
}

/// Docker copies the folder of an image into a volume, with its owner, as long as the volume is empty.
fn origins<'a>(project: &'a Project, bases: &'a BTreeMap<&String, Image>) -> Origins<'a> {
    let (mut origins, mut filled) = (Origins::new(), Vec::new());
    for (service, image) in project.order.iter().map(|name| (&project.services[name], &bases[name])) {
        for Mount { source, target, .. } in &service.mounts {
            if let (Source::Volume { name: Some(name), copies: true }, Some(folder)) =
                (&source.value, folder_at(target, image))
                && !filled.contains(&name)
            {
                origins.insert(name, (image, folder));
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
fn mounts(service: &Definition, base: &Image) -> Result<Vec<Mount>, Mistake> {
    let anonymous = base.defaults.volumes.iter().flat_map(BTreeMap::keys).map(|target| Mount {
        at: service.image.at.clone(),
        source: Located::new(&service.image.at, Source::Volume { name: None, copies: true }),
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
    service: &Definition,
    base: &Image,
    mounts: &[Mount],
    origins: &Origins<'_>,
    archives: &Path,
) -> Result<Image, Mistake> {
    let (mut layer, mut defaults) = (Layer::above(base), base.defaults.clone());
    defaults.user = service.user.value.clone().or(defaults.user);
    defaults.working_dir = service.working_dir.value.clone().or(defaults.working_dir);
    defaults.stop_signal = service.stop_signal.clone().or(defaults.stop_signal);
    let is_kept = |variable: &String| !service.environment.contains_key(variable.split('=').next().unwrap_or_default());
    defaults.env.iter_mut().for_each(|env| env.retain(is_kept));
    // The real owner differs between machines.
    let user = base.ids_of(defaults.user.as_deref().unwrap_or_default());
    for Mount { at, source, target, .. } in mounts {
        let entry = match &source.value {
            Source::Bind { path, may_be_missing } => match fs::canonicalize(path) {
                Err(error)
                    if *may_be_missing
                        && error.kind() == io::ErrorKind::NotFound
                        && base.find(target) == folder_at(target, base) =>
                {
                    layer.folder(0o755, user)
                }
                real => real
                    .and_then(|real| layer.real(&real, user, archives))
                    .map_err(|error| source.at.refuse(Problem::from(error).in_file(path)))?,
            },
            Source::Volume { name, copies } => {
                let own = || folder_at(target, base).filter(|_| *copies).map(|folder| (base, folder));
                match name.as_deref().map_or_else(own, |name| origins.get(name).cloned()) {
                    Some((image, folder)) => layer.of_image(image, folder),
                    None => layer.folder(0o755, [0; 2]),
                }
            }
            Source::Tmpfs { permissions, owner, .. } => layer.folder(*permissions, *owner),
            Source::Text { text, permissions, owner } => Entry { owner: *owner, ..layer.text(text, *permissions) },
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

impl FileSystem {
    pub(super) fn mount_points(&self, is_read_only: bool) -> Vec<MountPoint> {
        let point = |path: &str, is_read_only, is_tmpfs| MountPoint { path: path.to_owned(), is_read_only, is_tmpfs };
        // Compose copies a text into the container.
        let own = self.mounts.iter().filter(|mount| !matches!(*mount.source, Source::Text { .. }));
        let own =
            own.map(|mount| point(&mount.target, mount.is_read_only, matches!(*mount.source, Source::Tmpfs { .. })));
        let usual =
            [point("/", is_read_only, false), point("/dev/shm", false, true), point(antithesis::OUTPUT, false, false)];
        usual.into_iter().chain(own).collect()
    }

    pub(super) fn volumes(&self) -> Vec<Volume> {
        let volume = |mount: &Mount| {
            let targets = self.mounts.iter().map(|inner| inner.target.clone());
            let inner =
                targets.filter(|inner| *inner != mount.target && Path::new(inner).starts_with(&mount.target)).collect();
            let [user, group] = self.image.ids_of(self.image.defaults.user.as_deref().unwrap_or_default());
            let owner = matches!(*mount.source, Source::Bind { .. }).then_some(Owner { user, group });
            Some(Volume { owner, source: mount.source.shared_path()?.to_owned(), target: mount.target.clone(), inner })
        };
        self.mounts.iter().filter_map(volume).collect()
    }
}
