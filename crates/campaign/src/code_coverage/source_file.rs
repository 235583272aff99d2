//! The coverage of one source file, and its form in LCOV.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde::{Deserialize, Serialize};

/// The lines and functions of a file.
#[derive(Serialize, Deserialize, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct SourceFile {
    /// Whether each line with code has run.
    pub lines: BTreeMap<u32, bool>,
    /// The functions, by their names.
    pub functions: BTreeMap<String, SourceFunction>,
}

/// All instances of a generic function, or all closures of one function.
#[derive(Serialize, Deserialize, Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct SourceFunction {
    /// The first line with code.
    pub line: u32,
    /// Whether any of them has run.
    pub entered: bool,
}

impl SourceFile {
    /// Adds a piece of the code of a line.
    pub fn add_line(&mut self, line: u32, has_run: bool) {
        *self.lines.entry(line).or_default() |= has_run;
    }

    /// Adds a piece of the code of a function.
    pub fn add_function(&mut self, name: &str, line: u32, entered: bool) {
        match self.functions.get_mut(name) {
            Some(known) => *known = SourceFunction { line: known.line.min(line), entered: known.entered || entered },
            None => _ = self.functions.insert(name.to_owned(), SourceFunction { line, entered }),
        }
    }

    /// Adds the coverage of other runs.
    pub fn add(&mut self, SourceFile { lines, functions }: SourceFile) {
        lines.into_iter().for_each(|(line, has_run)| self.add_line(line, has_run));
        functions.into_iter().for_each(|(name, function)| self.add_function(&name, function.line, function.entered));
    }

    /// Returns its record in a tracefile of geninfo(1). Each count is 0 or 1.
    pub fn lcov(&self, path: &str) -> String {
        let SourceFile { lines, functions } = self;
        let mut text = format!("TN:\nSF:{path}\n");
        // A comma would end the name.
        let named = || functions.iter().map(|(name, function)| (name.replace(',', ";"), function));
        named().for_each(|(name, function)| _ = writeln!(text, "FN:{},{name}", function.line));
        named().for_each(|(name, function)| _ = writeln!(text, "FNDA:{},{name}", u8::from(function.entered)));
        _ = writeln!(text, "FNF:{}\nFNH:{}", functions.len(), functions.values().filter(|it| it.entered).count());
        lines.iter().for_each(|(line, has_run)| _ = writeln!(text, "DA:{line},{}", u8::from(*has_run)));
        _ = writeln!(text, "LF:{}\nLH:{}\nend_of_record", lines.len(), lines.values().filter(|it| **it).count());
        text
    }
}
