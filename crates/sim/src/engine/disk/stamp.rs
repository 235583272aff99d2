//! The order of all changes of one disk.

use crate::vocabulary::Request;

/// A position in the order of a disk's changes: that of a request, or between two of them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) struct Stamp {
    incarnation: u32,
    number: u32,
    is_after: bool,
}

impl Stamp {
    pub(super) fn of(request: Request) -> Stamp {
        Stamp { incarnation: request.incarnation, number: request.number, is_after: false }
    }

    /// The stamp between a request and the next one.
    pub(crate) fn after(request: Request) -> Stamp {
        Stamp { is_after: true, ..Stamp::of(request) }
    }

    /// A request that keys the decisions about this stamp.
    pub(super) fn key(self) -> Request {
        Request { incarnation: self.incarnation, number: self.number, file: Request::DIRECTORY }
    }
}
