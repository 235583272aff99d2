//! What the boot of an unknown server shows: its ports, and the folders that it writes or misses.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use os::message::{Output, PathUse, Stream};
use parking_lot::Mutex;
use programs::diagnostics::ending::{after_line, shortened};
use programs::diagnostics::streams::LineBuffers;
use programs::host::listener::{OutputEvent, OutputListener};
use sim::{HALTED, Hex, NodeId, Obstacle, Time};

use super::draft::ScenarioDraft;
use crate::commands::CalmRun;
use crate::error::Error;

/// The time for the first port.
const PATIENCE: Duration = Duration::from_secs(60);

/// The time for the next one. Many servers open a port for their peers first, and that for clients after an election.
const AFTERMATH: Duration = Duration::from_secs(10);

/// The end of a log that an error shows.
const LOG_LINES_MAX: usize = 15;

/// The ports that Linux gives to a socket without a wish.
pub(super) const EPHEMERAL: RangeInclusive<u16> = 32_768..=60_999;

#[derive(Default)]
pub(super) struct BootObservations {
    /// Each address of the first node in the order of time, and whether it is one of TCP.
    pub(super) sockets: Vec<(SocketAddr, bool)>,
    /// The files and folders that the server has created, but not all of them.
    pub(super) created: BTreeSet<String>,
    /// The real folders with data in which it has written.
    pub(super) real_data: BTreeSet<String>,
    /// The paths that its calls have not found.
    pub(super) missing: BTreeSet<String>,
    /// Those of them that it has tried to enter.
    pub(super) missing_folders: BTreeSet<String>,
    /// The names beside the scenario that the server has missed, and the paths that it has opened with `O_CREAT`.
    pub(super) hidden: BTreeSet<String>,
    pub(super) written: BTreeSet<String>,
    /// Why it is of no use, as a sentence without its subject.
    pub(super) failure: Option<String>,
    /// The calls that the simulated Linux lacks.
    absent: BTreeSet<String>,
    logs: BTreeMap<NodeId, RecentLog>,
    /// The node whose program has ended last.
    ended: Option<NodeId>,
    ends_at: Option<Time>,
}

#[derive(Default)]
pub(super) struct RecentLog {
    begun: LineBuffers,
    pub(super) lines: VecDeque<String>,
}

impl RecentLog {
    pub(super) fn hear(&mut self, stream: Stream, text: &[u8]) {
        self.begun.split(stream, text, |line| remember(&mut self.lines, line));
    }

    pub(super) fn flush(&mut self) {
        self.begun.flush(|_, line| remember(&mut self.lines, line));
    }
}

fn remember(lines: &mut VecDeque<String>, line: &str) {
    if !line.trim().is_empty() {
        lines.push_back(line.to_owned());
        lines.drain(..lines.len().saturating_sub(LOG_LINES_MAX));
    }
}

impl BootObservations {
    /// Boots the nodes of a draft without clients.
    pub(super) fn of(draft: &ScenarioDraft) -> Result<BootObservations, Error> {
        let file = ScenarioDraft { settings: format!("duration = \"{PATIENCE:?}\"\n"), ..draft.clone() }.file()?;
        let survey = Arc::new(Mutex::new(BootObservations::default()));
        let shared = Arc::clone(&survey);
        let watch = move |id, time, event: OutputEvent<'_>| shared.lock().note(id, time, event);
        let CalmRun { outcome, .. } =
            file.run_calmly(Hex(1), OutputListener { traces_calls: true, watch: Box::new(watch) }, &mut |_| ());
        let mut survey = mem::take(&mut *survey.lock());
        survey.logs.values_mut().for_each(RecentLog::flush);
        let absent = outcome.caveats.obstacles.iter().filter(|(_, it)| matches!(it, Obstacle::Absent(_)));
        survey.absent = absent.map(|(_, it)| it.to_string()).collect();
        let violation = outcome.violation().filter(|violation| violation.signature != HALTED);
        let violation = violation.map(|violation| violation.claim.to_string().replace('\n', " "));
        let silence = survey.sockets.is_empty().then(|| format!("did not listen on any port within {PATIENCE:?}"));
        let failure = survey.failure.take().or(violation).or(silence);
        Ok(BootObservations {
            failure: failure.map(|failure| failure + &after_line(survey.log().last().cloned())),
            ..survey
        })
    }

    /// Returns the lines that may explain its failure. That quotes the last line of the log already.
    pub(super) fn clues(&self) -> Vec<String> {
        let log =
            self.log().filter(|_| self.log().count() > 1).map(|line| format!("log:     {}", shortened(line.clone())));
        log.chain(
            (!self.absent.is_empty())
                .then(|| format!("absent:  {}", Vec::from_iter(self.absent.iter().cloned()).join(", "))),
        )
        .collect()
    }

    fn log(&self) -> impl Iterator<Item = &String> {
        self.logs.get(&self.ended.unwrap_or(NodeId::node(1))).into_iter().flat_map(|log| &log.lines)
    }

    fn note(&mut self, id: NodeId, time: Time, event: OutputEvent<'_>) {
        let is_first = id == NodeId::node(1);
        match event {
            // The run has started again, or `init` has ended.
            OutputEvent::Boot(_) if is_first && self.logs.contains_key(&id) => {
                *self = BootObservations { logs: [(id, RecentLog::default())].into(), ..BootObservations::default() }
            }
            OutputEvent::Boot(_) => _ = self.logs.insert(id, RecentLog::default()),
            OutputEvent::Write(path, true) => {
                self.real_data.extend(path.rsplit_once('/').map(|(folder, _)| folder.to_owned()))
            }
            OutputEvent::Write(path, false) => _ = self.created.insert(path.to_owned()),
            OutputEvent::Output(Output::Print(stream, text)) => self.logs.entry(id).or_default().hear(*stream, text),
            // A resolver binds such a port too.
            OutputEvent::Output(Output::Listening { address, is_tcp })
                if is_first && (*is_tcp || !EPHEMERAL.contains(&address.port())) =>
            {
                self.sockets.push((*address, *is_tcp));
                self.ends_at = Some(time + AFTERMATH);
            }
            OutputEvent::Output(Output::Call(call)) if matches!(&call.result, Some(Err(error)) if error == "ENOENT") => {
                self.missing.extend(call.path.clone());
                self.missing_folders
                    .extend(call.path.clone().filter(|_| call.path_use == Some(PathUse::EnterDirectory)));
            }
            OutputEvent::Output(Output::Call(call))
                if call.path_use == Some(PathUse::MakeDirectory) && matches!(call.result, Some(Ok(_))) =>
            {
                self.created.extend(call.path.clone().filter(|path| path.starts_with('/')));
            }
            OutputEvent::Output(Output::Call(call)) if call.path_use == Some(PathUse::CreateFile) => {
                self.written.extend(call.path.clone())
            }
            OutputEvent::Hidden(name) => _ = self.hidden.insert(name.to_owned()),
            OutputEvent::Output(Output::Exited(exit)) => {
                let rule = if exit.code == 0 { "must stay in the foreground, but " } else { "" };
                self.failure = Some(format!("{rule}{}", exit.reason));
                self.ended = Some(id);
            }
            OutputEvent::Output(_) | OutputEvent::Input(_) | OutputEvent::Hint(_) | OutputEvent::Learned { .. } => {}
        }
        if self.ends_at.is_some_and(|end| end <= time) {
            sim::halt();
        }
    }
}
