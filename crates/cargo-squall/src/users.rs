//! The packages of a workspace whose tests can call `check()`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use campaign::Expected;
use serde::Deserialize;

use crate::error::Error;

/// The packages with `check()`.
const OURS: [&str; 3] = ["squall", "squall-async", "squall-campaign"];

/// A package in the output of `cargo metadata`.
#[derive(Deserialize)]
pub struct Package {
    pub name: String,
    pub manifest_path: PathBuf,
    dependencies: Vec<Dependency>,
    #[serde(default)]
    pub targets: Vec<Target>,
}

#[derive(Deserialize)]
pub struct Target {
    pub name: String,
    pub src_path: PathBuf,
    /// Whether `cargo test` runs it.
    pub test: bool,
    #[serde(default, rename = "required-features")]
    pub required_features: Vec<String>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    /// `dev`, `build`, or nothing for a dependency of the library.
    kind: Option<String>,
}

/// Returns the members that reach `squall`, also through other crates, or the selected ones of them.
///
/// `all` returns the members with all their dependencies. It may download them or rewrite the lock file, so it runs only if they can matter.
pub fn users(
    mut members: Vec<Package>,
    selected: &[String],
    all: impl FnOnce() -> Option<Vec<Package>>,
) -> Result<Vec<Package>, Error> {
    let is_selected = |package: &Package| selected.is_empty() || selected.contains(&package.name);
    let near = providers(&members);
    let is_member = |it: &Dependency| members.iter().any(|member| member.name == it.name);
    let is_plain = members.iter().filter(|package| is_selected(package)).all(|package| package.uses(&near))
        || members.iter().flat_map(|package| &package.dependencies).all(|it| is_member(it) || near.contains(&it.name));
    // Without an answer, any member may be a user. To build one too many does no harm.
    if let Some(providers) = if is_plain { Some(near) } else { all().map(|all| providers(&all)) } {
        members.retain(|package| package.uses(&providers));
    }
    let names: Vec<&str> = members.iter().map(|package| package.name.as_str()).collect();
    if names.is_empty() {
        return Err(Error::NoPackage);
    }
    if let Some(stranger) = selected.iter().find(|name| !names.contains(&name.as_str())) {
        return Err(Error::about("--package", Expected::one_of(names).received(stranger)));
    }
    members.retain(is_selected);
    Ok(members)
}

/// Returns the names of the libraries that can pass `check()` on.
fn providers(packages: &[Package]) -> BTreeSet<String> {
    let mut providers: BTreeSet<String> = OURS.map(str::to_owned).into();
    loop {
        let provides = |it: &Dependency| it.kind.is_none() && providers.contains(&it.name);
        let is_new = |it: &&Package| !providers.contains(&it.name) && it.dependencies.iter().any(provides);
        let Some(next) = packages.iter().find(is_new) else { return providers };
        providers.insert(next.name.clone());
    }
}

impl Package {
    fn uses(&self, providers: &BTreeSet<String>) -> bool {
        self.dependencies.iter().any(|it| it.kind.as_deref() != Some("build") && providers.contains(&it.name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn package(name: &str, dependency: &str, kind: Option<&str>) -> Package {
        let dependencies = vec![Dependency { name: dependency.to_owned(), kind: kind.map(str::to_owned) }];
        Package { name: name.to_owned(), manifest_path: PathBuf::new(), dependencies, targets: Vec::new() }
    }

    fn members() -> Vec<Package> {
        vec![package("app", "kit", Some("dev")), package("lock", "squall", Some("dev")), package("tool", "lock", None)]
    }

    fn names(users: Result<Vec<Package>, Error>) -> Vec<String> {
        users.expect("there are users").into_iter().map(|package| package.name).collect()
    }

    #[test]
    fn only_libraries_pass_squall_on() {
        let outside = [package("kit", "base", None), package("base", "squall-async", None)];
        let all = || Some(members().into_iter().chain(outside).collect());
        assert_eq!(names(users(members(), &[], all)), ["app", "lock"]);
    }

    #[test]
    fn no_member_is_left_out_if_cargo_cannot_list_the_dependencies() {
        assert_eq!(names(users(members(), &[], || None)), ["app", "lock", "tool"]);
        assert_eq!(names(users(members(), &["lock".to_owned()], || unreachable!("it names squall"))), ["lock"]);
    }
}
