//! Names the stored cases that no test runs, as after a scenario is renamed or deleted.
//!
//! No test can be sure of that, because it does not see the scenarios of other tests. So these cases fail no test.
//! `cargo squall corpus check` knows all scenarios, and does fail.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::{Mutex, OnceLock, PoisonError};

use super::mentions::{self, Mention};
use crate::corpus;
use crate::environment::Place;
use crate::inert::inert;

/// The scenarios that a test of this process has checked, or has warned of.
static SETTLED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

thread_local! {
    static PENDING: RefCell<Warnings> = const { RefCell::new(Warnings(Vec::new())) };
}

/// Lines with their scenarios. They wait for the end of their test, which may still check such a scenario.
struct Warnings(Vec<(String, String)>);

/// A directory of cases whose scenario no source declares.
struct Undeclared {
    scenario: String,
    cases: usize,
    finders: BTreeSet<String>,
    /// Whether it has a case of a scenario in Rust, and no source can give its name.
    is_gone: bool,
}

/// Notes that a test begins to check this scenario. If the check fails, the test warns of nothing, because it skips its later checks.
pub(super) fn claim(scenario: &str) {
    SETTLED.lock().unwrap_or_else(PoisonError::into_inner).insert(scenario.to_owned());
    PENDING.with_borrow_mut(|pending| pending.0.clear());
}

/// Lets this thread name the unclaimed cases when it ends. `finder` is what the cases of its test record.
pub(super) fn warn_at_end(place: &Place, scenario: &str, finder: Option<&str>) {
    static UNDECLARED: OnceLock<Vec<Undeclared>> = OnceLock::new();
    let undeclared = UNDECLARED.get_or_init(|| Undeclared::all(place, scenario));
    let warnings = undeclared.iter().filter_map(|it| Some((it.scenario.clone(), it.warning(place, finder)?)));
    PENDING.with_borrow_mut(|pending| pending.0.extend(warnings));
}

impl Undeclared {
    /// Lists all but the directory of one scenario. So a project with only that scenario reads no source.
    fn all(place: &Place, checked: &str) -> Vec<Undeclared> {
        let mut directories: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
        for path in corpus::list_all(&place.corpus).unwrap_or_default() {
            let directory = path.parent().and_then(|directory| directory.strip_prefix(&place.corpus).ok());
            let name = directory.map(|directory| directory.to_string_lossy().replace('\\', "/"));
            directories.entry(name.unwrap_or_default()).or_default().push(path);
        }
        directories.retain(|name, _| !name.is_empty() && name != checked);
        let mentions = mentions::search(&place.root, directories.keys().map(String::as_str));
        let undeclared = mentions.into_iter().filter(|(_, mention)| *mention < Mention::Declared);
        undeclared.map(|(scenario, mention)| Undeclared::of(scenario, &directories[scenario], mention)).collect()
    }

    fn of(scenario: &str, paths: &[PathBuf], mention: Mention) -> Undeclared {
        let (mut finders, mut is_of_rust) = (BTreeSet::new(), false);
        for path in paths {
            let Ok(stored) = corpus::read(path) else { continue };
            // The case of a scenario file has its command. If it is too old for that, it has the versions of executables.
            is_of_rust |=
                stored.command.is_none() && (stored.files.versions.is_empty() || !corpus::has_older_format(path));
            finders.extend(stored.found.map(|found| found.by));
        }
        let is_gone = is_of_rust && mention == Mention::None;
        Undeclared { scenario: scenario.to_owned(), cases: paths.len(), finders, is_gone }
    }

    fn warning(&self, place: &Place, finder: Option<&str>) -> Option<String> {
        let Undeclared { scenario, cases, .. } = self;
        let reason = match finder.filter(|finder| self.finders.contains(*finder)) {
            Some(finder) => format!("{finder} no longer checks the scenario `{scenario}`"),
            None if self.is_gone => format!("no Rust source names the scenario `{scenario}`"),
            None => return None,
        };
        let directory = place.shown(&place.corpus).join(scenario);
        let never = if *cases == 1 { "1 case never runs".to_owned() } else { format!("{cases} cases never run") };
        Some(inert(&format!(
            "sim: warning: {}: {reason}, so {never}\n  \
             if you have renamed the scenario, rename this directory, and replace the name within its cases; otherwise delete it\n",
            directory.display()
        )))
    }
}

impl Drop for Warnings {
    fn drop(&mut self) {
        for (scenario, line) in self.0.drain(..) {
            if SETTLED.lock().unwrap_or_else(PoisonError::into_inner).insert(scenario) {
                // Test runners hide the output of `eprintln!` if the test passes.
                let _ = io::stderr().write_all(line.as_bytes());
            }
        }
    }
}
