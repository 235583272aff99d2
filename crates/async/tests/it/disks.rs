//! Files under faults. The service is a counter that clients increase over TCP.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use oracle::linearizability::model::counter::Operation;
use oracle::linearizability::{Answer, Counter, Output};
use sim::{AllReturn, Checks, End, Survival};
use squall_async::{Place, Program, Vocabulary, program, reached};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use crate::run;

/// The moment of the answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Answers {
    Durable,
    Early,
}

async fn save(count: i64, answers: Answers) -> io::Result<()> {
    let mut file = File::create("/data/new").await?;
    file.write_all(&count.to_be_bytes()).await?;
    file.flush().await?;
    if answers == Answers::Durable {
        file.sync_all().await?;
    }
    fs::rename("/data/new", "/data/count").await?;
    if answers == Answers::Durable {
        File::open("/data").await?.sync_all().await?;
    }
    Ok(())
}

async fn serve(answers: Answers) -> io::Result<()> {
    fs::create_dir_all("/data").await?;
    let count = match fs::read("/data/count").await {
        // Without the sync, a crash can keep the new name and lose the bytes. That forgets the count too.
        Ok(bytes) if answers == Answers::Early && bytes.len() != 8 => 0,
        Ok(bytes) => i64::from_be_bytes(bytes.try_into().expect("a saved count has 8 bytes")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => 0,
        Err(error) => return Err(error),
    };
    let count = Arc::new(Mutex::new(count));
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        let count = Arc::clone(&count);
        tokio::spawn(async move {
            while let Ok(amount) = stream.read_i64().await {
                let mut count = count.lock().await;
                *count += amount;
                save(*count, answers).await?;
                stream.write_i64(*count).await?;
            }
            io::Result::Ok(())
        });
    }
}

async fn add(server: std::net::SocketAddr, amount: i64) -> Answer<Output<i64>> {
    let ask = async {
        let mut stream = TcpStream::connect(server).await?;
        stream.write_i64(amount).await?;
        stream.read_i64().await
    };
    match timeout(Duration::from_millis(500), ask).await {
        Ok(Ok(count)) => {
            reached("answered");
            Answer::Returned(Output::Found(Some(count)))
        }
        Ok(Err(_)) | Err(_) => Answer::Unknown,
    }
}

fn counter(name: &str, answers: Answers) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    with_counting_clients(program(name, move |_| serve(answers)))
}

pub fn with_counting_clients(server: Program) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    server
        .nodes(1..=1)
        .clients(2..=3, async |client: Place| {
            for call in client.calls() {
                let amount = call.below(2, "amount") as i64;
                call.record(Operation::AddAndRead(amount), add(client.nodes()[0].at(80), amount)).await;
                sleep(Duration::from_millis(20)).await;
            }
        })
        .linearizable(Counter::default())
        .survival(AllReturn)
        .scenario(|builder| builder.goals(&["answered"]).operations(20..=60))
}

#[test]
fn synced_counter_forgets_nothing() {
    counter("synced_counter", Answers::Durable).scenario(crate::run::briefly).check();
}

#[test]
fn answer_before_the_sync_is_found() {
    counter("early_counter", Answers::Early)
        .scenario(|builder| builder.must_fail("early_counter::linearizability"))
        .check();
}

#[test]
fn empty_file_after_a_rename_without_sync_is_a_forgotten_count() {
    let run = run::seed(counter("early_counter", Answers::Early), 0x37c4_fbb1_fd60_1990);
    assert_eq!(run.violation().signature, "early_counter::linearizability");
}

#[test]
fn files_survive_a_stop_of_the_process() {
    let run = run::seed(
        program("files", async |place: Place| {
            fs::create_dir_all("/var/lib/service/logs").await.unwrap();
            fs::write("/var/lib/service/logs/today", "hello").await.unwrap();
            let mut names = fs::read_dir("/var/lib/service").await.unwrap();
            while let Some(entry) = names.next_entry().await.unwrap() {
                println!("{:?} {}", entry.file_name(), entry.file_type().await.unwrap().is_dir());
            }
            println!("{}", fs::read_to_string("/var/lib/service/logs/../logs/today").await.unwrap());
            println!("{}", fs::metadata("/var/lib/service/logs/today").await.unwrap().len());
            assert_eq!(place.boot(), 1);
            std::future::pending::<()>().await;
        })
        .nodes(1..=1),
        1,
    );
    assert_eq!(run.outcome.end, End::Passed, "{:#?}", run.lines);
    assert_eq!(run.lines, ["n1 \"logs\" true", "n1 hello", "n1 5"]);
}
