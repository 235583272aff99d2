//! Combines a command with the defaults of its image, by the rules of Docker.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use programs::launch::container::ContainerSettings;

use super::limits::text_or_integer;
use super::table::ValueParser;
use super::tree::SyntaxNode;
use super::values::{CommandWord, literal};
use crate::image::{Defaults, Image};
use crate::mistake::{KeyPosition, Mistake};
use crate::model::template::Template;

/// Adds the files, the user and the variables of an image.
pub(super) fn apply(image: &Image, container: &mut ContainerSettings, variables: &mut BTreeMap<String, Template>) {
    let Defaults { env, user, stop_signal, .. } = &image.defaults;
    container.image = Some(image.folders.clone());
    container.stop_signal = container.stop_signal.or(stop_signal.as_deref().and_then(signal_of));
    let user = container.user.get_or_insert_with(|| user.clone().filter(|user| !user.is_empty()).unwrap_or("0".into()));
    // The last value of a variable counts.
    let own = env.iter().flatten().rev().filter_map(|variable| variable.split_once('='));
    for (name, value) in own.chain(image.home_of(user).map(|home| ("HOME", home))) {
        variables.entry(name.to_owned()).or_insert_with(|| Template::literal(value));
    }
}

/// Returns the whole command. The image's own words get the position `at`.
pub(super) fn words(
    image: &Image,
    entrypoint: Option<&[CommandWord]>,
    command: &[CommandWord],
    at: &KeyPosition,
) -> Vec<CommandWord> {
    let own = |words: &Option<Vec<String>>| literal(words.as_deref().unwrap_or_default(), at);
    let mut words = entrypoint.map_or_else(|| own(&image.defaults.entrypoint), Vec::from);
    // This is how Docker removes an entrypoint.
    if matches!(&words[..], [only] if only.value == Template::literal("")) {
        words.clear();
    }
    // The command of an image suits only its own entrypoint.
    words.extend(if command.is_empty() && entrypoint.is_none() { own(&image.defaults.cmd) } else { command.to_vec() });
    words
}

/// A signal, in the spellings of Docker.
pub(crate) struct StopSignal;

impl ValueParser for StopSignal {
    type Value = i32;

    fn read(node: &SyntaxNode) -> Result<i32, Mistake> {
        text_or_integer(node).and_then(signal_of).ok_or_else(|| node.instead_of("a signal such as \"SIGINT\""))
    }
}

/// Returns the number of a signal such as `SIGINT`, `int`, `2` or `SIGRTMIN+3`.
pub(crate) fn signal_of(name: &str) -> Option<i32> {
    // In the order of their numbers.
    const NAMES: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP \
        TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
    // Docker counts as glibc does, which keeps two for itself.
    const REALTIME: RangeInclusive<i32> = 34..=64;
    let name = name.to_uppercase();
    let realtime = |base: i32, offset: &str| {
        let offset =
            if offset.is_empty() { 0 } else { offset.parse().ok().filter(|_| offset.starts_with(['+', '-']))? };
        base.checked_add(offset).filter(|number| REALTIME.contains(number))
    };
    match name.strip_prefix("SIG").unwrap_or(&name) {
        "IOT" => signal_of("ABRT"),
        "CLD" => signal_of("CHLD"),
        "POLL" => signal_of("IO"),
        name if name.starts_with("RTMIN") => realtime(*REALTIME.start(), &name[5..]),
        name if name.starts_with("RTMAX") => realtime(*REALTIME.end(), &name[5..]),
        name => (1..).zip(NAMES.split(' ')).find(|(_, own)| *own == name).map(|(number, _)| number),
    }
    .or_else(|| name.parse().ok().filter(|number| (1..=*REALTIME.end()).contains(number)))
}
