//! The program on a small workspace: it lists a release, and then checks a changed copy.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const WORKSPACE: &str = r#"
--- Cargo.toml
[workspace]
resolver = "3"
members = ["engine", "facade", "os", "private"]
--- engine/Cargo.toml
package = { name = "engine", version = "0.1.0", edition = "2024" }
features = { default = ["fast"], fast = [], extra = [] }
dependencies = { os = { path = "../os" } }
--- engine/src/lib.rs
mod inner {
    #[derive(Clone, Debug)]
    pub struct Time(pub u64);
    pub struct Ticket(u8);
}
pub use inner::Time;
pub fn ticket() -> inner::Ticket { loop {} }
pub fn run(seed: u64) -> Time { Time(seed) }
pub fn stop() {}
pub fn gated() {}
pub fn sort<A: Ord + Clone>(_: A) {}
pub const fn zero() -> u8 { 0 }
pub const LIMIT: u8 = 1;
#[doc(hidden)] pub fn secret() {}
pub enum Kind { Loss, Delay { ms: u8 } }
pub enum Closed { One }
#[non_exhaustive] pub enum Growing { One }
pub struct Case { pub seed: u64 }
pub struct Spec { pub nodes: u8 }
pub struct World { state: u8 }
impl World { pub fn new() -> Self { loop {} } }
pub trait Process { fn boot(&self); fn tick(&self) {} }
pub trait Checker { fn observe(&self); }
pub mod internal {
    pub struct Probe { pub depth: u8 }
    impl Probe { pub fn read(&self) {} }
    pub trait Peek {}
    impl Peek for crate::Case {}
    pub fn poke() {}
    pub use crate::Spec as Raw;
}
--- facade/Cargo.toml
package = { name = "facade", version = "0.1.0", edition = "2024" }
dependencies = { engine = { path = "../engine" } }
--- facade/src/lib.rs
pub use engine::*;
pub use engine::Case as Input;
--- os/Cargo.toml
package = { name = "os", version = "0.1.0", edition = "2024" }
--- os/src/lib.rs
pub struct Kernel;
pub fn serve() {}
--- private/Cargo.toml
package = { name = "private", version = "0.1.0", edition = "2024", publish = false }
--- private/src/lib.rs
pub fn tool() {}
"#;

#[test]
fn changes_that_no_program_notices_are_accepted() {
    let refusals = refusals_after(
        "compatible",
        &[
            // A type moves to another module, and gets a shorter name.
            ("mod inner {", "use moved as inner; pub use moved::{Ticket, Time as T}; mod moved {"),
            ("run(seed: u64) -> Time { Time(seed) }", "run(base: u64) -> T { T(base) }"),
            ("sort<A: Ord + Clone>(_: A)", "sort<B>(_: B) where B: Ord"),
            ("pub fn stop", "#[doc(hidden)] pub const fn stop"),
            ("new() -> Self", "new() -> World"),
            ("Growing { One }", "Growing { One, Two }"),
            ("state: u8", "state: u16, pub more: u8"),
            ("fn boot(&self);", "fn boot(&self) {} fn pause(&self) {}"),
            ("pub enum Closed", "#[non_exhaustive] pub struct A; pub struct B(u8); pub enum Closed"),
            (
                "pub use engine::*;",
                "pub use engine::{Case, Checker, Closed, Growing, Kind, LIMIT, Process, Spec, T as Time, World};
                 #[doc(hidden)] pub use engine::{gated, run, secret, sort, ticket, zero};
                 pub fn stop() {}",
            ),
            ("pub fn serve() {}", ""),
            ("pub depth: u8", "pub width: u8"),
            ("pub fn read(&self) {}", ""),
            ("impl Peek for crate::Case {}", "pub enum Open { One }"),
            ("pub fn poke() {}", ""),
            ("pub use crate::Spec as Raw;", ""),
            ("pub fn tool() {}", ""),
        ],
    );
    assert_eq!(refusals, [""; 0]);
}

#[test]
fn lost_or_changed_items_are_refused_in_each_library_whatever_the_version() {
    let refusals = refusals_after(
        "lost",
        &[
            (r#""engine", version = "0.1.0""#, r#""engine", version = "2.0.0""#),
            (r#"default = ["fast"], fast = [], extra = []"#, "default = [], fast = []"),
            ("pub fn stop() {}", ""),
            ("#[doc(hidden)] pub fn secret() {}", ""),
            ("pub fn gated", r#"#[cfg(feature = "fast")] pub fn gated"#),
            ("pub use inner::Time;", r#"#[cfg(feature = "fast")] pub use inner::Time;"#),
            ("pub const fn zero", "pub fn zero"),
            ("LIMIT: u8", "LIMIT: u16"),
            ("A: Ord + Clone", "A: Ord + Copy"),
            ("pub nodes: u8", "pub nodes: u16"),
            ("Clone, Debug", "Debug"),
            ("state: u8", "state: std::cell::Cell<u8>"),
        ],
    );
    let expected = [
        "gone or changed: const engine::LIMIT: u8",
        "gone or changed: const facade::LIMIT: u8",
        "gone or changed: const-fn engine::zero",
        "gone or changed: const-fn facade::zero",
        "gone or changed: field engine::Spec.nodes: u8",
        "now also needs feature fast: fn engine::gated()",
        "gone or changed: fn engine::secret()",
        "now also needs T0: marker::Copy: fn engine::sort<T0>(T0)",
        "gone or changed: fn engine::stop()",
        "now also needs feature fast: fn facade::gated()",
        "gone or changed: fn facade::secret()",
        "now also needs T0: marker::Copy: fn facade::sort<T0>(T0)",
        "gone or changed: fn facade::stop()",
        "gone or changed: impl clone::Clone for engine::Time",
        "gone or changed: impl marker::Sync for engine::World",
        "gone or changed: impl panic::RefUnwindSafe for engine::World",
        "gone or changed: package engine has the default feature fast",
        "gone or changed: package engine has the feature extra",
        "now also needs feature fast: use engine::Time = engine::Time",
        "now also needs feature fast: use facade::Time = engine::Time",
    ];
    assert_eq!(refusals, expected);
}

#[test]
fn additions_that_break_a_match_a_literal_or_an_implementation_are_refused() {
    let refusals = refusals_after(
        "grown",
        &[
            ("Loss, Delay { ms: u8 }", "Loss, Delay { ms: u8, jitter: u8 }, #[doc(hidden)] Flood"),
            ("pub enum Closed", "#[non_exhaustive] pub enum Closed"),
            ("pub seed: u64", "pub seed: u64, pub name: u8"),
            ("pub nodes: u8", "pub nodes: u8, private: u8"),
            ("fn tick(&self) {}", "fn tick(&self); fn pause(&self);"),
            ("pub trait Checker", "pub trait Checker: Clone"),
        ],
    );
    let expected = [
        "now also needs name: build engine::Case as {}",
        "gone or changed: build engine::Spec as {}",
        "now also needs jitter: build-variant engine::Kind::Delay as {}",
        "gone or changed: dyn engine::Checker",
        "gone or changed: implement engine::Checker: []",
        "now also needs pause and tick: implement engine::Process: []",
        "gone or changed: match engine::Closed",
        "now also needs Flood: match engine::Kind",
    ];
    assert_eq!(refusals, expected);
}

#[test]
fn name_that_a_facade_drops_shadows_or_makes_ambiguous_is_refused() {
    let changed = "pub struct Spec(u8); pub mod other { pub fn stop(_: u8) {} } pub use other::*;";
    let expected = [
        "gone or changed: fn facade::stop()",
        "gone or changed: use facade::Input = engine::Case",
        "gone or changed: use facade::Spec = engine::Spec",
    ];
    assert_eq!(refusals_after("facade", &[("pub use engine::Case as Input;", changed)]), expected);
}

#[test]
fn new_items_that_could_never_change_are_refused() {
    let added = "pub enum Mode { A } pub struct Unit; pub struct Open { pub a: u8 } pub fn raw(_: os::Kernel) {}";
    let expected = [
        "new, and needs #[non_exhaustive]: engine::Open",
        "new, and needs #[non_exhaustive]: engine::Unit",
        "exposes a type that may change: fn engine::raw(exempt::os)",
        "exposes a type that may change: fn facade::raw(exempt::os)",
        "new, and needs #[non_exhaustive]: engine::Mode",
    ];
    assert_eq!(refusals_after("new", &[("pub fn stop", &format!("{added} pub fn stop"))]), expected);
}

#[test]
fn internal_type_that_reaches_the_interface_is_refused() {
    let added = "impl Case { #[doc(hidden)] pub fn probe(_: internal::Probe) {} } pub struct Spec";
    let expected = ["exposes a type that may change: fn engine::Case::probe(exempt::engine::internal::Probe)"];
    assert_eq!(refusals_after("internal", &[("pub struct Spec", added)]), expected);
}

#[test]
fn check_that_cannot_run_does_not_pass() {
    let folder = write("unusable", &WORKSPACE.replace("pub fn stop() {}", "pub fn stop("));
    fs::write(folder.join("empty"), "").expect("the folder is writable");
    fs::write(folder.join("list"), "mod engine").expect("the folder is writable");
    for (arguments, words) in [
        (&["check", ".", "list"][..], "api: cargo failed"),
        (&["check", ".", "empty"], "received an empty file"),
        (&["check", ".", "missing"], "api: missing: "),
        (&["--write"], "received `--write`"),
    ] {
        let output = api(&folder, arguments);
        assert!(
            output.status.code() == Some(2) && String::from_utf8_lossy(&output.stderr).contains(words),
            "{output:?}"
        );
    }
}

/// Lists the workspace, replaces each text, and returns what the check refuses.
fn refusals_after(name: &str, edits: &[(&str, &str)]) -> Vec<String> {
    let released = write(&format!("{name}/released"), WORKSPACE);
    let listed = api(&released, &["list", "."]);
    assert!(listed.status.success(), "{listed:?}");
    fs::write(released.join("list"), listed.stdout).expect("the folder is writable");

    let changed = edits.iter().fold(WORKSPACE.to_owned(), |text, (old, new)| {
        assert_eq!(text.matches(old).count(), 1, "{old}");
        text.replace(old, new)
    });
    let checked = api(&write(&format!("{name}/changed"), &changed), &["check", ".", "../released/list"]);
    let stderr = String::from_utf8_lossy(&checked.stderr);
    let refusals: Vec<String> = stderr.lines().filter(|line| !line.starts_with("api: ")).map(str::to_owned).collect();
    assert_eq!(checked.status.code(), Some(i32::from(!refusals.is_empty())), "{stderr}");
    refusals
}

fn write(name: &str, files: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("api").join(name);
    _ = fs::remove_dir_all(&folder);
    for file in files.split("\n--- ").skip(1) {
        let (path, text) = file.split_once('\n').expect("a file has a name");
        let path = folder.join(path);
        fs::create_dir_all(path.parent().expect("a file is in a folder")).expect("the target folder is writable");
        fs::write(path, text).expect("the folder is writable");
    }
    let locked = Command::new("cargo").args(["generate-lockfile", "--offline"]).current_dir(&folder).output();
    assert!(locked.as_ref().is_ok_and(|output| output.status.success()), "{locked:?}");
    folder
}

fn api(folder: &Path, arguments: &[&str]) -> Output {
    let mut api = Command::new(env!("CARGO_BIN_EXE_api"));
    // The warnings of the compiler would stand between the refusals.
    api.env("RUSTFLAGS", "--cap-lints=allow").args(arguments).current_dir(folder).output().expect("the program starts")
}
