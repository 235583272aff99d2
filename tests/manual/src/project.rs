//! The Rust files that the pages create.

use std::collections::BTreeMap;

use crate::page::Page;
use crate::step::{Step, files_after};

/// The text of each source and manifest by its path, after all edits.
pub type Project = BTreeMap<String, String>;

/// Returns the projects by their names. A page with a manifest has its own, and the other pages of a folder share one.
pub fn projects(pages: &[Page]) -> BTreeMap<&str, Project> {
    let mut all: BTreeMap<&str, Vec<Step>> = BTreeMap::new();
    for Page { path, blocks } in pages {
        let is_for_cargo = |file: &String| file.ends_with(".rs") || file.ends_with("Cargo.toml");
        let files = Vec::from_iter(blocks.iter().filter(|block| block.file.as_ref().is_some_and(is_for_cargo)));
        let has_manifest = files.iter().any(|block| block.file.as_deref() == Some("Cargo.toml"));
        let folder = path.rsplit_once('/').map(|(folder, _)| folder).filter(|_| !has_manifest);
        for step in files.into_iter().filter_map(Step::of_file) {
            all.entry(folder.unwrap_or(path)).or_default().push(step);
        }
    }
    all.into_iter().map(|(name, steps)| (name, files_after(&steps))).collect()
}
