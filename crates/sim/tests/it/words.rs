//! Each printed plan item can be read again, as `--with` does.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::select;
use sim::{
    Action, Cue, Domain, Expansion, Fate, Fault, Faults, Hex, Item, Moment, NamedMessage, NodeId, PlanStyle, Plans,
    Point, Spec, Target, Time, Trigger, When, Wording,
};

#[track_caller]
fn reads_again(item: &Item) -> Item {
    let printed = item.to_string();
    let parsed = Item::parse(&printed).unwrap_or_else(|| panic!("`{printed}` is refused"));
    assert_eq!(parsed.to_string(), printed);
    parsed
}

#[test]
fn items_of_fresh_seeds_are_read_again() {
    let styles = [PlanStyle::Cold, PlanStyle::Storm, PlanStyle::Long].map(|style| (style, 1));
    let plans = Plans::weighted(styles).with_warm_up(Duration::from_secs(1));
    let hosted = Faults::swarm().with_plans(plans.with_faults_at_lines(true).with_faults_at_answers(true));
    for faults in [Faults::swarm(), hosted] {
        let spec = Spec { faults, triggers: vec!["elected"], ..Spec::new("words") };
        let items = (0..60).flat_map(|seed| spec.expand(Hex(seed), &Expansion::default()).plan.items);
        let read = Vec::from_iter(items.map(|item| reads_again(&item)));
        assert!(read.len() > 100);
    }
}

/// A printed time has whole milliseconds.
fn nanos() -> impl Strategy<Value = u64> {
    (1..100_000u64).prop_map(|millis| millis * 1_000_000)
}

fn node() -> impl Strategy<Value = NodeId> {
    (1..12u16).prop_map(NodeId::node)
}

/// Text of a program, with the words of a plan in it.
fn text() -> impl Strategy<Value = String> {
    let words = ["GET", "for", "from", "the", "2nd", "on", "n1", "after", "crash", "it,", "5s", "#", "time", "of"];
    prop::collection::vec(select(words.to_vec()), 1..6).prop_map(|words| words.join(" "))
}

fn point() -> impl Strategy<Value = Point> {
    prop_oneof![(0..4u32).prop_map(Point::Effects), Just(Point::AfterNs(0)), nanos().prop_map(Point::AfterNs)]
}

fn key() -> impl Strategy<Value = Cue> {
    prop_oneof![
        text().prop_map(|text| Cue::Point(format!("web's request to db:5432 \"{text}\""))),
        text().prop_map(|text| Cue::Point(format!("the goal `{text}`"))),
    ]
}

fn cue() -> impl Strategy<Value = Cue> {
    use Moment::{Answer, Recovery, Rename, Resize, Sync, SyncedAnswer, UnsyncedSend, Write};
    prop_oneof![
        key(),
        Just(Cue::Fact("elected".into())),
        select(vec![Write, Resize, Sync, Rename, Recovery, Answer, SyncedAnswer, UnsyncedSend]).prop_map(Cue::Moment),
        prop::option::of(text()).prop_map(Cue::Line),
    ]
}

fn when(cue: impl Strategy<Value = Cue>) -> impl Strategy<Value = When> {
    let from = prop_oneof![Just(0), nanos()].prop_map(Time::from_nanos);
    (cue, prop::option::of(node()), 1..30u32, point(), from)
        .prop_map(|(cue, node, nth, point, from)| When::on(Trigger { cue, node, nth, point }, from))
}

fn triggered(cue: impl Strategy<Value = Cue>) -> impl Strategy<Value = Item> {
    use Fault::{Crash, DiskStall, IoError, Partition, Pause, Stop};
    let faults = select(vec![Crash, Stop, Pause, Partition, DiskStall, IoError, Fault::Slow { service_ns: 5_000 }]);
    let target = prop_oneof![Just(Target::Subject), node().prop_map(Target::Node)];
    (faults, when(cue), target, prop::option::of(nanos()))
        .prop_map(|(fault, when, target, lasts_ns)| Item::new(when, fault, target).lasting_ns(lasts_ns))
}

fn fate() -> impl Strategy<Value = Fate> {
    let latency = || prop_oneof![Just(0), nanos()];
    prop_oneof![
        Just(Fate::Lose),
        Just(Fate::Duplicate { latency_ns: 1, gap_ns: 1 }),
        latency().prop_map(|latency_ns| Fate::Deliver { latency_ns }),
        latency().prop_map(|latency_ns| Fate::Corrupt { latency_ns }),
    ]
}

proptest! {
    #[test]
    fn item_with_any_trigger_is_read_again(item in triggered(cue())) {
        reads_again(&item);
    }

    #[test]
    fn fault_at_a_point_is_the_same_item(item in triggered(key())) {
        prop_assert_eq!(reads_again(&item), item);
    }

    #[test]
    fn reset_and_action_at_a_point_are_the_same_items(when in when(key())) {
        let reset = Item::new(when.clone(), Fault::SessionReset, Target::Subject);
        let action = Item::new(when, Action::Run("compact".into()), Target::Subject);
        prop_assert_eq!([reads_again(&reset), reads_again(&action)], [reset, action]);
    }

    #[test]
    fn fate_is_read_by_address_and_by_text(fate in fate(), tag: u64, occurrence: u32, sent in nanos(), text in text()) {
        let target = Target::Message { from: NodeId::client(1), to: NodeId::node(2), tag: Hex(tag), occurrence };
        let item = reads_again(&Item::at(Time::ZERO, Fault::Message(fate), target));
        let (sent, text) = (Time::from_nanos(sent), format!("tcp 80 \"{text}\""));
        let named = NamedMessage::parse(&Wording::default().message(&item, sent, &text), &Wording::default()).expect("a printed item");
        prop_assert_eq!((named.item(Hex(tag), occurrence), named.time, named.text), (item, sent, text));
    }
}

#[test]
fn reseed_and_endless_partition_are_read_again() {
    let (at, node) = (When::at(Time::from_nanos(5_000_000)), Target::Node(NodeId::node(1)));
    reads_again(&Item::new(at.clone(), Action::Reseed { domain: Domain::DiskDelay, salt: Hex(7) }, Target::All));
    assert!(reads_again(&Item::new(at, Fault::Partition, node).outlasting_heal()).outlasts_heal);
}
