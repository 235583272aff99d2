//! What a suite does without faults.

use std::collections::{BTreeMap, BTreeSet};

use super::pass::{Pass, Test, TestResult};
use super::{CONNECTION, Exchange, Pace, Status, UNDECODED};

/// A suite with more requests has several tests, whose names would improve its verdicts.
const NAMELESS_MAX: usize = 100;

pub(crate) struct Norm {
    pub(crate) pace: Pace,
    /// The pass on fresh data, and the one after it.
    pub(crate) first: Pass,
    pub(crate) second: Pass,
    /// The tests that pass only sometimes. They judge nothing.
    pub(crate) flaky: BTreeSet<String>,
    /// Whether the runner remembers its results on its disk, and then sends no requests.
    pub(crate) is_cached: bool,
}

impl Norm {
    /// Returns whether each request of a pass has told the suite of a fault. A test may provoke a 500 on purpose.
    pub(crate) fn signs(&self, pass: &Pass) -> Vec<bool> {
        let (usual, mut seen) = ([&self.first, &self.second].map(by_name), BTreeMap::new());
        let is_sign = |exchange: &Exchange| {
            let nth = *seen.entry(exchange.name.clone()).and_modify(|nth| *nth += 1).or_insert(0);
            let mut same = usual.iter().filter_map(|pass| pass.get(exchange.name.as_str())?.get(nth));
            match exchange.status {
                Status::Missing => true,
                Status::Closed if exchange.name == CONNECTION => true,
                _ => exchange.is_trouble() && same.all(|usual| usual.result() != exchange.result()),
            }
        };
        pass.exchanges.iter().map(is_sign).collect()
    }

    /// Returns the first of some requests of a pass whose status no request of its name has without faults.
    pub(crate) fn first_unusual<'a>(&self, exchanges: &'a [Exchange]) -> Option<&'a Exchange> {
        let usual = by_name(&self.first);
        exchanges.iter().filter(|it| it.status != Status::Closed).find(|it| match usual.get(it.name.as_str()) {
            Some(same) => same.iter().all(|usual| usual.result() != it.result()),
            // A random word in a path makes a new name.
            None => !it.is_success(),
        })
    }

    /// Returns the same test on fresh data.
    pub(crate) fn usual(&self, test: &Test) -> Option<&Test> {
        self.first.test_named(test.name.as_deref())
    }

    pub(crate) fn is_flaky(&self, test: &Test) -> bool {
        test.name.as_ref().is_some_and(|name| self.flaky.contains(name))
    }

    /// Whether the suite can run more than once. One with named tests can, because only some of them may fail then.
    pub(crate) fn can_repeat(&self) -> bool {
        self.second.tests.iter().any(|test| test.result == TestResult::Passed)
    }

    /// Whether a pass has left out most of its work, as a runner with a cache does, or one that skips its tests without a server.
    pub(crate) fn is_hollow(&self, pass: &Pass) -> bool {
        // A suite can create its data only once.
        is_hollow(pass, &self.first) && (self.second.has_failed() || is_hollow(pass, &self.second))
    }

    /// Returns the tests of a later pass that fail or are skipped, but not so in the second pass without faults.
    pub(crate) fn regressions<'a>(&self, pass: &'a Pass) -> Vec<&'a Test> {
        let has_passed = |test: &Test| {
            [&self.first, &self.second]
                .iter()
                .all(|usual| usual.test_named(test.name.as_deref()).is_some_and(|it| it.result == TestResult::Passed))
        };
        let is_new = |test: &&Test| match test.result {
            TestResult::Passed => false,
            TestResult::Skipped => has_passed(test),
            TestResult::Failed(_) => !self.is_flaky(test) && !self.repeats_failure(&self.second, pass, test),
        };
        pass.tests.iter().filter(is_new).collect()
    }

    /// Whether a pass without faults has the failure of a test, after the same unusual status. A 500 is no 409, whatever the test prints.
    pub(crate) fn repeats_failure(&self, calm: &Pass, pass: &Pass, test: &Test) -> bool {
        let unusual = |pass: &Pass, test: &Test| {
            self.first_unusual(&pass.exchanges[test.exchanges.clone()]).map(Exchange::result)
        };
        let same = calm.tests.iter().rfind(|it| it.name == test.name && it.error().is_some());
        calm.fails_like(test) && same.is_some_and(|same| unusual(calm, same) == unusual(pass, test))
    }

    /// Says what the suite cannot judge.
    pub(crate) fn limits(&self) -> Vec<String> {
        let once = self.second.failed_tests().filter(|(_, test)| !self.is_flaky(test)).count();
        let once = match once {
            0 => None,
            _ if !self.can_repeat() => {
                Some("the suite cannot run twice, so after the heal it must only fail as it does without faults".into())
            }
            1 => Some("1 test cannot run twice, so it judges only the first pass".to_owned()),
            count => Some(format!("{count} tests cannot run twice, so they judge only the first pass")),
        };
        let cached = self.is_cached.then(|| "the runner caches its results, so each pass gets a new disk".to_owned());
        let undecoded = self.first.exchanges.iter().any(|it| it.name == UNDECODED).then(|| {
            "the suite sends requests that Squall cannot decode, as with TLS, so an error in their responses would go unseen; \
             such a test is judged only if its own connection breaks"
                .to_owned()
        });
        let is_nameless = self.first.tests.iter().all(|test| test.name.is_none());
        let nameless = (is_nameless && self.first.exchanges.len() > NAMELESS_MAX).then(|| {
            "the runner names no tests, so one error excuses a whole pass; let it print TAP or write JUnit XML"
                .to_owned()
        });
        once.into_iter()
            .chain(self.flaky.iter().map(|name| flaky_note(Some(name))))
            .chain(cached)
            .chain(undecoded)
            .chain(nameless)
            .collect()
    }
}

pub(crate) fn flaky_note(name: Option<&str>) -> String {
    match name {
        Some(name) => format!("the test {name:?} is flaky: it also fails without faults, so it judges nothing"),
        None => "the suite is flaky: it also fails without faults, so such a failure judges nothing".to_owned(),
    }
}

pub(crate) fn is_hollow(pass: &Pass, first: &Pass) -> bool {
    let has_few = if pass.has_failed() { pass.exchanges.is_empty() } else { 2 * pass.variety() < first.variety() };
    has_few && first.variety() > 0
}

fn by_name(pass: &Pass) -> BTreeMap<&str, Vec<&Exchange>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for exchange in &pass.exchanges {
        all.entry(exchange.name.as_str()).or_default().push(exchange);
    }
    all
}

impl Exchange {
    fn result(&self) -> (Status, bool) {
        (self.status, self.reports_outage)
    }

    /// Whether the result is one by which a client learns of a fault.
    fn is_trouble(&self) -> bool {
        self.reports_outage || matches!(self.status, Status::Missing | Status::Closed | Status::Http(408 | 429 | 500..))
    }

    /// Whether a server has processed the request, and has said so.
    pub(crate) fn has_response(&self) -> bool {
        !self.is_trouble()
    }
}
