//! Scripted tests, faults at time 0, closures over time, and the configuration of an actor.

use std::time::Duration;

use campaign::{Builder, Failure, FailureClass, Scenario, scenario};
use sim::{
    Actor, ActorIo, Case, End, Fault, FaultKind, Faults, Idle, Item, NoFact, NodeId, Plain, PlainProtocol, Plan,
    RunOptions, Script, Target, Time, When,
};

const SECOND: Duration = Duration::from_secs(1);
const PERIOD: Duration = Duration::from_millis(200);
const N1: NodeId = NodeId::node(1);
const N2: NodeId = NodeId::node(2);
const N3: NodeId = NodeId::node(3);

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    NeverSyncs,
    /// After 2 s, a node makes up the number 3.
    Guesses,
    /// Each tenth tick, a node falls back to its own number.
    Forgets,
}

/// The nodes gossip the largest number, and keep it on disk.
#[derive(Debug)]
struct Node {
    largest: u8,
    ticks: u32,
    wall_at_boot: Time,
}

impl Actor for Node {
    type Message = u8;
    type Fact = NoFact;

    fn boot(io: &mut ActorIo<'_, Self>) -> Node {
        let largest = io.log().next_back().map_or(io.id().number() as u8, |record| record[0]);
        io.broadcast(largest);
        io.set_timer(PERIOD);
        Node { largest, ticks: 0, wall_at_boot: io.wall() }
    }

    fn on_message(&mut self, _: NodeId, number: u8, io: &mut ActorIo<'_, Self>) {
        if number > self.largest {
            self.largest = number;
            io.append(&[number]);
            if *io.config::<Flaw>() != Flaw::NeverSyncs {
                io.sync();
            }
        }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        self.ticks += 1;
        match io.config() {
            Flaw::Guesses if self.ticks == 10 => self.largest = 3,
            Flaw::Forgets if self.ticks.is_multiple_of(10) => self.largest = io.id().number() as u8,
            _ => {}
        }
        io.broadcast(self.largest);
        io.set_timer(PERIOD);
    }
}

fn gossip(flaw: Flaw) -> Builder<Node, Idle<PlainProtocol<u8>>, ()> {
    scenario::<Node>("gossip").nodes(3..=3).config(flaw)
}

fn agree(nodes: &[&Node]) -> bool {
    nodes.iter().all(|node| node.largest == 3)
}

fn cut_off_and_heal(sim: &mut Script<'_, Node>) {
    sim.inject("cut off n3");
    sim.run(5 * SECOND);
    assert_eq!(sim.node(N1).largest, 2);
    sim.heal();
    sim.run_until(SECOND, agree);
}

fn failure(scenario: &Scenario) -> (Failure, String) {
    let error = scenario.try_check(0..50).expect_err("a seed fails");
    (error.failure().unwrap_or_else(|| panic!("{error}")).clone(), error.to_string())
}

#[test]
fn correct_system_passes_its_script_whatever_the_random_faults_are() {
    gossip(Flaw::None).script(cut_off_and_heal).check();
    for faults in [Faults::none(), Faults::none().with(FaultKind::Loss).with(FaultKind::Duplication)] {
        gossip(Flaw::None).script(cut_off_and_heal).faults(faults).build().try_check(0..20).unwrap();
    }
}

#[test]
fn shrunk_case_of_a_script_replays_and_passes_after_the_fix() {
    let [broken, fixed] = [Flaw::Guesses, Flaw::None].map(|flaw| gossip(flaw).script(cut_off_and_heal).build());
    let (failure, report) = failure(&broken);
    assert_eq!(
        (failure.finding.signature.as_str(), failure.finding.time.as_duration()),
        ("gossip::script", 5 * SECOND),
        "{report}"
    );
    for part in
        ["the script failed at ", "scripts.rs:", "left: 3", "script: at 0.000s cut off n3\n", "Node { largest: 3"]
    {
        assert!(report.contains(part), "{part}\n{report}");
    }
    assert!(!report.contains("no fault"), "{report}");
    let run = |scenario: &Scenario| scenario.run(&failure.stored.case, &mut RunOptions::default()).unwrap();
    assert_eq!((run(&broken).digest, run(&fixed).end), (failure.digest, End::Passed));
}

#[test]
fn crash_of_a_script_ignores_the_budget_and_loses_unsynced_writes() {
    let script = |sim: &mut Script<'_, Node>| {
        sim.send(N1, N1, Plain(9));
        sim.run(SECOND);
        sim.inject("crash n1+n2+n3");
        assert!(sim.nodes().is_empty());
        sim.repair();
        assert_eq!(sim.node(N1).largest, 9);
    };
    gossip(Flaw::None).script(script).build().try_check(0..20).unwrap();
    for broken in [gossip(Flaw::NeverSyncs), gossip(Flaw::NeverSyncs).faults(Faults::none())] {
        let (_, report) = failure(&broken.script(script).build());
        assert!(report.contains("right: 9"), "{report}");
    }
}

#[test]
fn faults_of_a_script_have_times_durations_and_further_rounds() {
    let script = |sim: &mut Script<'_, Node>| {
        sim.inject("crash n2 for 1s");
        sim.inject("set the wall clock of n1 by -30s");
        sim.inject("at 3s pause n3");
        assert_eq!((sim.nodes().len(), sim.node_ids().len()), (2, 3));
        assert_eq!(sim.node(N3).wall_at_boot - sim.node(N1).wall_at_boot, 30 * SECOND);
        sim.run(SECOND);
        assert_eq!((sim.nodes().len(), sim.now().as_duration()), (3, SECOND));
        sim.run(9 * SECOND);
        assert!((14..=15).contains(&sim.node(N3).ticks));
        for number in [7, 8] {
            sim.repair();
            sim.inject("cut off n3");
            sim.send(N3, N3, Plain(number));
            assert_eq!(sim.wait_for_node(SECOND, |node| node.largest == number), N3);
            sim.run(SECOND);
            assert!(sim.node(N1).largest < number);
        }
    };
    let learns = gossip(Flaw::None).eventually("learns", SECOND, |nodes| nodes.iter().all(|node| node.largest == 8));
    learns.script(script).build().try_check(0..20).unwrap();
}

#[test]
fn restart_boots_one_node_and_the_end_of_a_fault_leaves_the_others() {
    let script = |sim: &mut Script<'_, Node>| {
        sim.inject("cut off n3");
        sim.run(SECOND);
        sim.inject("crash n1+n2");
        sim.restart(N1);
        sim.inject("pause n3");
        sim.restart(N3);
        sim.inject("pause n3");
        sim.end_fault("pause n3");
        assert_eq!((sim.nodes().len(), sim.node(N3).ticks), (2, 0));
        sim.inject("crash n1");
        sim.end_fault("crash n1+n2");
        sim.run(SECOND);
        assert_eq!((sim.nodes().len(), sim.node(N2).largest), (2, 2));
        sim.end_fault("cut off n3");
        sim.run_until(SECOND, |nodes| nodes.len() == 2 && agree(nodes));
    };
    gossip(Flaw::None).script(script).build().try_check(0..20).unwrap();
}

#[test]
fn script_sees_holds_drops_and_delivers_single_messages_also_behind_a_clog() {
    let script = |sim: &mut Script<'_, Node>| {
        sim.inject("stop the clock of n1+n2+n3");
        sim.inject("clog n2");
        assert_eq!(sim.in_flight().len(), 6);
        let [clogged, dropped, held] =
            [(N2, N1), (N3, N1), (N3, N2)].map(|link| sim.wait_for_message(SECOND, |it| (it.from, it.to) == link));
        sim.drop(&dropped);
        sim.hold(&held);
        sim.deliver(&clogged);
        assert_eq!(sim.node(N1).largest, 2);
        sim.end_fault("clog n2");
        while sim.step(SECOND) {}
        assert_eq!([N1, N2].map(|id| sim.node(id).largest), [2, 2]);
        assert_eq!(Vec::from_iter(sim.in_flight().iter().map(|it| (it.message.0, sim.is_held(it)))), [(3, true)]);
        sim.heal();
        sim.run(PERIOD / 2);
        assert_eq!([N1, N2].map(|id| sim.node(id).largest), [2, 3]);
    };
    gossip(Flaw::None).script(script).build().try_check(0..20).unwrap();
}

#[test]
fn wait_in_vain_is_missing_progress_and_another_violation_ends_the_script() {
    let waits = |sim: &mut Script<'_, Node>| {
        sim.inject("cut off n3");
        sim.run_until(2 * SECOND, agree);
        unreachable!("n1 cannot learn the number of n3");
    };
    let (waited, report) = failure(&gossip(Flaw::None).script(waits).build());
    assert!(waited.class == FailureClass::Liveness && report.contains("did not hold within 2s"), "{report}");
    let (other, report) = failure(&gossip(Flaw::None).script(waits).always("young", |it| it[0].ticks < 3).build());
    assert_eq!(other.finding.signature, "gossip::young", "{report}");
    gossip(Flaw::None).script(waits).ignore_property("script").build().try_check(0..2).unwrap();
}

#[test]
fn script_cuts_one_direction_of_one_link() {
    let script = |sim: &mut Script<'_, Node>| {
        sim.inject("silence n2->n1");
        sim.run(SECOND);
        assert_eq!(sim.node(N1).largest, 1);
        sim.send(N1, N1, Plain(9));
        sim.run_until(SECOND, |nodes| nodes.iter().all(|node| node.largest == 9));
    };
    gossip(Flaw::None).nodes(2..=2).script(script).build().try_check(0..20).unwrap();
}

#[test]
fn mistake_in_a_test_is_one_line_and_no_failure() {
    let refuses = |scenario: Scenario, reason: &str| {
        let error = scenario.try_check([1]).unwrap_err();
        let line = error.to_string();
        assert!(error.failure().is_none() && !line.contains('\n'), "{line}");
        assert!(line.contains("a mistake in the test: ") && line.contains(reason), "{line}");
    };
    for (words, reason) in [
        ("tickle n1", "expected a fault such as"),
        ("crash n4", "this seed has no n4, only n1, n2, n3"),
        ("cut off the leader", "the ids of a target"),
        ("upgrade n1", "a fault of a process"),
        ("reset the session n1->n2", "streams"),
        ("set the wall clock of n1 by 1s for 500µs", "no duration"),
        ("at 1ms crash n1", "that time has passed"),
        ("crash n1", "call `repair`"),
    ] {
        let script = move |sim: &mut Script<'_, Node>| {
            sim.run(SECOND);
            sim.heal();
            sim.inject(words);
        };
        refuses(gossip(Flaw::None).script(script).build(), reason);
    }
    refuses(gossip(Flaw::None).script(|sim| _ = sim.node(NodeId::node(4))).build(), "no node n4");
    refuses(gossip(Flaw::None).script(|sim| sim.send(NodeId::client(1), N1, Plain(1))).build(), "no c1");
    refuses(gossip(Flaw::None).script(|sim| sim.inject("cut off n1+n2+n3")).build(), "on the other side");
    refuses(gossip(Flaw::None).script(|sim| sim.end_fault("cut off n1")).build(), "faults in force: none");
    refuses(gossip(Flaw::None).script(|sim| sim.restart(NodeId::node(4))).build(), "this seed has no n4");
    let late = gossip(Flaw::None).script(|sim| {
        let first = sim.wait_for_message(SECOND, |_| true);
        sim.run(SECOND);
        sim.wait_for_message(SECOND, |_| true);
        sim.deliver(&first);
    });
    refuses(late.build(), "it is no longer in flight");
    let twice = gossip(Flaw::None).script(|sim| {
        sim.inject("crash n1");
        sim.run(SECOND);
        sim.inject("wipe n1+n2");
    });
    refuses(twice.build(), "`at 0.000s crash n1` is still in force");
    refuses(scenario::<Node>("bare").build(), "Flaw`, and the scenario has no such `config`");
}

#[test]
fn trace_of_a_script_is_stable_text() {
    let scenario = gossip(Flaw::None).nodes(2..=2).script(|sim| {
        sim.inject("silence n2");
        sim.send(N1, N1, Plain(0));
        sim.run(PERIOD);
    });
    insta::assert_snapshot!(scenario.build().run_seed(7).trace());
}

#[test]
fn arranged_partition_at_time_0_stops_the_messages_of_the_boots_and_an_older_case_keeps_its_run() {
    let cut_off = |case: &mut Case| {
        let (when, target, fault) = (When::at(Time::ZERO), Target::Node(N3), Fault::Partition);
        case.plan.items = vec![Item::new(when, fault, target).with_id(Plan::ARRANGED_IDS)];
    };
    let scenario = gossip(Flaw::None).faults(Faults::none().with(FaultKind::Partition)).arrange(cut_off);
    let scenario = scenario.always("apart", |nodes| nodes[0].largest < 3).build();
    scenario.try_check(0..20).unwrap();
    let mut older = scenario.run_seed(1).case;
    older.settings.faults_before_boot = false;
    assert!(scenario.run(&older, &mut RunOptions::default()).unwrap().violation().is_some());
}

#[test]
fn always_begins_when_all_nodes_have_booted() {
    let calm = || gossip(Flaw::None).faults(Faults::none());
    calm().always("all", |nodes| nodes.len() == 3).build().try_check(0..5).unwrap();
    assert_eq!(calm().always("none", |_| false).build().run_seed(1).outcome.events, 3);
}

#[test]
fn eventually_always_refuses_an_agreement_that_does_not_last() {
    gossip(Flaw::Forgets).eventually("agree", 3 * SECOND, agree).build().try_check(0..20).unwrap();
    let stays = |flaw| gossip(flaw).eventually_always("agree", 3 * SECOND, agree);
    stays(Flaw::None).build().try_check(0..50).unwrap();
    stays(Flaw::Forgets).ignore_property("agree").build().try_check(0..5).unwrap();
    // An ignored property with a shorter bound must not end the watch.
    for flapping in
        [stays(Flaw::Forgets), stays(Flaw::Forgets).eventually("no", SECOND, |_| false).ignore_property("no")]
    {
        let (failure, report) = failure(&flapping.build());
        assert!(failure.class == FailureClass::Liveness && report.contains("ceased to hold"), "{report}");
    }
}

#[test]
fn eventually_always_allows_changes_before_its_bound() {
    let settles = gossip(Flaw::None).script(|_| {}).eventually_always("settles", SECOND, |nodes| nodes[0].ticks != 2);
    let outcome = settles.build().run_seed(1).outcome;
    assert_eq!((outcome.end, outcome.time.as_duration()), (End::Passed, 2 * SECOND));
}

#[test]
fn eventually_always_watches_for_as_long_as_the_run_lasts() {
    let long = gossip(Flaw::None).script(|sim| {
        sim.heal();
        sim.run(10 * SECOND);
    });
    let (failure, report) = failure(&long.eventually_always("young", SECOND, |nodes| nodes[0].ticks < 20).build());
    assert_eq!(failure.finding.signature, "gossip::young", "{report}");
}

#[test]
fn survival_budget_does_not_excuse_missing_progress_after_a_script() {
    let wiped = gossip(Flaw::None).script(|sim| sim.inject("wipe n1+n2")).eventually("never", SECOND, |_| false);
    assert_eq!(failure(&wiped.build()).0.finding.signature, "gossip::never");
}

#[test]
fn shrinker_stays_at_the_failed_assertion() {
    // The shrinker likes a crash that keeps all writes, which would fail in the second assertion.
    let scenario = gossip(Flaw::NeverSyncs).script(|sim| {
        sim.run(SECOND);
        sim.inject("crash n1");
        sim.repair();
        assert!(sim.node(N1).largest == 3, "lost");
        assert!(sim.node(N1).largest != 3, "kept");
    });
    let scenario = scenario.build();
    let loses =
        |seed: &u64| scenario.run_seed(*seed).outcome.violation().is_some_and(|it| it.message().ends_with("lost"));
    let error = scenario.try_check((0..20).filter(loses)).unwrap_err();
    assert!(error.failure().is_some_and(|failure| failure.finding.message().ends_with("lost")), "{error}");
}
