//! Tells from the source of a test program which of its functions can call `check()`.
//!
//! An ignored test may drop a database or send real mail, so `cargo squall` must not run it merely to find out. The analysis compares
//! only names: a function can call `check()` if it mentions `check`, or a function or macro that can.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use proc_macro2::{Delimiter, TokenStream, TokenTree};

/// The identifiers within each function and macro, by its name.
#[derive(Default)]
pub struct Definitions(BTreeMap<String, BTreeSet<String>>);

impl Definitions {
    /// Reads the source files that rustc has listed beside a program. Their paths are relative to the workspace.
    pub fn of_program(program: &Path, workspace: &Path) -> Definitions {
        let listed = fs::read_to_string(program.with_extension("d")).unwrap_or_default();
        let paths = listed.lines().filter_map(|line| line.strip_suffix(':')).filter(|path| path.ends_with(".rs"));
        let mut definitions = Definitions::default();
        for text in paths.filter_map(|path| fs::read_to_string(workspace.join(path.replace("\\ ", " "))).ok()) {
            definitions.add(text.parse().unwrap_or_default());
        }
        definitions
    }

    /// Adds the definitions among these tokens, and returns all identifiers.
    fn add(&mut self, tokens: TokenStream) -> BTreeSet<String> {
        let (mut identifiers, mut expects_name, mut name) = (BTreeSet::new(), false, None);
        for token in tokens {
            match token {
                TokenTree::Ident(identifier) => {
                    let identifier = identifier.to_string();
                    if expects_name {
                        name = Some(identifier.clone());
                    }
                    expects_name = identifier == "fn" || identifier == "macro_rules";
                    identifiers.insert(identifier);
                }
                TokenTree::Group(group) => {
                    let inner = self.add(group.stream());
                    if let Some(name) = name.take_if(|_| group.delimiter() == Delimiter::Brace) {
                        self.0.entry(name).or_default().extend(inner.iter().cloned());
                    }
                    expects_name = false;
                    identifiers.extend(inner);
                }
                TokenTree::Punct(punct) if punct.as_char() == ';' => name = None,
                TokenTree::Punct(_) | TokenTree::Literal(_) => {}
            }
        }
        identifiers
    }

    /// Whether a test can call `check()`. Returns `None` if the source has no function for it, because a macro has generated that.
    pub fn can_check(&self, test: &str) -> Option<bool> {
        // A parameterised test is a module with the name of its function.
        let function = test.rsplit("::").take(2).find(|name| self.0.contains_key(*name))?;
        let (mut seen, mut left) = (BTreeSet::new(), vec![function]);
        while let Some(name) = left.pop() {
            left.extend(self.0.get(name).into_iter().flatten().map(String::as_str).filter(|it| seen.insert(*it)));
        }
        Some(seen.contains("check"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_function_that_reaches_check_can_check() {
        let source = r#"
            fn direct() { scenario("a").check(); }
            fn by_helper() { helper::<u8>([0; 3]) }
            fn helper<T>(_: [T; 3]) where T: Into<fn(u8)> { by_macro!() }
            macro_rules! by_macro { () => { direct() } }
            fn drops_tables() { /* check() */ recurse("check()") }
            fn recurse(text: &str) { recurse(text) }
            trait Declares { fn only_declared(); const BLOCK: u8 = { check() }; }
            generate!(generated);
        "#;
        let mut definitions = Definitions::default();
        definitions.add(source.parse().expect("the source has valid tokens"));
        for (test, expected) in [
            ("direct", Some(true)),
            ("tests::by_helper", Some(true)),
            ("tests::direct::case_1", Some(true)),
            ("drops_tables", Some(false)),
            ("only_declared", None),
            ("generated", None),
        ] {
            assert_eq!(definitions.can_check(test), expected, "{test}");
        }
    }
}
