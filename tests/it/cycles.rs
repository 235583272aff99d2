//! Sibling modules must not import each other in a cycle. A module and its submodules count as one.
//!
//! The scanner reads the paths in the code. It follows `use` declarations to the module that defines a name, so a
//! re-export is no import of the module that re-exports. Unit tests may import anything.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::Peekable;
use std::path::Path;

use crate::sources::{Source, sources, tokens, without_comments, without_tests};

#[test]
fn sibling_modules_do_not_import_each_other_in_a_cycle() {
    let sources: Vec<Source> = ["crates", "tests", "xtask"].into_iter().flat_map(sources).collect();
    let roots = sources.iter().filter(|source| source.path.ends_with("lib.rs") || source.path.ends_with("main.rs"));
    let roots: BTreeSet<&Path> = roots.filter_map(|source| source.path.parent()).collect();
    for root in roots {
        let files = sources.iter().filter_map(|source| Some((source.path.strip_prefix(root).ok()?, &*source.text)));
        let cycles = cycles(files.map(|(path, text)| (path.to_str().expect("paths are text"), text)));
        assert!(cycles.is_empty(), "modules in {} import each other:{}", root.display(), cycles.concat());
    }
}

#[test]
fn cycle_is_reported_with_one_import_for_each_edge() {
    let files = [
        ("lib.rs", "mod error; mod id; mod ring;\npub use id::{NodeId, other::Name as Alias};"),
        ("error.rs", "enum Error { Unknown(crate::NodeId) }"),
        ("id.rs", "use crate::error::{self, Error};"),
        ("ring.rs", "use crate::{error::Error, id::NodeId};"),
    ];
    let expected = "\n  error -> id: crate::NodeId\n  id -> error: crate::error";
    assert_eq!(cycles(files), [expected]);
}

#[test]
fn submodule_and_its_parent_may_import_each_other() {
    let files = [
        ("lib.rs", "mod disk; mod time;\npub use disk::Disk;"),
        ("time.rs", "// crate::Disk\nstruct Time;\n#[cfg(test)]\nmod tests { use crate::disk::Disk; }"),
        ("disk/mod.rs", "mod inode; use self::inode::Inode; use crate::time::Time; struct Disk;"),
        ("disk/inode.rs", "use super::{Disk, Time}; struct Inode;"),
    ];
    assert_eq!(cycles(files), [""; 0]);
}

/// Describes one cycle for each module with a cycle among its submodules. `files` are the sources of a crate.
fn cycles<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<String> {
    let files = files.into_iter().filter(|(path, _)| !path.ends_with("tests.rs"));
    let files = files.map(|(path, text)| (module(path), without_comments(without_tests(text))));
    let code: Vec<(Vec<&str>, String)> = files.collect();
    let modules = Modules(code.iter().map(|(module, code)| (&**module, references(code))).collect());
    let mut imports: BTreeMap<&[&str], Imports<'_>> = BTreeMap::new();
    for (module, references) in &modules.0 {
        for path in references.iter().map(|reference| &reference.path) {
            let Some(name) = modules.absolute(module, path) else { continue };
            let definer = modules.definer(name);
            let common = module.iter().zip(&definer).take_while(|(one, other)| one == other).count();
            if let (Some(importer), Some(imported)) = (module.get(common), definer.get(common)) {
                let siblings = imports.entry(&module[..common]).or_default();
                siblings.entry((*importer, *imported)).or_insert_with(|| path.join("::"));
            }
        }
    }
    imports.into_values().filter_map(cycle).collect()
}

/// The module of a file: `["disk", "inode"]` for `disk/inode.rs`.
fn module(file: &str) -> Vec<&str> {
    let mut module: Vec<&str> = file.trim_end_matches(".rs").split('/').collect();
    module.pop_if(|last| ["lib", "main", "mod"].contains(last));
    module
}

/// The imports between the submodules of a module, each with a path in the code: `(importer, imported)`.
type Imports<'a> = BTreeMap<(&'a str, &'a str), String>;

/// Describes a cycle, if there is one.
fn cycle(mut imports: Imports<'_>) -> Option<String> {
    while let Some(end) = imports.keys().copied().find(|(_, imported)| first_import(&imports, imported).is_none()) {
        imports.remove(&end);
    }
    // Each module that is left imports another one, so a walk along the imports returns to a module.
    let mut walk = vec![imports.keys().copied().next()?];
    loop {
        let (_, module) = walk[walk.len() - 1];
        if let Some(start) = walk.iter().position(|(importer, _)| *importer == module) {
            let line = |edge: &(&str, &str)| format!("\n  {} -> {}: {}", edge.0, edge.1, imports[edge]);
            return Some(walk[start..].iter().map(line).collect());
        }
        walk.extend(first_import(&imports, module));
    }
}

fn first_import<'a>(imports: &Imports<'a>, module: &str) -> Option<(&'a str, &'a str)> {
    imports.keys().copied().find(|(importer, _)| *importer == module)
}

/// The modules of a crate, by their absolute paths.
struct Modules<'a>(BTreeMap<&'a [&'a str], Vec<Reference<'a>>>);

/// A path in the code of a module.
struct Reference<'a> {
    path: Vec<&'a str>,
    /// The name that a `use` declaration gives it.
    declares: Option<&'a str>,
}

impl<'a> Modules<'a> {
    /// The absolute form of a path in this module. Returns nothing for a path into another crate.
    fn absolute(&self, module: &[&'a str], path: &[&'a str]) -> Option<Vec<&'a str>> {
        let mut absolute = module.to_vec();
        for part in path {
            match *part {
                "crate" => absolute.clear(),
                "self" => {}
                "super" => drop(absolute.pop()),
                part => absolute.push(part),
            }
        }
        let starts_here = self.0.contains_key(&*[module, &path[..1]].concat());
        (starts_here || ["crate", "self", "super"].contains(&path[0])).then_some(absolute)
    }

    /// The module that defines this name.
    fn definer(&self, name: Vec<&'a str>) -> Vec<&'a str> {
        let is_module = |length: &usize| self.0.contains_key(&name[..*length]);
        let length = (0..=name.len()).rev().find(is_module).expect("a crate has a root");
        let (module, rest) = name.split_at(length);
        let declared = self.0[module]
            .iter()
            .find(|reference| reference.declares.is_some() && reference.declares == rest.first().copied());
        // In the root, `use super::*` of an inline module would lead to itself.
        match declared.and_then(|reference| self.absolute(module, &reference.path)).filter(|target| *target != name) {
            Some(target) => self.definer([&target, &rest[1..]].concat()),
            None => module.to_vec(),
        }
    }
}

/// The paths in the code of a module.
fn references(code: &str) -> Vec<Reference<'_>> {
    let mut references = Vec::new();
    let mut tokens = tokens(code).peekable();
    while let Some(token) = tokens.next() {
        if token == "use" {
            read_use(&mut tokens, Vec::new(), &mut references);
            continue;
        }
        let mut path = vec![token];
        while tokens.next_if_eq(&"::").is_some() {
            path.extend(tokens.next());
        }
        // One word can only name an item of this module, or a submodule.
        if path.len() > 1 {
            references.push(Reference { path, declares: None });
        }
    }
    references
}

/// Reads the paths of a `use` declaration, such as `a::{B, c::D}`, after the part that they share.
fn read_use<'a>(
    tokens: &mut Peekable<impl Iterator<Item = &'a str>>,
    mut path: Vec<&'a str>,
    references: &mut Vec<Reference<'a>>,
) {
    if tokens.next_if_eq(&"{").is_some() {
        while tokens.next_if_eq(&"}").is_none() {
            read_use(tokens, path.clone(), references);
            tokens.next_if_eq(&",");
        }
        return;
    }
    path.extend(tokens.next().filter(|part| path.is_empty() || *part != "self"));
    if tokens.next_if_eq(&"::").is_some() {
        return read_use(tokens, path, references);
    }
    let declares = if tokens.next_if_eq(&"as").is_some() { tokens.next() } else { path.last().copied() };
    references.push(Reference { path, declares });
}
