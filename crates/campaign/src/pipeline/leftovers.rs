//! The provisional cases at the end of a campaign. One stays if no final case stands for it, because the report has ended before its seed.

use std::path::{Path, PathBuf};
use std::{fs, io};

use super::provisional::Provisional;
use super::{Findings, HandledFailure, Pipeline, ScenarioResult};
use crate::environment::progress::BRIEF;

impl Pipeline<'_> {
    /// Removes the files whose failures the reports have, and names the others.
    pub(super) fn clear_provisional(&self, provisional: &Provisional, findings: &Findings<'_>) {
        let finals: Vec<&Path> = findings.failures().filter_map(HandledFailure::path).collect();
        for ScenarioResult { scenario, report, failures, .. } in &findings.scenarios {
            // No line has named these files, and the corpus of a quick failure should not depend on the number of jobs.
            let moves =
                !self.goes_on(scenario) && failures.iter().any(HandledFailure::counts) && report.wall_time < BRIEF;
            let (scratch, mut kept) = (self.place.scratch.join(scenario.name()), Vec::new());
            for (key, path) in provisional.take(scenario.name()) {
                if finals.contains(&path.as_path()) || !path.exists() {
                    continue;
                }
                // A line has announced this trigger, and the final cases have others.
                let is_announced =
                    self.goes_on(scenario) && key.symptom().is_some() && path.starts_with(&self.directory);
                if !is_announced && report.failures.iter().any(|failed| failed.failure.key() == key) {
                    // An error is ignored, because a second case of one failure does no harm.
                    _ = fs::remove_file(path);
                } else {
                    let moved = moves.then(|| move_to(&scratch, &path).ok()).flatten();
                    kept.push(self.place.shown(&moved.unwrap_or(path)).display().to_string());
                }
            }
            if !kept.is_empty() {
                let (name, kept) = (scenario.name(), kept.join(", "));
                self.watchdog.progress().print(&format!(
                    "{name}: the results lack the failures of later seeds, whose cases are kept: {kept}"
                ));
            }
        }
    }
}

/// Moves a file to a folder, which may be on another file system.
fn move_to(folder: &Path, file: &Path) -> io::Result<PathBuf> {
    let moved = folder.join(file.file_name().unwrap_or_default());
    fs::create_dir_all(folder)?;
    fs::rename(file, &moved).or_else(|_| fs::copy(file, &moved).and_then(|_| fs::remove_file(file)))?;
    Ok(moved)
}
