//! The report of a protocol's failure shows its cause: a short run, with the states of the nodes and the faults that the scenario arranges.

use std::time::Duration;

use campaign::{Builder, Scenario};
use shrink::Shrinker;
use sim::{
    Actor, ActorIo, Case, Expansion, Fault, FaultKind, Faults, Hex, Idle, Io, Item, NoFact, NodeId, Outcome, Plain,
    PlainProtocol, Plan, Process, Refusal, RunOptions, Target, Time, When,
};

type Beats = PlainProtocol<Message, NoFact>;

#[derive(Clone, Debug)]
enum Message {
    Beat,
    Forget,
}

/// It counts its ticks, and those since its last message.
#[derive(Debug, Default)]
struct Node {
    ticks: Vec<u64>,
    silence: u64,
    promise: u64,
}

impl Actor for Node {
    type Message = Message;
    type Fact = NoFact;

    fn boot(io: &mut ActorIo<'_, Self>) -> Node {
        io.set_timer(ms(50));
        Node { promise: 7, ..Node::default() }
    }

    fn on_message(&mut self, _: NodeId, message: Message, _: &mut ActorIo<'_, Self>) {
        match message {
            Message::Beat => self.silence = 0,
            Message::Forget => self.promise = 0,
        }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        self.ticks.push(1_000_000 + self.ticks.len() as u64);
        self.silence += 1;
        assert!(self.ticks.len() < 60 || self.promise > 0, "the promise is gone");
        if self.ticks.len() == 10 && io.index() == 0 && io.knob("forgets") == 1 {
            io.send(io.nodes()[1], Message::Forget);
        }
        io.broadcast(Message::Beat);
        io.set_timer(ms(50));
    }
}

/// It fails at three rare operations in a row. Each is rare by its position among those that have run, so none can be removed.
struct Caller {
    count: u64,
    streak: u32,
    next: Option<Time>,
}

impl Process for Caller {
    type Protocol = Beats;

    fn boot(_: &mut Io<'_, Beats>) -> Result<Caller, Refusal> {
        Ok(Caller { count: 0, streak: 0, next: Some(Time::ZERO) })
    }

    fn on_message(&mut self, _: NodeId, _: Plain<Message>, _: &mut Io<'_, Beats>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Beats>) {
        self.next = io.next_operation().map(|id| {
            self.count += 1;
            let is_rare = sim::mix(io.operation_draw(id, "kind"), self.count).is_multiple_of(6);
            self.streak = if is_rare { self.streak + 1 } else { 0 };
            assert!(self.streak < 3, "three in a row");
            io.invoke(id, ());
            io.respond(id, ());
            io.now() + ms(1)
        });
    }

    fn next_deadline(&self) -> Option<Time> {
        self.next
    }
}

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn cluster() -> Builder<Node, Idle<Beats>, ()> {
    let cluster = campaign::scenario::<Node>("beats").nodes(3..=3).safety(ms(5_000)..=ms(5_000));
    cluster.faults(Faults::none()).knob("forgets", 0..=0)
}

fn report(scenario: &Scenario) -> String {
    scenario.try_check([1]).expect_err("the seed fails").to_string()
}

fn cut_off(id: u32, node: u16, at_ms: u64, lasts_ms: u64) -> Item {
    let (when, target) = (When::at(Time::from_duration(ms(at_ms))), Target::Nodes(vec![NodeId::node(node)]));
    Item::new(when, Fault::Partition, target).lasting_ns(lasts_ms * 1_000_000).with_id(id)
}

fn expanded(scenario: &Scenario, seed: u64) -> Case {
    scenario.spec().expand(Hex(seed), &Expansion::default())
}

fn shrunk(scenario: &Scenario, case: &Case) -> (Case, Outcome) {
    let first = scenario.run(case, &mut RunOptions::default()).expect("the case fits");
    let violation = first.violation().expect("the case fails");
    let mut shrinker =
        Shrinker::new(scenario.spec(), case, &violation.signature, violation.identity().as_str(), 1_000_000);
    while let Some(candidate) = shrinker.next_candidate() {
        shrinker.report(&candidate, scenario.run(&candidate.case, &mut candidate.options()));
    }
    shrinker.best().map(|(case, outcome)| (case.clone(), outcome.clone())).expect("it fails again")
}

#[test]
fn report_of_a_panic_has_all_states_and_the_early_input_that_spoiled_one() {
    let report = report(&cluster().knob("forgets", 1..=1).show_states().build());
    assert!(report.contains("n2 <- n1  Forget") && report.contains("n2        changes promise: 7 -> 0"), "{report}");
    let states: Vec<&str> = report.lines().filter(|line| line.contains(" is Node { ticks: [")).collect();
    assert!(states.len() == 3 && states[1].ends_with("promise: 0 }") && states[1].contains(" more, "), "{report}");
}

#[test]
fn states_change_no_trace() {
    let [plain, shown] = [cluster(), cluster().show_states()].map(|cluster| cluster.build().run_seed(1).trace());
    assert_eq!(plain, shown);
}

#[test]
fn missing_progress_blames_no_part_of_a_small_cluster() {
    let report = report(&cluster().eventually("never", ms(100), |nodes| nodes.is_empty()).build());
    assert!(report.contains("did not hold for n1, n2 and n3") && report.matches(" is Node {").count() == 3, "{report}");
}

#[test]
fn shrinker_keeps_only_the_arranged_items_with_their_nodes_and_their_heal() {
    let arranged = |faults| {
        let cluster = cluster().nodes(3..=5).faults(faults);
        let cluster = cluster.arrange(|case| case.plan.items = vec![cut_off(Plan::ARRANGED_IDS, 3, 123, 4_321)]);
        cluster.always("young", |nodes| nodes.iter().all(|node| node.ticks.len() < 5)).build()
    };
    let faults = Faults::none().with(FaultKind::Partition);
    let scenario = arranged(faults.clone());
    let case = (0..50).map(|seed| expanded(&scenario, seed)).find(|case| case.nodes.len() == 5).expect("one has five");
    let mut with_more = case.clone();
    with_more.plan.add(cut_off(0, 1, 10, 10));
    let (small, _) = shrunk(&scenario, &with_more);
    assert_eq!((&small.plan, &small.nodes), (&case.plan, &case.nodes));

    let (small, _) = shrunk(&arranged(sim::with_random_arrangement(faults)), &case);
    assert_eq!((small.plan.items.len(), small.nodes.len()), (0, 3));
}

#[test]
fn time_between_an_early_fault_and_two_late_ones_is_cut_out() {
    let is_met = |nodes: &[&Node]| {
        !(nodes.len() == 5
            && nodes[0].silence == 8
            && nodes[1].silence == 4
            && nodes[2].silence < 2
            && nodes[3].silence > 8)
    };
    let scenario = cluster().nodes(5..=5).always("apart", is_met).build();
    let mut case = expanded(&scenario, 1);
    case.plan.items = vec![cut_off(1, 1, 4_020, 500), cut_off(2, 2, 4_220, 500), cut_off(3, 4, 0, 5_000)];
    assert!(shrunk(&scenario, &case).1.time < Time::from_duration(ms(1_000)));
}

#[test]
fn coincidence_late_in_a_history_is_found_again_among_four_calls() {
    let scenario = cluster().clients::<Caller>(1..=1).operations(2_000..=2_000).build();
    for seed in 0..3 {
        let (small, _) = shrunk(&scenario, &expanded(&scenario, seed));
        assert!(small.workload.clients[0].count() <= 4, "{:?}", small.workload);
    }
}

#[test]
fn dense_variant_shows_arrange_only_explicit_targets_and_keeps_its_items() {
    use sim::dense::{Attack, Cues, variant};
    let scenario = cluster().nodes(3..=5).faults(Faults::none().with(FaultKind::Partition)).arrange(|case| {
        assert!(case.plan.items.iter().all(|item| item.target != Target::Subject));
        case.plan.items = vec![cut_off(Plan::ARRANGED_IDS + case.nodes.len() as u32, 3, 123, 4_321)];
    });
    let scenario = scenario.build();
    for (seed, attack) in (0..40).zip([Attack::Faults, Attack::Reordering].into_iter().cycle()) {
        let cues = Cues { facts: vec!["ticked"], has_writes: true, attack };
        let case = variant(scenario.spec(), Hex(seed), &Expansion::default(), &cues);
        assert!(shrink::Premise::of(scenario.spec(), &case).has_item(case.plan.items[0].id));
    }
}
