//! What the boot of an unknown server shows: its ports, and the folders that it writes or misses.

use std::collections::BTreeSet;
use std::mem;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use os::message::Output;
use sim::{HALTED, Hex, Time};

use crate::diagnostics::ending::after_line;
use crate::diagnostics::streams::Streams;
use crate::host::listener::{OutputEvent, OutputListener};
use crate::scenario_file::ScenarioFile;

/// The time for the first port.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);

/// The time for the next one. Many servers open a port for their peers first, and that for clients after an election.
const AFTERMATH: Duration = Duration::from_secs(10);

/// The ports that Linux gives to a socket without a wish.
pub(super) const EPHEMERAL: RangeInclusive<u16> = 32_768..=60_999;

#[derive(Default)]
pub(super) struct Survey {
    /// Each address in the order of time, and whether it is one of TCP.
    pub(super) sockets: Vec<(SocketAddr, bool)>,
    /// The files and folders that the server has created, but not all of them.
    pub(super) created: BTreeSet<String>,
    /// The real folders with data in which it has written.
    pub(super) real_data: BTreeSet<String>,
    /// The paths that its calls have not found.
    pub(super) missing: BTreeSet<String>,
    /// Those of them that it has tried to enter.
    pub(super) missing_folders: BTreeSet<String>,
    /// Why it is of no use, as a sentence without its subject.
    pub(super) failure: Option<String>,
    begun: Streams,
    last_line: Option<String>,
    ends_at: Option<Time>,
}

impl Survey {
    /// Boots the only node of a scenario that lasts for [`PATIENCE`].
    pub(super) fn of(file: ScenarioFile) -> Survey {
        let survey = Arc::new(Mutex::new(Survey::default()));
        let shared = Arc::clone(&survey);
        let watch = move |_, time, event: OutputEvent<'_>| {
            shared.lock().unwrap_or_else(PoisonError::into_inner).note(time, event)
        };
        let (_, outcome) =
            file.run_calmly(Hex(1), OutputListener { traces_calls: true, watch: Box::new(watch) }, &mut |_| ());
        let mut survey = mem::take(&mut *survey.lock().unwrap_or_else(PoisonError::into_inner));
        survey.begun.flush(|_, line| survey.last_line = Some(line.to_owned()));
        let violation = outcome.violation().filter(|violation| violation.signature != HALTED);
        let violation = violation.map(|violation| violation.explanation.trim_start_matches("n1 ").replace('\n', " "));
        let silence = survey.sockets.is_empty().then(|| format!("did not listen on any port within {PATIENCE:?}"));
        let failure = survey.failure.take().or(violation).or(silence);
        Survey { failure: failure.map(|failure| failure + &after_line(survey.last_line.take())), ..survey }
    }

    fn note(&mut self, time: Time, event: OutputEvent<'_>) {
        match event {
            OutputEvent::Boot(_) => *self = Survey::default(),
            OutputEvent::Write(path, true) => {
                self.real_data.extend(path.rsplit_once('/').map(|(folder, _)| folder.to_owned()))
            }
            OutputEvent::Write(path, false) => _ = self.created.insert(path.to_owned()),
            OutputEvent::Output(Output::Print(stream, text)) => self.begun.split(*stream, text, |line| {
                if !line.trim().is_empty() {
                    self.last_line = Some(line.to_owned());
                }
            }),
            // A resolver binds such a port too.
            OutputEvent::Output(Output::Listening { address, is_tcp })
                if *is_tcp || !EPHEMERAL.contains(&address.port()) =>
            {
                self.sockets.push((*address, *is_tcp));
                self.ends_at = Some(time + AFTERMATH);
            }
            OutputEvent::Output(Output::Call(call)) if matches!(&call.result, Some(Err(error)) if error == "ENOENT") => {
                self.missing.extend(call.path.clone());
                self.missing_folders.extend(call.path.clone().filter(|_| call.text.starts_with("chdir(")));
            }
            OutputEvent::Output(Output::Call(call))
                if call.text.starts_with("mkdir") && matches!(call.result, Some(Ok(_))) =>
            {
                self.created.extend(call.path.clone().filter(|path| path.starts_with('/')));
            }
            OutputEvent::Output(Output::Exited(exit)) => {
                let rule = if exit.code == 0 { "must stay in the foreground, but " } else { "" };
                self.failure = Some(format!("{rule}{}", exit.reason));
            }
            OutputEvent::Output(_) | OutputEvent::Input(_) | OutputEvent::Hint(_) => {}
        }
        if self.ends_at.is_some_and(|end| end <= time) {
            sim::halt();
        }
    }
}
