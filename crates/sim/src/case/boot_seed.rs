//! The boot seed, which decides the warm-up of a case. Seeds with the same one can start from one snapshot of the ready cluster.
//!
//! It draws only what a running cluster cannot change: its size, its versions, and the knobs in its configuration. All other settings of
//! the case take effect after the warm-up. So seeds that share a boot still differ in them, and the shrinker can edit them and keep the boot.

use std::ops::RangeInclusive;

use crate::case::knobs;
use crate::case::labels::is_reserved;
use crate::case::model::Speed;
use crate::case::spec::Spec;
use crate::case::style::Plans;
use crate::vocabulary::{Hex, Seed};

/// The speed of the machines during the warm-up.
pub(crate) const LATENCY_NS: RangeInclusive<u64> = 200_000..=1_000_000;
pub(crate) const SPEED: Speed = Speed { service_ns: 1_000, sync_ns: 100_000 };

/// The part of a seed that is its boot seed. With the upper half, the seeds 1, 2 and 3 would all have the same cluster.
const BITS: u64 = u32::MAX as u64;

pub(super) fn of(seed: Seed) -> Seed {
    Hex((seed.0 & BITS).max(1))
}

/// Whether the boot seed draws a knob.
pub(super) fn draws(knob: &str, plans: &Plans) -> bool {
    match is_reserved(knob) {
        true => knobs::row(knob).is_some_and(|row| row.is_of_boot),
        false => !plans.load_knobs.unwrap_or_default().contains(&knob),
    }
}

impl Spec {
    /// Whether any seed of this scenario has a boot seed.
    pub fn has_boot_seeds(&self) -> bool {
        self.faults.plans.is_some_and(|plans| plans.load_knobs.is_some() && plans.may_warm_up())
    }

    /// Gives a seed the boot seed of another one, if the scenario has such seeds.
    pub fn share_boot(&self, seed: Seed, other: Seed) -> Seed {
        if self.has_boot_seeds() { Hex(seed.0 & !BITS | other.0 & BITS) } else { seed }
    }
}
