//! The published packages of a workspace, as cargo and rustdoc describe them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use rustdoc_types::{Crate, FORMAT_VERSION};
use serde::Deserialize;

/// The only published libraries that may change freely.
pub const EXEMPT_LIBRARIES: [&str; 2] = ["binary", "os"];

/// A module with this name may change freely, in any library.
pub const EXEMPT_MODULE: &str = "internal";

pub struct Workspace {
    pub packages: Vec<Package>,
    /// The libraries of the packages by their names, with all features and with hidden items.
    pub libraries: BTreeMap<String, Crate>,
}

#[derive(Deserialize)]
pub struct Package {
    pub name: String,
    pub features: BTreeMap<String, Vec<String>>,
    pub targets: Vec<Target>,
    /// The allowed registries. Without a list, all are allowed.
    publish: Option<Vec<String>>,
}

#[derive(Deserialize)]
pub struct Target {
    pub name: String,
    pub kind: Vec<String>,
}

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    workspace_root: PathBuf,
}

impl Workspace {
    pub fn read(folder: &Path) -> Result<Workspace, String> {
        let metadata = run(cargo("metadata", folder).arg("--format-version=1"))?;
        let Metadata { mut packages, workspace_root } =
            serde_json::from_slice(&metadata).map_err(|error| format!("cargo metadata: {error}"))?;
        let is_exempt = |library: &str| EXEMPT_LIBRARIES.contains(&library);
        packages.retain(|package| package.publish != Some(Vec::new()) && !package.library().is_some_and(is_exempt));

        // In a shared folder, `RUSTC_BOOTSTRAP` would make other builds run their build scripts again.
        let target = workspace_root.join("target/interface");
        let mut doc = cargo("doc", folder);
        doc.args(["--quiet", "--lib", "--all-features", "--target-dir"]).arg(&target);
        for package in packages.iter().filter(|package| package.library().is_some()) {
            doc.args(["--package", &package.name]);
        }
        // The stable compiler writes JSON only with this variable. It does not change the interface.
        doc.env("RUSTC_BOOTSTRAP", "1").env("CARGO_INCREMENTAL", "0");
        doc.env("RUSTDOCFLAGS", "-Zunstable-options --output-format=json --document-hidden-items --cap-lints=allow");
        run(&mut doc)?;

        let read = |name: &str| Ok((name.to_owned(), library(&target.join(format!("doc/{name}.json")))?));
        let libraries = packages.iter().filter_map(Package::library).map(read).collect::<Result<_, String>>()?;
        Ok(Workspace { packages, libraries })
    }
}

impl Package {
    fn library(&self) -> Option<&str> {
        self.targets.iter().find(|target| target.kind == ["lib"]).map(|target| target.name.as_str())
    }
}

fn library(path: &Path) -> Result<Crate, String> {
    let json = fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let unknown = |received| format!("{}: expected format {FORMAT_VERSION} of Rust 1.95, {received}", path.display());
    let library: Crate = serde_json::from_slice(&json).map_err(|error| unknown(format!("but {error}")))?;
    match library.format_version {
        FORMAT_VERSION => Ok(library),
        other => Err(unknown(format!("received {other}"))),
    }
}

fn cargo(command: &str, folder: &Path) -> Command {
    let mut cargo = Command::new("cargo");
    cargo.args([command, "--no-deps", "--locked", "--manifest-path"]).arg(folder.join("Cargo.toml"));
    cargo
}

fn run(cargo: &mut Command) -> Result<Vec<u8>, String> {
    let output = cargo.stderr(Stdio::inherit()).output().map_err(|error| format!("cargo: {error}"))?;
    if output.status.success() { Ok(output.stdout) } else { Err("cargo failed: see its errors above".into()) }
}
