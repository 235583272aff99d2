//! Random scripts against a naive reference, which keeps every version of every file.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use proptest::sample::select;
use sim::file_system::Scope;
use sim::{CrashModel, Fault, FileNames};

use super::{Files, Found, MODELS, Path, Step, case, crash, left_by, parent, records, strike};

const LEN_MAX: usize = 20_000;

/// The number of changes of names in a script. The reference tries all their subsets.
const EDITS_MAX: usize = 9;

type Entry = (u8, &'static str);

/// A change of names: the new files of some entries.
type Edit = Vec<(Entry, Option<u8>)>;

#[derive(Default)]
struct Inode {
    is_folder: bool,
    /// The content after each change.
    versions: Vec<Vec<u8>>,
    /// For each byte, the oldest version that a crash may leave.
    promised: Vec<usize>,
    /// The same for the length.
    promised_len: usize,
    /// The modes since the last promise.
    modes: Vec<u8>,
    /// The number of changes of names up to its creation.
    created: usize,
}

impl Inode {
    fn new(is_folder: bool, created: usize) -> Inode {
        Inode {
            is_folder,
            versions: vec![Vec::new()],
            promised: vec![0; LEN_MAX],
            promised_len: 0,
            modes: vec![0],
            created,
        }
    }

    fn latest(&self) -> &Vec<u8> {
        &self.versions[self.versions.len() - 1]
    }

    fn change(&mut self, change: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = self.latest().clone();
        change(&mut bytes);
        self.versions.push(bytes);
    }

    fn sync(&mut self, scope: &Scope) {
        let last = self.versions.len() - 1;
        if let Scope::Range(range) = scope {
            return self.promised[range.start as usize..range.end as usize].fill(last);
        }
        self.promised.fill(last);
        self.promised_len = last;
        if *scope != Scope::Data {
            self.modes.drain(..self.modes.len() - 1);
        }
    }

    /// Checks a file after a crash. Bytes behind the end count as zeros.
    fn check(&self, found: &Found, model: Option<CrashModel>) {
        assert!(self.modes.contains(&found.mode), "mode {} is not in {:?}", found.mode, self.modes);
        let (bytes, lengths) = (found.bytes(), || self.versions[self.promised_len..].iter().map(Vec::len));
        assert!(lengths().min() <= Some(bytes.len()) && Some(bytes.len()) <= lengths().max(), "length {}", bytes.len());
        let byte = |bytes: &[u8], at: usize| bytes.get(at).copied().unwrap_or(0);
        for at in 0..lengths().max().unwrap_or(0) {
            let versions = &self.versions[self.promised[at]..];
            let is_appended = |pair: &[Vec<u8>]| pair[0].len() <= at && byte(&pair[1], at) != 0;
            let may_be_garbage = model == Some(CrashModel::Posix) && versions.windows(2).any(is_appended);
            assert!(may_be_garbage || versions.iter().any(|it| byte(it, at) == byte(&bytes, at)), "byte {at}");
        }
        if model == Some(CrashModel::Ext4) {
            assert!(bytes.len() % 4_096 == 0 || lengths().any(|len| len == bytes.len()), "length {}", bytes.len());
            for (sector, start) in bytes.chunks(512).zip((0..).step_by(512)) {
                let is_it = |version: &Vec<u8>| sector.iter().zip(start..).all(|(own, at)| *own == byte(version, at));
                assert!(self.versions.iter().any(is_it), "the sector at {start} never existed");
            }
        }
    }
}

struct Reference {
    model: Option<CrashModel>,
    inodes: Vec<Inode>,
    edits: Vec<Edit>,
    /// The indexes of the changes of names that a sync has promised.
    promised: BTreeSet<usize>,
}

impl Reference {
    fn entries(&self, keeps: impl Fn(usize) -> bool) -> BTreeMap<Entry, u8> {
        let kept = self.edits.iter().enumerate().filter(|(index, _)| keeps(*index)).flat_map(|(_, edit)| edit);
        let last: BTreeMap<Entry, Option<u8>> = kept.copied().collect();
        last.into_iter().filter_map(|(entry, file)| Some((entry, file?))).collect()
    }

    fn paths(&self, keeps: impl Fn(usize) -> bool) -> BTreeMap<String, u8> {
        let (entries, mut paths, mut open) = (self.entries(keeps), BTreeMap::new(), vec![(String::new(), 0)]);
        while let Some((above, folder)) = open.pop() {
            for ((_, name), file) in entries.iter().filter(|((own, _), _)| *own == folder) {
                paths.insert(format!("{above}{name}"), *file);
                // A subset that is not legal can have a cycle.
                open.extend((above.len() < 2 * EDITS_MAX).then(|| (format!("{above}{name}/"), *file)));
            }
        }
        paths
    }

    fn file(&self, path: &str) -> Option<u8> {
        if path.is_empty() { Some(0) } else { self.paths(|_| true).get(path).copied() }
    }

    fn is_folder(&self, file: u8) -> bool {
        self.inodes[usize::from(file)].is_folder
    }

    fn entry(&self, path: Path) -> Option<Entry> {
        let (folder, name) = parent(path);
        Some((self.file(folder).filter(|folder| self.is_folder(*folder) && self.edits.len() < EDITS_MAX)?, name))
    }

    fn regular(&mut self, path: Path) -> Option<&mut Inode> {
        let file = self.file(path)?;
        Some(&mut self.inodes[usize::from(file)]).filter(|inode| !inode.is_folder)
    }

    fn is_empty(&self, path: Path) -> bool {
        !self.paths(|_| true).keys().any(|other| is_inside(other, path))
    }

    /// Carries out a step, unless a kernel would refuse it.
    fn apply(&mut self, step: &Step) -> Option<()> {
        match *step {
            Step::Folder(path) | Step::Create(path) => {
                let entry = self.entry(path).filter(|_| self.file(path).is_none())?;
                self.edits.push(vec![(entry, Some(self.inodes.len() as u8))]);
                self.inodes.push(Inode::new(matches!(step, Step::Folder(_)), self.edits.len()));
            }
            Step::Link(from, to) => {
                let file = self.file(from).filter(|file| !self.is_folder(*file) && self.file(to).is_none())?;
                self.edits.push(vec![(self.entry(to)?, Some(file))]);
            }
            Step::Rename(from, to) => {
                let file = self.file(from).filter(|_| !is_inside(to, from) && self.is_empty(to))?;
                let fits = |old| old != file && self.is_folder(old) == self.is_folder(file);
                self.file(to).is_none_or(fits).then_some(())?;
                self.edits.push(vec![(self.entry(from)?, None), (self.entry(to)?, Some(file))]);
            }
            Step::Exchange(one, other) => {
                let (first, second) = (self.file(one)?, self.file(other)?);
                (first != second && !is_inside(one, other) && !is_inside(other, one)).then_some(())?;
                self.edits.push(vec![(self.entry(one)?, Some(second)), (self.entry(other)?, Some(first))]);
            }
            Step::Remove(path) | Step::Delete(path) => {
                let file = self.file(path).filter(|_| self.is_empty(path))?;
                let names = self.paths(|_| true).into_values().filter(|other| *other == file).count();
                (names == 1 || matches!(step, Step::Remove(_))).then_some(())?;
                self.edits.push(vec![(self.entry(path)?, None)]);
            }
            Step::Write(path, at, ref new) => self.regular(path)?.change(|bytes| {
                bytes.resize(bytes.len().max(at as usize + new.len()), 0);
                bytes[at as usize..][..new.len()].copy_from_slice(new);
            }),
            Step::Resize(path, len) => self.regular(path)?.change(|bytes| bytes.resize(len as usize, 0)),
            Step::Punch(path, ref range) => self.regular(path)?.change(|bytes| {
                bytes.iter_mut().take(range.end as usize).skip(range.start as usize).for_each(|byte| *byte = 0);
            }),
            Step::Mode(path, mode) => {
                let file = self.file(path)?;
                self.inodes[usize::from(file)].modes.push(mode);
            }
            Step::Sync(path, ref scope) => self.sync(self.file(path)?, scope),
            _ => unreachable!("no script has {step:?}"),
        }
        Some(())
    }

    fn sync(&mut self, file: u8, scope: &Scope) {
        let inode = &mut self.inodes[usize::from(file)];
        inode.sync(if self.model.is_none() { &Scope::All } else { scope });
        let (all, created, is_folder) = (0..self.edits.len(), inode.created, inode.is_folder);
        match self.model {
            _ if *scope == Scope::Disk => {
                self.inodes.iter_mut().for_each(|inode| inode.sync(scope));
                self.promised.extend(all);
            }
            Some(CrashModel::Posix) => {
                self.promised
                    .extend(all.filter(|index| self.edits[*index].iter().any(|((folder, _), _)| *folder == file)));
            }
            _ if is_folder => self.promised.extend(all),
            Some(_) => self.promised.extend(0..created),
            None => {}
        }
    }

    /// Whether a crash may keep just the changes of names that have a bit in `kept`.
    fn is_legal(&self, kept: usize) -> bool {
        let keeps = |index: usize| kept >> index & 1 == 1;
        let precedes = |earlier: usize, later: usize| {
            let is_shared = |(entry, _): &(Entry, _)| self.edits[later].iter().any(|(other, _)| other == entry);
            self.model != Some(CrashModel::Posix) || self.edits[earlier].iter().any(is_shared)
        };
        let is_in_order = |later| (0..later).all(|earlier| keeps(earlier) || !precedes(earlier, later));
        self.promised.iter().all(|index| keeps(*index))
            && (0..self.edits.len()).filter(|it| keeps(*it)).all(is_in_order)
    }

    fn check_crash(&self, files: &Files) {
        let paths: BTreeMap<String, u8> = files.iter().map(|(path, found)| (path.clone(), found.id)).collect();
        let mut legal = (0..1 << self.edits.len()).filter(|kept| self.is_legal(*kept));
        assert!(legal.any(|kept| self.paths(|index| kept >> index & 1 == 1) == paths), "no crash leaves {paths:?}");
        files.values().for_each(|found| self.inodes[usize::from(found.id)].check(found, self.model));
    }

    fn check_nothing_lost(&self, files: &Files) {
        assert_eq!(
            files.iter().map(|(path, found)| (path.clone(), found.id)).collect::<BTreeMap<_, _>>(),
            self.paths(|_| true)
        );
        for (path, found) in files {
            let inode = &self.inodes[usize::from(found.id)];
            assert!(found.bytes() == *inode.latest() && inode.modes.last() == Some(&found.mode), "`{path}` differs");
        }
    }
}

fn is_inside(path: &str, folder: &str) -> bool {
    path.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/'))
}

fn step() -> impl Strategy<Value = Step> {
    let any = || select(&["a", "b", "d", "e", "d/a", "d/e", "e/a", "e/d"][..]);
    let file = || select(&["a", "a", "a", "b", "d/a"][..]);
    let offset =
        || prop_oneof![0..9_000u64, (0..3u64).prop_map(|page| page * 4_096), (0..18u64).prop_map(|it| it * 512)];
    let range = move || (offset(), offset()).prop_map(|(at, len)| at..at + len + 1);
    let scope = move || prop_oneof![Just(Scope::All), Just(Scope::Data), range().prop_map(Scope::Range)];
    let write = |(path, range, byte): (Path, std::ops::Range<u64>, u8)| {
        Step::Write(path, range.start, range.map(|_| byte).collect())
    };
    prop_oneof![
        2 => prop_oneof![any().prop_map(Step::Create), any().prop_map(Step::Folder)],
        6 => (any(), any(), 0..4usize).prop_map(|(one, other, kind)| [Step::Link, Step::Exchange, Step::Rename, Step::Rename][kind](one, other)),
        2 => prop_oneof![any().prop_map(Step::Remove), any().prop_map(Step::Delete)],
        9 => (file(), range(), 1..=255u8).prop_map(write),
        3 => (file(), offset()).prop_map(|(path, len)| Step::Resize(path, len)),
        2 => (file(), range()).prop_map(|(path, range)| Step::Punch(path, range)),
        2 => (any(), 1..=255u8).prop_map(|(path, mode)| Step::Mode(path, mode)),
        4 => (file(), scope()).prop_map(|(path, scope)| Step::Sync(path, scope)),
        2 => select(&["", "d", "e"][..]).prop_map(|path| Step::Sync(path, Scope::All)),
        1 => Just(Step::Sync("", Scope::Disk)),
    ]
}

/// Returns the steps that a kernel accepts, and their reference.
fn accepted(steps: &[Step], model: Option<CrashModel>) -> (Vec<Step>, Reference) {
    let mut reference =
        Reference { model, inodes: vec![Inode::new(true, 0)], edits: Vec::new(), promised: BTreeSet::new() };
    let start = [Step::Create("a"), Step::Folder("d"), Step::Create("d/a")];
    (start.iter().chain(steps).filter(|step| reference.apply(step).is_some()).cloned().collect(), reference)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_crash_leaves_a_legal_state(steps in prop::collection::vec(step(), 0..30), model in select(&MODELS[..]), seed: u64) {
        let (script, reference) = accepted(&steps, model);
        for kept_ppm in [0, 300_000, 700_000] {
            let case = super::delaying_appends(case(model, seed, kept_ppm, [crash()]), seed.is_multiple_of(2));
            reference.check_crash(&left_by(&script, &case));
        }
        reference.check_nothing_lost(&left_by(&script, &case(model, seed, 1_000_000, [crash()])));
    }

    #[test]
    fn a_stop_loses_nothing(steps in prop::collection::vec(step(), 0..30), model in select(&MODELS[..]), seed: u64) {
        let ((script, reference), stop) = (accepted(&steps, model), || strike(400, Fault::Stop, 1));
        reference.check_nothing_lost(&left_by(&script, &case(model, seed, 0, [stop()])));
        reference.check_crash(&left_by(&script, &case(model, seed, 500_000, [stop(), crash()])));
    }

    /// A note after a death means that the trace and the disk differ in a name.
    #[test]
    fn the_trace_follows_all_names(steps in prop::collection::vec(step(), 0..30), model in select(&MODELS[..]), seed: u64) {
        let items = [strike(400, Fault::Stop, 1), crash(), strike(600, Fault::Stop, 1)];
        let mut names = FileNames::default();
        for record in records(&accepted(&steps, model).0, &case(model, seed, 500_000, items)) {
            let is_note = names.event(&record).starts_with('`');
            prop_assert!(!is_note || record.time == super::ms(500), "{record}");
        }
    }
}
