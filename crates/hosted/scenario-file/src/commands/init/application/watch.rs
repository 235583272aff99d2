//! What one run of an application shows: its ports, the servers that it misses, and what it asks of them.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use os::message::{Call, Output, Stream};
use os::packet::{Content, Packet};
use parking_lot::Mutex;
use programs::diagnostics::ending::shortened;
use programs::host::listener::{OutputEvent, OutputListener};
use regex_lite::Regex;
use sim::{HALTED, Hex, Time};

use super::draft::{ApplicationDraft, GROUP, Login};
use crate::commands::CalmRun;
use crate::commands::init::boot::likeliest_port;
use crate::commands::init::survey::RecentLog;
use crate::file::ScenarioFile;
use crate::toml::server::SERVERS;

/// The time from one port of an application to its next.
const AFTERMATH: Duration = Duration::from_secs(3);

/// The position of PostgreSQL in [`SERVERS`].
const POSTGRES: usize = 0;

/// A client of PostgreSQL names its user and its database in its first message. MariaDB names a database that it lacks in its error.
static USER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\x00user\x00([\w.-]+)\x00").expect("the pattern is valid"));
static DATABASE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:\x00database\x00|#42000Unknown database ')(\w[\w.-]*)['\x00]").expect("the pattern is valid")
});

#[derive(Default)]
pub(super) struct Sightings {
    pub(super) sockets: Vec<(SocketAddr, bool)>,
    /// By their positions in [`SERVERS`].
    pub(super) servers: BTreeMap<usize, Login>,
    pub(super) wants_socket_of_postgres: bool,
    /// The other addresses at which it has found no server.
    unanswered: BTreeSet<String>,
    pub(super) failure: Option<String>,
    /// The last lines of stdout, and those of stderr.
    logs: [RecentLog; 2],
    ends_at: Option<Time>,
}

impl Sightings {
    /// Adds the servers and the port to a draft, and returns whether the draft has changed.
    pub(super) fn add_to(&self, draft: &mut ApplicationDraft) -> bool {
        let before = (draft.port, draft.servers.clone(), draft.env.len());
        draft.servers.extend(self.servers.clone());
        if self.wants_socket_of_postgres {
            draft.env.entry("PGHOST".into()).or_insert("localhost".into());
        }
        // An early run ends before the application has opened all its ports.
        if draft.port.is_none() && draft.servers == before.1 {
            draft.port = likeliest_port(&draft.words, &self.sockets);
        }
        before != (draft.port, draft.servers.clone(), draft.env.len())
    }

    /// Runs the file of a draft, until that shows something new.
    pub(super) fn of(file: ScenarioFile, draft: ApplicationDraft) -> Sightings {
        let (own, wording) = (file.description.members_of(&[GROUP.to_owned()]).next(), file.description.wording());
        let seen = Arc::new(Mutex::new(Sightings { servers: draft.servers.clone(), ..Sightings::default() }));
        let shared = Arc::clone(&seen);
        let watch = move |id, time, event: OutputEvent<'_>| {
            let (mut seen, OutputEvent::Output(output)) = (shared.lock(), event) else { return };
            seen.note(output, Some(id) == own, time);
            if seen.servers != draft.servers || (draft.port.is_none() && seen.ends_at.is_some_and(|end| end <= time)) {
                drop(seen);
                sim::halt();
            }
        };
        let CalmRun { outcome, .. } =
            file.run_calmly(Hex(1), OutputListener { traces_calls: true, watch: Box::new(watch) }, &mut |_| ());
        let mut seen = mem::take(&mut *seen.lock());
        seen.logs.iter_mut().for_each(RecentLog::flush);
        let violation = outcome.violation().filter(|it| it.signature != HALTED);
        Sightings { failure: violation.map(|it| wording.explanation(&it.claim.to_string()).replace('\n', " ")), ..seen }
    }

    /// A buffered stdout ends after the error, and would hide it.
    pub(super) fn log(&self) -> impl Iterator<Item = String> {
        let log = self.logs.iter().rfind(|log| !log.lines.is_empty());
        log.into_iter().flat_map(|log| &log.lines).cloned().map(shortened)
    }

    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        self.unanswered.iter().map(|address| match address.contains("mysql") {
            true => {
                format!("nothing listens at {address}; let the application connect to 127.0.0.1, and not to localhost")
            }
            false => {
                format!("nothing listens at {address}; if the application needs a server there, add a group for it")
            }
        })
    }

    fn note(&mut self, output: &Output, is_own: bool, time: Time) {
        match output {
            Output::Packet(Packet::Segment(_, segment)) => {
                let server = SERVERS.iter().position(|it| it.port == segment.connection.port);
                if let (Some(login), Content::Bytes(bytes)) =
                    (server.and_then(|it| self.servers.get_mut(&it)), &segment.content)
                {
                    login.hear(&String::from_utf8_lossy(bytes));
                }
            }
            _ if !is_own => {}
            Output::Print(stream, text) => self.logs[usize::from(*stream == Stream::Stderr)].hear(*stream, text),
            Output::Listening { address, is_tcp: true } => {
                self.sockets.push((*address, true));
                self.unanswered.retain(|it| !it.ends_with(&format!(":{}", address.port())));
                self.ends_at = Some(time + AFTERMATH);
            }
            Output::Call(call) if call.text.starts_with("connect(") => self.note_connection(call),
            _ => {}
        }
    }

    fn note_connection(&mut self, call: &Call) {
        let Some(target) = call.text.split(", ").nth(1).map(|it| it.trim_matches('"')) else { return };
        let port =
            target.parse().ok().filter(|it: &SocketAddr| it.ip().to_canonical().is_loopback()).map(|it| it.port());
        let is_of_postgres = target.ends_with("/.s.PGSQL.5432");
        self.wants_socket_of_postgres |= is_of_postgres;
        match SERVERS.iter().position(|it| Some(it.port) == port).or(is_of_postgres.then_some(POSTGRES)) {
            Some(server) => _ = self.servers.entry(server).or_default(),
            // The C library connects to port 0 to sort addresses, and to 53 to resolve a name.
            None if port.is_some_and(|port| port > 53 && self.sockets.iter().all(|it| it.0.port() != port)) => {
                self.unanswered.insert(target.to_owned());
            }
            None => self.unanswered.extend(target.contains("mysql").then(|| target.to_owned())),
        }
    }
}

impl Login {
    /// The first names count. A tool may first visit the database `postgres`, which always exists.
    fn hear(&mut self, message: &str) {
        let name = |pattern: &Regex| Some(pattern.captures(message)?[1].to_owned()).filter(|name| name != "postgres");
        self.user = self.user.take().or_else(|| name(&USER));
        self.database = self.database.take().or_else(|| name(&DATABASE));
    }
}
