//! A tokio service under faults: a counter in a file.

use std::io;
use std::sync::Arc;

use campaign::{DEFAULT_SEEDS, default_seeds};
use effort::effort;
use sim::{Checks, Survival};
use squall_async::{Program, Vocabulary, program};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::sync::Mutex;

use super::counting::with_counting_clients;
use crate::planted;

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

fn counter(name: &str, answers: Answers) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    with_counting_clients(program(name, move |_| serve(answers)))
}

#[test]
fn synced_counter_forgets_nothing() {
    counter("synced_counter", Answers::Durable)
        .scenario(|builder| default_seeds(builder, effort(20, DEFAULT_SEEDS)))
        .check();
}

#[test]
fn answer_before_the_sync_is_found() {
    counter("early_counter", Answers::Early)
        .scenario(|builder| builder.must_fail("early_counter::linearizability"))
        .check();
}

#[test]
fn empty_file_after_a_rename_without_sync_is_a_forgotten_count() {
    let run = counter("early_counter", Answers::Early).build().run_seed(0x37c4_fbb1_fd60_1990);
    assert_eq!(run.outcome.violation().expect("the seed fails").signature, "early_counter::linearizability");
}

#[test]
fn answer_before_the_sync_is_replayed_and_its_fix_passes() {
    let (broken, fixed) = (counter("early", Answers::Early).build(), counter("durable", Answers::Durable).build());
    planted::assert_fixed(&fixed, planted::find_and_replay(&broken, "early::linearizability"));
}
