//! `check()` of scenarios that each have parts without effect, and of a sound one.

use std::time::Duration;

use campaign::{Builder, HealthCheck, scenario};
use oracle::Calls;
use oracle::linearizability::Counter;
use oracle::linearizability::model::counter::Operation;
use sim::{
    Actor, ActorIo, Caller, Case, Cue, Fact, Fault, FaultKind, Faults, Idle, Item, NodeId, OperationId, PlainProtocol,
    Plan, Point, Steady, Target, Time, Trigger, When,
};

const SAFETY: Duration = Duration::from_millis(100);

#[derive(Clone, Debug, Hash)]
struct Ticked;

impl Fact for Ticked {}

#[derive(Debug)]
struct Ticker;

impl Actor for Ticker {
    type Message = ();
    type Fact = Ticked;

    fn boot(io: &mut ActorIo<'_, Self>) -> Ticker {
        io.set_timer(Duration::ZERO);
        Ticker
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut ActorIo<'_, Self>) {}

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        io.send(*io.config::<NodeId>(), ());
        io.fact(Ticked);
        io.reached(if io.is_healed() { "final_read" } else { "no_fact" });
        io.set_timer(SAFETY / 5);
        if io.as_ref().scenario() == "sound" {
            io.set_finished(io.is_healed());
        }
        if io.as_ref().scenario() != "callers" {
            io.note(io.wall());
        }
    }
}

impl Caller for Ticker {
    type Calls = Calls<Counter>;

    fn on_call(&mut self, _: OperationId, _: &mut ActorIo<'_, Self>) -> Operation {
        Operation::Read
    }
}

fn ticking(name: &str) -> Builder<Ticker, Idle<PlainProtocol<(), Ticked>>, ()> {
    scenario::<Ticker>(name).nodes(3..=3).safety(SAFETY..=SAFETY).config(NodeId::node(1))
}

fn crash_all(case: &mut Case) {
    let (when, target, fault) = (When::at(Time::ZERO), Target::Nodes(case.nodes.clone()), Fault::Crash);
    case.plan.items = vec![Item::new(when, fault, target).with_id(Plan::ARRANGED_IDS)];
}

pub(super) fn main() {
    let with_clients = |name| ticking(name).clients::<Ticker>(1..=1).finish_within(SAFETY);
    assert_eq!(with_clients("faults").build().spec().faults, ticking("faults").build().spec().faults);
    with_clients("sound").client_clock_faults(false).triggers(&["ticked"]).rare_goal("final_read", 1).check();
    with_clients("actors").operations(1..=5).check();
    with_clients("replaced").clients::<Idle<_>>(1..=1).check();
    let callers = ticking("callers").add_callers::<Ticker>(1..=1).finish_within(SAFETY);
    callers.ignore_property("recovery").allow(HealthCheck::AllOperationsFailed).check();
    ticking("alone").operations(1..=5).client_clock_faults(true).final_calls(1, SAFETY).check();
    ticking("calm").faults(Faults::none()).clock_drift_max_ppm(1).check();
    let untriggered = ticking("untriggered").arrange(|case| {
        crash_all(case);
        let (fact, point) = ("tocked", Point::AfterNs(0));
        case.plan.items[0].when = When::on(Trigger { cue: Cue::labelled(fact), node: None, nth: 1, point }, Time::ZERO);
    });
    untriggered.check();
    // A branch of `why` has drawn such an item, and not `arrange`.
    let branch = ticking("branch").arrange(|case| {
        crash_all(case);
        case.plan.items[0].id = sim::FIRST_OF_BRANCH;
    });
    branch.check();
    ticking("order").without(FaultKind::Pause).faults(Faults::swarm()).check();
    let labels = ticking("labels").triggers(&["tickled", "no_fact"]).knob(&sim::WRITEBACK.replace('b', "_b"), 1..=1);
    labels.liveness("steady", 10 * SAFETY, Steady::new("tocked", 0, |_| SAFETY)).check();
    ticking("values").config(NodeId::node(9)).config(7u8).check();
    ticking("script")
        .script(|sim| ["crash n1", "crash n1", "at 1s pause n2"].iter().for_each(|it| sim.inject(it)))
        .check();
}
