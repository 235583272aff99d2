//! Starts the command after the warm-up, gives each period its delays, and records the tests.

use std::sync::Arc;
use std::time::Duration;

use campaign::RunRequest;
use campaign::parts::PartId;
use os::message::{Exit, Output, Stream};
use programs::host::exit::ExitVerdict;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::launch::setup::{BootSettings, Setup};
use programs::supervision::known;
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::sweep::end_variant;
use sim::{Io, Time};

use super::command::TestRunner;
use super::context::TestContext;
use super::record::{Ending, FailedTest, SharedRecord, TestRecord};
use super::schedule::Schedule;
use crate::runners::python::{FIRST_TRY, SELECTION, STARTS, UNITTEST_SHIM, install_plugins};
use crate::runners::selection::Selection;
use crate::runners::{OutputReader, RunnerEvent, TestStatus, first_name, go, listener, ruby};

/// A period hangs after this time, plus four times the longest one without delays. Most timeouts of tests and of TCP are shorter.
const HANG: Duration = Duration::from_secs(300);
const HANG_WITHOUT_DELAYS: Duration = Duration::from_secs(600);

/// The time in which Python prints its threads.
const DUMP: Duration = Duration::from_millis(100);

/// The label of the facts about tests. They bring the results into the digest.
const TEST_FACT: &str = "test";

/// The first boot only waits for the servers, and the second one runs the command.
pub fn boot(runner: &TestRunner, io: &Io<'_, Vocabulary>) -> (Setup, Option<Box<dyn Supervisor>>) {
    let TestContext { schedule, record } = TestContext::of(io.shared()).clone();
    // A run that learns a spin loop begins again.
    let is_partial = matches!(schedule.selection(), Some(Selection::Only(_)));
    *record.lock() = TestRecord { is_partial, ..TestRecord::default() };
    let TestRunner { executable, arguments, selecting, variables, folder, .. } = runner;
    let setup = Setup::new().env("PYTHONFAULTHANDLER", "1").env("CTEST_OUTPUT_ON_FAILURE", "1");
    let setup = ruby::install_plugin(setup.envs(variables).current_dir(folder), variables.get("RUBYOPT"));
    let setup = listener::install(setup, variables.get("NODE_OPTIONS"), arguments);
    let setup = setup.file(go::STARTER, go::STARTER_SCRIPT).file(UNITTEST_SHIM.0, UNITTEST_SHIM.1);
    let setup = install_plugins(setup, &[STARTS, FIRST_TRY, SELECTION], variables.get("PYTHONPATH").cloned());
    let mut setup = selecting.apply(schedule.selection(), arguments.clone(), setup);
    let (boot, stage) =
        (BootSettings::of(&mut setup), if io.incarnation() == 1 { Stage::Waiting } else { Stage::Starting });
    boot.executable = (stage == Stage::Starting).then(|| executable.clone());
    (boot.container.project, boot.container.cases) = (Some(folder.clone()), runner.cases.clone());
    boot.container.user = runner.is_root.then(|| "root".into());
    boot.container.runtime.has_init = true;
    let supervisor = TestSupervisor {
        is_plan_due: stage == Stage::Starting && schedule.starts_cold(),
        schedule,
        record,
        stage,
        reader: OutputReader::default(),
        has_names: false,
        calls: 0,
        period: 0,
        since: Time::ZERO,
        deadline: None,
    };
    (setup, Some(Box::new(supervisor)))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Waiting,
    /// The runner loads its tests, without delays.
    Starting,
    Testing,
    /// The threads have been asked for, and the run ends at this time.
    Dumping(Time),
    Done,
}

struct TestSupervisor {
    schedule: Arc<Schedule>,
    record: Arc<SharedRecord>,
    stage: Stage,
    reader: OutputReader,
    /// Whether the runner has named a test. Its dots then repeat the results.
    has_names: bool,
    is_plan_due: bool,
    /// The system calls since the last result, or since the start of the runner.
    calls: u64,
    /// The period of the present plan, and its beginning.
    period: usize,
    since: Time,
    deadline: Option<Time>,
}

impl TestSupervisor {
    fn leave_start(&mut self, record: &mut TestRecord) {
        record.has_left_start = true;
        self.calls = if self.stage == Stage::Starting { 0 } else { self.calls };
        self.is_plan_due |= self.stage == Stage::Starting;
    }

    fn end_period(&mut self, name: Option<String>, record: &mut TestRecord, now: Time) {
        record.longest = record.longest.max(now - std::mem::replace(&mut self.since, now));
        record.periods.push(name);
        record.calls.push(std::mem::take(&mut self.calls));
        record.running = None;
        self.is_plan_due = true;
    }

    fn take(&mut self, event: RunnerEvent, record: &mut TestRecord, io: &mut Io<'_, Vocabulary>) {
        match event {
            RunnerEvent::Start(name) => {
                self.has_names |= name.is_some();
                record.started.extend(name.clone());
                (record.running, record.has_told_start) = (name, record.has_told_start || record.periods.is_empty());
                self.leave_start(record);
            }
            RunnerEvent::End { name, status, excused } => {
                self.has_names = true;
                record.passed += usize::from(status == TestStatus::Passed);
                if let Some(name) = &name {
                    self.take_result(name, status, record, io);
                }
                // Node.js reports the tests that it skips while another one runs.
                if status != TestStatus::Other || name.is_none() {
                    record.has_left_start |= !record.periods.is_empty();
                    self.end_period(name, record, io.now());
                }
                record.failed.retain(|test| !excused.contains(&test.name));
            }
            RunnerEvent::Details(name) => {
                let is_own = |test: &&mut FailedTest| test.name == name || first_name(&test.name) == name;
                match record.failed.iter_mut().rfind(is_own) {
                    Some(test) => test.line = record.lines.len() - 1,
                    // Rust also reports the tests that have passed, on request.
                    None if record.ended.contains(&PartId::of_name(&name)) => {}
                    None => self.take_result(&name, TestStatus::Failed, record, io),
                }
            }
            RunnerEvent::Group => _ = record.failed.pop_if(|test| Some(&test.line) == record.event_lines.last()),
            RunnerEvent::Retry(name) => {
                if !record.has_failed(&name) {
                    self.take_result(&name, TestStatus::Failed, record, io);
                }
                record.note_retry(&name);
            }
        }
    }

    fn take_result(&mut self, name: &str, status: TestStatus, record: &mut TestRecord, io: &mut Io<'_, Vocabulary>) {
        let (id, Schedule { test, ends_at_failure, .. }) = (PartId::of_name(name), &*self.schedule);
        record.ended.insert(id);
        record.names_passes |= status == TestStatus::Passed;
        match status {
            TestStatus::Passed => record.note_retry(first_name(name)),
            TestStatus::Failed => record.failed.push(FailedTest {
                name: name.to_owned(),
                time: io.run_time(),
                period: self.period,
                line: record.lines.len() - 1,
                is_retried: false,
            }),
            TestStatus::Other => _ = record.skipped.insert(id),
        }
        let word = ["passed", "failed", "skipped"][status as usize];
        state(TEST_FACT, id.number(), format_args!("has {word} the test `{name}`"), io);
        if *test == Some(id) && (status != TestStatus::Failed || *ends_at_failure) {
            self.end(Ending::Early, record, io);
        }
    }

    fn end(&mut self, ending: Ending, record: &mut TestRecord, io: &mut Io<'_, Vocabulary>) {
        record.ending.get_or_insert(ending);
        record.longest = record.longest.max(io.now() - self.since);
        if std::mem::replace(&mut self.stage, Stage::Done) != Stage::Done {
            end_variant(io);
        }
    }

    fn time_for_period(&self) -> Duration {
        self.schedule.calm.as_ref().map_or(HANG_WITHOUT_DELAYS, |calm| HANG + 4 * calm.longest)
    }
}

impl Supervisor for TestSupervisor {
    fn needs_lines_at_once(&self) -> bool {
        true
    }

    fn seed_of_tests(&self) -> Option<u64> {
        (self.stage != Stage::Waiting).then_some(self.schedule.boot_seed)
    }

    fn is_spared(&self) -> bool {
        true
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_calls(&mut self, calls: u32) {
        self.calls += u64::from(calls);
    }

    fn on_output(&mut self, output: &Output, io: &Io<'_, Vocabulary>) {
        let shared = Arc::clone(&self.record);
        let record = &mut *shared.lock();
        match output {
            Output::Delayed(delayed) => record.delays.push((self.period, **delayed)),
            Output::Scheduled => _ = record.active.insert(self.period),
            Output::Disk(_) => record.has_written = true,
            Output::Absent(feature) => record.absent.push((self.period, feature.clone())),
            Output::OutsideName(name) => record.absent.push((self.period, format!("the host {name}"))),
            Output::Concurrent { is_early } => {
                record.is_concurrent = true;
                // A runner that will tell of its start may have threads of its own before that.
                if !is_early && self.schedule.calm.as_ref().is_none_or(|calm| !calm.has_told_start) {
                    self.leave_start(record);
                }
            }
            Output::Stacks(stacks) if record.stacks.is_none() => {
                record.stacks = Some((stacks.clone(), record.lines.len()));
                self.stage = Stage::Dumping(io.now() + DUMP);
            }
            // unittest and a quiet Rust print a dot for each test.
            Output::Print(_, text) if !self.has_names && matches!(text[..], [b'.' | b'E' | b'F' | b's']) => {
                record.passed += usize::from(text[..] == *b".");
                self.end_period(None, record, io.now());
            }
            _ => {}
        }
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        RunRequest::of(io.shared()).last_lines.iter().for_each(|last| last.push(line));
        let (shared, line) = (Arc::clone(&self.record), campaign::plain(line));
        let record = &mut *shared.lock();
        let event = self.reader.read(&line).filter(|_| matches!(self.stage, Stage::Starting | Stage::Testing));
        record.print(line);
        (record.has_counted_none, record.obedience) = (self.reader.has_counted_none(), self.reader.obedience());
        (record.counted, record.summaries) = (self.reader.counted(), self.reader.summaries);
        if let Some(event) = event {
            let position = (event != RunnerEvent::Group).then_some(record.lines.len() - 1);
            self.take(event, record, io);
            record.event_lines.extend(position);
        }
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        let ending = if exit.code == 0 { Ending::Succeeded } else { Ending::Failed(exit.reason.clone()) };
        if matches!(self.stage, Stage::Starting | Stage::Testing) {
            state(TEST_FACT, 0, format_args!("ran the command, which {}", exit.reason), io);
        }
        self.record.lock().is_killed = exit.code > 128;
        self.end(ending, &mut Arc::clone(&self.record).lock(), io);
        ExitVerdict::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let hangs_at = self.since + self.time_for_period();
        self.deadline = None;
        match self.stage {
            Stage::Waiting if io.is_warming_up() => self.deadline = Some(io.now() + POLL),
            Stage::Waiting => {
                sim::delay_restart(io, Duration::ZERO);
                return Some(SupervisorAction::Restart("the tests start".into()));
            }
            Stage::Starting | Stage::Testing if std::mem::take(&mut self.is_plan_due) => {
                (self.stage, self.period) = (Stage::Testing, self.record.lock().periods.len());
                return Some(SupervisorAction::Delay(Box::new(self.schedule.plan(self.period))));
            }
            Stage::Starting | Stage::Testing if io.now() < hangs_at => self.deadline = Some(hangs_at),
            Stage::Starting | Stage::Testing => {
                self.record.lock().ending = Some(Ending::Hung(self.time_for_period()));
                // The wait is no measure of a period.
                (self.stage, self.since) = (Stage::Dumping(io.now() + DUMP), io.now());
                return Some(SupervisorAction::ShowThreads);
            }
            Stage::Dumping(until) if io.now() < until => self.deadline = Some(until),
            Stage::Dumping(_) => self.end(Ending::Early, &mut Arc::clone(&self.record).lock(), io),
            Stage::Done => {}
        }
        None
    }

    fn deadline(&self) -> Option<Time> {
        self.deadline
    }
}
