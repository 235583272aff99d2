//! The pages of the manual, and their code blocks.

use std::fs;
use std::path::{Path, PathBuf};

/// These describe our own work, and promise nothing to a user.
const NOT_FOR_USERS: [&str; 3] = ["docs/internals/", "docs/results/", "docs/systems/"];

/// A Markdown file.
pub struct Page {
    /// The path in the repository.
    pub path: String,
    pub(crate) blocks: Vec<Block>,
}

/// A fenced code block.
#[derive(Debug)]
pub(crate) struct Block {
    /// The number of the line with the opening fence.
    pub line: usize,
    pub language: String,
    pub text: String,
    /// The name in bold code on a line of its own above the block.
    pub file: Option<String>,
    /// Whether `<!-- not run: REASON -->` stands above the block, or above its file name.
    pub is_excused: bool,
    /// Whether only empty lines part it from the previous block.
    pub is_adjacent: bool,
}

impl Page {
    /// Reads the README and all other pages for users, in the order of their paths.
    pub fn all() -> Vec<Page> {
        let (mut paths, mut folders) = (vec!["README.md".to_owned()], vec!["docs/".to_owned()]);
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(root().join(&folder)).expect("a folder").map(|entry| entry.expect("an entry")) {
                let path = format!("{folder}{}", entry.file_name().display());
                if entry.path().is_dir() {
                    folders.push(path + "/");
                } else if path.ends_with(".md") && !NOT_FOR_USERS.iter().any(|folder| path.starts_with(folder)) {
                    paths.push(path);
                }
            }
        }
        paths.sort();
        paths.iter().map(|path| Page::read(path)).collect()
    }

    pub(crate) fn read(path: &str) -> Page {
        Page::parse(path, &fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}")))
    }

    pub(crate) fn parse(path: &str, text: &str) -> Page {
        let (mut blocks, mut above) = (Vec::new(), Vec::new());
        let mut lines = text.lines().zip(1..);
        while let Some((content, line)) = lines.next() {
            let Some((indent, language)) = content.split_once("```").filter(|(indent, _)| indent.trim().is_empty())
            else {
                above.extend(Some(content.trim()).filter(|content| !content.is_empty()));
                continue;
            };
            let code = lines.by_ref().map(|(content, _)| content.strip_prefix(indent).unwrap_or(content));
            let text = code.take_while(|content| *content != "```").map(|content| format!("{content}\n")).collect();
            let file = above.last().and_then(|it| it.strip_prefix("**`")?.strip_suffix("`**")).map(str::to_owned);
            let marker = above.iter().nth_back(usize::from(file.is_some()));
            let reason = marker.and_then(|it| it.strip_prefix("<!-- not run:")?.strip_suffix("-->"));
            blocks.push(Block {
                line,
                // Rustdoc's attributes, as in `rust,ignore`, excuse nothing.
                language: language.split(',').next().unwrap_or_default().to_owned(),
                text,
                file,
                is_excused: reason.is_some_and(|reason| !reason.trim().is_empty()),
                is_adjacent: above.is_empty(),
            });
            above.clear();
        }
        Page { path: path.to_owned(), blocks }
    }
}

/// Returns the root of the repository.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this package is in `tests`").to_owned()
}
