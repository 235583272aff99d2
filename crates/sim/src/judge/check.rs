//! Checkers read the events of a run and report violations. They never change the run, except through the hidden `share_state`.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::case::model::Case;
use crate::event::{Event, LiveEvent, ProcessEvent};
use crate::judge::caveats::Caveats;
use crate::judge::claim::Shortfall;
use crate::judge::shared::Shared;
use crate::vocabulary::{NodeId, Protocol, Time};

/// An event with its process and time, as checkers see it.
pub struct Observed<'a, P: Protocol> {
    /// The time.
    pub time: Time,
    /// The number of its step in the run.
    pub event: u64,
    /// The process.
    pub node: NodeId,
    /// The incarnation of the process: 1 after the first boot.
    pub incarnation: u32,
    /// The event. Checkers see facts, invocations and replies, the boot, refusal and death of processes, the
    /// heal, and the times at which progress is due.
    pub what: &'a LiveEvent<'a, P>,
    /// The fact, if it is one. It is stored for speed: nearly all of these events are facts, and there are many
    /// checkers.
    fact: Option<&'a P::Fact>,
}

// Derived implementations would require `P: Copy`.
impl<P: Protocol> Copy for Observed<'_, P> {}

impl<P: Protocol> Clone for Observed<'_, P> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<'a, P: Protocol> Observed<'a, P> {
    /// Creates an observation. Tests of checkers need this.
    #[inline(always)]
    pub fn new(time: Time, event: u64, node: NodeId, incarnation: u32, what: &'a LiveEvent<'a, P>) -> Observed<'a, P> {
        let fact = if let Event::Fact(fact) = what { Some(*fact) } else { None };
        Observed { time, event, node, incarnation, what, fact }
    }

    /// Whether a process started.
    #[inline(always)]
    pub fn is_boot(&self) -> bool {
        self.fact.is_none() && matches!(self.what, Event::Process(ProcessEvent::Booted { .. }))
    }

    /// The fact, if it is one.
    #[inline(always)]
    pub fn fact(&self) -> Option<&'a P::Fact> {
        self.fact
    }

    /// Returns this observation as a witness about `subject`.
    #[inline(always)]
    pub fn witness(&self, subject: u64) -> Witness {
        Witness { node: self.node, event: self.event, time: self.time, subject }
    }
}

/// An event that proves a part of a violation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Witness {
    /// The process.
    pub node: NodeId,
    /// The number of its step.
    pub event: u64,
    /// The time.
    pub time: Time,
    /// The subject, as in [`Fact::subject`](crate::Fact::subject).
    pub subject: u64,
}

/// The judgement of a checker about one observation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Judgement {
    /// The observation does not concern the property.
    Irrelevant,
    /// The observation concerns the property, and the property holds.
    Holds,
    /// The property does not hold.
    Violated(Box<Flaw>),
}

impl Judgement {
    /// Returns `Holds` if the condition is true, and otherwise a violation with this flaw.
    #[inline(always)]
    pub fn holds_if(holds: bool, flaw: impl FnOnce() -> Flaw) -> Judgement {
        if holds { Judgement::Holds } else { Judgement::Violated(explained(flaw)) }
    }
}

/// Keeps the code for the text out of the checker, which runs for every fact.
#[cold]
#[inline(never)]
fn explained(flaw: impl FnOnce() -> Flaw) -> Box<Flaw> {
    Box::new(flaw())
}

/// The explanation of a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Flaw {
    /// One sentence in the usual terms of the field. It names both sides of the contradiction: the processes, the
    /// times, and the votes or entries.
    pub explanation: String,
    /// The events that prove it.
    pub witnesses: Vec<Witness>,
}

/// A safety property, checked during the run. [`Checks`](crate::Checks) is a set of properties with their names.
///
/// A checker does constant work for each observation. It relies on durable and applied facts, and not on conclusions of
/// a core, such as its commit index: these can be the error.
pub trait Checker<P: Protocol>: Clone + Send + Sync + 'static {
    /// Receives the case before the run, with the processes and the operations of the clients.
    fn begin(&mut self, case: &Case) {
        let _ = case;
    }

    /// Receives an event. After a violation it also receives the rest of the step, and the rest of the run if its
    /// property is ignored. These events can contradict each other, and must not cause a panic.
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement;

    /// Returns the time after the heal that the checker grants the system before it calls a response wrong. Clients get this much longer
    /// to finish, or the run would end before any verdict.
    fn patience(&self) -> Duration {
        Duration::ZERO
    }

    /// Returns the extent to which the checker has judged the run.
    fn extent(&self) -> Extent {
        Extent::default()
    }

    /// Adds counts to those of the run, by label, as [`Io::reached`](crate::Io::reached) does for a process.
    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        let _ = counts;
    }

    /// Adds what qualifies the verdict of the run, such as a warning.
    fn add_caveats(&self, caveats: &mut Caveats) {
        let _ = caveats;
    }
}

/// The extent to which a checker judged a run. Most checkers judge every run fully.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Extent {
    /// Whether the checker gave up. The rest of the run is not judged.
    pub unjudged: bool,
    /// Whether an operation had no answer. Such runs are harder to judge.
    pub timeouts: bool,
}

/// A liveness property: progress that is demanded after the heal.
pub trait Liveness<P: Protocol>: Clone + Send + Sync + 'static {
    /// Receives the case before the run. A property that demands an answer after the heal needs the number of
    /// operations: a client without operations left gets no more answers.
    fn begin(&mut self, case: &Case) {
        let _ = case;
    }

    /// Receives an event, from the start of the run on.
    fn observe(&mut self, observed: &Observed<'_, P>);

    /// The interval of the events [`Demanded`](crate::PlanEvent::Demanded) between the heal and the bound. A property needs them
    /// if the passing of time alone can meet it.
    fn interval(&self) -> Option<Duration> {
        None
    }

    /// Whether the progress was made after the heal. The engine asks after each observation since the heal.
    fn met(&self) -> bool;

    /// The missing progress, such as "no operation was acknowledged". The report adds "within 10s of the heal".
    fn missing(&self) -> String;

    /// The server that has not recovered, if that is what is missing. It takes the place of [`missing`](Self::missing).
    fn shortfall(&self) -> Option<Shortfall> {
        None
    }

    /// Returns a time that the bound of this case gets in addition.
    fn further_time(&self, case: &Case) -> Duration {
        let _ = case;
        Duration::ZERO
    }

    /// Tells how far the [warm-up](Case::warm_up) has come.
    fn readiness(&self) -> WarmUp {
        WarmUp::Complete
    }

    /// Adds the state that processes may read and change. A world calls this once, after `begin`.
    fn share_state(&self, shared: &mut Shared) {
        let _ = shared;
    }
}

/// The stages of a warm-up, in order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum WarmUp {
    /// The cluster waits for this process. The sentence says what is missing.
    Starting(NodeId, String),
    /// The cluster is ready, and no client has got an answer yet.
    Unanswered,
    /// The faults can begin.
    Complete,
}
