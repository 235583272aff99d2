//! Writes each project of the manual as a module, with a module inside for each of its libraries and tests.

use std::path::{Path, PathBuf};
use std::{env, fs};

use manual::followed::{DATABASE, REPLICATED_LOG};
use manual::{Page, Project, projects, root};

/// These need `tokio-postgres` and TiKV's `raft`, which the workspace does not build. Only their slow tests compile them.
const WITH_OTHER_CRATES: [&str; 2] = [DATABASE, REPLICATED_LOG];

fn main() {
    for input in ["README.md", "docs", "tests/manual/rust/excerpts.rs"] {
        println!("cargo::rerun-if-changed={}", root().join(input).display());
    }
    let (out, pages) = (PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it")), Page::all());
    let mut projects = projects(&pages);
    projects.retain(|name, _| !WITH_OTHER_CRATES.contains(name));
    projects.insert("excerpts", [("tests/excerpts.rs".into(), include_str!("excerpts.rs").into())].into());
    let modules = projects.iter().map(|(name, project)| write_project(&identifier(name), project, &out.join(name)));
    write(&out.join("projects.rs"), &String::from_iter(modules));
}

/// Writes the files into a folder, and returns the declaration of the module.
fn write_project(module: &str, project: &Project, folder: &Path) -> String {
    let mut crates = String::new();
    for (file, text) in project.iter().filter(|(file, _)| file.ends_with(".rs")) {
        let library = file.split_once("src/").map(|(package, _)| name(&project[&format!("{package}Cargo.toml")]));
        let (own, path) = (identifier(library.unwrap_or(file)), folder.join(file));
        // Outside of a test program, the compiler would drop a `#[test]` unchecked.
        let text = text.replace("#[test]", "").replace("crate::", &format!("crate::{module}::{own}::"));
        // The import stands for the dependencies between the crates of the project.
        write(&path, &format!("{text}use crate::{module}::*;\n"));
        if file.ends_with("src/lib.rs") || path.parent().is_some_and(|folder| folder.ends_with("tests")) {
            crates += &format!("    #[path = {path:?}]\n    pub mod {own};\n");
        }
    }
    format!("mod {module} {{\n{crates}}}\n")
}

fn name(manifest: &str) -> &str {
    manifest.lines().find_map(|line| line.strip_prefix("name = \"")?.strip_suffix('"')).expect("a package has a name")
}

fn identifier(name: &str) -> String {
    name.to_lowercase().replace(|character: char| !character.is_alphanumeric(), "_")
}

fn write(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("a file is in a folder")).expect("a folder can be made");
    fs::write(path, text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
}
