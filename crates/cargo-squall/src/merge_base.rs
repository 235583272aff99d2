//! Runs cases on the merge base, to find out whether a change is to blame for a failure.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use crate::error::Error;
use crate::options::CargoOptions;
use crate::project::Project;
use crate::session::Session;
use crate::test::Output;
use crate::words::Words;
use campaign::cli::cases_of;
use campaign::cli::results::{Problem, Results, Verdict};

/// Returns the merge base of `HEAD` and a revision.
pub fn find(revision: &str, project: &Project) -> Result<String, Error> {
    git(&project.root, &["merge-base", "HEAD", revision])
        .map_err(|cause| Error::NoMergeBase { revision: revision.to_owned(), cause: Box::new(cause) })
}

/// Runs the new failures on the merge base too, and prints the differences. Their `campaign` has these arguments.
pub fn compare(report: &mut Results, session: &Session, commit: &str, options: &CargoOptions, campaign: &Words) {
    // Most changes pass. They need no build of the merge base.
    if report.problems.is_empty() && !report.failures().any(|(_, failure)| failure.counts()) {
        return;
    }
    report.failures().filter(|(_, failure)| failure.counts()).for_each(|(_, failure)| {
        failure.on_merge_base = Some(Verdict::Unknown);
    });
    report.problems.iter_mut().for_each(|problem| problem.on_merge_base = Some(Verdict::Unknown));
    match build(commit, &session.project, options) {
        Ok(base) => {
            judge_cases(report, &base, &session.project.root);
            repeat_campaigns(report, &base, campaign);
        }
        Err(error) => eprintln!("sim: the merge base: {error}"),
    }
    differences(report).iter().for_each(|line| eprintln!("sim: {}", campaign::plain(line)));
}

fn judge_cases(report: &mut Results, base: &Session, root: &Path) {
    for (scenario, failure) in report.failures().filter(|(_, failure)| failure.on_merge_base.is_some()) {
        // A new bug can have the symptom of an old one.
        let verdicts = cases_of(failure).map(|case| base.judge(scenario, &root.join(case), Some(failure)));
        let verdict = verdicts.reduce(|one, other| if one == Verdict::Fails { other } else { one });
        failure.on_merge_base = verdict.or(failure.on_merge_base);
    }
    for stored in report.stored_cases.iter_mut().filter(|stored| stored.failure.is_none()) {
        stored.fixed = base.judge(&stored.scenario, &root.join(&stored.case), None) == Verdict::Fails;
    }
}

/// Looks for the unknown failures and the problems in the same seeds. An older commit can refuse a case, for example because of a
/// new knob.
fn repeat_campaigns(report: &mut Results, base: &Session, campaign: &Words) {
    let is_unknown = |verdict: Option<Verdict>| verdict == Some(Verdict::Unknown);
    let unknown = report.failures().filter(|(_, failure)| is_unknown(failure.on_merge_base));
    let mut scenarios: BTreeSet<String> = unknown.map(|(scenario, _)| scenario.to_owned()).collect();
    scenarios.extend(report.problems.iter().map(|problem| problem.scenario.clone()));
    let words = campaign.clone().with("out", base.project.scratch.join("cases"));
    let mut seen = Results::default();
    for test in scenarios.iter().filter_map(|scenario| base.test(scenario)) {
        // Without results, the failures stay unknown.
        let _ = base.fuzz(test, &words, scenarios.len(), Output::Hidden, &mut seen);
    }
    for (scenario, failure) in report.failures().filter(|(_, failure)| is_unknown(failure.on_merge_base)) {
        if seen.failures().any(|(other, seen)| other == scenario && seen.is_like(failure)) {
            failure.on_merge_base = Some(Verdict::Fails);
        }
    }
    for problem in &mut report.problems {
        let is_same = |other: &Problem| (&other.scenario, &other.message) == (&problem.scenario, &problem.message);
        problem.on_merge_base = Some(match seen.problems.iter().any(is_same) {
            true => Verdict::Fails,
            false if seen.has(&problem.scenario) => Verdict::Passes,
            false => Verdict::Unknown,
        });
    }
}

/// Returns one line for each case with a difference or a failure.
fn differences(report: &mut Results) -> BTreeSet<String> {
    let fixed = report.stored_cases.iter().filter(|stored| stored.fixed);
    let mut lines: BTreeSet<String> = fixed.map(|stored| format!("fixed here: {}", stored.case)).collect();
    for Problem { scenario, message, on_merge_base, .. } in &report.problems {
        lines.extend(on_merge_base.map(|verdict| format!("{}: {scenario}: {message}", place(verdict))));
    }
    for (scenario, failure) in report.failures() {
        let Some(verdict) = failure.on_merge_base else { continue };
        let seed = || format!("{scenario}, seed {}", failure.seed);
        lines.insert(format!("{}: {}", place(verdict), failure.case.clone().unwrap_or_else(seed)));
    }
    lines
}

fn place(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Passes => "new here",
        Verdict::Fails => "already on the merge base",
        Verdict::Unknown => "unknown on the merge base",
    }
}

/// Builds the tests of a commit.
///
/// Its files go to a directory in `target`, with an index of their own. Neither the clone nor its list of worktrees changes.
fn build(commit: &str, project: &Project, options: &CargoOptions) -> Result<Session, Error> {
    eprintln!("sim: building the tests of the merge base {}", &commit[..commit.len().min(12)]);
    let repository = git(&project.root, &["rev-parse", "--absolute-git-dir"])?;
    let below_root = git(&project.root, &["rev-parse", "--show-prefix"])?;
    let files = project.scratch.join("merge-base");
    fs::create_dir_all(&files).map_err(|error| Error::file(&files, error))?;
    let mut checkout = Command::new("git");
    checkout.env("GIT_INDEX_FILE", project.scratch.join("merge-base.index")).current_dir(&files);
    checkout.arg("--git-dir").arg(repository).arg("--work-tree").arg(&files).args([
        "read-tree",
        "--reset",
        "-u",
        commit,
    ]);
    text_of(&mut checkout)?;
    // In a shared directory, cargo takes a package of one commit for that of the other: it tells packages apart by their path below
    // the workspace. CI caches keep the dependencies of a target directory only directly below that of the project.
    let target = project.scratch.with_file_name("squall-merge-base");
    let variables = vec![("CARGO_TARGET_DIR", target.clone()), ("CARGO_BUILD_BUILD_DIR", target)];
    Session::start(&files.join(below_root), &variables, options)
}

pub(crate) fn git(directory: &Path, arguments: &[&str]) -> Result<String, Error> {
    text_of(Command::new("git").args(arguments).current_dir(directory))
}

fn text_of(git: &mut Command) -> Result<String, Error> {
    let output = git.output().map_err(|error| Error::about("git", error))?;
    if !output.status.success() {
        return Err(Error::Git(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::Fake;

    const FAILURE: &str = r#"{"signature":"sim::panic","identity":"a.rs: #","seed":"0x1","case":"a.json","replay":"",
        "known":false,"message":"","hits":1}"#;

    fn report() -> String {
        let scenario = format!(r#"{{"name":"lock","seeds":5,"wall_ns":1,"failures":[{FAILURE}]}}"#);
        let problem = r#"{"scenario":"lock","exit":6,"message":"STALE b.json"}"#;
        format!(r#"{{"exit":1,"exit_otherwise":6,"problems":[{problem}],"scenarios":[{scenario}],"stored_cases":[]}}"#)
    }

    /// Returns the verdict of a fake merge base. It refuses the case, and ends its campaign with these commands.
    fn verdict(name: &str, campaign: &str) -> [Option<Verdict>; 2] {
        let commands = format!(
            "file=$(order | sed 's/.*\"--json=\\([^\"]*\\).*/\\1/')\ncase \"$(order)\" in\n\
             *Find*) printf 'lock\\tholds\\n' >> \"$(order | cut -d '\"' -f 4)\" ;;\n\
             *--signature=sim::panic*--identity=a.rs:*) exit 125 ;;\n*--bisect*) exit 1 ;;\n*) {campaign} ;;\nesac"
        );
        let fake = Fake::new(name, &commands);
        let base = Session::of(fake.project(), "cargo squall".to_owned()).expect("there is a test");
        let mut found: Results = serde_json::from_str(&report()).expect("a report");
        found.failures().for_each(|(_, failure)| failure.on_merge_base = Some(Verdict::Unknown));
        judge_cases(&mut found, &base, Path::new("/"));
        repeat_campaigns(&mut found, &base, &Words::new("fuzz"));
        let failure = found.failures().next().and_then(|(_, failure)| failure.on_merge_base);
        [failure, found.problems[0].on_merge_base]
    }

    #[test]
    fn result_is_old_if_the_same_seeds_show_it_on_the_merge_base() {
        let shows = |report: String| format!("echo '{report}' > $file; exit 1");
        let [fails, passes, unknown] = [Verdict::Fails, Verdict::Passes, Verdict::Unknown].map(Some);
        assert_eq!(verdict("same", &shows(report())), [fails, fails]);
        let other = report().replace("sim::panic", "lock::one_holder").replace("STALE", "UNDECIDED");
        assert_eq!(verdict("other", &shows(other)), [unknown, passes]);
        assert_eq!(verdict("dead", "kill -ABRT $$"), [unknown, unknown]);
    }
}
