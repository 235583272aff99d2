//! The segments, sections and symbols of a file. Only its headers stay in memory, because it may have gigabytes.

use std::fs::File;
use std::ops::Range;

use object::elf::{self, CompressionHeader64, FileHeader64, ProgramHeader64, Rela64, SectionHeader64, Sym64};
use object::read::elf::{FileHeader, ProgramHeader, Rela, SectionHeader};
use object::{CompressedData, CompressionFormat, LittleEndian as LE, Pod, pod};

pub type Section = SectionHeader64<LE>;

pub enum Content {
    File(File),
    Memory(Vec<u8>),
}

impl Content {
    pub fn size(&self) -> Option<u64> {
        match self {
            Self::File(file) => Some(file.metadata().ok()?.len()),
            Self::Memory(bytes) => Some(bytes.len() as u64),
        }
    }

    pub fn bytes(&self, offset: u64, size: u64) -> Option<Vec<u8>> {
        // A damaged size must not reach the allocator.
        if offset.checked_add(size)? > self.size()? {
            return None;
        }
        match self {
            Self::Memory(bytes) => Some(bytes[offset as usize..][..size as usize].to_vec()),
            // Other threads and processes may share the position of the file.
            #[cfg(unix)]
            Self::File(file) => {
                let mut bytes = vec![0; size as usize];
                std::os::unix::fs::FileExt::read_exact_at(file, &mut bytes, offset).ok()?;
                Some(bytes)
            }
            #[cfg(not(unix))]
            Self::File(_) => None,
        }
    }

    fn array<T: Pod>(&self, offset: u64, count: u64) -> Option<Vec<T>> {
        let bytes = self.bytes(offset, count.checked_mul(size_of::<T>() as u64)?)?;
        Some(pod::slice_from_all_bytes(&bytes).ok()?.to_vec())
    }
}

pub struct Elf {
    content: Content,
    segments: Vec<ProgramHeader64<LE>>,
    /// The address and the offsets of each executable segment, sorted and disjoint.
    code: Vec<(u64, Range<u32>)>,
    sections: Vec<Section>,
    section_names: Vec<u8>,
}

impl Elf {
    pub fn parse(content: Content) -> Option<Self> {
        let header = content.bytes(0, size_of::<FileHeader64<LE>>() as u64)?;
        let header = FileHeader64::<LE>::parse(&header[..]).ok()?;
        if header.e_machine(header.endian().ok()?) != elf::EM_X86_64 {
            return None;
        }
        let segments = content.array(header.e_phoff(LE), header.e_phnum(LE).into())?;
        let mut code: Vec<_> = segments.iter().filter_map(executable).collect();
        code.sort_by_key(|(_, offsets)| offsets.start);
        code.dedup_by(|(_, next), (_, kept)| next.start < kept.end);
        // A program runs without its sections.
        let sections: Vec<Section> = content.array(header.e_shoff(LE), header.e_shnum(LE).into()).unwrap_or_default();
        let names = sections.get(usize::from(header.e_shstrndx(LE).0)).and_then(|names| names.file_range(LE));
        let section_names = names.and_then(|(offset, size)| content.bytes(offset, size)).unwrap_or_default();
        Some(Self { content, segments, code, sections, section_names })
    }

    pub fn bytes(&self, offset: u64, size: u64) -> Option<Vec<u8>> {
        self.content.bytes(offset, size)
    }

    /// The offsets of the executable segments.
    pub fn code(&self) -> impl Iterator<Item = Range<u32>> {
        self.code.iter().map(|(_, offsets)| offsets.clone())
    }

    /// Converts addresses to offsets, if there are any and one executable segment has them all.
    pub fn offsets(&self, addresses: Range<u64>) -> Option<Range<u32>> {
        self.code.iter().find_map(|(base, offsets)| {
            let [start, end] = [addresses.start.checked_sub(*base)?, addresses.end.checked_sub(*base)?];
            (start < end && end <= offsets.len() as u64)
                .then(|| offsets.start + start as u32..offsets.start + end as u32)
        })
    }

    /// Converts an offset within an executable segment to its address.
    pub fn address(&self, offset: u32) -> Option<u64> {
        let (base, offsets) = self.code.iter().find(|(_, offsets)| offsets.contains(&offset))?;
        base.checked_add((offset - offsets.start).into())
    }

    /// The address of `.eh_frame_hdr`, which a file without sections also has.
    pub fn unwind_header(&self) -> Option<u64> {
        Some(self.segments.iter().find(|segment| segment.p_type(LE) == elf::PT_GNU_EH_FRAME)?.p_vaddr(LE))
    }

    /// The bytes from an address to the end of its segment.
    pub fn loaded_from(&self, address: u64) -> Option<Vec<u8>> {
        self.segments.iter().filter(|segment| segment.p_type(LE) == elf::PT_LOAD).find_map(|segment| {
            let skipped = address.checked_sub(segment.p_vaddr(LE)).filter(|skipped| *skipped < segment.p_filesz(LE))?;
            self.bytes(segment.p_offset(LE).checked_add(skipped)?, segment.p_filesz(LE) - skipped)
        })
    }

    pub fn section(&self, name: &str) -> Option<&Section> {
        self.sections.iter().find(|section| string(&self.section_names, section.sh_name(LE).into()) == name.as_bytes())
    }

    pub fn data(&self, section: &Section) -> Option<Vec<u8>> {
        let (offset, size) = section.file_range(LE)?;
        self.bytes(offset, size)
    }

    pub fn decompressed(&self, section: &Section) -> Option<Vec<u8>> {
        let bytes = self.data(section)?;
        if !section.sh_flags(LE).contains(elf::SHF_COMPRESSED) {
            return Some(bytes);
        }
        let (header, data) = pod::from_bytes::<CompressionHeader64<LE>>(&bytes).ok()?;
        let is_zlib = header.ch_type.get(LE) == elf::ELFCOMPRESS_ZLIB;
        let format = if is_zlib { CompressionFormat::Zlib } else { CompressionFormat::Zstandard };
        // A damaged size must not use up the memory.
        let uncompressed_size = u32::try_from(header.ch_size.get(LE)).ok()?.into();
        Some(CompressedData { format, data, uncompressed_size }.decompress().ok()?.into_owned())
    }

    /// The separate file with the symbols and lines, where distributions install it. It has the same addresses, but no code.
    pub fn debug_file(&self) -> Option<Elf> {
        const NOTE_HEADER_SIZE: usize = 16;
        let note = self.data(self.section(".note.gnu.build-id")?)?;
        let id: String = note.get(NOTE_HEADER_SIZE..)?.iter().map(|byte| format!("{byte:02x}")).collect();
        let (folder, name) = id.split_at_checked(2)?;
        Self::parse(Content::File(File::open(format!("/usr/lib/debug/.build-id/{folder}/{name}.debug")).ok()?))
    }

    /// The data of a section with its pointers. Some linkers leave those of a position-independent file zero.
    pub fn relocated(&self, section: &Section) -> Option<Vec<u8>> {
        let mut data = self.data(section)?;
        let tables = self.sections.iter().filter(|table| table.sh_type(LE) == elf::SHT_RELA);
        for relocation in tables.flat_map(|table| self.entries::<Rela64<LE>>(table)) {
            let at = relocation.r_offset(LE).wrapping_sub(section.sh_addr(LE)) as usize;
            if relocation.r_type(LE, false) == elf::R_X86_64_RELATIVE
                && let Some(pointer) = data.get_mut(at..).and_then(<[u8]>::first_chunk_mut)
            {
                *pointer = relocation.r_addend(LE).to_le_bytes();
            }
        }
        Some(data)
    }

    /// Visits the addresses and the name of each function symbol. Exported ones come first, because users know those names.
    pub fn symbols(&self, mut visit: impl FnMut(Range<u64>, &[u8])) {
        for table in [".dynsym", ".symtab"].into_iter().filter_map(|name| self.section(name)) {
            let names = self.sections.get(table.sh_link(LE) as usize).and_then(|names| self.data(names));
            let names = names.unwrap_or_default();
            for symbol in self.entries::<Sym64<LE>>(table) {
                let is_function = [elf::STT_FUNC, elf::STT_GNU_IFUNC].contains(&symbol.st_type());
                if is_function && symbol.st_shndx.get(LE) != elf::SHN_UNDEF {
                    let start = symbol.st_value.get(LE);
                    visit(
                        start..start.wrapping_add(symbol.st_size.get(LE)),
                        string(&names, symbol.st_name.get(LE).into()),
                    );
                }
            }
        }
    }

    fn entries<T: Pod>(&self, table: &Section) -> Vec<T> {
        let read = |(offset, size)| self.content.array(offset, size / size_of::<T>() as u64);
        table.file_range(LE).and_then(read).unwrap_or_default()
    }
}

/// The C string at an offset, or an empty one.
pub fn string(table: &[u8], offset: u64) -> &[u8] {
    std::ffi::CStr::from_bytes_until_nul(table.get(offset as usize..).unwrap_or_default())
        .unwrap_or_default()
        .to_bytes()
}

fn executable(segment: &ProgramHeader64<LE>) -> Option<(u64, Range<u32>)> {
    let start = u32::try_from(segment.p_offset(LE)).ok()?;
    let end = start.checked_add(segment.p_filesz(LE).try_into().ok()?)?;
    let is_code = segment.p_type(LE) == elf::PT_LOAD && segment.p_flags(LE).contains(elf::PF_X);
    is_code.then_some((segment.p_vaddr(LE), start..end))
}
