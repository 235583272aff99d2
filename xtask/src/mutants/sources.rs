//! The sources of the workspace at the start of the command, and their copy.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use sha1::{Digest, Sha1};

use super::catalogue::DIRECTORY;
use super::mutant::Mutant;

/// The input of a build with relative paths: Rust files, manifests, the lock file, the configuration of cargo, and the
/// templates of the viewer and of the jobs.
/// Nested workspaces are not included.
pub(super) struct Sources(BTreeMap<PathBuf, String>);

impl Sources {
    pub(super) fn read(root: &Path) -> io::Result<Sources> {
        let mut files = BTreeMap::new();
        for path in listed(root)? {
            files.insert(path.clone(), fs::read_to_string(root.join(path))?);
        }
        Ok(Sources(files))
    }

    /// Returns the hash of all sources except tests, because the program does not depend on tests.
    pub(super) fn hash(&self) -> String {
        let files = self.0.iter().filter(|(path, _)| !is_test(path));
        hash_of(files.flat_map(|(path, text)| [path.to_string_lossy(), text.into()]))
    }

    /// Returns the text of a file.
    pub(super) fn text(&self, path: &Path) -> Option<&str> {
        self.0.get(path).map(String::as_str)
    }

    /// Makes the directory a copy of these sources, with or without a mutant. It does not write unchanged files,
    /// because cargo would build them again. It also removes an earlier mutant.
    pub(super) fn copy_to(&self, directory: &Path, mutant: Option<&Mutant>) -> io::Result<()> {
        for outdated in listed(directory)?.iter().filter(|path| !self.0.contains_key(*path)) {
            fs::remove_file(directory.join(outdated))?;
        }
        for (path, text) in &self.0 {
            let planted = match mutant {
                Some(mutant) => &mutant.planted(path, text).map_err(io::Error::other)?,
                None => text,
            };
            let file = directory.join(path);
            if fs::read_to_string(&file).is_ok_and(|present| present == *planted) {
                continue;
            }
            if let Some(parent) = file.parent() {
                fs::create_dir_all(parent)?;
            }
            fs::write(file, planted)?;
        }
        Ok(())
    }
}

/// Returns the hash of a mutant together with the hash of the sources.
pub(super) fn key(sources: &str, mutant: &Mutant) -> String {
    hash_of([sources, &mutant.suite, &mutant.id, &mutant.text])
}

fn hash_of(parts: impl IntoIterator<Item: AsRef<str>>) -> String {
    let mut hash = Sha1::new();
    for part in parts {
        // Without the lengths, `ab` before `c` and `a` before `bc` would have the same hash.
        hash.update((part.as_ref().len() as u64).to_be_bytes());
        hash.update(part.as_ref());
    }
    hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns the relative paths of all files below `root` that a build reads.
fn listed(root: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let mut directories = vec![PathBuf::new()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(root.join(&directory))? {
            let entry = entry?;
            let path = directory.join(entry.file_name());
            if entry.file_type()?.is_dir() {
                directories.extend(Some(path).filter(|path| is_entered(root, path)));
            } else if is_read(&path) {
                found.push(path);
            }
        }
    }
    Ok(found)
}

fn is_entered(root: &Path, directory: &Path) -> bool {
    let name = directory.file_name().unwrap_or_default().to_string_lossy();
    let is_hidden = name.starts_with('.') && name != ".cargo";
    let is_workspace = root.join(directory).join("Cargo.lock").exists();
    !is_hidden && !is_workspace && name != "target" && directory != Path::new(DIRECTORY)
}

fn is_read(path: &Path) -> bool {
    const READ: [&str; 6] = ["rs", "toml", "lock", "html", "css", "js"];
    path.extension().is_some_and(|extension| READ.iter().any(|read| extension == *read))
        || path.starts_with("crates/campaign/jobs")
}

fn is_test(path: &Path) -> bool {
    path.components().any(|part| part == Component::Normal("tests".as_ref()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::mutant::tests::mutant;

    fn sources(files: &[(&str, &str)]) -> Sources {
        Sources(files.iter().map(|(path, text)| (PathBuf::from(path), (*text).to_owned())).collect())
    }

    #[test]
    fn hash_depends_on_names_and_texts_but_not_on_tests() {
        let hash = |files: &[(&str, &str)]| sources(files).hash();
        let all = [
            hash(&[("a.rs", "bc"), ("d.rs", "")]),
            hash(&[("a.rs", "b"), ("d.rs", "c")]),
            hash(&[("a.rsb", "c"), ("d.rs", "")]),
            hash(&[("a.rs", "bc")]),
        ];
        assert!((1..all.len()).all(|end| !all[..end].contains(&all[end])), "{all:?}");
        let tested = hash(&[("a.rs", "bc"), ("crates/raft/tests/it.rs", "d"), ("d.rs", "")]);
        assert_eq!(tested, all[0]);
    }

    #[test]
    fn key_depends_on_the_mutant_and_the_sources() {
        let other = Mutant { text: "else".into(), ..mutant() };
        let keys = [key("1", &mutant()), key("2", &mutant()), key("1", &other)];
        assert!(keys[0] != keys[1] && keys[0] != keys[2] && keys[0].len() == 40, "{keys:?}");
    }

    #[test]
    fn only_changed_files_are_written() {
        let directory = std::env::temp_dir().join(format!("xtask-lay-out-{}", std::process::id()));
        fs::create_dir_all(directory.join("src")).expect("a directory can be made");
        fs::write(directory.join("src/old.rs"), "").expect("a file can be written");
        let sources = sources(&[("Cargo.toml", "c"), ("src/lib.rs", "a")]);
        let text = |name: &str| fs::read_to_string(directory.join(name)).expect("the file exists");
        let modified =
            |name: &str| fs::metadata(directory.join(name)).and_then(|data| data.modified()).expect("a time");

        sources.copy_to(&directory, Some(&mutant())).expect("the copy can be written");
        assert_eq!((text("Cargo.toml"), text("src/lib.rs")), ("c".into(), "b".into()));
        assert!(!directory.join("src/old.rs").exists());
        let before = modified("Cargo.toml");
        sources.copy_to(&directory, None).expect("the copy can be written");
        assert_eq!((text("src/lib.rs"), modified("Cargo.toml")), ("a".into(), before));
        fs::remove_dir_all(&directory).expect("the directory can be removed");
    }
}
