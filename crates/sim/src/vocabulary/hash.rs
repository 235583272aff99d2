//! A fast 64-bit hash with the same values on every platform. It covers the events of a run, and the content of
//! messages and facts.
//!
//! It does not resist attacks.

use std::fmt;
use std::hash::{Hash, Hasher};

use serde::{Serialize, Serializer};

const K0: u64 = 0x9e37_79b9_7f4a_7c15;
const K1: u64 = 0xd1b5_4a32_d192_ed03;
pub(super) const K2: u64 = 0xa076_1d64_78bd_642f;
pub(super) const K3: u64 = 0xe703_7ed1_a0b4_28db;
pub(super) const K4: u64 = 0x8ebc_6af0_9c88_c6e3;

/// Multiplies two words and folds the 128-bit product to 64 bits. One multiplication mixes all bits of both words.
#[inline(always)]
pub(crate) const fn fold(a: u64, b: u64) -> u64 {
    let product = (a as u128).wrapping_mul(b as u128);
    (product as u64) ^ ((product >> 64) as u64)
}

/// Mixes a seed with an index. Seed *i* of a campaign is `mix(base, i)`.
pub const fn mix(base: u64, index: u64) -> u64 {
    fold(fold(base ^ K2, index ^ K3) ^ K4, K2)
}

/// The rolling hash of all events of a run, with their times and processes.
///
/// Runs with equal digests had the same visible behaviour, unless two hashes collide. Two runs of one case on one
/// binary have equal digests, unless the hosted code is not deterministic.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Digest(u64);

impl Digest {
    /// The digest before the first event.
    pub const START: Digest = Digest(K1);

    /// The digest as an integer.
    pub const fn as_u64(self) -> u64 {
        self.0
    }

    /// The digest with this integer value.
    pub const fn from_u64(value: u64) -> Digest {
        Digest(value)
    }

    /// Adds one word.
    #[inline(always)]
    pub fn roll(&mut self, word: u64) {
        self.0 = fold(self.0 ^ word, K0).wrapping_add(K1);
    }
}

/// 16 hex digits, without `0x`.
impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Digest {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Returns the content hash of a value.
///
/// Integers are hashed in little-endian order, and pointer-sized ones as 64 bits. So the hash does not depend on the
/// platform.
pub fn content_hash<T: Hash + ?Sized>(value: &T) -> u64 {
    let mut hasher = ContentHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The [`Hasher`] of [`content_hash`].
#[derive(Clone)]
pub struct ContentHasher(u64);

impl Default for ContentHasher {
    fn default() -> ContentHasher {
        ContentHasher(K0)
    }
}

impl ContentHasher {
    #[inline(always)]
    fn word(&mut self, word: u64) {
        self.0 = fold(self.0 ^ word, K0).wrapping_add(K1);
    }

    #[inline(always)]
    fn words(&mut self, a: u64, b: u64) {
        self.0 = fold(self.0 ^ a, b ^ K1).wrapping_add(K0);
    }
}

impl Hasher for ContentHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        // `Debug` prints a value in many short pieces. In the profile of a test, the iterators below cost more than the hash.
        if let len @ 1..8 = bytes.len() {
            self.word(short_word(bytes));
            return self.word(len as u64);
        }
        let mut pairs = bytes.chunks_exact(16);
        for pair in &mut pairs {
            self.words(le_word(&pair[..8]), le_word(&pair[8..]));
        }
        let rest = pairs.remainder();
        if rest.len() > 8 {
            self.words(le_word(&rest[..8]), le_word(&rest[8..]));
        } else if !rest.is_empty() {
            self.word(le_word(rest));
        }
        // Without the length, "a" and "a\0" would have equal hashes.
        self.word(bytes.len() as u64);
    }

    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.word(u64::from(value));
    }

    #[inline]
    fn write_u16(&mut self, value: u16) {
        self.word(u64::from(value));
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.word(u64::from(value));
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.word(value);
    }

    #[inline]
    fn write_u128(&mut self, value: u128) {
        self.word(value as u64);
        self.word((value >> 64) as u64);
    }

    #[inline]
    fn write_usize(&mut self, value: usize) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i8(&mut self, value: i8) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i16(&mut self, value: i16) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i32(&mut self, value: i32) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i64(&mut self, value: i64) {
        self.word(value as u64);
    }

    #[inline]
    fn write_isize(&mut self, value: isize) {
        self.word(value as i64 as u64);
    }

    #[inline]
    fn finish(&self) -> u64 {
        fold(self.0 ^ K1, K0)
    }
}

/// Hashes the `{:?}` output of a value.
///
/// Use it for a message with a foreign type, if that type implements `Debug` but not `Hash`. Values with equal output
/// are equal to the digest, so the output must show every difference. It must also be the same in every process: no
/// addresses, and no `HashMap`.
///
/// ```
/// use std::hash::{Hash, Hasher};
/// use sim::{content_hash, hash_printed};
///
/// #[derive(Clone, Debug)]
/// struct Theirs(u32, &'static str);
///
/// #[derive(Clone, Debug)]
/// struct Message(Theirs);
/// impl Hash for Message {
///     fn hash<H: Hasher>(&self, state: &mut H) {
///         hash_printed(&self.0, state);
///     }
/// }
///
/// assert_eq!(content_hash(&Message(Theirs(1, "a"))), content_hash(&Message(Theirs(1, "a"))));
/// assert_ne!(content_hash(&Message(Theirs(1, "a"))), content_hash(&Message(Theirs(2, "a"))));
/// ```
pub fn hash_printed(value: &impl fmt::Debug, state: &mut impl Hasher) {
    struct Printed<'a, H>(&'a mut H);

    impl<H: Hasher> fmt::Write for Printed<'_, H> {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0.write(text.as_bytes());
            Ok(())
        }
    }

    fmt::write(&mut Printed(state), format_args!("{value:?}")).expect("the value's `Debug` implementation failed");
    // The hash of a string ends like this too. It separates the output from later values.
    state.write_u8(0xff);
}

/// Converts up to eight bytes to a little-endian word, padded with zeros.
#[inline(always)]
fn le_word(bytes: &[u8]) -> u64 {
    match <[u8; 8]>::try_from(bytes) {
        Ok(all) => u64::from_le_bytes(all),
        Err(_) => short_word(bytes),
    }
}

/// Does the same byte by byte. A pattern needs no call at any level of optimisation.
#[inline(always)]
fn short_word(mut bytes: &[u8]) -> u64 {
    let mut word = 0;
    while let [rest @ .., last] = bytes {
        (word, bytes) = (word << 8 | u64::from(*last), rest);
    }
    word
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Stored cases contain digests, so new values are a change of their format.
    #[test]
    fn golden_values() {
        let mut digest = Digest::START;
        digest.roll(1);
        digest.roll(2);
        assert_eq!(
            [digest.as_u64(), content_hash("abc"), content_hash(&[7u8; 33]), content_hash(&(1u32, true))],
            GOLDEN
        );
    }

    const GOLDEN: [u64; 4] = [10418593958666190719, 10728583719744001169, 6078063484029861782, 8771950903630257528];

    #[test]
    fn padding_does_not_collide() {
        assert_ne!(content_hash(b"a".as_slice()), content_hash(b"a\0".as_slice()));
        assert_ne!(content_hash(&[0u8; 16]), content_hash(&[0u8; 17]));
    }

    #[test]
    fn order_matters_to_the_digest() {
        let rolled = |words: [u64; 2]| {
            let mut digest = Digest::START;
            words.into_iter().for_each(|word| digest.roll(word));
            digest
        };
        assert_ne!(rolled([1, 2]), rolled([2, 1]));
    }
}
