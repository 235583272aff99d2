//! Turns the entered blocks into the lines and functions of a report.

use std::ops::Range;
use std::sync::atomic::Ordering;

use binary::Binary;
use campaign::code_coverage::{CodeCoverage, SourceFile};

use super::origin::Language;
use super::{coverage, library, lock};

/// Turns coverage on, and returns the function that reads it.
pub fn measure() -> fn() -> CodeCoverage {
    coverage::IS_ON.store(true, Ordering::Relaxed);
    || {
        let mut report = CodeCoverage::default();
        for known in library::all() {
            if let Some(entered) = &*lock(&known.entered) {
                add(&mut report, &known.name, &known.binary, entered);
            }
        }
        report
    }
}

fn add(report: &mut CodeCoverage, name: &str, binary: &Binary, entered: &[bool]) {
    let map = binary.source_map();
    let has_run = |blocks: &Range<usize>| entered.get(blocks.clone()).is_some_and(|blocks| blocks.contains(&true));
    let mut files: Vec<_> = map.files.iter().map(|_| SourceFile::default()).collect();
    for line in &map.lines {
        files[line.file].add_line(line.number, has_run(&line.blocks));
    }

    let executable = report.executables.entry(name.to_owned()).or_default();
    executable.has_lines |= !map.lines.is_empty();
    let path = |function: &binary::Function| Some(map.files[function.line.as_ref()?.file].as_str());
    let path_of =
        |name| map.functions.iter().filter(|function| function.name == name).find_map(path).unwrap_or_default();
    let language = match binary.is_go() {
        true => Language::Go {
            main: path_of("main.main"),
            root: path_of("runtime.main").trim_end_matches("runtime/proc.go"),
        },
        false => Language::Other,
    };
    for function in &map.functions {
        let (origin, is_entered) = (language.origin(&function.name, path(function)), has_run(&function.blocks));
        executable.add_function(&origin.module, &origin.name, function.blocks.len() as u32, is_entered, origin.is_own);
        if let Some(line) = &function.line {
            files[line.file].add_function(&origin.name, line.number, is_entered);
        }
    }

    for (path, file) in map.files.into_iter().zip(files).filter(|(_, file)| !file.lines.is_empty()) {
        report.sources.entry(path).or_default().add(file);
    }
}
