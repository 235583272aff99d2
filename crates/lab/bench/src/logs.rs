//! Histories of one register with known verdicts, as logs of Jepsen. The tests of `cargo xtask history` use this file too.

use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

/// The variable that names a folder with the histories of other projects.
const VARIABLE: &str = "SQUALL_HISTORIES";

/// A history with its verdict.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Log {
    pub(crate) name: String,
    pub(crate) text: String,
    pub(crate) is_linearizable: bool,
    pub(crate) operations: usize,
}

/// Returns the histories of the folder that [`VARIABLE`] names, or none if it is not set.
#[expect(clippy::disallowed_methods, reason = "the variable selects test data, and no run reads it")]
pub(crate) fn recorded() -> Result<Vec<Log>, String> {
    let Some(folder) = env::var_os(VARIABLE) else { return Ok(Vec::new()) };
    read_folder(Path::new(&folder)).map_err(|reason| format!("{VARIABLE}: {reason}"))
}

/// Reads the logs that `porcupine/index.tsv` lists. After a heading, each line has a file, its verdict and its number of operations.
pub(crate) fn read_folder(folder: &Path) -> Result<Vec<Log>, String> {
    let folder = folder.join("porcupine");
    let read = |path: &Path| fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()));
    let index = folder.join("index.tsv");
    let log = |line: &str| {
        let invalid =
            || format!("{}: expected a file, a verdict and a number of operations, received `{line}`", index.display());
        let cells: Vec<&str> = line.split('\t').collect();
        let [name, verdict @ ("linearizable" | "NOT_linearizable"), operations, ..] = cells[..] else {
            return Err(invalid());
        };
        let operations = operations.parse().map_err(|_| invalid())?;
        let text = read(&folder.join(name))?;
        Ok(Log { name: name.to_owned(), text, is_linearizable: verdict == "linearizable", operations })
    };
    let logs: Vec<Log> = read(&index)?.lines().skip(1).map(log).collect::<Result<_, _>>()?;
    if logs.is_empty() {
        return Err(format!("{}: expected at least one history, received none", index.display()));
    }
    Ok(logs)
}

/// Returns histories in pairs: a linearizable one, and the same with forged answers.
///
/// Clients use a real register, so the order of their effects explains the first history of a pair.
pub(crate) fn generated() -> Vec<Log> {
    let pair = |(seed, (name, probes)): (u64, &(&str, &[Probe]))| {
        [true, false].map(|is_linearizable| Log {
            name: format!("{seed}-{}.log", if is_linearizable { "honest" } else { name }),
            text: Run::new(seed).log(probes, !is_linearizable),
            is_linearizable,
            operations: OPERATIONS + probes.len(),
        })
    };
    (0..12).zip(FORGERIES.iter().cycle()).flat_map(pair).collect()
}

const CLIENTS: usize = 5;
/// The operations of these clients together.
const OPERATIONS: usize = 80;
/// They write only the values below this one.
const VALUES: u64 = 5;

/// An operation of one more client, and the answer that it gets in a forged history.
type Probe = (Operation, Answer);

/// No order explains these answers, whatever the other clients do: they write neither `nil` nor 7.
const FORGERIES: [(&str, &[Probe]); 4] = {
    use {Answer::*, Operation::*};
    [
        ("stale-read", &[(Write(7), Done), (Write(8), Done), (Read, Found(Some(7)))]),
        ("lost-write", &[(Write(7), Done), (Read, Found(None))]),
        ("two-swaps", &[(Write(7), Done), (Swap(7, 8), Done), (Swap(7, 9), Done)]),
        ("early-read", &[(Read, Found(Some(7))), (Write(7), Done)]),
    ]
};

#[derive(Clone, Copy)]
enum Operation {
    Read,
    Write(u64),
    Swap(u64, u64),
}

#[derive(Clone, Copy)]
enum Answer {
    Found(Option<u64>),
    Done,
    Refused,
    TimedOut,
}

/// The progress of a client with its operation.
#[derive(Clone, Copy)]
enum Stage {
    Idle,
    Invoked(Operation),
    Applied(Operation, Answer),
}

struct Run {
    random: u64,
    register: Option<u64>,
    text: String,
}

impl Run {
    fn new(seed: u64) -> Run {
        Run { random: seed, register: None, text: String::new() }
    }

    /// Lets random clients take one step at a time, until all operations have ended. The probes begin in the middle.
    fn log(mut self, probes: &[Probe], forges: bool) -> String {
        // Each client has its number in the log. The last one sends the probes.
        let mut clients: Vec<(usize, Stage)> = (0..=CLIENTS).map(|number| (number, Stage::Idle)).collect();
        // The operations that timed out before their effect. They take effect later, or never.
        let mut late = Vec::new();
        let (mut left, mut probed) = (OPERATIONS, 0);
        while left > 0 || probed < probes.len() || clients.iter().any(|(_, stage)| !matches!(stage, Stage::Idle)) {
            if self.below(50) == 0 {
                late.pop().into_iter().for_each(|operation| _ = self.apply(operation));
            }
            let client = self.below(CLIENTS as u64 + 1) as usize;
            let is_prober = client == CLIENTS;
            let times_out = !is_prober && self.below(16) == 0;
            let (number, stage) = &mut clients[client];
            *stage = match *stage {
                Stage::Idle if is_prober && left < OPERATIONS / 2 && probed < probes.len() => {
                    self.invoke(*number, probes[probed].0)
                }
                Stage::Idle if !is_prober && left > 0 => {
                    left -= 1;
                    let (from, to) = (self.below(VALUES), self.below(VALUES));
                    let operation =
                        [Operation::Read, Operation::Write(to), Operation::Swap(from, to)][self.below(3) as usize];
                    self.invoke(*number, operation)
                }
                Stage::Idle => Stage::Idle,
                Stage::Invoked(operation) | Stage::Applied(operation, _) if times_out => {
                    if let Stage::Invoked(_) = stage {
                        late.push(operation);
                    }
                    self.answer(*number, operation, Answer::TimedOut);
                    // As in Jepsen, the client continues under a new number.
                    *number += CLIENTS + 1;
                    Stage::Idle
                }
                Stage::Invoked(operation) => Stage::Applied(operation, self.apply(operation)),
                Stage::Applied(operation, answer) => {
                    self.answer(*number, operation, if is_prober && forges { probes[probed].1 } else { answer });
                    probed += usize::from(is_prober);
                    Stage::Idle
                }
            };
        }
        self.text
    }

    fn apply(&mut self, operation: Operation) -> Answer {
        match operation {
            Operation::Read => Answer::Found(self.register),
            Operation::Swap(from, _) if self.register != Some(from) => Answer::Refused,
            Operation::Write(value) | Operation::Swap(_, value) => {
                self.register = Some(value);
                Answer::Done
            }
        }
    }

    fn invoke(&mut self, client: usize, operation: Operation) -> Stage {
        self.line(client, "invoke", operation, None);
        Stage::Invoked(operation)
    }

    fn answer(&mut self, client: usize, operation: Operation, answer: Answer) {
        let (kind, value) = match (answer, operation) {
            (Answer::Found(value), _) => ("ok", value.map(|value| value.to_string())),
            (Answer::Done, _) => ("ok", None),
            (Answer::Refused, _) => ("fail", None),
            (Answer::TimedOut, Operation::Read) => ("fail", Some(":timed-out".to_owned())),
            (Answer::TimedOut, _) => ("info", Some(":timed-out".to_owned())),
        };
        self.line(client, kind, operation, value);
    }

    /// Logs an event. Without a value, it repeats the argument of the operation.
    fn line(&mut self, client: usize, kind: &str, operation: Operation, value: Option<String>) {
        let (name, argument) = match operation {
            Operation::Read => ("read", "nil".to_owned()),
            Operation::Write(value) => ("write", value.to_string()),
            Operation::Swap(from, to) => ("cas", format!("[{from} {to}]")),
        };
        _ = writeln!(self.text, "INFO  jepsen.util - {client}\t:{kind}\t:{name}\t{}", value.unwrap_or(argument));
    }

    /// Draws a number with Knuth's linear congruential generator. Only its high bits are good.
    fn below(&mut self, end: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) % end
    }
}
