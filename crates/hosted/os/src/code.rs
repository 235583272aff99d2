//! What a node and the engine tell each other about the machine code of an executable.
//!
//! The node sets breakpoints, and the engine finds their sites, once for all boots. A node asks in the middle of a step. No question
//! changes the run, so none is a part of the messages that a search records.

use std::fs::File;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The purposes for which a boot sets breakpoints. The default sets none.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Breakpoints {
    /// The level of the virtual processor, from 1 to 4 as in `x86-64-v3`. 0 shows the real one, and looks for no spin loops.
    pub level: u8,
    /// The chance that a thread is preempted at an armed site.
    pub preemption_ppm: u64,
    /// Whether that chance comes only with [`Input::EndWarmUp`](crate::message::Input::EndWarmUp).
    pub is_warming_up: bool,
    /// Whether time may pass before a preempted thread goes on.
    pub may_stall: bool,
    /// Selects the armed sites.
    pub seed: u64,
    /// The heads of the spin loops that the case knows.
    pub loops: Vec<Location>,
    /// Whether the engine wants to know the basic blocks that run.
    pub covers: bool,
}

impl Breakpoints {
    /// Whether there is any purpose.
    pub fn are_wanted(&self) -> bool {
        self.level > 0 || self.preemption_ppm > 0 || self.is_warming_up || self.covers
    }
}

/// An instruction of a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Location {
    /// The [identity](Sites::identity) of the file.
    pub file: u64,
    /// The position in it.
    pub offset: u32,
}

/// The breakpoints for one file. All offsets are positions in the file.
#[derive(Serialize, Deserialize)]
pub struct Sites {
    /// A hash of its code.
    pub identity: u64,
    /// Whether the runtime of Go schedules its code.
    pub is_go: bool,
    /// The instructions that would show the real processor.
    pub emulated: Vec<Emulated>,

    /// The basic blocks that no run has entered yet.
    pub blocks: SiteList,
    /// The known spin loops. No other site lies within them.
    pub detours: Vec<Detour>,
}

/// Sorted sites of five bytes each: the offset in little endian, and the byte that the file has there.
#[derive(Default, Serialize, Deserialize)]
pub struct SiteList(#[serde(with = "serde_bytes")] pub Vec<u8>);

impl SiteList {
    /// Splits a site into its offset and its byte.
    pub fn split(&[a, b, c, d, byte]: &[u8; 5]) -> (u32, u8) {
        (u32::from_le_bytes([a, b, c, d]), byte)
    }

    /// Each offset with its byte.
    pub fn iter(&self) -> impl Iterator<Item = (u32, u8)> {
        self.0.as_chunks().0.iter().map(SiteList::split)
    }

    /// Returns the byte at a site.
    pub fn find(&self, offset: u32) -> Option<u8> {
        let (sites, _) = self.0.as_chunks();
        sites.binary_search_by_key(&offset, |site| SiteList::split(site).0).ok().map(|index| sites[index][4])
    }
}

/// An instruction that the virtual processor carries out.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Emulated {
    /// Its position.
    pub offset: u32,
    /// Its first byte.
    pub byte: u8,
    /// The number of its bytes.
    pub len: u8,
    /// What it does.
    pub instruction: Instruction,
}

/// A register has the number by which instructions encode it.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Instruction {
    /// `cpuid`.
    Cpuid,
    /// `xgetbv`.
    Xgetbv,
    /// `rdrand` or `rdseed`, with its register and the number of its bytes.
    Random(u8, u8),
    /// `rdpid`, with its register.
    ProcessorId(u8),
}

/// Some instructions of a spin loop, which run from a copy that counts the rounds.
#[derive(Serialize, Deserialize)]
pub struct Detour {
    /// Their position.
    pub start: u32,
    /// Their bytes.
    pub original: Vec<u8>,
    /// The copy and a jump back, as if both stood at `start`.
    pub code: Vec<u8>,
    /// The positions in the copy of each relative address. All have four bytes.
    pub distances: Vec<u8>,
    /// The function and the file, for messages.
    pub place: String,
}

/// A loop without system calls, in which the watchdog has found a thread.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Suspect {
    /// None in generated code.
    pub head: Option<Location>,
    /// A bit for each of the bytes from the head on, if each round runs an instruction there without a new lock.
    pub body: u32,
    /// Whether each round has the same registers, so that it computes nothing.
    pub is_periodic: bool,
    /// Whether no other thread, timer or packet could end it, and the program does not measure its time.
    pub is_alone: bool,
    /// The monotonic time. If two suspects have the same, no call lies between them.
    pub now_ns: u64,
}

/// A message of a node in the middle of its step.
#[derive(Serialize, Deserialize)]
pub enum Question {
    /// Asks for the [`Sites`] of a file, by its path and by a real descriptor of the node.
    Sites(String, i32, Breakpoints),
    /// Asks for a [`SiteList`] of the places at which a thread can be preempted, by the identity of their file.
    Switches(u64, Breakpoints),
    /// Tells of basic blocks that have run.
    Entered(Vec<Location>),
    /// Answers the watchdog.
    Suspect(Suspect),
    /// Asks whether a child process may take the place of the one in the node's real process. This copies so many bytes.
    MayMove(u64),
}

/// The engine's knowledge of machine code.
pub trait Inspector: Sync {
    /// Returns the breakpoints for a file, unless it is no ELF file.
    fn sites(&self, path: &str, file: File, wanted: &Breakpoints) -> Option<Sites>;

    /// Returns the sites for preemption in a file that [`sites`](Self::sites) has seen.
    fn switches(&self, file: u64, wanted: &Breakpoints) -> SiteList;

    /// Notes that basic blocks have run.
    fn entered(&self, blocks: Vec<Location>);

    /// Notes that a process is still within its processor time. On a busy machine, that can take minutes.
    fn show_progress(&self);

    /// Returns the processor time on this machine for work that an ordinary one does within `limit`.
    fn on_this_machine(&self, limit: Duration) -> Duration;

    /// Notes that a process has not answered yet. If nobody needs its answer any more, this unwinds.
    fn keep_waiting(&self);
}
