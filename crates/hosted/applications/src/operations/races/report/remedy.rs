//! The usual remedy for each shape of race.

use databases::compare::{Difference, DifferenceKind};
use programs::host::transcript::{Call, Protocol};

use super::{Story, names};
use crate::operations::races::verdict::BugKind;
use crate::operations::races::work::{Work, writes};
use crate::operations::writes::tables;

impl Story<'_> {
    pub(super) fn remedy(&self) -> &'static str {
        let inserts = |read: &Call| {
            let mut all = self.steps.of_side(self.late).flat_map(Call::writes);
            all.any(|it| it.verb == "INSERT" && names(read, &it.object))
        };
        let is_copy = |it: &Difference| it.usual.is_none() && it.kind != DifferenceKind::Missing;
        let has_copy = self.differences().iter().any(is_copy);
        // An `INSERT` can also update a row, and SQLite shows no statements.
        let may_be_duplicate = has_copy || (self.has_check && !self.differences().is_empty());
        let lacks_key = self.stale_read().map_or(self.has_check && has_copy, |read| may_be_duplicate && inserts(read));
        let removes = self.steps.of_side(1 - self.late).flat_map(Call::writes).any(|it| it.verb == "DELETE");
        let is_of_redis = self.differences().iter().any(|it| it.row().is_of_redis())
            || self.stale_read().and_then(|it| it.end.as_ref()).is_some_and(|end| end.is_of_redis);
        // A cache can send the second request another way too. A check keeps it from its write.
        let writes_in_turn =
            |table: &String| self.in_turn.iter().flat_map(Work::calls).any(|call| writes(call) && names(call, table));
        let changed = tables(self.differences());
        let is_guarded = self.has_check && (changed.is_empty() || !changed.iter().all(writes_in_turn));
        let lock = self.held.protocol != Protocol::Sqlite;
        match self.bug.kind {
            BugKind::Job => "start the job after the commit, or keep it in a table of the same transaction",
            BugKind::Hang => "take locks and connections in one order, and give each wait a timeout",
            BugKind::Error if self.failed_call().is_none() => {
                "lock the row that was read (FOR UPDATE), or expect that it changes"
            }
            BugKind::Error => "catch the conflict, and then repeat the transaction or respond with 409",
            _ if is_of_redis => "read and write in one step, with a script or with WATCH and MULTI",
            _ if removes && self.request(0).bytes != self.request(1).bytes => {
                "a foreign key, or a lock on the row that was read (FOR UPDATE)"
            }
            _ if lacks_key => "a unique key, and a handler for its conflict",
            _ if is_guarded => {
                "put the check into the write (UPDATE ... WHERE), and go on only if that has changed a row"
            }
            _ if lock && self.stale.is_none() => {
                "one transaction for all writes, which first locks a row that both requests share (FOR UPDATE)"
            }
            _ if lock => {
                "an atomic update of only what changes (SET n = n + 1), or a lock on the row that was read (FOR UPDATE)"
            }
            _ => "an atomic update (SET n = n + 1), or one transaction from the read on (BEGIN IMMEDIATE)",
        }
    }
}
