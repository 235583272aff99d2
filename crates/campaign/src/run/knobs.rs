//! Adapts a stored case to the present knobs of its scenario. A fix often adds a knob or changes its range, and must not keep the case from
//! running.

use std::collections::BTreeMap;

use sim::labels::is_reserved;
use sim::{Case, Expansion, Knob, Spec};

use super::Runs;

impl Runs<'_> {
    /// [Adapts](adapt) a case, and prints the changes.
    pub(crate) fn adapt_knobs(&self, case: &mut Case) {
        let changes = adapt(self.scenario.spec(), case);
        if !changes.is_empty() {
            let Case { scenario, seed, .. } = case;
            let line = format!("{scenario}  seed {seed}: the scenario has other knobs than the stored case");
            self.watchdog.progress().print(&format!("{line}: {}", changes.join(", ")));
        }
    }
}

/// Drops the knobs that the scenario has removed, draws its new ones from the seed of the case, and moves each value into its range.
/// Returns the changes. The knobs of the harness stay as they are: a missing one is off, and a present one may select a fault that the
/// case needs.
pub(crate) fn adapt(spec: &Spec, case: &mut Case) -> Vec<String> {
    let seed = case.seed;
    adapt_values(&mut case.knobs, &spec.knobs, |name| spec.expand(seed, &Expansion::default()).knobs.get(name).copied())
}

fn adapt_values(values: &mut BTreeMap<String, u64>, knobs: &[Knob], draw: impl Fn(&str) -> Option<u64>) -> Vec<String> {
    let removed = values.extract_if(.., |name, _| !is_reserved(name) && knobs.iter().all(|knob| knob.name != *name));
    let mut changes = Vec::from_iter(removed.map(|(name, value)| format!("removed knob `{name}` (was {value})")));
    for Knob { name, values: range, .. } in knobs.iter().filter(|knob| !is_reserved(&knob.name)) {
        let old = values.get(name).copied();
        let new = old.or_else(|| draw(name)).unwrap_or(0).clamp(*range.start(), *range.end());
        values.insert(name.clone(), new);
        match old {
            None => changes.push(format!("added knob `{name}` ({new})")),
            Some(old) if old != new => changes.push(format!("changed knob `{name}` to {new} (was {old})")),
            Some(_) => {}
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_knobs_that_do_not_fit_change() {
        let values = |all: &[(&str, u64)]| BTreeMap::from_iter(all.iter().map(|(name, it)| ((*name).to_owned(), *it)));
        let knobs = [("batch", 1..=9), ("sim.new", 1..=1), ("timeout", 50..=90), ("window", 1..=8)];
        let knobs = knobs.map(|(name, range)| Knob::linear(name, range));
        let mut old = values(&[("batch", 3), ("gone", 7), ("sim.old", 2), ("timeout", 20)]);
        let changes = adapt_values(&mut old, &knobs, |_| Some(4));
        assert_eq!(old, values(&[("batch", 3), ("sim.old", 2), ("timeout", 50), ("window", 4)]));
        assert_eq!(
            changes,
            ["removed knob `gone` (was 7)", "changed knob `timeout` to 50 (was 20)", "added knob `window` (4)"]
        );
        assert_eq!(adapt_values(&mut old, &knobs, |_| None), [""; 0]);
    }
}
