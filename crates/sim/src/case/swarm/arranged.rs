//! The items that a user adds to the case of a seed.

use std::collections::{BTreeMap, BTreeSet};

use crate::case::model;
use crate::case::parts::FaultKind;
use crate::case::spec::{Expansion, Spec};
use crate::case::stored::Item;
use crate::case::stored::knobs::{FAULTS_BEFORE_BOOT, WARM_UP_NS};
use crate::vocabulary::{Hex, Time};

/// The number of seeds that show what `arrange` adds.
const SAMPLE_SEEDS: u64 = 32;

/// Lets an added item at time 0 precede the first boots. A knob says so, because the shrinker moves drawn faults to time 0, and such
/// stored cases can depend on the messages of the boots.
pub fn order_before_boot(item: &Item, knobs: &mut BTreeMap<String, u64>) {
    let is_cold = || knobs.get(WARM_UP_NS).is_none_or(|bound| *bound == 0);
    if item.time() == Some(Time::ZERO) && model::Item::decode(item).precedes_boot() && is_cold() {
        knobs.insert(FAULTS_BEFORE_BOOT.into(), 1);
    }
}

/// Returns the kinds of the items that `arrange` adds, and that the expansion removes again.
pub fn removed_kinds(spec: &Spec) -> BTreeSet<FaultKind> {
    let Some(arrange) = spec.arrange else { return BTreeSet::new() };
    let (plain, expansion) = (Spec { arrange: None, ..spec.clone() }, Expansion::default());
    let possible = spec.fault_kinds(&expansion);
    let items = (0..SAMPLE_SEEDS).flat_map(|seed| {
        let mut case = plain.expand(Hex(seed), &expansion);
        arrange(&mut case);
        case.plan.items
    });
    items.filter_map(|item| item.action().kind()).filter(|kind| !possible.contains(kind)).collect()
}
