//! What a suite does without faults, by the rules of commit 2b1b3309. Only the stored cases of that release need it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{Exchange, Exchanges, PLANNED_MAX, Pace, Status};

/// The trial has as many whole passes as a seed, with the one after the heal: a test that looks for its item on the first page of a list
/// fails once that page is full.
pub(crate) const REHEARSED: usize = PLANNED_MAX + 1;

/// A response is late if it takes this much longer than twice the slowest one without faults. A test may have timed out meanwhile.
const LATENESS_MAX: Duration = Duration::from_secs(2);

pub(crate) struct Baseline {
    pub(crate) pace: Pace,
    /// The results of the first pass, and those of the first two.
    pub(crate) of_first: Usual,
    pub(crate) of_any: Usual,
    pub(crate) rerun: Rerun,
}

/// When a correct service lets the suite pass again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rerun {
    Always,
    /// The leftovers of a failed or interrupted pass may be in its way.
    AfterSuccess,
    Never,
}

/// The results of passes without faults.
#[derive(Default)]
pub(crate) struct Usual {
    /// For each name and status, the highest count in a pass.
    counts: BTreeMap<String, BTreeMap<Status, u32>>,
    /// For each name, the highest count of one text.
    repeats: BTreeMap<String, u32>,
    slowest: Duration,
}

impl Exchange {
    /// Whether this request has the name and the status of an earlier one, although its path or body differs.
    pub(crate) fn fails_like(&self, earlier: &Exchange) -> bool {
        (&self.name, self.status) == (&earlier.name, earlier.status)
            && (&self.text, self.body) != (&earlier.text, earlier.body)
    }
}

impl Exchanges {
    pub(crate) fn writes(&self) -> impl Iterator<Item = &Exchange> {
        self.all.iter().filter(|it| it.is_success() && !it.is_read())
    }

    /// Whether a pass may depend on the end of the one before: it repeats one of its writes, cleans up, or talks to a database.
    pub(crate) fn may_depend_on(&self, before: &Exchanges) -> bool {
        let earlier = BTreeSet::from_iter(before.writes().map(|it| (&it.text, it.body)));
        let matters = |it: &Exchange| {
            it.status == Status::Done || it.name.starts_with("DELETE ") || earlier.contains(&(&it.text, it.body))
        };
        self.has_unknown || self.writes().any(matters)
    }

    fn repeats(&self) -> impl Iterator<Item = (&String, u32)> {
        let mut counts = BTreeMap::new();
        self.all.iter().for_each(|it| *counts.entry((&it.name, &it.text)).or_insert(0) += 1);
        counts.into_iter().map(|((name, _), count)| (name, count))
    }
}

impl Usual {
    pub(crate) fn of(passes: &[&Exchanges]) -> Usual {
        let mut usual = Usual::default();
        for pass in passes {
            let mut counts = BTreeMap::new();
            for Exchange { name, status, took, .. } in &pass.all {
                let count = counts.entry((name, status)).or_insert(0);
                *count += 1;
                let highest = usual.counts.entry(name.clone()).or_default().entry(*status).or_default();
                (*highest, usual.slowest) = ((*highest).max(*count), usual.slowest.max(*took));
            }
            for (name, count) in pass.repeats() {
                let highest = usual.repeats.entry(name.clone()).or_default();
                *highest = count.max(*highest);
            }
        }
        usual
    }

    /// Whether the suite has seen no sign of a fault: no further error, no late response, and no longer polling.
    pub(crate) fn describes(&self, pass: &Exchanges) -> bool {
        // A load generator sends a few more requests on a faster network.
        let polls =
            |(name, count): (&String, u32)| self.repeats.get(name).is_some_and(|usual| count > usual + usual / 4);
        !pass.all.is_empty()
            && !pass.has_unknown
            && self.unusual(pass).next().is_none()
            && pass.all.iter().all(|it| it.took <= 2 * self.slowest + LATENESS_MAX)
            && !pass.repeats().any(polls)
    }

    /// Returns the first unusual result of a request. Later ones may follow from it.
    pub(crate) fn symptom<'a>(&self, pass: &'a Exchanges) -> Option<&'a Exchange> {
        self.unusual(pass).find(|it| it.status != Status::Closed)
    }

    pub(crate) fn unusual<'a>(&self, pass: &'a Exchanges) -> impl Iterator<Item = &'a Exchange> {
        let mut seen = BTreeMap::new();
        pass.all.iter().filter(move |it| {
            let count = seen.entry((&it.name, it.status)).or_insert(0);
            *count += 1;
            match self.counts.get(&it.name).map(|usual| usual.get(&it.status)) {
                // A random word in a path makes a new name.
                None => !it.is_success(),
                Some(usual) => usual.is_none_or(|usual| !it.is_success() && *count > *usual),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads words such as `GET/a=200`. The name of a request lacks its digits.
    fn pass(text: &str) -> Exchanges {
        let exchange = |word: &str| {
            let (text, status) = word.split_once('=').unwrap();
            let text = text.replacen('/', " /", 1);
            let status =
                status.parse().map_or(if status == "-" { Status::Missing } else { Status::Closed }, Status::Http);
            Exchange { status, ..Exchange::new(&text.replace(char::is_numeric, "#"), &text) }
        };
        Exchanges { all: text.split_whitespace().map(exchange).collect(), has_unknown: false }
    }

    #[test]
    fn any_sign_of_a_fault_excuses_a_failed_pass_and_only_an_outage_blames_the_service() {
        let usual = Usual::of(&[&pass("POST/1=201 POST/1=422 GET/1=200 GET/1=200")]);
        for (text, is_usual, is_outage) in [
            ("POST/2=201 POST/2=422 GET/2=200", true, false),
            ("POST/2=201 GET/random=200", true, false),
            ("", false, false),
            ("POST/2=202", false, false),
            ("POST/2=422 POST/3=422", false, false),
            ("GET/2=200 GET/2=200 GET/2=200", false, false),
            ("POST/2=409 GET/2=500", false, false),
            ("POST/2=500", false, false),
            ("POST/2=closed", false, false),
            ("POST/2=closed POST/2=-", false, true),
            ("POST/2=503", false, true),
            ("GET/2=500", false, true),
        ] {
            assert_eq!(
                (usual.describes(&pass(text)), usual.symptom(&pass(text)).is_some_and(Exchange::is_outage)),
                (is_usual, is_outage),
                "{text}"
            );
        }
        let mut late = pass("POST/2=201");
        late.all[0].took = 2 * LATENESS_MAX;
        assert!(!usual.describes(&late));
    }

    #[test]
    fn fixed_ids_and_cleanups_depend_on_the_pass_before() {
        let first = pass("POST/1=201 POST/x=422 GET/=200");
        assert!(!pass("POST/2=201 POST/x=422 GET/=200").may_depend_on(&first));
        assert!(pass("POST/1=201").may_depend_on(&first) && pass("POST/2=201 DELETE/2=204").may_depend_on(&first));
    }
}
