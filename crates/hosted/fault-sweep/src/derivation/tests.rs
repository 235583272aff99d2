use std::time::Duration;

use sim::sweep::{Passage, PointKey, PointKind, is_variant};
use sim::{ClientLoad, Expansion, FaultKinds, Faults, Hex, Knob, Operator, Plans};

use super::*;

const NODE: NodeId = NodeId::node(1);

/// Returns the variant of a calm run with a strike at a sync after 1 s. Its client has an operation in each second.
fn variant(restarts_max: u32, name: &str, sequel: Sequel) -> Case {
    with_tail(restarts_max, name, sequel, Tail::Short)
}

fn with_tail(restarts_max: u32, name: &str, sequel: Sequel, tail: Tail) -> Case {
    let plans = Plans::default().with_warm_up(Duration::from_secs(60)).with_open_end(true).max_restarts(restarts_max);
    let mut operator = Operator::default();
    operator.commands.push(("backup".into(), Site::OneOf(vec![NODE])));
    let faults = Faults::none().with(FaultKind::Crash).with(FaultKind::DiskStall);
    let safety = Duration::from_secs(10)..=Duration::from_secs(20);
    let spec = Spec { faults: faults.with_plans(plans).with_operator(operator), safety, ..Spec::new("variants") };
    let mut case = spec.expand(Hex(1), &Expansion::default());
    let starts_ns = (0..60).map(|second| (second, Time::from_nanos(u64::from(second) * SECOND))).collect();
    case.workload.clients = vec![ClientLoad { starts_ns, ..ClientLoad::new(NodeId::client(1), 60) }];
    case.plan.items.clear();

    let strike = Strike::all(&spec, &Expansion::default()).into_iter().find(|it| it.name == name).unwrap();
    let at = Occurrence {
        grace_ns: [0; 2],
        passage: Passage::new(strike.kind, PointKey { text: "a sync".into(), ..PointKey::default() }),
        subject: NODE,
        time: Time::from_nanos(SECOND),
        from: Time::ZERO,
        nth: 1,
        allowed: [FaultKinds::NONE.with(FaultKind::Crash).with(FaultKind::DiskStall); 2],
        work: 0,
        live_work: 0,
    };
    let base = Base::new(case, &[], Time::ZERO);
    assert!(matches!(at.kind(), PointKind::Sync | PointKind::Wait) && base.admits(&spec, &at, &strike));
    base.variant(&spec, &at, &strike, Hex(1), sequel, tail).0
}

fn actions(case: &Case) -> Vec<Action> {
    case.plan.items.iter().map(|item| item.action.clone()).collect()
}

#[test]
fn second_restart_follows_each_command_and_precedes_the_heal() {
    let (case, crash) = (variant(2, "crash", Sequel::Restart), Action::Inject(Fault::Crash));
    assert_eq!(actions(&case), [crash.clone(), Action::Run("backup".into()), crash]);
    let last = &case.plan.items[2];
    assert_eq!(last.when.time.plus_nanos(last.lasts_ns.unwrap() + RECOVERY_NS), case.plan.heal.at_ns);
}

#[test]
fn sequels_keep_to_the_limit_for_restarts() {
    assert_eq!(
        actions(&variant(1, "crash", Sequel::Restart)),
        [Action::Inject(Fault::Crash), Action::Run("backup".into())]
    );
    assert_eq!([2, 20].map(|most| variant(most, "crash", Sequel::Repeat).plan.items.len()), [2, 3]);
}

#[test]
fn quiet_variant_begins_no_operation_after_its_fault() {
    let operations = |sequel| variant(1, "crash", sequel).workload.clients[0].operations;
    assert!(operations(Sequel::Quiet) == 2 && operations(Sequel::None) > 2);
    // A check may need the load of the shortest seed.
    assert_eq!(with_tail(1, "crash", Sequel::Quiet, Tail::Whole).workload.clients[0].operations, 10);
}

#[test]
fn calm_run_has_the_newest_version() {
    let knobs = vec![Knob::linear(VERSIONS_BEHIND, 0..=1)];
    let spec = Spec { faults: Faults::none().with_plans(Plans::default()), knobs, ..Spec::new("variants") };
    let mut case = spec.expand(Hex(1), &Expansion::default());
    case.knobs.insert(VERSIONS_BEHIND.into(), 1);
    make_calm(&spec, &mut case);
    assert!(case.knobs[VERSIONS_BEHIND] == 0 && is_variant(&case));
}

#[test]
fn crash_comes_within_its_stall() {
    let case = variant(1, "stall and crash", Sequel::None);
    let [stall, crash] = [0, 1].map(|at| case.plan.items[at].clone());
    let Point::AfterNs(delay_ns) = crash.when.trigger.unwrap().point else { panic!("the crash waits") };
    assert!(delay_ns < stall.lasts_ns.unwrap() && Time::from_nanos(SECOND + delay_ns) < case.plan.heal.at_ns);
}

#[test]
fn repeated_fault_gets_an_operation_for_each_repetition() {
    let case = variant(20, "stall", Sequel::Repeat);
    let later = case.workload.clients[0].starts_ns.values().filter(|start| **start > Time::from_nanos(SECOND));
    assert_eq!([case.plan.items.len(), later.count()], [REPETITIONS as usize; 2]);
}
