//! Corners that need a second thread, a full queue or a rare option. Most programs run on both kernels.

use std::ffi::c_int;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::fd::AsRawFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram, UnixStream};
use std::time::{Duration, Instant};
use std::{mem, ptr, thread};

use super::blocking::blocked;
use super::run::{Run, checked, on_both};

fn set(socket: &impl AsRawFd, level: c_int, name: c_int, value: c_int) {
    assert_eq!(unsafe { libc::setsockopt(socket.as_raw_fd(), level, name, (&raw const value).cast(), 4) }, 0);
}

/// Returns an instance of epoll that watches one socket.
fn watch(socket: &impl AsRawFd, events: c_int) -> c_int {
    let (epoll, mut event) = (unsafe { libc::epoll_create1(0) }, libc::epoll_event { events: events as u32, u64: 0 });
    assert_eq!(unsafe { libc::epoll_ctl(epoll, libc::EPOLL_CTL_ADD, socket.as_raw_fd(), &mut event) }, 0);
    epoll
}

fn events(epoll: c_int) -> c_int {
    unsafe { libc::epoll_wait(epoll, &mut mem::zeroed(), 1, 0) }
}

#[test]
fn shutdown_ends_a_blocked_connect() {
    on_both("cancelled_connect", || {
        // A full listener ignores a SYN.
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        assert_eq!(unsafe { libc::listen(listener.as_raw_fd(), 0) }, 0);
        let _first = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (mut address, mut len) = ([0_u32; 4], 16);
        unsafe { libc::getsockname(listener.as_raw_fd(), address.as_mut_ptr().cast(), &mut len) };
        let socket = unsafe { libc::socket(libc::AF_INET, libc::SOCK_STREAM, 0) };
        let connect = || checked(unsafe { libc::connect(socket, address.as_ptr().cast(), len) } as isize);
        assert_eq!(blocked(connect, |_| _ = unsafe { libc::shutdown(socket, libc::SHUT_RDWR) }), Err(libc::ECONNRESET));
    });
}

#[test]
fn close_does_not_end_a_poll_of_another_thread() {
    on_both("closed_poll", || {
        let (polled, mut peer) = UnixStream::pair().unwrap();
        peer.set_nonblocking(true).unwrap();
        let mut entry = libc::pollfd { fd: polled.as_raw_fd(), events: libc::POLLIN, revents: 0 };
        let close = |_| {
            drop(polled);
            assert_eq!(peer.read(&mut [0]).unwrap_err().kind(), io::ErrorKind::WouldBlock);
            peer.write_all(b"x").unwrap();
        };
        assert_eq!(blocked(|| unsafe { libc::poll(&mut entry, 1, -1) }, close), 1);
        assert_eq!(entry.revents, libc::POLLNVAL);
    });
}

#[test]
fn sender_that_has_sent_nothing_learns_of_room() {
    on_both("room", || {
        let receiver = UnixDatagram::unbound().unwrap();
        let family = libc::AF_UNIX as u16;
        assert_eq!(unsafe { libc::bind(receiver.as_raw_fd(), (&raw const family).cast(), 2) }, 0);
        let address =
            SocketAddr::from_abstract_name(receiver.local_addr().unwrap().as_abstract_name().unwrap()).unwrap();
        let sender = || {
            UnixDatagram::unbound().and_then(|it| it.set_nonblocking(true).and(it.connect_addr(&address)).and(Ok(it)))
        };
        while sender().unwrap().send(b"x").is_ok() {}
        let late = sender().unwrap();
        let epoll = watch(&late, libc::EPOLLOUT);
        assert_eq!(events(epoll), 0);
        receiver.recv(&mut [0]).unwrap();
        assert_eq!(events(epoll), 1);
    });
}

#[test]
fn lower_water_mark_wakes_a_reader() {
    on_both("low_water", || {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut writer = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (reader, _) = listener.accept().unwrap();
        set(&reader, libc::SOL_SOCKET, libc::SO_RCVLOWAT, 100);
        writer.write_all(&[0; 10]).unwrap();
        thread::sleep(Duration::from_millis(50));
        let epoll = watch(&reader, libc::EPOLLIN);
        assert_eq!(events(epoll), 0);
        set(&reader, libc::SOL_SOCKET, libc::SO_RCVLOWAT, 1);
        assert_eq!(events(epoll), 1);
    });
}

#[test]
fn deferred_accept_waits_for_bytes_or_for_its_time() {
    on_both("deferred", || {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        set(&listener, libc::IPPROTO_TCP, libc::TCP_DEFER_ACCEPT, 1);
        let start = Instant::now();
        let [_silent, mut talker] = [(); 2].map(|()| TcpStream::connect(listener.local_addr().unwrap()).unwrap());
        talker.write_all(b"x").unwrap();
        assert_eq!(listener.accept().unwrap().1, talker.local_addr().unwrap());
        listener.accept().unwrap();
        assert!(start.elapsed() > Duration::from_millis(900));
    });
}

#[test]
fn peek_at_a_unix_socket_does_not_wait_for_all() {
    on_both("peek_all", || {
        let (mut writer, reader) = UnixStream::pair().unwrap();
        writer.write_all(b"ab").unwrap();
        let flags = libc::MSG_PEEK | libc::MSG_WAITALL;
        assert_eq!(unsafe { libc::recv(reader.as_raw_fd(), [0_u8; 10].as_mut_ptr().cast(), 10, flags) }, 2);
    });
}

#[test]
fn discarded_pages_of_a_file_are_read_again() {
    on_both("discarded", || {
        let path = format!("{}/discarded", env!("CARGO_TARGET_TMPDIR"));
        std::fs::write(&path, "kept").unwrap();
        let file = File::open(&path).unwrap();
        unsafe {
            let map = libc::mmap(ptr::null_mut(), 4, libc::PROT_READ, libc::MAP_SHARED, file.as_raw_fd(), 0);
            assert_eq!(libc::madvise(map, 4, libc::MADV_DONTNEED), 0);
            assert_eq!(map.cast::<[u8; 4]>().read(), *b"kept");
        }
    });
}

#[test]
fn settings_of_the_process_are_read_back() {
    on_both("settings", || unsafe {
        assert_eq!(libc::prctl(libc::PR_SET_TIMERSLACK, 7), 0);
        assert_eq!(libc::prctl(libc::PR_GET_TIMERSLACK), 7);
    });
}

/// The real kernel would split the bytes. One datagram with all of them would be a silent difference.
#[test]
fn segmentation_offload_is_absent() {
    let run = Run::new("offload", || {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket.connect(socket.local_addr().unwrap()).unwrap();
        let mut control = [18, (libc::UDP_SEGMENT as u64) << 32 | libc::IPPROTO_UDP as u64, 1_000];
        let mut message: libc::msghdr = unsafe { mem::zeroed() };
        (message.msg_control, message.msg_controllen) = (control.as_mut_ptr().cast(), 24);
        assert_eq!(checked(unsafe { libc::sendmsg(socket.as_raw_fd(), &message, 0) }), Err(libc::EIO));
    });
    run.to_end();
}

thread_local! {
    static DATA_SYNCS: std::cell::Cell<u32> = const { std::cell::Cell::new(0) };
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(file: i32) -> i32 {
    DATA_SYNCS.set(DATA_SYNCS.get() + 1);
    unsafe { libc::syscall(libc::SYS_fdatasync, file) as i32 }
}

#[test]
fn test_can_define_a_function_for_files_itself() {
    on_both("own_function", || {
        _ = std::fs::File::open("/dev/null").unwrap().sync_data();
        assert_eq!(DATA_SYNCS.get(), 1);
    });
}
