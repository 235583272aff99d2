//! Wrapper scripts, and the programs that only the `PATH` of their user has.

use crate::folder::{Ended, Folder};

const ADVICE: &str = "nodes do not inherit PATH, so use the full path, or set `env.PATH`";

/// Runs a script as a node. The user has a folder of tools, with a server and another `cat`.
fn run(folder: &Folder, script: &str, keys: &str, command: &str) -> Ended {
    folder.write("start.sh", script);
    folder.write("s.toml", format!("duration = '1s'\n[nodes.db]\ncommand = ['sh', 'start.sh']\n{keys}"));
    let install = "mkdir -p tools; printf '#!/bin/sh\nexec /bin/sleep 9999' > tools/server; chmod +x tools/*";
    folder.run(&format!("{install}; cp tools/server tools/cat; PATH=$PWD/tools:$PATH; squall {command} s.toml"))
}

#[test]
fn a_missing_program_of_the_user_is_explained() {
    let folder = Folder::with("");
    for script in ["exec server", "bash -c server", "env server", "timeout 9 server"] {
        run(&folder, script, "", "run").shows(1, &format!("/tools/server\"; {ADVICE}"));
    }
    run(&folder, "exec server", "", "fuzz --base 1 --seeds 1 --no-shrink").shows(1, ADVICE);
    assert!(!run(&folder, "exec nowhere", "", "run").shows(1, "not found").text.contains(ADVICE));
}

#[test]
fn a_failure_names_the_programs_that_the_user_has_replaced() {
    let folder = Folder::with("");
    run(&folder, "cat /absent", "", "run").shows(1, "/bin/cat\", and your PATH has").shows(1, "/tools/cat\"; nodes");
    assert!(!run(&folder, "/bin/cat /absent", "", "run").shows(1, "No such file").text.contains(ADVICE));
}

#[test]
fn the_advice_works() {
    let folder = Folder::with("");
    run(&folder, "exec server", &format!("env.PATH = '{}/tools'", folder.0.display()), "run").shows(0, "");
}
