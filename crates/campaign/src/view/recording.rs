//! The records of a run, in the form that the page reads.
//!
//! A row is a record. Everything else refers to rows: an arrow leads from one to another, and a span covers several.
//!
//! Of a long run, the page keeps the end, the faults, and the surroundings of the story. One row stands for each part that is left out.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use explain::{NodeNames, wording};
use serde::Serialize;
use sim::{
    Case, ClockEvent, Death, DiskEvent, Epoch, Event, FaultKind, FaultKinds, FileNames, Hex, NodeId, NodeState,
    OperationId, Outcome, PlanEvent, ProcessEvent, Record, Status, Time, Wording, abridged_state,
};

use super::disks::Unsynced;
use super::rows::{Kind, Rows, kind};
use crate::quantity::counted;
use crate::text::plain;

/// A page has this many events of the end of its run, and this many on both sides of each line of the story.
const LAST_EVENTS: u64 = 200_000;
const NEAR_EVENTS: u64 = 500;

/// The number of characters that the states of a page share, and the bounds for the share of one.
const STATES_WIDTH: u64 = 4_000_000;
const STATE_WIDTH_MIN: u64 = 80;
const STATE_WIDTH_MAX: u64 = 2_000;

/// The recorded run.
#[derive(Serialize)]
pub(crate) struct Recording {
    /// The names of the processes, clients last.
    lanes: Vec<String>,
    /// The number of events without a row.
    left_out: u64,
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
    /// The number of records so far, and the lane of the last one.
    records: u64,
    lane: i32,
    /// The events of the story, the first of the last events, and the last one with a row.
    story: BTreeSet<u64>,
    end: u64,
    kept: u64,
    /// The records since the last row.
    cut: Option<Cut>,
    /// The end of the warm-up.
    origin: Time,
    lanes: Vec<NodeId>,
    texts: BTreeMap<String, u32>,
    /// The messages that may still arrive, by sender, receiver, tag and occurrence.
    messages: BTreeMap<(NodeId, NodeId, Hex, u32), Arrow>,
    spans: BTreeMap<SpanKey, OpenSpan>,
    disks: BTreeMap<i32, Unsynced>,
    names: FileNames,
    hosts: NodeNames,
    /// The properties of processes that have changed since the last row, by lane and name.
    state: BTreeMap<(i32, String), String>,
    /// The last printed state of each lane, and the number of characters of each.
    described: BTreeMap<i32, String>,
    state_width: usize,
}

/// Consecutive records that are left out.
struct Cut {
    events: u64,
    from: Time,
    /// The event and the time of the last one.
    last: (u64, Time),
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
    /// Creates the recording of a run, whose story has these events.
    pub(crate) fn new(case: &Case, outcome: &Outcome, story: BTreeSet<u64>) -> Recording {
        let clients = case.workload.clients.iter().map(|client| client.id);
        let lanes = case.nodes.iter().copied().chain(clients).collect();
        let state_width = (STATES_WIDTH / outcome.events.max(1)).clamp(STATE_WIDTH_MIN, STATE_WIDTH_MAX) as usize;
        let (end, origin) = (outcome.events.saturating_sub(LAST_EVENTS), outcome.plan_origin);
        Recording {
            lanes: Vec::new(),
            left_out: 0,
            rows: Rows::default(),
            printed: Vec::new(),
            unusual: Vec::new(),
            arrows: Vec::new(),
            spans: Vec::new(),
            changes: Vec::new(),
            texts: Vec::new(),
            open: Open { story, end, origin, lanes, state_width, ..Open::default() },
        }
    }

    /// Adds the next record.
    pub(crate) fn add(&mut self, record: &Record, is_unusual: impl Fn(&str) -> bool) {
        self.open.hosts.follow(record);
        let lane = match (record.node, &record.what) {
            (Some(node), _) => self.lane(node),
            // These follow the crash or the boot of their node.
            (None, Event::FileStruck(_) | Event::FileInstalled { .. }) => self.open.lane,
            (None, _) => -1,
        };
        self.open.lane = lane;
        let row = if self.keeps(record) {
            self.end_cut();
            self.add_row(record, lane, is_unusual)
        } else {
            self.open.names.follow(record);
            let last = (record.event, record.time);
            let cut = self.open.cut.get_or_insert(Cut { events: 0, from: record.time, last });
            (cut.events, cut.last) = (cut.events + u64::from(record.causes.is_some()), last);
            // The row of the cut.
            self.rows.len()
        };
        self.open.records += 1;
        self.follow(row, lane, record);
    }

    /// Adds the state of a node in the event of the last record. A status in the same event replaces it.
    pub(super) fn add_state(&mut self, state: &NodeState) {
        let (lane, text) = (self.lane(state.node), abridged_state(&state.text, self.open.state_width));
        if self.open.described.get(&lane) != Some(&text) {
            self.change(self.rows.len().saturating_sub(1), lane, "status", &text);
            self.open.described.insert(lane, text);
        }
    }

    /// Ends the recording. Some messages are still in flight, and some operations have no reply.
    pub(crate) fn finish(mut self) -> Recording {
        self.end_cut();
        let messages = mem::take(&mut self.open.messages).into_values();
        self.arrows.extend(messages.filter(|arrow| arrow.1.is_none()));
        for span in mem::take(&mut self.open.spans).into_values() {
            self.add_span(span, None);
        }
        // A node tells its name only after its first rows.
        let wording = self.wording();
        self.lanes = self.open.lanes.iter().map(|node| wording.node(*node)).collect();
        if wording.hosts().next().is_some() {
            // A trace puts `| ` before what a program prints.
            let own = self.texts.iter_mut().filter(|text| !text.starts_with("| "));
            own.for_each(|text| *text = wording.explanation(text));
        }
        self
    }

    /// Returns the row of a record, by its position in the run.
    pub(super) fn row_of(&self, record: u64) -> Option<usize> {
        self.rows.record.binary_search(&record).ok()
    }

    fn keeps(&self, record: &Record) -> bool {
        let (Open { story, end, kept, .. }, event) = (&self.open, record.event);
        let is_near = || story.range(event.saturating_sub(NEAR_EVENTS)..=event + NEAR_EVENTS).next().is_some();
        event >= *end || event == *kept || matches!(kind(record), Kind::Fault | Kind::Process) || is_near()
    }

    fn add_row(&mut self, record: &Record, lane: i32, is_unusual: impl Fn(&str) -> bool) -> u32 {
        let text = self.describe(record);
        let causes = record.causes.map_or([0, 0], |it| [it.scheduled, it.previous.unwrap_or(0)]);
        let (text, moment) = (self.text(&text), (record.event, record.time));
        let row = self.rows.push(self.open.records, moment, lane, kind(record), text, causes);
        self.open.kept = record.event;
        if let Some(line) = record.log_line() {
            self.printed.push(row);
            self.unusual.extend(is_unusual(&line).then_some(row));
        }
        row
    }

    /// Adds the row that stands for the records since the last one, with all that they have changed.
    fn end_cut(&mut self) {
        let Some(Cut { events, from, last }) = self.open.cut.take() else { return };
        self.left_out += events;
        let text = self.text(&format!("this page leaves out {} from {from} to {}", counted(events, "event"), last.1));
        let row = self.rows.push(self.open.records - 1, last, -1, Kind::Cut, text, [0, 0]);
        for ((lane, name), value) in mem::take(&mut self.open.state) {
            self.change(row, lane, &name, &value);
        }
    }

    /// Returns the text of a record. Where a report has other words than a trace, it takes those.
    fn describe(&mut self, record: &Record) -> String {
        let traced = self.open.names.event(record);
        match &record.what {
            Event::Deadline => "timer fires".to_owned(),
            Event::Invoked { .. } | Event::Responded { .. } => self.operation(record),
            Event::Plan(PlanEvent::ItemDue { item } | PlanEvent::Struck { item, .. }) => {
                traced.replace(&item.to_string(), &self.wording().item(item))
            }
            Event::Plan(PlanEvent::Healed { core }) => {
                format!("heal: the faults end for [{}]; other nodes stay as they are", self.wording().nodes(core, ", "))
            }
            _ => traced,
        }
    }

    /// A response repeats its operation, so that a search for a value finds both.
    fn operation(&self, record: &Record) -> String {
        match &record.what {
            Event::Invoked { id, operation } => format!("invokes #{} {operation}", id.ordinal),
            Event::Responded { id, reply } if let Some(span) = self.open.spans.get(&SpanKey::Operation(*id)) => {
                format!("#{} {} is answered {reply}", id.ordinal, span.text)
            }
            other => other.to_string(),
        }
    }

    fn wording(&self) -> Wording {
        wording(&self.open.hosts, self.open.origin)
    }

    /// Whether the last record has a row of its own.
    fn is_recording(&self) -> bool {
        self.open.cut.is_none()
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
                self.change(row, lane, "operation", &self.operation(record));
            }
            Event::Responded { id, .. } => {
                self.change(row, lane, "operation", &self.operation(record));
                self.end(SpanKey::Operation(*id), row);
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
            && (self.is_recording() || span.from < row)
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
        self.arrows.push(Arrow(arrow.0, Some(row), fate, arrow.3));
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
                (0..self.open.lanes.len() as i32).for_each(|lane| self.end(SpanKey::Item(*id, lane), row));
            }
            _ => {}
        }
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
