//! Notices an image that is older than the sources from which it was built. A campaign would test the old code.
//!
//! Times prove nothing: a checkout is newer than an image from a build cache. A file that merely differs proves nothing either, because
//! the Dockerfile may change it. So the cache remembers which files were equal when Squall first saw the image.

use std::path::Path;
use std::{fs, io};

use os::image::Content;

use super::streams::digest_of;
use super::{Image, cache};

/// The directories of installed packages.
const INSTALLED: [&str; 3] = ["node_modules", "vendor", "venv"];

/// The files that an interpreter runs. `COPY . .` also copies logs, reports and databases, whose changes need no new image.
const SCRIPTS: [&str; 11] = ["cjs", "js", "jsx", "lua", "mjs", "php", "pl", "py", "rb", "sh", "ts"];

impl Image {
    /// Returns a file that the build has copied from `context` to the working directory, and that has changed since. It ignores the
    /// files for which `is_mounted` holds. That function gets their path in the image.
    pub(crate) fn outdated_file(
        &self,
        context: &Path,
        is_mounted: impl Fn(&str) -> bool,
    ) -> io::Result<Option<String>> {
        let top = self.defaults.working_dir.as_deref().unwrap_or_default().trim_end_matches('/');
        let key = digest_of(format!("{} {}", self.digest, context.display()).as_bytes()).replace(':', "-");
        let entry = cache::entry(&format!("{key}.sources"), |path| {
            fs::write(path, serde_json::to_vec(&self.copied_files(top, context))?)
        })?;
        let copied: Vec<(String, u32)> = serde_json::from_slice(&fs::read(entry)?)?;
        let mut used = copied.into_iter().filter(|(name, _)| !is_mounted(&format!("{top}/{name}")));
        Ok(used.find(|(name, number)| !self.equals(*number, &context.join(name))).map(|(name, _)| name))
    }

    /// Returns the relative path and the number of each source file below `top` that `context` has with the same content.
    fn copied_files(&self, top: &str, context: &Path) -> Vec<(String, u32)> {
        let mut left = Vec::from_iter(self.find(top).map(|entry| (String::new(), entry.content)));
        let mut copied = Vec::new();
        while let Some((path, content)) = left.pop() {
            match content {
                Content::Folder(number) if context.join(&path).is_dir() => {
                    for (name, entry) in self.listing(number) {
                        let name = String::from_utf8_lossy(&name);
                        let below = if path.is_empty() { name.to_string() } else { format!("{path}/{name}") };
                        left.extend(is_source(&name, &entry.content).then_some((below, entry.content)));
                    }
                }
                Content::File(number, _) if self.equals(number, &context.join(&path)) => copied.push((path, number)),
                _ => {}
            }
        }
        copied.sort();
        copied
    }

    fn equals(&self, number: u32, file: &Path) -> bool {
        file.is_file() && fs::read(file).ok() == self.bytes(number)
    }
}

fn is_source(name: &str, content: &Content) -> bool {
    match content {
        Content::Folder(_) => !name.starts_with('.') && !INSTALLED.contains(&name),
        _ => name.rsplit_once('.').is_some_and(|(_, ending)| SCRIPTS.contains(&ending)),
    }
}
