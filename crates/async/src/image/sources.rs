//! Finds the archive of an image: by its path, in a folder of archives, or with an installed tool.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

use super::archive::Archive;
use super::cache;
use super::manifest::{Listed, Manifest, list};
use super::streams::digest_of;

/// The folder of archives, beside the scenario.
const FOLDER: &str = "images";
const ENDINGS: [&str; 4] = [".tar", ".tgz", ".gz", ".zst"];

pub(super) fn find(name: &str, beside: &Path) -> io::Result<(Archive, Manifest)> {
    // Whether a folder `redis` exists must not decide: it often has the Dockerfile for this name.
    let path = if name.starts_with(['.', '/']) || has_ending(name) {
        beside.join(name)
    } else if !name.starts_with(char::is_alphanumeric)
        || !name.chars().all(|it| it.is_ascii_alphanumeric() || "._-/:@".contains(it))
    {
        return Err(io::Error::other(
            "expected a name such as \"redis:7\", or a path such as \"redis.tar\" or \"./layout\"",
        ));
    } else if let Some(found) = in_folder(name, &beside.join(FOLDER))? {
        return Ok(found);
    } else {
        from_tool(name)?
    };
    let archive = Archive::at(&path)?;
    only(list(&archive)?).map(|manifest| (archive, manifest))
}

fn has_ending(name: &str) -> bool {
    ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// Returns the one image for this platform. It can have several tags.
fn only(mut images: Vec<Listed>) -> io::Result<Manifest> {
    images.sort_by_key(|image| image.manifest.is_err());
    let mut manifests = images.into_iter().map(|image| image.manifest);
    let first = manifests.next().ok_or_else(|| io::Error::other("it has no image"))??;
    match manifests.flatten().all(|other| other.config == first.config) {
        true => Ok(first),
        false => {
            Err(io::Error::other(format!("it has several images: put it into the folder `{FOLDER}`, and name one")))
        }
    }
}

fn in_folder(name: &str, folder: &Path) -> io::Result<Option<(Archive, Manifest)>> {
    let mut paths = Vec::from_iter(fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()));
    paths.retain(|path| has_ending(&path.to_string_lossy()) || path.join("index.json").is_file());
    paths.sort();
    let mut found: Option<(&Path, Archive, Manifest)> = None;
    for path in &paths {
        let with_path = |error| io::Error::other(format!("{path:?}: {error}"));
        let archive = Archive::at(path).map_err(with_path)?;
        let mut images = list(&archive).map_err(with_path)?;
        images.retain(|image| image.names.iter().any(|own| normalised(own) == normalised(name)));
        if let Some((first, ..)) = found.as_ref().filter(|_| !images.is_empty()) {
            // The campaign could test an old build.
            return Err(io::Error::other(format!("both {first:?} and {path:?} have it: remove one")));
        } else if !images.is_empty() {
            found = Some((path, archive, only(images).map_err(with_path)?));
        }
    }
    Ok(found.map(|(_, archive, manifest)| (archive, manifest)))
}

/// Removes what Docker and Podman add to a short name. A digest alone identifies an image.
fn normalised(name: &str) -> &str {
    let name = name.rsplit('@').next().unwrap_or(name);
    let name = ["docker.io/", "localhost/", "library/"]
        .iter()
        .fold(name, |name, start| name.strip_prefix(start).unwrap_or(name));
    name.strip_suffix(":latest").unwrap_or(name)
}

/// A local image comes first. Only a missing one is pulled, as by `docker run`.
fn from_tool(name: &str) -> io::Result<PathBuf> {
    let cached = |key: &str, save: &dyn Fn(&str) -> io::Result<String>| {
        cache::entry(&format!("{}.tar", digest_of(key.as_bytes()).replace(':', "-")), Path::is_file, |path| {
            save(&path.to_string_lossy()).map(drop)
        })
    };
    let id = |tool| output(tool, &["image", "inspect", "--format", "{{.Id}}", name]);
    // With a name that has no tag, `save` would write all tags.
    let save = |tool, id: String| cached(&id, &|path| output(tool, &["save", "--output", path, id.trim()]));
    let engines = ["docker", "podman"];
    if let Some((tool, id)) = engines.into_iter().find_map(|tool| Some((tool, id(tool).ok()?))) {
        return save(tool, id);
    }
    let pull = |tool| output(tool, &["pull", "--platform", "linux/amd64", name]).and_then(|_| save(tool, id(tool)?));
    let copy = || {
        cached(name, &|path| output("skopeo", &["copy", &format!("docker://{name}"), &format!("oci-archive:{path}")]))
    };
    let mut reason = None;
    for result in engines.into_iter().map(pull).chain(std::iter::once_with(copy)) {
        match result {
            Ok(path) => return Ok(path),
            Err(error) => reason = reason.or((error.kind() != io::ErrorKind::NotFound).then(|| error.to_string())),
        }
    }
    let reason = reason.unwrap_or_else(|| "none of docker, podman and skopeo is installed".into());
    Err(io::Error::other(format!("no archive in the folder `{FOLDER}` has it, and {reason}")))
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
