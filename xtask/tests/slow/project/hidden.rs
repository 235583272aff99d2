//! Simulations that a command could miss, and pass without them.

use super::place::{Project, counter, flawed_counter, package};
use super::{assert_refused, hint};
use crate::tutorial::cargo::PROFILE;

#[test]
fn ignored_test_behind_a_feature_and_a_helper_crate_is_found_and_replayed() {
    let members = "[workspace]\nresolver = \"3\"\nmembers = [\"app\", \"direct\"]\nexclude = [\"kit\"]\n";
    let app = "[package]\nname = \"hidden-app\"\nedition = \"2024\"\n[features]\nslow = []\n\
               [[test]]\nname = \"app\"\nrequired-features = [\"slow\"]\n\
               [dev-dependencies]\nsquall = { package = \"hidden-kit\", path = \"../kit\" }\n";
    let test = flawed_counter("app").replace("#[test]", "#[cfg(feature = \"slow\")]\n#[test]\n#[ignore]");
    let project = Project::new(
        "hidden",
        &[
            ("Cargo.toml", &format!("{members}{PROFILE}")),
            ("kit/Cargo.toml", &package("hidden-kit", "[workspace]\n").replace("dev-dependencies", "dependencies")),
            ("kit/src/lib.rs", "pub use squall::*;"),
            ("app/Cargo.toml", app),
            ("app/tests/app.rs", &test),
            ("direct/Cargo.toml", &package("hidden-direct", "")),
            ("direct/src/lib.rs", ""),
            ("direct/tests/direct.rs", &counter("direct")),
        ],
    );
    for (replay, exit) in [("cargo squall replay", 1), ("", 101)] {
        let variables = [("SIM_REPLAY", replay), ("SIM_BASE", "1")];
        let failed = project.run_in(".", &variables, "cargo test -p hidden-app --features slow -- --ignored");
        let pasted = project.run_in(".", &variables, &hint(&failed.stdout));
        let printed = format!("{}{}", pasted.stdout, pasted.stderr);
        assert_eq!((pasted.exit, hint(&printed)), (Some(exit), hint(&failed.stdout)), "{pasted:?}");
    }

    let without = project.must_run("cargo squall list");
    assert!(without.stderr.contains("sim: left out `app`, which needs --features slow\n"), "{without:?}");

    let all = "cargo squall --features hidden-app/slow";
    let shard = project.run(&format!("{all} fuzz --seeds 50 --base 1 --shard 1/1 --json 1.json"));
    assert!(shard.exit == Some(1) && shard.stdout.contains("\nFAIL app: "), "{shard:?}");
    assert_eq!(project.run(&format!("{all} merge 1.json")).exit, Some(1));
    let partial = project.run("cargo squall -p hidden-direct merge 1.json");
    assert_refused(&partial, "the merge would leave out scenario `app` of the shards; the tests have direct");
    let orphan = project.run("cargo squall -p hidden-direct replay sim-seeds/app/*.json");
    assert_refused(&orphan, "no scenario matches; the tests have direct");
}

#[test]
fn campaign_that_cannot_run_a_simulation_does_not_pass() {
    let project = Project::with_test("unreachable", &counter("counter"));
    let other = |before: &str, after: &str| {
        let test = counter("other").replace("squall::scenario::", &format!("{before}squall::scenario::"));
        project.0.write("tests/other.rs", &test.replace(".check();", &format!(".check(){after};")));
    };
    other("std::thread::spawn(|| ", ").join().unwrap()");
    for command in ["fuzz --seeds 2 --junit a.xml", "fuzz --seeds 2 --out counter", "twin --seeds 1", "corpus check"] {
        let ended = project.run(&format!("cargo squall {command}"));
        assert!(ended.exit == Some(7) && ended.stderr.contains("scenario `other` is left out"), "{ended:?}");
    }
    assert!(project.0.read("a.xml").contains("errors=\"1\""));
    project.must_run("cargo squall fuzz counter --seeds 2");

    other("if std::env::var(\"QUIT\").is_ok() { std::process::exit(0) }\nstd::env::var(\"DATA\").unwrap();\n", "");
    let quit = project.run("QUIT=1 cargo squall fuzz --seeds 2");
    assert!(quit.exit == Some(7) && quit.stderr.contains("so simulations can be missing"), "{quit:?}");
    assert_eq!(project.run("cargo squall fuzz --seeds 2").exit, Some(7));
    let failed = project.must_run("cargo squall list");
    assert!(failed.stderr.contains("test `counts_no_number_twice` fails before any `check()`"), "{failed:?}");
    assert!(project.must_run("DATA=1 cargo squall list").stdout.contains("\nother\n"), "the search must be repeated");
}
