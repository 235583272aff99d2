//! The results as Markdown: a table, the failures with the new ones first, the incidents, the gaps, the warnings, the worth of the silence, and the tables of searches.

use std::fmt::Write;

use serde_json::Value;

use super::text::{LINE_MAX, line, printable};
use super::{Problem, Results, Simulation};
use crate::table::Table;

/// The limit for all but the last lines. GitHub drops a summary of more than 1 MiB, and a workflow may add to this one.
const SIZE_MAX: usize = 1_000_000;
/// The limit for one message, and that for all of them together.
const MESSAGE_MAX: usize = 16_000;
const MESSAGES_MAX: usize = SIZE_MAX / 2;

impl Results {
    pub(super) fn markdown(&self) -> String {
        let parts = self.parts();
        let mut text = String::new();
        for (index, part) in parts.iter().enumerate() {
            if text.len() + part.len() > SIZE_MAX {
                let left_out = parts.len() - index;
                let _ = write!(text, "\n{left_out} more entries do not fit here. The file of `--json` has them all.\n");
                break;
            }
            text += part;
        }
        text + &self.range()
    }

    /// Returns the rows, sections and lines, the most important ones first.
    fn parts(&self) -> Vec<String> {
        let simulations = self.simulations();
        let mut parts = vec![String::from("| simulation | seeds | result |\n|---|--:|---|\n")];
        parts.extend(
            simulations.iter().map(|it| format!("| {} | {} | {} |\n", plain(it.name), it.seeds, plain(&it.summary()))),
        );
        let messages: usize =
            simulations.iter().map(|it| it.failures.len() + it.incidents.len() + it.fixed.len()).sum();
        let message_max = (MESSAGES_MAX / messages.max(1)).clamp(LINE_MAX, MESSAGE_MAX);
        let section = |scenario: &str, signature: &str, age: &str, message: &str, replay: &str| {
            let (message, replay) = (indented(&printable(message, message_max)), console(replay));
            format!("\n**{}** ({}) in {}\n\n{message}\n{replay}", plain(signature), plain(age), code(scenario))
        };
        let failures = simulations.iter().flat_map(|it| it.failures.iter().map(|failure| (it.name, failure)));
        let mut failures: Vec<_> = failures.collect();
        failures.sort_by_key(|(_, failure)| !failure.is_new());
        for (name, failure) in failures {
            parts.push(section(name, &failure.signature, &failure.age(), &failure.text(), &failure.replay));
        }
        for (name, it) in simulations.iter().flat_map(|it| it.incidents.iter().map(|incident| (it.name, incident))) {
            parts.push(section(name, "incident", &it.heading(), &it.text(), it.replay.as_deref().unwrap_or_default()));
        }
        for (name, fixed) in simulations.iter().flat_map(|it| it.fixed.iter().map(|fixed| (it.name, fixed))) {
            parts.push(section(name, &fixed.signature, "fixed", &fixed.message, &fixed.replay));
        }
        let fixed = self.stored_cases.iter().filter(|stored| stored.fixed);
        parts.extend(fixed.map(|stored| format!("\nFixed: {}\n", code(&stored.case))));
        let gaps: Vec<String> = simulations.iter().flat_map(gaps).collect();
        parts.extend((!gaps.is_empty()).then(|| "\n**Untested**\n\n".to_owned()));
        parts.extend(gaps);
        let warnings: Vec<String> = simulations.iter().flat_map(warnings).collect();
        parts.extend((!warnings.is_empty()).then(|| "\n**Warnings**\n\n".to_owned()));
        parts.extend(warnings);
        let silence: Vec<String> = simulations.iter().flat_map(silence).collect();
        parts.extend((!silence.is_empty()).then(|| "\n**Further seeds**\n\n".to_owned()));
        parts.extend(silence);
        parts.extend(simulations.iter().filter_map(|it| Some(table(it.name, it.table?))).flatten());
        parts
    }

    /// Names the seeds, and the command that runs them again.
    fn range(&self) -> String {
        let text = |name: &str| self.heading.get(name).and_then(Value::as_str);
        let night = self.heading.get("night").filter(|night| **night != 0).map(|night| format!("night {night} of "));
        let range = text("base").map(|base| format!("\nThe seeds belong to {}base {base}.", night.unwrap_or_default()));
        let again = text("command").map(|command| format!(" {} runs them again in one process.", code(command)));
        range.map(|range| range + &again.unwrap_or_default() + "\n").unwrap_or_default()
    }
}

fn table(scenario: &str, table: &Table) -> Vec<String> {
    let (title, table) = (table.title, table.texts());
    let row = |cells: &Vec<String>| format!("| {} |\n", Vec::from_iter(cells.iter().map(|it| plain(it))).join(" | "));
    let (name, rule) = (code(scenario), "|---".repeat(table[0].len()));
    let heading = format!("\n**{title}** in {name}\n\n{}{rule}|\n", row(&table[0]));
    [heading].into_iter().chain(table[1..].iter().map(row)).collect()
}

fn gaps(simulation: &Simulation<'_>) -> Vec<String> {
    let line = |it: &&Problem| Some(plain(&format!("{}; {}", it.cause.as_ref()?, it.remedy.as_ref()?)));
    simulation.problems.iter().filter_map(line).map(|line| format!("- {}: {line}\n", code(simulation.name))).collect()
}

fn warnings(simulation: &Simulation<'_>) -> Vec<String> {
    simulation.warnings.iter().map(|line| format!("- {}: {}\n", code(simulation.name), plain(line))).collect()
}

fn silence(simulation: &Simulation<'_>) -> Vec<String> {
    let lines = simulation.silence.iter().chain(simulation.fixed.iter().map(|fixed| &fixed.evidence));
    lines.map(|line| format!("- {}: {}\n", code(simulation.name), plain(line))).collect()
}

/// Returns a block of code. No text can end it, whereas cmark ends any fence at a line of 255 backticks.
fn indented(text: &str) -> String {
    text.lines().map(|line| format!("    {line}\n")).collect()
}

fn console(command: &str) -> String {
    let command = format!("$ {}", printable(command, MESSAGE_MAX));
    if command.contains('\n') {
        format!("Replay:\n\n{}", indented(&command))
    } else {
        format!("```console\n{command}\n```\n")
    }
}

/// Returns code within a line. It is not for a table, where a pipe would end the cell.
fn code(text: &str) -> String {
    if text.is_empty() || text.contains('`') { plain(text) } else { format!("`{}`", line(text)) }
}

/// Returns text within a line or a cell. The file is also read as it is, so only characters with a meaning get a backslash.
fn plain(text: &str) -> String {
    let text = line(text);
    let text = text.trim();
    let mut escaped = String::new();
    for (index, character) in text.char_indices() {
        let (before, after) = (&text[..index], &text[index + character.len_utf8()..]);
        let has_meaning = match character {
            '\\' | '`' | '*' | '[' | ']' | '<' | '>' | '&' | '|' | '~' | '$' => true,
            '_' => !(before.ends_with(char::is_alphanumeric) && after.starts_with(char::is_alphanumeric)),
            // Within a link that GitHub finds by itself, the backslashes would show.
            ':' => after.starts_with("//"),
            '.' => before.ends_with("www"),
            _ => before.is_empty() && character.is_ascii_punctuation(),
        };
        escaped.extend(has_meaning.then_some('\\'));
        escaped.push(character);
    }
    escaped
}
