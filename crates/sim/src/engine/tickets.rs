//! Storage for the facts that wait for a disk request. The disk holds only their tickets, so it needs no type of a protocol.

/// The number of a stored fact.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Ticket(u32);

/// The waiting facts of one process. Those of failed requests stay until the process ends.
#[derive(Clone)]
pub(crate) struct Tickets<F> {
    facts: Vec<Option<F>>,
    free: Vec<Ticket>,
}

impl<F> Tickets<F> {
    pub(crate) fn new() -> Tickets<F> {
        Tickets { facts: Vec::new(), free: Vec::new() }
    }

    #[inline]
    pub(crate) fn store(&mut self, fact: F) -> Ticket {
        let ticket = self.free.pop().unwrap_or_else(|| {
            self.facts.push(None);
            Ticket(u32::try_from(self.facts.len() - 1).expect("fewer than 2^32 facts wait"))
        });
        self.facts[ticket.0 as usize] = Some(fact);
        ticket
    }

    #[inline]
    pub(crate) fn take(&mut self, ticket: Ticket) -> F {
        self.free.push(ticket);
        self.facts[ticket.0 as usize].take().expect("a fact is taken once")
    }

    pub(crate) fn clear(&mut self) {
        self.facts.clear();
        self.free.clear();
    }
}
