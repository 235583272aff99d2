//! Combines a program with the defaults of its image, by the rules of Docker.

use super::template::Template;
use crate::image::{Defaults, Image};
use crate::scenario_file::toml::format::Program;
use crate::scenario_file::toml::values::{Line, Words};

/// Adds the files, the user and the variables of an image to a program. Returns its whole command, and its working folder.
pub(crate) fn apply(image: &Image, program: &mut Program) -> Result<(Words, String), String> {
    let Defaults { entrypoint, cmd, env, user, working_dir, stop_signal, .. } = &image.defaults;
    program.container.image = Some(image.folders.clone());
    program.container.stop_signal = stop_signal.as_deref().and_then(signal_of);
    let user = program
        .container
        .user
        .get_or_insert_with(|| user.clone().filter(|user| !user.is_empty()).unwrap_or("0".into()));
    // The last value of a variable counts.
    let variables = env.iter().flatten().rev().filter_map(|variable| variable.split_once('='));
    for (name, value) in variables.chain(image.home_of(user).map(|home| ("HOME", home))) {
        program.env.entry(name.to_owned()).or_insert_with(|| Template::literal(value));
    }

    let literal =
        |words: &Option<Vec<String>>| Vec::from_iter(words.iter().flatten().map(|word| Template::literal(word)));
    let mut words = program.entrypoint.clone().unwrap_or_else(|| literal(entrypoint));
    // This is how Docker removes an entrypoint.
    if words == [Template::literal("")] {
        words.clear();
    }
    match &program.command {
        Some(Line(command)) if !command.is_empty() => words.extend(command.clone()),
        // The command of an image suits only its own entrypoint.
        _ if program.entrypoint.is_some() => {}
        _ => words.extend(literal(cmd)),
    }
    if words.is_empty() {
        return Err("expected a `command`, because there is no entrypoint".into());
    }
    Ok((Line(words).try_into()?, image.resolve(working_dir.as_deref().unwrap_or_default())))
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
