//! The order of numbers by simplicity: first by the count of digits before the trailing zeros, then by size.

/// Returns useful simpler numbers than `value`: 0, 1, the round numbers downwards, and `value` rounded to one, two or three
/// digits.
pub(super) fn simpler(value: u64) -> Vec<u64> {
    let round = (0..20).filter_map(|exponent| 10_u64.checked_pow(exponent));
    let steps = round.flat_map(|power| [1, 2, 5].map(|digit| power.saturating_mul(digit)));
    let short = (1..=3).flat_map(|digits| [rounded(value, digits), rounded_up(value, digits)]);
    let mut all = vec![0, 1];
    all.extend(steps.filter(|step| (2..value).contains(step)).rev());
    all.extend(short);
    all.retain(|number| is_simpler(*number, value));
    all
}

/// Smaller round numbers than `value / FAR_BELOW` are tried only after a larger one succeeded.
const FAR_BELOW: u64 = 10;

/// Whether to try `number` in place of `current`.
pub(super) fn is_step(number: u64, current: u64) -> bool {
    is_simpler(number, current) && (number <= 1 || number >= current / FAR_BELOW)
}

/// Whether a number is simpler than another. Each number has finitely many simpler ones, so shrinking ends.
pub(super) fn is_simpler(number: u64, than: u64) -> bool {
    (digits(number), number) < (digits(than), than)
}

/// Returns the number of digits before the trailing zeros.
fn digits(mut number: u64) -> u32 {
    while number > 0 && number.is_multiple_of(10) {
        number /= 10;
    }
    if number == 0 { 0 } else { number.ilog10() + 1 }
}

fn rounded(value: u64, digits: u32) -> u64 {
    let unit = unit(value, digits);
    value / unit * unit
}

/// Rounds `value` up to the next larger number with at most this many significant digits.
pub(super) fn rounded_up(value: u64, digits: u32) -> u64 {
    rounded(value, digits).saturating_add(unit(value, digits))
}

/// Returns the place value of the last significant digit.
fn unit(value: u64, digits: u32) -> u64 {
    let length = value.max(1).ilog10() + 1;
    10_u64.pow(length.saturating_sub(digits))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_and_short_numbers_come_first() {
        assert_eq!(simpler(437), [0, 1, 200, 100, 50, 20, 10, 5, 2, 400, 500, 430, 440]);
        assert_eq!(simpler(200), [0, 1, 100, 50, 20, 10, 5, 2]);
        assert_eq!(simpler(1), [0]);
        assert!(simpler(0).is_empty());
    }

    #[test]
    fn largest_number_has_simpler_numbers() {
        assert!(simpler(u64::MAX).into_iter().all(|number| is_simpler(number, u64::MAX)));
    }

    #[test]
    fn rounder_number_is_simpler_even_if_larger() {
        assert!(is_simpler(500, 437));
        assert!(is_simpler(400, 500));
        assert!(!is_simpler(500, 500) && !is_simpler(437, 400));
    }
}
