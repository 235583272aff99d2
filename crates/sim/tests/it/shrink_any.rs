//! Tests of the shrinker with random causes of failure, without a real system. Every search must end and leave only
//! necessary faults. Its result must not depend on the order of reports.

use shrink::{Candidate, Shrinker, Shrunk};
use sim::{
    Case, Class, ClientLoad, Cue, End, Fate, Fates, Fault, Finding, Hex, Item, ItemOutcome, Network, NodeId, Outcome,
    Point, Spec, Target, Time, Trigger, When, content_hash, mix,
};

use super::rig::{MS, at, calm, n, with_items};

/// A seeded source of random numbers.
struct Draws {
    seed: u64,
    drawn: u64,
}

impl Draws {
    fn below(&mut self, bound: u64) -> u64 {
        self.drawn += 1;
        mix(self.seed, self.drawn) % bound.max(1)
    }

    fn coin(&mut self) -> bool {
        self.below(2) == 0
    }
}

/// The cause of a failure: all of these conditions together, or mere luck.
struct Cause {
    seed: u64,
    class: Class,
    items: Vec<u32>,
    nodes: usize,
    /// The number of necessary latency items, if latencies are not random.
    latencies: usize,
    /// One of this many cases fails by luck. 0 means none.
    luck: u64,
    /// The number of messages in each run.
    messages: u64,
}

impl Cause {
    fn draw(draws: &mut Draws, items: &[Item]) -> Cause {
        Cause {
            seed: draws.seed,
            class: if draws.seed.is_multiple_of(3) { Class::Liveness } else { Class::Safety },
            items: items.iter().map(|item| item.id).filter(|_| draws.below(4) == 0).collect(),
            nodes: draws.below(3) as usize,
            latencies: draws.below(8) as usize,
            luck: [0, 2, 3, 10, 50][draws.below(5) as usize],
            messages: draws.below(40),
        }
    }

    fn fails(&self, case: &Case) -> bool {
        let is_there = |id: &u32| case.plan.items.iter().any(|item| item.id == *id);
        let matters = |item: &&Item| matches!(item.fault(), Some(Fault::Message(Fate::Deliver { latency_ns })) if latency_ns % 3 == 0);
        let is_drawn = case.network.latency_min_ns < case.network.latency_max_ns;
        let is_timed = is_drawn || case.plan.items.iter().filter(matters).count() >= self.latencies;
        let is_lucky = self.luck > 0 && mix(self.seed, content_hash(case)).is_multiple_of(self.luck);
        is_lucky || is_timed && case.nodes.len() >= self.nodes && self.items.iter().all(is_there)
    }

    fn run(&self, case: &Case) -> Outcome {
        let hash = content_hash(case);
        let time = Time::from_nanos(mix(hash, 3) % (900 * MS));
        let violation = || Finding::new(self.class, "any::fails", sim::Claim::Text(String::new()), time, hash % 100);
        let end = if self.fails(case) { End::Failed(Box::new(violation())) } else { End::Passed };
        let struck = |item: &Item| match mix(hash, u64::from(item.id)) % 4 {
            0 if !self.items.contains(&item.id) => ItemOutcome::Never,
            _ => ItemOutcome::Fired(time),
        };
        let subject = |item: &Item| item.when.trigger.is_some().then(|| n(1));
        let mut outcome = Outcome::new(end);
        (outcome.events, outcome.time) = (1 + hash % 50, time);
        outcome.items = case.plan.items.iter().map(struck).collect();
        outcome.subjects = case.plan.items.iter().map(subject).collect();
        outcome.fates = Some(self.fates(case, hash));
        outcome
    }

    fn fates(&self, case: &Case, hash: u64) -> Fates {
        let Network { loss_ppm, delay_ppm, latency_min_ns, latency_max_ns, .. } = case.network;
        let mut fates = Fates { met: Vec::new(), carried: Vec::new(), complete: hash.is_multiple_of(2) };
        for tag in 0..self.messages {
            let message = Target::Message { from: n(1), to: n(2), tag: Hex(tag), occurrence: 0 };
            let latency_ns = latency_min_ns + mix(self.seed, tag) % (latency_max_ns - latency_min_ns + 1);
            match tag % 3 {
                _ if case.plan.items.iter().any(|item| item.target == message) => {}
                0 if loss_ppm > 0 => fates.met.push((message, Fate::Lose)),
                1 if delay_ppm > 0 => fates.met.push((message, Fate::Deliver { latency_ns: latency_ns + MS })),
                _ => fates.carried.push((message, Fate::Deliver { latency_ns })),
            }
        }
        fates
    }

    /// Shrinks the case with up to `at_once` pending candidates, reported in random order.
    fn shrink(&self, case: &Case, events_max: u64, at_once: usize) -> Option<(Case, Shrunk)> {
        let spec = Spec { nodes: 1..=5, clients: 0..=3, ..Spec::new("rig") };
        let mut shrinker = Shrinker::new(&spec, case, "any::fails", "", events_max);
        let mut draws = Draws { seed: self.seed, drawn: at_once as u64 };
        let mut out: Vec<Candidate> = Vec::new();
        let mut runs = 0;
        while !shrinker.is_finished() {
            let next = if out.len() < at_once { shrinker.next_candidate() } else { None };
            let is_waiting = next.is_none();
            out.extend(next);
            if is_waiting && !shrinker.is_finished() {
                let candidate = out.swap_remove(draws.below(out.len() as u64) as usize);
                shrinker.report(&candidate, Ok(self.run(&candidate.case)));
                runs += 1;
                assert!(runs < 100_000, "seed {}: no end", self.seed);
            }
        }
        Some((shrinker.best()?.0.clone(), shrinker.shrunk()?))
    }
}

fn drawn_item(draws: &mut Draws, index: u64) -> Item {
    let faults =
        [Fault::Crash, Fault::Pause, Fault::ClockRate { error_ppm: -12_345 }, Fault::WallJump { by_ns: 987_654_321 }];
    let fault = faults[draws.below(4) as usize];
    let node = n(1 + draws.below(4) as u16);
    let mut item = at(index * 17_123_457, Target::Node(node), fault, Some(1 + draws.below(MS)));
    if draws.coin() {
        let point = if draws.coin() { Point::AfterNs(draws.below(MS)) } else { Point::Effects(draws.below(5) as u32) };
        let node = draws.coin().then(|| n(2));
        item.when = When::on(
            Trigger { cue: Cue::labelled("stepped"), node, nth: 1 + draws.below(9) as u32, point },
            Time::ZERO,
        );
        item.target = if draws.coin() { Target::Subject } else { Target::Nodes(vec![n(1), n(3)]) };
    }
    item
}

fn drawn_case(draws: &mut Draws) -> Case {
    let items: Vec<Item> = (0..draws.below(12)).map(|index| drawn_item(draws, index)).collect();
    let mut case = with_items(calm(2 + draws.below(4) as u16), items);
    let load = |number| ClientLoad::new(NodeId::client(number), 3);
    case.workload.clients = (1..=draws.below(3) as u16).map(load).collect();
    case.network.loss_ppm = 1_000 * draws.below(2) as u32;
    case.network.delay_ppm = 1_000 * draws.below(2) as u32;
    case.network.latency_max_ns += 6_777_777 * draws.below(2);
    case.knobs.insert("sim.unsynced_kept_ppm".into(), 704_730 * draws.below(2));
    case
}

#[test]
fn search_ends_with_the_same_result_for_any_order_of_reports() {
    let [mut minimal, mut cut_short, mut stated] = [0; 3];
    for seed in 0..300 {
        let draws = &mut Draws { seed, drawn: 0 };
        let case = drawn_case(draws);
        let cause = Cause::draw(draws, &case.plan.items);
        let events_max = if draws.below(4) == 0 { draws.below(5_000) } else { u64::MAX };
        let alone = cause.shrink(&case, events_max, 1);
        for at_once in [2, 3, 8] {
            assert_eq!(alone, cause.shrink(&case, events_max, at_once), "seed {seed}, {at_once} at once");
        }
        let Some((least, shrunk)) = alone else { continue };
        assert!(cause.fails(&least), "seed {seed}");
        if !shrunk.minimal {
            cut_short += 1;
            continue;
        }
        minimal += 1;
        stated += u32::from(least.plan.items.iter().any(|item| matches!(item.fault(), Some(Fault::Message(_)))));
        // A smaller case without progress may fail for another reason.
        if cause.class == Class::Liveness {
            continue;
        }
        for gone in 0..least.plan.items.len() {
            let mut less = least.clone();
            less.plan.items.remove(gone);
            assert!(!cause.fails(&less), "seed {seed}: item {gone} of {:?}", least.plan.items);
        }
        for calmer in [|it: &mut Network| it.loss_ppm = 0, |it: &mut Network| it.delay_ppm = 0] {
            let mut less = least.clone();
            calmer(&mut less.network);
            assert!(less == least || !cause.fails(&less), "seed {seed}: {:?}", least.network);
        }
    }
    assert!(
        minimal > 100 && cut_short > 10 && stated > 3,
        "{minimal} minimal, {cut_short} cut, {stated} with messages"
    );
}
