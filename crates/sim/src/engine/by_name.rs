//! A small map from names to values, for lookups in every event.

/// The number of hints. A scenario has about 30 labels and 30 knobs, so few names share a hint.
const HINTS: usize = 256;

/// Values by name, in the order of insertion.
#[derive(Clone)]
pub(crate) struct ByName<N, V> {
    entries: Vec<(N, V)>,
    /// For each [`hint`]: 1 plus the position of the first name with it, or 0 if there is none.
    hints: [u8; HINTS],
}

impl<N, V> Default for ByName<N, V> {
    fn default() -> ByName<N, V> {
        ByName { entries: Vec::new(), hints: [0; HINTS] }
    }
}

impl<N: AsRef<str>, V> ByName<N, V> {
    #[inline(always)]
    pub(crate) fn get(&self, name: &str) -> Option<&V> {
        self.position(name).map(|at| &self.entries[at].1)
    }

    /// Returns the value of a name. A new name gets the default.
    #[inline(always)]
    pub(crate) fn entry(&mut self, name: N) -> &mut V
    where
        V: Default,
    {
        let at = self.position(name.as_ref()).unwrap_or_else(|| self.push(name, V::default()));
        &mut self.entries[at].1
    }

    pub(crate) fn get_mut(&mut self, name: &str) -> Option<&mut V> {
        self.position(name).map(|at| &mut self.entries[at].1)
    }

    pub(crate) fn entries(&self) -> &[(N, V)] {
        &self.entries
    }

    #[inline(always)]
    fn position(&self, name: &str) -> Option<usize> {
        let first = usize::from(self.hints[hint(name)]).checked_sub(1)?;
        let known = self.entries[first].0.as_ref();
        // Most names are the same literal each time, and need no comparison of their text.
        if std::ptr::eq(known, name) || known == name { Some(first) } else { self.search(first, name) }
    }

    #[inline(never)]
    fn search(&self, from: usize, name: &str) -> Option<usize> {
        (from..self.entries.len()).find(|at| self.entries[*at].0.as_ref() == name)
    }

    #[cold]
    fn push(&mut self, name: N, value: V) -> usize {
        let hint = &mut self.hints[hint(name.as_ref())];
        self.entries.push((name, value));
        if *hint == 0 {
            // A position that is too early only makes the search longer.
            *hint = u8::try_from(self.entries.len()).unwrap_or(u8::MAX);
        }
        self.entries.len() - 1
    }
}

impl<N: AsRef<str>, V: Default> FromIterator<(N, V)> for ByName<N, V> {
    fn from_iter<I: IntoIterator<Item = (N, V)>>(pairs: I) -> ByName<N, V> {
        let mut map = ByName::default();
        pairs.into_iter().for_each(|(name, value)| *map.entry(name) = value);
        map
    }
}

/// A hash of the length, the first byte and the middle byte.
#[inline(always)]
fn hint(name: &str) -> usize {
    let bytes = name.as_bytes();
    let byte = |at: usize| usize::from(bytes.get(at).copied().unwrap_or(0));
    (bytes.len() * 31 + byte(0) * 9 + byte(bytes.len() / 2)) % HINTS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_names_that_share_a_hint_and_names_beyond_the_hints() {
        let names = || (0..1_000).map(|number| number.to_string()).chain([String::new()]);
        let map: ByName<String, usize> = names().zip(0..).collect();
        assert!(names().zip(0..).all(|(name, value)| map.get(&name) == Some(&value)));
        assert!((1_000..2_000).all(|number| map.get(&number.to_string()).is_none()));
    }
}
