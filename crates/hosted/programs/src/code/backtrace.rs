//! The backtraces of an executable's threads.

use std::collections::BTreeMap;

pub use binary::Frame;
use binary::Registers;
use os::code::Location;
use os::delay::ThreadStack;

use super::library;

const DEPTH_MAX: usize = 128;

/// The frames of one thread.
pub type Backtrace = Vec<Frame>;

/// Returns the frames of each thread, the innermost one first. Generated code has none.
pub fn of(stacks: &[ThreadStack]) -> Vec<Backtrace> {
    let places = Vec::from_iter(stacks.iter().map(unwind));
    // The debug information of a file is read only once.
    let mut offsets = BTreeMap::<u64, Vec<u32>>::new();
    places.iter().flatten().for_each(|place| offsets.entry(place.file).or_default().push(place.offset));
    let mut frames = BTreeMap::new();
    for (file, offsets) in offsets {
        let all = library::find(file).map(|known| known.binary.frames_at(&offsets)).unwrap_or_default();
        frames.extend(offsets.into_iter().map(|offset| Location { file, offset }).zip(all));
    }
    places.iter().map(|own| own.iter().filter_map(|place| frames.get(place)).flatten().cloned().collect()).collect()
}

fn unwind(ThreadStack { registers: [instruction, stack, frame], bytes, code, .. }: &ThreadStack) -> Vec<Location> {
    let read = |address: u64| {
        let word = bytes.get(usize::try_from(address.checked_sub(*stack)?).ok()?..)?.first_chunk()?;
        Some(u64::from_le_bytes(*word))
    };
    // A return address can belong to the next line, or even to the next function.
    let locate = |Registers { instruction, .. }: Registers| {
        let (first, _, start) = code.iter().rfind(|(first, last, _)| (first + 1..=*last).contains(&instruction))?;
        Some(Location { offset: start.offset + (instruction - first - 1) as u32, ..*start })
    };
    let caller = |own: &Registers| {
        let caller = match locate(*own).and_then(|place| Some((library::find(place.file)?, place.offset))) {
            Some((known, offset)) => known.binary.caller(offset, *own, &read),
            None => own.caller_by_frame_pointer(&read),
        };
        caller.filter(|caller| caller.stack > own.stack)
    };
    let innermost = Registers { instruction: *instruction, stack: *stack, frame: *frame };
    std::iter::successors(Some(innermost), caller).take(DEPTH_MAX).filter_map(locate).collect()
}
