//! The recorded operations of clients as those on a broker.

use oracle::messages::{Messaging, Operation, Reply};

use crate::record::Recorded;
use crate::vocabulary::Vocabulary;

impl Messaging for Vocabulary {
    fn operation(operation: &Recorded) -> Option<Operation> {
        Some(operation.expect())
    }

    fn reply(reply: &Recorded) -> Reply {
        reply.expect()
    }
}
