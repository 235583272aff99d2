//! Huge pages for the heap of each node.
//!
//! Each boot is a new process, so each page that it touches is a fault. One huge page costs as much as 30 small ones, and holds 512.

use std::hint::black_box;

use super::real;

const HUGE_PAGE_LEN: usize = 2 << 20;

/// `calloc` clears a block from here at once, and one from a map of its own only page by page. So more would slow down large ones.
const LEN: usize = 10 << 20;

/// The room for the header of a block.
const HEADER_LEN: usize = 64;

/// The most free blocks of each size to use up.
const FILLERS_MAX: usize = 256;

/// Lets the next blocks of `malloc` come from untouched memory with huge pages. The nursery must not use it: the first store of a
/// node would split each huge page that both share.
///
/// This follows the ways of glibc's allocator. With another one it only leaks addresses.
pub fn prepare() {
    // SAFETY: each block is freed at most once, and the advice changes no content.
    unsafe {
        let allocate = |len: usize| black_box(libc::malloc(len));
        // After the first block, glibc takes those of this size from its heap.
        libc::free(allocate(LEN + HUGE_PAGE_LEN / 2));
        let block = allocate(LEN);
        if block.is_null() {
            return;
        }
        // glibc prefers free blocks to the end of its heap, and these have small pages.
        for len in [64 << 10, 4 << 10] {
            let is_behind =
                |filler: &*mut libc::c_void| (LEN..2 * LEN).contains(&filler.addr().wrapping_sub(block.addr()));
            (0..FILLERS_MAX).map(|_| allocate(len)).find(is_behind).into_iter().for_each(|filler| libc::free(filler));
        }
        let start = (block.addr() + 2 * HEADER_LEN).next_multiple_of(HUGE_PAGE_LEN);
        let len = block.addr() + LEN - start;
        if libc::realloc(block, start - HEADER_LEN - block.addr()) == block {
            real::call(libc::SYS_madvise, [start, len - len % HUGE_PAGE_LEN, libc::MADV_HUGEPAGE as usize, 0, 0, 0]);
        }
    }
}
