//! The text of a story's line: node and event.

use super::columns::{CLUSTER, Phrase, SEPARATOR, width};
use super::disk::continues;
use super::events::Events;
use super::messages::Message;
use sim::explaining::{RETRANSMISSION, on_file};
use sim::{
    Death, DiskEvent, Event, FaultKind, Input, Item, Loss, NodeId, PlanEvent, ProcessEvent, Record, Taken, Time,
    Wording,
};

/// The number of characters shown of a value of the protocol, such as a message. It takes two lines at most.
const VALUE_MAX: usize = 130;

/// The longest row of bytes in a message that are no text.
const DOTS_MAX: &str = "········";

/// The number of items that a list spells out.
const ITEMS_MAX: usize = 5;

/// Returns the line of one record.
pub(super) fn phrase(events: &Events, ordinal: u64) -> Phrase {
    let record = events.record(ordinal);
    match &record.what {
        Event::Sent { to, .. } => {
            let wording = &events.wording;
            Phrase::new(wording, &format!("{} -> {}", name(wording, record.node), wording.node(*to)), &describe(record))
        }
        Event::Deadline | Event::Invoked { .. } => phrase_record(&events.wording, record),
        _ => phrase_text(&events.wording, record.node, &describe_kept(events, ordinal)),
    }
}

/// Returns the line of a record without the help of other records.
pub(super) fn phrase_record(wording: &Wording, record: &Record) -> Phrase {
    let phrase = phrase_text(wording, record.node, &describe(record));
    match &record.what {
        Event::Deadline => phrase.in_brief(""),
        Event::Invoked { operation, .. } => phrase.in_brief(&format!("calls {}", abridged(operation))),
        _ => phrase,
    }
}

/// Returns the line of a message at its sender or its receiver. `sent` is the sending of a delivered one.
pub(super) fn phrase_message(events: &Events, ordinal: u64, sent: Option<u64>) -> Phrase {
    let (record, sent) = (events.record(ordinal), sent.map(|sent| events.record(sent)));
    let Some(Message { peer, text, is_sent: false, .. }) = Message::of(record) else { return phrase(events, ordinal) };
    let mark = if sent.and_then(Record::repeated_segment).is_some() { RETRANSMISSION } else { "" };
    let fate = match (&record.what, sent) {
        (Event::Arrived { taken: Taken::Nobody, .. }, _) => ", but no process runs".to_owned(),
        (Event::Arrived { taken: Taken::Reset, .. }, _) => ", but its session is over".to_owned(),
        (_, Some(sent)) => format!(", sent {}", sent.time),
        (_, None) => String::new(),
    };
    let wording = &events.wording;
    Phrase::new(
        wording,
        &format!("{} <- {}", name(wording, record.node), wording.node(peer)),
        &format!("{}{mark}{fate}", abridged_message(text)),
    )
}

/// Returns the line of a node and a text.
pub(super) fn phrase_text(wording: &Wording, node: Option<NodeId>, text: &str) -> Phrase {
    Phrase::new(wording, &name(wording, node), text)
}

/// Returns the line of a disruption, such as a crash or pause, with the plan item that caused it.
pub(super) fn phrase_disruption(events: &Events, ordinal: u64, strike: &Record) -> Phrase {
    with_item(&events.wording, events.record(ordinal).node, &describe_kept(events, ordinal), Some(strike))
}

/// Returns the line of a process that a fault has ended, while its machine goes on.
pub(super) fn phrase_death(wording: &Wording, record: &Record, strike: Option<&Record>) -> Phrase {
    with_item(wording, record.node, "ends: memory lost", strike)
}

fn with_item(wording: &Wording, node: Option<NodeId>, text: &str, strike: Option<&Record>) -> Phrase {
    match strike.map(|strike| &strike.what) {
        Some(Event::Plan(PlanEvent::Struck { item, .. })) => {
            let mut phrase = phrase_text(wording, node, &format!("{text}  ({})", describe_item(wording, item, node)));
            phrase.item = Some(item.id);
            phrase
        }
        _ => phrase_text(wording, node, text),
    }
}

/// After a warm-up, the time of an item is not that of its line. The line has the right one.
fn describe_item(wording: &Wording, item: &Item, node: Option<NodeId>) -> String {
    format!("item {}: {}", item.id, wording.described(item, node, wording.origin == Time::ZERO))
}

/// Returns the lines about the files that a death has struck, each with its record. Files with the same fate share a line.
pub(super) fn phrase_losses(events: &Events, death: u64) -> Vec<(u64, Phrase)> {
    let losses: Vec<(u64, &Loss)> = events.losses(death).collect();
    let phrase = |alike: &[(u64, &Loss)]| {
        let names = listed(alike.iter().map(|(_, loss)| format!("`{}`", loss.name)).collect(), ", ", "files");
        let (ordinal, Loss { fate, .. }) = alike[0];
        (ordinal, Phrase::new(&events.wording, "", &format!("{names}: {fate}")))
    };
    losses.chunk_by(|(_, one), (_, other)| one.fate == other.fate).map(phrase).collect()
}

/// Returns the line of a restart, with its version and a fact about the state of the process.
pub(super) fn phrase_restart(
    wording: &Wording,
    record: &Record,
    version: Option<&str>,
    fact: Option<&Record>,
) -> Phrase {
    let text = describe(record) + &version.map_or(String::new(), |version| format!(" in version {version}"));
    match fact {
        Some(fact) => phrase_text(wording, record.node, &format!("{text}: {}", describe(fact))),
        None => phrase_text(wording, record.node, &text),
    }
}

/// Returns the line of one action of a step. An answer alone would explain nothing, so its operation comes first.
pub(super) fn phrase_step(events: &Events, ordinal: u64) -> Phrase {
    let record = events.record(ordinal);
    if let Event::Responded { id, reply } = &record.what
        && let Some((_, Record { what: Event::Invoked { operation, .. }, .. })) = events.invocation(*id)
    {
        // The line of its invocation has room for a long operation.
        let (operation, reply) = (beginning(operation, VALUE_MAX / 2), abridged(reply));
        return phrase_text(&events.wording, record.node, &format!("#{} {operation} is answered {reply}", id.ordinal))
            .in_brief(&format!("gets {reply} for {operation}"));
    }
    phrase(events, ordinal)
}

/// Describes actions on a disk. Consecutive writes to a file become one clause.
pub(super) fn describe_actions(events: &Events, ordinals: &[u64]) -> String {
    let clause = |ordinals: &[u64]| {
        let len = |ordinal: &u64| match events.record(*ordinal).what {
            Event::Disk(DiskEvent::Wrote { len, .. }) => len,
            _ => 0,
        };
        match (ordinals.len(), events.file(ordinals[0])) {
            (count @ 2.., Some(file)) => {
                format!("writes {} bytes to {file} in {count} writes", ordinals.iter().map(len).sum::<u64>())
            }
            _ => describe_kept(events, ordinals[0]),
        }
    };
    let clauses = ordinals.chunk_by(|one, next| continues(events.record(*one), events.record(*next))).map(clause);
    listed(clauses.collect(), SEPARATOR, "changes")
}

/// Describes a record with what only other records tell: the names of its file and of its hosts, and the losses of a crash.
fn describe_kept(events: &Events, ordinal: u64) -> String {
    let record = events.record(ordinal);
    match (&record.what, events.file(ordinal)) {
        (event, Some(file)) => on_file(event, file),
        (Event::Process(ProcessEvent::Died(Death::Machine { kept, dropped, torn })), _) => {
            let has_lost_names = events.losses(ordinal).any(|(_, loss)| loss.fate.of_name.is_some());
            let torn = if *torn > 0 { ", torn within a sector" } else { "" };
            let writes = match (kept, dropped) {
                (0, 0) => None,
                (0, dropped) => Some(format!("{} lost{torn}", writes(*dropped))),
                (kept, 0) => Some(format!("{} kept", writes(*kept))),
                (kept, dropped) => Some(format!("{} lost{torn}, {kept} kept", writes(*dropped))),
            };
            let losses: Vec<String> =
                has_lost_names.then(|| "file names lost".to_owned()).into_iter().chain(writes).collect();
            format!("crashes: {}", if losses.is_empty() { "only memory lost".to_owned() } else { losses.join(", ") })
        }
        (Event::Plan(PlanEvent::Struck { item, .. }), _) => describe_item(&events.wording, item, record.node),
        (Event::Plan(PlanEvent::Healed { core }), _) => {
            format!("heal: the faults end for [{}]; other nodes stay as they are", events.wording.nodes(core, ", "))
        }
        _ => describe(record),
    }
}

/// Describes one record.
pub(super) fn describe(record: &Record) -> String {
    match &record.what {
        Event::Fact(stated) => abridged(&stated.fact),
        Event::Sent { latency_ns, again_after_ns, struck, message, .. } => {
            let at = |after_ns: u64| Time::from_nanos(record.time.as_nanos().saturating_add(after_ns));
            let arrives = match (latency_ns, again_after_ns) {
                (None, _) => "never arrives".to_owned(),
                (Some(_), _) if struck.contains(FaultKind::Clog) => "waits".to_owned(),
                (Some(latency_ns), None) => format!("arrives {}", at(*latency_ns)),
                (Some(latency_ns), Some(after_ns)) => {
                    format!("arrives {} and {}", at(*latency_ns), at(latency_ns.saturating_add(*after_ns)))
                }
            };
            let struck = if struck.is_empty() { String::new() } else { format!(" ({struck})") };
            let (text, mark) = record.repeated_segment().map_or((&**message, ""), |it| (it, RETRANSMISSION));
            format!("{}{mark}, {arrives}{struck}", abridged_message(text))
        }
        Event::Deadline | Event::Took(Input::Deadline) => "timer fires".to_owned(),
        Event::Disk(DiskEvent::Renamed { change, .. }) => change.to_string(),
        Event::Plan(PlanEvent::ItemEnded { id }) => format!("item {id} ends"),
        Event::Invoked { id, operation } => invocation(id.ordinal) + &abridged(operation),
        Event::Process(event) => abridged_error(&event.to_string()),
        other => abridged(&other.to_string()),
    }
}

/// Begins the text of an invocation.
pub(super) fn invocation(ordinal: u32) -> String {
    format!("invokes #{ordinal} ")
}

fn name(wording: &Wording, node: Option<NodeId>) -> String {
    node.map_or_else(|| CLUSTER.to_owned(), |node| wording.node(node))
}

/// Joins the first items of a list, and counts the others.
fn listed(mut items: Vec<String>, separator: &str, what: &str) -> String {
    // "1 more" would take as much room as the item.
    if items.len() > ITEMS_MAX + 1 {
        let rest = items.split_off(ITEMS_MAX).len();
        items.push(format!("{rest} more {what}"));
    }
    items.join(separator)
}

/// Returns a value of the protocol, or the beginning of one that could fill the screen.
pub(super) fn abridged(text: &str) -> String {
    beginning(text, VALUE_MAX)
}

/// The same for a message. In a long one, a dot stands for each escaped byte, so that the words of a binary protocol have room.
pub(super) fn abridged_message(text: &str) -> String {
    if text.len() <= VALUE_MAX / 2 {
        return text.to_owned();
    }
    let (mut dotted, mut rest) = (String::new(), text);
    while let Some((before, escape)) = rest.split_once('\\') {
        dotted += before;
        let dot = match dotted.strip_suffix('…') {
            Some(start) if start.ends_with(DOTS_MAX) => "",
            _ if dotted.ends_with(DOTS_MAX) => "…",
            _ => "·",
        };
        let (shown, len) = match escape.as_bytes() {
            [b'x', high, low, ..] if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => (dot, 3),
            [b'\\', ..] => ("\\\\", 1),
            _ => ("\\", 0),
        };
        dotted += shown;
        rest = &escape[len..];
    }
    abridged(&(dotted + rest))
}

/// The same for the text of a failure. A story has only one, so it gets more room.
pub(super) fn abridged_error(text: &str) -> String {
    beginning(text, 3 * VALUE_MAX)
}

/// Returns the words that fit into `columns_max`, and counts the rest.
fn beginning(text: &str, columns_max: usize) -> String {
    let Some((end, _)) = text.char_indices().nth(columns_max) else { return text.to_owned() };
    // One long word, such as the bytes of a packet, would leave next to nothing.
    let (start, rest) = text.split_at(text[..end].rfind(' ').filter(|space| *space > end / 2).unwrap_or(end));
    format!("{start} ({} more characters)", width(rest))
}

fn writes(count: u32) -> String {
    format!("{count} unsynced write{}", if count == 1 { "" } else { "s" })
}
