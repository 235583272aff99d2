//! The scenario so far, and its text. Each word of a user reaches that text in quotes.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use campaign::shell_quoted;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use programs::launch::local_data::{local_databases, notice};
use programs::stock::{DiskAssumption, KnownStartFailure, StockDatabase};

use crate::error::Error;
use crate::file::ScenarioFile;
use crate::inputs::{self, InputFiles};
use crate::model::template::Template;

/// The extensions of the modules of an interpreter.
const SOURCES: [&str; 8] = ["py", "js", "mjs", "cjs", "ts", "rb", "php", "lua"];

#[derive(Clone, Default)]
pub(super) struct ScenarioDraft {
    pub(super) path: PathBuf,
    pub(super) group: String,
    pub(super) count: u16,
    /// The user's command.
    pub(super) words: Vec<String>,
    pub(super) added: Vec<AddedArguments>,
    pub(super) folders: BTreeSet<String>,
    /// The files that no whole word names.
    pub(super) copies: BTreeSet<String>,
    /// Lines at the top of the file.
    pub(super) settings: String,
    /// The ranges for `{knob.NAME}`.
    pub(super) knobs: BTreeMap<&'static str, [u64; 2]>,
    /// Lines of the first group, for its first boot.
    pub(super) init: String,
    /// Lines of each group.
    pub(super) keys: String,
    /// A line of output takes the place of the port.
    pub(super) ready_line: Option<&'static str>,
    pub(super) ready_port: Option<u16>,
    pub(super) replicas: Option<ReplicaGroup>,
    pub(super) clients: String,
    pub(super) known: String,
    pub(super) warnings: Vec<String>,
}

/// Further arguments of the server.
#[derive(Clone)]
pub(super) struct AddedArguments {
    pub(super) words: Vec<String>,
    /// A sentence.
    pub(super) reason: &'static str,
}

/// A second group, with the same command.
#[derive(Clone)]
pub(super) struct ReplicaGroup {
    pub(super) group: String,
    pub(super) count: u16,
    pub(super) added: Vec<AddedArguments>,
    pub(super) init: String,
}

/// The clients for a protocol.
pub(super) struct DraftClients {
    pub(super) table: String,
    /// What a campaign then checks, for the report.
    pub(super) tests: &'static str,
}

impl AddedArguments {
    pub(super) fn new(words: &[&str], reason: &'static str) -> AddedArguments {
        AddedArguments { words: words.iter().map(ToString::to_string).collect(), reason }
    }
}

impl ScenarioDraft {
    pub(super) fn new(path: PathBuf, group: String, words: Vec<String>, count: u16) -> ScenarioDraft {
        let mut draft = ScenarioDraft { path, group, count, words, ..ScenarioDraft::default() };
        for word in draft.words.clone().iter().skip(1) {
            word.split_once('=').into_iter().for_each(|(_, value)| draft.copy(value));
        }
        draft
    }

    pub(super) fn add(&mut self, words: &[&str], reason: &'static str) {
        self.added.push(AddedArguments::new(words, reason));
    }

    /// Adds what a stock database assumes of its disk, and its known failure. The scenario also lacks the faults `without`.
    pub(super) fn assume(&mut self, stock: &StockDatabase, without: &[&str]) {
        let mut without = without.to_vec();
        _ = writeln!(self.settings, "# {}", stock.disk_reason);
        match stock.disk {
            DiskAssumption::Ext4 => self.settings += "faults.crash_model = \"ext4\"\n",
            DiskAssumption::AtomicSectors => without.insert(0, "torn_write"),
        }
        if !without.is_empty() {
            _ = writeln!(self.settings, "faults.without = {without:?}");
        }
        if let Some(KnownStartFailure { name, reason, outputs }) = &stock.refusal {
            self.known = format!(
                "# This happens with all syncs too, and loses no data. Any other failure fails the campaign.\n\
                 [known.{name}]\nreason = \"{reason}\"\nproperty = \"stopped\"\noutput = '{}'\n",
                outputs.join("|")
            );
        }
    }

    /// Adds options whose `{knob.NAME}` each boot seed draws from this range.
    pub(super) fn vary(&mut self, knob: &'static str, range: [u64; 2], words: &[&str], reason: &'static str) {
        self.knobs.insert(knob, range);
        self.add(words, reason);
    }

    /// Gives the nodes a file or a folder that the server has missed. Returns whether that is new.
    pub(super) fn provide(&mut self, name: &str) -> bool {
        let is_source =
            |name: &String| Path::new(name).extension().is_some_and(|end| SOURCES.iter().any(|it| end == *it));
        // The key `copy` would put the developer's own rows into reports.
        let path = self.folder().join(name);
        if local_databases(&path, &[]).contains(&path) {
            self.warnings.extend(notice(&path).filter(|notice| !self.warnings.contains(notice)));
            return false;
        }
        let before = self.copies.len();
        self.copies.insert(name.to_owned());
        // A program fails at its first missing module, and each further one would cost a boot.
        let names = fs::read_dir(self.folder())
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(|it| it.file_name().into_string().ok());
        self.copies.extend(
            names.filter(|other| is_source(other) && Path::new(other).extension() == Path::new(name).extension()),
        );
        self.copies.len() > before
    }

    pub(super) fn is_text(&self, name: &str) -> bool {
        self.inputs().text(name).is_ok_and(|text| text.is_some())
    }

    /// Gives the nodes this file, if it is a text beside the scenario.
    pub(super) fn copy(&mut self, name: &str) {
        if self.words.iter().all(|word| word != name) && self.is_text(name) {
            self.copies.insert(name.to_owned());
        }
    }

    /// Reads a file of settings, as a node would find it.
    pub(super) fn read(&self, name: &str) -> Option<String> {
        let path = self.folder().join(name);
        path.is_file().then(|| inputs::read_text(&path).ok())?
    }

    /// Returns the real file behind the first word of a command.
    pub(super) fn executable(&self, word: &str) -> Option<PathBuf> {
        self.inputs().executable(word).ok()??.canonicalize().ok()
    }

    /// The name of the server's file.
    pub(super) fn program(&self) -> &str {
        self.words[0].rsplit('/').next().unwrap_or_default()
    }

    fn folder(&self) -> PathBuf {
        std::path::absolute(&self.path).ok().and_then(|path| path.parent().map(Path::to_owned)).unwrap_or_default()
    }

    fn inputs(&self) -> InputFiles {
        InputFiles::in_folder(self.folder())
    }

    /// The names of all groups, as the hosts of a URL.
    pub(super) fn hosts(&self, port: u16) -> String {
        let groups = [&self.group].into_iter().chain(self.replicas.iter().map(|replicas| &replicas.group));
        Vec::from_iter(groups.map(|group| format!("{group}:{port}"))).join(",")
    }

    /// Returns a line of the report for each addition to the command.
    pub(super) fn changes(&self) -> Vec<String> {
        let line = |added: &AddedArguments, place: &str| {
            let words = added.words.iter().map(|word| shell_quoted(Path::new(word)));
            format!("added:   {}{place}", Vec::from_iter(words).join(" "))
        };
        let of_replicas = self.replicas.iter().flat_map(|replicas| &replicas.added);
        let copies = (!self.copies.is_empty())
            .then(|| format!("copies:  {}", Vec::from_iter(self.copies.iter().cloned()).join(", ")));
        let added = self.added.iter().map(|it| line(it, "")).chain(of_replicas.map(|it| line(it, " (on replicas)")));
        added.chain(copies).collect()
    }

    pub(super) fn file(&self) -> Result<ScenarioFile, Error> {
        ScenarioFile::of_text(&self.path, Ok(self.text()))
    }

    pub(super) fn text(&self) -> String {
        let copies = Vec::from_iter(self.copies.iter().map(|name| string(name))).join(", ");
        let copies = if copies.is_empty() { copies } else { format!("copy = [{copies}]\n") };
        let first = self.nodes(&self.group, self.count, &self.init, &[]);
        let second = self.replicas.as_ref().map(|it| self.nodes(&it.group, it.count, &it.init, &it.added));
        let knobs = String::from_iter(self.knobs.iter().map(|(name, range)| format!("knobs.{name} = {range:?}\n")));
        let parts =
            [copies.as_str(), &self.settings, &knobs, &first, &second.unwrap_or_default(), &self.clients, &self.known];
        Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join("\n")
    }

    fn nodes(&self, group: &str, count: u16, init: &str, own: &[AddedArguments]) -> String {
        let mut text = format!("[nodes.{group}]\n");
        if count > 1 {
            _ = writeln!(text, "count = {count}");
        }
        text += init;
        if self.added.is_empty() && own.is_empty() {
            _ = writeln!(text, "command = [{}]", self.quoted(&self.words));
        } else {
            _ = writeln!(text, "command = [\n    {},", self.quoted(&self.words));
            for AddedArguments { words, reason } in self.added.iter().chain(own) {
                _ = writeln!(text, "    # {reason}\n    {},", self.quoted(words));
            }
            text += "]\n";
        }
        if !self.folders.is_empty() {
            _ = writeln!(text, "folders = [{}]", self.quoted(&self.folders));
        }
        text += &self.keys;
        match (self.ready_line, self.ready_port) {
            (Some(line), _) => _ = writeln!(text, "ready = {}", string(line)),
            (None, Some(port)) => _ = writeln!(text, "ready.port = {port}"),
            (None, None) => {}
        }
        text
    }

    /// Returns the items of an array of texts with placeholders.
    pub(super) fn quoted(&self, words: impl IntoIterator<Item = impl AsRef<str>>) -> String {
        let knobs = Vec::from_iter(self.knobs.keys().copied());
        Vec::from_iter(words.into_iter().map(|word| string(&Template::escape(word.as_ref(), &self.group, &knobs))))
            .join(", ")
    }
}

/// Returns a string of TOML. It has the escapes of JSON, but must not contain DEL.
pub(super) fn string(text: &str) -> String {
    serde_json::Value::from(text).to_string().replace('\x7f', "\\u007f")
}

/// Returns a user or a password for a URL.
pub(super) fn percent_encoded(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).collect()
}
