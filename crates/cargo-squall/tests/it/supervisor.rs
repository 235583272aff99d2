//! A `Program`, a scenario file and a Compose file have one supervisor, so the same server gets the same verdict in each.

use std::net::{TcpListener, TcpStream};
use std::time::Duration;
use std::{io, thread};

use campaign::default_seeds;
use campaign::{Base, Campaign, STEP_LIMIT};
use effort::effort;
use squall_async::{AllReturn, Faults, Group, Setup, Watchdog, cluster};

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder};
use crate::plans::{CALM, shell, trace};

const SECOND: Duration = Duration::from_secs(1);
const RESTART: &str = "--with 'at 2s stop n1 for 1s'";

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

#[test]
fn a_linked_program_that_closes_its_port_for_good_has_not_recovered() {
    let api = Group::blocking("api", 1..=1, |_| {
        let listener = TcpListener::bind("0.0.0.0:80");
        thread::park_timeout(SECOND);
        drop(listener);
        thread::park();
    });
    let scenario = cluster("closing", [api.ready_port(80)])
        .scenario(|it| it.safety(3 * SECOND..=3 * SECOND).faults(Faults::none()))
        .build();
    let report = Campaign::new(Base::new(1), 1).run(&scenario, &Watchdog::new(STEP_LIMIT), &false.into(), &|_| {});
    let message = report.failures.first().map(|it| it.failure.finding.message());
    let explanation = message.as_deref().map(|it| it.split(" within").next().unwrap());
    assert_eq!((report.seeds, &report.error, explanation), (1, &None, Some("n1 did not listen on port 80 again")));
}

/// Runs a Compose file with these services, and only the faults of the options.
fn compose(services: &str, options: &str) -> Ended {
    let settings = "{ duration: 6s, recover_within: 12s, faults: { only: [], styles: { storm: 1 } } }";
    let folder = project(&format!("x-squall: {settings}\nservices:\n  {services}"));
    squall(&folder, &format!("replay --seed 1 --trace text {options}"))
}

#[test]
fn a_crash_loop_inside_a_wrapper_is_no_recovery_in_any_file() {
    let crash = "n1 did not stay up (it last lost its child \"sh\" to signal 11 (SIGSEGV))";
    let error = "n1 did not stay up (it last lost its child \"sh\", which called exit(3))";
    for (after_restart, code, part) in [
        ("kill -SEGV $$", 2, crash),
        ("exit 3", 2, error),
        ("mkdir again && exit 3", 0, "all properties hold"),
        ("exit 0", 0, "all properties hold"),
        ("while sleep 1; do sh -c false; done", 0, "all properties hold"),
    ] {
        let worker = format!("mkdir old || {{ {after_restart}; }}; exec sleep 999");
        let wrapper = format!("while :; do sh -c \"{}\"; sleep 1; done", worker.replace('$', "\\$"));
        let toml = format!("{CALM}duration = '6s'\nrecover_within = '12s'\n{}", shell(&wrapper));
        trace(&Folder::with(toml), 1, RESTART).shows(code, part);
        if code != 0 {
            compose(&format!("a: {{ image: db, command: ['{}'] }}", wrapper.replace('$', "$$")), RESTART)
                .shows(code, part);
        }
    }
}

#[test]
fn a_service_with_a_port_is_no_periodic_job() {
    compose("a: { image: db, restart: always, expose: [80], command: [sleep 2] }", "")
        .shows(2, "n1 did not stay up (it last called exit(0))");
}

#[test]
fn periodic_jobs_need_not_run_at_the_same_time() {
    let job = |name, delay| {
        format!("{name}: {{ image: db, command: [':'], deploy: {{ restart_policy: {{ delay: {delay}s }} }} }}")
    };
    compose(&format!("{}\n  {}", job("a", 3), job("b", 5)), "").shows(0, "all properties hold");
}

#[test]
fn a_failed_one_shot_service_matters_only_if_it_is_required() {
    for (required, code, part) in [(false, 0, "but no service requires its success"), (true, 1, "had to complete")] {
        let after = format!("{{ seed: {{ condition: service_completed_successfully, required: {required} }} }}");
        compose(&format!("seed: {{ image: db, command: [exit 3] }}\n  web: {{ image: db, depends_on: {after} }}"), "")
            .shows(code, part);
    }
}

#[test]
fn a_program_that_loses_its_own_files_gets_the_blame() {
    for (keys, code, part) in [
        ("command: ['rm /bin/sh; sync; exec sleep 999']", 1, "cannot run \"sh\""),
        ("user: app, entrypoint: [absent]", 64, "cannot run \"absent\""),
        (
            "healthcheck: { test: [CMD, mkdir, --version], interval: 1s }, \
             command: ['sleep 2; rm -f /bin/mkdir; sync; exec sleep 999']",
            2,
            "n1 did not pass its `healthcheck`",
        ),
    ] {
        compose(&format!("a: {{ image: db, {keys} }}"), RESTART).shows(code, part);
    }
}
