//! `squall init` boots a server, and writes a scenario for it.
//!
//! | module | holds |
//! |---|---|
//! | here | the order of the steps, and the report |
//! | `application` | a program that needs other servers |
//! | `draft` | the scenario so far, and its text |
//! | `portable` | the removal of absolute paths and secrets |
//! | `boot` | the search for the folders and the port of a server |
//! | `survey` | what one boot shows |
//! | `trial` | the runs with a client: the probe for a protocol, and the test of the result |
//! | `redis`, `postgres`, `http` | the settings, clients and faults for each protocol |
//! | `script` | a client to fill in |

mod application;
mod boot;
mod draft;
mod http;
mod portable;
mod postgres;
mod redis;
mod script;
mod survey;
mod trial;

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use campaign::{plain, shell_quoted};
use clients::Dialect;
use programs::launch::layout::ClusterLayout;
use programs::stock::StockDatabase;

use self::application::Application;
use self::draft::ScenarioDraft;
use self::portable::Portable;
pub use self::script::Language;
use crate::error::{Error, ErrorCause, InitError};
use crate::file::ScenarioFile;
use crate::model::COUNT_MAX;

/// The most nodes of a new scenario.
pub const NODES_MAX: u16 = COUNT_MAX;

/// The command line of `squall init`.
pub struct Init {
    /// By default it is named after the server.
    pub file: Option<PathBuf>,
    /// The server and its arguments.
    pub words: Vec<String>,
    /// The size of the cluster.
    pub nodes: u16,
    /// It takes the place of a built-in client.
    pub client: Option<Language>,
    /// The command that prepares the database of an application.
    pub migration: Option<String>,
    /// The command of its tests, or a HAR file.
    pub suite: Option<String>,
}

impl ScenarioFile {
    /// Carries out `squall init`, and returns its report. As with [`build`](Self::build), a copy of this program never returns from this call.
    pub fn init(path: Option<PathBuf>, words: Vec<String>) -> Result<String, Error> {
        Init { file: path, words, nodes: 1, client: None, migration: None, suite: None }.write()
    }
}

impl Init {
    /// Writes the files, and returns the report or the error. As with [`ScenarioFile::build`], a copy of this program never returns from this call.
    pub fn run(self) -> Result<String, String> {
        self.write().map_err(|error| match &*error.cause {
            ErrorCause::Init(InitError::Boot { clues, .. }) => {
                clues.iter().fold(error.to_string(), |text, clue| format!("{text}\n  {}", plain(clue)))
            }
            _ => error.to_string(),
        })
    }

    fn write(self) -> Result<String, Error> {
        let Init { file, words, nodes, client, migration, suite } = &self;
        let is_server = *nodes > 1 || client.is_some() || StockDatabase::of_program(&words[0]).is_some();
        let (migration, suite) = (migration.as_deref(), suite.as_deref());
        let application = Some(Application { file: file.clone(), words, migration, suite });
        let report = application.filter(|_| !is_server || migration.or(suite).is_some()).map(Application::write);
        let report = report.transpose()?.flatten().map_or_else(|| self.write_for_server(), Ok)?;
        Ok(Vec::from_iter(report.iter().map(|line| plain(line))).join("\n"))
    }

    fn write_for_server(self) -> Result<Vec<String>, Error> {
        let Init { file, words, nodes, client, .. } = self;
        let name = name_of(file.as_deref().unwrap_or(words[0].as_ref()));
        let path = file.unwrap_or_else(|| format!("{name}.toml").into());
        refuse_existing(&path)?;
        let mut portable = Portable { folder: Some(Path::new(".")), ..Portable::default() };
        let words = portable.server(&words);
        let mut draft = ScenarioDraft::new(path, group_in(&words).unwrap_or(name), words, nodes);
        draft.warnings = portable.warnings();

        // These servers cannot start, or no client could ask them for their protocol, unless we know them by name.
        let postgres = postgres::PostgresServer::prepare(&mut draft);
        redis::prepare(&mut draft);
        let survey = boot::boot(&mut draft)?;
        let (port, dialect) = match trial::probe(&draft, &survey)? {
            // A client of the user speaks the main protocol, and HTTP on another port mostly serves metrics.
            (port, Some(Dialect::Http)) if client.is_some() && port != boot::likely_port(&draft, &survey) => {
                (boot::likely_port(&draft, &survey), None)
            }
            found => found,
        };
        draft.ready_port = Some(port);
        let mut report = boot::findings(&draft, &survey, port);

        let clients = match dialect {
            Some(Dialect::Redis) => Some(redis::finish(&mut draft, port)),
            Some(Dialect::ProtectedRedis) => {
                redis::unprotect(&mut draft);
                Some(redis::finish(&mut draft, port))
            }
            Some(Dialect::Postgres) => Some(postgres::finish(&mut draft, postgres.as_ref(), port, nodes)),
            Some(Dialect::Http) if client.is_none() => Some(http::finish(&mut draft, port)?),
            Some(Dialect::Http) | None => None,
        };
        report.push(match dialect {
            Some(Dialect::Redis | Dialect::ProtectedRedis) => format!("speaks:  Redis on port {port}"),
            Some(Dialect::Postgres) => format!("speaks:  PostgreSQL on port {port}"),
            Some(Dialect::Http) => format!("speaks:  HTTP on port {port}"),
            None => "speaks:  no protocol with a built-in client".into(),
        });
        report.extend(draft.changes());

        let quoted = shell_quoted(&draft.path);
        let (wrote, next) = match clients.filter(|_| client.is_none()) {
            Some(clients) => {
                draft.clients = clients.table;
                let failure = trial::rehearse(&draft)?;
                create(&draft.path, &draft.text())?;
                report.push(format!("tests:   {}", clients.tests));
                let next = format!("`squall {} {quoted}`", if failure.is_some() { "run" } else { "fuzz" });
                draft.warnings.extend(failure.map(|failure| format!("the scenario fails without faults: {failure}")));
                (draft.path.display().to_string(), next)
            }
            None => {
                let script = script::write(&mut draft, client.unwrap_or(Language::Shell), port)?;
                let (path, script) = (draft.path.display(), script.display());
                (format!("{path}, {script}"), format!("fill in {script}, then `squall run {quoted}`"))
            }
        };
        report.extend(draft.warnings.iter().map(|warning| format!("warning: {warning}")));
        report.extend([format!("wrote:   {wrote}"), format!("next:    {next}")]);
        Ok(report)
    }
}

/// Returns `redis` for `/usr/bin/redis-server`.
fn name_of(path: &Path) -> String {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase().replace(['_', ' ', '.'], "-");
    Some(stem.trim_end_matches("-server").to_owned()).filter(|name| is_group(name)).unwrap_or_else(|| "server".into())
}

/// Returns the group that a placeholder names, as in `{db.names}` or `{db: {name}:2380}`.
fn group_in(words: &[String]) -> Option<String> {
    let list =
        r"(?:^|[^{$])\{([a-z][a-z0-9-]*)(?:\.(?:names|addresses)\b|(?: sep=\S+)?:[^{}]*\{(?:name|address|number)\})";
    let list = regex_lite::Regex::new(list).expect("the pattern is valid");
    words.iter().find_map(|word| Some(list.captures(word)?[1].to_owned())).filter(|name| is_group(name))
}

fn is_group(name: &str) -> bool {
    ClusterLayout::new(vec![(name.to_owned(), 1..=1)]).is_ok()
}

fn refuse_existing(path: &Path) -> Result<(), Error> {
    if path.symlink_metadata().is_ok() { Err(Error::new(InitError::Exists(path.to_owned()))) } else { Ok(()) }
}

fn create(path: &Path, text: &str) -> Result<(), Error> {
    let written = File::create_new(path)
        .and_then(|mut file| file.write_all(text.as_bytes()).inspect_err(|_| drop(fs::remove_file(path))));
    written.map_err(|error| Error::new(InitError::Write { path: path.to_owned(), problem: error.into() }))
}
