//! The files that each command reads and writes, so that [none replaces another](crate::environment::outputs).

use std::path::{Path, PathBuf};

use super::args::{Command, Fuzz, Handling, Merge};
use super::coverage;
use super::fuzz::report_pages;
use crate::environment::outputs::{self, Conflict, Form, Output, Refusal, is_plain, is_same_file, note_input};
use crate::environment::{Place, file};
use crate::expected::Expected;
use crate::scenario::Scenario;

impl Command {
    /// Checks the files that the command is going to write. Relative paths start in `directory`.
    ///
    /// # Errors
    /// If a file cannot be written, or would replace an input or another output.
    pub fn check_outputs(&self, directory: &Path, place: &Place, scenarios: &[Scenario]) -> Result<(), Refusal> {
        let named = |option, path: &Option<PathBuf>, form| {
            Vec::from_iter(path.iter().map(|path| Output { option, path: directory.join(path), form, is_named: true }))
        };
        let outputs = match self {
            Command::Fuzz(Fuzz { handling, .. }) | Command::Merge(Merge { handling, .. }) => {
                let Handling { json, junit, markdown, coverage, html, previous, out, .. } = handling;
                previous.iter().chain(out).for_each(|path| note_input(&directory.join(path)));
                let reports = [
                    named("--json", json, Form::Json),
                    named("--junit", junit, Form::Junit),
                    named("--markdown", markdown, Form::Markdown),
                    named(coverage::OPTION, coverage, Form::Lcov),
                ];
                let mut outputs = Vec::from_iter(reports.into_iter().flatten());
                outputs.iter().try_for_each(writable)?;
                let pages = html
                    .iter()
                    .flat_map(|html| report_pages(scenarios).map(move |page| directory.join(html).join(page)));
                outputs.extend(pages.map(|path| Output { option: "--html", path, form: Form::Page, is_named: false }));
                outputs
            }
            Command::Replay(replay) => named("--save", &replay.save, Form::Case),
            Command::Shrink(shrink) => named("--save", &shrink.save, Form::Case),
            Command::View(view) => named("--out", &view.out, Form::Page),
            _ => return Ok(()),
        };
        note_input(&place.corpus);
        self.inputs()
            .iter()
            .flat_map(|path| [place.resolve(path), directory.join(path)])
            .for_each(|path| note_input(&path));
        // The report of a merge has the form of a shard's, but no later merge could use it.
        let shards = if let Command::Merge(merge) = self { &merge.files[..] } else { &[] };
        let is_shard = |output: &&Output| shards.iter().any(|shard| is_same_file(&directory.join(shard), &output.path));
        outputs.iter().find(is_shard).map_or_else(|| outputs::check(&outputs), |output| output.refuse(Conflict::Shard))
    }
}

/// Checks before a campaign whether the file of an option can be written.
fn writable(output @ Output { path, .. }: &Output) -> Result<(), Refusal> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if path.is_dir() || !directory.is_dir() {
        return output.refuse(Conflict::Unwritable(Expected::new("a file in an existing directory").into()));
    }
    // A link or a device needs no draft beside it.
    let probed = if is_plain(path) { file::probe(path) } else { Ok(()) };
    probed.or_else(|error| output.refuse(Conflict::Unwritable(error)))
}
