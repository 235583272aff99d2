//! The dangerous moments of a disk or a server. A plan item waits for one by its reserved label, as it waits for a fact.

use std::fmt;

use crate::case::plan::Point;
use crate::vocabulary::{NodeId, Span};

/// The label for [`When::On`](crate::When::On) of a write to a file, or a change of its length.
pub const ON_WRITE: &str = "sim.write";

/// The label for [`When::On`](crate::When::On) of a change of a file's length without a write.
pub const ON_RESIZE: &str = "sim.resize";

/// The label for [`When::On`](crate::When::On) of the start of a sync, of a file or a directory.
pub const ON_SYNC: &str = "sim.sync";

/// The label for [`When::On`](crate::When::On) of a rename or a removal.
pub const ON_RENAME: &str = "sim.rename";

/// The label for [`When::On`](crate::When::On) of the first disk request of a process that has restarted.
pub const ON_RECOVERY: &str = "sim.recovery";

/// A kind of disk request or answer that a plan item can wait for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Moment {
    Write,
    /// It is also a write.
    Resize,
    Sync,
    Rename,
    Recovery,
    /// Data on a connection that the node has accepted.
    Answer,
    /// The first answer after a sync.
    SyncedAnswer,
}

impl Moment {
    pub(crate) fn labelled(label: &str) -> Option<Moment> {
        [
            Moment::Write,
            Moment::Resize,
            Moment::Sync,
            Moment::Rename,
            Moment::Recovery,
            Moment::Answer,
            Moment::SyncedAnswer,
        ]
        .into_iter()
        .find(|it| it.label() == label)
    }

    pub(crate) fn label(self) -> &'static str {
        match self {
            Moment::Write => ON_WRITE,
            Moment::Resize => ON_RESIZE,
            Moment::Sync => ON_SYNC,
            Moment::Rename => ON_RENAME,
            Moment::Recovery => ON_RECOVERY,
            Moment::Answer => "sim.answer",
            Moment::SyncedAnswer => "sim.synced_answer",
        }
    }

    /// Prints a trigger: `in the 3rd sync of n1`, or `2 disk requests into the 1st recovery of any node`.
    pub(crate) fn write(self, f: &mut fmt::Formatter<'_>, nth: u32, node: Option<NodeId>, point: Point) -> fmt::Result {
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
        let noun = match self {
            Moment::Write => "write",
            Moment::Resize => "resize",
            Moment::Sync => "sync",
            Moment::Rename => "rename or removal",
            Moment::Recovery => "recovery",
            Moment::Answer => "answer",
            Moment::SyncedAnswer => "synced answer",
        };
        write_ordinal(f, nth, noun, node)
    }
}

/// Prints the trigger of a line: `after the 2nd line "saved snapshot #" of n1`.
pub(crate) fn write_line(
    f: &mut fmt::Formatter<'_>,
    template: Option<&str>,
    nth: u32,
    node: Option<NodeId>,
    point: Point,
) -> fmt::Result {
    match point {
        Point::Effects(0) | Point::AfterNs(0) => f.write_str("after"),
        Point::Effects(count) => write!(f, "{} after", requests(count)),
        Point::AfterNs(nanos) => write!(f, "{} after", Span(nanos)),
    }?;
    write_ordinal(f, nth, &template.map_or("rare line".into(), |template| format!("line {template:?}")), node)
}

fn write_ordinal(f: &mut fmt::Formatter<'_>, nth: u32, noun: &str, node: Option<NodeId>) -> fmt::Result {
    let suffix = match (nth % 100, nth % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    };
    write!(f, " the {nth}{suffix} {noun} of ")?;
    match node {
        Some(node) => write!(f, "{node}"),
        None => f.write_str("any node"),
    }
}

fn requests(count: u32) -> impl fmt::Display {
    fmt::from_fn(move |f| write!(f, "{count} disk request{}", if count == 1 { "" } else { "s" }))
}
