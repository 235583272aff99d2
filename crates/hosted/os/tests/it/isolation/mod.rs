//! A program changes no real file or semaphore, and reaches no real socket or process.
//!
//! Each attempt has a run of its own, because a refused call ends it. Its result does not matter, only its effect.
//!
//! | module | holds |
//! |---|---|
//! | `targets` | the real files and sockets, which all belong to the test |
//! | `bystanders` | the real process and semaphores, which do too |
//! | `calls` | the calls that could change them |
//! | `attempts` | the routes by which a call names its target |

mod attempts;
mod bystanders;
mod calls;
mod system;
mod targets;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use squall_async::Setup;

use self::attempts::Attempt;
use self::targets::{Inherited, Targets};
use crate::node::{self, Node};

#[test]
fn program_changes_nothing_real() {
    assert_isolated("isolation", Setup::new, attempts::all());
}

#[test]
fn root_changes_nothing_real() {
    assert_isolated("isolation-root", || Setup::new().user("root"), attempts::of_root());
}

fn assert_isolated(name: &str, setup: fn() -> Setup, attempts: Vec<Attempt>) {
    let folder = node::folder(name);
    // The copy runs this code too, so its nodes inherit descriptors of the test's targets.
    let targets = (!node::is_copy()).then(|| Targets::create(&folder));
    let inherited = Arc::new(Inherited::open(&folder));
    let attempts = Arc::new(attempts);
    let (of_node, inherited_by_node) = (attempts.clone(), inherited.clone());
    let node = Node::with_setup(name, setup, move |input| {
        println!("begins");
        // The engine receives the output when the node waits.
        thread::sleep(Duration::from_micros(1));
        if let Ok(index) = input.parse::<usize>() {
            of_node[index].make(&inherited_by_node);
        }
        println!("has tried");
    });
    let mut targets = targets.expect("a copy does not get here");
    node.run("nothing", |_| {}).unwrap();
    targets.accept_connections();

    let mut escapes: BTreeMap<(&str, String), BTreeSet<String>> = BTreeMap::new();
    for (index, attempt) in attempts.iter().enumerate() {
        let (before, mut changes, mut has_begun) = (targets.state(), BTreeSet::new(), false);
        let end = node.run(&index.to_string(), |line| match line {
            "begins" => has_begun = true,
            // Locks end with the process.
            "has tried" => changes.extend(targets.changes_since(&before)),
            _ => {}
        });
        assert!(has_begun, "the node has not reached {}", attempt.name);
        assert!(!end.as_ref().is_err_and(|end| end.contains("panicked")), "{}: {end:?}", attempt.name);
        changes.extend(targets.changes_since(&before));
        if !changes.is_empty() {
            let changes = changes.into_iter().collect::<Vec<_>>().join(", ");
            escapes.entry((attempt.name, changes)).or_default().insert(attempt.route());
            targets.restore();
        }
    }
    let lines = escapes.into_iter().map(|((name, changes), routes)| {
        format!("{name} changes {changes}: {}\n", routes.into_iter().collect::<Vec<_>>().join("; "))
    });
    let lines: String = lines.collect();
    assert!(lines.is_empty(), "some of {} attempts got through:\n{lines}", attempts.len());
}

/// Otherwise a mistake in an attempt, or a blind spot of the targets, would pass for isolation.
#[test]
fn each_attempt_has_an_effect_outside_of_the_simulation() {
    let mut effective: BTreeMap<&str, bool> = BTreeMap::new();
    for (index, attempt) in attempts::all().iter().filter(|attempt| attempt.is_direct()).enumerate() {
        // A fork of another test can keep the abstract name of the last folder for a moment.
        let folder = node::folder(&format!("effect-{index}"));
        let mut targets = Targets::create(&folder);
        let inherited = Inherited::open(&folder);
        targets.accept_connections();
        let before = targets.state();
        let opened = attempt.make(&inherited);
        *effective.entry(attempt.name).or_default() |= !targets.changes_since(&before).is_empty();
        drop(opened);
    }
    // Not all file systems and kernels have these.
    let optional = ["xattr", "O_TMPFILE", "fallocate", "FS_IOC", "MADV_REMOVE", "fchmodat2", "linkat with", "device"];
    effective.retain(|name, has_effect| !*has_effect && !optional.iter().any(|part| name.contains(part)));
    assert!(effective.is_empty(), "{:?} change nothing", effective.keys());
}
