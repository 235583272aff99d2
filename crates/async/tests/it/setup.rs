//! The set-up of services: arguments, variables, files, knobs and groups.

use std::collections::BTreeSet;
use std::net::ToSocketAddrs;
use std::panic::{self, AssertUnwindSafe};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, fs, io, thread};

use effort::effort;
use sim::{
    Damage, Event, Expansion, Hex, Item, ItemOutcome, NOT_SIMULATED, Observed, Permission, Recoverable, Strike,
    Survival, Target,
};
use squall_async::{
    AllReturn, Case, EachGroup, Fault, FaultKind, Faults, Group, HealthCheck, Host, NodeId, Program, ProgramContext,
    Scenario, Setup, Time, Vocabulary, blocking_program, cluster, reached,
};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::{report, run};

/// Answers each connection with its settings.
mod db {
    use std::io::Write;
    use std::net::TcpListener;
    use std::{env, fs, io};

    pub fn main() -> io::Result<()> {
        let arguments: Vec<String> = env::args().collect();
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let ["db", "--name", name, "--config", config] = arguments[..] else { panic!("bad usage: {arguments:?}") };
        let answer = format!("{name}, {}, {}", env::var("RUST_LOG").unwrap(), fs::read_to_string(config)?);
        let listener = TcpListener::bind("0.0.0.0:5432")?;
        loop {
            // A client that has gone is no reason to stop.
            let _ = listener.accept().and_then(|(mut stream, _)| stream.write_all(answer.as_bytes()));
        }
    }
}

/// Connects each client to the next of the addresses in its arguments.
mod proxy {
    use std::{env, io};

    use tokio::net::{TcpListener, TcpStream};

    pub async fn run() -> io::Result<()> {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        for address in env::args().skip(1).collect::<Vec<_>>().into_iter().cycle() {
            let Ok((mut client, _)) = listener.accept().await else { continue };
            tokio::spawn(async move { tokio::io::copy(&mut TcpStream::connect(address).await?, &mut client).await });
        }
        Ok(())
    }
}

async fn client(client: ProgramContext) {
    let settings = |db: &Host| format!("{}, info, cache = {}", db.name, client.knob("cache"));
    let expected: Vec<String> = client.members("db").iter().map(settings).collect();
    let ask = async || {
        let mut answer = String::new();
        TcpStream::connect(env::var("SHOP").unwrap()).await?.read_to_string(&mut answer).await?;
        io::Result::Ok(answer)
    };
    loop {
        let is_final = client.is_healed();
        if let Ok(Ok(answer)) = timeout(Duration::from_millis(300), ask()).await {
            // A fault can cut an answer short.
            assert!(expected.iter().any(|whole| whole.starts_with(&answer)), "{answer}");
            if is_final && expected.contains(&answer) {
                return reached("answered_after_heal");
            }
        }
        sleep(Duration::from_millis(200)).await;
    }
}

#[rustfmt::skip] // The guide shows this function.
fn shop() -> Program<(), EachGroup> {
    let db = Group::blocking("db", 3..=5, |_| db::main()).setup(|node| {
        Setup::new()
            .args(["--name", &node.host().name, "--config", "/etc/db.toml"])
            .env("RUST_LOG", "info")
            .file("/etc/db.toml", format!("cache = {}", node.knob("cache")))
    });
    let proxy = Group::new("proxy", 2..=2, |_| proxy::run())
        .setup(|node| Setup::new().args(node.members("db").iter().map(|db| format!("{}:5432", db.name))))
        .survival(AllReturn);
    cluster("shop", [db, proxy])
        .clients(1..=2, client)
        .client_setup(|_| Setup::new().env("SHOP", "proxy:80"))
        .scenario(|builder| builder.knob("cache", 1..=64))
}

#[test]
fn clients_reach_a_configured_service_through_proxies_under_faults() {
    let scenario = shop().build();
    let (mut crashes, seeds) = (0, effort(8, 30));
    for seed in 0..seeds {
        let case = scenario.spec().expand(Hex(seed), &Expansion::default());
        let run = run::case(&scenario, &case);
        run.assert_passed();
        let answered = run.outcome.reached.get("answered_after_heal").copied().unwrap_or(0);
        assert!(answered >= case.workload.clients.len() as u64, "seed {seed}");
        crashes += run.outcome.faults[&FaultKind::Crash].fired;
    }
    assert!(crashes > seeds, "{crashes}");
}

/// Returns a program that runs a function, and then waits.
fn once(act: impl Fn(ProgramContext) + Send + Sync + 'static) -> impl Fn(ProgramContext) + Send + Sync + 'static {
    move |node| {
        act(node);
        loop {
            thread::park();
        }
    }
}

fn single(name: &str, act: impl Fn(ProgramContext) + Send + Sync + 'static) -> Program {
    blocking_program(name, once(act)).nodes(1..=1)
}

fn idle(name: &str, count: std::ops::RangeInclusive<u16>) -> Group {
    Group::blocking(name, count, once(drop))
}

/// Returns a case with these faults, 200 ms apart. Each lasts for `lasts_ms`.
fn case_with(scenario: &Scenario, lasts_ms: u64, faults: &[(Fault, u16)]) -> Case {
    let mut case = run::calm_case(scenario);
    case.plan.heal.at_ns = Time::from_nanos(5_000_000_000);
    let item = |((fault, node), id): (&(Fault, u16), u32)| {
        Item::at(Time::from_nanos(u64::from(id) * 200_000_000), *fault, Target::Node(NodeId::node(*node)))
            .lasting_ns(lasts_ms * 1_000_000)
            .with_id(id)
    };
    case.plan.items = faults.iter().zip(1..).map(item).collect();
    case
}

/// Runs this test again, alone, through a shell that first runs `prelude`. Returns its output, or nothing in that second process.
fn again(prelude: &str) -> Option<String> {
    if env::var_os("ALONE").is_some() {
        return None;
    }
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("{prelude}\nexec \"$@\""), "sh"]).arg(env::current_exe().unwrap());
    let output = shell.args([thread::current().name().unwrap(), "--exact", "--nocapture"]).env("ALONE", "1").output();
    let output = output.unwrap();
    assert!(output.status.success(), "{output:?}");
    Some(
        String::from_utf8(output.stdout)
            .unwrap()
            .lines()
            .filter_map(|line| line.split_once("> "))
            .map(|(_, line)| format!("{line}\n"))
            .collect(),
    )
}

fn print_arguments(_: ProgramContext) {
    let arguments: Vec<String> = env::args().collect();
    assert_eq!(os::arguments(), arguments.iter().map(|argument| argument.as_bytes()).collect::<Vec<_>>());
    println!("{arguments:?}");
}

#[test]
fn program_without_a_setup_has_only_its_name() {
    assert_eq!(run::calmly(single("arguments", print_arguments)).lines, [r#"n1 ["arguments"]"#]);
}

/// The test above has another program under the same name.
#[test]
fn each_boot_has_its_own_arguments() {
    let program = single("arguments", |node| {
        print!("boot ");
        print_arguments(node);
    });
    let setup =
        |node: &ProgramContext| Setup::new().args(["", "é b"]).arg(format!("{} {}", node.boot(), node.is_healed()));
    let scenario = program.setup(setup).survival(AllReturn).build();
    let expected = [r#"n1 boot ["arguments", "", "é b", "1 false"]"#, r#"n1 boot ["arguments", "", "é b", "2 false"]"#];
    assert_eq!(run::case(&scenario, &case_with(&scenario, 1, &[(Fault::Crash, 1)])).lines, expected);
}

#[test]
fn program_gets_the_most_arguments() {
    let program = single("most_arguments", |_| println!("{} {:?}", env::args().count(), env::args().next_back()));
    let run = run::calmly(program.setup(|_| Setup::new().args((1..=1_000).map(|number| number.to_string()))));
    assert_eq!(run.lines, [r#"n1 1001 Some("1000")"#]);
}

#[test]
fn program_sees_few_variables_of_the_host() {
    if let Some(seen) = again("export SECRET=1 PASSED=2 HOME=/mine RUST_KEPT=3 RUST_LOG=host CARGO_KEPT=4") {
        let (passed, others): (Vec<&str>, Vec<&str>) =
            seen.lines().partition(|line| line.starts_with("RUST_") || line.starts_with("CARGO_"));
        let expected = [
            "ANTITHESIS_SDK_LOCAL_OUTPUT=/dev/assertions",
            "EMPTY=",
            "HOME=/",
            "HOSTNAME=n1",
            "MALLOC_ARENA_MAX=1",
            "OPENSSL_ia32cap=~0x4000000000000000",
            "PASSED=2",
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "TZ=a=b",
        ];
        assert_eq!(others, expected);
        assert!(["CARGO_KEPT=4", "RUST_KEPT=3", "RUST_LOG=debug"].iter().all(|line| passed.contains(line)), "{seen}");
        return assert!(!seen.contains("RUST_LOG=host"), "{seen}");
    }
    let program = single("variables", |_| {
        let variables: Vec<String> = env::vars().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(os::variables(), variables.iter().map(|variable| variable.as_bytes()).collect::<Vec<_>>());
        variables.iter().for_each(|variable| println!("> {variable}"));
    });
    let run = run::calmly(program.setup(|_| {
        let setup = Setup::new().envs([("RUST_LOG", "info"), ("EMPTY", ""), ("TZ", "a=b")]);
        setup.env("RUST_LOG", "debug").env("PASSED", env::var("PASSED").unwrap())
    }));
    run.assert_passed();
    run.lines.iter().for_each(|line| println!("{line}"));
}

#[test]
fn descriptors_of_the_shell_do_not_reach_a_node() {
    if let Some(plain) = again("") {
        assert_eq!(plain.lines().count(), 1);
        return assert_eq!(again("exec 3</dev/null 4</dev/null 5</dev/null"), Some(plain));
    }
    let run = run::calmly(single("descriptors", |_| {
        let real = fs::File::open(env!("CARGO_MANIFEST_PATH")).unwrap();
        println!("> {}", std::os::fd::AsRawFd::as_raw_fd(&real));
    }));
    run.lines.iter().for_each(|line| println!("{line}"));
}

#[test]
fn initial_files_are_durable_and_return_only_after_a_wipe() {
    let program = single("initial_files", |node| {
        let read = |path| fs::read_to_string(path).ok();
        let empty = fs::read_dir("/srv/squall/empty").unwrap().count();
        println!("{:?} {:?} {empty}", read("/srv/squall/changed"), read("/srv/squall/removed"));
        if node.boot() == 2 {
            fs::write("/srv/squall/changed", "new").unwrap();
            fs::remove_file("/srv/squall/removed").unwrap();
            for path in ["/srv/squall/changed", "/srv/squall"] {
                fs::File::open(path).unwrap().sync_all().unwrap();
            }
        }
    });
    let program = program.survival(AllReturn).setup(|node| {
        let setup = Setup::new().file("/srv/squall/changed", "replaced").dir("/srv/squall/empty/");
        setup.file("/srv//squall/./changed", format!("of boot {}", node.boot())).file("/srv/squall/removed", *b"old")
    });
    let scenario = program.scenario(|builder| builder.faults(Faults::swarm().with(FaultKind::Wipe))).build();
    let mut case = case_with(&scenario, 1, &[(Fault::Crash, 1), (Fault::Crash, 1), (Fault::Wipe, 1)]);
    case.knobs.insert("sim.unsynced_kept_ppm".into(), 0);
    let expected = [
        r#"n1 Some("of boot 1") Some("old") 0"#,
        r#"n1 Some("of boot 1") Some("old") 0"#,
        r#"n1 Some("new") None 0"#,
        r#"n1 Some("of boot 4") Some("old") 0"#,
    ];
    assert_eq!(run::case(&scenario, &case).lines, expected);
    assert!(!fs::exists("/srv/squall").unwrap());
}

#[test]
fn working_folder_is_that_of_the_test_by_default() {
    let run = run::calmly(single("real_folder", |_| println!("{:?}", env::current_dir().unwrap())));
    assert_eq!(run.lines, [format!("n1 {:?}", env::current_dir().unwrap())]);
}

#[test]
fn relative_paths_start_in_the_working_folder() {
    let program = single("own_folder", |_| {
        let texts = ["etc/db.toml", "/srv/squall/etc/db.toml"].map(|path| fs::read_to_string(path).unwrap());
        println!("{:?} {texts:?}", env::current_dir().unwrap());
    });
    let run = run::calmly(program.setup(|_| Setup::new().file("etc/db.toml", "a").current_dir("/srv/squall")));
    assert_eq!(run.lines, [r#"n1 "/srv/squall" ["a", "a"]"#]);
}

#[test]
fn each_mistake_in_a_setup_gets_one_line() {
    let new = Setup::new;
    let mistakes = [
        (new().args(vec!["a"; 1_001]), "1001 arguments: expected at most 1000"),
        (new().arg("a\0"), r#"the argument "a\0": expected no NUL"#),
        (new().env("A", "\0"), r#"the variable "A=\0": expected no NUL"#),
        (new().env("A=B", ""), r#"the variable "A=B": expected a name that is not empty and has no `=`"#),
        (new().env("", "a"), r#"the variable "": expected a name that is not empty and has no `=`"#),
        (new().current_dir("data"), r#"the working directory "data": expected an absolute path"#),
        (new().file("a", ""), r#"the path "a": expected an absolute path, or a working directory from `current_dir`"#),
        (new().file("/a\0", ""), r#"the path "/a\0": expected no NUL"#),
        (new().file("/a/../b", ""), r#"the path "/a/../b": expected no `..`"#),
        (new().dir("/proc/a"), r#"the path "/proc/a": expected a place outside of /dev, /proc and /sys"#),
        (new().file("/a/", ""), r#"the file "/a/": expected no slash at the end; `dir` creates a directory"#),
        (
            new().file("/a/b/c", "").file("/a", ""),
            r#"the path "/a/b/c": expected a directory at "/a", which is a file"#,
        ),
        (new().file("/a", "").current_dir("/a"), r#"the path "/a/": expected a directory at "/a", which is a file"#),
        (
            (0..10_001).fold(new(), |all, name| all.dir(format!("/{name}"))),
            "10001 files and directories: expected at most 10000",
        ),
    ];
    for (setup, expected) in mistakes {
        let run = run::calmly(single("mistakes", drop).setup(move |_| setup.clone()));
        assert_eq!(run.violation().signature, NOT_SIMULATED);
        assert_eq!(run.violation().message(), format!("n1 has a set-up with {expected}"));
    }
}

#[test]
fn panic_of_a_setup_ends_the_check_without_a_stored_case() {
    let program = single("setup_panics", drop).setup(|node| Setup::new().arg(node.knob("cash").to_string()));
    let scenario = program.scenario(|builder| builder.knob("cache", 1..=2).knob("shards", 1..=2)).build();
    let Some((output, stored)) = report::of_check(&scenario) else { return };
    let line = "n1 has a set-up that panicked: the scenario has no knob `cash`: expected one of cache, shards\n";
    assert!(output.contains(line) && stored == 0, "{output}");
}

#[test]
fn unknown_group_is_a_panic_at_the_caller() {
    let run = run::calmly(single("unknown_group", |node| println!("{:?}", node.members("db"))));
    let explanation = &run.violation().message();
    assert!(explanation.contains("the scenario has no group `db`: it has none"), "{explanation}");
    assert!(explanation.contains("tests/it/setup.rs"), "{explanation}");
}

fn names<'a>(hosts: impl IntoIterator<Item = &'a Host>) -> String {
    hosts.into_iter().map(|host| host.name.as_str()).collect::<Vec<_>>().join(" ")
}

fn resolved(name: &str) -> Vec<String> {
    let addresses = (name, 0).to_socket_addrs().unwrap();
    addresses.filter(|address| address.is_ipv4()).map(|address| address.ip().to_string()).collect()
}

/// Returns a case without faults that has these nodes.
fn case_of(scenario: &Scenario, nodes: &[u16]) -> Case {
    let mut case = run::calm_case(scenario);
    case.nodes = nodes.iter().copied().map(NodeId::node).collect();
    case
}

#[test]
fn nodes_keep_their_groups_and_names_without_other_nodes() {
    let describe = |node: ProgramContext| {
        let (own, arguments) = (node.host(), env::args().collect::<Vec<_>>().join(" "));
        assert_eq!(resolved(&own.name), [own.address.to_string()]);
        assert_eq!(rustix::system::uname().nodename().to_str(), Ok(&*own.name));
        assert_eq!(names(node.nodes()), "db1 web1 web2 db4");
        assert_eq!(names(node.members("web")), "web1 web2");
        assert_eq!(resolved("n6"), resolved("db4"));
        // libc sorts them by their distance from the own address.
        assert_eq!(BTreeSet::from_iter(resolved("web")), ["10.0.0.3", "10.0.0.5"].map(String::from).into());
        println!("{:?}, {arguments}, {}, {}", node.group(), own.address_v6(), names(node.peers()));
    };
    let db = Group::blocking("db", 2..=4, once(describe)).setup(|_| Setup::new().arg("own"));
    let program = cluster("names", [db, Group::blocking("web", 1..=2, once(describe))]);
    let scenario = program.setup(|_| Setup::new().arg("common")).build();
    assert_eq!(scenario.spec().nodes, 3..=6);
    let run = run::case(&scenario, &case_of(&scenario, &[1, 3, 5, 6]));
    run.assert_passed();
    let expected = [
        "n1 sim: n1 is db1",
        r#"n1 Some("db"), db own, fd00::a00:1, db4"#,
        "n3 sim: n3 is web1",
        r#"n3 Some("web"), web common, fd00::a00:3, web2"#,
        "n5 sim: n5 is web2",
        r#"n5 Some("web"), web common, fd00::a00:5, web1"#,
        "n6 sim: n6 is db4",
        r#"n6 Some("db"), db own, fd00::a00:6, db1"#,
    ];
    assert_eq!(run.lines.iter().map(String::as_str).collect::<BTreeSet<_>>(), expected.into());
}

#[test]
fn name_of_a_group_resolves_to_all_its_nodes() {
    let web = Group::blocking("web", 1..=1, once(|_| println!("{:?}", resolved("db"))));
    let run = run::calmly(cluster("all_addresses", [web, idle("db", 2..=2)]));
    assert!(run.lines.contains(&r#"n1 ["10.0.0.2", "10.0.0.3"]"#.into()), "{:?}", run.lines);
}

#[test]
fn case_that_does_not_fit_the_groups_is_refused() {
    let scenario = cluster("misfits", [idle("db", 1..=2), idle("web", 1..=1)]).build();
    for (nodes, expected) in [
        (&[1, 3][..], "n1 is in a case with 0 nodes of the group `web`: expected at least 1"),
        (&[1, 2, 6], "n1 is in a case with n6, which belongs to no group: expected n1 = db1, n2 = web1, n3 = db2"),
    ] {
        assert_eq!(run::case(&scenario, &case_of(&scenario, nodes)).violation().message(), expected);
    }
}

#[test]
fn bad_groups_are_refused_at_once() {
    let refusal =
        |build: &dyn Fn()| *panic::catch_unwind(AssertUnwindSafe(build)).unwrap_err().downcast::<String>().unwrap();
    let long = "a".repeat(60);
    let names = ["", "Db", "1db", "my_db", "db-", "a.b", &long].map(|name| (name, "expected a host name"));
    let taken = ["n", "c", "n2", "localhost"].map(|name| (name, "are taken"));
    let clashing = ["web1", "web", "web12"].map(|name| (name, r#"differs from "web1" by more than digits"#));
    for (name, expected) in names.into_iter().chain(taken).chain(clashing) {
        let line = refusal(&|| drop(cluster("bad", [idle("web1", 1..=1), idle(name, 1..=1)])));
        assert!(line.starts_with(&format!("scenario `bad`: group {name:?}: ")) && line.contains(expected), "{line}");
    }
    assert!(refusal(&|| drop(cluster("bad", [idle("db", 0..=2)]))).ends_with("at least one node, received 0..=2"));
    assert!(refusal(&|| drop(cluster("bad", []))).ends_with("its groups have 0 nodes: expected 1 to 4095"));
    let large = || drop(cluster("bad", [idle("a", 1..=u16::MAX), idle("b", 1..=1)]));
    assert!(refusal(&large).ends_with("its groups have 65536 nodes: expected 1 to 4095"));
    let resized = || drop(cluster("bad", [idle("db", 1..=1)]).nodes(3..=3).build());
    assert!(refusal(&resized).ends_with("so it cannot have 3..=3: set the number in each group"));
}

#[test]
fn each_group_has_its_own_budget() {
    let groups = || [idle("db", 3..=3), idle("proxy", 2..=2).survival(AllReturn)];
    let struck = |scenario: Scenario| {
        let run = run::case(&scenario, &case_with(&scenario, 60_000, &[1, 2, 4, 5].map(|node| (Fault::Crash, node))));
        run.assert_passed();
        let fired = run.outcome.items.iter().map(|item| matches!(item, ItemOutcome::Fired(_)));
        (fired.collect::<Vec<_>>(), run.outcome.core.unwrap().iter().map(|id| id.number()).collect::<Vec<_>>())
    };
    let (fired, core) = struck(cluster("budgets", groups()).build());
    assert_eq!(fired, [true, false, true, true]);
    assert!(matches!(core[..], [1..=2, 2..=3, 4, 5]), "{core:?}");
    assert_eq!(struck(cluster("budgets", groups()).survival(AllReturn).build()), (vec![true; 4], vec![1, 2, 3, 4, 5]));
}

/// A budget that notes the processes whose events it sees, and `None` for the plan.
#[derive(Clone, Default)]
struct Watches(Arc<Mutex<BTreeSet<Option<NodeId>>>>);

impl Survival<Vocabulary> for Watches {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        self.0.lock().unwrap().insert((!matches!(observed.what, Event::Plan(_))).then_some(observed.node));
    }

    fn allows(&self, _: &Damage, _: &Strike<'_>) -> Permission {
        Permission::Fire
    }

    fn core(&self, damage: &Damage, _: u64) -> Vec<NodeId> {
        damage.nodes.iter().map(|node| node.id).collect()
    }

    fn recoverable(&self, _: &Damage) -> Recoverable {
        Recoverable::Yes
    }
}

#[test]
fn budget_of_a_group_sees_no_events_of_other_groups() {
    let budget = Watches::default();
    let program = cluster("watched", [idle("db", 1..=1), idle("proxy", 1..=1).survival(budget.clone())]);
    run::calmly(program.clients(1..=1, async |_| ())).assert_passed();
    assert_eq!(*budget.0.lock().unwrap(), [None, Some(NodeId::node(2)), Some(NodeId::client(1))].into());
}

/// The failure needs the last node of `db` and no proxy. A shrinker that knew only the total would remove the proxy.
#[test]
fn failure_is_shrunk_within_the_ranges_of_the_groups() {
    let db =
        Group::blocking("db", 2..=3, once(|node| assert!(node.host().name != "db3" || node.boot() == 1, "no restart")));
    let program = cluster("shrunk_groups", [db.survival(AllReturn), idle("proxy", 1..=1)]);
    let program = program.scenario(|builder| builder.allow(HealthCheck::NothingHappened));
    if env::var_os("CHECKED_SCENARIO").is_some() {
        return program.check();
    }
    let scenario = program.build();
    let (output, _) = report::of_check(&scenario).unwrap();
    for expected in [
        "sim: the nodes of shrunk_groups are n1 = db1, n2 = db2, n3 = proxy1, n4 = db3\n",
        "-> 1 faults, 4 -> 3 nodes",
        "n4 db3",
    ] {
        assert!(output.contains(expected), "{output}");
    }
    let files = fs::read_dir(report::corpus(&scenario).join(scenario.name())).unwrap().map(|file| file.unwrap().path());
    let case = files.filter(|path| path.extension().is_some_and(|extension| extension == "json"));
    let case: String = case.map(|path| fs::read_to_string(path).unwrap()).collect();
    assert!(case.split_whitespace().collect::<String>().contains(r#","n3","n4"],"network""#), "{case}");
}

#[test]
fn empty_folder_hides_a_real_one() {
    const TESTS: &str = env!("CARGO_MANIFEST_DIR");
    let main = async |_| {
        let names =
            |path: String| fs::read_dir(path).unwrap().map(|entry| entry.unwrap().file_name()).collect::<Vec<_>>();
        println!("{:?} {}", names(format!("{TESTS}/it")), fs::exists(format!("{TESTS}/../Cargo.toml")).unwrap());
        std::future::pending::<()>().await;
    };
    let setup = |_: &_| Setup::new().dir(TESTS).file(format!("{TESTS}/it/own"), "");
    assert_eq!(
        run::calmly(squall_async::program("hidden_folder", main).nodes(1..=1).setup(setup)).lines,
        [r#"n1 ["own"] true"#]
    );
}
