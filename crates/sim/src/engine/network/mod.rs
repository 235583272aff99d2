//! The network: links, the messages that wait on them, and sessions.
//!
//! The world asks the network for one decision when a process sends a message ([`Network::send`]), and once more when the message
//! arrives ([`Network::is_over`]). Faults change the network, and the world schedules the [`Consequence`]s.
//!
//! Each decision is keyed by the message's own address: its link, its tag, and the number of earlier messages with this tag on
//! this link. So the fate of one message does not depend on the others, unless it waits behind them.
//!
//! | module | holds |
//! |---|---|
//! | here | the network, and what faults do to it |
//! | `passage` | the decision on one message |
//! | `weather` | what happens to messages by chance |
//! | `pipes` | thin and clogged links, on which messages wait |
//! | `session` | sessions, which carry streams |
//! | `tags` | the count of each tag |

mod passage;
mod pipes;
mod session;
mod tags;
mod weather;

use std::collections::BTreeMap;

pub(crate) use self::passage::{Passage, Sent};
use self::pipes::{Held, Pipes};
use self::session::Sessions;
use self::tags::Tags;
use self::weather::Weather;
use crate::case::parts;
use crate::case::parts::{Fate, FaultKind, Target};
use crate::engine::outcome::Fates;
use crate::vocabulary::{Address, Channel, Hex, Mixer, NodeId, Payload, Time};

/// A directed link, by the positions of its sender and its receiver.
pub(crate) type LinkEnds = (usize, usize);

/// The network of a run.
#[derive(Clone)]
pub(crate) struct Network {
    /// The processes, by position.
    ids: Vec<NodeId>,
    /// By link: `[from * processes + to]`.
    links: Vec<Link>,
    weather: Weather,
    /// The messages whose fate the plan states, by link, tag and occurrence; each with the position of its item.
    planned: BTreeMap<(usize, u64, u32), (u32, Fate)>,
    /// None as long as no message waits on any link.
    pipes: Option<Box<Pipes>>,
    /// None if no message is a stream.
    sessions: Option<Box<Sessions>>,
    /// What became of messages, if somebody asked for it.
    fates: Option<Box<Fates>>,
}

#[derive(Clone)]
struct Link {
    /// The entity of its decisions: both ends by id, never by position.
    entity: u64,
    /// The number of partitions that cut it.
    cuts: u32,
    tags: Tags,
}

/// An event that follows from a change to the network.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Consequence {
    /// A message arrives that a clog has held.
    Arrives { message: u32, again_after_ns: Option<u64> },
    /// A process learns that its session with another ended.
    SessionEnded(usize, usize),
    /// A session begins if both processes live.
    SessionBegins(usize, usize),
}

/// What the world must schedule, in this order.
pub(crate) type Consequences = Vec<(Time, Consequence)>;

impl Network {
    /// The network between these processes.
    pub(crate) fn new(ids: Vec<NodeId>, network: &parts::Network, has_streams: bool) -> Network {
        let processes = ids.len();
        let entities = ids.iter().flat_map(|from| ids.iter().map(|to| from.key() << 16 | to.key()));
        Network {
            links: entities.map(|entity| Link { entity, cuts: 0, tags: Tags::default() }).collect(),
            weather: Weather::new(network),
            planned: BTreeMap::new(),
            pipes: Pipes::if_thin(processes * processes, network),
            sessions: has_streams.then(|| Box::new(Sessions::new(processes, network.latency_max_ns))),
            fates: None,
            ids,
        }
    }

    /// Turns the faults by chance off, before the first message.
    pub(crate) fn calm(&mut self) {
        self.weather.calm();
        self.pipes = None;
    }

    /// Sets the latencies and the faults by chance, before the first clog.
    pub(crate) fn disturb(&mut self, network: &parts::Network) {
        self.weather = Weather::new(network);
        self.pipes = Pipes::if_thin(self.links.len(), network);
    }

    /// States the fate of one message.
    pub(crate) fn plan(&mut self, ends: LinkEnds, tag: u64, occurrence: u32, item: usize, fate: Fate) {
        self.planned.insert((self.index(ends), tag, occurrence), (item as u32, fate));
    }

    /// Decides the fate of a new message.
    #[inline(always)]
    pub(crate) fn send(&mut self, mixer: &Mixer, now: Time, ends: LinkEnds, message: &impl Payload) -> (Sent, Passage) {
        let (index, tag, channel) = (self.index(ends), message.tag(), message.channel());
        let link = &mut self.links[index];
        let mut sent = Sent { tag, occurrence: link.tags.count(tag), session: 0 };
        if link.cuts > 0 {
            return (sent, Passage::stopped_by(FaultKind::Partition));
        }
        if channel == Channel::Stream {
            match self.session(ends) {
                Some(session) => sent.session = session,
                None => return (sent, Passage::stopped_by(FaultKind::SessionReset)),
            }
        }
        let address = self.links[index].address(sent, now);
        let mut passage = match self.take_planned(index, sent) {
            Some((item, fate)) => Passage { item: Some(item), ..self.weather.state(mixer, address, channel, fate) },
            None => self.weather.decide(mixer, address, channel),
        };
        if let Some(pipes) = &mut self.pipes {
            passage = pipes.pass(now, index, message.len(), channel, passage);
        }
        if self.fates.is_some() {
            self.keep_fate(ends, sent, passage);
        }
        if channel == Channel::Stream {
            self.put_in_order(now, index, &mut passage);
        }
        (sent, passage)
    }

    /// Keeps a message until the clog on its link ends.
    pub(crate) fn hold(&mut self, ends: LinkEnds, sent: Sent, passage: Passage, message: u32, len: u32) {
        let (link, session, len) = (self.index(ends), sent.session, passage.item.is_none().then_some(len));
        let Passage { latency_ns: Some(latency_ns), again_after_ns, .. } = passage else { return };
        self.pipes().hold(Held { link, message, len, session, latency_ns, again_after_ns });
    }

    /// The messages that wait for the end of a clog, in the order of sending.
    pub(crate) fn clogged(&self) -> impl Iterator<Item = u32> {
        self.pipes.iter().flat_map(|pipes| &pipes.held).map(|held| held.message)
    }

    /// Takes a message out of its clog.
    pub(crate) fn remove_clogged(&mut self, message: u32) {
        if let Some(pipes) = &mut self.pipes {
            pipes.held.retain(|held| held.message != message);
        }
    }

    /// Whether the session is over that a message was sent in.
    #[inline]
    pub(crate) fn is_over(&self, ends: LinkEnds, sent: Sent) -> bool {
        sent.session > 0 && self.session(ends) != Some(sent.session)
    }

    /// Keeps the fates of messages from here on.
    pub(crate) fn keep_fates(&mut self) {
        self.fates = Some(Box::new(Fates { met: Vec::new(), carried: Vec::new(), complete: true }));
    }

    /// Drops the fates so far, so that the shrinker states none of them.
    pub(crate) fn forget_fates(&mut self) {
        if self.fates.is_some() {
            self.keep_fates();
        }
    }

    /// Takes the fates of messages.
    pub(crate) fn take_fates(&mut self) -> Option<Fates> {
        self.fates.take().map(|fates| *fates)
    }

    /// Whether there are sessions.
    pub(crate) fn has_sessions(&self) -> bool {
        self.sessions.is_some()
    }

    /// The time at which the first sessions begin, after the boots.
    pub(crate) fn first_sessions_at(&self) -> Option<Time> {
        self.sessions.as_ref().map(|sessions| sessions.learned_at(Time::ZERO))
    }

    /// Begins the session between two processes, unless a partition or a later end of their last session prevents it.
    pub(crate) fn begin_session(&mut self, now: Time, one: usize, other: usize) -> bool {
        let is_connected = self.is_connected((one, other));
        self.sessions.as_mut().is_some_and(|sessions| is_connected && sessions.begin(now, one, other))
    }

    /// Ends every session of a process.
    pub(crate) fn disconnect(&mut self, now: Time, process: usize) -> Consequences {
        (0..self.ids.len()).flat_map(|other| self.end_session(now, process, other)).collect()
    }

    /// Lets every session of a process begin again.
    pub(crate) fn connect(&mut self, now: Time, process: usize) -> Consequences {
        (0..self.ids.len()).filter_map(|other| self.next_session(now, (process, other))).collect()
    }

    /// Ends the session between two processes and lets another begin.
    pub(crate) fn reset(&mut self, now: Time, one: usize, other: usize) -> Consequences {
        let mut consequences = self.end_session(now, one, other);
        consequences.extend(self.next_session(now, (one, other)));
        consequences
    }

    /// Whether no link is cut or clogged.
    pub(crate) fn is_whole(&self) -> bool {
        let processes = 0..self.ids.len();
        let mut links = processes.clone().flat_map(|from| processes.clone().map(move |to| (from, to)));
        links.all(|ends| !self.is_cut(ends) && !self.is_clogged(ends))
    }

    /// Cuts each of these links once more.
    pub(crate) fn cut(&mut self, now: Time, links: &[LinkEnds]) -> Consequences {
        links.iter().for_each(|ends| self.link(*ends).cuts += 1);
        self.end_cut_sessions(now)
    }

    /// Takes back one cut of each of these links.
    pub(crate) fn mend(&mut self, now: Time, links: &[LinkEnds]) -> Consequences {
        for ends in links {
            let cuts = &mut self.link(*ends).cuts;
            *cuts = cuts.checked_sub(1).expect("a link is mended as often as it was cut");
        }
        links.iter().filter_map(|ends| self.next_session(now, *ends)).collect()
    }

    /// Clogs each of these links once more.
    pub(crate) fn clog(&mut self, links: &[LinkEnds]) {
        for ends in links {
            let link = self.index(*ends);
            self.pipes().clog(link);
        }
    }

    /// Takes back one clog of each of these links.
    pub(crate) fn unclog(&mut self, now: Time, links: &[LinkEnds]) -> Consequences {
        for ends in links {
            let link = self.index(*ends);
            self.pipes().unclog(link);
        }
        self.release(now)
    }

    /// Calms the network, and mends and unclogs the links among the healed processes; `cut_for_good` are cut all the same.
    pub(crate) fn heal(&mut self, now: Time, healed: &[usize], cut_for_good: &[LinkEnds]) -> Consequences {
        self.weather.calm();
        self.planned.clear();
        self.separate_outsiders(healed);
        for ends in healed.iter().flat_map(|from| healed.iter().map(|to| (*from, *to))) {
            self.link(ends).cuts = 0;
            let link = self.index(ends);
            self.pipes.iter_mut().for_each(|pipes| pipes.clear(link));
        }
        cut_for_good.iter().for_each(|ends| self.link(*ends).cuts += 1);
        self.pipes.iter_mut().for_each(|pipes| pipes.widen());
        let mut consequences = self.release(now);
        consequences.extend(self.end_cut_sessions(now));
        healed.iter().for_each(|process| consequences.extend(self.connect(now, *process)));
        consequences
    }

    /// Moves each process that lacks a link to a healed one to the other side of a whole partition. An endless clog counts as a cut.
    ///
    /// Otherwise the heal would create topologies that no fault has made. An old leader could reach half of the healed nodes and no
    /// client. Or a node could disturb them forever through another outsider, without hearing their leader.
    fn separate_outsiders(&mut self, healed: &[usize]) {
        let is_broken = |ends| self.is_cut(ends) || self.is_clogged(ends);
        let lacks_link = |one| healed.iter().any(|other| is_broken((one, *other)) || is_broken((*other, one)));
        let (far, near): (Vec<_>, Vec<_>) =
            (0..self.ids.len()).partition(|process| !healed.contains(process) && lacks_link(*process));
        for ends in far.iter().flat_map(|one| near.iter().flat_map(|other| [(*one, *other), (*other, *one)])) {
            self.link(ends).cuts += 1;
        }
    }

    /// The plan's fate for a message, if it has one.
    #[inline(always)]
    fn take_planned(&mut self, link: usize, sent: Sent) -> Option<(u32, Fate)> {
        // Most runs plan no fate.
        if self.planned.is_empty() { None } else { self.find_planned(link, sent) }
    }

    #[cold]
    fn find_planned(&mut self, link: usize, sent: Sent) -> Option<(u32, Fate)> {
        let is_exact = self.links[link].tags.are_exact();
        is_exact.then(|| self.planned.remove(&(link, sent.tag, sent.occurrence))).flatten()
    }

    /// Lets a message of a stream arrive after those before it. If a clog holds it, it gets its place when the clog ends.
    fn put_in_order(&mut self, now: Time, link: usize, passage: &mut Passage) {
        let is_held = passage.struck.contains(FaultKind::Clog);
        if let (Some(sessions), Some(latency_ns), false) = (&mut self.sessions, &mut passage.latency_ns, is_held) {
            *latency_ns = sessions.in_order(link, now, *latency_ns);
        }
    }

    #[cold]
    fn keep_fate(&mut self, (from, to): LinkEnds, sent: Sent, passage: Passage) {
        let is_exact = self.link((from, to)).tags.are_exact();
        let (from, to, tag) = (self.ids[from], self.ids[to], Hex(sent.tag));
        let target = Target::Message { from, to, tag, occurrence: sent.occurrence };
        let Some(fates) = &mut self.fates else { return };
        if let Some(fate) = passage.fate() {
            fates.complete &= is_exact;
            fates.met.extend(is_exact.then_some((target, fate)));
        } else if let Some(carried) = passage.carried() {
            let is_kept = is_exact && fates.carried.len() < Fates::CARRIED_MAX;
            fates.carried.extend(is_kept.then_some((target, carried)));
        }
    }

    /// Lets go the messages that no clog holds any more, in the order of sending.
    fn release(&mut self, now: Time) -> Consequences {
        let Some(pipes) = &mut self.pipes else { return Vec::new() };
        let released = pipes.released(now);
        if pipes.are_wide() {
            self.pipes = None;
        }
        let processes = self.ids.len();
        let arrival = |Held { link, message, session, latency_ns, again_after_ns, .. }| {
            // A message of an old session will be dropped. It must not delay those of the new one.
            let ends = (link / processes, link % processes);
            let sessions = self.sessions.as_mut().filter(|sessions| sessions.current(ends) == Some(session));
            let latency_ns = sessions.map_or(latency_ns, |sessions| sessions.in_order(link, now, latency_ns));
            (now.plus_nanos(latency_ns), Consequence::Arrives { message, again_after_ns })
        };
        released.into_iter().map(arrival).collect()
    }

    fn end_cut_sessions(&mut self, now: Time) -> Consequences {
        if self.sessions.is_none() {
            return Vec::new();
        }
        let processes = self.ids.len();
        let pairs = (0..processes).flat_map(|one| (one + 1..processes).map(move |other| (one, other)));
        let cut: Vec<LinkEnds> = pairs.filter(|pair| !self.is_connected(*pair)).collect();
        cut.into_iter().flat_map(|(one, other)| self.end_session(now, one, other)).collect()
    }

    fn end_session(&mut self, now: Time, one: usize, other: usize) -> Consequences {
        let learned_at = self.sessions.as_mut().and_then(|sessions| sessions.end(now, one, other));
        let ended = |time| [(one, other), (other, one)].map(|(end, peer)| (time, Consequence::SessionEnded(end, peer)));
        learned_at.map(ended).into_iter().flatten().collect()
    }

    /// The next session between two processes, if no partition prevents it.
    fn next_session(&self, now: Time, (one, other): LinkEnds) -> Option<(Time, Consequence)> {
        let sessions = self.sessions.as_ref().filter(|_| one != other && self.is_connected((one, other)))?;
        Some((sessions.begins_at(now), Consequence::SessionBegins(one.min(other), one.max(other))))
    }

    /// The number of the session that carries the streams of a link, if it is up.
    fn session(&self, ends: LinkEnds) -> Option<u32> {
        let sessions = self.sessions.as_ref().expect("a message is a stream only if `Payload::CHANNELS` says so");
        sessions.current(ends)
    }

    fn pipes(&mut self) -> &mut Pipes {
        let links = self.links.len();
        self.pipes.get_or_insert_with(|| Box::new(Pipes::new(links, &parts::Network::calm(0..=0))))
    }

    /// Whether nothing cuts the links between two processes, either way.
    fn is_connected(&self, (one, other): LinkEnds) -> bool {
        !self.is_cut((one, other)) && !self.is_cut((other, one))
    }

    fn is_cut(&self, ends: LinkEnds) -> bool {
        self.links[self.index(ends)].cuts > 0
    }

    fn is_clogged(&self, ends: LinkEnds) -> bool {
        self.pipes.as_ref().is_some_and(|pipes| pipes.is_clogged(self.index(ends)))
    }

    fn link(&mut self, ends: LinkEnds) -> &mut Link {
        let index = self.index(ends);
        &mut self.links[index]
    }

    #[inline]
    fn index(&self, (from, to): LinkEnds) -> usize {
        from * self.ids.len() + to
    }
}

impl Link {
    /// The address of a message that is sent now.
    #[inline]
    fn address(&self, sent: Sent, now: Time) -> Address {
        let era = if self.tags.are_exact() { 0 } else { 1 + (now.as_nanos() >> COARSE_BITS) };
        Address::new(self.entity, sent.tag, u64::from(sent.occurrence) | era << 32)
    }
}

/// 2^28 ns is 0.27 s: how coarse the time is that tells apart tags whose count was forgotten.
const COARSE_BITS: u32 = 28;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::Salts;

    /// A datagram with this tag.
    #[derive(Clone, Debug, Hash)]
    struct Tagged(u64);

    impl Payload for Tagged {
        fn tag(&self) -> u64 {
            self.0
        }
    }

    /// The network between two processes.
    fn pair(network: &parts::Network) -> Network {
        Network::new([1, 2].map(NodeId::node).into(), network, false)
    }

    /// Sends a datagram from the first process to the second.
    fn send(network: &mut Network, now: Time, tag: u64) -> (Sent, Passage) {
        network.send(&Mixer::new(Hex(1), &Salts::new()), now, (0, 1), &Tagged(tag))
    }

    fn stormy() -> parts::Network {
        parts::Network {
            loss_ppm: 100_000,
            delay_ppm: 100_000,
            delay_mean_ns: 1_000_000,
            duplication_ppm: 100_000,
            duplication_gap_ns: 1_000,
            reordering_ppm: 100_000,
            reordering_hold_ns: 1_000,
            ..parts::Network::calm(1_000..=2_000)
        }
    }

    fn fates(network: &parts::Network, tags: impl Iterator<Item = u64>) -> Vec<Passage> {
        let mut network = pair(network);
        tags.map(|tag| send(&mut network, Time::ZERO, tag).1).collect()
    }

    #[test]
    fn a_message_keeps_its_fate_when_another_is_not_sent() {
        let all = fates(&stormy(), 0..500);
        let without = fates(&stormy(), (0..500).filter(|tag| *tag != 17));
        let kept = all.iter().enumerate().filter(|(tag, _)| *tag != 17).map(|(_, passage)| *passage);
        assert_eq!(kept.collect::<Vec<_>>(), without);
    }

    #[test]
    fn a_domain_that_is_switched_off_leaves_the_others_as_they_were() {
        let with = fates(&stormy(), 0..2_000);
        let without = fates(&parts::Network { delay_ppm: 0, ..stormy() }, 0..2_000);
        for (with, without) in with.iter().zip(&without) {
            assert!(!without.struck.contains(FaultKind::Delay));
            let struck = with.struck.without(FaultKind::Delay);
            assert_eq!((struck, with.again_after_ns), (without.struck, without.again_after_ns));
        }
    }

    #[test]
    fn a_retry_has_a_fate_of_its_own() {
        let fates = fates(&stormy(), std::iter::repeat_n(7, 200));
        let lost = fates.iter().filter(|passage| passage.struck.contains(FaultKind::Loss)).count();
        assert!((1..100).contains(&lost), "{lost} of 200 at one in ten");
    }

    #[test]
    fn a_tag_whose_count_was_forgotten_is_not_lost_for_ever() {
        let mut network = pair(&parts::Network { loss_ppm: 500_000, ..stormy() });
        let mut arrived = 0;
        for second in 0..50 {
            let now = Time::from_nanos(second * 1_000_000_000);
            // Enough other tags to forget the one that matters, each second.
            for other in 0..Tags::TAGS_MAX as u64 {
                send(&mut network, now, (second << 32) + other + 1_000);
            }
            let (sent, passage) = send(&mut network, now, 7);
            assert_eq!(sent.occurrence, 0);
            arrived += u32::from(passage.latency_ns.is_some());
        }
        assert!((10..40).contains(&arrived), "{arrived} of 50 at one in two");
    }

    #[test]
    fn a_cut_stops_messages_until_every_partition_ended() {
        let mut network = pair(&parts::Network::calm(1..=1));
        let passes = |network: &mut Network, tag| send(network, Time::ZERO, tag).1.latency_ns.is_some();
        network.cut(Time::ZERO, &[(0, 1), (0, 1)]);
        network.mend(Time::ZERO, &[(0, 1)]);
        assert!(!passes(&mut network, 1));
        network.mend(Time::ZERO, &[(0, 1)]);
        assert!(passes(&mut network, 2));
    }
}
