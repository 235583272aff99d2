//! Container images: finds one, and unpacks it into the [form that a node reads](os::image).
//!
//! | module | holds |
//! |---|---|
//! | here | an image, and its place in the cache |
//! | `mounts` | an image with the mounts of a container on top |
//! | `outdated` | whether the sources have changed since the build |
//! | `sources` | the archive for a path or a name |
//! | `name` | the forms of a name |
//! | `layers` | the tree of files that the layers build |
//! | `manifest` | the images of an archive, and their configuration |
//! | `archive` | the files of a `docker save` archive or an OCI layout |
//! | `streams` | decompression and digests |
//! | `cache` | entries that appear whole or not at all |
//! | `seal` | whether an entry is damaged |

mod archive;
mod cache;
mod layers;
mod manifest;
mod mounts;
mod name;
mod outdated;
mod seal;
mod sources;
mod streams;

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use campaign::parse_date;
use os::image::{Content, Entry, Listing, walk};
use programs::launch::nurseries;
use serde::{Deserialize, Serialize};

use self::layers::UnpackedTree;
use self::manifest::Configuration;
pub(crate) use self::manifest::{Defaults, HealthCheck};
pub(crate) use self::mounts::MountLayer;
use self::seal::CacheIntegrity;
pub(crate) use self::sources::PullPolicy;

const PASSWD_BYTES_MAX: u64 = 1 << 20;

/// Docker appeared in 2013. An earlier time of creation, such as 1970 or 1980, is the constant of a reproducible build.
const FIRST_IMAGE_S: u64 = 1_356_998_400;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Image {
    /// The digest of its configuration, which has those of its layers. It does not depend on their compression.
    pub(crate) digest: String,
    pub(crate) defaults: Defaults,
    /// The time of its creation in seconds since 1970, if that is known.
    pub(crate) created_s: Option<u64>,
    /// The real folders with its files. That of its mounts comes first.
    pub(crate) folders: Vec<String>,
    passwd: String,
}

impl Image {
    /// Opens the image with a name, or with a path from the folder of a scenario. An error is one line.
    pub(crate) fn open(name: &str, beside: &Path, pull: PullPolicy) -> io::Result<Image> {
        let (archive, manifest) = sources::find(name, beside, pull)?;
        let (digest, Configuration { created, config, rootfs, .. }) = manifest.configuration(&archive)?;
        let folder = cache::entry(&folder_name(&digest), |folder| {
            eprintln!("sim: unpacking the image {name:?}");
            let mut tree = UnpackedTree::create(folder)?;
            for (number, (layer, digest)) in (1..).zip(manifest.layers.iter().zip(&rootfs.diff_ids)) {
                let applied = archive.open(layer).and_then(|layer| tree.apply(layer, digest));
                applied.map_err(|error| io::Error::other(format!("layer {number}: {error}")))?;
            }
            tree.finish()
        })?;
        let mut image = Image {
            digest,
            created_s: created.and_then(|time| parse_date(time.as_str()?)).filter(|time_s| *time_s >= FIRST_IMAGE_S),
            defaults: config.unwrap_or_default(),
            passwd: String::new(),
            folders: vec![folder.display().to_string()],
        };
        if let Some(Content::File(number, ..=PASSWD_BYTES_MAX)) = image.find("/etc/passwd").map(|entry| entry.content) {
            image.passwd = String::from_utf8_lossy(&image.bytes(number).unwrap_or_default()).into_owned();
        }
        Ok(image)
    }

    /// Returns the home folder of `USER[:GROUP]`, which a container runtime puts into `HOME`.
    pub(crate) fn home_of(&self, user: &str) -> Option<&str> {
        Some(self.account(user)?[5])
    }

    /// Returns the ids of `USER[:GROUP]`. In place of the name of a group it takes that of the account.
    pub(crate) fn ids_of(&self, user: &str) -> [u32; 2] {
        let id = |part: usize| {
            user.split(':')
                .nth(part)
                .and_then(|id| id.parse().ok())
                .or_else(|| self.account(user)?[2 + part].parse().ok())
        };
        [0, 1].map(|part| id(part).unwrap_or(0))
    }

    fn account(&self, user: &str) -> Option<Vec<&str>> {
        let (user, rows) = (user.split(':').next()?, self.passwd.lines().map(|line| Vec::from_iter(line.split(':'))));
        rows.filter(|row| row.len() > 5).find(|row| row[0] == user || row[2] == user)
    }

    /// Returns the file at a path, after all links.
    pub(crate) fn find(&self, path: &str) -> Option<Entry> {
        walk(format!("{path}/").as_bytes(), |folder, name| self.listing(folder).remove(name))
    }

    /// Returns the names in a folder, or none for any other path.
    pub(crate) fn list(&self, path: &str) -> Vec<String> {
        let Some(Entry { content: Content::Folder(number), .. }) = self.find(path) else { return Vec::new() };
        self.listing(number).keys().map(|name| String::from_utf8_lossy(name).into_owned()).collect()
    }

    /// Returns the content of a regular file.
    pub(crate) fn text(&self, path: &str) -> Option<String> {
        let Content::File(number, _) = self.find(path)?.content else { return None };
        String::from_utf8(self.bytes(number)?).ok()
    }

    fn listing(&self, number: u32) -> Listing {
        self.bytes(number).and_then(|bytes| postcard::from_bytes(&bytes).ok()).unwrap_or_default()
    }

    fn bytes(&self, number: u32) -> Option<Vec<u8>> {
        self.folders.iter().find_map(|folder| fs::read(format!("{folder}/{number}")).ok())
    }

    /// Returns an absolute path without links. Its end need not exist.
    pub(crate) fn resolve(&self, path: &str) -> String {
        let mut paths = BTreeMap::from([(0, String::new())]);
        let found = walk(format!("{path}/").as_bytes(), |folder, name| {
            let entry = self.listing(folder).remove(name).filter(|entry| !matches!(entry.content, Content::File(..)));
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

    /// Copies the unpacked image into the folder `bin` of a bundle. Its workers then need no cache. One with mounts also needs its base.
    pub(crate) fn copy_to(&self, bin: &Path) -> io::Result<()> {
        let copy = bin.join(folder_name(&self.digest));
        fs::create_dir_all(&copy)?;
        for file in fs::read_dir(&self.folders[0])? {
            let file = file?;
            fs::copy(file.path(), copy.join(file.file_name()))?;
        }
        seal::write(&copy)
    }

    /// Uses the result of [`copy_to`](Self::copy_to).
    pub(crate) fn move_to(&mut self, bin: &Path) -> io::Result<()> {
        self.folders.iter_mut().try_for_each(|folder| {
            let copy = bin.join(Path::new(folder).file_name().unwrap_or_default());
            *folder = copy.display().to_string();
            // The process that has started a copy of this program has just checked the files.
            if nurseries::program_of_copy().is_none() && seal::condition(&copy) == CacheIntegrity::Damaged {
                return Err(io::Error::other(format!("the files in {copy:?} have changed: make the bundle again")));
            }
            fs::read_dir(&copy).map(drop)
        })
    }
}

fn folder_name(digest: &str) -> String {
    digest.replace(':', "-")
}
