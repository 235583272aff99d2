//! The words for what a crash did to the files of a program.

use std::fs::{self, File};
use std::{io, thread};

use explain::StoryTeller;
use sim::{AllReturn, Case, Fault, FileNames, Item, NodeId, Record, RunOptions, Target, Time, When};
use squall_async::{ProgramContext, Scenario, Setup, blocking_program};

use crate::run;

/// The first boot leaves an unsynced change of each kind. The second one writes to a file, and fails to read another.
fn untidy(place: ProgramContext) -> io::Result<()> {
    if place.boot() > 1 {
        File::options().write(true).open("/draft")?.set_len(2)?;
        return fs::read("/conf").and(Err(io::ErrorKind::InvalidData.into()));
    }
    for name in ["/conf", "/draft", "/old"] {
        fs::write(name, "first")?;
        File::open(name)?.sync_all()?;
    }
    File::open("/")?.sync_all()?;
    fs::write("/db", "data")?;
    File::open("/db")?.sync_all()?;
    fs::rename("/draft", "/final")?;
    fs::remove_file("/old")?;
    io::Write::write_all(&mut File::options().append(true).open("/conf")?, b"second")?;
    loop {
        thread::park();
    }
}

/// Returns the program, and a case with this fault. A crash loses all that is not synced.
fn struck(name: &str, main: fn(ProgramContext) -> io::Result<()>, fault: Fault) -> (Scenario, Case) {
    struck_with(name, main, fault, Setup::new)
}

fn struck_with(
    name: &str,
    main: fn(ProgramContext) -> io::Result<()>,
    fault: Fault,
    setup: fn() -> Setup,
) -> (Scenario, Case) {
    let scenario = blocking_program(name, main).setup(move |_| setup()).nodes(1..=1).survival(AllReturn).build();
    let mut case = run::calm_case(&scenario);
    case.unbounded = true;
    case.knobs.extend([("sim.unsynced_kept_ppm".into(), 0), ("sim.sync_ns".into(), 0), ("sim.service_ns".into(), 0)]);
    let (when, target) = (When::at(Time::from_nanos(100_000_000)), Target::Node(NodeId::node(1)));
    case.plan.items = vec![Item::new(when, fault, target).lasting_ns(1_000_000).with_id(1)];
    case.plan.heal.at_ns = Time::from_nanos(1_000_000_000);
    (scenario, case)
}

fn records(scenario: &Scenario, case: &Case) -> Vec<Record> {
    let mut records = Vec::new();
    let mut keep = |record: &Record| records.push(record.clone());
    scenario.run(case, &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() }).unwrap();
    records
}

pub fn story(scenario: &Scenario, case: &Case) -> String {
    let mut teller = StoryTeller::about(run::case(scenario, case).violation());
    records(scenario, case).iter().for_each(|record| teller.hear(record));
    teller.tell().to_string()
}

#[test]
fn story_of_a_failed_start_shows_what_the_crash_did_to_each_file() {
    let (scenario, case) = struck("failed_start", untidy, Fault::Crash);
    let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
     0.000s  n1        has synced `/old`
     0.000s  n1        has synced `/`
     0.000s  n1        creates `/db`
     0.000s  n1        writes 4 bytes at 0 of `/db`
     0.000s  n1        has synced `/db`
     0.000s  n1        renames `/draft` to `/final`
     0.000s  n1        removes `/old`
     0.000s  n1        writes 6 bytes at 5 of `/conf`
     0.100s  n1        crashes: file names lost, 1 unsynced write lost  (item 1: at 0.100s crash n1 for 1ms)
                       `/db`: gone, because `/` was not synced after the creation
                       `/draft`: has this name again, because `/` was not synced after the rename to `/final`
                       `/old`: is back, because `/` was not synced after it was removed or replaced
                       `/conf`: unsynced writes lost: 6 bytes at 5; now 5 bytes
     0.101s  n1        boots again
     0.101s  n1        resizes `/draft` to 2 bytes
>    0.101s  n1        stops: main returned an error: Kind(InvalidData)";
    assert_eq!(story(&scenario, &case), expected);
    assert_eq!(
        run::case(&scenario, &case).lines.last().unwrap(),
        "n1 sim: the last file that it read was `/conf`, of 5 bytes"
    );
    assert_eq!(records(&scenario, &case).iter().rev().find_map(Record::printed_line), Some("Error: Kind(InvalidData)"));
}

#[test]
fn harmless_restarts_do_not_push_the_crash_out_of_a_story() {
    let late = |place: ProgramContext| {
        if place.boot() == 1 || place.boot() == 30 {
            untidy(place)?;
        }
        thread::sleep(std::time::Duration::from_secs(3_600));
        io::Result::Ok(())
    };
    let (scenario, mut case) = struck("late_failure", late, Fault::Crash);
    for id in 2..30 {
        let when = When::at(Time::from_nanos(u64::from(100 + 10 * id) * 1_000_000));
        case.plan.items.push(Item::new(when, Fault::Stop, NodeId::node(1)).lasting_ns(1_000_000).with_id(id));
    }
    let story = story(&scenario, &case);
    assert!(story.contains("`/db`: gone") && story.contains("more lines are omitted"), "{story}");
}

#[test]
fn story_names_the_files_of_a_wiped_disk() {
    let (scenario, case) = struck("wiped", untidy, Fault::Wipe);
    let story = story(&scenario, &case);
    assert!(story.contains("`/conf`, `/final`, `/db`: gone, because the disk was wiped"), "{story}");
}

#[test]
fn installed_folder_is_no_loss() {
    let (scenario, case) = struck_with("installed", untidy, Fault::Crash, || Setup::new().dir("/unused"));
    let story = story(&scenario, &case);
    assert!(story.contains("`/db`: gone") && !story.contains("installed"), "{story}");
}

#[test]
fn trace_names_files_and_keeps_the_digest() {
    let (scenario, case) = struck("named", untidy, Fault::Crash);
    let (records, mut names) = (records(&scenario, &case), FileNames::default());
    let lines: Vec<String> = records.iter().map(|record| names.line(record)).collect();
    for part in ["writes 5 bytes at 0 of `/old` (", "has synced `/` (", "`/db`: gone", "resizes `/draft` to 2 bytes ("]
    {
        assert!(lines.iter().any(|line| line.contains(part)), "{part}: {lines:#?}");
    }
    let untraced = scenario.run(&case, &mut RunOptions::default()).unwrap();
    assert_eq!(records.last().unwrap().digest, untraced.digest);
}

#[test]
fn real_folder_is_in_a_trace_only_if_a_line_needs_its_name() {
    const FOLDER: &str = env!("CARGO_MANIFEST_DIR");
    let lines = |name: &str, syncs: bool| {
        let main = move |_| -> io::Result<()> {
            fs::write(format!("{FOLDER}/new"), "")?;
            if syncs {
                File::open(FOLDER)?.sync_all()?;
            }
            loop {
                thread::park();
            }
        };
        let (scenario, mut names) = (blocking_program(name, main).nodes(1..=1).build(), FileNames::default());
        records(&scenario, &run::calm_case(&scenario)).iter().map(|record| names.event(record)).collect::<Vec<_>>()
    };
    assert!(!lines("unsynced_real_folder", false).iter().any(|line| line.contains("installed")));
    assert!(lines("synced_real_folder", true).iter().any(|line| line.starts_with(&format!("has synced `{FOLDER}"))));
}
