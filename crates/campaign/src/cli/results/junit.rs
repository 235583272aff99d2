//! The results as JUnit XML, with one test for each scenario.

use std::fmt::Write;

use super::findings::Incident;
use super::text::{escaped, line, printable};
use super::{Results, Simulation};

/// The limit for one message. libxml2 refuses a text or an attribute of more than 10,000,000 bytes.
const MESSAGE_MAX: usize = 1 << 20;
/// The limit for all messages together. An escape has up to 6 bytes, and GitLab refuses a file of 30 MB.
const MESSAGES_MAX: usize = 4 << 20;

impl Results {
    pub(super) fn junit(&self) -> String {
        let simulations = self.simulations();
        let failed = simulations.iter().filter(|it| it.failures.iter().any(|failure| failure.counts())).count();
        let errors = simulations.iter().filter(|it| it.problems.iter().any(|problem| problem.counts())).count();
        let messages: usize = simulations.iter().map(|it| it.failures.len() + it.problems.len()).sum();
        let message_max = (MESSAGES_MAX / messages.max(1)).min(MESSAGE_MAX);
        let cases: String = simulations.iter().map(|simulation| test_case(simulation, message_max)).collect();
        let tests = simulations.len();
        format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
             <testsuite name=\"simulations\" tests=\"{tests}\" failures=\"{failed}\" errors=\"{errors}\">\n{cases}</testsuite>\n"
        )
    }
}

fn test_case(simulation: &Simulation<'_>, message_max: usize) -> String {
    let Simulation { name, wall_ms, failures, problems, incidents, fixed, silence, warnings, .. } = simulation;
    let (name, seconds, millis) = (attribute(name), wall_ms / 1_000, wall_ms % 1_000);
    // GitLab shows only the body, and other servers only the attribute.
    let both = |message: &str| (attribute(message), escaped(&printable(message, message_max)));
    let mut text = format!("  <testcase name=\"{name}\" classname=\"simulations\" time=\"{seconds}.{millis:03}\">\n");
    // Many servers show only the first failure of a test.
    let mut failures: Vec<_> = failures.iter().filter(|failure| failure.counts()).collect();
    failures.sort_by_key(|failure| !failure.is_new());
    for failure in failures {
        let (signature, age) = (attribute(&failure.signature), attribute(&failure.age()));
        let ((message, body), replay) = (both(&failure.text()), escaped(&failure.replay));
        let body = format!("{signature} ({age})\n{body}\nreplay: {replay}");
        let _ = writeln!(text, "    <failure type=\"{signature}\" message=\"{message}\">{body}</failure>");
    }
    for problem in problems.iter().filter(|problem| problem.counts()) {
        let (message, body) = both(&problem.text());
        let _ = writeln!(text, "    <error message=\"{message}\">{body}</error>");
    }
    let warnings: Vec<String> = warnings.iter().map(|warning| format!("warning: {warning}")).collect();
    let incident = |it: &Incident| {
        let replay = it.replay.as_ref().map(|replay| format!("\nreplay: {replay}")).unwrap_or_default();
        format!("incident ({}): {}{replay}", it.heading(), it.text())
    };
    let incidents: Vec<String> = incidents.iter().map(incident).collect();
    let fixed = fixed.iter().flat_map(|fixed| [&fixed.evidence, &fixed.replay]);
    let lines: Vec<&str> = incidents.iter().chain(&warnings).chain(*silence).chain(fixed).map(String::as_str).collect();
    if !lines.is_empty() {
        let _ = writeln!(text, "    <system-out>{}</system-out>", escaped(&printable(&lines.join("\n"), MESSAGE_MAX)));
    }
    text + "  </testcase>\n"
}

/// Returns the first line of a text. A parser would join the lines of an attribute.
fn attribute(text: &str) -> String {
    escaped(&line(text.lines().next().unwrap_or_default()))
}
