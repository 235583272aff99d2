//! The order of a pass's edits: half of them together, then smaller groups, then each alone. If no single edit
//! succeeds, the case is minimal with respect to these edits.

/// An iteration over a list of edits. Holds only positions; the caller keeps the edits.
#[derive(Clone, Debug)]
pub(super) struct Sweep {
    /// The positions of all edits not yet applied.
    left: Vec<usize>,
    /// The size of a group.
    size: usize,
    /// The start of the current group in `left`.
    at: usize,
}

impl Sweep {
    /// Creates a sweep in groups, halves first.
    pub(super) fn in_groups(edits: usize) -> Sweep {
        Sweep { left: (0..edits).collect(), size: edits.div_ceil(2).max(1), at: 0 }
    }

    /// Creates a sweep over single edits.
    pub(super) fn one_by_one(edits: usize) -> Sweep {
        Sweep { left: (0..edits).collect(), size: 1, at: 0 }
    }

    /// Returns the next edits to try together, or nothing at the end of the sweep.
    pub(super) fn group(&self) -> Option<&[usize]> {
        let end = (self.at + self.size).min(self.left.len());
        (self.at < end).then(|| &self.left[self.at..end])
    }

    /// Returns the number of remaining edits if they are tried one by one.
    pub(super) fn singles(&self) -> Option<usize> {
        (self.size == 1).then_some(self.left.len())
    }

    /// Removes the current group, because it was applied.
    pub(super) fn apply(&mut self) {
        let end = (self.at + self.size).min(self.left.len());
        self.left.drain(self.at..end);
        self.start_over_at_end();
    }

    /// Goes on to the next group, because the current one was not applied.
    pub(super) fn skip(&mut self) {
        self.at += self.size;
        self.start_over_at_end();
    }

    /// Starts over with smaller groups at the end of the list.
    fn start_over_at_end(&mut self) {
        if self.at >= self.left.len() && self.size > 1 {
            self.size = self.size.div_ceil(2).min(self.left.len()).max(1);
            self.at = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the tried groups. `apply` decides which of them succeed.
    fn tried(edits: usize, apply: impl Fn(&[usize]) -> bool) -> Vec<Vec<usize>> {
        let (mut sweep, mut tried) = (Sweep::in_groups(edits), Vec::new());
        while let Some(group) = sweep.group() {
            let applies = apply(group);
            tried.push(group.to_vec());
            if applies { sweep.apply() } else { sweep.skip() }
        }
        tried
    }

    #[test]
    fn edits_are_tried_in_halves_then_quarters_then_alone() {
        let all = [vec![0, 1], vec![2, 3], vec![0], vec![1], vec![2], vec![3]];
        assert_eq!(tried(4, |_| false), all);
    }

    #[test]
    fn applied_edits_are_not_tried_again() {
        assert_eq!(tried(4, |group| !group.contains(&1)), [vec![0, 1], vec![2, 3], vec![0], vec![1]]);
        assert_eq!(tried(4, |_| true), [vec![0, 1], vec![2, 3]]);
        assert!(tried(0, |_| true).is_empty());
    }
}
