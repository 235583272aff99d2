//! The changes of shared files as facts, with the file as their subject. No disk has them, so a trace would not show them otherwise.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Arguments;

use os::disk::DiskOutput;
use os::shared::{Act, Report, events};
use sim::labels::{SHARED_FACT, UNFINISHED_FACT};
use sim::{Io, NodeId};

use super::MountingNode;
use crate::record::{ProgramFact, Recorded};
use crate::vocabulary::Vocabulary;

/// The files that were written and not closed since, by the number of their inode. A file stays here if its writer is killed.
#[derive(Clone, Default)]
pub(super) struct UnclosedFiles(BTreeMap<u64, UnclosedFile>);

#[derive(Clone)]
struct UnclosedFile {
    writer: NodeId,
    /// The nodes whose read has had its fact. One may follow a log for the whole run.
    readers: BTreeSet<NodeId>,
}

impl UnclosedFiles {
    pub(super) fn take(
        &mut self,
        report: &Report,
        members: &BTreeMap<NodeId, MountingNode>,
        io: &mut Io<'_, Vocabulary>,
    ) {
        let (Report { inode, path, act, .. }, own) = (report, io.id());
        let mut state = |label, text: Arguments<'_>| {
            io.fact(ProgramFact::new(label, *inode, Recorded::of_text(text.to_string())));
        };
        match act {
            Act::Change(DiskOutput::Create(_, attributes)) if attributes.is_regular() => self.begin(*inode, own),
            Act::Change(DiskOutput::Link(..)) => state(SHARED_FACT, format_args!("creates {path}")),
            Act::Change(DiskOutput::Remove(_)) => state(SHARED_FACT, format_args!("removes {path}")),
            Act::Change(DiskOutput::Rename((_, old), _)) => state(SHARED_FACT, format_args!("renames {old} to {path}")),
            Act::Change(DiskOutput::Exchange((_, one), _)) => {
                state(SHARED_FACT, format_args!("swaps {one} and {path}"))
            }
            Act::Change(DiskOutput::Write(_, at, bytes)) => {
                self.begin(*inode, own);
                state(SHARED_FACT, format_args!("writes {} bytes at {at} to {path}", bytes.len()));
            }
            Act::Change(DiskOutput::Resize(_, len)) => {
                self.begin(*inode, own);
                state(SHARED_FACT, format_args!("sets the length of {path} to {len}"));
            }
            Act::Change(DiskOutput::Release(_)) => _ = self.0.remove(inode),
            Act::Event(mask, _) if mask & events::CLOSE_WRITE != 0 => {
                let finished = self.0.extract_if(inode..=inode, |_, file| file.writer == own);
                finished.for_each(|_| state(SHARED_FACT, format_args!("closes {path}")));
            }
            Act::Event(mask, _) if mask & (events::OPEN | events::ACCESS) != 0 => {
                if let Some(file) = self.0.get_mut(inode).filter(|file| file.writer != own)
                    && file.readers.insert(own)
                {
                    let (verb, writer) =
                        (if mask & events::OPEN == 0 { "reads" } else { "opens" }, &members[&file.writer].name);
                    state(UNFINISHED_FACT, format_args!("{verb} {path}, which {writer} has not finished writing"));
                }
            }
            _ => {}
        }
    }

    fn begin(&mut self, inode: u64, writer: NodeId) {
        self.0.entry(inode).or_insert(UnclosedFile { writer, readers: BTreeSet::new() }).writer = writer;
    }
}
