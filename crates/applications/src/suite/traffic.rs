//! The requests of the suite and of the services in a first pass, by the names of their points. So all protocols count, also undecoded ones.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use sim::{NodeId, Time};

use super::call_kind::CallKind;
use super::pass::SuitePass;

/// A request that the suite sends in nine of ten tests belongs to a shared fixture, if there are at least this many tests.
const FIXTURE_TESTS_MIN: usize = 5;

/// A request of the suite, or of a service to one of its dependencies.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    /// The hash of its name.
    pub(crate) name: u64,
    pub(crate) kind: CallKind,
    pub(crate) caller: NodeId,
    pub(crate) callee: NodeId,
    pub(crate) connection: u64,
    pub(crate) time: Time,
    /// The number of tests that had a result.
    pub(crate) tests: usize,
    /// Whether the server has sent a response.
    pub(crate) is_answered: bool,
}

/// What a program sends after a disturbed request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Course {
    /// The same request.
    Repeats,
    /// The request that follows in the calm run, as if nothing had happened.
    GoesOn,
    /// Later requests of the calm run, so it has given up.
    SkipsAhead,
    /// Earlier ones, as in the retry of a whole transaction, or others.
    Unknown,
}

/// What the pass without faults has sent.
pub(crate) struct CalmTraffic {
    calls: Vec<Call>,
    /// Whether each of these only prepares tests.
    is_setup: Vec<bool>,
    /// The names of the undecoded handshakes.
    handshakes: BTreeSet<u64>,
}

impl CalmTraffic {
    pub(crate) fn new(calls: &[Call], pass: &SuitePass) -> CalmTraffic {
        let (handshakes, fixtures) = (handshakes(calls), fixtures(calls, pass));
        // A fixture with the scope of the session runs within the first test.
        let has_first_test = pass.tests.len() >= FIXTURE_TESTS_MIN && pass.last_overlapping(0) == 0;
        let migrations = migrations(calls);
        let is_setup = |call: &Call| {
            migrations.contains(&(call.connection, call.tests, call.name))
                || call.kind == CallKind::Drop
                || (has_first_test && call.tests == 0)
                || handshakes.contains(&call.name)
                || fixtures.contains(&call.name)
        };
        let is_setup = calls.iter().map(is_setup).collect();
        CalmTraffic { calls: calls.to_vec(), is_setup, handshakes }
    }

    /// Whether the call at this position of a run only prepares tests. That is known only while the run follows the calm one.
    pub(crate) fn is_setup(&self, position: usize, call: &Call) -> bool {
        self.calls.get(position).is_some_and(|calm| calm.name == call.name) && self.is_setup[position]
    }

    /// Whether a call shows what its program is doing.
    pub(crate) fn counts(&self, call: &Call) -> bool {
        call.kind != CallKind::Routine && !self.handshakes.contains(&call.name)
    }

    /// Whether a later request of the suite leads to a call like the one at this position, from the same caller to the same callee.
    pub(crate) fn uses_route_again(&self, position: usize, suite: NodeId) -> bool {
        let Some((struck, later)) = self.calls.get(position..).and_then(<[_]>::split_first) else { return false };
        let mut later = later.iter().filter(|it| self.counts(it)).skip_while(|it| it.caller != suite);
        later.any(|it| (it.caller, it.callee) == (struck.caller, struck.callee))
    }

    /// Tells what the suite has done after a disturbed call. Returns none while that is open.
    ///
    /// `calls` are those of the run, and the first `before` of them have preceded the fault.
    pub(crate) fn course(&self, calls: &[Call], disturbed: usize, before: usize) -> Option<Course> {
        let Call { caller, name, .. } = calls[disturbed];
        let names = |calls: &[Call]| {
            Vec::from_iter(calls.iter().filter(|it| it.caller == caller && self.counts(it)).map(|it| it.name))
        };
        let (calm, earlier, mut since) = (names(&self.calls), names(&calls[..before]), names(&calls[before..]));
        if !calm.starts_with(&earlier) {
            return Some(Course::Unknown);
        }
        // The handler of an error can send what no calm run has.
        since.retain(|name| calm.contains(name));
        course(&calm, earlier.len(), name, &since)
    }
}

/// Compares the requests `since` a disturbed one with the calm ones, of which the one at the position `next` was due.
fn course(calm: &[u64], next: usize, disturbed: u64, since: &[u64]) -> Option<Course> {
    match since.first()? {
        first if *first == disturbed => return Some(Course::Repeats),
        first if calm.get(next) == Some(first) => return Some(Course::GoesOn),
        _ => {}
    }
    // Tests begin alike, so the start of the next one looks like a retry of this one until they differ.
    let matches = |mut starts: Range<usize>| starts.any(|start| calm[start..].starts_with(since));
    match (matches(0..next), matches(next..calm.len())) {
        (true, true) => None,
        (false, true) => Some(Course::SkipsAhead),
        (_, false) => Some(Course::Unknown),
    }
}

/// Returns the requests up to the last change of a schema, each with its connection and its test. A migration also reads the schema, and
/// notes each of its steps in a table.
fn migrations(calls: &[Call]) -> BTreeSet<(u64, usize, u64)> {
    let mut migrating = BTreeSet::new();
    let is_migration = |call: &&Call| {
        migrating.extend((call.kind == CallKind::Create).then_some((call.connection, call.tests)));
        migrating.contains(&(call.connection, call.tests))
    };
    calls.iter().rev().filter(is_migration).map(|call| (call.connection, call.tests, call.name)).collect()
}

/// Returns the undecoded requests that always have the same place at the start of a connection, and that further requests follow.
fn handshakes(calls: &[Call]) -> BTreeSet<u64> {
    let mut connections = BTreeMap::<_, Vec<_>>::new();
    calls.iter().for_each(|call| connections.entry(call.connection).or_default().push(call));
    let mut places = BTreeMap::<_, Vec<_>>::new();
    for own in connections.values() {
        for (place, call) in own.iter().enumerate().filter(|(_, call)| call.kind == CallKind::Unknown) {
            places.entry(call.name).or_default().push((place, place + 1 < own.len()));
        }
    }
    let is_handshake = |all: &[(usize, bool)]| {
        let (first, _) = all[0];
        all.iter().all(|(place, _)| *place == first) && all.iter().any(|it| it.1) && (first == 0 || all.len() > 1)
    };
    places.into_iter().filter(|(_, all)| is_handshake(all)).map(|(name, _)| name).collect()
}

/// Returns the requests that the suite sends in nearly each test.
fn fixtures(calls: &[Call], pass: &SuitePass) -> BTreeSet<u64> {
    let mut tests = BTreeMap::<_, BTreeSet<_>>::new();
    for call in calls.iter().filter(|call| call.caller.is_client()) {
        tests.entry(call.name).or_default().insert(call.tests);
    }
    // The tests of a file whose results come at once count as one, and a request in each such file is no fixture.
    let count = pass.tests.len();
    let is_shared = |own: &BTreeSet<usize>| count >= FIXTURE_TESTS_MIN && 10 * own.len() >= 9 * count;
    tests.into_iter().filter(|(_, own)| is_shared(own)).map(|(name, _)| name).collect()
}

#[cfg(test)]
mod tests {
    use sim::content_hash;
    use sim::sweep::Purpose;

    use super::super::pass::tests::pass;
    use super::*;

    /// Reads undecoded requests such as `2:find`, each with its connection, and `|` for the result of a test.
    fn calls(text: &str) -> Vec<(&str, Call)> {
        let of_test = |(tests, words)| {
            str::split_whitespace(words).map(move |word| {
                let (connection, name) = word.split_once(':').unwrap_or(("1", word));
                let call = Call {
                    name: content_hash(name),
                    kind: CallKind::of(&format!("\"{name}\""), Purpose::Other, false),
                    caller: NodeId::client(1),
                    callee: NodeId::node(1),
                    connection: connection.parse().unwrap(),
                    time: Time::ZERO,
                    tests,
                    is_answered: true,
                };
                (name, call)
            })
        };
        text.split('|').enumerate().flat_map(of_test).collect()
    }

    #[test]
    fn migrations_fixtures_and_handshakes_only_prepare_the_tests() {
        for (text, of_tests) in [
            ("hello find insert 2:hello 2:find 2:update", "find insert find update"),
            ("hello login a 2:hello 2:login 2:b 2:a", "a b a"),
            ("1:get 2:get 3:set", "get get set"),
            ("hello version CREATE note CREATE note a 2:hello 2:insert 2:DROP", "a insert"),
            ("hello seed clear a | a clear b | clear c | clear a | clear d", "a b c a d"),
        ] {
            let (names, calls): (Vec<_>, Vec<_>) = calls(text).into_iter().unzip();
            let results = "GET=done ok ".repeat(text.split('|').count());
            let traffic = CalmTraffic::new(&calls, &pass(&results));
            let found = (0..calls.len()).filter(|at| !traffic.is_setup(*at, &calls[*at])).map(|at| names[at]);
            assert_eq!(Vec::from_iter(found).join(" "), of_tests, "{text}");
        }
    }

    #[test]
    fn course_after_a_fault_follows_from_the_calm_requests() {
        let names = |text: &str| Vec::from_iter(text.split_whitespace().map(content_hash));
        let calm = names("clear user order stock check clear user cancel check");
        for (since, expected) in [
            ("", None),
            ("order", Some(Course::Repeats)),
            ("stock", Some(Course::GoesOn)),
            ("clear user", None),
            ("clear user order", Some(Course::Unknown)),
            ("clear user cancel", Some(Course::SkipsAhead)),
            ("clear check", Some(Course::Unknown)),
        ] {
            assert_eq!(course(&calm, 3, content_hash("order"), &names(since)), expected, "{since}");
        }
    }
}
