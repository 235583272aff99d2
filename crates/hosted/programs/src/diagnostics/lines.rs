//! The lines of source code at the addresses of this program.
//!
//! It asks `addr2line`, which comes with the linker. A library for DWARF would lengthen the build of each user.

use std::collections::BTreeMap;
use std::env;
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{LazyLock, Mutex, PoisonError};

use os::schedule::Frames;

/// A running `addr2line`. It ends with its input.
struct Symbolizer {
    child: Child,
    /// The lines at each address: those of inlined functions, and then those of their callers.
    known: BTreeMap<u32, Vec<String>>,
}

static SYMBOLIZER: LazyLock<Mutex<io::Result<Symbolizer>>> = LazyLock::new(|| Mutex::new(Symbolizer::start()));

/// Returns the innermost line of the project's own code, or else that of a dependency, such as `src/lib.rs:12`.
pub(crate) fn line_of(frames: &Frames) -> Option<String> {
    let mut addresses = frames.iter().take_while(|address| **address != 0).peekable();
    addresses.peek()?;
    let mut symbolizer = SYMBOLIZER.lock().unwrap_or_else(PoisonError::into_inner);
    let symbolizer = symbolizer.as_mut().ok()?;
    // A return address can belong to the line after the call.
    let lines: Vec<String> = addresses.flat_map(|address| symbolizer.lines(address - 1).unwrap_or_default()).collect();
    let mut of_program = lines.iter().filter(|line| !line.starts_with("/rustc/") && !line.contains("/rustlib/"));
    let line = of_program.clone().find(|line| !is_of_dependency(line)).or(of_program.next())?;
    Some(shown(line))
}

pub(crate) fn is_of_dependency(file: &str) -> bool {
    ["/registry/src/", "/git/checkouts/"].iter().any(|folder| file.contains(folder))
}

/// Returns a path without the folders of this machine: below the package of the test, or else its last parts.
pub(crate) fn shown(line: &str) -> String {
    let path = Path::new(line);
    let below = env::current_dir().ok().and_then(|package| path.strip_prefix(package).ok());
    let parts: Vec<&str> = below.unwrap_or(path).to_str().unwrap_or(line).split('/').filter(|it| *it != ".").collect();
    let package = parts.iter().rposition(|part| ["src", "tests"].contains(part)).unwrap_or(parts.len() - 1);
    parts[if below.is_some() || path.is_relative() { 0 } else { package.saturating_sub(1) }..].join("/")
}

impl Symbolizer {
    fn start() -> io::Result<Symbolizer> {
        let mut command = Command::new("addr2line");
        command.args(["--addresses", "--inlines", "--exe"]).arg(env::current_exe()?);
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        Ok(Symbolizer { child, known: BTreeMap::new() })
    }

    fn lines(&mut self, address: u32) -> Option<Vec<String>> {
        if !self.known.contains_key(&address) {
            // An answer has any number of lines. That for the address 0 has two, and marks its end.
            writeln!(self.child.stdin.as_mut()?, "{address:#x}\n0").ok()?;
            let mut answer = BufReader::new(self.child.stdout.as_mut()?).lines().map_while(Result::ok).skip(1);
            let lines = answer.by_ref().take_while(|line| !line.starts_with("0x"));
            let lines = lines.filter_map(|line| {
                let line = line.split(" (discriminator").next()?;
                line.rsplit_once(':')?.1.parse::<u32>().is_ok_and(|number| number > 0).then(|| line.to_owned())
            });
            self.known.insert(address, lines.collect());
            answer.next();
        }
        self.known.get(&address).cloned()
    }
}
