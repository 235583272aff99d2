//! The choice of the next thread.
//!
//! Most decisions are a hash of the thread and of its own count of points. So the shrinker can drop a switch, and most others stay.

mod sites;

use std::collections::VecDeque;

use self::sites::Stalls;
use super::base::{Deadline, Random};
use super::process::threads::{Awaited, Breaks, Thread, ThreadId, Wait};
use super::{Kernel, Process};
use crate::schedule::{Frames, Point, Policy, Schedule, Successor, Switch, ThreadName};

/// Without a schedule, a thread gives way at one of this many calls, on average.
const CALLS_PER_TURN: u64 = 8;

/// The time slice. Without one, a thread with a high priority could poll for ever.
const SLICE_CALLS: u32 = 4_096;

/// A boot has one of so many powers of two for the distance between its switches. Nobody knows the length of a race.
const OCTAVES: u64 = 10;

/// After so many switches the distance doubles, as far as the largest one. A switch costs more than most calls.
const SWITCHES_PER_OCTAVE: u64 = 1_024;

/// A starvation takes from 2^17 to 2^31 ns: 0.13 ms to 2.1 s.
const STARVATION_BITS: std::ops::Range<u64> = 17..31;

/// The next starvation comes this many times its length after the end of the last one.
const RECOVERY: u64 = 3;

/// Linux has no more ids of threads.
const THREAD_BITS: u32 = 22;

/// A pause tells of so many switches.
const RECORDED_MAX: usize = 16;

/// The probes at which the threads of one boot can switch.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Grain {
    /// Safe Rust shares data only through these.
    Atomics,
    /// The first one after a block that has seldom run. A hot loop would take all switches from a rare path.
    SeldomAtomics,
    /// For races on plain memory, and on the atomics within the compiled standard library.
    AtomicsAndSeldomBlocks,
}

/// The streams of decisions.
#[derive(Clone, Copy)]
enum Stream {
    Rank,
    Preemption,
    Change,
    Starvation,
    Bucket,
    Site,
}

/// What the running thread does at a point.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Turn {
    Continues,
    Ends,
}

pub struct Scheduler {
    schedule: Schedule,
    seed: u64,
    octave: u64,
    grain: Grain,
    has_seen_seldom: bool,
    /// The switches so far. A random walk also counts the dropped ones, so that its distance stays.
    wanted: u64,
    /// The calls since the start of the time slice.
    calls: u32,
    /// How often a thread has got the lowest priority.
    demotions: u64,
    period: Period,
    /// The thread that runs next.
    chosen: Option<ThreadId>,
    /// The monotonic times between which a starvation can begin.
    starves: std::ops::Range<u64>,
    stalls: Stalls,
    count: u64,
    recorded: VecDeque<Switch>,
}

/// PCT needs the number of steps in advance, and a server has no end. So it begins anew after each period.
#[derive(Default)]
struct Period {
    number: u64,
    len: u64,
    /// The points so far at which another thread could run.
    steps: u64,
    demotions_before: u64,
}

impl Scheduler {
    pub fn new(schedule: Schedule, seed: u64) -> Scheduler {
        let mut random = Random(seed.rotate_left(16));
        let grains = [Grain::Atomics, Grain::Atomics, Grain::SeldomAtomics, Grain::AtomicsAndSeldomBlocks];
        Scheduler {
            schedule,
            seed: random.draw(),
            octave: random.draw() % OCTAVES,
            grain: grains[random.below(grains.len())],
            has_seen_seldom: false,
            wanted: 0,
            calls: 0,
            demotions: 0,
            period: Period::default(),
            chosen: None,
            starves: 0..0,
            stalls: Stalls::default(),
            count: 0,
            // An allocator can be in the middle of its work at a switch.
            recorded: VecDeque::with_capacity(RECORDED_MAX),
        }
    }

    /// Returns a new scheduler for the same threads.
    pub(super) fn followed_by(self, schedule: Schedule, seed: u64) -> Scheduler {
        Scheduler { demotions: self.demotions, chosen: self.chosen, ..Scheduler::new(schedule, seed) }
    }

    /// Takes the number of the switches since the last pause, and the last ones of them.
    pub fn take_switches(&mut self) -> (u64, Vec<Switch>) {
        (std::mem::take(&mut self.count), self.recorded.drain(..).collect())
    }

    /// Adds the place in the source to the last switch.
    pub fn locate(&mut self, frames: Frames) {
        self.recorded.back_mut().into_iter().for_each(|switch| switch.frames = Some(frames));
    }

    fn hash(&self, stream: Stream, words: [u64; 3]) -> u64 {
        words.into_iter().fold(self.seed ^ stream as u64, |hash, word| Random(Random(hash).draw() ^ word).draw())
    }

    /// The mean number of points between two switches of a random walk.
    fn distance(&self) -> u64 {
        2 << (self.octave + self.wanted / SWITCHES_PER_OCTAVE).min(OCTAVES - 1)
    }

    fn is_dropped(&self, key: u64) -> bool {
        let buckets = self.hash(Stream::Bucket, [key, 0, 0]).to_le_bytes();
        self.schedule.dropped.into_iter().zip(buckets).any(|(dropped, bucket)| dropped >> (bucket % 8) & 1 == 1)
    }

    /// The thread with the highest rank runs next.
    fn rank(&self, id: ThreadId, thread: &Thread) -> u64 {
        match self.schedule.policy {
            Policy::Pct { .. } if thread.demoted > self.period.demotions_before => u64::MAX / 2 - thread.demoted,
            Policy::Pct { .. } => self.hash(Stream::Rank, [id.into(), self.period.number, 0]) | 1 << 63,
            Policy::RoundRobin => !((thread.demoted << THREAD_BITS) | (u64::from(id) % (1 << THREAD_BITS))),
            _ => self.hash(Stream::Rank, [id.into(), thread.points, self.demotions]),
        }
    }

    /// Returns the runnable thread with the highest rank, and its position among all.
    fn best<'a>(&self, processes: impl Iterator<Item = &'a Process>) -> Option<(usize, (ThreadId, &'a Thread))> {
        let candidates = processes.flat_map(|process| process.threads.candidates()).enumerate();
        candidates.max_by_key(|(_, (id, thread))| (Some(*id) == self.chosen, self.rank(*id, thread)))
    }

    fn demote(&mut self, thread: &mut Thread) {
        self.demotions += 1;
        (thread.demoted, self.calls) = (self.demotions, 0);
    }

    fn counts(&mut self, point: Point) -> bool {
        self.has_seen_seldom |= point == Point::Block;
        match (point, self.grain) {
            (Point::Block, grain) => grain == Grain::AtomicsAndSeldomBlocks,
            (Point::Atomic, Grain::SeldomAtomics) => std::mem::take(&mut self.has_seen_seldom),
            _ => true,
        }
    }

    /// Returns how long to hold back the thread with this key.
    fn starvation(&mut self, [id, points]: [u64; 2], now_ns: u64) -> Option<u64> {
        if !self.starves.contains(&now_ns) {
            return None;
        }
        let key = self.hash(Stream::Starvation, [id, points, 0]);
        let mut random = Some(Random(key)).filter(|_| key.is_multiple_of(2 << self.octave))?;
        let least_ns = 1 << (STARVATION_BITS.start + random.draw() % (STARVATION_BITS.end - STARVATION_BITS.start));
        let time_ns = (least_ns + random.draw() % least_ns).min(self.starves.end - now_ns);
        self.starves.start = now_ns + (1 + RECOVERY) * time_ns;
        (!self.is_dropped(key)).then_some(time_ns)
    }

    /// Counts a step of PCT. Returns whether the running thread gets the lowest priority here.
    fn is_change_point(&mut self, depth: u8) -> bool {
        if self.period.steps == self.period.len {
            let (number, len) = (self.period.number + 1, 4 * self.distance());
            self.period = Period { number, len, steps: 0, demotions_before: self.demotions };
        }
        let Period { number, len, steps, .. } = self.period;
        self.period.steps += 1;
        let mut changes = (1..depth).map(|change| self.hash(Stream::Change, [number, change.into(), 0]));
        changes.any(|key| key % len == steps && !self.is_dropped(key))
    }
}

impl Kernel {
    /// Lets the next thread run, of any process. None if all wait.
    pub fn next_thread(&mut self) -> Option<ThreadId> {
        let runnable = self.runnable();
        let mut index = match &self.scheduler {
            // Most of the time there is nothing to rank.
            Some(_) if runnable <= 1 => runnable.checked_sub(1)?,
            Some(scheduler) => scheduler.best(self.processes())?.0 as u64,
            None => self.order.draw().checked_rem(runnable)?,
        };
        self.scheduler.iter_mut().for_each(|scheduler| scheduler.chosen = None);
        // Each exchange brings the next candidate to the front.
        let mut others = self.others.iter_mut();
        while let Some(rest) = index.checked_sub(self.process.threads.runnable()) {
            std::mem::swap(&mut self.process, others.next().expect("some process has this thread"));
            index = rest;
        }
        self.others.retain(Process::is_alive);
        let next = self.process.run(index);
        if let Some((delays, scheduler)) = self.delays.as_mut().zip(self.scheduler.as_mut()) {
            delays.begin_turn();
            scheduler.demote(self.process.threads.own());
        }
        Some(next)
    }

    /// Decides whether the running thread goes on at a point. It `may_wait` unless an allocator can be in the middle of its work.
    pub fn preempt(&mut self, point: Point, may_wait: bool, is_ahead: bool) -> Turn {
        if self.scheduler.is_none() {
            let preempts = !is_ahead && self.runnable() > 0 && self.order.draw().is_multiple_of(CALLS_PER_TURN);
            return if preempts { self.step_aside(None) } else { Turn::Continues };
        }
        if self.others.is_empty() && self.process.threads.alive.len() == 1 {
            return Turn::Continues;
        }
        let Some(successor) = self.successor(point, may_wait) else { return Turn::Continues };
        self.switch(point, successor)
    }

    fn switch(&mut self, point: Point, successor: Successor) -> Turn {
        self.record(point, successor);
        self.yield_to(successor)
    }

    pub(super) fn yield_to(&mut self, successor: Successor) -> Turn {
        match successor {
            Successor::Thread(next) => self.step_aside(Some(next.id)),
            Successor::Time(time_ns) => {
                let until = Some(Deadline::Monotonic(self.machine.base.now() + time_ns));
                self.process.threads.wait(Wait { on: Awaited::Turn, until, breaks: Breaks::ForHandlers });
                Turn::Ends
            }
        }
    }

    /// Lets any other runnable thread go first, at the wish of the running one.
    pub fn give_way(&mut self) {
        self.scheduler.iter_mut().for_each(|scheduler| scheduler.demote(self.process.threads.own()));
        self.step_aside(self.favourite().map(|(id, _)| id));
    }

    /// Sets the time until the faults end, and with them all starvation.
    pub(super) fn expect_heal(&mut self, after_ns: u64) {
        self.has_faults = after_ns > 0;
        let Some(scheduler) = self.scheduler.as_mut().filter(|it| it.schedule.policy == Policy::Starvation) else {
            return;
        };
        scheduler.starves.end = self.engine_ns.saturating_add(after_ns);
        // The clock of the node may be slow.
        if after_ns == 0 {
            self.end_starvation();
        }
    }

    /// Lets a starving thread run. Another one that spins may wait for it, and would fail as an endless loop.
    pub fn end_starvation(&mut self) {
        self.wake(Awaited::Turn);
    }

    /// Names the running thread. A thread does that first of all, so the switch to it has no name yet.
    pub fn name_thread(&mut self, name: [u8; 16]) {
        self.process.threads.own().name = name;
        let id = self.process.threads.running();
        for switch in self.scheduler.iter_mut().flat_map(|scheduler| &mut scheduler.recorded) {
            let to = if let Successor::Thread(to) = &mut switch.to { Some(to) } else { None };
            to.into_iter().chain([&mut switch.from]).filter(|it| it.id == id).for_each(|it| it.name = name);
        }
    }

    pub(super) fn next_in_line(&self) -> Option<ThreadName> {
        self.favourite().map(|(id, thread)| ThreadName { id, name: thread.comm() })
    }

    fn favourite(&self) -> Option<(ThreadId, &Thread)> {
        Some(self.scheduler.as_ref()?.best(self.processes())?.1)
    }

    fn successor(&mut self, point: Point, may_wait: bool) -> Option<Successor> {
        let is_contended = self.runnable() > 0;
        let ends_slice = self.delays.as_mut().is_some_and(|it| it.ends_slice(is_contended, self.machine.base.now()));
        let scheduler = self.scheduler.as_mut()?;
        if !scheduler.counts(point) {
            return None;
        }
        let (id, own) = (self.process.threads.running(), self.process.threads.own());
        own.points += 1;
        let key = [id.into(), own.points];
        if may_wait && let Some(time_ns) = scheduler.starvation(key, self.machine.base.now()) {
            return Some(Successor::Time(time_ns));
        }
        if !is_contended {
            scheduler.calls = 0;
            return None;
        }
        scheduler.calls += u32::from(matches!(point, Point::Call(_)));
        let is_forced = point == Point::Loop || scheduler.calls == SLICE_CALLS || ends_slice;
        let policy = scheduler.schedule.policy;
        let is_pct = matches!(policy, Policy::Pct { .. });
        let is_demoted = is_forced || matches!(policy, Policy::Pct { depth } if scheduler.is_change_point(depth));
        if is_demoted {
            scheduler.demote(own);
        } else if policy == Policy::RoundRobin {
            return None;
        } else if !is_pct {
            let key = scheduler.hash(Stream::Preemption, [key[0], key[1], 0]);
            let is_wanted = key.is_multiple_of(scheduler.distance());
            scheduler.wanted += u64::from(is_wanted);
            if !is_wanted || scheduler.is_dropped(key) {
                return None;
            }
        }
        let own_rank = scheduler.rank(id, own);
        let (scheduler, (next, thread)) = (self.scheduler.as_ref()?, self.favourite()?);
        // The key is that of the other thread. With its own, a dropped switch would only come one point later.
        let key = || scheduler.hash(Stream::Preemption, [next.into(), thread.points, scheduler.period.number]);
        if is_pct && !is_demoted && (scheduler.rank(next, thread) < own_rank || scheduler.is_dropped(key())) {
            return None;
        }
        let name = ThreadName { id: next, name: thread.name };
        self.scheduler.as_mut()?.wanted += u64::from(is_pct);
        Some(Successor::Thread(name))
    }

    fn record(&mut self, point: Point, to: Successor) {
        let Some(scheduler) = &mut self.scheduler else { return };
        let from = ThreadName { id: self.process.threads.running(), name: self.process.threads.own().name };
        if scheduler.recorded.len() == RECORDED_MAX {
            // A starvation may be the only fault of a run, so it stays.
            let oldest = scheduler.recorded.iter().position(|switch| matches!(switch.to, Successor::Thread(_)));
            scheduler.recorded.remove(oldest.unwrap_or(0));
        }
        let position = self.machine.base.outputs.len();
        scheduler.recorded.push_back(Switch { from, to, point, frames: None, position });
        scheduler.count += 1;
    }

    fn step_aside(&mut self, next: Option<ThreadId>) -> Turn {
        self.scheduler.iter_mut().for_each(|scheduler| scheduler.chosen = next);
        self.process.threads.make_runnable(self.process.threads.running());
        Turn::Ends
    }
}
