//! Describes the structures that hold ids of processes, users and descriptors, which differ between the two sides.

use super::constants::{self, SIGNALS};
use super::words::Words;

/// Receives a structure as numbers of four bytes.
pub type Describe = fn(&[i64], &Words) -> String;

pub fn ints(bytes: &[u8]) -> Vec<i64> {
    bytes.as_chunks().0.iter().map(|int| i32::from_ne_bytes(*int).into()).collect()
}

pub fn plain(fields: &[i64], _: &Words) -> String {
    format!("{fields:?}")
}

/// The first fields of a `ucred`: a process, a user and a group.
pub fn identity(fields: &[i64], words: &Words) -> String {
    if words.numbers("pid,user,group").starts_with(fields) { "own".into() } else { plain(fields, words) }
}

/// An `f_owner_ex`.
pub fn owner(fields: &[i64], words: &Words) -> String {
    format!("kind {} {}", fields[0], identity(&fields[1..], words))
}

/// A `siginfo_t`.
pub fn signal(fields: &[i64], words: &Words) -> String {
    let details = match fields[2] as i32 {
        libc::SI_TIMER => format!("overruns {} value {:?}", fields[5], &fields[6..8]),
        1..libc::SI_KERNEL => format!("band {} of {}", fields[4], words.descriptor(fields[6])),
        _ => format!("from {} value {:?}", identity(&fields[4..6], words), &fields[6..8]),
    };
    format!("signal {} code {} {details}", constants::name(SIGNALS, fields[0]), fields[2])
}

/// A `signalfd_siginfo`, which has the same fields in other places.
pub fn read_signal(fields: &[i64], words: &Words) -> String {
    let places = match fields[2] as i32 {
        libc::SI_TIMER => [6, 8, 12, 13],
        1..libc::SI_KERNEL => [7, 4, 5, 13],
        _ => [3, 4, 12, 13],
    };
    signal(&[&fields[..4], &places.map(|place| fields[place])].concat(), words)
}

/// A `semid_ds`.
pub fn semaphores(fields: &[i64], words: &Words) -> String {
    let (is_own, is_used) = (fields[1..5] == words.numbers("user,group,user,group"), fields[12] != 0);
    format!("key {} own {is_own} mode {:o} used {is_used} len {}", fields[0], fields[5], fields[20])
}

/// The data of a control message.
pub fn control(level: i32, kind: i32, data: &[u8], words: &Words) -> String {
    match (level, kind) {
        (libc::SOL_SOCKET, libc::SCM_RIGHTS) => {
            ints(data).into_iter().fold("rights".into(), |text, number| text + " " + &words.descriptor(number))
        }
        // Without a process, the other ids depend on the namespace.
        (libc::SOL_SOCKET, libc::SCM_CREDENTIALS) if data.starts_with(&[0; 4]) => format!("no sender~{}", data.len()),
        (libc::SOL_SOCKET, libc::SCM_CREDENTIALS) => format!("sender {}~{}", identity(&ints(data), words), data.len()),
        _ => format!("control {level}/{kind} {data:?}"),
    }
}
