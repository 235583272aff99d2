//! The types in the events of hosted programs.

use std::marker::PhantomData;

use sim::Protocol;

use crate::packet::Packet;
use crate::record::{Recorded, Stated};

/// The vocabulary of hosted programs.
pub struct Vocabulary(PhantomData<()>);

impl Protocol for Vocabulary {
    type Message = Packet;
    type Fact = Stated;
    type Operation = Recorded;
    type Reply = Recorded;
}
