//! Compares calls on files. Each sequence begins in an empty working folder of its own.
//!
//! ```text
//! a = open file:f O_RDWR|O_CREAT 0o644           fd+0
//! pwrite64 a data:5 4096                         5
//! m = mmap NULL 8192 PROT_READ MAP_SHARED a 0    map
//! load m+4095 buf:3                              3 "\x00ab"
//! ```
//!
//! | module | holds |
//! |---|---|
//! | `interpreter` | runs a sequence, and skips the calls that cannot be compared |
//! | `scratch` | the folder of a sequence, which no path can leave |
//! | `structures` | the words that only file calls have |
//! | `inodes` | describes the status of files, and listings |
//! | `maps` | the mapped pages, and `load` and `store` |
//! | `volume` | recognises the calls that differ between file systems, or between versions of Linux |

mod inodes;
mod interpreter;
mod maps;
mod scratch;
mod structures;
mod volume;

use std::collections::BTreeMap;
use std::path::Path;
use std::thread;
use std::time::Duration;

use self::interpreter::Interpreter;
use self::volume::Volume;
use super::call::Line;
use super::difference::Comparison;
use super::grammar::FILES;
use super::real;
use super::search::{BATCH, Folder, assert_reached, search};
use super::simulated::Simulated;

#[test]
fn files_act_as_on_linux() {
    let simulated = Simulated::new("files", in_node);
    let (volume, folder) = (Volume::of(simulated.folder()), simulated.folder());
    println!("the folder is on {volume:?}");
    search(&FILES, &|batch| run_real(batch, volume, folder), &|batch| simulated.run(batch, &format!("{volume:?}")));
}

/// Random sequences seldom reach this.
#[test]
fn an_open_that_refuses_direct_io_closes_its_file_as_on_linux() {
    let simulated = Simulated::new("files-direct", in_node);
    let (volume, folder) = (Volume::of(simulated.folder()), simulated.folder());
    let sequences = ["d O_RDONLY", "p O_RDONLY", "p O_WRONLY", "p O_RDWR", "f O_RDWR|O_CREAT"].map(|file| {
        let calls = [
            "mkdir file:d 0o755",
            "mknod file:p S_IFIFO|0o644 0",
            "a = open file:p O_RDONLY|O_NONBLOCK 0",
            "h = inotify_init1 IN_NONBLOCK",
            "inotify_add_watch h file:. IN_ALL_EVENTS",
            &format!("b = open file:{file}|O_NONBLOCK|O_DIRECT 0o644"),
            "read h changes:4096",
            "poll polls:a=POLLIN 0",
        ];
        calls.join("\n")
    });
    let real = |batch: &[String]| run_real(batch, volume, folder);
    let comparisons = Comparison::all(&sequences, &real, &|batch| simulated.run(batch, &format!("{volume:?}")));
    assert_eq!(comparisons.len(), sequences.len());
    for comparison in comparisons {
        assert_eq!(comparison.kind(), None, "{comparison}");
    }
}

/// Otherwise the comparison with the simulation would fail now and then.
#[test]
fn real_files_act_alike_twice() {
    let folder = Folder::new("files-twice");
    let volume = Volume::of(&folder.0);
    let side = |batch: &[String]| run_real(batch, volume, &folder.0);
    search(&FILES, &side, &side);
}

/// A grammar whose calls all fail at once, or never do, would find few differences.
#[test]
fn each_file_call_succeeds_and_fails() {
    let folder = Folder::new("files-deep");
    let volume = Volume::of(&folder.0);
    let sequences: Vec<String> = FILES.sequences(1, None).take(2 * BATCH).collect();
    let observed = run_real(&sequences, volume, &folder.0);
    let mut counts: BTreeMap<&str, [usize; 3]> = BTreeMap::new();
    for (call, result) in
        sequences.iter().zip(&observed).flat_map(|(calls, lines)| calls.lines().zip(lines.iter().flatten()))
    {
        let column = if result == "skipped" { 2 } else { usize::from(result.starts_with('E')) };
        counts.entry(Line::parse(call, true).expect("the line is not skipped").name).or_default()[column] += 1;
    }
    println!("{:16} succeeded    failed   skipped", "");
    for (name, [succeeded, failed, skipped]) in &counts {
        println!(
            "{name:16} {succeeded:9} {failed:9} {skipped:9} {:4}%",
            100 * succeeded / (succeeded + failed + skipped)
        );
    }
    for (name, [succeeded, failed, skipped]) in counts {
        let tried = succeeded + failed + if volume == Volume::Ext4 { skipped } else { 0 };
        assert!(succeeded * 8 >= tried, "{name} succeeds in {succeeded} of {tried} calls");
        assert!(
            failed > 0 || tried == 0 || ["load", "pipe2", "poll", "setrlimit", "store", "umask"].contains(&name),
            "{name} never fails"
        );
    }
    let goals = [
        ("memfd_create", "F_ADD_SEALS", "0"),
        ("memfd_create", "write", "EPERM"),
        ("memfd_create", "load", "\""),
        ("S_IFIFO", "read a", "\".."),
        ("S_IFIFO", "poll", "POLLHUP"),
        ("pipe2", "copy_file_range", "+"),
        ("pipe2", "sendfile", "+"),
        ("pipe2", "splice", "+"),
        ("RLIMIT_FSIZE", "write", "EFBIG handled SIGXFSZ"),
        ("inotify_init1", "changes:", "IN_MODIFY"),
        ("inotify_init1", "changes:", "same move"),
        ("\\x", "\\x", "0"),
        ("list_old", "list_old", "+"),
    ];
    if volume == Volume::Ext4 {
        assert_reached(&goals, &sequences, &observed);
    }
}

#[test]
fn no_path_leaves_the_folder_of_its_sequence() {
    let folder = Folder::new("files-wall");
    // A path that got through would name the folder of the test.
    let calls = [
        ("chmod file:.. 0o777", "0"),
        ("access file:../.. F_OK", "EACCES"),
        ("symlink file:.. file:l", "0"),
        ("a = open file:l O_PATH 0", "fd+0"),
        ("chmod file:@a 0o777", "0"),
        ("faccessat a file:.. F_OK", "EACCES"),
        ("access file:@a/.. F_OK", "EACCES"),
        ("fchdir a", "EACCES"),
    ];
    let sequence = calls.map(|(call, _)| call).join("\n");
    let results = run_real(&[sequence], Volume::Other, &folder.0).remove(0).unwrap();
    assert_eq!(results, calls.map(|(_, result)| result));
}

fn run_real(sequences: &[String], volume: Volume, folder: &Path) -> Vec<Option<Vec<String>>> {
    let output = real::in_child(|| {
        assert!(real::drop_capabilities());
        let run = |(calls, index): (&String, u16)| {
            let mut interpreter = Interpreter::new(volume, folder, index);
            calls.lines().map(|call| interpreter.call(call) + "\n").collect::<String>() + "\n"
        };
        sequences.iter().zip(0..).map(run).collect()
    });
    output.split_terminator("\n\n").map(|text| Some(text.lines().map(str::to_owned).collect())).collect()
}

fn in_node(setting: &str, folder: &Path, index: u16) -> Box<dyn FnMut(&str) -> String> {
    let mut interpreter = Interpreter::new(if setting == "Ext4" { Volume::Ext4 } else { Volume::Other }, folder, index);
    Box::new(move |line| {
        let result = interpreter.call(line);
        // A change after a look at the times gets a later one, as on Linux.
        if result.contains(" modified ") {
            thread::sleep(Duration::from_micros(1));
        }
        result
    })
}
