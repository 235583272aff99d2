//! Tells once how long the first round of a suite will take.

use std::time::Duration;

use crate::environment::progress::BRIEF;
use crate::environment::wall::Stopwatch;
use crate::quantity::Span;
use crate::report::Report;

/// The variants from which the estimate comes. The first one also pays for the way to its request, so it does not count.
const SAMPLE: usize = 16;

#[derive(Default)]
pub(super) struct Forecast {
    /// The time since the first variant has ended.
    started: Option<Stopwatch>,
    is_made: bool,
}

impl Forecast {
    /// Takes the report after a run, and returns the line once it is due.
    pub(super) fn take(&mut self, report: &Report) -> Option<String> {
        let progress = report.swept.as_ref()?.first_round_progress;
        if progress.0 == 0 || self.is_made {
            return None;
        }
        let line = line(progress, self.started.get_or_insert_with(Stopwatch::start).elapsed())?;
        self.is_made = true;
        Some(format!("{}: {line}", report.scenario))
    }
}

fn line((done, all): (usize, usize), elapsed: Duration) -> Option<String> {
    (done > SAMPLE && done < all && elapsed >= BRIEF).then(|| {
        let left = elapsed / (done - 1) as u32 * (all - done) as u32;
        format!("the first round has {all} variants, and at this pace needs about {} more", Span(left))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimate_needs_a_sample_and_a_round_that_is_not_over() {
        let seconds = Duration::from_secs;
        let expected = "the first round has 921 variants, and at this pace needs about 3.0 min more";
        assert_eq!(line((21, 921), seconds(4)).as_deref(), Some(expected));
        for (progress, elapsed) in [((3, 921), 9), ((21, 921), 1), ((921, 921), 9)] {
            assert_eq!(line(progress, seconds(elapsed)), None);
        }
    }
}
