//! An upper limit for the share of the circle that some tokens may own by chance.
//!
//! If positions are uniform, the share of `v` out of `t` tokens has the distribution Beta(v, t − v). So P[share > x] =
//! P[Binomial(t − 1, x) ≤ v − 1]. The Chernoff bound for this is
//!
//! ```text
//! (x / a)^(v − 1) · ((1 − x) / (1 − a))^(t − v)     with a = (v − 1) / (t − 1), for x > a
//! ```
//!
//! A change of `v` tokens moves a part of their share, so the same limit applies to the moved positions.

/// The probability of a false alarm is 2^-60.
const RISK_BITS: i128 = 60;

/// Whether `moved` of the 2^64 positions are too many for a change of `changed` out of `total` tokens.
pub(crate) fn is_beyond_chance(moved: u128, changed: u32, total: u32) -> bool {
    let (Some(below), Some(others)) = (changed.checked_sub(1), total.checked_sub(changed)) else { return moved > 0 };
    let all = below + others;
    // If all tokens change, the whole circle may move.
    if others == 0 || moved * u128::from(all) <= u128::from(below) << 64 {
        return false;
    }
    let left = (1 << 64) - moved;
    if left == 0 {
        return true;
    }
    let moved_bits = i128::from(below) * (log2_q32(moved) - CIRCLE - log2_q32(below.into()) + log2_q32(all.into()));
    let left_bits = i128::from(others) * (log2_q32(left) - CIRCLE - log2_q32(others.into()) + log2_q32(all.into()));
    moved_bits + left_bits < -(RISK_BITS << 32)
}

/// The binary logarithm of 2^64.
const CIRCLE: i128 = 64 << 32;

/// The binary logarithm with 32 fractional bits, rounded down. Returns 0 for 0, because callers multiply that result by 0.
fn log2_q32(value: u128) -> i128 {
    let Some(whole) = value.checked_ilog2() else { return 0 };
    // The mantissa, in [1, 2), with 63 fractional bits.
    let mut mantissa = if whole <= 63 { value << (63 - whole) } else { value >> (whole - 63) };
    let mut log2 = i128::from(whole);
    for _ in 0..32 {
        mantissa = (mantissa * mantissa) >> 63;
        let digit = mantissa >> 64;
        log2 = log2 << 1 | digit as i128;
        mantissa >>= digit;
    }
    log2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logarithms_match_known_values() {
        assert_eq!([1, 2, 1 << 64].map(log2_q32), [0, 1 << 32, 64 << 32]);
        // log2(3) and log2(10), times 2^32.
        assert_eq!([3, 10, 10 << 64].map(log2_q32), [6_807_362_105, 14_267_572_527, 289_145_479_471]);
    }

    /// The share of one token of two is uniform. With probability 2^-60, it exceeds all but 2^-60 of the circle.
    #[test]
    fn one_token_of_two_may_own_almost_everything() {
        assert!(!is_beyond_chance((1 << 64) - 17, 1, 2));
        assert!(is_beyond_chance((1 << 64) - 15, 1, 2));
        assert!(is_beyond_chance(1 << 64, 1, 2));
    }

    #[test]
    fn everything_may_move_if_all_tokens_change() {
        assert!(!is_beyond_chance(1 << 64, 5, 5));
        assert!(is_beyond_chance(1, 0, 5));
        assert!(!is_beyond_chance(0, 0, 5));
    }

    /// The last allowed share per mille, computed separately with rational numbers and floating-point logarithms.
    #[test]
    fn limits_match_separately_computed_values() {
        for (changed, total, per_mille) in BOUNDS {
            let share = |per_mille: u128| (per_mille << 64) / 1000;
            assert!(!is_beyond_chance(share(per_mille), changed, total), "{changed} of {total}");
            assert!(is_beyond_chance(share(per_mille + 1), changed, total), "{changed} of {total}");
        }
    }

    const BOUNDS: [(u32, u32, u128); 5] = [(1, 10, 990), (4, 20, 955), (32, 192, 475), (128, 768, 309), (64, 4096, 39)];
}
