//! Keeps the output of a program from giving commands to the runner of GitHub Actions.
//!
//! The runner splits stdout and stderr at each `\n` and `\r`. It obeys a line that begins with `::name` after any white space and has a second
//! `::`, and a line with `##[name` anywhere (`ActionCommand.cs` in `actions/runner`). Such a command can fake an annotation, hide text, or stop
//! all later commands. A backslash makes it text: `\::error::` and `##\[error]`.

/// The shortest command is `echo`. Binary data hardly ever has such a name after a prefix.
const NAME_LEN_MIN: usize = 4;

/// Replaces the macro of the standard library in this crate, because nearly each message can quote a program.
macro_rules! eprintln {
    () => { std::eprintln!() };
    ($($text:tt)+) => { std::eprintln!("{}", $crate::inert::inert(&format!($($text)+))) };
}

/// The same for stdout.
macro_rules! println {
    ($($text:tt)+) => { std::println!("{}", $crate::inert::inert(&format!($($text)+))) };
}

/// The same without a line end. `eprint!` stays, because it prints only cases, whose JSON has its own masks.
macro_rules! print {
    ($($text:tt)+) => { std::print!("{}", $crate::inert::inert(&format!($($text)+))) };
}

/// Returns a text for the log of a job: it has no command and no secret. A second call changes nothing.
pub fn inert(text: &str) -> String {
    without_commands(&crate::secrets::masked(text))
}

/// Returns a text in which the runner finds no command. It keeps the secrets, so a run can depend on it.
pub(crate) fn without_commands(text: &str) -> String {
    String::from_utf8(inert_bytes(text.as_bytes())).expect("each backslash precedes a character of ASCII")
}

/// The same for whole lines in any encoding.
pub(crate) fn inert_bytes(text: &[u8]) -> Vec<u8> {
    let mut inert = Vec::with_capacity(text.len());
    for line in text.split_inclusive(|byte| is_line_end(*byte)) {
        let start = line.utf8_chunks().next().map_or("", |chunk| chunk.valid());
        let indent = start.len() - start.trim_start().len();
        let is_command = line[indent..]
            .strip_prefix(b"::")
            .is_some_and(|rest| begins_with_name(rest, b':') && rest.windows(2).any(|pair| pair == b"::"));
        for (at, byte) in line.iter().enumerate() {
            let is_old_command =
                *byte == b'[' && line[..at].ends_with(b"##") && begins_with_name(&line[at + 1..], b']');
            if is_old_command || (is_command && at == indent) {
                inert.push(b'\\');
            }
            inert.push(*byte);
        }
    }
    inert
}

/// Returns JSON with the same value, in which the runner finds no command. No line of JSON begins with a colon.
pub(crate) fn inert_json(json: &str) -> String {
    json.replace("##[", r"##\u005b")
}

pub(crate) fn is_line_end(byte: u8) -> bool {
    matches!(byte, b'\n' | b'\r')
}

/// Whether a text begins with a name, and then has a space or this `end`.
fn begins_with_name(text: &[u8], end: u8) -> bool {
    let len = text.iter().take_while(|byte| byte.is_ascii_alphabetic() || **byte == b'-').count();
    len >= NAME_LEN_MIN && text.get(len).is_some_and(|next| [b' ', end].contains(next))
}
