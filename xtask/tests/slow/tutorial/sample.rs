//! The output that a page shows, beside the real one.

/// Compares the words of a sample with a printed text, line by line and in order. It ignores numbers, names and times. It
/// also ignores plans, traces, and the lines of a causal trace without a witness. All these change with the simulator.
///
/// # Panics
/// If a line of the sample is missing.
pub fn compare(sample: &str, printed: &str) {
    let mut lines = printed.lines();
    for expected in sample.lines().filter(|line| is_stable(line)) {
        let found = lines.any(|line| words(line) == words(expected));
        assert!(found, "expected a line like `{expected}`, in this order, in:\n{printed}");
    }
}

fn is_stable(line: &str) -> bool {
    let differs = ["     ", "  plan:"].iter().any(|start| line.starts_with(start));
    let is_traced = line.starts_with(|first: char| first.is_ascii_digit());
    !differs && !is_traced && !words(line).is_empty()
}

/// The words of a line. They have at least four letters, because units are shorter. Hexadecimal numbers are not words.
/// Neither is "cut short": a slow machine shrinks less within the time limit.
fn words(line: &str) -> Vec<&str> {
    let line = line.strip_suffix(", cut short)").unwrap_or(line);
    // The seeds decide whether the budget of the systematic search reaches pairs, and a second short run.
    let parts = line.split(", ").filter(|part| !part.contains(" single faults "));
    let words = parts.flat_map(|part| part.split(|character: char| !character.is_ascii_alphabetic()));
    words.filter(|word| word.len() > 3 && !word.bytes().all(|letter| letter.is_ascii_hexdigit())).collect()
}

#[test]
fn samples_are_compared_by_their_words_in_order() {
    let printed = "   Compiling lock\n>    0.1s  c1  Acquired(c1#2)\nsim: FAILED lock  seed 0x00000000deadbeef\n  plan:   no faults\n  \
                   shrunk: 9 -> 1 faults   (8 runs, 10.0 s, cut short)\n";
    let sample = ">    2.987s  c3        Acquired(c3#60)\nsim: FAILED lock  seed 0x2a\n  plan:   a crash\n";
    compare(&format!("…\n{sample}  shrunk: 7 -> 0 faults   (9 runs, 0.1 s)\n"), printed);
    let differs = ["sim: FAILED clock  seed 0x2a", "sim: FAILED lock  seed 0x2a\n>  Acquired"];
    for sample in differs {
        assert!(std::panic::catch_unwind(|| compare(sample, printed)).is_err(), "{sample}");
    }
}
