//! The keys `volumes`, `tmpfs`, `configs` and `secrets`.

use std::collections::BTreeMap;
use std::path::Path;

use os::message::MEMORY_BYTES;

use super::mapping::UnreadKeys;
use super::variables::Variables;
use crate::keys::limits::bytes_of;
use crate::keys::table::Located;
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};

/// The kernel tells mounts apart by one byte.
pub(super) const MOUNTS_MAX: usize = 250;
pub(super) const SHARED_MEMORY: &str = "/dev/shm";
/// Docker's default for `shm_size`.
const SHARED_MEMORY_BYTES: u64 = 64 << 20;
/// The simulated Linux makes these up.
const GENERATED: [&str; 7] =
    ["/dev", "/proc", "/sys", "/etc/hostname", "/etc/hosts", "/etc/nsswitch.conf", "/etc/resolv.conf"];

/// Those of one service.
pub(super) struct Mounts {
    pub(super) own: Vec<Mount>,
    /// That of `/dev/shm`, which each container has.
    pub(super) shared_memory_size: Option<u64>,
}

#[derive(Clone)]
pub(super) struct Mount {
    /// That of its target.
    pub(super) at: KeyPosition,
    pub(super) source: Located<MountSource>,
    pub(super) target: String,
    pub(super) is_read_only: bool,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) enum MountSource {
    /// An absolute path of this machine.
    Bind {
        path: String,
        may_be_missing: bool,
    },
    /// `copies` tells whether the image fills it. The name of a part of a volume is `VOLUME/SUBPATH`.
    Volume {
        name: Option<String>,
        copies: bool,
    },
    /// `volume` is the name of a volume that the driver `local` keeps in memory.
    /// Without `permissions`, it has those of the folder that it covers.
    Tmpfs {
        permissions: Option<u32>,
        owner: [u32; 2],
        size: Option<u64>,
        volume: Option<String>,
    },
    Text {
        text: String,
        permissions: u32,
        owner: [u32; 2],
    },
}

/// The top-level keys to which mounts refer.
pub(super) struct TopLevelDeclarations {
    volumes: BTreeMap<String, SyntaxNode>,
    configs: BTreeMap<String, SyntaxNode>,
    secrets: BTreeMap<String, SyntaxNode>,
}

impl TopLevelDeclarations {
    pub(super) fn take(top: &mut UnreadKeys) -> Result<TopLevelDeclarations, Mistake> {
        let [volumes, configs, secrets] = ["volumes", "configs", "secrets"].map(|key| top.take(key).entries());
        Ok(TopLevelDeclarations { volumes: volumes?, configs: configs?, secrets: secrets? })
    }

    pub(super) fn mounts_of(&self, service: &mut UnreadKeys, variables: &mut Variables<'_>) -> Result<Mounts, Mistake> {
        let mut mounts = BTreeMap::new();
        let mut shared_memory_size = docker_size(&service.take("shm_size")).or(Some(SHARED_MEMORY_BYTES));
        for key in ["volumes", "tmpfs", "configs", "secrets"] {
            for node in service.take(key).one_or_more() {
                let mount = match key {
                    "volumes" if node.text().is_ok() => self.short_volume(&node, variables)?,
                    "volumes" => self.long_volume(node.keys()?, variables)?,
                    "tmpfs" => tmpfs(&node)?,
                    "configs" => file(node, &self.configs, "/", variables)?,
                    _ => file(node, &self.secrets, "/run/secrets", variables)?,
                };
                let target = absolute("/", &mount.target);
                if let (SHARED_MEMORY, MountSource::Tmpfs { size, .. }) = (&*target, &*mount.source) {
                    shared_memory_size = *size;
                    continue;
                } else if !mount.target.starts_with('/') {
                    return Err(mount.at.unexpected(&mount.target, "an absolute target"));
                } else if target == "/" || GENERATED.iter().any(|tree| Path::new(&target).starts_with(tree)) {
                    return Err(mount.at.refuse(Problem::ReservedTarget(target)));
                }
                mounts.insert(target.clone(), Mount { target, ..mount });
            }
        }
        Ok(Mounts { own: mounts.into_values().collect(), shared_memory_size })
    }

    fn short_volume(&self, node: &SyntaxNode, variables: &mut Variables<'_>) -> Result<Mount, Mistake> {
        let text = node.text()?;
        let parts = Vec::from_iter(text.split(':'));
        let has = |option| parts.get(2).is_some_and(|options| options.split(',').any(|it| it == option));
        let (source, target) = match parts[..] {
            [target] => (MountSource::Volume { name: None, copies: true }, target),
            [path, target] | [path, target, _] if path.starts_with(['.', '/', '~']) => {
                (bind(path, true, &node.at, variables)?, target)
            }
            [name, target] | [name, target, _] => {
                (self.volume(Some(name), !has("nocopy"), &node.at, variables)?, target)
            }
            _ => return Err(node.at.unexpected(&text, "SOURCE:TARGET[:OPTIONS]")),
        };
        Ok(Mount::short(&node.at, source, target, has("ro")))
    }

    fn long_volume(&self, mut keys: UnreadKeys, variables: &mut Variables<'_>) -> Result<Mount, Mistake> {
        let (kind, source) = (keys.take("type"), keys.take("source"));
        let options = keys.take(&kind.text()?);
        let (has_options, mut options) = (!options.is_null(), options.keys()?);
        let value = match &*kind.text()? {
            // `docker compose config` writes `bind: {}` for the short form.
            "bind" => bind(
                &source.text()?,
                options.take("create_host_path").flag()?.unwrap_or(has_options),
                &source.at,
                variables,
            )?,
            "volume" => {
                let copies = !options.take("nocopy").is_on()?;
                match self.volume(source.optional_text()?.as_deref(), copies, &source.at, variables)? {
                    // Docker copies when it creates the containers, before any of them has made this folder.
                    MountSource::Volume { name: Some(name), .. }
                        if let Some(path) = subpath(options.take("subpath"))? =>
                    {
                        MountSource::Volume { name: Some(name + &path), copies: false }
                    }
                    whole => whole,
                }
            }
            "tmpfs" => {
                let permissions = permissions(&options.take("mode"))?;
                MountSource::Tmpfs {
                    permissions,
                    owner: [0; 2],
                    size: docker_size(&options.take("size")),
                    volume: None,
                }
            }
            other => {
                let (expected, received) = ("bind, volume or tmpfs", other.to_owned());
                return Err(kind.at.refuse(Problem::UnsupportedValue { expected, received }));
            }
        };
        options.finish("labels propagation recursive selinux size")?;
        let (source, target) = (Located::new(&source.at, value), keys.take("target"));
        let mount =
            Mount { source, target: target.text()?, at: target.at, is_read_only: keys.take("read_only").is_on()? };
        // Docker ignores the options of the other types. For `data:/data:Z`, `docker compose config` writes `bind`.
        keys.finish("bind consistency tmpfs volume").and(Ok(mount))
    }

    fn volume(
        &self,
        name: Option<&str>,
        copies: bool,
        at: &KeyPosition,
        variables: &mut Variables<'_>,
    ) -> Result<MountSource, Mistake> {
        let Some(key) = name else { return Ok(MountSource::Volume { name: None, copies }) };
        let mut keys = declared(key, &self.volumes, at)?;
        if is_external(&keys.take("external")) {
            variables.inputs.warn(format!("the external volume {key} begins without the data that Docker has for it"));
        }
        keys.take("driver").support("the driver `local`", |driver| driver == "local")?;
        let name = keys.take("name").optional_text()?.unwrap_or(key.to_owned());
        let options = keys.take("driver_opts");
        keys.finish("labels")?;
        let (at, mut options) = (options.at.clone(), options.keys()?);
        match options.take("type").optional_text()?.as_deref() {
            None => options.finish("").and(Ok(MountSource::Volume { name: Some(name), copies })),
            Some("tmpfs") => Ok(tmpfs_with(&options.take("o").optional_text()?.unwrap_or_default(), Some(name))),
            Some(_) => Err(at.refuse(Problem::UnsupportedKey)),
        }
    }
}

fn declared(name: &str, all: &BTreeMap<String, SyntaxNode>, at: &KeyPosition) -> Result<UnreadKeys, Mistake> {
    all.get(name).ok_or_else(|| at.refuse(Problem::Undeclared(name.to_owned())))?.clone().keys()
}

/// Returns it with a leading slash, unless it means the whole volume.
fn subpath(node: SyntaxNode) -> Result<Option<String>, Mistake> {
    let is_inside = |path: &str| !path.starts_with('/') && path.split('/').all(|name| name != "..");
    let path = node.read("a relative path without `..`", |path| is_inside(path).then(|| absolute("/", path)))?;
    Ok(path.filter(|path| path != "/"))
}

/// An old form has a mapping with the name.
fn is_external(node: &SyntaxNode) -> bool {
    node.is_on() != Ok(false)
}

fn bind(
    path: &str,
    may_be_missing: bool,
    at: &KeyPosition,
    variables: &mut Variables<'_>,
) -> Result<MountSource, Mistake> {
    let path = path
        .strip_prefix('~')
        .map_or(path.to_owned(), |rest| format!("{}/{rest}", variables.get("HOME").unwrap_or_default()));
    let path = absolute(&variables.inputs.origin, &path);
    // This is the usual way to hide a file of an image.
    if path == "/dev/null" {
        return Ok(MountSource::Text { text: String::new(), permissions: 0o666, owner: [0; 2] });
    }
    let path = variables.inputs.without_links(path);
    if path == "/"
        || path.ends_with(".sock")
        || ["/dev", "/proc", "/sys"].iter().any(|tree| Path::new(&path).starts_with(tree))
    {
        return Err(at.refuse(Problem::ReservedSource(path)));
    }
    Ok(MountSource::Bind { path, may_be_missing })
}

fn tmpfs(node: &SyntaxNode) -> Result<Mount, Mistake> {
    let text = node.text()?;
    let (target, options) = text.split_once(':').unwrap_or((&text, ""));
    let is_read_only = options.split(',').any(|option| option == "ro");
    Ok(Mount::short(&node.at, tmpfs_with(options, None), target, is_read_only))
}

/// Reads options such as `mode=750,uid=7,size=1m`.
fn tmpfs_with(options: &str, volume: Option<String>) -> MountSource {
    let number =
        |key, radix| options.split(',').find_map(|option| u32::from_str_radix(option.strip_prefix(key)?, radix).ok());
    let (permissions, owner) =
        (number("mode=", 8).map(|mode| mode & 0o7777), ["uid=", "gid="].map(|key| number(key, 10).unwrap_or(0)));
    let size = options.rsplit(',').find_map(|option| option.strip_prefix("size=")).and_then(linux_size);
    MountSource::Tmpfs { permissions, owner, size, volume }
}

/// Reads the size of a tmpfs, such as `64m` or `10%`. 0 is no limit.
fn linux_size(text: &str) -> Option<u64> {
    let size = match text.strip_suffix('%') {
        Some(percent) => percent.parse::<u64>().ok()?.checked_mul(MEMORY_BYTES)? / 100,
        None => bytes_of(&text.to_lowercase())?,
    };
    Some(size).filter(|size| *size > 0)
}

/// For Docker, `1gb` is `1g`.
fn docker_size(node: &SyntaxNode) -> Option<u64> {
    linux_size(node.text().ok()?.trim_end_matches(['b', 'B']))
}

/// Reads a config or a secret. As in Docker, its mode and owner do not apply to a real file.
fn file(
    node: SyntaxNode,
    all: &BTreeMap<String, SyntaxNode>,
    folder: &str,
    variables: &mut Variables<'_>,
) -> Result<Mount, Mistake> {
    let mut keys = node.keys_or("source")?;
    let (name, target) = (keys.take("source"), keys.take("target"));
    let mut declared = declared(&name.text()?, all, &name.at)?;
    let external = declared.take("external");
    if is_external(&external) {
        return Err(external.at.refuse(Problem::External));
    }
    let place = if target.is_null() { name } else { target };
    let target = absolute(folder, &place.text()?);
    let owner = [keys.take("uid").number()?.unwrap_or(0), keys.take("gid").number()?.unwrap_or(0)];
    let permissions = permissions(&keys.take("mode"))?.unwrap_or(0o444);
    let variable = declared.take("environment").read("a variable that is set", |name| variables.get(name))?;
    let source = match declared.take("content").optional_text()?.or(variable) {
        Some(text) => Located::new(&place.at, MountSource::Text { text, permissions, owner }),
        None => declared.take("file").located(|file| bind(&file.text()?, false, &file.at, variables))?,
    };
    let is_read_only = matches!(*source, MountSource::Bind { .. });
    keys.finish("").and(declared.finish("labels name")).and(Ok(Mount { at: place.at, source, target, is_read_only }))
}

/// A number without quotes has become decimal.
fn permissions(node: &SyntaxNode) -> Result<Option<u32>, Mistake> {
    let radix = if matches!(node.value, SyntaxValue::Quoted(_)) { 8 } else { 10 };
    node.read("a mode such as 0440", |text| u32::from_str_radix(text, radix).ok().filter(|mode| *mode <= 0o7777))
}

/// Joins two paths, and removes `.` and `..`.
pub(super) fn absolute(folder: &str, path: &str) -> String {
    let mut names = Vec::new();
    for name in folder.split('/').filter(|_| !path.starts_with('/')).chain(path.split('/')) {
        match name {
            "" | "." => {}
            ".." => _ = names.pop(),
            name => names.push(name),
        }
    }
    format!("/{}", names.join("/"))
}

impl Mount {
    /// A mount that is written as one text.
    fn short(at: &KeyPosition, source: MountSource, target: &str, is_read_only: bool) -> Mount {
        Mount { at: at.clone(), source: Located::new(at, source), target: target.to_owned(), is_read_only }
    }
}

impl MountSource {
    /// The path by which other services can mount it. That of a volume is its name.
    pub(super) fn shared_path(&self) -> Option<&str> {
        match self {
            MountSource::Bind { path, .. }
            | MountSource::Volume { name: Some(path), .. }
            | MountSource::Tmpfs { volume: Some(path), .. } => Some(path),
            _ => None,
        }
    }

    pub(super) fn overlaps(&self, other: &MountSource) -> bool {
        let paths = self.shared_path().map(Path::new).zip(other.shared_path().map(Path::new));
        paths.is_some_and(|(one, other)| one.starts_with(other) || other.starts_with(one))
    }
}
