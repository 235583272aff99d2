//! The threads that wait in a loop of calls, such as `until [ -e go ]; do :; done`. They sleep, as on a machine that gets ever busier.
//!
//! A call takes 150 ns, so a minute of such a loop would be 400 million calls. With a sleep that grows as the square of its repeats, it is
//! at most 570,000. The sleep starts small, because the loop may be a finite computation that asks the same question for each item.

use super::process::threads::{Awaited, Breaks, Wait};
use super::{Kernel, POLLS_MAX};

/// So many calls of a thread go unexamined after each wait or success. Most threads never make more.
const UNEXAMINED_CALLS: u32 = 1_000;
/// A loop with more different questions is work, such as a walk through folders.
const QUESTIONS_MAX: usize = 256;
/// The repeats before the first sleep, and between two.
const FIRST_REPEATS: u64 = 50_000;
const REPEATS_PER_SLEEP: u64 = 128;
/// Each repeat sleeps for the square of its number, divided by this, in nanoseconds.
const SQUARE_PER_NS: u64 = 1 << 20;
/// A repeat counts this often if no call of the loop has found a file or data. A finite computation usually finds what it reads.
const FUTILE_WEIGHT: u64 = 8;
/// A shorter wait is a part of the loop, as `usleep(1)` is.
const PAUSE_MIN_NS: u64 = 100_000;

impl Kernel {
    /// Counts a call of the running thread. Returns whether it may belong to such a loop.
    #[inline]
    pub fn may_poll(&mut self) -> bool {
        let polling = &mut self.process.threads.own().polling;
        polling.calls = polling.calls.saturating_add(1);
        polling.calls > UNEXAMINED_CALLS
    }

    /// Notes a call that has changed nothing, by a hash of its question. Returns the sleep that is due.
    pub fn note_poll(&mut self, question: u64, has_found: bool) -> Option<Wait> {
        // A million yields are a failure, which sleeps would put off for hours. After two million, other events keep it away.
        let own = &self.process.threads.own().polling;
        let may_fail = own.has_spun && own.spins < 2 * POLLS_MAX && !self.awaits_time();
        let thread = self.process.threads.own();
        let polling = &mut thread.polling;
        polling.has_found |= has_found;
        if !polling.questions.contains(&question) {
            polling.questions.push(question);
            (polling.repeats, polling.has_found) = (0, has_found);
            if polling.questions.len() > QUESTIONS_MAX {
                polling.end();
            }
            return None;
        }
        if may_fail {
            return None;
        }
        polling.repeats += if polling.has_found { 1 } else { FUTILE_WEIGHT };
        if polling.repeats < FIRST_REPEATS || !polling.repeats.is_multiple_of(REPEATS_PER_SLEEP) {
            return None;
        }
        let time_ns = polling.repeats.saturating_pow(2) / SQUARE_PER_NS * REPEATS_PER_SLEEP;
        // On a real machine it would use the processor meanwhile, and a timer or a limit can depend on that.
        thread.busy_ns += time_ns;
        self.process.busy_ns += time_ns;
        Some(Wait { on: Awaited::Input, until: Some(self.machine.base.after(time_ns)), breaks: Breaks::ForHandlers })
    }

    /// Notes a wait that the running thread has asked for.
    pub(super) fn note_wait(&mut self, wait: &Wait) {
        if wait.until.is_none_or(|until| self.machine.base.until(until) >= PAUSE_MIN_NS) {
            self.process.threads.own().polling.end();
        }
    }
}
