//! The connections and retries of the calls that are evidence. A call that takes effect twice looks like any other from outside.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::events::Events;
use super::messages::Message;
use sim::explaining::Span;
use sim::{Event, Finding, Input, NodeId, OperationId, Record, SegmentKind};

/// The number of calls with a retry that are shown besides the evidence. Their effect may show only in the answer to another call.
const OTHERS_MAX: usize = 2;

/// The number of first attempts of a call that are shown, and that of its last ones.
const ATTEMPTS_MAX: usize = 6;

/// A request after a shorter silence is a part of the last one.
const SILENCE_MIN_NS: u64 = 1_000_000;

/// The records about calls, in groups and in the order of their importance.
#[derive(Default)]
pub(super) struct Calls {
    /// The start of each attempt.
    pub(super) starts: Vec<Vec<u64>>,
    /// How far each attempt came.
    pub(super) ends: Vec<Vec<u64>>,
    /// What a record means for its call.
    pub(super) remarks: BTreeMap<u64, String>,
}

/// One operation of a client.
struct Call {
    id: OperationId,
    invoked: u64,
    answered: Option<u64>,
    /// The last record that is known to belong to the call.
    end: u64,
}

/// A connection, or a request that may repeat an earlier one.
#[derive(Default)]
struct Attempt {
    start: u64,
    is_connection: bool,
    /// The silence that a timer has ended with this attempt.
    silence_ns: Option<u64>,
    last_request: Option<u64>,
    last_answer: Option<u64>,
    close: Option<u64>,
}

impl Calls {
    pub(super) fn of(events: &Events, violation: &Finding) -> Calls {
        let (mut calls, mut all) = (Calls::default(), all_calls(events));
        let marks = violation.witnesses.iter().map(|it| (it.event, it.node));
        let marks: Vec<(u64, NodeId)> = marks.chain(violation.node.map(|node| (violation.event, node))).collect();
        for (event, client) in marks.iter().rev().filter(|(_, node)| node.is_client()) {
            let is_open = |call: &Call| call.answered.is_none_or(|it| events.record(it).event >= *event);
            let has_begun = |call: &Call| call.id.client == *client && events.record(call.invoked).event <= *event;
            let is_answered = |call: &Call| call.answered.is_some_and(|it| events.record(it).event == *event);
            let index = all.iter().position(|call| has_begun(call) && is_answered(call));
            if let Some(index) = index.or_else(|| all.iter().rposition(|call| has_begun(call) && is_open(call))) {
                calls.add(events, &all.remove(index));
            }
        }
        if marks.iter().any(|(_, node)| node.is_client()) {
            let has_retry = |call: &&Call| call.attempts(events).len() > 1;
            all.iter().rev().filter(has_retry).take(OTHERS_MAX).for_each(|call| calls.add(events, call));
        }
        calls
    }

    fn add(&mut self, events: &Events, call: &Call) {
        let (attempts, name) = (call.attempts(events), format!("#{}", call.id.ordinal));
        let connections = || attempts.iter().filter(|attempt| attempt.is_connection);
        let count = connections().count();
        for (attempt, number) in connections().zip(1..).filter(|_| count > 1) {
            self.remarks.insert(attempt.start, format!("connection {number} of {count} in call {name}"));
        }
        for attempt in attempts.iter().filter(|attempt| !attempt.is_connection) {
            let remark = |silence_ns| match call.has_sent_before(events, attempt.start) {
                true => format!("call {name} sends again after {}", Span(silence_ns)),
                false => format!("in call {name}, after a wait of {}", Span(silence_ns)),
            };
            self.remarks.extend(attempt.silence_ns.map(|silence_ns| (attempt.start, remark(silence_ns))));
        }
        self.starts.push([call.invoked].into_iter().chain(call.answered).collect());
        self.add_attempts(&attempts);
        // A service may call its database for the client.
        let sent = events.within(call.span()).filter(|(_, record)| record.node == Some(call.id.client));
        let mut servers = BTreeSet::new();
        servers.extend(sent.filter_map(|(_, record)| Some(Message::of(record)?.peer)));
        for server in servers {
            let mut attempts = attempts_of(events, server, call.span(), |peer| !peer.is_client());
            // Its other messages may have any reason.
            let first = attempts.iter().position(|attempt| attempt.is_connection).unwrap_or(usize::MAX);
            let mut indices = 1..;
            attempts.retain(|attempt| indices.next() == Some(first) || attempt.is_connection);
            self.add_attempts(&attempts);
        }
    }

    fn add_attempts(&mut self, attempts: &[Attempt]) {
        let is_shown = |index: usize| index < ATTEMPTS_MAX || attempts.len() - index <= ATTEMPTS_MAX;
        let shown = || attempts.iter().enumerate().filter(|(index, _)| is_shown(*index)).map(|(_, attempt)| attempt);
        self.starts.extend(shown().map(|attempt| vec![attempt.start]));
        if attempts.len() > 1 {
            let end = |it: &Attempt| [it.last_request, it.last_answer, it.close].into_iter().flatten().collect();
            self.ends.extend(shown().map(end));
        }
    }
}

impl Call {
    fn span(&self) -> RangeInclusive<u64> {
        self.invoked..=self.end
    }

    /// Whether a message repeats an earlier one. The second request of a transaction is no retry.
    fn has_sent_before(&self, events: &Events, ordinal: u64) -> bool {
        let sent = |record| Message::of(record).filter(|it| it.is_sent && record.node == Some(self.id.client));
        let text = sent(events.record(ordinal)).map(|message| message.text);
        let mut earlier = events.within(self.invoked..=ordinal).filter(|(at, _)| *at < ordinal);
        earlier.any(|(_, record)| sent(record).is_some_and(|message| Some(message.text) == text))
    }

    fn attempts(&self, events: &Events) -> Vec<Attempt> {
        attempts_of(events, self.id.client, self.span(), |_| true)
    }
}

/// Returns the calls in the order of their invocation.
fn all_calls(events: &Events) -> Vec<Call> {
    let mut calls: Vec<Call> = Vec::new();
    for (ordinal, record) in events.all() {
        match record.what {
            Event::Invoked { id, .. } => calls.push(Call { id, invoked: ordinal, answered: None, end: ordinal }),
            Event::Responded { id, .. } if let Some(call) = calls.iter_mut().rfind(|call| call.id == id) => {
                (call.answered, call.end) = (Some(ordinal), ordinal);
            }
            _ => {}
        }
    }
    // The answer may be among the dropped records of a long run. All later requests would then look like retries.
    let mut last_before_gap = 0;
    for call in calls.iter_mut().filter(|call| call.answered.is_none()) {
        let kept = (last_before_gap.max(call.invoked)..).take_while(|ordinal| events.get(*ordinal).is_some());
        last_before_gap = kept.last().expect("the invocation is kept");
        call.end = last_before_gap;
    }
    calls
}

/// Divides the messages between a process and some of its peers into attempts.
fn attempts_of(events: &Events, node: NodeId, span: RangeInclusive<u64>, is_peer: fn(NodeId) -> bool) -> Vec<Attempt> {
    let (mut attempts, mut last_ns) = (Vec::<Attempt>::new(), None);
    for (ordinal, record) in events.within(span).filter(|(_, record)| record.node == Some(node)) {
        let Some(message) =
            Message::of(record).filter(|it| is_peer(it.peer) && it.segment != Some(SegmentKind::Control))
        else {
            continue;
        };
        if record.repeated_segment().is_some() {
            continue;
        }
        let (kind, now_ns) = (message.segment, record.time.as_nanos());
        let silence_ns = last_ns.replace(now_ns).map(|last_ns| now_ns - last_ns);
        let silence_ns = silence_ns.filter(|it| *it >= SILENCE_MIN_NS && is_at_deadline(events, record));
        let begins = match (kind, attempts.last()) {
            (Some(SegmentKind::Close), _) => false,
            // Many clients take their leave with a message of its own.
            (Some(SegmentKind::Data), Some(last))
                if last.last_request.is_some() && is_before_close(events, ordinal) =>
            {
                continue;
            }
            (Some(SegmentKind::Data), Some(_)) => silence_ns.is_some(),
            // A request to all nodes is one attempt.
            (None, Some(last)) => events.record(last.start).event != record.event,
            _ => true,
        };
        if message.is_sent && begins {
            let is_connection = kind == Some(SegmentKind::Connect);
            attempts.push(Attempt { start: ordinal, is_connection, silence_ns, ..Attempt::default() });
        }
        let Some(attempt) = attempts.last_mut() else { continue };
        match (kind, message.is_sent) {
            (Some(SegmentKind::Close), _) => _ = attempt.close.get_or_insert(ordinal),
            (Some(SegmentKind::Data) | None, true) => attempt.last_request = Some(ordinal),
            (Some(SegmentKind::Data) | None, false) => attempt.last_answer = Some(ordinal),
            (Some(_), _) => {}
        }
    }
    attempts
}

fn is_at_deadline(events: &Events, record: &Record) -> bool {
    events.of(record.event).any(|(_, it)| matches!(it.what, Event::Deadline | Event::Took(Input::Deadline)))
}

/// Whether a process closes a connection in the step that sends these bytes.
fn is_before_close(events: &Events, ordinal: u64) -> bool {
    let record = events.record(ordinal);
    let closes =
        |(at, it)| at > ordinal && Message::of(it).is_some_and(|message| message.segment == Some(SegmentKind::Close));
    matches!(record.what, Event::Sent { .. }) && events.of(record.event).any(closes)
}
