//! Shows an operation in two columns: without the fault, and with it.

use programs::host::transcript::{Call, Transcript};
use sim::sweep::Purpose;

use super::operation::{Damage, Disturbance, Operation};
use super::resource::Resource;

/// Two columns fit into a terminal of 120.
pub(super) const WIDTH: usize = 57;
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
    pub(super) fn lines(&self, calm: &Transcript, disturbed: &Transcript) -> Vec<String> {
        let (left, right) = (self.parts(calm, None), self.parts(disturbed, Some(self.fault)));
        let mut rows = vec![("without the fault", "with the fault")];
        for part in 0..left.len().max(right.len()) {
            let [left, right] = [&left, &right].map(|side| side.get(part).map_or(&[][..], Vec::as_slice));
            let cell = |side, row| <[String]>::get(side, row).map_or("", String::as_str);
            rows.extend((0..left.len().max(right.len())).map(|row| (cell(left, row), cell(right, row))));
        }
        let width = rows.iter().map(|(left, _)| left.len()).max().unwrap_or(0);
        let request = self.request.map(|it| clipped(&disturbed.calls[it].text, 2 * WIDTH));
        let rows = rows.iter().map(|(left, right)| format!("{left:width$} | {right}").trim_end().to_owned());
        request.into_iter().chain(rows).collect()
    }

    /// Returns the lines of one column, in parts that begin in the same row in both.
    fn parts(&self, transcript: &Transcript, fault: Option<Disturbance>) -> Vec<Vec<String>> {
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
            [calls(&own, self.fault.call, fault), vec![response(request)]]
        };
        let mut parts = Vec::from(operation(request, fault));
        match (self.resource, transcript.samples.first().zip(transcript.samples.last()), transcript.sent.last()) {
            (Some(Resource::Pool), _, Some(last)) => {
                parts.push(vec![format!("the last of {} such requests:", transcript.sent.len())]);
                parts.extend(operation(*last, None));
            }
            (Some(resource), Some((first, last)), _) => {
                let (name, count) = (resource.name(), transcript.sent.len());
                parts.push(vec![format!(
                    "{name}: {}, and {} after {count} such requests",
                    resource.of(first),
                    resource.of(last)
                )]);
            }
            (.., Some(retry)) => {
                parts.push(vec!["the same request again:".to_owned()]);
                parts.extend(operation(*retry, None));
            }
            _ => {}
        }
        parts
    }
}

pub(super) fn response(request: &Call) -> String {
    match &request.end {
        Some(end) if end.status.is_some() => clipped(&format!("-> {}", end.text), WIDTH),
        Some(_) => "-> closes the connection".to_owned(),
        None => "-> no response".to_owned(),
    }
}

/// `struck` is the position of the call that gets the fault in one of the columns.
fn calls(all: &[(usize, &Call)], struck: usize, fault: Option<Disturbance>) -> Vec<String> {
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
    let mut lines = Vec::from_iter(
        shown.iter().skip(first).take(2 * CALLS_MAX).map(|(position, call)| line(call, damage(*position))),
    );
    let others = all.iter().filter(|(_, it)| it.purpose != Purpose::Handshake).count().saturating_sub(lines.len());
    lines.extend((others > 0).then(|| format!("  and {others} other requests")));
    lines
}

fn line(call: &Call, damage: Option<Damage>) -> String {
    let response = result(call);
    let result = match damage {
        None => response,
        Some(Damage::LostRequest) => "[request lost]".to_owned(),
        Some(Damage::Refusal) => format!("{response} [injected]"),
        Some(Damage::LostResponse | Damage::Silence) => format!("{response} [response lost]"),
        Some(Damage::Delay) => format!("{response} [late]"),
        Some(Damage::Kill) => "[killed]".to_owned(),
        Some(Damage::BusyDatabase) => "[locked]".to_owned(),
        Some(Damage::FullDisk) => "[disk full]".to_owned(),
    };
    statement(&call.text, &result)
}

pub(super) fn result(call: &Call) -> String {
    let Some(end) = call.end.as_ref().filter(|end| end.status.is_some()) else { return "no response".to_owned() };
    let keys = call.objects.iter().map(String::as_str).filter(|_| end.is_of_redis && call.purpose != Purpose::Write);
    clipped(&campaign::masked_value(keys, &end.text), RESULT_MAX)
}

/// Returns the line of a call, which fits into a column.
pub(super) fn statement(text: &str, result: &str) -> String {
    format!("  {} -> {result}", clipped(&masked(text), WIDTH - "   -> ".len() - result.len()))
}

/// A secret that the printer masked would shift the columns, and one that is clipped first would show in part.
pub(super) fn masked(text: &str) -> String {
    campaign::masked_value(std::iter::empty(), text)
}

pub(super) fn clipped(text: &str, len_max: usize) -> String {
    if text.len() <= len_max {
        text.to_owned()
    } else {
        format!("{}...", &text[..text.floor_char_boundary(len_max - 3)])
    }
}
