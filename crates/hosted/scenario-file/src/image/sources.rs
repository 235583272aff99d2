//! Finds the archive of an image: by its path, in a folder of archives, or with an installed tool.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

use programs::launch::nurseries;

use super::archive::Archive;
use super::cache;
use super::manifest::{ListedImage, Manifest, list};
use super::name::ImageName;
use super::streams::digest_of;

/// The folder of archives, beside the scenario.
const FOLDER: &str = "images";
const ENDINGS: [&str; 4] = [".tar", ".tgz", ".gz", ".zst"];

/// Whether a registry may be asked for an image.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PullPolicy {
    IfMissing,
    Never,
}

pub(super) fn find(name: &str, beside: &Path, pull: PullPolicy) -> io::Result<(Archive, Manifest)> {
    // Whether a folder `redis` exists must not decide: it often has the Dockerfile for this name.
    let path = if name.starts_with(['.', '/']) || has_ending(name) {
        beside.join(name)
    } else if !name.starts_with(char::is_alphanumeric)
        || !name.chars().all(|it| it.is_ascii_alphanumeric() || "._-/:@".contains(it))
    {
        return Err(io::Error::other(
            "expected a name such as \"redis:7\", or a path such as \"redis.tar\" or \"./layout\"",
        ));
    } else if let Some(found) = in_folder(ImageName::of(name), &beside.join(FOLDER))? {
        return Ok((found.archive, found.manifest));
    } else if let Some(tag) = ImageName::of(name).without_digest()
        && let Some(FoundImage { path, archive, manifest }) = in_folder(tag, &beside.join(FOLDER))?
    {
        // `docker save` drops the digest that a registry has given to an image.
        if nurseries::program_of_copy().is_none() {
            eprintln!("sim: using {path:?} for {name:?}: the archive has this tag, but does not record this digest");
        }
        return Ok((archive, manifest));
    } else {
        from_tool(name, pull)?
    };
    let archive = Archive::at(&path)?;
    only(list(&archive)?).map(|manifest| (archive, manifest))
}

struct FoundImage {
    path: PathBuf,
    archive: Archive,
    manifest: Manifest,
}

fn has_ending(name: &str) -> bool {
    ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// Returns the one image for this platform. It can have several tags.
fn only(mut images: Vec<ListedImage>) -> io::Result<Manifest> {
    images.sort_by_key(|image| image.manifest.is_err());
    let mut manifests = images.into_iter().map(|image| image.manifest);
    let first = manifests.next().ok_or_else(|| io::Error::other("the archive has no image"))??;
    match manifests.flatten().all(|other| other.config == first.config) {
        true => Ok(first),
        false => Err(io::Error::other(format!(
            "the archive has several images: put it into the directory `{FOLDER}`, and name one"
        ))),
    }
}

fn in_folder(name: ImageName<'_>, folder: &Path) -> io::Result<Option<FoundImage>> {
    let mut paths = Vec::from_iter(fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()));
    paths.retain(|path| has_ending(&path.to_string_lossy()) || path.join("index.json").is_file());
    paths.sort();
    let mut found: Option<FoundImage> = None;
    for path in &paths {
        let with_path = |error| io::Error::other(format!("{path:?}: {error}"));
        let archive = Archive::at(path).map_err(with_path)?;
        let mut images = list(&archive).map_err(with_path)?;
        images.retain(|image| image.names.iter().any(|own| name.is(own)));
        if let Some(FoundImage { path: first, .. }) = found.as_ref().filter(|_| !images.is_empty()) {
            // The campaign could test an old build.
            return Err(io::Error::other(format!("both {first:?} and {path:?} have it: remove one")));
        } else if !images.is_empty() {
            found = Some(FoundImage { path: path.clone(), archive, manifest: only(images).map_err(with_path)? });
        }
    }
    Ok(found)
}

/// A local image comes first. Only a missing one is pulled, as by `docker run`.
fn from_tool(name: &str, pull: PullPolicy) -> io::Result<PathBuf> {
    let missing =
        |reason: &str| io::Error::other(format!("no archive in the directory `{FOLDER}` has this image, and {reason}"));
    let cached = |key: &str, ending: &str, save: &dyn Fn(&str) -> io::Result<String>| {
        cache::entry(&format!("{}.{ending}", digest_of(key.as_bytes()).replace(':', "-")), |path| {
            save(&path.to_string_lossy()).map(drop)
        })
    };
    let id = |tool, name| output(tool, &["image", "inspect", "--format", "{{.Id}}", name]);
    // With a name that has no tag, `save` would write all tags.
    let save = |tool, id: String| cached(&id, "tar", &|path| output(tool, &["save", "--output", path, id.trim()]));
    let engines = ["docker", "podman"];
    if let Some((tool, id)) = engines.into_iter().find_map(|tool| Some((tool, id(tool, name).ok()?))) {
        return save(tool, id);
    } else if ImageName::of(name).is_id() {
        return Err(missing("neither docker nor podman has an image with this id"));
    } else if pull == PullPolicy::Never {
        return Err(missing("neither docker nor podman; Compose would not pull it"));
    }
    let name = &ImageName::of(name).for_pull();
    // Without this transport, Podman would take the start of a name such as `dir:5000/app` for one.
    let remote = &format!("docker://{name}");
    let pull = |tool| {
        output(tool, &["pull", "--platform", "linux/amd64", if tool == "podman" { remote } else { name }])
            .and_then(|_| save(tool, id(tool, name)?))
    };
    // Only this format keeps the configuration as it is. That of OCI has no health check.
    let copy = || cached(name, "dir", &|path| output("skopeo", &["copy", remote, &format!("dir:{path}")]));
    let mut reason = None;
    for result in engines.into_iter().map(pull).chain(std::iter::once_with(copy)) {
        match result {
            Ok(path) => return Ok(path),
            Err(error) => reason = reason.or((error.kind() != io::ErrorKind::NotFound).then(|| error.to_string())),
        }
    }
    Err(missing(reason.as_deref().unwrap_or("none of docker, podman and skopeo is installed")))
}

fn output(tool: &str, arguments: &[&str]) -> io::Result<String> {
    let child = Command::new(tool)
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    if matches!(arguments[0], "pull" | "copy") {
        eprintln!("sim: pulling an image with {tool}");
    }
    let output = child.wait_with_output()?;
    let [printed, errors] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    match output.status.success() {
        true => Ok(printed.into_owned()),
        false => Err(io::Error::other(format!(
            "`{tool} {}` failed: {:.300}",
            arguments[0],
            errors.trim().lines().last().unwrap_or_default()
        ))),
    }
}
