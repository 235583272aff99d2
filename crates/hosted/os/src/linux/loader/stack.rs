//! The first stack of a program: its arguments, its variables and the auxiliary vector.

use crate::linux::kernel::mm::FirstStack;

/// The room for arguments and variables grows in such steps, so that the length of a path does not shift the stack.
const TEXTS_ROOM: usize = 64 << 10;

pub struct Stack {
    pub pointer: usize,
    /// Those from the pointer on.
    pub bytes: Vec<u8>,
    pub layout: FirstStack,
}

impl Stack {
    /// The entries of the auxiliary vector that [`new`](Self::new) adds.
    pub const OWN_FACTS: [u64; 4] = [libc::AT_RANDOM, libc::AT_PLATFORM, libc::AT_EXECFN, libc::AT_NULL];

    /// Returns the stack below `end`. `name` is the path that `execve` has got.
    pub fn new(
        end: usize,
        random: &[u8],
        name: &[u8],
        arguments: &[Vec<u8>],
        variables: &[Vec<u8>],
        facts: &[(u64, usize)],
    ) -> Stack {
        // Servers overwrite their arguments and variables with a title, and expect them in a row.
        let texts = [random, b"x86_64"].into_iter().chain(arguments.iter().chain(variables).map(Vec::as_slice));
        let texts: Vec<&[u8]> = texts.chain([name]).collect();
        let len: usize = texts.iter().map(|text| text.len() + 1).sum();
        let start = end - (size_of::<usize>() + len).next_multiple_of(TEXTS_ROOM);
        let addresses: Vec<usize> =
            texts.iter().scan(start, |next, text| Some(std::mem::replace(next, *next + text.len() + 1))).collect();
        let [random, platform, lists @ .., name] = &addresses[..] else { unreachable!("three texts are always there") };
        let (arguments, variables) = lists.split_at(arguments.len());
        let mut words = [&[arguments.len()], arguments, &[0], variables, &[0]].concat();
        let facts_at = size_of_val(&words[..]);
        let own = Stack::OWN_FACTS.into_iter().zip([*random, *platform, *name, 0]);
        words.extend(facts.iter().copied().chain(own).flat_map(|(name, value)| [name as usize, value]));
        let pointer = (start - size_of_val(&words[..])) & !15;
        let layout = FirstStack {
            pointer,
            facts: [pointer + facts_at, pointer + size_of_val(&words[..])],
            texts: [addresses[2], addresses[2 + arguments.len()], *name],
        };
        let mut bytes: Vec<u8> = words.into_iter().flat_map(usize::to_ne_bytes).collect();
        bytes.resize(start - pointer, 0);
        bytes.extend(texts.iter().flat_map(|text| text.iter().copied().chain([0])));
        Stack { pointer, bytes, layout }
    }
}
