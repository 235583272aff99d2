//! Follows one response of MySQL. No packet marks its end, so the command and the earlier packets must tell it.

use super::mysql_wire::{self as wire, Capabilities, END, OK, PAYLOAD_MAX};
use super::text::{TEXT_MAX, shown};

/// The first byte of the server's request for a file of the client.
const LOCAL_FILE: u8 = 0xfb;

/// What the server sends next.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// Any packets of a plugin, and then `OK`.
    Login,
    /// `OK`, or the beginning of a result set.
    Result,
    Columns {
        left: u64,
    },
    /// The `EOF` before the rows.
    EndOfColumns,
    Rows {
        count: u64,
    },
    /// The id of a prepared statement, and then the definitions of its parameters and columns.
    Statement,
    Definitions {
        left: u64,
    },
    /// One packet of plain text.
    Text,
}

/// What a packet tells.
pub(super) enum Step {
    Continues,
    AsksForFile,
    Prepared {
        id: u32,
        has_parameters: bool,
        is_last: bool,
    },
    /// The end of one result. A few have no status.
    Done {
        text: String,
        status: Option<Status>,
    },
    Failed {
        code: u16,
        text: String,
    },
}

/// The flags of a session.
#[derive(Clone, Copy, Default)]
pub(super) struct Status(u64);

impl Status {
    pub(super) fn is_in_transaction(self) -> bool {
        self.0 & 0x01 != 0
    }

    pub(super) fn without_transaction(self) -> Status {
        Status(self.0 & !0x01)
    }

    pub(super) fn is_autocommit(self) -> bool {
        self.0 & 0x02 != 0
    }

    pub(super) fn has_more_results(self) -> bool {
        self.0 & 0x08 != 0
    }

    fn has_cursor(self) -> bool {
        self.0 & 0x40 != 0
    }
}

impl Step {
    pub(super) fn of_error(payload: &[u8]) -> Option<Step> {
        let (code, message) = wire::error(payload)?;
        Some(Step::Failed { code, text: format!("ERROR {code}: {}", shown(message, TEXT_MAX)) })
    }

    fn done(text: String, status: Status) -> Step {
        Step::Done { text, status: Some(status) }
    }
}

impl Stage {
    /// Takes the beginning of a payload with its whole length. Returns none if it does not fit.
    pub(super) fn take(&mut self, payload: &[u8], len: usize, capabilities: Capabilities) -> Option<Step> {
        if let Some(failed) = Step::of_error(payload) {
            return Some(failed);
        }
        let has_eof = !capabilities.has(Capabilities::DEPRECATE_EOF);
        let after_columns = if has_eof { Stage::EndOfColumns } else { Stage::Rows { count: 0 } };
        let end = || if has_eof { status_of_eof(payload) } else { Some(ok(payload)?.1) };
        let (next, step) = match (*self, payload.first().copied()) {
            (Stage::Login, Some(OK)) => (*self, Step::done("ready".to_owned(), ok(payload)?.1)),
            (Stage::Login, _) => (*self, Step::Continues),
            (Stage::Result, Some(OK)) => {
                let (count, status) = ok(payload)?;
                (*self, Step::done(if count == 0 { "OK".to_owned() } else { format!("OK, {}", rows(count)) }, status))
            }
            (Stage::Result, Some(END)) => (*self, Step::done("OK".to_owned(), end()?)),
            (Stage::Result, Some(LOCAL_FILE)) => (*self, Step::AsksForFile),
            (Stage::Result, _) => match wire::definition_count(payload)? {
                0 => (after_columns, Step::Continues),
                left => (Stage::Columns { left }, Step::Continues),
            },
            (Stage::Columns { left: ..=1 }, _) => (after_columns, Step::Continues),
            (Stage::Columns { left }, _) => (Stage::Columns { left: left - 1 }, Step::Continues),
            (Stage::EndOfColumns, _) => match status_of_eof(payload)? {
                status if status.has_cursor() => (Stage::Result, Step::done("a cursor".to_owned(), status)),
                _ => (Stage::Rows { count: 0 }, Step::Continues),
            },
            // A row begins with the same byte only if its first value has 16 MiB.
            (Stage::Rows { count }, Some(END)) if len < PAYLOAD_MAX => (Stage::Result, Step::done(rows(count), end()?)),
            (Stage::Rows { count }, _) => (Stage::Rows { count: count.saturating_add(1) }, Step::Continues),
            (Stage::Statement, _) => {
                let rest = &mut payload.strip_prefix(&[OK])?;
                let (id, columns, parameters) = (wire::fixed(rest, 4)?, wire::fixed(rest, 2)?, wire::fixed(rest, 2)?);
                let packets = |count: u64| count + u64::from(count > 0 && has_eof);
                // A filler and the warnings precede the byte by which MySQL leaves the definitions out.
                let left = if matches!(rest, [_, _, _, 0]) { 0 } else { packets(columns) + packets(parameters) };
                let step = Step::Prepared { id: id as u32, has_parameters: parameters > 0, is_last: left == 0 };
                (Stage::Definitions { left }, step)
            }
            (Stage::Definitions { left: ..=1 } | Stage::Text, _) => {
                (*self, Step::Done { text: "OK".to_owned(), status: None })
            }
            (Stage::Definitions { left }, _) => (Stage::Definitions { left: left - 1 }, Step::Continues),
        };
        *self = next;
        Some(step)
    }
}

/// Returns the affected rows and the status.
fn ok(payload: &[u8]) -> Option<(u64, Status)> {
    let rest = &mut payload.get(1..)?;
    let (count, _last_id) = (wire::integer(rest)?, wire::integer(rest)?);
    Some((count, Status(wire::fixed(rest, 2)?)))
}

fn status_of_eof(payload: &[u8]) -> Option<Status> {
    wire::fixed(&mut payload.strip_prefix(&[END])?.get(2..)?, 2).map(Status)
}

fn rows(count: u64) -> String {
    format!("{count} row{}", if count == 1 { "" } else { "s" })
}
