//! Calls that wait for another thread or for a signal. Each program runs on both kernels.

use std::ffi::c_int;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::{Duration, Instant};
use std::{mem, ptr, thread};

use libc::{EINTR, SA_RESTART, SIGALRM, SIGUSR1};

use super::run::{checked, handle, on_both, timespec};

const MOMENT: Duration = Duration::from_millis(5);

/// Makes a call in a thread, and runs `wake` once that thread sleeps.
pub fn blocked<T: Send>(call: impl FnOnce() -> T + Send, wake: impl FnOnce(libc::pthread_t)) -> T {
    let ids = OnceLock::new();
    thread::scope(|scope| {
        let caller = scope.spawn(|| {
            ids.get_or_init(|| unsafe { (libc::gettid(), libc::pthread_self()) });
            call()
        });
        let sleeps = |(id, _): &_| fs::read_to_string(format!("/proc/self/task/{id}/stat")).unwrap().contains(") S ");
        while !ids.get().is_some_and(sleeps) {
            thread::sleep(MOMENT);
        }
        thread::sleep(MOMENT);
        assert!(!caller.is_finished(), "the call does not wait");
        wake(ids.wait().1);
        caller.join().unwrap()
    })
}

fn read(from: c_int) -> Result<usize, c_int> {
    checked(unsafe { libc::read(from, [0u8; 8].as_mut_ptr().cast(), 8) })
}

static HANDLED: AtomicU32 = AtomicU32::new(0);

extern "C" fn count(_: c_int) {
    // The full mask of this handler must not keep the call from the simulated kernel.
    assert!(unsafe { libc::getuid() == libc::geteuid() });
    HANDLED.fetch_add(1, SeqCst);
}

/// Sends a signal to a thread, and waits for its handler.
fn interrupt(thread: libc::pthread_t) {
    let before = HANDLED.load(SeqCst);
    assert_eq!(unsafe { libc::pthread_kill(thread, SIGUSR1) }, 0);
    while HANDLED.load(SeqCst) == before {
        thread::sleep(MOMENT);
    }
}

#[test]
fn pipe_waits_for_bytes_for_room_and_for_its_end() {
    on_both("pipe", || {
        let (mut reader, mut writer) = io::pipe().unwrap();
        assert_eq!(blocked(|| read(reader.as_raw_fd()), |_| writer.write_all(b"abc").unwrap()), Ok(3));
        let drain = |_| reader.read_exact(&mut vec![0; 200_000]).unwrap();
        assert_eq!(blocked(|| writer.write(&vec![1; 200_000]).unwrap(), drain), 200_000);
        assert_eq!(blocked(|| read(reader.as_raw_fd()), |_| drop(writer)), Ok(0));
        let (reader, mut writer) = io::pipe().unwrap();
        assert_eq!(blocked(|| writer.write(&vec![1; 200_000]).unwrap(), |_| drop(reader)), 65_536);
    });
}

#[test]
fn counters_wait() {
    on_both("counters", || {
        let event = unsafe { File::from_raw_fd(libc::eventfd(0, 0)) };
        let add = |number: u64| (&event).write_all(&number.to_ne_bytes()).unwrap();
        assert_eq!(blocked(|| read(event.as_raw_fd()), |_| add(1)), Ok(8));
        add(u64::MAX - 1);
        blocked(|| add(1), |_| assert_eq!(read(event.as_raw_fd()), Ok(8)));

        let (timer, start) = (unsafe { libc::timerfd_create(libc::CLOCK_MONOTONIC, 0) }, Instant::now());
        let setting = libc::itimerspec { it_interval: timespec(MOMENT), it_value: timespec(MOMENT) };
        let arm = |_| assert_eq!(unsafe { libc::timerfd_settime(timer, 0, &setting, ptr::null_mut()) }, 0);
        assert_eq!(blocked(|| [read(timer), read(timer)], arm), [Ok(8); 2]);
        assert!(start.elapsed() >= 3 * MOMENT);
    });
}

#[test]
fn sockets_wait() {
    on_both("sockets", || {
        let (mut one, mut other) = UnixStream::pair().unwrap();
        assert_eq!(blocked(|| read(one.as_raw_fd()), |_| other.write_all(b"ab").unwrap()), Ok(2));
        let drain = |_| one.read_exact(&mut vec![0; 2_000_000]).unwrap();
        assert_eq!(blocked(|| other.write(&vec![1; 2_000_000]).unwrap(), drain), 2_000_000);
        assert_eq!(blocked(|| read(one.as_raw_fd()), |_| one.shutdown(std::net::Shutdown::Read).unwrap()), Ok(0));
        let (one, other) = UnixDatagram::pair().unwrap();
        assert_eq!(blocked(|| read(one.as_raw_fd()), |_| _ = other.send(b"a").unwrap()), Ok(1));

        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let accept = || checked(unsafe { libc::accept(listener.as_raw_fd(), ptr::null_mut(), ptr::null_mut()) });
        blocked(accept, |_| drop(TcpStream::connect(listener.local_addr().unwrap()).unwrap())).unwrap();
        let shut_down = |_| assert_eq!(unsafe { libc::shutdown(listener.as_raw_fd(), libc::SHUT_RD) }, 0);
        assert_eq!(blocked(accept, shut_down), Err(libc::EINVAL));
    });
}

#[test]
fn select_waits_for_one_of_its_descriptors() {
    on_both("select", || {
        let (silent, (reader, mut writer)) = (io::pipe().unwrap(), io::pipe().unwrap());
        let both = [silent.0.as_raw_fd(), reader.as_raw_fd()];
        let select = || unsafe {
            let mut set = mem::zeroed();
            both.into_iter().for_each(|descriptor| libc::FD_SET(descriptor, &mut set));
            let count = libc::select(both[1] + 1, &mut set, ptr::null_mut(), ptr::null_mut(), ptr::null_mut());
            (count, both.map(|descriptor| libc::FD_ISSET(descriptor, &set)))
        };
        assert_eq!(blocked(select, |_| writer.write_all(b"a").unwrap()), (1, [false, true]));
    });
}

#[test]
fn read_goes_on_if_another_thread_closes_its_descriptor() {
    on_both("closed", || {
        let (reader, mut writer) = io::pipe().unwrap();
        let number = reader.as_raw_fd();
        let close_and_write = |_| {
            drop(reader);
            writer.write_all(b"a").unwrap();
        };
        assert_eq!(blocked(|| read(number), close_and_write), Ok(1));
        assert_eq!(writer.write(b"a").unwrap_err().raw_os_error(), Some(libc::EPIPE));
    });
}

#[test]
fn handler_interrupts_a_call_unless_it_restarts() {
    on_both("restart", || {
        let (socket, mut peer) = UnixStream::pair().unwrap();
        handle(SIGUSR1, count, 0);
        assert_eq!(blocked(|| read(socket.as_raw_fd()), interrupt), Err(EINTR));
        handle(SIGUSR1, count, SA_RESTART);
        let interrupt_and_write = |thread| {
            interrupt(thread);
            peer.write_all(b"a").unwrap();
        };
        assert_eq!(blocked(|| read(socket.as_raw_fd()), interrupt_and_write), Ok(1));
        // These never restart.
        assert_eq!(blocked(|| checked(unsafe { libc::poll(ptr::null_mut(), 0, -1) }), interrupt), Err(EINTR));
        assert_eq!(blocked(|| checked(unsafe { libc::usleep(50_000_000) }), interrupt), Err(EINTR));
        socket.set_read_timeout(Some(Duration::from_secs(50))).unwrap();
        assert_eq!(blocked(|| read(socket.as_raw_fd()), interrupt), Err(EINTR));
    });
}

#[test]
fn alarm_interrupts_a_call() {
    on_both("alarm", || {
        let ((reader, _writer), start) = (io::pipe().unwrap(), Instant::now());
        handle(SIGALRM, count, 0);
        assert_eq!(unsafe { libc::alarm(1) }, 0);
        assert_eq!((read(reader.as_raw_fd()), HANDLED.load(SeqCst)), (Err(EINTR), 1));
        assert!(start.elapsed() >= Duration::from_secs(1));
    });
}

#[test]
fn sigwait_takes_a_signal_in_place_of_its_handler() {
    on_both("sigwait", || unsafe {
        handle(SIGUSR1, count, 0);
        let (mut set, mut taken) = (mem::zeroed(), 0);
        libc::sigaddset(&mut set, SIGUSR1);
        libc::pthread_sigmask(libc::SIG_BLOCK, &set, ptr::null_mut());
        let send = |_| assert_eq!(libc::kill(libc::getpid(), SIGUSR1), 0);
        assert_eq!(blocked(|| libc::sigwait(&set, &mut taken), send), 0);
        assert_eq!((taken, HANDLED.load(SeqCst)), (SIGUSR1, 0));
    });
}

#[test]
fn descriptors_end_at_their_limit() {
    on_both("emfile", || {
        assert_eq!(unsafe { libc::setrlimit(libc::RLIMIT_NOFILE, &libc::rlimit { rlim_cur: 32, rlim_max: 32 }) }, 0);
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let _client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let mut files: Vec<File> = std::iter::from_fn(|| File::open("/dev/null").ok()).collect();
        assert_eq!(files.last().unwrap().as_raw_fd(), 31);
        assert_eq!(listener.accept().unwrap_err().raw_os_error(), Some(libc::EMFILE));
        files.pop();
        assert_eq!(io::pipe().unwrap_err().raw_os_error(), Some(libc::EMFILE));
        assert_eq!(listener.accept().unwrap().0.as_raw_fd(), 31);
    });
}
