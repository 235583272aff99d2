//! Property tests of samples, written seeds, and stored cases.

use campaign::{Expect, Found, StoredCase};
use proptest::collection::{btree_map, btree_set, vec};
use proptest::option;
use proptest::prelude::*;
use shrink::{Shrunk, Size};
use sim::dense::Attack;
use sim::{
    Action, Case, ClientLoad, CrashModel, Cue, DependencyFault, Disks, Domain, Fate, Fault, Heal, Hex, Item, Learned,
    MemberStep, Mode, Network, NodeId, ON_SYNC, Plan, PlanStyle, Point, RequestId, RunOptions, Settings, SpinLoop,
    Target, ThreadSchedule, Time, Trigger, VersionStep, When, sample,
};

use crate::registered;

/// Failures are not stored. Add a test for the printed minimal input instead.
fn config(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() }
}

proptest! {
    #![proptest_config(config(1_000))]

    #[test]
    fn samples_are_within_their_range(word: u64, mean: u64, range in range()) {
        let (low, high) = (*range.start(), *range.end());
        prop_assert!(sample::below(word, high) < high.max(1));
        prop_assert!(range.contains(&sample::between(word, &range)));
        prop_assert!(range.contains(&sample::octaves(word, &range)));
        prop_assert_eq!(sample::between(word, &(low..=low)), low);
        prop_assert_eq!(sample::octaves(word, &(high..=high)), high);
        prop_assert!(sample::exponential(word, mean) <= mean.saturating_mul(45));
    }

    /// Probabilities and the shrinker rely on this: close words give close values, and the smallest word gives one end
    /// of the range.
    #[test]
    fn samples_are_monotonic(one: u64, other: u64, mean: u64, range in range()) {
        let (less, more) = (one.min(other), one.max(other));
        prop_assert!(sample::below(less, mean) <= sample::below(more, mean));
        prop_assert!(sample::between(less, &range) <= sample::between(more, &range));
        prop_assert!(sample::exponential(less, mean) >= sample::exponential(more, mean));
        prop_assert_eq!(sample::between(0, &range), *range.start());
        prop_assert_eq!(sample::between(u64::MAX, &range), *range.end());
    }

    #[test]
    fn written_seeds_can_be_parsed_in_every_form(seed: u64, rest in "[0-9a-f]{24}") {
        let shown = Hex(seed).to_string();
        prop_assert_eq!(shown.len(), 18);
        for text in [&shown, &seed.to_string(), &format!("0x{seed:x}"), &format!("0X{seed:X}")] {
            prop_assert_eq!(campaign::parse_seed(text), Ok(Hex(seed)));
            prop_assert_eq!(campaign::Base::parse(text).map(|base| base.to_string()), Ok(shown.clone()));
        }
        let commit = format!("{seed:016x}{rest}");
        prop_assert_eq!(campaign::Base::parse(&commit).map(|base| base.to_string()), Ok(shown));
    }

    #[test]
    fn invalid_seeds_are_refused(text in "[-+ 0-9a-fxX_]{0,24}") {
        if let Ok(seed) = campaign::parse_seed(&text) {
            let digits = text.strip_prefix("0x").or(text.strip_prefix("0X"));
            let radix = if digits.is_some() { 16 } else { 10 };
            let digits = digits.unwrap_or(&text);
            prop_assert!(digits.chars().all(|digit| digit.is_digit(radix)) && !digits.is_empty());
            prop_assert_eq!(u64::from_str_radix(digits, radix), Ok(seed.0));
        }
    }
}

proptest! {
    #![proptest_config(config(200))]

    #[test]
    fn stored_cases_can_be_parsed_without_changes(case in any_stored_case()) {
        let text = serde_json::to_string_pretty(&case).expect("a case is plain data");
        let read: StoredCase = serde_json::from_str(&text).expect("a case reads back");
        prop_assert_eq!(serde_json::to_string_pretty(&read).expect("a case is plain data"), text);
        prop_assert_eq!(read, case);
    }

    /// People edit stored cases, so a case can contain anything. The engine must refuse an invalid case and never
    /// panic.
    #[test]
    fn any_case_is_refused_or_runs_deterministically(case in runnable_case()) {
        let canary = registered("canary");
        let run = || canary.run(&case, &mut RunOptions::default()).map(|outcome| (outcome.digest, outcome.end));
        prop_assert_eq!(run(), run());
    }
}

fn range() -> impl Strategy<Value = std::ops::RangeInclusive<u64>> {
    (number(), number()).prop_map(|(one, other)| one.min(other)..=one.max(other))
}

/// Generates numbers of all magnitudes, often 0 and the maximum.
fn number() -> impl Strategy<Value = u64> {
    prop_oneof![4 => (any::<u64>(), 0..64_u32).prop_map(|(word, shift)| word >> shift), 1 => Just(0), 1 => Just(u64::MAX)]
}

fn time() -> impl Strategy<Value = Time> {
    number().prop_map(Time::from_nanos)
}

fn any_node() -> impl Strategy<Value = NodeId> + Clone {
    (1..=NodeId::NUMBER_MAX, any::<bool>())
        .prop_map(|(number, is_client)| if is_client { NodeId::client(number) } else { NodeId::node(number) })
}

/// Generates texts, some of them with special characters.
fn label() -> impl Strategy<Value = String> {
    prop_oneof!["[a-z_]{1,12}", "\\PC{0,8}", Just("\"\\\n\u{0}".to_owned())]
}

prop_compose! {
    fn any_case()(
        scenario in label(),
        seed: u64,
        salts in btree_map(proptest::sample::select(&Domain::ALL[..]), any::<u64>().prop_map(Hex), 0..4),
        knobs in btree_map(label(), any::<u64>(), 0..4),
        nodes in vec(any_node(), 0..5),
        (network, disks) in (network(any::<u32>()), disks(any::<u32>())),
        workload in vec(load(), 0..3),
        plan in plan(any_node(), time()),
        (unbounded, ignored_properties) in (any::<bool>(), btree_set(label(), 0..3)),
    ) -> Case {
        let mut case = Case::new(scenario, Hex(seed));
        (case.salts, case.knobs, case.nodes, case.plan) = (salts, knobs, nodes, plan);
        (case.network, case.disks, case.workload.clients) = (network, disks, workload);
        (case.unbounded, case.ignored_properties) = (unbounded, ignored_properties);
        case
    }
}

prop_compose! {
    fn any_stored_case()(
        case in any_case().boxed(),
        expect in expect(),
        (found, shrunk) in (option::of(found()), option::of(shrunk())),
        fired in vec(any::<u32>(), 0..4),
        (reached, note) in (vec(label(), 0..3), label()),
        (settings, mode, learned) in (settings().boxed(), mode().boxed(), learned().boxed()),
        (versions, inputs) in (btree_map(label(), any::<u64>(), 0..3), btree_map(label(), any::<u64>(), 0..3)),
        (accepted_digest, command_hash) in (option::of(label()), any::<Option<u64>>()),
    ) -> StoredCase {
        let mut stored = StoredCase::from(case);
        (stored.expect, stored.found, stored.shrunk) = (expect, found, shrunk);
        (stored.fired, stored.reached, stored.note) = (fired, reached, note);
        (stored.case.settings, stored.case.mode, stored.case.learned) = (settings, mode, learned);
        (stored.files.versions, stored.files.inputs) = (versions, inputs);
        (stored.accepted_digest, stored.command_hash) = (accepted_digest, command_hash);
        stored
    }
}

prop_compose! {
    fn settings()(
        style in option::of(proptest::sample::select(&[PlanStyle::Cold, PlanStyle::Heavy][..])),
        (warm_up_ns, boot_seed, last_arranged_id) in any::<(Option<u64>, Option<u64>, Option<u32>)>(),
        (model, schedule, faults_before_boot) in (0..3_u64, 0..5_u64, any::<bool>()),
        buckets in vec(0..48_u32, 0..4),
    ) -> Settings {
        let mut settings = Settings::default();
        (settings.style, settings.warm_up_ns, settings.boot_seed) = (style, warm_up_ns, boot_seed.map(Hex));
        settings.crash_model = CrashModel::from_knob(model);
        settings.thread_schedule = ThreadSchedule::from_knob(schedule);
        settings.dropped_switches = serde_json::from_value(serde_json::json!({"buckets": buckets})).expect("buckets");
        (settings.faults_before_boot, settings.last_arranged_id) = (faults_before_boot, last_arranged_id);
        settings
    }
}

prop_compose! {
    fn mode()(
        (is_dense, is_calm, is_brief) in any::<(bool, bool, bool)>(),
        request in option::of((any_node(), label())),
        own in vec((label(), any::<u64>()), 0..3),
    ) -> Mode {
        let mut mode = Mode::default();
        mode.dense = is_dense.then_some(Attack::Reordering);
        (mode.is_calm, mode.is_brief) = (is_calm, is_brief);
        mode.awaited_request = request.map(|(node, object)| RequestId::new(node, &object));
        mode.of_search = own.into_iter().map(|(name, value)| (format!("own {name}"), value.into())).collect();
        mode
    }
}

prop_compose! {
    fn learned()(
        loops in vec((any::<u64>(), label(), any::<u32>()), 0..3),
        (test, incident) in any::<(Option<u64>, Option<u64>)>(),
    ) -> Learned {
        let mut learned = Learned::default();
        learned.spin_loops.extend(loops.into_iter().map(|(file_hash, address, offset)| SpinLoop { file_hash, address, offset }));
        (learned.part, learned.incident) = (test, incident);
        learned
    }
}

prop_compose! {
    /// Generates cases with arbitrary content, but with existing nodes and a short safety phase.
    fn runnable_case()(
        case in any_case().boxed(),
        network in network(0..=1_000_000_u32),
        plan in plan((1..=4_u16).prop_map(NodeId::node), (0..2_000_000_000_u64).prop_map(Time::from_nanos)),
        knobs in (number(), number(), 0..=1_000_000_u64),
    ) -> Case {
        let (service, sync, kept) = knobs;
        let own = [("office_ms", 50), ("spread_ms", 10), ("retry_ms", 10)];
        let engine = [("sim.service_ns", service), ("sim.sync_ns", sync), ("sim.unsynced_kept_ppm", kept)];
        let mut case = case;
        case.knobs = own.into_iter().chain(engine).map(|(name, value)| (name.to_owned(), value)).collect();
        case.nodes = (1..=4).map(NodeId::node).collect();
        case.workload.clients.clear();
        (case.scenario, case.network, case.plan) = ("canary".into(), network, plan);
        case
    }
}

fn expect() -> impl Strategy<Value = Expect> {
    prop_oneof![
        Just(Expect::Pass),
        ("[a-z_/]{1,9}::[a-z_]{1,9}").prop_map(Expect::Signature),
        (label(), label()).prop_map(|(known, finding)| Expect::Known { known, finding }),
    ]
}

prop_compose! {
    fn network(ppm: impl Strategy<Value = u32> + Clone)(
        latency in range(),
        (loss_ppm, delay_ppm, duplication_ppm) in (ppm.clone(), ppm.clone(), ppm.clone()),
        (reordering_ppm, corruption_ppm) in (ppm.clone(), ppm),
        (bandwidth_bytes_per_s, queue_max_bytes) in
            prop_oneof![1 => Just((0, 0)), 1 => (number().prop_map(|bytes| bytes.max(1)), number())],
        (delay_mean_ns, duplication_gap_ns, reordering_hold_ns) in (number(), number(), number()),
    ) -> Network {
        Network {
            loss_ppm,
            delay_ppm,
            delay_mean_ns,
            duplication_ppm,
            duplication_gap_ns,
            reordering_ppm,
            reordering_hold_ns,
            corruption_ppm,
            bandwidth_bytes_per_s,
            queue_max_bytes,
            ..Network::calm(latency)
        }
    }
}

fn load() -> impl Strategy<Value = ClientLoad> {
    let starts = btree_map(any::<u32>(), any::<u64>().prop_map(Time::from_nanos), 0..3);
    let fields = (any_node(), any::<u32>(), vec(any::<u32>(), 0..3), starts);
    fields.prop_map(|(id, operations, omitted, starts_ns)| ClientLoad { id, operations, omitted, starts_ns })
}

/// Generates plans with all kinds of items. Most items are valid.
fn plan(
    node: impl Strategy<Value = NodeId> + Clone + 'static,
    heal: impl Strategy<Value = Time>,
) -> impl Strategy<Value = Plan> {
    let heal = (heal, option::of(vec(node.clone(), 0..4))).prop_map(|(at_ns, core)| Heal { at_ns, core });
    (heal, vec(item(node).boxed(), 0..6)).prop_map(|(heal, mut items)| {
        for (index, item) in items.iter_mut().enumerate() {
            item.id = index as u32 + 1;
        }
        let mut plan = Plan::new(Time::ZERO);
        (plan.heal, plan.items) = (heal, items);
        plan
    })
}

const DISK_FAULTS: &[Fault] = &[
    Fault::DiskStall,
    Fault::IoError,
    Fault::NoSpace,
    Fault::LyingSync,
    Fault::LostWrite,
    Fault::MisdirectedWrite,
    Fault::BitRot,
    Fault::StaleRead,
    Fault::MisdirectedRead,
];

fn disks(ppm: impl Strategy<Value = u32> + Clone) -> impl Strategy<Value = Disks> {
    (ppm.clone(), ppm, number()).prop_map(|(torn_ppm, delay_ppm, delay_mean_ns)| Disks {
        torn_ppm,
        delay_ppm,
        delay_mean_ns,
    })
}

fn item(node: impl Strategy<Value = NodeId> + Clone + 'static) -> impl Strategy<Value = Item> {
    let nodes = vec(node.clone(), 0..4);
    let striking = prop_oneof![
        Just(Fault::Crash),
        Just(Fault::Stop),
        Just(Fault::Wipe),
        Just(Fault::Pause),
        number().prop_map(|service_ns| Fault::Slow { service_ns }),
        proptest::sample::select(DISK_FAULTS),
        Just(Fault::Partition),
        Just(Fault::OneWayPartition),
        Just(Fault::Clog),
        (-1_100_000..=1_100_000_i32).prop_map(|error_ppm| Fault::ClockRate { error_ppm }),
        any::<i64>().prop_map(|by_ns| Fault::WallJump { by_ns }),
    ];
    let between = (nodes.clone(), nodes.clone())
        .prop_map(|(one, other)| (Target::Between { one, other }, Fault::PartialPartition));
    let struck = prop_oneof![
        6 => node.clone().prop_map(Target::Node),
        6 => nodes.clone().prop_map(Target::Nodes),
        6 => nodes.prop_map(Target::AllBut),
        6 => Just(Target::Subject),
        1 => Just(Target::All),
        1 => (node.clone(), node.clone()).prop_map(|(from, to)| Target::Link { from, to }),
    ];
    let message = (node.clone(), node.clone(), any::<u64>(), 0..3_u32)
        .prop_map(|(from, to, tag, occurrence)| Target::Message { from, to, tag: Hex(tag), occurrence });
    let reseed = (proptest::sample::select(&Domain::ALL[..]), any::<u64>())
        .prop_map(|(domain, salt)| Action::Reseed { domain, salt: Hex(salt) });
    let faults = prop_oneof![
    20 => (struck, striking),
    5 => between,
    3 => (
        (node.clone(), node.clone()).prop_map(|(from, to)| Target::Link { from, to }),
        prop_oneof![Just(Fault::SessionReset), Just(Fault::Clog)],
    ),
    5 => (message, fate().prop_map(Fault::Message)),
    ];
    let others = prop_oneof![
        label().prop_map(Action::Run),
        label().prop_map(Action::Hold),
        Just(Action::StopGracefully),
        Just(Action::ChangeVersion(VersionStep::Rollback)),
        Just(Action::ChangeMember(MemberStep::Replace)),
        Just(Action::FailDependency(DependencyFault::Loading)),
    ];
    let named = prop_oneof![node.clone().prop_map(Target::Node), label().prop_map(Target::Role)];
    let what = prop_oneof![
        // Without boxes, the nested generators overflow the stack of an unoptimised test.
        33 => faults.prop_map(|(target, fault)| (target, Action::Inject(fault))).boxed(),
        1 => (Just(Target::All), reseed),
        2 => (named, others),
    ];
    (any::<u32>(), when(node), what, option::of(number())).prop_map(|(id, when, (target, fault), lasts_ns)| {
        Item::new(when, fault, target).lasting_ns(lasts_ns).with_id(id)
    })
}

fn when(node: impl Strategy<Value = NodeId>) -> impl Strategy<Value = When> {
    let point = prop_oneof![(0..5_u32).prop_map(Point::Effects), number().prop_map(Point::AfterNs)];
    let cue = prop_oneof![
        6 => proptest::sample::select(&["elected", "voted", ON_SYNC][..]).prop_map(Cue::labelled),
        1 => label().prop_map(Cue::Fact),
        1 => label().prop_map(Cue::Point),
        1 => option::of(label()).prop_map(Cue::Line),
    ];
    prop_oneof![
        time().prop_map(When::at),
        (0..2_000_000_000_u64).prop_map(|nanos| When::at(Time::from_nanos(nanos))),
        (
            cue,
            option::of(node),
            prop_oneof![Just(Time::ZERO), time()],
            prop_oneof![1 => Just(0), 20 => 1..9_u32],
            point
        )
            .prop_map(|(cue, node, from_ns, nth, point)| When::on(Trigger { cue, node, nth, point }, from_ns)),
    ]
}

fn fate() -> impl Strategy<Value = Fate> {
    prop_oneof![
        Just(Fate::Lose),
        number().prop_map(|latency_ns| Fate::Deliver { latency_ns }),
        (number(), number()).prop_map(|(latency_ns, gap_ns)| Fate::Duplicate { latency_ns, gap_ns }),
        number().prop_map(|latency_ns| Fate::Corrupt { latency_ns }),
    ]
}

fn shrunk() -> impl Strategy<Value = Shrunk> {
    (size(), size(), any::<[u64; 2]>(), any::<bool>()).prop_map(|(from, to, [runs, events], minimal)| Shrunk {
        from,
        to,
        runs,
        events,
        minimal,
    })
}

fn size() -> impl Strategy<Value = Size> {
    (any::<[u32; 3]>(), any::<u64>()).prop_map(|([faults, nodes, operations], virtual_ns)| Size {
        faults,
        nodes,
        operations,
        virtual_ns,
    })
}

fn found() -> impl Strategy<Value = Found> {
    (prop::array::uniform7(label()), any::<u64>()).prop_map(
        |([signature, identity, digest, commit, rustc, date, by], event)| Found {
            signature,
            identity: if event % 2 == 0 {
                sim::Identity::Text(identity)
            } else {
                sim::Identity::Test { test: format!("{identity}_") }
            },
            causes: None,
            digest,
            event,
            commit,
            rustc,
            date,
            by,
        },
    )
}
