//! What the manual lists about calls.

use super::row::{Area, Row, Support};
use super::table::AREAS;
use crate::linux::kernel::error::EPERM;
use crate::linux::kernel::options;
use crate::linux::kernel::unsupported::LIMITS;

/// The flags and operations that programs only probe.
const ABSENT_FLAGS: [&str; 3] = ["FALLOC_FL_COLLAPSE_RANGE", "PR_GET_AUXV", "RWF_NOWAIT"];

/// What the simulated Linux does, and what it does not.
#[derive(Debug)]
pub struct Manual {
    /// The rows of a table in Markdown: an area, a level of support, and its calls.
    pub calls: String,
    /// The uses of simulated calls that end a run.
    pub refused_uses: Vec<String>,
    /// The flags and socket options that get the error of a kernel without them.
    pub absent_options: Vec<String>,
}

/// Lists the support of all calls.
pub fn manual() -> Manual {
    let absent = options::ABSENT.map(|(_, option)| option).into_iter().chain(ABSENT_FLAGS);
    Manual {
        calls: AREAS.iter().flat_map(lines).collect(),
        refused_uses: LIMITS.iter().map(|(limit, ..)| (*limit).to_owned()).collect(),
        absent_options: absent.map(str::to_owned).collect(),
    }
}

fn lines(area: &Area) -> impl Iterator<Item = String> {
    let mut levels: Vec<(String, Vec<&str>)> = Vec::new();
    for Row { calls, linked, loaded, .. } in area.rows {
        let level = match (word(*linked), word(*loaded)) {
            (linked, loaded) if linked == loaded => linked.to_owned(),
            (linked, loaded) => format!("linked: {linked}; executable: {loaded}"),
        };
        let names = calls.iter().map(|(_, name)| *name);
        match levels.iter_mut().find(|(known, _)| *known == level) {
            Some((_, known)) => known.extend(names),
            None => levels.push((level, names.collect())),
        }
    }
    let headings = [area.name].into_iter().chain(std::iter::repeat(""));
    headings
        .zip(levels)
        .map(|(heading, (level, names))| format!("| {heading} | {level} | `{}` |\n", names.join("`, `")))
}

fn word(support: Support) -> &'static str {
    match support {
        Support::Simulated(..)
        | Support::Immediate(_)
        | Support::Passed
        | Support::Loaded(_)
        | Support::ByArguments(_) => "works",
        Support::Absent(EPERM) => "denied",
        Support::Declined | Support::Absent(_) => "absent",
        Support::Refused(_) => "refused",
    }
}
