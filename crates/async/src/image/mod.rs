//! Container images: finds one, and unpacks it into the [form that a node reads](os::image).
//!
//! | module | holds |
//! |---|---|
//! | here | an image, and its place in the cache |
//! | `sources` | the archive for a path or a name |
//! | `layers` | the tree of files that the layers build |
//! | `manifest` | the images of an archive, and their configuration |
//! | `archive` | the files of a `docker save` archive or an OCI layout |
//! | `streams` | decompression and digests |
//! | `cache` | entries that appear whole or not at all |

mod archive;
mod cache;
mod layers;
mod manifest;
mod sources;
mod streams;

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use os::image::{Content, Entry, Listing, walk};
use serde::{Deserialize, Serialize};

use self::layers::Tree;
use self::manifest::Configuration;
pub(crate) use self::manifest::Defaults;

/// The file of an unpacked image that has its [`Summary`].
const SUMMARY: &str = "summary.json";

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Image {
    /// The digest of its configuration, which has those of its layers. It does not depend on their compression.
    pub(crate) digest: String,
    pub(crate) defaults: Defaults,
    /// The real folder with its files.
    pub(crate) folder: String,
    passwd: String,
}

#[derive(Serialize, Deserialize)]
struct Summary {
    /// A cleaner of caches can remove single files.
    files: usize,
    passwd: String,
}

impl Image {
    /// Opens the image with a name, or with a path from the folder of a scenario. An error is one line.
    pub(crate) fn open(name: &str, beside: &Path) -> io::Result<Image> {
        let (archive, manifest) = sources::find(name, beside)?;
        let (digest, Configuration { config, rootfs, .. }) = manifest.configuration(&archive)?;
        let folder = cache::entry(
            &folder_name(&digest),
            |folder| summary(folder).is_ok(),
            |folder| {
                eprintln!("sim: unpacking the image {name:?}");
                let mut tree = Tree::create(folder)?;
                for (number, (layer, digest)) in (1..).zip(manifest.layers.iter().zip(&rootfs.diff_ids)) {
                    let applied = archive.open(layer).and_then(|layer| tree.apply(layer, digest));
                    applied.map_err(|error| io::Error::other(format!("layer {number}: {error}")))?;
                }
                let summary = Summary { passwd: tree.text("/etc/passwd"), files: tree.finish()? };
                fs::write(folder.join(SUMMARY), serde_json::to_vec(&summary)?)
            },
        )?;
        Ok(Image {
            digest,
            defaults: config.unwrap_or_default(),
            passwd: summary(&folder)?.passwd,
            folder: folder.display().to_string(),
        })
    }

    /// Returns the home folder of `USER[:GROUP]`, which a container runtime puts into `HOME`.
    pub(crate) fn home_of(&self, user: &str) -> Option<&str> {
        let (user, rows) = (user.split(':').next()?, self.passwd.lines().map(|line| Vec::from_iter(line.split(':'))));
        rows.filter(|row| row.len() > 5).find(|row| row[0] == user || row[2] == user).map(|row| row[5])
    }

    /// Returns an absolute path without links. Its end need not exist.
    pub(crate) fn resolve(&self, path: &str) -> String {
        let mut paths = BTreeMap::from([(0, String::new())]);
        let found = walk(format!("{path}/").as_bytes(), |folder, name| {
            let listing = fs::read(format!("{}/{folder}", self.folder))
                .ok()
                .and_then(|bytes| postcard::from_bytes::<Listing>(&bytes).ok());
            let entry = listing
                .and_then(|mut listing| listing.remove(name))
                .filter(|entry| !matches!(entry.content, Content::File(..)));
            // Any other name gets a folder without a listing.
            let entry = entry.unwrap_or(Entry::folder(u32::MAX - paths.len() as u32));
            if let Content::Folder(number) = entry.content {
                paths.insert(number, format!("{}/{}", paths[&folder], String::from_utf8_lossy(name)));
            }
            Some(entry)
        });
        match found.map(|entry| entry.content) {
            Some(Content::Folder(0)) => "/".into(),
            Some(Content::Folder(number)) => paths[&number].clone(),
            _ => path.to_owned(),
        }
    }

    /// Copies the unpacked image into the folder `bin` of a bundle. Its workers then need no cache.
    pub(crate) fn copy_to(&self, bin: &Path) -> io::Result<()> {
        let copy = bin.join(folder_name(&self.digest));
        fs::create_dir_all(&copy)?;
        for file in fs::read_dir(&self.folder)? {
            let file = file?;
            fs::copy(file.path(), copy.join(file.file_name()))?;
        }
        Ok(())
    }

    /// Uses the result of [`copy_to`](Self::copy_to).
    pub(crate) fn move_to(&mut self, bin: &Path) -> io::Result<()> {
        let copy = bin.join(folder_name(&self.digest));
        self.folder = copy.display().to_string();
        summary(&copy).map(drop)
    }
}

fn folder_name(digest: &str) -> String {
    digest.replace(':', "-")
}

fn summary(folder: &Path) -> io::Result<Summary> {
    let summary: Summary = serde_json::from_slice(&fs::read(folder.join(SUMMARY))?)?;
    if fs::read_dir(folder)?.count() > summary.files {
        Ok(summary)
    } else {
        Err(io::Error::other("some of its files are missing"))
    }
}
