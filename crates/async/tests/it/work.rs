//! Clients get their work done, and a campaign without any is not green.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use std::{fs, io};

use sim::{End, Expansion, Hex, Outcome, RunOptions, UNANSWERED, UNREAD};
use squall_async::oracle::linearizability::model::counter::Operation;
use squall_async::oracle::linearizability::{Answer, Counter, Output};
use squall_async::{
    AllReturn, Case, ClientCall, Fault, Faults, Item, Program, ProgramContext, Scenario, Target, Time, When, program,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use crate::run;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Server {
    Durable,
    Forgetful,
    Late,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FinalRead {
    Yes,
    No,
}

/// Adds numbers. Its file has one byte for each unit.
async fn serve(server: Server) -> io::Result<()> {
    if server == Server::Late {
        sleep(Duration::from_secs(600)).await;
    }
    let file = fs::OpenOptions::new().create(true).append(true).open("/sum")?;
    fs::File::open("/")?.sync_all()?;
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        let Ok(Ok(added)) = timeout(Duration::from_millis(50), stream.read_u64()).await else { continue };
        let sum = file.metadata()?.len() + added;
        file.set_len(sum)?;
        if server == Server::Durable {
            file.sync_all()?;
        }
        _ = stream.write_u64(sum).await;
    }
}

/// Returns whether there was an answer.
async fn add(client: &ProgramContext, call: ClientCall, added: i64) -> bool {
    let answer = async {
        let Ok(mut stream) = TcpStream::connect(client.nodes()[0].at(80)).await else { return Answer::Rejected };
        _ = stream.write_i64(added).await;
        stream.read_i64().await.map_or(Answer::Unknown, |sum| Answer::Returned(Output::Found(Some(sum))))
    };
    let answer = async { timeout(Duration::from_millis(500), answer).await.unwrap_or(Answer::Unknown) };
    let answer = call.record(if added == 0 { Operation::Read } else { Operation::AddAndRead(added) }, answer).await;
    sleep(Duration::from_millis(20)).await;
    matches!(answer, Answer::Returned(_))
}

fn counter(name: &str, server: Server, final_read: FinalRead) -> Program<(), AllReturn> {
    let client = move |client: ProgramContext| async move {
        for call in client.calls() {
            add(&client, *call, 1).await;
        }
        while final_read == FinalRead::Yes && !add(&client, client.final_call().await, 0).await {}
    };
    program(name, move |_| serve(server)).nodes(1..=1).clients(2..=2, client).operations(20..=20).survival(AllReturn)
}

fn outcome(scenario: &Scenario, case: &Case) -> Outcome {
    scenario.run(case, &mut RunOptions::default()).expect("the case belongs to the scenario")
}

fn failure_of(check: impl FnOnce()) -> String {
    *catch_unwind(AssertUnwindSafe(check)).expect_err("the test fails").downcast().expect("a message")
}

fn count(outcome: &Outcome, label: &str) -> u64 {
    outcome.reached.get(label).copied().unwrap_or_default()
}

#[test]
fn median_seed_answers_at_least_half_of_its_operations() {
    let scenario = counter("answering", Server::Durable, FinalRead::No).build();
    let answered = |seed| {
        let outcome = outcome(&scenario, &scenario.spec().expand(Hex(seed), &Expansion::default()));
        outcome.counts["responded"] - count(&outcome, UNANSWERED)
    };
    let mut answered: Vec<u64> = (0..41).map(answered).collect();
    answered.sort_unstable();
    assert!(answered[20] >= 20 && answered[0] < 40, "{answered:?} of 40");
}

/// Runs a forgetful server that crashes long after the last write.
fn late_crash(name: &str, final_read: FinalRead) -> Outcome {
    let program = counter(name, Server::Forgetful, final_read).linearizable(Counter::default());
    let scenario = program.scenario(|builder| builder.faults(Faults::none())).build();
    let mut case = scenario.spec().expand(Hex(1), &Expansion::default());
    let second = |seconds| Time::from_duration(Duration::from_secs(seconds));
    let (when, target) = (When::at(second(5)), Target::Node(case.nodes[0]));
    case.plan.items.push(Item::new(when, Fault::Crash, target).with_id(1));
    case.plan.heal.at_ns = second(6);
    case.knobs.insert("sim.unsynced_kept_ppm".into(), 0);
    outcome(&scenario, &case)
}

#[test]
fn final_read_shows_the_writes_that_a_late_crash_has_lost() {
    let outcome = late_crash("read_at_the_end", FinalRead::Yes);
    let violation = outcome.violation().expect("the sum is gone");
    assert!(violation.message().contains("got `0` for `read` between 6.0"), "{violation:?}");
}

#[test]
fn writes_that_nobody_reads_after_a_crash_are_counted() {
    let outcome = late_crash("never_read", FinalRead::No);
    assert_eq!((count(&outcome, UNREAD), outcome.end), (1, End::Passed));
}

#[test]
fn final_calls_without_an_answer_violate_recovery_unless_it_is_ignored() {
    let node = async |node: ProgramContext| {
        sleep(Duration::from_secs(node.knob("delay_s"))).await;
        serve(Server::Durable).await
    };
    let client = async |client: ProgramContext| {
        while !add(&client, client.final_call().await, 0).await {
            sleep(Duration::from_secs(1)).await;
        }
    };
    let late = |seconds| {
        let program = program("unserved", node).nodes(1..=1).clients(1..=1, client);
        program.scenario(|builder| builder.knob("delay_s", seconds..=seconds))
    };
    let run = run::calmly(late(600));
    assert_eq!(run.violation().signature, "unserved::recovery");
    assert_eq!(run.violation().message(), "c1 kept asking, and got no further answer within 70s of the heal");
    run::calmly(late(60)).assert_passed();
    run::calmly(late(600).scenario(|builder| builder.ignore_property("recovery"))).assert_passed();
    run::calmly(late(600).scenario(|builder| builder.finish_within(Duration::from_secs(560)))).assert_passed();
}

#[test]
fn run_ends_when_the_clients_have_made_their_final_calls() {
    let client = async |client: ProgramContext| {
        println!("{}", client.is_healed());
        let calls = [client.final_call().await, client.clone().final_call().await];
        println!("{} {}", client.is_healed(), calls[0] != calls[1]);
        sleep(Duration::from_secs(2)).await;
        println!("done");
    };
    let node = async |_| -> io::Result<()> {
        loop {
            sleep(Duration::from_millis(100)).await;
        }
    };
    let safety = Duration::from_secs(3)..=Duration::from_secs(3);
    let run =
        run::calmly(program("final_calls", node).clients(1..=1, client).scenario(|builder| builder.safety(safety)));
    assert_eq!(run.lines, ["c1 false", "c1 true true", "c1 done"]);
    assert_eq!(run.outcome.time.as_duration().as_millis() / 100, 50);
}

#[test]
fn server_that_never_answers_fails_also_without_a_checker() {
    let program = counter("late", Server::Late, FinalRead::No).operations(2..=2).scenario(run::briefly);
    let message = failure_of(|| program.check());
    assert!(message.starts_with("sim: UNTESTED late, ") && message.contains("received no answer"), "{message}");
}

#[test]
fn clients_that_never_get_to_an_operation_fail_also_without_recovery() {
    let client = async |client: ProgramContext| {
        while TcpStream::connect(client.nodes()[0].at(80)).await.is_err() {
            sleep(Duration::from_secs(1)).await;
        }
    };
    let program = program("deaf", |_| serve(Server::Late)).nodes(1..=1).clients(1..=1, client);
    let program = program.linearizable(Counter::default());
    let program = program.scenario(|builder| builder.faults(Faults::none()).ignore_property("recovery"));
    let message = failure_of(|| program.check());
    assert!(message.contains("all_operations_failed: clients invoked no operation"), "{message}");
}

#[test]
fn endless_workload_is_refused() {
    let run = run::calmly(counter("endless", Server::Durable, FinalRead::No).operations(u32::MAX..=u32::MAX));
    assert_eq!(run.violation().message(), "c1 has too many operations for a hosted program: expected at most 10000000");
}
