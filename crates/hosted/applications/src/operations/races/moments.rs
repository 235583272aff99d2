//! The moments at which a hold can matter.
//!
//! The rival runs as a whole during a hold. So two moments give the same result if the accesses between them do not conflict with it,
//! and the first moment gives a serial order.

use std::time::Duration;

use programs::host::experiment::{Access, Hold};
use programs::host::transcript::{Call, Protocol};

use super::work::{Objects, Placed, Routine, Work, writes};

/// A hold outlasts the usual time of the rival twice, and by this. The rival may need a new connection, or a worker that is still cold.
const MARGIN: Duration = Duration::from_millis(100);

/// The time just before an access.
#[derive(Clone, Copy)]
pub(super) struct Moment<'a> {
    pub(super) position: usize,
    pub(super) call: &'a Call,
    /// The first access of its job, unless it belongs to the request itself.
    pub(super) job: Option<&'a Placed>,
    /// The position of the first call of the transaction that is open then.
    pub(super) transaction: Option<usize>,
}

/// Returns the moments of a request and its jobs that can differ, in their order.
pub(super) fn that_matter<'a>(held: &'a Work, rival: &Work, routine: &'a Routine) -> Vec<Moment<'a>> {
    let of_rival = || rival.calls().chain(rival.jobs(routine).map(|(_, call)| call));
    let (written, used) = (Objects::written_by(of_rival()), Objects::used_by(of_rival()));
    let (mut has_accessed, mut has_conflicted, mut all) = (false, false, Vec::<Moment<'_>>::new());
    for moment in all_of(held, routine) {
        let (call, objects) = (moment.call, Objects::used_by([moment.call]));
        let is_conflict = writes(call) || written.meet(&objects);
        // A view or a function hides what it reads, and SQLite shows no read at all.
        let may_have_read = has_accessed || call.protocol == Protocol::Sqlite;
        let matters = if writes(call) { may_have_read } else { is_conflict && has_conflicted };
        // The rival sees nothing of a loop that fills another table within one transaction.
        let is_unseen = !written.meet(&objects) && !objects.meet(&used);
        let is_like = |last: &Moment<'_>| last.is_sent_with(call) || (is_unseen && last.is_in_loop_with(&moment));
        if matters && !all.last().is_some_and(is_like) {
            all.push(moment);
        }
        has_accessed |= writes(call) || !call.name.starts_with("BEGIN") || objects != Objects::default();
        has_conflicted |= is_conflict;
    }
    all
}

/// Returns the moment before each access of a request, and then those of its jobs.
pub(super) fn all_of<'a>(work: &'a Work, routine: &'a Routine) -> Vec<Moment<'a>> {
    let first_of_job = work.jobs(routine).next();
    let all = work.own.iter().map(|it| (it, None)).chain(work.jobs(routine).map(|it| (it, first_of_job)));
    let mut moments = Vec::<Moment<'_>>::new();
    for ((position, call), job) in all {
        let last = moments.iter().rfind(|it| it.call.connection == call.connection);
        let open = last.filter(|it| it.call.end.as_ref().is_some_and(|end| end.is_in_transaction));
        let transaction = open.map(|it| it.transaction.unwrap_or(it.position));
        moments.push(Moment { position: *position, call, job, transaction });
    }
    moments
}

impl Moment<'_> {
    /// Returns a hold that lets some work of this usual length pass.
    pub(super) fn hold(&self, work: Duration) -> Hold {
        let Call { caller, connection, protocol, began, .. } = *self.call;
        let access = if protocol == Protocol::Sqlite {
            Access::Transaction(self.position)
        } else {
            Access::Connection(connection)
        };
        Hold { node: caller, access, from: began, until: began + 2 * work + MARGIN }
    }

    fn is_in_loop_with(&self, later: &Moment<'_>) -> bool {
        self.transaction.is_some() && (self.transaction, &self.call.name) == (later.transaction, &later.call.name)
    }

    fn is_sent_with(&self, call: &Call) -> bool {
        call.protocol != Protocol::Sqlite && (self.call.connection, self.call.began) == (call.connection, call.began)
    }
}
