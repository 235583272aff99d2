//! Sets up an application in its checkout, with the servers to which it connects.
//!
//! Each run shows one missing thing, such as a server or its database, which is added for the next run.
//!
//! | module | holds |
//! |---|---|
//! | here | the runs, and the report |
//! | `draft` | the scenario so far, and its text |
//! | `watch` | what one run shows |

mod draft;
mod watch;

use std::path::PathBuf;

use campaign::{plain, shell_quoted};

use self::draft::ApplicationDraft;
use self::watch::Sightings;
use super::{create, refuse_existing};
use crate::error::{Error, InitError};

/// Each of four servers takes two runs, the port one, and the last one shows that all works.
const RUNS_MAX: usize = 12;

/// The arguments of `squall init` that concern an application.
pub(super) struct Application<'a> {
    pub(super) file: Option<PathBuf>,
    pub(super) words: &'a [String],
    pub(super) migration: Option<&'a str>,
    pub(super) suite: Option<&'a str>,
}

impl Application<'_> {
    /// Writes the scenario, and returns the report. Returns none for a program that needs no other server, unless it has a migration or a suite.
    pub(super) fn write(self) -> Result<Option<Vec<String>>, Error> {
        let is_certain = self.migration.or(self.suite).is_some();
        let mut draft = ApplicationDraft::new(&self);
        if is_certain {
            refuse_existing(&draft.path)?;
            draft.check_recording()?;
        }
        let mut seen = Sightings::default();
        for _ in 0..RUNS_MAX {
            seen = match draft.file() {
                Ok(file) => Sightings::of(file, draft.clone()),
                Err(_) if !is_certain && draft.servers.is_empty() => return Ok(None),
                Err(error) => return Err(error),
            };
            if !seen.add_to(&mut draft) {
                break;
            }
        }
        if !is_certain && draft.servers.is_empty() {
            return Ok(None);
        }
        let mut report = draft.findings();
        report.extend(seen.warnings().chain(draft.warnings.clone()).map(|it| format!("warning: {it}")));
        let Some(port) = draft.port else {
            let failure = seen
                .failure
                .as_ref()
                .map_or("listens on no port".into(), |it| format!("does not start: {}", plain(it)));
            report.extend(seen.log().map(|line| format!("log:     {line}")));
            return Err(Error::new(InitError::Boot { program: "the application".into(), failure, clues: report }));
        };
        refuse_existing(&draft.path)?;
        create(&draft.path, &draft.text())?;
        let path = shell_quoted(&draft.path);
        report.extend(seen.failure.iter().map(|it| format!("warning: the scenario fails without faults: {it}")));
        report.push(format!("wrote:   {}", draft.path.display()));
        report.push("agents:  `squall skill` prints a skill for a coding agent".into());
        report.push(match (&seen.failure, self.suite) {
            (Some(_), _) => format!("next:    `squall run {path}`"),
            (None, Some(_)) => format!("next:    `squall fuzz {path} --quick`"),
            (None, None) => format!(
                "next:    use http://localhost:{port} in a browser, save the requests as load.har, then `squall fuzz {path} --quick --suite load.har`"
            ),
        });
        Ok(Some(report))
    }
}
