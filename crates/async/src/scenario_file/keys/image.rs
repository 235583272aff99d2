//! Combines a command with the defaults of its image, by the rules of Docker.

use std::collections::BTreeMap;

use super::values::{Word, literal};
use crate::image::{Defaults, Image};
use crate::launch::container::Container;
use crate::scenario_file::mistake::Position;
use crate::scenario_file::model::template::Template;

/// Adds the files, the user and the variables of an image.
pub(super) fn apply(image: &Image, container: &mut Container, variables: &mut BTreeMap<String, Template>) {
    let Defaults { env, user, stop_signal, .. } = &image.defaults;
    container.image = Some(image.folders.clone());
    container.stop_signal = stop_signal.as_deref().and_then(signal_of);
    let user = container.user.get_or_insert_with(|| user.clone().filter(|user| !user.is_empty()).unwrap_or("0".into()));
    // The last value of a variable counts.
    let own = env.iter().flatten().rev().filter_map(|variable| variable.split_once('='));
    for (name, value) in own.chain(image.home_of(user).map(|home| ("HOME", home))) {
        variables.entry(name.to_owned()).or_insert_with(|| Template::literal(value));
    }
}

/// Returns the whole command. The image's own words get the position `at`.
pub(super) fn words(image: &Image, entrypoint: Option<&[Word]>, command: &[Word], at: &Position) -> Vec<Word> {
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

/// Returns the number of a signal that can ask a program to stop.
pub(crate) fn signal_of(name: &str) -> Option<i32> {
    const SIGNALS: [(&str, i32); 9] = [
        ("HUP", 1),
        ("INT", 2),
        ("QUIT", 3),
        ("KILL", 9),
        ("USR1", 10),
        ("USR2", 12),
        ("TERM", 15),
        ("WINCH", 28),
        ("PWR", 30),
    ];
    let name = name.to_uppercase();
    SIGNALS.into_iter().find_map(|(own, number)| {
        (name.trim_start_matches("SIG") == own || name.parse() == Ok(number)).then_some(number)
    })
}
