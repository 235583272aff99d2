//! Finds the few delays that a test needs to fail.
//!
//! 1. The case lists the delays that its seed has drawn, which gives the same run, and then [the fewest tests](super::fewest_tests).
//! 2. It keeps only the longest one. If that is not enough, it loses those of earlier tests, and then halves, quarters and single ones of the rest.
//! 3. Delays that only add up become one.
//! 4. Each remaining delay gets as short as it can be, which tells the reader the timeout or the sleep that it outlasts.

use campaign::parts::{self, PartId, SmallCase};
use sim::knobs::MAX_STALL_NS;
use sim::{Annex, Case};

use super::fewest_tests::{self, Delays};
use super::mode::{DelayAmount, TestMode};
use super::trail::{ListedDelay, TestTrail, variation};

/// The search for the time of a delay ends within this fraction of it.
const PRECISION: u64 = 8;

/// A system call takes this time.
const SHORTEST_NS: u64 = 1_000;

/// Returns the smallest case in which a test fails, or none for the consequence of another failure.
pub(super) fn shrink(case: &Case, test: PartId, trail: &Annex, run: &mut parts::Trial<'_>) -> Option<SmallCase> {
    let (mut original, trail) = (case.clone(), trail_in(trail));
    let mut delays_after = |case: &Case| {
        let annex = run(case)?;
        let trail = trail_in(&annex);
        Some(trail.delays_of(trail.failed[&test]).to_vec())
    };
    let failed = trail.failed[&test];
    let mut delays = trail.delays_of(failed).to_vec();
    let with_few_tests = fewest_tests::fewest(trail, failed, &mut |tests, delays| {
        let mut case = match delays {
            Delays::Listed(delays) => with_delays(&original, delays),
            Delays::Varied(number) => variation(with_delays(&original, &[]), number),
        };
        TestMode::edit(&mut case, |mode| mode.tests = Some(tests.to_vec()));
        delays_after(&case)
    });
    match with_few_tests {
        Some((tests, own)) => {
            TestMode::edit(&mut original, |mode| mode.tests = Some(tests));
            delays = own;
        }
        // This holds also if the time is over: the test has passed alone once, and its report would take several runs of the whole suite.
        None if trail.has_failure_before(failed) => return None,
        None => {}
    }
    let (all, max_stall_ns) = (delays.len(), original.knobs.get(MAX_STALL_NS).copied().unwrap_or(0));
    let few = fewest(delays, max_stall_ns, &mut |delays| delays_after(&with_delays(&original, delays)));
    Some(SmallCase { case: with_delays(&original, &few), faults_before: all, faults: few.len() })
}

fn trail_in(annex: &Annex) -> &TestTrail {
    annex.get().expect("the judge gives each failed test a trail")
}

fn with_delays(case: &Case, delays: &[ListedDelay]) -> Case {
    let mut case = case.clone();
    let delays = delays.iter().map(|it| it.delay.clone()).collect();
    TestMode::edit(&mut case, |mode| (mode.delays, mode.delay_variation) = (Some(delays), 0));
    case
}

/// Runs a list of delays. If the test fails, returns those that have taken place.
type Trial<'a> = dyn FnMut(&[ListedDelay]) -> Option<Vec<ListedDelay>> + 'a;

fn fewest(mut delays: Vec<ListedDelay>, max_stall_ns: u64, fails: &mut Trial<'_>) -> Vec<ListedDelay> {
    let last = delays.last().map_or(0, |delay| delay.period);
    // Most failures need only one long stall.
    let longest =
        delays.iter().filter(|it| it.period == last).max_by_key(|it| time_ns(it)).filter(|_| delays.len() > 1);
    if let Some(one) = longest.and_then(|longest| fails(std::slice::from_ref(longest))) {
        delays = one;
    }
    let spans = [0].into_iter().chain((0..usize::BITS).map(|bit| 1 << bit)).take_while(|span| *span <= last);
    let starts = Vec::from_iter(spans.map(|span| delays.partition_point(|delay| delay.period + span <= last)));
    if let Some(fewer) = starts.into_iter().filter(|start| *start > 0).find_map(|start| fails(&delays[start..])) {
        delays = fewer;
    }
    loop {
        delays = merged(without_needless(delays, fails), max_stall_ns, fails);
        let count = delays.len();
        // A shorter delay can make another one needless.
        for position in 0..count {
            shorten(&mut delays, position, fails);
        }
        delays = without_needless(delays, fails);
        if delays.len() == count {
            return delays;
        }
    }
}

fn without_needless(mut delays: Vec<ListedDelay>, fails: &mut Trial<'_>) -> Vec<ListedDelay> {
    let mut chunk = delays.len();
    while chunk > 0 {
        let (before, mut start) = (delays.len(), 0);
        while start < delays.len() {
            let rest = [&delays[..start], &delays[delays.len().min(start + chunk)..]].concat();
            match fails(&rest) {
                Some(fewer) => delays = fewer,
                None => start += chunk,
            }
        }
        chunk = if chunk == 1 { usize::from(delays.len() < before) } else { chunk.div_ceil(2) }.min(delays.len());
    }
    delays
}

/// Four delays of 25 ms outlast a sleep of 100 ms, and so does one of their sum.
fn merged(mut delays: Vec<ListedDelay>, max_stall_ns: u64, fails: &mut Trial<'_>) -> Vec<ListedDelay> {
    let mut position = 0;
    while position < delays.len() {
        let time_ns = |position: usize| time_ns(&delays[position]);
        let next = (position + 1..delays.len()).find(|next| time_ns(position) > 0 && time_ns(*next) > 0);
        let next = next.filter(|next| time_ns(position) + time_ns(*next) <= max_stall_ns);
        let mut joined = |[from, to]: [usize; 2]| {
            let mut fewer = delays.clone();
            fewer[to].delay.amount = DelayAmount::TimeNs(time_ns(from) + time_ns(to));
            fewer.remove(from);
            fails(&fewer)
        };
        match next.and_then(|next| joined([position, next]).or_else(|| joined([next, position]))) {
            Some(fewer) => delays = fewer,
            None => position += 1,
        }
    }
    delays
}

/// A kind with a seed takes no time.
fn time_ns(listed: &ListedDelay) -> u64 {
    if let DelayAmount::TimeNs(time_ns) = listed.delay.amount { time_ns } else { 0 }
}

/// Bisects the number of digits first, and then the time.
fn shorten(delays: &mut [ListedDelay], position: usize, fails: &mut Trial<'_>) {
    let mut enough_ns @ 1.. = time_ns(&delays[position]) else { return };
    let mut suffices = |time_ns: u64| {
        delays[position].delay.amount = DelayAmount::TimeNs(time_ns);
        fails(delays).is_some()
    };
    let mut too_short_ns = SHORTEST_NS;
    if let Some(time_ns) = [0, SHORTEST_NS].into_iter().find(|time_ns| *time_ns < enough_ns && suffices(*time_ns)) {
        enough_ns = time_ns;
    }
    while enough_ns > too_short_ns + too_short_ns / PRECISION {
        let middle_ns = (u128::from(enough_ns) * u128::from(too_short_ns)).isqrt() as u64;
        *if suffices(middle_ns) { &mut enough_ns } else { &mut too_short_ns } = middle_ns;
    }
    delays[position].delay.amount = DelayAmount::TimeNs(enough_ns);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wait(place_hash: u32, time_ns: u64, period: usize) -> ListedDelay {
        let amount = DelayAmount::TimeNs(time_ns);
        ListedDelay {
            delay: crate::flaky::mode::Delay { kind: "wait".into(), amount, test_hash: 0, place_hash },
            period,
        }
    }

    #[test]
    fn only_the_needed_delays_stay_and_get_short() {
        let delay = |number: u32| wait(number, 800_000_000, number as usize / 10);
        let mut runs = 0;
        let few = fewest((0..1_000).map(delay).collect(), 800_000_000, &mut |delays| {
            runs += 1;
            let has = |place, least_ns| delays.iter().any(|it| it.delay.place_hash == place && time_ns(it) >= least_ns);
            (has(975, 0) && has(993, 20_000_000)).then(|| delays.to_vec())
        });
        let [first, second] = &few[..] else { panic!("{few:?}") };
        assert_eq!((first.delay.place_hash, time_ns(first), second.delay.place_hash), (975, 0, 993));
        assert!((20_000_000..=22_500_000).contains(&time_ns(second)), "{second:?}");
        assert!(runs < 50, "{runs}");
    }

    #[test]
    fn delays_that_add_up_become_one() {
        let delay = |number: u32| wait(number, 30_000, 0);
        let fails = |delays: &[ListedDelay]| delays.iter().map(time_ns).sum::<u64>() >= 100_000;
        let within = |limit| fewest((0..9).map(delay).collect(), limit, &mut |it| fails(it).then(|| it.to_vec()));
        let few = within(200_000);
        assert_eq!(within(60_000).len(), 2);
        assert!(matches!(&few[..], [one] if (100_000..=112_500).contains(&time_ns(one))), "{few:?}");
    }
}
