//! The bank workload: clients move money between accounts, and read all balances at once.
//!
//! Each read must show the same total, and no negative balance. That needs at least snapshot isolation, and a transfer that checks the
//! balance in its own transaction. The workload does not notice a transfer that is lost as a whole: [`isolation`](crate::isolation) does.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use sim::{Checker, Event, Flaw, Judgement, Observed, Protocol, UNANSWERED};

use crate::draw::Draw;
use crate::linearizability::{Answer, Output};

/// The accounts of a bank. They have the numbers from 0 on, and the same initial balance.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Bank {
    accounts: u32,
    balance: u32,
}

/// An operation on a bank.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Operation {
    /// Returns all balances, in the order of the accounts: [`Output::Found`].
    Read,
    /// Moves money if the first account has enough: [`Output::Held`].
    Transfer {
        /// The account that pays.
        from: u32,
        /// Another account.
        to: u32,
        /// A positive amount.
        amount: i64,
    },
}

/// The end of an [`Operation`].
pub type Reply = Answer<Output<Vec<i64>>>;

impl Bank {
    /// Creates a bank whose accounts each begin with `balance`.
    ///
    /// # Panics
    /// If there are fewer than two accounts, or no money.
    pub const fn new(accounts: u32, balance: u32) -> Bank {
        assert!(accounts >= 2 && balance > 0, "a bank needs at least two accounts, and a positive balance");
        Bank { accounts, balance }
    }

    /// The balances before the first transfer.
    pub fn initial(self) -> Vec<i64> {
        vec![self.balance.into(); self.accounts as usize]
    }

    /// Selects an operation. The amounts reach the initial balance, so accounts often have too little.
    pub fn operation(self, draw: Draw) -> Operation {
        if draw.is_final() || draw.below(3, "action", 0) == 0 {
            return Operation::Read;
        }
        let accounts = u64::from(self.accounts);
        let from = draw.below(accounts, "from", 0);
        let to = (from + 1 + draw.below(accounts - 1, "to", 0)) % accounts;
        let amount = 1 + draw.below(self.balance.into(), "amount", 0) as i64;
        Operation::Transfer { from: from as u32, to: to as u32, amount }
    }

    fn fault(self, balances: &[i64]) -> Option<String> {
        if balances.len() != self.accounts as usize {
            return Some(format!("the bank has {} accounts", self.accounts));
        }
        let total = i128::from(self.accounts) * i128::from(self.balance);
        let sum: i128 = balances.iter().copied().map(i128::from).sum();
        if sum != total {
            return Some(format!("their sum is {sum}, and not {total}"));
        }
        balances.iter().position(|balance| *balance < 0).map(|account| format!("that of account {account} is negative"))
    }
}

/// A protocol whose clients use a bank.
pub trait Banking: Protocol {
    /// Returns the end of an operation on the bank, or `None` if the reply does not concern it.
    fn reply(reply: &Self::Reply) -> Option<Reply>;
}

/// Each read shows the same total, and no negative balance.
#[derive(Clone, Debug)]
pub struct Balanced {
    bank: Bank,
    /// The number of rejected and unknown operations.
    unanswered: u64,
}

impl Balanced {
    /// Creates the checker for a bank.
    pub fn new(bank: Bank) -> Balanced {
        Balanced { bank, unanswered: 0 }
    }
}

impl<P: Banking> Checker<P> for Balanced {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Event::Responded { id, reply } = observed.what else { return Judgement::Irrelevant };
        match P::reply(reply) {
            Some(Answer::Returned(Output::Found(balances))) => {
                let balances = balances.unwrap_or_default();
                let Some(fault) = self.bank.fault(&balances) else { return Judgement::Holds };
                let explanation = format!("{} read the balances {balances:?}, but {fault}", id.client);
                return Judgement::Violated(Box::new(Flaw {
                    explanation,
                    witnesses: vec![observed.witness(id.number())],
                }));
            }
            Some(Answer::Unknown | Answer::Rejected) => self.unanswered += 1,
            Some(Answer::Returned(_)) | None => {}
        }
        Judgement::Irrelevant
    }

    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        counts.extend((self.unanswered > 0).then_some((UNANSWERED, self.unanswered)));
    }
}

impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Read => f.write_str("read all balances"),
            Operation::Transfer { from, to, amount } => write!(f, "transfer {amount} from {from} to {to}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim::{LiveEvent, NoFact, NodeId, OperationId};

    use super::*;
    use crate::story::{NoMessage, Vocabulary, accepts, refuses};

    struct Tellers;

    impl Protocol for Tellers {
        type Message = NoMessage;
        type Fact = NoFact;
        type Operation = Operation;
        type Reply = Reply;
    }

    impl Banking for Tellers {
        fn reply(reply: &Reply) -> Option<Reply> {
            Some(reply.clone())
        }
    }

    /// A line such as `c1 10 10 10` is the answer to a read.
    impl Vocabulary for Tellers {
        fn interpret(words: &[&str], id: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, Tellers>)) {
            let balances = words.iter().map(|word| word.parse().expect("a balance")).collect();
            emit(Event::Responded { id, reply: &Answer::Returned(Output::Found(Some(balances))) });
        }
    }

    #[test]
    fn a_read_needs_all_accounts_the_total_and_no_debt() {
        let checker = || Balanced::new(Bank::new(3, 10));
        accepts::<Tellers>(checker(), "c1 10 10 10\nc2 0 0 30");
        for (balances, fault) in [
            ("10 10 11", "[10, 10, 11], but their sum is 31, and not 30"),
            ("31 -1 0", "[31, -1, 0], but that of account 1 is negative"),
            ("15 15", "[15, 15], but the bank has 3 accounts"),
        ] {
            refuses::<Tellers>(checker(), &format!("c1 {balances}"), &format!("c1 read the balances {fault}"));
        }
    }

    #[test]
    fn a_sum_does_not_wrap_around() {
        assert!(Bank::new(3, 10).fault(&[i64::MAX, i64::MAX, 32]).is_some());
    }

    #[test]
    fn transfers_are_between_two_accounts_and_final_draws_only_read() {
        let (bank, mut transfers) = (Bank::new(3, 5), 0);
        for random in 0..300 {
            let draw = Draw::new(OperationId { client: NodeId::client(1), ordinal: 0 }, random);
            assert_eq!(bank.operation(draw.into_final()), Operation::Read);
            let Operation::Transfer { from, to, amount } = bank.operation(draw) else { continue };
            assert!(from != to && from.max(to) < 3 && (1..=5).contains(&amount));
            transfers += 1;
        }
        assert!((150..250).contains(&transfers), "{transfers}");
    }
}
