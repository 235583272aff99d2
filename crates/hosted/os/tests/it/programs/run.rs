//! Runs a function in a node, or on the real kernel.

use std::ffi::c_int;
use std::process::Command;
use std::time::Duration;
use std::{env, io, mem, panic, ptr, thread};

use sim::RunOptions;
use sim::{Expansion, Hex};
use squall_async::{AllReturn, Case, End, Fault, FaultKind, Item, NodeId, Outcome, Record};
use squall_async::{Scenario, Target, Time, blocking_program};

/// The time of the fault in [`Run::with_fault`].
pub const FAULT_AT: Duration = Duration::from_secs(1);

/// A case of one node, without faults.
pub struct Run {
    scenario: Scenario,
    pub case: Case,
}

impl Run {
    pub fn new(name: &str, main: impl Fn() + Send + Sync + 'static) -> Run {
        let program = blocking_program(name, move |_| {
            main();
            println!("ends");
            loop {
                thread::park();
            }
        });
        let scenario = program.nodes(1..=2).survival(AllReturn).build();
        Run { case: calm_case(&scenario, 1), scenario }
    }

    /// Lets a fault strike the node at [`FAULT_AT`].
    pub fn with_fault(&mut self, fault: Fault, lasts: Option<Duration>) -> &mut Run {
        let (at_ns, target) = (Time::from_nanos(FAULT_AT.as_nanos() as u64), Target::Node(NodeId::node(1)));
        let lasts_ns = lasts.map(|lasts| lasts.as_nanos() as u64);
        self.case.plan.items = vec![Item::at(at_ns, fault, target).lasting_ns(lasts_ns).with_id(1)];
        self
    }

    pub fn with_knob(&mut self, name: &str, value: u64) -> &mut Run {
        self.case.knobs.insert(name.into(), value);
        self
    }

    /// Returns the outcome, and the printed lines.
    pub fn outcome(&self) -> (Outcome, Vec<String>) {
        let mut lines = Vec::new();
        let mut trace = |record: &Record| {
            lines.extend(record.printed_line().map(String::from).or(record.remark().map(sim::Remark::line)));
        };
        let mut options = RunOptions { trace: Some(&mut trace), ..RunOptions::default() };
        (self.scenario.run(&self.case, &mut options).expect("the case belongs to the scenario"), lines)
    }

    /// Asserts that the function returns in each node. Returns the lines that it has printed.
    #[track_caller]
    pub fn to_end(&self) -> Vec<String> {
        let (outcome, mut lines) = self.outcome();
        assert_eq!(outcome.end, End::Passed, "{lines:#?}");
        let ended = lines.extract_if(.., |line| line == "ends").count();
        assert_eq!(ended, self.case.nodes.len(), "the program still waits: {lines:#?}");
        lines
    }

    /// Returns the explanation of a run that must fail, and the printed lines.
    #[track_caller]
    pub fn to_failure(&self) -> (String, Vec<String>) {
        let (outcome, lines) = self.outcome();
        (outcome.violation().unwrap_or_else(|| panic!("the run passed: {lines:#?}")).message(), lines)
    }
}

fn calm_case(scenario: &Scenario, seed: u64) -> Case {
    let mut case = scenario.spec().expand(Hex(seed), &Expansion { without: FaultKind::ALL.to_vec() });
    (case.nodes, case.unbounded) = (vec![NodeId::node(1)], true);
    case.plan.heal.at_ns = Time::from_nanos(60_000_000_000);
    case.knobs.insert("sim.service_ns".into(), 0);
    case
}

/// Runs a function in a node with several seeds, and on the real kernel. There it gets a process with no other thread.
#[track_caller]
pub fn on_both(name: &str, main: fn()) {
    if env::var_os("ON_REAL_KERNEL").is_some() {
        let (child, mut status) = (unsafe { libc::fork() }, 0);
        if child == 0 {
            unsafe { libc::_exit(panic::catch_unwind(main).is_err().into()) };
        }
        return assert_eq!((unsafe { libc::waitpid(child, &mut status, 0) }, status), (child, 0));
    }
    let mut run = Run::new(name, main);
    for seed in 1..=4 {
        run.case = calm_case(&run.scenario, seed);
        run.to_end();
    }
    let mut test = Command::new(env::current_exe().unwrap());
    test.args([thread::current().name().unwrap(), "--exact", "--nocapture"]).env("ON_REAL_KERNEL", "1");
    let output = test.output().unwrap();
    assert!(output.status.success(), "on the real kernel: {}", String::from_utf8_lossy(&output.stderr));
}

/// Returns the result of a function of libc, or its error.
pub fn checked(result: impl TryInto<usize>) -> Result<usize, c_int> {
    result.try_into().map_err(|_| io::Error::last_os_error().raw_os_error().unwrap())
}

/// Installs a handler that blocks all signals.
pub fn handle(signal: c_int, handler: extern "C" fn(c_int), flags: c_int) {
    let mut action: libc::sigaction = unsafe { mem::zeroed() };
    (action.sa_sigaction, action.sa_flags) = (handler as usize, flags);
    unsafe { libc::sigfillset(&mut action.sa_mask) };
    assert_eq!(unsafe { libc::sigaction(signal, &action, ptr::null_mut()) }, 0);
}

pub fn timespec(duration: Duration) -> libc::timespec {
    libc::timespec { tv_sec: duration.as_secs() as i64, tv_nsec: duration.subsec_nanos().into() }
}

pub fn now(clock: libc::clockid_t) -> Duration {
    let mut time = timespec(Duration::ZERO);
    assert_eq!(unsafe { libc::clock_gettime(clock, &mut time) }, 0);
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}
