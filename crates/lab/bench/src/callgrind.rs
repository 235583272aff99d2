//! The instructions of a program, counted by valgrind's callgrind. Unlike times, they hardly depend on the machine.

use std::process::Command;

use crate::shell;

/// The layers of a run. The last one has all functions without a line of this project.
pub(crate) const LAYERS: [&str; 8] =
    ["engine", "network and queue", "disks", "hashes", "checkers", "cores", "adapters", "allocator and copies"];

/// Parts of paths, each with its index in [`LAYERS`]. The first match counts. Small helpers count for their callers.
const PATHS: [(&str, Option<usize>); 14] = [
    ("crates/sim/src/vocabulary/hash", Some(3)),
    ("crates/sim/src/vocabulary/", None),
    ("crates/sim/src/engine/network/", Some(1)),
    ("crates/sim/src/engine/queue/", Some(1)),
    ("crates/sim/src/engine/disk/", Some(2)),
    ("crates/sim/src/judge/", Some(4)),
    ("crates/sim/", Some(0)),
    ("crates/campaign/", Some(0)),
    ("crates/harness/oracle/", Some(4)),
    ("crates/systems/all-scenarios/src/store/checks/", Some(4)),
    ("crates/systems/raft-ring-scenarios/", Some(6)),
    ("crates/harness/adapters/", Some(6)),
    ("/rustc/", None),
    ("crates/", Some(5)),
];

/// Runs a command, and returns its instructions in each of the [`LAYERS`].
pub(crate) fn count(options: &[&str], command: &Command) -> Result<[u64; LAYERS.len()], String> {
    let path = shell::folder("callgrind")?.join("counts");
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--quiet", "--tool=callgrind", "--dump-instr=yes", "--compress-strings=no", "--compress-pos=no"]);
    valgrind.arg(format!("--callgrind-out-file={}", path.display())).args(options);
    shell::run(valgrind.arg(command.get_program()).args(command.get_args()))?;
    Ok(by_layer(&shell::read(&path)?))
}

/// One instruction: its address, the layer of its source file, and the number of its executions.
type Cost = (u64, Option<usize>, u64);

fn by_layer(profile: &str) -> [u64; LAYERS.len()] {
    let mut totals = [0; LAYERS.len()];
    let (mut function, mut of_function, mut layer) = (Vec::new(), None, None);
    let mut lines = profile.lines();
    while let Some(line) = lines.next() {
        match line.split_once('=') {
            Some(("fl", path)) => of_function = layer_of(path),
            Some(("fi" | "fe", path)) => layer = layer_of(path),
            Some(("fn", _)) => {
                add(&mut function, &mut totals);
                layer = of_function;
            }
            // The next line has the cost of the callee, which has lines of its own.
            Some(("calls", _)) => _ = lines.next(),
            Some(_) => {}
            None => function.extend(cost(line, layer)),
        }
    }
    add(&mut function, &mut totals);
    totals
}

fn layer_of(path: &str) -> Option<usize> {
    PATHS.iter().find(|(part, _)| path.contains(part)).and_then(|(_, layer)| *layer)
}

/// Parses a line such as `0x4a1b 57 1200`: address, line in the source, executions.
fn cost(line: &str, layer: Option<usize>) -> Option<Cost> {
    let mut words = line.strip_prefix("0x")?.split(' ');
    Some((u64::from_str_radix(words.next()?, 16).ok()?, layer, words.nth(1)?.parse().ok()?))
}

/// Takes out the costs of a function. Inlined code of other crates counts for the layer of the instruction before it.
fn add(function: &mut Vec<Cost>, totals: &mut [u64; LAYERS.len()]) {
    function.sort_unstable();
    let mut last = function.iter().find_map(|(_, layer, _)| *layer).unwrap_or(LAYERS.len() - 1);
    for (_, layer, executions) in function.drain(..) {
        last = layer.unwrap_or(last);
        totals[last] += executions;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inlined_code_counts_for_its_caller_and_callees_count_once() {
        let profile = "\
events: Ir
fl=/x/crates/raft/src/log.rs
fn=append
0x10 1 5
cfn=malloc
calls=1 0x90 0
0x14 1 700
fi=/x/crates/harness/oracle/src/by_node.rs
0x20 1 30
fi=/rustc/library/alloc/src/vec.rs
0x18 1 1
0x28 1 40
fl=malloc.c
fn=malloc
0x90 0 700
";
        assert_eq!(by_layer(profile), [0, 0, 0, 0, 70, 6, 0, 700]);
    }
}
