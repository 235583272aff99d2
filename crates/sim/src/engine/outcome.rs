//! The result of a run.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::case::model::{Cue, Learned, Plan, Trigger};
use crate::case::parts::{Fate, FaultKind, ItemOutcome, Target};
use crate::judge::caveats::Caveats;
use crate::judge::finding::Finding;
use crate::judge::property::{Evaluated, Recovery};
use crate::vocabulary::{Digest, NodeId, OperationId, Time};

/// The result of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// The end of the run.
    pub end: End,
    /// The rolling hash of all events.
    pub digest: Digest,
    /// The number of events.
    pub events: u64,
    /// The virtual time at the end.
    pub time: Time,
    /// The moment from which the times of the plan count: the end of the [warm-up](crate::Case::warm_up), or else 0.
    pub plan_origin: Time,
    /// The length of the longest outage, in a run of hosted programs.
    pub longest_outage: Option<Duration>,
    /// The template and the occurrence of the line of output that has set an item off, by the id of the item.
    pub trigger_lines: BTreeMap<u32, (String, u32)>,
    /// What qualifies the end.
    pub caveats: Caveats,
    /// The outcome of each plan item, in the order of the plan. A misread has fired once its trap is set.
    pub items: Vec<ItemOutcome>,
    /// For each plan item the process of its trigger fact, in the order of the plan.
    pub subjects: Vec<Option<NodeId>>,
    /// The fates of messages, if [requested](crate::RunOptions::fates).
    pub fates: Option<Fates>,
    /// The starts of operations, by their client's clock. They are recorded together with the fates.
    pub starts: BTreeMap<OperationId, Time>,
    /// The numbers of struck and withheld faults by kind. A misread counts when a boot reads the wrong data.
    pub faults: BTreeMap<FaultKind, FaultCount>,
    /// The number of facts by label. The numbers of client operations and replies are `invoked` and `responded`.
    pub counts: BTreeMap<&'static str, u64>,
    /// The activity that faults could affect.
    pub activity: Activity,
    /// The number of visits to each label of [`Io::reached`](crate::Io::reached) and [`Io::count`](crate::Io::count).
    pub reached: BTreeMap<&'static str, u64>,
    /// The properties with the number of their evaluations.
    pub properties: Vec<Evaluated>,
    /// The recovery time of each liveness property. It is empty unless all of them hold.
    pub recoveries: Vec<Recovery>,
    /// What it has found out, without what its case had.
    pub learned: Learned,
    /// The healed nodes.
    pub core: Option<Vec<NodeId>>,
}

/// The activity of processes that faults can affect.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Activity {
    /// Sent messages, including lost ones.
    pub messages: u64,
    /// Requests to disks.
    pub disk_requests: u64,
    /// Operations invoked while another client waited for a reply.
    pub overlapping: u64,
}

/// The fates of messages in the network, except for those decided by plan items.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fates {
    /// The messages struck by a fault, with their fates, in the order of sending.
    pub met: Vec<(Target, Fate)>,
    /// Whether `met` is complete. A link counts only a limited number of tags exactly, and plan items cannot name other
    /// messages.
    pub complete: bool,
    /// The messages without a fault, with their latencies, in the order of sending. It contains only messages that plan
    /// items can name, and at most the first 4 096.
    pub carried: Vec<(Target, Fate)>,
}

impl Fates {
    /// The highest number of messages in `carried`. Nobody would read a longer list.
    pub(crate) const CARRIED_MAX: usize = 4_096;
}

/// The end of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum End {
    /// All properties hold.
    Passed,
    /// One property does not hold.
    Failed(Box<Finding>),
    /// No progress was made, and none was possible.
    Unrecoverable(&'static str),
    /// No progress was made, and whether it was possible is not known.
    Undecided(String),
}

impl Outcome {
    /// Returns the outcome of a run without events.
    pub fn new(end: End) -> Outcome {
        Outcome {
            end,
            digest: Digest::START,
            events: 0,
            time: Time::ZERO,
            plan_origin: Time::ZERO,
            longest_outage: None,
            trigger_lines: BTreeMap::new(),
            caveats: Caveats::default(),
            items: Vec::new(),
            subjects: Vec::new(),
            fates: None,
            starts: BTreeMap::new(),
            faults: BTreeMap::new(),
            counts: BTreeMap::new(),
            activity: Activity::default(),
            reached: BTreeMap::new(),
            properties: Vec::new(),
            recoveries: Vec::new(),
            learned: Learned::default(),
            core: None,
        }
    }

    /// Gives each item that a rare line has set off the template and the occurrence of this line. The run stays the same.
    pub fn name_lines(&self, plan: &mut Plan) {
        for item in &mut plan.items {
            let Some(Trigger { cue: Cue::Line(wanted @ None), nth, .. }) = &mut item.when.trigger else { continue };
            if let Some((template, occurrence)) = self.trigger_lines.get(&item.id) {
                (*wanted, *nth) = (Some(template.to_owned()), *occurrence);
            }
        }
    }

    /// Converts a time of this run into one of its plan.
    pub fn plan_time(&self, time: Time) -> Time {
        Time::from_duration(time - self.plan_origin)
    }

    /// The finding, if the run failed.
    pub fn violation(&self) -> Option<&Finding> {
        match &self.end {
            End::Failed(violation) => Some(violation),
            End::Passed | End::Unrecoverable(_) | End::Undecided(_) => None,
        }
    }
}

/// The number of faults of one kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct FaultCount {
    /// Struck faults. A kind that [strikes at a boot](FaultKind::strikes_at_boot) counts at the boot, not when its item
    /// fires.
    pub fired: u64,
    /// Withheld faults.
    pub withheld: u64,
}
