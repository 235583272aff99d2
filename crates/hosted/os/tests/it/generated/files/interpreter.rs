//! Runs the file calls of one sequence. Both sides use this code, so they skip the same calls.

use std::path::Path;

use super::super::addresses::{Names, Network};
use super::super::arguments::{Arguments, SECTOR};
use super::super::call::{Line, Outcome, call, describe, make_room};
use super::super::words::Words;
use super::super::{constants, objects, signals};
use super::inodes::{Inodes, Status};
use super::maps::{Maps, Place};
use super::scratch::Scratch;
use super::structures;
use super::volume::{Volume, sets_id};

/// The most that one call reserves on the real disk.
const RESERVED_MAX: i64 = 4 << 20;

/// The state of a sequence. Its drop restores that of the process.
pub struct Interpreter {
    volume: Volume,
    words: Words,
    maps: Maps,
    inodes: Inodes,
    scratch: Scratch,
    has_succeeded: bool,
    has_listed: bool,
    has_watches: bool,
    /// Whether a file may have blocks that are reserved, and not written.
    has_reserved: bool,
}

impl Interpreter {
    pub fn new(volume: Volume, folder: &Path, index: u16) -> Interpreter {
        signals::reset();
        Interpreter {
            volume,
            words: Words::new(Names::new(Network::UNUSED, folder, [0; 3]), make_room()),
            maps: Maps::default(),
            inodes: Inodes::new(volume),
            scratch: Scratch::enter(folder, index),
            has_succeeded: true,
            has_listed: false,
            has_watches: false,
            has_reserved: false,
        }
    }

    /// Makes one call, and describes all that it has returned.
    pub fn call(&mut self, line: &str) -> String {
        let outcome = Line::parse(line, self.has_succeeded).and_then(|line| self.attempt(&line));
        self.has_succeeded = matches!(outcome, Some(Ok(_)));
        describe(outcome) + &signals::handled()
    }

    fn attempt(&mut self, line: &Line<'_>) -> Outcome {
        let Line { target, name, ref words } = *line;
        let (mut arguments, mut output) = (Arguments::aligned(SECTOR), None);
        for word in words {
            match Place::parse(word) {
                Some(place) => arguments.registers.push(self.maps.address(place)),
                None => output = structures::push(word, &mut arguments, &mut self.words, &mut self.scratch).or(output),
            }
        }
        let registers = &arguments.registers;
        if !self.volume.agrees(name, words) || !self.is_comparable(name, words, registers) {
            return None;
        }
        self.has_listed |= name.starts_with("list");
        let result = match (target.and_then(Place::parse), Place::parse(words[0])) {
            _ if name.starts_with("list") => {
                return Some(self.inodes.list(registers[0], registers[1] as usize, name == "list_old"));
            }
            (Some(place), _) => self.maps.map(place, registers),
            (None, Some(place)) => self.maps.call(name, place, registers)?,
            (None, None) => call(constants::value(name), registers),
        };
        if name.contains("chmod") {
            self.scratch.restore_wall();
        }
        self.inodes.has_stray_blocks |= name.contains("write") && result.is_err() && is_direct(registers[0]);
        Some(result.map_err(|error| self.volume.blur(name, error)).map(|result| {
            self.record(name, words);
            arguments.pair().into_iter().for_each(|(slot, descriptor)| self.words.slots[slot] = descriptor);
            let mut text = match (target.and_then(Words::slot), name) {
                (Some(slot), _) => {
                    self.words.slots[slot] = result as i32;
                    self.words.descriptor(result)
                }
                (_, "mmap" | "mremap") => "map".into(),
                // The length of a path can include the number of a descriptor or of an inode.
                (_, "readlink" | "readlinkat") if words.iter().any(|word| word.starts_with("file:@")) => "path".into(),
                _ => result.to_string(),
            };
            if let Some(output) = output {
                text = text + " " + &output.describe(result as usize, &arguments, &self.scratch, &mut self.inodes);
            }
            text + &arguments.describe(result as usize, &self.words)
        }))
    }

    /// Whether Linux always gives a call the same result. The module `generated` has the reasons.
    fn is_comparable(&self, name: &str, words: &[&str], registers: &[i64]) -> bool {
        let is_folder = || Status::of_descriptor(registers[0]).is_some_and(|status| status.is_folder());
        let is_at_end = |file| {
            let position = call(libc::SYS_lseek, &[file, 0, libc::SEEK_CUR.into()]);
            Status::of_descriptor(file).is_some_and(|status| position.is_ok_and(|at| at as u64 >= status.len))
        };
        let locks = name == "flock" || (name == "fcntl" && words[1].contains("LK"));
        match name {
            // A map of overlayfs holds the file below, and so keeps no lock.
            _ if locks && self.inodes.has_maps && self.volume == Volume::Other => false,
            _ if self.has_watches && words.iter().flat_map(|word| word.split('|')).any(sets_id) => false,
            "lseek" if is_folder() => words[1..] == ["0", "SEEK_SET"],
            "fcntl" if locks && is_folder() => !words[2].contains("SEEK_CUR") && !words[2].contains("SEEK_END"),
            // After a listing the position can be the largest, and a read from there overflows.
            "read" | "readv" | "preadv2" if self.has_listed && is_folder() => false,
            "lseek" if ["SEEK_DATA", "SEEK_HOLE"].contains(&words[2]) => {
                !(self.has_reserved || self.inodes.has_maps || self.inodes.has_stray_blocks)
            }
            "sendfile" if self.has_listed && Status::of_descriptor(registers[1]).is_some_and(|it| it.is_folder()) => {
                false
            }
            "sendfile" => {
                let [to, from] =
                    [0, 1].map(|index| Status::of_descriptor(registers[index]).map(|it| (it.mode, it.inode)));
                to != from && !is_direct(registers[0]) && !is_direct(registers[1])
            }
            // Both sides would write 2 GiB of zeros from the holes of a huge file.
            "copy_file_range"
                if registers[4] < 0
                    && Status::of_descriptor(registers[0]).is_some_and(|it| it.len > RESERVED_MAX as u64) =>
            {
                false
            }
            "copy_file_range" if registers[4] < 0 && registers[1] == 0 && !is_folder() && is_at_end(registers[0]) => {
                false
            }
            "splice" | "copy_file_range" => !is_direct(registers[0]) && !is_direct(registers[2]),
            "fallocate" => registers[3] <= RESERVED_MAX || words[1].contains("PUNCH_HOLE"),
            "read" | "readv" | "pread64" | "preadv" | "preadv2" if is_direct(registers[0]) => {
                words[1] != "NULL" && in_sectors(words, registers) == [true; 2]
            }
            // The sectors before the odd end can reach the disk, although the call fails.
            "write" | "writev" | "pwrite64" | "pwritev" | "pwritev2" if is_direct(registers[0]) => {
                in_sectors(words, registers)[1] || sizes(words[1]).sum::<i64>() < SECTOR as i64
            }
            _ => true,
        }
    }

    /// Keeps track of a call that has succeeded.
    fn record(&mut self, name: &str, words: &[&str]) {
        let creates = ["creat", "mk", "symlink"].iter().any(|start| name.starts_with(start));
        if creates || words.iter().any(|word| word.contains("O_CREAT") || word.contains("O_TMPFILE")) {
            self.inodes.forget();
        }
        self.has_watches |= name == "inotify_add_watch";
        self.has_reserved |= name == "fallocate" && !words[1].contains("PUNCH_HOLE");
        self.inodes.has_maps |= name == "mmap";
    }
}

impl Drop for Interpreter {
    fn drop(&mut self) {
        // The probes of the maps come after these.
        let base = i64::from(self.words.base);
        call(libc::SYS_close_range, &[base, base + 99]).expect("the range is valid");
        let unlimited = [libc::RLIM_INFINITY; 2];
        // A machine with a hard limit has refused the calls of the sequence too.
        let _ = call(libc::SYS_setrlimit, &[libc::RLIMIT_FSIZE.into(), unlimited.as_ptr().expose_provenance() as i64]);
    }
}

fn is_direct(descriptor: i64) -> bool {
    objects::flags(descriptor as i32) & libc::O_DIRECT != 0
}

/// Whether the position of a read or a write is that of a sector, and whether its buffers consist of whole ones.
fn in_sectors(words: &[&str], registers: &[i64]) -> [bool; 2] {
    let own = || call(libc::SYS_lseek, &[registers[0], 0, libc::SEEK_CUR.into()]).unwrap_or(0);
    let position = registers.get(3).copied().filter(|position| *position != -1).unwrap_or_else(own);
    [position % SECTOR as i64 == 0, sizes(words[1]).all(|size| size % SECTOR as i64 == 0)]
}

fn sizes(word: &str) -> impl Iterator<Item = i64> {
    word.split([':', ',']).filter_map(|size| size.parse().ok())
}
