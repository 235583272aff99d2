//! The state that belongs to a process: its memory, credentials, descriptors, threads, signals and limits.

pub mod signals;
pub mod threads;
pub mod timers;

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::rc::Rc;

use self::signals::{Signal, Signals};
use self::threads::{ThreadId, Threads};
use self::timers::SignalTimer;
use super::base::Id;
use super::credentials::Credentials;
use super::error::{EBADF, EMFILE, Error};
use super::files::Folder;
use super::files::data::Writer;
use super::identity::{PROCESS_ID, USER_ID};
use super::machine::notices::Receiver;
use super::mm::Space;
use super::socket::{Enclosures, Identity};
use crate::disk::{FileId, Owner, ROOT};
use crate::message::JobId;

/// The default of `RLIMIT_MEMLOCK`.
pub const LOCKED_MAX: u64 = 8 << 20;
const UNLIMITED: [u64; 2] = [u64::MAX; 2];

/// The soft and the hard limits of a service under systemd , by the number of the resource. The boot sets those for open files.
const LIMITS: [[u64; 2]; 16] = {
    let mut limits = [UNLIMITED; 16];
    limits[libc::RLIMIT_STACK as usize][0] = 8 << 20;
    limits[libc::RLIMIT_CORE as usize][0] = 0;
    limits[libc::RLIMIT_NPROC as usize] = [65_536; 2];

    limits[libc::RLIMIT_MEMLOCK as usize] = [LOCKED_MAX; 2];
    limits[libc::RLIMIT_SIGPENDING as usize] = [65_536; 2];
    limits[libc::RLIMIT_MSGQUEUE as usize] = [819_200; 2];
    limits[libc::RLIMIT_NICE as usize] = [0; 2];
    limits[libc::RLIMIT_RTPRIO as usize] = [0; 2];
    limits
};

/// It is also the id of the first thread.
pub type ProcessId = u32;

/// The place of a process among the others.
#[derive(Clone, Copy)]
pub struct Ties {
    pub id: ProcessId,
    pub parent: ProcessId,
    pub group: ProcessId,
    pub session: ProcessId,
}

/// What `execve` has started.
#[derive(Clone)]
pub struct Command {
    pub executable: String,
    /// The process holds it. None for a linked program.
    pub file: Option<FileId>,
    pub arguments: Vec<Vec<u8>>,
    pub variables: Vec<Vec<u8>>,
}

pub struct Process {
    pub ties: Ties,
    /// The job that has started it or an ancestor.
    pub job: Option<JobId>,
    /// None for a linked program.
    pub command: Option<Command>,
    pub space: Rc<Space>,
    /// Those of the thread that ran last.
    pub credentials: Credentials,
    descriptors: Vec<Option<Descriptor>>,
    /// All descriptors below this one are open.
    lowest_free: usize,
    pub threads: Threads,
    pub signals: Signals,
    pub timers: Vec<SignalTimer>,
    /// The id of the next POSIX timer.
    pub next_timer: u32,
    pub limits: [[u64; 2]; 16],
    /// The working directory.
    pub folder: Folder,
    /// The folder of `chroot`.
    pub root: FileId,
    pub umask: u32,
    /// `oom_score_adj`. It can be read back.
    pub oom_adjustment: i32,
    /// The signal that its parent gets at its end, or 0.
    pub exit_signal: c_int,
    /// Whether it has called `execve` since its fork.
    pub has_executed: bool,
    /// The monotonic times of the last signals by which another process has asked it to end, and to reload.
    pub asked_to_end_ns: Option<u64>,
    pub asked_to_reload_ns: Option<u64>,
    /// Whether it has accepted a connection, and whether its parent had before the fork.
    pub has_accepted: bool,
    pub is_child_of_acceptor: bool,
    /// What `prctl` has set for all threads, by its operation.
    pub settings: BTreeMap<c_int, c_int>,
    /// The monotonic time of its start, and its processor time.
    pub started_ns: u64,
    pub busy_ns: u64,
    /// The processor time of the children that it has waited for.
    pub children_ns: u64,
}

#[derive(Clone, Copy)]
pub struct Descriptor {
    pub object: Id,
    pub closes_on_exec: bool,
}

impl Process {
    /// Returns the first process of a node, without a thread.
    pub fn new(started_ns: u64) -> Process {
        Process {
            ties: Ties { id: PROCESS_ID, parent: 0, group: PROCESS_ID, session: PROCESS_ID },
            job: None,
            command: None,
            space: Rc::default(),
            credentials: Credentials::of(Owner { user: USER_ID, group: USER_ID }),
            descriptors: Vec::new(),
            lowest_free: 0,
            threads: Threads::default(),
            signals: Signals::new(),
            timers: Vec::new(),
            next_timer: 0,
            limits: LIMITS,
            folder: Folder::Own(ROOT),
            umask: 0o022,
            root: ROOT,
            oom_adjustment: 0,
            exit_signal: libc::SIGCHLD,
            settings: BTreeMap::new(),
            started_ns,
            busy_ns: 0,
            children_ns: 0,
            has_executed: false,
            asked_to_end_ns: None,
            asked_to_reload_ns: None,
            has_accepted: false,
            is_child_of_acceptor: false,
        }
    }

    /// Returns a process without threads, descriptors, timers and a program, and otherwise like this one.
    pub fn shell(&self) -> Process {
        Process {
            command: None,
            space: Rc::default(),
            credentials: self.credentials.clone(),
            lowest_free: 0,
            descriptors: Vec::new(),
            threads: Threads::default(),
            signals: self.signals.inherit(),
            timers: Vec::new(),
            folder: self.folder.clone(),
            settings: self.settings.clone(),
            ..*self
        }
    }

    /// Returns a child with one thread that can run. The caller holds its objects and its [files](Self::files).
    pub fn fork(&mut self, id: ProcessId, space: Rc<Space>, started_ns: u64) -> Process {
        let mut child = Process {
            ties: Ties { id, parent: self.ties.id, ..self.ties },
            command: self.command.clone(),
            space,
            descriptors: self.descriptors.clone(),
            lowest_free: self.lowest_free,
            next_timer: 0,
            has_executed: false,
            asked_to_end_ns: None,
            asked_to_reload_ns: None,
            has_accepted: false,
            is_child_of_acceptor: self.has_accepted,
            started_ns,
            busy_ns: 0,
            children_ns: 0,
            ..self.shell()
        };
        child.settings.remove(&libc::PR_SET_CHILD_SUBREAPER);
        child.threads.add(id, self.threads.own().child());
        child.threads.make_runnable(id);
        child
    }

    /// The files that it holds without a descriptor.
    pub fn files(&self) -> impl Iterator<Item = FileId> {
        let folder = if let Folder::Own(folder) = self.folder { Some(folder) } else { None };
        [folder, Some(self.root), self.executable()].into_iter().flatten()
    }

    pub fn executable(&self) -> Option<FileId> {
        self.command.as_ref()?.file
    }

    /// The soft limit of a resource.
    pub fn limit(&self, resource: u32) -> u64 {
        self.limits[resource as usize][0]
    }

    pub fn writer(&self) -> Writer<'_> {
        Writer { credentials: &self.credentials, len_max: self.limit(libc::RLIMIT_FSIZE) }
    }

    /// Returns a signal that this process sends.
    pub fn signal(&self, number: c_int, code: c_int) -> Signal {
        Signal { sender: self.ties.id, user: self.credentials.user.real, ..Signal::new(number, code) }
    }

    /// What the peer of its Unix socket learns at a connection.
    pub fn identity(&self) -> Identity {
        [self.ties.id, self.credentials.user.effective, self.credentials.group.effective]
    }

    /// What goes with its messages by default.
    pub fn enclosures(&self) -> Enclosures {
        Enclosures {
            sender: [self.ties.id, self.credentials.user.real, self.credentials.group.real],
            ..Enclosures::default()
        }
    }

    /// Changes those of the running thread. If it then acts for somebody else, it loses `PR_SET_PDEATHSIG` and `PR_SET_DUMPABLE`.
    pub fn change_credentials<T>(&mut self, change: impl FnOnce(&mut Credentials) -> T) -> T {
        let (old, result) = (Rc::new(self.credentials.clone()), change(&mut self.credentials));
        if (old.effective(), old.for_files()) != (self.credentials.effective(), self.credentials.for_files()) {
            self.settings.insert(libc::PR_SET_DUMPABLE, 0);
            self.threads.own().parent_death_signal = 0;
        }
        self.threads.alive.values_mut().for_each(|thread| _ = thread.credentials.get_or_insert(Rc::clone(&old)));
        self.threads.own().credentials = (self.threads.alive.len() > 1).then(|| Rc::new(self.credentials.clone()));
        result
    }

    /// Lets one of the runnable threads be the running one.
    pub fn run(&mut self, index: u64) -> ThreadId {
        let thread = self.threads.next(index);
        if let Some(own) = &self.threads.own().credentials {
            self.credentials.clone_from(own);
        }
        thread
    }

    pub fn is_alive(&self) -> bool {
        !self.threads.alive.is_empty()
    }

    pub fn is(&self, receiver: Receiver) -> bool {
        match receiver {
            Receiver::Thread(id) => self.threads.alive.contains_key(&id),
            Receiver::Process(id) => self.ties.id == id,
            Receiver::Group(id) => self.ties.group == id,
        }
    }

    /// The number after the highest descriptor that the process may open.
    pub fn descriptors_end(&self) -> usize {
        self.limit(libc::RLIMIT_NOFILE) as usize
    }

    pub fn descriptor(&mut self, number: c_int) -> Result<&mut Descriptor, Error> {
        self.descriptors.get_mut(number as usize).and_then(Option::as_mut).ok_or(EBADF)
    }

    /// The object of a descriptor.
    pub fn object(&self, number: c_int) -> Option<Id> {
        Some(self.find_descriptor(number)?.object)
    }

    pub fn find_descriptor(&self, number: c_int) -> Option<Descriptor> {
        *self.descriptors.get(number as usize)?
    }

    pub fn descriptors(&self) -> impl Iterator<Item = (c_int, Descriptor)> {
        (0..).zip(&self.descriptors).filter_map(|(number, descriptor)| Some((number, (*descriptor)?)))
    }

    /// The lowest free descriptor from a number on.
    pub fn free_descriptor(&self, from: c_int) -> Result<c_int, Error> {
        let is_free = |number: &usize| self.descriptors.get(*number).is_none_or(Option::is_none);
        (self.lowest_free.max(from as usize)..self.descriptors_end())
            .find(is_free)
            .map(|number| number as c_int)
            .ok_or(EMFILE)
    }

    /// Gives a number a new meaning, or none. Returns the old one.
    pub fn replace(&mut self, number: c_int, descriptor: Option<Descriptor>) -> Option<Descriptor> {
        if self.descriptors.len() <= number as usize {
            self.descriptors.resize(number as usize + 1, None);
        }
        let before = std::mem::replace(&mut self.descriptors[number as usize], descriptor);
        self.lowest_free = self.lowest_free.min(if descriptor.is_none() { number as usize } else { usize::MAX });
        self.lowest_free += self.descriptors[self.lowest_free..].iter().take_while(|it| it.is_some()).count();
        before
    }
}
