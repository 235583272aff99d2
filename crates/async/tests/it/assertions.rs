//! Programs with the published crate of the Antithesis SDK.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::{env, fs, thread};

use antithesis_sdk::{assert_always, assert_reachable, assert_sometimes, assert_unreachable};
use campaign::{Base, Campaign, STEP_LIMIT};
use sim::{Fact, Faults};
use squall_async::{HealthCheck, Program, Watchdog, blocking_program, fact, reached};

use crate::run::{calmly, seed, to_end};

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
fn use_of_the_sdk_before_the_nodes_start_is_refused() {
    antithesis_sdk::antithesis_init();
    let run = calmly(asserting("early", -2));
    assert!(run.violation().message().contains("uses the Antithesis SDK before `check()`"), "{:?}", run.violation());
}

/// With a thousand seeds, the large stock would be a missed goal.
#[test]
fn check_runs_no_further_seeds_for_an_assertion() {
    let program = asserting("unhurried", 1);
    program.scenario(|builder| builder.faults(Faults::none()).allow(HealthCheck::NothingHappened)).check();
}

#[test]
fn a_false_always_fails_with_its_place_and_details() {
    let run = calmly(asserting("always", -2));
    assert_eq!(run.violation().signature, "always::assert.the_stock_is_not_negative");
    let expected = format!("n1 broke the assertion Always(\"the stock is not negative\") at {}:", file!());
    let explanation = &run.violation().message();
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
    let program = blocking_program("garbage", |_| {
        fs::write("/dev/assertions", "hello\n").unwrap();
        std::iter::repeat_with(thread::park).for_each(drop);
    });
    let run = calmly(program.nodes(1..=1));
    assert!(run.violation().message().contains("is no record of the Antithesis SDK"), "{:?}", run.violation());
}

#[test]
fn the_device_takes_the_calls_of_the_sdks_for_go_and_cpp() {
    to_end("calls", || {
        let file = fs::File::create(env::var("ANTITHESIS_SDK_LOCAL_OUTPUT").unwrap()).unwrap();
        file.set_len(0).unwrap();
        file.set_permissions(fs::Permissions::from_mode(0o644)).unwrap();
    });
}

#[test]
fn a_fact_of_the_program_is_no_assertion() {
    #[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
    struct Saved;
    impl Fact for Saved {
        fn label(&self) -> &'static str {
            "assert.saved"
        }
    }
    let program = blocking_program("fact", |_| {
        fact(&Saved);
        reached("assert.saved");
        std::iter::repeat_with(thread::park).for_each(drop);
    });
    let scenario = program.nodes(1..=1).scenario(|builder| builder.faults(Faults::none())).build();
    let report = Campaign::new(Base::new(1), 2).run(&scenario, &Watchdog::new(STEP_LIMIT), &false.into(), &|_| {});
    assert_eq!((report.failures.len(), report.counts["assert.saved"].seeds, report.median("assert.saved")), (0, 2, 2));
}
