//! The lines and functions that a campaign has run. `squall-async` and `cargo squall` measure them.

mod source_file;
#[cfg(feature = "cli")]
mod summary;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use self::source_file::{SourceFile, SourceFunction};

/// Turns on the coverage of executables for all runs of this process. The returned function reads it.
pub type Measure = fn() -> fn() -> CodeCoverage;

/// The coverage of executables, as fields of a report.
#[derive(Serialize, Deserialize, Default)]
#[non_exhaustive]
pub struct CodeCoverage {
    /// The source files, by their paths.
    #[serde(rename = "coverage")]
    pub sources: BTreeMap<String, SourceFile>,
    /// The executables and shared libraries, by their paths.
    pub executables: BTreeMap<String, Executable>,
}

/// An executable or a shared library.
#[derive(Serialize, Deserialize, Default)]
#[non_exhaustive]
pub struct Executable {
    /// Whether it has line tables.
    pub has_lines: bool,
    /// The functions of each Go package, source file or namespace.
    modules: BTreeMap<String, BTreeMap<String, Function>>,
}

/// All instances of a function.
#[derive(Serialize, Deserialize, Default)]
struct Function {
    /// The size of the largest instance.
    blocks: u32,
    entered: bool,
    /// Whether the authors of the program wrote it, and a scenario decides whether it runs.
    own: bool,
}

impl CodeCoverage {
    #[cfg(feature = "cli")]
    pub(crate) fn add(&mut self, other: CodeCoverage) {
        for (path, file) in other.sources {
            self.sources.entry(path).or_default().add(file);
        }
        for (path, Executable { has_lines, modules }) in other.executables {
            let executable = self.executables.entry(path).or_default();
            executable.has_lines |= has_lines;
            for (module, functions) in modules {
                for (name, Function { blocks, entered, own }) in functions {
                    executable.add_function(&module, &name, blocks, entered, own);
                }
            }
        }
    }
}

impl Executable {
    /// Adds an instance of a function. The summary names only the program's own functions.
    pub fn add_function(&mut self, module: &str, name: &str, blocks: u32, is_entered: bool, is_own: bool) {
        let function = self.modules.entry(module.to_owned()).or_default().entry(name.to_owned()).or_default();
        function.blocks = function.blocks.max(blocks);
        function.entered |= is_entered;
        function.own |= is_own;
    }
}
