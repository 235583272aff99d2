//! The command `view` writes a page that shows one run.

use std::path::PathBuf;

use super::args::{BRANCHES, View as Arguments};
use super::{CommandResult, Context, Error, Exit, jobs};
use crate::run::Runs;
use crate::run::branches::Search;
use crate::stored::StoredCase;
use crate::view;

impl Context<'_> {
    pub(super) fn view(&self, arguments: &Arguments) -> CommandResult {
        let which = &arguments.which;
        let (stored, scenario) = self.case("view", which)?;
        let replay = self.replay_command(which, &stored.case).to_string();
        let runs = Runs::new(scenario, &self.watchdog);
        let why = arguments.why.then(|| Search { branches: BRANCHES.get(), jobs: jobs(None), time: None });
        let (page, outcome) =
            view::page(&runs, &stored, &replay, why).map_err(|error| Error::about(which.name(), error))?;
        let path = arguments.out.as_ref().map_or_else(|| self.page_path(&stored), |path| self.program.path(path));
        view::write(&path, &page).map_err(|error| Error::io(&path, error))?;
        print_line!("{} shows a run of {} events", self.place.shown(&path).display(), outcome.events);
        if !arguments.no_open && open::that_detached(&path).is_err() {
            eprintln!("sim: no browser can be started here: open the file yourself");
        }
        Ok(Exit::Clean)
    }

    /// The default file for the page of a case.
    fn page_path(&self, stored: &StoredCase) -> PathBuf {
        self.place.scratch.with_file_name("pages").join(view::file_name(&stored.case))
    }
}
