//! What gdb needs to stop within a node. The script is a part of the program, so it always fits the symbols that it uses.

use std::hint::black_box;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

const SCRIPT: &str = concat!(include_str!("debugger.py"), "\0");

#[unsafe(export_name = "squall_gdb")]
static TEXT: [u8; SCRIPT.len()] = *SCRIPT.as_bytes().first_chunk().expect("it has this length");

/// The address and the length of the list of [`Thread`]s.
#[unsafe(export_name = "squall_threads")]
static THREADS: [AtomicUsize; 2] = [const { AtomicUsize::new(0) }; 2];

/// The id of a guest's thread, and the address of its registers.
pub type Thread = [usize; 2];

/// The list must stay in place until the next call.
pub fn show_threads(threads: &[Thread]) {
    let [start, len] = black_box(&THREADS);
    start.store(threads.as_ptr() as usize, Ordering::Relaxed);
    len.store(threads.len(), Ordering::Relaxed);
}

/// A place for a breakpoint, before the process with this real id gets its turn.
#[unsafe(export_name = "squall_hand_over")]
#[inline(never)]
pub extern "C" fn hand_over(pid: &AtomicU32) {
    black_box((pid, &TEXT));
}
