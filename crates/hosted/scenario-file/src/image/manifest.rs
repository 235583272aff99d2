//! The images of an archive, and their configuration. The types have only the fields that matter here.

use std::collections::BTreeMap;
use std::io;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::archive::Archive;
use super::streams::{digest_of, expect_digest};

const PLATFORM: &str = "linux/amd64";
/// The annotations with the name of an image. If both are there, the second is only the tag.
const NAMES: [&str; 2] = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];

/// An image in the table of contents of an archive.
pub(super) struct ListedImage {
    /// Its tags and digests.
    pub(super) names: Vec<String>,
    /// One image for another platform must not hide the others.
    pub(super) manifest: io::Result<Manifest>,
}

/// The names of an image's files in its archive. `docker save` writes this form.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Manifest {
    pub(super) config: String,
    pub(super) layers: Vec<String>,
    repo_tags: Option<Vec<String>>,
}

/// An index or a manifest of OCI.
#[derive(Deserialize)]
struct Document {
    manifests: Option<Vec<Descriptor>>,
    config: Option<Descriptor>,
    layers: Option<Vec<Descriptor>>,
}

#[derive(Deserialize)]
struct Descriptor {
    digest: String,
    platform: Option<Platform>,
    annotations: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
struct Platform {
    os: String,
    architecture: String,
}

#[derive(Deserialize)]
pub(super) struct Configuration {
    #[serde(flatten)]
    platform: Platform,
    /// Builders write any value here, and no runtime refuses one.
    pub(super) created: Option<serde_json::Value>,
    pub(super) config: Option<Defaults>,
    pub(super) rootfs: Layers,
}

#[derive(Deserialize)]
pub(super) struct Layers {
    /// The digest of each layer, without compression.
    pub(super) diff_ids: Vec<String>,
}

/// How the program of an image starts.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Defaults {
    pub(crate) entrypoint: Option<Vec<String>>,
    pub(crate) cmd: Option<Vec<String>>,
    pub(crate) env: Option<Vec<String>>,
    pub(crate) user: Option<String>,
    pub(crate) working_dir: Option<String>,
    pub(crate) stop_signal: Option<String>,
    pub(crate) healthcheck: Option<HealthCheck>,
    pub(crate) exposed_ports: Option<BTreeMap<String, Nothing>>,
    pub(crate) volumes: Option<BTreeMap<String, Nothing>>,
}

/// The value in a set of Go.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Nothing {}

/// Its times are nanoseconds. An empty command, and a time of 0, mean the default.
#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(crate) struct HealthCheck {
    pub(crate) test: Vec<String>,
    pub(crate) interval: u64,
    pub(crate) timeout: u64,
    pub(crate) start_period: u64,
}

/// A newer Docker writes both tables of contents, and only that of OCI has all platforms.
pub(super) fn list(archive: &Archive) -> io::Result<Vec<ListedImage>> {
    let (has_index, has_manifest) = (archive.open("index.json").is_ok(), archive.open("manifest.json").is_ok());
    let index = has_index.then(|| read::<Document>(archive, "index.json")).transpose()?;
    let descriptors = index.and_then(|(_, index)| index.manifests).unwrap_or_default();
    // Docker 25 leaves the index empty if it saves an image by its id.
    if !descriptors.is_empty() || (has_index && !has_manifest) {
        Ok(descriptors.into_iter().map(|descriptor| descriptor.resolve(archive)).collect())
    } else if has_manifest && archive.open("version").is_ok() {
        // The format `dir` of skopeo has the manifest of the registry, and names each file by its digest.
        let (digest, document) = read::<Document>(archive, "manifest.json")?;
        let manifest = document.manifest(|it| it.digest.trim_start_matches("sha256:").to_owned());
        let manifest = manifest.ok_or_else(|| io::Error::other("expected a manifest of schema 2 or of OCI"));
        Ok(vec![ListedImage { names: vec![digest], manifest }])
    } else if has_manifest {
        let (_, manifests) = read::<Vec<Manifest>>(archive, "manifest.json")?;
        Ok(manifests
            .into_iter()
            .map(|mut it| ListedImage { names: it.repo_tags.take().unwrap_or_default(), manifest: Ok(it) })
            .collect())
    } else {
        Err(io::Error::other(
            "expected a whole OCI layout or archive of `docker save`, with index.json or manifest.json",
        ))
    }
}

impl Document {
    /// Returns none for an index.
    fn manifest(&self, file: fn(&Descriptor) -> String) -> Option<Manifest> {
        let layers = self.layers.iter().flatten().map(file).collect();
        Some(Manifest { config: file(self.config.as_ref()?), layers, repo_tags: None })
    }
}

impl Descriptor {
    fn resolve(self, archive: &Archive) -> ListedImage {
        let mut names = Vec::from_iter(NAMES.iter().find_map(|key| self.annotations.as_ref()?.get(*key).cloned()));
        ListedImage { manifest: self.follow(archive, &mut names), names }
    }

    /// Goes down to a manifest, and adds each digest on the way. Digests cannot form a cycle.
    fn follow(mut self, archive: &Archive, names: &mut Vec<String>) -> io::Result<Manifest> {
        loop {
            names.push(self.digest.clone());
            self.check()?;
            let (digest, document) = read::<Document>(archive, &self.file())?;
            expect_digest(&self.digest, &digest)?;
            if let Some(manifest) = document.manifest(Descriptor::file) {
                return Ok(manifest);
            }
            let best = document.manifests.into_iter().flatten().min_by_key(|descriptor| descriptor.check().is_err());
            self = best.ok_or_else(|| io::Error::other("its index is empty"))?;
        }
    }

    fn check(&self) -> io::Result<()> {
        self.platform.as_ref().map_or(Ok(()), Platform::check)
    }

    fn file(&self) -> String {
        format!("blobs/{}", self.digest.replace(':', "/"))
    }
}

impl Platform {
    fn check(&self) -> io::Result<()> {
        match format!("{}/{}", self.os, self.architecture) {
            own if own == PLATFORM => Ok(()),
            other => Err(io::Error::other(format!(
                "the image is for {other}: expected an image with `--platform {PLATFORM}`"
            ))),
        }
    }
}

impl Manifest {
    /// Returns the configuration, after its digest.
    pub(super) fn configuration(&self, archive: &Archive) -> io::Result<(String, Configuration)> {
        let (digest, configuration) = read::<Configuration>(archive, &self.config)?;
        // The file is `HEX.json`, `sha256:HEX` or `blobs/sha256/HEX`, but some builders call it `config.json`.
        if let Some(hex) = self.config.split(['/', ':', '.']).find(|part| part.len() == 64) {
            expect_digest(&format!("sha256:{hex}"), &digest)?;
        }
        configuration.platform.check()?;
        match (configuration.rootfs.diff_ids.len(), self.layers.len()) {
            (expected, received) if expected == received => Ok((digest, configuration)),
            (expected, received) => {
                Err(io::Error::other(format!("expected {expected} layers; its manifest has {received}")))
            }
        }
    }
}

/// Returns a document, after its digest.
fn read<T: DeserializeOwned>(archive: &Archive, name: &str) -> io::Result<(String, T)> {
    let bytes = archive.document(name)?;
    Ok((
        digest_of(&bytes),
        serde_json::from_slice(&bytes).map_err(|error| io::Error::other(format!("{name}: {error}")))?,
    ))
}
