//! The adapter: names the crate's instance, hands it messages and timers, and makes it join, leave and return.

use adapters::{Found, Journal};
use foca::{Foca, Identity, Member, PostcardCodec};
use oracle::membership::MembershipFact;
use sim::{DiskError, Io, NodeId, Process, Refusal, Request, Time, sample};

use super::config;
use super::desk::{Desk, Due, Group, Hands, Stage, label};
use super::dice::Dice;
use super::identity::Name;
use super::message::{self, Leave, Message, Protocol};
use super::usage::{Entry, FromItself, Leaving, Naming, Usage};

/// A node: an instance of the crate, and its surroundings.
pub struct Node {
    group: Group,
    dice: Dice,
    desk: Desk,
    journal: Journal,
    /// Whether the name of this life is durable. Until then the node sends nothing.
    named: Named,
    usage: &'static Usage,
}

/// Whether the node may use its name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Named {
    After(Request),
    Yes,
}

impl Process for Node {
    type Protocol = Protocol;

    fn boot(io: &mut Io<'_, Protocol>) -> Result<Node, Refusal> {
        let usage = Usage::of(io.scenario());
        // Each start writes its number, counted from 1.
        let decode = |bytes: &[u8]| bytes.try_into().ok().map(u32::from_le_bytes);
        let (mut journal, Found { records, .. }) = Journal::open(decode, io)?;
        let start = records.last().map_or(1, |last| last + 1);
        let (name, named) = match usage.naming {
            Naming::CountedStarts => {
                let request = journal.append(&start.to_le_bytes(), io);
                journal.sync(io);
                (Name::of_start(io.id(), start), Named::After(request))
            }
            Naming::WallSeconds => (Name::new(io.id(), io.wall().as_nanos() / 1_000_000_000), Named::Yes),
            Naming::AddressAlone => (Name::address(io.id()), Named::Yes),
        };
        let dice = Dice::default();
        let mut node = Node {
            group: Foca::new(name, config::config(usage, io), dice.clone(), PostcardCodec),
            dice,
            desk: Desk::new(usage),
            journal,
            named,
            usage,
        };
        if node.named == Named::Yes {
            node.begin(io);
        }
        Ok(node)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Protocol>) {
        if self.named != Named::Yes {
            return;
        }
        match message {
            Message::Packet(_) if self.is_out() => {}
            Message::Packet(packet) => {
                let label = message::kind(&message::header(packet.bytes()));
                if label == "forwarded_ack" || label == "turn_undead" {
                    io.reached(label);
                }
                self.call(label, io, |group, hands| group.handle_data(packet.bytes(), hands));
            }
            Message::Leave(leave) => self.leave(from, leave, io),
            Message::HasLeft(_) => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Protocol>) {
        while let Some(due) = self.desk.timers.pop_due(io.now()) {
            match due {
                Due::Theirs(timer, _) => {
                    self.call(label(&timer), io, |group, hands| group.handle_timer(timer, hands));
                }
                Due::Announce if self.is_deaf() => self.start_over(io),
                Due::Announce if self.desk.stage == Stage::Joining => self.announce(io),
                Due::Announce => {}
                Due::Return => self.come_back(io),
                Due::Interval => self.desk.state_interval(io),
            }
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.desk.timers.next_deadline()
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Protocol>) {
        result.expect("this scenario excludes requests that fail");
        self.journal.synced(request, io);
        if let Named::After(named) = self.named
            && named <= request
        {
            self.named = Named::Yes;
            self.begin(io);
        }
    }
}

impl Node {
    /// Joins the group, as the name may be used now.
    fn begin(&mut self, io: &mut Io<'_, Protocol>) {
        self.desk.report_name(*self.group.identity(), io);
        self.desk.timers.set(Due::Interval, io.now() + config::interval(io));
        if self.usage.naming != Naming::AddressAlone {
            // The others begin as down, so that the crate tries to find them. Otherwise two groups could stay apart
            // forever: n1 announces itself to n3, and n2 to n4, and no node has a reason to ask any other.
            let down = others(io).into_iter().map(|node| Member::down(Name::address(node)));
            self.call("taught", io, |group, hands| group.apply_many(down, false, hands));
        }
        if self.usage.entry != Entry::Taught {
            self.announce(io);
        }
    }

    /// Announces this node to another one. The message may be lost, so a timer repeats it.
    fn announce(&mut self, io: &mut Io<'_, Protocol>) {
        self.desk.timers.set(Due::Announce, io.now() + io.knob_ms("announce_ms"));
        let others = others(io);
        let seed = sample::below(io.draw("seed"), others.len().max(1) as u64) as usize;
        if let Some(seed) = others.get(seed) {
            let sent = self.desk.sent;
            self.call("announce", io, |group, hands| group.announce(Name::address(*seed), hands));
            // This message does not count as the crate's: a node that is alone is at rest, though it keeps announcing
            // itself.
            self.desk.sent = sent;
        }
    }

    fn leave(&mut self, client: NodeId, leave: Leave, io: &mut Io<'_, Protocol>) {
        if let Stage::Joining | Stage::Active = self.desk.stage {
            io.fact(MembershipFact::Left(self.group.identity().in_facts()));
            self.desk.stage = Stage::Away;
            if let Some(away_ms) = leave.away_ms {
                self.desk.timers.set(Due::Return, io.now() + std::time::Duration::from_millis(away_ms));
            }
            self.call("leave", io, |group, hands| group.leave_cluster(hands));
            if self.usage.leaving == Leaving::Ends {
                self.desk.clear(io);
            }
        }
        io.send(client, Message::HasLeft(leave.name));
    }

    /// Returns to the group, under another name if there is one.
    fn come_back(&mut self, io: &mut Io<'_, Protocol>) {
        self.desk.stage = Stage::Joining;
        match self.group.identity().renew() {
            Some(name) if self.usage.leaving == Leaving::Stays => {
                self.desk.own = None;
                self.desk.report_name(name, io);
                self.call("return", io, |group, hands| group.change_identity(name, hands));
                self.announce(io);
            }
            _ => self.begin_anew(io),
        }
    }

    /// Whether the instance has active members, but probes none of them, because no node is known to know its new name.
    /// If the last of these members is gone, the instance would keep it forever.
    fn is_deaf(&self) -> bool {
        self.desk.stage == Stage::Joining && self.group.num_members() > 0 && self.usage.leaving == Leaving::Ends
    }

    fn start_over(&mut self, io: &mut Io<'_, Protocol>) {
        io.reached("started_over");
        self.desk.clear(io);
        self.begin_anew(io);
    }

    /// Makes another instance, under another name if there is one.
    fn begin_anew(&mut self, io: &mut Io<'_, Protocol>) {
        let own = *self.group.identity();
        let name = own.renew().unwrap_or(own);
        self.desk.own = None;
        self.group = Foca::new(name, config::config(self.usage, io), self.dice.clone(), PostcardCodec);
        self.begin(io);
    }

    /// Whether the node has left and has no instance to receive messages.
    fn is_out(&self) -> bool {
        self.desk.stage == Stage::Away && self.usage.leaving == Leaving::Ends
    }

    /// Calls the crate, and reports the result.
    fn call(
        &mut self,
        what: &'static str,
        io: &mut Io<'_, Protocol>,
        call: impl FnOnce(&mut Group, &mut Hands<'_, '_>) -> Result<(), foca::Error>,
    ) {
        self.dice.throw(io.draw(what));
        let mut hands = Hands { io, desk: &mut self.desk };
        let result = call(&mut self.group, &mut hands);
        match result {
            Err(foca::Error::DataFromOurselves) if self.usage.from_itself == FromItself::Ignored => {
                io.reached("from_itself")
            }
            Err(error) => io.fact(MembershipFact::Failed(reason(&error))),
            Ok(()) => {}
        }
        self.desk.state_list(&self.group, io);
    }
}

fn others(io: &Io<'_, Protocol>) -> Vec<NodeId> {
    io.nodes().iter().copied().filter(|node| *node != io.id()).collect()
}

fn reason(error: &foca::Error) -> &'static str {
    match error {
        foca::Error::DataTooBig => "data too big",
        foca::Error::NotUndead => "not undead",
        foca::Error::SameIdentity => "same identity",
        foca::Error::NotConnected => "not connected",
        foca::Error::IncompleteProbeCycle => "incomplete probe cycle",
        foca::Error::DataFromOurselves => "data from ourselves",
        foca::Error::IndirectForOurselves => "indirect for ourselves",
        foca::Error::MalformedPacket => "malformed packet",
        foca::Error::Encode(_) => "encode",
        foca::Error::Decode(_) => "decode",
        foca::Error::CustomBroadcast(_) => "custom broadcast",
        foca::Error::InvalidConfig => "invalid configuration",
    }
}
