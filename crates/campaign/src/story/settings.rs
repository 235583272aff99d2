//! The settings of a case that have had an effect in its run.

use sim::knobs::{
    DISK_ERROR_PPM, DISK_RECOVERY_PPM, FAILED_PAGES_PPM, INSTRUMENTED, KILL_CHILD_PPM, LISTING_PPM, PREEMPTION_PPM,
    SHORT_WRITE_PPM, SIGCONT_PPM, SIGSTOP_PPM, SIGTERM_PPM, SPLIT_PPM, SPURIOUS_WAKE_PPM, TIMER_SLACK_NS,
    WAKE_ORDER_PPM,
};
use sim::labels::is_reserved;
use sim::{Case, FaultKind, Network, Outcome, SWITCHES, Spec, is_hosted};

use crate::quantity::{Percent, Quantity};
use crate::report::choices::{CHOICES, short_name};

/// Returns a title and a text for each line of the block.
pub(super) fn lines(case: &Case, outcome: &Outcome) -> Vec<(&'static str, String)> {
    let choices = Vec::from_iter(case.choices().filter_map(|(name, _)| choice(name, outcome)));
    let mut lines = random_faults(case, outcome);
    lines.extend((!choices.is_empty()).then(|| (CHOICES, choices.join(" · "))));
    lines
}

/// Returns the values that a case of a hosted program has drawn for the knobs of its scenario. A bug may need one option of a library.
pub(super) fn knobs(spec: &Spec, case: &Case) -> Option<String> {
    let drawn =
        spec.knobs.iter().filter(|it| is_hosted(spec) && !is_reserved(&it.name) && it.values.start() < it.values.end());
    let values =
        Vec::from_iter(drawn.filter_map(|knob| Some(format!("{} = {}", knob.name, case.knobs.get(&knob.name)?))));
    (!values.is_empty()).then(|| values.join(", "))
}

/// Returns the lines about the faults that come by chance, and have no item in the plan.
pub(super) fn random_faults(case: &Case, outcome: &Outcome) -> Vec<(&'static str, String)> {
    let fired = |kind| outcome.faults.get(&kind).map_or(0, |count| count.fired);
    let rate = |(kind, ppm): (FaultKind, u32)| {
        (ppm > 0 && fired(kind) > 0).then(|| format!("{} {}, {}", words(kind), Percent(ppm), times(fired(kind))))
    };
    let link = link(&case.network, fired(FaultKind::QueueOverflow));
    let network = case.network.rates().into_iter().filter_map(rate).chain(link).collect();
    let disks = [(FaultKind::TornWrite, case.disks.torn_ppm), (FaultKind::DiskDelay, case.disks.delay_ppm)];
    let lines: [(_, Vec<String>); 2] = [("network", network), ("disks", disks.into_iter().filter_map(rate).collect())];
    lines.into_iter().filter(|(_, parts)| !parts.is_empty()).map(|(title, parts)| (title, parts.join(" · "))).collect()
}

fn words(kind: FaultKind) -> &'static str {
    match kind {
        FaultKind::TornWrite => "torn writes",
        FaultKind::DiskDelay => "delayed syncs",
        _ => kind.name(),
    }
}

/// Describes the limits of a link. Its bandwidth delays each message.
fn link(network: &Network, overflows: u64) -> Option<String> {
    let Network { bandwidth_bytes_per_s: bandwidth, queue_max_bytes: queue, .. } = network;
    let full = format!(", and its queue of {queue} B overflows {}", times(overflows));
    (*bandwidth > 0).then(|| format!("a link carries {bandwidth} B/s{}", if overflows > 0 { &full } else { "" }))
}

/// Describes a choice, if it has struck.
fn choice(name: &str, outcome: &Outcome) -> Option<String> {
    let count = |label: &str| outcome.reached.get(label).copied().filter(|count| *count > 0);
    let text = match name {
        // The line about threads counts their switches.
        PREEMPTION_PPM => return count(SWITCHES).map(|_| "threads switch between system calls".to_owned()),
        INSTRUMENTED => return count(SWITCHES).map(|_| "threads switch within instrumented code".to_owned()),
        SPLIT_PPM => "TCP splits a write",
        SHORT_WRITE_PPM => "a socket accepts only a part of a write",
        SPURIOUS_WAKE_PPM => "a thread wakes without a reason",
        WAKE_ORDER_PPM => "waiting threads wake in another order",
        TIMER_SLACK_NS => "a timeout ends late",
        LISTING_PPM => "a directory lists its names in a random order",
        DISK_ERROR_PPM => "a call fails on a bad or full disk",
        DISK_RECOVERY_PPM => "a disk works again right after an error",
        FAILED_PAGES_PPM => "a restart finds the pages of a failed sync",
        SIGTERM_PPM => "a stop begins with SIGTERM",
        KILL_CHILD_PPM => "a stop kills only a child process",
        SIGSTOP_PPM => "a pause leaves the kernel running",
        SIGCONT_PPM => "a pause ends with SIGCONT",
        other => short_name(other),
    };
    Some(format!("{text}, {}", times(count(name)?)))
}

fn times(count: u64) -> String {
    if count == 1 { "once".to_owned() } else { format!("{} times", Quantity(count)) }
}
