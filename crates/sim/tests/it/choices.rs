//! Choices of the operating system, and counts.

use sim::{Case, Io, Knob, Refusal, RunOptions};

use crate::rig::{Actor, Numbers, Rig, calm, expanded, rig, run, traced};
use crate::shrink::shrink_in_any_order;

const CHOICES: [&str; 4] = ["sim.os.a_ppm", "sim.os.b_ppm", "sim.os.c_ppm", "sim.os.d_ns"];

/// Counts each choice that is on. It panics if all those in the bit set `needs` are, unless this is 16.
struct Counts;

impl Actor for Counts {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Counts, Refusal> {
        let mut on = 0;
        for (bit, name) in CHOICES.into_iter().enumerate() {
            let is_on = u64::from(io.knob(name) > 0);
            io.count(name, 2 * is_on);
            on |= is_on << bit;
        }
        assert!(on & io.knob("needs") != io.knob("needs"), "unlucky");
        Ok(Counts)
    }
}

fn system(needs: u64) -> Rig {
    let mut system = rig::<Counts>();
    let [a, b, c, d] = CHOICES;
    system.spec.knobs = vec![
        Knob::linear(a, 0..=2),
        Knob::octaves(b, 0..=1_000_000),
        Knob::linear(c, 5..=9),
        Knob::linear(d, 0..=0),
        Knob::linear("needs", needs..=needs),
    ];
    system
}

fn case(needs: u64, values: [u64; 4]) -> Case {
    let mut case = calm(3);
    case.knobs.extend(CHOICES.map(str::to_owned).into_iter().zip(values).chain([("needs".to_owned(), needs)]));
    case
}

#[test]
fn choice_from_zero_is_off_in_a_third_of_the_seeds() {
    let system = system(16);
    let drawn: Vec<[u64; 4]> =
        (0..900).map(|seed| expanded(&system, seed)).map(|it| CHOICES.map(|name| it.knobs[name])).collect();
    let count = |is_it: fn(&[u64; 4]) -> bool| drawn.iter().filter(|values| is_it(values)).count();
    for third in [count(|it| it[0] == 0), count(|it| it[0] == 1), count(|it| it[0] == 2), count(|it| it[1] == 0)] {
        assert!((250..350).contains(&third), "{third}");
    }
    assert!((70..130).contains(&count(|it| it[0] == 0 && it[1] == 0)), "each has its own stream");
    assert_eq!(count(|it| (5..=9).contains(&it[2]) && it[3] == 0), 900);
}

#[test]
fn case_may_have_values_that_no_seed_draws() {
    let refusal = |case: &Case| system(16).run(case, &mut RunOptions::default()).err().map(|error| error.to_string());
    assert_eq!(refusal(&case(16, [1_000_000, 0, 0, u64::MAX])), None);
    let expected = "knob `sim.os.a_ppm` is 1000001: expected 0 to 1000000";
    assert_eq!(refusal(&case(16, [1_000_001, 0, 0, 0])).as_deref(), Some(expected));
}

#[test]
fn counts_change_neither_the_digest_nor_the_trace() {
    let (on, on_records) = traced(&system(16), &case(16, [1, 0, 1, 0]));
    let (off, off_records) = traced(&system(16), &case(16, [0; 4]));
    assert_eq!((on.reached, off.reached), ([(CHOICES[0], 6), (CHOICES[2], 6)].into(), [].into()));
    assert_eq!((on.digest, on_records), (off.digest, off_records));
}

#[test]
fn call_that_panics_counts() {
    let outcome = run(&system(1), &case(1, [1, 0, 0, 0]));
    assert!(outcome.violation().is_some());
    assert_eq!(outcome.reached, [(CHOICES[0], 2)].into());
}

#[test]
fn shrinker_keeps_only_the_needed_choices_with_their_values() {
    let values = [2, 123_457, 7, 31];
    for needs in [0b0000, 0b0010, 0b1010, 0b1111] {
        let (shrunk, _) = shrink_in_any_order(&system(needs), &case(needs, values));
        let needed = CHOICES.into_iter().zip(values).enumerate().filter(|(bit, _)| needs >> bit & 1 == 1);
        assert_eq!(shrunk.choices().collect::<Vec<_>>(), needed.map(|(_, it)| it).collect::<Vec<_>>());
    }
}
