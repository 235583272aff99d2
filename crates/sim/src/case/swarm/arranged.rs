//! The items that a user adds to the case of a seed.

use crate::case::ids;
use crate::case::model::{Case, Item, Plan, Settings};
use crate::vocabulary::Time;

/// The time in which a prescribed fault that has ended, or a scripted message, can show its effect before the heal.
pub(crate) const EFFECT_NS: u64 = 1_000_000_000;

/// Lets an added item at time 0 precede the first boots. A setting says so, because the shrinker moves drawn faults to time 0, and such
/// stored cases can depend on the messages of the boots.
pub fn order_before_boot(item: &Item, settings: &mut Settings) {
    settings.faults_before_boot |= item.precedes_boot() && settings.warm_up_ns.is_none();
}

/// Marks the items that a user's `arrange` has added, and delays a heal that would come before one of them.
pub(super) fn prescribe(case: &mut Case) {
    let drawn_heal = case.plan.heal.at_ns;
    for item in case.plan.items.iter().filter(|item| (Plan::ARRANGED_IDS..ids::FIRST_OF_BRANCH).contains(&item.id)) {
        case.settings.last_arranged_id = case.settings.last_arranged_id.max(Some(item.id));
        if item.when.time >= drawn_heal {
            case.plan.heal.at_ns = effect_ends(item).max(case.plan.heal.at_ns);
        }
    }
}

/// Returns the time at which a prescribed fault has shown its effect. One without a duration lasts until then.
pub(crate) fn effect_ends(item: &Item) -> Time {
    Time::from_nanos(item.when.time.as_nanos().saturating_add(item.lasts_ns.unwrap_or(0)).saturating_add(EFFECT_NS))
}
