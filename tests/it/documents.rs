//! The Markdown files of this repository: their links, and the indexes of the manual and of the examples.

use std::fs;
use std::path::{Path, PathBuf};

use crate::sources::{files, root};

#[test]
fn each_relative_link_leads_to_its_file_and_heading() {
    let mut broken = Vec::new();
    let mut links_count = 0;
    for document in files("", "md") {
        for link in links(&read(&document)).into_iter().filter(|link| !link.contains("://")) {
            links_count += 1;
            let (file, anchor) = link.split_once('#').map_or((&*link, None), |(file, anchor)| (file, Some(anchor)));
            let target = if file.is_empty() { document.clone() } else { folder_of(&document).join(file) };
            let has_heading = |anchor| anchors(&read(&target)).iter().any(|heading| heading == anchor);
            if !target.exists() || !anchor.is_none_or(has_heading) {
                broken.push(format!("{}: {link}", document.display()));
            }
        }
    }
    assert!(links_count > 100, "expected hundreds of links, found {links_count}");
    assert!(broken.is_empty(), "these links lead nowhere:\n{}", broken.join("\n"));
}

/// `SUMMARY.md` lists the pages of the book. Each folder outside of the book has an index of its own.
#[test]
fn an_index_lists_each_page() {
    let docs = root().join("docs");
    let outside = ["results", "systems", "internals"].map(|folder| docs.join(folder));
    let mut missing = Vec::new();
    for page in files("docs", "md") {
        let is_outside = outside.iter().any(|folder| page.starts_with(folder));
        let index = if is_outside { page.with_file_name("README.md") } else { docs.join("SUMMARY.md") };
        let is_page = |link: &str| folder_of(&index).join(link.split_once('#').map_or(link, |(file, _)| file)) == page;
        if page != index && !links(&read(&index)).iter().any(|link| is_page(link)) {
            missing.push(format!("{}: {}", index.display(), page.display()));
        }
    }
    assert!(missing.is_empty(), "these indexes lack a page:\n{}", missing.join("\n"));
}

#[test]
fn index_lists_each_example() {
    let examples = root().join("examples");
    let index = examples.join("README.md");
    let listed: Vec<PathBuf> = links(&read(&index)).iter().map(|link| examples.join(link)).collect();
    // A link to a folder stands for its scenarios, and a link to a scenario for its folder.
    let is_listed = |path: &PathBuf| listed.iter().any(|entry| entry.starts_with(path) || path.parent() == Some(entry));
    let folders_and_tools = fs::read_dir(&examples).expect("a folder").map(|entry| entry.expect("an entry").path());
    let missing: Vec<PathBuf> = folders_and_tools
        .chain(files("examples", "toml"))
        .chain(files("examples", "yaml"))
        // A campaign may have left cases here.
        .filter(|path| *path != index && !path.ends_with("sim-seeds") && !path.ends_with(".ruff.toml"))
        .filter(|path| !is_listed(path))
        .collect();
    assert!(missing.is_empty(), "add these to examples/README.md: {missing:?}");
}

#[test]
fn guide_to_the_cores_names_each_scenario() {
    let guide = read(&root().join("docs/systems/development.md"));
    for scenario in all_scenarios::registry().iter().filter(|scenario| scenario.expected.must_fail.is_none()) {
        assert!(guide.contains(&format!("`{}`", scenario.name())), "add `{}` to the tables", scenario.name());
    }
}

#[test]
fn links_and_headings_are_found_outside_of_code() {
    let text =
        "# The report of `fuzz`, part 2\n[a](a.md#b) and ![c](c.svg), `[d](d)`\n```\n# e\n[f](f)\n```\n[g]: g.md\n";
    assert_eq!(links(text), ["a.md#b", "c.svg", "g.md"]);
    assert_eq!(anchors(text), ["the-report-of-fuzz-part-2"]);
}

/// Returns the folder in which the links of a document start. A `document.md` is the template of a page with figures.
fn folder_of(document: &Path) -> PathBuf {
    if document.ends_with("comparison/src/document.md") {
        return root().join("crates/lab/comparison");
    }
    document.parent().expect("a file is in a folder").to_owned()
}

fn links(text: &str) -> Vec<String> {
    let mut links = Vec::new();
    for line in prose(text) {
        let line: String = line.split('`').step_by(2).collect();
        let inline = line.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
        let defined = line.strip_prefix('[').and_then(|rest| Some(rest.split_once("]: ")?.1));
        links.extend(inline.chain(defined).map(str::to_owned));
    }
    links
}

/// Returns the anchors of the headings, as GitHub forms them.
fn anchors(text: &str) -> Vec<String> {
    let titles = prose(text).filter_map(|line| line.strip_prefix('#')?.trim_start_matches('#').strip_prefix(' '));
    let is_dropped = |character: char| !character.is_alphanumeric() && !"-_ ".contains(character);
    titles.map(|title| title.to_lowercase().replace(is_dropped, "").replace(' ', "-")).collect()
}

/// Returns the lines outside of code blocks.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut is_code = false;
    text.lines().filter(move |line| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    })
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}
