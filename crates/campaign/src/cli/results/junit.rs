//! The results as JUnit XML, with one test for each scenario.

use std::fmt::Write;

use super::{Results, Simulation, escaped};
use crate::sorting::sort_by_key;

impl Results {
    pub(super) fn junit(&self) -> String {
        let simulations = self.simulations();
        let failed = simulations.iter().filter(|it| it.failures.iter().any(|failure| failure.counts())).count();
        let errors = simulations.iter().filter(|it| it.problems.iter().any(|problem| problem.counts())).count();
        let (tests, cases) = (simulations.len(), simulations.iter().map(test_case).collect::<String>());
        format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
             <testsuite name=\"simulations\" tests=\"{tests}\" failures=\"{failed}\" errors=\"{errors}\">\n{cases}</testsuite>\n"
        )
    }
}

fn test_case(Simulation { name, wall_ms, failures, problems, fixed, silence, .. }: &Simulation<'_>) -> String {
    let (name, seconds, millis) = (escaped(name), wall_ms / 1_000, wall_ms % 1_000);
    let mut text = format!("  <testcase name=\"{name}\" classname=\"simulations\" time=\"{seconds}.{millis:03}\">\n");
    // Many servers show only the first failure of a test.
    let mut failures: Vec<_> = failures.iter().filter(|failure| failure.counts()).collect();
    sort_by_key(&mut failures, |failure| !failure.is_new());
    for failure in failures {
        let [signature, message, age, replay] =
            [&failure.signature, &failure.message, &failure.age(), &failure.replay].map(|it| escaped(it));
        let _ = writeln!(text, "    <failure type=\"{signature}\" message=\"{message}\">{age}\n{replay}</failure>");
    }
    for problem in problems.iter().filter(|problem| problem.counts()) {
        let _ = writeln!(text, "    <error message=\"{}\"/>", escaped(&problem.message));
    }
    let fixed = fixed.iter().flat_map(|fixed| [&fixed.evidence, &fixed.replay]);
    let lines: Vec<String> = silence.iter().chain(fixed).map(|line| escaped(line)).collect();
    if !lines.is_empty() {
        let _ = writeln!(text, "    <system-out>{}</system-out>", lines.join("\n"));
    }
    text + "  </testcase>\n"
}
