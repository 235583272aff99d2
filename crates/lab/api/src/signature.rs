//! The text of types and bounds. It leaves out what no caller can observe: the names of parameters, the order of
//! bounds, and the choice between `Self` and the name of the type.

use std::collections::BTreeSet;

use rustdoc_types::{
    AssocItemConstraintKind, Function, FunctionHeader, FunctionSignature, GenericArg, GenericArgs, GenericBound,
    GenericParamDef, GenericParamDefKind, Generics, Path, Term, TraitBoundModifier, Type, WherePredicate,
};

use crate::names::{Key, Names};

/// Prints the types within one item.
#[derive(Clone)]
pub struct Printer<'a> {
    names: &'a Names<'a>,
    library: &'a str,
    /// The generic parameters in scope. The text has only their positions.
    parameters: Vec<&'a str>,
    /// The type that `Self` stands for.
    own_type: Option<String>,
}

impl<'a> Printer<'a> {
    pub fn new(names: &'a Names<'a>, library: &'a str) -> Printer<'a> {
        Printer { names, library, parameters: Vec::new(), own_type: None }
    }

    /// Returns a printer for the scope of these parameters.
    pub fn within(&self, parameters: &'a [GenericParamDef]) -> Printer<'a> {
        let mut inner = self.clone();
        inner.parameters.extend(declared(parameters).map(|parameter| parameter.name.as_str()));
        inner
    }

    /// Returns a printer for the items of an `impl` of this type.
    pub fn implementing(&self, own_type: &'a Type) -> Printer<'a> {
        Printer { own_type: Some(self.ty(own_type)), ..self.clone() }
    }

    /// Prints `<T0, T1 = u8>`. `?Sized` is here too: unlike a bound, it must not go away.
    pub fn parameters(&self, generics: &'a Generics) -> String {
        let relaxed = self.predicates(generics).into_iter().filter(|predicate| is_relaxed(predicate));
        let parameters = declared(&generics.params).map(|parameter| {
            let name = self.parameter(&parameter.name);
            match &parameter.kind {
                GenericParamDefKind::Type { default: Some(default), .. } => format!("{name} = {}", self.ty(default)),
                GenericParamDefKind::Const { type_, default } => {
                    let default = default.as_ref().map_or(String::new(), |default| format!(" = {default}"));
                    format!("const {name}: {}{default}", self.ty(type_))
                }
                GenericParamDefKind::Type { .. } | GenericParamDefKind::Lifetime { .. } => name,
            }
        });
        angled(parameters.chain(relaxed))
    }

    /// Returns each bound on its own, whether it stands at a parameter or after `where`.
    pub fn conditions(&self, generics: &'a Generics) -> BTreeSet<String> {
        self.predicates(generics).into_iter().filter(|predicate| !is_relaxed(predicate)).collect()
    }

    /// Prints what follows the name of a function. The printer must be [`within`](Self::within) its parameters.
    pub fn function(&self, function: &'a Function) -> String {
        self.parameters(&function.generics) + &self.call(&function.sig, &function.header)
    }

    pub fn bounds(&self, bounds: &'a [GenericBound]) -> String {
        joined(bounds.iter().map(|bound| self.bound(bound)).collect::<BTreeSet<_>>(), " + ")
    }

    pub fn path(&self, path: &'a Path) -> String {
        self.names.of(Key { library: self.library, id: path.id }) + &self.arguments(path.args.as_deref())
    }

    pub fn ty(&self, ty: &'a Type) -> String {
        let text = match ty {
            Type::ResolvedPath(path) => self.path(path),
            Type::Generic(name) => self.parameter(name),
            Type::Primitive(name) => name.clone(),
            Type::Infer => "_".to_owned(),
            Type::Tuple(types) if types.len() == 1 => format!("({},)", self.ty(&types[0])),
            Type::Tuple(types) => format!("({})", self.types(types)),
            Type::Slice(element) => format!("[{}]", self.ty(element)),
            Type::Array { type_, len } => format!("[{}; {}]", self.ty(type_), self.parameter(len)),
            Type::Pat { type_, .. } => self.ty(type_),
            Type::ImplTrait(bounds) => format!("impl {}", self.bounds(bounds)),
            Type::DynTrait(object) => {
                let traits = object.traits.iter().map(|poly| self.within(&poly.generic_params).path(&poly.trait_));
                let lifetime = object.lifetime.iter().map(|lifetime| self.parameter(lifetime));
                format!("dyn {}", joined(traits.chain(lifetime).collect::<BTreeSet<_>>(), " + "))
            }
            Type::FunctionPointer(pointer) => {
                format!("fn{}", self.within(&pointer.generic_params).call(&pointer.sig, &pointer.header))
            }
            Type::RawPointer { is_mutable, type_ } => {
                format!("*{} {}", if *is_mutable { "mut" } else { "const" }, self.ty(type_))
            }
            Type::BorrowedRef { lifetime, is_mutable, type_ } => {
                let lifetime = lifetime.as_ref().map_or(String::new(), |lifetime| self.parameter(lifetime) + " ");
                format!("&{lifetime}{}{}", if *is_mutable { "mut " } else { "" }, self.ty(type_))
            }
            Type::QualifiedPath { name, args, self_type, trait_: _ } => {
                format!("{}::{name}{}", self.ty(self_type), self.arguments(args.as_deref()))
            }
        };
        if self.own_type.as_ref() == Some(&text) { "Self".to_owned() } else { text }
    }

    fn types(&self, types: &'a [Type]) -> String {
        joined(types.iter().map(|ty| self.ty(ty)), ", ")
    }

    fn parameter(&self, name: &str) -> String {
        // Lifetimes count apart, so a new one does not renumber the types.
        let is_lifetime = name.starts_with('\'');
        let mut alike = self.parameters.iter().filter(|other| other.starts_with('\'') == is_lifetime);
        match alike.position(|other| *other == name) {
            Some(index) => format!("{}{index}", if is_lifetime { "'l" } else { "T" }),
            None => name.to_owned(),
        }
    }

    fn call(&self, signature: &'a FunctionSignature, header: &FunctionHeader) -> String {
        let inputs = signature.inputs.iter().map(|(name, ty)| match name.as_str() {
            "self" => format!("self: {}", self.ty(ty)),
            _ => self.ty(ty),
        });
        let unsafety = if header.is_unsafe { " unsafe" } else { "" };
        let asynchrony = if header.is_async { " async" } else { "" };
        format!("({}){unsafety}{asynchrony}{}", joined(inputs, ", "), self.output(signature.output.as_ref()))
    }

    fn output(&self, output: Option<&'a Type>) -> String {
        output.map_or(String::new(), |ty| format!(" -> {}", self.ty(ty)))
    }

    fn arguments(&self, arguments: Option<&'a GenericArgs>) -> String {
        match arguments {
            None => String::new(),
            Some(GenericArgs::ReturnTypeNotation) => "(..)".to_owned(),
            Some(GenericArgs::Parenthesized { inputs, output }) => {
                format!("({}){}", self.types(inputs), self.output(output.as_ref()))
            }
            Some(GenericArgs::AngleBracketed { args, constraints }) => {
                let arguments = args.iter().map(|argument| match argument {
                    GenericArg::Lifetime(name) => self.parameter(name),
                    GenericArg::Type(ty) => self.ty(ty),
                    GenericArg::Const(constant) => self.parameter(&constant.expr),
                    GenericArg::Infer => "_".to_owned(),
                });
                let constraints = constraints.iter().map(|constraint| match &constraint.binding {
                    AssocItemConstraintKind::Equality(term) => format!("{} = {}", constraint.name, self.term(term)),
                    AssocItemConstraintKind::Constraint(all) => format!("{}: {}", constraint.name, self.bounds(all)),
                });
                angled(arguments.chain(constraints.collect::<BTreeSet<_>>()))
            }
        }
    }

    fn term(&self, term: &'a Term) -> String {
        match term {
            Term::Type(ty) => self.ty(ty),
            Term::Constant(constant) => constant.expr.clone(),
        }
    }

    fn bound(&self, bound: &'a GenericBound) -> String {
        match bound {
            GenericBound::TraitBound { modifier: TraitBoundModifier::Maybe, .. } => "?Sized".to_owned(),
            GenericBound::TraitBound { trait_, generic_params, .. } => self.within(generic_params).path(trait_),
            GenericBound::Outlives(lifetime) => self.parameter(lifetime),
            GenericBound::Use(captured) => format!("use<{}>", captured.len()),
        }
    }

    fn predicates(&self, generics: &'a Generics) -> BTreeSet<String> {
        let mut predicates = BTreeSet::new();
        let mut add = |subject: String, bounds: Vec<String>| {
            predicates.extend(bounds.iter().map(|bound| format!("{subject}: {bound}")));
        };
        let lifetimes = |names: &[String]| names.iter().map(|name| self.parameter(name)).collect();
        for parameter in declared(&generics.params) {
            let bounds = match &parameter.kind {
                GenericParamDefKind::Lifetime { outlives } => lifetimes(outlives),
                GenericParamDefKind::Type { bounds, .. } => bounds.iter().map(|bound| self.bound(bound)).collect(),
                GenericParamDefKind::Const { .. } => Vec::new(),
            };
            add(self.parameter(&parameter.name), bounds);
        }
        for predicate in &generics.where_predicates {
            match predicate {
                WherePredicate::BoundPredicate { type_, bounds, generic_params } => {
                    let inner = self.within(generic_params);
                    add(inner.ty(type_), bounds.iter().map(|bound| inner.bound(bound)).collect());
                }
                WherePredicate::LifetimePredicate { lifetime, outlives } => {
                    add(self.parameter(lifetime), lifetimes(outlives));
                }
                WherePredicate::EqPredicate { lhs, rhs } => add(self.ty(lhs), vec![self.term(rhs)]),
            }
        }
        predicates
    }
}

pub fn joined(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    parts.into_iter().collect::<Vec<_>>().join(separator)
}

/// Leaves out the parameters that rustdoc makes up for `impl Trait`.
fn declared(parameters: &[GenericParamDef]) -> impl Iterator<Item = &GenericParamDef> {
    parameters
        .iter()
        .filter(|parameter| !matches!(parameter.kind, GenericParamDefKind::Type { is_synthetic: true, .. }))
}

fn is_relaxed(predicate: &str) -> bool {
    predicate.ends_with("?Sized")
}

fn angled(parts: impl Iterator<Item = String>) -> String {
    let text = joined(parts, ", ");
    if text.is_empty() { text } else { format!("<{text}>") }
}
