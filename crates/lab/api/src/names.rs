//! The public paths of each item, through re-exports, renames and globs of all libraries.

use std::collections::{BTreeMap, BTreeSet};

use rustdoc_types::{Attribute, Crate, Id, Item, ItemEnum, ItemKind};

use crate::promise::EXEMPT;
use crate::workspace::{EXEMPT_LIBRARIES, EXEMPT_MODULE};

/// An item in the JSON of one library.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key<'a> {
    pub library: &'a str,
    pub id: Id,
}

/// What a public path leads to.
#[derive(Clone)]
pub struct Export<'a> {
    /// The definition, if one of the libraries has it. Otherwise the reference to it.
    pub key: Key<'a>,
    /// The features that the path needs, as conditions.
    pub features: BTreeSet<String>,
}

pub struct Names<'a> {
    libraries: &'a BTreeMap<String, Crate>,
    /// One library refers to an item of another one by the path of its definition, which may be private.
    definitions: BTreeMap<(&'a [String], Namespace), Key<'a>>,
    /// All public paths, except those through an exempt module.
    pub exports: Vec<(String, Export<'a>)>,
    /// The one name under which the list knows each type and trait.
    pub types: BTreeMap<Key<'a>, String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Namespace {
    Type,
    Value,
    Macro,
}

type Scope<'a> = BTreeMap<(&'a str, Namespace), Export<'a>>;

impl<'a> Names<'a> {
    /// A type keeps its name from `released_types` while that path leads to it. So moves and new paths change no line.
    pub fn new(libraries: &'a BTreeMap<String, Crate>, released_types: &BTreeSet<&str>) -> Names<'a> {
        let mut names = Names { libraries, definitions: BTreeMap::new(), exports: Vec::new(), types: BTreeMap::new() };
        for (library, json) in libraries {
            for (&id, summary) in json.paths.iter().filter(|(_, summary)| summary.crate_id == 0) {
                names.definitions.insert((&summary.path, Namespace::of(summary.kind)), Key { library, id });
            }
        }
        for (library, json) in libraries {
            let root = Export { key: Key { library, id: json.root }, features: BTreeSet::new() };
            names.walk(library.clone(), root, &mut Vec::new());
        }
        let is_internal = |path: &str| path.split("::").any(|part| part == EXEMPT_MODULE);
        let internal: BTreeSet<Key<'a>> =
            names.exports.extract_if(.., |(path, _)| is_internal(path)).map(|(_, export)| export.key).collect();
        for (key, item) in names.items().filter(|(_, item)| is_type(item)) {
            // A signature can hand out a type that has no public path. Rustdoc leaves out its methods.
            let unnamed = match internal.contains(&key) {
                true => format!("{EXEMPT}{}::{EXEMPT_MODULE}::{}", key.library, name(item)),
                false => format!("{}::_::{}", key.library, name(item)),
            };
            let paths = names.exports.iter().filter(|(_, export)| export.key == key).map(|(path, _)| path);
            let best = paths.chain([&unnamed]).min_by_key(|&path| {
                let is_abroad = path.split("::").next() != Some(key.library);
                (!released_types.contains(path.as_str()), *path == unnamed, is_abroad, path.matches("::").count(), path)
            });
            names.types.insert(key, best.expect("the chain has an element").clone());
        }
        names
    }

    /// Returns all items that the libraries define.
    pub fn items(&self) -> impl Iterator<Item = (Key<'a>, &'a Item)> + use<'a> {
        self.libraries.iter().flat_map(|(library, json)| {
            let own = json.index.values().filter(|item| item.crate_id == 0);
            own.map(|item| (Key { library, id: item.id }, item))
        })
    }

    /// Returns an item, unless a dependency defines it.
    pub fn item(&self, key: Key<'a>) -> Option<&'a Item> {
        self.libraries[key.library].index.get(&key.id).filter(|item| item.crate_id == 0)
    }

    /// Returns the name of a type or trait, or of any item of a dependency.
    pub fn of(&self, key: Key<'a>) -> String {
        if let Some(name) = self.types.get(&self.definition(key)) {
            return name.clone();
        }
        // The private modules of a dependency change with its version, so the name leaves them out.
        match self.libraries[key.library].paths.get(&key.id).map(|summary| &summary.path[..]) {
            Some([library, ..]) if EXEMPT_LIBRARIES.contains(&library.as_str()) => format!("{EXEMPT}{library}"),
            Some([library, module, .., last]) if ["core", "alloc", "std"].contains(&library.as_str()) => {
                format!("{module}::{last}")
            }
            Some([library, .., last]) => format!("{library}::{last}"),
            Some([library]) => library.clone(),
            Some([]) | None => "_".to_owned(),
        }
    }

    fn definition(&self, key: Key<'a>) -> Key<'a> {
        let summary = self.libraries[key.library].paths.get(&key.id).filter(|summary| summary.crate_id != 0);
        let found = summary.and_then(|summary| self.definitions.get(&(&summary.path[..], Namespace::of(summary.kind))));
        found.copied().unwrap_or(key)
    }

    fn walk(&mut self, path: String, export: Export<'a>, parents: &mut Vec<Key<'a>>) {
        let is_module = self.item(export.key).is_some_and(|item| matches!(item.inner, ItemEnum::Module(_)));
        if is_module && !parents.contains(&export.key) {
            parents.push(export.key);
            for ((name, _), mut child) in self.scope(export.key, &mut Vec::new()) {
                child.features.extend(export.features.iter().cloned());
                self.walk(format!("{path}::{name}"), child, parents);
            }
            parents.pop();
        }
        self.exports.push((path, export));
    }

    /// Returns the names in a module or enum. `importers` ends a cycle of globs.
    fn scope(&self, parent: Key<'a>, importers: &mut Vec<Key<'a>>) -> Scope<'a> {
        let children = match self.item(parent).map(|item| &item.inner) {
            _ if importers.contains(&parent) => return Scope::new(),
            Some(ItemEnum::Module(module)) => &module.items,
            Some(ItemEnum::Enum(enumeration)) => &enumeration.variants,
            _ => return Scope::from([(("*", Namespace::Type), Export { key: parent, features: BTreeSet::new() })]),
        };
        importers.push(parent);
        let (mut named, mut globbed, mut ambiguous) = (Scope::new(), Scope::new(), BTreeSet::new());
        for item in children.iter().filter_map(|&id| self.item(Key { id, ..parent })) {
            let (name, id, is_glob) = match &item.inner {
                ItemEnum::Use(import) => (import.name.as_str(), import.id.unwrap_or(item.id), import.is_glob),
                _ => (name(item), item.id, false),
            };
            let key = self.definition(Key { id, ..parent });
            if is_glob {
                for (name, mut export) in self.scope(key, importers) {
                    export.features.extend(features(item));
                    if globbed.entry(name).or_insert_with(|| export.clone()).key != export.key {
                        ambiguous.insert(name);
                    }
                }
            } else {
                let summary = self.libraries[key.library].paths.get(&key.id);
                let namespace = summary.map_or(Namespace::Type, |summary| Namespace::of(summary.kind));
                named.insert((name, namespace), Export { key, features: features(item) });
            }
        }
        importers.pop();
        // As in the compiler: nobody can use a name that two globs disagree on, and a named item shadows globs.
        globbed.retain(|name, _| !ambiguous.contains(name));
        globbed.extend(named);
        globbed
    }
}

impl Namespace {
    fn of(kind: ItemKind) -> Namespace {
        match kind {
            ItemKind::Function | ItemKind::Constant | ItemKind::Static => Namespace::Value,
            ItemKind::Macro | ItemKind::ProcAttribute | ItemKind::ProcDerive => Namespace::Macro,
            _ => Namespace::Type,
        }
    }
}

pub fn name(item: &Item) -> &str {
    item.name.as_deref().unwrap_or("_")
}

/// Returns the features in the `#[cfg]` of an item, as conditions. Rustdoc has them only as debug text.
pub fn features(item: &Item) -> BTreeSet<String> {
    let texts = item.attrs.iter().filter_map(|attribute| match attribute {
        Attribute::Other(text) => text.strip_prefix("#[attr = CfgTrace("),
        _ => None,
    });
    let values = texts.flat_map(|text| text.split(r#"name: "feature", value: Some(""#).skip(1));
    values.filter_map(|value| value.split_once('"')).map(|(feature, _)| format!("feature {feature}")).collect()
}

fn is_type(item: &Item) -> bool {
    use ItemEnum::{Enum, Struct, Trait, TypeAlias, Union};
    matches!(item.inner, Struct(_) | Enum(_) | Union(_) | Trait(_) | TypeAlias(_))
}
