//! Data that was never synced, and a crash some time later.

use crate::folder::{Ended, Folder};

/// Runs a campaign that fails if a crash loses a file of this age.
fn fuzz(age_s: u32, settings: &str) -> Ended {
    let folder = Folder::with(format!(
        "duration = '10m'
        faults.styles.cold = 1
        faults.only = ['crash', 'unsynced_loss']
        nodes.a = {{ command = ['sh', 'main.sh'], fail_on = 'LOST' }}
        {settings}"
    ));
    let write = format!("echo value > config; sleep {age_s}; : > aged; sync aged .");
    folder.write(
        "main.sh",
        format!("if [ -e aged ]; then [ -s config ] || echo LOST; else {write}; fi; exec sleep 9999"),
    );
    folder.run("SIM_SHRINK=1 squall fuzz s.toml --seeds 6 --base 1 --jobs 1 -v")
}

#[test]
fn old_file_survives_on_ext4_and_by_default() {
    for settings in ["faults.crash_model = 'ext4'", ""] {
        fuzz(40, settings).shows(0, "PASS");
    }
}

#[test]
fn loss_of_an_old_file_is_not_blamed_on_ext4() {
    for settings in ["faults.crash_model = 'posix'", "knobs.'sim.writeback' = 0"] {
        fuzz(40, settings).shows(1, "not on ext4").shows(1, "ext4 has not shown it");
    }
}

#[test]
fn loss_of_a_young_file_is_also_on_ext4() {
    fuzz(1, "").shows(1, "also on ext4").shows(1, "a power loss on ext4");
}

/// Runs a campaign on ext4 that fails if a crash loses the word `tail` of the file `log`, although a later file has survived.
fn fuzz_tail(script: &str, styles: &str) -> Ended {
    let folder = Folder::with(format!(
        "duration = '2s'
        faults = {{ styles = {styles}, only = ['crash', 'unsynced_loss'], crash_model = 'ext4' }}
        nodes.a = {{ command = ['sh', 'main.sh'], fail_on = 'LOST' }}"
    ));
    let write = format!("echo head > log; sync log .; {script}; : > later; sync later .");
    folder.write(
        "main.sh",
        format!("if [ -e later ]; then grep -q tail log || echo LOST; else {write}; fi; exec sleep 9999"),
    );
    folder.fuzz(8)
}

#[test]
fn sync_of_one_file_saves_no_append_to_another() {
    for script in ["echo tail >> log", "exec 3> log; echo tail >&3"] {
        fuzz_tail(script, "{ cold = 1 }").shows(1, "LOST");
    }
}

#[test]
fn ext4_saves_what_is_synced_or_replaces_a_file() {
    for script in ["echo tail >> log; sync -d log", "echo tail > log", "echo tail > new; mv new log"] {
        fuzz_tail(script, "{ cold = 1 }").shows(0, "no failure");
    }
}
