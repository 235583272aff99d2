//! Programs that end or hang, which is a finding, and those that make a call that is not simulated.

use std::cell::Cell;
use std::panic::{catch_unwind, resume_unwind};
use std::time::Duration;
use std::{fmt, fs, thread};

use sim::{Checker, Event, Faults, Flaw, Judgement, NOT_SIMULATED, Observed, PlanEvent};
use squall_async::{HealthCheck, ProgramContext, Scenario, Vocabulary, blocking_program, program};

use crate::{report, run};

#[test]
fn panic_of_a_task_is_a_finding_with_its_place() {
    let run = run::calmly(program("panics", async |_| {
        println!("about to fail");
        let _ = tokio::spawn(async {
            tokio::time::sleep(Duration::from_millis(3)).await;
            panic!("the queue is empty");
        })
        .await;
        std::future::pending::<()>().await;
    }));
    let violation = run.violation();
    assert_eq!(violation.signature, "sim::panic");
    assert!(violation.message().contains("tests/it/endings.rs"), "{}", violation.message());
    assert!(violation.message().ends_with(": the queue is empty"), "{}", violation.message());
    assert_eq!(run.lines[0], "n1 about to fail");
}

#[test]
fn exit_is_a_finding() {
    let run = run::calmly(program("exits", async |_| std::process::exit(3)));
    assert!(run.violation().message().contains("called exit(3)"), "{}", run.violation().message());
}

#[test]
fn return_of_a_node_is_a_finding() {
    let run = run::calmly(program("returns", async |_| Err::<(), _>("no such table")));
    let explanation = &run.violation().message();
    assert!(explanation.ends_with(": main returned an error: \"no such table\""), "{explanation}");
    assert_eq!(run.lines[0], "n1 Error: \"no such table\"");
}

#[test]
fn abort_is_a_finding() {
    let run = run::calmly(program("aborts", async |_| std::process::abort()));
    assert!(run.violation().message().contains("signal 6 (SIGABRT)"), "{}", run.violation().message());
}

#[test]
fn child_process_is_not_simulated() {
    let run = run::calmly(program("spawns", async |_| drop(std::process::Command::new("ls").arg("-l").spawn())));
    let explanation = &run.violation().message();
    assert!(explanation.contains(r#"called posix_spawnp("ls", ["ls", "-l"])"#), "{explanation}");
    assert_eq!(run.violation().signature, NOT_SIMULATED);
}

#[test]
fn program_that_never_waits_is_a_finding() {
    let run = run::calmly(program("yields", async |_| {
        loop {
            tokio::task::yield_now().await;
        }
    }));
    assert!(run.violation().message().contains("a million times"), "{}", run.violation().message());
    assert_eq!(run.violation().signature, "sim::panic");
}

/// Programs with a hook of their own for panics often do not call the one before.
#[test]
fn panic_behind_the_hook_of_the_program_is_a_finding() {
    let run = run::calmly(
        program("own_hook", async |_| {
            std::panic::set_hook(Box::new(|info| println!("{info}")));
            let _ = tokio::spawn(async { panic!("hidden") }).await;
            std::future::pending::<()>().await;
        })
        .nodes(1..=1),
    );
    assert!(run.violation().message().contains("only the program's own hook knows"), "{:?}", run.violation());
}

/// Prints like an error of `anyhow`, with `RUST_BACKTRACE` set.
struct Chain(&'static str);

impl fmt::Debug for Chain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot open\n\nCaused by:\n    {}\n\nStack backtrace:\n   0: main", self.0)
    }
}

#[test]
fn errors_of_main_tell_failures_apart() {
    let causes = ["short", "locked"];
    let scenarios = causes.map(|cause| program(cause, async move |_| Err::<(), _>(Chain(cause))).build());
    for (scenario, cause) in scenarios.iter().zip(causes) {
        let run = run::case(scenario, &run::calm_case(scenario));
        assert_eq!(
            run.violation().identity().as_str(),
            format!("main returned an error: cannot open Caused by: {cause}")
        );
    }
}

#[test]
fn error_of_a_client_is_a_finding_although_a_task_blocks() {
    let client = async |_| {
        tokio::task::spawn_blocking(|| thread::sleep(Duration::from_secs(100_000)));
        tokio::time::sleep(Duration::from_millis(1)).await;
        Err::<(), _>("no configuration")
    };
    let run = run::calmly(program("client_error", |_| std::future::pending::<()>()).clients(1..=1, client));
    assert_eq!(run.violation().message(), "c1 stopped: main returned an error: \"no configuration\"");
}

#[test]
fn report_shows_the_last_lines_after_the_explanation() {
    type End = fn() -> Result<(), Chain>;
    let ends: [(&str, End); 3] = [
        ("lines_error", || Err(Chain("locked"))),
        ("lines_panic", || panic!("no room")),
        ("lines_exit", || std::process::exit(3)),
    ];
    let scenarios = ends.map(|(name, end)| {
        let main = move |_| {
            (1..=20).for_each(|number| println!("line {number}"));
            end()
        };
        blocking_program(name, main).nodes(1..=1).scenario(|builder| builder.faults(Faults::none())).build()
    });
    for (scenario, explanation) in scenarios.iter().zip(["Caused by: locked", "no room", "called exit(3)"]) {
        let Some((report, _)) = report::of_check(scenario) else { continue };
        let lines: Vec<&str> = report.lines().skip_while(|line| !line.starts_with("sim: FAILED")).collect();
        assert!(lines[1].ends_with(explanation), "{report}");
        assert_eq!([lines[2], lines[9].trim()], ["  output: line 13", "line 20"], "{report}");
        assert!(lines[10].starts_with("  found:"), "{report}");
    }
}

#[inline(never)]
fn send_urgently(_: ProgramContext) -> std::io::Result<()> {
    let (socket, _peer) = std::os::unix::net::UnixStream::pair()?;
    socket2::SockRef::from(&socket).send_out_of_band(b"!").map(drop)
}

#[test]
fn call_that_is_not_simulated_is_a_limit_and_is_not_stored() {
    let Some((report, stored)) = report::of_check(&blocking_program("names", send_urgently).nodes(1..=1).build())
    else {
        return;
    };
    let expected = [
        ": a limit of the harness, and no bug of the program\n",
        "n1 called sendto(3, ",
        "with `MSG_OOB`, which is not simulated",
        "way out: send the byte in the stream",
        "send_urgently",
    ];
    assert!(expected.iter().all(|part| report.contains(part)), "{report}");
    assert!(!report.contains("shrunk") && !report.contains("os::linux") && stored == 0, "{report}");
}

#[test]
fn shrinking_rejects_a_candidate_with_a_call_that_is_not_simulated() {
    let client = async |place: ProgramContext| match place.calls().len() {
        ..5 => send_urgently(place),
        _ => Err(std::io::Error::other("too many calls")),
    };
    let program = program("limit_nearby", |_| std::future::pending::<()>()).nodes(1..=1).clients(1..=1, client);
    let scenario = program.operations(12..=12).scenario(|builder| builder.faults(Faults::none())).build();
    let Some((report, stored)) = report::of_check(&scenario) else { return };
    assert!(report.contains("too many calls") && report.contains("12 -> 5 operations") && stored > 0, "{report}");
}

#[test]
fn allowed_panics_are_caught_and_printed() {
    let main = async |_| {
        assert!(catch_unwind(|| panic!("bad page 7")).is_err());
        let task = tokio::task::spawn_blocking(|| panic!("cancelled")).await.unwrap_err().into_panic();
        assert!(thread::spawn(|| resume_unwind(task)).join().is_err());
        println!("goes on");
        std::future::pending::<()>().await;
    };
    let run =
        run::calmly(program("caught", main).allow_caught_panics("bad page").nodes(1..=1).allow_caught_panics("cancel"));
    run.assert_passed();
    assert!(run.lines[0].starts_with("n1 panicked at ") && run.lines[0].ends_with(": bad page 7"), "{:?}", run.lines);
    assert_eq!(run.lines[2], "n1 goes on");
}

#[test]
fn other_panic_than_the_allowed_one_is_a_finding() {
    let main = async |_| {
        let _ = catch_unwind(|| panic!("bad page"));
        let _ = catch_unwind(|| panic!("no room"));
        std::future::pending::<()>().await;
    };
    let run = run::calmly(program("other_panic", main).allow_caught_panics("bad page"));
    assert!(run.violation().message().ends_with(": no room"), "{:?}", run.violation());
}

#[test]
fn allowed_panic_that_ends_a_node_or_a_client_is_a_finding() {
    async fn fail(_: ProgramContext) {
        tokio::task::spawn_blocking(|| thread::sleep(Duration::from_secs(100_000)));
        tokio::time::sleep(Duration::from_millis(1)).await;
        panic!("bad page");
    }
    let node = program("uncaught_node", fail);
    let client = program("uncaught_client", |_| std::future::pending::<()>()).clients(1..=1, fail);
    let scenarios = [node, client].map(|program| program.nodes(1..=1).allow_caught_panics("").build());
    for (scenario, name) in scenarios.iter().zip(["n1", "c1"]) {
        let run = run::case(scenario, &run::calm_case(scenario));
        let explanation = &run.violation().message();
        assert!(explanation.starts_with(&format!("{name} panicked at ")), "{explanation}");
        assert!(explanation.contains("endings.rs") && explanation.ends_with(": bad page"), "{explanation}");
    }
}

#[test]
fn hook_that_replaces_ours_after_an_allowed_panic_hides_no_other() {
    let main = async |_| {
        let _ = catch_unwind(|| panic!("bad page"));
        std::panic::set_hook(Box::new(|_| {}));
        let _ = catch_unwind(|| panic!("no room"));
        std::future::pending::<()>().await;
    };
    let run = run::calmly(program("late_hook", main).allow_caught_panics("bad page"));
    assert!(run.violation().message().contains("only the program's own hook knows"), "{:?}", run.violation());
}

#[test]
fn error_of_a_node_is_a_finding_although_a_task_blocks() {
    let run = run::calmly(
        program("node_error", async |_| {
            tokio::task::spawn_blocking(|| thread::sleep(Duration::from_secs(100_000)));
            tokio::time::sleep(Duration::from_millis(1)).await;
            Err::<(), _>("no configuration")
        })
        .scenario(|builder| builder.safety(Duration::from_secs(2)..=Duration::from_secs(2))),
    );
    assert!(run.violation().message().ends_with("an error: \"no configuration\""), "{:?}", run.violation());
}

#[test]
fn huge_error_and_huge_line_are_shortened() {
    let main = |_| {
        println!("{}", "é".repeat(50_000));
        Err::<(), _>("é".repeat(50_000))
    };
    let program = blocking_program("huge", main).nodes(1..=1).scenario(|builder| builder.faults(Faults::none()));
    let Some((report, _)) = report::of_check(&program.build()) else { return };
    assert!(report.contains("é (48002 more characters)") && report.contains("é (98000 more bytes)"), "{report}");
    assert!(report.len() < 30_000, "{} bytes", report.len());
}

/// Stores the failure of a scenario, and marks it as known, with the identity that release 0.1.0 gave to each error. Returns whether
/// the test passes then, and its output.
fn check_as_known(scenario: &Scenario) -> Option<(bool, String)> {
    report::of_check(scenario)?;
    for entry in fs::read_dir(report::corpus(scenario).join(scenario.name())).unwrap() {
        let path = entry.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        let released = r#""identity": "returned an error from its main function""#;
        let text = text.replace(r#""identity": "main returned an error: \"locked\"""#, released);
        let known = r#""expect": {"known": "sim::stopped", "finding": "README.md"}"#;
        let text = text.replace(r#""expect": "pass""#, known);
        assert!(path.extension().unwrap() != "json" || text.contains(released) && text.contains(known), "{text}");
        fs::write(path, text).unwrap();
    }
    let output = report::check_again(scenario);
    Some((output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned()))
}

#[test]
fn known_error_with_the_identity_of_the_release_stays_known() {
    let program = blocking_program("known", |_| Err::<(), _>("locked")).nodes(1..=1);
    let program = program.scenario(|builder| builder.faults(Faults::none()).allow(HealthCheck::NothingHappened));
    let Some((passes, output)) = check_as_known(&program.build()) else { return };
    assert!(passes, "{output}");
}

#[test]
fn known_failure_does_not_hide_a_later_error_of_the_harness() {
    // The first seed has fewer nodes.
    let main = |place: ProgramContext| match place.nodes().len() {
        20 => send_urgently(place).map_err(|_| "not sent"),
        _ => Err("locked"),
    };
    let program = blocking_program("known_and_limit", main).nodes(1..=20);
    let program = program.scenario(|builder| builder.faults(Faults::none()).allow(HealthCheck::NothingHappened));
    let Some((passes, output)) = check_as_known(&program.build()) else { return };
    assert!(!passes && output.contains("a limit of the harness"), "{output}");
}

#[test]
fn scenario_that_depends_on_the_thread_of_its_test_keeps_its_failure() {
    thread_local!(static IS_TEST: Cell<bool> = const { Cell::new(false) });
    /// Fails at the heal in the thread of the test, and at the first event in any other.
    #[derive(Clone)]
    struct Homesick;
    impl Checker<Vocabulary> for Homesick {
        fn observe(&mut self, observed: &Observed<'_, Vocabulary>) -> Judgement {
            let is_heal = matches!(observed.what, Event::Plan(PlanEvent::Healed { .. }));
            Judgement::holds_if(IS_TEST.get() && !is_heal, || Flaw {
                explanation: "wrong".into(),
                witnesses: Vec::new(),
            })
        }
    }
    IS_TEST.set(true);
    let program = program("homesick", |_| std::future::pending::<()>()).nodes(2..=2).checker("at_home", Homesick);
    let Some((report, _)) = report::of_check(&program.build()) else { return };
    assert!(report.contains("sim: FAILED homesick  homesick::at_home  ") && report.contains("-> 0 faults"), "{report}");
}
