//! The model of Linux for one node. It contains no `unsafe` code, and does not know how calls reach it.
//!
//! Each module uses only those below it.
//!
//! | module | holds |
//! |---|---|
//! | here | the passing of time, and the exchange with the engine |
//! | `vfs` | paths, mounts, and the files of `/proc`, `/sys` and `/dev` |
//! | `sharing` | the end of the locks, maps, pipes and sockets on shared volumes |
//! | `sqlite` | the transactions of SQLite, and their faults |
//! | `suspension` | a kernel whose processes are paused |
//! | `background` | the start of background work, and its hold |
//! | `delays` | the delays of a machine under load |
//! | `scheduler`, `waits` | the choice of the next thread; deadlocks |
//! | `spins`, `polling` | the threads that wait in a loop: without calls; of calls |
//! | `robust` | the mutexes that a thread holds at its end |
//! | `jobs` | the processes that enter a node from outside |
//! | `confinement` | the privileges and limits that a container runtime sets |
//! | `family` | the births and deaths of processes |
//! | `forks` | the time of a fork |
//! | `futexes` | the queues of futexes |
//! | `aio` | the contexts and requests of asynchronous I/O |
//! | `signalling`, `descriptors` | the way of a signal to a process; the descriptors of the running one |
//! | `process` | descriptors, threads, signals and limits |
//! | `mm` | address spaces and shared segments |
//! | `semaphores`, `ipc` | the semaphores of System V; the permissions of its objects |
//! | `machine` | open objects and epoll, with all that follows |
//! | `net`, `unix` | TCP and UDP; Unix sockets |
//! | `socket`, `options` | what all sockets have in common |
//! | `pipe`, `counters` | pipes; `eventfd` and timers |
//! | `accounts` | the names of users and groups |
//! | `files`, `device` | the files of the disk, as an overlay on the real ones; devices |
//! | `credentials` | the users, groups and capabilities of a process |
//! | `processor` | the answers of `cpuid` |
//! | `identity` | the user, the memory and the version of each node |
//! | `base` | events, the clock and chance |
//! | `error`, `unsupported` | the errors of calls; the uses that are refused |

#![forbid(unsafe_code)]

pub mod accounts;
pub mod aio;
mod background;
pub mod base;
mod confinement;
pub mod counters;
pub mod credentials;
pub mod delays;
mod descriptors;
pub mod device;
pub mod error;
pub mod family;
pub mod files;
mod forks;
pub mod futexes;
pub mod identity;
pub mod ipc;
pub mod jobs;
pub mod machine;
pub mod mm;
pub mod net;
pub mod options;
pub mod pipe;
mod polling;
pub mod process;
pub mod processor;
pub mod robust;
pub mod scheduler;
pub mod semaphores;
mod sharing;
mod signalling;
pub mod socket;
mod spins;
mod sqlite;
mod suspension;
pub mod unix;
pub mod unsupported;
pub mod vfs;
mod waits;

use std::iter::once;
use std::ops::Range;

use self::aio::Aio;
use self::background::Hold;
use self::base::{Choices, Deadline, Id, MILLISECOND_NS, Random};
use self::credentials::Credentials;
use self::delays::Delays;
use self::device::Device;
use self::family::Zombie;
use self::files::host::RealFiles;
use self::forks::Forks;
use self::identity::PROCESS_ID;
use self::jobs::Jobs;
use self::machine::{Kind, Machine, Sink};
use self::mm::{Segments, Space};
use self::process::signals::{BY_KILL, Signal};
use self::process::threads::{Awaited, Breaks, Ending, ThreadId, Wait};
use self::process::{Command, Process};
use self::scheduler::Scheduler;
use self::semaphores::Semaphores;
use crate::choice::Choice;
use crate::code::Breakpoints;
use crate::message::{
    Behaviour, Boot, Confinement, Input, JobOutput, Output, Patient, Pause, Port, Quotas, Runtime, Step, Stream,
    Subject, Time,
};
use crate::schedule::Policy;

/// The operating system of one node.
pub struct Kernel {
    pub machine: Machine,
    /// The process of the running thread.
    pub process: Process,
    pub others: Vec<Process>,
    pub zombies: Vec<Zombie>,
    pub segments: Segments,
    pub semaphores: Semaphores,
    pub aio: Aio,
    /// Counts the waits for all futexes, so that each queue keeps the order of arrival.
    futex_arrivals: u64,
    pub quotas: Quotas,
    /// The signal by which the first process was asked to stop.
    stop_signal: Option<i32>,
    has_init: bool,
    confinement: Confinement,
    hooks: Hooks,
    /// Only an executable has them.
    jobs: Option<Box<Jobs>>,
    pub traces_calls: bool,
    pub breakpoints: Breakpoints,
    /// Whether faults can strike now, and whether they have ended.
    has_faults: bool,
    pub is_healed: bool,
    /// Whether any thread has been in a spin loop. Each call asks.
    has_spun: bool,
    /// The newest id of a thread or process.
    last_thread: ThreadId,
    /// A thread, and a copy of the text that it prints.
    pub copied: Option<(ThreadId, Vec<u8>)>,
    /// The other end of stdin, if that is a pipe.
    input: Option<Id>,
    /// The processor's counter.
    counter: u64,
    /// The monotonic time at which the last step began.
    stepped_ns: u64,
    /// The engine's time at that step. It is earlier if the node was ahead.
    engine_ns: u64,
    /// The reads of a clock, and the polls without a result, since a thread last waited or an event arrived.
    reads: u32,
    polls: u32,
    /// The calls since the timers were last looked at.
    deferred: u32,
    /// The random numbers for the time of calls, and for the order of threads without a scheduler.
    order: Random,
    pub scheduler: Option<Scheduler>,
    /// Only a node with [`Policy::RoundRobin`] has them.
    pub delays: Option<Box<Delays>>,
    /// Whether the engine has asked for a description of the threads.
    pub is_asked: bool,
    /// See [`Boot::pauses_after_print`], and whether this step has printed something.
    pauses_after_print: bool,
    has_printed: bool,
    /// Whether no thread may run.
    pub is_suspended: bool,
    /// Whether it waits for its restart after the kill of a child.
    may_hang: bool,
    /// The holds that wait for their work, and whether any has found it.
    holds: Vec<Hold>,
    has_held: bool,
    forks: Forks,
    transactions: sqlite::Transactions,
    /// The calls since the last pause.
    calls: u32,
    /// The open ports, as the engine knows them.
    ports: Vec<Port>,
}

/// What `/proc` needs from the real process.
pub struct Hooks {
    /// Describes a linked program, which gets its arguments only after the boot.
    pub linked_command: fn() -> Command,
    /// Reads the memory of any process.
    pub peek: fn(&Space, Range<usize>) -> Vec<u8>,
}

/// The time of a call. It varies, so that nodes which seed their generators from a clock differ.
const CALL_NS: Range<u64> = 50..250;

/// The time for which a node may run before the engine catches up, and lets packets and the disk in.
const AHEAD_MAX_NS: u64 = MILLISECOND_NS;

/// The longest wait that can pass without the engine.
const NAP_MAX_NS: u64 = 250_000;

/// A thread that only reads a clock still lets timers expire at one of this many reads.
const DEFERRED_MAX: u32 = 256;

/// The reads or polls after which each one takes a microsecond, so that a program which spins until a deadline gets there soon.
const PATIENCE: u32 = 10_000;

/// The polls after which a program is a busy loop, unless something can still end it.
const POLLS_MAX: u32 = 1_000_000;

/// The time for which a spinning thread gives up the processor.
const REST_NS: u64 = 10 * MILLISECOND_NS;

/// The longest time for a read of the processor's counter.
const COUNT_MAX: u64 = 256;

/// What a thread does after a poll without a result.
pub enum Spin {
    Continues,
    Rests(Wait),
    /// Nothing in this node can end the loop.
    Hangs,
}

/// Whether the run puts delays into a test suite, as `squall test` does.
fn has_delays(boot: &Boot<'_>) -> bool {
    boot.schedule.is_some_and(|it| it.policy == Policy::RoundRobin)
}

impl Kernel {
    /// Starts a process with one thread and the three standard descriptors.
    pub fn boot(boot: &mut Boot<'static>, real: &'static dyn RealFiles, hooks: Hooks) -> Kernel {
        let mut order = Random(boot.seed.rotate_left(32));
        let has_delays = has_delays(boot);
        let mut kernel = Kernel {
            machine: Machine::boot(boot, real, &mut order),
            process: Process::new(boot.time.monotonic_ns),
            others: Vec::new(),
            zombies: Vec::new(),
            segments: Segments::default(),
            semaphores: Semaphores::default(),
            aio: Aio::default(),
            futex_arrivals: 0,
            quotas: boot.quotas,
            stop_signal: None,
            has_init: boot.runtime.has_init,
            confinement: boot.runtime.confinement.clone(),
            hooks,
            jobs: None,
            traces_calls: boot.traces_calls,
            breakpoints: std::mem::take(&mut boot.breakpoints),
            has_faults: false,
            has_spun: false,
            is_healed: boot.is_healed,
            last_thread: 0,
            copied: None,
            input: None,
            counter: 0,
            stepped_ns: boot.time.monotonic_ns,
            engine_ns: boot.time.monotonic_ns,
            reads: 0,
            polls: 0,
            deferred: 0,
            order,
            scheduler: boot.schedule.map(|schedule| Scheduler::new(schedule, boot.seed)),
            delays: has_delays.then(Box::default),
            is_asked: false,
            pauses_after_print: boot.pauses_after_print,
            // A small program could otherwise end before it has got its first plan.
            has_printed: has_delays,
            is_suspended: false,
            may_hang: false,
            holds: Vec::new(),
            has_held: false,
            forks: Forks::default(),
            transactions: Default::default(),
            calls: 0,
            ports: Vec::new(),
        };
        kernel.expect_heal(boot.until_heal_ns);
        kernel.process.limits[libc::RLIMIT_NOFILE as usize] = boot.quotas.open_files.map(u64::from);
        kernel.process.files().for_each(|file| kernel.machine.files.hold(file));
        if boot.remains.is_none() {
            kernel.machine.files.forget_shared_memory(&mut kernel.machine.base);
        }
        kernel.mark_abandoned();
        let main = kernel.add_thread();
        kernel.process.threads.make_runnable(main);
        kernel.next_thread();
        kernel.process.threads.own().name[..4].copy_from_slice(b"main");
        let stdin = if boot.has_input {
            let [reader, writer] = kernel.machine.open_pipe(0, &kernel.process.credentials);
            kernel.input = Some(writer);
            reader
        } else {
            kernel.machine.open(Kind::Device(Device::Null), libc::O_RDONLY)
        };
        let [stdout, stderr] = [Stream::Stdout, Stream::Stderr]
            .map(|stream| kernel.machine.open(Kind::Output(stream.into()), libc::O_WRONLY));
        for object in [stdin, stdout, stderr] {
            kernel.describe(object, 0, 0).expect("a new process has free descriptors");
        }
        kernel
    }

    /// Gives the first process its user, and the files their owners. Returns false if the user does not exist.
    pub fn log_in(&mut self, name: Option<&str>, runtime: &Runtime) -> Result<(), Subject> {
        let default = self.process.credentials.effective();
        let user = name.map_or(Some(default), |name| accounts::find(name, &self.machine.files));
        self.process.credentials = Credentials::of(user.unwrap_or(default));
        self.process.credentials.groups =
            name.map(|name| accounts::groups_of(name, &self.machine.files)).unwrap_or_default();
        let added =
            Vec::from_iter(runtime.groups.iter().filter_map(|name| accounts::find_group(name, &self.machine.files)));
        let groups = &mut self.process.credentials.groups;
        groups.extend(&added);
        groups.sort_unstable();
        groups.dedup();
        self.confine();
        self.machine.files.assign_to(user.unwrap_or(default));
        self.machine.files.attach(runtime, &mut self.machine.base);
        match user {
            None => Err(Subject::User),
            Some(_) if added.len() < runtime.groups.len() => Err(Subject::Groups),
            Some(_) => Ok(()),
        }
    }

    /// Carries out what follows from the last changes: packets to this host arrive, and waiters wake up.
    #[inline]
    pub fn settle(&mut self) {
        // Each call gets here several times.
        if self.machine.base.looped.is_empty() && self.machine.base.woken.is_empty() && self.process.signals.is_quiet()
        {
            self.machine.pending_signals = 0;
        } else {
            self.settle_changes();
        }
    }

    fn settle_changes(&mut self) {
        while let Some(object) = self.machine.unix.dropped.pop() {
            self.machine.release(object);
        }
        while let Some(packet) = self.machine.base.looped.pop_front() {
            self.loop_back(packet);
        }

        while let Some((object, events)) = self.machine.base.woken.pop_front() {
            let sleeps = |epoll| {
                let mut processes = once(&self.process).chain(&self.others);
                processes.any(|process| process.threads.any_waits(|wait| wait.on == Awaited::Object(epoll)))
            };
            self.machine.notify_watchers(object, events, sleeps);
            self.signal_owner(object, events);
            if self.aio.is_busy() {
                self.complete_polls(object);
            }
            once(&mut self.process).chain(&mut self.others).for_each(|process| process.threads.wake_for(object));
        }
        self.machine.pending_signals = self.process.signals.pending(self.process.threads.running());
    }

    /// Lets the time of a call pass. Returns whether the engine must catch up. If `defers`, that and the timers wait for a later call.
    pub fn charge(&mut self, defers: bool) -> bool {
        let time_ns = CALL_NS.start + self.order.draw() % (CALL_NS.end - CALL_NS.start);
        let time_ns = self.delays.as_mut().map_or(time_ns, |delays| delays.charge());
        self.spend(time_ns);
        self.calls = self.calls.saturating_add(1);
        self.deferred = if defers { (self.deferred + 1) % DEFERRED_MAX } else { 0 };
        self.deferred == 0 && self.is_ahead()
    }

    /// Lets the timers expire. Returns whether the engine must catch up. After a change of a shared volume, another node may come first.
    pub fn is_ahead(&mut self) -> bool {
        self.expire();
        self.machine.base.now() - self.stepped_ns > AHEAD_MAX_NS
            || self.machine.files.replicas.has_changed
            || (self.pauses_after_print && self.has_printed)
    }

    pub fn spend(&mut self, time_ns: u64) {
        let time = &mut self.machine.base.time;
        (time.monotonic_ns, time.wall_ns) = (time.monotonic_ns + time_ns, time.wall_ns + time_ns);
        self.process.busy_ns += time_ns;
        self.process.threads.own().busy_ns += time_ns;
    }

    /// Handles the timers and timeouts that are due.
    fn expire(&mut self) {
        self.machine.expire();
        self.deliver_late_packets();
        for process in once(&mut self.process).chain(&mut self.others) {
            if process.expire_timers(self.machine.base.time) {
                self.machine.announce_signal();
            }
            process.threads.wake_by_time(&self.machine.base);
        }
    }

    /// Reads the clocks for the program.
    pub fn now(&mut self) -> Time {
        self.reads = self.reads.saturating_add(1);
        if self.reads > PATIENCE {
            self.spend(1_000);
        }
        self.machine.base.time
    }

    /// Reads the processor's counter, which counts nanoseconds. Each read takes a different time: libraries for cryptography draw
    /// random numbers from it, and give up if all times are equal.
    pub fn count(&mut self) -> u64 {
        self.counter = self.counter.max(self.now().monotonic_ns) + 1 + self.machine.base.entropy.draw() % COUNT_MAX;
        self.counter
    }

    /// Notes that the program has received bytes, so it is no busy loop.
    pub fn progress(&mut self) {
        self.polls = 0;
    }

    /// Counts a poll without a result, or a yield.
    pub fn spin(&mut self) -> Spin {
        let own = &mut self.process.threads.own().polling;
        (own.spins, own.has_spun) = (own.spins.saturating_add(1), true);
        self.polls = self.polls.saturating_add(1);
        if self.polls <= PATIENCE {
            return Spin::Continues;
        }
        self.end_starvation();
        let any_waits = |is_meant: fn(&Wait) -> bool| self.processes().any(|it| it.threads.any_waits(is_meant));
        let awaits_disk = self.aio.awaits_disk() || any_waits(|wait| matches!(wait.on, Awaited::Sync(_)));
        if awaits_disk || self.may_hang || (self.polls >= POLLS_MAX && self.awaits_time()) {
            let until = Some(self.machine.base.after(REST_NS));
            return Spin::Rests(Wait { on: Awaited::Input, until, breaks: Breaks::ForHandlers });
        }
        self.spend(1_000);
        if self.polls < POLLS_MAX { Spin::Continues } else { Spin::Hangs }
    }

    /// Whether a thread waits for a time, and so may yet end the loop of another one.
    fn awaits_time(&self) -> bool {
        self.processes().any(|it| it.threads.any_waits(|wait| wait.until.is_some() && wait.on != Awaited::Input))
    }

    /// Lets the running thread wait once it switches. Returns the end of a wait that is over before it begins.
    pub fn wait(&mut self, mut wait: Wait) -> Option<Ending> {
        if wait.breaks > Breaks::Never && self.process.signals.due(&self.process.threads) != 0 {
            return Some(Ending::Interrupted);
        }
        if wait.on != Awaited::Input {
            self.note_wait(&wait);
        }
        if let Some(until) = &mut wait.until {
            if self.machine.base.until(*until) == 0 {
                return Some(Ending::TimedOut);
            }
            let (Deadline::Monotonic(at) | Deadline::Wall(at)) = until;
            *at = at.saturating_add(self.machine.base.choices.up_to(Choice::TimerSlack));
        }
        if wait.on != Awaited::Input {
            (self.reads, self.polls) = (0, 0);
        }
        self.process.threads.wait(wait);
        None
    }

    fn runnable(&self) -> u64 {
        self.processes().map(|process| process.threads.runnable()).sum()
    }

    /// The monotonic time at which the next wait of a thread may end.
    fn deadline(&self) -> Option<u64> {
        let of_packets = self.delays.as_ref().and_then(|delays| delays.deadline());
        self.processes().filter_map(|process| process.threads.deadline(&self.machine.base)).chain(of_packets).min()
    }

    /// Ends the waits for something in all processes.
    fn wake(&mut self, on: Awaited) {
        once(&mut self.process).chain(&mut self.others).for_each(|process| process.threads.wake(on));
    }

    /// Lets a short wait pass while all threads wait, as far as the node may run ahead. Returns whether there was one.
    ///
    /// After each event, the monitor thread of Go sleeps 50 times for 20 µs. That would be two thirds of all steps.
    pub fn nap(&mut self) -> bool {
        let (deadline, base) = (self.deadline(), &mut self.machine.base);
        let latest = (base.now() + NAP_MAX_NS).min(self.engine_ns + AHEAD_MAX_NS);
        let Some(end) = deadline.filter(|end| (base.now() + 1..=latest).contains(end)) else { return false };
        base.time = Time { monotonic_ns: end, wall_ns: base.time.wall_ns + (end - base.now()) };
        self.expire();
        true
    }

    pub fn output(&mut self, output: Output) {
        self.machine.base.outputs.push(output);
    }

    pub fn print(&mut self, Sink { stream, job }: Sink, text: Vec<u8>) {
        if let Some((_, copy)) = self.copied.as_mut().filter(|(thread, _)| *thread == self.process.threads.running()) {
            copy.extend_from_slice(&text);
        }
        self.has_printed = true;
        self.output(match job {
            Some(job) => Output::Job(job, JobOutput::Print(stream, text)),
            None => Output::Print(stream, text),
        });
    }

    /// Takes the actions for the engine. `is_busy` tells that a thread could go on.
    pub fn pause(&mut self, is_busy: bool) -> Pause {
        let last = self.machine.base.outputs.last();
        let has_ended = matches!(last, Some(Output::Panicked(_) | Output::Exited { .. } | Output::Killed { .. }));
        let end = self.machine.base.outputs.pop_if(|_| has_ended);
        self.end_uses();
        self.has_printed = false;
        let machine = &mut self.machine;
        machine.files.describe_all(&mut machine.base);
        machine.files.replicas.has_changed = false;
        match end {
            Some(end) => machine.base.outputs.push(end),
            None => machine.tcp.acknowledge(&mut machine.base),
        }
        let alarm = self.processes().flat_map(Process::alarms).map(|next| self.machine.base.look_at(next)).min();
        let deadlines = [self.machine.deadline(), self.deadline(), alarm, is_busy.then(|| self.machine.base.now())];
        let deadline_ns =
            if self.is_suspended { self.machine.deadline() } else { deadlines.into_iter().flatten().min() };
        let (patient, spins_in) = (self.patient(deadline_ns), self.spins_in());
        let has_children = self.children().next().is_some();
        let ports = self.changed_ports();
        let machine = &mut self.machine;
        let (switch_count, switches) = self.scheduler.as_mut().map(Scheduler::take_switches).unwrap_or_default();
        machine.base.written_len = 0;
        Pause {
            calls: std::mem::take(&mut self.calls),
            switch_count,
            switches,
            deadline_ns,
            outputs: std::mem::take(&mut machine.base.outputs),
            struck: std::mem::take(&mut machine.base.choices.struck),
            accesses: machine.files.real.take_accesses(),
            has_children,
            ports,
            spins_in,
            patient,
            last_read: has_ended.then(|| machine.files.last_read()).flatten(),
        }
    }

    fn changed_ports(&mut self) -> Option<Vec<Port>> {
        let open = || {
            let tcp = self.machine.tcp.served_ports().map(|number| Port { number, is_tcp: true });
            tcp.chain(self.machine.udp.served_ports().map(|number| Port { number, is_tcp: false }))
        };
        if open().eq(self.ports.iter().copied()) {
            return None;
        }
        self.ports = open().collect();
        Some(self.ports.clone())
    }

    /// Returns the acknowledgements for which a step would change nothing but a timer. A step can also continue a busy thread, end a
    /// [nap](Self::nap), or wake a thread that has spun.
    fn patient(&mut self, deadline_ns: Option<u64>) -> Patient {
        let (sides, until_ns) =
            (self.machine.tcp.patient(deadline_ns), deadline_ns.unwrap_or(0).saturating_sub(NAP_MAX_NS));
        let rests = || self.processes().any(|it| it.threads.any_waits(|wait| wait.on == Awaited::Input));
        if sides.is_empty() || self.is_suspended || until_ns <= self.machine.base.now() || rests() {
            Patient::default()
        } else {
            Patient { sides, until_ns }
        }
    }

    /// Continues at a later time. Returns false once the process has ended.
    pub fn step(&mut self, Step { time, trouble, until_heal_ns, is_healed, is_suspended, held, inputs }: Step) -> bool {
        for (arrived_ns, packet) in held {
            let time = &mut self.machine.base.time;
            time.monotonic_ns = time.monotonic_ns.max(arrived_ns);
            self.machine.take_packet(packet);
        }
        (self.machine.files.trouble, self.is_healed) = (trouble, is_healed);
        // The time of its calls has brought the node ahead of the engine.
        let ahead_ns = self.machine.base.now().saturating_sub(time.monotonic_ns);
        self.machine.base.time = Time { monotonic_ns: time.monotonic_ns + ahead_ns, wall_ns: time.wall_ns + ahead_ns };
        (self.stepped_ns, self.engine_ns) = (self.machine.base.now(), time.monotonic_ns);
        self.expect_heal(until_heal_ns);
        if !self.has_faults {
            self.end_holds();
        }
        for input in inputs {
            (self.reads, self.polls) = (0, 0);
            self.wake(Awaited::Input);
            self.take_input(input);
        }
        if is_suspended {
            self.step_suspended();
        } else {
            self.resume();
            // A wait whose event has come does not time out.
            self.settle();
            self.expire();
        }
        self.find_process(PROCESS_ID).is_some()
    }

    fn take_input(&mut self, input: Input) {
        let from_outside = |number| Signal::new(number, BY_KILL);

        match input {
            Input::Packet(packet) => self.machine.take_packet(packet),
            Input::Synced { ticket, error } => {
                self.machine.files.synced(ticket, error, &mut self.machine.base);
                self.wake(Awaited::Sync(ticket));
                self.complete_sync(ticket);
            }
            Input::Shared(reports) => self.machine.files.follow(&reports, &mut self.machine.base),
            Input::Absent(absent) => {
                if let Some(resolver) = &mut self.machine.resolver {
                    resolver.zone.absent = absent;
                }
            }
            Input::Text(text) => {
                if let Some((pipe, base)) = self.input.and_then(|writer| self.machine.pipe(writer)) {
                    pipe.offer(text.as_bytes().chunks(pipe::PAGE_LEN), base);
                }
            }
            Input::Terminate(signal)
                if self
                    .find_process(PROCESS_ID)
                    .is_some_and(|first| first.signals.ends_process(signal, &first.threads)) =>
            {
                self.output(Output::Killed { signal });
                self.end_process();
            }
            Input::Terminate(signal) => {
                self.stop_signal = Some(signal);
                self.signal(PROCESS_ID, from_outside(signal));
            }
            Input::Continue => {
                for process in once(&mut self.process).chain(&mut self.others) {
                    process.threads.end_waits(Ending::Interrupted, |_, wait| wait.breaks == Breaks::ForStops);
                    process.signals.send(from_outside(libc::SIGCONT), &mut process.threads);
                }
                self.machine.announce_signal();
            }
            Input::KillChild { random, restarts } => {
                self.may_hang = restarts;
                self.kill_child(random);
            }
            Input::Kill { resets } => {
                if resets {
                    self.machine.tcp.reset_all(&mut self.machine.base);
                }
                self.end_process();
                self.machine.close_all();
            }
            Input::Reset { peer, connection } => self.machine.tcp.reset(peer, connection, &mut self.machine.base),
            Input::StandIn(stand_in) => self.machine.tcp.expect(*stand_in),
            Input::Hold { work, lasts_ns } => self.expect_work(work, lasts_ns),
            Input::LockDatabase { lasts_ns } => self.lock_database(lasts_ns, sqlite::Excluded::All),
            Input::HoldTransaction { lasts_ns } => self.lock_database(lasts_ns, sqlite::Excluded::Asker),
            Input::FillDatabase => self.fill_database(),
            Input::FailCreation { name, lasts_ns } => {
                self.machine.files.fail_creation(name, self.machine.base.now().saturating_add(lasts_ns));
            }
            Input::ReadDatabase(path) => self.read_database(path),
            Input::StartJob(job) => self.start_job(job),
            Input::KillJob(job) => self.kill_job(job),
            Input::EndWarmUp(behaviour) => self.end_warm_up(*behaviour),
            Input::Delay(plan) => self.follow(*plan),
            Input::ShowThreads => self.delays.iter_mut().for_each(|delays| delays.must_show = true),
            Input::Describe => self.is_asked = true,
            Input::Count => {
                let threads = self.processes().map(|it| it.threads.alive.len() as u32).sum();
                self.output(Output::Counts { sockets: self.machine.tcp.open_count(), threads });
            }
            Input::HandOver => self.output(Output::Remains(self.machine.remains())),
        }
    }

    fn end_warm_up(&mut self, Behaviour { seed, choices, schedule, preemption_ppm, is_ext4 }: Behaviour) {
        let Machine { base, files, .. } = &mut self.machine;
        (base.entropy, base.choices, files.is_ext4) = (Random(seed), Choices::new(choices, seed), is_ext4);
        self.order = Random(seed.rotate_left(32));
        self.scheduler = self.scheduler.take().zip(schedule).map(|(old, schedule)| old.followed_by(schedule, seed));
        self.breakpoints =
            Breakpoints { seed, preemption_ppm, is_warming_up: false, ..std::mem::take(&mut self.breakpoints) };
    }

    /// Lets no thread run again.
    pub fn end_process(&mut self) {
        self.note_abandoned();
        self.process = Process::new(self.process.started_ns);
        // Their real memory ends with the node, all at once. Here each would cost a kill and a wait.
        self.others.drain(..).for_each(|other| std::mem::forget(other.space));
        (self.input, self.jobs, self.aio) = (None, None, Aio::default());
    }
}
