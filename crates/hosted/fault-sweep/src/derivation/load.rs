//! The operations of the clients in a variant.

use std::ops::Range;

use sim::{ClientLoad, Time};

/// During the fault, the gap between two operations is at least this part of their distance from its start or its end.
const THINNING: u32 = 4;

/// Removes the operations that are planned for the time after the heal, and most of those in the middle of a long fault.
pub(super) fn thin_load(load: &mut ClientLoad, fault: &Range<Time>, heal: Time) {
    if let Some((&end, _)) = load.starts_ns.iter().find(|(_, start)| **start >= heal) {
        load.operations = end;
        load.starts_ns.split_off(&end);
        load.omitted.retain(|ordinal| *ordinal < end);
    }
    let mut last = fault.start;
    let thinned = load.starts_ns.extract_if(.., |_, start| {
        let is_close =
            fault.contains(start) && (*start - last) * THINNING < (*start - fault.start).min(fault.end - *start);
        last = if is_close { last } else { *start };
        is_close
    });
    load.omitted.extend(thinned.map(|(ordinal, _)| ordinal));
    load.omitted.sort_unstable();
}

/// Replaces the operations after the start of a period by this many within it. A calm run has too few for a repeated fault.
pub(super) fn renew_load(load: &mut ClientLoad, period: &Range<Time>, count: u32) {
    // A script keeps its own pace.
    if load.starts_ns.is_empty() {
        return;
    }
    thin_load(load, &(period.start..period.start), period.start.plus_nanos(1));
    let gap = (period.end.max(period.start) - period.start) / (count + 1);
    load.starts_ns.extend((load.operations..).zip((1..=count).map(|number| period.start + gap * number)));
    load.operations += count;
}
