//! Asynchronous I/O under faults.

use crate::folder::Folder;

fn folder() -> Folder {
    let folder = Folder::with("");
    folder.compile("submit", &["-static"]);
    folder
}

#[test]
fn a_completed_write_survives_a_crash_only_with_a_sync() {
    let folder = folder();
    for (way, code) in [("plain", 1), ("direct", 1), ("flag", 0), ("direct,flag", 0), ("sync", 0)] {
        let write = format!(": > log; sync log .; ./submit {way}; : > later; sync later .");
        let script = format!("if [ -e later ]; then grep -q tail log || echo LOST; else {write}; fi; exec sleep 9999");
        folder.write(
            "s.toml",
            format!(
                "duration = '2s'
                copy = ['submit']
                faults = {{ styles.cold = 1, only = ['crash', 'unsynced_loss'], crash_model = 'posix' }}
                nodes.a = {{ command = ['sh', '-c', '{script}'], fail_on = 'LOST' }}"
            ),
        );
        folder.fuzz(8).shows(code, if code == 0 { "no failure" } else { "LOST" });
    }
}

#[test]
fn a_fault_of_the_disk_is_the_result_of_a_completion() {
    let folder = folder();
    for (way, line) in [("again,sync", "operation 3: error 5"), ("again,direct,flag", "operation 1: error 5")] {
        folder.write(
            "s.toml",
            format!(
                "duration = '2s'
                faults.only = ['io_error']
                knobs.'sim.os.disk_error_ppm' = 0
                nodes.a = {{ command = ['./submit', '{way}'], fail_on = 'error' }}"
            ),
        );
        folder.fuzz(8).shows(1, line);
    }
}

#[test]
fn each_run_from_a_snapshot_has_its_own_ring() {
    let folder = folder();
    folder.write(
        "s.toml",
        "duration = '1s'
        share_boots = true
        faults = { only = ['pause'], styles.storm = 1 }
        nodes.a = { command = ['./submit', 'again,sync'], ready = 'written' }",
    );
    folder.fuzz(8).shows(0, "no failure");
}
