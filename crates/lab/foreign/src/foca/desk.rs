//! The adapter's state for the crate: its timers, and the last reported list. The crate's messages and notifications
//! pass through here too.

use foca::{Foca, Member, NoCustomBroadcast, Notification, PostcardCodec, Runtime, State};
use oracle::membership::{MembershipFact, Notice, Standing};
use sim::{Io, Timers};

use super::config;
use super::dice::Dice;
use super::identity::Name;
use super::message::{self, Message, Packet, Protocol};
use super::usage::{Entry, Keeping, Usage};

pub(super) type Group = Foca<Name, PostcardCodec, Dice, NoCustomBroadcast>;

/// The adapter's state for the crate.
pub(super) struct Desk {
    pub(super) timers: Timers<Due>,
    /// The number of timers so far. It distinguishes equal timers.
    submitted: u64,
    keeping: Keeping,
    entry: Entry,
    pub(super) stage: Stage,
    /// The last reported list of members, with one entry for each node.
    stated: Vec<Member<Name>>,
    /// Whether a [`MembershipFact::Settled`] has to follow the reported facts.
    unsettled: Unsettled,
    /// The last reported name and incarnation of this node.
    pub(super) own: Option<(Name, u16)>,
    pub(super) sent: u64,
    changes: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Unsettled {
    Nothing,
    Something,
}

/// The membership of this node, as reported by the crate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Stage {
    /// No other node is known to know this one.
    Joining,
    /// Another node knows this one.
    Active,
    /// The node has left, and may return later.
    Away,
    /// The node was declared down, and cannot renew its name.
    Defunct,
}

/// The purpose of a timer. If several are due at once, the crate's own come first, in the crate's order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Due {
    Theirs(foca::Timer<Name>, u64),
    Announce,
    Return,
    Interval,
}

impl Desk {
    pub(super) fn new(usage: &Usage) -> Desk {
        Desk {
            timers: Timers::default(),
            submitted: 0,
            keeping: usage.timers,
            entry: usage.entry,
            stage: Stage::Joining,
            stated: Vec::new(),
            unsettled: Unsettled::Nothing,
            own: None,
            sent: 0,
            changes: 0,
        }
    }

    /// Forgets the state of a dropped instance.
    pub(super) fn clear(&mut self, io: &mut Io<'_, Protocol>) {
        self.timers.cancel_where(|due| matches!(due, Due::Theirs(..)));
        self.stated.clear();
        io.fact(MembershipFact::Emptied);
    }

    /// Reports the name of this node, if it is new. No other node knows it yet.
    pub(super) fn report_name(&mut self, name: Name, io: &mut Io<'_, Protocol>) {
        if self.own.is_none_or(|(own, _)| own != name) {
            self.own = Some((name, 0));
            io.fact(MembershipFact::Joined(name.in_facts()));
        }
    }

    /// Reports the incarnation of this node, if it is new.
    fn refute(&mut self, name: Name, incarnation: u16, io: &mut Io<'_, Protocol>) {
        if self.own.is_some_and(|own| own != (name, incarnation)) {
            self.own = Some((name, incarnation));
            io.fact(MembershipFact::Refuted { identity: name.in_facts(), incarnation: u64::from(incarnation) });
        }
    }

    /// Goes back to joining, because perhaps no other node knows this one. The crate leaves this to its user.
    fn join_again(&mut self, io: &mut Io<'_, Protocol>) {
        if self.stage != Stage::Away {
            self.stage = Stage::Joining;
            if self.entry == Entry::UntilActive {
                self.timers.set(Due::Announce, io.now() + io.knob_ms("announce_ms"));
            }
        }
    }

    /// Reports the changes of the member list.
    pub(super) fn state_list(&mut self, group: &Group, io: &mut Io<'_, Protocol>) {
        for member in group.iter_membership_state() {
            let known = self.stated.iter_mut().find(|known| known.id().node() == member.id().node());
            match known {
                Some(known) if known == member => continue,
                Some(known) => *known = member.clone(),
                None => self.stated.push(member.clone()),
            }
            self.unsettled = Unsettled::Something;
            io.fact(MembershipFact::Holds {
                identity: member.id().in_facts(),
                incarnation: u64::from(member.incarnation()),
                standing: standing(member.state()),
            });
        }
        if self.stated.len() > group.iter_membership_state().len() {
            let is_held = |known: &Member<Name>| group.iter_membership_state().any(|held| held.id() == known.id());
            self.stated.retain(|known| {
                if !is_held(known) {
                    self.unsettled = Unsettled::Something;
                    io.fact(MembershipFact::Forgot(known.id().in_facts()));
                }
                is_held(known)
            });
        }
        if std::mem::replace(&mut self.unsettled, Unsettled::Nothing) == Unsettled::Something {
            io.fact(MembershipFact::Settled);
        }
    }

    pub(super) fn state_interval(&mut self, io: &mut Io<'_, Protocol>) {
        self.timers.set(Due::Interval, io.now() + config::interval(io));
        let (sent, changes) = (std::mem::take(&mut self.sent), std::mem::take(&mut self.changes));
        if self.stage != Stage::Away {
            io.fact(MembershipFact::Passed { sent, changes });
        }
    }
}

/// The crate's access to its surroundings, during one call.
pub(super) struct Hands<'h, 'io> {
    pub(super) io: &'h mut Io<'io, Protocol>,
    pub(super) desk: &'h mut Desk,
}

impl Runtime<Name> for &mut Hands<'_, '_> {
    fn notify(&mut self, notification: Notification<'_, Name>) {
        let notice = match notification {
            Notification::MemberUp(member) => Notice::Up(member.in_facts()),
            Notification::MemberDown(member) => Notice::Down(member.in_facts()),
            Notification::Rename(from, to) => Notice::Renamed { from: from.in_facts(), to: to.in_facts() },
            Notification::Active => {
                self.io.reached("active");
                self.desk.stage = Stage::Active;
                return;
            }
            Notification::Idle => {
                self.io.reached("idle");
                return self.desk.join_again(self.io);
            }
            Notification::Rejoin(name) => {
                self.io.reached("rejoined");
                self.desk.report_name(*name, self.io);
                return self.desk.join_again(self.io);
            }
            Notification::Defunct => {
                self.io.reached("defunct");
                if self.desk.stage != Stage::Away {
                    self.desk.stage = Stage::Defunct;
                }
                return;
            }
        };
        self.desk.changes += 1;
        self.desk.unsettled = Unsettled::Something;
        self.io.fact(MembershipFact::Told(notice));
    }

    fn send_to(&mut self, to: Name, data: &[u8]) {
        let header = message::header(data);
        self.desk.sent += 1;
        // After the crate has renewed a name declared down, this message is the first with the new name.
        self.desk.report_name(header.src, self.io);
        self.desk.refute(header.src, header.src_incarnation, self.io);
        match message::kind(&header) {
            "ping_request" => self.io.reached("probed_indirectly"),
            "turn_undead" => self.io.reached("turned_away"),
            _ => {}
        }
        self.io.send(to.node(), Message::Packet(Packet::new(data, &header)));
    }

    fn submit_after(&mut self, event: foca::Timer<Name>, after: std::time::Duration) {
        if self.desk.keeping == Keeping::OneOfAKind {
            self.desk.timers.cancel_where(|due| matches!(due, Due::Theirs(timer, _) if label(timer) == label(&event)));
        }
        self.desk.submitted += 1;
        self.desk.timers.set(Due::Theirs(event, self.desk.submitted), self.io.now() + after);
    }
}

fn standing(state: State) -> Standing {
    match state {
        State::Alive => Standing::Alive,
        State::Suspect => Standing::Suspected,
        State::Down => Standing::Down,
    }
}

pub(super) fn label(timer: &foca::Timer<Name>) -> &'static str {
    match timer {
        foca::Timer::ProbeRandomMember(_) => "probe",
        foca::Timer::SendIndirectProbe { .. } => "probe_indirectly",
        foca::Timer::ChangeSuspectToDown { .. } => "suspect_to_down",
        foca::Timer::PeriodicAnnounce(_) => "announce_again",
        foca::Timer::PeriodicAnnounceDown(_) => "announce_to_down",
        foca::Timer::PeriodicGossip(_) => "gossip",
        foca::Timer::RemoveDown(_) => "remove_down",
    }
}
