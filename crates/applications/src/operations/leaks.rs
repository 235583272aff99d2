//! Tells a leak from a pool that grows to its limit.

use programs::host::transcript::Sample;
use sim::Time;

/// A pool can replace this many connections or threads at once.
const GROWTH_MIN: u32 = 3;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Resource {
    Transactions,
    Sockets,
    Threads,
}

/// What a node holds after the first repetition of a fault, after a few, after most of them, and minutes after the last one.
pub(crate) type Samples = [Sample; 4];

impl Resource {
    /// A thread that never ends holds its socket, and a transaction its connection. So the cause comes first.
    pub(crate) const ALL: [Resource; 3] = [Resource::Transactions, Resource::Threads, Resource::Sockets];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Resource::Transactions => "open transactions",
            Resource::Sockets => "sockets",
            Resource::Threads => "threads",
        }
    }

    pub(crate) fn of(self, sample: &Sample) -> u32 {
        match self {
            Resource::Transactions => sample.transactions,
            Resource::Sockets => sample.sockets,
            Resource::Threads => sample.threads,
        }
    }

    fn growth(self, from: &Sample, to: &Sample) -> u32 {
        self.of(to).saturating_sub(self.of(from))
    }
}

/// Whether further repetitions are worth their time.
pub(crate) fn has_grown(from: &Sample, to: &Sample) -> bool {
    Resource::ALL.iter().any(|it| it.growth(from, to) > 0)
}

/// Returns the resources that have grown with the faults at these times.
pub(crate) fn leaked([first, _, most, last]: &Samples, faults: &[Time]) -> impl Iterator<Item = Resource> {
    let keeps_growing = move |resource: Resource, from: &Sample, to: &Sample| {
        let faults = faults.iter().filter(|time| (from.time..to.time).contains(time)).count() as u32;
        resource.growth(from, to) >= GROWTH_MIN.max(faults.div_ceil(2)) && faults >= GROWTH_MIN
    };
    Resource::ALL.into_iter().filter(move |resource| match resource {
        // Each of these takes a connection out of its pool, so the limit of the pool is no excuse.
        Resource::Transactions => resource.growth(first, last) >= GROWTH_MIN,
        Resource::Sockets | Resource::Threads => {
            keeps_growing(*resource, first, most) && keeps_growing(*resource, most, last)
        }
    })
}

/// Whether a resource also grows with the same requests without faults, as a pool of Java does until it has all its threads.
pub(crate) fn grows_anyway(resource: Resource, calm: &[Sample]) -> bool {
    calm.first().zip(calm.last()).is_none_or(|(first, last)| resource.growth(first, last) >= GROWTH_MIN)
}
