//! Spellings that the releases accept, although neither the manual nor the schema has them. They stay valid, and new keys get none.

use std::collections::BTreeMap;

use super::tree::{SyntaxNode, SyntaxValue};

/// A list can stand for these tables. Each has the name of its type, the fewest values of such a list, and the keys in their order.
const LISTS: [(&str, usize, &str); 9] = [
    ("SetupKeys", 1, "command timeout"),
    ("CheckKeys", 1, "command"),
    ("ActionKeys", 2, "command on timeout"),
    ("KnownKeys", 5, "reason property message output fault"),
    ("FaultKeys", 8, "only with without crash_model styles at_lines at_answers max_restarts"),
    ("HeavyLoadKeys", 0, "count operations value_size"),
    ("LimitKeys", 3, "memory open_files watches"),
    ("MemberKeys", 5, "spares init env join leave timeout"),
    (
        "GroupKeys",
        21,
        "count command image entrypoint env files folders user limits init after faults ready fail_on sigterm_code \
         restart_codes survival versions rollback roles members",
    ),
];

/// For example `check = [["./check"]]`.
pub(super) fn table_of_list(table: &str, node: &SyntaxNode) -> Option<SyntaxNode> {
    let SyntaxValue::List(values) = &node.value else { return None };
    let (_, fewest, keys) = LISTS.into_iter().find(|(name, ..)| *name == table)?;
    let entries = keys.split(' ').map(String::from).zip(values.iter().cloned());
    let fits = (fewest..=keys.split(' ').count()).contains(&values.len());
    fits.then(|| SyntaxNode { at: node.at.clone(), value: SyntaxValue::Map(BTreeMap::from_iter(entries)) })
}

/// For example `model.map = {}`.
pub(super) fn word_of_table(node: &SyntaxNode) -> Option<&str> {
    let SyntaxValue::Map(entries) = &node.value else { return None };
    match entries.first_key_value().filter(|_| entries.len() == 1)? {
        (word, SyntaxNode { value: SyntaxValue::Map(rest), .. }) if rest.is_empty() => Some(word),
        (word, SyntaxNode { value: SyntaxValue::List(rest), .. }) if rest.is_empty() => Some(word),
        _ => None,
    }
}
