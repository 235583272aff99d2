//! The results as a document. Each sample has a section, with its totals and a row for each change.

use std::ops::Range;

use super::review::{Review, Reviews, Verdict};
use super::{Outcome, Tried};

/// The path of the document, relative to the root of the workspace.
pub(in super::super) const PATH: &str = "tests/mutants/SAMPLE.md";

const HEADING: &str = "\
# Results for each random change

`cargo xtask mutants --sample FILE` writes this file. Do not edit it. [The manual](../../docs/results/mutants.md#random-changes) has the method.
The results are counts, so they do not depend on the machine. The reviews are model-labelled.
";

/// The start of a section, before the name of its sample.
const SECTION: &str = "\n## ";

/// Returns the document with this section in place of the one with the same name, or after all others.
pub(in super::super) fn update(earlier: &str, section: &str) -> String {
    let mut sections: Vec<&str> = earlier.split(SECTION).skip(1).collect();
    match sections.iter_mut().find(|earlier| earlier.lines().next() == section.lines().next()) {
        Some(earlier) => *earlier = section,
        None => sections.push(section),
    }
    [HEADING].into_iter().chain(sections).collect::<Vec<&str>>().join(SECTION)
}

/// Returns the section for the changes with these ranks, with at most this number of events for each.
pub(in super::super) fn render(
    tried: &[Tried<'_>],
    ranks: Range<usize>,
    events: u64,
    reviews: &Reviews,
    commit: &str,
) -> String {
    let (survivors, others): (Vec<&Tried<'_>>, Vec<&Tried<'_>>) =
        tried.iter().partition(|tried| tried.outcome.survived());
    let (unbuildable, caught): (Vec<&Tried<'_>>, Vec<&Tried<'_>>) =
        others.into_iter().partition(|tried| tried.outcome == Outcome::Unbuildable);
    let review = |tried: &Tried<'_>| reviews.of(&tried.mutant.breaks);
    let count = |verdict: Option<Verdict>| {
        survivors.iter().filter(|tried| review(tried).map(|review| review.verdict) == verdict).count()
    };
    let mut text = format!(
        "Changes {} to {}\n\n{} of {} changes ran, with at most {events} events for each.\nMeasured at commit {commit:.7}, so the sample covers no later code.\n",
        ranks.start + 1,
        ranks.end,
        tried.len(),
        ranks.len()
    );
    text += "\n| result | changes |\n|---|--:|\n";
    for (name, count) in [
        ("caught", caught.len()),
        ("survived, equivalent", count(Some(Verdict::Equivalent))),
        ("survived, slower", count(Some(Verdict::Slower))),
        ("survived, unused", count(Some(Verdict::Unused))),
        ("survived, gap", count(Some(Verdict::Gap))),
        ("survived, not reviewed", count(None)),
        ("not compiling", unbuildable.len()),
    ] {
        text += &format!("| {name} | {count} |\n");
    }
    text += &format!(
        "\nCampaigns caught **{} of the {}** changes that compile.\n",
        caught.len(),
        caught.len() + survivors.len()
    );

    text += "\n### Survivors\n\n| change | review | reason |\n|---|---|---|\n";
    for tried in &survivors {
        let (verdict, reason) = match review(tried) {
            Some(Review { verdict, reason, guard, .. }) => {
                let guard = guard.as_ref().map(|test| format!(" The test `{test}` fails with it."));
                (format!("{verdict:?}").to_lowercase(), format!("{reason}{}", guard.unwrap_or_default()))
            }
            None => ("-".to_owned(), "-".to_owned()),
        };
        text += &line([&code(tried), &verdict, &reason]);
    }
    text += "\n### Caught\n\n| change | found by |\n|---|---|\n";
    caught.iter().for_each(|tried| text += &line([&code(tried), &tried.outcome.to_string()]));
    text += "\n### Not compiling\n\n| change |\n|---|\n";
    unbuildable.iter().for_each(|tried| text += &line([&code(tried)]));
    text
}

/// Returns each sample of a document: its name, its score, such as `54 of the 88`, and the measured commit.
pub(in super::super) fn totals(document: &str) -> impl Iterator<Item = [&str; 3]> {
    document.split(SECTION).skip(1).filter_map(|section| {
        let between = |start: &str, end: &str| Some(section.split_once(start)?.1.split_once(end)?.0);
        Some([section.lines().next()?, between("Campaigns caught **", "**")?, between("Measured at commit ", ",")?])
    })
}

/// Returns the name of the change as code.
fn code(tried: &Tried<'_>) -> String {
    format!("`{}`", tried.mutant.breaks)
}

fn line<const N: usize>(cells: [&str; N]) -> String {
    format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "))
}
