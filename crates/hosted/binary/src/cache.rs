//! The sites of files that an earlier process has analysed. Whatever happens to the folder, only time is lost.
//!
//! The name of an entry is a hash of all that the sites depend on. A checksum covers the name and the content.
//! So a torn, damaged or misplaced one counts as missing.

use std::path::Path;
use std::{fs, io, process};

use serde::Serialize;
use twox_hash::XxHash64;

use crate::sites::Sites;

/// Each build of a server adds an entry, so the oldest ones must go.
const FOLDER_BYTES_MAX: u64 = 256 << 20;

/// The rules of the analysis. With a version number in their place, a forgotten increment would replay a case with old sites.
const RULES: [&str; 3] = [include_str!("cache.rs"), include_str!("instruction.rs"), include_str!("sites.rs")];

/// Returns the sites from the folder, or else finds and stores them. `inputs` must determine the result of `find`.
pub fn sites(folder: &Path, inputs: &impl Serialize, find: impl FnOnce() -> Sites) -> Sites {
    // A later decoder knows more instructions.
    let all = (RULES, iced_x86::Code::values().len(), inputs);
    let key = XxHash64::oneshot(0, &postcard::to_allocvec(&all).expect("the inputs are plain data"));
    let path = folder.join(format!("{key:016x}"));
    load(&path, key).unwrap_or_else(|| {
        let sites = find();
        let stored = fs::create_dir_all(folder).and_then(|()| store(&path, key, &sites));
        drop(stored.and_then(|()| evict(folder, FOLDER_BYTES_MAX)));
        sites
    })
}

fn load(path: &Path, key: u64) -> Option<Sites> {
    let bytes = fs::read(path).ok()?;
    let (content, checksum) = bytes.split_last_chunk()?;
    (XxHash64::oneshot(key, content) == u64::from_le_bytes(*checksum)).then(|| postcard::from_bytes(content).ok())?
}

/// Another process sees the whole entry or none.
fn store(path: &Path, key: u64, sites: &Sites) -> io::Result<()> {
    let mut bytes = postcard::to_allocvec(sites).expect("sites are plain data");
    bytes.extend(XxHash64::oneshot(key, &bytes).to_le_bytes());
    let partial = path.with_extension(process::id().to_string());
    fs::write(&partial, bytes)
        .and_then(|()| fs::rename(&partial, path))
        .inspect_err(|_| drop(fs::remove_file(&partial)))
}

/// Keeps the newest files that fit into the limit.
fn evict(folder: &Path, bytes_max: u64) -> io::Result<()> {
    let described = |entry: io::Result<fs::DirEntry>| {
        let entry = entry.ok()?;
        let status = entry.metadata().ok()?;
        Some((status.modified().ok()?, status.len(), entry.path()))
    };
    let mut files = Vec::from_iter(fs::read_dir(folder)?.filter_map(described));
    let mut bytes: u64 = files.iter().map(|(_, size, _)| size).sum();
    files.sort();
    for (_, size, path) in files {
        if bytes <= bytes_max {
            break;
        }
        bytes -= size;
        drop(fs::remove_file(path));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    #[test]
    fn a_full_folder_loses_its_oldest_files() {
        let folder = std::env::temp_dir().join(format!("squall-evict-{}", process::id()));
        fs::create_dir_all(&folder).unwrap();
        for (name, second) in [("a", 3), ("b", 1), ("c", 2)] {
            let file = fs::File::create(folder.join(name)).unwrap();
            file.set_len(10).unwrap();
            file.set_modified(UNIX_EPOCH + Duration::from_secs(second)).unwrap();
        }
        let left_after = |bytes_max| {
            evict(&folder, bytes_max).unwrap();
            ["a", "b", "c"].map(|name| folder.join(name).exists())
        };
        assert_eq!([30, 29, 10].map(left_after), [[true; 3], [true, false, true], [true, false, false]]);
        fs::remove_dir_all(folder).unwrap();
    }
}
