//! The tree of folders that hosted programs use, and the crash models. A script changes the disk, and the next boot reads it.

mod any_script;
mod classics;
mod faults;
mod state_machines;
mod words;
mod writeback;

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use sim::file_system::{FileSystem, Kind, ROOT, Scope, Stored};
use sim::{
    Case, CrashModel, DiskError, End, Fault, File, Hex, Io, Item, Record, Recoverable, Refusal, Request, Target, Time,
};

use crate::rig::{Actor, Lenient, MS, Numbers, Refit, Rig, at, calm, ms, n, rig, run, traced, with_items, with_knob};

const MODELS: [Option<CrashModel>; 3] = [None, Some(CrashModel::Ext4), Some(CrashModel::Posix)];

const LENIENT: Lenient = Lenient(Recoverable::Yes);

/// A path without its first slash. The root is empty.
type Path = &'static str;

#[derive(Clone, Debug)]
enum Step {
    Folder(Path),
    Create(Path),
    Install(Path, Kind, Vec<u8>),
    Link(Path, Path),
    Rename(Path, Path),
    Exchange(Path, Path),
    Remove(Path),
    /// Removes the last name of a file that is not open.
    Delete(Path),
    Write(Path, u64, Vec<u8>),
    Resize(Path, u64),
    Punch(Path, Range<u64>),
    Mode(Path, u8),
    /// The script waits for the result of each sync.
    Sync(Path, Scope),
    FailedSync(Path, Scope),
    /// Waits until this millisecond.
    Until(u64),
    Do(fn(&mut Io<'_, Numbers>)),
}

/// A file as a boot has found it.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Found {
    /// The number of files that the script had created until this one.
    id: u8,
    mode: u8,
    is_folder: bool,
    len: u64,
    pages: BTreeMap<u64, Vec<u8>>,
}

impl Found {
    fn bytes(&self) -> Vec<u8> {
        let mut bytes = vec![0; self.len as usize];
        for (page, own) in &self.pages {
            bytes[*page as usize * 4_096..][..own.len()].copy_from_slice(own);
        }
        bytes
    }
}

/// The files of a disk by their paths.
type Files = BTreeMap<String, Found>;

/// The input and the output of a run.
#[derive(Default)]
struct Stage {
    script: Vec<Step>,
    keeps_failed_pages: bool,
    /// What each boot has found.
    boots: Vec<Files>,
    results: Vec<Result<(), DiskError>>,
}

thread_local! {
    static STAGE: RefCell<Stage> = RefCell::default();
}

/// Runs the script in its first boot.
struct Player {
    steps: VecDeque<Step>,
    ids: BTreeMap<File, u8>,
    deadline: Option<Time>,
}

fn parent(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

fn file(disk: &FileSystem<'_, '_, Numbers>, path: &str) -> File {
    let names = path.split('/').filter(|name| !name.is_empty());
    names.fold(ROOT, |folder, name| disk.find(folder, name).expect("the script has made this path"))
}

fn entry(disk: &FileSystem<'_, '_, Numbers>, path: Path) -> (File, &'static str) {
    let (folder, name) = parent(path);
    (file(disk, folder), name)
}

fn files_of(all: &[Stored<'_>]) -> Files {
    assert_eq!(all[0].file, ROOT);
    let by_number: BTreeMap<File, &Stored<'_>> = all.iter().map(|stored| (stored.file, stored)).collect();
    assert_eq!(by_number.len(), all.len(), "each file comes once");
    let (mut files, mut open) = (Files::new(), vec![(String::new(), &all[0])]);
    while let Some((above, folder)) = open.pop() {
        for (name, file) in &folder.entries {
            let stored = by_number[file];
            let pages = stored.pages.iter().map(|(page, bytes)| (*page, bytes.to_vec())).collect();
            let (id, mode, is_folder) = (stored.attributes[0], stored.attributes[1], *stored.kind == Kind::Folder);
            files.insert(format!("{above}{name}"), Found { id, mode, is_folder, len: stored.len, pages });
            open.push((format!("{above}{name}/"), stored));
        }
    }
    files
}

impl Player {
    fn play(&mut self, io: &mut Io<'_, Numbers>) {
        self.deadline = None;
        while let Some(step) = self.steps.pop_front() {
            let (mut disk, id) = (io.file_system(), self.ids.len() as u8);
            match step {
                Step::Folder(path) | Step::Create(path) => {
                    let kind = if matches!(step, Step::Folder(_)) { Kind::Folder } else { Kind::Regular };
                    let ((folder, name), new) = (entry(&disk, path), disk.create(kind, vec![id, 0]));
                    self.ids.insert(new, id);
                    disk.link(folder, name, new);
                }
                Step::Install(path, kind, bytes) => {
                    let (folder, name) = entry(&disk, path);
                    self.ids.insert(disk.install(folder, name, kind, vec![id, 0], &bytes), id);
                }
                Step::Link(from, to) => disk.link(entry(&disk, to).0, parent(to).1, file(&disk, from)),
                Step::Rename(from, to) => disk.rename(entry(&disk, from), entry(&disk, to)),
                Step::Exchange(one, other) => disk.exchange(entry(&disk, one), entry(&disk, other)),
                Step::Remove(path) => disk.remove(entry(&disk, path).0, parent(path).1),
                Step::Delete(path) => {
                    let deleted = file(&disk, path);
                    disk.remove(entry(&disk, path).0, parent(path).1);
                    disk.release(deleted);
                }
                Step::Write(path, at, bytes) => disk.write(file(&disk, path), at, &bytes),
                Step::Resize(path, len) => disk.resize(file(&disk, path), len),
                Step::Punch(path, range) => disk.punch(file(&disk, path), range),
                Step::Mode(path, mode) => {
                    disk.set_attributes(file(&disk, path), vec![self.ids[&file(&disk, path)], mode])
                }
                Step::Sync(path, ref scope) | Step::FailedSync(path, ref scope) => {
                    let fails = matches!(step, Step::FailedSync(..)).then_some(DiskError::NoSpace);
                    disk.sync(file(&disk, path), scope.clone(), fails);
                    return;
                }
                Step::Until(millis) => {
                    self.deadline = Some(ms(millis));
                    return;
                }
                Step::Do(action) => action(io),
            }
        }
    }

    fn go_on(&mut self, result: Result<(), DiskError>, io: &mut Io<'_, Numbers>) {
        STAGE.with_borrow_mut(|stage| stage.results.push(result));
        self.play(io);
    }
}

impl Actor for Player {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Player, Refusal> {
        let steps = STAGE.with_borrow_mut(|stage| {
            let mut disk = io.file_system();
            disk.keep_failed_pages(stage.keeps_failed_pages);
            stage.boots.push(files_of(&disk.surviving()));
            std::mem::take(&mut stage.script).into()
        });
        let mut player = Player { steps, ids: BTreeMap::from([(ROOT, 0)]), deadline: None };
        player.play(io);
        Ok(player)
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.play(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.deadline
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        self.go_on(Ok(()), io);
    }

    fn on_disk_error(&mut self, _: Request, error: DiskError, io: &mut Io<'_, Numbers>) {
        self.go_on(Err(error), io);
    }
}

fn system() -> Rig<(), Lenient> {
    rig::<Player>().survival(LENIENT)
}

/// Returns an item that strikes the node at this millisecond, for some more.
fn strike(millis: u64, fault: Fault, lasts_ms: u64) -> Item {
    at(millis * MS, Target::Node(n(1)), fault, Some(lasts_ms * MS))
}

/// Returns a case in which a crash keeps an unsynced change with this chance.
fn case(model: Option<CrashModel>, seed: u64, kept_ppm: u64, items: impl IntoIterator<Item = Item>) -> Case {
    let mut case = with_knob(with_items(calm(1), items), "sim.unsynced_kept_ppm", kept_ppm);
    case.settings.crash_model = model;
    case.with_seed(Hex(seed))
}

fn delaying_appends(mut case: Case, is_on: bool) -> Case {
    case.knobs.insert(sim::knobs::DELAYED_APPENDS.to_owned(), is_on.into());
    case
}

fn crash() -> Item {
    strike(500, Fault::Crash, 1)
}

fn play_on(stage: Stage, case: &Case) -> Stage {
    STAGE.set(stage);
    assert_eq!(run(&system(), case).end, End::Passed);
    STAGE.take()
}

fn play(script: &[Step], case: &Case) -> Stage {
    play_on(Stage { script: script.to_vec(), ..Stage::default() }, case)
}

/// Returns what the last boot has found.
fn left_by(script: &[Step], case: &Case) -> Files {
    play(script, case).boots.pop().expect("a boot")
}

fn records(script: &[Step], case: &Case) -> Vec<Record> {
    STAGE.set(Stage { script: script.to_vec(), ..Stage::default() });
    traced(&system(), case).1
}

/// Returns the steps that create a file with durable bytes and a durable name.
fn durable(path: Path, bytes: Vec<u8>) -> Vec<Step> {
    vec![Step::Create(path), Step::Write(path, 0, bytes), Step::Sync("", Scope::Disk)]
}
