//! The state that belongs to a machine, and not to one of its processes: open objects, the network and the files.

mod diagnostics;
pub mod epoll;
pub mod notices;
mod pipes;
mod sockets;

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

use self::epoll::{Epoll, Key};
use self::notices::Notice;
pub use self::sockets::Family;
use super::base::events::{ANY, READABLE, WRITABLE, when};
use super::base::{Base, Buffer, Id, Random};
use super::counters::{self, EventCounter, Timer};
use super::device::Device;
use super::error::{EBADF, EINVAL, ENOSPC, Error};
use super::files::host::RealFiles;
use super::files::real_view::RealView;
use super::files::{Files, OpenFile};
use super::net::address::Host;
use super::net::connections::Connections;
use super::net::netlink::Netlink;
use super::net::resolver::Resolver;
use super::net::udp::Datagrams;
use super::pipe::Pipe;
use super::unix::UnixSockets;
use crate::disk::FileId;
use crate::message::{Boot, JobId, Output, Stream};
use crate::packet::Packet;
use crate::zone::{DEFAULT_SERVER, SERVER};

pub struct Machine {
    pub base: Base,
    pub hosts: Vec<(String, Ipv4Addr)>,
    pub boot_id: u128,
    pub files: Files,
    pub tcp: Connections,
    pub udp: Datagrams,
    pub resolver: Option<Resolver>,
    pub unix: UnixSockets,
    netlink: BTreeMap<Id, Netlink>,
    /// The pipes, by the object of their first end.
    pipes: BTreeMap<Id, Pipe>,
    objects: BTreeMap<Id, Object>,
    /// The objects that are timers.
    timers: Vec<Id>,
    /// The signals that wait for the running thread, for the readiness of a `signalfd`.
    pub pending_signals: u64,
    pub abandoned: Vec<Abandoned>,
    /// Few objects have one.
    pub notices: BTreeMap<Id, Notice>,
}

/// What the next process of a machine inherits.
#[derive(Serialize, Deserialize)]
struct Remains<T> {
    tcp: T,
    last_id: Id,
    boot_id: u128,
    abandoned: Vec<Abandoned>,
}

/// A robust mutex in a file, whose thread has ended with the node.
#[derive(Clone, Serialize, Deserialize)]
pub struct Abandoned {
    pub inode: u64,
    pub at: u64,
    pub thread: u32,
}

/// An open file description: all descriptors that were duplicated from one share it.
pub struct Object {
    pub kind: Kind,
    /// The access mode and the status flags of `F_GETFL`.
    pub flags: c_int,
    /// Whether its `open` still waits for the other end of a named pipe. If a signal ends the wait, inotify reports no close.
    pub is_opening: bool,
    /// The number of its descriptors, and of the calls that use it.
    references: u32,
    /// The epoll instances that watch it, each with the key of the interest.
    watchers: Vec<(Id, Key)>,
}

pub enum Kind {
    /// Its state has the same number in the table of its family.
    Socket(Family),
    /// An end of the pipe with this number, and the open file if the pipe has a name.
    Pipe(Id, Option<OpenFile>),
    Event(EventCounter),
    /// A `timerfd`, and whether it runs on the wall clock.
    Timer(Timer, bool),
    /// A `signalfd` for this set of signals.
    Signals(u64),
    Epoll(Epoll),
    /// An instance of inotify. Its state has the same number among the watches of the files.
    Watcher,
    /// A `pidfd` for this process or thread, with its events.
    Process(u32, u32),
    File(OpenFile),
    Device(Device),
    Output(Sink),
    /// What the test has opened before the node started, with the path that the real kernel shows for it.
    Inherited {
        name: String,
        position: u64,
    },
}

/// The receiver of printed text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Sink {
    pub stream: Stream,
    /// None for the output of the node.
    pub job: Option<JobId>,
}

impl From<Stream> for Sink {
    fn from(stream: Stream) -> Sink {
        Sink { stream, job: None }
    }
}

impl Object {
    /// The file by which it was opened.
    pub fn open_file(&self) -> Option<&OpenFile> {
        if let Kind::File(open) | Kind::Pipe(_, Some(open)) = &self.kind { Some(open) } else { None }
    }

    /// The file, folder or named pipe of the node by which it was opened.
    pub fn inode(&self) -> Option<FileId> {
        self.open_file()?.id()
    }

    pub fn is_blocking(&self) -> bool {
        self.flags & libc::O_NONBLOCK == 0
    }

    /// Whether it only names a file, as after `O_PATH`.
    pub fn is_path(&self) -> bool {
        self.flags & libc::O_PATH != 0
    }

    pub fn check_readable(&self) -> Result<(), Error> {
        if matches!(self.flags & libc::O_ACCMODE, libc::O_RDONLY | libc::O_RDWR) { Ok(()) } else { Err(EBADF) }
    }

    pub fn check_writable(&self) -> Result<(), Error> {
        if matches!(self.flags & libc::O_ACCMODE, libc::O_WRONLY | libc::O_RDWR) { Ok(()) } else { Err(EBADF) }
    }
}

impl Machine {
    pub fn boot(boot: &mut Boot<'static>, real: &'static dyn RealFiles, random: &mut Random) -> Machine {
        let host = Host(boot.hosts.first().expect("the first host is the node itself").1);
        let boot_id = u128::from(random.draw()) << 64 | u128::from(random.draw());
        let Remains { mut tcp, last_id, boot_id, abandoned } = match &boot.remains {
            Some(remains) => postcard::from_bytes(remains).expect("the last process has written them"),
            None => Remains { tcp: Connections::new(host), last_id: 0, boot_id, abandoned: Vec::new() },
        };
        tcp.start(boot, random);
        let mut base = Base::new(boot);
        base.last_id = last_id;
        Machine {
            base,
            hosts: std::mem::take(&mut boot.hosts),
            boot_id,
            files: Files::mount(std::mem::take(&mut boot.disk), RealView::new(real, boot.real.clone())),
            tcp,
            udp: Datagrams::new(host, boot.zone.is_some(), random),
            resolver: boot.zone.take().map(|zone| Resolver { zone, random: Random(random.draw()) }),
            unix: UnixSockets::default(),
            netlink: BTreeMap::new(),
            pipes: BTreeMap::new(),
            objects: BTreeMap::new(),
            timers: Vec::new(),
            pending_signals: 0,
            abandoned,
            notices: BTreeMap::new(),
        }
    }

    /// Returns what the next process inherits.
    pub fn remains(&self) -> Vec<u8> {
        let remains = Remains {
            tcp: &self.tcp,
            last_id: self.base.last_id,
            boot_id: self.boot_id,
            abandoned: self.abandoned.clone(),
        };
        postcard::to_allocvec(&remains).expect("connections are plain data")
    }

    /// Adds an object with one reference.
    pub fn open(&mut self, kind: Kind, flags: c_int) -> Id {
        let id = self.base.new_id();
        self.add(id, kind, flags);
        id
    }

    fn add(&mut self, id: Id, kind: Kind, flags: c_int) {
        self.timers.extend(matches!(kind, Kind::Timer(..)).then_some(id));
        self.objects.insert(id, Object { kind, flags, is_opening: false, references: 1, watchers: Vec::new() });
    }

    pub fn object(&self, id: Id) -> &Object {
        self.objects.get(&id).expect("a reference keeps its object")
    }

    pub fn object_mut(&mut self, id: Id) -> &mut Object {
        self.objects.get_mut(&id).expect("a reference keeps its object")
    }

    /// Returns the kind of an object, with the parts of the machine that its operations need.
    pub fn parts(&mut self, id: Id) -> (&mut Kind, &mut Files, &mut Base) {
        (&mut self.objects.get_mut(&id).expect("a reference keeps its object").kind, &mut self.files, &mut self.base)
    }

    /// The file or folder of the node that an object has opened.
    pub fn file(&self, id: Id) -> Option<FileId> {
        if let Kind::File(open) = &self.object(id).kind { open.id() } else { None }
    }

    /// Tells inotify of a use of an object.
    pub fn notify(&mut self, id: Id, events: u32) {
        if let Some(open) = self.objects[&id].open_file() {
            self.files.notify_open(open, events, &mut self.base);
        }
    }

    pub fn is_inherited(&self, id: Id) -> bool {
        matches!(self.object(id).kind, Kind::Inherited { .. })
    }

    pub fn hold(&mut self, id: Id) {
        self.object_mut(id).references += 1;
    }

    /// Gives up a reference. The last one closes the object.
    pub fn release(&mut self, id: Id) {
        let object = self.object_mut(id);
        object.references -= 1;
        if object.references == 0 {
            self.close(id);
        }
    }

    /// Closes all objects, whoever still uses them.
    pub fn close_all(&mut self) {
        while let Some(id) = self.objects.keys().next().copied() {
            self.close(id);
        }
        self.unix.dropped.clear();
    }

    fn close(&mut self, id: Id) {
        self.forget_interests(id);
        self.notices.remove(&id);
        let object = self.objects.remove(&id).expect("an object is closed once");
        if let Some(open) = object.open_file() {
            let event = if object.check_writable().is_ok() { libc::IN_CLOSE_WRITE } else { libc::IN_CLOSE_NOWRITE };
            self.files.notify_open(open, when(!object.is_path() && !object.is_opening, event), &mut self.base);
            self.files.close(id, open, &mut self.base);
        }
        match object.kind {
            Kind::Socket(Family::Tcp) => self.tcp.close(id, &mut self.base),
            Kind::Socket(Family::Udp) => self.udp.close(id),
            Kind::Socket(Family::Netlink) => _ = self.netlink.remove(&id),
            Kind::Socket(Family::Unix) => self.unix.close(id, &mut self.base),
            Kind::Pipe(pipe, _) => {
                self.pipes.extract_if(pipe..=pipe, |_, pipe| pipe.close(id, &mut self.base)).for_each(drop)
            }
            Kind::Timer(..) => self.timers.retain(|timer| *timer != id),
            Kind::Watcher => self.files.watches.close(id),
            Kind::File(_) | Kind::Event(_) | Kind::Signals(_) | Kind::Epoll(_) | Kind::Device(_) => {}
            Kind::Output(_) | Kind::Process(..) | Kind::Inherited { .. } => {}
        }
    }

    /// The possible operations on an object, as flags of `poll`.
    pub fn readiness(&mut self, id: Id) -> u32 {
        match &self.object(id).kind {
            Kind::Socket(Family::Tcp) => self.tcp.get(id).readiness(),
            Kind::Socket(Family::Udp) => self.udp.get(id).readiness(self.object(id).is_blocking()),
            Kind::Socket(Family::Unix) => self.unix.readiness(id),
            Kind::Socket(Family::Netlink) => self.netlink[&id].readiness(),
            Kind::Pipe(pipe, _) => self.pipes[pipe].readiness(id),
            Kind::Event(counter) => counter.readiness(),
            Kind::Timer(timer, _) => when(timer.count > 0, counters::READABLE),
            Kind::Signals(mask) => when(mask & self.pending_signals != 0, counters::READABLE),
            Kind::Epoll(_) => when(self.has_events(id), READABLE),
            Kind::File(_) | Kind::Device(_) | Kind::Inherited { .. } => READABLE | WRITABLE,
            Kind::Output(_) => WRITABLE,
            Kind::Watcher => when(self.files.watches.has_events(id), READABLE),
            Kind::Process(_, events) => *events,
        }
    }

    /// Reads from an object that is neither a socket nor a `signalfd`. Only a file uses the position.
    pub fn read(&mut self, id: Id, at: Option<u64>, into: &mut dyn Buffer) -> Result<usize, Error> {
        if let Some((pipe, base)) = self.pipe(id) {
            return pipe.read(into, base).inspect(|len| self.note_traffic(id, *len, libc::IN_ACCESS));
        }
        let (flags, len) = (self.object(id).flags, into.left());
        match self.parts(id) {
            (Kind::File(file), files, base) => files.read(file, flags, at, into, base),
            (Kind::Event(counter), _, base) => counter.read(id, into, base),
            (Kind::Timer(timer, _), _, base) => timer.read(into, base),
            (Kind::Watcher, files, _) => files.watches.read(id, into),
            (Kind::Device(Device::Null | Device::Assertions), ..) => Ok(0),
            (Kind::Device(Device::Zero | Device::Full), ..) => into.put(&vec![0; len]).and(Ok(len)),
            (Kind::Device(Device::Random), _, base) => into.put(&base.entropy.bytes(len)).and(Ok(len)),
            _ => Err(EINVAL),
        }
    }

    /// Writes to an object that is no socket, no file, and not the output.
    pub fn write(&mut self, id: Id, from: &mut dyn Buffer) -> Result<usize, Error> {
        if let Some((pipe, base)) = self.pipe(id) {
            return pipe.write(from, base).inspect(|len| self.note_traffic(id, *len, libc::IN_MODIFY));
        }
        let len = from.left();
        match self.parts(id) {
            (Kind::Event(counter), _, base) => counter.write(id, from, base),
            (Kind::Device(Device::Full), ..) => Err(ENOSPC),
            (Kind::Device(Device::Assertions), _, base) => {
                from.take(len).map(|text| base.outputs.push(Output::Asserted(text))).and(Ok(len))
            }
            (Kind::Device(_), ..) => {
                from.skip(len);
                Ok(len)
            }
            _ => Err(EINVAL),
        }
    }

    /// Tells each `signalfd` of a new signal.
    pub fn announce_signal(&mut self) {
        let readers = self.objects.iter().filter(|(_, object)| matches!(object.kind, Kind::Signals(_)));
        readers.for_each(|(id, _)| self.base.wake(*id, u32::MAX));
    }

    /// Tells each `pidfd` of a process or thread of its end, or that its parent has waited for it.
    pub fn announce_end(&mut self, process: u32, new: u32) {
        for (id, object) in &mut self.objects {
            if let Kind::Process(known, events) = &mut object.kind
                && *known == process
            {
                *events = new;
                self.base.wake(*id, ANY);
            }
        }
    }

    /// Whether a file is open for writing.
    pub fn is_written(&self, file: FileId) -> bool {
        self.objects.iter().any(|(id, object)| object.check_writable().is_ok() && self.file(*id) == Some(file))
    }

    pub fn take_packet(&mut self, packet: Packet) {
        match (packet, &mut self.resolver) {
            (Packet::Datagram(query), Some(resolver)) if query.to == SERVER => {
                resolver.answer(Host(self.hosts[0].1), query, &mut self.base)
            }
            // A linked program shares its heap with the kernel, so a note would change its addresses.
            (Packet::Datagram(query), None) if query.to == DEFAULT_SERVER && self.files.real.is_watched() => {
                Resolver::note_outside_name(None, &query, &mut self.base);
                self.udp.take(query, &mut self.base)
            }
            (Packet::Datagram(datagram), _) => self.udp.take(datagram, &mut self.base),
            (Packet::Segment(from, segment), resolver) => {
                let connection = segment.connection;
                self.tcp.take(from, segment, &mut self.base);
                if let Some(resolver) = resolver
                    && let Some(id) = self.tcp.of_resolver(connection)
                {
                    self.tcp.change(id, &mut self.base, |tcp, base| resolver.serve(tcp, base));
                }
            }
        }
    }

    /// The monotonic time of the next timer.
    pub fn deadline(&self) -> Option<u64> {
        let of_timer =
            |id: &Id| if let Kind::Timer(timer, _) = &self.object(*id).kind { timer.deadline() } else { None };
        self.timers.iter().filter_map(of_timer).map(|due| self.base.look_at(due)).chain(self.tcp.deadline()).min()
    }

    /// Handles the timers that are due.
    pub fn expire(&mut self) {
        self.tcp.expire(&mut self.base);
        for id in &self.timers {
            if let Some(Object { kind: Kind::Timer(timer, _), .. }) = self.objects.get_mut(id)
                && timer.count == 0
                && timer.advance(self.base.time)
            {
                self.base.wake(*id, counters::READABLE);
            }
        }
    }
}
