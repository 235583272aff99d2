//! The statements of both requests, in two columns.

use campaign::figure::{Cell, Figure};
use sim::Time;

use super::Story;
use crate::Application;
use crate::operations::races::interleaving::{Interleaving, Step};
use crate::operations::races::verdict::{BugKind, is_deadlock};
use crate::operations::races::work::{end_of, writes};
use crate::operations::side_by_side::{masked, response, result, statement};

/// A run with more accesses shows only those that matter, and at most twice as many of these.
const STEPS_MAX: usize = 16;

impl Story<'_> {
    /// Returns the accesses of both sides in their order, each in its column.
    pub(super) fn columns(&self, application: &Application) -> Vec<Figure> {
        let Story { steps: Interleaving(steps), hold, .. } = self;
        // A request that fails without a failed statement has not expected its last result.
        let last = steps.iter().rposition(|it| self.bug.kind == BugKind::Error && it.side == self.late);
        let matters = |(position, step): &(usize, &Step<'_>)| {
            let is_marked = [self.stale, last].contains(&Some(*position));
            steps.len() <= STEPS_MAX || writes(step.call) || !step.call.has_succeeded() || is_marked
        };
        let mut shown = Vec::from_iter(steps.iter().enumerate().filter(matters));
        // A loop would push out the other column.
        shown.dedup_by(|(position, step), (_, earlier)| {
            let is_plain = self.stale != Some(*position) && step.call.has_succeeded();
            steps.len() > STEPS_MAX && is_plain && (step.side, &step.call.name) == (earlier.side, &earlier.call.name)
        });
        let first = shown.iter().position(|(at, it)| self.stale == Some(*at) || it.call.time >= hold.from).unwrap_or(0);
        let (head, rest) =
            shown[first.saturating_sub(STEPS_MAX / 4)..].split_at((first.min(STEPS_MAX / 4) + 1).min(shown.len()));
        // The writes around the release of the hold tell most.
        let cut =
            rest.len().saturating_sub(2 * STEPS_MAX).min(rest.iter().filter(|it| it.1.call.time < hold.until).count());
        let shown = Vec::from_iter(head.iter().chain(rest.iter().skip(cut).take(2 * STEPS_MAX)));
        let cell = |(position, Step { side, call }): &&(usize, &Step<'_>)| {
            let has_waited = call.time < hold.until && end_of(call) >= hold.until;
            let mark = match () {
                _ if self.stale == Some(*position) => Some("stale"),
                _ if is_deadlock(call) => Some("deadlock"),
                _ => has_waited.then_some("waits"),
            };
            let host = (call.caller != hold.node).then(|| application.layout.host_name(call.caller) + ": ");
            (call.time, *side, statement(&(host.unwrap_or_default() + &call.text), result(call), mark))
        };
        let mut cells = Vec::from_iter(shown.iter().map(cell));
        for (side, request) in self.bug.trial.served.iter().map(|it| &it.request).enumerate() {
            let time = request.end.as_ref().map_or(Time::MAX, |end| end.time);
            cells.push((time, side, Cell::Response(response(request))));
        }
        cells.sort_by_key(|(time, ..)| *time);
        let row = |(time, side, cell)| match side {
            0 => [cell, Cell::Empty],
            _ if (hold.from..hold.until).contains(&time) => [Cell::Held, cell],
            _ => [Cell::Empty, cell],
        };
        let rival = self.bug.trial.served.get(1).map_or("its job", |it| &it.request.text);
        let columns = Figure::Columns {
            headings: [&self.request(0).text, rival].map(masked),
            rows: cells.into_iter().map(row).collect(),
        };
        let hidden = (steps.len() > shown.len()).then(|| format!("and {} other statements", steps.len() - shown.len()));
        [columns].into_iter().chain(hidden.map(Figure::Text)).collect()
    }
}
