//! The random numbers of the crate.

use std::cell::Cell;
use std::convert::Infallible;
use std::rc::Rc;

use rand_core::TryRng;

/// A random generator with a new seed for each step.
///
/// In a single sequence for the whole run, each choice would depend on the number of earlier ones. One more message
/// would then change all later choices. Here, a random number depends only on the seed of the step and on its position
/// within the step.
#[derive(Clone, Debug, Default)]
pub struct Dice(Rc<Cell<Throw>>);

#[derive(Clone, Copy, Debug, Default)]
struct Throw {
    word: u64,
    asked: u64,
}

impl Dice {
    /// Starts a new sequence with this seed.
    pub fn throw(&self, word: u64) {
        self.0.set(Throw { word, asked: 0 });
    }

    fn next(&self) -> u64 {
        let Throw { word, asked } = self.0.get();
        self.0.set(Throw { word, asked: asked + 1 });
        sim::mix(word, asked)
    }
}

impl TryRng for Dice {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.next() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.next())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.next().to_le_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}
