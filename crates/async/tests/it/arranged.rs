//! The faults that a test arranges for its program.

use std::io;
use std::time::Duration;

use shrink::Premise;
use squall_async::{Case, Fault, Faults, Item, NodeId, Plan, ProgramContext, Target, Time, program};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// Counts its connections, and keeps nothing on disk.
async fn server(_: ProgramContext) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    for count in 1.. {
        listener.accept().await?.0.write_u8(count).await?;
    }
    Ok(())
}

async fn client(_: ProgramContext) -> io::Result<()> {
    for count in 1..=2 {
        tokio::time::sleep(Duration::from_millis(400)).await;
        assert_eq!(TcpStream::connect("n1:80").await?.read_u8().await?, count, "the count is lost");
    }
    Ok(())
}

fn crash(case: &mut Case) {
    case.plan.items.push(
        Item::at(Time::from_duration(Duration::from_millis(600)), Fault::Crash, Target::Node(NodeId::node(1)))
            .lasting_ns(1_000_000)
            .with_id(Plan::ARRANGED_IDS),
    );
}

#[test]
fn arranged_crash_strikes_without_faults_and_the_shrinker_keeps_it() {
    let program = program("arranged", server).nodes(1..=1).clients(1..=1, client);
    let scenario = program.scenario(|builder| builder.faults(Faults::none()).arrange(crash)).build();
    let error = scenario.try_check(0..1).expect_err("the crash loses the count");
    let failure = error.failure().unwrap_or_else(|| panic!("{error}"));
    assert!(failure.finding.message().contains("the count is lost"), "{error}");
    assert!(Premise::of(scenario.spec(), &failure.stored.case).has_item(Plan::ARRANGED_IDS));
}
