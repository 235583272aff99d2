//! The types in the events of hosted programs.
//!
//! | module | holds |
//! |---|---|
//! | here | the protocol |
//! | `wire` | the translation of packets for a node |
//! | `addresses` | the address of each process |
//! | `packet` | the packets of the simulated network |

pub mod addresses;
pub mod packet;
pub(crate) mod wire;

use std::marker::PhantomData;

use sim::Protocol;

use self::packet::Packet;
use crate::record::{ProgramFact, Recorded};

/// The vocabulary of hosted programs.
pub struct Vocabulary(PhantomData<()>);

impl Protocol for Vocabulary {
    type Message = Packet;
    type Fact = ProgramFact;
    type Operation = Recorded;
    type Reply = Recorded;
}
