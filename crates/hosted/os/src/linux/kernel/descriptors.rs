//! The descriptors of the running process, and the references that they and its calls hold.

use std::ffi::c_int;

use super::Kernel;
use super::base::Id;
use super::error::Error;
use super::files::Folder;
use super::files::locks::{Owner, WHOLE};
use super::machine::Kind;
use super::process::Descriptor;
use crate::message::Quota;

impl Kernel {
    /// The object of a descriptor.
    pub fn object(&mut self, descriptor: c_int) -> Result<Id, Error> {
        Ok(self.process.descriptor(descriptor)?.object)
    }

    /// The same, for a call that uses the object. The dispatch must first replace one that the test has opened.
    pub fn adopted_object(&mut self, descriptor: c_int) -> Result<Id, Error> {
        Some(self.object(descriptor)?).filter(|it| !self.machine.is_inherited(*it)).ok_or(Error::Inherited(descriptor))
    }

    /// Opens an object with a descriptor. `flags` are its status flags, and `O_CLOEXEC`.
    pub fn open(&mut self, kind: Kind, flags: c_int) -> Result<c_int, Error> {
        let object = self.machine.open(kind, flags & !libc::O_CLOEXEC);
        self.describe(object, flags, 0)
    }

    /// Moves a reference to the lowest free descriptor from a number on, or releases it.
    pub fn describe(&mut self, object: Id, flags: c_int, from: c_int) -> Result<c_int, Error> {
        let number = self.free_descriptor(from).inspect_err(|_| self.machine.release(object))?;
        self.process.replace(number, Some(Descriptor { object, closes_on_exec: flags & libc::O_CLOEXEC != 0 }));
        Ok(number)
    }

    pub fn close(&mut self, descriptor: c_int) -> Result<(), Error> {
        let object = self.object(descriptor)?;
        self.process.replace(descriptor, None);
        self.drop_descriptor(object);
        Ok(())
    }

    /// Handles the end of a descriptor. The process loses its `F_SETLK` locks on the file, whichever descriptor has taken them.
    pub fn drop_descriptor(&mut self, object: Id) {
        if let Some(file) = self.machine.object(object).inode().filter(|_| !self.machine.object(object).is_path()) {
            let owner = Owner::Process(self.process.ties.id);
            self.machine.files.locks.release(file, owner, &WHOLE, &mut self.machine.base);
        }
        self.machine.release(object);
    }

    /// Keeps an object open for the call of the running thread.
    pub fn hold(&mut self, object: Id) {
        self.machine.hold(object);
        self.process.threads.own().held.push(object);
    }

    /// Undoes [`hold`](Self::hold).
    pub fn release(&mut self, object: Id) {
        let held = &mut self.process.threads.own().held;
        held.swap_remove(held.iter().rposition(|held| *held == object).expect("the call holds it"));
        self.machine.release(object);
    }

    /// Changes the working folder.
    pub fn enter(&mut self, folder: Folder) {
        if let Folder::Own(folder) = folder {
            self.machine.files.hold(folder);
        }
        if let Folder::Own(before) = std::mem::replace(&mut self.process.folder, folder) {
            self.machine.files.release(before, &mut self.machine.base);
        }
    }

    /// The lowest free descriptor from a number on. A limit that the program has chosen itself is not worth a report.
    pub fn free_descriptor(&mut self, from: c_int) -> Result<c_int, Error> {
        self.process.free_descriptor(from).map_err(|error| match self.process.descriptors_end() as u32 {
            end if self.quotas.open_files.contains(&end) => self.machine.base.exhaust(Quota::OpenFiles(end), error),
            _ => error,
        })
    }
}
