//! The processes of a node: their births and deaths, and who waits for whom.
//!
//! The first process is like that of a container: it adopts orphans, and the node ends with it.

use std::ffi::c_int;
use std::rc::Rc;

use super::Kernel;
use super::base::events::{CLOSED, READABLE, when};
use super::credentials::Capability;
use super::error::{EAGAIN, ESRCH, ETXTBSY, Error};
use super::identity::PROCESS_ID;
use super::mm::Space;
use super::process::signals::{BY_KERNEL, BY_KILL, SIGNAL_MAX, Signal};
use super::process::threads::{Awaited, Thread, ThreadId, thread_name};
use super::process::timers::TimerId;
use super::process::{Command, Process, ProcessId};
use crate::disk::FileId;
use crate::message::{Child, Output, Quota};

/// The exit signal of an orphan that `docker run --init` would reap. It leaves no zombie.
const TO_INIT: c_int = -1;

/// Beyond so many living processes, `fork` fails as at the limit of a control group.
pub const PROCESSES_MAX: usize = 128;

/// The same for those that nobody has waited for.
const ZOMBIES_MAX: usize = 4_096;
/// The same for the threads of a process.
const THREADS_MAX: usize = 4_096;

/// The engine tells the commands of children apart by so many words, and by so many bytes of each.
const TOLD_WORDS_MAX: usize = 16;
const TOLD_BYTES_MAX: usize = 128;

#[derive(Clone, Copy)]
pub enum Death {
    Exited(u8),
    Killed(c_int),
}

/// A process that has ended, until its parent waits for it.
pub struct Zombie {
    /// Its [shell](Process::shell).
    pub process: Process,
    pub name: [u8; 16],
    pub death: Death,
}

impl Zombie {
    /// The status of `wait4`.
    pub fn status(&self) -> c_int {
        match self.death {
            Death::Exited(code) => c_int::from(code) << 8,
            Death::Killed(signal) => signal,
        }
    }

    pub fn signal(&self) -> Signal {
        let (code, status) = match self.death {
            Death::Exited(code) => (libc::CLD_EXITED, code.into()),
            Death::Killed(signal) => (libc::CLD_KILLED, signal),
        };
        Signal { value: status as u64, ..self.process.signal(libc::SIGCHLD, code) }
    }
}

impl Kernel {
    /// The living processes, the running one first.
    pub fn processes(&self) -> impl Iterator<Item = &Process> {
        std::iter::once(&self.process).chain(&self.others).filter(|process| process.is_alive())
    }

    /// Those that the first process has started, directly or not.
    pub(super) fn children(&self) -> impl Iterator<Item = &Process> {
        self.processes().filter(|process| process.ties.id != PROCESS_ID && process.job.is_none())
    }

    pub fn find_process(&mut self, id: ProcessId) -> Option<&mut Process> {
        std::iter::once(&mut self.process).chain(&mut self.others).find(|it| it.ties.id == id && it.is_alive())
    }

    /// All processes, also the zombies.
    pub fn relatives(&self) -> impl Iterator<Item = &Process> {
        self.processes().chain(self.zombies.iter().map(|zombie| &zombie.process))
    }

    /// The one of them with this id, or with this thread. 0 is the running one.
    pub fn relative(&mut self, id: c_int) -> Result<&mut Process, Error> {
        let living = std::iter::once(&mut self.process).chain(&mut self.others);
        let mut all = living.chain(self.zombies.iter_mut().map(|zombie| &mut zombie.process));
        all.find(|it| id == 0 || it.ties.id == id as u32 || it.threads.alive.contains_key(&(id as u32))).ok_or(ESRCH)
    }

    /// Fails for a file that some process runs.
    pub fn check_idle(&self, file: FileId) -> Result<(), Error> {
        if self.processes().any(|process| process.executable() == Some(file)) { Err(ETXTBSY) } else { Ok(()) }
    }

    /// Adds a thread that cannot run yet to the running process. It blocks the same signals as the running one.
    pub fn add_thread(&mut self) -> ThreadId {
        let threads = &mut self.process.threads;
        self.last_thread += 1;
        threads.add(self.last_thread, threads.alive.get(&threads.running()).map(Thread::child).unwrap_or_default());
        self.last_thread
    }

    /// Ends the running thread, which is not the last one of its process.
    pub fn end_thread(&mut self) {
        self.announce_end_of_thread(self.process.threads.running());
        self.process.threads.end();
        self.process.signals.interrupt_receivers(&mut self.process.threads);
    }

    /// Only the first thread leaves a zombie, which stands for the whole process.
    fn announce_end_of_thread(&mut self, thread: ThreadId) {
        if thread != self.process.ties.id {
            self.machine.announce_end(thread, READABLE | CLOSED);
        }
    }

    /// Returns the id of the next process, if there is room for it.
    pub fn next_process(&mut self) -> Result<ProcessId, Error> {
        self.check_tasks()?;
        for (count, most) in [(self.processes().count(), PROCESSES_MAX), (self.zombies.len(), ZOMBIES_MAX)] {
            if count >= most {
                return Err(self.machine.base.exhaust(Quota::Processes(most as u32), EAGAIN));
            }
        }
        Ok(self.last_thread + 1)
    }

    /// Fails unless the running process of an executable has room for another thread.
    pub fn check_threads(&mut self) -> Result<(), Error> {
        if self.process.threads.alive.len() >= THREADS_MAX {
            return Err(self.machine.base.exhaust(Quota::Threads(THREADS_MAX as u32), EAGAIN));
        }
        self.check_tasks()
    }

    /// Fails at `RLIMIT_NPROC`, which counts the threads and zombies of the real user, and at `pids.max`, which counts all.
    pub fn check_tasks(&self) -> Result<(), Error> {
        let all = || self.relatives().map(|process| process.threads.alive.len().max(1)).sum::<usize>();
        if self.confinement.tasks_max.is_some_and(|most| all() >= most as usize) {
            return Err(EAGAIN);
        }
        let own = &self.process.credentials;
        let of_user = self.relatives().filter(|process| process.credentials.user.real == own.user.real);
        let count: usize = of_user.map(|process| process.threads.alive.len().max(1)).sum();
        let is_exempt = own.user.real == 0 || own.can(Capability::SysResource);
        if is_exempt || (count as u64) < self.process.limit(libc::RLIMIT_NPROC) { Ok(()) } else { Err(EAGAIN) }
    }

    /// Adds a copy of the running process, with one thread that can run.
    pub fn fork(&mut self, space: Rc<Space>, exit_signal: c_int) {
        self.charge_fork();
        self.last_thread += 1;
        let mut child = self.process.fork(self.last_thread, space, self.machine.base.now());
        child.exit_signal = exit_signal;
        child.descriptors().for_each(|(_, descriptor)| self.machine.hold(descriptor.object));
        child.files().for_each(|file| self.machine.files.hold(file));
        self.others.push(child);
    }

    /// Prepares the running process for another program. Its only thread then has the id of the process.
    pub fn exec(&mut self, command: Command, name: &[u8]) {
        let (own, inherited_name) = (self.process.threads.own(), thread_name(name.iter().copied()));
        let thread = Thread { inherited_name, parent_death_signal: own.parent_death_signal, ..own.child() };
        self.end_threads();
        if self.process.ties.id != PROCESS_ID && self.process.job.is_none() && !self.process.has_executed {
            let text = |word: &Vec<u8>| String::from_utf8_lossy(&word[..word.len().min(TOLD_BYTES_MAX)]).into_owned();
            let words = command.arguments.iter().take(TOLD_WORDS_MAX).map(text).collect();
            self.output(Output::Child(Child::Started { id: self.process.ties.id, words }));
        }
        let process = &mut self.process;
        process.threads.add(process.ties.id, thread);
        process.threads.make_runnable(process.ties.id);
        process.threads.next(0);
        process.signals.forget_handlers();
        process.timers.retain(|timer| matches!(timer.id, TimerId::Interval(_)));
        (process.has_executed, process.exit_signal) = (true, libc::SIGCHLD);
        process.settings.remove(&libc::PR_SET_DUMPABLE);
        let (files, file) = (&mut self.machine.files, command.file.expect("an executable has a file"));
        let (inode, may_gain) = (files.inode(file), !process.threads.own().has_no_new_privileges);
        process.change_credentials(|own| own.exec(inode.attributes.mode, inode.owner(), may_gain));
        files.hold(file);
        if let Some(before) = process.command.replace(command).and_then(|before| before.file) {
            files.release(before, &mut self.machine.base);
        }
        self.close_descriptors(true);
    }

    /// Tells the engine that the running child is about to end. Its parent may never say so.
    pub fn tell_of(&mut self, death: Death) {
        let (id, is_of_server) = (self.process.ties.id, self.process.job.is_none());
        let name = self.process.threads.alive.values().next().map(Thread::comm).unwrap_or_default();
        let name = String::from_utf8_lossy(&name).trim_end_matches('\0').to_owned();
        let signal = match death {
            Death::Exited(code) if is_of_server => {
                let since = |ns| self.machine.base.now().saturating_sub(ns);
                // After a request to reload, only a clean exit is what the sender may have wanted.
                let asked_ns = self.process.asked_to_end_ns.max(self.process.asked_to_reload_ns.filter(|_| code == 0));
                let (lasted_ns, since_signal_ns) = (since(self.process.started_ns), asked_ns.map(since));
                let serves_a_peer = self.process.is_child_of_acceptor && !self.process.has_executed;
                return self.output(Output::Child(Child::Exited {
                    id,
                    name,
                    lasted_ns,
                    since_signal_ns,
                    serves_a_peer,
                    code,
                }));
            }
            Death::Exited(_) => return,
            Death::Killed(signal) => signal,
        };
        let is_routine = matches!(signal, libc::SIGHUP | libc::SIGINT | libc::SIGPIPE | libc::SIGTERM);
        // The engine kills jobs itself, and hears of the end of their first process.
        let is_known = !is_of_server && (signal == libc::SIGKILL || self.process.ties.parent == 0);
        if !is_routine && !is_known {
            self.output(Output::ChildKilled { id, name: name.clone(), signal });
        }
        if is_of_server {
            self.output(Output::Child(Child::Killed { id, name, signal }));
        }
    }

    /// Ends the running process, which is not the first one.
    pub fn exit(&mut self, death: Death) {
        let (ties, name) =
            (self.process.ties, self.process.threads.alive.values().next().map(Thread::comm).unwrap_or_default());
        self.end_threads();
        self.close_descriptors(false);
        self.process.files().for_each(|file| self.machine.files.release(file, &mut self.machine.base));
        self.process.timers.clear();
        self.semaphores.undo(ties.id, self.machine.base.time);
        self.wake_for_semaphores();
        let reaper = self.reaper(ties.parent);
        let exit_signal = if self.has_init && reaper == PROCESS_ID { TO_INIT } else { libc::SIGCHLD };
        let mut farewells = Vec::new();
        for orphan in self.others.iter_mut().filter(|other| other.ties.parent == ties.id) {
            (orphan.ties.parent, orphan.exit_signal) = (reaper, exit_signal);
            let wanted = orphan.threads.alive.values().map(|it| it.parent_death_signal).filter(|signal| *signal != 0);
            farewells.extend(wanted.map(|signal| (orphan.ties.id, self.process.signal(signal, BY_KILL))));
        }
        farewells.into_iter().for_each(|(orphan, signal)| self.deliver_own_signal(orphan, signal));
        let unburied: Vec<Zombie> =
            self.zombies.extract_if(.., |zombie| zombie.process.ties.parent == ties.id).collect();
        for mut zombie in unburied {
            (zombie.process.ties.parent, zombie.process.exit_signal) = (reaper, exit_signal);
            self.report(zombie);
        }
        self.report(Zombie { process: self.process.shell(), name, death });
    }

    /// Kills a process other than the first one, as Linux does without memory.
    pub(super) fn kill_child(&mut self, random: u64) {
        let mut children: Vec<_> = self.children().map(|it| it.ties.id).collect();
        children.sort_unstable();
        if let Some(index) = random.checked_rem(children.len() as u64) {
            self.signal(children[index as usize], Signal::new(libc::SIGKILL, BY_KERNEL));
        }
    }

    /// The process that adopts orphans: the nearest subreaper from this ancestor on, or else the first one.
    fn reaper(&self, ancestor: ProcessId) -> ProcessId {
        let find = |id: ProcessId| self.processes().find(|process| process.ties.id == id);
        let mut ancestors = std::iter::successors(find(ancestor), |process| find(process.ties.parent));
        let reaps = |it: &&Process| it.settings.get(&libc::PR_SET_CHILD_SUBREAPER).is_some_and(|value| *value != 0);
        ancestors.find(reaps).map_or(PROCESS_ID, |process| process.ties.id)
    }

    fn report(&mut self, zombie: Zombie) {
        let (ties, signal) = (zombie.process.ties, Signal { number: zombie.process.exit_signal, ..zombie.signal() });
        let Some(parent) = self.find_process(ties.parent) else { return };
        let action = parent.signals.action(libc::SIGCHLD);
        // First, or the signal would interrupt the wait for this very child.
        parent.threads.wake(Awaited::Child);
        let stays =
            signal.number != libc::SIGCHLD || (action.handler != libc::SIG_IGN && !action.has(libc::SA_NOCLDWAIT));
        let stays = stays && signal.number != TO_INIT;
        self.zombies.extend(stays.then_some(zombie));
        self.machine.announce_end(ties.id, READABLE | when(!stays, CLOSED));
        if (1..=SIGNAL_MAX).contains(&signal.number) {
            self.signal(ties.parent, signal);
        }
    }

    /// Removes a zombie for which the running process has waited.
    pub fn bury(&mut self, index: usize) {
        let child = self.zombies.remove(index).process;
        self.process.children_ns += child.busy_ns + child.children_ns;
        self.machine.announce_end(child.ties.id, READABLE | CLOSED);
    }

    /// Wakes the threads whose operations on semaphores have ended.
    pub fn wake_for_semaphores(&mut self) {
        self.semaphores.served().into_iter().for_each(|thread| self.wake(Awaited::Semaphores(thread)));
    }

    /// Ends all threads of the running process, in the middle of their calls. A parent that has lent it its memory goes on.
    fn end_threads(&mut self) {
        let threads = std::mem::take(&mut self.process.threads);
        threads.alive.keys().for_each(|thread| self.announce_end_of_thread(*thread));
        threads.alive.into_values().flat_map(|thread| thread.held).for_each(|object| self.machine.release(object));
        let id = self.process.ties.id;
        self.semaphores.forget_waiters(id);
        self.close_contexts();
        self.others.iter_mut().for_each(|other| other.threads.wake(Awaited::Memory(id)));
    }

    fn close_descriptors(&mut self, is_exec: bool) {
        let closed = self.process.descriptors().filter(|(_, descriptor)| descriptor.closes_on_exec || !is_exec);
        closed.map(|(number, _)| number).collect::<Vec<_>>().into_iter().for_each(|number| _ = self.close(number));
    }
}
