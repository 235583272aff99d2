//! Files under faults.

use sim::End;
use squall_async::{ProgramContext, program};
use tokio::fs;

use crate::run;

#[test]
fn files_work_under_the_faults_that_end_no_process() {
    let run = run::seed(
        program("files", async |place: ProgramContext| {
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
        .nodes(1..=1)
        .without_restarts(),
        1,
    );
    assert_eq!(run.outcome.end, End::Passed, "{:#?}", run.lines);
    assert_eq!(run.lines, ["n1 \"logs\" true", "n1 hello", "n1 5"]);
}
