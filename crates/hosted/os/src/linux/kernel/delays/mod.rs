//! The [delays](crate::delay) of a machine under load: of threads, of the whole machine, and of packets on loopback.

mod draw;

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_long;

use self::draw::Draw;
use super::Kernel;
use super::base::{Choices, Deadline, MILLISECOND_NS, Random};
use super::process::threads::{Awaited, Ending, ThreadId};
use super::scheduler::Turn;
use crate::choice::Choice;
use crate::code::Location;
use crate::delay::{Delay, DelayKind, DelayPlace, DelayPlan, DelaySource, Delayed, Moment, PacketKind};
use crate::message::Output;
use crate::packet::{Content, Packet};
use crate::schedule::{Successor, ThreadName};

/// The time of a system call. It is constant, so that the removal of one delay moves nothing else.
const CALL_NS: u64 = 1_000;

/// The time slice of Linux. A count of calls will not do, because a loop on the clock makes one trap in 100 µs.
const SLICE_NS: u64 = 3 * MILLISECOND_NS;

/// The default timer slack of Linux.
const SLACK_NS: u64 = 50_000;

/// A site traps at most this often within one plan, each time in another turn of a thread.
const SITE_HITS_MAX: u32 = 3;

/// The time between two parts of a split write.
const SPLIT_GAP_NS: u64 = 100_000;

/// The chance of each rare choice, in a plan that has it.
const RARE_PPM: u64 = 250_000;

/// Node.js, Go and Java start their own threads within this processor time. A later thread belongs to the program.
const RUNTIME_START_NS: u64 = MILLISECOND_NS;

#[derive(Default)]
pub struct Delays {
    /// The number of plans so far, and of the turns of threads since the last one.
    plans: u32,
    turns: u32,
    /// The monotonic time since which another thread has waited for the running one.
    contended_ns: Option<u64>,
    /// Of the late kind, and of the early one.
    has_told_of_concurrency: [bool; 2],
    has_scheduled: bool,
    /// Without it, only the listed delays take place.
    draw: Option<Draw>,
    listed: BTreeMap<u32, Delay>,
    has_sites: bool,
    shown: Option<Moment>,
    /// The newest [demotion](super::process::threads::Thread::demoted) at the beginning of that delay.
    pub shown_since: Option<u64>,
    /// What is left for drawn delays, and for a slow machine.
    budget_ns: u64,
    /// The monotonic time at which all delays so far have ended.
    ends_ns: u64,
    slow_call_ns: Option<u64>,
    /// The newest thread before this plan. Later ones count from it, so that earlier tests do not change their keys.
    last_old_thread: ThreadId,
    /// The visits of each thread to each place, and the hits of each site, by a hash.
    visits: BTreeMap<u64, u32>,
    /// The late packets, and the monotonic time of their arrival.
    held: VecDeque<Packet>,
    held_until_ns: u64,
    /// Whether the node must show its threads now.
    pub must_show: bool,
}

/// What the scheduler had before a system call.
#[derive(Clone, Copy)]
pub struct BeforeCall {
    turns: [u32; 2],
    runnable: u64,
}

impl Delays {
    /// Returns the time of the next system call.
    pub(super) fn charge(&mut self) -> u64 {
        self.slow_call_ns.filter(|time_ns| self.takes(*time_ns)).unwrap_or(CALL_NS)
    }

    pub(super) fn begin_turn(&mut self) {
        (self.turns, self.contended_ns) = (self.turns.saturating_add(1), None);
    }

    /// Whether the running thread has used up its time slice.
    pub(super) fn ends_slice(&mut self, is_contended: bool, now_ns: u64) -> bool {
        self.contended_ns = is_contended.then(|| self.contended_ns.unwrap_or(now_ns));
        self.contended_ns.is_some_and(|since_ns| now_ns - since_ns >= SLICE_NS)
    }

    /// The monotonic time at which the late packets arrive.
    pub(super) fn deadline(&self) -> Option<u64> {
        (!self.held.is_empty()).then_some(self.held_until_ns)
    }

    /// The clock by which sites rest, if this plan has any. It counts the turns of threads.
    pub(super) fn site_clock(&self) -> Option<u64> {
        self.has_sites.then_some(u64::from(self.plans) << u32::BITS | u64::from(self.turns))
    }

    fn takes(&mut self, time_ns: u64) -> bool {
        self.budget_ns.checked_sub(time_ns).map(|left_ns| self.budget_ns = left_ns).is_some()
    }

    /// Counts a visit, and returns the number of earlier ones.
    fn visit(&mut self, hash: u64) -> u32 {
        *self.visits.entry(hash).and_modify(|visits| *visits = visits.saturating_add(1)).or_insert(0)
    }

    /// `timer_ns` is the time until the timer of another thread fires, if the plan aims at that.
    fn decide(&mut self, thread: ThreadId, place: DelayPlace, timer_ns: Option<u64>) -> Option<Delay> {
        if self.draw.is_none() && self.listed.is_empty() {
            return None;
        }
        let ordinal = thread.checked_sub(self.last_old_thread + 1).unwrap_or(!thread);
        let hash = mix(hash_of(place), ordinal.into());
        let visits = self.visit(hash);
        let key = (mix(hash, visits.into()) as u32) << 1 | u32::from(matches!(place, DelayPlace::Site(_)));
        match &mut self.draw {
            Some(draw) => {
                let aimed = timer_ns.and_then(|timer_ns| draw.outlasting(key, visits, timer_ns));
                aimed.or_else(|| draw.at(key, place, visits)).filter(|delay| self.takes(delay.value))
            }
            None => self.listed.get(&key).copied(),
        }
    }
}

impl Kernel {
    /// The processors that the machine shows. With one, a test runner would start no two tests at once, and tokio only one worker.
    pub fn processor_mask(&self) -> u64 {
        if self.delays.is_some() { 0b11 } else { 0b1 }
    }

    /// On Linux, even `sleep(0)` lasts for the timer slack. Without that, a loop around it would make fifty times as many rounds here.
    pub fn end_of_sleep(&self, mut until: Deadline) -> Deadline {
        if self.delays.is_some() && self.machine.base.until(until) == 0 {
            let (Deadline::Monotonic(at) | Deadline::Wall(at)) = &mut until;
            *at += SLACK_NS;
        }
        until
    }

    pub(super) fn follow(&mut self, DelayPlan { calm_seed, site_seed, source, shown }: DelayPlan) {
        let (old, now_ns) = (self.delays.take().expect("only such a node gets a plan"), self.machine.base.now());
        let Delays { plans, ends_ns, held, held_until_ns, .. } = *old;
        let (draw, listed, budget_ns) = match source {
            DelaySource::Random { seed, budget_ns, has_rare, plans_per_sites } => {
                // A thread that still waits for the last test can hold this one up too.
                let left_ns = budget_ns.saturating_sub(ends_ns.saturating_sub(now_ns));
                (Some(Draw::new(seed, budget_ns, has_rare, plans_per_sites)), Vec::new(), left_ns)
            }
            DelaySource::Listed(listed) => (None, listed, u64::MAX),
        };
        let lasting =
            [DelayKind::Slow, DelayKind::RandomBytes, DelayKind::Split, DelayKind::SpuriousWake].map(|kind| {
                draw.as_ref().and_then(|draw| draw.lasting(kind)).or(listed.iter().copied().find(|it| it.kind == kind))
            });
        let [slow, random_bytes, split, spurious] = lasting.map(|delay| Some(delay?.value));
        let choices = Choice::ALL.map(|choice| match choice {
            Choice::Split if split.is_some() => RARE_PPM,
            Choice::SpuriousWake if spurious.is_some() => RARE_PPM,
            _ => 0,
        });
        let base = &mut self.machine.base;
        base.entropy = Random(random_bytes.unwrap_or(calm_seed));
        (base.choices, base.splits_loopback) = (Choices::new(choices, split.or(spurious).unwrap_or(0)), true);
        base.forget_absent();
        self.breakpoints.seed = site_seed;
        self.delays = Some(Box::new(Delays {
            plans: plans + 1,
            has_sites: draw.as_ref().is_some_and(Draw::has_sites) || listed.iter().any(|delay| delay.key & 1 == 1),
            draw,
            listed: listed.into_iter().map(|delay| (delay.key, delay)).collect(),
            shown,
            budget_ns,
            ends_ns,
            slow_call_ns: slow,
            last_old_thread: self.last_thread,
            held,
            held_until_ns,
            ..Delays::default()
        }));
        for delay in lasting.into_iter().flatten() {
            self.tell_of_delay(delay, DelayPlace::Anywhere, None);
        }
    }

    /// Decides whether the running thread goes on. Also returns whether the node must show its threads once it does.
    pub fn delay_at(&mut self, place: DelayPlace) -> (Turn, bool) {
        let (thread, next) = (self.process.threads.running(), self.next_in_line());
        let timer_ns = self.timer_to_outlast(place);
        let delay = self.delays.as_mut().and_then(|delays| delays.decide(thread, place, timer_ns));
        let Some(delay) = delay.filter(|it| it.value > 0 || next.is_some()) else {
            return (Turn::Continues, false);
        };
        let is_shown = self.tell_of_delay(delay, place, next);
        let shows_now = self.delays.as_ref().is_some_and(|it| it.shown == Some(Moment::Beginning(delay.key)));
        let turn = match (delay.kind, next) {
            _ if shows_now => Turn::Continues,
            (_, Some(next)) if delay.value == 0 => self.yield_to(Successor::Thread(next)),
            (DelayKind::Wait, _) => self.yield_to(Successor::Time(delay.value)),
            _ => {
                let time = &mut self.machine.base.time;
                (time.monotonic_ns, time.wall_ns) = (time.monotonic_ns + delay.value, time.wall_ns + delay.value);
                self.expire();
                // Each thread whose timer has fired meanwhile may come first.
                self.next_in_line().map_or(Turn::Continues, |next| self.yield_to(Successor::Thread(next)))
            }
        };
        (turn, is_shown)
    }

    /// Returns the time until the last timer that the budget can outlast. The timers of locks and runtimes are mostly shorter.
    fn timer_to_outlast(&self, place: DelayPlace) -> Option<u64> {
        let delays = self.delays.as_ref().filter(|it| it.draw.as_ref().is_some_and(|draw| draw.aims_at(place)))?;
        let waits = self.processes().flat_map(|it| it.threads.waits()).filter(|wait| wait.on != Awaited::Turn);
        waits.filter_map(|wait| Some(self.machine.base.until(wait.until?))).filter(|it| *it < delays.budget_ns).max()
    }

    /// Counts the hit of a site. Returns the time of its [clock](Delays::site_clock) at which it is armed again.
    pub fn rest_site(&mut self, site: Location) -> u64 {
        let delays = self.delays.as_mut().expect("the node has delays");
        let may_trap_again = delays.visit(hash_of(DelayPlace::Site(site))) + 1 < SITE_HITS_MAX;
        delays.site_clock().filter(|_| may_trap_again).map_or(u64::from(delays.plans + 1) << u32::BITS, |now| now + 1)
    }

    pub fn before_call(&self) -> Option<BeforeCall> {
        self.delays.as_ref().map(|delays| BeforeCall { turns: [delays.plans, delays.turns], runnable: self.runnable() })
    }

    /// Returns the place behind a system call, if the call has concerned the scheduler.
    pub fn after_call(&mut self, number: c_long, before: BeforeCall) -> Option<DelayPlace> {
        let (runnable, delays, threads) = (self.runnable(), self.delays.as_mut()?, &mut self.process.threads);
        let is_start = matches!(number, libc::SYS_clone | libc::SYS_clone3 | libc::SYS_fork | libc::SYS_vfork);
        let is_early = is_start && (threads.alive.len() != 2 || self.process.busy_ns <= RUNTIME_START_NS);
        if (is_start || number == libc::SYS_listen)
            && delays.plans == 0
            && !std::mem::replace(&mut delays.has_told_of_concurrency[usize::from(is_early)], true)
        {
            self.has_printed = true;
            self.machine.base.outputs.push(Output::Concurrent { is_early });
        }
        // The start of a plan is no turn.
        let has_waited =
            if before.turns[0] == delays.plans { before.turns[1] != delays.turns } else { delays.turns > 0 };
        let place = match threads.own().ending {
            Ending::TimedOut if has_waited => Some(DelayPlace::AfterTimeout(number)),
            _ if has_waited => Some(DelayPlace::AfterWait(number)),
            _ => (runnable > before.runnable).then_some(DelayPlace::AfterWaking(number)),
        };
        if place.is_some() && !std::mem::replace(&mut delays.has_scheduled, true) {
            self.machine.base.outputs.push(Output::Scheduled);
        }
        place
    }

    /// Delivers a packet on loopback, now or later.
    pub(super) fn loop_back(&mut self, packet: Packet) {
        let (thread, now_ns, kind) = (self.process.threads.running(), self.machine.base.now(), kind_of(&packet));
        let Some(delays) = &mut self.delays else { return self.machine.take_packet(packet) };
        let place = kind.map(DelayPlace::Packet);
        let delay = place.and_then(|place| delays.decide(thread, place, None)).filter(|delay| delay.value > 0);
        delays.held_until_ns = delays.held_until_ns.max(delay.map_or(0, |delay| now_ns + delay.value));
        if delay.is_some() || !delays.held.is_empty() {
            delays.held.push_back(packet);
        } else {
            // The receiver must get a chance to read the first part alone.
            let base = &mut self.machine.base;
            let has_more = [kind, base.looped.front().and_then(kind_of)] == [Some(PacketKind::Data); 2];
            if has_more && base.choices.is_on(Choice::Split) {
                delays.held.append(&mut base.looped);
                delays.held_until_ns = now_ns + SPLIT_GAP_NS;
            }
            self.machine.take_packet(packet);
        }
        if delay.zip(place).is_some_and(|(delay, place)| self.tell_of_delay(delay, place, None)) {
            self.delays.iter_mut().for_each(|delays| delays.must_show = true);
        }
    }

    pub(super) fn deliver_late_packets(&mut self) {
        if let Some(delays) = self.delays.as_mut().filter(|it| it.held_until_ns <= self.machine.base.now()) {
            delays.held.drain(..).for_each(|packet| self.machine.take_packet(packet));
        }
    }

    /// Returns whether the engine wants to see the threads at this delay.
    fn tell_of_delay(&mut self, delay: Delay, place: DelayPlace, next: Option<ThreadName>) -> bool {
        let (id, threads) = (self.process.threads.running(), &self.process.threads);
        let thread = ThreadName { id, name: threads.alive.get(&id).map(|it| it.comm()).unwrap_or_default() };
        self.output(Output::Delayed(Box::new(Delayed { delay, thread, place, next })));
        let newest = self.processes().flat_map(|it| it.threads.alive.values()).map(|thread| thread.demoted).max();
        let delays = self.delays.as_mut().expect("the node has delays");
        if place != DelayPlace::Anywhere {
            delays.ends_ns = delays.ends_ns.max(self.machine.base.now() + delay.value);
        }
        let is_shown = matches!(delays.shown, Some(Moment::Beginning(key) | Moment::End(key)) if key == delay.key);
        delays.shown_since = if is_shown { newest } else { delays.shown_since };
        is_shown
    }
}

fn mix(hash: u64, word: u64) -> u64 {
    Random(Random(hash).draw() ^ word).draw()
}

/// Stored cases depend on these numbers. A site omits its file, so that a case outlasts a change elsewhere in that file.
fn hash_of(place: DelayPlace) -> u64 {
    match place {
        DelayPlace::Anywhere => 0,
        DelayPlace::Before(number) => mix(1, number as u64),
        DelayPlace::AfterWaking(number) => mix(2, number as u64),
        DelayPlace::AfterWait(number) => mix(3, number as u64),
        DelayPlace::AfterTimeout(number) => mix(4, number as u64),
        DelayPlace::Site(site) => mix(5, site.offset.into()),
        DelayPlace::Packet(kind) => mix(6, kind as u64),
    }
}

/// A bare acknowledgement means nothing to a program.
fn kind_of(packet: &Packet) -> Option<PacketKind> {
    let Packet::Segment(_, segment) = packet else { return Some(PacketKind::Data) };
    match segment.content {
        Content::Open { .. } | Content::Accept { .. } => Some(PacketKind::Handshake),
        Content::Bytes(_) => Some(PacketKind::Data),
        Content::Finish | Content::Reset => Some(PacketKind::End),
        _ => None,
    }
}
