//! The initial files of a disk.

use sim::{Fault, FaultKind, Faults, FileNames, Io, Item, Recoverable, Refusal, Request, Target};

use crate::rig::{Actor, Lenient, MS, Numbers, Refit, at, calm, expanded, n, rig, run, traced, transcript, with_items};

fn strike(fault: Fault, at_ms: u64) -> Item {
    at(at_ms * MS, Target::Node(n(1)), fault, fault.lasts().then_some(MS))
}

/// Returns the notes of a single node, without their times.
fn notes<A: Actor>(items: &[Item]) -> Vec<String> {
    let lines = transcript(&rig::<A>().survival(Lenient(Recoverable::Yes)), &with_items(calm(1), items.to_vec()));
    lines.iter().map(|line| line.split_once(" n1 ").expect("a note of n1").1.to_owned()).collect()
}

fn files(io: &Io<'_, Numbers>) -> String {
    io.file_names().map(|name| format!("{name} {:?}", io.surviving(name))).collect::<Vec<_>>().join(", ")
}

/// Installs a file on a new disk, and appends its incarnation without a sync.
struct Seeded;

impl Actor for Seeded {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Seeded, Refusal> {
        if io.has_new_disk() {
            io.install("conf", &[9]);
        }
        io.note(format!("new: {}, {}", io.has_new_disk(), files(io)));
        let (file, len) = (io.open("conf"), io.surviving("conf").len() as u64);
        io.write(file, len, &[io.incarnation() as u8]);
        Ok(Seeded)
    }
}

#[test]
fn installed_file_is_durable_and_a_wipe_makes_the_disk_new() {
    let notes = notes::<Seeded>(&[strike(Fault::Crash, 0), strike(Fault::Stop, 10), strike(Fault::Wipe, 20)]);
    assert_eq!(
        notes,
        ["new: true, conf [9]", "new: false, conf [9]", "new: false, conf [9, 2]", "new: true, conf [9]"]
    );
}

#[test]
fn trace_knows_the_name_of_an_installed_file() {
    let (_, records) = traced(&rig::<Seeded>(), &with_items(calm(3), [strike(Fault::Crash, 5)]));
    let mut names = FileNames::default();
    let lines: Vec<String> = records.iter().map(|record| names.event(record)).collect();
    assert_eq!(lines[..2], ["boots", "`conf`: installed with 1 bytes"]);
    assert_eq!(lines[3], "writes 1 bytes at 1 of `conf` (1.1)");
    assert!(lines.contains(&"`conf`: unsynced writes lost: 1 bytes at 1; now 1 bytes".to_owned()), "{lines:#?}");
}

/// The first process leaves unsynced changes of `a` and `b`. The second installs both, and syncs the directory if `SYNCS`.
struct Replaces<const SYNCS: bool>;

impl<const SYNCS: bool> Actor for Replaces<SYNCS> {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        if io.incarnation() == 2 {
            io.install("a", &[7]);
            io.install("b", &[8]);
        }
        io.note(files(io));
        if io.incarnation() == 1 {
            let file = io.open("a");
            io.write(file, 0, &[1, 2, 3]);
            io.rename("a", "b");
            io.open("c");
        } else if SYNCS {
            io.sync_directory();
        }
        Ok(Replaces)
    }
}

#[test]
fn unsynced_changes_of_an_earlier_process_do_not_undo_an_installation() {
    let items = [strike(Fault::Stop, 5), strike(Fault::Crash, 10)];
    assert_eq!(notes::<Replaces<false>>(&items)[1..], ["a [7], b [8], c []", "a [7], b [8]"]);
    assert_eq!(notes::<Replaces<true>>(&items)[1..], ["a [7], b [8], c []"; 2]);
}

/// Installs a file of three different sectors at each boot, and reads it back.
struct Always;

impl Actor for Always {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Always, Refusal> {
        let bytes: Vec<u8> = (0..1_536).map(|at| (at / 512 + io.incarnation()) as u8).collect();
        io.install("conf", &bytes);
        assert!(io.surviving("conf") == bytes);
        let file = io.open("conf");
        io.write(file, 0, &[0; 700]);
        io.sync(file);
        Ok(Always)
    }

    fn on_disk_error(&mut self, _: Request, _: sim::DiskError, _: &mut Io<'_, Numbers>) {}
}

#[test]
fn no_fault_of_the_swarm_spoils_an_installation() {
    let mut system = rig::<Always>().survival(Lenient(Recoverable::Yes));
    system.spec.faults = FaultKind::ALL.into_iter().fold(Faults::none(), Faults::with);
    for seed in 0..200 {
        assert_eq!(run(&system, &expanded(&system, seed)).violation(), None, "seed {seed}");
    }
}

/// Installs a file too late: after its boot, or else after it has created it.
struct Late<const AFTER_BOOT: bool>;

impl<const AFTER_BOOT: bool> Actor for Late<AFTER_BOOT> {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let file = io.open("conf");
        io.sync(file);
        if !AFTER_BOOT {
            io.install("conf", &[]);
        }
        Ok(Late)
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        io.install("conf", &[]);
    }
}

#[test]
fn late_installation_panics() {
    let explanation = |system| run(&system, &calm(1)).violation().expect("it panics").message();
    assert!(explanation(rig::<Late<true>>()).ends_with("a process can install a file only at boot"));
    assert!(explanation(rig::<Late<false>>()).ends_with("`conf` is installed after this boot has changed it"));
}
