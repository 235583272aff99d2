//! The settings of signal-driven I/O.

use std::ffi::c_int;

use super::{Kind, Machine};
use crate::linux::kernel::base::Id;
use crate::linux::kernel::error::{ENOTTY, Error};

/// The owner of an open file. The id 0 is nobody.
#[derive(Clone, Copy)]
pub enum Receiver {
    Thread(u32),
    Process(u32),
    Group(u32),
}

/// Who learns of the changes of an object with `O_ASYNC`, and how.
#[derive(Clone, Copy)]
pub struct Notice {
    pub receiver: Receiver,
    /// That of `F_SETSIG`. 0 is `SIGIO` without details.
    pub signal: c_int,
    /// The one through which it got `O_ASYNC`.
    pub descriptor: c_int,
    /// A socket tells of free room only after a call that had none.
    pub awaits_room: bool,
}

impl Machine {
    pub fn notice(&mut self, id: Id) -> &mut Notice {
        self.notices.entry(id).or_insert(Notice {
            receiver: Receiver::Thread(0),
            signal: 0,
            descriptor: 0,
            awaits_room: false,
        })
    }

    /// Sets or clears `O_ASYNC`. Fails for a kind of object that sends no signals.
    pub fn set_asynchronous(&mut self, id: Id, descriptor: c_int, is_on: bool) -> Result<(), Error> {
        let object = self.object_mut(id);
        match object.kind {
            _ if (object.flags & libc::O_ASYNC != 0) == is_on => return Ok(()),
            Kind::Socket(_) | Kind::Pipe(..) | Kind::Output(_) | Kind::Watcher => object.flags ^= libc::O_ASYNC,
            _ => return Err(ENOTTY),
        }
        self.notice(id).descriptor = descriptor;
        Ok(())
    }

    /// Notes that a socket could not send or connect at once.
    pub fn await_room(&mut self, id: Id) {
        self.notices.entry(id).and_modify(|notice| notice.awaits_room = true);
    }
}
