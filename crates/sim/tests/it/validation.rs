//! Invalid cases. Each is rejected with one line about the mistake.

use std::time::Duration;

use sim::{
    Case, ClientLoad, Cue, End, Fault, Io, Knob, NodeId, Point, Refusal, RunOptions, Spec, Target, Time, Trigger, When,
};

use crate::rig::{Actor, MS, Numbers, Refit, at, calm, n, rig, with_items};

struct Inert;

impl Actor for Inert {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Inert, Refusal> {
        Ok(Inert)
    }
}

/// Returns the error for a case with this change.
fn rejection(change: impl FnOnce(&mut Case)) -> String {
    let crash = at(MS, Target::Node(n(1)), Fault::Crash, None);
    let mut case = with_items(calm(3), [crash.clone(), crash]);
    let system = rig::<Inert>();
    assert!(system.run(&case, &mut RunOptions::default()).is_ok());
    change(&mut case);
    let refused = system.run(&case, &mut RunOptions::default());
    refused.expect_err("the case is invalid").to_string()
}

#[test]
fn case_of_another_scenario_is_rejected() {
    assert_eq!(rejection(|case| case.scenario = "ring".into()), "the case belongs to scenario `ring`, not `rig`");
}

#[test]
fn duplicate_item_id_is_rejected() {
    assert_eq!(rejection(|case| case.plan.items[1].id = 1), "plan.items: two items have the id 1");
}

#[test]
fn impossible_item_is_rejected() {
    let absent = rejection(|case| case.plan.items[0].target = Target::Node(n(4)));
    assert_eq!(absent, "item 1 names n4, which is not in the case");
    let subject = rejection(|case| case.plan.items[1].target = Target::Subject);
    assert_eq!(subject, "item 2: Crash of Subject is not supported");
    let zeroth =
        When::on(Trigger { cue: Cue::labelled("any"), node: None, nth: 0, point: Point::Effects(0) }, Time::ZERO);
    let zeroth = rejection(|case| case.plan.items[0].when = zeroth);
    assert_eq!(zeroth, "item 1: nth is 0: expected at least 1");
}

#[test]
fn unordered_nodes_are_rejected() {
    assert_eq!(rejection(|case| case.nodes = vec![n(1), n(3), n(2)]), "nodes: expected increasing ids, each once");
    assert_eq!(rejection(|case| case.nodes = vec![n(1), n(1)]), "nodes: expected increasing ids, each once");
    let client = rejection(|case| case.nodes.push(NodeId::client(1)));
    assert!(client.starts_with("c1 is in the wrong list"), "{client}");
}

#[test]
fn core_with_unknown_nodes_is_rejected() {
    let core = rejection(|case| case.plan.heal.core = Some(vec![n(1), n(9)]));
    assert_eq!(core, "plan.heal.core names n9, which is not a node of the case");
}

#[test]
fn unknown_and_invalid_knobs_are_rejected() {
    assert_eq!(rejection(|case| _ = case.knobs.insert("speed".into(), 1)), "unknown knob `speed`");
    assert_eq!(rejection(|case| _ = case.knobs.insert("sim.later".into(), 1)), "unknown knob `sim.later`");
    let kept = rejection(|case| _ = case.knobs.insert("sim.unsynced_kept_ppm".into(), 1_000_001));
    assert_eq!(kept, "knob `sim.unsynced_kept_ppm` is 1000001: expected 0 to 1000000");
}

#[test]
fn any_case_may_name_a_crash_model() {
    let system = rig::<Inert>();
    let mut case = system.spec.expand(sim::Hex(1), &sim::Expansion::default());
    assert_eq!(case.settings.crash_model, None);
    case.knobs.remove("sim.sync_ns");
    for model in [None, Some(sim::CrashModel::Ext4), Some(sim::CrashModel::Posix)] {
        case.settings.crash_model = model;
        assert_eq!(system.run(&case, &mut RunOptions::default()).expect("the case fits").end, End::Passed);
    }
    let unknown = rejection(|case| _ = case.knobs.insert(sim::CRASH_MODEL.into(), 3));
    assert_eq!(unknown, "knob `sim.crash_model` is 3: expected 0 to 2");
}

#[test]
fn missing_knob_of_the_system_is_rejected() {
    let mut system = rig::<Inert>();
    system.spec.knobs.push(Knob::linear("speed", 1..=9));
    let refused = system.run(&calm(3), &mut RunOptions::default()).expect_err("the case is stale");
    assert_eq!(refused.to_string(), "knob `speed` is missing");
}

#[test]
fn missing_knob_of_the_harness_is_off() {
    struct Reader;

    impl Actor for Reader {
        fn boot(io: &mut Io<'_, Numbers>) -> Result<Reader, Refusal> {
            let names = ["sim.later", "sim.service_ns", "sim.sync_ns", "sim.unsynced_kept_ppm"];
            assert_eq!(names.map(|name| io.knob(name)), [0, 0, 0, 1_000_000]);
            Ok(Reader)
        }
    }

    #[derive(Clone)]
    struct ReadsKnob;

    impl sim::Checks<Numbers> for ReadsKnob {
        fn begin(&mut self, case: &Case) {
            assert_eq!(case.knobs["sim.later"], 0);
        }
    }

    let mut system = rig::<Reader>().checks(ReadsKnob);
    system.spec.knobs.push(Knob::linear("sim.later", 1..=9));
    let mut case = calm(3);
    case.knobs.retain(|name, _| !name.starts_with("sim."));
    let run = |case: &Case| system.run(case, &mut RunOptions::default()).expect("the case fits");
    let missing = run(&case);
    assert_eq!(missing.end, End::Passed);
    case.knobs.insert("sim.later".into(), 0);
    assert_eq!(run(&case).digest, missing.digest, "a case may also name the value for off");
}

#[test]
fn impossible_network_is_rejected() {
    assert_eq!(
        rejection(|case| case.network.loss_ppm = 1_000_001),
        "network.loss_ppm is 1000001: expected at most 1000000"
    );
    let inverted = rejection(|case| case.network.latency_min_ns = 2 * MS);
    assert_eq!(inverted, "network.latency_min_ns is above latency_max_ns");
    let beyond = rejection(|case| case.network.corruption_ppm = 1_000_001);
    assert_eq!(beyond, "network.corruption_ppm is 1000001: expected at most 1000000");
    let queue = rejection(|case| case.network.queue_max_bytes = 9);
    assert_eq!(queue, "network.queue_max_bytes is 9: expected 0 without bandwidth_bytes_per_s");
}

#[test]
fn oversize_case_is_rejected() {
    const LATE_NS: u64 = 1 << 63;
    const LATE: Time = Time::from_nanos(LATE_NS);
    let too_late = |name: &str, change: fn(&mut Case)| {
        let expected = format!("{name}: expected at most 315360000000000000, which is 10 years; received {LATE_NS}");
        assert_eq!(rejection(change), expected);
    };
    too_late("plan.heal.at_ns", |case| case.plan.heal.at_ns = LATE);
    too_late("item 2: at_ns", |case| case.plan.items[1].when = When::at(LATE));
    too_late("item 1: lasts_ns", |case| case.plan.items[0].lasts_ns = Some(LATE_NS));
    too_late("item 1: service_ns", |case| case.plan.items[0].action = Fault::Slow { service_ns: LATE_NS }.into());
    too_late("network.latency_max_ns", |case| case.network.latency_max_ns = LATE_NS);
    too_late("disks.delay_mean_ns", |case| case.disks.delay_mean_ns = LATE_NS);

    too_late("sim.finish_ns", |case| _ = case.knobs.insert("sim.finish_ns".into(), LATE_NS));

    let loads = (1..=2_001).map(|id| ClientLoad::new(NodeId::client(id), 1));
    let nodes = rejection(|case| case.nodes = (1..=2_001).map(n).collect());
    assert_eq!(nodes, "nodes: expected at most 2000; received 2001");
    let clients = rejection(|case| case.workload.clients = loads.clone().collect());
    assert_eq!(clients, "workload.clients: expected at most 2000; received 2001");
    let items = rejection(|case| case.plan.items = vec![case.plan.items[0].clone(); 100_001]);
    assert_eq!(items, "plan.items: expected at most 100000; received 100001");
}

#[test]
fn highest_value_means_never() {
    let mut case = with_items(calm(3), [at(MS, Target::Node(n(1)), Fault::Pause, Some(u64::MAX))]);
    case.workload.clients = vec![ClientLoad::new(NodeId::client(1), u32::MAX)];
    assert_eq!(case.oversize(), None);
    case.plan.heal.at_ns = Time::MAX;
    assert!(rig::<Inert>().run(&case, &mut RunOptions::default()).is_ok());
}

#[test]
fn oversize_spec_names_its_setting() {
    let spec = || Spec::new("large");
    for (spec, expected) in [
        (Spec { nodes: 3..=5_000, ..spec() }, "nodes: expected at most 2000; received 5000"),
        (Spec { clients: 0..=2_001, ..spec() }, "clients: expected at most 2000; received 2001"),
        (
            Spec { knobs: vec![sim::Knob::finish_within(Duration::from_secs(1 << 30))], ..spec() },
            "sim.finish_ns: expected ",
        ),
        (Spec { latency: Duration::ZERO..=Duration::MAX, ..spec() }, "latency: expected at most 10 years; received "),
    ] {
        assert!(spec.oversize().is_some_and(|line| line.starts_with(expected)), "{:?}", spec.oversize());
    }
    assert_eq!(Spec { operations: 1..=u32::MAX, ..spec() }.oversize(), None);
}

#[test]
fn ordinal_that_is_omitted_twice_counts_once() {
    assert_eq!(ClientLoad { omitted: vec![0, 0], ..ClientLoad::new(NodeId::client(1), 1) }.count(), 0);
}
