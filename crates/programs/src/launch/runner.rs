//! The process of one boot. The runs of one search share their beginnings, and the seeds of a campaign their warm-up.
//!
//! The answers of a process are a function of its messages. So a boot needs no process while its messages follow a recorded path. At its
//! first new message, it resumes the last snapshot on that path, and replays the rest.

use std::mem;
use std::time::Duration;

use campaign::{Memo, Stopwatch};
use os::{Ended, Nursery, Process};

use super::recording::{BootRecordings, RecordingCursor, check};
use crate::diagnostics::ending::give_up_on_host;

/// A replay with fewer messages and less real time is cheaper than a snapshot. Python imports a whole application in a few messages.
const REPLAY_MIN: usize = 64;
const REPLAY_TIME_MIN: Duration = Duration::from_millis(50);

/// Passes the messages of one boot to its process.
pub(crate) struct BootRunner {
    nursery: &'static Nursery,
    memory_limit: Option<u64>,
    /// It has had all messages so far.
    process: Option<Process>,
    /// None if no other run can use the answers, and once the recording is full.
    position: Option<RecordingCursor>,
    /// The real time since the process was booted or resumed, which its snapshot saves. Only a search ranks its snapshots by that.
    age: Option<Stopwatch>,
    /// Whether the next message is the first one after the warm-up.
    ends_warm_up: bool,
    /// Whether the process should leave a snapshot before the next message.
    wants_snapshot: bool,
    /// Whether another run may send the same further messages.
    is_recorded: bool,
}

impl BootRunner {
    pub(crate) fn new(nursery: &'static Nursery, memory_limit: Option<u64>, is_warming_up: bool) -> BootRunner {
        let recordings = Memo::current::<BootRecordings>().filter(|_| is_warming_up || Memo::is_search());
        let position = recordings.map(|recordings| recordings.root());
        let process = position.is_none().then(|| boot(nursery).with_memory_limit(memory_limit));
        BootRunner {
            nursery,
            memory_limit,
            process,
            position,
            age: None,
            ends_warm_up: false,
            wants_snapshot: false,
            is_recorded: true,
        }
    }

    /// Announces that other runs will part from this one at its next message.
    pub(crate) fn end_warm_up(&mut self) {
        self.ends_warm_up = true;
    }

    /// Announces that later runs will resume near its next message.
    pub(crate) fn request_snapshot(&mut self) {
        self.wants_snapshot = true;
    }

    /// Announces that no other run will send its next messages.
    pub(crate) fn leave_recording(&mut self) {
        self.is_recorded = false;
    }

    /// Returns the answer to a message in a buffer.
    pub(crate) fn exchange(&mut self, message: &[u8], answer: &mut Vec<u8>) -> Result<(), Ended> {
        let ends_warm_up = mem::take(&mut self.ends_warm_up);
        let mut wants_snapshot = mem::take(&mut self.wants_snapshot) || ends_warm_up;
        if let (None, Some(position)) = (&self.process, &mut self.position) {
            if position.follow(message, answer) {
                return Ok(());
            }
            position.find_spin(message).map_or(Ok(()), Err)?;
            self.age = Memo::is_search().then(Stopwatch::start);
            let (process, is_long) = catch_up(position, self.nursery, answer).inspect_err(|_| Memo::spoil())?;
            self.process = Some(process.with_memory_limit(self.memory_limit));
            wants_snapshot |= self.age.is_some() && is_long;
        }
        let process = self.process.as_mut().expect("only a recorded path needs no process");
        self.position.take_if(|_| !self.is_recorded);
        if let Some(position) = self.position.as_ref().filter(|_| wants_snapshot) {
            position.keep(process, self.age.map_or(Duration::ZERO, Stopwatch::elapsed));
        }
        self.position.take_if(|_| ends_warm_up && !Memo::is_search());

        process.exchange(message, answer).inspect_err(|ended| match ended.suspect() {
            Some(_) => self.position.iter().for_each(|position| position.record_spin(message, ended)),
            // Our snapshots may have called the OOM killer, or raised the measured memory. So the run repeats without them.
            None => Memo::spoil(),
        })?;
        self.position.take_if(|position| !Memo::records() || !position.record(message, answer));
        Ok(())
    }
}

/// Returns a process that has had all messages so far, and whether their replay was worth a snapshot.
fn catch_up(
    position: &mut RecordingCursor,
    nursery: &'static Nursery,
    answer: &mut Vec<u8>,
) -> Result<(Process, bool), Ended> {
    let (process, missed) = position.resume();
    let mut process = process.unwrap_or_else(|| boot(nursery));
    // A snapshot saves only the replay. The forks of PostgreSQL alone can take as long as the bound.
    let started = Stopwatch::start();
    for exchange in missed.iter().rev() {
        process.exchange(&exchange.message, answer)?;
        check(answer, &exchange.answer);
        Memo::show_progress();
        campaign::halt_if_abandoned();
    }
    Ok((process, missed.len() >= REPLAY_MIN || started.elapsed() >= REPLAY_TIME_MIN))
}

fn boot(nursery: &'static Nursery) -> Process {
    nursery.boot().unwrap_or_else(|error| {
        give_up_on_host(&format!("cannot start: {error}"), "allow more processes, or use fewer jobs")
    })
}
