//! Damaged files of each format and model get a verdict or an error, and never a panic.

use sim::mix;

use super::formats::FORMATS;
use super::models::MODELS;
use super::{in_turns, judged};

/// Pieces that parsers treat in a special way.
const PIECES: [&str; 26] = [
    "{",
    "}",
    "[",
    "]",
    "(",
    ")",
    "#{",
    "#",
    "#_",
    "#<",
    "\"",
    "\\",
    "\\u",
    ";",
    ":",
    ",",
    "\n",
    "\r",
    "\0",
    "é",
    "\u{a0}",
    "nil",
    "-",
    "18446744073709551616",
    "1e999",
    "jepsen.util ",
];

fn damaged(text: &str, seed: u64) -> Vec<u8> {
    let mut bytes = text.as_bytes().to_vec();
    for change in 0..=seed % 4 {
        let below = |label: u64, end: usize| (mix(mix(seed, change), label) % end as u64) as usize;
        let start = below(0, bytes.len() + 1);
        let part = start..bytes.len().min(start + below(1, 40));
        match below(2, 6) {
            0 => bytes.truncate(start),
            1 => _ = bytes.drain(part),
            2 => {
                let (copy, to) = (bytes[part].to_vec(), below(3, bytes.len() + 1));
                bytes.splice(to..to, copy);
            }
            3 => bytes.insert(start, below(3, 256) as u8),
            _ => _ = bytes.splice(start..start, PIECES[below(3, PIECES.len())].bytes()),
        }
    }
    bytes
}

#[test]
fn each_damaged_file_gets_a_verdict_or_an_error_in_one_of_its_lines() {
    let formats = FORMATS.map(|(format, _)| (format.replace('?', "2"), ""));
    let models = MODELS.map(|(_, options, operations, [_, wrong])| (in_turns(operations).replace('?', wrong), options));
    let (mut verdicts, mut errors) = (0, 0);
    for (text, options) in formats.into_iter().chain(models) {
        for seed in 0..400 {
            let bytes = damaged(&text, seed);
            let lines = 1 + bytes.iter().filter(|byte| matches!(byte, b'\n' | b'\r')).count() as u32;
            match judged(bytes, &format!("{options} --view")) {
                Ok(_) => verdicts += 1,
                Err(error) => {
                    let is_placed = error.place.is_none_or(|place| (1..=lines).contains(&place.line));
                    assert!(is_placed && error.cause.to_string().len() < 400, "seed {seed} of {text}: {error}");
                    errors += 1;
                }
            }
        }
    }
    assert!(verdicts > 1_000 && errors > 1_000, "{verdicts} verdicts, {errors} errors");
}

#[test]
fn a_cut_within_a_record_is_an_error_in_its_line() {
    for format in [FORMATS[0].0, FORMATS[2].0, FORMATS[3].0].map(|format| format.replace('?', "1")) {
        let is_within = |end: &usize| {
            let line = format[..*end].rsplit('\n').next().unwrap_or_default();
            line.matches('{').count() > line.matches('}').count()
        };
        for end in (0..format.len()).filter(is_within) {
            let error = judged(&format[..end], "").expect_err(&format[..end]);
            let line = format[..end].lines().count() as u32;
            assert!(
                error.cause.to_string().contains("cut short") && error.place.is_some_and(|place| place.line == line),
                "{end}: {error}"
            );
        }
    }
}
