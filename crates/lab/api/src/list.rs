//! The promises of a workspace.
//!
//! | first word | a program may |
//! |---|---|
//! | `package` | depend on this library, program or feature |
//! | `mod`, `use`, `fn`, `const`, `static`, `macro` | use this path; `use` gives a further path of a type |
//! | `struct`, `enum`, `union`, `trait`, `type` | use this type or trait, which has this name in all other lines |
//! | `field`, `variant`, `member` | use this part of a type or trait |
//! | `impl` | rely on this implementation, also of an auto trait |
//! | `const-fn`, `dyn` | call the function in a constant, or make an object of the trait |
//! | `match` | match the enum without a wildcard |
//! | `build`, `build-variant` | build the struct or variant, or match it without `..` |
//! | `implement` | implement the trait with these items alone |

use std::collections::BTreeSet;

use rustdoc_types::{Attribute, Generics, Id, Impl, Item, ItemEnum, StructKind, Trait, VariantKind};

use crate::names::{Export, Key, Names, features, name};
use crate::promise::{EXEMPT, Promise};
use crate::signature::{Printer, joined};
use crate::workspace::{Package, Workspace};

/// The compiler implements these traits, and no stable program can name them.
const UNSTABLE_TRAITS: [&str; 3] = ["marker::Freeze", "marker::UnsafeUnpin", "clone::TrivialClone"];

/// Returns all promises. Types keep their names from `released_types` where they can.
pub fn promises(workspace: &Workspace, released_types: &BTreeSet<&str>) -> BTreeSet<Promise> {
    let names = Names::new(&workspace.libraries, released_types);
    let mut list = List { names: &names, promises: BTreeSet::new() };
    for package in &workspace.packages {
        list.package(package);
    }
    for (path, export) in &names.exports {
        list.export(path, export);
    }
    for (key, item) in names.items() {
        match (&item.inner, names.types.get(&key)) {
            (ItemEnum::Impl(block), _) => list.implementation(key, item, block),
            (_, Some(path)) if !path.starts_with(EXEMPT) => list.declaration(key, item, path),
            _ => {}
        }
    }
    list.promises
}

struct List<'a> {
    names: &'a Names<'a>,
    promises: BTreeSet<Promise>,
}

/// The fields of a struct or variant.
struct Fields {
    /// How a program writes them: `{}`, `()` or `unit`.
    shape: &'static str,
    public: Vec<Id>,
    has_private: bool,
}

impl<'a> List<'a> {
    fn add(&mut self, claim: String, conditions: impl IntoIterator<Item = String>) {
        self.promises.insert(Promise { claim, conditions: conditions.into_iter().collect() });
    }

    fn children(&self, parent: Key<'a>, ids: &[Id]) -> Vec<&'a Item> {
        ids.iter().filter_map(|&id| self.names.item(Key { id, ..parent })).collect()
    }

    fn package(&mut self, Package { name, targets, features, .. }: &Package) {
        for target in targets.iter().filter(|target| target.kind == ["lib"] || target.kind == ["bin"]) {
            self.add(format!("package {name} has the {} {}", target.kind[0], target.name), []);
        }
        for feature in features.keys() {
            self.add(format!("package {name} has the feature {feature}"), []);
        }
        for feature in features.get("default").into_iter().flatten() {
            self.add(format!("package {name} has the default feature {feature}"), []);
        }
    }

    fn export(&mut self, path: &str, Export { key, features }: &Export<'a>) {
        let features = features.clone();
        match self.names.item(*key).filter(|_| !self.names.types.contains_key(key)) {
            Some(item) => self.value(&Printer::new(self.names, key.library), item, path, features),
            None => self.add(format!("use {path} = {}", self.names.of(*key)), features),
        }
    }

    /// Lists an item that is no type. Each of its paths has its own line, since a wrapper serves as well as the original.
    fn value(&mut self, printer: &Printer<'a>, item: &'a Item, path: &str, mut conditions: BTreeSet<String>) {
        let claim = match &item.inner {
            ItemEnum::Function(function) => {
                if function.header.is_const {
                    self.add(format!("const-fn {path}"), []);
                }
                let printer = printer.within(&function.generics.params);
                conditions.extend(printer.conditions(&function.generics));
                format!("fn {path}{}", printer.function(function))
            }
            ItemEnum::Constant { type_, .. } | ItemEnum::AssocConst { type_, .. } => {
                format!("const {path}: {}", printer.ty(type_))
            }
            ItemEnum::Static(variable) => format!("static {path}: {}", printer.ty(&variable.type_)),
            ItemEnum::Module(_) => format!("mod {path}"),
            ItemEnum::Macro(_) | ItemEnum::ProcMacro(_) => format!("macro {path}"),
            _ => format!("use {path}"),
        };
        self.add(claim, conditions);
    }

    fn declaration(&mut self, key: Key<'a>, item: &'a Item, path: &str) {
        let (keyword, generics) = match &item.inner {
            ItemEnum::Struct(inner) => ("struct", &inner.generics),
            ItemEnum::Enum(inner) => ("enum", &inner.generics),
            ItemEnum::Union(inner) => ("union", &inner.generics),
            ItemEnum::Trait(inner) => ("trait", &inner.generics),
            ItemEnum::TypeAlias(inner) => ("type", &inner.generics),
            _ => unreachable!("{path} is a type"),
        };
        let printer = Printer::new(self.names, key.library).within(&generics.params);
        let mut claim = format!("{keyword} {path}{}", printer.parameters(generics));
        match &item.inner {
            ItemEnum::Struct(inner) => {
                let fields = match &inner.kind {
                    StructKind::Unit => Fields::UNIT,
                    StructKind::Tuple(fields) => Fields::tuple(fields),
                    StructKind::Plain { fields, has_stripped_fields } => Fields::named(fields, *has_stripped_fields),
                };
                self.fields(key, &printer, item, path, &fields);
            }
            ItemEnum::Union(inner) => self.fields(key, &printer, item, path, &Fields::named(&inner.fields, true)),
            ItemEnum::Enum(inner) => self.variants(key, &printer, item, path, &inner.variants),
            ItemEnum::Trait(inner) => self.members(key, &printer, path, inner),
            ItemEnum::TypeAlias(inner) => claim += &format!(" = {}", printer.ty(&inner.type_)),
            _ => {}
        }
        self.add(claim, printer.conditions(generics));
    }

    fn variants(&mut self, key: Key<'a>, printer: &Printer<'a>, item: &Item, path: &str, variants: &[Id]) {
        let variants = self.children(key, variants);
        if is_exhaustive(item) {
            self.add(format!("match {path}"), variants.iter().map(|variant| name(variant).to_owned()));
        }
        for variant in variants {
            let ItemEnum::Variant(inner) = &variant.inner else { unreachable!("{path} holds only variants") };
            let fields = match &inner.kind {
                VariantKind::Plain => Fields::UNIT,
                VariantKind::Tuple(fields) => Fields::tuple(fields),
                VariantKind::Struct { fields, has_stripped_fields } => Fields::named(fields, *has_stripped_fields),
            };
            let path = format!("{path}::{}", name(variant));
            self.add(format!("variant {path}"), features(variant));
            self.fields(key, printer, variant, &path, &fields);
        }
    }

    fn fields(&mut self, key: Key<'a>, printer: &Printer<'a>, owner: &Item, path: &str, fields: &Fields) {
        let public = self.children(key, &fields.public);
        if is_exhaustive(owner) && !fields.has_private {
            let keyword = if matches!(owner.inner, ItemEnum::Variant(_)) { "build-variant" } else { "build" };
            self.add(
                format!("{keyword} {path} as {}", fields.shape),
                public.iter().map(|field| name(field).to_owned()),
            );
        }
        for field in public {
            let ItemEnum::StructField(ty) = &field.inner else { unreachable!("{path} holds only fields") };
            self.add(format!("field {path}.{}: {}", name(field), printer.ty(ty)), features(field));
        }
    }

    /// Programs both call and implement a trait. So its bounds are part of the claims: they can neither grow nor shrink.
    fn members(&mut self, key: Key<'a>, printer: &Printer<'a>, path: &str, definition: &'a Trait) {
        let mut required = Vec::new();
        for member in self.children(key, &definition.items) {
            let (text, has_default) = match &member.inner {
                ItemEnum::Function(function) => {
                    let printer = printer.within(&function.generics.params);
                    (printer.function(function) + &clause(&printer, &function.generics), function.has_body)
                }
                ItemEnum::AssocConst { type_, value } => (format!(" const: {}", printer.ty(type_)), value.is_some()),
                ItemEnum::AssocType { generics, bounds, type_ } => {
                    let printer = printer.within(&generics.params);
                    let (parameters, bounds) = (printer.parameters(generics), printer.bounds(bounds));
                    (format!("{parameters} type: [{bounds}]{}", clause(&printer, generics)), type_.is_some())
                }
                _ => unreachable!("{path} holds only functions, constants and types"),
            };
            self.add(format!("member {path}::{}{text}", name(member)), features(member));
            required.extend((!has_default).then(|| name(member).to_owned()));
        }
        let (bounds, clause) = (printer.bounds(&definition.bounds), clause(printer, &definition.generics));
        let unsafety = if definition.is_unsafe { " unsafe" } else { "" };
        self.add(format!("implement {path}{unsafety}: [{bounds}]{clause}"), required);
        if definition.is_dyn_compatible {
            self.add(format!("dyn {path}"), []);
        }
    }

    fn implementation(&mut self, key: Key<'a>, item: &Item, block: &'a Impl) {
        // Rustdoc copies a blanket implementation to each type that it covers. The original has its own line.
        if block.blanket_impl.is_some() || block.is_negative {
            return;
        }
        let outer = Printer::new(self.names, key.library).within(&block.generics.params);
        let (own_type, printer) = (outer.ty(&block.for_), outer.implementing(&block.for_));
        let conditions = &printer.conditions(&block.generics) | &features(item);
        let members = self.children(key, &block.items);
        let implemented = block.trait_.as_ref().map(|path| printer.path(path));
        // No program can use it without naming something that is exempt, or a private trait.
        if implemented.iter().chain([&own_type]).any(|name| name.contains(EXEMPT)) || own_type.contains("<dyn _>") {
            return;
        }
        let Some(implemented) = implemented else {
            for member in members {
                self.value(&printer, member, &format!("{own_type}::{}", name(member)), &conditions | &features(member));
            }
            return;
        };
        if UNSTABLE_TRAITS.contains(&implemented.as_str()) {
            return;
        }
        let claim = format!("impl{} {implemented} for {own_type}", outer.parameters(&block.generics));
        for member in members {
            if let ItemEnum::AssocType { generics, type_: Some(ty), .. } = &member.inner {
                self.add(format!("{claim} has {} = {}", name(member), printer.within(&generics.params).ty(ty)), []);
            }
        }
        self.add(claim, conditions);
    }
}

impl Fields {
    const UNIT: Fields = Fields { shape: "unit", public: Vec::new(), has_private: false };

    fn tuple(fields: &[Option<Id>]) -> Fields {
        Fields { shape: "()", public: fields.iter().flatten().copied().collect(), has_private: fields.contains(&None) }
    }

    fn named(fields: &[Id], has_private: bool) -> Fields {
        Fields { shape: "{}", public: fields.to_vec(), has_private }
    }
}

fn is_exhaustive(item: &Item) -> bool {
    !item.attrs.contains(&Attribute::NonExhaustive)
}

fn clause<'a>(printer: &Printer<'a>, generics: &'a Generics) -> String {
    let bounds = joined(printer.conditions(generics), ", ");
    if bounds.is_empty() { bounds } else { format!(" where {bounds}") }
}
