//! The tables of `docs/results/performance.md`. Each stands between two marks, with its origin, so a run can replace any of them.

use std::process::Command;
use std::{env, thread};

use crate::shell;
use crate::turns::{EVENTS, Effort};

const END: &str = "<!-- end -->";

/// Returns the page with another text between the marks of a benchmark.
pub(super) fn with_table(page: &str, name: &str, text: &str) -> Result<String, String> {
    let mark = format!("<!-- bench {name} -->");
    let parts = page.split_once(&mark).and_then(|(before, rest)| {
        let (_, after) = rest.split_once(END).filter(|(table, _)| !table.contains("<!-- bench"))?;
        Some((before, after))
    });
    let (before, after) = parts.ok_or_else(|| format!("the page lacks the marks `{mark}` and `{END}`"))?;
    Ok(format!("{before}{mark}\n{text}\n{END}{after}"))
}

/// Returns a line with the commit, the machine and the effort of this run.
pub(super) fn origin(Effort { events, rounds }: Effort) -> String {
    let git = |arguments: &[&str]| {
        let output = Command::new("git").args(arguments).current_dir(shell::root()).output().ok();
        output.filter(|git| git.status.success()).and_then(|git| String::from_utf8(git.stdout).ok())
    };
    let commit = git(&["rev-parse", "--short=8", "HEAD"]);
    // An earlier run may have changed the page.
    let changes = git(&["status", "--porcelain", "--", ":!docs"]).unwrap_or_default();
    let processors = shell::read("/proc/cpuinfo".as_ref()).unwrap_or_default();
    let model = processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
    format!(
        "*Commit {}{}, {} cores of {}, `--rounds {rounds}{}`*",
        commit.as_deref().map_or("unknown", str::trim),
        if changes.is_empty() { "" } else { " with changes" },
        thread::available_parallelism().map_or(1, usize::from),
        model.map_or(env::consts::ARCH, |(_, model)| model.trim()),
        if events == EVENTS { String::new() } else { format!(" --events {events}") },
    )
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;
    use crate::suite::Bench;

    #[test]
    fn page_has_a_place_for_each_table() {
        let page = shell::read(&shell::root().join(crate::report::PAGE)).expect("the page exists");
        for bench in Bench::value_variants() {
            with_table(&page, &bench.name(), "").expect("the page has the marks");
        }
    }

    #[test]
    fn other_tables_stay() {
        let page = |a: &str| format!("text\n<!-- bench a -->\n{a}\n{END}\n<!-- bench b -->\nold\n{END}\n");
        assert_eq!(with_table(&page("old"), "a", "new"), Ok(page("new")));
        assert!(with_table(&page("old"), "c", "new").is_err());
        assert!(with_table(&page("old").replacen(END, "", 1), "a", "new").is_err());
    }

    #[test]
    fn origin_names_the_commit_and_an_unusual_effort() {
        let origin = origin(Effort { events: 1_000, rounds: 1 });
        assert!(origin.starts_with("*Commit ") && origin.ends_with("`--rounds 1 --events 1000`*"), "{origin}");
        assert_eq!(origin.lines().count(), 1, "{origin}");
    }
}
