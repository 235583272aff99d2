//! The recorded operations of clients as those on a replicated store.

use oracle::replicated::{Operation, Replicating, Reply};

use crate::record::Recorded;
use crate::vocabulary::Vocabulary;

impl Replicating for Vocabulary {
    fn operation(operation: &Recorded) -> Option<Operation> {
        Some(operation.expect())
    }

    fn reply(reply: &Recorded) -> Reply {
        reply.expect()
    }
}
