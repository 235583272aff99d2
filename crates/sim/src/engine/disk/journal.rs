//! What a sync makes durable under each crash model, and which names and attributes a crash keeps.

use super::Disk;
use super::change::Change;
use super::crash::Rules;
use super::dice::{ATTRIBUTES, Dice, Grain, JOURNAL, METADATA, Place};
use super::files::Scope;
use super::inode::Flush;
use super::stamp::Stamp;
use super::tree::{Action, DIRECTORY, Edit};
use crate::case::parts::CrashModel;
use crate::vocabulary::Request;

/// The unsynced changes of names that a disk with folders holds. Each keeps a file, and a program may never sync its temporary ones.
const NAMES_MAX: usize = 4_096;

impl<F> Disk<F> {
    /// Carries out a successful [`Io::sync`](crate::Io::sync).
    #[inline]
    pub(super) fn settle(&mut self, sync: Request) {
        if self.model.is_none() && sync.file != DIRECTORY {
            self.settle_file(sync);
        } else {
            self.settle_by_model(sync, &Scope::All);
        }
    }

    /// Carries out any successful sync.
    #[inline(never)]
    pub(super) fn settle_by_model(&mut self, sync: Request, scope: &Scope) {
        let stamp = Stamp::of(sync);
        if *scope == Scope::Disk {
            (0..self.inodes.len() as u16).for_each(|file| self.settle_file(Request { file, ..sync }));
            self.inodes.iter_mut().chain([&mut self.root]).for_each(|inode| inode.attributes.settle(stamp));
            self.commit(stamp);
        } else if self.is_folder(sync.file) {
            match self.model {
                Some(CrashModel::Posix) => self.directory.settle_folder(sync),
                Some(CrashModel::Ext4) | None => self.commit(stamp),
            }
            self.marks_mut(sync.file).settle(sync);
        } else {
            self.settle_data(sync, scope);
        }
        if *scope == Scope::All || self.model.is_none() {
            self.inode_mut(sync.file).attributes.settle(stamp);
        }
        self.free_orphans();
    }

    fn settle_data(&mut self, sync: Request, scope: &Scope) {
        if self.model == Some(CrashModel::Ext4) {
            self.commit(self.journal_needed(sync, scope));
        }
        match scope {
            // A trap chooses among all unsynced sectors.
            Scope::Range(range) if self.model.is_some() && !self.has_write_trap() && !self.awaits_stale_sector() => {
                self.inode_mut(sync.file).settle_range(sync, range);
            }
            _ => self.settle_file(sync),
        }
        self.inode_mut(sync.file).cache.shrink_if_empty();
    }

    /// The stamp up to which ext4 commits its journal for the sync of a file. Blocks are allocated only now.
    fn journal_needed(&self, sync: Request, scope: &Scope) -> Stamp {
        let (inode, now) = (self.inode(sync.file), Stamp::of(sync));
        let own = inode.journaled().take_while(|pending| pending.request <= sync);
        let data =
            own.map(|pending| if matches!(pending.change, Change::Write { .. }) { now } else { pending.stamp() });
        let other = (*scope == Scope::All).then_some(inode.history.changed);
        data.chain(inode.history.created).chain(other).max().unwrap_or_default().min(now)
    }

    /// Makes all names up to this stamp durable, and on ext4 all other metadata. That stays pending, but no crash loses it.
    pub(super) fn commit(&mut self, through: Stamp) {
        self.directory.settle(through);
        if self.model == Some(CrashModel::Ext4) {
            self.committed = self.committed.max(through);
        }
    }

    /// Makes the older half of a full journal durable, as each model allows at any time.
    pub(super) fn make_room_in_journal(&mut self) {
        let is_full = self.has_folders && self.directory.requests().len() > NAMES_MAX;
        if let Some(middle) = is_full.then(|| self.directory.requests().nth(NAMES_MAX / 2)).flatten() {
            self.commit(Stamp::of(middle));
            self.free_orphans();
        }
    }

    /// Notes that the writes to a file up to this request have reached the drive.
    pub(crate) fn write_back(&mut self, request: Request) {
        self.inode_mut(request.file).written_back = Some(request);
        self.begin_write_back(request);
    }

    /// Notes that the process has closed a file after this request.
    pub(crate) fn close(&mut self, request: Request) {
        let flush = &mut self.inode_mut(request.file).history.flush;
        if *flush == Flush::AtClose {
            *flush = Flush::Never;
            self.begin_write_back(request);
        }
    }

    /// Linux closes the files of a process that has ended.
    pub(super) fn close_all(&mut self) {
        for file in 0..self.inodes.len() as u16 {
            if let Some(last) = self.inode(file).pending.back() {
                self.close(last.request);
            }
        }
    }

    /// On ext4, the writes to a file up to this request then precede all later metadata.
    fn begin_write_back(&mut self, request: Request) {
        if self.model == Some(CrashModel::Ext4) && !self.inode(request.file).pending.is_empty() {
            self.inode_mut(request.file).push(request, Change::Flush, &[]);
        }
    }

    /// Tells the files of a change of names about its place in the journal of ext4.
    pub(super) fn enter_in_journal(&mut self, request: Request, edit: &Edit) {
        for file in edit.arrives.into_iter().chain(edit.leaves) {
            let history = &mut self.inode_mut(file).history;
            history.changed = Stamp::of(request);
            history.created.get_or_insert(history.changed);
        }
        if let (Action::RenameFrom(_), Some(file), Some(_)) = (&edit.action, edit.arrives, edit.leaves) {
            self.begin_write_back(Request { number: request.number - 1, file, ..request });
        }
    }

    /// Chooses the rules of a crash. For ext4 this decides how much of the journal survives.
    pub(super) fn rules(&self, dice: &mut Dice<'_>) -> Rules {
        match self.model {
            None => Rules::Ordered,
            Some(CrashModel::Posix) => Rules::Posix,
            Some(CrashModel::Ext4) => {
                let mut stamps: Vec<Stamp> = self.directory.requests().map(Stamp::of).collect();
                for inode in self.inodes.iter().chain([&self.root]) {
                    stamps.extend(inode.journaled().map(|pending| pending.stamp()).chain(inode.attributes.stamps()));
                }
                stamps.retain(|stamp| *stamp > self.committed);
                stamps.sort_unstable();
                stamps.dedup();
                self.ext4_rules(draw_last(&stamps, DIRECTORY, JOURNAL, dice).max(self.committed))
            }
        }
    }

    pub(super) fn ext4_rules(&self, journal: Stamp) -> Rules {
        Rules::Ext4 { journal, delays_appends: self.delays_appends }
    }

    /// Decides the fate of all unsynced changes of names. Returns the first lost one.
    pub(super) fn crash_names(&mut self, rules: Rules, dice: &mut Dice<'_>) -> Option<Request> {
        let place = |request| Place { file: DIRECTORY, sector: METADATA, request };
        let through = match rules {
            Rules::Ordered => return self.directory.keep_prefix(|request| dice.keeps(place(request))),
            Rules::Ext4 { journal, .. } => journal,
            // A decision for each change would seldom keep many of them, as a journal does.
            Rules::Posix if dice.grain() == Grain::Write => {
                draw_last(&self.directory.requests().map(Stamp::of).collect::<Vec<_>>(), DIRECTORY, JOURNAL, dice)
            }
            Rules::Posix => return self.directory.keep_any(|request| dice.keeps(place(request))),
        };
        self.directory.keep_prefix(|request| Stamp::of(request) <= through)
    }

    /// Decides the fate of all unsynced attributes.
    pub(super) fn crash_attributes(&mut self, rules: Rules, dice: &mut Dice<'_>) {
        for (inode, file) in self.inodes.iter_mut().zip(0..).chain([(&mut self.root, DIRECTORY)]) {
            let through = match rules {
                Rules::Ext4 { journal, .. } => journal,
                Rules::Ordered | Rules::Posix => {
                    draw_last(&inode.attributes.stamps().collect::<Vec<_>>(), file, ATTRIBUTES, dice)
                }
            };
            inode.attributes.crash(through);
        }
    }
}

/// Chooses the last surviving one of some ordered changes. If none survives, the stamp precedes them all.
fn draw_last(stamps: &[Stamp], file: u16, sector: u64, dice: &mut Dice<'_>) -> Stamp {
    let count = stamps.last().map_or(0, |last| dice.prefix(Place { file, sector, request: last.key() }, stamps.len()));
    stamps[..count].last().copied().unwrap_or_default()
}
