//! Scripts for programs and executables, and the clients that take their steps.

use std::io::{self, Write};
use std::time::Duration;
use std::{fs, future, panic};

use serde::{Deserialize, Serialize};
use sim::{End, RunOptions};
use squall_async::oracle::linearizability::Answer;
use squall_async::{
    Fact, FaultKind, Faults, Group, Hosted, NodeId, Program, ProgramContext, Scenario, Script, Setup, cluster,
    executable, fact, program, reached,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{Instant, sleep, timeout};

use crate::run::{self, briefly};

const SECOND: Duration = Duration::from_secs(1);
const N1: NodeId = NodeId::node(1);

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    NeverSyncs,
}

#[derive(Clone, PartialEq, Debug, Hash, Serialize, Deserialize)]
struct Count(u8);

impl Fact for Count {}

/// Responds to each byte with the number of all bytes so far. It takes a second to start, and keeps its count on disk.
async fn server(flaw: Flaw) -> io::Result<()> {
    let mut log = fs::OpenOptions::new().create(true).append(true).open("/log")?;
    fs::File::open("/")?.sync_all()?;
    let mut count = log.metadata()?.len() as u8;
    sleep(SECOND).await;
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    println!("listens with {count}");
    reached("listens");
    loop {
        let (mut stream, _) = listener.accept().await?;
        while let Ok(byte) = stream.read_u8().await {
            log.write_all(&[byte])?;
            if flaw != Flaw::NeverSyncs {
                log.sync_all()?;
            }
            count += 1;
            fact(&Count(count));
            _ = stream.write_u8(count).await;
        }
    }
}

fn counter(name: &str, flaw: Flaw) -> Program {
    program(name, move |_| server(flaw)).nodes(1..=1)
}

async fn connect() -> io::Result<TcpStream> {
    TcpStream::connect("n1:80").await
}

async fn count(stream: &mut TcpStream) -> io::Result<u8> {
    stream.write_u8(1).await?;
    stream.read_u8().await
}

async fn counts_once(client: ProgramContext) -> io::Result<()> {
    client.wait_for_label(2 * SECOND, "listens").await;
    assert_eq!(count(&mut connect().await?).await?, 1);
    Ok(())
}

async fn counts_across_restart(client: ProgramContext) -> io::Result<()> {
    counts_once(client.clone()).await?;
    client.inject("cut off n1");
    assert!(timeout(SECOND, connect()).await.is_err());
    client.repair();
    client.restart(N1);
    client.wait_for_label(2 * SECOND, "listens").await;
    assert_eq!(count(&mut connect().await?).await?, 2, "the count is lost");
    Ok(())
}

fn restarts_after_client(sim: &mut Script<'_, Hosted>) {
    sim.wait_for_clients(5 * SECOND);
    assert_eq!(sim.node(N1).fact(), Some(Count(1)));
    sim.restart(N1);
    assert_eq!((sim.node(N1).fact::<Count>(), sim.node(N1).output()), (None, ""));
    sim.wait_for_label(2 * SECOND, "listens");
    assert_eq!(sim.node(N1).output(), "listens with 1\n", "the count is lost");
}

#[track_caller]
fn passes(scenario: &Scenario) {
    scenario.try_check(0..10).unwrap_or_else(|error| panic!("{error}"));
}

/// Asserts that a seed violates this property, and that its shrunk case replays. Returns the report.
#[track_caller]
fn fails(scenario: &Scenario, signature: &str, fixed: Option<&Scenario>) -> String {
    let error = scenario.try_check(0..20).expect_err("a seed fails");
    let failure = error.failure().unwrap_or_else(|| panic!("{error}"));
    assert_eq!(failure.finding.signature, signature, "{error}");
    let mut case = failure.stored.case.clone();
    assert_eq!(scenario.run(&case, &mut RunOptions::default()).unwrap().digest, failure.digest);
    if let Some(fixed) = fixed {
        fixed.name().clone_into(&mut case.scenario);
        assert_eq!(
            fixed.run(&case, &mut RunOptions::default()).unwrap().end,
            End::Passed,
            "the shrinker has broken it"
        );
    }
    error.to_string()
}

#[track_caller]
fn assert_has(report: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(report.contains(part), "expected {part:?} in\n{report}"));
}

#[test]
fn script_of_a_correct_program_passes_a_whole_check() {
    counter("driven", Flaw::None).clients(1..=1, counts_once).script(restarts_after_client).scenario(briefly).check();
    counter("told", Flaw::None).client_script(counts_across_restart).scenario(briefly).check();
}

#[test]
fn script_finds_a_lost_write_and_its_case_replays() {
    let [broken, fixed] = [("broken", Flaw::NeverSyncs), ("fixed", Flaw::None)]
        .map(|(name, flaw)| counter(name, flaw).clients(1..=1, counts_once).script(restarts_after_client).build());
    let report = fails(&broken, "broken::script", Some(&fixed));
    assert_has(&report, &["the script failed at ", "scripts.rs:", "the count is lost", "s crash n1"]);
}

#[test]
fn client_finds_a_lost_write_and_its_case_replays() {
    let [broken, fixed] = [("broken", Flaw::NeverSyncs), ("fixed", Flaw::None)]
        .map(|(name, flaw)| counter(name, flaw).client_script(counts_across_restart).build());
    let report = fails(&broken, "sim::panic", Some(&fixed));
    assert_has(&report, &["the count is lost", "script: at ", "s cut off n1 until ", "s crash n1"]);
}

#[test]
fn trace_has_each_step_of_a_client_with_its_place() {
    let run = run::seed(counter("traced", Flaw::None).client_script(counts_across_restart), 1);
    run.assert_passed();
    let steps = run.lines.iter().filter_map(|line| line.strip_prefix("c1 sim: ")?.split_once(" ("));
    let (steps, places): (Vec<_>, Vec<_>) = steps.unzip();
    assert_eq!(steps, ["inject `cut off n1`", "repair", "restart n1"]);
    assert!(places.iter().all(|place| place.contains("it/scripts.rs:")), "{places:?}");
}

#[test]
fn each_step_of_a_client_is_in_force_when_its_call_returns_and_takes_no_time() {
    async fn story(client: ProgramContext) -> io::Result<()> {
        client.wait_for_label(2 * SECOND, "listens").await;
        let mut stream = connect().await?;
        for (sum, fault) in (1..).zip(["clog c1->n1", "pause n1", "stall the disk of n1", "silence n1->c1"]) {
            let start = Instant::now();
            client.inject(fault);
            assert!(start.elapsed() < Duration::from_millis(1));
            assert!(timeout(SECOND, count(&mut stream)).await.is_err(), "{fault}");
            client.end_fault(fault);
            assert_eq!(stream.read_u8().await?, sum);
        }
        client.inject("reset the session c1->n1");
        assert_eq!(stream.write_u8(0).await.unwrap_err().kind(), io::ErrorKind::ConnectionReset);
        client.inject("stop n1");
        assert_eq!(connect().await.unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
        let start = Instant::now();
        client.inject("pause c1 for 3s");
        assert!(start.elapsed() >= 3 * SECOND - Duration::from_millis(1));
        Ok(())
    }
    passes(&counter("at-once", Flaw::None).client_script(story).build());
}

#[test]
fn client_that_never_ends_fails_its_test() {
    /// The server acknowledges the request and dies, so no segment ever tells the client.
    async fn is_stranded(client: ProgramContext) -> io::Result<()> {
        client.wait_for_label(2 * SECOND, "listens").await;
        let mut stream = connect().await?;
        count(&mut stream).await?;
        sleep(SECOND).await;
        client.inject("wipe n1");
        stream.read_u8().await.map(drop)
    }
    /// Responses are no excuse.
    async fn goes_on(client: ProgramContext) {
        loop {
            client.calls()[0].record((), async { Answer::Returned(()) }).await;
            sleep(SECOND).await;
        }
    }
    let stranded = counter("stranded", Flaw::None).client_script(is_stranded).build();
    let endless = counter("endless", Flaw::None).client_script(goes_on).build();
    let unawaited =
        counter("unawaited", Flaw::None).clients(1..=1, is_stranded).script(|sim| sim.run(5 * SECOND)).build();
    assert_has(&fails(&stranded, "stranded::script", None), &["it/scripts.rs:", "c1 did not end within 300s"]);
    assert_has(&fails(&endless, "endless::script", None), &["c1 did not end within 300s"]);
    assert_has(&fails(&unawaited, "unawaited::recovery", None), &["c1 did not end"]);
}

#[test]
fn label_from_before_the_last_step_ends_no_wait() {
    let of_script = counter("script", Flaw::None).script(|sim| {
        sim.run(2 * SECOND);
        sim.wait_for_label(Duration::ZERO, "listens");
        sim.inject("crash n1");
        sim.wait_for_label(5 * SECOND, "listens");
    });
    let of_client = counter("client", Flaw::None).client_script(async |client| {
        sleep(2 * SECOND).await;
        client.wait_for_label(Duration::ZERO, "listens").await;
        client.inject("crash n1");
        client.wait_for_label(5 * SECOND, "listens").await;
    });
    let (of_script, of_client) = (of_script.build(), of_client.build());
    for report in [fails(&of_script, "script::script", None), fails(&of_client, "sim::stopped", None)] {
        assert_has(&report, &["it/scripts.rs:", "no process reached `listens` within 5s"]);
    }
}

#[test]
fn step_of_another_task_hides_no_label_from_a_wait() {
    async fn story(client: ProgramContext) {
        let other = async {
            tokio::time::sleep(Duration::from_millis(3)).await;
            squall_async::reached("between two polls");
            client.repair();
        };
        tokio::join!(client.wait_for_label(SECOND, "between two polls"), other);
    }
    run::seed(program("waits", |_| future::pending::<()>()).nodes(1..=1).client_script(story), 1).assert_passed();
}

#[test]
fn mistake_of_a_client_is_one_line_and_no_failure() {
    let idle = |name| program(name, |_| future::pending::<()>()).nodes(1..=1);
    let mistakes = [
        (
            idle("misspelt").client_script(async |client| client.inject("cut of n1")),
            "cannot inject `cut of n1`: expected a fault such as `cut off n1`",
        ),
        (
            idle("absent").client_script(async |client| client.restart(NodeId::node(2))),
            "cannot restart n2: this seed has no n2, only n1, c1",
        ),
        (
            idle("unscripted").clients(1..=1, async |client| client.repair()),
            "c1 cannot repair: expected a client of a test with `client_script` or `script`",
        ),
        (
            program("of-node", async |node| node.repair()).nodes(1..=1).script(|sim| sim.run(SECOND)),
            "n1 cannot repair: expected a client",
        ),
        (
            idle("late").script(|_| {}).clients(1..=1, async |client| {
                client.final_call().await;
                client.inject("crash n1");
            }),
            "no fault can follow `heal`",
        ),
        (
            idle("paused").client_script(async |client| {
                client.inject("pause n1");
                client.inject("gracefully stop n1");
            }),
            "pause n1` is still in force",
        ),
        (idle("alone").script(|sim| sim.wait_for_clients(SECOND)), "this seed has no client to wait for"),
    ];
    for (scenario, reason) in mistakes.map(|(program, reason)| (program.build(), reason)) {
        let error = scenario.try_check([1]).unwrap_err();
        let line = error.to_string();
        assert!(error.failure().is_none() && !line.contains('\n'), "{line}");
        assert_has(&line, &["a mistake in the test: ", "it/scripts.rs:", reason]);
    }
}

#[test]
fn builder_refuses_to_replace_a_script() {
    type Change = fn(Program) -> Program;
    let mistakes: [(Change, &str); 4] = [
        (|it| it.client_script(counts_once).clients(1..=1, counts_once), "either `clients` or `client_script`"),
        (|it| it.clients(1..=1, counts_once).client_script(counts_once), "either `clients` or `client_script`"),
        (|it| it.client_script(counts_once).script(restarts_after_client), "received two"),
        (|it| it.script(restarts_after_client).client_script(counts_once), "received two"),
    ];
    for (change, reason) in mistakes {
        let payload = panic::catch_unwind(|| drop(change(counter("twice", Flaw::None)))).unwrap_err();
        let text = payload.downcast_ref::<String>().map(String::as_str).or(payload.downcast_ref().copied());
        assert_has(text.unwrap(), &[reason]);
    }
}

#[test]
fn script_and_clients_begin_after_the_warm_up_and_know_the_names_of_hosts() {
    let group = Group::new("db", 1..=1, |_| server(Flaw::None)).ready_port(80);
    let client = async |client: ProgramContext| -> io::Result<()> {
        assert_eq!(count(&mut connect().await?).await?, 1);
        client.inject("cut off db1");
        assert!(timeout(SECOND, connect()).await.is_err());
        Ok(())
    };
    let script = |sim: &mut Script<'_, Hosted>| {
        assert!(sim.now().as_duration() > SECOND);
        sim.wait_for_clients(5 * SECOND);
        sim.end_fault("cut off db1");
    };
    cluster("warm", [group]).clients(1..=1, client).script(script).scenario(briefly).check();
}

#[test]
fn graceful_stop_sends_sigterm_and_a_plain_one_never_does() {
    async fn node(_: ProgramContext) -> io::Result<()> {
        let mut terminate = signal(SignalKind::terminate())?;
        reached("waits");
        terminate.recv().await;
        reached("terminated");
        Ok(())
    }
    let [graceful, plain] = [("graceful", "gracefully stop n1"), ("plain", "stop n1")].map(|(name, fault)| {
        let script = move |sim: &mut Script<'_, Hosted>| {
            sim.wait_for_label(SECOND, "waits");
            sim.inject(fault);
            sim.wait_for_label(SECOND, "terminated");
        };
        program(name, node).nodes(1..=1).script(script).build()
    });
    passes(&graceful);
    for seed in 0..10 {
        let run = run::case(&plain, &plain.spec().expand(sim::Hex(seed), &sim::Expansion::default()));
        assert_has(&run.violation().message(), &["no process reached `terminated`"]);
    }
}

#[test]
fn random_faults_come_only_on_request() {
    let lossy = Faults::none().with(FaultKind::Loss);
    let [calm, lossy] = [("calm", None), ("lossy", Some(lossy))].map(|(name, faults)| {
        let program = counter(name, Flaw::None).client_script(counts_once);
        program.scenario(|builder| faults.into_iter().fold(builder, |builder, it| builder.faults(it))).build()
    });
    let disturbed = |scenario: &Scenario| {
        let cases = (0..50).map(|seed| scenario.spec().expand(sim::Hex(seed), &sim::Expansion::default()));
        cases.filter(|case| !case.plan.items.is_empty() || case.network.loss_ppm > 0).count()
    };
    assert_eq!(disturbed(&calm), 0);
    assert!(disturbed(&lossy) > 0);
    passes(&lossy);
}

#[test]
fn script_restarts_an_executable_and_reads_its_output() {
    let [broken, fixed] = [("broken", "true"), ("fixed", "sync")].map(|(name, sync)| {
        let shell = format!("test -s /mark && echo old; echo 1 > /mark; {sync}; echo started; exec sleep 1000");
        let script = |sim: &mut Script<'_, Hosted>| {
            sim.wait_for_node(SECOND, |node| node.output() == "started\n");
            sim.restart(N1);
            sim.run_until(5 * SECOND, |nodes| nodes[0].output().contains("started"));
            assert_eq!(sim.node(N1).output(), "old\nstarted\n");
        };
        executable(name, "sh").nodes(1..=1).setup(move |_| Setup::new().args(["-c", &shell])).script(script).build()
    });
    passes(&fixed);
    assert_has(&fails(&broken, "broken::script", Some(&fixed)), &["left: \"started\\n\"", "s crash n1"]);
}

#[test]
fn closure_sees_the_facts_of_nodes_without_a_script() {
    let [broken, fixed] = [("broken", 0), ("fixed", 1)].map(|(name, most)| {
        let client = async |_| -> io::Result<()> {
            sleep(2 * SECOND).await;
            count(&mut connect().await?).await.map(drop)
        };
        let holds = move |nodes: &[&Hosted]| nodes.iter().all(|node| node.fact().is_none_or(|Count(it)| it <= most));
        let program = counter(name, Flaw::None).clients(1..=1, client);
        program.scenario(|builder| builder.faults(Faults::none()).always("few", holds)).build()
    });
    passes(&fixed);
    fails(&broken, "broken::few", Some(&fixed));
}

#[test]
fn script_reads_virtual_time_from_the_standard_library() {
    let program = squall_async::blocking_program("timed", |_| std::thread::sleep(Duration::MAX)).nodes(1..=1);
    let timed = program.script(|sim| {
        let started = std::time::Instant::now();
        sim.run(Duration::from_secs(7));
        assert_eq!(started.elapsed(), Duration::from_secs(7));
    });
    timed.build().try_check([1]).unwrap();
}
