use super::*;
use crate::supervision::restarts::RestartLimits;

const PORT: Port = Port { number: 80, is_tcp: true };
const SIGSEGV: i32 = 11;

/// One node across its boots. The warm-up takes a second, and the heal follows at once.
struct Node {
    health: BootHealth,
    history: HealthHistory,
    now_ms: u64,
    booted_ms: u64,
    facts: Vec<String>,
}

fn policy(ready: Option<Readiness>) -> NodePolicy {
    NodePolicy {
        ready,
        ports: None,
        has_ports: false,
        restart_codes: vec![0, 1],
        restart_limits: None,
        has_probation: false,
        recover_within: Duration::from_secs(60),
    }
}

fn service() -> NodePolicy {
    NodePolicy { ports: Some(BTreeSet::new()), has_probation: true, ..policy(Some(Readiness::Uptime)) }
}

fn moment(run_ms: u64, booted_ms: u64) -> EventContext {
    let time = |ms| Time::from_duration(Duration::from_millis(ms));
    let (now, run_time) = (time(run_ms - booted_ms), time(run_ms));
    EventContext { now, run_time, is_warming_up: run_ms < 1_000, is_healed: run_ms >= 1_000, has_command: false }
}

impl Node {
    fn new(policy: NodePolicy) -> Node {
        let mut history = HealthHistory::default();
        let health = BootHealth::boot(Arc::new(policy), &mut history, moment(0, 0));
        Node { health, history, now_ms: 0, booted_ms: 0, facts: Vec::new() }
    }

    fn at(&self) -> EventContext {
        moment(self.now_ms, self.booted_ms)
    }

    fn on(&mut self, event: ServerEvent<'_>) -> HealthReaction {
        let at = self.at();
        let reaction = self.health.on(event, &mut self.history, at);
        self.facts.extend(reaction.facts.clone());
        reaction
    }

    fn wait(&mut self, ms: u64) {
        for _ in 0..ms {
            self.now_ms += 1;
            if self.health.deadline().is_some_and(|time| time <= self.at().now) {
                self.on(ServerEvent::Deadline);
            }
        }
    }

    /// Returns whether the node has stayed ready.
    fn reboot(&mut self) -> bool {
        let run_time = self.at().run_time;
        let stays_ready = self.history.end_boot(run_time);
        self.booted_ms = self.now_ms;
        let at = self.at();
        self.health = BootHealth::boot(Arc::clone(&self.health.policy), &mut self.history, at);
        stays_ready
    }

    fn exit_after(&mut self, ms: u64, code: u8) -> bool {
        self.wait(ms);
        assert!(self.on(ServerEvent::Exit { code, ending: "exited" }).restarts);
        self.reboot()
    }

    fn start_child(&mut self, id: u32, command: &str) {
        self.on(ServerEvent::Child(Child::Started { id, words: command.split(' ').map(String::from).collect() }));
    }

    fn run_child(&mut self, command: &str, ms: u64, code: u8) {
        self.start_child(9, command);
        self.wait(ms);
        self.on(ServerEvent::Child(Child::Exited {
            id: 9,
            name: String::new(),
            lasted_ns: 0,
            since_signal_ns: None,
            serves_a_peer: false,
            code,
        }));
    }

    /// Returns the time until the node has recovered, if nothing else happens.
    fn recovery_ms(&mut self) -> Option<u64> {
        (0..60_000).find(|_| {
            let is_stable = self.history.unstable.is_none();
            self.wait(1);
            is_stable
        })
    }
}

#[test]
fn a_try_must_last_twice_as_long_as_the_longest_short_one() {
    for (tries_ms, expected_ms) in
        [(&[100][..], 1_000), (&[3_000], 6_000), (&[3_000, 100], 6_000), (&[20_000], 30_000), (&[3_000, 30_000], 0)]
    {
        let mut node = Node::new(policy(None));
        tries_ms.iter().for_each(|ms| assert!(!node.exit_after(*ms, 1)));
        assert_eq!(node.recovery_ms(), Some(expected_ms), "{tries_ms:?}");
    }
}

#[test]
fn an_exit_after_a_signal_is_no_crash_loop() {
    let mut node = Node::new(policy(None));
    node.on(ServerEvent::Signal);
    node.exit_after(2_000, 1);
    assert_eq!(node.recovery_ms(), Some(0));
}

#[test]
fn a_closed_port_prevents_the_recovery() {
    let mut node = Node::new(policy(Some(Readiness::Sign(ReadySignal::Port(80)))));
    assert!(!node.on(ServerEvent::Port(([127, 0, 0, 1], 80).into())).became_ready);
    assert!(node.on(ServerEvent::Port(([0, 0, 0, 0], 80).into())).became_ready);
    node.on(ServerEvent::OpenPorts(vec![PORT]));
    node.wait(5_000);
    node.on(ServerEvent::OpenPorts(Vec::new()));
    assert_eq!(node.recovery_ms(), None);
}

#[test]
fn only_a_service_without_ports_is_a_periodic_job_and_it_stays_ready_between_its_runs() {
    let mut job = Node::new(service());
    assert!(job.exit_after(2_000, 0));
    assert_eq!(job.recovery_ms(), Some(0));
    assert!(!job.exit_after(2_000, 1));
    assert!(job.exit_after(2_000, 0));
    assert_eq!(job.recovery_ms(), Some(0));
    assert!(!Node::new(service()).exit_after(10, 0));

    let mut server = Node::new(NodePolicy { has_ports: true, ..service() });
    assert!(!server.exit_after(2_000, 0));
    assert_eq!(server.recovery_ms(), Some(4_000));
}

#[test]
fn a_short_job_is_periodic_if_its_restart_policy_has_the_pause() {
    let limits = RestartLimits { count: None, delay: Duration::from_secs(5), window: None };
    let mut job = Node::new(NodePolicy { restart_limits: Some(limits), ..service() });
    let reaction = job.on(ServerEvent::Exit { code: 0, ending: "exited" });
    assert!(reaction.became_ready && job.reboot());
    assert_eq!(reaction.restart_delay, Some(limits.delay));
}

#[test]
fn a_policy_with_a_count_refuses_the_next_restart() {
    let limits = RestartLimits { count: Some(1), delay: Duration::ZERO, window: None };
    let mut node = Node::new(NodePolicy { restart_limits: Some(limits), ..service() });
    node.exit_after(10, 1);
    assert!(!node.on(ServerEvent::Exit { code: 1, ending: "exited" }).restarts);
    assert_eq!(node.facts, ["has used up the restarts that its policy allows"]);
}

#[test]
fn a_probe_counts_only_after_the_probation() {
    let mut node = Node::new(NodePolicy { ready: Some(Readiness::Probe("healthcheck")), ..service() });
    node.exit_after(3_000, 1);
    assert_eq!(
        node.on(ServerEvent::Probe(ReadinessResult::Passed)).probe_at,
        Some(Time::from_duration(Duration::from_secs(6)))
    );
    node.wait(6_000);
    assert!(node.on(ServerEvent::Probe(ReadinessResult::Passed)).became_ready);
}

#[test]
fn the_crash_of_a_child_ends_a_try_and_a_kill_does_not() {
    for (signal, expected_ms) in [(SIGSEGV, 10_000), (9, 0)] {
        let mut node = Node::new(policy(None));
        node.on(ServerEvent::Child(Child::Killed { id: 2, name: "worker".into(), signal }));
        assert_eq!(node.recovery_ms(), Some(expected_ms));
    }
}

#[test]
fn the_crash_of_a_child_counts_while_the_server_does_not_listen_yet() {
    for (start_ms, expected_ms) in [(2_000, 7_999), (55_000, 0)] {
        let mut node = Node::new(policy(Some(Readiness::Sign(ReadySignal::Port(80)))));
        node.on(ServerEvent::OpenPorts(vec![PORT]));
        node.wait(3_000);
        node.reboot();
        node.on(ServerEvent::Child(Child::Killed { id: 2, name: "worker".into(), signal: SIGSEGV }));
        node.wait(start_ms);
        let closed = NodeCondition::ClosedPorts { ports: "port 80".into(), wrong_port: None };
        assert_eq!(node.history.condition(), Some(closed));
        node.on(ServerEvent::OpenPorts(vec![PORT]));
        node.wait(1);
        assert_eq!(node.recovery_ms(), Some(expected_ms));
    }
}

#[test]
fn a_temporary_server_does_not_end_the_wait_after_an_early_crash() {
    let mut node = Node::new(policy(Some(Readiness::Sign(ReadySignal::Port(80)))));
    node.on(ServerEvent::OpenPorts(vec![PORT]));
    node.wait(3_000);
    node.reboot();
    node.on(ServerEvent::Child(Child::Killed { id: 2, name: "worker".into(), signal: SIGSEGV }));
    for open in [vec![PORT], vec![], vec![PORT]] {
        node.wait(500);
        node.on(ServerEvent::OpenPorts(open));
    }
    assert_eq!(node.recovery_ms(), Some(8_500));
}

#[test]
fn the_exit_code_of_a_child_counts_only_if_a_worker_is_down() {
    let check = |expected_ms, after_reboot: &dyn Fn(&mut Node)| {
        let mut node = Node::new(policy(None));
        node.start_child(2, "python worker");
        node.wait(3_000);
        node.reboot();
        after_reboot(&mut node);
        assert_eq!(node.recovery_ms(), Some(expected_ms));
    };
    check(10_000, &|node| node.run_child("python worker", 100, 1));
    check(10_000, &|node| node.run_child("python worker --recover", 100, 1));
    check(0, &|node| node.run_child("grep", 100, 1));
    check(0, &|node| node.run_child("python worker", 5_000, 124));
    check(0, &|node| {
        node.start_child(2, "python worker");
        node.run_child("python poll", 100, 1);
    });
    check(0, &|node| {
        node.run_child("python worker", 100, 0);
        node.run_child("python worker", 100, 1);
    });
    check(0, &|node| {
        node.history.lacks_peer = true;
        node.run_child("python worker", 100, 1);
    });
    check(0, &|node| {
        node.start_child(2, "python worker --recover");
        node.wait(2_000);
        node.run_child("python poll", 100, 1);
    });
}

#[test]
fn a_command_is_no_worker_if_it_has_failed_without_faults_or_began_during_them() {
    for has_failed_before in [true, false] {
        let mut node = Node::new(policy(None));
        match has_failed_before {
            true => node.run_child("wget next", 10, 1),
            false => node.wait(1_000),
        }
        node.run_child("wget next", 2_000, 1);
        node.run_child("wget next", 10, 1);
        assert_eq!(node.recovery_ms(), Some(0));
    }
}
