//! The planted bug of `canary`: a campaign finds, explains, stores and replays it.

use crate::registered;
use campaign::Scenario;
use desk::{Block, Desk};
use explain::{Part, STORY_LINES_MAX, Story, StoryTeller};
use sim::{Case, Cue, Expansion, Finding, Hex, RunOptions, Trigger, mix};

use crate::PROGRAM;

#[test]
fn fuzz_prints_a_command_that_replays_the_failure() {
    let desk = Desk::new("fuzz_canary");
    let ended = desk.run(PROGRAM, &["fuzz", "canary", "--seeds", "200"]);
    assert_eq!(ended.exit, Some(1), "{}", ended.stderr);
    let block = Block::at_the_end_of(&ended.stderr);
    assert!(block.heading.starts_with("sim: FAILED canary  canary::election_safety  seed 0x"), "{}", block.heading);
    let replayed = desk.paste(&block.replay);
    assert_eq!(replayed.exit, Some(1), "{}", replayed.stderr);
    assert_eq!(Block::at_the_end_of(&replayed.stderr), block);

    let files = desk.files();
    let kept = files.iter().find(|file| file.ends_with(".json")).expect("the case is stored");
    assert!(kept.starts_with("sim-seeds/canary/election_safety-"), "{kept}");
    let beside = desk.read(&kept.replace(".json", ".txt"));
    let (story, beside) = beside.split_once("\n\n").expect("a story and a block");
    // A report adds the inputs: at most 60 lines, between a heading and a last line.
    assert!(story.lines().count() <= 62 && story.contains("elected in term"), "{story}");
    assert_eq!(Block::at_the_end_of(beside), block);
    assert!(replayed.stderr.starts_with(story), "{}", replayed.stderr);
    assert_eq!(files.len(), 3, "expected the lock file, the case and its report: {files:?}");
    let checked = desk.run(PROGRAM, &["corpus", "check"]);
    assert_eq!(checked.exit, Some(0), "the failure of the canary is expected: {checked:?}");
}

/// Returns the violation in this case and its story, if there is one.
fn story(canary: &Scenario, case: &Case) -> Option<(Finding, Story)> {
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
    case.plan.items.retain(|item| !matches!(item.when.trigger, Some(Trigger { cue: Cue::Moment(_), .. })));
    let (violation, story) = story(&canary, &case).expect("the seed fails");
    insta::assert_snapshot!(format!("{story}\n\n{}", violation.message()));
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
            let shows_it = |line: &&explain::StoryLine| line.event == witness.event && line.part == Part::Evidence;
            assert!(story.lines.iter().any(|line| shows_it(&line)), "event {} is missing: {text}", witness.event);
        }
        assert!(text.contains(" crashes: "), "the cause is missing: {text}");
    }
    assert!(failed > 20, "only {failed} seeds failed");
}
