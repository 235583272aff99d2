//! A node's exchange with the directory, and the work of the directory's leader.

use super::Store;
use crate::config::Config;
use crate::detector::{Detector, Verdict};
use crate::id::{DiskId, GroupId, NodeId};
use crate::machine::Command;
use crate::member::Profile;
use crate::message::{Message, Relayed};
use crate::placement::Change;
use crate::replica::Replica;

impl Store {
    pub(super) fn report_rosters(&mut self) {
        let report = |(group, replica): (&GroupId, &Replica)| {
            Some(Change::Report(*group, replica.settled_machine()?.roster.clone()))
        };
        let news: Vec<Change> =
            self.replicas.iter().filter_map(report).filter(|report| self.placement.needs(report)).collect();
        news.into_iter().for_each(|report| self.request(report));
    }

    /// Asks the directory for a change. If its leader does not answer this node, its followers pass the change on.
    pub(super) fn request(&mut self, change: Change) {
        if self.unanswered_ticks > Config::ELECTION_TICKS && !self.leads_directory() {
            for node in self.placement.nodes(GroupId::Directory).filter(|node| *node != self.config.id) {
                self.out.relay(node, Relayed::Change(change.clone()));
            }
        }
        self.tell_directory(&Message::Change(change));
    }

    /// Greets the directory, and one more node in turn: the directory may have left all its known nodes.
    pub(super) fn say_hello(&mut self) {
        let hello = Message::Hello { profile: self.config.profile.clone(), unanswered_ticks: self.unanswered_ticks };
        self.unanswered_ticks = self.unanswered_ticks.saturating_add(1);
        self.tell_directory(&hello);
        let known = self.placement.members.keys().chain(&self.config.contacts);
        let mut others = known.filter(|node| **node != self.config.id && !self.placement.is_removed(**node));
        if let Some(node) = self.ticks.checked_rem(others.clone().count()).and_then(|turn| others.nth(turn)) {
            self.out.send(*node, hello);
        }
    }

    pub(super) fn on_hello(&mut self, sender: NodeId, disk: DiskId, profile: Profile, unanswered_ticks: u32) {
        if !self.leads_directory() {
            return;
        }
        if sender != self.config.id {
            self.out.send(sender, Message::Welcome);
            // A node that sends but cannot receive must count as silent, because its replicas get no entries.
            if unanswered_ticks > Config::ELECTION_TICKS {
                return;
            }
        }
        self.detector.hear(sender);
        self.propose(Change::Admit(sender, disk, profile));
    }

    pub(super) fn detect_silence(&mut self) {
        if !self.leads_directory() {
            self.detector = Detector::default();
            return;
        }
        let leader = self.config.id;
        for (suspect, verdict) in self.detector.tick(leader, &self.placement, self.config.silence_ticks) {
            match verdict {
                Verdict::Suspect(relays) => {
                    relays.into_iter().for_each(|relay| self.out.relay(relay, Relayed::Ping { leader, suspect }));
                }
                Verdict::Silent => self.propose(Change::Silence(suspect)),
            }
        }
    }

    pub(super) fn on_relayed(&mut self, sender: NodeId, message: Relayed) {
        let own = self.config.id;
        match message {
            Relayed::Ping { leader, suspect } if suspect == own => {
                self.out.relay(sender, Relayed::Ack { leader, suspect })
            }
            Relayed::Ack { leader, suspect } if leader == own => self.detector.hear(suspect),
            Relayed::Ping { suspect: next, .. } | Relayed::Ack { leader: next, .. } => self.out.relay(next, message),
            Relayed::Change(change) => {
                let leader = self.replicas.get(&GroupId::Directory).and_then(Replica::leader);
                if let Some(leader) = leader.filter(|leader| *leader != own) {
                    self.out.send(leader, Message::Change(change));
                }
            }
        }
    }

    /// Sends a message to all replicas of the directory, because this node may not know their leader.
    fn tell_directory(&mut self, message: &Message) {
        for node in self.placement.nodes(GroupId::Directory).filter(|node| *node != self.config.id) {
            self.out.send(node, message.clone());
        }
        self.on_message(self.config.id, self.disk, message.clone());
    }

    fn leads_directory(&self) -> bool {
        self.replicas.get(&GroupId::Directory).is_some_and(Replica::is_leader)
    }

    /// Proposes a change, if this node leads the directory.
    pub(super) fn propose(&mut self, change: Change) {
        if let Some(directory) = self.replicas.get_mut(&GroupId::Directory)
            && self.placement.needs(&change)
        {
            directory.propose(&Command::Change(change), &mut self.out);
        }
    }
}
