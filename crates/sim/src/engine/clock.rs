//! The clocks of one machine. The monotonic clock has its own rate, and the wall clock can jump.

use intercept::Clocks;

use crate::case::knobs::{DATE_DEFAULT_S, DATE_LAG_MAX_S, DATE_S};
use crate::case::model::Case;
use crate::vocabulary::{PPM, Time};

const SECOND_NS: i64 = 1_000_000_000;

const WALL_EPOCH_NS: u64 = DATE_DEFAULT_S * SECOND_NS as u64;

/// The clocks of one machine, as functions of the world's time.
///
/// The monotonic clock starts at 0 at each boot. Its rate belongs to the machine and survives a crash. With a rate
/// error of -1 000 000 ppm the clock stands still.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    /// The last change of the rate, in the world's time and in the clock's own time.
    set_at: Time,
    shown_then: Time,
    booted_at: Time,
    rate_error_ppm: i32,
    wall_offset_ns: i64,
    wall_offset_min_ns: i64,
}

impl Clock {
    pub(crate) const RIGHT: Clock = Clock {
        set_at: Time::ZERO,
        shown_then: Time::ZERO,
        booted_at: Time::ZERO,
        rate_error_ppm: 0,
        wall_offset_ns: 0,
        wall_offset_min_ns: i64::MIN,
    };

    /// Returns a right clock for the run of a case.
    pub(crate) fn of(case: &Case) -> Clock {
        case.knob_if_on(DATE_S).map_or(Clock::RIGHT, Clock::at_date)
    }

    /// Returns a right clock of a run that begins so many seconds after 1970.
    fn at_date(date_s: u64) -> Clock {
        let offset_ns = |date_s: u64| (date_s as i64 - DATE_DEFAULT_S as i64) * SECOND_NS;
        let earliest_s = date_s.saturating_sub(DATE_LAG_MAX_S);
        Clock { wall_offset_ns: offset_ns(date_s), wall_offset_min_ns: offset_ns(earliest_s), ..Clock::RIGHT }
    }

    /// Restarts the monotonic clock for a boot.
    pub(crate) fn boot(&mut self, now: Time) {
        self.set_at = now;
        self.shown_then = Time::ZERO;
        self.booted_at = now;
    }

    /// Lets the clocks of the standard library show the time of these at `now`.
    ///
    /// Their monotonic time does not restart at a boot, so that a property can ask for the age of a time that any node has read.
    #[inline(always)]
    pub(crate) fn publish(&self, now: Time) {
        let monotonic = self.monotonic(now).plus_nanos(self.booted_at.as_nanos());
        intercept::set_clocks(Clocks { monotonic_ns: monotonic.as_nanos(), wall_ns: self.wall(now).as_nanos() });
    }

    pub(crate) fn set_rate(&mut self, now: Time, rate_error_ppm: i32) {
        assert!(rate_error_ppm >= -(PPM as i32), "a clock cannot run backwards");
        self.shown_then = self.monotonic(now);
        self.set_at = now;
        self.rate_error_ppm = rate_error_ppm;
    }

    pub(crate) fn rate_error_ppm(&self) -> i32 {
        self.rate_error_ppm
    }

    /// Returns the distance of the jump, which the date of the run can shorten.
    pub(crate) fn jump_wall(&mut self, by_ns: i64) -> i64 {
        let by_ns = by_ns.max(self.wall_offset_min_ns.saturating_sub(self.wall_offset_ns));
        self.wall_offset_ns = self.wall_offset_ns.saturating_add(by_ns);
        by_ns
    }

    /// The monotonic time at `now`.
    #[inline]
    pub(crate) fn monotonic(&self, now: Time) -> Time {
        let passed_ns = now.as_nanos() - self.set_at.as_nanos();
        let shown_ns = if self.rate_error_ppm == 0 { passed_ns } else { self.scaled(passed_ns) };
        self.shown_then.plus_nanos(shown_ns)
    }

    /// Returns the first time of the world at which the monotonic clock shows `shown` or later. Returns [`Time::MAX`]
    /// if it never does.
    #[inline]
    pub(crate) fn when_shown(&self, shown: Time) -> Time {
        let missing_ns = shown.as_nanos().saturating_sub(self.shown_then.as_nanos());
        match self.rate_error_ppm {
            _ if shown == Time::MAX => Time::MAX,
            0 => self.set_at.plus_nanos(missing_ns),
            _ => self.unscaled(missing_ns),
        }
    }

    /// The wall clock's time at `now`, since 1970.
    #[inline]
    pub(crate) fn wall(&self, now: Time) -> Time {
        Time::from_nanos(now.as_nanos().saturating_add(WALL_EPOCH_NS).saturating_add_signed(self.wall_offset_ns))
    }

    /// The rate in parts per million.
    fn rate(&self) -> u128 {
        u128::from(PPM.wrapping_add_signed(self.rate_error_ppm))
    }

    #[cold]
    fn scaled(&self, passed_ns: u64) -> u64 {
        u64::try_from(u128::from(passed_ns) * self.rate() / u128::from(PPM)).unwrap_or(u64::MAX)
    }

    #[cold]
    fn unscaled(&self, missing_ns: u64) -> Time {
        match (missing_ns, self.rate()) {
            (0, _) => self.set_at,
            (_, 0) => Time::MAX,
            (_, rate) => {
                let passed_ns = (u128::from(missing_ns) * u128::from(PPM)).div_ceil(rate);
                self.set_at.plus_nanos(u64::try_from(passed_ns).unwrap_or(u64::MAX))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    fn ms(millis: u64) -> Time {
        Time::from_nanos(millis * MS)
    }

    #[test]
    fn the_monotonic_clock_starts_at_the_boot() {
        let mut clock = Clock::RIGHT;
        clock.boot(ms(5));
        assert_eq!(clock.monotonic(ms(7)), ms(2));
        assert_eq!(clock.when_shown(ms(2)), ms(7));
        assert_eq!(clock.when_shown(Time::MAX), Time::MAX);
    }

    #[test]
    fn a_new_rate_does_not_change_the_current_time() {
        let mut clock = Clock::RIGHT;
        clock.set_rate(ms(10), 100_000);
        assert_eq!([ms(10), ms(20)].map(|now| clock.monotonic(now)), [ms(10), ms(21)]);
        clock.set_rate(ms(20), -500_000);
        assert_eq!(clock.monotonic(ms(30)), ms(26));
        clock.set_rate(ms(30), 0);
        assert_eq!(clock.monotonic(ms(31)), ms(27));
    }

    #[test]
    fn a_stopped_clock_reaches_no_later_time_until_it_runs_again() {
        let mut clock = Clock::RIGHT;
        clock.set_rate(ms(10), -1_000_000);
        assert_eq!(clock.monotonic(ms(500)), ms(10));
        assert_eq!(clock.when_shown(ms(10)), ms(10), "the clock already shows this time");
        assert_eq!(clock.when_shown(ms(11)), Time::MAX);
        clock.set_rate(ms(500), 0);
        assert_eq!(clock.when_shown(ms(11)), ms(501));
    }

    /// If a deadline fired a nanosecond too early for the process's own clock, the process would ask for the same
    /// deadline again, forever.
    #[test]
    fn when_shown_returns_the_first_nanosecond_with_this_time() {
        for rate_error_ppm in [-999_999, -333_333, -1, 1, 7, 250_000, 1_000_000] {
            let mut clock = Clock::RIGHT;
            clock.set_rate(ms(3), rate_error_ppm);
            for step in 0..200 {
                let shown = Time::from_nanos(3 * MS + crate::vocabulary::mix(9, step) % (50 * MS) + 1);
                let when = clock.when_shown(shown);
                assert!(clock.monotonic(when) >= shown, "{rate_error_ppm} ppm");
                let before = Time::from_nanos(when.as_nanos() - 1);
                assert!(clock.monotonic(before) < shown, "{rate_error_ppm} ppm");
            }
        }
    }

    #[test]
    fn no_jumps_put_a_clock_more_than_an_hour_behind_its_date() {
        let seconds = |clock: &Clock| clock.wall(Time::ZERO).as_duration().as_secs();
        for date_s in [40_000_000, 1_900_000_000, crate::case::knobs::DATE_MAX_S] {
            let mut clock = Clock::at_date(date_s);
            assert_eq!(seconds(&clock), date_s);
            let jumps = [-3_000, -3_000, -1, 7_200].map(|by_s| clock.jump_wall(by_s * SECOND_NS) / SECOND_NS);
            assert_eq!((jumps, seconds(&clock)), ([-3_000, -600, 0, 7_200], date_s + 3_600));
        }
    }

    #[test]
    fn jumps_change_only_the_wall_clock() {
        let mut clock = Clock::RIGHT;
        let right = clock.wall(ms(1));
        clock.jump_wall(-(5 * MS as i64));
        assert!(clock.wall(ms(4)) < right);
        clock.jump_wall(7 * MS as i64);
        assert_eq!(clock.wall(ms(1)).since(right), std::time::Duration::from_millis(2));
        assert_eq!(clock.monotonic(ms(4)), ms(4));
    }
}
