//! Notices a program that changes a value which its closure has captured.
//!
//! In one process, all calls of a closure would share such a value. Here each process changes a private copy, so a test that collects
//! observations in an `Arc<Mutex<_>>` would pass without seeing any.
//!
//! Rust cannot list the captures of a closure. So this module follows pointers, as a conservative garbage collector does, and
//! recognises an `Arc` by its two counts. It watches little enough that shared configuration passes:
//!
//! - It watches only a value that [begins with a lock or an atomic](Memory::is_mutable). Configuration can have a cache within it, as a
//!   regular expression does.
//! - It ignores the counts, which each clone changes, and pointers, because the first clone of a `Bytes` replaces one.
//! - It does not follow the pointers within an `Arc`, apart from that of a sole `Vec`. The configuration of rustls has its sessions there.

use std::fs::File;
use std::hint::black_box;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

use crate::linux::host::real;

const WORD_LEN: usize = size_of::<usize>();

/// Only the beginning of a larger block counts, because each handover compares all watched words.
const BLOCK_LEN_MAX: usize = 1 << 10;

/// The most `Arc`s to watch for one closure.
const ARCS_MAX: usize = 64;

/// The usable size of the largest block with only an `Arc`'s counts, a lock and a `Vec`.
const SOLE_VEC_WORDS_MAX: usize = 7;

static WATCHED: OnceLock<Vec<Region>> = OnceLock::new();

/// Watched words, with their content before any program has run.
struct Region {
    start: usize,
    words: Vec<Option<usize>>,
    /// The address of the `Arc` that owns them, unless they are the closure itself.
    owner: Option<usize>,
}

/// The memory of this process. A read of a wrong address through this file is only an error.
struct Memory {
    file: File,
    has_glibc_blocks: bool,
}

/// Watches the values that these closures have captured, in each process that is forked from this one later.
pub fn watch_captures<'a, F: ?Sized + 'a>(closures: impl IntoIterator<Item = &'a F>) {
    let place = |closure: &F| (std::ptr::from_ref(closure).addr(), size_of_val(closure));
    watch(&mut closures.into_iter().map(place).filter(|(_, len)| *len > 0));
}

fn watch(closures: &mut dyn Iterator<Item = (usize, usize)>) {
    let regions = closures.filter_map(|(start, len)| Some(Memory::open()?.regions_of(start, len)));
    WATCHED.get_or_init(|| regions.flatten().collect());
}

/// Whether a watched value differs from what the test has built.
pub fn has_changed() -> bool {
    WATCHED.get().is_some_and(|regions| regions.iter().any(Region::has_changed))
}

impl Region {
    fn has_changed(&self) -> bool {
        let read = |start: usize, words: &mut [usize]| {
            // SAFETY: the words are the whole destination, and the process of a node survives a wrong source.
            unsafe { real::copy(words.as_mut_ptr() as usize, start, size_of_val(words)) }
        };
        let (now, mut counts) = (&mut [0; BLOCK_LEN_MAX / WORD_LEN][..self.words.len()], [0; 2]);
        read(self.start, now)
            && self.words.iter().zip(now).any(|(before, now)| before.is_some_and(|before| before != *now))
            // Padding can hold a stale pointer to free memory, which has only looked like an `Arc` until its next use.
            && self.owner.is_none_or(|owner| read(owner, &mut counts) && is_arc(&counts))
    }
}

/// Whether a block begins with a plausible strong and weak count. The weak one includes 1 for all strong references.
fn is_arc(words: &[usize]) -> bool {
    matches!(words, [1..0x1_0000, 1..0x10, ..])
}

/// Returns the words of a block without the unused capacity, if `owner` has a `Vec` for it. That capacity can hold stale pointers.
fn used_part<'a>(owner: &[usize], start: usize, words: &'a [usize]) -> &'a [usize] {
    let used_len = owner.array_windows().find_map(|&[capacity, pointer, count]| {
        // A `VecDeque` has the position of its head in this place, which is usually 0.
        let is_vec = pointer == start && (1..=capacity).contains(&count) && (1..=words.len()).contains(&capacity);
        is_vec.then(|| count * (words.len() / capacity))
    });
    // The length of a truncated block says nothing about the size of an item.
    &words[..used_len.filter(|_| size_of_val(words) < BLOCK_LEN_MAX).unwrap_or(words.len())]
}

impl Memory {
    fn open() -> Option<Memory> {
        let mut memory = Memory { file: File::open("/proc/self/mem").ok()?, has_glibc_blocks: true };
        // Another global allocator has no headers, so the data of a neighbour would pass for the size of a block.
        memory.has_glibc_blocks = [40, 200].into_iter().all(|len| {
            let probe = black_box(vec![0_u8; len]);
            memory.block_len(probe.as_ptr().addr()).is_some_and(|usable| (len..len + 32).contains(&usable))
        });
        Some(memory)
    }

    /// Returns the closure itself, and the content of each `Arc` that it holds directly, or in a `Vec` or a `Box`.
    fn regions_of(&self, closure: usize, len: usize) -> Vec<Region> {
        let captures = self.words(closure, len);
        let (arcs, others): (Vec<_>, Vec<_>) = self.blocks(&captures).partition(|(_, words)| is_arc(words));
        let listed = others.iter().flat_map(|(start, words)| self.blocks(used_part(&captures, *start, words)));
        let listed = listed.filter(|(_, words)| is_arc(words));
        let mut regions = Vec::from_iter(self.is_mutable(&captures).then(|| self.region(closure, &captures, None)));
        let mutable = arcs.into_iter().chain(listed).filter(|(_, words)| self.is_mutable(&words[2..]));
        for (arc, words) in mutable.take(ARCS_MAX) {
            regions.push(self.region(arc + 2 * WORD_LEN, &words[2..], Some(arc)));
            let items = self.items(&words[2..]).filter(|_| words.len() <= SOLE_VEC_WORDS_MAX);
            regions.extend(items.map(|(start, items)| self.region(start, &items, Some(arc))));
        }
        regions
    }

    /// Whether a value can be a sole atomic, or begins with an open lock or a counter at zero.
    ///
    /// A `Mutex` begins with its state. The compiler moves a field with a niche, such as a `String` or a `Box`, to the front of its
    /// structure. So configuration begins with a capacity or a pointer.
    fn is_mutable(&self, value: &[usize]) -> bool {
        match value {
            [] => false,
            [_] => true,
            [first, ..] => *first as u8 == 0 && self.block_len(*first).is_none(),
        }
    }

    /// Returns the address and the content of each block to which one of these words points.
    fn blocks(&self, words: &[usize]) -> impl Iterator<Item = (usize, Vec<usize>)> {
        words.iter().filter_map(|start| Some((*start, self.words(*start, self.block_len(*start)?))))
    }

    /// Returns the block of a `Vec` among these words: its capacity, its pointer and its length.
    fn items(&self, words: &[usize]) -> Option<(usize, Vec<usize>)> {
        words.array_windows().find_map(|&[capacity, start, count]| {
            let len = self.block_len(start).filter(|len| (1..=capacity).contains(&count) && capacity <= *len)?;
            Some((start, self.words(start, len)))
        })
    }

    fn region(&self, start: usize, words: &[usize], owner: Option<usize>) -> Region {
        // The padding beside a sole `AtomicBool` can be the rest of a stale pointer.
        let unless_pointer = |word: &usize| (words.len() == 1 || self.word(*word).is_none()).then_some(*word);
        Region { start, words: words.iter().map(unless_pointer).collect(), owner }
    }

    /// Returns the usable size of the block of glibc's allocator that begins at this address, if there is one.
    fn block_len(&self, start: usize) -> Option<usize> {
        const ALIGNMENT: usize = 16;
        const FLAGS: usize = 7;
        const PREVIOUS_IS_USED: usize = 1;
        let header =
            start.checked_sub(WORD_LEN).filter(|_| self.has_glibc_blocks && start.is_multiple_of(ALIGNMENT))?;
        let size = self.word(header)? & !FLAGS;
        let next = header.checked_add(size).filter(|_| size >= 2 * ALIGNMENT && size.is_multiple_of(ALIGNMENT))?;
        (self.word(next)? & PREVIOUS_IS_USED != 0).then_some(size - WORD_LEN)
    }

    /// Includes the word of the last byte. Each allocator rounds a block up to whole words.
    fn words(&self, start: usize, len: usize) -> Vec<usize> {
        (start..start + len.min(BLOCK_LEN_MAX)).step_by(WORD_LEN).map_while(|address| self.word(address)).collect()
    }

    fn word(&self, address: usize) -> Option<usize> {
        let mut bytes = [0; WORD_LEN];
        self.file.read_exact_at(&mut bytes, address as u64).ok().map(|()| usize::from_ne_bytes(bytes))
    }
}
