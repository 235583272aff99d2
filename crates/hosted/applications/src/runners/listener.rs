//! Our listeners for the runners of JavaScript and Java, which announce no test by themselves.
//!
//! These runners print their own report too, often as TAP. So a listener has lines of its own, which then replace that report.

use programs::launch::setup::Setup;

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus};
use super::selection::Obedience;

const MARK: &str = "# squall ";

/// Begins each line that tells why a test has failed.
const DETAIL: &str = "# squall | ";

const FILES: [(&str, &[u8]); 9] = [
    ("listener.cjs", include_bytes!("plugins/javascript/listener.cjs")),
    ("jest.cjs", include_bytes!("plugins/javascript/jest.cjs")),
    ("mocha.cjs", include_bytes!("plugins/javascript/mocha.cjs")),
    ("node.cjs", include_bytes!("plugins/javascript/node.cjs")),
    ("vitest.mjs", include_bytes!("plugins/javascript/vitest.mjs")),
    ("vitest-setup.mjs", include_bytes!("plugins/javascript/vitest-setup.mjs")),
    ("junit/SquallListener.class", include_bytes!("plugins/junit/SquallListener.class")),
    ("junit/META-INF/services/org.junit.platform.launcher.PostDiscoveryFilter", b"SquallListener"),
    ("junit/META-INF/services/org.junit.platform.launcher.TestExecutionListener", b"SquallListener"),
];

pub(super) const LISTENER: RunnerFormat = RunnerFormat {
    event,
    count: |line, _| match line.words[..] {
        ["#", "squall", "listens"] => Some(0),
        ["#", "squall", "passed" | "failed", ..] => Some(1),
        _ => None,
    },
    noise: &["# squall listens", "# squall ends", "# squall started ", "# squall passed ", "# squall skipped "],
    ..SILENT
};

/// Installs the listeners. `NODE_OPTIONS` loads the one for `node --test`, and the other runners get theirs from an argument.
/// `options` is the user's own `NODE_OPTIONS`.
pub(crate) fn install(setup: Setup, options: Option<&String>, arguments: &[String]) -> Setup {
    let options = format!("--require=/squall-plugins/node.cjs {}", options.map_or("", String::as_str));
    // With its permission model, Node.js may not read that file.
    let may_read = !arguments.iter().chain([&options]).any(|it| it.contains("-permission"));
    let setup = if may_read { setup.env("NODE_OPTIONS", options.trim_end()) } else { setup };
    FILES.into_iter().fold(setup, |setup, (name, content)| setup.file(format!("/squall-plugins/{name}"), content))
}

/// Returns the error among the lines that follow a failure, if a listener has reported it.
pub(crate) fn error_in(lines: &[String]) -> Option<Vec<String>> {
    let error = Vec::from_iter(lines.iter().filter_map(|line| line.strip_prefix(DETAIL)).map(str::to_owned));
    (!error.is_empty()).then_some(error)
}

fn event(line: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    let rest = line.after(MARK)?;
    let (word, name) = rest.split_once(' ').unwrap_or((rest, ""));
    let status = match word {
        "listens" | "ends" => {
            memory.is_listening = word == "listens";
            memory.obedience = if memory.is_listening { Obedience::Listener } else { memory.obedience };
            return None;
        }
        "started" => return Some(RunnerEvent::Start(Some(name.to_owned()))),
        "passed" => TestStatus::Passed,
        "failed" => TestStatus::Failed,
        "skipped" => TestStatus::Other,
        _ => return None,
    };
    Some(RunnerEvent::end(Some(memory.names.take(name.to_owned())), status))
}
