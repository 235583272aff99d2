//! Reasons why a failure may be a mistake of the test, and no bug of the system.

use sim::{Action, Case, Fault, FaultClass, FaultKind, Outcome, Spec, is_hosted};

use crate::stored::StoredCase;

/// Returns the lines for the block of a failed run.
pub(super) fn lines(spec: &Spec, stored: &StoredCase, outcome: &Outcome) -> Vec<String> {
    // Whoever adds a fault to a seed by `--with` knows of it.
    let excluded = stored.found.as_ref().and_then(|_| excluded_faults(spec, &stored.case, outcome));
    let lines = excluded.into_iter().chain(drift(spec, stored)).chain(false_facts(outcome));
    lines.map(|line| format!("note:   {line}")).collect()
}

/// A stored case keeps its faults, whatever its scenario allows today.
fn excluded_faults(spec: &Spec, case: &Case, outcome: &Outcome) -> Option<String> {
    let has_struck = |kind: &FaultKind| outcome.faults.get(kind).is_some_and(|count| count.fired > 0);
    // An upgrade or an action of the operator counts as a stop, although the scenario has asked for it.
    let plan = &case.plan;
    let is_planned = |kind: &FaultKind| {
        plan.items.iter().any(|item| matches!(item.action, Action::Inject(fault) if fault.kind() == *kind))
    };
    let excluded = case.fault_kinds().into_iter().filter(|kind| spec.faults.class(*kind) == FaultClass::Excluded);
    let names: Vec<&str> = excluded
        .filter(has_struck)
        .filter(|kind| kind.is_by_chance() || is_planned(kind))
        .map(FaultKind::name)
        .collect();
    let names = Some(names.join("`, `")).filter(|names| !names.is_empty())?;
    Some(format!(
        "the scenario excludes `{names}`, but this case has it; delete the case if the system need not survive that"
    ))
}

/// No lease survives a clock that stops. A stored case keeps its drift, whatever bound its scenario has today.
fn drift(spec: &Spec, stored: &StoredCase) -> Option<String> {
    let fired = stored.case.plan.items.iter().filter(|item| stored.fired.contains(&item.id));
    let errors = fired.filter_map(|item| match item.fault()? {
        Fault::ClockRate { error_ppm } => Some(error_ppm.unsigned_abs()),
        _ => None,
    });
    let (error_ppm, is_needed) = (errors.max()?, stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal));
    match spec.drift_max_ppm {
        Some(bound) if error_ppm > bound => Some(format!(
            "the scenario bounds the drift at {bound} ppm, but this case has {error_ppm}; delete the case if the system need not survive that"
        )),
        None if is_needed && !is_hosted(spec) => Some(
            "if the system assumes a bounded clock drift, as a lease does, state the bound with `clock_drift_max_ppm`"
                .to_owned(),
        ),
        _ => None,
    }
}

fn false_facts(outcome: &Outcome) -> Option<String> {
    let nodes = Vec::from_iter(outcome.caveats.false_facts.iter().map(ToString::to_string));
    let nodes = Some(nodes.join(", ")).filter(|nodes| !nodes.is_empty())?;
    Some(format!(
        "a stop of {nodes} made `when_durable` state a fact about unsynced bytes, and a later crash lost them;\n          \
         call `sync_surviving` in `boot`, so that the bytes that a boot reads are durable"
    ))
}
