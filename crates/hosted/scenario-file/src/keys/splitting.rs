//! Splits a command into words, as Compose does. A shell has other rules for `#`, `\` and operators.

/// Returns none for a quote or a parenthesis without its partner. Compose drops everything from an operator such as `&&` on.
pub(crate) fn split(text: &str) -> Option<Vec<String>> {
    let (mut words, mut word, mut closing) = (Vec::new(), None::<String>, None);
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        let kept = match (letter, closing) {
            ('\\', _) if closing != Some('\'') => Some(match letters.next()? {
                'n' => '\n',
                't' => '\t',
                other => other,
            }),
            ('\'' | '"', None) => {
                closing = Some(letter);
                None
            }
            // No shell runs, so a command substitution stays as it is.
            ('`' | '(', None) => {
                closing = Some(if letter == '(' { ')' } else { letter });
                Some(letter)
            }
            (_, Some(end)) if letter == end => closing.take().filter(|end| matches!(end, '`' | ')')),
            (')', None) => return None,
            (' ' | '\t' | '\r' | '\n', None) => {
                words.extend(word.take());
                continue;
            }
            (';' | '&' | '|' | '<' | '>', None) => {
                word.take_if(|word| letter == '>' && word.starts_with(|first: char| first.is_ascii_digit()));
                break;
            }
            _ => Some(letter),
        };
        word.get_or_insert_default().extend(kept);
    }
    closing.is_none().then(|| words.into_iter().chain(word).collect())
}
