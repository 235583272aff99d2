//! The knobs with a few values, such as the options of a library. A short campaign has few boots, so chance would miss some values.

use campaign::UntestedValues;
use sim::labels::is_reserved;
use sim::{Case, Expansion, Knob, Spec};

const VALUES_MAX: u64 = 4;

/// Returns each such knob, with the number of its values.
fn small_knobs(spec: &Spec) -> impl Iterator<Item = (&Knob, u64)> {
    let own = spec.knobs.iter().filter(|knob| !is_reserved(&knob.name));
    let counted = own.map(|knob| (knob, (knob.values.end() - knob.values.start()).saturating_add(1)));
    counted.filter(|(_, count)| (2..=VALUES_MAX).contains(count))
}

/// Returns the case of a seed, and as few copies with other settings as have each value between them.
pub(super) fn covering(spec: &Spec, expansion: &Expansion, first: &Case) -> Vec<Case> {
    let mut all = vec![first.clone()];
    for steps in 1..small_knobs(spec).map(|(_, count)| count).max().unwrap_or(1) {
        let mut drawn = spec.expand(first.seed, expansion);
        for (Knob { name, values, .. }, count) in small_knobs(spec) {
            let next =
                |value: &mut u64| *value = values.start() + (value.saturating_sub(*values.start()) + steps) % count;
            drawn.knobs.get_mut(name).into_iter().for_each(next);
        }
        // A scenario may derive a knob, such as a quorum from the number of nodes.
        spec.arrange.iter().for_each(|arrange| arrange(&mut drawn));
        let mut case = first.clone();
        case.knobs.extend(drawn.knobs.into_iter().filter(|(name, _)| !is_reserved(name)));
        if !all.contains(&case) {
            all.push(case);
        }
    }
    all
}

/// Returns all values of these knobs.
pub(super) fn untested(spec: &Spec) -> UntestedValues {
    UntestedValues(small_knobs(spec).map(|(knob, _)| (knob.name.clone(), knob.values.clone().collect())).collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use sim::{Hex, Scale};

    use super::*;

    fn settings(arrange: Option<fn(&mut Case)>) -> Vec<[u64; 3]> {
        let knob = |(name, values): (&str, _)| Knob { name: name.into(), values, scale: Scale::Linear };
        let mut spec = Spec::new("knobs");
        (spec.knobs, spec.arrange) = ([("a", 0..=1), ("b", 1..=3), ("many", 0..=4)].map(knob).into(), arrange);
        let first = spec.expand(Hex(1), &Expansion::default());
        covering(&spec, &Expansion::default(), &first)
            .iter()
            .map(|it| ["a", "b", "many"].map(|name| it.knobs[name]))
            .collect()
    }

    #[test]
    fn few_settings_have_each_value_that_the_scenario_allows() {
        let values = |all: &[[u64; 3]]| [0, 1, 2].map(|knob| BTreeSet::from_iter(all.iter().map(|it| it[knob])).len());
        let all = settings(None);
        assert_eq!((all.len(), values(&all)), (3, [2, 3, 1]));
        let arranged = settings(Some(|case| _ = case.knobs.insert("b".into(), 2)));
        assert_eq!((arranged.len(), values(&arranged)), (2, [2, 1, 1]));
    }
}
