//! What is wrong with a file, and where.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::{fmt, io};

use programs::builder::version::VersionError;
use programs::launch::container::ContainerError;
use programs::launch::layout::LayoutError;

const PLACEHOLDERS: &str = "{name}, {address}, {number}, {GROUP.names}, {GROUP.addresses}, {GROUP: TEXT}, {interval_ms}, {value_size} or {knob.NAME}";

/// A problem at one key. It prints as one line, such as ``line 4: nodes.db.count: expected 1 to 100; received 0``.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Mistake {
    pub(crate) at: KeyPosition,
    pub(crate) problem: Problem,
}

/// A missing key has the line of its table. An item of a list has its own line, and the key of the list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct KeyPosition {
    /// None if the user's file is the only one.
    pub(crate) file: Option<Arc<str>>,
    /// 0 for an option of the command line.
    pub(crate) line: usize,
    /// For example `services.db.image`. It is empty for the whole file.
    key: Arc<str>,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Problem {
    /// The message of the parser for TOML or YAML.
    #[error("{0}")]
    Syntax(String),
    /// The line of another module about a value.
    #[error("{0}")]
    Refused(String),
    #[error("expected {0}")]
    Expected(String),
    #[error("expected {expected}; received {received:.200}")]
    Unexpected { expected: String, received: String },
    #[error("this key is missing")]
    MissingKey,
    #[error("this key appears twice")]
    RepeatedKey,
    #[error("unknown key `{key:.64}`, {}", advice(key, known))]
    UnknownKey { key: String, known: Vec<&'static str> },
    #[error("unknown value `{word:.64}`, {}", advice(word, known))]
    UnknownWord { word: String, known: Vec<&'static str> },
    #[error("unknown placeholder {{{0}}}: expected {PLACEHOLDERS}, or double braces for a text")]
    UnknownPlaceholder(String),
    #[error("{{knob.{name}}}: expected one of the knobs {known:?}")]
    UnknownKnob { name: String, known: Vec<String> },
    #[error("a placeholder names the group `{name}`: expected one of {known:?}, or double braces for a text")]
    UnknownGroup { name: String, known: Vec<String> },
    #[error("the start order is circular: {}", .0.join(" after "))]
    CircularOrder(Vec<String>),
    #[error(transparent)]
    Layout(#[from] LayoutError),
    #[error(transparent)]
    Version(#[from] VersionError),
    #[error(transparent)]
    Container(#[from] ContainerError),

    // The files that a scenario names.
    /// The message of an `io::Error`, which cannot be cloned or compared.
    #[error("{0}")]
    Io(String),
    #[error("there is no file {0:?}")]
    NoFile(String),
    #[error("cannot run {0:?}: there is no such file")]
    NoExecutable(String),
    #[error("cannot run {0:?}: it is in no directory of PATH; a file beside this one needs \"./\"")]
    NotInPath(String),
    #[error("{name:?}: {problem}")]
    File { name: String, problem: Box<Problem> },
    #[error("{name}: line {line}: {problem}")]
    LineOfFile { name: String, line: usize, problem: Box<Problem> },
    #[error("image {name:?}: {problem}")]
    Image { name: String, problem: Box<Problem> },

    // Only a Compose file has the rest.
    #[error("{0}; Squall builds no image, so run `docker compose build` first")]
    NotBuilt(Box<Problem>),
    #[error("this key is unknown or not supported")]
    UnsupportedKey,
    #[error("this key is unknown or not supported; to run without it, list it under `x-squall.ignore` of the service")]
    UnsupportedKeyOfService,
    /// A value that Compose may accept.
    #[error("expected {expected}; received {received:.64?}")]
    UnsupportedValue { expected: &'static str, received: String },
    /// The problem of the first refused key, and the other ones.
    #[error("{first}; also refused: {}", Vec::from_iter(others.iter().map(Mistake::briefly)).join("; "))]
    Refusals { first: Box<Problem>, others: Vec<Mistake> },
    #[error("the tag `{0}` is not supported")]
    UnsupportedTag(String),
    #[error("this key is not supported: use the output of `docker compose config`")]
    SeveralFiles,
    #[error("the top level does not declare {0:?}")]
    Undeclared(String),
    #[error("only Docker has its content: use a bind mount")]
    External,
    #[error("a mount at {0} is not supported")]
    ReservedTarget(String),
    #[error("a run cannot use {0} of this machine")]
    ReservedSource(String),
    #[error("a second fixed address is not supported")]
    SecondAddress,
    #[error("two containers have the address {0}")]
    TakenAddress(Ipv4Addr),
    #[error("a replica or a client has the name {0} too")]
    TakenName(String),
    #[error("no service has test commands in {0}")]
    NoTestCommands(String),
    #[error("the test command {0:?} is not executable")]
    NotExecutable(String),
    #[error("the test template {0:?} needs a driver or an `anytime_` command")]
    NoDriver(String),
}

impl Mistake {
    fn briefly(&self) -> String {
        match self.problem {
            Problem::UnsupportedKey | Problem::UnsupportedKeyOfService => self.at.to_string(),
            _ => format!("{} ({})", self.at, self.problem),
        }
    }
}

impl KeyPosition {
    /// The start of one of several files.
    pub(crate) fn in_file(name: &str) -> KeyPosition {
        KeyPosition { file: Some(name.into()), ..KeyPosition::default() }
    }

    /// An option of the command line that replaces a key.
    pub(crate) fn of_option(name: &str) -> KeyPosition {
        KeyPosition { file: None, line: 0, key: name.into() }
    }

    /// The start of its file.
    pub(crate) fn top(&self) -> KeyPosition {
        KeyPosition { file: self.file.clone(), ..KeyPosition::default() }
    }

    /// Whether the other one is this key, or a key below it on the same line.
    pub(crate) fn contains(&self, other: &KeyPosition) -> bool {
        let is_below = other.key.strip_prefix(&*self.key).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
        is_below && (&self.file, self.line) == (&other.file, other.line)
    }

    pub(crate) fn below(&self, name: &str) -> KeyPosition {
        let dot = if self.key.is_empty() { "" } else { "." };
        KeyPosition { key: format!("{}{dot}{name:.64}", self.key).into(), ..self.clone() }
    }

    pub(crate) fn on_line(&self, line: usize) -> KeyPosition {
        KeyPosition { line, ..self.clone() }
    }

    pub(crate) fn refuse(&self, problem: impl Into<Problem>) -> Mistake {
        Mistake { at: self.clone(), problem: problem.into() }
    }

    pub(crate) fn expected(&self, expected: impl fmt::Display) -> Mistake {
        self.refuse(Problem::expected(expected))
    }

    pub(crate) fn unexpected(&self, received: impl fmt::Debug, expected: impl fmt::Display) -> Mistake {
        self.refuse(Problem::unexpected(received, expected))
    }

    pub(crate) fn require(&self, holds: bool, expected: impl fmt::Display) -> Result<(), Mistake> {
        if holds { Ok(()) } else { Err(self.expected(expected)) }
    }
}

/// The start of the file.
impl Default for KeyPosition {
    fn default() -> KeyPosition {
        KeyPosition { file: None, line: 1, key: Arc::default() }
    }
}

impl Problem {
    pub(crate) fn missing_program(word: &str) -> Problem {
        if word.contains('/') { Problem::NoExecutable(word.to_owned()) } else { Problem::NotInPath(word.to_owned()) }
    }

    pub(crate) fn expected(expected: impl fmt::Display) -> Problem {
        Problem::Expected(expected.to_string())
    }

    pub(crate) fn unexpected(received: impl fmt::Debug, expected: impl fmt::Display) -> Problem {
        Problem::Unexpected { expected: expected.to_string(), received: format!("{received:?}") }
    }

    pub(crate) fn in_file(self, name: &str) -> Problem {
        Problem::File { name: name.to_owned(), problem: self.into() }
    }
}

impl From<io::Error> for Problem {
    fn from(error: io::Error) -> Problem {
        Problem::Io(error.to_string())
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.at, self.problem)
    }
}

/// For example `line 4: nodes.db.count`, or `--suite`.
impl fmt::Display for KeyPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line == 0 {
            return f.write_str(&self.key);
        }
        self.file.iter().try_for_each(|file| write!(f, "{file}: "))?;
        write!(f, "line {}{}{}", self.line, if self.key.is_empty() { "" } else { ": " }, self.key)
    }
}

/// Names the word that the user has probably meant, or else all of them.
fn advice(typed: &str, known: &[&str]) -> String {
    let typed = String::from_iter(typed.chars().take(64)).to_lowercase();
    let (distance, nearest) = known.iter().map(|it| (strsim::damerau_levenshtein(&typed, it), it)).min().unzip();
    match nearest.filter(|_| distance <= Some(typed.len().div_ceil(4).min(3))) {
        Some(word) => format!("did you mean `{word}`?"),
        None => format!("expected one of `{}`", known.join("`, `")),
    }
}
