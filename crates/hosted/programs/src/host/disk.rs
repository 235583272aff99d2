//! The files of a hosted program on the disk of the engine.

use std::collections::BTreeMap;

use os::disk::{Attributes, Data, DiskError, DiskOutput, Entry, File, FileId, Mount, Scope};
use os::message::{Boot, Input};
use sim::file_system::{self, FileSystem, Kind, Page, Stored};
use sim::{Io, Protocol, Request, content_hash};

use super::points;
use crate::launch::runner::BootMessage;
use crate::launch::setup::{InitialFile, InitialFiles};

/// The mode of a symbolic link.
const LINK: u32 = 0o120_777;

/// The bytes in the message of a boot that are set aside for all but the data of a file.
const ROOM: usize = 512;

/// The disk of a node, with the ids that its process uses.
#[derive(Default)]
pub(crate) struct Disk {
    files: BTreeMap<FileId, sim::File>,
    /// The files and the tickets of the syncs that have not ended yet.
    syncs: BTreeMap<Request, (FileId, u64)>,
}

/// Puts the files of a set-up on a new disk. Real files still show through the folders on their way.
pub(crate) fn install<P: Protocol>(files: &InitialFiles, io: &mut Io<'_, P>) {
    let (wall_ns, mut inode) = (io.wall().as_nanos(), Attributes::root().inode);
    let is_program = |bytes: &[u8]| bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF");
    let mut disk = io.file_system();
    for (path, initial) in files {
        let (mut folder, mut end) = (file_system::ROOT, 0);
        for name in path.split('/').filter(|name| !name.is_empty()) {
            end += 1 + name.len();
            let is_hidden = path[..end]
                .match_indices('/')
                .any(|(at, _)| matches!(files.get(&path[..=at]), Some(InitialFile::EmptyFolder)));
            folder = disk.find(folder, name).unwrap_or_else(|| {
                inode += 1;
                let (mode, real, bytes) = match initial {
                    InitialFile::File(bytes) if end == path.len() => {
                        (Attributes::REGULAR | if is_program(bytes) { 0o111 } else { 0 }, None, &bytes[..])
                    }
                    _ if is_hidden || (matches!(initial, InitialFile::EmptyFolder) && end + 1 == path.len()) => {
                        (Attributes::FOLDER, None, &[][..])
                    }
                    _ => (Attributes::FOLDER, Some(path[..end].to_owned()), &[][..]),
                };
                let attributes = match initial {
                    InitialFile::Link(target) if end == path.len() => {
                        Attributes { target: Some(target.clone()), ..Attributes::new(inode, LINK, wall_ns) }
                    }
                    _ => Attributes { real, ..Attributes::new(inode, mode, wall_ns) },
                };
                disk.install(folder, name, kind(&attributes), encode(&attributes), bytes)
            });
        }
    }
}

/// The error of a disk that is failing or full.
pub(crate) fn trouble<P: Protocol>(io: &mut Io<'_, P>) -> Option<DiskError> {
    io.file_system().trouble().map(for_node)
}

impl Disk {
    /// Adds the files that have survived to a boot. `names` learns their names.
    pub(crate) fn boot<P: Protocol>(
        mut boot: Boot<'static>,
        names: Option<&mut points::FilePoints>,
        io: &mut Io<'_, P>,
    ) -> (Disk, BootMessage) {
        boot.disk.trouble = trouble(io);
        let disk = io.file_system();
        let stored = disk.surviving();
        let ids: BTreeMap<sim::File, FileId> = stored.iter().map(|stored| stored.file).zip(0..).collect();
        if let Some(names) = names {
            for Stored { file: folder, entries, .. } in &stored {
                entries.iter().for_each(|(name, file)| names.name(&(ids[folder], (*name).to_owned()), ids[file]));
            }
        }
        let found = |Stored { attributes, entries, len, pages, fingerprint, .. }| FoundFile {
            attributes: attributes.to_vec(),
            entries: entries.into_iter().map(|(name, file)| (name.to_owned(), ids[&file])).collect(),
            len,
            pages,
            fingerprint,
        };
        let files = Vec::from_iter(stored.into_iter().map(found));
        let of_files = Vec::from_iter(files.iter().map(|it| (&it.attributes, &it.entries, it.len, it.fingerprint)));
        let key = content_hash(&(postcard::to_allocvec(&boot).expect("a boot is plain data"), of_files));
        let message = BootMessage { key, encode: Box::new(move || encode_boot(boot, &files)) };
        (Disk { files: ids.into_iter().map(|(file, id)| (id, file)).collect(), syncs: BTreeMap::new() }, message)
    }

    /// Returns the file of a sync that has ended, and the input for the program.
    pub(crate) fn synced(&mut self, request: Request, result: Result<(), sim::DiskError>) -> (FileId, Input) {
        let (file, ticket) = self.syncs.remove(&request).expect("the disk reports only on syncs");
        (file, Input::Synced { ticket, error: result.err().map(for_node) })
    }

    fn entry<'a>(&self, (folder, name): &'a Entry) -> (sim::File, &'a str) {
        (self.files[folder], name)
    }

    pub(crate) fn carry_out<P: Protocol>(&mut self, output: DiskOutput, mut disk: FileSystem<'_, '_, P>) {
        let files = &self.files;
        match output {
            DiskOutput::Install(id, attributes, (folder, name), bytes) => {
                let file = disk.install(files[&folder], &name, kind(&attributes), encode(&attributes), shared(bytes));
                self.files.insert(id, file);
            }
            DiskOutput::Create(id, attributes) => {
                _ = self.files.insert(id, disk.create(kind(&attributes), encode(&attributes)))
            }
            DiskOutput::Link(id, (folder, name)) => disk.link(files[&folder], &name, files[&id]),
            DiskOutput::Rename(from, to) => disk.rename(self.entry(&from), self.entry(&to)),
            DiskOutput::Exchange(one, other) => disk.exchange(self.entry(&one), self.entry(&other)),
            DiskOutput::Remove((folder, name)) => disk.remove(files[&folder], &name),
            DiskOutput::Write(id, at, bytes) => disk.write(files[&id], at, shared(bytes)),
            DiskOutput::Resize(id, len) => disk.resize(files[&id], len),
            DiskOutput::Punch(id, bytes) => disk.punch(files[&id], bytes),
            DiskOutput::Describe(id, attributes) => disk.set_attributes(files[&id], encode(&attributes)),
            DiskOutput::WriteBack(id) => disk.write_back(files[&id]),
            DiskOutput::Close(id) => disk.close(files[&id]),
            DiskOutput::Sync { file: id, scope, fails, ticket } => {
                let (file, fails) = (files[&id], fails.map(for_engine));
                let request = match scope {
                    Scope::All => disk.sync(file, file_system::Scope::All, fails),
                    Scope::Data => disk.sync(file, file_system::Scope::Data, fails),
                    Scope::Range(bytes) => disk.sync(file, file_system::Scope::Range(bytes), fails),
                    Scope::Write(bytes) => disk.sync_write(file, bytes, fails),
                    Scope::Disk => disk.sync(file, file_system::Scope::Disk, fails),
                };
                self.syncs.insert(request, (id, ticket));
            }
            DiskOutput::Release(id) => disk.release(self.files.remove(&id).expect("a node releases a file once")),
            DiskOutput::Failed(id, error) => disk.failed(files[&id], for_engine(error)),
            DiskOutput::Recovered => disk.recover(),
        }
    }
}

/// A file as a boot has found it.
struct FoundFile {
    attributes: Vec<u8>,
    entries: Vec<(String, FileId)>,
    len: u64,
    pages: Vec<(u64, Page)>,
    fingerprint: u64,
}

fn encode_boot(boot: Boot<'_>, files: &[FoundFile]) -> Vec<u8> {
    // A buffer that grows would copy the data again.
    let room = files.iter().map(|file| ROOM + file.pages.iter().map(|(_, bytes)| bytes.len() + 8).sum::<usize>());
    let mut message = Vec::with_capacity(boot.argument.len() + room.sum::<usize>());
    let files = files.iter().map(|file| File {
        attributes: decode(&file.attributes),
        entries: file.entries.clone(),
        len: file.len,
        pages: file.pages.iter().map(|(page, bytes)| (*page, (&bytes[..]).into())).collect(),
    });
    os::message::encode(&Boot { disk: Mount { files: files.collect(), ..boot.disk }, ..boot }, &mut message);
    message
}

fn shared(Data { bytes, hash }: Data) -> file_system::Data {
    let hash = hash.unwrap_or_else(|| content_hash(&bytes[..]));
    file_system::Data::new(bytes, hash)
}

pub fn kind(attributes: &Attributes) -> Kind {
    match &attributes.target {
        Some(target) => Kind::Link(target.clone()),
        None if attributes.is_folder() => Kind::Folder,
        None if attributes.is_regular() => Kind::Regular,
        None => Kind::Special,
    }
}

pub fn decode(attributes: &[u8]) -> Attributes {
    match attributes {
        [] => Attributes::root(),
        bytes => postcard::from_bytes(bytes).expect("an earlier boot has encoded them"),
    }
}

pub fn encode(attributes: &Attributes) -> Vec<u8> {
    postcard::to_allocvec(attributes).expect("attributes are plain data")
}

fn for_node(error: sim::DiskError) -> DiskError {
    match error {
        sim::DiskError::Io => DiskError::Io,
        sim::DiskError::NoSpace => DiskError::NoSpace,
    }
}

fn for_engine(error: DiskError) -> sim::DiskError {
    match error {
        DiskError::Io => sim::DiskError::Io,
        DiskError::NoSpace => sim::DiskError::NoSpace,
    }
}
