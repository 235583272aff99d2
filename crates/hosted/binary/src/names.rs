//! The names of functions, from symbols and from Go's table.

use std::ops::Range;

use crate::elf::Elf;
use crate::go;

/// Mangled names, sorted by offset.
pub struct Names(Vec<(Range<u32>, Box<str>)>);

impl Names {
    pub fn read(elf: &Elf, debug_file: Option<&Elf>) -> Self {
        let mut names = Vec::new();
        let mut add = |addresses, name: &[u8]| {
            if let Some(offsets) = elf.offsets(addresses).filter(|_| !name.is_empty()) {
                names.push((offsets, String::from_utf8_lossy(name).into()));
            }
        };
        for function in go::Table::find(elf).iter().flat_map(go::Table::functions) {
            add(function.addresses, function.name);
        }
        [elf].into_iter().chain(debug_file).for_each(|file| file.symbols(&mut add));
        names.sort_by_key(|(offsets, _)| offsets.start);
        names.dedup_by_key(|(offsets, _)| offsets.start);
        Self(names)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn all(&self) -> impl Iterator<Item = (Range<u32>, String)> {
        self.0.iter().map(|(offsets, name)| (offsets.clone(), demangled(name)))
    }

    pub fn at(&self, offset: u32) -> Option<String> {
        let (offsets, name) = self.0[..self.0.partition_point(|(offsets, _)| offsets.start <= offset)].last()?;
        offsets.contains(&offset).then(|| demangled(name))
    }
}

pub fn demangled(name: &str) -> String {
    // Rust's older names are also valid in C++, but would keep their hashes and escapes.
    if let Ok(rust) = rustc_demangle::try_demangle(name) {
        return format!("{rust:#}");
    }
    let options = cpp_demangle::DemangleOptions::new().no_params().no_return_type();
    let cpp = || cpp_demangle::Symbol::new(name).ok()?.demangle_with_options(&options).ok();
    // Without the prefix, a function `f` would be the type `float`.
    name.starts_with("_Z").then(cpp).flatten().unwrap_or_else(|| name.to_owned())
}
