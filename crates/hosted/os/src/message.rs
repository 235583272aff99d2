//! The messages between the engine's process and the process of a node.
//!
//! The engine sends a [`Boot`], and then one [`Step`] after the other. The node answers each of them with an [`Answer`] once all
//! its threads wait.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

use serde::{Deserialize, Serialize};

use crate::choice::Choice;
use crate::code::Breakpoints;
use crate::delay::{DelayPlan, Delayed, ThreadStack};
use crate::disk::{DiskError, DiskOutput, Mount};
use crate::inputs::{Access, RealSettings};
use crate::packet::{Connection, Content, Packet, Segment};
use crate::schedule::{Schedule, Switch, Waiter};
use crate::shared::{Report, Source};
use crate::zone::Zone;

/// The memory that each node shows.
pub const MEMORY_BYTES: u64 = 16 << 30;

/// The start of a node.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Boot<'a> {
    /// The seed of all random numbers of the process.
    pub seed: u64,
    /// The number of this start, from 1 on.
    pub number: u32,
    /// The first time.
    pub time: Time,
    /// The names and the addresses of the hosts, with those of the node itself first.
    pub hosts: Vec<(String, Ipv4Addr)>,
    /// The addresses of the hosts outside of 10.0.0.0/8.
    pub neighbours: Vec<Ipv4Addr>,
    /// Without one, the machine has no DNS server.
    pub zone: Option<Zone>,
    /// The value of each choice, in the order of [`Choice::ALL`].
    pub choices: [u64; Choice::ALL.len()],
    /// Without one, a thread gives way at one of eight calls, and a deadlock is no failure.
    pub schedule: Option<Schedule>,
    /// Those of an executable.
    pub breakpoints: Breakpoints,
    /// The time until the faults end.
    pub until_heal_ns: u64,
    /// Whether they have ended. That time is also 0 before they begin.
    pub is_healed: bool,
    /// The [`Output::Remains`] of the last process, if the machine has kept running.
    pub remains: Option<Vec<u8>>,
    /// Whether stdin is a pipe for [`Input::Text`], and not `/dev/null`.
    pub has_input: bool,
    /// Whether a step ends after each [`Output::Print`]. Tests that only compute would otherwise run many at a time, and look like a spin loop.
    pub pauses_after_print: bool,
    /// Whether an executable reports each [`Output::Call`].
    pub traces_calls: bool,
    /// The user of the first process, as `USER[:GROUP]` with names or numbers. None is the default one.
    pub user: Option<String>,
    /// What a container runtime adds.
    pub runtime: Runtime,
    /// The folders that look like volumes, by their device and in the table of mounts. A rename can still leave them.
    pub data_folders: Vec<String>,
    /// The limits that the scenario can set.
    pub quotas: Quotas,
    /// How it treats real files.
    pub real: RealSettings,
    /// The files.
    #[serde(borrow)]
    pub disk: Mount<'a>,
    /// All earlier changes of its shared volumes.
    pub shared: Vec<Report>,
    /// Bytes for the program.
    #[serde(with = "serde_bytes")]
    pub argument: Vec<u8>,
}

/// The settings of a container that only its kernel can carry out.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Runtime {
    /// Further groups of the first process, as names or numbers.
    pub groups: Vec<String>,
    /// Whether an init process reaps the orphans.
    pub has_init: bool,
    /// Each comes after those above it.
    pub mounts: Vec<MountPoint>,
    /// A folder that it creates once the mounts are there, whether or not the user could.
    pub working_folder: Option<String>,
    /// What it takes from its processes, or grants them.
    pub confinement: Confinement,
    /// The servers that a TCP connection to `localhost` reaches, by its port. A listener of the node itself comes first.
    pub published: std::collections::BTreeMap<u16, SocketAddrV4>,
    /// Whether other hosts also reach a TCP listener on loopback, as a browser does on a developer's machine.
    pub exposes_loopback: bool,
}

/// The privileges and limits of a container, as far as they differ from the usual ones.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Confinement {
    /// The capabilities that it gets, one bit each.
    pub added: u64,
    /// Those that it loses, unless they are added.
    pub dropped: u64,
    /// Whether its processes begin with `PR_SET_NO_NEW_PRIVS`.
    pub has_no_new_privileges: bool,
    /// The soft and the hard limits of the first process, by the number of the resource.
    pub limits: std::collections::BTreeMap<u32, [u64; 2]>,
    /// `pids.max` of its control group.
    pub tasks_max: Option<u32>,
    /// `net.core.somaxconn`.
    pub backlog_max: Option<u32>,
}

impl Confinement {
    /// The default of Docker, and each other capability that the model checks.
    pub const USUAL_CAPABILITIES: u64 = 0xa804_25fb | 0x0180_c004;
}

/// A file or folder that acts as a file system of its own.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MountPoint {
    /// An absolute path without links.
    pub path: String,
    /// Whether changes fail with `EROFS`.
    pub is_read_only: bool,
    /// Whether it is in memory. Each boot then finds it empty, unless it is shared.
    pub is_tmpfs: bool,
    /// The option `size` of a tmpfs.
    pub size: Option<u64>,
    /// What it shows, if other nodes can change that.
    pub source: Option<Source>,
}

/// The parts of a [`Boot`] that a running node can replace.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Behaviour {
    /// [`Boot::seed`].
    pub seed: u64,
    /// [`Boot::choices`].
    pub choices: [u64; Choice::ALL.len()],
    /// [`Boot::schedule`].
    pub schedule: Option<Schedule>,
    /// [`Breakpoints::preemption_ppm`].
    pub preemption_ppm: u64,
    /// [`Mount::is_ext4`].
    pub is_ext4: bool,
}

/// The limits that a program meets as errors of its calls.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Quotas {
    /// The soft and the hard `RLIMIT_NOFILE` of the first process.
    pub open_files: [u32; 2],
    /// The inotify watches of the node.
    pub watches: u32,
}

impl Quotas {
    /// `nr_open`, the highest limit for open files.
    pub const OPEN_FILES_MAX: u32 = 1 << 20;
}

impl Default for Quotas {
    fn default() -> Quotas {
        Quotas { open_files: [65_536, 524_288], watches: 65_536 }
    }
}

/// A limit that a program has reached, with its value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Quota {
    /// One of [`Quotas::open_files`].
    OpenFiles(u32),
    /// [`Quotas::watches`].
    Watches(u32),
    /// The processes of a node. No scenario can change it.
    Processes(u32),
    /// The threads of a process. No scenario can change it.
    Threads(u32),
}

/// The clocks of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Time {
    /// The time since the boot of the machine.
    pub monotonic_ns: u64,
    /// The time since 1970.
    pub wall_ns: u64,
}

/// Lets a node continue.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Step {
    /// The current time.
    pub time: Time,
    /// The error of a disk that is failing or full.
    pub trouble: Option<DiskError>,
    /// The time until the faults end.
    pub until_heal_ns: u64,
    /// Whether they have ended. That time is also 0 before they begin.
    pub is_healed: bool,
    /// Whether no thread may run, as after `SIGSTOP`.
    pub is_suspended: bool,
    /// The packets that [could wait](Patient::can_wait) for this step, each with the monotonic time of its arrival.
    pub held: Vec<(u64, Packet)>,
    /// The events since the last step, in order.
    pub inputs: Vec<Input>,
}

/// An event for a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Input {
    /// A packet arrives.
    Packet(Packet),
    /// A sync has ended.
    Synced {
        /// The number from [`DiskOutput::Sync`].
        ticket: u64,
        /// The error, if the sync failed.
        error: Option<DiskError>,
    },
    /// The changes and events of other nodes on its shared volumes.
    Shared(Vec<Report>),
    /// Replaces [`Zone::absent`].
    Absent(Vec<Ipv4Addr>),
    /// Text for stdin. What does not fit into the pipe is lost.
    Text(String),
    /// The process receives its stop signal, mostly `SIGTERM`.
    Terminate(i32),
    /// The process was stopped, and receives `SIGCONT`.
    Continue,
    /// The process ends, and its descriptors are closed. The machine goes on answering steps.
    Kill {
        /// Whether all connections are reset, without repeating a segment.
        resets: bool,
    },
    /// One process other than the first gets `SIGKILL`.
    KillChild {
        /// Selects it.
        random: u64,
        /// Whether the engine restarts the program later. Until then it may hang, as on a lock that the child has held.
        restarts: bool,
    },
    /// Resets TCP connections, as if the peer had done so. The peer gets no segment.
    Reset {
        /// The other host.
        peer: Ipv4Addr,
        /// The [fingerprint](Connection::fingerprint) of one connection, or else all of them.
        connection: Option<u64>,
    },
    /// Replaces a segment that is about to arrive.
    StandIn(Box<StandIn>),
    /// Holds the next thread that begins some [work](Output::Work), until a time from now or the end of the faults.
    Hold {
        /// The beginning of the name of this work.
        work: String,
        /// That time.
        lasts_ns: u64,
    },
    /// Keeps the write lock of the last [`Output::Transaction`] from the program for this time, as another process would.
    LockDatabase {
        /// That time.
        lasts_ns: u64,
    },
    /// The same, but only from the thread that has asked for it. To stop that thread would stop all others, because SQLite holds a mutex.
    HoldTransaction {
        /// That time.
        lasts_ns: u64,
    },
    /// Fails the next write to a file of that database with `ENOSPC`.
    FillDatabase,
    /// Fails the creation of a file with `ENOSPC`, and then that of all others, as on a disk without free inodes.
    FailCreation {
        /// The [template](crate::disk::file_template) of the first file's name.
        name: String,
        /// The time from now until the disk has room again.
        lasts_ns: u64,
    },
    /// Asks for the [`Output::Database`] at this path.
    ReadDatabase(String),
    /// Starts a further process beside an executable.
    StartJob(Job),
    /// Kills all processes of a job.
    KillJob(JobId),
    /// Asks a machine without a process for its [`Output::Remains`].
    HandOver,
    /// Asks a program for its [`Output::Threads`]. It ends then.
    Describe,
    /// Ends a warm-up that many cases share. The node behaves as its own case says from here on.
    EndWarmUp(Box<Behaviour>),
    /// Asks for [`Output::Counts`].
    Count,
    /// Replaces the delays of a node with [`Policy::RoundRobin`](crate::schedule::Policy::RoundRobin).
    Delay(Box<DelayPlan>),
    /// Asks such a node for its [`Output::Stacks`]. Each Python then gets `SIGABRT`, at which it prints the lines of its own threads.
    ShowThreads,
}

/// The files of a database of SQLite. A missing one is empty.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DatabaseFiles {
    /// The path of the first one.
    pub path: String,
    /// The database, its write-ahead log, and its rollback journal. None if they are too large, or cannot be read.
    pub contents: Option<[serde_bytes::ByteBuf; 3]>,
}

/// A command from outside, as that of `docker exec`. It has the user, the variables and the working folder with which the node has started.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Job {
    /// The engine chooses it.
    pub id: JobId,
    /// The program, and its arguments.
    pub words: Vec<String>,
}

/// Tells the jobs of one boot apart.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct JobId(pub u32);

/// An action of a job.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum JobOutput {
    /// It printed this text.
    Print(Stream, #[serde(with = "serde_bytes")] Vec<u8>),
    /// Its first process has ended, with the code that a shell would show.
    Exited(u8),
}

/// A system call of an executable. One that waits appears twice: without its result, and later with it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Call {
    /// The id of the caller.
    pub thread: u32,
    /// Its name and arguments, such as `chdir("/data")`.
    pub text: String,
    /// Its first argument that is a path.
    pub path: Option<String>,
    /// What the call does with that path, if `squall init` needs to know.
    pub path_use: Option<PathUse>,
    /// Its value, or the name of its error.
    pub result: Option<Result<String, String>>,
}

/// What a system call does with its path.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PathUse {
    /// `chdir`.
    EnterDirectory,
    /// `mkdir` or `mkdirat`.
    MakeDirectory,
    /// `open` or `openat` with `O_CREAT`.
    CreateFile,
}

/// The message of a node to the engine.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Answer {
    /// What it has done.
    pub pause: Pause,
    /// Its monotonic clock. The time of its calls has brought it ahead of the engine.
    pub monotonic_ns: u64,
}

/// The node waits.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Pause {
    /// The time at which the node continues by itself, on its monotonic clock.
    pub deadline_ns: Option<u64>,
    /// The actions since the last pause, in order.
    pub outputs: Vec<Output>,
    /// How often each choice has struck since the last pause, in the order of [`Choice::ALL`], if any has.
    pub struck: Option<[u32; Choice::ALL.len()]>,
    /// The number of system calls since the last pause.
    pub calls: u32,
    /// The number of switches since the last pause.
    pub switch_count: u64,
    /// The last ones of them.
    pub switches: Vec<Switch>,
    /// Its uses of real files since the last pause. They are no outputs, because a run must not depend on their report.
    pub accesses: Vec<Access>,
    /// Whether it has more than one process.
    pub has_children: bool,
    /// The ports on which other machines can reach the program, if they have changed since the last pause.
    pub ports: Option<Vec<Port>>,
    /// The place of a loop in which a thread spins.
    pub spins_in: Option<String>,
    /// The connections whose acknowledgements can wait for the next step.
    pub patient: Patient,
    /// The name and the length of the file that the program read last, if the outputs end the program.
    pub last_read: Option<(String, u64)>,
}

/// A port that a program has chosen for a TCP listener, or for a UDP socket without a peer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Port {
    /// Its number.
    pub number: u16,
    /// Otherwise it is one of UDP.
    pub is_tcp: bool,
}

/// The sides of connections on which a bare acknowledgement would only stop or delay a timer, and not the next one of the node.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Patient {
    /// The sides.
    pub sides: Vec<(Connection, bool)>,
    /// The monotonic time from which any step could let a thread run.
    pub until_ns: u64,
}

impl Patient {
    /// Whether a packet that arrives at this time needs no step of its own.
    pub fn can_wait(&self, packet: &Packet, now_ns: u64) -> bool {
        now_ns < self.until_ns
            && matches!(packet, Packet::Segment(_, Segment { connection, from_opener, number: 0, content: Content::Nothing, .. })
            if self.sides.contains(&(*connection, !from_opener)))
    }
}

/// An action of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Output {
    /// Sends a packet to other hosts.
    Packet(Packet),
    /// The next packets begin a message on a TCP connection.
    Message(Message),
    /// A child process or a background thread begins to work after a rest. This is the name of the work.
    Work(String),
    /// SQLite is about to take the write lock of the database at this path. The step ends here, so a fault can come first.
    Transaction(String),
    /// The files of a database of SQLite, as its program would read them.
    Database(Box<DatabaseFiles>),
    /// An action on the disk.
    Disk(DiskOutput),
    /// An action on a shared volume.
    Shared(Box<Report>),
    /// The program printed this text.
    Print(Stream, #[serde(with = "serde_bytes")] Vec<u8>),
    /// An action of a job.
    Job(JobId, JobOutput),
    /// A traced system call.
    Call(Box<Call>),
    /// The program listens at this address.
    Listening {
        /// The address of its socket.
        address: SocketAddr,
        /// Otherwise it has bound a UDP socket.
        is_tcp: bool,
    },
    /// The program wrote this text to `/dev/assertions`.
    Asserted(#[serde(with = "serde_bytes")] Vec<u8>),
    /// Bytes of the program for the host.
    Tell(#[serde(with = "serde_bytes")] Vec<u8>),
    /// The program panicked. It answers the next step with its [`Backtrace`](Self::Backtrace), if it has one.
    Panicked(Panic),
    /// The program ended. It does not continue after this pause.
    Exited(Exit),
    /// A signal has ended the program. It may answer the next step with its [`Backtrace`](Self::Backtrace).
    Killed {
        /// The number of the signal.
        signal: i32,
    },
    /// A signal has ended a process other than the first, and that is no routine.
    ChildKilled {
        /// Its id.
        id: u32,
        /// The name of its thread.
        name: String,
        /// The number of the signal.
        signal: i32,
    },
    /// A process other than the first has started a program, or has ended. Those of jobs are left out.
    Child(Child),
    /// A program cannot start, because its set-up has a mistake. The node ends, unless it is that of a job.
    CannotStart {
        /// What is wrong.
        subject: Subject,
        /// Why, as a sentence without its subject.
        reason: String,
        /// What the user can do, as part of a sentence.
        way_out: String,
    },
    /// The program called a function that is not simulated. It answers the next step with its [`Backtrace`](Self::Backtrace).
    Unsupported {
        /// What the program did or needs, as a sentence without its subject.
        limit: String,
        /// What the user can do, as part of a sentence.
        way_out: String,
    },
    /// No thread can ever run again.
    Deadlocked {
        /// What each one waits for.
        waits: String,
        /// The names of those that wait for a mutex. Others may only stand by.
        identity: String,
    },
    /// The threads of a program.
    Threads(Vec<Waiter>),
    /// The backtrace of a program that has ended, as text.
    Backtrace(String),
    /// The program has probed this feature for the first time, and got the error of a kernel without it.
    Absent(String),
    /// A call has failed at this limit for the first time.
    Exhausted(Quota),
    /// The state of the machine that its next process inherits, such as connections that are still closing.
    Remains(Vec<u8>),
    /// The program has asked DNS for this name for the first time, and no machine of the simulation has it.
    OutsideName(String),
    /// What all processes have had at the start of this step.
    Counts {
        /// Their open TCP sockets.
        sockets: u32,
        /// Their threads.
        threads: u32,
    },
    /// A delay has begun.
    Delayed(Box<Delayed>),
    /// Before the first [`Input::Delay`], the program has opened a port, or has started a thread or a process. The step ends soon.
    Concurrent {
        /// Whether that can still belong to the start of a runtime or of a test runner.
        is_early: bool,
    },
    /// The threads of an executable.
    Stacks(Vec<ThreadStack>),
    /// For the first time since the last [`Input::Delay`], a thread has waited, or has woken or started another one.
    Scheduled,
    /// A linked program has changed a value that the closure of a node or a client has captured.
    ChangedCapture,
}

/// Whether a signal is `SIGILL`, `SIGTRAP`, `SIGABRT`, `SIGBUS`, `SIGFPE`, `SIGSEGV` or `SIGSYS`. No parent ends a healthy child by one of these.
pub fn is_crash_signal(signal: i32) -> bool {
    matches!(signal, 4..=8 | 11 | 31)
}

/// An event of a child process.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Child {
    /// It has called `execve` for the first time.
    Started {
        /// Its id.
        id: u32,
        /// The beginning of its command line.
        words: Vec<String>,
    },
    /// It has exited. A worker that its parent has only forked has never [started](Child::Started).
    Exited {
        /// Its id.
        id: u32,
        /// The name of its thread.
        name: String,
        /// The time since its `fork`.
        lasted_ns: u64,
        /// The time since another process has asked it to end, with a signal.
        since_signal_ns: Option<u64>,
        /// Whether it is a mere fork of a process that accepts connections, as a backend of PostgreSQL is. The master of a pool of
        /// workers accepts none.
        serves_a_peer: bool,
        /// Its exit code.
        code: u8,
    },
    /// A signal has ended it.
    Killed {
        /// Its id.
        id: u32,
        /// The name of its thread.
        name: String,
        /// The number of the signal.
        signal: i32,
    },
}

/// What a proxy does in place of delivering one segment. The kernel of the receiver acts for it, so TCP stays in order on both sides.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StandIn {
    /// The connection, and whether the receiver has opened it.
    pub side: (Connection, bool),
    /// The number of the segment.
    pub segment: u32,
    /// The bytes that the receiver gets in its place.
    pub forward: Vec<u8>,
    /// The bytes that the sender gets back.
    pub reply: Vec<u8>,
    /// The sender does not get the receiver's next bytes, as far as they equal these.
    pub muted: Vec<u8>,
    /// Whether the receiver then reads the end of its stream. After a reply, so does the sender.
    pub ends: bool,
}

/// The start of a message to another host, as the program has written it. Segments can begin anywhere.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Message {
    /// The receiver.
    pub peer: Ipv4Addr,
    /// Its connection.
    pub connection: Connection,
    /// Its place in the dialogue.
    pub turn: Turn,
    /// Its first bytes. An answer has those of its request.
    #[serde(with = "serde_bytes")]
    pub head: Vec<u8>,
    /// The length of the write, or that of the request.
    pub len: u32,
}

/// The place of a [`Message`] in the dialogue of its connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Turn {
    /// It comes from the side that has opened the connection.
    Request,
    /// It is the first one of the other side after a request.
    Answer,
    /// It is a later one of that side, as in a subscription.
    Push,
}

/// The part of a set-up that keeps a program from starting.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Subject {
    /// The executable of the first process.
    Program,
    /// The executable of a [`Job`], by its first word.
    Job(String),
    /// [`Boot::user`].
    User,
    /// [`Runtime::groups`].
    Groups,
    /// The working folder.
    Folder,
}

/// An output of a program.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Stream {
    /// The standard output.
    Stdout,
    /// The standard error.
    Stderr,
}

/// The end of a program by its own decision.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Exit {
    /// The reason, as part of a sentence.
    pub reason: String,
    /// Its exit code.
    pub code: u8,
    /// What has ended the program.
    pub kind: ExitKind,
}

/// What has ended a program.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ExitKind {
    /// The program has called `exit`, so its code says as much as the reason.
    Call,
    /// Only the reason tells, as with the error of a main function.
    Other,
}

impl Exit {
    /// The exit codes of a shutdown without an error: success, and the code that a shell shows for an end by `SIGTERM`.
    pub const CLEAN_CODES: [u8; 2] = [0, 143];

    /// Returns an end without a call of `exit`.
    pub fn new(reason: String, code: u8) -> Exit {
        Exit { reason, code, kind: ExitKind::Other }
    }

    /// Returns an end by an error.
    pub fn failed(reason: String) -> Exit {
        Exit::new(reason, 1)
    }

    /// Whether its code is one of the [`CLEAN_CODES`](Self::CLEAN_CODES).
    pub fn is_clean(&self) -> bool {
        Exit::CLEAN_CODES.contains(&self.code)
    }
}

/// A panic of the program.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Panic {
    /// The message.
    pub message: String,
    /// The source file; empty if it is unknown.
    pub file: String,
    /// The line in the file.
    pub line: u32,
}

/// Replaces the content of a buffer by a message.
pub fn encode(message: &impl Serialize, buffer: &mut Vec<u8>) {
    buffer.clear();
    postcard::serialize_with_flavor(message, Appender(buffer)).expect("messages are plain data");
}

/// `postcard::to_extend` would copy the pages of a disk byte by byte, unless the build is fully optimised.
struct Appender<'a>(&'a mut Vec<u8>);

impl postcard::ser_flavors::Flavor for Appender<'_> {
    type Output = ();

    #[inline]
    fn try_push(&mut self, byte: u8) -> postcard::Result<()> {
        self.0.push(byte);
        Ok(())
    }

    #[inline]
    fn try_extend(&mut self, bytes: &[u8]) -> postcard::Result<()> {
        match bytes {
            // Most numbers have one byte, which is not worth a call of `memcpy`.
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn finalize(self) -> postcard::Result<()> {
        Ok(())
    }
}

/// Returns a sentence about a process that a signal of Linux has ended.
pub fn killed_by(signal: i32) -> String {
    format!("the process was killed by {}", signal_text(signal))
}

/// Returns a text such as `signal 6 (SIGABRT)`.
pub fn signal_text(signal: i32) -> String {
    const NAMES: [&str; 15] = [
        "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL", "USR1", "SEGV", "USR2", "PIPE", "ALRM",
        "TERM",
    ];
    let name = usize::try_from(signal - 1).ok().and_then(|index| NAMES.get(index));
    format!("signal {signal}{}", name.map_or(String::new(), |name| format!(" (SIG{name})")))
}
