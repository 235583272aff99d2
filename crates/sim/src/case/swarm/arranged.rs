//! The items that a user adds to the case of a seed.

use std::collections::BTreeMap;

use crate::case::model;
use crate::case::stored::knobs::{FAULTS_BEFORE_BOOT, LAST_ARRANGED_ID, WARM_UP_NS};
use crate::case::stored::{Case, Item, Plan, ids};
use crate::vocabulary::Time;

/// The time in which a prescribed fault that has ended, or a scripted message, can show its effect before the heal.
pub(crate) const EFFECT_NS: u64 = 1_000_000_000;

/// Lets an added item at time 0 precede the first boots. A knob says so, because the shrinker moves drawn faults to time 0, and such
/// stored cases can depend on the messages of the boots.
pub fn order_before_boot(item: &Item, knobs: &mut BTreeMap<String, u64>) {
    let is_cold = || knobs.get(WARM_UP_NS).is_none_or(|bound| *bound == 0);
    if item.time() == Some(Time::ZERO) && model::Item::decode(item).precedes_boot() && is_cold() {
        knobs.insert(FAULTS_BEFORE_BOOT.into(), 1);
    }
}

/// Marks the items that a user's `arrange` has added, and delays a heal that would come before one of them.
pub(super) fn prescribe(case: &mut Case) {
    let drawn_heal = case.plan.heal.at_ns;
    for item in case.plan.items.iter().filter(|item| (Plan::ARRANGED_IDS..ids::FIRST_OF_BRANCH).contains(&item.id)) {
        let last_id = case.knobs.entry(LAST_ARRANGED_ID.into()).or_default();
        *last_id = u64::from(item.id).max(*last_id);
        let item = model::Item::decode(item);
        if item.onset.time >= drawn_heal {
            case.plan.heal.at_ns = effect_ends(&item).max(case.plan.heal.at_ns);
        }
    }
}

/// Returns the time at which a prescribed fault has shown its effect. One without a duration lasts until then.
pub(crate) fn effect_ends(item: &model::Item) -> Time {
    Time::from_nanos(item.onset.time.as_nanos().saturating_add(item.lasts_ns.unwrap_or(0)).saturating_add(EFFECT_NS))
}
