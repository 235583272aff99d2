//! What a service can leak.

use programs::host::transcript::Sample;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Resource {
    Transactions,
    Sockets,
    Threads,
    /// The connections that a pool believes to be in use. No count shows them, because their sockets are closed.
    Pool,
}

impl Resource {
    /// A thread that never ends holds its socket, and a transaction its connection. So the cause comes first.
    pub(crate) const COUNTED: [Resource; 3] = [Resource::Transactions, Resource::Threads, Resource::Sockets];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Resource::Transactions => "open transactions",
            Resource::Sockets => "sockets",
            Resource::Threads => "threads",
            Resource::Pool => "connections of a pool",
        }
    }

    pub(crate) fn of(self, sample: &Sample) -> u32 {
        match self {
            Resource::Transactions => sample.transactions,
            Resource::Sockets => sample.sockets,
            Resource::Threads => sample.threads,
            Resource::Pool => 0,
        }
    }

    pub(crate) fn growth(self, from: &Sample, to: &Sample) -> u32 {
        self.of(to).saturating_sub(self.of(from))
    }
}
