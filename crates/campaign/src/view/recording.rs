//! The records of a run, in the form that the page reads.
//!
//! A row is a record. Everything else refers to rows: an arrow leads from one to another, and a span covers several.

use std::collections::BTreeMap;
use std::mem;

use serde::Serialize;
use sim::{
    Case, ClockEvent, Death, DiskEvent, Epoch, Event, FaultKind, FaultKinds, FileNames, Hex, NodeId, NodeNames,
    NodeState, OperationId, PlanEvent, ProcessEvent, Record, Status, abridged_state,
};

use super::disks::Unsynced;
use crate::logs::plain;

/// The most events of a page. It shows the end of a longer run, where the violation is.
pub(crate) const EVENTS_MAX: u64 = 200_000;

/// The number of characters that the states of a page share, and the bounds for the share of one.
const STATES_WIDTH: u64 = 4_000_000;
const STATE_WIDTH_MIN: u64 = 80;
const STATE_WIDTH_MAX: u64 = 2_000;

/// The recorded run.
#[derive(Serialize)]
pub(crate) struct Recording {
    /// The processes, clients last.
    lanes: Vec<String>,
    /// The same with their names, such as `n2 db2`.
    labels: Vec<String>,
    /// The first event with rows.
    first: u64,
    /// The number of earlier records.
    skipped: u64,
    rows: Rows,
    /// The rows of printed lines.
    printed: Vec<u32>,
    /// Those of them that a passing run does not print.
    unusual: Vec<u32>,
    arrows: Vec<Arrow>,
    spans: Vec<Span>,
    changes: Vec<Change>,
    texts: Vec<String>,
    #[serde(skip)]
    open: Open,
}

/// The records, as columns. Columns are smaller and faster to read than objects.
#[derive(Default, Serialize)]
struct Rows {
    /// The number of the event, as the difference to the row before.
    event: Vec<u64>,
    /// The time, as the difference to the row before.
    time_ns: Vec<u64>,
    /// The process; -1 for the whole cluster.
    lane: Vec<i32>,
    kind: Vec<Kind>,
    text: Vec<u32>,
    /// For the first row of an event, the events that caused it; otherwise 0.
    scheduled: Vec<u64>,
    previous: Vec<u64>,
    #[serde(skip)]
    last: (u64, u64),
}

/// The kind of a row, as its position in the list of kinds in `run.js`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    Fact,
    Operation,
    Note,
    Status,
    Message,
    Input,
    Process,
    Disk,
    Clock,
    Fault,
}

impl Serialize for Kind {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u8(*self as u8)
    }
}

/// A message: the rows of its sending and its arrival, its fate, and the lane of its receiver.
#[derive(Clone, Copy, Serialize)]
struct Arrow(u32, Option<u32>, Fate, i32);

/// The fate of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
enum Fate {
    Normal,
    Late,
    Copy,
    Damaged,
    Lost,
}

/// Something that lasts on a lane: its first row, its last row if it ended, its kind, and its text.
#[derive(Serialize)]
struct Span(i32, u32, Option<u32>, &'static str, u32);

/// A row, a lane, the name of a property, and its new value. Both are texts.
#[derive(Serialize)]
struct Change(u32, i32, u32, u32);

/// The state between two records.
#[derive(Default)]
struct Open {
    lanes: Vec<NodeId>,
    texts: BTreeMap<String, u32>,
    /// The messages that may still arrive, by sender, receiver, tag and occurrence.
    messages: BTreeMap<(NodeId, NodeId, Hex, u32), Arrow>,
    spans: BTreeMap<SpanKey, OpenSpan>,
    disks: BTreeMap<i32, Unsynced>,
    names: FileNames,
    hosts: NodeNames,
    /// The properties of processes before the first row, by lane and name.
    state: BTreeMap<(i32, String), String>,
    /// The last printed state of each lane, and the number of characters of each.
    described: BTreeMap<i32, String>,
    state_width: usize,
}

/// The reason for which a span ends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SpanKey {
    Operation(OperationId),
    /// A process runs again.
    Halt(i32),
    /// A process enters another epoch.
    Epoch(i32),
    /// A plan item ends. It can strike several lanes.
    Item(u32, i32),
}

struct OpenSpan {
    lane: i32,
    from: u32,
    kind: &'static str,
    text: String,
}

impl Recording {
    /// Creates the recording of a run that has this many events.
    pub(crate) fn new(case: &Case, events: u64) -> Recording {
        let clients = case.workload.clients.iter().map(|client| client.id);
        let ids: Vec<NodeId> = case.nodes.iter().copied().chain(clients).collect();
        let state_width = (STATES_WIDTH / events.max(1)).clamp(STATE_WIDTH_MIN, STATE_WIDTH_MAX) as usize;
        Recording {
            lanes: ids.iter().map(ToString::to_string).collect(),
            labels: Vec::new(),
            first: events.saturating_sub(EVENTS_MAX),
            skipped: 0,
            rows: Rows::default(),
            printed: Vec::new(),
            unusual: Vec::new(),
            arrows: Vec::new(),
            spans: Vec::new(),
            changes: Vec::new(),
            texts: Vec::new(),
            open: Open { lanes: ids, state_width, ..Open::default() },
        }
    }

    /// Adds the next record.
    pub(crate) fn add(&mut self, record: &Record, is_unusual: impl Fn(&str) -> bool) {
        self.open.hosts.follow(record);
        let lane = record.node.map_or(-1, |node| self.lane(node));
        let text = self.open.names.event(record);
        if record.event < self.first {
            self.skipped += 1;
            return self.follow(0, lane, record);
        }
        let text = self.text(&text);
        let row = self.rows.push(record, lane, text);
        if let Some(line) = record.log_line() {
            self.printed.push(row);
            self.unusual.extend(is_unusual(&line).then_some(row));
        }
        if row == 0 {
            let state = mem::take(&mut self.open.state);
            state.iter().for_each(|((lane, name), value)| self.change(0, *lane, name, value));
        }
        self.follow(row, lane, record);
    }

    /// Adds the state of a node in the event of the last record. A status in the same event replaces it.
    pub(super) fn add_state(&mut self, state: &NodeState) {
        let (lane, text) = (self.lane(state.node), abridged_state(&state.text, self.open.state_width));
        if self.open.described.get(&lane) != Some(&text) {
            self.change(self.rows.event.len().saturating_sub(1) as u32, lane, "status", &text);
            self.open.described.insert(lane, text);
        }
    }

    /// Ends the recording. Some messages are still in flight, and some operations have no reply.
    pub(crate) fn finish(mut self) -> Recording {
        self.labels = self.open.lanes.iter().map(|node| self.open.hosts.label(*node)).collect();
        let messages = mem::take(&mut self.open.messages).into_values();
        self.arrows.extend(messages.filter(|arrow| arrow.1.is_none()));
        for span in mem::take(&mut self.open.spans).into_values() {
            self.add_span(span, None);
        }
        self
    }

    /// Returns the row of a record, by its position in the run.
    pub(super) fn row_of(&self, record: u64) -> Option<u64> {
        record.checked_sub(self.skipped)
    }

    fn is_recording(&self) -> bool {
        !self.rows.event.is_empty()
    }

    fn lane(&self, node: NodeId) -> i32 {
        self.open.lanes.iter().position(|id| *id == node).map_or(-1, |lane| lane as i32)
    }

    /// Returns the number of a text. Most texts occur many times.
    fn text(&mut self, text: &str) -> u32 {
        if let Some(number) = self.open.texts.get(text) {
            return *number;
        }
        let number = self.texts.len() as u32;
        self.texts.push(plain(text));
        self.open.texts.insert(text.to_owned(), number);
        number
    }

    /// Follows the consequences of a record.
    fn follow(&mut self, row: u32, lane: i32, record: &Record) {
        match &record.what {
            Event::Fact(stated) => self.change(row, lane, stated.label, &stated.fact),
            Event::Invoked { id, operation } => {
                let span = OpenSpan { lane, from: row, kind: "operation", text: operation.clone() };
                self.begin(SpanKey::Operation(*id), span);
                self.change(row, lane, "operation", &record.what.to_string());
            }
            Event::Responded { id, .. } => {
                self.end(SpanKey::Operation(*id), row);
                self.change(row, lane, "operation", &record.what.to_string());
            }
            Event::Status(Status { epoch, .. }) => {
                self.change(row, lane, "status", &record.what.to_string());
                self.enter(row, lane, *epoch);
            }
            Event::Sent { to, tag, occurrence, latency_ns, struck, .. } => {
                let Some(from) = record.node else { return };
                let arrow = Arrow(row, None, fate(latency_ns.is_some(), *struck), self.lane(*to));
                if !self.is_recording() {
                    return;
                }
                match latency_ns {
                    Some(_) => drop(self.open.messages.insert((from, *to, *tag, *occurrence), arrow)),
                    None => self.arrows.push(arrow),
                }
            }
            Event::Arrived { from, tag, occurrence, .. } => self.arrive(row, record.node, *from, *tag, *occurrence),
            Event::Process(event) => self.live(row, lane, event),
            Event::Disk(event) => record.node.into_iter().for_each(|node| self.write(row, node, event)),
            Event::Clock(ClockEvent::Rate { error_ppm: 0 }) => self.change(row, lane, "clock", "right again"),
            Event::Clock(ClockEvent::Rate { error_ppm }) => {
                self.change(row, lane, "clock", &format!("{error_ppm:+} ppm"));
            }
            Event::Plan(event) => self.strike(row, event),
            _ => {}
        }
    }

    fn change(&mut self, row: u32, lane: i32, name: &str, value: &str) {
        if self.is_recording() {
            let change = Change(row, lane, self.text(name), self.text(value));
            self.changes.push(change);
        } else {
            self.open.state.insert((lane, name.to_owned()), value.to_owned());
        }
    }

    fn begin(&mut self, key: SpanKey, span: OpenSpan) {
        self.open.spans.insert(key, span);
    }

    fn end(&mut self, key: SpanKey, row: u32) {
        if let Some(span) = self.open.spans.remove(&key)
            && self.is_recording()
        {
            self.add_span(span, Some(row));
        }
    }

    fn add_span(&mut self, OpenSpan { lane, from, kind, text }: OpenSpan, to: Option<u32>) {
        let span = Span(lane, from, to, kind, self.text(&text));
        self.spans.push(span);
    }

    /// Connects a message with its arrival. The second arrival of a duplicate gets an arrow of its own.
    fn arrive(&mut self, row: u32, to: Option<NodeId>, from: NodeId, tag: Hex, occurrence: u32) {
        let Some(arrow) = to.and_then(|to| self.open.messages.get_mut(&(from, to, tag, occurrence))) else { return };
        let fate = if arrow.1.is_none() { arrow.2 } else { Fate::Copy };
        arrow.1 = Some(row);
        let arrived = Arrow(arrow.0, Some(row), fate, arrow.3);
        if self.is_recording() {
            self.arrows.push(arrived);
        }
    }

    fn live(&mut self, row: u32, lane: i32, event: &ProcessEvent) {
        let (state, halt) = match event {
            ProcessEvent::Booted { .. } | ProcessEvent::Resumed => ("up", None),
            ProcessEvent::Paused => ("paused", Some("paused")),
            ProcessEvent::Refused { .. } => ("refuses to serve", Some("down")),
            ProcessEvent::Stopped { .. } | ProcessEvent::Died(_) => ("down", Some("down")),
            _ => return,
        };
        if let ProcessEvent::Died(Death::Machine { .. }) = event {
            let synced = self.open.disks.entry(lane).or_default().clear();
            self.change(row, lane, "disk", &synced);
        }
        self.change(row, lane, "process", state);
        self.end(SpanKey::Halt(lane), row);
        if let Some(kind) = halt {
            if !matches!(event, ProcessEvent::Paused) {
                self.end(SpanKey::Epoch(lane), row);
            }
            self.begin(SpanKey::Halt(lane), OpenSpan { lane, from: row, kind, text: state.into() });
        }
    }

    /// Colours a lane by its epoch from now on.
    fn enter(&mut self, row: u32, lane: i32, epoch: Option<Epoch>) {
        let (kind, number) = match epoch {
            Some(Epoch::Leads(number)) => ("leads", number),
            Some(Epoch::Follows(number)) => ("follows", number),
            None => return self.end(SpanKey::Epoch(lane), row),
        };
        let (key, text) = (SpanKey::Epoch(lane), number.to_string());
        if self.open.spans.get(&key).is_none_or(|open| open.kind != kind || open.text != text) {
            self.end(key, row);
            self.begin(key, OpenSpan { lane, from: row, kind, text });
        }
    }

    fn write(&mut self, row: u32, node: NodeId, event: &DiskEvent) {
        let lane = self.lane(node);
        let Open { disks, names, .. } = &mut self.open;
        if let Some(state) = disks.entry(lane).or_default().follow(event, |request| names.of(node, request)) {
            self.change(row, lane, "disk", &state);
        }
    }

    /// Marks the lanes that a fault strikes, until it ends.
    fn strike(&mut self, row: u32, event: &PlanEvent) {
        match event {
            PlanEvent::Struck { item, nodes, withheld: None } if item.lasts_ns.is_some() => {
                let text = item.kind().map_or("fault", FaultKind::name).replace('_', " ");
                for node in nodes {
                    let lane = self.lane(*node);
                    let span = OpenSpan { lane, from: row, kind: "fault", text: text.clone() };
                    self.begin(SpanKey::Item(item.id, lane), span);
                }
            }
            PlanEvent::ItemEnded { id } => {
                (0..self.lanes.len() as i32).for_each(|lane| self.end(SpanKey::Item(*id, lane), row));
            }
            _ => {}
        }
    }
}

impl Rows {
    fn push(&mut self, record: &Record, lane: i32, text: u32) -> u32 {
        let row = self.event.len() as u32;
        let now = (record.event, record.time.as_nanos());
        self.event.push(now.0 - self.last.0);
        self.time_ns.push(now.1 - self.last.1);
        self.last = now;
        self.lane.push(lane);
        self.kind.push(kind(record));
        self.text.push(text);
        self.scheduled.push(record.causes.map_or(0, |causes| causes.scheduled));
        self.previous.push(record.causes.and_then(|causes| causes.previous).unwrap_or(0));
        row
    }
}

fn kind(record: &Record) -> Kind {
    match record.what {
        Event::Fact(_) | Event::Reached { .. } | Event::Signal(_) | Event::Version { .. } | Event::WarmedUp => {
            Kind::Fact
        }
        Event::Invoked { .. } | Event::Responded { .. } => Kind::Operation,
        Event::Status(_) => Kind::Status,
        Event::Sent { .. } | Event::Arrived { .. } => Kind::Message,
        Event::Took(_) | Event::Deadline => Kind::Input,
        Event::Process(_) | Event::Session(_) => Kind::Process,
        Event::Disk(_) | Event::FileStruck(_) | Event::FileInstalled { .. } => Kind::Disk,
        Event::Clock(_) => Kind::Clock,
        Event::Plan(_) => Kind::Fault,
        _ => Kind::Note,
    }
}

fn fate(arrives: bool, struck: FaultKinds) -> Fate {
    let has = |kind: FaultKind| struck.iter().any(|other| other == kind);
    match arrives {
        false => Fate::Lost,
        true if has(FaultKind::Corruption) => Fate::Damaged,
        true if has(FaultKind::Delay) || has(FaultKind::Reordering) => Fate::Late,
        true => Fate::Normal,
    }
}
