//! A `Program`, a scenario file and a Compose file have one supervisor, so the same server gets the same verdict in each.

use std::net::{TcpListener, TcpStream};
use std::time::Duration;
use std::{io, thread};

use campaign::internal::default_seeds;
use effort::effort;
use squall_async::{AllReturn, Group, Setup, cluster};

const SECOND: Duration = Duration::from_secs(1);

/// `.ci/hosted-digests` runs this scenario too.
#[test]
fn services_that_exit_during_an_outage_recover() {
    let db = Group::blocking("db", 1..=1, |_| -> io::Result<()> {
        let listener = TcpListener::bind("0.0.0.0:5432")?;
        println!("accepts connections");
        listener.incoming().for_each(drop);
        Ok(())
    });
    let api = Group::blocking("api", 1..=1, |_| -> io::Result<()> {
        let _listener = TcpListener::bind("0.0.0.0:80")?;
        loop {
            TcpStream::connect_timeout(&([10, 0, 0, 1], 5432).into(), SECOND)?;
            thread::park_timeout(SECOND / 2);
        }
    });
    let worker = Group::executable("worker", 1..=1, "/bin/sh")
        .setup(|_| Setup::new().args(["-c", "trap 'exit 1' TERM; sleep 9999 & wait; exit 1"]));
    let groups = [db.ready("accepts"), api.after("db").ready_port(80).restart_codes([1]), worker.restart_codes([1])];
    cluster("supervised", groups.map(|group| group.survival(AllReturn)))
        .scenario(|builder| default_seeds(builder.safety(5 * SECOND..=5 * SECOND), effort(4, 100)))
        .check();
}
