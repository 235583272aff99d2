//! The page `docs/results/mutants.md`: the method, and the totals of each suite.

use super::markdown;
use super::rules::Rules;
use super::sample;
use super::score::Score;

/// The path of the page, relative to the root of the workspace.
pub(super) const PATH: &str = "docs/results/mutants.md";

const HEADING: &str = "\
# Planted bugs

`cargo xtask mutants` writes this file. Do not edit it.

A *mutant* is a bug that the command plants in a copy of our own systems. No score predicts how many bugs Squall finds in another system.
The results are counts, so they do not depend on the machine.

| mutants | campaigns find | bias |
|---|--:|---|
";

const RULES: &str = "\
## Safety rules

[The list of rules](../../tests/mutants/RULES.md) is model-written, from the Raft dissertation and the documentation of `raft` and `ring`.
Each rule has one of the chosen mutants, and the median seeds until a campaign finds it. A test fails if a rule has no measured mutant,
or if no rule's mutant lists one of the safety properties.

`cargo xtask fuzz '*'` divides 30 s among 17 scenarios, and keeps a third for the systematic search and the runs with denser faults. On two cores, the seeds of one scenario get 2.35 CPU seconds.
A mutant counts as found by this *default campaign* if its median is at most 1.3 million events. On an AMD EPYC, `cargo xtask fuzz SCENARIO --events 1300000 --jobs 1` takes
0.9 to 2.3 CPU seconds in the scenarios of `raft`, `kv` and `ring`, and 3.4 in `store`. The bases differ widely, so a single campaign can miss such a mutant.

`cargo xtask fuzz` runs fewer scenarios, so each gets about 3 million events on two cores of an Intel Xeon. Five such campaigns, with the bases 101 to 105, all find each mutant below. So do the bases 301 to 305 on an AMD EPYC.
We improved checkers and workloads with these mutants at hand. The rows of K15, K17 and P107 in the results are older than that.

| mutant | median events in the failing scenario | most |
|---|--:|--:|
| K15 | 2.1 million | 2.8 million |
| K17 | 1.7 million | 2.6 million |
| K30 | 2,500 | 16,000 |
| K31 | 51,000 | 240,000 |
| P107 | 1.2 million | 1.4 million |

No scenario has the following guarantees of `ring`, so only its own tests check them: the plans for replicas, the positions that
[the scheme V1](../systems/ring-v1.md) specifies, and different digests for different rings.
";

const CHOSEN: &str = "\
## The systematic search

[The systematic search](../reference/plans.md#the-systematic-search) and the seeds each ran alone on 140 mutants of `raft` and `kv`, in the first scenario of each mutant, from three bases.
Within 500,000 events, the median run of the seeds finds 127 mutants, and that of the search 72. But the search needs fewer events for 20 mutants, so a campaign has both.

| mutant | median events of the search | of the seeds |
|---|--:|--:|
| P77 | 157 | 5,814 |
| P56 | 10,844 | 223,775 |
| K11 | 337 | 6,688 |
| P35 | 929 | 18,336 |
| P79 | 153 | 1,754 |

From one base, a pair of faults showed K15 after 150,000 events, while the median of the seeds is above 1.5 million.

## Shrinking

One campaign for each of 214 chosen mutants, with the base 211 and 9 million events, found 208 of them. Within the default time on two cores of an AMD EPYC, **201 of these 208** shrank to at most five faults.
P05 and Z07 kept 6, P98 7, S09 10, K15 11, K06 16, and S12 19.

## Chosen mutants

These mutants are model-chosen, and many imitate published bugs.

- Each mutant runs in five campaigns, with the bases 1 to 5. It counts as *found* if every campaign violates one of its expected
  properties within 20 million events. The totals leave out mutants that no scenario can show.
- A hash of the id *holds out* a third of the mutants. We tune workloads and checkers only on the others, except for [the five mutants above](#safety-rules) and the four misses below.
- U01 to U20 imitate fixed bugs of etcd's Raft, openraft and HashiCorp's Raft, and were chosen before any was tried. With the base 1 and 3 s for each scenario of Raft,
  the first campaign found **16 of these 20**. It missed U01, U03, U04 and U17. With the checks that we added for these four, `read_quorum` finds U01, and `declared_limits` the others. The table below does not count them, nor K30 and K31.
- The *control* runs the sources without a mutant, to detect false alarms. Each scenario runs ten times the median number of seeds of the
  slowest mutant that was measured with it.
- Each row of the results names its commit.

```console
$ cargo xtask mutants                     # all suites
$ cargo xtask mutants 'paxos/*' control   # one suite; the results of the others stay
```

| suite | found | held out | others |
|---|--:|--:|--:|
";

const RANDOM_CHANGES: &str = "\
## Random changes

[cargo-mutants](https://mutants.rs) lists all small changes to the cores, and a hash of the name orders them.
The first sample has the first 100 changes to `raft`, `ring` and `wal`. The second has the changes 101 to 140 among those to `raft` and `ring`.
`cargo xtask mutants --sample FILE` plants each one in a copy of the sources, and runs one campaign and no unit test. The score leaves out changes that do not compile.
[CONTRIBUTING.md](../../CONTRIBUTING.md#where-to-add-things) has the commands.

Not each surviving change is a bug. [The results](../../tests/mutants/SAMPLE.md) give each survivor one of these model-labelled reviews:

| review of a survivor | meaning |
|---|---|
| equivalent | no caller can tell the difference |
| slower | the change costs time or memory, but breaks no promise |
| unused | no scenario needs the changed behaviour |
| gap | campaigns should find it |

We wrote the scenarios `raft/requests` and `wal/rot` for the eight gaps of the first sample. With each gap planted alone, `cargo xtask fuzz SCENARIO --events 1300000`
catches **seven of these eight**, and misses the changed `^` in `shape_check`. That score is tuned, unlike that of the whole sample.

Each survivor of the second sample fails a test of its core, which its review names. We wrote one of these tests for its survivor, and changed no scenario for them.
";

/// Returns the page for the documents of the chosen mutants and of the samples. They also have the results of earlier runs.
pub(super) fn render(rules: &Rules, results: &str, samples: &str) -> String {
    let mut text = HEADING.to_owned();
    for [name, score, commit] in sample::totals(samples) {
        let (name, score) = (name.to_lowercase(), score.replace("of the", "of"));
        text += &format!("| [random {name}](#random-changes) | **{score}**, at commit {commit} | none |\n");
    }
    let ([all, held_out, others], quick) = (scores(results), rules.score(results));
    text += &format!(
        "| [chosen mutants](#chosen-mutants) | **{all}** | a model chose them, and we tuned for two thirds |\n\
         | [one of these for each safety rule](#safety-rules) | **{quick}** have a median within the default campaign | the same |\n\n\
         {RULES}\n{CHOSEN}"
    );
    for (suite, section) in markdown::suites(results) {
        let [all, held_out, others] = scores(section);
        text += &format!("| [`{suite}`](../../{}#{suite}) | {all} | {held_out} | {others} |\n", markdown::PATH);
    }
    text + &format!("| all | | {held_out} | {others} |\n\n{RANDOM_CHANGES}")
}

/// Returns the scores of all mutants in a part of the results, of the held-out ones, and of the others.
fn scores(text: &str) -> [Score; 3] {
    [None, Some(true), Some(false)].map(|wanted| {
        let rows = markdown::rows(text).filter(|row| wanted.is_none_or(|wanted| row.is_held_out == wanted));
        rows.filter_map(|row| row.is_found()).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::rules::tests::committed;

    #[test]
    fn page_has_the_totals_of_the_committed_results() {
        let results = include_str!("../../../tests/mutants/RESULTS.md");
        let samples = include_str!("../../../tests/mutants/SAMPLE.md");
        assert_eq!(render(&committed(), results, samples), include_str!("../../../docs/results/mutants.md"));
    }

    #[test]
    fn missing_results_add_nothing() {
        let text = render(&Rules::default(), "\n## wal\n\n", "");
        assert!(text.contains("#wal) | 0 of 0 | 0 of 0 | 0 of 0 |\n| all | | 0 of 0 | 0 of 0 |\n\n"), "{text}");
        assert!(!text.contains("(#random-changes)"), "{text}");
    }
}
