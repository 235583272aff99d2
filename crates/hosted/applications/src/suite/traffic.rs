//! The requests of the suite and of the services in a first pass, by the names of their points. So all protocols count, also undecoded ones.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use programs::host::transcript::{Call, SetupRequests};
use sim::NodeId;

use super::call_kind::CallKind;
use super::pass::SuitePass;

/// A request that the suite sends in nine of ten tests belongs to a shared fixture, if there are at least this many tests.
const FIXTURE_TESTS_MIN: usize = 5;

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
    /// The requests of the suite, and those of the services to their dependencies, by their ordinals.
    calls: Vec<Call>,
    pub(crate) setup: Arc<SetupRequests>,
    /// The points of the undecoded handshakes.
    handshakes: BTreeSet<String>,
}

impl CalmTraffic {
    /// `calls` are those of a run that has begun with this pass.
    pub(crate) fn new(calls: &[Call], pass: &SuitePass) -> CalmTraffic {
        let end = pass.began + pass.end.as_ref().expect("the pass has ended").took;
        let own = calls.iter().filter(|call| call.ordinal.is_some() && call.time <= end);
        let calls = Vec::from_iter(own.map(|call| Call { end: None, ..call.clone() }));
        let (handshakes, fixtures, migrations) = (handshakes(&calls), fixtures(&calls, pass), migrations(&calls));
        // A fixture with the scope of the session runs within the first test.
        let has_first_test = pass.tests.len() >= FIXTURE_TESTS_MIN && pass.last_overlapping(0) == 0;
        let is_setup = |call: &&Call| {
            migrations.contains(&(call.connection, call.tests, call.point()))
                || CallKind::of(call) == CallKind::Drop
                || (has_first_test && call.tests == 0)
                || handshakes.contains(call.point())
                || fixtures.contains(call.point())
        };
        let setup = calls.iter().filter(is_setup).filter_map(|call| Some((call.ordinal?, call.point().to_owned())));
        CalmTraffic { setup: Arc::new(SetupRequests(setup.collect())), calls, handshakes }
    }

    /// Whether a call shows what its program is doing.
    pub(crate) fn counts(&self, call: &Call) -> bool {
        call.ordinal.is_some() && CallKind::of(call) != CallKind::Routine && !self.handshakes.contains(call.point())
    }

    /// Whether a later request of the suite leads to a call like this one, from the same caller to the same callee.
    pub(crate) fn uses_route_again(&self, call: &Call, suite: NodeId) -> bool {
        let Some([struck, later @ ..]) = call.ordinal.and_then(|ordinal| self.calls.get(ordinal..)) else {
            return false;
        };
        let mut later = later.iter().filter(|it| self.counts(it)).skip_while(|it| it.caller != suite);
        later.any(|it| (it.caller, it.callee) == (struck.caller, struck.callee))
    }

    /// Tells what the suite has done after a disturbed call. Returns none while that is open.
    ///
    /// `calls` are those of the run, and the first `before` of them have preceded the fault.
    pub(crate) fn course(&self, calls: &[Call], disturbed: &Call, before: usize) -> Option<Course> {
        let [calm, earlier, mut since] = [&self.calls[..], &calls[..before], &calls[before..]].map(|calls| {
            let own = calls.iter().filter(|it| it.caller == disturbed.caller && self.counts(it));
            Vec::from_iter(own.map(Call::point))
        });
        if !calm.starts_with(&earlier) {
            return Some(Course::Unknown);
        }
        // The handler of an error can send what no calm run has.
        since.retain(|point| calm.contains(point));
        course(&calm, earlier.len(), disturbed.point(), &since)
    }
}

/// Compares the requests `since` a disturbed one with the calm ones, of which the one at the position `next` was due.
fn course(calm: &[&str], next: usize, disturbed: &str, since: &[&str]) -> Option<Course> {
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
fn migrations(calls: &[Call]) -> BTreeSet<(u64, usize, &str)> {
    let mut migrating = BTreeSet::new();
    let is_migration = |call: &&Call| {
        migrating.extend((CallKind::of(call) == CallKind::Create).then_some((call.connection, call.tests)));
        migrating.contains(&(call.connection, call.tests))
    };
    calls.iter().rev().filter(is_migration).map(|call| (call.connection, call.tests, call.point())).collect()
}

/// Returns the undecoded requests that always have the same place at the start of a connection, and that further requests follow.
fn handshakes(calls: &[Call]) -> BTreeSet<String> {
    let mut connections = BTreeMap::<_, Vec<_>>::new();
    calls.iter().for_each(|call| connections.entry(call.connection).or_default().push(call));
    let mut places = BTreeMap::<_, Vec<_>>::new();
    for own in connections.values() {
        for (place, call) in own.iter().enumerate().filter(|(_, call)| CallKind::of(call) == CallKind::Unknown) {
            places.entry(call.point()).or_default().push((place, place + 1 < own.len()));
        }
    }
    let is_handshake = |all: &[(usize, bool)]| {
        let (first, _) = all[0];
        all.iter().all(|(place, _)| *place == first) && all.iter().any(|it| it.1) && (first == 0 || all.len() > 1)
    };
    places.into_iter().filter(|(_, all)| is_handshake(all)).map(|(name, _)| name.to_owned()).collect()
}

/// Returns the requests that the suite sends in nearly each test.
fn fixtures<'a>(calls: &'a [Call], pass: &SuitePass) -> BTreeSet<&'a str> {
    let mut tests = BTreeMap::<_, BTreeSet<_>>::new();
    for call in calls.iter().filter(|call| call.caller.is_client()) {
        tests.entry(call.point()).or_default().insert(call.tests);
    }
    // The tests of a file whose results come at once count as one, and a request in each such file is no fixture.
    let count = pass.tests.len();
    let is_shared = |own: &BTreeSet<usize>| count >= FIXTURE_TESTS_MIN && 10 * own.len() >= 9 * count;
    tests.into_iter().filter(|(_, own)| is_shared(own)).map(|(name, _)| name).collect()
}

#[cfg(test)]
pub(super) mod tests {
    use programs::host::transcript::Protocol;
    use sim::Time;
    use sim::sweep::Purpose;

    use super::super::pass::tests::pass;
    use super::*;

    /// Returns an undecoded request of the suite that has got its response.
    pub(in crate::suite) fn call(ordinal: usize, name: &str) -> Call {
        Call {
            objects: Default::default(),
            connected: None,
            caller: NodeId::client(1),
            callee: NodeId::node(1),
            connection: 1,
            port: 80,
            name: name.to_owned(),
            text: name.to_owned(),
            protocol: Protocol::Undecoded,
            purpose: Purpose::Other,
            began: Time::ZERO,
            time: Time::ZERO,
            bytes: Vec::new(),
            tests: 0,
            is_of_dependency: false,
            ordinal: Some(ordinal),
            points: ["request", "response"].map(|kind| Some(format!("{kind} \"{name}\""))),
            is_last: false,
            end: None,
        }
    }

    /// Reads requests such as `2:find`, each with its connection, and `|` for the result of a test.
    fn calls(text: &str) -> Vec<Call> {
        let mut calls = Vec::new();
        for (tests, words) in text.split('|').enumerate() {
            for (connection, name) in words.split_whitespace().map(|word| word.split_once(':').unwrap_or(("1", word))) {
                calls.push(Call { connection: connection.parse().unwrap(), tests, ..call(calls.len(), name) });
            }
        }
        calls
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
            let calls = calls(text);
            let results = "GET=done ok ".repeat(text.split('|').count());
            let traffic = CalmTraffic::new(&calls, &pass(&results));
            let found = calls.iter().filter(|call| !traffic.setup.contains(call)).map(|call| call.name.as_str());
            assert_eq!(Vec::from_iter(found).join(" "), of_tests, "{text}");
        }
    }

    #[test]
    fn heartbeat_within_a_cluster_shifts_no_request() {
        let (calm, heartbeat) = (calls("CREATE insert"), Call { ordinal: None, ..call(0, "ping") });
        let traffic = CalmTraffic::new(&[std::slice::from_ref(&heartbeat), &calm].concat(), &pass("ok"));
        assert_eq!([&heartbeat, &calm[0], &calm[1]].map(|call| traffic.setup.contains(call)), [false, true, false]);
        assert!(!traffic.counts(&heartbeat) && traffic.uses_route_again(&calm[0], NodeId::client(1)));
    }

    #[test]
    fn course_after_a_fault_follows_from_the_calm_requests() {
        let names = |text: &'static str| Vec::from_iter(text.split_whitespace());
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
            assert_eq!(course(&calm, 3, "order", &names(since)), expected, "{since}");
        }
    }
}
