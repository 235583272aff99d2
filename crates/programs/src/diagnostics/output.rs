//! The text that a program prints. Each line is a note in the trace.

use sim::{Io, Note, Protocol};

/// The output of one process.
#[derive(Default)]
pub struct ProcessOutput {
    /// The last line, before it ends.
    line: Vec<u8>,
    /// The lines of the current call, in a run with a trace.
    of_call: Vec<String>,
    /// The name and the length of the file that the program read last, once it has ended.
    pub last_read: Option<(String, u64)>,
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
            self.note(line, io);
        }
    }

    pub fn note<P: Protocol>(&mut self, line: String, io: &mut Io<'_, P>) {
        io.note(&line);
        self.of_call.push(line);
    }

    /// Ends the output of a program that has ended. An error such as "corrupt data" often names no file, so this adds one.
    pub fn finish<P: Protocol>(&mut self, io: &mut Io<'_, P>) {
        if !self.line.is_empty() {
            self.print(b"\n", io);
        }
        if let Some((name, len)) = self.last_read.take() {
            self.print(format!("{}\n", Note::LastRead { name: &name, len }).as_bytes(), io);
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
        self.of_call.drain(..).for_each(sim::note);
    }
}
