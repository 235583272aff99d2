//! Tests in the simulator. Each run of `cargo test` tries fresh seeds.

use std::time::Duration;

use squall::Builder;
use squall::hosting::Client;
use squall::oracle::linearizability::{FinalAnswers, Linearizability};

use crate::client::Calls;
use crate::server::Server;

const SECOND: Duration = Duration::from_secs(1);

/// Three nodes, and clients with calls for at least twelve seconds.
fn cluster(name: &str) -> Builder<Server, Client<Calls>, ()> {
    squall::scenario::<Server>(name)
        .nodes(3..=3)
        .clients::<Client<Calls>>(2..=3)
        .operations(60..=60)
        .knob("think_ms", 200..=300)
        .knob("client_timeout_ms", 250..=250)
}

#[test]
fn answers_are_linearizable_under_faults_and_resume_after_the_heal() {
    cluster("example-kv")
        .checker("linearizability", Linearizability::default())
        .liveness("answers", 30 * SECOND, FinalAnswers::new(3))
        .check();
}

#[test]
fn a_leader_that_is_cut_off_commits_nothing_and_catches_up_after_the_heal() {
    let story = cluster("example-kv-cut-off").script(|sim| {
        let leader = sim.wait_for_node(10 * SECOND, |server| server.node.is_leader());
        sim.inject(format!("cut off {leader}+c1")); // c1 can still ask the old leader
        sim.run(SECOND / 10); // messages and syncs in flight complete
        let progress = |server: &Server| (server.node.commit_index(), server.node.put_count());
        let before = progress(sim.node(leader));
        sim.run(5 * SECOND);
        sim.wait_for_node(10 * SECOND, |server| progress(server) > before);
        assert_eq!(progress(sim.node(leader)), before);
        sim.heal();
        sim.run_until(10 * SECOND, |servers| servers.iter().all(|server| progress(server) == progress(servers[0])));
    });
    story.check();
}
