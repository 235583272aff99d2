//! Draws sequences from the rules in `subjects/`.
//!
//! A rule is a name with a colon, followed by one indented line for each alternative. A theme has two rules: `open_THEME`
//! starts a sequence, and `step_THEME` continues it.
//!
//! | text | meaning |
//! |---|---|
//! | `3* …` | the weight of an alternative |
//! | `…; …` | several calls |
//! | `<x y z>` | one of these words |
//! | `$rule` | an alternative of this rule |
//! | `^rule`, `%rule` | the same alternative in the whole step, or in the whole sequence. It can complete a name: `$host%ip` |

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::versions::is_recent;

/// Sockets, pipes, polls, signals and clocks.
pub static DESCRIPTORS: LazyLock<Grammar> = LazyLock::new(|| {
    let subjects = [
        include_str!("subjects/descriptors.txt"),
        include_str!("subjects/internet.txt"),
        include_str!("subjects/polls.txt"),
        include_str!("subjects/signals.txt"),
        include_str!("subjects/sockets.txt"),
        include_str!("subjects/unix.txt"),
    ];
    // Nobody has looked yet for the corners of these in which older kernels differ.
    let recent = [
        include_str!("subjects/enclosures.txt"),
        include_str!("subjects/errors.txt"),
        include_str!("subjects/notices.txt"),
        include_str!("subjects/process.txt"),
        include_str!("subjects/splices.txt"),
    ];
    Grammar::new(&[&subjects[..], if is_recent() { &recent } else { &[] }].concat(), 5..=40)
});

pub static FILES: LazyLock<Grammar> = LazyLock::new(|| {
    let subjects = [
        include_str!("subjects/files/content.txt"),
        include_str!("subjects/files/copies.txt"),
        include_str!("subjects/files/locks.txt"),
        include_str!("subjects/files/maps.txt"),
        include_str!("subjects/files/memory.txt"),
        include_str!("subjects/files/names.txt"),
        include_str!("subjects/files/pipes.txt"),
        include_str!("subjects/files/status.txt"),
        include_str!("subjects/files/watches.txt"),
    ];
    Grammar::new(&subjects, 20..=60)
});

pub struct Grammar {
    /// The alternatives of each rule, repeated by their weights.
    rules: BTreeMap<&'static str, Vec<&'static str>>,
    /// The number of calls in a sequence.
    len: RangeInclusive<usize>,
}

impl Grammar {
    fn new(subjects: &[&'static str], len: RangeInclusive<usize>) -> Grammar {
        let (mut rules, mut name) = (BTreeMap::new(), "");
        let lines = subjects.iter().flat_map(|subject| subject.lines());
        for line in lines.filter(|line| !line.is_empty() && !line.trim_start().starts_with('#')) {
            if line.starts_with(' ') {
                let (weight, text) = line.trim().split_once("* ").unwrap_or(("1", line.trim()));
                let alternatives: &mut Vec<&str> = rules.get_mut(name).expect("a rule begins with its name");
                alternatives.extend(std::iter::repeat_n(text, weight.parse().expect("a weight is a number")));
            } else {
                name = line.strip_suffix(':').unwrap_or_else(|| panic!("`{line}` is no name of a rule"));
                assert!(rules.insert(name, Vec::new()).is_none(), "two rules have the name {name}");
            }
        }
        Grammar { rules, len }
    }

    /// Returns the endless sequences of a seed.
    pub fn sequences(&'static self, seed: u64, theme: Option<&str>) -> impl Iterator<Item = String> + use<> {
        let all: Vec<&str> = self.rules.keys().filter_map(|name| name.strip_prefix("open_")).collect();
        let themes: Vec<&str> = all.iter().copied().filter(|name| theme.is_none_or(|theme| theme == *name)).collect();
        assert!(
            !themes.is_empty(),
            "CALLS_THEME: expected one of {}; received `{}`",
            all.join(", "),
            theme.unwrap_or("")
        );
        let strategy = (prop::sample::select(themes), self.len.clone()).prop_perturb(move |(theme, len), random| {
            Draw { grammar: self, random, fixed: BTreeMap::new() }.sequence(theme, len)
        });
        let random = TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4));
        let mut runner = TestRunner::new_with_rng(Config::default(), random);
        std::iter::repeat_with(move || strategy.new_tree(&mut runner).expect("the strategy rejects nothing").current())
    }
}

struct Draw {
    grammar: &'static Grammar,
    random: TestRng,
    /// The alternatives of `^rule` and `%rule`.
    fixed: BTreeMap<String, String>,
}

impl Draw {
    fn sequence(&mut self, theme: &str, len: usize) -> String {
        let mut calls = self.expand(&format!("$open_{theme}"));
        let mut count = calls.matches("; ").count() + 1;
        // The opening alone would be the same in many sequences.
        let len = len.max(count + 3);
        while count < len {
            self.fixed.retain(|name, _| name.starts_with('%'));
            let step = self.expand(&format!("; $step_{theme}"));
            count += step.matches("; ").count();
            calls += &step;
        }
        calls.replace("; ", "\n")
    }

    fn expand(&mut self, text: &str) -> String {
        let mut text = text.to_owned();
        // From the right, so that a choice is made before the name or the choice that contains it.
        while let Some(start) = text.bytes().rposition(|byte| matches!(byte, b'<' | b'$' | b'^' | b'%')) {
            let (sign, rest) = (text.as_bytes()[start], &text[start + 1..]);
            let (len, chosen) = if sign == b'<' {
                let len = rest.find('>').expect("a choice ends");
                (len + 1, self.pick(&rest[..len].split(' ').collect::<Vec<_>>()).to_owned())
            } else {
                let len = rest.bytes().take_while(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_')).count();
                (len, self.rule(&text[start..=start + len]))
            };
            text.replace_range(start..=start + len, &chosen);
        }
        text
    }

    /// Draws from a rule, whose name begins with its sign.
    fn rule(&mut self, name: &str) -> String {
        let alternatives = self.grammar.rules.get(&name[1..]).unwrap_or_else(|| panic!("there is no rule {name}"));
        if name.starts_with('$') {
            return self.pick(alternatives).to_owned();
        }
        if !self.fixed.contains_key(name) {
            let chosen = self.pick(alternatives);
            let chosen = self.expand(chosen);
            self.fixed.insert(name.to_owned(), chosen);
        }
        self.fixed[name].clone()
    }

    fn pick<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        choices[self.random.next_u32() as usize % choices.len()]
    }
}
