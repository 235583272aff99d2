use proptest::prelude::*;

use super::*;
use crate::{Cell, Row};

/// Reads rows such as `posts *id=5 title=a; tags name=b`. A star marks a column of the key, and `~` a key that expires.
fn rows(text: &str) -> Vec<Row> {
    let row = |text: &str| {
        let mut words = text.split_whitespace();
        let table = words.next()?.to_owned();
        let cell = |(column, value): (&str, &str)| Cell { column: column.replace('*', ""), value: Some(value.into()) };
        let (key, values): (Vec<_>, Vec<_>) =
            words.filter_map(|it| it.split_once('=')).partition(|it| it.0.starts_with('*'));
        let (key, values) = (key.into_iter().map(cell).collect(), values.into_iter().map(cell).collect());
        Some(Row { table, key, values, expires: text.contains('~') })
    };
    text.split(';').filter_map(row).collect()
}

fn changes(before: &str, after: &str) -> Changes {
    let (mut removed, mut added) = (rows(before), rows(after));
    added.retain(|row| removed.iter().position(|it| it == row).map(|at| removed.remove(at)).is_none());
    let mut changes = Changes::default();
    changes.extend(0, added, removed);
    changes
}

fn differences([before, usual, found]: [&str; 3], noise: &Noise) -> Vec<Difference> {
    compare(&changes(before, usual), &changes(before, found), noise).unwrap()
}

fn verdict(states: [&str; 3], noise: &Noise) -> String {
    let words =
        |it: Difference| format!("{:?} {} {}", it.kind, it.row().table.name, it.column.as_deref().unwrap_or("row"));
    Vec::from_iter(differences(states, noise).into_iter().map(words)).join(", ")
}

#[test]
fn each_kind_of_damage_has_its_name() {
    for (states, expected) in [
        (["", "t *id=1 a=x", ""], "Missing t row"),
        (["", "t *id=1 a=x", "t *id=1 a=x; t *id=2 a=x"], "Repeated t row"),
        (["", "t a=x", "t a=x; t a=x"], "Repeated t row"),
        (["", "t *id=1 a=x", "t *id=1 a=x; t *id=2 a=y"], "Unusual t row"),
        (["", "t *id=1 a=x b=x c=x", "t *id=1 a=x b=x c=x; t *id=2 a=x b=x c=y"], "Similar t row"),
        (["", "log key=log value=done", "log key=log value=done; log key=log value=failed"], "Unusual log row"),
        (["", "t *id=1 a=x", "outbox *id=1 a=x"], "Missing t row, Unusual outbox row"),
        (["t *id=1 a=x", "", "t *id=1 a=x"], "Missing t row"),
        (["q v=1; q v=2", "q v=2", ""], "Repeated q row"),
        (["t *id=1 a=x", "t *id=1 a=x", ""], "Unusual t row"),
        (["t *id=1 n=100", "t *id=1 n=105", "t *id=1 n=110"], "Repeated t n"),
        (["t *id=1 n=0", "t *id=1 n=2; p *id=1", "t *id=1 n=4; p *id=3"], "Repeated t n"),
        (["o *id=3 next=1", "o *id=3 next=2; url *name=1", "o *id=3 next=3; url *name=2"], "OtherValue o next"),
        (["", "a at=10; b at=10", "a at=15; b at=15"], "OtherValue a at, OtherValue b at"),
        (["t *id=1 n=1.5", "t *id=1 n=0.25", "t *id=1 n=-1.00"], "Repeated t n"),
        (["t id=1 n=0", "t id=1 n=500", "t id=1 n=1000"], "Repeated t n"),
        (["t id=1 n=0", "t id=1 n=500", "t id=1 n=0"], "Missing t n"),
        (["", "n *key=n value=5", "n *key=n value=10"], "Repeated n value"),
        (["", "n *key=n value=5", "n *key=n value=-5"], "OtherValue n value"),
        (["t *id=1 a=[1]", "t *id=1 a=[1,2]", "t *id=1 a=[1,2,2]"], "Repeated t a"),
        (["t *id=1 a=[]", "t *id=1 a=[2]", "t *id=1 a=[2,2]"], "Repeated t a"),
        (["t *id=1 a=x", "t *id=1 a=xab", "t *id=1 a=xabab"], "Repeated t a"),
        (["", "t *id=1 state=paid", "t *id=1 state=new"], "OtherValue t state"),
        (["", r#"t *id=1 j={"a":1,"b":{"c":2}}"#, r#"t *id=1 j={"a":1}"#], "Missing t j.b.c"),
        (["", "n *key=n value=1 ~", "n *key=n value=1"], "Missing n expiry"),
        (["", "k *key=k:ann value=1", "k *key=k:bob value=1"], "OtherValue k key"),
    ] {
        assert_eq!(verdict(states, &Noise::default()), expected, "{states:?}");
    }
}

#[test]
fn gap_in_the_ids_is_no_damage() {
    for states in [
        ["", "post *id=5 url=/p/5; tag *id=1 post=5", "post *id=6 url=/p/6; tag *id=1 post=6"],
        ["", "t *id=5 a=x; t *id=6 a=y", "t *id=6 a=x; t *id=7 a=y"],
        ["forum *id=1 last=4", "forum *id=1 last=5; post *id=5", "forum *id=1 last=6; post *id=6"],
        ["", "next *key=next value=1; h *key=h *field=1 value=a", "next *key=next value=2; h *key=h *field=2 value=a"],
        ["", "next *key=next value=1; l key=l value=1", "next *key=next value=2; l key=l value=2"],
    ] {
        assert_eq!(verdict(states, &Noise::default()), "", "{states:?}");
    }
    let two_counters = ["", "a *key=a value=1; b *key=b value=1", "a *key=a value=2; b *key=b value=2"];
    assert_eq!(verdict(two_counters, &Noise::default()), "Repeated a value, Repeated b value");
    let state = |id| format!("a *key=a value={id}; b *key=b value={id}; s:# *key=s:{id} value=x");
    assert_eq!(verdict(["", &state(1), &state(2)], &Noise::default()), "OtherValue a value, OtherValue b value");
}

#[test]
fn noise_hides_only_what_reference_runs_have_shown() {
    let (before, usual) = ("o *name=seen v=1; o *name=count v=1", "o *name=seen v=2; o *name=count v=2");
    let mut noise = Noise::default();
    noise.learn(&differences([before, usual, "o *name=seen v=7; o *name=count v=2"], &noise), Evidence::Circumstances);
    assert_eq!(verdict([before, usual, "o *name=seen v=3; o *name=count v=2"], &noise), "");
    assert_eq!(verdict([before, usual, "o *name=seen v=3; o *name=count v=3"], &noise), "Repeated o v");
    assert_eq!(verdict([before, usual, "o *name=seen v=1; o *name=count v=2"], &noise), "Missing o v");
}

#[test]
fn work_under_way_excuses_only_cells_that_the_request_leaves_alone() {
    let (start, before) = ("c *id=1 n=0", "c *id=1 n=1; w *id=1 since=5; w *id=2 since=5");
    let mut noise = Noise::default();
    noise.learn(&differences([start, start, "c *id=1 n=1; w *id=1 since=5"], &noise), Evidence::WorkUnderWay);
    let usual = before.replace("n=1", "n=2");
    for (found, expected) in [
        ("c *id=1 n=2; w *id=1 since=6; w *id=2 since=5", ""),
        ("c *id=1 n=2; w *id=1 since=5; w *id=2 since=6", "Unusual w since"),
        ("c *id=1 n=1; w *id=1 since=6; w *id=2 since=5", "Missing c n"),
        ("c *id=1 n=3; w *id=1 since=6; w *id=2 since=5", "Repeated c n"),
    ] {
        assert_eq!(verdict([before, &usual, found], &noise), expected, "{found}");
    }
}

#[test]
fn second_request_shows_random_values_but_excuses_no_update() {
    let (before, usual) = ("c *id=1 n=0 token=a", "c *id=1 n=5 token=b; t *id=1 salt=p");
    let twice = differences([before, usual, "c *id=1 n=10 token=c; t *id=1 salt=p; t *id=2 salt=q"], &Noise::default());
    let mut noise = Noise::default();
    noise.learn(&twice, Evidence::SecondRequest);
    assert_eq!(verdict([before, usual, "c *id=1 n=5 token=c; t *id=1 salt=q"], &noise), "OtherValue c token");
    let found = "c *id=1 n=10 token=c; t *id=1 salt=p; t *id=2 salt=r";
    assert_eq!(verdict([before, usual, found], &noise), "Repeated t row, Repeated c n, OtherValue c token");
    let states = [before, "c *id=1 n=10 token=c; t *id=1 salt=p; t *id=2 salt=q", found];
    assert_eq!(verdict(states, &noise.for_further_rows(&twice)), "");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn other_ids_change_nothing_and_each_lost_or_copied_row_shows(
        names in proptest::collection::vec(0..4u8, 1..8),
        gap in 0..3usize,
        chosen: proptest::sample::Index,
    ) {
        let state = |names: &[u8], first: usize| {
            String::from_iter(names.iter().zip(first..).map(|(name, id)| format!("t *id={id} name=n{name};")))
        };
        let judged = |found: &[u8]| verdict(["", &state(&names, 1), &state(found, 1 + gap)], &Noise::default());
        let (at, mut fewer, mut more) = (chosen.index(names.len()), names.clone(), names.clone());
        fewer.remove(at);
        more.insert(at, names[at]);
        prop_assert_eq!([judged(&names), judged(&fewer), judged(&more)], ["", "Missing t row", "Repeated t row"]);
    }
}
