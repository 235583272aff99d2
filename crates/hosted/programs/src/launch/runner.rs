//! The process of one boot. The runs of one search share their beginnings, and the seeds of a campaign their warm-up.
//!
//! The answers of a process are a function of its messages. So a boot needs no process while its messages follow a recorded path. At its
//! first new message, it resumes the last snapshot on that path, and replays the rest.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use campaign::{Memo, Stopwatch};
use os::message::Answer;
use os::{Ended, Nursery, Process};

use super::recording::{BootRecordings, RecordingCursor};
use crate::diagnostics::ending::give_up_on_host;

/// A replay with fewer messages and less real time is cheaper than a snapshot. Python imports a whole application in a few messages.
const REPLAY_MIN: usize = 64;
const REPLAY_TIME_MIN: Duration = Duration::from_millis(50);

/// The first message to a process. It contains the whole disk, so it is encoded only if a process needs it.
pub(crate) struct BootMessage {
    /// Stands for the message in a recording.
    pub(crate) key: u64,
    pub(crate) encode: Box<dyn FnOnce() -> Vec<u8> + Send>,
}

/// Passes the messages of one boot to its process.
pub(crate) struct BootRunner {
    nursery: &'static Nursery,
    memory_limit: Option<u64>,
    memo: Option<Arc<Memo>>,
    /// It has had all messages so far.
    process: Option<Process>,
    /// None once a process has had it.
    boot: Option<BootMessage>,
    /// The last answer of the process.
    received: Vec<u8>,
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
    pub(crate) fn new(
        nursery: &'static Nursery,
        memory_limit: Option<u64>,
        memo: Option<Arc<Memo>>,
        is_warming_up: bool,
    ) -> BootRunner {
        let shared = memo.as_ref().filter(|memo| is_warming_up || memo.is_search());
        let position = shared.and_then(|memo| Some(memo.content(BootRecordings::new)?.root(Arc::clone(memo))));
        let process = position.is_none().then(|| boot(nursery).with_memory_limit(memory_limit));
        BootRunner {
            nursery,
            memory_limit,
            memo,
            process,
            boot: None,
            received: Vec::new(),
            position,
            age: None,
            ends_warm_up: false,
            wants_snapshot: false,
            is_recorded: true,
        }
    }

    /// Returns what stands for the message of the boot in the first [exchange](Self::exchange).
    pub(crate) fn begin(&mut self, message: BootMessage) -> [u8; 8] {
        self.boot.insert(message).key.to_le_bytes()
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

    pub(crate) fn exchange(&mut self, message: &[u8]) -> Result<Answer, Ended> {
        let ends_warm_up = mem::take(&mut self.ends_warm_up);
        let mut wants_snapshot = mem::take(&mut self.wants_snapshot) || ends_warm_up;
        if let (None, Some(position)) = (&self.process, &mut self.position) {
            if let Some(answer) = position.follow(message) {
                return Ok(answer);
            }
            position.find_spin(message).map_or(Ok(()), Err)?;
            self.age = position.memo.is_search().then(Stopwatch::start);
            let is_long = self.catch_up().inspect_err(|_| self.spoil_memo())?;
            wants_snapshot |= self.age.is_some() && is_long;
        }
        self.position.take_if(|_| !self.is_recorded);
        if let Some((position, process)) = self.position.as_ref().zip(self.process.as_mut()).filter(|_| wants_snapshot)
        {
            position.keep(process, self.age.map_or(Duration::ZERO, Stopwatch::elapsed));
        }
        self.position.take_if(|position| ends_warm_up && !position.memo.is_search());

        self.send(message).inspect_err(|ended| match ended.suspect() {
            Some(_) => self.position.iter().for_each(|position| position.record_spin(message, ended)),
            // Our snapshots may have called the OOM killer, or raised the measured memory. So the run repeats without them.
            None => self.spoil_memo(),
        })?;
        let mut answer = postcard::from_bytes(&self.received).expect("the process sends an `Answer`");
        self.position
            .take_if(|position| !position.memo.records() || !position.record(message, &self.received, &mut answer));
        Ok(answer)
    }

    /// Starts a process that has had all messages so far. Returns whether their replay was worth a snapshot.
    fn catch_up(&mut self) -> Result<bool, Ended> {
        let position = self.position.as_ref().expect("only a recorded path needs no process");
        let (memo, (resumed, missed)) = (Arc::clone(&position.memo), position.resume());
        self.boot.take_if(|_| resumed.is_some());
        self.process = Some(resumed.unwrap_or_else(|| boot(self.nursery)));
        // A snapshot saves only the replay. The forks of PostgreSQL alone can take as long as the bound.
        let started = Stopwatch::start();
        for exchange in missed.iter().rev() {
            self.send(&exchange.message).inspect_err(|_| self.process = None)?;
            exchange.check(&self.received, &memo);
            campaign::show_progress();
            campaign::halt_if_abandoned();
        }
        self.process = self.process.take().map(|process| process.with_memory_limit(self.memory_limit));
        Ok(missed.len() >= REPLAY_MIN || started.elapsed() >= REPLAY_TIME_MIN)
    }

    fn spoil_memo(&self) {
        self.memo.iter().for_each(|memo| memo.spoil());
    }

    fn send(&mut self, message: &[u8]) -> Result<(), Ended> {
        let boot = self.boot.take().map(|boot| (boot.encode)());
        let process = self.process.as_mut().expect("it has caught up");
        process.exchange(boot.as_deref().unwrap_or(message), &mut self.received)
    }
}

fn boot(nursery: &'static Nursery) -> Process {
    nursery.boot().unwrap_or_else(|error| {
        give_up_on_host(&format!("cannot start: {error}"), "allow more processes, or use fewer jobs")
    })
}
