//! One operation on an object.

use oracle::linearizability::{Answer, Model};

use crate::event::Client;
use crate::place::Place;

pub(crate) struct Call<M: Model> {
    /// The initial value has none.
    pub(super) client: Option<Client>,
    pub(super) operation: M::Operation,
    pub(super) invoked: Place,
    pub(super) end: Option<(Place, Answer<M::Output>)>,
}

/// The first answer that no order explains.
pub(crate) struct Refutation {
    pub(super) place: Place,
    /// The index of its call, and those of the calls that contradict it.
    pub(super) last: usize,
    pub(super) others: Vec<usize>,
    /// What is wrong with it, if one phrase can say that.
    pub(super) reason: Option<String>,
}

/// A way to judge calls without a search.
pub(crate) struct Shortcut<M: Model> {
    pub(super) refute: Query<M, Option<Refutation>>,
    pub(super) order: Query<M, Option<Vec<usize>>>,
}

/// A question about the answers before a place.
type Query<M, T> = fn(&[Call<M>], Place) -> T;

impl<M: Model> Call<M> {
    pub(super) fn is_rejected(&self) -> bool {
        matches!(self.end, Some((_, Answer::Rejected)))
    }

    /// Returns the place and the output of its answer, if that came before `now`.
    pub(super) fn returned(&self, now: Place) -> Option<(Place, &M::Output)> {
        match &self.end {
            Some((place, Answer::Returned(output))) if *place < now => Some((*place, output)),
            _ => None,
        }
    }
}
