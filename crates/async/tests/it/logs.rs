//! A counter in a log, with the mistakes that programs make about folders and about errors of the disk.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::TcpListener;
use std::time::Duration;

use campaign::default_seeds;
use sim::{Checks, CrashModel, FaultKind, Survival};
use squall_async::{Program, Vocabulary, blocking_program};

use crate::counting::with_counting_clients;
use crate::run::briefly;

const ALL_FOLDERS: &[&str] = &["/data/wal", "/data", "/"];

/// What the server does about a write that fails or is short.
#[derive(Clone, Copy, PartialEq)]
enum Stump {
    IsCut,
    IsKept,
}

fn record(count: i64) -> Vec<u8> {
    [count, !count, -1].map(i64::to_be_bytes).concat()
}

/// Returns the last count of the log, and cuts off what follows it.
fn recover(log: &mut File) -> io::Result<i64> {
    let mut bytes = Vec::new();
    log.read_to_end(&mut bytes)?;
    let count = |chunk: &[u8]| i64::from_be_bytes(chunk[..8].try_into().unwrap());
    let counts: Vec<i64> =
        bytes.chunks(24).take_while(|it| it.len() == 24 && **it == record(count(it))).map(count).collect();
    log.set_len(counts.len() as u64 * 24)?;
    log.sync_all().and(Ok(counts.last().copied().unwrap_or(0)))
}

fn serve(synced: &[&str], stump: Stump) -> io::Result<()> {
    fs::create_dir_all("/data/wal")?;
    let mut log = File::options().read(true).append(true).create(true).open("/data/wal/log")?;
    synced.iter().try_for_each(|folder| File::open(folder)?.sync_all())?;
    let mut count = recover(&mut log)?;
    for mut stream in TcpListener::bind("0.0.0.0:80")?.incoming().flatten() {
        let (mut amount, before) = ([0; 8], log.metadata()?.len());
        stream.set_read_timeout(Some(Duration::from_millis(200)))?;
        if stream.read_exact(&mut amount).is_err() {
            continue;
        }
        let next = count + i64::from_be_bytes(amount);
        if log.write(&record(next)).ok() == Some(24) {
            log.sync_all()?;
            count = next;
            let _ = stream.write_all(&count.to_be_bytes());
        } else if stump == Stump::IsCut {
            log.set_len(before)?;
        }
    }
    Ok(())
}

/// A search ends with its first failure, so its many seeds cost nothing. With 200, a fresh base can miss the half record.
#[track_caller]
fn check(program: Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>>, failure: Option<&'static str>) {
    match failure {
        Some(signature) => program.scenario(|builder| default_seeds(builder, 2_000).must_fail(signature)).check(),
        None => program.scenario(briefly).check(),
    }
}

#[track_caller]
fn check_folders(name: &str, synced: &'static [&str], model: Option<CrashModel>, is_found: bool) {
    let program = with_counting_clients(blocking_program(name, move |_| serve(synced, Stump::IsCut)));
    let program = if let Some(model) = model { program.crash_model(model) } else { program };
    let signature = &*format!("{name}::linearizability").leak();
    check(program, is_found.then_some(signature));
}

#[test]
fn posix_demands_a_sync_of_each_folder_on_the_way() {
    check_folders("no_parent", &["/data/wal"], Some(CrashModel::Posix), true);
    check_folders("wrong_folder", &["/data", "/"], Some(CrashModel::Posix), true);
    check_folders("all_folders", ALL_FOLDERS, Some(CrashModel::Posix), false);
}

#[test]
fn ext4_syncs_the_names_of_a_new_file_with_it() {
    check_folders("ext4_no_folder", &[], Some(CrashModel::Ext4), false);
}

#[test]
fn default_model_demands_a_sync_of_some_folder() {
    check_folders("default_no_folder", &[], None, true);
    check_folders("default_no_parent", &["/data/wal"], None, false);
}

#[track_caller]
fn check_stump(name: &str, stump: Stump, fault: FaultKind, failure: Option<&'static str>) {
    let program = with_counting_clients(blocking_program(name, move |_| serve(ALL_FOLDERS, stump)))
        .crash_model(CrashModel::Posix)
        .scenario(|builder| builder.faults(sim::Faults::swarm().with(fault)));
    check(program, failure);
}

#[test]
fn log_that_keeps_half_a_record_is_found() {
    check_stump("full_stump", Stump::IsKept, FaultKind::NoSpace, Some("full_stump::linearizability"));
    check_stump("failed_stump", Stump::IsKept, FaultKind::IoError, Some("failed_stump::linearizability"));
}

#[test]
fn log_that_cuts_it_off_passes() {
    check_stump("full_cut", Stump::IsCut, FaultKind::NoSpace, None);
    check_stump("failed_cut", Stump::IsCut, FaultKind::IoError, None);
}
