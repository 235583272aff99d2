//! A program in Rust can turn the sweep on.

use std::io;

use campaign::default_seeds;
use sim::FaultKind;
use squall_async::{Faults, Plans, ProgramContext, program};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// It takes for granted that no payment is repeated.
async fn serve() -> io::Result<()> {
    let (listener, mut is_paid) = (TcpListener::bind("0.0.0.0:80").await?, false);
    loop {
        let ((mut stream, _), mut verb) = (listener.accept().await?, [0; 4]);
        while stream.read_exact(&mut verb).await.is_ok() {
            assert!(&verb != b"PAY\n" || !std::mem::replace(&mut is_paid, true), "paid twice");
            _ = stream.write_u8(0).await;
        }
    }
}

async fn ask(client: ProgramContext) {
    let mut verbs = [b"GET\n"; 100].into_iter().chain([b"PAY\n"]).peekable();
    while verbs.peek().is_some() {
        let Ok(mut stream) = TcpStream::connect(client.nodes()[0].at(80)).await else { continue };
        while let Some(verb) = verbs.peek()
            && stream.write_all(*verb).await.is_ok()
            && stream.read_u8().await.is_ok()
        {
            verbs.next();
        }
    }
}

#[test]
fn only_a_program_that_asks_for_the_sweep_loses_the_answer_to_its_rare_request() {
    let check = |plans, failure| {
        let program = program("payment", |_| serve()).nodes(1..=1).clients(1..=1, ask).plans(plans);
        let faults = Faults::none().with(FaultKind::SessionReset);
        program.scenario(|builder| default_seeds(builder.faults(faults), 20).must_fail(failure)).check();
    };
    check(Plans::default().sweep(), Some("sim::panic"));
    check(Plans::default(), None);
}
