//! The run of `replay`, with the output of `--trace` and `--logs`.

use std::io::{self, BufWriter, Stdout, Write};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;
use std::time::Duration;

use serde::Serialize;
use sim::{Case, FileNames, Outcome, Record, RunOptions, Seed};

use super::args::TraceForm;
use super::columns::Columns;
use crate::environment::threads::spawn_in;
use crate::errors::RunErrors;
use crate::inert::inert_json;
use crate::logs::LogFiles;
use crate::run::{RunError, Runs};
use crate::secrets::{json_without_values, without_values};
use crate::text::plain;

/// The format number of `--trace jsonl`.
const TRACE_FORMAT: u32 = 1;

/// The longest wait of a line. A thread of its own flushes, because the last lines before a call that hangs matter most.
const FLUSH_INTERVAL: Duration = Duration::from_millis(50);

/// The first line of `--trace jsonl`.
#[derive(Serialize)]
struct TraceHeading<'a> {
    format: u32,
    scenario: &'a str,
    seed: Seed,
}

pub(super) fn run(
    runs: &Runs<'_>,
    case: &Case,
    form: Option<TraceForm>,
    mut logs: Option<&mut LogFiles>,
) -> Result<(Outcome, RunErrors), RunError> {
    if form.is_none() && logs.is_none() {
        return runs.run_with_errors(case, RunOptions::default());
    }
    let (out, is_json) = (Output(Mutex::new(BufWriter::new(io::stdout()))), matches!(form, Some(TraceForm::Jsonl)));
    let (mut trace, mut last_event) = (form.map(|form| Trace::begin(form, case, &out)), 0);
    let mut observe = |record: &Record| {
        if !is_json && record.is_first() && record.event <= last_event {
            out.flush();
            eprintln!("sim: the run starts again, because it has found a spin loop");
            trace = form.map(|form| Trace::begin(form, case, &out));
            logs.iter_mut().for_each(|logs| logs.start_again());
        }
        last_event = record.event;
        logs.iter_mut().for_each(|logs| logs.observe(record));
        trace.iter_mut().for_each(|trace| trace.print(record));
    };
    // The format has one heading and each event once. So it waits for the last attempt of a run that can start again.
    out.flushing(|| match is_json {
        true => runs.run_with_errors(case, RunOptions { trace: Some(&mut observe), ..RunOptions::default() }),
        false => runs.run_live(case, &mut observe),
    })
}

/// The standard output with a buffer. Its users ignore a closed pipe, such as that of `head`, so the exit code stays correct.
struct Output(Mutex<BufWriter<Stdout>>);

impl Output {
    fn lock(&self) -> MutexGuard<'_, BufWriter<Stdout>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn flush(&self) {
        _ = self.lock().flush();
    }

    /// Flushes during the work, and after it.
    fn flushing<T>(&self, work: impl FnOnce() -> T) -> T {
        let result = thread::scope(|scope| {
            let (_working, ended) = mpsc::channel::<()>();
            spawn_in(scope, move || {
                while ended.recv_timeout(FLUSH_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                    self.flush();
                }
            });
            work()
        });
        self.flush();
        result
    }
}

/// The output of `--trace`.
struct Trace<'a> {
    form: TraceForm,
    columns: Option<Columns>,
    names: FileNames,
    out: &'a Output,
}

impl<'a> Trace<'a> {
    fn begin(form: TraceForm, case: &Case, out: &'a Output) -> Trace<'a> {
        if let TraceForm::Jsonl = form {
            let heading = TraceHeading { format: TRACE_FORMAT, scenario: &case.scenario, seed: case.seed };
            _ = writeln!(out.lock(), "{}", serde_json::to_string(&heading).expect("a heading is plain data"));
        }
        let columns = if let TraceForm::Columns = form { Columns::begin(case, &mut *out.lock()).ok() } else { None };
        Trace { form, columns, names: FileNames::default(), out }
    }

    fn print(&mut self, record: &Record) {
        let out = &mut *self.out.lock();
        _ = match (self.form, &mut self.columns) {
            (TraceForm::Jsonl, _) => {
                let json = serde_json::to_string(record).expect("a record is plain data");
                writeln!(out, "{}", inert_json(&json_without_values(&json)))
            }
            (_, Some(columns)) => columns.add(record, out),
            _ => writeln!(out, "{}", without_values(&plain(&self.names.line(record)))),
        };
    }
}
