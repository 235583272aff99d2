//! The scenario `ledger`, whose node keeps one record: the command line, or `check()` without arguments.
//!
//! `MODEL` is `ext4`, `posix` or `default`; without it, the scenario declares none. `NAMES` adds files with these names, parted by
//! commas. `BUGS` lists the bugs:
//!
//! | bug | the node |
//! |---|---|
//! | `name` | syncs the record, but not the directory |
//! | `data` | does not sync the record |
//! | `halves` | overwrites two pages without a sync, and takes different ones for a lost record |
//! | `other` | does so too, but panics with another message |
//! | `restart` | cannot restart at all |

use std::env;
use std::process::ExitCode;

use raft_ring_scenarios::canary::{Election, Message};
use sim::{AllReturn, CRASH_MODEL, CrashModel, DiskError, FaultKind, Io, NodeId, Process, Refusal, Request, Time};

const RECORD: &[u8] = b"paid";
const PAGE_LEN: usize = 4_096;

#[expect(clippy::disallowed_methods, reason = "the variables stand for changes of the code")]
fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

fn has(bug: &str) -> bool {
    variable("BUGS").contains(bug)
}

pub(super) fn main() -> ExitCode {
    let others = FaultKind::ALL.into_iter().filter(|kind| ![FaultKind::Crash, FaultKind::UnsyncedLoss].contains(kind));
    let scenario = campaign::scenario::<Keeper>("ledger").nodes(1..=1).survival(AllReturn);
    let scenario = others.fold(scenario, |scenario, kind| scenario.without(kind));
    let scenario = match variable("MODEL").as_str() {
        "ext4" => scenario.crash_model(CrashModel::Ext4),
        "posix" => scenario.crash_model(CrashModel::Posix),
        "default" => scenario.knob(CRASH_MODEL, 0..=0),
        _ => scenario,
    };
    if env::args_os().len() == 1 {
        scenario.check();
        return ExitCode::SUCCESS;
    }
    campaign::cli::main("ledger", &[scenario.build()], env::args_os().skip(1))
}

struct Keeper {
    /// The sync after which the node believes its record to be durable.
    awaited: Option<Request>,
}

impl Process for Keeper {
    type Protocol = Election;

    fn boot(io: &mut Io<'_, Election>) -> Result<Keeper, Refusal> {
        if !io.has_new_disk() {
            recover(io);
            return Ok(Keeper { awaited: None });
        }
        variable("NAMES").split_terminator(',').for_each(|name| io.install(name, name.as_bytes()));
        for (name, len) in [("promise", 1), ("boots", 1), ("pages", 2 * PAGE_LEN)] {
            io.install(name, &vec![0; len]);
        }
        let [record, promise] = ["record", "promise"].map(|name| io.open(name));
        if !has("name") {
            io.sync_directory();
        }
        io.write(record, 0, RECORD);
        Ok(Keeper { awaited: Some(io.sync(if has("data") { promise } else { record })) })
    }

    fn on_disk(&mut self, request: Request, _: Result<(), DiskError>, io: &mut Io<'_, Election>) {
        if self.awaited == Some(request) {
            let [promise, pages] = ["promise", "pages"].map(|name| io.open(name));
            io.write(promise, 0, &[1]);
            io.sync(promise);
            io.write(pages, 0, &[1; 2 * PAGE_LEN]);
        }
    }

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Io<'_, Election>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Election>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

/// Checks the files, and changes one of them.
fn recover(io: &mut Io<'_, Election>) {
    let (first, second) = io.surviving("pages").split_at(PAGE_LEN);
    let is_lost = io.surviving("promise") == [1] && io.surviving("record") != RECORD;
    assert!(!has("restart"), "the node cannot restart");
    assert!(!has("other") || first == second, "the pages differ");
    assert!(!is_lost && (!has("halves") || first == second), "the record is lost");
    let boots = io.open("boots");
    io.write(boots, 0, &[io.incarnation() as u8]);
    io.sync(boots);
}
