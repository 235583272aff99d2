//! The well-known ways to update a file, each with all states that a crash leaves under each model.

use std::collections::BTreeSet;

use sim::file_system::Scope;
use sim::{CrashModel, Fault};

use super::Step::{Create, Exchange, Folder, Mode, Punch, Remove, Rename, Resize, Sync, Write};
use super::{Files, Found, MODELS, Path, Step, case, crash, delaying_appends, durable, left_by, strike};

const SEEDS: u64 = 400;
const HALF_SECTOR: usize = 256;
const SECTOR: usize = 512;
const PAGE: usize = 4_096;

/// Returns a cell of equal bytes for each letter.
fn cells(letters: &str, cell: usize) -> Vec<u8> {
    letters.bytes().flat_map(|letter| vec![letter; cell]).collect()
}

/// Shows each cell of a file as its letter, as `.` for zeros, or as `?` for a mixture.
fn shown(files: &Files, cell: usize) -> String {
    let letter = |bytes: &[u8]| match bytes[0] {
        first if bytes.len() < cell || bytes.iter().any(|byte| *byte != first) => '?',
        0 => '.',
        first => char::from(first),
    };
    let show = |(path, found): (&String, &Found)| match found.mode {
        _ if found.is_folder => format!("{path}/"),
        0 => format!("{path}={}", found.bytes().chunks(cell).map(letter).collect::<String>()),
        mode => format!("{path}({mode})"),
    };
    if files.is_empty() { "nothing".to_owned() } else { files.iter().map(show).collect::<Vec<_>>().join(" ") }
}

/// Compares the states without a model, on ext4 and under POSIX with three lists.
#[track_caller]
fn assert_states(cell: usize, script: &[&[Step]], expected: [&str; 3]) {
    let script = script.concat();
    let states =
        |model| (0..SEEDS).map(|seed| shown(&left_by(&script, &case(model, seed, 500_000, [crash()])), cell)).collect();
    let found: [BTreeSet<String>; 3] = MODELS.map(states);
    assert!(found[1].is_subset(&found[2]), "POSIX allows all that ext4 does: {found:?}");
    assert_eq!(found, expected.map(|list| list.split(", ").map(str::to_owned).collect()));
}

fn fsync(path: Path) -> Step {
    Sync(path, Scope::All)
}

fn old(path: Path) -> Vec<Step> {
    durable(path, cells("o", SECTOR))
}

fn new(path: Path) -> [Step; 2] {
    [Create(path), Write(path, 0, cells("n", SECTOR))]
}

#[test]
fn replace_by_rename_without_a_sync() {
    assert_states(
        SECTOR,
        &[&old("f"), &new("t"), &[Rename("t", "f")]],
        [
            "f=o, f=o t=, f=o t=n, f=, f=n",
            "f=o, f=o t=, f=o t=n, f=n",
            "f=o, f=o t=, f=o t=., f=o t=?, f=o t=n, f=, f=., f=?, f=n",
        ],
    );
}

#[test]
fn replace_by_rename_after_a_sync_of_the_file() {
    let script: [&[Step]; 3] = [&old("f"), &new("t"), &[fsync("t"), Rename("t", "f")]];
    assert_states(SECTOR, &script, ["f=o, f=o t=n, f=n", "f=o t=n, f=n", "f=o, f=o t=n, f=n"]);
}

#[test]
fn replace_by_rename_with_both_syncs() {
    assert_states(SECTOR, &[&old("f"), &new("t"), &[fsync("t"), Rename("t", "f"), fsync("")]], ["f=n"; 3]);
}

#[test]
fn rename_to_a_new_name_does_not_write_the_data() {
    assert_states(SECTOR, &[&new("t"), &[Rename("t", "f"), fsync("")]], ["f=, f=n", "f=, f=n", "f=, f=., f=?, f=n"]);
}

#[test]
fn replace_by_truncation_before_a_later_name() {
    assert_states(
        SECTOR,
        &[&old("f"), &[Resize("f", 0), Write("f", 0, cells("n", SECTOR)), Folder("d")]],
        [
            "f=o, f=, f=n, d/ f=o, d/ f=, d/ f=n",
            "f=o, f=, f=n, d/ f=n",
            "f=o, f=, f=., f=?, f=n, d/ f=o, d/ f=, d/ f=., d/ f=?, d/ f=n",
        ],
    );
}

#[test]
fn appends_within_a_sector() {
    let appends = [Write("f", 256, cells("a", HALF_SECTOR)), Write("f", 512, cells("b", HALF_SECTOR))];
    assert_states(
        HALF_SECTOR,
        &[&durable("f", cells("o", HALF_SECTOR)), &appends],
        [
            "f=o, f=oa, f=o.b, f=oab",
            "f=o, f=oa, f=oab",
            "f=o, f=oa, f=o., f=o?, f=oab, f=oa., f=oa?, f=o.b, f=o?b, f=o.., f=o??",
        ],
    );
}

#[test]
fn ext4_keeps_a_prefix_of_an_append_in_whole_pages() {
    let script = [durable("f", cells("o", PAGE)), vec![Write("f", 4_096, cells("abc", PAGE))]].concat();
    let state = |seed| shown(&left_by(&script, &case(Some(CrashModel::Ext4), seed, 500_000, [crash()])), PAGE);
    assert_eq!(
        (0..SEEDS).map(state).collect::<BTreeSet<_>>(),
        ["f=o", "f=oa", "f=oab", "f=oabc"].map(String::from).into()
    );
}

#[test]
fn overwrites_survive_in_any_order() {
    let script: [&[Step]; 2] = [&durable("f", cells("oo", SECTOR)), &[Write("f", 0, cells("ab", SECTOR))]];
    assert_states(SECTOR, &script, ["f=oo, f=ao, f=ob, f=ab"; 3]);
}

#[test]
fn a_header_can_survive_without_the_earlier_resize() {
    let script: [&[Step]; 2] = [&old("f"), &[Resize("f", 1_024), Write("f", 0, cells("h", SECTOR))]];
    assert_states(SECTOR, &script, ["f=o, f=o., f=h, f=h."; 3]);
}

#[test]
fn a_write_after_a_lost_truncation_is_lost_on_ext4() {
    let script: [&[Step]; 2] =
        [&durable("f", cells("ooo", SECTOR)), &[Resize("f", 512), Write("f", 512, cells("n", SECTOR))]];
    assert_states(
        SECTOR,
        &script,
        ["f=ooo, f=ono, f=o, f=on", "f=ooo, f=o, f=on", "f=ooo, f=ono, f=o, f=on, f=o., f=o?"],
    );
}

#[test]
fn a_punched_hole_is_metadata() {
    let script: [&[Step]; 2] = [&durable("f", cells("oo", PAGE)), &[Punch("f", 0..4_096), Folder("d")]];
    let any = "f=oo, f=.o, d/ f=oo, d/ f=.o";
    assert_states(PAGE, &script, [any, "f=oo, f=.o, d/ f=.o", any]);
}

#[test]
fn sync_of_the_wrong_folder() {
    let folders = [Folder("a"), Folder("b"), fsync("")];
    assert_states(SECTOR, &[&folders, &[Create("a/f"), fsync("b")]], ["a/ a/f= b/", "a/ a/f= b/", "a/ b/, a/ a/f= b/"]);
}

#[test]
fn forgotten_parent() {
    let script: [&[Step]; 3] = [&[Folder("d")], &new("d/f"), &[fsync("d/f"), fsync("d")]];
    assert_states(SECTOR, &script, ["d/ d/f=n", "d/ d/f=n", "nothing, d/ d/f=n"]);
}

#[test]
fn sync_of_a_new_file_alone() {
    for scope in [Scope::All, Scope::Data, Scope::Range(0..1)] {
        assert_states(SECTOR, &[&new("f"), &[Sync("f", scope)]], ["nothing, f=n", "f=n", "nothing, f=n"]);
    }
}

#[test]
fn data_sync_of_an_overwrite_commits_no_metadata() {
    let changes = [Folder("d"), Mode("f", 7), Write("f", 0, cells("n", SECTOR))];
    assert_states(
        SECTOR,
        &[&old("f"), &changes, &[Sync("f", Scope::Data)]],
        ["f(7), d/ f(7)", "f=n, d/ f=n, d/ f(7)", "f=n, d/ f=n, f(7), d/ f(7)"],
    );
    assert_states(SECTOR, &[&old("f"), &changes, &[fsync("f")]], ["f(7), d/ f(7)", "d/ f(7)", "f(7), d/ f(7)"]);
}

#[test]
fn sync_of_a_range_leaves_other_pages_pending() {
    let write = |page: u64| Write("f", page * 4_096, cells("n", SECTOR));
    let script =
        [durable("f", cells("oo", PAGE)), vec![write(0), write(1), Sync("f", Scope::Range(4_096..4_100))]].concat();
    let firsts =
        MODELS.map(|model| left_by(&script, &case(model, 1, 0, [crash()]))["f"].bytes()).map(|it| [it[0], it[4_096]]);
    assert_eq!(firsts, [*b"nn", *b"on", *b"on"]);
}

#[test]
fn sync_of_a_range_keeps_the_length_up_to_the_end_of_its_last_written_page() {
    let (near, far) = (Write("f", 0, vec![1]), Write("f", 8_192, vec![1]));
    let lengths = |writes: &[Step]| {
        let script = [&durable("f", Vec::new()), writes, &[Sync("f", Scope::Range(0..8_192))]].concat();
        MODELS.map(|model| left_by(&script, &case(model, 1, 0, [crash()]))["f"].bytes().len())
    };
    assert_eq!(lengths(&[far.clone(), near.clone()]), [8_193, 4_096, 4_096]);
    assert_eq!(lengths(&[near.clone(), far.clone()]), [8_193, 4_096, 4_096]);
    assert_eq!(lengths(&[near]), [1, 1, 1]);
    assert_eq!(lengths(&[far]), [8_193, 0, 0]);
}

#[test]
fn independent_names_survive_in_order_only_with_a_journal() {
    let in_order = "nothing, a/, a/ b/";
    assert_states(SECTOR, &[&[Folder("a"), Folder("b")]], [in_order, in_order, "nothing, a/, b/, a/ b/"]);
}

#[test]
fn a_rename_between_folders_is_atomic_and_durable_with_either() {
    let before = [vec![Folder("a"), Folder("b")], old("a/f"), vec![Rename("a/f", "b/f")]].concat();
    assert_states(SECTOR, &[&before], ["a/ a/f=o b/, a/ b/ b/f=o"; 3]);
    for folder in ["a", "b"] {
        assert_states(SECTOR, &[&before, &[fsync(folder)]], ["a/ b/ b/f=o"; 3]);
    }
}

#[test]
fn a_folder_is_removed_only_after_its_files_have_left() {
    let script: [&[Step]; 3] = [&[Folder("d")], &old("d/f"), &[Rename("d/f", "f"), Remove("d")]];
    assert_states(SECTOR, &script, ["d/ d/f=o, d/ f=o, f=o"; 3]);
}

#[test]
fn renames_of_folders_form_no_cycle() {
    let before = [Folder("a"), Folder("a/b"), Sync("", Scope::Disk)];
    assert_states(SECTOR, &[&before, &[Rename("a/b", "b"), Rename("a", "b/a")]], ["a/ a/b/, a/ b/, b/ b/a/"; 3]);
}

#[test]
fn an_exchange_is_atomic() {
    assert_states(SECTOR, &[&[Folder("d")], &old("f"), &[Exchange("d", "f")]], ["d/ f=o, d=o f/"; 3]);
}

#[test]
fn a_large_write_can_survive_whole_and_be_lost_whole() {
    let script = [durable("f", cells("o", 32 * PAGE)), vec![Write("f", 0, cells("n", 32 * PAGE))]].concat();
    for model in [CrashModel::Ext4, CrashModel::Posix] {
        let state = |seed| shown(&left_by(&script, &case(Some(model), seed, 500_000, [crash()])), 32 * PAGE);
        assert_eq!((0..40).map(state).collect::<BTreeSet<_>>(), ["f=o", "f=?", "f=n"].map(String::from).into());
    }
}

#[test]
fn move_into_a_new_folder() {
    let kept = "d/ d/f=o, d/ f=o, f=o";
    assert_states(SECTOR, &[&old("f"), &[Folder("d"), Rename("f", "d/f")]], [kept, kept, &format!("{kept}, nothing")]);
}

#[test]
fn write_back_before_a_rename() {
    let write_back = Step::Do(|io| {
        let mut disk = io.file_system();
        disk.write_back(super::file(&disk, "t"));
    });
    let script = [write_back, Rename("t", "f"), fsync("")];
    assert_states(SECTOR, &[&new("t"), &script], ["f=, f=n", "f=n", "f=, f=., f=?, f=n"]);
}

#[test]
fn ext4_that_delays_appends_does_not_save_one_with_the_sync_of_another_file() {
    let append = [Write("f", 512, cells("a", SECTOR))];
    let script = [&old("f")[..], &append, &new("g"), &[fsync("g"), fsync("")]].concat();
    let states = |delays: bool| {
        let case = |seed| delaying_appends(case(Some(CrashModel::Ext4), seed, 500_000, [crash()]), delays);
        (0..SEEDS).map(|seed| shown(&left_by(&script, &case(seed)), SECTOR)).collect::<BTreeSet<_>>()
    };
    assert_eq!(states(false), ["f=oa g=n".to_owned()].into());
    assert_eq!(states(true), ["f=o g=n", "f=oa g=n"].map(String::from).into());
}

#[test]
fn stop_closes_a_rewritten_file_on_ext4() {
    let script = [&old("f")[..], &[Resize("f", 0), Write("f", 0, cells("n", SECTOR)), fsync("")]].concat();
    let case = |items: Vec<_>| delaying_appends(case(Some(CrashModel::Ext4), 1, 0, items), true);
    let left = |items| shown(&left_by(&script, &case(items)), SECTOR);
    assert_eq!(left(vec![crash()]), "f=");
    assert_eq!(left(vec![strike(400, Fault::Stop, 1), crash()]), "f=n");
}
