//! `squall run` prints the output of each process under its name, and then what has worked.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::sync::Arc;

use applications::suite::SUITE_FACT;
use campaign::{Clues, Exit, inert};
use os::message::{Call, JobId, JobOutput, Output, Stream, signal_text};
use parking_lot::Mutex;
use programs::diagnostics::streams::LineBuffers;
use programs::host::listener::{OutputEvent, OutputListener};
use programs::launch::layout::ClusterLayout;
use programs::supervision::startup::READY;
use sim::{
    CLIENT_ATTEMPTS, CLIENT_CONTACTS, Case, Class, Event, HALTED, NOT_SIMULATED, NodeId, OPERATOR_FACT, Obstacle,
    Outcome, PlanEvent, ProcessEvent, Record, Remark, Seed, Time,
};

use super::CalmRun;
use crate::file::ScenarioFile;
use crate::model::OperatorAction;
use crate::runtime::operator::{CANCELLED, FIRST_JOB};
use crate::runtime::properties::CHECK_PASSED;

/// A JVM has dozens of threads.
const THREADS_MAX: usize = 12;

impl ScenarioFile {
    /// Carries out `squall run`. As with [`build`](Self::build), a copy of this program never returns from this call.
    pub fn run_aloud(self, seed: Seed, traces_calls: bool) -> Exit {
        let has_model = self.description.workload().is_some();
        let layout = &self.description.layout;
        let console = Arc::new(Mutex::new(Console::new(layout.clone())));
        let shared = Arc::clone(&console);
        let watch = move |id, time, event: OutputEvent<'_>| shared.lock().show(id, time, event);
        let mut summary = RunSummary {
            layout: layout.clone(),
            actions: self.description.actions.iter().map(OperatorAction::goal).collect(),
            notes: self.description.notes.clone(),
            ..RunSummary::default()
        };
        let CalmRun { case, outcome } =
            self.run_calmly(seed, OutputListener { traces_calls, watch: Box::new(watch) }, &mut |record| {
                summary.observe(record)
            });
        let mut console = console.lock();
        console.flush_all(outcome.time);
        if outcome.violation().is_some_and(|violation| violation.signature == HALTED) {
            return Exit::Interrupted;
        }
        if let Some(mistake) = outcome.violation().and_then(sim::Finding::mistake) {
            eprintln!("sim: {}", shown(&mistake.to_string()));
            return Exit::Usage;
        }
        summary.answers = std::mem::take(&mut console.answers);
        summary.pages = std::mem::take(&mut console.learned);
        summary.print(&case, &outcome, has_model)
    }
}

struct Console {
    layout: ClusterLayout,
    width: usize,
    begun: BTreeMap<NodeId, LineBuffers>,
    of_jobs: BTreeMap<(NodeId, JobId), LineBuffers>,
    /// The number of the clients' lines on stdout, by their first word.
    answers: BTreeMap<String, u64>,
    /// What the warm-up has learned of pages and servers.
    learned: Vec<String>,
    /// Whether stdout has lost its reader, such as `head`.
    is_closed: bool,
    has_warned: bool,
}

impl Console {
    fn new(layout: ClusterLayout) -> Console {
        let width =
            (1..=*layout.nodes().end()).map(|number| layout.host_name(NodeId::node(number)).len()).fold(3, usize::max);
        Console {
            layout,
            width,
            begun: BTreeMap::new(),
            of_jobs: BTreeMap::new(),
            answers: BTreeMap::new(),
            learned: Vec::new(),
            is_closed: false,
            has_warned: false,
        }
    }

    fn show(&mut self, id: NodeId, time: Time, event: OutputEvent<'_>) {
        match event {
            OutputEvent::Boot(1) if self.begun.contains_key(&id) => {
                eprintln!("sim: the run starts again, because it has found a spin loop");
                (self.begun, self.answers) = ([(id, LineBuffers::default())].into(), BTreeMap::new());
                self.learned.clear();
            }
            OutputEvent::Learned { sentence, .. } => self.learned.push(sentence.to_owned()),
            OutputEvent::Boot(_) => self.flush(id, time),
            OutputEvent::Input(text) => self.print(id, time, '<', text.trim_end()),
            OutputEvent::Output(Output::Print(stream, text)) => {
                let mut begun = self.begun.remove(&id).unwrap_or_default();
                begun.split(*stream, text, |line| {
                    if id.is_client() && *stream == Stream::Stdout {
                        *self.answers.entry(line.split_whitespace().next().unwrap_or_default().into()).or_default() +=
                            1;
                    }
                    self.print(id, time, '|', line);
                });
                self.begun.insert(id, begun);
            }
            OutputEvent::Output(Output::Job(job, output)) if *job >= FIRST_JOB => {
                let mut begun = self.of_jobs.remove(&(id, *job)).unwrap_or_default();
                match output {
                    JobOutput::Print(stream, text) => {
                        begun.split(*stream, text, |line| self.print(id, time, '>', line))
                    }
                    JobOutput::Exited(_) => begun.flush(|_, line| self.print(id, time, '>', line)),
                }
                self.of_jobs.insert((id, *job), begun);
            }
            OutputEvent::Output(Output::Call(call)) => self.print(id, time, ':', &describe(call)),
            OutputEvent::Output(Output::Exited(exit)) => {
                self.flush(id, time);
                self.print(id, time, '-', &exit.reason);
            }
            OutputEvent::Output(Output::ChildKilled { id: child, name, signal }) => {
                self.print(
                    id,
                    time,
                    '-',
                    &format!("the child process {child} {name:?} was killed by {}", signal_text(*signal)),
                );
            }
            OutputEvent::Write(path, true) if !std::mem::replace(&mut self.has_warned, true) => {
                self.print(
                    id,
                    time,
                    '-',
                    &format!("writes among real files, at {path:?}: hide that directory with the key `folders`"),
                );
            }
            OutputEvent::Hint(hint) => self.print(id, time, '-', hint),
            OutputEvent::Output(_) | OutputEvent::Write(..) | OutputEvent::Hidden(_) => {}
        }
        if self.is_closed {
            sim::halt();
        }
    }

    fn flush(&mut self, id: NodeId, time: Time) {
        self.begun
            .insert(id, LineBuffers::default())
            .unwrap_or_default()
            .flush(|_, line| self.print(id, time, '|', line));
    }

    fn flush_all(&mut self, time: Time) {
        Vec::from_iter(self.begun.keys().copied()).into_iter().for_each(|id| self.flush(id, time));
    }

    fn print(&mut self, id: NodeId, time: Time, mark: char, line: &str) {
        let (time, name, width) = (time.to_string(), self.layout.host_name(id), self.width);
        self.is_closed |= writeln!(io::stdout(), "{time:>8} {name:width$} {mark} {}", shown(line)).is_err();
    }
}

fn describe(Call { thread, text, result, .. }: &Call) -> String {
    match result {
        Some(Ok(value)) => format!("[{thread}] {text} = {value}"),
        Some(Err(error)) => format!("[{thread}] {text} = -1 {error}"),
        None => format!("[{thread}] {text} <unfinished>"),
    }
}

#[derive(Default)]
struct RunSummary {
    layout: ClusterLayout,
    /// The time at which each node first got ready.
    ready: BTreeMap<NodeId, Option<Time>>,
    answers: BTreeMap<String, u64>,
    threads: Vec<String>,
    /// What the operator has done.
    operations: Vec<String>,
    /// What the default traffic has learned.
    pages: Vec<String>,
    /// What the suite has done, and what the scenario has got by default.
    suite: Vec<String>,
    notes: Vec<String>,
    /// The goal of each action.
    actions: Vec<&'static str>,
    clues: Clues,
}

impl RunSummary {
    fn observe(&mut self, record: &Record) {
        self.clues.observe(record);
        if let Event::Plan(PlanEvent::Struck { item, withheld: Some(reason), .. }) = &record.what {
            self.operations.push(format!("cannot do `{item}`: {reason}"));
        }
        let Some(id) = record.node else { return };
        match &record.what {
            Event::Fact(fact) if fact.label == OPERATOR_FACT => {
                self.operations.push(format!("{} {}", self.layout.host_name(id), fact.fact))
            }
            Event::Fact(fact) if fact.label == SUITE_FACT => self.suite.push(fact.fact.clone()),
            _ if id.is_client() => {}
            Event::Process(ProcessEvent::Booted { .. }) => _ = self.ready.entry(id).or_default(),
            Event::Fact(fact) if fact.label == READY => {
                _ = self.ready.entry(id).or_default().get_or_insert(record.time)
            }
            Event::Remark(Remark::ThreadWaits { text: thread }) => {
                self.threads.push(format!("{}: {thread}", self.layout.host_name(id)));
            }
            _ => {}
        }
    }

    fn print(&self, case: &Case, outcome: &Outcome, has_model: bool) -> Exit {
        let row = |title: &str, text: &str| eprintln!("  {title:9} {}", shown(text));
        let reached = |label| outcome.reached.get(label).copied().unwrap_or(0);
        let counted = |label| outcome.counts.get(label).copied().unwrap_or(0);
        eprintln!("\nsim: {} of virtual time, without faults", outcome.time);
        let nodes = self.ready.iter().map(|(id, ready)| {
            format!(
                "{} ({id}) {}",
                self.layout.host_name(*id),
                ready.map_or("never".into(), |time| format!("at {time}"))
            )
        });
        row("ready:", &Vec::from_iter(nodes).join(" · "));
        let (asked, (tries, contacts)) = (counted("invoked"), (reached(CLIENT_ATTEMPTS), reached(CLIENT_CONTACTS)));
        let [ok, rejected] = ["ok", "rejected"].map(|word| self.answers.get(word).copied().unwrap_or(0));
        if has_model {
            row(
                "answered:",
                &format!(
                    "{ok} of {asked} operations; {rejected} rejected, {} unknown",
                    asked.saturating_sub(ok + rejected)
                ),
            );
        } else if tries > 0 {
            row("answered:", &format!("{} of {tries} connections and datagrams of the clients", contacts.min(tries)));
        }
        self.pages.iter().for_each(|page| row("traffic:", page));
        self.suite.iter().for_each(|line| row("suite:", line));
        self.notes.iter().for_each(|note| row("assumed:", note));
        self.operations.iter().for_each(|operation| row("operator:", operation));
        if counted(CHECK_PASSED) > 0 {
            row("check:", "passed");
        }
        let (mut absent, mut limits, mut outside) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
        for (id, obstacle) in &outcome.caveats.obstacles {
            match obstacle {
                Obstacle::Absent(_) => _ = absent.insert(obstacle.to_string()),
                Obstacle::Limit { .. } => _ = limits.insert(obstacle.to_string()),
                _ => outside.push(format!("{} looked up {obstacle}", self.layout.host_name(*id))),
            }
        }
        for (title, names) in [("absent:", absent), ("limits:", limits)] {
            if !names.is_empty() {
                row(title, &Vec::from_iter(names).join(", "));
            }
        }
        for lookup in outside {
            row("outside:", &format!("{lookup}, which does not exist here; a stub service can take that name"));
        }
        outcome.caveats.warnings.iter().for_each(|text| row("warning:", text));
        self.threads.iter().take(THREADS_MAX).for_each(|thread| row("waits:", thread));

        let (exit, verdict) = match outcome.violation() {
            Some(limit) if limit.signature == NOT_SIMULATED => {
                (Exit::Bug, format!("a limit of the harness: {}", limit.message()))
            }
            Some(violation) => {
                let exit =
                    if matches!(violation.class, Class::Safety | Class::Panic) { Exit::Safety } else { Exit::Liveness };
                (exit, format!("FAILED {}: {}", violation.signature, violation.message()))
            }
            None if tries > 0 && contacts == 0 => (Exit::Missed, "no client has reached a node".into()),
            None if self.actions.iter().any(|goal| reached(goal) == 0) => {
                (Exit::Missed, "an action did not succeed".into())
            }
            None if reached(CANCELLED) > 0 => {
                (Exit::Missed, "the test commands did not all end within `recover_within`".into())
            }
            None => (Exit::Clean, "all properties hold".into()),
        };
        if exit != Exit::Clean {
            self.clues.lines(case, &verdict).iter().for_each(|(title, text)| row(title, text));
        }
        eprintln!("sim: {}", Vec::from_iter(verdict.lines().map(shown)).join("\n  "));
        exit
    }
}

/// Returns a program's text without control characters and secrets.
fn shown(text: &str) -> String {
    inert(&campaign::plain(text))
}
