//! Compares each read with the writes, and with the last read of each other replica.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sim::{
    Case, Caveats, Checker, Event, Flaw, Judgement, NodeId, Observed, OperationId, PlanEvent, ProcessEvent, Time,
    UNANSWERED, UNREAD, Witness,
};

use super::{Operation, Output, Replicating, Reply};
use crate::linearizability::Answer;

const REPEATED: &str =
    "a replica listed an element twice: the service has applied a write twice, unless the client repeats its requests";

/// Some time after the heal, each replica has each acknowledged write, and all replicas agree. None ever has a rejected or invented write.
///
/// Only reads show this. So a client must repeat them until all replicas have returned the same elements, with all its acknowledged writes.
/// Nothing is demanded of a node that the heal leaves down or cut off.
#[derive(Clone, Debug)]
pub struct Replicas {
    lag: Duration,
    /// What the outages of this run add to it.
    backoff: Duration,
    healed_at: Option<Time>,
    healed: BTreeSet<NodeId>,
    writes: BTreeMap<u64, Write>,
    acknowledged: usize,
    /// The last read of each healed replica that began after the heal.
    views: BTreeMap<NodeId, View>,
    open: BTreeMap<OperationId, Open>,
    /// The deaths of each node, in order of time.
    deaths: BTreeMap<NodeId, Vec<Witness>>,
    unanswered: u64,
    /// Whether the clients may send a write twice, so that a repeated element proves nothing.
    may_retry: bool,
    has_repetition: bool,
}

#[derive(Clone, Copy, Debug)]
struct Write {
    began: Witness,
    outcome: Outcome,
    /// The first read that returned it, after its replica.
    seen: Option<(NodeId, Witness)>,
}

#[derive(Clone, Copy, Debug)]
enum Outcome {
    /// Also while it has no answer.
    Unknown,
    Acknowledged(Witness),
    Rejected(Witness),
}

#[derive(Clone, Debug)]
struct View {
    began: Time,
    ended: Witness,
    /// Sorted, without repetitions.
    elements: Vec<u64>,
    /// How many of them are acknowledged.
    acknowledged: usize,
    /// The others, each with the time since which all reads of this replica have returned it.
    unknown: BTreeMap<u64, Time>,
}

#[derive(Clone, Copy, Debug)]
enum Open {
    Add(u64),
    Read { replica: NodeId, began: Time, is_final: bool },
}

impl Replicas {
    /// Creates the checker for a store whose replicas converge within this time after the heal. The time grows by the longest outage, as
    /// all bounds do. A later write gets at least a quarter of it.
    pub fn converge_within(lag: Duration) -> Replicas {
        Replicas {
            lag,
            backoff: Duration::ZERO,
            healed_at: None,
            healed: BTreeSet::new(),
            writes: BTreeMap::new(),
            acknowledged: 0,
            views: BTreeMap::new(),
            open: BTreeMap::new(),
            deaths: BTreeMap::new(),
            unanswered: 0,
            may_retry: true,
            has_repetition: false,
        }
    }

    /// Lets a repeated element fail the run, because the clients send each write once.
    #[must_use]
    pub fn without_retries(self) -> Replicas {
        Replicas { may_retry: false, ..self }
    }

    /// Whether a healed replica needs a further read: it has had none, or its last one lacks an acknowledged write or differs from that of
    /// another replica.
    pub fn awaits(&self, replica: NodeId) -> bool {
        let has_converged = |view: &View| {
            view.acknowledged == self.acknowledged && self.views.values().all(|other| other.elements == view.elements)
        };
        self.healed.contains(&replica) && !self.views.get(&replica).is_some_and(has_converged)
    }

    fn invoke(&mut self, operation: Operation, now: Witness) -> Open {
        match operation {
            Operation::Add(element) => {
                let earlier = self.writes.insert(element, Write { began: now, outcome: Outcome::Unknown, seen: None });
                assert!(earlier.is_none(), "{element} was added twice: expected a new element for each write");
                Open::Add(element)
            }
            Operation::Read(replica) => {
                Open::Read { replica, began: now.time, is_final: self.healed.contains(&replica) }
            }
        }
    }

    fn answer(&mut self, open: Open, reply: Reply, now: Witness) -> Result<Judgement, Flaw> {
        match (open, reply) {
            (Open::Add(element), reply) => self.end_write(element, &reply, now).map(|()| Judgement::Irrelevant),
            (Open::Read { replica, began, is_final }, Answer::Returned(Output::Elements(elements))) => {
                let view = self.view(replica, elements, began, now)?;
                // Reads of one replica can overtake each other.
                if is_final && self.views.get(&replica).is_none_or(|last| last.began <= began) {
                    self.views.insert(replica, view);
                    self.find_loss(replica)?;
                    self.find_divergence(replica)?;
                }
                Ok(Judgement::Holds)
            }
            (Open::Read { .. }, Answer::Returned(Output::Added)) => panic!("a read has the answer of a write"),
            (Open::Read { .. }, Answer::Unknown | Answer::Rejected) => Ok(Judgement::Irrelevant),
        }
    }

    fn end_write(&mut self, element: u64, reply: &Reply, now: Witness) -> Result<(), Flaw> {
        let write = self.writes.get_mut(&element).expect("its invocation has added it");
        match (reply, write.seen) {
            (Answer::Returned(_), _) => {
                write.outcome = Outcome::Acknowledged(now);
                self.acknowledged += 1;
                for view in self.views.values_mut() {
                    view.acknowledged += usize::from(view.unknown.remove(&element).is_some());
                }
            }
            (Answer::Rejected, Some((replica, read))) => {
                let explanation = format!("write {element} was rejected to {}, but {replica} had it", now.node);
                return Err(Flaw { explanation, witnesses: vec![read, now] });
            }
            (Answer::Rejected, None) => write.outcome = Outcome::Rejected(now),
            (Answer::Unknown, _) => {}
        }
        Ok(())
    }

    /// Refuses the elements that no replica may have at any time.
    fn view(&mut self, replica: NodeId, mut elements: Vec<u64>, began: Time, now: Witness) -> Result<View, Flaw> {
        elements.sort_unstable();
        let repeated = elements.array_windows().find(|[first, second]| first == second).map(|[first, _]| *first);
        self.has_repetition |= repeated.is_some();
        elements.dedup();
        let (last, mut unknown) = (self.views.get(&replica), BTreeMap::new());
        for &element in &elements {
            let Some(write) = self.writes.get_mut(&element) else {
                let explanation = format!("{replica} has the element {element}, which no client has written");
                return Err(Flaw { explanation, witnesses: vec![now] });
            };
            write.seen.get_or_insert((replica, now));
            match write.outcome {
                Outcome::Acknowledged(_) => {}
                Outcome::Unknown => {
                    let since = last.and_then(|last| last.unknown.get(&element));
                    unknown.insert(element, since.copied().unwrap_or(now.time));
                }
                Outcome::Rejected(rejected @ Witness { node, time, .. }) => {
                    let explanation = format!("write {element} was rejected to {node} at {time}, but {replica} has it");
                    return Err(Flaw { explanation, witnesses: vec![write.began, rejected, now] });
                }
            }
        }
        if let Some(element) = repeated.filter(|_| !self.may_retry) {
            let write = self.writes[&element].began;
            let explanation =
                format!("{replica} lists the element {element} twice, which {} has added once", write.node);
            return Err(Flaw { explanation, witnesses: vec![write, now] });
        }
        Ok(View { began, ended: now, acknowledged: elements.len() - unknown.len(), elements, unknown })
    }

    /// Whether a read must have a write that has been in the store since this time.
    fn is_overdue(&self, view: &View, element: u64, since: Time) -> bool {
        let due = self.healed_at.map(|healed_at| (healed_at + self.lag + self.backoff).max(since + self.lag / 4));
        // A read that begins in the step of an acknowledgement may come before it.
        due.is_some_and(|due| due <= view.began && since < view.began) && !view.has(element)
    }

    /// Blames the first of the acknowledged writes that a replica lacks.
    fn find_loss(&self, replica: NodeId) -> Result<(), Flaw> {
        let view = &self.views[&replica];
        if view.acknowledged == self.acknowledged {
            return Ok(());
        }
        let lost = self.writes.iter().filter_map(|(&element, write)| match write.outcome {
            Outcome::Acknowledged(at) if self.is_overdue(view, element, at.time) => Some((element, at)),
            _ => None,
        });
        let Some((element, at)) = lost.clone().min_by_key(|(_, at)| at.event) else { return Ok(()) };
        let mut flaw = self.blame(element, format!("was acknowledged to {} at {}", at.node, at.time), at.time, view);
        if let more @ 1.. = lost.count() - 1 {
            flaw.explanation += &format!("; {replica} lacks {more} more");
        }
        flaw.witnesses.insert(1, at);
        Err(flaw)
    }

    /// Blames a write without an answer that this replica has kept, while another one lacked it.
    ///
    /// Two reads are not enough, because they are not simultaneous:
    /// 1. A deposed leader returns a write that only it has.
    /// 2. It drops that write, as it may.
    /// 3. The new leader does not return it.
    fn find_divergence(&self, replica: NodeId) -> Result<(), Flaw> {
        let view = &self.views[&replica];
        let earlier = || self.views.values().filter(|other| other.ended.time <= view.began);
        let disputed = view.unknown.iter().find_map(|(&element, &since)| {
            Some((element, since, earlier().find(|other| self.is_overdue(other, element, since))?))
        });
        let Some((element, since, other)) = disputed else { return Ok(()) };
        let began = self.writes[&element].began;
        Err(self.blame(element, format!("of {} at {} has an unknown result", began.node, began.time), since, other))
    }

    /// Names the replicas with a write, and those that have lacked it after `since`. `overdue` is the read that proves the failure.
    fn blame(&self, element: u64, origin: String, since: Time, overdue: &View) -> Flaw {
        let views = || self.views.iter().filter(|(_, view)| view.has(element) || since < view.began);
        let names = |has: bool| {
            let replicas = views().filter(|(_, view)| view.has(element) == has);
            replicas.map(|(replica, _)| replica.to_string()).collect::<Vec<_>>().join(", ")
        };
        let waited = overdue.began - self.healed_at.expect("only then is a write overdue");
        let (waited, holders) = (Duration::from_millis(waited.as_millis() as u64), names(true));
        let replicas = match holders.is_empty() {
            true => format!("each replica that has answered ({})", names(false)),
            false => format!("{} and present on {holders}", names(false)),
        };
        // Among hundreds of faults, a report would show only the last ones. A crash can also strike before the acknowledgement arrives.
        let began = self.writes[&element].began;
        let deaths = self.deaths.values().filter_map(|deaths| deaths.iter().find(|death| began.event < death.event));
        let deaths = deaths.map(|death| Witness { subject: began.subject, ..*death });
        Flaw {
            explanation: format!("write {element} {origin}, but {waited:?} after the heal it is missing on {replicas}"),
            witnesses: [began].into_iter().chain(deaths).chain(views().map(|(_, view)| view.ended)).collect(),
        }
    }
}

impl View {
    fn has(&self, element: u64) -> bool {
        self.elements.binary_search(&element).is_ok()
    }
}

impl<P: Replicating> Checker<P> for Replicas {
    fn patience(&self) -> Duration {
        self.lag
    }

    fn begin(&mut self, case: &Case) {
        self.backoff = case.backoff_allowance();
    }

    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match observed.what {
            Event::Invoked { id, operation } => {
                let open = P::operation(operation).map(|it| self.invoke(it, observed.witness(id.number())));
                self.open.extend(open.map(|open| (*id, open)));
            }
            Event::Responded { id, reply } => {
                let Some(open) = self.open.remove(id) else { return Judgement::Irrelevant };
                let reply = P::reply(reply);
                self.unanswered += u64::from(!matches!(reply, Answer::Returned(_)));
                let judged = self.answer(open, reply, observed.witness(id.number()));
                return judged.unwrap_or_else(|flaw| Judgement::Violated(Box::new(flaw)));
            }
            Event::Process(ProcessEvent::Died(_)) if !observed.node.is_client() => {
                self.deaths.entry(observed.node).or_default().push(observed.witness(0));
            }
            Event::Plan(PlanEvent::Healed { core }) => {
                self.healed_at = Some(observed.time);
                self.healed.extend(core);
            }
            _ => {}
        }
        Judgement::Irrelevant
    }

    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        let is_unread = self.views.is_empty() || self.views.keys().any(|replica| self.awaits(*replica));
        let unread = u64::from(is_unread && self.acknowledged > 0);
        counts.extend([(UNANSWERED, self.unanswered), (UNREAD, unread)].into_iter().filter(|(_, count)| *count > 0));
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        if self.has_repetition && self.may_retry {
            caveats.warn(REPEATED);
        }
    }
}
