//! The order of the passes, and their effort. Cheap passes come first, and passes that shorten all later runs.

use super::edit::Best;
use super::pass::Pass;
use super::size::READABLE_FAULTS;
use sim::{Case, PlanStyle};

/// A list of passes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Round {
    /// Cuts off the end of the run and removes large parts, in a few dozen runs. A slow program may get no more.
    Sketch,
    /// The sketch for a few long faults after a warm-up. Such a run takes minutes of virtual time, so it first gets shorter.
    LongSketch,
    /// Has all passes, and retries edits under other salts.
    Thorough,
    /// Has only the passes that often succeed after a small change, and no retries.
    Plain,
    /// Checks that each remaining choice, version, node and fault is necessary, after too many fruitless runs.
    Last,
}

/// The maximum number of events in the retries of one edit.
const RETRIED_EVENTS_MAX: u64 = 50_000;

/// The maximum number of retries of one edit if a single node meets few faults.
const SINGLE_NODE_RETRIES_MAX: u32 = 2;

impl Round {
    /// Returns the first round for a case.
    pub(super) fn sketch_of(case: &Case) -> Round {
        let is_long =
            matches!(case.settings.style, Some(PlanStyle::Long | PlanStyle::Heavy)) && case.warm_up().is_some();
        if is_long { Round::LongSketch } else { Round::Sketch }
    }

    pub(super) fn is_sketch(self) -> bool {
        matches!(self, Round::Sketch | Round::LongSketch)
    }

    /// Returns the passes, in order.
    pub(super) fn passes(self) -> &'static [Pass] {
        use Pass::*;
        match self {
            Round::Sketch => {
                &[Idle, Choices, Calm, OneKind, Latest, Kinds, Items, Earlier, Idle, Clients, First, NoSwitches]
            }
            Round::LongSketch => &[Excerpt, Idle, Items, Calm, Earlier, Idle, Choices, Clients, First, NoSwitches],
            Round::Thorough => &[
                Idle,
                Splices,
                Choices,
                Versions,
                NoSwitches,
                Kinds,
                Latency,
                Recent,
                Nodes,
                Clients,
                Sooner,
                Items,
                Alone,
                Earlier,
                First,
                Triggers,
                Operations,
                Fates,
                StatedFates,
                Numbers,
                Knobs,
                Latencies,
                StatedLatencies,
                Salts,
                OtherSwitches,
                Switches,
                Probes,
            ],
            Round::Plain => &[
                Idle,
                Choices,
                Kinds,
                Nodes,
                Clients,
                Items,
                Triggers,
                Operations,
                Numbers,
                Salts,
                OtherSwitches,
                Switches,
            ],
            Round::Last => &[Choices, Versions, Kinds, Nodes, Items],
        }
    }

    /// Returns the limit for the [retries](Pass::retries) of a pass that begins with this case.
    pub(super) fn retries_max(self, pass: Pass, best: &Best) -> u32 {
        let (Some(size), Some(outcome)) = (best.size(), &best.outcome) else { return 0 };
        // Long runs get fewer retries, because a later round repeats them with shorter runs.
        let by_length = u32::try_from(RETRIED_EVENTS_MAX / outcome.events.max(1)).unwrap_or(u32::MAX).max(1);
        match self {
            _ if pass == Pass::OtherSwitches => by_length,
            _ if pass == Pass::Excerpt && best.fails_before_heal() == Some(true) => u32::MAX,
            Round::Sketch | Round::LongSketch | Round::Plain | Round::Last => u32::from(pass == Pass::Operations),
            // Salts mostly decide the races between nodes.
            Round::Thorough if size.nodes == 1 && size.faults <= READABLE_FAULTS => SINGLE_NODE_RETRIES_MAX,
            Round::Thorough if pass == Pass::Recent => u32::MAX,
            Round::Thorough => by_length,
        }
    }
}
