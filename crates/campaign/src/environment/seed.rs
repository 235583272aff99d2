//! The text form of seeds and bases.

use std::fmt;

use sim::{Hex, Seed};

use crate::expected::Expected;

/// The source of a campaign's seeds. Seed *i* is `mix(base, i)`, for all threads and shards. A scenario with a warm-up replaces its
/// lower half by a [boot seed](sim::Case::boot_seed) that other seeds share.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Base {
    number: u64,
    night: u32,
}

impl Base {
    /// The number of seeds from the beginning of one night to that of the next one.
    pub const NIGHT_SEEDS: u64 = 1 << 32;

    /// Returns the base with this number.
    pub const fn new(number: u64) -> Base {
        Base { number, night: 0 }
    }

    /// Returns a random base from the OS.
    pub fn from_os() -> Base {
        Base::new(getrandom::u64().expect("the OS provides random numbers"))
    }

    /// Parses `0x…`, a decimal number, or a commit hash of 40 hex digits. Only the first 16 digits of a hash count.
    ///
    /// # Errors
    /// Returns the expected and the received text.
    pub fn parse(text: &str) -> Result<Base, Expected> {
        let is_commit = text.len() == 40 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let number = if is_commit { u64::from_str_radix(&text[..16], 16).ok() } else { number(text) };
        let refused = || Expected::new("0x… or decimal, or a commit hash of 40 hex digits").received(text);
        number.map(Base::new).ok_or_else(refused)
    }

    /// Returns the same base, with the seeds from `night` times [`NIGHT_SEEDS`](Self::NIGHT_SEEDS) on.
    #[must_use]
    pub const fn in_night(self, night: u32) -> Base {
        Base { night, ..self }
    }

    /// Returns the number of the base, which all its nights share.
    pub const fn number(self) -> Hex {
        Hex(self.number)
    }

    /// Returns the night. It is 0 by default.
    pub const fn night(self) -> u32 {
        self.night
    }

    /// Returns the seed at `index`, counted from 0.
    pub fn seed(self, index: u64) -> Seed {
        Hex(sim::mix(self.number, index.wrapping_add(u64::from(self.night) * Base::NIGHT_SEEDS)))
    }
}

/// The number, and the night unless it is 0.
impl fmt::Display for Base {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.night {
            0 => write!(f, "{}", self.number()),
            night => write!(f, "{}, night {night}", self.number()),
        }
    }
}

/// Parses a seed: `0x…` or a decimal number.
///
/// # Errors
/// Returns the expected and the received text.
pub fn parse_seed(text: &str) -> Result<Seed, Expected> {
    number(text).map(Hex).ok_or_else(|| Expected::new("0x… or decimal, of 64 bits").received(text))
}

fn number(text: &str) -> Option<u64> {
    let (digits, radix) = match text.strip_prefix("0x").or(text.strip_prefix("0X")) {
        Some(digits) => (digits, 16),
        None => (text, 10),
    };
    // `from_str_radix` would accept a sign.
    digits.bytes().all(|byte| byte.is_ascii_hexdigit()).then(|| u64::from_str_radix(digits, radix).ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_are_hexadecimal_or_decimal() {
        assert_eq!(parse_seed("0x2a"), Ok(Hex(42)));
        assert_eq!(parse_seed("42"), Ok(Hex(42)));
        assert_eq!(parse_seed("18446744073709551615"), Ok(Hex(u64::MAX)));
        for wrong in ["", "0x", "+1", "-1", " 1", "0x1_0", "2a", "18446744073709551616", "seven"] {
            assert!(parse_seed(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn nights_are_consecutive_ranges_of_one_base() {
        let base = Base::new(7);
        assert_eq!(base.in_night(3).seed(5), base.seed(3 * Base::NIGHT_SEEDS + 5));
        assert_eq!(base.in_night(3).to_string(), "0x0000000000000007, night 3");
    }

    #[test]
    fn only_the_first_16_digits_of_a_commit_count() {
        let commit = "98667cf000000000ffffffffffffffffffffffff";
        assert_eq!(Base::parse(commit), Base::parse("0x98667cf000000000"));
        assert!(Base::parse(&commit[..39]).unwrap_err().to_string().contains("40 hex digits"));
    }
}
