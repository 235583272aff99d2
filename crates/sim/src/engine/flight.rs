//! Storage for sent messages. Each message is stored once, and the rest of the engine uses its number.

use crate::engine::network::Sent;

/// All sent messages before their delivery. Some are not in flight yet, because they wait for a disk request or for a
/// paused sender.
#[derive(Clone)]
pub(crate) struct Flights<M> {
    slots: Vec<Option<Flight<M>>>,
    free: Vec<u32>,
    launched: usize,
    /// The number of all messages so far.
    stored: u64,
}

/// A message with its sender and receiver.
#[derive(Clone)]
pub(crate) struct Flight<M> {
    /// The position of its sender.
    pub(crate) from: u16,
    /// The position of its receiver, once it is in flight.
    pub(crate) to: u16,
    /// The address at the time of sending, once it is in flight. Damage can change the message's own tag.
    pub(crate) sent: Sent,
    pub(crate) message: M,
}

const TAKEN_ONCE: &str = "a message is taken once";

impl<M> Flights<M> {
    pub(crate) fn new() -> Flights<M> {
        Flights { slots: Vec::new(), free: Vec::new(), launched: 0, stored: 0 }
    }

    /// Stores a message before its flight, and returns its number.
    #[inline(always)]
    pub(crate) fn store(&mut self, from: u16, message: M) -> u32 {
        self.stored += 1;
        let index = self.free.pop().unwrap_or_else(|| self.grow());
        let slot = &mut self.slots[index as usize];
        assert!(slot.is_none(), "a free slot has no message");
        *slot = Some(Flight { from, to: 0, sent: Sent::default(), message });
        index
    }

    #[cold]
    fn grow(&mut self) -> u32 {
        self.slots.push(None);
        u32::try_from(self.slots.len() - 1).expect("fewer than 2^32 messages are in flight")
    }

    /// Puts a message into flight.
    #[inline]
    pub(crate) fn launch(&mut self, index: u32, to: u16, sent: Sent) {
        let flight = self.slots[index as usize].as_mut().expect(TAKEN_ONCE);
        (flight.to, flight.sent) = (to, sent);
        self.launched += 1;
    }

    #[inline]
    pub(crate) fn get(&self, index: u32) -> &Flight<M> {
        self.slots[index as usize].as_ref().expect(TAKEN_ONCE)
    }

    /// Replaces a message.
    pub(crate) fn replace(&mut self, index: u32, message: M) {
        self.slots[index as usize].as_mut().expect(TAKEN_ONCE).message = message;
    }

    /// Ends the flight of a message, and returns it.
    #[inline]
    pub(crate) fn take(&mut self, index: u32) -> Flight<M> {
        self.launched -= 1;
        self.free.push(index);
        self.slots[index as usize].take().expect(TAKEN_ONCE)
    }

    /// Removes a message that was never in flight.
    #[inline]
    pub(crate) fn discard(&mut self, index: u32) {
        self.free.push(index);
        self.slots[index as usize] = None;
    }

    /// The number of messages in flight.
    #[inline]
    pub(crate) fn launched(&self) -> usize {
        self.launched
    }

    /// The number of stored messages so far.
    pub(crate) fn stored(&self) -> u64 {
        self.stored
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_launched_messages_are_in_flight_and_free_numbers_are_reused() {
        let mut flights = Flights::new();
        let (first, second) = (flights.store(1, "first"), flights.store(1, "second"));
        let sent = Sent { tag: 7, ..Sent::default() };
        flights.launch(second, 2, sent);
        assert_eq!(flights.launched(), 1);
        flights.discard(first);
        assert_eq!(flights.store(3, "third"), first);
        let taken = flights.take(second);
        assert_eq!((taken.from, taken.to, taken.sent, taken.message), (1, 2, sent, "second"));
        assert_eq!(flights.launched(), 0);
        assert_eq!(flights.store(3, "fourth"), second);
    }
}
