//! `foca` under `check()`: correct use, use as in its examples, and misuse.

use foreign::foca;

#[test]
fn careful_use_passes_fresh_seeds() {
    foca::hosted(&foca::CAREFUL).check();
}

#[test]
fn group_with_all_addresses_stays_silent_as_documented() {
    foca::hosted(&foca::WELL_KNOWN).check();
}

#[test]
fn name_without_renewal_stays_down() {
    foca::hosted(&foca::UNRENEWED).check();
}

#[test]
fn replaced_timers_leave_dead_members_undetected() {
    foca::hosted(&foca::LOST_TIMERS).check();
}
