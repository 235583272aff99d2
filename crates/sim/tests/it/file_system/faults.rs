//! Failed syncs, damaged disks, holes, and the numbers of files.

use std::collections::BTreeSet;

use sim::file_system::{Kind, ROOT, Scope};
use sim::{CrashModel, Cue, DiskError, End, Fault, Io, Point, Target, Time, Trigger, When};

use super::Step::{Create, Do, FailedSync, Folder, Install, Mode, Rename, Resize, Sync, Until, Write};
use super::{MODELS, STAGE, Stage, Step, case, crash, durable, left_by, play, play_on, strike, system};
use crate::rig::{Numbers, run};

/// Overwrites both pages of a file, and appends a third. The sync fails, and writes nothing.
fn failed_sync(then: &[Step]) -> Vec<Step> {
    [&durable("f", vec![b'o'; 8_192]), &[Write("f", 0, vec![b'n'; 12_288]), FailedSync("f", Scope::All)][..], then]
        .concat()
}

/// The last byte of each page.
fn ends(bytes: &[u8]) -> Vec<u8> {
    bytes.chunks(4_096).map(|page| page[page.len() - 1]).collect()
}

#[test]
fn a_later_sync_writes_only_the_failed_pages_that_changed_again() {
    let script = failed_sync(&[Write("f", 4_096, vec![b'x']), Sync("f", Scope::All)]);
    for model in MODELS {
        let stage = play(&script, &case(model, 1, 0, [crash()]));
        assert_eq!(stage.results, [Ok(()), Err(DiskError::NoSpace), Ok(())]);
        assert_eq!(ends(&stage.boots[1]["f"].bytes()), b"on\0");
    }
}

#[test]
fn the_next_process_sees_failed_pages_unless_they_are_evicted() {
    let items = || [strike(300, Fault::Stop, 1), strike(400, Fault::Stop, 1), crash()];
    for model in MODELS {
        for (keeps_failed_pages, cached) in [(true, b"nnn"), (false, b"oo\0")] {
            let stage = Stage { script: failed_sync(&[]), keeps_failed_pages, ..Stage::default() };
            let boots = play_on(stage, &case(model, 1, 0, items())).boots;
            assert_eq!([1, 2, 3].map(|boot| ends(&boots[boot]["f"].bytes())), [&cached[..], cached, b"oo"]);
        }
    }
}

#[test]
fn a_truncation_writes_the_rest_of_a_failed_page() {
    let script = failed_sync(&[Resize("f", 5_000), Sync("f", Scope::All)]);
    let stage = Stage { script, keeps_failed_pages: true, ..Stage::default() };
    let boots = play_on(stage, &case(None, 1, 0, [strike(400, Fault::Stop, 1), crash()])).boots;
    assert_eq!([1, 2].map(|boot| ends(&boots[boot]["f"].bytes())), [b"nn", b"on"]);
}

#[test]
fn each_sector_of_a_failed_sync_has_its_own_fate() {
    let changes =
        vec![Write("f", 0, vec![b'n'; 1_024]), Until(20), Sync("f", Scope::All), Until(40), Sync("f", Scope::All)];
    let script = [durable("f", vec![b'o'; 1_024]), changes].concat();
    let state = |seed| {
        let stage = play(&script, &case(None, seed, 500_000, [strike(10, Fault::IoError, 20), crash()]));
        assert_eq!(stage.results, [Ok(()), Err(DiskError::Io), Ok(())]);
        let bytes = stage.boots[1]["f"].bytes();
        [bytes[0], bytes[512]]
    };
    assert_eq!((0..40).map(state).collect::<BTreeSet<_>>(), [*b"oo", *b"on", *b"no", *b"nn"].into());
}

#[test]
fn a_failed_sync_of_a_folder_leaves_its_changes_pending() {
    for model in MODELS {
        let failed = [Folder("d"), FailedSync("", Scope::All)];
        assert!(left_by(&failed, &case(model, 1, 0, [crash()])).is_empty());
        let again = [&failed[..], &[Sync("", Scope::All)]].concat();
        assert!(left_by(&again, &case(model, 1, 0, [crash()])).contains_key("d"));
    }
}

#[test]
fn a_full_disk_fails_no_request_by_itself() {
    let script =
        [vec![Until(20), Do(|io| assert_trouble(io, Some(DiskError::NoSpace)))], durable("f", vec![1; 9])].concat();
    assert_eq!(left_by(&script, &case(None, 1, 0, [strike(10, Fault::NoSpace, 100), crash()]))["f"].len, 9);
}

fn assert_trouble(io: &mut Io<'_, Numbers>, expected: Option<DiskError>) {
    assert_eq!(io.file_system().trouble(), expected);
}

#[test]
fn the_item_of_a_recovered_fault_does_not_end_a_later_one() {
    let script = [
        Until(20),
        Do(|io| assert_trouble(io, Some(DiskError::NoSpace))),
        Do(|io| io.file_system().recover()),
        Do(|io| assert_trouble(io, None)),
        Until(60),
        Sync("", Scope::All),
        Until(90),
        Sync("", Scope::All),
    ];
    let items = [strike(10, Fault::NoSpace, 40), strike(30, Fault::IoError, 50)];
    assert_eq!(play(&script, &case(None, 1, 0, items)).results, [Err(DiskError::Io), Ok(())]);
}

#[test]
fn a_failed_call_excuses_a_stop() {
    let end = |script: Vec<Step>| {
        STAGE.set(Stage { script, ..Stage::default() });
        run(&system(), &case(None, 1, 0, [])).end
    };
    let stop = Do(|io| io.stop("no space"));
    assert_eq!(end(vec![Do(|io| io.file_system().failed(ROOT, DiskError::NoSpace)), stop.clone()]), End::Passed);
    assert_ne!(end(vec![stop]), End::Passed);
}

#[test]
fn dropped_effects_leave_no_trace() {
    let changes = [Folder("d"), Rename("f", "d/g"), Mode("d/g", 7), Write("d/g", 0, vec![2]), Sync("", Scope::Disk)];
    let script =
        [&durable("f", vec![1]), &[Until(20), Do(|io| io.fact(crate::rig::Report("now", 0)))][..], &changes].concat();
    let when =
        When::on(Trigger { cue: Cue::labelled("now"), node: None, nth: 1, point: Point::Effects(1) }, Time::ZERO);
    let stop = strike(0, Fault::Stop, 1).with_when(when).with_target(Target::Subject);
    let files = left_by(&script, &case(None, 1, 0, [stop]));
    assert_eq!(files.keys().collect::<Vec<_>>(), ["d", "f"]);
    assert_eq!((files["f"].mode, files["f"].bytes()), (0, vec![1]));
}

#[test]
fn an_installed_file_is_durable_in_a_folder_that_moves() {
    let script =
        [Until(20), Install("d", Kind::Folder, Vec::new()), Rename("d", "e"), Install("e/f", Kind::Regular, vec![7])];
    for model in MODELS {
        assert_eq!(left_by(&script, &case(model, 1, 0, [crash()]))["d/f"].bytes(), [7]);
        assert_eq!(left_by(&script, &case(model, 1, 1_000_000, [crash()]))["e/f"].bytes(), [7]);
    }
}

#[test]
fn a_hole_has_no_pages() {
    let end = 16 << 40;
    let script = [Create("f"), Resize("f", 1 << 40), Write("f", end - 1, vec![7]), Step::Punch("f", 0..end - 4_096)];
    for (model, fault) in MODELS.into_iter().flat_map(|model| [(model, Fault::Stop), (model, Fault::Crash)]) {
        let found = &left_by(&script, &case(model, 1, 1_000_000, [strike(500, fault, 1)]))["f"];
        assert_eq!((found.len, found.pages.keys().collect::<Vec<_>>()), (end, vec![&(end / 4_096 - 1)]));
    }
}

#[test]
fn each_fault_of_a_disk_damages_a_sparse_file_in_a_folder() {
    let at = 1 << 30;
    let sectors: Vec<u8> = (0..4_096).map(|at| (at / 512 + 1) as u8).collect();
    let script = [
        Folder("d"),
        Create("d/f"),
        Sync("", Scope::Disk),
        Until(20),
        Write("d/f", at, sectors),
        Sync("d/f", Scope::Data),
    ];
    let faults = [Fault::LyingSync, Fault::DiskStall, Fault::LostWrite, Fault::MisdirectedWrite, Fault::StaleRead];
    let later = [Fault::BitRot, Fault::MisdirectedRead, Fault::Wipe];
    for model in MODELS {
        let sound = left_by(&script, &case(model, 1, 0, [crash()]));
        for item in faults.map(|it| strike(10, it, 600)).into_iter().chain(later.map(|it| strike(30, it, 1))) {
            let files = left_by(&script, &case(model, 1, 0, [item.clone(), crash()]));
            assert!(files != sound, "{model:?}: {item}");
            assert!(files.values().flat_map(|found| found.pages.keys()).all(|page| *page == at / 4_096), "{item}");
        }
    }
}

#[test]
fn the_numbers_of_freed_files_are_reused_when_they_run_out() {
    fn churn(io: &mut Io<'_, Numbers>) {
        let mut disk = io.file_system();
        for _ in 0..10_000 {
            let file = disk.create(Kind::Regular, vec![0, 0]);
            disk.link(ROOT, "t", file);
            disk.remove(ROOT, "t");
            disk.release(file);
        }
    }
    let rounds = (0..7).flat_map(|_| [Do(churn), Sync("", Scope::All)]);
    let script: Vec<Step> = durable("old", vec![1]).into_iter().chain(rounds).chain(durable("new", vec![2])).collect();
    let files = left_by(&script, &case(Some(CrashModel::Ext4), 1, 0, [crash()]));
    assert_eq!(files.values().map(|found| found.bytes()).collect::<Vec<_>>(), [[2], [1]]);
}
