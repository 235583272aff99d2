//! What a path names: a file of the node, or one that the kernel generates.

use std::ffi::c_int;

use libc::AT_FDCWD;

use super::mounts;
use super::pseudo::{self, Entry, View};
use crate::disk::{FileId, ROOT};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::credentials::SEARCH;
use crate::linux::kernel::error::{EACCES, EEXIST, EISDIR, ELOOP, ENOENT, ENOTDIR, Error};
use crate::linux::kernel::files::openings::Opening;
use crate::linux::kernel::files::{Content, Folder, OpenFile};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::Process;

const LINKS_MAX: usize = 40;

pub enum Found {
    Own(FileId),
    /// With its path.
    Pseudo(String, Entry),
    /// An object without a path, such as a socket.
    Open(Id),
    Nothing,
}

/// The last name of a path, with its folder.
pub struct Spot {
    pub folder: Folder,
    /// Empty for the root.
    pub name: String,
    /// Whether the path ends with a slash.
    pub wants_folder: bool,
}

/// A path, and the descriptor at which it starts unless it is absolute.
pub struct Path(pub c_int, pub String);

impl Found {
    pub fn exists(&self) -> bool {
        !matches!(self, Found::Nothing)
    }

    pub fn folder(&self, kernel: &Kernel) -> Result<Folder, Error> {
        match self {
            Found::Own(file) if kernel.machine.files.inode(*file).is_folder() => Ok(Folder::Own(*file)),
            Found::Pseudo(path, Entry::Directory(_)) => Ok(Folder::Pseudo(path.clone())),
            Found::Nothing => Err(ENOENT),
            _ => Err(ENOTDIR),
        }
    }

    /// Returns the file if the program may change it, and else this error.
    pub fn own(&self, error: Error) -> Result<FileId, Error> {
        if let Found::Own(file) = self { Ok(*file) } else { Err(error) }
    }
}

impl Spot {
    /// Whether the name is one that a call could create or remove.
    pub fn is_plain(&self) -> bool {
        !matches!(&*self.name, "" | "." | "..")
    }

    /// Returns what has this name. It follows no link.
    pub fn find(&self, kernel: &mut Kernel) -> Result<Found, Error> {
        Walk::new(kernel).child(self)
    }

    /// Returns the folder and the name, if the program may change them.
    pub fn own(&self, kernel: &Kernel) -> Result<(FileId, &str), Error> {
        match self.folder {
            Folder::Own(folder) if self.pseudo_path(kernel).is_none() => Ok((folder, &self.name)),
            _ => Err(EACCES),
        }
    }

    /// Returns the place for a new file, or fails if the name is taken.
    pub fn free(&self, kernel: &mut Kernel, is_folder: bool) -> Result<(FileId, &str), Error> {
        match self.find(kernel)? {
            Found::Nothing if self.wants_folder && !is_folder => Err(ENOENT),
            Found::Nothing => self.own(kernel),
            _ => Err(EEXIST),
        }
    }

    /// The name for a file that is opened here. A link of `/proc/self/fd` passes on that of its descriptor.
    pub fn opening(&self, kernel: &mut Kernel) -> Option<Opening> {
        if let Folder::Own(folder) = self.folder {
            return Some(Opening { entry: (folder, self.name.clone()), is_removed: false });
        }
        let (_, object) = self.descriptor(kernel)?;
        kernel.machine.files.opening(kernel.machine.object(object).open_file()?).cloned()
    }

    /// The process in whose folder of `/proc` this is, and the path from there to the folder of the name.
    fn owner<'a>(&self, kernel: &'a Kernel) -> Option<(&'a Process, &str)> {
        if let Folder::Pseudo(path) = &self.folder { pseudo::owner(kernel, path) } else { None }
    }

    /// The number and the object of a link in `/proc/PID/fd`.
    fn descriptor(&self, kernel: &Kernel) -> Option<(c_int, Id)> {
        let (process, _) = self.owner(kernel).filter(|(_, folder)| folder.ends_with("fd"))?;
        let number = self.name.parse().ok()?;
        Some((number, process.object(number)?))
    }

    /// The path of a plain name, if it is that of a generated file.
    fn pseudo_path(&self, kernel: &Kernel) -> Option<String> {
        match &self.folder {
            Folder::Own(folder) => kernel
                .machine
                .files
                .real_path((*folder, &self.name))
                .filter(|it| pseudo::owns(it, &kernel.machine.files)),
            Folder::Pseudo(path) => Some(format!("{path}/{}", self.name)),
        }
    }
}

impl Path {
    /// Walks to the folder of the last name.
    pub fn spot(&self, kernel: &mut Kernel) -> Result<Spot, Error> {
        Walk::new(kernel).begin(self)
    }

    /// Walks to the end. `follows` tells whether to follow a link there, and `creates` whether the call is `open` with `O_CREAT`.
    pub fn walk(&self, kernel: &mut Kernel, follows: bool, creates: bool) -> Result<(Spot, Found), Error> {
        let mut walk = Walk::new(kernel);
        let spot = walk.begin(self)?;
        walk.end(spot, follows, creates)
    }

    /// Returns a file that must exist, by `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH` in the flags.
    pub fn find(&self, kernel: &mut Kernel, flags: c_int) -> Result<Found, Error> {
        if self.1.is_empty() && flags & libc::AT_EMPTY_PATH != 0 {
            return Walk::new(kernel).start(self.0);
        }
        Some(self.walk(kernel, flags & libc::AT_SYMLINK_NOFOLLOW == 0, false)?.1).filter(Found::exists).ok_or(ENOENT)
    }

    /// The same, with the name by which the file was found. inotify tells the folder of that name.
    pub fn find_named(&self, kernel: &mut Kernel, flags: c_int) -> Result<(Found, Option<Opening>), Error> {
        if self.1.is_empty() {
            let (found, machine) = (self.find(kernel, flags)?, &kernel.machine);
            let open = kernel.process.object(self.0).and_then(|object| machine.object(object).open_file());
            return Ok((found, open.and_then(|open| machine.files.opening(open)).cloned()));
        }
        let (spot, found) = self.walk(kernel, flags & libc::AT_SYMLINK_NOFOLLOW == 0, false)?;
        Ok((Some(found).filter(Found::exists).ok_or(ENOENT)?, spot.opening(kernel)))
    }
}

/// Returns what an object has opened.
pub fn opened(kernel: &mut Kernel, object: Id) -> Found {
    Walk::new(kernel).opened(object)
}

/// The names that the kernel generates in a folder.
pub fn pseudo_names(kernel: &mut Kernel, folder: &Folder) -> Vec<String> {
    let path = match folder {
        Folder::Own(folder) => kernel.machine.files.inode(*folder).attributes.real.clone(),
        Folder::Pseudo(path) => Some(path.clone()),
    };
    path.filter(|path| pseudo::has_names_in(path, &kernel.machine.files))
        .map_or(Vec::new(), |path| pseudo::names(&path, Walk::new(kernel).view()))
}

/// The resolution of one path.
struct Walk<'a> {
    kernel: &'a mut Kernel,
    links: usize,
    /// Drawn at the first generated file. Few of them use it, but stored cases depend on the draw.
    random: Option<u128>,
}

impl Walk<'_> {
    fn new(kernel: &mut Kernel) -> Walk<'_> {
        Walk { kernel, links: 0, random: None }
    }

    fn begin(&mut self, Path(start, path): &Path) -> Result<Spot, Error> {
        let folder = match path.bytes().next().ok_or(ENOENT)? {
            b'/' => Folder::Own(self.kernel.process.root),
            _ => self.start(*start)?.folder(self.kernel)?,
        };
        self.last_name(folder, path)
    }

    fn start(&mut self, descriptor: c_int) -> Result<Found, Error> {
        match descriptor {
            AT_FDCWD => Ok(self.found(self.kernel.process.folder.clone())),
            _ => self.kernel.adopted_object(descriptor).map(|object| self.opened(object)),
        }
    }

    fn opened(&mut self, object: Id) -> Found {
        match &self.kernel.machine.object(object).kind {
            Kind::File(OpenFile { content: Content::Own(file), .. })
            | Kind::Pipe(_, Some(OpenFile { content: Content::Own(file), .. })) => Found::Own(*file),
            Kind::File(OpenFile { content: Content::Pseudo(path, text), .. }) => {
                self.held(path.clone(), text.is_none())
            }
            Kind::Device(device) => Found::Pseudo(device.path().into(), Entry::Device(*device)),
            _ => Found::Open(object),
        }
    }

    fn found(&mut self, folder: Folder) -> Found {
        match folder {
            Folder::Own(folder) => Found::Own(folder),
            Folder::Pseudo(path) => self.held(path, true),
        }
    }

    fn pseudo(&mut self, path: String) -> Found {
        if let Some(feature) = pseudo::lacking(&path) {
            self.kernel.machine.base.lack(feature, ENOENT);
        }
        pseudo::find(&path, self.view()).map_or(Found::Nothing, |entry| Found::Pseudo(path, entry))
    }

    /// Finds a generated file that is in use. After the end of its process it still exists, and is empty.
    fn held(&mut self, path: String, is_folder: bool) -> Found {
        let empty = if is_folder { Entry::Directory(Vec::new()) } else { Entry::File(Vec::new()) };
        let entry = pseudo::find(&path, self.view()).unwrap_or(empty);
        Found::Pseudo(path, entry)
    }

    fn view(&mut self) -> View<'_> {
        let draw = || u128::from_le_bytes(self.kernel.machine.base.entropy.bytes(16).try_into().expect("16 bytes"));
        View { random: *self.random.get_or_insert_with(draw), kernel: self.kernel }
    }

    /// Follows a magic link of `/proc`. It leads to the file itself, even if that has no name.
    fn jump(&mut self, link: &Spot) -> Result<Option<Found>, Error> {
        if let Some((descriptor, object)) = link.descriptor(self.kernel) {
            let is_inherited = self.kernel.machine.is_inherited(object);
            return if is_inherited { Err(Error::Inherited(descriptor)) } else { Ok(Some(self.opened(object))) };
        }
        let Some((process, _)) = link.owner(self.kernel) else { return Ok(None) };
        Ok(match &*link.name {
            "cwd" => Some(self.found(process.folder.clone())),
            "exe" => process.executable().map(Found::Own),
            "root" => Some(Found::Own(process.root)),
            _ => None,
        })
    }

    fn last_name(&mut self, mut folder: Folder, path: &str) -> Result<Spot, Error> {
        if path.starts_with('/') {
            folder = Folder::Own(self.kernel.process.root);
        }
        let mut names = path.split('/').filter(|name| !name.is_empty()).peekable();
        while let Some(name) = names.next() {
            if let Folder::Own(folder) = folder {
                self.kernel.machine.files.inode(folder).permit(&self.kernel.process.credentials, SEARCH)?;
            }
            let is_last = names.peek().is_none();
            let spot = Spot { folder, name: name.to_owned(), wants_folder: is_last && path.ends_with('/') };
            if is_last {
                return Ok(spot);
            }
            folder = self.end(spot, true, false)?.1.folder(self.kernel)?;
        }
        Ok(Spot { folder, name: String::new(), wants_folder: true })
    }

    fn end(&mut self, mut spot: Spot, follows: bool, creates: bool) -> Result<(Spot, Found), Error> {
        let found = loop {
            if creates && spot.wants_folder && spot.is_plain() {
                return Err(EISDIR);
            }
            let found = self.child(&spot)?;
            if let Found::Own(file) = found {
                self.kernel.machine.files.note_found(file);
            }
            let target = match &found {
                _ if !follows && !spot.wants_folder => None,
                Found::Own(file) => self.kernel.machine.files.inode(*file).attributes.target.clone(),
                Found::Pseudo(_, Entry::Link(target)) => Some(target.clone()),
                _ => None,
            };
            let Some(target) = target else { break found };
            self.links += 1;
            if self.links > LINKS_MAX {
                return Err(ELOOP);
            }
            if let Found::Own(link) = found {
                self.kernel.machine.files.note_access(link, &self.kernel.machine.base);
            }
            if let Some(found) = self.jump(&spot)? {
                break found;
            }
            let wants_folder = spot.wants_folder;
            spot = self.last_name(spot.folder, &target)?;
            spot.wants_folder |= wants_folder;
        };
        if spot.wants_folder && found.exists() {
            found.folder(self.kernel)?;
        }
        Ok((spot, found))
    }

    fn child(&mut self, spot: &Spot) -> Result<Found, Error> {
        Ok(match (&spot.folder, &*spot.name) {
            (folder, "" | ".") => self.found(folder.clone()),
            (Folder::Own(folder), "..") if *folder == self.kernel.process.root => Found::Own(*folder),
            (Folder::Own(folder), "..") => Found::Own(self.kernel.machine.files.above(*folder)),
            (Folder::Pseudo(path), "..") => match path.rsplit_once('/') {
                Some(("", _)) | None => Found::Own(ROOT),
                Some((parent, _)) => self.pseudo(parent.to_owned()),
            },
            _ => match spot.pseudo_path(self.kernel) {
                Some(path) if pseudo::is_private(self.kernel, &path) => return Err(EACCES),
                // The lookup itself fails there, so no call gets as far as a new file.
                Some(path) if mounts::of(&path).kind == "proc" => {
                    Some(self.pseudo(path)).filter(Found::exists).ok_or(ENOENT)?
                }
                Some(path) => self.pseudo(path),
                None => {
                    let at = spot.own(self.kernel)?;
                    self.kernel.machine.files.lookup(at)?.map_or(Found::Nothing, Found::Own)
                }
            },
        })
    }
}
