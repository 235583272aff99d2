//! The objects that are ends of pipes.

use std::ffi::c_int;

use super::{Kind, Machine};
use crate::disk::FileId;
use crate::linux::kernel::base::{Base, Id};
use crate::linux::kernel::error::{EINVAL, ENXIO, Error};
use crate::linux::kernel::files::OpenFile;
use crate::linux::kernel::files::openings::Opening;
use crate::linux::kernel::pipe::Pipe;
use crate::shared::Use;

impl Machine {
    /// Returns the reading and the writing end of a new pipe.
    pub fn open_pipe(&mut self, flags: c_int) -> [Id; 2] {
        let pipe = self.add_pipe(None);
        [libc::O_RDONLY, libc::O_WRONLY].map(|mode| self.open_end(pipe, flags | mode, None))
    }

    /// Returns a new end of a named pipe. Its bytes exist only while it has an end.
    pub fn open_named_pipe(&mut self, file: FileId, flags: c_int, opening: Option<Opening>) -> Result<Id, Error> {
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
        let pipe = known.unwrap_or_else(|| self.add_pipe(Some(file)));
        Ok(self.open_end(pipe, flags, Some(open)))
    }

    /// Whether a named pipe has an end.
    pub fn has_pipe(&self, file: FileId) -> bool {
        self.pipes.values().any(|pipe| pipe.file == Some(file))
    }

    /// A pipe has the number of its first end, which must be the next object.
    fn add_pipe(&mut self, file: Option<FileId>) -> Id {
        self.pipes.insert(self.base.last_id + 1, Pipe::new(file));
        self.base.last_id + 1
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
