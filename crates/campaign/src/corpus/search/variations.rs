//! The variations of a stored case: copies with the same nodes, workload and faults, but with another timing.
//!
//! One more system call shifts all later decisions of the simulated Linux. So the case of a race usually passes after an edit that has
//! fixed nothing. A state machine keeps its decisions, but another timeout moves its work away from the faults.

use std::time::Duration;

use shrink::Premise;
use sim::labels::is_reserved;
use sim::{Action, Case, Domain, Expansion, Hex, Knob, Spec, SwitchBuckets, Time, is_hosted, mix};

/// The decisions that depend on the timing of a program.
const DOMAINS: [Domain; 5] = [Domain::Draw, Domain::Latency, Domain::Disk, Domain::Unsynced, Domain::Torn];

/// The plan of a hosted program moves by less than 2^24 ns, about 17 ms.
const SHIFT_BITS: std::ops::Range<u64> = 12..25;

/// The plan of a state machine moves by less than this multiple of its length.
const SPAN_FACTOR: u64 = 4;

/// The name of a knob ends with its unit.
const TIME_UNITS: [&str; 4] = ["_s", "_ms", "_us", "_ns"];

/// Returns the variation with this number, which counts from 1.
pub(super) fn variation(spec: &Spec, case: Case, number: u64) -> Case {
    if is_hosted(spec) { of_hosted_program(case, number) } else { of_state_machine(spec, case, number) }
}

/// Replaces the decisions that depend on the timing of a program.
fn with_other_timing(mut case: Case, number: u64) -> Case {
    let renew = |salt: &mut Hex| salt.0 = mix(salt.0, number);
    DOMAINS.into_iter().for_each(|domain| renew(case.salts.entry(domain).or_insert(Hex(0))));
    for item in &mut case.plan.items {
        if let Action::Reseed { domain, salt } = &mut item.action
            && DOMAINS.contains(domain)
        {
            renew(salt);
        }
    }
    case
}

/// Moves the faults and their end. A trigger follows the program by itself.
fn with_moved_faults(mut case: Case, moved: impl Fn(Time) -> Time) -> Case {
    let plan = &mut case.plan;
    plan.heal.at_ns = moved(plan.heal.at_ns);
    for item in &mut plan.items {
        let renews_timing = matches!(&item.action, Action::Reseed { domain, .. } if DOMAINS.contains(domain));
        if item.when.trigger.is_none() && !renews_timing {
            item.when.time = moved(item.when.time);
        }
    }
    case
}

/// Another timeout moves the work of a state machine, and leaves its random decisions alone. So each variation changes only one aspect of
/// the case: a run that stays close to the stored one is far more likely to fail than one in which everything differs.
fn of_state_machine(spec: &Spec, mut case: Case, number: u64) -> Case {
    // The recorded core sufficed in the recorded run. In another one, the group can have other members by then.
    case.plan.heal.core = spec.expand(case.seed, &Expansion::default()).plan.heal.core.and(case.plan.heal.core);
    let premise = Premise::of(spec, &case);
    // A property may rely on the times that the scenario has arranged.
    if premise.is_scripted() || case.plan.items.iter().any(|item| premise.has_item(item.id)) {
        return with_other_timing(case, number);
    }
    let random = mix(case.seed.0, number);
    match number % 5 {
        1 => stretched(spec, case, |_| Factor::draw(random)),
        2 => stretched(spec, case, |id| Factor::draw_or_keep(mix(random, id))),
        3 => shifted(case, random),
        // `arrange` may have fitted the knobs to each other.
        4 if spec.arrange.is_none() => with_other_timeouts(spec, case, random),
        _ => case.with_seed(Hex(random)),
    }
}

/// A factor from a half to two, in thousandths. Small changes are more likely than large ones.
#[derive(Clone, Copy)]
struct Factor(u64);

impl Factor {
    const ONE: u64 = 1_000;

    fn draw(random: u64) -> Factor {
        let larger = Factor::ONE + (((random >> 8) % Factor::ONE) >> (random % 3));
        Factor(if random & 8 == 0 { larger } else { Factor::ONE * Factor::ONE / larger })
    }

    /// Half of these factors change nothing.
    fn draw_or_keep(random: u64) -> Factor {
        if random >> 63 == 0 { Factor::draw(random) } else { Factor(Factor::ONE) }
    }

    fn times(self, value: u64) -> u64 {
        u64::try_from(u128::from(value) * u128::from(self.0) / u128::from(Factor::ONE)).unwrap_or(u64::MAX)
    }

    fn of_time(self, time: Time) -> Time {
        Time::from_nanos(self.times(time.as_nanos()))
    }
}

/// Multiplies the times of the faults and of the workload. `factor` gets a different number for each time and each duration.
fn stretched(spec: &Spec, mut case: Case, factor: impl Fn(u64) -> Factor) -> Case {
    let longest_ns = Time::from_duration(*spec.safety.end()).as_nanos();
    let mut heal = case.plan.heal.at_ns;
    for item in &mut case.plan.items {
        let [of_time, of_duration] = [1, 2].map(|part| factor(2 * u64::from(item.id) + part));
        item.when.time = of_time.of_time(item.when.time);
        // A correct system need not survive a longer fault than a seed can have.
        item.lasts_ns = item.lasts_ns.map(|ns| of_duration.times(ns).clamp(ns.min(1), ns.max(longest_ns)));
        heal = heal.max(of_time.of_time(case.plan.heal.at_ns));
    }
    case.plan.heal.at_ns = heal;
    let starts = case.workload.clients.iter_mut().flat_map(|client| client.starts_ns.values_mut());
    starts.for_each(|start| *start = factor(0).of_time(*start));
    case
}

/// Moves all faults by the same time.
fn shifted(mut case: Case, random: u64) -> Case {
    let span_ns = case.plan.heal.at_ns.as_nanos().saturating_mul(SPAN_FACTOR).max(1);
    // Small shifts are as likely as large ones. More edits delay a run than speed it up.
    let (shift_ns, is_earlier) = (((random >> 8) % span_ns) >> (random % 8), random.is_multiple_of(5));
    // The shrinker has ended the run right after its failure, which may now come later.
    case.plan.heal.at_ns = case.plan.heal.at_ns + Duration::from_nanos(shift_ns);
    with_moved_faults(case, |time| match is_earlier {
        true => Time::from_nanos(time.as_nanos().saturating_sub(shift_ns)),
        false => time + Duration::from_nanos(shift_ns),
    })
}

/// Changes about half of the knobs that are times, within their ranges. That can make up for a changed timeout in the code.
fn with_other_timeouts(spec: &Spec, mut case: Case, random: u64) -> Case {
    let is_time = |name: &str| !is_reserved(name) && TIME_UNITS.iter().any(|unit| name.ends_with(unit));
    for (Knob { name, values, .. }, number) in spec.knobs.iter().filter(|knob| is_time(&knob.name)).zip(0..) {
        let factor = Factor::draw_or_keep(mix(random, number));
        case.knobs.entry(name.clone()).and_modify(|it| *it = factor.times(*it).clamp(*values.start(), *values.end()));
    }
    case
}

/// All variations have other schedules and latencies. Every second one also has later faults, because an edit can delay the moment that
/// a crash must hit. Every fourth one has another seed, because no salt changes the warm-up.
fn of_hosted_program(case: Case, number: u64) -> Case {
    let mut case = with_other_timing(case, number);
    // The shrinker has chosen them for one schedule. In any other they only remove switches that the race needs.
    case.settings.dropped_switches = SwitchBuckets::default();
    let random = mix(case.seed.0, number);
    let bits = SHIFT_BITS.start + random % (SHIFT_BITS.end - SHIFT_BITS.start);
    let shift = Duration::from_nanos(if number.is_multiple_of(2) { random >> (64 - bits) } else { 0 });
    let seed = if number % 4 == 3 { Hex(random) } else { case.seed };
    with_moved_faults(case, |time| time + shift).with_seed(seed)
}
