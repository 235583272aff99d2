//! The order that a search found.

use std::iter;
use std::ops::Range;
use std::sync::Arc;

/// The indices of steps. The presents of a search share their common beginning.
#[derive(Clone, Debug, Default)]
pub(super) struct Trail(Option<Arc<(usize, Trail)>>);

impl Trail {
    #[cold]
    pub(super) fn push(&mut self, step: usize) {
        *self = Trail(Some(Arc::new((step, Trail(self.0.take())))));
    }

    pub(super) fn to_vec(&self) -> Vec<usize> {
        let mut steps: Vec<usize> =
            iter::successors(self.0.as_deref(), |(_, before)| before.0.as_deref()).map(|(step, _)| *step).collect();
        steps.reverse();
        steps
    }
}

/// The default would recurse once for each step.
impl Drop for Trail {
    fn drop(&mut self) {
        let mut last = self.0.take();
        while let Some((_, mut before)) = last.and_then(Arc::into_inner) {
            last = before.0.take();
        }
    }
}

/// Moves lazy steps back into their intervals, and keeps their order. `steps` has the interval of each step, and whether it is lazy.
///
/// A search delays `push 2` until `pop` finds 2. So it can follow a `pop` of 1 that began after the push had ended.
pub(super) fn advance_lazy(order: &mut [usize], steps: &[(Range<u64>, bool)]) {
    for place in 0..order.len() {
        let (interval, is_lazy) = &steps[order[place]];
        let is_later = |other: &usize| steps[*other].0.start > interval.end;
        if *is_lazy && let Some(first) = order[..place].iter().position(is_later) {
            order[first..=place].sort_by_key(|step| !steps[*step].1);
        }
    }
}
