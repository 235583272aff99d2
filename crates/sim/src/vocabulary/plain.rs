//! Types of other crates as messages and facts.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;

use super::{Fact, NoFact, Payload, Protocol, hash_printed};

/// Any value with `Clone` and `Debug`, as a message or a fact. Traces show the value without this wrapper.
///
/// An [`Actor`](crate::Actor) needs no wrapper for its messages. A [`Process`](crate::Process) needs this one for a type of another
/// crate, because the orphan rule forbids `impl Payload for Theirs`.
///
/// The digest [hashes the printed value](hash_printed), so `Debug` must show no address and no `HashMap`. A type of your own with
/// `Hash` is faster.
///
/// ```
/// assert_eq!(format!("{:?}", sim::Plain(Some(3))), "Some(3)");
/// ```
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Plain<T>(pub T);

impl<T: Debug> Debug for Plain<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: Debug> Hash for Plain<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        hash_printed(&self.0, state);
    }
}

impl<T: Clone + Debug + Send + 'static> Payload for Plain<T> {}

impl<T: Clone + Debug + Send + 'static> Fact for Plain<T> {}

/// The protocol of an [`Actor`](crate::Actor): [`Plain`] messages of type `M`, facts of type `F`, and no operations of clients.
pub struct PlainProtocol<M, F = NoFact>(PhantomData<fn() -> (M, F)>);

impl<M: Clone + Debug + Send + 'static, F: Fact> Protocol for PlainProtocol<M, F> {
    type Message = Plain<M>;
    type Fact = F;
    type Operation = ();
    type Reply = ();
}
