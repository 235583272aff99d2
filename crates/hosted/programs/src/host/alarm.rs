//! A time of the run at which a process wants a call.

use sim::{Io, Time};

use crate::vocabulary::Vocabulary;

#[derive(Clone, Copy)]
pub(super) struct Alarm {
    time: Time,
    /// By the clock of the process, whose rate can be wrong.
    pub(super) deadline: Time,
}

impl Alarm {
    /// Returns none if the time has come.
    pub(super) fn at(time: Time, io: &Io<'_, Vocabulary>) -> Option<Alarm> {
        (io.run_time() < time).then(|| Alarm { time, deadline: io.now() + (time - io.run_time()) })
    }

    pub(super) fn unless_due(self, io: &Io<'_, Vocabulary>) -> Option<Alarm> {
        Alarm::at(self.time, io)
    }
}
