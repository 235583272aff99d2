//! The engine's search for spin loops. It lets a busy executable look where it is, and decides whether that is a spin loop.
//!
//! Real time decides when it looks, so a look must not change the run. A verdict abandons the run, and the next attempt counts rounds.

use std::collections::BTreeSet;
use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::code::{Inspector, Location, Suspect};
use crate::linux::host::memory::Ended;
use crate::linux::host::real;

/// The processor time from one look to the next grows within these bounds. A look itself takes up to a quarter of a second.
/// A slow machine has longer distances, or else its programs would run only in single steps.
const DISTANCE_MIN: Duration = Duration::from_millis(500);
const DISTANCE_MAX: Duration = Duration::from_secs(3);

/// A password hash or an import computes for a second or two, and a look at it is wasted.
const FIRST_LOOK: Duration = Duration::from_secs(2);

/// Whether any program has spun. Each of its seeds will then do so again, so the looks begin at once.
static HAS_SPUN: AtomicBool = AtomicBool::new(false);

/// The loops that have once used up the engine's patience. A loop that counts its rounds looks like a computation until then.
static ENDLESS: Mutex<BTreeSet<Location>> = Mutex::new(BTreeSet::new());

/// Watches one step.
#[derive(Default)]
pub struct Watchdog {
    /// The real process of the last look, and its processor time at the next one.
    pid: u32,
    due: Duration,
    /// The results of the last two looks, the newer one first.
    suspects: [Option<Suspect>; 2],
}

impl Watchdog {
    /// Notes that a real process has still not answered, after so much processor time.
    pub fn poll(&mut self, pid: u32, used: Duration, inspector: &dyn Inspector) {
        let is_suspected = HAS_SPUN.load(Ordering::Relaxed) || used >= inspector.on_this_machine(FIRST_LOOK);
        if is_suspected && (pid != self.pid || used >= self.due) {
            let [min, max] = [DISTANCE_MIN, DISTANCE_MAX].map(|distance| inspector.on_this_machine(distance));
            (self.pid, self.due) = (pid, used + (2 * used).clamp(min, max));
            self.suspects = [None, self.suspects[0]];
            interrupt(pid);
        }
    }

    /// Returns the end of the run if a loop should give way.
    pub fn judge(&mut self, suspect: Suspect) -> Result<(), Ended> {
        self.suspects[0] = Some(suspect);
        let Some(head) = suspect.head.filter(|_| !suspect.is_alone) else { return Ok(()) };
        let is_known =
            self.suspects[1] == Some(suspect) && ENDLESS.lock().unwrap_or_else(PoisonError::into_inner).contains(&head);
        if suspect.is_periodic || is_known { Err(spins(suspect)) } else { Ok(()) }
    }

    /// Names the loop of a process that was busy for too long.
    pub fn explain(&self, ended: Ended) -> Ended {
        let (Ended::Busy(_), Some(suspect)) = (&ended, self.suspects[0].or(self.suspects[1])) else { return ended };
        ENDLESS.lock().unwrap_or_else(PoisonError::into_inner).extend(suspect.head.filter(|_| !suspect.is_alone));
        spins(suspect)
    }
}

fn spins(suspect: Suspect) -> Ended {
    HAS_SPUN.store(true, Ordering::Relaxed);
    Ended::Spins(suspect)
}

/// Whether a debugger may be attached to a process.
pub fn is_traced(pid: u32) -> bool {
    !fs::read(format!("/proc/{pid}/status"))
        .is_ok_and(|status| String::from_utf8_lossy(&status).contains("TracerPid:\t0\n"))
}

/// Sends `SIGTRAP` to the thread that runs the guest. A stub has only one, and the first one of a node sleeps.
fn interrupt(pid: u32) {
    // A debugger would stop at the signal.
    if is_traced(pid) {
        return;
    }
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let thread =
        threads.filter_map(|it| it.file_name().to_str()?.parse().ok()).find(|thread| *thread != pid).unwrap_or(pid);
    // SAFETY: the arguments are numbers.
    unsafe { real::call(libc::SYS_tgkill, [pid as usize, thread as usize, libc::SIGTRAP as usize, 0, 0, 0]) };
}
