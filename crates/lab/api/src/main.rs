//! Compares the public interface of the published libraries with `crates/lab/api/released.txt`, and with the last release.
//!
//! `--write` updates the file.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use public_api::Builder;
use serde_json::Value;

/// The public items, one a line. The file is part of each release.
const LIST: &str = "crates/lab/api/released.txt";

fn main() -> ExitCode {
    let writes = env::args().nth(1).is_some_and(|argument| argument == "--write");
    match check(writes) {
        Ok(line) => {
            println!("{line}");
            ExitCode::SUCCESS
        }
        Err(problem) => {
            eprintln!("api: {problem}");
            ExitCode::FAILURE
        }
    }
}

fn check(writes: bool) -> Result<String, String> {
    let metadata = output("cargo", &["metadata", "--no-deps", "--format-version=1", "--locked"])?;
    let metadata: Value = serde_json::from_str(&metadata).map_err(|error| format!("cargo metadata: {error}"))?;
    let published: Vec<&Value> =
        metadata["packages"].as_array().into_iter().flatten().filter(|package| package["publish"].is_null()).collect();
    let interface = interface(&published)?;
    let path = root().join(LIST);
    if writes {
        fs::write(&path, &interface).map_err(|error| format!("{LIST}: {error}"))?;
    }
    let listed = fs::read_to_string(&path).map_err(|error| format!("{LIST}: {error}"))?;
    if listed != interface {
        let gone: String = missing(&listed, &interface).map(|line| format!("- {line}\n")).collect();
        let new: String = missing(&interface, &listed).map(|line| format!("+ {line}\n")).collect();
        return Err(format!(
            "the public interface has changed:\n{gone}{new}To accept this, update {LIST}: CONTRIBUTING.md has the command."
        ));
    }

    let count = interface.lines().count();
    let tags = output("git", &["tag", "--list", "v[0-9]*", "--merged=HEAD", "--sort=-version:refname"])?;
    let Some(tag) = tags.lines().next() else {
        return Ok(format!("{count} public items are as listed; there is no release to compare them with"));
    };
    let version = published[0]["version"].as_str().unwrap_or_default();
    let released = output("git", &["show", &format!("{tag}:{LIST}")])?;
    let breaks = breaks(&released, &interface);
    if breaks.is_empty() || may_break(&tag[1..], version) {
        return Ok(format!("{count} public items are as listed; {} changes break users of {tag}", breaks.len()));
    }
    Err(format!(
        "version {version} must not break users of {tag}:\n{}Undo these changes. Or raise the version in Cargo.toml to one \
         that may break the interface: docs/compatibility.md has the rules.",
        breaks.concat()
    ))
}

/// Returns the public items of all libraries, one a line.
fn interface(packages: &[&Value]) -> Result<String, String> {
    let mut names = Vec::new();
    let mut libraries = Vec::new();
    for package in packages {
        let targets = package["targets"].as_array().into_iter().flatten();
        for library in targets.filter(|target| target["kind"][0] == "lib").filter_map(|target| target["name"].as_str())
        {
            names.extend(package["name"].as_str().map(|name| format!("--package={name}")));
            libraries.push(library.replace('-', "_"));
        }
    }
    libraries.sort_unstable();
    let target = root().join("target/api");
    let mut cargo = Command::new("cargo");
    cargo.args(["doc", "--quiet", "--no-deps", "--lib", "--all-features", "--locked"]).args(names).current_dir(root());
    // The stable compiler writes JSON only with this variable. It does not change the interface.
    cargo.env("RUSTC_BOOTSTRAP", "1").env("RUSTDOCFLAGS", "-Zunstable-options --output-format=json");
    let built = cargo.env("CARGO_TARGET_DIR", &target).status().map_err(|error| format!("cargo: {error}"))?;
    if !built.success() {
        return Err("the documentation does not build: see the errors above".into());
    }
    let mut interface = String::new();
    for library in libraries {
        let json = target.join("doc").join(&library).with_extension("json");
        let builder = Builder::from_rustdoc_json(json).omit_blanket_impls(true).omit_auto_trait_impls(true);
        let items = builder.build().map_err(|error| format!("{library}: expected the JSON of Rust 1.95: {error}"))?;
        interface += &items.to_string();
    }
    Ok(interface)
}

/// Whether a version may break the interface of a release: it differs in the first number, or in the second one before 1.0.
fn may_break(release: &str, version: &str) -> bool {
    let significant = if release.starts_with("0.") { 2 } else { 1 };
    !release.split('.').take(significant).eq(version.split('.').take(significant))
}

/// Returns the changes that break users of a release, one a line: removed items, changed items, and new variants of
/// enums without `#[non_exhaustive]`.
fn breaks(released: &str, interface: &str) -> Vec<String> {
    let exhaustive = released.lines().filter(|line| !line.contains("#[non_exhaustive]"));
    let enums: BTreeSet<&str> =
        exhaustive.filter_map(|line| line.split_once("pub enum ")?.1.split(['<', ' ']).next()).collect();
    let is_variant = |line: &&str| {
        let path = line.strip_prefix("pub ").and_then(|item| item.split(['(', ' ']).next());
        path.and_then(|path| path.rsplit_once("::")).is_some_and(|(parent, _)| enums.contains(parent))
    };
    let gone = missing(released, interface).map(|line| format!("- {line}\n"));
    gone.chain(missing(interface, released).filter(is_variant).map(|line| format!("+ {line}\n"))).collect()
}

/// Returns the lines of a text without those of another one.
fn missing<'a>(text: &'a str, other: &'a str) -> impl Iterator<Item = &'a str> {
    let others: BTreeSet<&str> = other.lines().collect();
    text.lines().filter(move |line| !others.contains(line))
}

fn output(program: &str, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(program).args(arguments).current_dir(root()).stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| format!("{program}: {error}"))?;
    let text = String::from_utf8(output.stdout).map_err(|error| format!("{program}: {error}"))?;
    if output.status.success() { Ok(text) } else { Err(format!("{program} {} failed", arguments.join(" "))) }
}

fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../.."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_leading_number_may_break_the_interface() {
        for (release, version, may) in [
            ("0.2.0", "0.2.7", false),
            ("0.2.0", "0.3.0", true),
            ("1.2.0", "1.3.0", false),
            ("1.2.0", "2.0.0", true),
            ("0.9.0", "1.0.0", true),
        ] {
            assert_eq!(may_break(release, version), may, "{release} to {version}");
        }
    }

    #[test]
    fn lost_items_and_new_variants_break_users() {
        let released = "pub enum a::Fixed\npub a::Fixed::One\n#[non_exhaustive] pub enum a::Growing\npub fn a::run(u8)";
        assert_eq!(breaks(released, &format!("{released}\npub fn a::stop()\npub a::Growing::Two")), [""; 0]);
        assert_eq!(breaks(released, &format!("{released}\npub a::Fixed::Two(u8)")), ["+ pub a::Fixed::Two(u8)\n"]);
        assert_eq!(breaks(released, &released.replace("u8", "u16")), ["- pub fn a::run(u8)\n"]);
    }
}
