//! Splits the output of the Antithesis SDK into records of valid JSON.
//!
//! The SDKs print the values of a program as they are: `nan`, an integer of 600 digits, a string with a line feed, a lone surrogate or
//! a byte that is no UTF-8. Each such value becomes a string.
//!
//! So the end of a line need not end a record, and a stray quote would take all later records into one string. But the start of a
//! record is no part of any other, and the splitter begins anew there.

use std::mem;

use serde_json::Value;

/// The deepest nesting that `serde_json` reads. A deeper value is left out.
const DEPTH_MAX: usize = 127;

const RECORD_BYTES_MAX: usize = 1 << 20;

/// The records that Squall reads begin so.
const STARTS: [&[u8]; 2] = [b"{\"antithesis_", b"{\"squall_"];

/// A part of the output.
pub(super) struct OutputChunk {
    /// As the program has written it.
    pub(super) text: Vec<u8>,
    /// None if the record does not end.
    pub(super) json: Option<Vec<u8>>,
}

/// Finds the end of a record by its brackets. Older SDKs write the end of a line apart, so another thread can put its record in between.
#[derive(Default)]
pub(super) struct JsonSplitter {
    text: Vec<u8>,
    record: Vec<u8>,
    /// The string, number or word that has begun.
    token: Vec<u8>,
    state: LexerState,
    depth: usize,
}

#[derive(Clone, Copy, Default)]
enum LexerState {
    #[default]
    Outside,
    InString,
    AfterBackslash,
}

impl JsonSplitter {
    /// The text of the record that has begun.
    pub(super) fn begun(&self) -> &[u8] {
        &self.text
    }

    /// Gives up the record that has begun, if its last bytes are the start of another one.
    pub(super) fn catch_up(&mut self) -> Option<OutputChunk> {
        let (before, start) = STARTS.iter().find_map(|start| Some((self.text.strip_suffix(*start)?, *start)))?;
        // The details of an assertion can quote a record.
        if matches!(before.iter().rfind(|byte| **byte != b' ')?, b':' | b',' | b'[') {
            return None;
        }
        let text = before.to_vec();
        *self = JsonSplitter::default();
        start.iter().for_each(|byte| drop(self.push(*byte)));
        Some(OutputChunk { text, json: None })
    }

    /// Returns the record that this byte completes. Text outside of any braces comes back at once, for the parser to refuse.
    pub(super) fn push(&mut self, byte: u8) -> Option<OutputChunk> {
        if self.depth == 0 && byte != b'{' {
            return (!byte.is_ascii_whitespace()).then(|| OutputChunk { text: vec![byte], json: Some(vec![byte]) });
        }
        self.text.push(byte);
        if self.text.len() > RECORD_BYTES_MAX {
            return Some(OutputChunk { text: mem::take(self).text, json: None });
        }
        match (self.state, byte) {
            (LexerState::Outside, b'{' | b'[' | b'}' | b']' | b',' | b':' | b' ' | b'\t' | b'\r' | b'\n') => {
                self.end_token();
                self.punctuate(byte);
                let JsonSplitter { text, record, .. } = (self.depth == 0).then(|| mem::take(self))?;
                return Some(OutputChunk { text, json: Some(record) });
            }
            (LexerState::Outside, b'"') | (LexerState::AfterBackslash, _) => self.state = LexerState::InString,
            (LexerState::InString, b'"') => self.state = LexerState::Outside,
            (LexerState::InString, b'\\') => self.state = LexerState::AfterBackslash,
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
