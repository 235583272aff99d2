//! The start of `cargo xtask`. It runs the scenarios of Raft and the ring itself, so that the first campaign builds only the core.
//! Any other command goes to the package `xtask`, which cargo builds on request.

use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::process::{self, ExitCode};

use campaign::Scenario;
use campaign::cli::{self, Command, Exit};

/// Each run builds and drops a whole cluster. The allocator of glibc would take a tenth of a campaign for that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// No scenario outside of the core begins with one of these, so a glob such as `raft*` needs no other program.
const PREFIXES: [&str; 2] = ["raft", "ring"];

fn main() -> ExitCode {
    #[expect(clippy::disallowed_methods, reason = "only the alias `xtask-edit` sets it, and any text is valid")]
    let program = env::var("XTASK_PROGRAM_NAME").unwrap_or_else(|_| "cargo xtask".to_owned());
    let (arguments, scenarios) = (Vec::from_iter(env::args_os().skip(1)), raft_ring_scenarios::registry());
    match cli::parse_arguments(&program, &scenarios, arguments.iter().cloned()) {
        Ok(command) if is_of_core(&command, &scenarios) => command.run(&program, &scenarios).into(),
        Err(error) if arguments.first().is_some_and(|word| cli::is_command(word)) => cli::refuse(&error).into(),
        _ => run_full_program(&arguments),
    }
}

/// Whether a command needs only these scenarios.
fn is_of_core(command: &Command, scenarios: &[Scenario]) -> bool {
    let is_own = |name: &str| {
        PREFIXES.iter().any(|prefix| name.starts_with(prefix)) || scenarios.iter().any(|it| it.name() == name)
    };
    let is_own_case = |path: &Path| campaign::read_case(path).is_ok_and(|stored| is_own(&stored.case.scenario));
    match (command, command.scenarios(), command.inputs()) {
        // A bundle holds the full program, and that also merges the shards.
        (Command::Campaign(_), ..) => false,
        // `twin` starts its own program again.
        (Command::TwinSide(_), ..) => true,
        (Command::Fuzz(_), [], _) => !command.is_shard(),
        (_, [], []) => false,
        (_, names, cases) => names.iter().all(|name| is_own(name)) && cases.iter().all(|path| is_own_case(path)),
    }
}

fn run_full_program(arguments: &[OsString]) -> ExitCode {
    let mut cargo = process::Command::new(env!("CARGO"));
    cargo.args(["run", "--manifest-path", concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml"), "--"]).args(arguments);
    // A signal for this process must reach the campaign.
    #[cfg(unix)]
    let ended: std::io::Result<process::ExitStatus> = Err(std::os::unix::process::CommandExt::exec(&mut cargo));
    #[cfg(not(unix))]
    let ended = cargo.status();
    let code = ended.inspect_err(|error| eprintln!("sim: cargo: {error}")).ok().and_then(|status| status.code());
    code.and_then(|code| u8::try_from(code).ok()).map_or(Exit::Bug.into(), ExitCode::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn core_takes_the_default_campaign_and_each_command_that_names_only_its_scenarios() {
        let released = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/cases");
        let scenarios = raft_ring_scenarios::registry();
        for (line, expected) in [
            ("fuzz --time 5m", true),
            ("fuzz raft* kv canary", true),
            ("twin ring/narrow", true),
            ("replay --scenario kv/leases --seed 1", true),
            ("replay CASES/canary.json", true),
            ("replay CASES/store.json", false),
            ("fuzz *", false),
            ("fuzz kv*", false),
            ("fuzz raft paxos", false),
            ("fuzz --seeds 9 --base 1 --shard 1/2 --json 1.json", false),
            ("campaign scripts raft --seeds 9 --shards 2", false),
            ("corpus check", false),
            ("list", false),
        ] {
            let words = line.split(' ').map(|word| word.replace("CASES", released).into());
            let command = cli::parse_arguments("xtask", &scenarios, words).expect("the line is valid");
            assert_eq!(is_of_core(&command, &scenarios), expected, "{line}");
        }
    }
}
