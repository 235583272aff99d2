//! The guides for servers, each followed in an empty directory. `GUIDE=compose` selects those with this part of a path.

use std::os::unix::fs::PermissionsExt;
use std::{env, fs};

use manual::followed::server_guides;
use manual::{Step, replaced, steps};
use tests::program::{Desk, root};

use crate::tutorial::read;
use crate::tutorial::sample::compare;

#[test]
#[expect(clippy::disallowed_methods, reason = "the variable selects guides, and changes no run")]
fn commands_of_the_guides_print_the_documented_output() {
    let part = env::var("GUIDE").unwrap_or_default();
    let selected = Vec::from_iter(server_guides().into_iter().filter(|guide| guide.contains(&part)));
    assert!(!selected.is_empty(), "no guide has `{part}` in its path");
    for guide in selected {
        println!("# {guide}");
        let desk = Desk::new(&guide.replace(".md", ""));
        steps(&guide).iter().for_each(|step| follow(&desk, step));
    }
}

fn follow(desk: &Desk, step: &Step) {
    match step {
        Step::Write { path, text } => {
            let mode = if text.starts_with("#!") { 0o755 } else { 0o644 };
            fs::set_permissions(desk.path.join(desk.write(path, text)), fs::Permissions::from_mode(mode))
                .expect("it exists");
        }
        Step::Edit { path, before, after } => {
            desk.write(path, &replaced(path, &read(&desk.path.join(path)), before, after));
        }
        Step::Run { command, sample } => {
            // Debian keeps the programs of PostgreSQL apart, and only its own Python has its packages.
            let path =
                "$(dirname \"$(command -v squall)\"):/usr/bin:/usr/sbin:$PATH$(printf :%s /usr/lib/postgresql/*/bin)";
            let ended =
                desk.paste(&format!("export SQUALL='{}' PATH=\"{path}\"; exec 2>&1; {command}", root().display()));
            println!("$ {command}\n{}", ended.stdout);
            let sample = sample.as_deref().unwrap_or_default();
            let shows_a_problem = sample.lines().any(|line| line.starts_with("FAIL ") || line.starts_with("sim: "));
            assert!(ended.exit == Some(0) || shows_a_problem, "{command} ends with {:?}", ended.exit);
            compare(sample, &ended.stdout);
        }
    }
}
