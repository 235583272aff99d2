//! One of the two processes. It runs the seeds with a trace and sends a hash for each block of records.
//!
//! | output | answer |
//! |---|---|
//! | `seed N`: a seed begins | |
//! | `learned`, with executables; the first process adds a line with what it has learned | to the second process: that line |
//! | `block COUNT HASH` | `go`, or `show` |
//! | after `show`: a line for each record, then `shown` | |
//! | `ended EVENTS DIGEST …`: the result of the run | |
//! | `over` | |

use std::hash::{Hash, Hasher};
use std::io::{self, BufRead, Write};

use sim::{ContentHasher, Expansion, Learned, Outcome, Record, Seed, Time};

use super::BLOCK;
use crate::cli::args::{TwinSeeds, WhichSeeds};
use crate::cli::{CommandResult, Context, Error, Exit};
use crate::environment::threads::end_with_parent;
use crate::run::{Runs, boots};

/// One record, as sent to the parent.
#[derive(PartialEq, Eq)]
pub(super) struct RecordLine {
    pub(super) event: u64,
    pub(super) time: Time,
    pub(super) line: String,
}

impl RecordLine {
    /// Parses the output of [`write_record`].
    pub(super) fn parse(text: &str) -> Option<RecordLine> {
        let mut parts = text.splitn(3, ' ');
        let event = parts.next()?.parse().ok()?;
        let time = Time::from_nanos(parts.next()?.parse().ok()?);
        Some(RecordLine { event, time, line: parts.next()?.trim().to_owned() })
    }
}

impl Context<'_> {
    pub(in crate::cli) fn twin_side(&self, arguments: &TwinSeeds) -> CommandResult {
        end_with_parent();
        let scenario = self.scenario(&arguments.scenario)?;
        let runs = Runs::new(scenario, &self.watchdog);
        let learns = scenario.spec().has_executables;
        let cases = seeds(&arguments.which, scenario.spec())?
            .into_iter()
            .map(|seed| scenario.expand(seed, &Expansion::default()));
        let mut cases =
            cases.map(|case| ((learns && !arguments.follows).then(|| runs.run_recorded(&case)), case)).peekable();
        while let Some((recorded, mut case)) = cases.next() {
            let seed = case.seed;
            println!("seed {}", seed.0);
            let mut block = Vec::with_capacity(BLOCK);
            let mut add = |record: &Record| {
                block.push(record.clone());
                if block.len() == BLOCK {
                    compare(&mut block);
                }
            };
            let outcome = if let Some(recorded) = recorded {
                recorded.map(|(outcome, records)| {
                    send_learned(&outcome);
                    // Runs the next seed while the other process runs this one.
                    cases.peek();
                    records.iter().for_each(add);
                    outcome
                })
            } else {
                case.learned.extend(&learns.then(receive_learned).unwrap_or_default());
                runs.run_traced(&case, &mut add)
            };
            let outcome = outcome.map_err(|error| Error::about(format!("{}  seed {seed}", scenario.name()), error))?;
            compare(&mut block);
            println!("{}", ended(&outcome));
        }
        println!("over");
        Ok(Exit::Clean)
    }
}

fn seeds(which: &WhichSeeds, spec: &sim::Spec) -> Result<Vec<Seed>, Error> {
    match (which.seed, which.base) {
        (Some(seed), _) => Ok(vec![seed]),
        (None, Some(base)) => Ok((0..which.seeds.get()).map(|index| boots::seed(base, spec, index)).collect()),
        (None, None) => Err(Error::expected("twin-side", "--seed or --base")),
    }
}

fn send_learned(outcome: &Outcome) {
    println!("learned\n{}", serde_json::json!(outcome.learned));
}

fn receive_learned() -> Learned {
    println!("learned");
    let line = io::stdin().lines().next().and_then(Result::ok);
    line.and_then(|line| serde_json::from_str(&line).ok()).unwrap_or_default()
}

fn ended(outcome: &Outcome) -> String {
    let Outcome { events, digest, end, .. } = outcome;
    format!("ended {events} {digest} {}", format!("{end:?}").replace('\n', " "))
}

/// Sends the hash of the block, and its records if the parent asks for them. Clears the block.
fn compare(block: &mut Vec<Record>) {
    let mut hasher = HashedText::default();
    for record in &*block {
        use std::fmt::Write as _;
        write!(hasher, "{record}\n{}", record.digest).expect("a hash takes any text");
    }
    println!("block {} {:016x}", block.len(), hasher.0.finish());
    let mut answer = String::new();
    match io::stdin().lock().read_line(&mut answer) {
        Ok(1..) if answer.trim_end() == "go" => block.clear(),
        Ok(1..) => {
            let mut out = io::stdout().lock();
            // Ignore errors: the parent may have ended.
            let _ = block
                .iter()
                .try_for_each(|record| write_record(&mut out, record))
                .and_then(|()| writeln!(out, "shown"));
            block.clear();
        }
        Ok(0) | Err(_) => std::process::exit(Exit::Clean as i32),
    }
}

fn write_record(out: &mut dyn Write, record: &Record) -> io::Result<()> {
    let line = record.to_string().replace('\n', " ");
    writeln!(out, "{} {} {line} [{}]", record.event, record.time.as_nanos(), record.digest)
}

/// A hasher for formatted text.
#[derive(Default)]
struct HashedText(ContentHasher);

impl std::fmt::Write for HashedText {
    fn write_str(&mut self, text: &str) -> std::fmt::Result {
        text.hash(&mut self.0);
        Ok(())
    }
}
