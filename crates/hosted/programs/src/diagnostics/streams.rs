//! Splits stdout and stderr into lines.

use os::message::Stream;

/// A longer line counts as several.
const LINE_BYTES_MAX: usize = 1 << 20;

/// The lines that a program has begun.
#[derive(Default)]
pub struct LineBuffers([Vec<u8>; 2]);

impl LineBuffers {
    /// Passes on each line that this text completes, without its end.
    pub fn split(&mut self, stream: Stream, text: &[u8], mut on_line: impl FnMut(&str)) {
        let line = &mut self.0[stream as usize];
        for part in text.split_inclusive(|byte| *byte == b'\n') {
            line.extend_from_slice(part);
            if line.ends_with(b"\n") || line.len() >= LINE_BYTES_MAX {
                end(line, &mut on_line);
            }
        }
    }

    /// Passes on the lines that have no end.
    pub fn flush(&mut self, mut on_line: impl FnMut(Stream, &str)) {
        for stream in [Stream::Stdout, Stream::Stderr] {
            end(&mut self.0[stream as usize], |line| on_line(stream, line));
        }
    }
}

fn end(line: &mut Vec<u8>, on_line: impl FnOnce(&str)) {
    if !line.is_empty() {
        on_line(String::from_utf8_lossy(line).trim_end_matches(['\r', '\n']));
        line.clear();
    }
}
