//! A small cluster crashes by default, and an arranged fault happens.

use std::time::Duration;

use campaign::{Builder, scenario};
use sim::{
    Actor, ActorIo, Case, Expansion, Fact, Fault, FaultKind, Faults, Hex, Idle, Item, ItemOutcome, NodeId,
    PlainProtocol, Plan, RunOptions, Statement, Target, Time,
};

use crate::planted;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Hash, PartialEq)]
struct Given(u64);

impl Fact for Given {}

#[derive(Clone, Copy, PartialEq)]
enum Disk {
    Synced,
    Unsynced,
}

/// Hands out numbers.
#[derive(Debug)]
struct Tickets(u64);

impl Actor for Tickets {
    type Message = ();
    type Fact = Given;

    fn boot(io: &mut ActorIo<'_, Self>) -> Tickets {
        io.set_timer(Duration::ZERO);
        Tickets(io.log().count() as u64)
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut ActorIo<'_, Self>) {}

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        self.0 += 1;
        io.append(&[1]);
        if *io.config::<Disk>() == Disk::Synced {
            io.sync();
        }
        io.fact(Given(self.0));
        io.broadcast(());
        io.set_timer(SECOND / 10);
    }
}

fn tickets(disk: Disk, nodes: u16) -> Builder<Tickets, Idle<PlainProtocol<(), Given>>, ()> {
    scenario::<Tickets>("tickets").nodes(nodes..=nodes).safety(SECOND..=2 * SECOND).config(disk)
}

fn never_twice(new: &Statement<Given>, earlier: &[Statement<Given>]) -> bool {
    earlier.iter().all(|old| old.node != new.node || old.fact != new.fact)
}

/// Crashes a node for 100 ms.
fn crash(case: &mut Case, node: u16, at_ms: u64) {
    case.plan.items.push(
        Item::at(Time::from_duration(Duration::from_millis(at_ms)), Fault::Crash, Target::Node(NodeId::node(node)))
            .lasting_ns(100_000_000)
            .with_id(Plan::ARRANGED_IDS + u32::from(node)),
    );
}

#[test]
fn one_or_two_nodes_crash_by_default_and_recover() {
    for nodes in [1, 2] {
        let [broken, fixed] = [Disk::Unsynced, Disk::Synced].map(|disk| {
            let all_run = move |running: &[&Tickets]| running.len() == usize::from(nodes);
            tickets(disk, nodes).eventually("run", SECOND, all_run).each_fact("never_twice", never_twice).build()
        });
        planted::assert_fixed(&fixed, planted::find_and_replay(&broken, "tickets::never_twice"));
        fixed.try_check(0..50).unwrap();
    }
}

#[test]
fn arranged_crash_strikes_without_faults_and_after_the_drawn_heal_and_loses_unsynced_writes() {
    let [broken, fixed] = [Disk::Unsynced, Disk::Synced].map(|disk| {
        let arranged = tickets(disk, 1).faults(Faults::none()).arrange(|case| crash(case, 1, 5_000));
        arranged.eventually("run", SECOND, |nodes| nodes.len() == 1).each_fact("never_twice", never_twice).build()
    });
    planted::assert_fixed(&fixed, planted::find_and_replay(&broken, "tickets::never_twice"));
    fixed.try_check(0..20).unwrap();
}

#[test]
fn arranged_fault_of_a_kind_that_the_command_line_disables_stays_off() {
    let scenario = tickets(Disk::Synced, 1).faults(Faults::none()).arrange(|case| crash(case, 1, 500)).build();
    let items = |kind| scenario.spec().expand(Hex(1), &Expansion { without: vec![kind] }).plan.items.len();
    assert_eq!([FaultKind::Crash, FaultKind::Pause].map(items), [0, 1]);
}

#[test]
fn arranged_faults_exceed_the_budget_together_but_not_on_top_of_a_drawn_one() {
    let two_of_three = |case: &mut Case| [(1, 500), (2, 550)].into_iter().for_each(|(node, ms)| crash(case, node, ms));
    let scenario = tickets(Disk::Synced, 3).faults(Faults::none()).arrange(two_of_three).build();
    let fired = |case: &Case| {
        let items = scenario.run(case, &mut RunOptions::default()).unwrap().items;
        Vec::from_iter(items.iter().map(|item| matches!(item, ItemOutcome::Fired(_))))
    };
    let mut case = scenario.spec().expand(Hex(1), &Expansion::default());
    assert_eq!(fired(&case), [true, true]);
    case.plan.items[0].id = 1;
    assert_eq!(fired(&case), [true, false]);
}

#[test]
fn heal_waits_for_the_last_faults_of_a_script() {
    let heal_ms = |fault: &'static str| {
        let run = tickets(Disk::Synced, 3).script(move |sim| sim.inject(fault)).build().run_seed(1);
        (run.outcome.faults[&FaultKind::Partition].fired, run.outcome.time.as_duration().as_millis())
    };
    assert_eq!(["cut off n1", "at 5s cut off n1 for 2s"].map(heal_ms), [(1, 1_000), (1, 8_000)]);
}
