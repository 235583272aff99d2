//! Stories of failures. One is compared with a snapshot. All others must be short and contain the full evidence, and a report adds the inputs.

use campaign::Scenario;
use sim::{Case, Expansion, Hex, Part, RunOptions, STORY_LINES_MAX, Story, StoryTeller, Violation, When, mix};

use crate::program::Desk;
use crate::registered;

/// Returns the violation in this case and its story, if there is one.
fn story(canary: &Scenario, case: &Case) -> Option<(Violation, Story)> {
    let outcome = canary.run(case, &mut RunOptions::default()).expect("the case fits");
    let violation = outcome.violation()?;
    let mut teller = StoryTeller::about(violation);
    let mut hear = |record: &sim::Record| teller.hear(record);
    let options = &mut RunOptions { trace: Some(&mut hear), ..RunOptions::default() };
    canary.run(case, options).expect("the case fits");
    Some((violation.clone(), teller.tell()))
}

/// This is the first failure of base 1. A crash makes a voter forget its vote, so two leaders are elected.
#[test]
fn story_of_a_forgotten_vote() {
    let canary = registered("canary");
    let mut case = canary.spec().expand(Hex(0xec8b_c2cb_7a95_1517), &Expansion::default());
    // The aimed crashes of this seed lose nothing.
    case.plan.items.retain(|item| !matches!(&item.when, When::On { fact, .. } if fact.starts_with("sim.")));
    let (violation, story) = story(&canary, &case).expect("the seed fails");
    insta::assert_snapshot!(format!("{story}\n\n{}", violation.explanation));
}

#[test]
fn stories_fit_on_a_screen_and_contain_all_evidence() {
    let canary = registered("canary");
    let mut failed = 0;
    for index in 0..2_000 {
        let case = canary.spec().expand(Hex(mix(11, index)), &Expansion::default());
        let Some((violation, story)) = story(&canary, &case) else { continue };
        failed += 1;
        let text = story.to_string();
        assert!(text.lines().count() <= STORY_LINES_MAX, "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= 110), "{text}");
        for witness in &violation.witnesses {
            let shows_it = |line: &&sim::StoryLine| line.event == witness.event && line.part == Part::Evidence;
            assert!(story.lines.iter().any(|line| shows_it(&line)), "event {} is missing: {text}", witness.event);
        }
        assert!(text.contains(" crashes: "), "the cause is missing: {text}");
    }
    assert!(failed > 20, "only {failed} seeds failed");
}

/// Returns the report of a two-phase commit, and checks that its coordinator gets a vote after it has begun the next transaction.
fn late_vote(calm: u32) -> String {
    let ended =
        Desk::new(&format!("story/votes_{calm}")).paste(&format!("CALM={calm} votes fuzz --seeds 100 --base 1"));
    assert_eq!(ended.exit, Some(1), "{ended:?}");
    let (_, after) = ended.stderr.split_once(&format!("n1 -> n3  Prepare({})", calm + 2)).expect(&ended.stderr);
    assert!(after.contains(&format!("n1 <- n3  Vote({}, true), sent ", calm + 1)), "{}", ended.stderr);
    ended.stderr
}

#[test]
fn report_shows_a_short_run_whole() {
    let report = late_vote(0);
    assert!(report.contains("n1 -> n2  Prepare(1)") && report.contains("these are all steps of the run"), "{report}");
}

#[test]
fn report_of_a_long_run_follows_the_inputs_from_the_last_step() {
    let report = late_vote(30);
    assert!(!report.contains("Decision(1, false)") && report.contains("more lines are omitted"), "{report}");
}
