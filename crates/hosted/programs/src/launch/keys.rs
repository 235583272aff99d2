//! The keys of a scenario file behind a set-up. Only a node can tell that a program or a user is missing, because an image, a volume or an
//! earlier program may bring it.

use std::collections::BTreeMap;
use std::time::Duration;

use campaign::refuse_mistake;
use os::message::Subject;
use sim::Time;

use crate::diagnostics::ending::give_up;

/// Each key is a text such as `line 4: nodes.db.user`. A set-up in Rust has none.
#[derive(Clone, Debug, Default)]
pub struct SettingLocations {
    pub program: Option<String>,
    pub user: Option<String>,
    pub groups: Option<String>,
    pub folder: Option<String>,
    /// By their first words.
    pub jobs: BTreeMap<String, JobLocation>,
}

#[derive(Clone, Debug)]
pub struct JobLocation {
    key: String,
    /// The time for which its program may be missing.
    patience: Duration,
    missing_since: Option<Time>,
}

impl JobLocation {
    pub fn new(key: String, patience: Duration) -> JobLocation {
        JobLocation { key, patience, missing_since: None }
    }
}

impl SettingLocations {
    /// Ends the run, because something cannot start. It returns for a job that has no key, or whose program may still appear.
    pub(crate) fn refuse(&mut self, subject: &Subject, reason: &str, way_out: &str, now: Time) {
        let key = match subject {
            Subject::Program => &self.program,
            Subject::User => &self.user,
            Subject::Groups => &self.groups,
            Subject::Folder => &self.folder,
            Subject::Job(word) => {
                let Some(job) = self.jobs.get_mut(word) else { return };
                if now < *job.missing_since.get_or_insert(now) + job.patience {
                    return;
                }
                &Some(job.key.clone())
            }
        };
        match key {
            Some(key) => refuse_mistake(&format!("{key}: {reason}; {way_out}")),
            None => give_up(reason, way_out, ""),
        }
    }
}
