//! A write-ahead log that does no I/O.
//!
//! A [`Log`] takes records and returns [`Effects`]: files to create, write, sync and remove. The host carries them out
//! and reports completed syncs. Records up to [`durable_through`](Log::durable_through) then survive a crash. After a
//! crash, [`recover`] reads the remaining files. It cuts a torn tail, but refuses damaged files.
//!
//! ```
//! use std::collections::BTreeMap;
//! use wal::{Config, Effect, Effects, Log, SegmentNumber, Sequence, recover};
//!
//! // Carries out effects on files in memory, which are durable at once.
//! fn carry_out(log: &mut Log, effects: &mut Effects, files: &mut BTreeMap<SegmentNumber, Vec<u8>>) {
//!     let mut synced = Vec::new();
//!     while !effects.is_empty() {
//!         for effect in effects.drain() {
//!             match effect {
//!                 Effect::Create(segment) => drop(files.insert(segment, Vec::new())),
//!                 Effect::Write { segment, bytes, .. } => files.get_mut(&segment).expect("it exists").extend(bytes),
//!                 Effect::SyncFile { sync, .. } | Effect::SyncDirectory { sync } => synced.push(sync),
//!                 Effect::Remove(segment) => drop(files.remove(&segment)),
//!             }
//!         }
//!         for sync in synced.drain(..) {
//!             log.synced(sync, effects).expect("the sync is pending");
//!         }
//!     }
//! }
//!
//! let (mut effects, mut files) = (Effects::new(), BTreeMap::new());
//! let mut log = recover(Config::default(), [], &mut effects)?.log;
//! log.append(b"vote for n2 in term 7", &mut effects)?;
//! log.append(b"entry 1 of term 7", &mut effects)?;
//! log.sync(&mut effects)?;
//! assert_eq!(log.durable_through(), Sequence(0), "the sync is requested, but not done");
//! carry_out(&mut log, &mut effects, &mut files);
//! assert_eq!(log.durable_through(), Sequence(2));
//! let durable: Vec<u8> = files[&SegmentNumber::FIRST].clone();
//!
//! // A crash destroys the end of a third record. Recovery cuts it.
//! log.append(b"entry 2 of term 7", &mut effects)?;
//! carry_out(&mut log, &mut effects, &mut files);
//! let torn = &files[&SegmentNumber::FIRST][..durable.len() + 30];
//! let recovered = recover(Config::default(), [(SegmentNumber::FIRST, torn)], &mut effects)?;
//! assert_eq!(recovered.records.iter().last(), Some((Sequence(2), &b"entry 1 of term 7"[..])));
//!
//! // A bit flips in the last synced record. Recovery refuses the file.
//! let mut damaged = durable.clone();
//! damaged[durable.len() - 10] ^= 1;
//! let refused = recover(Config::default(), [(SegmentNumber::FIRST, &damaged[..])], &mut effects);
//! assert!(refused.unwrap_err().to_string().starts_with("wal-00000001 is damaged at byte 101: expected checksum"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! [`files`] is a host for a directory of real files.
//!
//! # Disk model
//!
//! Files consist of sectors of 512 bytes. A crash leaves each sector in one of its versions since the last sync, or as
//! the beginning of one version followed by the rest of an earlier one. A file may keep its new length without the new
//! content, or lose both. A created or removed file is durable once the directory has been synced. A crash keeps a
//! prefix of the directory changes since then. Bits may flip later, even in synced data.
//!
//! Lost bytes read as zeros, as on ext4 with its default options. If a file system shows garbage there, recovery takes it for
//! damage and refuses the files.
//!
//! # Guarantees
//!
//! The following holds in this model, over any number of restarts:
//!
//! - **Synced records survive.** Every later instance reads all records up to
//!   [`durable_through`](Log::durable_through), until the host [removes](Log::remove_before) them.
//! - **Recovery returns a prefix.** It returns the appended records in order, and only the end may be missing.
//! - **A crash is never mistaken for damage**, so its files are never refused.
//! - **One or two flipped bits in synced data are refused or harmless.** The same is true of damage to any single byte, with one
//!   exception: a crash removed exactly the last byte of a fragment, and the byte before it is zeroed later. Larger
//!   damage is refused too, unless every sector still looks like the result of a crash. For example, the end of a sector
//!   may be zeroed, while no later record remains to state that it was synced. No log can distinguish that from a crash
//!   without writing elsewhere too.
//!
//! Other failures are detected only by luck: a disk that reports a sync without doing it, a directory restored to an
//! older state, and the loss of the newest or the oldest file. [`Records::first`] reveals the loss of the oldest.
//!
//! # Torn tails and damage
//!
//! A checksum alone cannot distinguish the two. A record with a wrong checksum may be half-written and never
//! acknowledged, or acknowledged and damaged later (Alagappan et al., *Protocol-Aware Recovery for Consensus-Based
//! Storage*, FAST 2018; they keep an identifier of each entry elsewhere).
//!
//! This crate decides from the bytes themselves. It only appends to files, in fresh space, and no fragment crosses a
//! sector. So a crash leaves the beginning of a sector's content, followed by zeros. Every fragment ends in bytes other
//! than zero. If they and all bytes after them are missing, the fragment is torn. If they are present, the fragment was
//! once complete, and its checksum must match.
//!
//! Sectors survive independently, so a crash may lose one and keep the next. This is a torn tail too, unless the lost
//! sector was synced. To detect that case, each fragment records how far the log was synced when it was written.
//!
//! `FORMAT.md`, in the directory of this crate, specifies every byte.
//!
//! # Determinism
//!
//! Except for [`files`], the crate reads no clock, draws no randomness, does no I/O, starts no threads, and uses
//! neither floats nor `unsafe`. It has no switch for tests. The same inputs give the same effects. [`Log::append`] does
//! not allocate once its buffers have grown.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `log` | an instance of the log: appends, syncs, removals |
//! | `recovery` | reads the files after a restart; finds void segments and missing records |
//! | `format` | headers and fragments as bytes; distinguishes torn from damaged ones |
//! | `effects` | requests to the host |
//! | `records` | the recovered records |
//! | `error` | damage, and refused calls |
//! | `id` | numbers of records, segments and syncs |
//! | `files` | the log in a directory of real files, with all I/O |

mod effects;
mod error;
pub mod files;
mod format;
mod id;
mod log;
mod records;
mod recovery;

pub use effects::{Drain, Effect, Effects};
pub use error::{Damage, Flaw, Refused, Stopped};
pub use id::{SegmentNumber, Sequence, SyncId};
pub use log::{Config, Log};
pub use records::Records;
pub use recovery::{Recovered, Tail, recover};
