//! The text that a program prints. Each line is a note in the trace.

use sim::{Io, Protocol, Remark};

/// The output of one process.
#[derive(Default)]
pub struct ProcessOutput {
    /// The last line, before it ends.
    line: Vec<u8>,
    /// The lines of the current call, in a run with a trace.
    of_call: Vec<Line>,
    /// The name and the length of the file that the program read last, once it has ended.
    pub last_read: Option<(String, u64)>,
}

enum Line {
    Printed(String),
    Remark(Remark),
}

impl ProcessOutput {
    /// Notes the lines that this text completes.
    pub fn print<P: Protocol>(&mut self, text: &[u8], io: &mut Io<'_, P>) {
        if !sim::takes_notes() {
            return;
        }
        self.line.extend_from_slice(text);
        while let Some(end) = self.line.iter().position(|byte| *byte == b'\n') {
            let line = String::from_utf8_lossy(&self.line[..end]).into_owned();
            self.line.drain(..=end);
            io.note(&line);
            self.of_call.push(Line::Printed(line));
        }
    }

    pub fn remark<P: Protocol>(&mut self, remark: Remark, io: &mut Io<'_, P>) {
        io.remark(remark.clone());
        self.of_call.push(Line::Remark(remark));
    }

    /// Ends the output of a program that has ended. An error such as "corrupt data" often names no file, so this adds one.
    pub fn finish<P: Protocol>(&mut self, io: &mut Io<'_, P>) {
        if !self.line.is_empty() {
            self.print(b"\n", io);
        }
        if let Some((name, len)) = self.last_read.take() {
            self.remark(Remark::LastRead { name, len }, io);
        }
    }

    pub fn unfinished(&self) -> Option<String> {
        (!self.line.is_empty()).then(|| String::from_utf8_lossy(&self.line).into_owned())
    }

    /// Forgets the lines of a call that returns.
    pub fn end_call(&mut self) {
        self.of_call.clear();
    }

    /// Keeps the lines of a call that panics. The engine drops its actions, and with them the notes.
    pub fn rescue<P: Protocol>(&mut self, io: &mut Io<'_, P>) {
        self.finish(io);
        for line in self.of_call.drain(..) {
            match line {
                Line::Printed(text) => sim::note(text),
                Line::Remark(remark) => sim::remark(remark),
            }
        }
    }
}
