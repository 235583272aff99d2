//! The formats of files. The content decides, and never the name.
//!
//! | module | content |
//! |---|---|
//! | `text` | encodings and line ends |
//! | `line` | an event as a line of `history.txt` or of a log |
//! | `edn`, `json` | an event as a record |
//! | `record` | the fields of a record |

mod edn;
mod json;
mod line;
mod record;
mod text;

pub(crate) use self::edn::whole_value;
use self::record::Record;
#[cfg(test)]
pub(crate) use self::text::decode;
pub(crate) use self::text::load;
use crate::error::{Cause, Error, SIZE_MAX, Syntax};
use crate::event::{Dialect, Event};
use crate::place::Place;

/// The events of clients in a text. It ends after the first error.
#[derive(Clone)]
pub(crate) struct Events<'a> {
    rest: &'a str,
    layout: Layout,
    /// The place of `rest`, and the number of events so far.
    here: Place,
    /// The closing bracket of the list around the events, and the place of the opening one.
    list: Option<(u8, Place)>,
    /// The last line of the last record, whether it was an event or not.
    last_line: u32,
    /// Whether an event was a record with Jepsen's names. Such a file has no lines of a log.
    has_maps: bool,
    /// The number of lines that are neither blank nor part of a client's event.
    pub(crate) skipped: u64,
    /// Whether a line has several events. Then lines do not tell events apart.
    pub(crate) is_crowded: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    /// Maps of EDN or objects of JSON, one after another or in a list.
    Records,
    /// An event is a line with Jepsen's logger. Other lines can quote events: the analysis at the end does.
    Log,
    /// An event is a bare line.
    Table,
}

impl<'a> Events<'a> {
    pub(crate) fn new(text: &'a str) -> Events<'a> {
        let here = Place { number: 0, line: 1, column: 1 };
        let events = Events {
            rest: text,
            layout: Layout::Records,
            here,
            list: None,
            last_line: 0,
            has_maps: false,
            skipped: 0,
            is_crowded: false,
        };
        let layout = if events.clone().begins_with_record() {
            Layout::Records
        } else if text
            .lines()
            .filter_map(line::logged)
            .any(|message| !matches!(line::parse(message), Ok(Record::Other)))
        {
            Layout::Log
        } else {
            Layout::Table
        };
        Events { layout, ..events }
    }

    /// A log can begin with a bracket too: `[main] INFO`.
    fn begins_with_record(mut self) -> bool {
        self.skip_space();
        if self.rest.starts_with(['[', '(']) {
            self.advance(1);
            self.skip_space();
        }
        self.rest.is_empty() || self.rest.starts_with(['{', '#', ']', ')'])
    }

    fn next_event(&mut self) -> Result<Option<Event>, Error> {
        loop {
            self.skip_space();
            let is_first = self.last_line < self.here.line;
            let place = Place {
                number: self.here.number + 1,
                column: if is_first { 0 } else { self.here.column },
                ..self.here
            };
            let (record, len) = match (self.rest.bytes().next(), self.list) {
                (None, None) => return Ok(None),
                (None, Some((_, opened))) => {
                    return Err(Cause::OpenList.at(opened));
                }
                (Some(_), _) if self.layout != Layout::Records => self.line(),
                (Some(open @ (b'[' | b'(')), None) => {
                    self.list = Some((if open == b'[' { b']' } else { b')' }, place));
                    self.advance(1);
                    continue;
                }
                (Some(byte), Some((close, _))) if byte == close => {
                    self.list = None;
                    self.advance(1);
                    continue;
                }
                (Some(b'{' | b'#'), _) => self.record(),
                (Some(_), _) => self.line(),
            }
            .map_err(|cause| cause.at(place))?;
            let is_map = self.rest.starts_with(['{', '#']);
            self.advance(len);
            self.last_line = self.here.line;
            match record {
                Record::Event(event) => {
                    self.here.number = place.number;
                    self.has_maps |= is_map && event.dialect == Dialect::Jepsen;
                    self.is_crowded |= !is_first;
                    return Ok(Some(Event { place, ..event }));
                }
                Record::Heading => {}
                Record::Other => self.skipped += u64::from(self.here.line - place.line) + 1,
            }
        }
    }

    /// Reads a record, and returns it with its length.
    fn record(&self) -> Result<(Record, usize), Cause> {
        let text = &self.rest[..self.rest.floor_char_boundary(SIZE_MAX)];
        if let Some(discarded) = text.strip_prefix("#_") {
            return Ok((Record::Other, "#_".len() + edn::value(discarded)?.1));
        }
        let is_json = text.strip_prefix('{').is_some_and(|fields| fields.trim_start().starts_with('"'));
        let parse = if is_json { json::fields } else { edn::fields };
        let (fields, len) = parse(text).map_err(|syntax| {
            // A line without its end swallows the next ones, so the parser would blame one of these.
            let (line, after) = text.split_once('\n').unwrap_or((text, ""));
            let is_last = after.trim_start().is_empty() && text.len() == self.rest.len();
            match (syntax, parse(line)) {
                (_, Err(Syntax::Cut)) if is_last || after.trim_start().starts_with('{') => Syntax::CutAtLineEnd,
                (Syntax::Cut, _) if text.len() < self.rest.len() => Syntax::Large,
                (syntax, _) => syntax,
            }
        })?;
        Ok((fields.into_record()?, len))
    }

    /// Reads the rest of a line, and returns it with its length.
    fn line(&self) -> Result<(Record, usize), Cause> {
        let text = self.rest.lines().next().unwrap_or_default();
        if text.len() > SIZE_MAX {
            return Err(Syntax::Large.into());
        }
        // Format 1 lets lines of JSON and lines of a log alternate.
        let record = match (self.layout, line::logged(text)) {
            _ if json::is_ours(text) => return self.record(),
            (Layout::Table, _) => line::parse_bare(text)?,
            (Layout::Log, None) => Record::Other,
            (Layout::Log, Some(message)) => line::parse(message)?,
            (Layout::Records, Some(message)) if !self.has_maps => line::parse(message)?,
            (Layout::Records, _) if !self.has_maps && text.to_ascii_lowercase().contains("jepsen") => Record::Other,
            (Layout::Records, _) => {
                return Err(Cause::unexpected("an event as a map of EDN or an object of JSON", text));
            }
        };
        Ok((record, text.len()))
    }

    /// Skips blanks, commas and comments.
    fn skip_space(&mut self) {
        loop {
            let rest = self.rest.trim_start_matches(|letter: char| letter.is_whitespace() || letter == ',');
            self.advance(self.rest.len() - rest.len());
            let line = || rest.lines().next().unwrap_or_default();
            // `#` also begins the tag of a record: `#jepsen.history.Op{`.
            let is_hash = rest
                .strip_prefix('#')
                .is_some_and(|after| !after.starts_with(|next: char| next.is_alphabetic() || next == '_'));
            if !(rest.starts_with(';') || rest.starts_with("//") || is_hash) {
                return;
            }
            self.skipped += u64::from(self.last_line < self.here.line);
            self.advance(line().len());
        }
    }

    fn advance(&mut self, len: usize) {
        let (passed, rest) = self.rest.split_at(len);
        let mut line_start = 0;
        for end in memchr::memchr_iter(b'\n', passed.as_bytes()) {
            (self.here.line, self.here.column, line_start) = (self.here.line + 1, 1, end + 1);
        }
        self.here.column += (len - line_start) as u32;
        self.rest = rest;
    }
}

impl Iterator for Events<'_> {
    type Item = Result<Event, Error>;

    fn next(&mut self) -> Option<Result<Event, Error>> {
        self.next_event().inspect_err(|_| (self.rest, self.list) = ("", None)).transpose()
    }
}
