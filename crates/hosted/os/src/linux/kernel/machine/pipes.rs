//! The objects that are ends of pipes.

use std::ffi::c_int;

use super::{Kind, Machine};
use crate::disk::FileId;
use crate::linux::kernel::base::{Base, Id};
use crate::linux::kernel::credentials::{Capability, Credentials};
use crate::linux::kernel::error::{EBADF, EINVAL, ENXIO, Error};
use crate::linux::kernel::files::OpenFile;
use crate::linux::kernel::files::openings::Opening;
use crate::linux::kernel::pipe::{FEWEST_PAGES, Pipe, USUAL_PAGES};
use crate::shared::Use;

/// `pipe-user-pages-soft`.
const USER_PAGES_MAX: usize = 16_384;

impl Machine {
    /// Returns the reading and the writing end of a new pipe.
    pub fn open_pipe(&mut self, flags: c_int, who: &Credentials) -> [Id; 2] {
        let pipe = self.add_pipe(None, who);
        [libc::O_RDONLY, libc::O_WRONLY].map(|mode| self.open_end(pipe, flags | mode, None))
    }

    /// Returns a new end of a named pipe. Its bytes exist only while it has an end.
    pub fn open_named_pipe(
        &mut self,
        file: FileId,
        flags: c_int,
        opening: Option<Opening>,
        who: &Credentials,
    ) -> Result<Id, Error> {
        self.files.begin_use(file, Use::Pipe, &mut self.base);
        let known = self.pipes.iter().find(|(_, pipe)| pipe.file == Some(file));
        match flags & libc::O_ACCMODE {
            libc::O_WRONLY if flags & libc::O_NONBLOCK != 0 && !known.is_some_and(|(_, it)| it.has_readers()) => {
                return Err(ENXIO);
            }
            libc::O_ACCMODE => return Err(EINVAL),
            _ => {}
        }
        let (known, open) = (known.map(|(id, _)| *id), self.files.open(file, opening)?);
        let pipe = known.unwrap_or_else(|| self.add_pipe(Some(file), who));
        Ok(self.open_end(pipe, flags, Some(open)))
    }

    /// Whether a named pipe has an end.
    pub fn has_pipe(&self, file: FileId) -> bool {
        self.pipes.values().any(|pipe| pipe.file == Some(file))
    }

    /// A pipe has the number of its first end, which must be the next object.
    fn add_pipe(&mut self, file: Option<FileId>, who: &Credentials) -> Id {
        let is_spent = self.allowance(who.user.real, who).is_some_and(|left| left < USUAL_PAGES);
        let pipe = Pipe::new(file, who.user.real, if is_spent { FEWEST_PAGES } else { USUAL_PAGES });
        self.pipes.insert(self.base.last_id + 1, pipe);
        self.base.last_id + 1
    }

    /// Carries out `F_SETPIPE_SZ`.
    pub fn resize_pipe(&mut self, end: Id, len: u32, who: &Credentials) -> Result<usize, Error> {
        let user = self.pipe(end).ok_or(EBADF)?.0.user;
        let allowance = self.allowance(user, who);
        self.pipe(end).ok_or(EBADF).and_then(|(pipe, base)| pipe.resize(len, allowance, base))
    }

    /// The pages that the pipes of a user can still get. A privileged caller has no limit.
    fn allowance(&self, user: u32, who: &Credentials) -> Option<usize> {
        let mut own = self.pipes.values().filter(|pipe| pipe.user == user);
        let is_privileged = who.can(Capability::SysResource);
        (!is_privileged)
            .then(|| own.try_fold(USER_PAGES_MAX, |left, pipe| left.checked_sub(pipe.pages_max)).unwrap_or(0))
    }

    pub fn open_end(&mut self, pipe: Id, flags: c_int, file: Option<OpenFile>) -> Id {
        let end = self.open(Kind::Pipe(pipe, file), flags);
        self.pipe(end).into_iter().for_each(|(pipe, base)| pipe.open(end, flags, base));
        end
    }

    /// Gives a named pipe the time and the event of a read or a write.
    pub(super) fn note_traffic(&mut self, end: Id, len: usize, event: u32) {
        let Some(file) = self.object(end).inode().filter(|_| len > 0) else { return };
        match event {
            libc::IN_ACCESS => self.files.note_access(file, &self.base),
            _ => self.files.note_modification(file, &self.base),
        }
        self.notify(end, event);
    }

    /// The pipe of which an object is an end.
    pub fn pipe(&mut self, id: Id) -> Option<(&mut Pipe, &mut Base)> {
        let Kind::Pipe(pipe, _) = self.object(id).kind else { return None };
        Some((self.pipes.get_mut(&pipe).expect("an end keeps its pipe"), &mut self.base))
    }
}
