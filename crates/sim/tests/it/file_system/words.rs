//! The paths in a trace, and the notes about what a crash did to them.

use sim::file_system::{Kind, Scope};
use sim::{CrashModel, Event, FileNames};

use super::Step::{Create, Exchange, Folder, Install, Link, Remove, Rename, Resize, Sync, Until, Write};
use super::{Step, case, crash, records};

/// Returns the events of the disk and the notes about files, without requests. The crash loses all that POSIX allows.
fn lines(script: &[Step]) -> Vec<String> {
    let mut names = FileNames::default();
    let line = |record: sim::Record| {
        let text = names.event(&record);
        let is_shown = matches!(
            record.what,
            Event::Disk(_) | Event::FileStruck(_) | Event::FileInstalled { .. } | Event::Note { .. }
        ) && !text.starts_with("begins");
        is_shown.then(|| text.split(" (1.").next().expect("a start").to_owned())
    };
    records(script, &case(Some(CrashModel::Posix), 1, 0, [crash()])).into_iter().filter_map(line).collect()
}

#[test]
fn a_trace_follows_folders_links_and_exchanges() {
    let write = |path| Write(path, 0, vec![1]);
    let script = [
        Until(1),
        Install("d", Kind::Folder, Vec::new()),
        Create("d/f"),
        Rename("d", "e"),
        write("e/f"),
        Link("e/f", "g"),
        Remove("g"),
        write("e/f"),
        Create("h"),
        Exchange("h", "e"),
        write("h/f"),
        write("e"),
        Sync("h", Scope::All),
        Sync("", Scope::All),
        Sync("", Scope::Disk),
    ];
    let expected = [
        "`/d/`: installed",
        "creates `/d/f`",
        "renames `/d/` to `/e/`",
        "writes 1 bytes at 0 of `/e/f`",
        "creates `/g`",
        "removes `/g`",
        "writes 1 bytes at 0 of `/e/f`",
        "creates `/h`",
        "renames `/h` to `/e`",
        "renames `/e/` to `/h/`",
        "writes 1 bytes at 0 of `/h/f`",
        "writes 1 bytes at 0 of `/e`",
        "has synced `/h`",
        "has synced `/`",
        "has synced the whole disk",
    ];
    assert_eq!(lines(&script), expected);
}

#[test]
fn a_lost_name_blames_its_folder() {
    let durable =
        [Folder("data"), Create("data/db"), Create("data/old"), Folder("a"), Create("a/f"), Sync("", Scope::Disk)];
    let changes = [
        Folder("data/new"),
        Create("data/new/log"),
        Sync("data/new", Scope::All),
        Link("data/db", "data/alias"),
        Remove("data/old"),
        Rename("a", "b"),
        Resize("data/db", 8_192),
    ];
    let mut notes = lines(&[&durable[..], &changes].concat());
    notes.retain(|line| line.starts_with('`'));
    let expected = [
        "`/data/alias`: gone, because `/data` was not synced after the creation",
        "`/data/new/`: gone, because `/data` was not synced after the creation",
        "`/data/new/log`: gone with its folder",
        "`/data/old`: is back, because `/data` was not synced after it was removed or replaced",
        "`/a/`: has this name again, because `/` was not synced after the rename to `/b/`",
        "`/a/f`: has this name again, with its folder",
        "`/data/db`: unsynced writes lost: resize from 0 to 8192 bytes; now 0 bytes",
    ];
    assert_eq!(notes, expected);
}
