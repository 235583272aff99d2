//! The allocator of this program. It counts only on request, so that timed code does not pay for it.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

/// The use of the heap by some work.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Usage {
    /// A block that grows counts again.
    pub(crate) allocations: u64,
    /// The bytes allocated and not freed.
    pub(crate) live_bytes: i64,
    /// The most live bytes at any moment.
    pub(crate) peak_bytes: i64,
}

/// Returns the use of the heap by some work on this thread. The product of the work counts as live.
pub(crate) fn usage<T>(work: impl FnOnce() -> T) -> (T, Usage) {
    USAGE.set(Some(Usage::default()));
    let product = work();
    (product, USAGE.take().expect("measurements are not nested"))
}

thread_local! {
    static USAGE: Cell<Option<Usage>> = const { Cell::new(None) };
}

#[inline]
fn count(allocations: u64, allocated: usize, freed: usize) {
    if let Some(usage) = USAGE.get() {
        let live_bytes = usage.live_bytes + allocated as i64 - freed as i64;
        let peak_bytes = usage.peak_bytes.max(live_bytes);
        USAGE.set(Some(Usage { allocations: usage.allocations + allocations, live_bytes, peak_bytes }));
    }
}

struct Counting;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

// SAFETY: each method passes its arguments to `System` unchanged, and `count` does not allocate.
#[expect(unsafe_code, reason = "an allocator cannot be written without it")]
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(1, layout.size(), 0);
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(1, layout.size(), 0);
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(1, size, layout.size());
        unsafe { System.realloc(block, layout, size) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        count(0, 0, layout.size());
        unsafe { System.dealloc(block, layout) }
    }
}

#[cfg(test)]
mod tests {
    use std::hint::black_box;

    use super::*;

    #[test]
    fn freed_blocks_count_as_allocations_but_not_as_live() {
        let (_, used) = usage(|| {
            drop(black_box(vec![1_u8; 100]));
            black_box(vec![0_u8; 30])
        });
        assert_eq!(used, Usage { allocations: 2, live_bytes: 30, peak_bytes: 100 });
    }
}
