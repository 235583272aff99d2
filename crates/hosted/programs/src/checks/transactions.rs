//! The recorded operations of clients as transactions, or as operations on a bank.

use oracle::bank::{Banking, Reply};
use oracle::isolation::{Reads, Transaction, Transactional};
use oracle::linearizability::Answer;

use crate::record::Recorded;
use crate::vocabulary::Vocabulary;

impl Transactional for Vocabulary {
    fn transaction(operation: &Recorded) -> Option<Transaction> {
        Some(operation.expect())
    }

    fn answer(reply: &Recorded) -> Answer<Reads> {
        reply.expect()
    }
}

impl Banking for Vocabulary {
    fn reply(reply: &Recorded) -> Option<Reply> {
        Some(reply.expect())
    }
}
