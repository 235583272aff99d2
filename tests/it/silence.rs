//! The estimates for further seeds.

use campaign::{Base, Behaviours};
use sim::{Expansion, Outcome, RunOptions};

use crate::program::Desk;
use crate::registered;

#[test]
fn unique_seeds_are_those_that_are_new_to_all_others() {
    let outcomes = outcomes(120);
    let without = |left_out: usize| behaviours(outcomes.iter().enumerate().filter(|(index, _)| *index != left_out));
    let unique = (0..outcomes.len()).filter(|index| without(*index).is_new(&outcomes[*index])).count() as u64;
    assert!((1..120).contains(&unique), "{unique}");
    assert_eq!(behaviours(outcomes.iter().enumerate()).unique_seeds(), unique);
}

#[test]
fn prediction_is_within_a_factor_of_two() {
    let outcomes = outcomes(2_400);
    let seen = behaviours(outcomes[..400].iter().enumerate());
    let observed = outcomes[400..].iter().filter(|outcome| seen.is_new(outcome)).count() as u64;
    let predicted = seen.unique_seeds() * 5;
    assert!(observed > 0 && (observed / 2..=observed * 2).contains(&predicted), "{predicted}, {observed}");
}

#[test]
fn only_a_silent_campaign_bounds_the_rate() {
    let desk = Desk::new("silence/bound");
    let line = "  no failure in 900 fresh seeds, so at most 1 seed in 300 would fail, with 95 % confidence\n";
    assert!(desk.paste("dice fuzz --seeds 900 --base 1 --verbose").stdout.contains(line));
    let failed = desk.paste("BUGS=one dice fuzz --seeds 900 --base 1 --keep-going --verbose").stdout;
    assert!(failed.contains("new behaviour") && !failed.contains("no failure"), "{failed}");
}

fn outcomes(count: u64) -> Vec<Outcome> {
    let canary = registered("canary");
    let case = |index| canary.spec().expand(Base::new(1).seed(index), &Expansion::default());
    (0..count).map(|index| canary.run(&case(index), &mut RunOptions::default()).expect("a valid case")).collect()
}

fn behaviours<'a>(outcomes: impl Iterator<Item = (usize, &'a Outcome)>) -> Behaviours {
    let mut behaviours = Behaviours::default();
    outcomes.for_each(|(index, outcome)| behaviours.add(index as u64, outcome));
    behaviours
}
