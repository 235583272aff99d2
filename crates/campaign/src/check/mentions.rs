//! Searches the Rust sources of a workspace for the names of scenarios.
//!
//! A test knows only its own scenarios. The others may be in another test program, or a filter may skip them.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The evidence that some test still has a scenario, from the weakest to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Mention {
    None,
    /// A string is the name, or a format string can give it.
    Possible,
    /// The name is the first argument of a function that begins a scenario.
    Declared,
}

/// Parts of the names of the functions that begin a scenario.
const CONSTRUCTORS: [&str; 5] = ["scenario", "program", "executable", "cluster", "storage::test"];

/// A format string with fewer letters, such as `"{}-{}"`, would match too many names.
const FORMAT_LETTERS_MIN: usize = 3;

/// Returns the strongest mention of each name below a directory. Without any source there, each name is possible.
pub(super) fn search<'a>(root: &Path, names: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, Mention> {
    let mut mentions: BTreeMap<_, _> = names.map(|name| (name, Mention::None)).collect();
    let (mut directories, mut has_sources) = (vec![root.to_owned()], false);
    while mentions.values().any(|mention| *mention < Mention::Declared)
        && let Some(directory) = directories.pop()
    {
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            let (path, name) = (entry.path(), entry.file_name());
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                let is_generated = name == "target" || name == "node_modules" || path.join("CACHEDIR.TAG").exists();
                directories.extend((!is_generated && !name.as_encoded_bytes().starts_with(b".")).then_some(path));
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                has_sources = true;
                note_mentions(&fs::read_to_string(path).unwrap_or_default(), &mut mentions);
            }
        }
    }
    if !has_sources {
        mentions.values_mut().for_each(|mention| *mention = Mention::Possible);
    }
    mentions
}

/// Takes each text between two quotes for a string. The code between two strings does no harm, because it equals no name.
fn note_mentions(source: &str, mentions: &mut BTreeMap<&str, Mention>) {
    let mut before = "";
    for text in source.split('"') {
        let line = || before.trim_end().rsplit('\n').next().unwrap_or_default().trim_start();
        if let Some(mention) = mentions.get_mut(text) {
            let is_declared = line().ends_with('(') && CONSTRUCTORS.iter().any(|name| line().contains(name));
            if !line().starts_with("//") {
                *mention = (*mention).max(if is_declared { Mention::Declared } else { Mention::Possible });
            }
        } else if before.trim_end().ends_with("format!(") {
            let missing = mentions.iter_mut().filter(|(_, mention)| **mention == Mention::None);
            missing.filter(|(name, _)| can_format(text, name)).for_each(|(_, mention)| *mention = Mention::Possible);
        }
        before = text;
    }
}

/// Whether a format string can give this name.
fn can_format(format: &str, name: &str) -> bool {
    let mut parts = format.split('{');
    let Some(rest) = parts.next().and_then(|first| name.strip_prefix(first)) else { return false };
    let parts: Vec<&str> = parts.map(|part| part.split_once('}').map_or(part, |(_, text)| text)).collect();
    let Some((last, inner)) = parts.split_last() else { return false };
    let fixed = [&name[..name.len() - rest.len()], &parts.concat()].concat();
    fixed.chars().filter(|character| character.is_alphanumeric()).count() >= FORMAT_LETTERS_MIN
        && inner.iter().try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)).is_some_and(|it| it.ends_with(last))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mention_is_as_strong_as_the_code_around_the_name() {
        for (source, expected) in [
            (r#"squall::scenario::<Node>("kv/lease").check()"#, Mention::Declared),
            ("let quote = '\"';\ncluster(\n    \"kv/lease\",\n", Mention::Declared),
            (r#"const NAME: &str = "kv/lease";"#, Mention::Possible),
            (r#"program(&format!("{store}/lease"), serve)"#, Mention::Possible),
            (r#"program(&format!("kv/l{}s{}", a, b), serve)"#, Mention::Possible),
            (r#"program(&format!("{}/{}", a, b), serve)"#, Mention::None),
            (r#"program(&format!("{store}/lock"), serve)"#, Mention::None),
            (r#"program("kv/leases", serve)"#, Mention::None),
            (r#"    // program("kv/lease", serve)"#, Mention::None),
        ] {
            let mut mentions = BTreeMap::from([("kv/lease", Mention::None)]);
            note_mentions(source, &mut mentions);
            assert_eq!(mentions["kv/lease"], expected, "{source}");
        }
    }
}
