//! The few gaps in the coverage of executables that are worth printing.
//!
//! Most of a server never runs in one scenario. A large function that is missing from a busy module is most likely a path of
//! the tested feature, such as a snapshot. So modules rank by their entered code, and their gaps by size.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{CodeCoverage, Executable, Function};

const EXECUTABLES_MAX: usize = 3;
const MODULES_MAX: usize = 8;
const NAMES_MAX: usize = 4;

/// The own functions of a module.
struct Module<'a> {
    name: &'a str,
    entered_count: usize,
    entered_blocks: u64,
    /// Names and sizes.
    missed: Vec<(&'a str, u64)>,
}

impl CodeCoverage {
    /// Returns the lines about each executable. A verbose summary has all executables and all entered modules.
    pub(crate) fn summary(&self, is_verbose: bool) -> Vec<String> {
        let [executables_max, modules_max] = if is_verbose { [usize::MAX; 2] } else { [EXECUTABLES_MAX, MODULES_MAX] };
        let mut ranked: Vec<_> = self.executables.iter().map(|(path, it)| (path, it, modules(it))).collect();
        // The user's own build has lines, and the shell of its start script has none.
        ranked.sort_by_key(|(_, executable, modules)| {
            Reverse((executable.has_lines, modules.iter().map(|module| module.entered_blocks).sum::<u64>()))
        });
        let mut lines = Vec::new();
        for (path, executable, modules) in ranked.iter().take(executables_max) {
            lines.push(format!("  {path}: {}", totals(executable, modules)));
            lines.extend(gaps(modules, modules_max));
        }
        if ranked.len() > executables_max {
            lines.push(format!("  and {} more; --verbose lists all files", ranked.len() - executables_max));
        }
        lines
    }
}

/// Returns the modules with own functions, the busiest first.
fn modules<'a>(executable: &'a Executable) -> Vec<Module<'a>> {
    let module = |(name, functions): (&'a String, &'a BTreeMap<String, Function>)| {
        let own = |entered| {
            let own = functions.iter().filter(move |(_, function)| function.own && function.entered == entered);
            own.map(|(name, function)| (name.as_str(), u64::from(function.blocks)))
        };
        Module {
            name: if name.is_empty() { "(global)" } else { name },
            entered_count: own(true).count(),
            entered_blocks: own(true).map(|(_, blocks)| blocks).sum(),
            missed: own(false).collect(),
        }
    };
    let mut modules: Vec<_> = executable.modules.iter().map(module).collect();
    modules.retain(|module| module.entered_count + module.missed.len() > 0);
    modules.sort_by_key(|module| Reverse(module.entered_blocks));
    modules
}

fn totals(executable: &Executable, modules: &[Module<'_>]) -> String {
    let entered: usize = modules.iter().map(|module| module.entered_count).sum();
    let missed: usize = modules.iter().map(|module| module.missed.len()).sum();
    let lines = if executable.has_lines { "" } else { "; no line tables" };
    match executable.modules.is_empty() {
        true => format!("no function names{lines}"),
        false => format!("entered {entered} of {} own functions{lines}", entered + missed),
    }
}

fn gaps(modules: &[Module<'_>], modules_max: usize) -> Vec<String> {
    let with_gaps = modules.iter().filter(|module| !module.missed.is_empty());
    let (entered, missed): (Vec<_>, Vec<_>) = with_gaps.partition(|module| module.entered_count > 0);
    let line =
        |module: &&Module<'_>| format!("    never entered in {}: {}", module.name, largest(module.missed.clone()));
    let mut lines: Vec<String> = entered.iter().take(modules_max).map(line).collect();
    if !missed.is_empty() {
        let sizes = missed.iter().map(|module| (module.name, module.missed.iter().map(|(_, blocks)| blocks).sum()));
        lines.push(format!("    modules never entered: {}", largest(sizes.collect())));
    }
    lines
}

fn largest(mut sizes: Vec<(&str, u64)>) -> String {
    sizes.sort_by_key(|(_, size)| Reverse(*size));
    let names = sizes.iter().take(NAMES_MAX).map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    if sizes.len() > NAMES_MAX { format!("{names} and {} more", sizes.len() - NAMES_MAX) } else { names }
}
