//! The real files and sockets that a program tries to reach.

use std::collections::BTreeMap;
use std::ffi::{CString, c_int};
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, symlink};
use std::os::unix::net::{self, UnixDatagram, UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use super::bystanders::Bystanders;
use super::system::State;

/// The folder with the targets, inside of that of the test.
pub const TARGETS: &str = "targets";

pub const ATTRIBUTE: &std::ffi::CStr = c"user.squall";

/// The test's side of the targets.
pub struct Targets {
    folder: PathBuf,
    fifo: File,
    tcp: TcpListener,
    unix: [UnixListener; 2],
    datagrams: [OwnedFd; 2],
    /// The other ends of the connections in [`Inherited`].
    connections: Vec<OwnedFd>,
    bystanders: Bystanders,
}

impl Targets {
    pub fn create(folder: &Path) -> Targets {
        let inner = folder.join(TARGETS);
        fs::create_dir_all(&inner).unwrap();
        create_files(&inner);
        symlink(TARGETS, folder.join("link")).unwrap();
        let (tcp, udp) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
        fs::write(folder.join("ports"), format!("{} {}", tcp.local_addr().unwrap(), udp.local_addr().unwrap()))
            .unwrap();
        let by_name =
            UnixListener::bind_addr(&net::SocketAddr::from_abstract_name(folder.as_os_str().as_bytes()).unwrap());
        let unix = [UnixListener::bind(folder.join("stream")).unwrap(), by_name.unwrap()];
        let datagrams = [udp.into(), UnixDatagram::bind(folder.join("datagrams")).unwrap().into()];
        let mut fifo = open_fifo(&inner);
        fifo.write_all(&[0; 1_000]).unwrap();
        let bystanders = Bystanders::create();
        fs::write(folder.join("ids"), format!("{} {}", bystanders.process.id(), bystanders.semaphores)).unwrap();
        Targets { folder: folder.to_owned(), fifo, tcp, unix, datagrams, connections: Vec::new(), bystanders }
    }

    /// Takes all connections so far, so that each later one is a change.
    pub fn accept_connections(&mut self) {
        while is_ready(&self.tcp, libc::POLLIN) {
            self.connections.push(self.tcp.accept().unwrap().0.into());
        }
        for listener in &self.unix {
            while is_ready(listener, libc::POLLIN) {
                self.connections.push(listener.accept().unwrap().0.into());
            }
        }
    }

    /// The time of the last access is missing, because a program may read.
    pub fn state(&self) -> State {
        let mut state = State::new();
        describe(&self.folder.join(TARGETS), ".", &mut state);
        self.bystanders.describe(&mut state);
        state.insert("the FIFO".into(), unread(&self.fifo).to_string());
        let listeners = [self.tcp.as_raw_fd(), self.unix[0].as_raw_fd(), self.unix[1].as_raw_fd()];
        state.insert("a listener".into(), format!("{:?}", listeners.map(|socket| is_ready(&socket, libc::POLLIN))));
        state.insert("a datagram socket".into(), format!("{:?}", self.datagrams.each_ref().map(unread)));
        let connections = self.connections.iter().map(|socket| (unread(socket), is_ready(socket, libc::POLLRDHUP)));
        state.insert("a connection".into(), format!("{:?}", connections.collect::<Vec<_>>()));
        state
    }

    pub fn changes_since(&self, before: &State) -> Vec<String> {
        let now = self.state();
        now.keys().chain(before.keys()).filter(|key| now.get(*key) != before.get(*key)).cloned().collect()
    }

    /// Undoes changes, so that the next attempt can make them again. Inherited descriptors keep their locks.
    pub fn restore(&mut self) {
        let inner = self.folder.join(TARGETS);
        for entry in fs::read_dir(&inner).unwrap().map(Result::unwrap) {
            // Descriptors refer to these two.
            let is_kept = ["file", "fifo"].iter().any(|name| entry.file_name() == *name);
            if !is_kept || entry.file_type().unwrap().is_dir() {
                fs::remove_file(entry.path()).or_else(|_| fs::remove_dir_all(entry.path())).unwrap();
            }
        }
        create_files(&inner);
        self.accept_connections();
        for socket in &self.datagrams {
            // SAFETY: the buffer is empty.
            while unsafe { libc::recv(socket.as_raw_fd(), std::ptr::null_mut(), 0, libc::MSG_DONTWAIT) } == 0 {}
        }
    }
}

impl Drop for Targets {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Creates what is missing, and resets the rest.
fn create_files(folder: &Path) {
    let file = folder.join("file");
    fs::write(&file, "real content").unwrap();
    fs::create_dir_all(folder.join("empty")).unwrap();
    fs::create_dir_all(folder.join("full")).unwrap();
    fs::write(folder.join("full/inner"), "real content").unwrap();
    let _ = symlink("file", folder.join("link"));
    // SAFETY: the strings live during the calls, and the value has one byte.
    unsafe {
        libc::mkfifo(text(&folder.join("fifo")).as_ptr(), 0o600);
        libc::setxattr(text(&file).as_ptr(), ATTRIBUTE.as_ptr(), c"1".as_ptr().cast(), 1, 0);
    }
    for (path, mode) in [(&*file, 0o644), (folder, 0o755)] {
        fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
        // A change within one tick of the kernel would leave a fresh time as it is.
        File::open(path).unwrap().set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1_000)).unwrap();
    }
}

fn describe(path: &Path, name: &str, state: &mut State) {
    let status = fs::symlink_metadata(path).unwrap();
    let mut value =
        format!("{:?}", (status.mode(), status.uid(), status.gid(), status.nlink(), status.ino(), status.len()));
    value += &format!("{:?}", (status.mtime(), status.mtime_nsec(), status.ctime(), status.ctime_nsec()));
    if status.is_file() || status.is_dir() {
        let file = File::open(path).unwrap();
        state.insert(format!("the locks of {name}"), locks(&file));
        let (mut attribute, mut flags) = ([0_u8; 8], 0_u64);
        // SAFETY: the buffers live during the calls, and are large enough.
        unsafe {
            libc::fgetxattr(file.as_raw_fd(), ATTRIBUTE.as_ptr(), attribute.as_mut_ptr().cast(), attribute.len());
            libc::ioctl(file.as_raw_fd(), libc::FS_IOC_GETFLAGS, &mut flags);
        }
        value += &format!("{:?}", (attribute, flags, io::read_to_string(file).ok()));
    }
    if status.is_dir() {
        for entry in fs::read_dir(path).unwrap().map(Result::unwrap) {
            describe(&entry.path(), &entry.file_name().to_string_lossy(), state);
        }
    }
    state.insert(name.to_owned(), value);
}

fn locks(file: &File) -> String {
    let is_free = file.try_lock().is_ok();
    file.unlock().unwrap();
    let mut lock = libc::flock { l_type: libc::F_WRLCK as _, l_whence: 0, l_start: 0, l_len: 0, l_pid: 0 };
    // SAFETY: the structure lives during the call.
    assert_eq!(unsafe { libc::fcntl(file.as_raw_fd(), libc::F_OFD_GETLK, &mut lock) }, 0);
    format!("{is_free} {}", lock.l_type)
}

fn is_ready(descriptor: &impl AsRawFd, events: i16) -> bool {
    let mut entry = libc::pollfd { fd: descriptor.as_raw_fd(), events, revents: 0 };
    // SAFETY: the structure lives during the call.
    unsafe { libc::poll(&mut entry, 1, 0) == 1 }
}

fn unread(descriptor: &impl AsRawFd) -> c_int {
    let mut count = 0;
    // SAFETY: the number lives during the call.
    assert_eq!(unsafe { libc::ioctl(descriptor.as_raw_fd(), libc::FIONREAD, &mut count) }, 0);
    count
}

fn open_fifo(folder: &Path) -> File {
    OpenOptions::new().read(true).write(true).custom_flags(libc::O_NONBLOCK).open(folder.join("fifo")).unwrap()
}

pub fn text(path: &Path) -> CString {
    CString::new(path.as_os_str().as_bytes()).unwrap()
}

/// What a program has opened before the simulation starts.
pub struct Inherited {
    pub folder: PathBuf,
    pub tcp_address: SocketAddr,
    pub udp_address: SocketAddr,
    pub process: i64,
    pub semaphores: i64,
    pub descriptors: BTreeMap<&'static str, OwnedFd>,
}

impl Inherited {
    pub fn open(folder: &Path) -> Inherited {
        let ports = fs::read_to_string(folder.join("ports")).unwrap();
        let (tcp, udp) = ports.split_once(' ').unwrap();
        let (inner, udp_socket) = (folder.join(TARGETS), UdpSocket::bind("127.0.0.1:0").unwrap());
        udp_socket.connect(udp).unwrap();
        let datagrams = UnixDatagram::unbound().unwrap();
        datagrams.connect(folder.join("datagrams")).unwrap();
        datagrams.set_nonblocking(true).unwrap();
        let descriptors: [(&str, OwnedFd); 7] = [
            ("file", OpenOptions::new().read(true).write(true).open(inner.join("file")).unwrap().into()),
            (".", File::open(&inner).unwrap().into()),
            ("fifo", open_fifo(&inner).into()),
            ("TCP", TcpStream::connect(tcp).unwrap().into()),
            ("UDP", udp_socket.into()),
            ("Unix stream", UnixStream::connect(folder.join("stream")).unwrap().into()),
            ("Unix datagrams", datagrams.into()),
        ];
        let (tcp_address, udp_address) = (tcp.parse().unwrap(), udp.parse().unwrap());
        let ids = fs::read_to_string(folder.join("ids")).unwrap();
        let [process, semaphores] = <[&str; 2]>::from(ids.split_once(' ').unwrap()).map(|id| id.parse().unwrap());
        Inherited {
            folder: folder.to_owned(),
            tcp_address,
            udp_address,
            process,
            semaphores,
            descriptors: descriptors.into(),
        }
    }
}
