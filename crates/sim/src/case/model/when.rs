//! When a plan item is due.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Wording, is_default};
use crate::case::labels::{ON_RECOVERY, ON_RENAME, ON_RESIZE, ON_SYNC, ON_WRITE};
use crate::case::parts::Point;
use crate::vocabulary::{NodeId, Span, Time};

/// The time or the trigger of an item.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(from = "WhenForm", into = "WhenForm")]
pub struct When {
    /// The item is due at this time, or its trigger counts from then on.
    pub time: Time,
    /// What the item waits for, besides its time.
    pub trigger: Option<Trigger>,
}

/// The event that sets an item off.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Trigger {
    /// The kind of the events that count.
    pub cue: Cue,
    /// If present, only the events of this process count.
    pub node: Option<NodeId>,
    /// The number of the event among those that count, starting at 1.
    pub nth: u32,
    /// The moment of the strike, relative to that event.
    pub point: Point,
}

/// A kind of event that an item can wait for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Cue {
    /// A fact with this label.
    Fact(String),
    /// A disk request or a message.
    Moment(Moment),
    /// A line of output with this template, or else a rare one.
    #[serde(rename = "output_line")]
    Line(Option<String>),
    /// A [point](crate::sweep::Passage) with this key.
    Point(String),
}

/// A kind of disk request or message that a plan item can wait for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Moment {
    /// A write to a file.
    Write,
    /// A change of a file's length. It is also a write.
    Resize,
    /// The start of a sync.
    Sync,
    /// A rename or a removal.
    Rename,
    /// The first disk request of a process that has restarted.
    Recovery,
    /// Data on a connection that the node has accepted.
    Answer,
    /// The first answer after a sync.
    SyncedAnswer,
    /// A message to another process, while the disk of its sender has unsynced changes.
    UnsyncedSend,
}

impl When {
    /// At a time.
    pub fn at(time: Time) -> When {
        When { time, trigger: None }
    }

    /// On a trigger that counts from a time on.
    pub fn on(trigger: Trigger, from: Time) -> When {
        When { time: from, trigger: Some(trigger) }
    }

    /// What it waits for, besides its time.
    pub fn cue(&self) -> Option<&Cue> {
        self.trigger.as_ref().map(|trigger| &trigger.cue)
    }
}

impl Cue {
    /// Returns the event with this label: a moment such as [`ON_SYNC`], or else a fact.
    pub fn labelled(label: &str) -> Cue {
        Cue::Moment(match label {
            ON_WRITE => Moment::Write,
            ON_RESIZE => Moment::Resize,
            ON_SYNC => Moment::Sync,
            ON_RENAME => Moment::Rename,
            ON_RECOVERY => Moment::Recovery,
            "sim.answer" => Moment::Answer,
            "sim.synced_answer" => Moment::SyncedAnswer,
            "sim.unsynced_send" => Moment::UnsyncedSend,
            _ => return Cue::Fact(label.to_owned()),
        })
    }
}

/// In a file, the name of the time tells what it means.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum WhenForm {
    AtNs(Time),
    On {
        event: Cue,
        #[serde(default, skip_serializing_if = "is_default")]
        node: Option<NodeId>,
        #[serde(default, skip_serializing_if = "is_default")]
        from_ns: Time,
        nth: u32,
        strikes: Point,
    },
}

impl From<When> for WhenForm {
    fn from(When { time, trigger }: When) -> WhenForm {
        match trigger {
            None => WhenForm::AtNs(time),
            Some(Trigger { cue, node, nth, point }) => {
                WhenForm::On { event: cue, node, from_ns: time, nth, strikes: point }
            }
        }
    }
}

impl From<WhenForm> for When {
    fn from(form: WhenForm) -> When {
        match form {
            WhenForm::AtNs(time) => When::at(time),
            WhenForm::On { event, node, from_ns, nth, strikes } => {
                When::on(Trigger { cue: event, node, nth, point: strikes }, from_ns)
            }
        }
    }
}

/// Prints `on elected(n3)#1`, or `in the 3rd sync of n1`. The point after a fact is left to the end of the item's sentence.
impl fmt::Display for Trigger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, &Wording::default())
    }
}

impl Trigger {
    pub(crate) fn write(&self, f: &mut fmt::Formatter<'_>, wording: &Wording) -> fmt::Result {
        let Trigger { ref cue, node, nth, point } = *self;
        let node = node.map(|node| wording.node(node));
        let node = node.as_deref();
        match (cue, node) {
            (Cue::Moment(moment), _) => moment.write(f, nth, node, point),
            (Cue::Line(template), _) => write_line(f, template.as_deref(), nth, node, point),
            (Cue::Point(key), _) => write_point(f, key, nth, node, point),
            (Cue::Fact(fact), Some(node)) => write!(f, "on {fact}({node})#{nth}"),
            (Cue::Fact(fact), None) => write!(f, "on {fact}#{nth}"),
        }
    }
}

impl Moment {
    /// Each moment, with its noun in a printed plan.
    pub(crate) const NOUNS: [(Moment, &str); 8] = [
        (Moment::Write, "write"),
        (Moment::Resize, "resize"),
        (Moment::Sync, "sync"),
        (Moment::Rename, "rename or removal"),
        (Moment::Recovery, "recovery"),
        (Moment::Answer, "answer"),
        (Moment::SyncedAnswer, "synced answer"),
        (Moment::UnsyncedSend, "send with unsynced data"),
    ];

    /// Prints a trigger: `in the 3rd sync of n1`, or `2 disk requests into the 1st recovery of any node`.
    fn write(self, f: &mut fmt::Formatter<'_>, nth: u32, node: Option<&str>, point: Point) -> fmt::Result {
        match (self, point) {
            (Moment::Recovery, Point::Effects(0)) => f.write_str("at the start of"),
            (Moment::Recovery, Point::Effects(count)) => write!(f, "{} into", requests(count)),
            (Moment::Sync | Moment::Recovery, Point::AfterNs(0)) | (Moment::Sync, Point::Effects(1)) => {
                f.write_str("in")
            }
            (Moment::Sync | Moment::Recovery, Point::AfterNs(nanos)) => write!(f, "{} after the start of", Span(nanos)),
            (_, Point::Effects(0)) => f.write_str("before"),
            (_, Point::Effects(1) | Point::AfterNs(0)) => f.write_str("after"),
            (_, Point::Effects(count)) => write!(f, "{} after", requests(count - 1)),
            (_, Point::AfterNs(nanos)) => write!(f, "{} after", Span(nanos)),
        }?;
        let (_, noun) = Moment::NOUNS.iter().find(|(moment, _)| *moment == self).expect("each moment has a noun");
        write_ordinal(f, nth, noun, node)
    }
}

/// Prints the trigger of a line: `after the 2nd line "saved snapshot #" of n1`.
fn write_line(
    f: &mut fmt::Formatter<'_>,
    template: Option<&str>,
    nth: u32,
    node: Option<&str>,
    point: Point,
) -> fmt::Result {
    match point {
        Point::Effects(0) | Point::AfterNs(0) => f.write_str("after"),
        Point::Effects(count) => write!(f, "{} after", requests(count)),
        Point::AfterNs(nanos) => write!(f, "{} after", Span(nanos)),
    }?;
    write_ordinal(f, nth, &template.map_or("rare line".into(), |template| format!("line {template:?}")), node)
}

/// Prints the trigger of a point: ``before db's sync of `#.snap` ``.
fn write_point(f: &mut fmt::Formatter<'_>, key: &str, nth: u32, node: Option<&str>, point: Point) -> fmt::Result {
    match point {
        Point::Effects(0) => write!(f, "before {key}"),
        Point::Effects(1) => write!(f, "right after {key}"),
        Point::AfterNs(0) => write!(f, "after {key}"),
        Point::Effects(count) => write!(f, "{} after {key}", requests(count - 1)),
        Point::AfterNs(nanos) => write!(f, "{} after {key}", Span(nanos)),
    }?;
    node.map_or(Ok(()), |node| write!(f, " on {node}"))?;
    if nth > 1 { write!(f, " the {nth}{} time", suffix(nth)) } else { Ok(()) }
}

fn suffix(nth: u32) -> &'static str {
    match (nth % 100, nth % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    }
}

fn write_ordinal(f: &mut fmt::Formatter<'_>, nth: u32, noun: &str, node: Option<&str>) -> fmt::Result {
    write!(f, " the {nth}{} {noun} of ", suffix(nth))?;
    f.write_str(node.unwrap_or("any node"))
}

fn requests(count: u32) -> impl fmt::Display {
    fmt::from_fn(move |f| write!(f, "{count} disk request{}", if count == 1 { "" } else { "s" }))
}
