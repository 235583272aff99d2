//! Shows an operation in two columns: without the fault, and with it.

use campaign::figure::{COLUMN_WIDTH, Cell, Figure, clipped};
use programs::host::transcript::{Call, Transcript};
use sim::sweep::Purpose;

use super::operation::{Damage, Disturbance, Operation};
use super::resource::Resource;

const RESULT_MAX: usize = 18;

/// An operation with more requests shows only its writes and the fault, and at most twice as many of these.
const CALLS_MAX: usize = 8;

pub(super) struct SideBySide {
    /// The position of the operation's own request. Without one, it shows the requests of the caller from the fault to `last`.
    pub(super) request: Option<usize>,
    pub(super) fault: Disturbance,
    pub(super) last: usize,
    /// What has leaked.
    pub(super) resource: Option<Resource>,
}

impl SideBySide {
    pub(super) fn figures(&self, calm: &Transcript, disturbed: &Transcript) -> Vec<Figure> {
        let (left, right) = (self.parts(calm, None), self.parts(disturbed, Some(self.fault)));
        let mut rows = Vec::new();
        for part in 0..left.len().max(right.len()) {
            let sides = [&left, &right].map(|side| side.get(part).map_or(&[][..], Vec::as_slice));
            let cells = |row: usize| sides.map(|side| side.get(row).cloned().unwrap_or_default());
            rows.extend((0..sides[0].len().max(sides[1].len())).map(cells));
        }
        let request = self.request.map(|it| Figure::Text(clipped(&disturbed.calls[it].text, 2 * COLUMN_WIDTH)));
        let headings = ["without the fault", "with the fault"].map(str::to_owned);
        request.into_iter().chain([Figure::Columns { headings, rows }]).collect()
    }

    /// Returns the cells of one column, in parts that begin in the same row in both.
    fn parts(&self, transcript: &Transcript, fault: Option<Disturbance>) -> Vec<Vec<Cell>> {
        let all = &transcript.calls;
        let Some(request) = self.request else {
            let own =
                all.iter().enumerate().skip(self.fault.call).filter(|(_, it)| it.caller == all[self.fault.call].caller);
            let own = own
                .enumerate()
                .take_while(|(count, (position, _))| if fault.is_some() { *position <= self.last } else { *count < 2 });
            return vec![calls(&Vec::from_iter(own.map(|(_, call)| call)), self.fault.call, fault)];
        };
        let operation = |position: usize, fault| {
            let Operation { request, calls: own, .. } = Operation::at(all, position);
            [calls(&own, self.fault.call, fault), vec![Cell::Response(response(request))]]
        };
        let mut parts = Vec::from(operation(request, fault));
        match (self.resource, transcript.samples.first().zip(transcript.samples.last()), transcript.sent.last()) {
            (Some(Resource::Pool), _, Some(last)) => {
                parts.push(vec![Cell::Note(format!("the last of {} such requests:", transcript.sent.len()))]);
                parts.extend(operation(*last, None));
            }
            (Some(resource), Some((first, last)), _) => {
                let (name, count) = (resource.name(), transcript.sent.len());
                let (first, last) = (resource.of(first), resource.of(last));
                parts.push(vec![Cell::Note(format!("{name}: {first}, and {last} after {count} such requests"))]);
            }
            (.., Some(retry)) => {
                parts.push(vec![Cell::Note("the same request again:".to_owned())]);
                parts.extend(operation(*retry, None));
            }
            _ => {}
        }
        parts
    }
}

pub(super) fn response(request: &Call) -> String {
    match &request.end {
        Some(end) if end.status.is_some() => clipped(&end.text, COLUMN_WIDTH - "-> ".len()),
        Some(_) => "closes the connection".to_owned(),
        None => "no response".to_owned(),
    }
}

/// `struck` is the position of the call that gets the fault in one of the columns.
fn calls(all: &[(usize, &Call)], struck: usize, fault: Option<Disturbance>) -> Vec<Cell> {
    let damage = |position: usize| fault.filter(|it| it.call == position).map(|it| it.damage);
    let least = if all.iter().filter(|(_, it)| it.purpose != Purpose::Handshake).count() > CALLS_MAX {
        Purpose::Write
    } else {
        Purpose::Other
    };
    let is_shown =
        |(position, call): &&(usize, &Call)| call.purpose <= least || !call.writes().is_empty() || *position == struck;
    let shown = Vec::from_iter(all.iter().filter(is_shown));
    // That call must be among them, and in the same row of both columns.
    let first = shown.iter().position(|(position, _)| *position == struck).map_or(0, |at| at.saturating_sub(CALLS_MAX));
    let mut cells = Vec::from_iter(
        shown.iter().skip(first).take(2 * CALLS_MAX).map(|(position, call)| cell(call, damage(*position))),
    );
    let others = all.iter().filter(|(_, it)| it.purpose != Purpose::Handshake).count().saturating_sub(cells.len());
    cells.extend((others > 0).then(|| Cell::Note(format!("  and {others} other requests"))));
    cells
}

fn cell(call: &Call, damage: Option<Damage>) -> Cell {
    let Some(damage) = damage else { return statement(&call.text, result(call), None) };
    let (has_result, mark) = match damage {
        Damage::LostRequest => (false, "request lost"),
        Damage::Refusal => (true, "injected"),
        Damage::LostResponse | Damage::Silence => (true, "response lost"),
        Damage::Delay => (true, "late"),
        Damage::Kill => (false, "killed"),
        Damage::BusyDatabase => (false, "locked"),
        Damage::FullDisk => (false, "disk full"),
    };
    statement(&call.text, if has_result { result(call) } else { String::new() }, Some(mark))
}

pub(super) fn result(call: &Call) -> String {
    let Some(end) = call.end.as_ref().filter(|end| end.status.is_some()) else { return "no response".to_owned() };
    let keys = call.objects.iter().map(String::as_str).filter(|_| end.is_of_redis && call.purpose != Purpose::Write);
    clipped(&campaign::masked_value(keys, &end.text), RESULT_MAX)
}

pub(super) fn statement(text: &str, result: String, mark: Option<&'static str>) -> Cell {
    Cell::Call { text: masked(text), result, mark }
}

/// A secret that the printer masked would shift the columns, and one that is clipped first would show in part.
pub(super) fn masked(text: &str) -> String {
    campaign::masked_value(std::iter::empty(), text)
}
