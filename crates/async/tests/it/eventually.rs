//! `eventually` judges the latest facts of all nodes.

use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::{Fact, Fault, Item, NodeId, Target, Time, When};
use squall_async::{ProgramContext, blocking_program, fact};

use crate::run::{self, Run};

#[derive(Clone, Debug, Hash, PartialEq, Serialize, Deserialize)]
struct Color(u32);

impl Fact for Color {}

/// Each of three nodes states the color that the function gives it, if any. The third one crashes, and only the heal can restart it.
fn agreement(name: &str, color: fn(&ProgramContext) -> Option<u32>) -> Run {
    let node = move |place: ProgramContext| {
        color(&place).iter().for_each(|color| fact(&Color(*color)));
        thread::sleep(Duration::MAX);
    };
    let agree = |colors: &[&Color]| colors.len() == 3 && colors.iter().all(|color| *color == colors[0]);
    let scenario =
        blocking_program(name, node).nodes(3..=3).eventually("agreed", Duration::from_secs(5), agree).build();
    let mut case = run::calm_case(&scenario);
    let (when, target) = (When::at(Time::from_nanos(500_000_000)), Target::Node(NodeId::node(3)));
    case.plan.items.push(Item::new(when, Fault::Crash, target).with_id(1));
    case.plan.heal.core = Some(vec![NodeId::node(1), NodeId::node(2)]);
    run::case(&scenario, &case)
}

#[test]
fn heal_repairs_each_node_and_the_closure_gets_all_facts() {
    agreement("agreeing", |_| Some(7)).assert_passed();
}

#[test]
fn failure_shows_the_latest_fact_of_each_node() {
    let run = agreement("disagreeing", |place| Some(place.boot()));
    assert!(run.violation().message().contains("(n1: Color(1); n2: Color(1); n3: Color(2))"), "{:?}", run.violation());
}

#[test]
fn restart_forgets_the_fact_of_its_node() {
    let run = agreement("forgetful", |place| (place.boot() == 1).then_some(7));
    assert!(run.violation().message().contains("n3 did not state a fact `Color`"), "{:?}", run.violation());
}
