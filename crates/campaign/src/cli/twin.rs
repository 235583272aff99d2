//! The command `twin` runs each seed in two processes and finds the first difference.
//!
//! Two runs in one process can agree by accident: they may share addresses, variables, and the random state of a
//! `HashMap`. Both processes trace the run and send a hash for every [`BLOCK`] records. If the hashes differ, the
//! parent asks both processes for the records of this block. So it finds the difference in the original runs, without
//! tracing them again.

mod side;

use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, ChildStdout, Stdio};

use sim::{Hex, Seed, Time};

use super::args::{Twin, WhichSeeds};
use super::handover::skip_to_marker;
use super::{CommandResult, Context, Exit, Program};
use crate::environment::{Base, date, shell_quoted};
use crate::quantity::Quantity;
use crate::scenario::{DIVERGENCE, Scenario};

/// The number of records in a block.
const BLOCK: usize = 1_024;

impl Context<'_> {
    pub(super) fn twin(&self, arguments: &Twin) -> CommandResult {
        let selected = self.select(&arguments.scenarios)?;
        let base = arguments.which.base.unwrap_or_else(Base::from_os);
        for scenario in selected {
            let mut pair = Pair::start(self.program, scenario.name(), base, arguments.which)?;
            match pair.compare() {
                Ok(Ok(Identical { seeds, events })) => {
                    print_line!(
                        "{}: {seeds} seeds, {} events: identical in both processes",
                        scenario.name(),
                        Quantity(events)
                    );
                }
                Ok(Err(difference)) => {
                    eprintln!("{}", self.report(scenario, &difference));
                    return Ok(Exit::Divergence);
                }
                Err(error) => {
                    eprintln!("sim: twin {}: one of the two processes ended: {error}", scenario.name());
                    return Ok(Exit::Bug);
                }
            }
        }
        Ok(Exit::Clean)
    }

    fn report(&self, scenario: &Scenario, difference: &Difference) -> String {
        let Difference { seed, event, time, lines: [first, second] } = difference;
        let (name, program) = (scenario.name(), self.program.name);
        let word = self.program.arguments(&shell_quoted(name.as_ref()));
        let date = date::command_prefix(&scenario.spec().expand(*seed, &sim::Expansion::default()));
        format!(
            "sim: FAILED {name}  {DIVERGENCE}  seed {seed}  at {time}  event {event}\n  \
             first difference between two processes with this seed:\n    \
             1: {first}\n    2: {second}\n  \
             replay: {date}{program} twin {word} --seed {seed}"
        )
    }
}

/// The totals of identical runs.
struct Identical {
    seeds: u64,
    events: u64,
}

/// The first difference between the two processes.
struct Difference {
    seed: Seed,
    event: u64,
    time: Time,
    lines: [String; 2],
}

/// Two processes that run the same seeds.
struct Pair([SideProcess; 2]);

struct SideProcess {
    child: Child,
    to: ChildStdin,
    from: BufReader<ChildStdout>,
}

impl Pair {
    fn start(program: Program<'_>, scenario: &str, base: Base, which: WhichSeeds) -> io::Result<Pair> {
        let start = |role: Option<&str>| -> io::Result<SideProcess> {
            let seeds = match which.seed {
                Some(seed) => format!("--seed {seed}"),
                None => format!("--base {base} --seeds {}", which.seeds),
            };
            let words: Vec<&str> = ["twin-side", scenario].into_iter().chain(seeds.split(' ')).chain(role).collect();
            let mut command = program.again(&words)?;
            let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
            let (to, from) = (child.stdin.take(), child.stdout.take());
            let (to, mut from) = (to.expect("it was piped"), BufReader::new(from.expect("it was piped")));
            if program.host.is_some() && !skip_to_marker(&mut from)? {
                return Err(io::Error::other("unexpected end of output"));
            }
            Ok(SideProcess { child, to, from })
        };
        Ok(Pair([start(None)?, start(Some("--follows"))?]))
    }

    fn compare(&mut self) -> io::Result<Result<Identical, Difference>> {
        let mut identical = Identical { seeds: 0, events: 0 };
        let mut seed = Hex(0);
        loop {
            let [first, second] = self.read_lines()?;
            let (kind, rest) = first.split_once(' ').unwrap_or((&first, ""));
            match (first == second, kind) {
                (true, "over") => return Ok(Ok(identical)),
                (true, "seed") => seed = rest.parse().map(Hex).unwrap_or_default(),
                (true, "learned") => self.pass_on()?,
                (true, "ended") => {
                    identical.seeds += 1;
                    identical.events += rest.split(' ').next().and_then(|events| events.parse().ok()).unwrap_or(0);
                }
                (true, _) => self.send("go")?,
                (false, _) => return self.difference(seed, [&first, &second]).map(Err),
            }
        }
    }

    fn read_lines(&mut self) -> io::Result<[String; 2]> {
        let mut lines = [String::new(), String::new()];
        for (side, line) in self.0.iter_mut().zip(&mut lines) {
            if side.from.read_line(line)? == 0 {
                return Err(io::Error::other("unexpected end of output"));
            }
            line.truncate(line.trim_end().len());
        }
        Ok(lines)
    }

    /// Passes a line of the first process to the second.
    fn pass_on(&mut self) -> io::Result<()> {
        let mut line = String::new();
        self.0[0].from.read_line(&mut line)?;
        writeln!(self.0[1].to, "{}", line.trim_end())
    }

    fn send(&mut self, word: &str) -> io::Result<()> {
        self.0.iter_mut().try_for_each(|side| writeln!(side.to, "{word}"))
    }

    fn difference(&mut self, seed: Seed, answers: [&str; 2]) -> io::Result<Difference> {
        let mut shown = [Vec::new(), Vec::new()];
        for ((side, answers), shown) in self.0.iter_mut().zip(answers).zip(&mut shown) {
            if answers.starts_with("block ") {
                *shown = side.request_records()?;
            }
        }
        let [first, second] = &shown;
        let longest = first.len().max(second.len());
        let differing = (0..longest).find(|index| first.get(*index) != second.get(*index));
        let line = |shown: &[side::RecordLine], index: usize, answers: &str| match shown.get(index) {
            Some(shown) => shown.line.clone(),
            None => format!("(no more events; the run {answers})"),
        };
        let place = differing.and_then(|index| first.get(index).or(second.get(index)));
        let index = differing.unwrap_or(longest);
        Ok(Difference {
            seed,
            event: place.map_or(0, |shown| shown.event),
            time: place.map_or(Time::ZERO, |shown| shown.time),
            lines: [line(first, index, answers[0]), line(second, index, answers[1])],
        })
    }
}

impl SideProcess {
    fn request_records(&mut self) -> io::Result<Vec<side::RecordLine>> {
        writeln!(self.to, "show")?;
        let mut shown = Vec::new();
        loop {
            let mut line = String::new();
            if self.from.read_line(&mut line)? == 0 || line.trim_end() == "shown" {
                return Ok(shown);
            }
            shown.extend(side::RecordLine::parse(line.trim_end()));
        }
    }
}

impl Drop for SideProcess {
    fn drop(&mut self) {
        // The process may have ended already. Killing it first keeps the wait short.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
