//! `squall init` boots a server, and writes a scenario for it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use campaign::cli::shell_quoted;
use campaign::plain;

use super::survey::{EPHEMERAL, PATIENCE, Survey};
use crate::host::real_files::WITHOUT_DATA;
use crate::launch::layout::Layout;
use crate::scenario_file::mistake::Problem;
use crate::scenario_file::model::template::Template;
use crate::scenario_file::{Error, ScenarioFile};

const CLIENT: &str = include_str!("client.sh");

/// A server stops at the first folder that it misses, so each one costs a boot or two.
const BOOTS_MAX: usize = 6;

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum InitError {
    #[error("{0:?} exists: remove it, or name another file, as in `squall init other.toml -- …`")]
    Exists(PathBuf),
    /// `failure` is a sentence without its subject.
    #[error("{program} {failure}")]
    Boot { program: String, failure: String },
    #[error("{path:?}: {problem}")]
    Write { path: PathBuf, problem: Problem },
}

impl ScenarioFile {
    /// Carries out `squall init`, and returns its report. As with [`build`](Self::build), a copy of this program never returns from this call.
    #[doc(hidden)]
    pub fn init(path: Option<PathBuf>, words: Vec<String>) -> Result<String, Error> {
        let group = group_name(path.as_deref().unwrap_or(words[0].as_ref()));
        let path = path.unwrap_or_else(|| format!("{group}.toml").into());
        let client = format!("{group}-client.sh");
        let client_path = path.with_file_name(&client);
        if let Some(taken) = [&path, &client_path].into_iter().find(|path| path.symlink_metadata().is_ok()) {
            return Err(Error::new(InitError::Exists(taken.clone())));
        }
        let mut draft = Draft { path, group, words, folders: BTreeSet::new() };
        let survey = draft.boot()?;
        let exposed = draft.hide(&survey.real_data)?;
        let port = draft.port(&survey);

        create(&draft.path, &draft.scenario(port, &client, &exposed))?;
        create(&client_path, CLIENT).inspect_err(|_| drop(fs::remove_file(&draft.path)))?;
        let mut report = draft.findings(&survey, port);
        report.extend(
            exposed
                .iter()
                .map(|folder| format!("warning: it needs the real data in {folder}; prepare a new folder with `init`")),
        );
        report.push(format!("wrote:   {}, {}", draft.path.display(), client_path.display()));
        report.push(format!(
            "next:    fill in {}, then `squall run {}`",
            client_path.display(),
            shell_quoted(&draft.path)
        ));
        Ok(Vec::from_iter(report.iter().map(|line| plain(line))).join("\n"))
    }
}

struct Draft {
    path: PathBuf,
    group: String,
    words: Vec<String>,
    folders: BTreeSet<String>,
}

impl Draft {
    /// Boots the server, and again with the folders that it has missed.
    fn boot(&mut self) -> Result<Survey, Error> {
        let mut survey = self.survey()?;
        let Some(first) = survey.failure.clone() else { return Ok(survey) };
        for _ in 1..BOOTS_MAX {
            let missed = self.missed_folders(&survey);
            if missed.is_subset(&self.folders) {
                break;
            }
            self.folders.extend(missed);
            survey = self.survey()?;
            if survey.failure.is_none() {
                return Ok(survey);
            }
        }
        // The guess of a folder can be the cause of the last failure.
        let last = survey
            .failure
            .filter(|last| *last != first)
            .map(|last| format!("; with new folders {} it {last}", list(&self.folders)));
        Err(Error::new(InitError::Boot {
            program: plain(&self.words[0]),
            failure: plain(&(first + &last.unwrap_or_default())),
        }))
    }

    fn survey(&self) -> Result<Survey, Error> {
        ScenarioFile::of_text(&self.path, Ok(format!("duration = \"{PATIENCE:?}\"\n{}", self.nodes()))).map(Survey::of)
    }

    /// The parts of the arguments that can be paths, as in `--dir /data` and `--dir=/data`.
    fn values(&self) -> impl Iterator<Item = &Path> {
        self.words[1..]
            .iter()
            .filter_map(|word| word.rsplit('=').next())
            .filter(|value| !value.is_empty())
            .map(Path::new)
    }

    fn missed_folders(&self, survey: &Survey) -> BTreeSet<String> {
        let filled = |value: &Path| {
            let value = value.to_string_lossy().replace("{name}", &format!("{}1", self.group));
            PathBuf::from(value.replace("{number}", "1").replace("{address}", "10.0.0.1"))
        };
        // A node sees the real folders, but works in one of its own.
        let is_new = |folder: &&Path| {
            let is_added = self.folders.iter().any(|added| Path::new(added).starts_with(folder));
            folder.file_name().is_some() && !is_added && !(folder.has_root() && folder.exists())
        };
        let missed =
            self.values().filter(|value| survey.missing.iter().any(|path| Path::new(path).starts_with(filled(value))));
        // `/logs/db` can be a file or a folder, so its parent comes first.
        let named = missed.filter_map(|value| {
            value.parent().into_iter().chain(value.extension().is_none().then_some(value)).find(is_new)
        });
        let others = survey
            .missing_folders
            .iter()
            .filter(|folder| self.values().all(|value| filled(value) != Path::new(folder)));
        named.map(|folder| folder.display().to_string()).chain(others.cloned()).collect()
    }

    /// Hides these real folders, if the server boots without their data. Returns those that it needs.
    fn hide(&mut self, real: &BTreeSet<String>) -> Result<BTreeSet<String>, Error> {
        let mut exposed = BTreeSet::new();
        for folder in outermost(real) {
            if self.folders.insert(folder.clone()) && self.survey()?.failure.is_some() {
                exposed.extend(self.folders.take(folder));
            }
        }
        Ok(exposed)
    }

    /// Guesses the port for clients. Those for peers and for metrics are mostly higher.
    fn port(&self, survey: &Survey) -> u16 {
        let numbers = || self.words.iter().flat_map(|word| word.split(|letter: char| !letter.is_ascii_digit()));
        let ranks = survey.sockets.iter().map(|(address, is_tcp)| {
            let (port, is_named) = (address.port(), numbers().any(|number| number.parse() == Ok(address.port())));
            (!is_named, EPHEMERAL.contains(&port), address.ip().is_loopback(), !is_tcp, port)
        });
        ranks.min().expect("a survey without a port has failed").4
    }

    fn nodes(&self) -> String {
        let folders =
            if self.folders.is_empty() { String::new() } else { format!("folders = {}\n", list(&self.folders)) };
        format!("[nodes.{}]\ncommand = {}\n{folders}", self.group, list(&self.words))
    }

    fn scenario(&self, port: u16, client: &str, exposed: &BTreeSet<String>) -> String {
        let hint = match exposed.is_empty() {
            true => String::new(),
            false => format!(
                "# The server reads the real data in {}. Add that to `folders`, and create it with `init = [...]`.\n",
                list(exposed)
            ),
        };
        format!(
            "{}{hint}ready.port = {port}\n\n\
             [clients]\ncount = 2\ncommand = [\"./{client}\", \"{}1\", {port}]\nmodel = \"register\"\nskip = [\"swap\"]\n",
            self.nodes(),
            self.group
        )
    }

    fn findings(&self, survey: &Survey, port: u16) -> Vec<String> {
        let joined = |texts: BTreeSet<String>| Vec::from_iter(texts).join(", ");
        let sockets =
            survey.sockets.iter().map(|(address, is_tcp)| format!("{address}{}", if *is_tcp { "" } else { " (UDP)" }));
        let is_data =
            |path: &&String| !WITHOUT_DATA.iter().chain(&["/tmp"]).any(|tree| Path::new(path).starts_with(tree));
        let written =
            self.folders.iter().chain(&survey.created).chain(&survey.real_data).filter(is_data).cloned().collect();
        let data = joined(outermost(&written).cloned().collect());
        let data = if data.is_empty() { "none outside of its working folder" } else { &data };
        let mut lines = vec![format!("ports:   {}", joined(sockets.collect())), format!("data:    {data}")];
        if survey.sockets.iter().all(|(address, _)| address.port() != port || address.ip().is_loopback()) {
            lines.push(format!(
                "warning: port {port} is on loopback, where no client reaches it; let the server listen on 0.0.0.0"
            ));
        }
        lines
    }
}

fn outermost(paths: &BTreeSet<String>) -> impl Iterator<Item = &String> {
    paths.iter().filter(|path| !paths.iter().any(|outer| outer < *path && Path::new(path).starts_with(outer)))
}

/// Returns `redis` for `/usr/bin/redis-server`.
fn group_name(path: &Path) -> String {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase().replace(['_', ' ', '.'], "-");
    let name = stem.trim_end_matches("-server").to_owned();
    if Layout::new(vec![(name.clone(), 1..=1)]).is_ok() { name } else { "server".into() }
}

/// Returns an array of TOML. Its strings have the escapes of JSON, but must not contain DEL.
fn list<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    let quote = |text: &String| serde_json::Value::from(Template::escape(text)).to_string().replace('\x7f', "\\u007f");
    format!("[{}]", Vec::from_iter(texts.into_iter().map(quote)).join(", "))
}

fn create(path: &Path, text: &str) -> Result<(), Error> {
    let written = File::create_new(path).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| Error::new(InitError::Write { path: path.to_owned(), problem: error.into() }))
}
