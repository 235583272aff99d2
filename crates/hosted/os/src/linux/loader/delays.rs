//! The places at which a thread of a guest can be [delayed](crate::delay): around its calls, and at its breakpoints.

use std::ffi::c_long;

use crate::delay::DelayPlace;
use crate::linux::kernel::error::Error;
use crate::linux::node::{go_on, show_threads, with};

/// How often an allocator makes these calls depends on the variables of the shell, and a case must outlast those.
const OF_MEMORY: [c_long; 6] =
    [libc::SYS_brk, libc::SYS_madvise, libc::SYS_mmap, libc::SYS_mprotect, libc::SYS_mremap, libc::SYS_munmap];

pub fn around_call(number: c_long, call: impl FnOnce() -> Result<usize, Error>) -> Result<usize, Error> {
    if with(|kernel| kernel.delays.is_none()) || OF_MEMORY.contains(&number) || number == libc::SYS_rt_sigreturn {
        return call();
    }
    pass(DelayPlace::Before(number));
    let (before, result) = (with(|kernel| kernel.before_call()), call());
    with(show_threads);
    let place = before.and_then(|before| with(|kernel| kernel.after_call(number, before)));
    place.filter(|_| !matches!(result, Err(Error::Restart))).into_iter().for_each(pass);
    result
}

pub fn pass(place: DelayPlace) {
    let (turn, is_shown) = with(|kernel| kernel.delay_at(place));
    go_on(false, turn);
    if is_shown {
        with(|kernel| {
            kernel.delays.iter_mut().for_each(|delays| delays.must_show = true);
            show_threads(kernel);
        });
    }
}
