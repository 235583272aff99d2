//! Keeps the number of keys small, although a program prints or sends random text, or names each file anew.
//!
//! The keys form a tree of words, as in the log parser Drain. Where too many different words follow the same beginning, they count as
//! one, and the key ends there. Random text never repeats, so a word that does is still admitted.

use std::collections::BTreeMap;

use sim::content_hash;
use sim::sweep::REST;

/// The different words after one beginning, beyond which they are probably data.
const BRANCHES_MAX: usize = 32;

/// The same for messages. An API can have a hundred routes, and a decoder has masked their ids already.
const BRANCHES_OF_MESSAGES_MAX: usize = 128;

/// The words in a tree. With a small vocabulary, random text has few branches at each place, but has them at all places.
const WORDS_MAX: usize = 4_096;

/// The words that wait for their repetition.
const STRANGERS_MAX: usize = 4_096;

pub(super) struct PointKeyTrie {
    branches_max: usize,
    root: TrieNode,
    len: usize,
    /// The round in which each of them was seen, by its [hash](stranger).
    strangers: BTreeMap<u64, u64>,
}

#[derive(Default)]
struct TrieNode {
    next: BTreeMap<String, TrieNode>,
    /// The round in which it was seen first, unless another one has had it too.
    only_round: Option<u64>,
    /// Whether it has had too many branches.
    precedes_data: bool,
}

impl Default for PointKeyTrie {
    fn default() -> PointKeyTrie {
        PointKeyTrie { branches_max: BRANCHES_MAX, root: TrieNode::default(), len: 0, strangers: BTreeMap::new() }
    }
}

impl PointKeyTrie {
    pub(super) fn of_messages() -> PointKeyTrie {
        PointKeyTrie { branches_max: BRANCHES_OF_MESSAGES_MAX, ..PointKeyTrie::default() }
    }

    /// Returns the key under which a key counts. Runs of the same round can share random text, because they share their boot.
    ///
    /// `forget` gets the beginning of the earlier keys that turn out to be data.
    pub(super) fn add(&mut self, key: &str, round: u64, forget: &mut dyn FnMut(&str)) -> String {
        let (mut at, mut start) = (&mut self.root, 0);
        for text in key.split(' ') {
            let before = &key[..start];
            if !at.next.contains_key(text) {
                if !at.precedes_data && at.next.len() == self.branches_max {
                    at.precedes_data = true;
                    for (text, word) in at.next.extract_if(.., |_, word| word.only_round.is_some()) {
                        self.strangers.extend(word.only_round.map(|round| (stranger(before, &text), round)));
                        self.len -= word.len();
                        forget(&format!("{before}{text}"));
                    }
                }
                if self.strangers.len() >= STRANGERS_MAX {
                    self.strangers.clear();
                }
                let hash = stranger(before, text);
                if at.precedes_data {
                    self.strangers.entry(hash).or_insert(round);
                }
                let is_data = self.strangers.get(&hash) == Some(&round);
                if is_data || self.len >= WORDS_MAX {
                    return format!("{before}{REST}{}", "\"".repeat(before.matches('"').count() % 2));
                }
                self.len += 1;
            }
            at = at
                .next
                .entry(text.to_owned())
                .or_insert_with(|| TrieNode { only_round: Some(round), ..TrieNode::default() });
            at.only_round.take_if(|first| *first != round);
            start += text.len() + 1;
        }
        key.to_owned()
    }
}

impl TrieNode {
    fn len(&self) -> usize {
        1 + self.next.values().map(TrieNode::len).sum::<usize>()
    }
}

/// Hashes a word with its place. The name of a file has none: if it is random in one key, it is so in all.
fn stranger(before: &str, word: &str) -> u64 {
    if word.starts_with('`') { content_hash(word.trim_end_matches(')')) } else { content_hash(&(before, word)) }
}

/// Admits the shapes of binary messages as points. Each run finds its own, and a short one can take a counter for a type.
#[derive(Default)]
pub(super) struct BinaryMessageShapes {
    /// The first run that has told the messages under each key apart.
    first_runs: BTreeMap<u64, u64>,
    /// The seed that has shown a shape first, until the shape is admitted.
    seeds: BTreeMap<u64, Option<u64>>,
}

impl BinaryMessageShapes {
    /// Returns the name of a shape if the first run with shapes for this key has it, or two seeds do. Otherwise it returns the key.
    pub(super) fn name<'a>(&mut self, key: &'a str, name: &'a str, run: u64, seed: u64) -> &'a str {
        if name == key || (self.seeds.len() >= STRANGERS_MAX && !self.seeds.contains_key(&content_hash(name))) {
            return key;
        }
        let is_first = *self.first_runs.entry(content_hash(key)).or_insert(run) == run;
        let first_seed = self.seeds.entry(content_hash(name)).or_insert(Some(seed));
        first_seed.take_if(|first| is_first || *first != seed);
        if first_seed.is_none() { name } else { key }
    }
}

/// Whether a key stands for many different ones.
pub(super) fn is_merged(key: &str) -> bool {
    key.trim_end_matches('"').ends_with(REST)
}

/// Whether a key has these words first.
pub(super) fn begins_with(key: &str, words: &str) -> bool {
    key.strip_prefix(words).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Returns the keys that remain of these, which come with their rounds.
    fn kept(all: impl Iterator<Item = (String, u64)>) -> BTreeSet<String> {
        let (mut keys, mut kept) = (PointKeyTrie::default(), BTreeSet::<String>::new());
        for (key, round) in all {
            let key = keys.add(&key, round, &mut |begun| kept.retain(|key| !begins_with(key, begun)));
            kept.insert(key);
        }
        kept
    }

    #[test]
    fn random_words_become_one_key_and_leave_the_others_alone() {
        let noise = (0..10_000).map(|number| (format!("got w{number} from x{number}"), number / 100));
        let real = ["saved a snapshot", "got nothing"].map(|key| [(key.to_owned(), 100), (key.to_owned(), 101)]);
        let keys = kept(noise.chain(real.concat()));
        assert_eq!(Vec::from_iter(keys), ["got nothing", "got …", "saved a snapshot"]);
    }

    #[test]
    fn one_run_keeps_a_hundred_requests_and_loses_random_names() {
        let mut keys = PointKeyTrie::of_messages();
        let mut add = |key: String| keys.add(&key, 0, &mut |_| {}) == key;
        assert!((0..100).all(|number| add(format!("request C{number}"))));
        assert!(!(0..500).all(|number| add(format!("request C1 w{number}"))));
    }

    #[test]
    fn later_shape_needs_two_seeds() {
        let mut shapes = BinaryMessageShapes::default();
        let seen =
            [("a (1)", 0, 0), ("a (2)", 0, 0), ("a (3)", 1, 0), ("a (3)", 2, 0), ("a (1)", 2, 0), ("a (3)", 3, 1)];
        let names = seen.map(|(name, run, seed)| shapes.name("a", name, run, seed));
        assert_eq!(names, ["a (1)", "a (2)", "a", "a", "a (1)", "a (3)"]);
    }

    #[test]
    fn many_words_that_repeat_keep_their_keys() {
        let keys = kept((0..2).flat_map(|round| (0..100).map(move |number| (format!("log w{number} done"), round))));
        assert_eq!(keys.iter().filter(|key| key.ends_with(" done")).count(), 100);
    }

    #[test]
    fn random_sentences_of_few_words_stay_within_the_limit() {
        let sentence =
            |number: u64| (0..8).map(|at| format!("w{}", sim::mix(number, at) % 16)).collect::<Vec<_>>().join(" ");
        let [some, more] =
            [20_000, 40_000].map(|count| kept((0..count).map(|number| (sentence(number), number))).len());
        assert!(some <= more && more <= 2 * WORDS_MAX, "{some}, {more}");
    }
}
