//! Tests in the simulator. Each run of `cargo test` tries fresh seeds.

use std::time::Duration;

use squall::Builder;
use squall::hosting::Client;
use squall::oracle::linearizability::{FinalAnswers, Linearizability};

use crate::client::Calls;
use crate::server::Server;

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
        .liveness("answers", Duration::from_secs(30), FinalAnswers::new(3))
        .check();
}
