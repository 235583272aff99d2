//! The model against the rules of Linux. Each guest in `guests/kernel` checks one subject, and prints its mismatches.
//! It also runs on the real kernel where the host permits, which tests the guest itself.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use squall_async::{Setup, executable};

use crate::executables::{guest, scratch};
use crate::run::calmly;

fn compile(subject: &str) -> PathBuf {
    fs::create_dir_all(scratch("kernel")).expect("a folder for the guest");
    guest(&format!("kernel/{subject}"), &["-pthread"])
}

#[track_caller]
fn passes_on_linux(command: &mut Command) {
    let output = command.output().expect("the guest runs");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text == "done\n", "expected only `done` from the real kernel; received {} after:\n{text}", output.status);
}

#[track_caller]
fn passes_in_simulation(path: &Path, setup: fn() -> Setup) {
    let mut run =
        calmly(executable("kernel", path).nodes(1..=1).without_choices().setup(move |_| setup().arg("waits")));
    run.assert_passed();
    run.lines.retain(|line| !line.ends_with("does not end process 1, as in a container"));
    assert!(run.lines == ["n1 done"], "expected only `done` from the simulation; received:\n{}", run.lines.join("\n"));
}

#[track_caller]
fn conforms(subject: &str) {
    let path = compile(subject);
    passes_on_linux(&mut Command::new(&path));
    passes_in_simulation(&path, Setup::new);
}

#[track_caller]
fn conforms_as_root(subject: &str) {
    let path = compile(subject);
    if fs::metadata("/proc/self").is_ok_and(|process| process.uid() == 0) {
        passes_on_linux(&mut Command::new(&path));
    }
    passes_in_simulation(&path, || Setup::new().user("root"));
}

#[test]
fn sockets_pass_rights_and_credentials() {
    conforms("rights");
}

#[test]
fn named_pipes_connect_those_that_open_them() {
    conforms("pipes");
}

#[test]
fn transfers_move_bytes_between_descriptors() {
    conforms("transfers");
}

#[test]
fn memory_has_files_reservations_and_a_list_of_maps() {
    conforms("memory");
}

#[test]
fn watches_report_changes_in_order() {
    conforms("watches");
}

#[test]
fn timers_expire_on_their_clocks() {
    conforms("timers");
}

#[test]
fn signals_carry_values_and_announce_input() {
    conforms("signals");
}

#[test]
fn locks_outlive_their_owners() {
    conforms("locks");
}

#[test]
fn futexes_queue_the_waiters_of_all_processes() {
    conforms("futexes");
}

#[test]
fn asynchronous_requests_complete_in_a_ring() {
    conforms("aio");
}

#[test]
fn the_vdso_has_versions_and_a_clock_that_measures_loops() {
    conforms("vdso");
}

#[test]
fn semaphores_block_wake_and_undo() {
    conforms("semaphores");
}

#[test]
fn processes_have_descriptors_folders_and_priorities() {
    conforms("processes");
}

#[test]
fn programs_start_by_the_rules_of_execve() {
    conforms("programs");
}

#[test]
fn names_need_not_be_utf8() {
    conforms("names");
}

#[test]
fn limits_bound_each_resource() {
    conforms("limits");
}

#[test]
fn interfaces_include_the_loopback() {
    conforms("interfaces");
}

#[test]
fn tables_list_the_sockets() {
    conforms("socket_tables");
}

#[test]
fn error_queues_report_lost_datagrams() {
    conforms("error_queue");
}

#[test]
fn sockets_know_the_rarer_flags() {
    conforms("socket_flags");
}

#[test]
fn socket_options_have_their_effects() {
    conforms("socket_options");
}

#[test]
fn placed_maps_write_to_their_files() {
    conforms("placed_maps");
}

#[test]
fn users_and_groups_change_only_as_permitted() {
    conforms_as_root("users");
}

#[test]
fn capabilities_follow_the_user_and_the_program() {
    conforms_as_root("capabilities");
}

#[test]
fn pipes_of_one_user_share_an_allowance() {
    conforms_as_root("pipe_pages");
}

#[test]
fn permissions_guard_files_and_folders() {
    conforms_as_root("permissions");
}

#[test]
fn the_first_process_drops_unhandled_signals_and_adopts_orphans() {
    let path = compile("first_process");
    let flags = ["--map-root-user", "--pid", "--fork"];
    if Command::new("unshare").args(flags).arg("true").output().is_ok_and(|output| output.status.success()) {
        passes_on_linux(Command::new("unshare").args(flags).arg(&path));
    }
    passes_in_simulation(&path, Setup::new);
}
