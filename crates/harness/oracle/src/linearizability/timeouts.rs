//! Judges long random histories in which many operations have no answer.

use sim::mix;

use super::{Answer, History, Model, Verdict};

const OPERATIONS: u64 = 150;

/// The share of operations without an answer. Half of them take effect, at any later time.
const LOST_PERCENT: usize = 30;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Server {
    Correct,
    /// It loses the effect of every tenth operation.
    Forgetful,
}

enum Client<M: Model> {
    Idle,
    Waits(u64, M::Operation),
    /// The operation took effect.
    Served(u64, M::Output),
}

/// Random decisions.
pub(super) struct Draws {
    pub(super) seed: u64,
    pub(super) count: u64,
}

impl Draws {
    pub(super) fn below(&mut self, end: usize) -> usize {
        self.count += 1;
        (mix(self.seed, self.count) % end as u64) as usize
    }
}

/// Returns the judgement of a random history.
fn judge<M: Model>(seed: u64, server: Server, operation: &impl Fn(&mut Draws) -> M::Operation) -> Verdict<M, ()> {
    let mut draws = Draws { seed, count: 0 };
    let (mut state, mut history) = (M::default(), History::<M, ()>::default());
    let mut clients: Vec<Client<M>> = (0..2 + draws.below(4)).map(|_| Client::Idle).collect();
    let mut late: Vec<M::Operation> = Vec::new();
    let mut invoked = 0;
    while invoked < OPERATIONS {
        if !late.is_empty() && draws.below(4) == 0 {
            state.apply(&late.swap_remove(draws.below(late.len())));
        }
        let at = draws.below(clients.len());
        clients[at] = match std::mem::replace(&mut clients[at], Client::Idle) {
            Client::Idle => {
                invoked += 1;
                let operation = operation(&mut draws);
                history.invoke(invoked, operation.clone(), ());
                Client::Waits(invoked, operation)
            }
            Client::Waits(id, operation) if draws.below(100) < LOST_PERCENT => {
                assert_eq!(history.answer(id, Answer::Unknown, ()), Verdict::Linearizable);
                late.extend((draws.below(2) == 0).then_some(operation));
                Client::Idle
            }
            Client::Waits(id, operation) if server == Server::Forgetful && draws.below(10) == 0 => {
                Client::Served(id, state.clone().apply(&operation))
            }
            Client::Waits(id, operation) => Client::Served(id, state.apply(&operation)),
            Client::Served(id, output) => match history.answer(id, Answer::Returned(output), ()) {
                Verdict::Linearizable => Client::Idle,
                verdict => return verdict,
            },
        };
    }
    Verdict::Linearizable
}

/// Asserts that timeouts neither hide the bug of a server nor make a correct one suspicious. At most 1 % of its histories may
/// remain unjudged.
pub(super) fn judges_timeouts<M: Model>(operation: &impl Fn(&mut Draws) -> M::Operation) {
    let mut unjudged = 0;
    for seed in 0..100 {
        let verdict = judge::<M>(seed, Server::Correct, operation);
        assert!(!matches!(verdict, Verdict::Contradiction(_)), "seed {seed}: {verdict:?}");
        unjudged += u64::from(verdict == Verdict::Unjudged);
    }
    assert!(unjudged <= 1, "{unjudged} of 100 histories were not judged");
    let is_refused = |seed: &u64| matches!(judge::<M>(*seed, Server::Forgetful, operation), Verdict::Contradiction(_));
    let refused = (0..50).filter(is_refused).count();
    assert!(refused > 3, "{refused} of 50 histories of a forgetful server were refused");
}
