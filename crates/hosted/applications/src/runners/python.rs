//! pytest and unittest.

use programs::launch::setup::Setup;

use super::format::{Line, Memory, RunnerEvent, RunnerFormat, SILENT, TestStatus, number};
use super::selection::Obedience;

/// The directory of the plugin for pytest.
const PLUGINS: &str = "/squall-plugins";

/// The name of a plugin, and its text.
type Plugin = (&'static str, &'static str);

const TAP: Plugin = ("squall_tap", include_str!("plugins/pytest.py"));
pub(crate) const FIRST_TRY: Plugin = ("squall_first_try", include_str!("plugins/first_try.py"));
pub(crate) const STARTS: Plugin = ("squall_starts", include_str!("plugins/starts.py"));
pub(crate) const SELECTION: Plugin = ("squall_selection", include_str!("plugins/selection.py"));

/// The path and the text of the plugin for unittest. It takes the place of that package.
pub(crate) const UNITTEST_SHIM: (&str, &str) =
    ("/squall-plugins/unittest/__init__.py", include_str!("plugins/unittest_shim.py"));

/// Our plugins, also those for unittest and Ruby, print the results as TAP, and the lines that begin with `#`.
pub(super) const PYTEST: RunnerFormat = RunnerFormat {
    event: |line, memory| {
        let started = line.after("# started ").inspect(|_| memory.obedience = Obedience::Plugin);
        let start = started.map(|name| RunnerEvent::Start(Some(name.to_owned())));
        start.or_else(|| line.after("# retried ").map(RunnerEvent::retry))
    },
    count: |line, _| match line.words[..] {
        ["no", "tests", "ran", "in", _] => Some(0),
        [first, "passed" | "failed" | "skipped" | "deselected", ..] if line.words.contains(&"in") => {
            number(first).map(|_| line.passed_and_failed())
        }
        _ => None,
    },
    failed_test: &["FAILED "],
    reason: &["E  ", "AssertionError"],
    noise: &["# started ", "# retried ", "phase: call", "==="],
    ..SILENT
};

pub(super) const UNITTEST: RunnerFormat = RunnerFormat {
    event: event_of_unittest,
    count: count_of_unittest,
    failed_test: &["FAIL: "],
    summary: &["Ran "],
    noise: &["---", "==="],
    ..SILENT
};

/// Installs the plugin that prints TAP, and further ones. pytest finds them by their entry points, so a
/// Python that ignores the variable only loses the names of its tests.
pub(crate) fn install_plugins(mut setup: Setup, further: &[Plugin], python_path: Option<String>) -> Setup {
    let mut entry_points = "[pytest11]\n".to_owned();
    for (name, text) in [TAP].iter().chain(further).copied() {
        setup = setup.file(format!("{PLUGINS}/{name}.py"), text);
        entry_points.extend([name, " = ", name, "\n"]);
    }
    let metadata = format!("{PLUGINS}/squall_tap-1.dist-info");
    let own = python_path.filter(|path| !path.is_empty());
    setup
        .file(format!("{metadata}/METADATA"), "Metadata-Version: 2.1\nName: squall-tap\nVersion: 1\n")
        .file(format!("{metadata}/entry_points.txt"), entry_points)
        .env("PYTHONPATH", own.map_or(PLUGINS.to_owned(), |own| format!("{own}:{PLUGINS}")))
}

/// Python ignores our plugin with `-I` or `-E`, and its own lines then stand in.
fn event_of_unittest(line: &Line<'_>, memory: &mut Memory) -> Option<RunnerEvent> {
    if memory.obedience == Obedience::Plugin {
        return None;
    }
    let is_test =
        |name: &&str| ["test", "setUp", "tearDown"].iter().any(|start| name.starts_with(start)) && name.contains(" (");
    if let Some(name) = line.after("FAIL: ").or(line.after("ERROR: ")).filter(is_test) {
        return Some(RunnerEvent::Details(name.to_owned()));
    }
    match line.text.rsplit_once(" ... ")?.1 {
        "ok" => Some(RunnerEvent::end(None, TestStatus::Passed)),
        "FAIL" | "ERROR" => Some(RunnerEvent::end(None, TestStatus::Other)),
        _ => None,
    }
}

fn count_of_unittest(Line { text, words, .. }: &Line<'_>, _: &mut Memory) -> Option<i32> {
    // The summary cannot tell a skipped test from a skipped class, which it has not counted. Three dots end a block of TAP.
    let has_dots = text.contains('.') && text.chars().all(|it| ".sx".contains(it)) && *text != "...";
    match words[..] {
        _ if has_dots || text.ends_with(" ... ok") => Some(1),
        ["Ran", tests, "test" | "tests", "in", _] => number(tests),
        ["OK", "skipped", skipped, ..] | ["NO", "TESTS", "RAN", "skipped", skipped] => Some(-number(skipped)?),
        _ => None,
    }
}
