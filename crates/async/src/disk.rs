//! The files of a hosted program on the disk of the engine.

use std::collections::BTreeMap;

use os::message::{DiskError, DiskOutput, File, Input};
use sim::{Io, Protocol, Request};

/// The disk of a node, with the numbers that its process uses.
#[derive(Default)]
pub(crate) struct Disk {
    files: Vec<(u64, sim::File)>,
    syncs: Vec<Sync>,
    /// The errors of writes, by the number of the file, or none for a changed name. As on Linux, the next sync of the file reports
    /// them.
    failures: BTreeMap<Option<u64>, DiskError>,
}

/// A sync that has not ended yet.
struct Sync {
    request: Request,
    file: Option<u64>,
    ticket: u64,
}

impl Disk {
    /// Opens the files that have survived, and returns their content.
    pub(crate) fn boot<P: Protocol>(io: &mut Io<'_, P>) -> (Disk, Vec<File>) {
        let (mut disk, mut files) = (Disk::default(), Vec::new());
        let names: Vec<String> = io.file_names().map(str::to_owned).collect();
        for (name, number) in names.into_iter().zip(1..) {
            files.push(File { number, bytes: io.surviving(&name).to_vec(), name: name.clone() });
            disk.files.push((number, io.open(&name)));
        }
        (disk, files)
    }

    /// Takes a report of the disk. Returns the input for the program, if it ends a sync.
    pub(crate) fn take(&mut self, request: Request, result: Result<(), sim::DiskError>) -> Option<Input> {
        let error = result.err().map(|error| match error {
            sim::DiskError::Io => DiskError::Io,
            sim::DiskError::NoSpace => DiskError::NoSpace,
        });
        let Some(index) = self.syncs.iter().position(|sync| sync.request == request) else {
            self.fail(request, error);
            return None;
        };
        let Sync { file, ticket, .. } = self.syncs.swap_remove(index);
        Some(Input::Synced { ticket, error: self.failures.remove(&file).or(error) })
    }

    fn fail(&mut self, request: Request, error: Option<DiskError>) {
        let file = self.files.iter().find(|(_, file)| request.concerns(*file)).map(|(number, _)| *number);
        self.failures.extend(error.map(|error| (file, error)));
    }

    fn file(&self, number: u64) -> sim::File {
        let known = self.files.iter().find(|(known, _)| *known == number);
        known.expect("the process creates a file before it uses it").1
    }

    pub(crate) fn carry_out<P: Protocol>(&mut self, output: DiskOutput, io: &mut Io<'_, P>) {
        match output {
            DiskOutput::Create { file, name } => self.files.push((file, io.open(&name))),
            DiskOutput::Write { file, at, bytes } => drop(io.write(self.file(file), at, &bytes)),
            DiskOutput::Truncate { file, len } => drop(io.truncate(self.file(file), len)),
            DiskOutput::Rename { from, to } => drop(io.rename(&from, &to)),
            DiskOutput::Remove { name } => drop(io.remove(&name)),
            DiskOutput::Sync { file, ticket } => {
                let request = match file {
                    Some(file) => io.sync(self.file(file)),
                    None => io.sync_directory(),
                };
                self.syncs.push(Sync { request, file, ticket });
            }
        }
    }
}
