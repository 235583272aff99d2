//! What a suite does without faults.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use programs::host::transcript::Call;

use super::exchange::{CONNECTION, Exchange, Status, UNDECODED};
use super::pass::{SuitePass, Test};
use super::traffic::CalmTraffic;
use crate::runners::first_name;
use crate::runners::result::TestResult;
use crate::status::reports_outage;

/// A suite with more requests has several tests, whose names would improve its verdicts.
const NAMELESS_MAX: usize = 100;

/// A silent pass gets this much longer than twice its longest silence without faults. Most HTTP libraries have no timeout.
const SILENCE_MAX: Duration = Duration::from_secs(15);

/// A page that only lacks its data keeps its layout, and so more than this part of its size.
const ERROR_PAGE_ONE_IN: usize = 4;

/// The status of a response, and whether its content reports an outage.
type Response = (Status, bool);

pub(crate) struct Baseline {
    pub(crate) pace: Pace,
    /// The pass on fresh data.
    pub(crate) first: SuitePass,
    pub(crate) repetition: Option<Repetition>,
    pub(crate) traffic: CalmTraffic,
    /// The results of each request in the first pass and in the second one, by its name.
    responses: [BTreeMap<String, Vec<Response>>; 2],
    http_ports: BTreeSet<u16>,
}

/// What further passes have shown.
pub(crate) struct Repetition {
    pub(crate) second: SuitePass,
    /// The tests that pass only sometimes. They judge nothing.
    pub(crate) flaky: BTreeSet<String>,
    /// Whether the runner remembers its results on its disk, and then sends no requests.
    pub(crate) is_cached: bool,
}

/// The time of the first pass without faults, and its longest time without data from a server.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    pub(crate) duration: Duration,
    pub(crate) silence: Duration,
}

impl Pace {
    /// The time without data after which a pass is killed, once the faults have ended.
    pub(crate) fn patience(self) -> Duration {
        2 * self.silence + SILENCE_MAX
    }

    /// The time after the heal for the rest of one pass, and for two more.
    pub(crate) fn time_after_heal(self) -> Duration {
        2 * self.patience() + 3 * self.duration
    }
}

impl Baseline {
    pub(crate) fn new(first: SuitePass, calls: &[Call], repetition: Option<Repetition>) -> Baseline {
        let end = first.end.as_ref().expect("the pass has ended");
        let second = repetition.as_ref().map_or(&[][..], |it| &it.second.exchanges);
        let of_http = first.exchanges.iter().filter(|it| matches!(it.status, Status::Http(_)));
        Baseline {
            pace: Pace { duration: end.took, silence: end.silence },
            traffic: CalmTraffic::new(calls, &first),
            responses: [by_name(&first.exchanges), by_name(second)],
            http_ports: of_http.map(|it| it.port).collect(),
            first,
            repetition,
        }
    }

    /// Returns the second pass, or else the first one.
    pub(crate) fn second(&self) -> &SuitePass {
        self.repetition.as_ref().map_or(&self.first, |it| &it.second)
    }

    pub(crate) fn is_cached(&self) -> bool {
        self.repetition.as_ref().is_some_and(|it| it.is_cached)
    }

    /// Returns whether each of the first requests of a pass has told the suite of a fault. A test may provoke a 500 on purpose.
    pub(crate) fn broken_requests(&self, exchanges: &[Exchange]) -> Vec<bool> {
        let mut seen = BTreeMap::new();
        let is_broken = |(exchange, name): (&Exchange, _)| {
            let nth = *seen.entry(name).and_modify(|nth| *nth += 1).or_insert(0);
            let mut usual = self.responses.iter().filter_map(|pass| pass.get(&exchange.name)?.get(nth));
            match exchange.status {
                Status::Missing => true,
                Status::Closed if exchange.name == CONNECTION => true,
                _ => exchange.is_trouble() && usual.all(|usual| *usual != exchange.response()),
            }
        };
        exchanges.iter().map(|it| (it, &it.name)).map(is_broken).collect()
    }

    /// A client of HTTP passes each error on to its test. The client of a database is code under test, and may hide one.
    pub(crate) fn is_http(&self, exchange: &Exchange) -> bool {
        self.http_ports.contains(&exchange.port)
    }

    /// Returns the first request of a test whose status no request of its name has without faults.
    pub(crate) fn first_unusual<'a>(&self, pass: &'a SuitePass, test: &Test) -> Option<&'a Exchange> {
        let mut answered = pass.exchanges[pass.requests_of(test)].iter().filter(|it| it.status != Status::Closed);
        answered.find(|it| match self.responses[0].get(&it.name) {
            Some(usual) => !usual.contains(&it.response()),
            // A random word in a path makes a new name.
            None => !it.is_success(),
        })
    }

    /// Returns the request of a test whose status says most about its failure.
    pub(crate) fn first_changed<'a>(&self, pass: &'a SuitePass, test: &Test) -> Option<&'a Exchange> {
        self.first_unusual(pass, test).or_else(|| self.first_deviating(pass, test))
    }

    /// Returns the first request of a test whose status differs from that in the same test without faults. A 404 is usual in one test,
    /// and a lost write in the next.
    fn first_deviating<'a>(&self, pass: &'a SuitePass, test: &Test) -> Option<&'a Exchange> {
        let usual = self.usual(test).map(|usual| by_name(&self.first.exchanges[self.first.requests_of(usual)]));
        let mut usual = BTreeMap::from_iter(usual.into_iter().flatten().map(|(name, all)| (name, all.into_iter())));
        let mut own = pass.exchanges[pass.requests_of(test)].iter().filter(|it| it.has_response());
        own.find(|it| usual.get_mut(&it.name).and_then(Iterator::next).is_some_and(|one| one != it.response()))
    }

    /// Returns the requests of a test that may have told it of a fault without an error status: a refused form, and pages with an error.
    pub(crate) fn failed_pages<'a>(&self, pass: &'a SuitePass, test: &Test) -> impl Iterator<Item = &'a Exchange> {
        // With one route for all forms, the 200 of a failed login is no unusual status, but what follows from it is.
        let changed = [self.first_deviating(pass, test), self.first_unusual(pass, test)];
        let form = changed.into_iter().flatten().min_by_key(|it| it.ended).filter(|it| it.may_be_failed_form());
        pass.exchanges[pass.requests_of(test)].iter().filter(|it| self.lacks_page(it)).chain(form)
    }

    /// Whether a response is cut short, or is a short message in place of its usual page.
    fn lacks_page(&self, exchange: &Exchange) -> bool {
        let usual = self.first.exchanges.iter().find(|it| (it.turn, &it.name) == (exchange.turn, &exchange.name));
        exchange.status == Status::Http(200)
            && usual.is_some_and(|it| it.page_bytes > ERROR_PAGE_ONE_IN * exchange.page_bytes)
    }

    /// Returns the same test on fresh data.
    pub(crate) fn usual(&self, test: &Test) -> Option<&Test> {
        self.first.test_named(test.name.as_deref())
    }

    pub(crate) fn is_flaky(&self, test: &Test) -> bool {
        test.name.as_ref().zip(self.repetition.as_ref()).is_some_and(|(name, it)| it.flaky.contains(name))
    }

    /// Whether the suite can run more than once. One with named tests can, because only some of them may fail then.
    pub(crate) fn can_repeat(&self) -> bool {
        self.second().tests.iter().any(|test| test.result == TestResult::Passed)
    }

    /// Whether a pass has left out most of its work, as a runner with a cache does, or one that skips its tests without a server.
    pub(crate) fn skips_most_requests(&self, pass: &SuitePass) -> bool {
        // A suite can create its data only once.
        skips_most_requests(pass, &self.first)
            && (self.second().has_failed() || skips_most_requests(pass, self.second()))
    }

    /// Returns a test that each pass without faults has, if a pass without a failure has ended with fewer tests.
    pub(crate) fn missing_test(&self, pass: &SuitePass) -> Option<&str> {
        let named = |pass: &SuitePass| pass.tests.iter().filter(|test| test.name.is_some()).count();
        // A fixture that skips its group has one result in place of all tests.
        let is_unusual = |test: &Test| match test.result {
            TestResult::Passed => false,
            TestResult::Skipped => self.first.test_named(test.name.as_deref()).is_none(),
            TestResult::Failed(_) => true,
        };
        if named(pass) >= named(&self.first).min(named(self.second())) || pass.tests.iter().any(is_unusual) {
            return None;
        }
        // The number of assertions with one name can depend on the timing.
        let lacks = |name: &&str| {
            pass.test_named(Some(first_name(name))).is_none() && self.second().test_named(Some(name)).is_some()
        };
        self.first.tests.iter().filter_map(|test| test.name.as_deref()).find(lacks)
    }

    /// Returns the tests of a later pass that fail or are skipped, but not so in the second pass without faults.
    pub(crate) fn regressions<'a>(&self, pass: &'a SuitePass) -> Vec<&'a Test> {
        let has_passed = |test: &Test| {
            [&self.first, self.second()]
                .iter()
                .all(|usual| usual.test_named(test.name.as_deref()).is_some_and(|it| it.result == TestResult::Passed))
        };
        let is_new = |test: &&Test| match test.result {
            TestResult::Passed => false,
            TestResult::Skipped => has_passed(test),
            TestResult::Failed(_) => !self.is_flaky(test) && !self.repeats_failure(self.second(), pass, test),
        };
        pass.tests.iter().filter(is_new).collect()
    }

    /// Whether a pass without faults has the failure of a test, after the same unusual status. A 500 is no 409, whatever the test prints.
    pub(crate) fn repeats_failure(&self, calm: &SuitePass, pass: &SuitePass, test: &Test) -> bool {
        let unusual = |pass: &SuitePass, test: &Test| self.first_unusual(pass, test).map(Exchange::response);
        let same = calm.test_named(test.name.as_deref()).filter(|it| it.error().is_some());
        calm.fails_like(test) && same.is_some_and(|same| unusual(calm, same) == unusual(pass, test))
    }

    /// Says what the first pass shows that the suite cannot judge.
    pub(crate) fn limits(&self) -> Vec<String> {
        let undecoded = self.first.exchanges.iter().any(|it| it.name == UNDECODED).then(|| {
            "the suite uses TLS or a protocol that Squall cannot decode, so an error in such a response would go unseen; \
             such a test is judged only if its own connection breaks"
                .to_owned()
        });
        let is_nameless = self.first.tests.iter().all(|test| test.name.is_none());
        let nameless = match &self.first.unreadable {
            Some(reason) => {
                Some(format!("warning: the suite's JUnit XML is unreadable, so its tests are missing: {reason}"))
            }
            None => (is_nameless && self.first.exchanges.len() > NAMELESS_MAX).then(|| {
                "the runner names no tests, so one error excuses a whole pass; let it print TAP or write JUnit XML"
                    .to_owned()
            }),
        };
        undecoded.into_iter().chain(nameless).collect()
    }

    /// Says the same of the further passes.
    pub(crate) fn limits_of_repetition(&self) -> Vec<String> {
        let Some(Repetition { second, flaky, is_cached }) = &self.repetition else { return Vec::new() };
        let once = match second.failed_tests().filter(|(_, test)| !self.is_flaky(test)).count() {
            0 => None,
            _ if !self.can_repeat() => {
                Some("the suite cannot run twice, so after the heal it must only fail as it does without faults".into())
            }
            1 => Some("1 test cannot run twice, so it judges only the first pass".to_owned()),
            count => Some(format!("{count} tests cannot run twice, so they judge only the first pass")),
        };
        let cached = is_cached.then(|| "the runner caches its results, so each pass gets a new disk".to_owned());
        once.into_iter().chain(flaky.iter().map(|name| flaky_note(Some(name)))).chain(cached).collect()
    }
}

pub(crate) fn flaky_note(name: Option<&str>) -> String {
    match name {
        Some(name) => format!("the test {name:?} is flaky: it also fails without faults, so it judges nothing"),
        None => "the suite is flaky: it also fails without faults, so such a failure judges nothing".to_owned(),
    }
}

pub(crate) fn skips_most_requests(pass: &SuitePass, first: &SuitePass) -> bool {
    let has_few = if pass.has_failed() { pass.exchanges.is_empty() } else { 2 * pass.variety() < first.variety() };
    has_few && first.variety() > 0
}

fn by_name(exchanges: &[Exchange]) -> BTreeMap<String, Vec<Response>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for exchange in exchanges {
        all.entry(exchange.name.clone()).or_default().push(exchange.response());
    }
    all
}

impl Exchange {
    fn response(&self) -> Response {
        (self.status, self.reports_outage)
    }

    /// Whether the result is one by which a client learns of a fault.
    fn is_trouble(&self) -> bool {
        match self.status {
            Status::Missing | Status::Closed => true,
            Status::Http(status) if reports_outage(status) => true,
            Status::Http(_) | Status::Done | Status::Error => self.reports_outage,
        }
    }

    /// Whether a server has processed the request, and has said so.
    pub(crate) fn has_response(&self) -> bool {
        !self.is_trouble()
    }
}

#[cfg(test)]
mod tests {
    use super::super::pass::tests::pass;
    use super::*;

    #[test]
    fn pass_that_ends_early_without_a_failure_lacks_a_test() {
        let baseline = Baseline::new(pass("ok ok ok"), &[], None);
        for (text, expected) in [("ok", Some("1")), ("", Some("0")), ("ok ok ok", None), ("ok FAIL", None)] {
            assert_eq!(baseline.missing_test(&pass(text)), expected, "{text}");
        }
    }

    #[test]
    fn refused_form_and_error_page_tell_of_a_fault_and_a_page_with_other_data_does_not() {
        let with_page = |text: &str, bytes| {
            let mut pass = pass(text);
            pass.exchanges.last_mut().unwrap().page_bytes = bytes;
            pass
        };
        let baseline = Baseline::new(with_page("POST/=302 +1 POST/=200 +1 GET/a=200 ok", 8_000), &[], None);
        for (text, bytes, expected) in [
            ("POST/=302 +1 POST/=200 +1 GET/a=200 FAIL", 5_000, ""),
            ("POST/=302 +1 POST/=200 +1 GET/a=200 FAIL", 300, "GET/a"),
            ("POST/=302 +1 POST/=200 +1 GET/a=200 FAIL", 0, "GET/a"),
            ("POST/=302 +1 POST/=200 +1 GET/a=404 FAIL", 0, ""),
            ("POST/=200 +1 POST/=200 +1 GET/a=403 FAIL", 0, "POST/"),
        ] {
            let pass = with_page(text, bytes);
            let found = String::from_iter(baseline.failed_pages(&pass, &pass.tests[0]).map(|it| &*it.name));
            assert_eq!(found, expected, "{text} {bytes}");
        }
    }
}
