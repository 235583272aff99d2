//! Runs sequences on the real Linux, in a process of their own, and if possible in a network of their own.

use std::ffi::c_int;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, UdpSocket};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{mem, process, thread};

use super::addresses::{Names, Network, OWN_HOSTS};
use super::interpreter::{Interpreter, Machine};

/// TCP repeats a SYN after a second. A sequence that comes near this may have seen it.
const DURATION_MAX: Duration = Duration::from_millis(900);

/// Stands for the results of a sequence that took longer, or that lost the processor during `sendmmsg`.
const HELD_UP: &str = "held up";

/// Finds out what this machine offers.
pub fn network(wants_namespace: bool) -> Network {
    let is_private = wants_namespace && in_child(|| enter_namespace().to_string()) == "true";
    let has_ipv6 = in_child(|| {
        assert!(!is_private || enter_namespace());
        UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).is_ok().to_string()
    });
    Network { is_private, has_ipv6: has_ipv6 == "true" }
}

pub fn run(sequences: &[String], network: Network, folder: &Path) -> Vec<Option<Vec<String>>> {
    let output = in_child(|| {
        assert!(!network.is_private || enter_namespace(), "no further namespace: {}", io::Error::last_os_error());
        assert!(drop_capabilities());
        let linux = Linux::new();
        let mut candidates = (10_000..30_000).cycle().skip(process::id() as usize * 997 % 20_000).take(1_000_000);
        let mut output = String::new();
        for (calls, index) in sequences.iter().zip(0..) {
            let (mut ports, mut keepers) = (Names::ports(index), Vec::new());
            if !network.is_private && calls.contains("AF_INET") {
                ports = ports.map(|_| candidates.find(|port| reserve(*port, &mut keepers)).expect("a port is free"));
            }
            let mut interpreter = Interpreter::new(Names::new(network, folder, ports), &linux);
            let start = Instant::now();
            let (mut results, mut is_calm) = (Vec::new(), true);
            for call in calls.lines() {
                // A busy kernel leaves packets to a thread of its own, so a refusal of one message can miss the next one.
                let before = (call.contains("sendmmsg") && calls.contains("AF_INET")).then(context_switches);
                results.push(interpreter.call(call));
                is_calm &= before.is_none_or(|before| before == context_switches());
            }
            output += &if is_calm && start.elapsed() < DURATION_MAX { results.join("\n") } else { HELD_UP.to_owned() };
            output += "\n\n";
        }
        output
    });
    let results = |text: &str| (text != HELD_UP).then(|| text.lines().map(str::to_owned).collect());
    output.split_terminator("\n\n").map(results).collect()
}

fn context_switches() -> i64 {
    // SAFETY: the structure lives during the call, and all zeros is a valid one.
    unsafe {
        let mut usage: libc::rusage = mem::zeroed();
        assert_eq!(libc::getrusage(libc::RUSAGE_THREAD, &mut usage), 0);
        usage.ru_nvcsw + usage.ru_nivcsw
    }
}

/// Runs a function in a process with one thread, without privileges of a terminal, and without other descriptors.
pub fn in_child(function: impl FnOnce() -> String) -> String {
    let (mut reader, writer) = io::pipe().unwrap();
    // SAFETY: the child needs no lock of another thread but that of the allocator, which libc keeps usable.
    let child = unsafe { libc::fork() };
    assert!(child >= 0, "fork: {}", io::Error::last_os_error());
    if child == 0 {
        // SAFETY: the child never returns to the owners of the descriptors that it closes.
        let mut output = unsafe {
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
            // A terminal would send `SIGWINCH`.
            libc::setsid();
            // A call that waits is a bug of the interpreter, and must not hang the test.
            libc::alarm(300);
            libc::dup2(writer.as_raw_fd(), 0);
            libc::syscall(libc::SYS_close_range, 3, u32::MAX, 0);
            File::from_raw_fd(0)
        };
        let result = panic::catch_unwind(AssertUnwindSafe(function));
        let is_ok = result.is_ok();
        let text = result.unwrap_or_else(|panic| panic.downcast_ref::<String>().cloned().unwrap_or("a panic".into()));
        let is_ok = output.write_all(text.as_bytes()).is_ok() && is_ok;
        // SAFETY: the child has nothing to clean up.
        unsafe { libc::_exit(c_int::from(!is_ok)) }
    }
    drop(writer);
    let (mut output, mut status) = (String::new(), 0);
    reader.read_to_string(&mut output).unwrap();
    // SAFETY: the status lives during the call.
    assert_eq!(unsafe { libc::waitpid(child, &mut status, 0) }, child);
    assert!(status == 0, "the real side ended with status {status:#x}: {output}");
    output
}

/// Moves this process into a network that has only the loopback device, and gives up the privileges that come with it.
///
/// Its semaphores then end with it, even after a crash.
fn enter_namespace() -> bool {
    // SAFETY: all structures live during the calls, and all zeros is a valid request.
    unsafe {
        // `SCM_CREDENTIALS` can name only ids that the namespace knows.
        let [user, group] = [libc::geteuid(), libc::getegid()].map(|id| format!("1000 {id} 1"));
        let maps = [("setgroups", "deny"), ("uid_map", &user), ("gid_map", &group)];
        if libc::unshare(libc::CLONE_NEWUSER | libc::CLONE_NEWNET | libc::CLONE_NEWIPC) != 0
            || maps.iter().any(|(name, text)| fs::write(format!("/proc/self/{name}"), text).is_err())
        {
            return false;
        }
        let mut request: libc::ifreq = mem::zeroed();
        request.ifr_name[..2].copy_from_slice(&[b'l' as _, b'o' as _]);
        request.ifr_ifru.ifru_flags = libc::IFF_UP as _;
        libc::ioctl(socket(libc::SOCK_DGRAM).as_raw_fd(), libc::SIOCSIFFLAGS, &request) == 0
            && drop_capabilities()
            && has_settled()
    }
}

/// Afterwards even root is only the owner of its files.
pub fn drop_capabilities() -> bool {
    const CAPABILITIES_VERSION_3: u32 = 0x2008_0522;
    // SAFETY: both structures live during the call.
    unsafe { libc::syscall(libc::SYS_capset, &[CAPABILITIES_VERSION_3, 0], &[0_u32; 6]) == 0 }
}

/// Waits until the kernel has added the route to `::1`, which a worker of its own does.
fn has_settled() -> bool {
    let Ok(socket) = UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)) else { return true };
    socket.set_read_timeout(Some(Duration::from_millis(1))).unwrap();
    let own = socket.local_addr().unwrap();
    (0..10_000).any(|_| {
        let _ = socket.send_to(&[0], own);
        socket.recv(&mut [0]).is_ok()
    })
}

/// Reserves a port in a network that other programs share.
///
/// The keepers hold it on an address that no sequence uses. So no other program has it on a wildcard address or gets it there,
/// and other copies of this test leave it alone. Only these use the addresses of [`OWN_HOSTS`].
fn reserve(port: u16, keepers: &mut Vec<OwnedFd>) -> bool {
    let bound = |kind, host: Ipv4Addr| {
        let (socket, sin_addr) = (socket(kind), libc::in_addr { s_addr: host.to_bits().to_be() });
        let address =
            libc::sockaddr_in { sin_family: libc::AF_INET as _, sin_port: port.to_be(), sin_addr, sin_zero: [0; 8] };
        // SAFETY: the address lives during the call, and has this length.
        (unsafe { libc::bind(socket.as_raw_fd(), (&raw const address).cast(), 16) } == 0).then_some(socket)
    };
    let held = [libc::SOCK_STREAM, libc::SOCK_DGRAM].map(|kind| bound(kind, Ipv4Addr::new(127, 77, 0, 77)));
    // An earlier sequence can have left a connection in `TIME_WAIT`.
    let is_free =
        held.iter().all(Option::is_some) && OWN_HOSTS.iter().all(|host| bound(libc::SOCK_STREAM, *host).is_some());
    if is_free {
        keepers.extend(held.into_iter().flatten());
    }
    is_free
}

fn socket(kind: c_int) -> OwnedFd {
    // SAFETY: the arguments are numbers.
    let descriptor = unsafe { libc::socket(libc::AF_INET, kind, 0) };
    assert!(descriptor >= 0, "socket: {}", io::Error::last_os_error());
    // SAFETY: the descriptor is new.
    unsafe { OwnedFd::from_raw_fd(descriptor) }
}

/// The real kernel, made to finish the work of each call before the next one.
struct Linux {
    /// A socket that is connected to itself.
    echo: UdpSocket,
}

impl Linux {
    fn new() -> Linux {
        // Packets and timers keep their order only on one processor.
        // SAFETY: the set lives during the calls, and all zeros is an empty one.
        unsafe {
            let mut set = mem::zeroed();
            libc::CPU_SET(libc::sched_getcpu() as usize, &mut set);
            assert_eq!(libc::sched_setaffinity(0, size_of_val(&set), &set), 0);
        }
        let echo = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        echo.connect(echo.local_addr().unwrap()).unwrap();
        Linux { echo }
    }

    /// Waits for all packets that are on their way, and for their answers.
    ///
    /// A busy kernel leaves packets to a thread of its own. They wait in one queue, so the echo arrives after them. The longest
    /// exchange, a handshake that ends in a reset, has four packets.
    fn deliver(&self) {
        for _ in 0..4 {
            self.echo.send(&[0]).unwrap();
            // SAFETY: the buffer is empty.
            if unsafe { libc::recv(self.echo.as_raw_fd(), std::ptr::null_mut(), 0, libc::MSG_DONTWAIT) } == 0 {
                return;
            }
            self.echo.recv(&mut [0]).unwrap();
        }
    }
}

impl Machine for Linux {
    fn settle(&self, streams: &[c_int]) {
        self.deliver();
        for &stream in streams {
            let has_no_delay = get(stream, libc::TCP_NODELAY);
            // Turning the option on sends what Nagle's algorithm or the automatic cork holds back.
            set(stream, libc::IPPROTO_TCP, libc::TCP_NODELAY, &[1]);
            set(stream, libc::IPPROTO_TCP, libc::TCP_NODELAY, &[has_no_delay]);
        }
        if !streams.is_empty() {
            self.deliver();
            streams.iter().for_each(|stream| set(*stream, libc::IPPROTO_TCP, libc::TCP_QUICKACK, &[1]));
            self.deliver();
        }
    }

    /// No option hastens this ACK, because the FIN counts as unread data.
    fn await_acknowledgements(&self, streams: &[c_int]) {
        const FIN_WAIT1: c_int = 4;
        const LAST_ACK: c_int = 9;
        const CLOSING: c_int = 11;
        // The first byte of the structure is the state.
        let waits = |stream: &c_int| matches!(get(*stream, libc::TCP_INFO) & 0xff, FIN_WAIT1 | LAST_ACK | CLOSING);
        let start = Instant::now();
        while streams.iter().any(waits) && start.elapsed() < DURATION_MAX {
            thread::sleep(Duration::from_millis(2));
        }
    }

    fn discard(&self, stream: c_int) {
        set(stream, libc::SOL_SOCKET, libc::SO_LINGER, &[1, 0]);
    }
}

fn get(stream: c_int, option: c_int) -> c_int {
    let (mut value, mut len): (c_int, _) = (0, 4);
    // SAFETY: the value and its length live during the call.
    let result = unsafe { libc::getsockopt(stream, libc::IPPROTO_TCP, option, (&raw mut value).cast(), &mut len) };
    assert_eq!(result, 0, "option {option}: {}", io::Error::last_os_error());
    value
}

fn set(socket: c_int, level: c_int, option: c_int, value: &[c_int]) {
    // SAFETY: the value lives during the call, and has this length.
    let result = unsafe { libc::setsockopt(socket, level, option, value.as_ptr().cast(), size_of_val(value) as u32) };
    assert_eq!(result, 0, "option {option}: {}", io::Error::last_os_error());
}
