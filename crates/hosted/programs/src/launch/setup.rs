//! The set-up of a program: its arguments, variables, working folder and initial files.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{CString, OsStr, OsString};
use std::io;
use std::path::{Component, Path, PathBuf};

use campaign::{Origin, note_arguments, note_variable};
use serde::{Deserialize, Serialize};

use super::container::{ContainerError, ContainerSettings};
use super::keys::SettingLocations;
use crate::checks::assertions::{DEVICE, VARIABLE};

/// The largest file of a simulated disk.
const FILE_BYTES_MAX: usize = 1 << 30;

/// A simulated disk holds 65,534 files, and the program needs some.
const FILES_MAX: usize = 10_000;

/// The folders whose content the kernel makes up.
const FOLDERS_OF_KERNEL: [&str; 3] = ["/dev", "/proc", "/sys"];

/// The default folders of a node's executables.
pub const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// A further default of an executable. LeakSanitizer needs `ptrace`, and would fail each exit of a program with AddressSanitizer.
const NO_LEAK_CHECK: (&str, &str) = ("LSAN_OPTIONS", "detect_leaks=0");

/// The variables with the options of sanitizers. Their parser also takes a space as a separator, and the last value of an option counts.
const SANITIZER_OPTIONS: [&str; 6] =
    ["ASAN_OPTIONS", "LSAN_OPTIONS", "MSAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS", "GORACE"];

/// What a program finds at its start: arguments, variables, a working folder, files, a user and limits.
///
/// ```
/// # use squall_async::{ProgramContext, Setup};
/// fn setup(node: &ProgramContext) -> Setup {
///     Setup::new()
///         .args(["--name", &node.host().name])
///         .env("RUST_LOG", "info")
///         .current_dir("/data")
///         .file("/etc/db.toml", format!("cache = {}", node.knob("cache")))
/// }
/// ```
///
/// A mistake in it, such as a NUL in an argument, ends the check with one line.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Setup {
    arguments: Vec<OsString>,
    variables: Vec<(OsString, OsString)>,
    current_dir: Option<PathBuf>,
    /// A folder has no content.
    files: Vec<(PathBuf, Option<Vec<u8>>)>,
    boot: BootSettings,
}

/// The parts of a [`Setup`] that only Squall sets directly.
#[derive(Clone, Debug, Default)]
pub struct BootSettings {
    /// What the process runs in place of its program.
    pub executable: Option<PathBuf>,
    /// Or else this.
    #[cfg(feature = "scenario-file")]
    pub client: Option<clients::Program>,
    /// The image, the user and the limits.
    pub container: ContainerSettings,
    /// The keys of the scenario file that a failed start blames.
    pub keys: SettingLocations,
    /// The absolute paths of [`os::message::Boot::data_folders`].
    pub data_folders: BTreeSet<String>,
    /// Symbolic links, by their absolute paths. An initial file at or below such a path comes first.
    pub links: BTreeMap<String, String>,
}

impl BootSettings {
    /// Returns those of a set-up. A method of `Setup` would be promised to users.
    pub fn of(setup: &mut Setup) -> &mut BootSettings {
        &mut setup.boot
    }
}

#[deny(missing_docs)]
impl Setup {
    /// Starts a set-up without arguments, variables or files.
    pub fn new() -> Setup {
        Setup::default()
    }

    /// Adds an argument. [`std::env::args`] returns the name of the program, and then up to 1000 of these.
    pub fn arg(mut self, argument: impl AsRef<OsStr>) -> Setup {
        self.arguments.push(argument.as_ref().to_owned());
        let with_option = &self.arguments[self.arguments.len().saturating_sub(2)..];
        note_arguments(with_option.iter().filter_map(|word| word.to_str()), Origin::Run);
        self
    }

    /// Adds several [arguments](Self::arg).
    pub fn args(self, arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Setup {
        arguments.into_iter().fold(self, Setup::arg)
    }

    /// Sets a variable, in place of any other with this name. Reports mask the value if the name marks it as secret, as `DB_PASSWORD` does.
    ///
    /// A program also sees `HOME`, `HOSTNAME`, `PATH`, `TZ` and `ANTITHESIS_SDK_LOCAL_OUTPUT` with invented values, and the variables that the test has set. Of the
    /// host's variables it sees only `RUST_*` and `CARGO_*`. An executable also gets `LSAN_OPTIONS=detect_leaks=0`.
    ///
    /// ```standalone_crate
    /// # use std::env;
    /// # use squall_async::{Faults, HealthCheck, Setup, program};
    /// // SAFETY: this program has one thread.
    /// unsafe { env::set_var("REGION", "north") };
    /// let scenario = program("variables", async |_| {
    ///     assert_eq!(env::var("REGION").unwrap(), "north");
    /// #   assert_eq!(env::var("LATE").unwrap(), "set");
    ///     assert_eq!(env::var("PORT").unwrap(), "80");
    ///     assert!(env::var("USER").is_err());
    /// #   assert_eq!(env::args().collect::<Vec<_>>(), ["variables", "a", "b"]);
    ///     std::future::pending::<()>().await
    /// })
    /// .setup(|_| Setup::new().env("PORT", "80").args(["a", "b"]))
    /// # .nodes(1..=1)
    /// # .scenario(|builder| builder.faults(Faults::none()).allow(HealthCheck::NothingHappened))
    /// .build();
    /// # // SAFETY: this program still has one thread.
    /// # unsafe { env::set_var("LATE", "set") };
    /// # #[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
    /// scenario.check();
    /// ```
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Setup {
        note_variable(&name.as_ref().to_string_lossy(), &value.as_ref().to_string_lossy(), Origin::Run);
        self.variables.push((name.as_ref().to_owned(), value.as_ref().to_owned()));
        self
    }

    /// Sets several [variables](Self::env).
    pub fn envs(self, variables: impl IntoIterator<Item = (impl AsRef<OsStr>, impl AsRef<OsStr>)>) -> Setup {
        variables.into_iter().fold(self, |setup, (name, value)| setup.env(name, value))
    }

    /// Sets the working folder, by an absolute path, and creates it on the simulated disk. By default it is that of the test.
    pub fn current_dir(self, path: impl AsRef<Path>) -> Setup {
        Setup { current_dir: Some(path.as_ref().to_owned()), ..self }
    }

    /// Puts a file on the simulated disk, with its folders. A relative path starts in the [working folder](Self::current_dir).
    ///
    /// The file is durable before the first boot, and again after a wipe. In between it is like any other file: if the program changes
    /// or removes it, a later boot finds that.
    pub fn file(mut self, path: impl AsRef<Path>, content: impl Into<Vec<u8>>) -> Setup {
        self.files.push((path.as_ref().to_owned(), Some(content.into())));
        self
    }

    /// Puts an empty folder on the simulated disk, like a [file](Self::file). It hides a real folder with this path.
    pub fn dir(mut self, path: impl AsRef<Path>) -> Setup {
        self.files.push((path.as_ref().to_owned(), None));
        self
    }

    /// Sets the user that starts the program, as Docker's `USER[:GROUP]` with names or numbers: `"root"`, or `"999:999"`.
    pub fn user(mut self, user: impl Into<String>) -> Setup {
        self.boot.container.user = Some(user.into());
        self
    }

    /// Limits the resident memory of all processes and files of the node together, to between 16 MiB and 16 TiB. By default an
    /// executable has 4 GiB, and a linked program no limit. Messages call it `limits.memory`.
    ///
    /// The use of memory depends on the host, so no allocation fails. Instead the run ends at a limit of the harness. A short peak can
    /// go unnoticed.
    pub fn memory_limit_bytes(mut self, bytes: u64) -> Setup {
        self.boot.container.memory_bytes = Some(bytes);
        self
    }

    /// Sets the soft and the hard `RLIMIT_NOFILE`, to between 16 and 1,048,576. By default they are 65,536 and 524,288. Messages call it
    /// `limits.open_files`.
    pub fn open_file_limit(mut self, count: u64) -> Setup {
        self.boot.container.open_files = Some(count);
        self
    }

    /// Limits the inotify watches of the node, to between 1 and 1,048,576. The default is 65,536. Messages call it `limits.watches`.
    pub fn watch_limit(mut self, count: u64) -> Setup {
        self.boot.container.watches = Some(count);
        self
    }

    /// Puts the arguments, variables and files of a ready-made group before its own.
    pub(crate) fn on_top_of(self, base: &Setup) -> Setup {
        Setup {
            arguments: [&base.arguments[..], &self.arguments].concat(),
            variables: [&base.variables[..], &self.variables].concat(),
            files: [&base.files[..], &self.files].concat(),
            boot: BootSettings { executable: base.boot.executable.clone(), ..self.boot },
            ..self
        }
    }

    /// Keeps the machine, and replaces the program with its arguments. Without words, the process is idle.
    pub(crate) fn running(self, words: &[OsString]) -> Setup {
        let arguments = words.iter().skip(1).cloned().collect();
        let boot = BootSettings { executable: words.first().map(PathBuf::from), ..self.boot };
        Setup { arguments, boot, ..self }
    }

    /// Checks the set-up, and splits it into the parts for the process, the disk and the kernel.
    pub(crate) fn split(
        self,
        program: &str,
        host: &str,
        is_executable: bool,
        further_defaults: &[(&str, &str)],
    ) -> Result<(ProcessLaunch, InitialFiles, ContainerSettings), SetupError> {
        let Setup { arguments, variables, current_dir, files, boot } = self;
        let BootSettings { executable, container, links, .. } = boot;
        container.check().map_err(SetupError::Container)?;
        if arguments.len() > os::ARGUMENTS_MAX {
            return Err(SetupError::TooManyArguments(arguments.len()));
        }
        let arguments = [OsString::from(program)].into_iter().chain(arguments);
        let defaults = [("HOME", "/"), ("HOSTNAME", host), ("PATH", PATH), ("TZ", "UTC"), (VARIABLE, DEVICE)];
        let variables = variables.into_iter().map(|it| if is_executable { for_sanitizers(it) } else { it });
        let launch = ProcessLaunch {
            arguments: arguments.map(|argument| text("argument", &argument)).collect::<Result<_, _>>()?,
            defaults: defaults
                .iter()
                .chain(is_executable.then_some(&NO_LEAK_CHECK))
                .chain(further_defaults)
                .map(variable)
                .collect::<Result<_, _>>()?,
            variables: variables.map(|pair| variable(&pair)).collect::<Result<_, _>>()?,
            current_dir: current_dir.map(|path| working_folder(&path)).transpose()?,
            executable: executable.map(PathBuf::into_os_string),
            #[cfg(feature = "scenario-file")]
            client: boot.client,
        };
        let mut files = named(files, launch.current_dir.as_deref())?;
        for (path, target) in links {
            if !files.keys().any(|other| Path::new(other).starts_with(&path)) {
                files.insert(path, InitialFile::Link(target));
            }
        }
        Ok((launch, files, container))
    }
}

/// Adapts a variable of an executable to the simulation, if it has the options of a sanitizer.
fn for_sanitizers((name, mut value): (OsString, OsString)) -> (OsString, OsString) {
    // Own options, such as a file of suppressions, come after the default and can override it.
    if name == NO_LEAK_CHECK.0 {
        value = [OsStr::new(NO_LEAK_CHECK.1), &value].join(OsStr::new(":"));
    }
    // Nobody would read a report on the simulated disk, so its run would pass.
    if SANITIZER_OPTIONS.iter().any(|it| name == *it) && value.to_string_lossy().contains("log_path") {
        value.push(" log_path=stderr");
    }
    (name, value)
}

/// A mistake in a set-up. Its text continues "has a set-up with".
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    #[error("a bad value of {}: {}", .0.key(), .0)]
    Container(ContainerError),
    #[error("{0} arguments: expected at most {max}", max = os::ARGUMENTS_MAX)]
    TooManyArguments(usize),
    #[error("the {what} {text:?}: expected no NUL")]
    Nul { what: &'static str, text: OsString },
    #[error("the variable {0:?}: expected a name that is not empty and has no `=`")]
    VariableName(OsString),
    #[error("the working directory {0:?}: expected an absolute path")]
    RelativeWorkingFolder(PathBuf),
    #[error("the path {path:?}: expected {expected}")]
    Path { path: PathBuf, expected: &'static str },
    #[error("{0} files and directories: expected at most {FILES_MAX}")]
    TooManyFiles(usize),
    #[error("the file {0:?}: expected no slash at the end; `dir` creates a directory")]
    TrailingSlash(PathBuf),
    #[error("the file {path:?} of {bytes} bytes: expected at most 1 GiB")]
    FileTooLarge { path: PathBuf, bytes: usize },
    #[error("the path {path:?}: expected a directory at {file:?}, which is a file")]
    BelowFile { path: String, file: String },
}

/// Its text follows the name of the node.
#[derive(Debug, thiserror::Error)]
// The text becomes the reason of an exit, which stored cases and reports contain.
#[error("cannot enter its working folder {folder:?}: {error}")]
pub(crate) struct WorkingDirectoryError {
    folder: String,
    error: io::Error,
}

/// The initial files, by their absolute paths. That of a folder ends with a slash.
pub(crate) type InitialFiles = BTreeMap<String, InitialFile>;

pub(crate) enum InitialFile {
    File(Vec<u8>),
    Link(String),
    /// It hides a real folder of the same name.
    EmptyFolder,
    WorkingFolder,
}

/// The part of a set-up that the process of a node carries out.
#[derive(Serialize, Deserialize)]
pub(crate) struct ProcessLaunch {
    pub(crate) arguments: Vec<CString>,
    defaults: Vec<CString>,
    variables: Vec<CString>,
    current_dir: Option<String>,
    pub(crate) executable: Option<OsString>,
    #[cfg(feature = "scenario-file")]
    pub(crate) client: Option<clients::Program>,
}

impl ProcessLaunch {
    /// Prepares this process for its program.
    pub(crate) fn carry_out(self) -> Result<(), WorkingDirectoryError> {
        os::start_with(self.arguments, self.defaults, self.variables);
        let Some(folder) = self.current_dir else { return Ok(()) };
        // An earlier boot may have removed the folder, or may have had another one.
        let entered = std::fs::create_dir_all(&folder).and_then(|()| std::env::set_current_dir(&folder));
        entered.map_err(|error| WorkingDirectoryError { folder, error })
    }
}

fn text(what: &'static str, text: &OsStr) -> Result<CString, SetupError> {
    CString::new(text.as_encoded_bytes()).map_err(|_| SetupError::Nul { what, text: text.into() })
}

pub fn variable((name, value): &(impl AsRef<OsStr>, impl AsRef<OsStr>)) -> Result<CString, SetupError> {
    let name = name.as_ref();
    if name.is_empty() || name.as_encoded_bytes().contains(&b'=') {
        return Err(SetupError::VariableName(name.into()));
    }
    text("variable", &[name, value.as_ref()].join(OsStr::new("=")))
}

fn working_folder(path: &Path) -> Result<String, SetupError> {
    if !path.has_root() {
        return Err(SetupError::RelativeWorkingFolder(path.into()));
    }
    absolute(path, None)
}

/// Returns the one name that the simulated disk has for a path.
pub fn absolute(path: &Path, current_dir: Option<&str>) -> Result<String, SetupError> {
    let refused = |expected| Err(SetupError::Path { path: path.into(), expected });
    let whole: PathBuf = Path::new(current_dir.unwrap_or_default()).join(path).components().collect();
    match whole.to_str() {
        None => refused("UTF-8"),
        Some(name) if name.contains('\0') => refused("no NUL"),
        Some(_) if !whole.has_root() => refused("an absolute path, or a working directory from `current_dir`"),
        Some(_) if whole.components().any(|part| part == Component::ParentDir) => refused("no `..`"),
        Some(_) if FOLDERS_OF_KERNEL.iter().any(|folder| whole.starts_with(folder)) => {
            refused("a place outside of /dev, /proc and /sys")
        }
        Some(name) => Ok(name.to_owned()),
    }
}

fn named(entries: Vec<(PathBuf, Option<Vec<u8>>)>, current_dir: Option<&str>) -> Result<InitialFiles, SetupError> {
    if entries.len() > FILES_MAX {
        return Err(SetupError::TooManyFiles(entries.len()));
    }
    let working = current_dir.filter(|folder| *folder != "/");
    let mut files = InitialFiles::from_iter(working.map(|folder| (format!("{folder}/"), InitialFile::WorkingFolder)));
    for (path, content) in entries {
        let name = absolute(&path, current_dir)?;
        match content {
            Some(_) if name == "/" || path.as_os_str().as_encoded_bytes().ends_with(b"/") => {
                return Err(SetupError::TrailingSlash(path));
            }
            Some(bytes) if bytes.len() > FILE_BYTES_MAX => {
                return Err(SetupError::FileTooLarge { path, bytes: bytes.len() });
            }
            Some(bytes) => drop(files.insert(name, InitialFile::File(bytes))),
            // The invented machine has files in both.
            None if name == "/" || name == "/etc" => {}
            None => drop(files.insert(name + "/", InitialFile::EmptyFolder)),
        }
    }
    for name in files.keys() {
        let mut folders = name.match_indices('/').map(|(end, _)| &name[..end]);
        if let Some(file) = folders.find(|folder| files.contains_key(*folder)) {
            return Err(SetupError::BelowFile { path: name.clone(), file: file.into() });
        }
    }
    Ok(files)
}
