//! A case without progress must not shrink to one that makes none for another reason.

use std::time::Duration;

use sim::{
    Case, ClientLoad, Event, Fault, Io, Knob, Liveness, LivenessProperty, NodeId, Observed, OperationId, PlanEvent,
    Process, ProcessEvent, Recoverable, Refusal, Spec, System, Target, Time, Types,
};

use super::rig::{Actor, Boots, Hosted, Lenient, MS, Number, Numbers, Refit, at, calm, n, rig, run, with_items};
use super::shrink::shrink_in_any_order;

/// Answers the operations below the knob `capacity`, until its first crash.
struct Server;

impl Actor for Server {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        Ok(Server)
    }

    fn on_message(&mut self, from: NodeId, ordinal: u64, io: &mut Io<'_, Numbers>) {
        if io.incarnation() == 1 && ordinal < io.knob("capacity") {
            io.send(from, Number(ordinal));
        }
    }
}

/// Starts an operation every 50 ms. With the knob `gives_up`, it replies 0 to the one before if that has no answer.
struct Client {
    next: Time,
    waiting: Option<OperationId>,
}

impl Process for Client {
    type Protocol = Numbers;

    fn boot(_: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        Ok(Client { next: Time::ZERO, waiting: None })
    }

    fn on_message(&mut self, _: NodeId, _: Number, io: &mut Io<'_, Numbers>) {
        self.waiting.take().into_iter().for_each(|id| io.respond(id, 1));
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.next = io.now() + Duration::from_millis(50);
        self.waiting.take_if(|_| io.knob("gives_up") == 1).into_iter().for_each(|id| io.respond(id, 0));
        if self.waiting.is_none()
            && let Some(id) = io.next_operation()
        {
            io.invoke(id, 0);
            io.send(n(1), Number(id.ordinal.into()));
            self.waiting = Some(id);
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next)
    }
}

/// An operation succeeds after the heal. The property forgets that the client may have none left.
#[derive(Clone, Default)]
struct Answered {
    is_healed: bool,
    is_met: bool,
}

impl Liveness<Numbers> for Answered {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) {
        self.is_healed |= matches!(observed.what, Event::Plan(PlanEvent::Healed { .. }));
        self.is_met |= self.is_healed && matches!(observed.what, Event::Responded { reply: 1, .. });
    }

    fn met(&self) -> bool {
        self.is_met
    }

    fn missing(&self) -> String {
        "no operation succeeded".into()
    }
}

/// Shrinks a run with these crashes, and with operations until just after the heal. Returns the result, and whether it passes with a repaired server.
fn shrunk(capacity: u64, gives_up: u64, crashes_ms: &[u64]) -> (Case, bool) {
    let knobs = vec![Knob::linear("capacity", 0..=100), Knob::linear("gives_up", gives_up..=gives_up)];
    let system = system(Spec { nodes: 1..=1, clients: 0..=1, knobs, ..Spec::new("rig") });
    let crash = |at_ms: &u64| at(at_ms * MS, Target::Node(n(1)), Fault::Crash, Some(MS));
    let mut case = with_items(calm(1), crashes_ms.iter().map(crash));
    case.workload.clients = vec![ClientLoad::new(NodeId::client(1), 23)];
    case.knobs.extend([("capacity".into(), capacity), ("gives_up".into(), gives_up)]);
    let (least, _) = shrink_in_any_order(&system, &case);
    let mut repaired = with_items(least.clone(), []);
    if crashes_ms.is_empty() {
        repaired.knobs.insert("capacity".into(), 100);
    }
    (least, run(&system, &repaired).violation().is_none())
}

fn system(spec: Spec) -> System<impl Types> {
    let answered = LivenessProperty::new("answered", Duration::from_millis(200), Answered::default());
    System::<(Hosted, Client, _, _)> {
        spec,
        checks: (Boots::actor::<Server>(), answered),
        survival: Lenient(Recoverable::Yes),
    }
}

fn operations(case: &Case) -> u32 {
    case.workload.clients.iter().map(ClientLoad::count).sum()
}

/// Without operations, or with a capacity of 0, the case would also fail without the crash.
#[test]
fn stall_after_a_crash_keeps_a_crash_and_a_waiting_operation() {
    let (least, passes_if_repaired) = shrunk(100, 0, &[110, 330, 770]);
    assert_eq!((least.plan.items.len(), operations(&least), passes_if_repaired), (1, 1, true), "{least:?}");
}

/// With only one operation, the case would also fail if a correct server were down at that moment.
#[test]
fn client_that_gives_up_keeps_all_operations() {
    let (least, passes_if_repaired) = shrunk(100, 1, &[110, 330, 770]);
    assert_eq!((least.plan.items.len(), operations(&least), passes_if_repaired), (1, 23, true), "{least:?}");
}

#[test]
fn stall_without_faults_keeps_a_waiting_operation() {
    let (least, passes_if_repaired) = shrunk(5, 0, &[]);
    assert_eq!((operations(&least), passes_if_repaired), (1, true), "{least:?}");
}

/// Makes no progress after five crashes, and none at all under other salts.
#[derive(Clone, Default)]
struct Worn {
    crashes: u32,
    is_salted: bool,
}

impl Liveness<Numbers> for Worn {
    fn begin(&mut self, case: &Case) {
        self.is_salted = !case.salts.is_empty();
    }

    fn observe(&mut self, observed: &Observed<'_, Numbers>) {
        self.crashes += u32::from(matches!(observed.what, Event::Process(ProcessEvent::Died(_))));
    }

    fn met(&self) -> bool {
        self.crashes < 5 && !self.is_salted
    }

    fn missing(&self) -> String {
        "no progress was made".into()
    }
}

/// With more than three faults left, the search begins again under other salts.
#[test]
fn later_search_keeps_the_cause_of_the_first() {
    let worn = LivenessProperty::new("progress", Duration::from_secs(1), Worn::default());
    let rig = rig::<Server>().checks(worn).survival(Lenient(Recoverable::Yes));
    let crashes = (1..=8).map(|count| at(count * 10 * MS, Target::Node(n(1)), Fault::Crash, Some(MS)));
    let (least, _) = shrink_in_any_order(&rig, &with_items(calm(1), crashes));
    assert_eq!(least.plan.items.len(), 5);
}
