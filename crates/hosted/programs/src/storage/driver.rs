//! The program of the node. It calls the engine and tells the judge what happens; it judges nothing itself.

use std::fs::{self, File};
use std::mem::ManuallyDrop;
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::time::Duration;
use std::{env, io, iter, thread};

use tokio::runtime::Runtime;

use super::engine::{AsyncKeyValue, Batch, KeyValue, Result, Scan};
use super::step::{KeyChecksum, Method, Step, WorkloadProgress, entry};
use super::workload::Workload;
use crate::context::ProgramContext;
use crate::diagnostics::ending::shortened;
use crate::record::{self, fact};

pub(super) const FOLDER: &str = "/data";

/// An open engine of either kind.
pub(super) trait OpenedEngine {
    fn commit(&self, batch: Batch) -> Result<()>;
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>>;
    fn scan(&self, scan: &mut Scan) -> Result<()>;
    fn close(self: Box<Self>) -> Result<()>;
    /// Lets the background work of the engine go on.
    fn idle(&self, time: Duration);
}

pub(super) type OpenFn = fn(&Path) -> Result<Box<dyn OpenedEngine>>;

pub(super) struct BlockingEngine<E>(E);

impl<E: KeyValue + 'static> BlockingEngine<E> {
    pub(super) fn open(folder: &Path) -> Result<Box<dyn OpenedEngine>> {
        Ok(Box::new(BlockingEngine(E::open(folder)?)))
    }
}

impl<E: KeyValue> OpenedEngine for BlockingEngine<E> {
    fn commit(&self, batch: Batch) -> Result<()> {
        self.0.commit(batch)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.0.get(key)
    }

    fn scan(&self, scan: &mut Scan) -> Result<()> {
        self.0.scan(scan)
    }

    fn close(self: Box<Self>) -> Result<()> {
        self.0.close()
    }

    #[expect(clippy::disallowed_methods, reason = "this runs in a node, whose time is virtual")]
    fn idle(&self, time: Duration) {
        thread::sleep(time);
    }
}

/// The runtime is never dropped, because that would wait for its blocking tasks.
pub(super) struct AsyncEngine<E>(E, ManuallyDrop<Runtime>);

impl<E: AsyncKeyValue + 'static> AsyncEngine<E> {
    pub(super) fn open(folder: &Path) -> Result<Box<dyn OpenedEngine>> {
        let runtime = ManuallyDrop::new(tokio::runtime::Builder::new_current_thread().enable_all().build()?);
        Ok(Box::new(AsyncEngine(runtime.block_on(E::open(folder))?, runtime)))
    }
}

impl<E: AsyncKeyValue> OpenedEngine for AsyncEngine<E> {
    fn commit(&self, batch: Batch) -> Result<()> {
        self.1.block_on(async { self.0.commit(batch).await })
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.1.block_on(async { self.0.get(key).await })
    }

    fn scan(&self, scan: &mut Scan) -> Result<()> {
        self.1.block_on(async { self.0.scan(scan).await })
    }

    fn close(self: Box<Self>) -> Result<()> {
        let AsyncEngine(engine, runtime) = *self;
        runtime.block_on(async { engine.close().await })
    }

    fn idle(&self, time: Duration) {
        self.1.block_on(async { tokio::time::sleep(time).await });
    }
}

/// Runs one process. The store is never opened twice in it: a thread of a closed engine may still hold its lock.
pub(super) fn drive(open: OpenFn, place: &ProgramContext) -> ! {
    tell_of_panics();
    let WorkloadProgress { seed, batches, needs_store } = WorkloadProgress::from_arguments(env::args().skip(1));
    if needs_store {
        prepare(|folder| fs::read_dir(folder)?.try_for_each(|entry| remove(&entry?)));
    }
    fact(&Step::Opens);
    let store = call(Method::Open, || open(FOLDER.as_ref())).unwrap_or_else(|| restart("`open` has failed"));
    fact(&Step::Opened);
    let driver = WorkloadDriver { store, workload: Workload::new(seed, place), batches, errors: 0 };
    match (needs_store, place.heal_after.is_zero()) {
        (true, _) => driver.create(),
        (false, false) => driver.work(place),
        (false, true) => driver.finish(),
    }
}

struct WorkloadDriver {
    store: Box<dyn OpenedEngine>,
    workload: Workload,
    /// The number of the last batch that has begun.
    batches: u64,
    errors: u64,
}

impl WorkloadDriver {
    /// Leaves a store that is durable as a whole. It has one batch, because many engines create their files only then.
    fn create(mut self) -> ! {
        self.commit();
        call(Method::Close, || close(self.store));
        prepare(sync);
        if !os::has_disk_error() {
            fact(&Step::Created);
        }
        restart("the store is closed")
    }

    fn work(mut self, place: &ProgramContext) -> ! {
        self.read_all();
        while self.errors <= self.workload.errors_per_boot {
            self.commit();
            if self.workload.closes_after(self.batches) || place.is_healed() {
                self.close();
            }
            let pause = self.workload.pause_after(self.batches);
            if !pause.is_zero() {
                self.store.idle(pause);
            }
        }
        self.give_up()
    }

    fn finish(mut self) -> ! {
        self.read_all();
        self.commit();
        if self.errors > 0 {
            self.give_up();
        }
        fact(&Step::Finished);
        wait()
    }

    fn commit(&mut self) {
        self.batches += 1;
        let batch = self.workload.batch(self.batches);
        let writes = batch.iter().map(|(key, value)| entry(key, value.as_deref())).collect();
        fact(&Step::Commits { batch: self.batches, writes });
        match call(Method::Commit, || self.store.commit(batch)) {
            Some(()) => fact(&Step::Acknowledged { batch: self.batches }),
            None => self.errors += 1,
        }
        for key in self.workload.keys_after(self.batches) {
            match self.get(&key) {
                Some(found) => fact(&Step::Got(found)),
                None => self.errors += 1,
            }
        }
    }

    fn get(&self, key: &[u8]) -> Option<KeyChecksum> {
        call(Method::Get, || self.store.get(key)).map(|value| entry(key, value.as_deref()))
    }

    /// A later batch could hide a loss, so a process that cannot read everything writes nothing.
    fn read_all(&self) {
        let found: Option<Vec<KeyChecksum>> =
            self.workload.keys_through(self.batches).map(|key| self.get(&key)).collect();
        fact(&Step::GotAll(found.unwrap_or_else(|| restart("`get` has failed"))));
        let mut scan = Scan::new();
        call(Method::Scan, || self.store.scan(&mut scan)).unwrap_or_else(|| restart("`scan` has failed"));
        if scan.entries.is_some() {
            fact(&Step::Scanned(scan.entries().map(|(key, value)| entry(key, Some(value))).collect()));
        }
    }

    fn give_up(self) -> ! {
        if self.workload.closes_after_error(self.batches) { self.close() } else { restart("the engine has failed") }
    }

    fn close(self) -> ! {
        call(Method::Close, || close(self.store));
        restart("the store is closed")
    }
}

fn close(store: Box<dyn OpenedEngine>) -> Result<()> {
    fact(&Step::Closes);
    store.close()
}

/// Calls the engine. Returns nothing after an error that a failed disk call excuses. No other failure returns.
fn call<T>(method: Method, call: impl FnOnce() -> Result<T>) -> Option<T> {
    let (error, has_panicked) = match panic::catch_unwind(AssertUnwindSafe(call)) {
        Ok(Ok(result)) => return Some(result),
        Ok(Err(error)) => (described(&*error), false),
        Err(_) => ("a panic".to_owned(), true),
    };
    let is_excused = os::has_disk_error();
    fact(&Step::Failed { method, error, is_excused });
    match (is_excused, has_panicked) {
        (true, false) => None,
        (true, true) => restart("the engine has panicked"),
        // The run goes on only if its scenario ignores the property.
        (false, _) => wait(),
    }
}

/// Returns an error with its causes, in one line.
fn described(error: &(dyn std::error::Error + 'static)) -> String {
    let mut text = String::new();
    for cause in iter::successors(Some(error), |error| error.source()).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = if text.is_empty() { cause } else { format!("{text}: {cause}") };
        }
    }
    one_line(&text)
}

fn one_line(text: &str) -> String {
    shortened(text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Many engines panic on purpose when a sync fails. So the scenario allows all panics, and the judge decides.
fn tell_of_panics() {
    let print = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        print(info);
        let place = info.location().map(|place| format!("at {}:{}", place.file(), place.line())).unwrap_or_default();
        let text = format!("{place}: {}", one_line(info.payload_as_str().unwrap_or("no message")));
        fact(&Step::Panicked { text, is_excused: os::has_disk_error() });
    }));
}

/// Carries out the test's own work in the folder of the store.
fn prepare(work: impl FnOnce(&Path) -> io::Result<()>) {
    match work(FOLDER.as_ref()) {
        Ok(()) => {}
        Err(_) if os::has_disk_error() => restart("the disk has failed during the creation of the store"),
        Err(error) => panic!("the crash test cannot prepare {FOLDER}: {error}"),
    }
}

fn remove(entry: &fs::DirEntry) -> io::Result<()> {
    if entry.file_type()?.is_dir() { fs::remove_dir_all(entry.path()) } else { fs::remove_file(entry.path()) }
}

fn sync(path: &Path) -> io::Result<()> {
    let synced = fs::symlink_metadata(path).and_then(|found| {
        if found.is_dir() {
            fs::read_dir(path)?.try_for_each(|entry| sync(&entry?.path()))?;
        }
        if found.is_dir() || found.is_file() { File::open(path)?.sync_all() } else { Ok(()) }
    });
    // A thread of the closed engine may still remove files.
    synced.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

/// Ends the process like a kill: no destructor runs.
fn restart(reason: &str) -> ! {
    record::restart(reason);
    wait()
}

fn wait() -> ! {
    loop {
        thread::park();
    }
}
