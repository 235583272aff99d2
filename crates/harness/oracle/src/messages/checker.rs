//! Judges each answer when it arrives.

use std::collections::{BTreeMap, BTreeSet};

use std::time::Duration;

use sim::{
    Case, Checker, Event, Flaw, Judgement, Observed, OperationId, PlanEvent, ProcessEvent, Time, UNANSWERED, UNREAD,
    Witness,
};

use super::{Delivery, Messaging, Operation, Output, Reply};
use crate::linearizability::Answer;

/// No message is invented, and none is lost, repeated or reordered against the promise of the system.
#[derive(Clone, Debug)]
pub struct Messages {
    delivery: Delivery,
    is_ordered: bool,
    patience: Duration,
    /// What the outages of this run add to it.
    backoff: Duration,
    healed_at: Option<Time>,
    /// Counts the observations. One step of a client can have several.
    clock: u64,
    messages: BTreeMap<u64, Message>,
    keys: BTreeMap<u32, Key>,
    open: BTreeMap<OperationId, Open>,

    unanswered: u64,
}

#[derive(Clone, Copy, Debug)]
struct Moment {
    clock: u64,
    witness: Witness,
}

#[derive(Clone, Copy, Debug)]
struct Message {
    key: u32,
    sent: Moment,
    acknowledged: Option<Moment>,
    is_rejected: bool,
    /// Its first delivery.
    received: Option<Moment>,
}

#[derive(Clone, Debug, Default)]
struct Key {
    /// The acknowledged messages that nobody has received, by the clock of their acknowledgement.
    awaited: BTreeSet<(u64, u64)>,
    /// Of the received messages, the one that was sent last, after the clock of its send.
    newest: Option<(u64, u64)>,
}

#[derive(Clone, Copy, Debug)]
enum Open {
    Send(u64),
    Receive(Receive),
}

#[derive(Clone, Copy, Debug)]
struct Receive {
    key: u32,
    began: Moment,
    /// [`Key::newest`] at its start. Receives that overlap have no order.
    newest: Option<(u64, u64)>,
}

impl Messages {
    /// Creates the checker for a promise without an order.
    pub fn new(delivery: Delivery) -> Messages {
        Messages {
            delivery,
            is_ordered: false,
            patience: Duration::ZERO,
            backoff: Duration::ZERO,
            healed_at: None,
            clock: 0,
            messages: BTreeMap::new(),
            keys: BTreeMap::new(),
            open: BTreeMap::new(),

            unanswered: 0,
        }
    }

    /// Also demands an order for each key: if a message was acknowledged before another one was sent, it does not arrive after that one.
    /// Only the first delivery of each counts.
    #[must_use]
    pub fn ordered(self) -> Messages {
        Messages { is_ordered: true, ..self }
    }

    /// Lets a key appear empty for this time after the heal, as while a broker waits for the acknowledgement of a dead consumer. The time
    /// grows by the longest outage, as all bounds do. Without it, the first empty answer after the heal shows the missing messages as lost.
    #[must_use]
    pub fn redelivers_within(self, patience: Duration) -> Messages {
        Messages { patience, ..self }
    }

    /// Whether a message of this key must still arrive.
    pub fn awaits(&self, key: u32) -> bool {
        self.first_awaited(key).is_some()
    }

    fn first_awaited(&self, key: u32) -> Option<(u64, u64)> {
        self.keys.get(&key)?.awaited.first().copied().filter(|_| self.delivery != Delivery::AtMostOnce)
    }

    fn invoke(&mut self, operation: Operation, now: Moment) -> Open {
        match operation {
            Operation::Send { key, message } => {
                let new = Message { key, sent: now, acknowledged: None, is_rejected: false, received: None };
                assert!(
                    self.messages.insert(message, new).is_none(),
                    "message {message} was sent twice: expected a new number for each send"
                );
                Open::Send(message)
            }
            Operation::Receive { key } => {
                Open::Receive(Receive { key, began: now, newest: self.keys.entry(key).or_default().newest })
            }
        }
    }

    fn answer(&mut self, open: Open, reply: Reply, now: Moment) -> Result<(), Flaw> {
        match (open, reply) {
            (Open::Send(number), reply) => self.end_send(number, &reply, now),
            (Open::Receive(receive), Answer::Returned(Output::Received(batch))) if batch.is_empty() => {
                self.find_loss(receive, now)
            }
            (Open::Receive(mut receive), Answer::Returned(Output::Received(batch))) => {
                batch.into_iter().try_for_each(|number| self.deliver(number, &mut receive, now))
            }
            (Open::Receive(_), Answer::Returned(Output::Sent)) => panic!("a receive has the answer of a send"),
            (Open::Receive(_), Answer::Unknown | Answer::Rejected) => Ok(()),
        }
    }

    fn end_send(&mut self, number: u64, reply: &Reply, now: Moment) -> Result<(), Flaw> {
        let message = self.messages.get_mut(&number).expect("its invocation has added it");
        match (reply, message.received) {
            (Answer::Returned(_), received) => {
                message.acknowledged = Some(now);
                self.keys
                    .entry(message.key)
                    .or_default()
                    .awaited
                    .extend(received.is_none().then_some((now.clock, number)));
            }
            (Answer::Rejected, Some(received)) => {
                return Err(flaw(
                    format!("message {number} was rejected, but {} had received it", received.witness.node),
                    &[received, now],
                ));
            }
            (Answer::Rejected, None) => message.is_rejected = true,
            (Answer::Unknown, _) => {}
        }
        Ok(())
    }

    fn deliver(&mut self, number: u64, receive: &mut Receive, now: Moment) -> Result<(), Flaw> {
        let Receive { key, newest, .. } = *receive;
        let blame = |what: &str, earlier: &[Moment]| {
            flaw(
                format!("{} received message {number} from key {key}{what}", now.witness.node),
                &[earlier, &[now]].concat(),
            )
        };
        let message = *self
            .messages
            .get(&number)
            .filter(|it| it.key == key)
            .ok_or_else(|| blame(", but nobody sent it there", &[]))?;
        match (message.received, message.acknowledged, newest) {
            _ if message.is_rejected => return Err(blame(", but its send was rejected", &[message.sent])),
            (Some(_), ..) if self.delivery == Delivery::AtLeastOnce => return Ok(()),
            (Some(first), ..) => {
                return Err(blame(
                    &format!(" again, after {} at {}", first.witness.node, first.witness.time),
                    &[first],
                ));
            }
            (None, Some(acknowledged), Some((clock, other))) if self.is_ordered && acknowledged.clock < clock => {
                let Message { sent, received, .. } = self.messages[&other];
                let what = format!(
                    " after {other}, but it was acknowledged at {}, before that one was sent",
                    acknowledged.witness.time
                );
                return Err(blame(&what, &[acknowledged, sent, received.expect("the newest one has arrived")]));
            }
            _ => {}
        }
        self.messages.insert(number, Message { received: Some(now), ..message });
        let (state, own) = (self.keys.entry(key).or_default(), Some((message.sent.clock, number)));
        message.acknowledged.inspect(|acknowledged| _ = state.awaited.remove(&(acknowledged.clock, number)));
        (state.newest, receive.newest) = (state.newest.max(own), newest.max(own));
        Ok(())
    }

    /// Judges an empty answer. Another open receive may hold the messages.
    fn find_loss(&self, Receive { key, began, .. }: Receive, now: Moment) -> Result<(), Flaw> {
        // A message that is sent after the heal gets the same time as the others.
        let is_due = |number: &u64| {
            let since = self.healed_at.map(|healed_at| healed_at.max(self.messages[number].sent.witness.time));
            since.is_some_and(|since| since + self.patience + self.backoff <= began.witness.time)
        };
        let is_alone = || !self.open.values().any(|open| matches!(open, Open::Receive(other) if other.key == key));
        let Some((_, number)) =
            self.first_awaited(key).filter(|(clock, number)| is_due(number) && *clock < began.clock && is_alone())
        else {
            return Ok(());
        };
        // A crash can strike while the acknowledgement is on its way.
        let Message { sent, acknowledged, .. } = self.messages[&number];
        let acknowledged = acknowledged.expect("only those are awaited");
        let (Witness { node, time, .. }, count) = (acknowledged.witness, self.keys[&key].awaited.len());
        let others = if count > 1 { format!(", with {} more", count - 1) } else { String::new() };
        Err(flaw(
            format!(
                "message {number} was acknowledged to {node} at {time} and is lost{others}: {} found key {key} empty after the heal",
                now.witness.node
            ),
            &[sent, acknowledged, now],
        ))
    }
}

/// The causal trace shows these moments, and the faults between them.
fn flaw(explanation: String, moments: &[Moment]) -> Flaw {
    Flaw { explanation, witnesses: moments.iter().map(|moment| moment.witness).collect() }
}

impl<P: Messaging> Checker<P> for Messages {
    fn patience(&self) -> Duration {
        self.patience
    }

    fn begin(&mut self, case: &Case) {
        self.backoff = if self.patience.is_zero() { Duration::ZERO } else { case.backoff_allowance() };
    }

    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        self.clock += 1;
        let moment = |clock, id: &OperationId| Moment { clock, witness: observed.witness(id.number()) };
        match observed.what {
            Event::Invoked { id, operation } => {
                let open = P::operation(operation).map(|operation| self.invoke(operation, moment(self.clock, id)));
                self.open.extend(open.map(|open| (*id, open)));
            }
            Event::Responded { id, reply } => {
                let Some(open) = self.open.remove(id) else { return Judgement::Irrelevant };
                let reply = P::reply(reply);
                let is_delivery = matches!(reply, Answer::Returned(Output::Received(_)));
                self.unanswered += u64::from(!matches!(reply, Answer::Returned(_)));
                match self.answer(open, reply, moment(self.clock, id)) {
                    Err(flaw) => return Judgement::Violated(Box::new(flaw)),
                    Ok(()) if is_delivery => return Judgement::Holds,
                    Ok(()) => {}
                }
            }
            Event::Process(ProcessEvent::Died(_)) => self.open.retain(|id, _| id.client != observed.node),

            Event::Plan(PlanEvent::Healed { .. }) => self.healed_at = Some(observed.time),
            _ => {}
        }
        Judgement::Irrelevant
    }

    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        let unread = self.keys.keys().filter(|key| self.awaits(**key)).count() as u64;
        counts.extend([(UNANSWERED, self.unanswered), (UNREAD, unread)].into_iter().filter(|(_, count)| *count > 0));
    }
}
