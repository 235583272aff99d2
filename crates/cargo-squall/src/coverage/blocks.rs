//! The file in which the processes of a test mark their basic blocks, and the way from those to lines.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::{error, fs, io};

use addr2line::Loader;
use object::{Object, ObjectSection, ObjectSymbol, ReadCache, SymbolKind};

use super::Coverage;
use crate::error::Error;
use crate::instrument::HARNESS;

/// The variable with the file. The runtime reads it.
const VARIABLE: &str = "SQUALL_BLOCKS";

/// A block has its address in the file of the program, and whether it has run. Both take four bytes.
const BLOCK_LEN: u64 = 8;

/// The same for the table of LLVM.
const ENTRY_LEN: u64 = 16;

/// The file for one test program. It is removed with this value.
pub struct Blocks {
    program: PathBuf,
    file: PathBuf,
}

struct Block {
    start: u64,
    end: u64,
    has_run: bool,
}

impl Blocks {
    /// Creates the file in `scratch`, without a block that has run.
    pub fn create(program: &Path, scratch: &Path) -> Result<Blocks, Error> {
        let name = program.file_name().unwrap_or_default().display();
        // A node keeps only the shared maps of files with this extension.
        let file = scratch.join(format!("{name}-{}.squall-blocks", std::process::id()));
        let create = || -> Result<(), Box<dyn error::Error>> {
            let bytes = ReadCache::new(fs::File::open(program)?);
            let table = object::File::parse(&bytes)?.section_by_name("__sancov_pcs").map(|table| table.size());
            Ok(fs::File::create(&file)?.set_len(table.ok_or("the program has no probes")? / ENTRY_LEN * BLOCK_LEN)?)
        };
        create()
            .map_err(|error| Error::about("--coverage", Error::file(program, io::Error::other(error.to_string()))))?;
        Ok(Blocks { program: program.to_owned(), file })
    }

    /// The variable that lets the program find the file.
    pub fn variable(&self) -> (String, String) {
        (VARIABLE.to_owned(), self.file.display().to_string())
    }

    /// Returns the coverage of the project's own files. `root` is the folder of the workspace.
    pub fn read(&self, root: &Path) -> Result<Coverage, Error> {
        self.lines(root).map_err(|error| {
            Error::about("--coverage", Error::file(&self.program, io::Error::other(error.to_string())))
        })
    }

    fn lines(&self, root: &Path) -> Result<Coverage, Box<dyn error::Error>> {
        let (dwarf, mut coverage) = (Loader::new(&self.program)?, Coverage::default());
        let mut sources: BTreeMap<&str, Option<String>> = BTreeMap::new();
        for Block { start, end, has_run } in self.ranges()? {
            for (address, ..) in dwarf.find_location_range(start, end)? {
                // Inlined code also counts for the lines that call it. The line tables, which `binary` reads, lack these.
                let mut frames = dwarf.find_frames(address.max(start))?;
                while let Some(frame) = frames.next()? {
                    let Some((source, line)) = frame.location.and_then(|it| it.file.zip(it.line)) else { continue };
                    let Some(path) = sources.entry(source).or_insert_with(|| own_path(source.as_ref(), root)) else {
                        continue;
                    };
                    let file = coverage.0.entry(path.clone()).or_default();
                    file.add_line(line, has_run);
                    if let Some(function) = frame.function {
                        file.add_function(&function.demangle()?, line, has_run);
                    }
                }
            }
        }
        Ok(coverage)
    }

    /// Returns all blocks. Each ends with the next one, or with its function.
    fn ranges(&self) -> Result<Vec<Block>, Box<dyn error::Error>> {
        let bytes = ReadCache::new(fs::File::open(&self.program)?);
        let program = object::File::parse(&bytes)?;
        let functions = program.symbols().filter(|symbol| symbol.kind() == SymbolKind::Text && symbol.size() > 0);
        let ends: BTreeMap<u64, u64> = functions.map(|it| (it.address(), it.address() + it.size())).collect();
        let blocks = fs::read(&self.file)?;
        let blocks = blocks.as_chunks::<4>().0.as_chunks::<2>().0.iter().map(|block| block.map(u32::from_ne_bytes));
        let mut blocks: Vec<(u64, bool)> = blocks.map(|[address, has_run]| (address.into(), has_run != 0)).collect();
        blocks.sort_unstable();
        let nexts = blocks.iter().skip(1).map(|(address, _)| *address).chain([u64::MAX]);
        let ranges = blocks.iter().zip(nexts).filter_map(|((start, has_run), next)| {
            let end = next.min(*ends.range(..=start).next_back()?.1);
            (*start < end).then_some(Block { start: *start, end, has_run: *has_run })
        });
        Ok(ranges.collect())
    }
}

impl Drop for Blocks {
    fn drop(&mut self) {
        _ = fs::remove_file(&self.file);
    }
}

/// Returns the path of a source file from the root, unless it is generated, or belongs to the harness, a dependency or the standard library.
fn own_path(source: &Path, root: &Path) -> Option<String> {
    let source = source.canonicalize().ok()?;
    // Cargo puts these into the folders of downloaded and vendored packages, and into that of a build. Rustup has the last one.
    let marks = [".cargo-ok", ".cargo-checksum.json", "squall_runtime.o", "rustlib"];
    let folders = || source.ancestors().skip(1);
    let is_foreign = folders().any(|folder| marks.iter().any(|mark| folder.join(mark).exists()));
    let manifest = folders().find_map(|folder| fs::read_to_string(folder.join("Cargo.toml")).ok())?;
    let name = manifest.lines().find_map(|line| line.strip_prefix("name = \"")?.strip_suffix('"'));
    if is_foreign || name.is_some_and(|name| HARNESS.contains(&name)) {
        return None;
    }
    let root = root.canonicalize().ok()?;
    let shared = source.components().zip(root.components()).take_while(|(one, other)| one == other).count();
    let up = root.components().skip(shared).map(|_| Component::ParentDir);
    Some(up.chain(source.components().skip(shared)).collect::<PathBuf>().display().to_string())
}
