//! The scenario of an application so far, and its text.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;

use regex_lite::Regex;

use super::Application;
use crate::commands::init::draft::string;
use crate::commands::init::portable::{MADE_UP, Portable};
use crate::error::{Error, ErrorCause};
use crate::file::ScenarioFile;
use crate::inputs::{InputFiles, is_recording};
use crate::mistake::KeyPosition;
use crate::model::template::Template;
use crate::toml::recorded;
use crate::toml::server::SERVERS;

pub(super) const GROUP: &str = "app";

/// A command with one of these needs a shell.
const OF_SHELL: [char; 7] = ['&', '|', ';', '<', '>', '$', '*'];

#[derive(Clone)]
pub(super) struct ApplicationDraft {
    pub(super) path: PathBuf,
    pub(super) words: Vec<String>,
    pub(super) env: BTreeMap<String, String>,
    migration: Option<Vec<String>>,
    suite: Option<Vec<String>>,
    /// The placeholders for the values of its recording, with these values.
    recorded: Vec<(String, String)>,
    pub(super) port: Option<u16>,
    /// By their positions in [`SERVERS`].
    pub(super) servers: BTreeMap<usize, Login>,
    pub(super) warnings: Vec<String>,
}

/// What an application asks of a server.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Login {
    pub(super) user: Option<String>,
    pub(super) database: Option<String>,
}

impl ApplicationDraft {
    pub(super) fn new(Application { file, words, migration, suite }: &Application<'_>) -> ApplicationDraft {
        let path = file.clone().unwrap_or_else(|| format!("{GROUP}.toml").into());
        let folder = std::path::absolute(&path).ok().and_then(|path| path.parent()?.canonicalize().ok());
        let mut inputs = InputFiles::in_folder(folder.clone().unwrap_or_default());
        let recording = suite.filter(|it| is_recording(it)).and_then(|name| inputs.recording(name).ok());
        let recorded = recording.as_ref().map(recorded::placeholders).unwrap_or_default();
        let scripts = suite.iter().flat_map(|it| it.split(' ')).filter(|it| !is_recording(it));
        let load = Vec::from_iter(scripts.filter_map(|it| std::fs::read(it).ok()));
        let load = String::from_utf8_lossy(&load.concat()).into_owned();
        let mut portable =
            Portable { folder: folder.as_deref(), load: &load, recorded: &recorded, ..Portable::default() };
        let (given, words) = split_variables(words);
        let env = BTreeMap::from_iter(urls_of_shell().into_iter().chain(given));
        let env = env.iter().map(|(name, value)| (name.clone(), portable.variable(name, value))).collect();
        let words = portable.command(words);
        let [migration, suite] = [migration, suite].map(|line| line.map(|line| portable.command(&words_of(line))));
        let warnings = portable.warnings();
        ApplicationDraft {
            path,
            words,
            env,
            migration,
            suite,
            recorded,
            port: None,
            servers: BTreeMap::new(),
            warnings,
        }
    }

    /// Refuses a wrong HAR file. The scenario would read it only after a boot, which can take minutes.
    pub(super) fn check_recording(&self) -> Result<(), Error> {
        let Some([name]) = self.suite.as_deref().filter(|words| words.iter().all(|it| is_recording(it))) else {
            return Ok(());
        };
        let read = InputFiles::in_folder(self.path.parent().map(PathBuf::from).unwrap_or_default()).recording(name);
        read.map(drop)
            .map_err(|problem| Error::new(ErrorCause::AtKey(KeyPosition::of_option("--suite").refuse(problem))))
    }

    /// Returns the first lines of the report.
    pub(super) fn findings(&self) -> Vec<String> {
        let servers = self.urls().map(|(server, url)| format!("needs:   {}, as {url}", SERVERS[server].name));
        let names = Vec::from_iter(self.env.keys().cloned()).join(", ");
        let variables = (!names.is_empty()).then(|| format!("gets:    {names}"));
        self.port.map(|port| format!("port:    {port}")).into_iter().chain(servers).chain(variables).collect()
    }

    fn urls(&self) -> impl Iterator<Item = (usize, String)> {
        self.servers.iter().map(|(server, Login { user, database })| {
            let user = user.as_ref().map(|user| format!("{user}@")).unwrap_or_default();
            let database = database.as_ref().map(|name| format!("/{name}")).unwrap_or_default();
            (*server, format!("{}://{user}localhost{database}", SERVERS[*server].schemes[0]))
        })
    }

    pub(super) fn file(&self) -> Result<ScenarioFile, Error> {
        // Without a port, the run only waits for one.
        let patience = if self.port.is_none() { "duration = \"60s\"\n" } else { "" };
        ScenarioFile::of_text(&self.path, Ok(patience.to_owned() + &self.text()))
    }

    pub(super) fn text(&self) -> String {
        // A draft without a port has no suite yet, and so no recording.
        let with_placeholder = |text: String, (placeholder, _): &(String, String)| {
            text.replace(&Template::escape_all(placeholder), if self.port.is_some() { placeholder } else { MADE_UP })
        };
        let quoted = |word: &str| string(&self.recorded.iter().fold(Template::escape_all(word), with_placeholder));
        let list = |words: &[String]| format!("[{}]", Vec::from_iter(words.iter().map(|it| quoted(it))).join(", "));
        let mut text =
            "# The application works in this directory, and finds its servers on localhost.\ncopy = [\".\"]\n"
                .to_owned();
        if let Some(suite) = self.suite.as_ref().filter(|_| self.port.is_some()) {
            _ = writeln!(text, "suite = {}", list(suite));
        }
        _ = writeln!(text, "\n[nodes.{GROUP}]");
        if !self.servers.is_empty() {
            _ = writeln!(text, "after = {:?}", Vec::from_iter(self.servers.keys().map(|it| SERVERS[*it].schemes[0])));
        }
        self.migration.iter().for_each(|words| _ = writeln!(text, "init = {}", list(words)));
        _ = writeln!(text, "command = {}", list(&self.words));
        self.env.iter().for_each(|(name, value)| _ = writeln!(text, "env.{name} = {}", quoted(value)));
        if let Some(port) = self.port {
            _ = writeln!(text, "ready.port = {port}");
            text += if self.suite.is_none() { "paths = [\"/\"]\n" } else { "" };
        }
        for (server, url) in self.urls() {
            _ = writeln!(text, "\n[nodes.{}]\nserver = {}", SERVERS[server].schemes[0], string(&url));
        }
        text
    }
}

fn words_of(line: &str) -> Vec<String> {
    let is_plain = |words: &Vec<String>| words.first().is_some_and(|it| !it.contains('='));
    let words = shlex::split(line).filter(|words| is_plain(words) && !line.contains(OF_SHELL));
    words.unwrap_or_else(|| ["sh", "-ec", line].map(Into::into).into())
}

/// Splits `A=1 server` and `env A=1 server` into the variables and the command.
fn split_variables(words: &[String]) -> (Vec<(String, String)>, &[String]) {
    let assignment = |word: &String| {
        let is_name = |name: &str| !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_');
        word.split_once('=').filter(|(name, _)| is_name(name)).map(|(name, value)| (name.to_owned(), value.to_owned()))
    };
    let rest = &words[usize::from(words[0] == "env" && words.get(1).and_then(assignment).is_some())..];
    let variables = Vec::from_iter(rest[..rest.len() - 1].iter().map_while(assignment));
    let command = &rest[variables.len()..];
    (variables, command)
}

/// Returns the variables of the user's shell that name a local server, such as `DATABASE_URL`.
fn urls_of_shell() -> Vec<(String, String)> {
    let url = Regex::new(r"^([a-z]+)[\w+]*://([^/]*@)?(localhost|127\.0\.0\.1)\b").expect("the pattern is valid");
    let is_known = |scheme: &str| SERVERS.iter().any(|it| it.schemes.contains(&scheme));
    let all = std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    all.filter(|(_, value)| url.captures(value).is_some_and(|parts| is_known(&parts[1]))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_come_before_the_command() {
        for (line, count, first) in
            [("A=1 B=2 x C=3", 2, "x"), ("env A=1 x", 1, "x"), ("env -i x", 0, "env"), ("A=1", 0, "A=1")]
        {
            let words = Vec::from_iter(line.split(' ').map(String::from));
            let (variables, command) = split_variables(&words);
            assert_eq!((variables.len(), &*command[0]), (count, first), "{line}");
        }
    }
}
