//! The cores that the tests of this process use for their seeds.

use std::num::NonZeroUsize;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use std::{env, thread};

/// Counts the threads that run seeds.
pub(crate) struct Cores {
    count: usize,
    used: AtomicUsize,
    /// The time after which a campaign may take idle ones.
    slow: Duration,
}

/// The use of a core, until this value is dropped.
pub(crate) struct Core<'a>(&'a Cores);

impl Cores {
    pub(crate) const fn new(count: usize, slow: Duration) -> Cores {
        Cores { count, used: AtomicUsize::new(0), slow }
    }

    /// Returns those of this process. nextest runs each test in a process of its own, so no core counts as idle there.
    #[expect(clippy::disallowed_methods, reason = "the number of threads changes no result")]
    pub(crate) fn of_process() -> &'static Cores {
        static CORES: LazyLock<Cores> = LazyLock::new(|| {
            let count = thread::available_parallelism().ok().filter(|_| env::var_os("NEXTEST").is_none());
            Cores::new(count.map_or(1, NonZeroUsize::get), Duration::from_secs(1))
        });
        &CORES
    }

    /// Uses a core, even if none is idle.
    pub(crate) fn take(&self) -> Core<'_> {
        self.used.fetch_add(1, Ordering::Relaxed);
        Core(self)
    }

    /// Uses an idle core for a campaign that has run for this time.
    pub(crate) fn take_idle(&self, elapsed: Duration) -> Option<Core<'_>> {
        let one_more = |used| (elapsed >= self.slow && used < self.count).then_some(used + 1);
        self.used.fetch_update(Ordering::Relaxed, Ordering::Relaxed, one_more).ok().map(|_| Core(self))
    }
}

impl Core<'_> {
    /// Whether a test has begun that needs it.
    pub(crate) fn is_wanted(&self) -> bool {
        self.0.used.load(Ordering::Relaxed) > self.0.count
    }
}

impl Drop for Core<'_> {
    fn drop(&mut self) {
        self.0.used.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_core_is_wanted_once_another_test_begins() {
        let slow = Duration::from_secs(1);
        let cores = Cores::new(2, slow);
        assert!(cores.take_idle(slow / 2).is_none());
        let (_own, idle) = (cores.take(), cores.take_idle(slow).expect("one of two is idle"));
        assert!(cores.take_idle(slow).is_none() && !idle.is_wanted());
        let other = cores.take();
        assert!(idle.is_wanted());
        drop((idle, other));
        assert!(cores.take_idle(slow).is_some());
    }
}
