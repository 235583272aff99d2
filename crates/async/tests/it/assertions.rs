//! Programs with the published crate of the Antithesis SDK.

use std::collections::BTreeMap;
use std::thread;

use antithesis_sdk::{assert_always, assert_reachable, assert_sometimes, assert_unreachable};
use sim::Faults;
use squall_async::{Program, blocking_program};

use crate::run::{calmly, seed};

fn asserting(name: &str, stock: i32) -> Program {
    let program = blocking_program(name, move |_| {
        assert_reachable!("starts");
        assert_sometimes!(stock > 100, "the stock is large");
        assert_always!(stock >= 0, "the stock is not negative", &BTreeMap::from([("stock", stock)]));
        if stock < -1 {
            assert_unreachable!("a deep debt");
        }
        std::iter::repeat_with(thread::park).for_each(drop);
    });
    program.nodes(1..=1)
}

#[test]
fn true_assertions_are_goals_and_touch_no_disk() {
    let run = calmly(asserting("goals", 1));
    run.assert_passed();
    let goals: Vec<_> = run.outcome.reached.into_iter().filter(|(label, _)| label.starts_with("assert.")).collect();
    assert_eq!(
        goals,
        [("assert.starts", 1), ("assert.the_stock_is_large", 0), ("assert.the_stock_is_not_negative", 1)]
    );
    assert_eq!((run.outcome.activity.disk_requests, run.lines.len()), (0, 0));
}

#[test]
fn a_false_always_fails_with_its_place_and_details() {
    let run = calmly(asserting("always", -2));
    assert_eq!(run.violation().signature, "always::assert.the_stock_is_not_negative");
    let expected = format!("n1 broke the assertion Always(\"the stock is not negative\") at {}:", file!());
    let explanation = &run.violation().explanation;
    assert!(explanation.starts_with(&expected) && explanation.ends_with(r#", with {"stock":-2}"#), "{explanation}");
}

#[test]
fn an_ignored_assertion_hides_no_other_and_is_no_goal() {
    let program = asserting("ignored", -2).scenario(|builder| {
        let builder = builder.faults(Faults::none()).ignore_property("assert.the_stock_is_not_negative");
        builder.ignore_property("ignored::assert.the_stock_is_large")
    });
    let run = seed(program, 1);
    assert_eq!(run.violation().signature, "ignored::assert.a_deep_debt");
    assert!(!run.outcome.reached.contains_key("assert.the_stock_is_large"));
}

#[test]
fn other_text_on_the_device_gets_one_line() {
    let run = calmly(blocking_program("garbage", |_| std::fs::write("/dev/assertions", "hello\n")).nodes(1..=1));
    assert!(run.violation().explanation.contains("is no record of the Antithesis SDK"), "{:?}", run.violation());
}
