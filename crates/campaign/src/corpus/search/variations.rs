//! The variations of a stored case: copies with the same nodes, workload, faults and knobs, but with another timing.
//!
//! One more system call shifts all later decisions of the simulated Linux. So the case of a race usually passes after an edit that has
//! fixed nothing. A state machine keeps its decisions, but another timeout moves its work away from the faults.

use std::time::Duration;

use sim::{Action, Case, Domain, Expansion, Hex, Premise, Spec, SwitchBuckets, Time, is_hosted, mix};

use crate::run::flaky::{self, TestId};

/// The decisions that depend on the timing of a program.
const DOMAINS: [Domain; 5] = [Domain::Draw, Domain::Latency, Domain::Disk, Domain::Unsynced, Domain::Torn];

/// The plan of a hosted program moves by less than 2^24 ns, about 17 ms.
const SHIFT_BITS: std::ops::Range<u64> = 12..25;

/// The plan of a state machine moves by less than this multiple of its length.
const SPAN_FACTOR: u64 = 4;

/// Returns the variation with this number, which counts from 1.
pub(super) fn variation(spec: &Spec, case: Case, number: u64) -> Case {
    match TestId::of_case(&case) {
        Some(_) => flaky::variation(case, number),
        None if is_hosted(spec) => of_hosted_program(case, number),
        None => of_state_machine(spec, case, number),
    }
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

/// Another timeout moves the work and leaves the decisions alone. So all variations move the faults, and only every second one has
/// another timing too. If a property may rely on the times that the scenario has arranged, all keep them, and have another timing.
fn of_state_machine(spec: &Spec, mut case: Case, number: u64) -> Case {
    // The recorded core sufficed in the recorded run. In another one, the group can have other members by then.
    case.plan.heal.core = spec.expand(case.seed, &Expansion::default()).plan.heal.core.and(case.plan.heal.core);
    let premise = Premise::of(spec, &case);
    if premise.is_scripted() || case.plan.items.iter().any(|item| premise.has_item(item.id)) {
        return with_other_timing(case, number);
    }
    let random = mix(case.seed.0, number);
    let span_ns = case.plan.heal.at_ns.as_nanos().saturating_mul(SPAN_FACTOR).max(1);
    // Small shifts are as likely as large ones. More edits delay a run than speed it up.
    let (shift_ns, is_earlier) = (((random >> 8) % span_ns) >> (random % 8), number.is_multiple_of(5));
    let mut case = if number.is_multiple_of(2) { with_other_timing(case, number) } else { case };
    // The shrinker has ended the run right after its failure, which may now come later.
    case.plan.heal.at_ns = case.plan.heal.at_ns + Duration::from_nanos(shift_ns);
    with_moved_faults(case, |time| match is_earlier {
        true => Time::from_nanos(time.as_nanos().saturating_sub(shift_ns)),
        false => time + Duration::from_nanos(shift_ns),
    })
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
