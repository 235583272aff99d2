//! The clocks of clients, and a bounded drift.

use std::time::Duration;

use campaign::{Builder, scenario};
use sim::{Actor, ActorIo, Checks, Expansion, Fact, FaultKind, Faults, Hex, NodeId, PlainProtocol, Time};

const TERM: Duration = Duration::from_millis(400);

/// How holders judge their lease.
#[derive(Clone, Copy)]
struct Rule {
    /// The part of the term that they use.
    percent: u32,
    uses_wall_clock: bool,
}

/// It is safe if no clock is more than 10 % wrong.
const SAFE: Rule = Rule { percent: 80, uses_wall_clock: false };

/// A request, and its grant with the next token.
#[derive(Clone, Debug)]
struct Lease {
    asked_at: Time,
    token: u32,
}

#[derive(Clone, Debug, Hash)]
struct Used(u32);

impl Fact for Used {}

/// The node grants the lease, and the clients hold it.
#[derive(Debug)]
struct Party {
    token: u32,
    expires: Time,
}

impl Actor for Party {
    type Message = Lease;
    type Fact = Used;

    fn boot(io: &mut ActorIo<'_, Self>) -> Party {
        if io.id().is_client() {
            io.set_timer(Duration::ZERO);
        }
        Party { token: 0, expires: Time::ZERO }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        let now = if io.config::<Rule>().uses_wall_clock { io.wall() } else { io.now() };
        if now < self.expires {
            io.fact(Used(self.token));
        } else {
            io.broadcast(Lease { asked_at: now, token: 0 });
        }
        io.set_timer(TERM / 40);
    }

    fn on_message(&mut self, from: NodeId, lease: Lease, io: &mut ActorIo<'_, Self>) {
        if io.id().is_client() {
            *self = Party { token: lease.token, expires: lease.asked_at + TERM * io.config::<Rule>().percent / 100 };
        } else if io.now() >= self.expires {
            *self = Party { token: self.token + 1, expires: io.now() + TERM };
            io.send(from, Lease { token: self.token, ..lease });
        }
    }
}

fn lease(rule: Rule) -> Builder<Party, Party, impl Checks<PlainProtocol<Lease, Used>>> {
    scenario::<Party>("lease")
        .nodes(1..=1)
        .clients::<Party>(2..=2)
        .config(rule)
        .safety(5 * TERM..=5 * TERM)
        .faults(Faults::none().with(FaultKind::ClockRate).with(FaultKind::WallJump))
        .each_fact("exclusive", |new, earlier| earlier.last().is_none_or(|last| last.fact.0 <= new.fact.0))
}

#[test]
fn correct_lease_survives_its_bound_and_a_smaller_margin_does_not() {
    let bounded = |rule| lease(rule).client_clock_faults(true).clock_drift_max_ppm(100_000).build();
    bounded(SAFE).try_check(0..100).unwrap();
    let report = bounded(Rule { percent: 90, ..SAFE }).try_check(0..200).unwrap_err().to_string();
    assert!(report.contains("lease::exclusive") && !report.contains("note:"), "{report}");
}

#[test]
fn failure_by_an_unbounded_drift_names_the_bound() {
    let report = lease(SAFE).client_clock_faults(true).build().try_check(0..200).unwrap_err().to_string();
    assert!(report.contains("the clock of c") && report.contains("`clock_drift_max_ppm`"), "{report}");
}

#[test]
fn lease_on_the_wall_clock_fails_only_if_the_clocks_of_clients_jump() {
    let on_wall = || lease(Rule { uses_wall_clock: true, ..SAFE }).clock_drift_max_ppm(100_000);
    on_wall().build().try_check(0..50).unwrap();
    let report = on_wall().client_clock_faults(true).build().try_check(0..50).unwrap_err().to_string();
    assert!(report.contains("set the wall clock of c"), "{report}");
}

#[test]
fn clock_faults_of_clients_leave_the_other_faults_of_a_seed_alone() {
    let [plain, more] = [false, true].map(|has_faults| lease(SAFE).client_clock_faults(has_faults).build());
    for seed in (0..20).map(Hex) {
        let mut case = more.spec().expand(seed, &Expansion::default());
        case.plan.items.retain(|item| !item.target.to_string().starts_with('c'));
        assert_eq!(case, plain.spec().expand(seed, &Expansion::default()));
    }
}

#[test]
fn shrinker_rounds_no_drift_beyond_the_bound() {
    let bounded =
        |percent| lease(Rule { percent, ..SAFE }).client_clock_faults(true).clock_drift_max_ppm(155_000).build();
    let error = bounded(77).try_check(0..200).unwrap_err();
    let failure = error.failure().expect("a violation");
    let is_within =
        |item: &sim::Item| matches!(item.fault(), Some(sim::Fault::ClockRate { error_ppm: -155_000..=155_000 }));
    assert!(!failure.struck.is_empty() && failure.struck.iter().all(is_within), "{error}");
}
