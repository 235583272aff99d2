//! A protocol in which nothing happens, for unit tests that need some scenario.

pub(crate) struct Silence;

#[derive(Clone, Debug, Hash)]
pub(crate) struct Nothing;

impl sim::Payload for Nothing {}

impl sim::Protocol for Silence {
    type Message = Nothing;
    type Fact = sim::NoFact;
    type Operation = ();
    type Reply = ();
}
