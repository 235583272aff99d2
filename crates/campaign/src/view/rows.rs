//! The rows of a page.

use serde::Serialize;
use sim::{Event, Record, Remark, Time};

/// The records, as columns. Columns are smaller and faster to read than objects.
#[derive(Default, Serialize)]
pub(super) struct Rows {
    /// The number of the event, as the difference to the row before.
    event: Vec<u64>,
    /// The time, as the difference to the row before.
    time_ns: Vec<u64>,
    /// The process; -1 for the whole cluster.
    lane: Vec<i32>,
    kind: Vec<Kind>,
    pub(super) text: Vec<u32>,
    /// For the first row of an event, the events that caused it; otherwise 0.
    scheduled: Vec<u64>,
    previous: Vec<u64>,
    /// The position of the record in the run.
    #[serde(skip)]
    pub(super) record: Vec<u64>,
    #[serde(skip)]
    last: (u64, u64),
}

/// The kind of a row, as its position in the list of kinds in `run.js`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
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
    /// It stands for events that are left out.
    Cut,
}

impl Serialize for Kind {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u8(*self as u8)
    }
}

impl Rows {
    pub(super) fn len(&self) -> u32 {
        self.event.len() as u32
    }

    /// Adds a row for the record at this position of the run. `moment` is its event and its time.
    pub(super) fn push(
        &mut self,
        record: u64,
        moment: (u64, Time),
        lane: i32,
        kind: Kind,
        text: u32,
        causes: [u64; 2],
    ) -> u32 {
        let row = self.len();
        let now = (moment.0, moment.1.as_nanos());
        self.event.push(now.0 - self.last.0);
        self.time_ns.push(now.1 - self.last.1);
        self.last = now;
        self.record.push(record);
        self.lane.push(lane);
        self.kind.push(kind);
        self.text.push(text);
        self.scheduled.push(causes[0]);
        self.previous.push(causes[1]);
        row
    }
}

pub(super) fn kind(record: &Record) -> Kind {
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
        Event::Plan(_) | Event::Remark(Remark::Delay { .. }) => Kind::Fault,
        _ => Kind::Note,
    }
}
