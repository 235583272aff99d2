//! The command `corpus prune` removes useless cases.

use super::super::{CommandResult, Context, Exit};
use crate::cli::Error;
use crate::corpus::prune::{Decision, decisions};
use crate::corpus::store::remove;
use crate::run::Runs;

impl Context<'_> {
    /// Removes useless cases with a reason, and lists those that need a decision by a person.
    pub(in crate::cli) fn corpus_prune(&self) -> CommandResult {
        let mut exit = Exit::Clean;
        let (mut removed, mut kept) = (0, 0);
        for scenario in self.scenarios {
            let name = scenario.name();
            let runs = Runs::new(scenario, &self.watchdog);
            let decisions = decisions(runs, &self.search()).map_err(|error| self.unlisted(name, error))?;
            for (path, decision) in decisions {
                let shown = self.place.shown(&path).display();
                match decision {
                    Decision::Keep => kept += 1,
                    Decision::Remove(reason) => {
                        remove(&path).map_err(|error| Error::about(&shown, error))?;
                        removed += 1;
                        print_line!("{shown}: removed, because {reason}");
                    }
                    Decision::Review(status) => {
                        let (reason, own) = super::obstacle(status);
                        eprintln!("sim: REVIEW {shown}: {reason}");
                        (kept, exit) = (kept + 1, exit.and(own));
                    }
                    Decision::Moved(_, again) if again.is_expected => {
                        kept += 1;
                        print_line!("{}; `corpus migrate` stores that run", again.origin());
                    }
                    Decision::Moved(runs, again) => (kept, exit) = (kept + 1, exit.and(self.offer(&runs, &again))),
                }
            }
        }
        print_line!("{removed} removed, {kept} kept in {}", self.place.corpus.display());
        Ok(exit.and(self.unclaimed()?))
    }
}
