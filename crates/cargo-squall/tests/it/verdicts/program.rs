//! The counter as a linked program, with the client of the tutorial or alone.

use std::time::Duration;
use std::{env, io, thread};

use campaign::Scenario;
use campaign::{Base, Campaign, STEP_LIMIT};
use squall_async::oracle::linearizability::model::counter::Operation;
use squall_async::oracle::linearizability::{Answer, Counter, Output};
use squall_async::{
    AllReturn, ClientCall, FaultKind, Faults, Group, ProgramContext, Setup, Watchdog, blocking_program, cluster,
};

use super::service::{PAUSE, ask, count_in, hang, serve};
use super::{Start, Trial, Verdict};

const SECOND: Duration = Duration::from_secs(1);

pub fn form() -> impl Fn(Trial<'_>) -> Verdict {
    |Trial { flaw, start, base, seeds }| {
        // All trials run in copies of the first program, so they differ only in their set-ups and knobs.
        let setup = Setup::new().current_dir("/data").arg(flaw);
        let faults = Faults::swarm().with(FaultKind::IoError);
        let scenario = blocking_program("counter", node)
            .nodes(1..=1)
            .setup(move |_| setup.clone())
            .clients(2..=2, client)
            .operations(5..=15)
            .linearizable(Counter::default())
            .survival(AllReturn)
            .scenario(|builder| {
                builder.safety(3 * SECOND..=3 * SECOND).faults(faults).knob("start", start as u64..=start as u64)
            })
            .build();
        fuzz(&scenario, base, seeds)
    }
}

pub fn without_clients() -> impl Fn(Trial<'_>) -> Verdict {
    |trial @ Trial { flaw, start, base, seeds }| {
        let setup = Setup::new().current_dir("/data").arg(flaw);
        let faults = Faults::swarm().with(FaultKind::IoError);
        let db = Group::blocking("db", 1..=1, node).setup(move |_| setup.clone()).survival(AllReturn);
        let scenario = cluster("counter", [db.ready_port(7000).restart_codes([trial.restart_code()])])
            .scenario(|builder| {
                builder.safety(3 * SECOND..=3 * SECOND).faults(faults).knob("start", start as u64..=start as u64)
            })
            .build();
        fuzz(&scenario, base, seeds)
    }
}

fn fuzz(scenario: &Scenario, base: u64, seeds: u64) -> Verdict {
    let report =
        Campaign::new(Base::new(base), seeds).run(scenario, &Watchdog::new(STEP_LIMIT), &false.into(), &|_| {});
    assert_eq!((&report.error, &report.undecided, report.unrecoverable), (&None, &None, None));
    let failure = report.failures.first().map(|it| {
        (it.failure.finding.signature.clone(), format!("seed {}: {}", it.seed, it.failure.finding.message()))
    });
    Verdict { failure, seeds: report.seeds, warnings: report.symptoms().map(|it| it.check.to_string()).collect() }
}

/// A linked program starts no process, so threads take the place of the wrapper and the helper.
fn node(node: ProgramContext) -> io::Result<()> {
    let flaw = env::args().nth(1).expect("the set-up names a flaw");
    match Start::ALL[node.knob("start") as usize] {
        Start::Plain => {}
        Start::Wrapped => return thread::Builder::new().spawn(move || serve(&flaw))?.join().expect("no panic"),
        Start::WithHelper => drop(thread::Builder::new().spawn::<_, ()>(|| hang())?),
        Start::Slow => thread::park_timeout(3 * SECOND),
    }
    serve(&flaw)
}

async fn client(client: ProgramContext) {
    let operations = [Operation::AddAndRead(1), Operation::Read];
    for call in client.calls() {
        record(&client, *call, operations[call.below(2, "operation") as usize]).await;
    }
    for operation in operations {
        while !record(&client, client.final_call().await, operation).await {}
    }
}

/// Returns whether the operation has succeeded.
async fn record(client: &ProgramContext, call: ClientCall, operation: Operation) -> bool {
    let request = if operation == Operation::Read { "read" } else { "add-and-read 1" };
    let answer = async {
        let answer = ask(&client.nodes()[0].address.to_string(), request);
        match count_in(&answer) {
            Some(count) => Answer::Returned(Output::Found(Some(count as i64))),
            None if answer == "rejected" => Answer::Rejected,
            None => Answer::Unknown,
        }
    };
    let answer = call.record(operation, answer).await;
    thread::park_timeout(PAUSE);
    matches!(answer, Answer::Returned(_))
}
