//! The placeholder `{recorded.FIELD}`. With it, a scenario creates the user of its recording without a copy of the password.

use clients::recording::Recording;

use crate::inputs::{InputFiles, is_recording};
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{Mistake, Problem};
use crate::model::template::Template;

const START: &str = "{recorded.";

/// Returns the placeholder for each value of a recording. The second value of one field has `{recorded.FIELD.2}`.
pub(crate) fn placeholders(recording: &Recording) -> Vec<(String, String)> {
    let mut all = Vec::<(String, String)>::new();
    let mut seen = std::collections::BTreeMap::<String, Vec<String>>::new();
    for (name, value) in recording.values() {
        let name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "_");
        let earlier = seen.entry(name.clone()).or_default();
        if !earlier.contains(&value) {
            earlier.push(value.clone());
            let number = if earlier.len() > 1 { format!(".{}", earlier.len()) } else { String::new() };
            all.push((format!("{START}{name}{number}}}"), value));
        }
    }
    all
}

/// Fills the placeholders in. They belong to the recording of the file, also if `--suite` names another load.
pub(super) fn fill(tree: &mut SyntaxNode, inputs: &mut InputFiles) -> Result<(), Mistake> {
    let SyntaxValue::Map(entries) = &mut tree.value else { return Ok(()) };
    let name = entries.get("suite").and_then(name_of_recording).map(str::to_owned);
    let mut known = None;
    for SyntaxNode { at, value } in entries.get_mut("nodes").map(texts).unwrap_or_default() {
        let SyntaxValue::Quoted(text) = value else { continue };
        if !has_placeholder(text) {
            continue;
        }
        let name = name.as_ref().ok_or_else(|| at.expected("a HAR file as the `suite`, for {recorded.FIELD}"))?;
        let known = match &mut known {
            Some(known) => known,
            None => known.insert(placeholders(&inputs.recording(name).map_err(|it| at.refuse(it.in_file(name)))?)),
        };
        for (placeholder, value) in known.iter() {
            *text = text.replace(placeholder, &Template::escape_all(value));
        }
        if has_placeholder(text) {
            return Err(at.refuse(Problem::expected(format!("a field of a request in {name}, for {{recorded.FIELD}}"))));
        }
    }
    Ok(())
}

/// A second brace escapes a placeholder.
fn has_placeholder(text: &str) -> bool {
    text.match_indices(START).any(|(at, _)| !text[..at].ends_with(['{', '$']))
}

fn name_of_recording(suite: &SyntaxNode) -> Option<&str> {
    match &suite.value {
        SyntaxValue::Map(keys) => name_of_recording(keys.get("command")?),
        SyntaxValue::List(words) => words.first()?.scalar().filter(|word| is_recording(word)),
        _ => None,
    }
}

fn texts(node: &mut SyntaxNode) -> Vec<&mut SyntaxNode> {
    if matches!(node.value, SyntaxValue::Quoted(_)) {
        return vec![node];
    }
    match &mut node.value {
        SyntaxValue::Map(entries) => entries.values_mut().flat_map(texts).collect(),
        SyntaxValue::List(items) => items.iter_mut().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}
