//! The requests of the suite and of the services in a first pass, by the names of their points. So all protocols count, also undecoded ones.

use std::collections::{BTreeMap, BTreeSet};

use sim::internal::sweep::Purpose;
use sim::{NodeId, Time};

use super::pass::Pass;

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

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CallKind {
    Write,
    Other,
    Undecoded,
    /// A handshake or a rollback. Both precede each retry, so they do not tell what a program is doing.
    Routine,
    /// It creates or alters a table or an index, or drops one.
    Create,
    Drop,
}

/// What the pass without faults has sent.
pub(crate) struct CalmTraffic {
    calls: Vec<Call>,
    /// Whether each of these only prepares tests.
    is_setup: Vec<bool>,
    /// The names of the undecoded handshakes.
    handshakes: BTreeSet<u64>,
}

impl CallKind {
    /// `name` has the request's first words in quotes, such as `"CREATE users [1a2b]"` or `"createIndexes users"`.
    pub(crate) fn of(name: &str, purpose: Purpose, is_decoded: bool) -> CallKind {
        let words = name.split_once('"').map_or(String::new(), |(_, words)| words.to_ascii_lowercase());
        match purpose {
            _ if words.starts_with("create") || words.starts_with("alter ") => CallKind::Create,
            _ if words.starts_with("drop") => CallKind::Drop,
            _ if words.starts_with("rollback") => CallKind::Routine,
            Purpose::Handshake => CallKind::Routine,
            Purpose::Write => CallKind::Write,
            Purpose::Other if is_decoded => CallKind::Other,
            Purpose::Other => CallKind::Undecoded,
        }
    }
}

impl CalmTraffic {
    pub(crate) fn new(calls: &[Call], pass: &Pass) -> CalmTraffic {
        let (handshakes, fixtures) = (handshakes(calls), fixtures(calls, pass));
        // A fixture with the scope of the session runs within the first test.
        let has_first_test = pass.tests.len() >= FIXTURE_TESTS_MIN && pass.last_overlapping(0) == 0;
        // A migration also reads the schema, and notes its progress in a table.
        let mut migrating = BTreeSet::new();
        let mut is_setup = Vec::from_iter(calls.iter().rev().map(|call| {
            migrating.extend((call.kind == CallKind::Create).then_some((call.connection, call.tests)));
            migrating.contains(&(call.connection, call.tests))
                || call.kind == CallKind::Drop
                || (has_first_test && call.tests == 0)
                || handshakes.contains(&call.name)
                || fixtures.contains(&call.name)
        }));
        is_setup.reverse();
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

    /// Tells whether the suite has given up after a broken call, and has gone on with later work. Returns none while that is open.
    ///
    /// `calls` are those of the run, and the first `before` of them have preceded the fault.
    pub(crate) fn has_skipped_ahead(&self, calls: &[Call], broken: usize, before: usize) -> Option<bool> {
        let Call { caller, name, .. } = calls[broken];
        let names = |calls: &[Call]| {
            Vec::from_iter(calls.iter().filter(|it| it.caller == caller && self.counts(it)).map(|it| it.name))
        };
        let (calm, earlier, mut since) = (names(&self.calls), names(&calls[..before]), names(&calls[before..]));
        if !calm.starts_with(&earlier) {
            return Some(false);
        }
        // The handler of an error can send what no calm run has.
        since.retain(|name| calm.contains(name));
        skips_ahead(&calm, earlier.len(), name, &since)
    }
}

/// Compares the requests `since` a broken one with the calm ones, of which the one at the position `next` was due.
fn skips_ahead(calm: &[u64], next: usize, broken: u64, since: &[u64]) -> Option<bool> {
    let first = since.first()?;
    if *first == broken || calm.get(next) == Some(first) {
        return Some(false);
    }
    // Tests begin alike, so the start of the next one looks like a retry of this one until they differ.
    let matches = |starts: std::ops::Range<usize>| starts.into_iter().any(|start| calm[start..].starts_with(since));
    match (matches(0..next), matches(next..calm.len())) {
        (true, true) => None,
        (_, is_ahead) => Some(is_ahead),
    }
}

/// Returns the undecoded requests that always have the same place at the start of a connection, and that further requests follow.
fn handshakes(calls: &[Call]) -> BTreeSet<u64> {
    let mut connections = BTreeMap::<_, Vec<_>>::new();
    calls.iter().for_each(|call| connections.entry(call.connection).or_default().push(call));
    let mut places = BTreeMap::<_, Vec<_>>::new();
    for own in connections.values() {
        for (place, call) in own.iter().enumerate().filter(|(_, call)| call.kind == CallKind::Undecoded) {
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
fn fixtures(calls: &[Call], pass: &Pass) -> BTreeSet<u64> {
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
            ("hello version CREATE note CREATE 2:hello 2:insert 2:DROP", "insert"),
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
    fn program_has_noticed_a_fault_only_if_it_skips_to_later_requests() {
        let names = |text: &str| Vec::from_iter(text.split_whitespace().map(content_hash));
        let calm = names("clear user order stock check clear user cancel check");
        for (since, expected) in [
            ("", None),
            ("order", Some(false)),
            ("stock", Some(false)),
            ("clear user", None),
            ("clear user order", Some(false)),
            ("clear user cancel", Some(true)),
            ("clear check", Some(false)),
        ] {
            assert_eq!(skips_ahead(&calm, 3, content_hash("order"), &names(since)), expected, "{since}");
        }
    }
}
