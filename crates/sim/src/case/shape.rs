//! Tells binary messages apart without a decoder, by their length and their first bytes.
//!
//! Nobody knows which bytes are a type, and which are a counter or a nonce. But a type takes few values, and repeats them.

use std::collections::BTreeMap;

use crate::vocabulary::set_of;

/// The length, and the bytes in which most protocols have their type.
const FIELDS: usize = 9;

/// More different shapes under one key show that some field is data.
const SHAPES_MAX: usize = 16;

/// The length and the first bytes of a message. The default is the shape of anything else.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Shape([u32; FIELDS]);

/// What is known about the messages of one shape.
pub(crate) trait Tally: Default {
    fn count(&self) -> u64;

    fn merge(&mut self, other: Self);
}

/// The messages under one key, by the fields that are no data.
#[derive(Debug, Default)]
pub(crate) struct Shapes<T> {
    is_data: [bool; FIELDS],
    tallies: BTreeMap<Shape, T>,
}

impl Shape {
    /// Takes the beginning of a message with this length.
    pub fn new(head: &[u8], len: u32) -> Shape {
        Shape(std::array::from_fn(|field| match field {
            0 => len,
            _ => head.get(field - 1).copied().unwrap_or(0).into(),
        }))
    }

    /// Leaves out the length. Members of a cluster exchange messages of all lengths, and each further point dilutes the others.
    pub fn of_type(head: &[u8]) -> Shape {
        Shape::new(head, 0)
    }

    pub(crate) fn is_only_type(self) -> bool {
        self.0[0] == 0
    }

    /// Returns whether the message has each field that the words of [`Shapes::finish`] name.
    pub(crate) fn fits(self, words: &str) -> bool {
        words.split(", ").all(|word| (0..FIELDS).any(|field| self.word(field) == word))
    }

    fn word(self, field: usize) -> String {
        match field {
            0 => format!("length {}", self.0[field]),
            _ => format!("byte {field} is {:#04x}", self.0[field]),
        }
    }

    fn without(mut self, field: usize) -> Shape {
        self.0[field] = 0;
        self
    }
}

impl<T: Tally> Shapes<T> {
    pub(crate) fn tally(&mut self, shape: Shape) -> &mut T {
        while self.tallies.len() > SHAPES_MAX {
            self.ignore(self.most_varied());
        }
        let shape = (0..FIELDS).filter(|field| self.is_data[*field]).fold(shape, Shape::without);
        self.tallies.entry(shape).or_default()
    }

    /// Returns the tally of each shape, with the words that tell it from the others. A single shape needs none.
    pub(crate) fn finish(mut self) -> impl Iterator<Item = (Option<String>, T)> {
        // Three messages with three values in a field may as well be random.
        let total: u64 = self.tallies.values().map(T::count).sum();
        while self.tallies.len() as u64 > (total / 2).clamp(1, SHAPES_MAX as u64) {
            self.ignore(self.most_varied());
        }
        for field in (0..FIELDS).rev() {
            if set_of(self.tallies.keys().map(|shape| shape.without(field))).len() == self.tallies.len() {
                self.ignore(field);
            }
        }
        let fields = Vec::from_iter((0..FIELDS).filter(|field| !self.is_data[*field]));
        self.tallies.into_iter().map(move |(shape, tally)| {
            let words = fields.iter().map(|field| shape.word(*field));
            ((!fields.is_empty()).then(|| Vec::from_iter(words).join(", ")), tally)
        })
    }

    fn most_varied(&self) -> usize {
        let values = |field: &usize| set_of(self.tallies.keys().map(|shape| shape.0[*field])).len();
        (0..FIELDS).max_by_key(values).expect("a shape has fields")
    }

    fn ignore(&mut self, field: usize) {
        self.is_data[field] = true;
        for (shape, tally) in std::mem::take(&mut self.tallies) {
            self.tallies.entry(shape.without(field)).or_default().merge(tally);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::mix;

    impl Tally for u64 {
        fn count(&self) -> u64 {
            *self
        }

        fn merge(&mut self, other: u64) {
            *self += other;
        }
    }

    fn tallies(messages: impl Iterator<Item = Vec<u8>>) -> String {
        let mut shapes = Shapes::<u64>::default();
        for message in messages {
            *shapes.tally(Shape::new(&message, message.len() as u32)) += 1;
        }
        let words = shapes.finish().map(|(words, count)| format!("{}: {count}", words.as_deref().unwrap_or("all")));
        Vec::from_iter(words).join("; ")
    }

    fn random(number: u64, len: usize) -> Vec<u8> {
        (0..len as u64).map(|at| mix(number, at) as u8).collect()
    }

    #[test]
    fn type_tells_messages_apart_and_their_counter_does_not() {
        let acknowledgements = (0..90).map(|id| vec![[0x40, 0x62, 0x70][usize::from(id) % 3], 2, 0, id]);
        assert_eq!(tallies(acknowledgements), "byte 1 is 0x40: 30; byte 1 is 0x62: 30; byte 1 is 0x70: 30");
    }

    #[test]
    fn one_encrypted_write_differs_from_many_reads_by_its_length() {
        let record = |number, len: u8| [vec![0x17, 3, 3, 0, len], random(number, len.into())].concat();
        let records = (0..201).map(|number| record(number, if number == 77 { 95 } else { 90 }));
        assert_eq!(tallies(records), "length 95: 200; length 100: 1");
    }

    #[test]
    fn random_bytes_and_lengths_are_one_shape_however_few_they_are() {
        for count in [1, 2, 3, 15, 40, 3_000] {
            let messages = (0..count).map(|number| random(number, 70 + mix(number, 99) as usize % 180));
            assert_eq!(tallies(messages), format!("all: {count}"));
        }
    }
}
