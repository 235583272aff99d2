//! The start of nodes: `init`, readiness, the warm-up, shared boots and known failures.

use std::net::TcpListener;
use std::time::Duration;
use std::{fs, io, iter, panic, thread};

use campaign::default_seeds;
use effort::effort;
use sim::{Expansion, Hex};
use squall_async::{
    AllReturn, Case, Fault, FaultKind, Group, HealthCheck, Item, KnownFailure, PlanStyle, Plans, Program,
    ProgramContext, Scenario, Setup, Target, Time, blocking_program, cluster, executable,
};

use crate::{report, run};

const SECOND: Duration = Duration::from_secs(1);

/// A fault within it would leave half a database.
const INITDB: &str = "echo half > db; sleep 1; echo \"whole $SIZE\" > db; echo initialised";

fn idle() {
    iter::repeat_with(thread::park).for_each(drop);
}

/// Prints its database at each start.
fn database(name: &str) -> Program<(), AllReturn> {
    let main = |node: ProgramContext| {
        let content = fs::read_to_string("db").unwrap();
        assert_eq!(content, "whole 8\n");
        println!("start {} with {:?}", node.boot(), Vec::from_iter(std::env::args().skip(1)));
        idle();
    };
    let setup = |_: &_| Setup::new().arg("--serve").env("SIZE", "8").current_dir("/data");
    blocking_program(name, main).nodes(1..=1).setup(setup).init(["sh", "-c", INITDB]).survival(AllReturn)
}

/// Returns a case with one fault on the first node in each second.
fn with_faults(scenario: &Scenario, faults: &[Fault]) -> Case {
    let mut case = run::calm_case(scenario);
    case.plan.heal.at_ns = Time::from_duration(10 * SECOND);
    let item = |(id, fault): (u32, &Fault)| {
        Item::at(Time::from_duration(id * SECOND), *fault, Target::Node(case.nodes[0]))
            .lasting_ns(1_000_000)
            .with_id(id)
    };
    case.plan.items = (1..).zip(faults).map(item).collect();
    case
}

/// Returns the lines that the programs have printed.
fn printed(run: &run::Run) -> Vec<&str> {
    run.lines.iter().map(String::as_str).filter(|line| !line.contains(" sim: ")).collect()
}

fn panic_of(build: impl FnOnce() + panic::UnwindSafe) -> String {
    *panic::catch_unwind(build).unwrap_err().downcast::<String>().unwrap()
}

#[test]
fn init_prepares_each_new_disk_and_is_no_start_of_the_program() {
    let scenario = database("init").build();
    let run = run::case(&scenario, &with_faults(&scenario, &[Fault::Crash, Fault::Wipe]));
    run.assert_passed();
    let start = |number| format!("n1 start {number} with [\"--serve\"]");
    assert_eq!(printed(&run), ["n1 initialised", &start(1), &start(2), "n1 initialised", &start(3)]);
}

#[test]
fn no_fault_strikes_init_after_a_cold_start() {
    let cold = Plans::weighted([(PlanStyle::Cold, 1)]);
    database("cold").plans(cold).scenario(|builder| default_seeds(builder, effort(4, 100))).check();
}

#[test]
fn failed_init_is_a_violation() {
    let run = run::calmly(database("broken").init(["sh", "-c", "echo no space; exit 3"]));
    assert_eq!(run.violation().signature, "broken::init");
    assert_eq!(run.violation().message(), "n1 ran its `init`, which called exit(3) after the line \"no space\"");
}

/// The service would fail before its database is ready, and the client before the service is.
fn shop(name: &str) -> Program<(), squall_async::EachGroup> {
    let db = Group::blocking("db", 1..=1, |_| {
        thread::sleep(3 * SECOND);
        let _listener = TcpListener::bind("0.0.0.0:5432").unwrap();
        println!("accepts connections");
        idle();
    });
    let api = Group::blocking("api", 1..=1, |node| -> io::Result<()> {
        std::net::TcpStream::connect("db:5432")?;
        let _private = TcpListener::bind("127.0.0.1:80").map(drop);
        thread::sleep(SECOND);
        let _listener = TcpListener::bind("0.0.0.0:80")?;
        println!("start {}", node.boot());
        while !node.is_healed() {
            thread::sleep(SECOND / 10);
        }
        println!("sees the heal");
        idle();
        Ok(())
    });
    let client = async |client: ProgramContext| {
        tokio::net::TcpStream::connect("api:80").await.unwrap();
        println!("start {} with {} calls", client.boot(), client.calls().len());
        client.final_call().await;
        tokio::time::sleep(SECOND).await;
    };
    cluster(name, [api.after("db").ready_port(80), db.ready("accepts")]).clients(1..=1, client).operations(7..=7)
}

#[test]
fn groups_start_in_their_order_and_clients_after_the_warm_up() {
    let run = run::calmly(shop("order"));
    run.assert_passed();
    assert_eq!(printed(&run), ["n2 accepts connections", "n1 start 1", "c1 start 1 with 7 calls", "n1 sees the heal"]);
    assert!(run.outcome.plan_time(Time::from_duration(4 * SECOND)) == Time::ZERO, "{:?}", run.outcome);
}

#[test]
fn clients_of_a_cold_start_wait_for_each_group() {
    let run = run::calmly(shop("cold_order").plans(Plans::weighted([(PlanStyle::Cold, 1)])));
    run.assert_passed();
    assert!(printed(&run).contains(&"c1 start 1 with 7 calls"), "{:?}", run.lines);
}

#[test]
fn warm_up_names_the_node_that_is_not_ready_in_time() {
    let run = run::calmly(shop("slow").recover_within(2 * SECOND));
    assert_eq!(run.violation().signature, "sim::not_ready");
    let expected =
        "the cluster did not get ready within 2s, without any fault: n2 printed no line that matches `ready`";
    assert_eq!(run.violation().message(), expected);
}

#[test]
fn node_must_get_ready_again_after_the_heal() {
    let main = |node: ProgramContext| {
        let _listener = TcpListener::bind(("0.0.0.0", 79 + node.boot() as u16)).unwrap();
        idle();
    };
    let scenario = blocking_program("again", main).nodes(1..=1).ready_port(80).survival(AllReturn).build();
    let run = run::case(&scenario, &with_faults(&scenario, &[Fault::Crash]));
    assert_eq!(run.violation().signature, "again::recovery");
    let expected = "n1 did not listen on port 80 again (it last opened port 81) within 60";
    assert!(run.violation().message().starts_with(expected), "{:?}", run.violation());
}

#[test]
fn declared_exit_code_restarts_the_node() {
    let main = |node: ProgramContext| {
        println!("start {}", node.boot());
        (node.boot() > 2).then(idle).ok_or("no database")
    };
    let with_code =
        |name, code| run::calmly(cluster(name, [Group::blocking("api", 1..=1, main).restart_codes([code])]));
    let run = with_code("declared", 1);
    run.assert_passed();
    assert_eq!(printed(&run).last(), Some(&"n1 start 3"));
    assert_eq!(with_code("undeclared", 2).violation().signature, "sim::stopped");
}

#[test]
fn declared_exit_code_does_not_excuse_a_crash_loop() {
    let main = |_| -> Result<(), &str> {
        let _listener = TcpListener::bind("0.0.0.0:80").unwrap();
        thread::sleep(SECOND / 2);
        Err("no database")
    };
    let api = Group::blocking("api", 1..=1, main).ready_port(80).restart_codes([1]);
    let run =
        run::calmly(cluster("looping", [api]).recover_within(10 * SECOND).scenario(|it| it.safety(SECOND..=SECOND)));
    assert_eq!(run.violation().signature, "looping::recovery");
    assert!(run.violation().message().starts_with("n1 did not stay up (it last "), "{:?}", run.violation());
}

#[test]
fn given_seeds_refuse_a_second_build_whose_nodes_capture_values() {
    let plain = || blocking_program("plain", |_| idle()).nodes(1..=1).without_restarts().time(SECOND).build();
    let capturing =
        |limit: u64| blocking_program("capturing", move |_| (limit > 0).then(idle).ok_or("no limit")).build();
    let ([_, plain], [_, again]) = ([plain(), plain()], [capturing(1), capturing(2)]);
    plain.try_check([1]).unwrap();
    assert!(again.try_check([1]).unwrap_err().to_string().contains("pass these by a `Setup` or a knob"));
}

#[test]
fn seeds_share_a_boot_and_differ_in_their_calls() {
    let program = |name| {
        let main = |_| {
            println!("ready with {:?}", std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), 1));
            idle();
        };
        let client = async |client: ProgramContext| println!("{}", client.calls()[0].below(u64::MAX, "key"));
        blocking_program(name, main).nodes(1..=1).ready("ready").clients(1..=1, client)
    };
    // The lower half of a seed is its boot seed.
    let lines = |scenario: &Scenario| {
        let without = Expansion { without: FaultKind::ALL.to_vec() };
        [1 << 32 | 7, 2 << 32 | 7].map(|seed| run::case(scenario, &scenario.spec().expand(Hex(seed), &without)).lines)
    };
    let [one, other] = lines(&program("shared").build());
    assert!(one[0] == other[0] && one[1] != other[1], "{one:?} {other:?}");
    let [one, other] = lines(&program("unshared").share_boots(false).build());
    assert_ne!(one[0], other[0]);
}

#[test]
fn campaign_with_snapshots_of_linked_nodes_repeats_its_seeds() {
    database("snapshots").ready("start").scenario(run::briefly).check();
}

#[test]
fn wrong_order_of_groups_is_refused() {
    let group = |name| Group::blocking(name, 1..=1, |_| idle());
    assert_eq!(
        panic_of(|| drop(cluster("order", [group("api").after("bd"), group("db")]))),
        "scenario `order`: group \"api\" starts after \"bd\": expected one of api, db"
    );
    assert_eq!(
        panic_of(|| drop(cluster("order", [group("api").after("db"), group("db").after("api"), group("log")]))),
        "scenario `order`: the groups [\"api\", \"db\"] would wait for ever: expected no circle in `after`"
    );
}

fn give_up_after_a_restart(node: ProgramContext) -> Result<(), &'static str> {
    if node.boot() > 1 {
        println!("the lock file is empty");
    }
    (node.boot() == 1).then(idle).ok_or("cannot start")
}

fn locked(name: &str) -> Program<(), AllReturn> {
    blocking_program(name, give_up_after_a_restart).nodes(1..=1).survival(AllReturn)
}

fn stopped() -> KnownFailure {
    KnownFailure::new("sim::stopped", "An operator removes it.")
}

#[test]
fn known_failure_changes_no_run() {
    let failure = stopped().output("bogus").output("lock file").message("cannot start").fault(FaultKind::Crash);
    let (known, plain) = (locked("known").known("lock", failure).build(), locked("known").build());
    let case = with_faults(&plain, &[Fault::Crash]);
    assert_eq!(run::case(&known, &case).outcome.digest, run::case(&plain, &case).outcome.digest);
    assert_eq!(known.spec().expand(Hex(1), &Expansion::default()), plain.spec().expand(Hex(1), &Expansion::default()));
}

/// Few seeds have the failure, because a check fails if all of its seeds end at a known one.
#[test]
fn known_failure_lets_the_check_pass() {
    let main =
        |node: ProgramContext| (node.knob("unlocks") > 0).then(idle).map_or_else(|| give_up_after_a_restart(node), Ok);
    let program = blocking_program("accepted", main).nodes(1..=1).survival(AllReturn);
    let accepted = program.known("lock", stopped().output("bogus").output("lock file"));
    accepted.scenario(|it| run::briefly(it).knob("unlocks", 0..=2).allow(HealthCheck::NothingHappened)).check();
}

#[test]
fn failure_that_misses_one_condition_is_not_known() {
    let program = locked("unknown")
        .known("output", stopped().output("bogus").message("cannot start"))
        .known("message", stopped().output("lock file").message("no space"))
        .known("fault", stopped().output("lock file").fault(FaultKind::Wipe))
        .known("property", KnownFailure::new("panic", "It is harmless.").output("lock file"));
    let Some((text, _)) = report::of_check(&program.build()) else { return };
    assert!(text.contains("sim: FAILED unknown  sim::stopped"), "{text}");
}

#[test]
fn mistake_in_a_known_failure_is_refused() {
    let refusal = |failure| panic_of(|| drop(locked("mistaken").known("lock", failure).build()));
    for (failure, expected) in [
        (KnownFailure::new("stoped", "Why.").output("lock"), "no property is called `stoped`: expected one of "),
        (KnownFailure::new("stopped", " ").output("lock"), "expected a reason that is not empty"),
        (stopped(), "expected a text in `message` or `output`"),
        (stopped().output("lock").output(""), "expected no empty text"),
    ] {
        let line = refusal(failure);
        assert!(line.starts_with(&format!("scenario `mistaken`: known failure \"lock\": {expected}")), "{line}");
    }
    drop(locked("assertion").known("lock", KnownFailure::new("assert.kept", "Why.")).build());
}

#[test]
fn failure_on_the_remains_of_a_first_start_points_to_init() {
    const SCRIPT: &str = "test -e /db || (: > /db; sync; sleep 5; echo whole > /db); test -s /db && exec sleep 1000";
    let scenario = executable("script", "/bin/sh")
        .nodes(1..=1)
        .setup(|_| Setup::new().args(["-c", SCRIPT]))
        .clients(1..=1, async |_| {})
        .survival(AllReturn)
        .build();
    let run = run::case(&scenario, &with_faults(&scenario, &[Fault::Crash]));
    assert_eq!(run.violation().signature, "sim::stopped");
    assert!(run.lines.last().is_some_and(|line| line.contains("move this command to `init`")), "{:?}", run.lines);
}
