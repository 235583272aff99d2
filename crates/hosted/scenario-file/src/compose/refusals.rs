//! Lists all refused keys of a file in one message, so that its user can judge the whole effort at once.

use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{Mistake, Problem};

/// Each one reads the whole file again.
const TRIES_MAX: usize = 100;

/// A reader stops at its first mistake. After a refusal it runs again without that key, to find the next one.
pub(super) fn listed<T>(
    mut tree: SyntaxNode,
    mut read: impl FnMut(SyntaxNode) -> Result<T, Mistake>,
) -> Result<T, Mistake> {
    let first = match read(tree.clone()) {
        Err(mistake) if is_refusal(&mistake.problem) => mistake,
        result => return result,
    };
    let (mut others, mut last) = (Vec::new(), first.clone());
    for _ in 0..TRIES_MAX {
        let Some(Err(next)) = remove(&mut tree, &last).then(|| read(tree.clone())) else { break };
        // Any other mistake may follow from a removed key.
        if is_refusal(&next.problem) && next != first && !others.contains(&next) {
            others.push(next.clone());
        }
        last = next;
    }
    Err(if others.is_empty() {
        first
    } else {
        first.at.refuse(Problem::Refusals { first: first.problem.into(), others })
    })
}

/// Whether Compose may accept what Squall does not.
fn is_refusal(problem: &Problem) -> bool {
    matches!(
        problem,
        Problem::UnsupportedKey
            | Problem::UnsupportedKeyOfService
            | Problem::UnsupportedValue { .. }
            | Problem::SeveralFiles
            | Problem::External
            | Problem::ReservedTarget(_)
            | Problem::ReservedSource(_)
            | Problem::SecondAddress
    )
}

/// Removes the innermost value that has a mistake. Returns whether there is one.
fn remove(node: &mut SyntaxNode, mistake: &Mistake) -> bool {
    let is_wrong = |node: &SyntaxNode| node.at.contains(&mistake.at);
    match &mut node.value {
        SyntaxValue::Map(entries) => {
            entries.values_mut().any(|node| remove(node, mistake))
                || entries.extract_if(.., |_, node| is_wrong(node)).next().is_some()
        }
        SyntaxValue::List(nodes) => {
            nodes.iter_mut().any(|node| remove(node, mistake))
                || nodes.extract_if(.., |node| is_wrong(node)).next().is_some()
        }
        _ => false,
    }
}
