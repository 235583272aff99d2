//! Each process has a private copy of what its closure captures, so a program must not change that.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicPtr, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, RwLock};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sim::Fact;
use squall_async::{ProgramContext, Scenario, blocking_program, fact};

fn nodes(name: &str, act: impl Fn(&ProgramContext) + Send + Sync + 'static) -> Scenario {
    let main = move |node: ProgramContext| {
        act(&node);
        thread::sleep(Duration::MAX);
    };
    blocking_program(name, main).nodes(3..=3).build()
}

#[track_caller]
fn assert_refused(scenario: &Scenario, process: &str) {
    let error = scenario.try_check([1]).expect_err(scenario.name());
    assert!(error.failure().is_none(), "{error}");
    assert!(error.to_string().contains(&format!("{process} has changed a value that its closure captures")), "{error}");
}

#[test]
fn node_that_changes_a_captured_value_is_refused() {
    let leaders = Arc::new(Mutex::new(BTreeSet::new()));
    let set = nodes("set", move |node| _ = leaders.lock().unwrap().insert(node.host().id()));
    let flags = Arc::new(RwLock::new(vec![false; 4]));
    let items = nodes("items", move |_| flags.write().unwrap()[3] = true);
    let counters = Vec::from([0, 0].map(|count| Arc::new(AtomicU32::new(count))));
    let listed = nodes("listed", move |_| _ = counters[1].fetch_add(1, Ordering::SeqCst));
    let terms = Arc::new(tokio::sync::Mutex::new(std::collections::HashMap::new()));
    let map = nodes("map", move |_| _ = terms.blocking_lock().insert(1, 2));
    let count = AtomicU32::new(0);
    // The panic is only a consequence of the private copy.
    let panics = nodes("panics", move |_| assert_eq!(count.fetch_add(1, Ordering::SeqCst), 2));
    let has_leader = Arc::new(AtomicBool::new(false));
    let flag = nodes("flag", move |_| has_leader.store(true, Ordering::SeqCst));
    for scenario in [set, items, listed, map, panics, flag] {
        assert_refused(&scenario, "");
    }
}

#[test]
fn client_that_collects_errors_for_its_test_is_refused() {
    let errors = Arc::new(Mutex::new(Vec::new()));
    let own = Arc::clone(&errors);
    let client = move |_| {
        let errors = Arc::clone(&own);
        async move { errors.lock().unwrap().push("a lost write") }
    };
    let program = blocking_program("collects", |_| thread::sleep(Duration::MAX)).nodes(1..=1).clients(1..=1, client);
    assert_refused(&program.build(), "c1");
}

#[test]
fn captured_configuration_may_be_cloned_and_locked_and_may_have_caches() {
    struct Config {
        name: String,
        /// The sessions of rustls.
        sessions: Arc<Mutex<Vec<u8>>>,
        /// The pool of a regular expression.
        pool: Mutex<Vec<u8>>,
        /// The pointer that the first clone of a `Bytes` replaces.
        bytes: AtomicPtr<u8>,
    }
    let new_bytes = || Box::into_raw(Box::new(0));
    let (sessions, pool, bytes) = (Arc::default(), Mutex::default(), AtomicPtr::new(new_bytes()));
    let config = Arc::new(Config { name: "shop".into(), sessions, pool, bytes });
    let (ports, limit) = (Arc::new(vec![80, 443]), Arc::new(Mutex::new(7)));
    let reads = nodes("reads", move |_| {
        std::mem::forget((Arc::clone(&config), Arc::downgrade(&ports)));
        config.sessions.lock().unwrap().push(1);
        config.pool.lock().unwrap().push(1);
        config.bytes.store(new_bytes(), Ordering::SeqCst);
        assert_eq!((&*config.name, ports[1], *limit.lock().unwrap()), ("shop", 443, 7));
    });
    reads.try_check([1]).unwrap();
}

#[test]
fn facts_carry_the_observations_of_all_nodes_to_one_closure() {
    #[derive(Clone, Debug, Hash, PartialEq, Serialize, Deserialize)]
    struct Leads(u64);
    impl Fact for Leads {}

    let election = |name, term: fn(&ProgramContext) -> u64| {
        let main = move |node: ProgramContext| {
            fact(&Leads(term(&node)));
            thread::sleep(Duration::MAX);
        };
        let program = blocking_program(name, main).nodes(3..=3).scenario(|builder| {
            builder.each_fact("one_leader", |new, earlier| {
                let Some(leads) = new.fact.read::<Leads>() else { return true };
                earlier.iter().all(|old| old.node == new.node || old.fact.read().as_ref() != Some(&leads))
            })
        });
        program.build()
    };
    let (in_turn, all) = (election("in_turn", |node| node.host().id().number().into()), election("all", |_| 1));
    in_turn.try_check([1]).unwrap();
    let run = crate::run::case(&all, &crate::run::calm_case(&all));
    assert_eq!(run.violation().signature, "all::one_leader");
}
