//! The page `docs/results/mutants.md`: the method, and the totals of each suite.

use super::markdown::{self, Totals};
use super::score::Score;

/// The path of the page, relative to the root of the workspace.
pub(super) const PATH: &str = "docs/results/mutants.md";

const HEADING: &str = "\
# Planted bugs

`cargo xtask mutants` writes this file. Do not edit it.

A *mutant* is a bug that the command plants in a copy of our own systems. The mutants are model-chosen, and many imitate published bugs.
So the score does not predict how many bugs Squall finds in another system. [Random changes](#random-changes) have no such bias.

## Method

- Each mutant runs in five campaigns, with the bases 1 to 5. It counts as *found* if every campaign violates one of its expected
  properties within 20 million events. The totals leave out mutants that no scenario can show.
- A hash of the id *holds out* a third of the mutants. We tune workloads and checkers only on the others. So the held-out score shows
  whether campaigns find bugs that they were not tuned for.
- The *control* runs the sources without a mutant, to detect false alarms. Each scenario runs ten times the median number of seeds of its
  slowest mutant.
- The figures are counts, so they do not depend on the machine. Only shrinking ends earlier on a slow one.

```console
$ cargo xtask mutants                     # all suites
$ cargo xtask mutants 'paxos/*' control   # one suite; the results of the others stay
```

## Results

The name of a suite links to the results of its mutants and of its control.

| suite | found | held out | others | measured at commit |
|---|--:|--:|--:|---|
";

const RANDOM_CHANGES: &str = "\
## Random changes

A model chose the mutants above, and a choice has a bias. Random changes give a second measure. [cargo-mutants](https://mutants.rs) lists all small
changes to the cores `raft`, `ring` and `wal`, and a hash of the name selects 100 of them. `cargo xtask mutants --sample FILE` plants each one in a
copy of the sources, and runs one campaign and no unit test. [CONTRIBUTING.md](../../CONTRIBUTING.md#where-to-add-things) has the commands.

Each change that survives its campaign gets a review in `tests/survivors.toml`. The reviews are model-labelled.

| review of a survivor | meaning |
|---|---|
| equivalent | no caller can tell the difference |
| slower | the change costs time or memory, but breaks no promise |
| unused | no scenario needs the changed behaviour |
| gap | campaigns should find it |

The command writes [its results](../../tests/mutants/SAMPLE.md) with the measured commit. They say nothing about code that is newer than this commit.
";

/// Returns the page for the document with the rows. That document also has the suites that this run did not measure.
pub(super) fn render(rows: &str) -> String {
    let mut text = HEADING.to_owned();
    let (mut all_held_out, mut all_others) = (Score::default(), Score::default());
    for (suite, totals) in markdown::suites(rows) {
        text += &format!("| [`{suite}`](../../{}#{suite}) ", markdown::PATH);
        if let Some(Totals { commit, held_out, others }) = totals {
            text += &format!("| {} | {held_out} | {others} | {commit} |\n", held_out + others);
            (all_held_out, all_others) = (all_held_out + held_out, all_others + others);
        } else {
            text += "| - | - | - | not measured |\n";
        }
    }
    text + &format!("| all | **{}** | {all_held_out} | {all_others} | |\n\n{RANDOM_CHANGES}", all_held_out + all_others)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_has_the_totals_of_the_committed_rows() {
        let rows = include_str!("../../../tests/mutants/RESULTS.md");
        assert_eq!(render(rows), include_str!("../../../docs/results/mutants.md"));
    }

    #[test]
    fn suite_without_results_adds_nothing() {
        let text = render("\n## wal\n\nThe bugs in `tests/mutants/wal` have no results here.\n");
        assert!(
            text.contains("#wal) | - | - | - | not measured |\n| all | **0 of 0** | 0 of 0 | 0 of 0 | |\n\n"),
            "{text}"
        );
    }
}
