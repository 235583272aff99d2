use std::time::Duration;

use sim::{Claim, Class, NodeCondition, RecoveryGap, Shortfall, UnrecoveredNode};

use super::*;

const DB: NodeId = NodeId::node(1);
const API: NodeId = NodeId::node(2);

/// The keys of errors.
const EMPTY_JOURNAL: u64 = 101;
const STALE_LOCK: u64 = 102;
const COMPLAINT: u64 = 103;

fn error(node: NodeId, key: u64, time_ns: u64) -> ServerError {
    ServerError::new(key, node, String::new(), Time::from_nanos(time_ns), String::new())
}

/// Returns the symptom of a run that has not recovered. The database may have exited at 5 ns, and a node may have logged an error later.
fn symptom(shortfall: &Shortfall, exit: Option<u64>, logger: Option<NodeId>, condition: NodeCondition) -> ServiceError {
    let log = ErrorLog::default();
    log.lock().watch(DB, "db");
    log.lock().watch(API, "api");
    if let Some(key) = exit {
        log.lock().add_exit(error(DB, key, 5), None, false);
    }
    if let Some(node) = logger {
        log.lock().add(error(node, COMPLAINT, 7));
    }
    let mut shortfall = Box::new(shortfall.clone());
    shortfall.failed.condition = condition;
    let claim = Claim::NotRecovered { shortfall, bound: Duration::ZERO };
    let violation = Finding::new(Class::Liveness, "s::recovery", claim, Time::from_nanos(9), 0);
    log.take().causes(&violation, Time::ZERO, None).symptom
}

#[test]
fn shortfalls_are_grouped_by_their_values_and_not_by_their_wording() {
    let lacks = |node, gap| {
        let failed = UnrecoveredNode { node, condition: NodeCondition::NotBooted };
        Shortfall { failed, waiting: None, gap, last_exit: None }
    };
    let loops = |gap| Shortfall { last_exit: Some(Time::from_nanos(5)), ..lacks(DB, gap) };
    let table = [
        ('a', loops(RecoveryGap::Uptime), Some(EMPTY_JOURNAL), None),
        // Neither the moment within the crash loop nor the complaint of a neighbour makes another bug.
        ('a', loops(RecoveryGap::Port), Some(EMPTY_JOURNAL), Some(API)),
        ('b', loops(RecoveryGap::Port), Some(STALE_LOCK), Some(API)),
        ('c', lacks(DB, RecoveryGap::Port), None, None),
        ('c', lacks(DB, RecoveryGap::Port), None, Some(API)),
        ('d', lacks(DB, RecoveryGap::Port), None, Some(DB)),
        ('e', lacks(DB, RecoveryGap::Readiness), None, None),
        ('f', lacks(DB, RecoveryGap::Progress), None, None),
        ('g', lacks(API, RecoveryGap::Readiness), None, None),
    ];
    for (group, shortfall, exit, logger) in &table {
        let own = symptom(shortfall, *exit, *logger, NodeCondition::NotBooted);
        for (other_group, shortfall, exit, logger) in &table {
            let other = symptom(shortfall, *exit, *logger, NodeCondition::NotReady("printed no line".into()));
            assert_eq!(own == other, group == other_group, "{group} and {other_group}");
        }
    }
}

#[test]
fn flood_of_errors_is_bounded_and_hides_no_incident() {
    let log = ErrorLog::default();
    for key in 1..10_000 {
        log.lock().add(error(DB, key, key));
    }
    log.lock().add(ServerError { incident: Some(IncidentKind::Thread), ..error(DB, 10_000, 10_000) });
    let errors = log.take();
    assert_eq!((errors.all().len(), errors.awaited(10_000).is_some()), (KEPT_MAX + 1, true));
}
