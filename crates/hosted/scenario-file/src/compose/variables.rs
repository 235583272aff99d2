//! Variables such as `${TAG:-latest}`, and the files that set them.

use std::collections::BTreeMap;

use campaign::{Origin, note_variable};

use crate::inputs::InputFiles;
use crate::mistake::Problem;

/// The variable with the name of the project.
pub(super) const PROJECT: &str = "COMPOSE_PROJECT_NAME";
/// The limit for all texts together. Thirty lines of `A=$A$A` would fill the memory.
const BYTES_MAX: usize = 16 << 20;
const DEPTH_MAX: usize = 32;

pub(super) type VariableValues = BTreeMap<String, String>;

pub(crate) struct Variables<'a> {
    pub(super) inputs: &'a mut InputFiles,
    /// Those of `.env`. The environment of this process comes first.
    pub(super) defaults: VariableValues,
    bytes: usize,
}

impl Variables<'_> {
    /// Reads the file `.env`.
    pub(crate) fn new(inputs: &mut InputFiles) -> Result<Variables<'_>, Problem> {
        let (mut variables, mut defaults) =
            (Variables { inputs, defaults: VariableValues::new(), bytes: 0 }, VariableValues::new());
        variables.read_file(".env", &mut defaults)?;
        defaults.iter().for_each(|(name, value)| campaign::note_private(name, value));
        Ok(Variables { defaults, ..variables })
    }

    pub(super) fn get(&mut self, name: &str) -> Option<String> {
        let value = self.inputs.variable(name).or_else(|| self.defaults.get(name).cloned())?;
        // The file can pass the value on under another name, or within a command.
        note_variable(name, &value, Origin::Scenario);
        Some(value)
    }

    pub(super) fn substitute(&mut self, text: &str) -> Result<String, Problem> {
        self.expand(text, &VariableValues::new(), 0)
    }

    /// Adds the variables of a file. Returns whether it exists.
    pub(super) fn read_file(&mut self, name: &str, values: &mut VariableValues) -> Result<bool, Problem> {
        let Some(text) = self.inputs.settings(name).map_err(|problem| problem.in_file(name))? else {
            return Ok(false);
        };
        // With such line ends, a first comment would hide all variables.
        let text = if text.contains('\n') { text } else { text.replace('\r', "\n") };
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let with_line = |problem| {
                let line = text[..text.len() - rest.len()].matches('\n').count() + 1;
                Problem::LineOfFile { name: name.to_owned(), line, problem: Box::new(problem) }
            };
            rest = self.read_statement(rest, values).map_err(with_line)?.trim_start();
        }
        Ok(true)
    }

    /// The same for the format of `docker run --env-file`, in which quotes and `$` are plain characters.
    pub(super) fn read_raw_file(&mut self, name: &str, values: &mut VariableValues) -> Result<bool, Problem> {
        let Some(text) = self.inputs.settings(name).map_err(|problem| problem.in_file(name))? else {
            return Ok(false);
        };
        let lines = (1..).zip(text.lines().map(str::trim_start));
        for (line, text) in lines.filter(|(_, text)| !text.is_empty() && !text.starts_with('#')) {
            let (key, value) = text.split_once('=').map_or((text, None), |(key, value)| (key, Some(value.to_owned())));
            if key.is_empty() || key.contains([' ', '\t']) || text.contains('\0') {
                let problem = Box::new(Problem::expected("NAME=VALUE"));
                return Err(Problem::LineOfFile { name: name.to_owned(), line, problem });
            }
            values.extend(value.or_else(|| self.get(key)).map(|value| (key.to_owned(), value)));
        }
        Ok(true)
    }

    /// Returns the text behind the statement.
    fn read_statement<'t>(&mut self, text: &'t str, values: &mut VariableValues) -> Result<&'t str, Problem> {
        let split_line = |text: &'t str| text.split_once('\n').unwrap_or((text, ""));
        if text.starts_with('#') {
            return Ok(split_line(text).1);
        }
        let text = text.strip_prefix("export").filter(|rest| rest.starts_with([' ', '\t'])).unwrap_or(text);
        let (name, rest) = text.split_at(text.find(['=', ':', '\n']).unwrap_or(text.len()));
        let name = name.trim().to_owned();
        if name.is_empty() || !name.chars().all(|letter| letter.is_alphanumeric() || "_.-[]".contains(letter)) {
            return Err(Problem::expected("NAME=VALUE"));
        }
        let Some(value) = rest.strip_prefix(['=', ':']).map(|value| value.trim_start_matches([' ', '\t'])) else {
            values.extend(self.get(&name).map(|value| (name, value)));
            return Ok(rest);
        };
        let (value, rest) = match value.chars().next() {
            Some(quote @ ('\'' | '"')) => {
                unquote(&value[1..], quote).ok_or_else(|| Problem::expected("a closing quote"))?
            }
            _ => {
                let (line, rest) = split_line(value);
                (line.split(" #").next().unwrap_or(line).trim_end().to_owned(), rest)
            }
        };
        values.insert(name, self.expand(&value, values, 0)?);
        Ok(rest)
    }

    /// `earlier` has the variables of the lines so far.
    fn expand(&mut self, mut text: &str, earlier: &VariableValues, depth: usize) -> Result<String, Problem> {
        let mut whole = String::new();
        while let Some((before, rest)) = text.split_once('$') {
            let value;
            (value, text) = match (rest.strip_prefix('{'), split_name(rest)) {
                (Some(inner), _) => {
                    let (inner, rest) = split_at_brace(inner).ok_or_else(|| Problem::expected("a `}` behind `${`"))?;
                    (self.evaluate(inner, earlier, depth + 1)?, rest)
                }
                (None, ("", _)) => ("$".into(), rest.strip_prefix('$').unwrap_or(rest)),
                (None, (name, rest)) => (self.evaluate(name, earlier, depth + 1)?, rest),
            };
            whole.extend([before, &value]);
        }
        whole.push_str(text);
        if whole.contains('\0') { Err(Problem::expected("a text without NUL")) } else { Ok(whole) }
    }

    fn evaluate(&mut self, expression: &str, earlier: &VariableValues, depth: usize) -> Result<String, Problem> {
        let expected = "a variable such as ${NAME:-default}, or `$$` for a `$`";
        let refuse = || Err(Problem::unexpected(format_args!("${{{expression:.40}}}"), expected));
        let (name, rest) = split_name(expression);
        if name.is_empty() || depth > DEPTH_MAX {
            return refuse();
        }
        let value = self.get(name).or_else(|| earlier.get(name).cloned());
        self.bytes += value.as_ref().map_or(0, String::len);
        if self.bytes > BYTES_MAX {
            return Err(Problem::expected(format!("at most {} MiB in all variables", BYTES_MAX >> 20)));
        }
        let value = value.filter(|value| !(value.is_empty() && rest.starts_with(':')));
        match (rest.strip_prefix(':').unwrap_or(rest).split_at_checked(1), value) {
            (_, value) if rest.is_empty() => Ok(value.unwrap_or_else(|| {
                self.inputs.warn(format!("the variable {name} is not set, so it is empty"));
                String::new()
            })),
            (Some(("-", text)), None) | (Some(("+", text)), Some(_)) => self.expand(text, earlier, depth),
            (Some(("?", reason)), None) => Err(Problem::expected(format!(
                "a value for the variable {name}: {}",
                self.expand(reason, earlier, depth)?
            ))),
            (Some(("-" | "+" | "?", _)), value) => Ok(value.unwrap_or_default()),
            _ => refuse(),
        }
    }
}

fn split_name(text: &str) -> (&str, &str) {
    let len = text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count();
    text.split_at(if text.starts_with(|first: char| first.is_ascii_digit()) { 0 } else { len })
}

/// Splits a text at the brace that closes one before it.
fn split_at_brace(text: &str) -> Option<(&str, &str)> {
    let mut open = 1;
    text.split_once(|letter| {
        open += i32::from(letter == '{') - i32::from(letter == '}');
        open == 0
    })
}

/// Splits a text at its closing quote. In the first part, a `$` that starts no variable is doubled.
fn unquote(text: &str, quote: char) -> Option<(String, &str)> {
    let (mut value, mut letters) = (String::new(), text.chars());
    loop {
        match letters.next()? {
            end if end == quote => {
                return Some((if quote == '"' { value } else { value.replace('$', "$$") }, letters.as_str()));
            }
            '\\' => match (quote, letters.next()?) {
                ('"', letter @ ('"' | '\\')) | ('\'', letter @ '\'') => value.push(letter),
                ('"', '$') => value.push_str("$$"),
                ('"', 'n') => value.push('\n'),
                ('"', 'r') => value.push('\r'),
                ('"', 't') => value.push('\t'),
                (_, letter) => value.extend(['\\', letter]),
            },
            letter => value.push(letter),
        }
    }
}
