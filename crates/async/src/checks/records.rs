//! Splits the output of the Antithesis SDK into records of valid JSON.
//!
//! The SDKs print the values of a program as they are: `nan`, an integer of 600 digits, a string with a line feed, a lone surrogate or
//! a byte that is no UTF-8. Each such value becomes a string.

use std::mem;

use serde_json::Value;

/// The deepest nesting that `serde_json` reads. A deeper value is left out.
const DEPTH_MAX: usize = 127;

/// Finds the end of a record by its brackets. Older SDKs write the end of a line apart, so another thread can put its record in between.
#[derive(Default)]
pub(super) struct Splitter {
    record: Vec<u8>,
    /// The string, number or word that has begun.
    token: Vec<u8>,
    state: State,
    depth: usize,
    size: usize,
}

#[derive(Clone, Copy, Default)]
enum State {
    #[default]
    Outside,
    InString,
    AfterBackslash,
}

impl Splitter {
    /// The number of bytes since the last record.
    pub(super) fn size(&self) -> usize {
        self.size
    }

    /// Returns the record that this byte completes. Text outside of any braces comes back at once, for the parser to refuse.
    pub(super) fn push(&mut self, byte: u8) -> Option<Vec<u8>> {
        if self.depth == 0 && byte != b'{' {
            return (!byte.is_ascii_whitespace()).then(|| vec![byte]);
        }
        self.size += 1;
        match (self.state, byte) {
            (State::Outside, b'{' | b'[' | b'}' | b']' | b',' | b':' | b' ' | b'\t' | b'\r' | b'\n') => {
                self.end_token();
                self.punctuate(byte);
                return (self.depth == 0).then(|| mem::take(self).record);
            }
            (State::Outside, b'"') | (State::AfterBackslash, _) => self.state = State::InString,
            (State::InString, b'"') => self.state = State::Outside,
            (State::InString, b'\\') => self.state = State::AfterBackslash,
            _ => {}
        }
        self.token.push(byte);
        None
    }

    fn punctuate(&mut self, byte: u8) {
        let opens = matches!(byte, b'{' | b'[');
        self.depth += usize::from(opens);
        if self.depth <= DEPTH_MAX {
            self.record.push(byte);
        } else if opens && self.depth == DEPTH_MAX + 1 {
            self.record.extend(b"\"...\"");
        }
        self.depth -= usize::from(matches!(byte, b'}' | b']'));
    }

    fn end_token(&mut self) {
        let token = mem::take(&mut self.token);
        if token.is_empty() || self.depth > DEPTH_MAX {
            return;
        }
        match serde_json::from_slice::<Value>(&token) {
            Ok(_) => self.record.extend(token),
            Err(_) => {
                self.record.extend(Value::from(String::from_utf8_lossy(&token).trim_matches('"')).to_string().bytes())
            }
        }
    }
}
