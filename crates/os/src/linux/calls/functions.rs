//! The functions of libc that this crate replaces. Outside of a node's process they act as always.
//!
//! The linker prefers these definitions to those of libc, also for code in C. Most are here only for their speed: a trap takes
//! about a microsecond. The others make no system call that could be caught.

use std::ffi::{c_char, c_int, c_long, c_uint, c_void};

use libc::{
    addrinfo, clockid_t, epoll_event, iovec, msghdr, pid_t, pthread_attr_t, pthread_t, sigset_t, sockaddr, socklen_t,
    time_t, timespec, timeval,
};

use super::unsupported::NO_PROCESSES;
use super::{processes, simulate, text};
use crate::linux::kernel::Errno;
use crate::linux::kernel::threads::Wait;
use crate::linux::process::{Function, Start, begin_thread, give_up, is_inside, refuse, wait, with};
use crate::linux::{panics, real};

pub const KEEP: *const () = read as *const ();

/// Makes a system call for a function of libc.
///
/// # Safety
/// The arguments must be valid for this call.
unsafe fn call(number: c_long, arguments: &[usize]) -> isize {
    let mut all = [0; 6];
    all[..arguments.len()].copy_from_slice(arguments);
    // SAFETY: the caller vouches for the arguments.
    let result = unsafe { if is_inside() { simulate(number, all) } else { real::result(real::call(number, all)) } };
    match result {
        Ok(value) => value as isize,
        Err(error) => fail(error) as isize,
    }
}

/// Returns an error as libc does.
fn fail(error: Errno) -> c_int {
    // SAFETY: the address belongs to this thread.
    unsafe { *libc::__errno_location() = error };
    -1
}

/// Defines functions of libc that only make a system call.
macro_rules! calls {
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty = $number:ident($($all:expr),*);)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            // SAFETY: the caller has promised it to libc.
            unsafe { call(libc::$number, &[$($all as usize),*]) as $result }
        }
    )*};
}

calls! {
    read(from: c_int, start: *mut c_void, len: usize) -> isize = SYS_read(from, start, len);
    write(to: c_int, start: *const c_void, len: usize) -> isize = SYS_write(to, start, len);
    readv(from: c_int, parts: *const iovec, count: c_int) -> isize = SYS_readv(from, parts, count);
    writev(to: c_int, parts: *const iovec, count: c_int) -> isize = SYS_writev(to, parts, count);
    recv(from: c_int, start: *mut c_void, len: usize, flags: c_int) -> isize = SYS_recvfrom(from, start, len, flags);
    recvfrom(
        from: c_int, start: *mut c_void, len: usize, flags: c_int, address: *mut sockaddr, address_len: *mut socklen_t
    ) -> isize = SYS_recvfrom(from, start, len, flags, address, address_len);
    recvmsg(from: c_int, message: *mut msghdr, flags: c_int) -> isize = SYS_recvmsg(from, message, flags);
    send(to: c_int, start: *const c_void, len: usize, flags: c_int) -> isize = SYS_sendto(to, start, len, flags);
    sendto(
        to: c_int, start: *const c_void, len: usize, flags: c_int, address: *const sockaddr, address_len: socklen_t
    ) -> isize = SYS_sendto(to, start, len, flags, address, address_len);
    sendmsg(to: c_int, message: *const msghdr, flags: c_int) -> isize = SYS_sendmsg(to, message, flags);
    epoll_wait(epoll: c_int, events: *mut epoll_event, count: c_int, timeout_ms: c_int) -> c_int
        = SYS_epoll_wait(epoll, events, count, timeout_ms);
    getrandom(start: *mut c_void, len: usize, flags: c_uint) -> isize = SYS_getrandom(start, len, flags);
}

/// Rust calls this for futexes, and for functions that an old libc does not have.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long {
    // SAFETY: the caller has promised it to the kernel.
    unsafe { call(number, &[a, b, c, d, e, f]) as c_long }
}

/// Calls a function of the real libc by its name and type.
macro_rules! original {
    ($name:ident: fn($($argument:ident: $type:ty),*) -> $result:ty) => {{
        static REAL: real::Original = real::Original::new(
            match std::ffi::CStr::from_bytes_with_nul(concat!(stringify!($name), "\0").as_bytes()) {
                Ok(name) => name,
                Err(_) => unreachable!(),
            },
        );
        // SAFETY: the address is that of this function in libc, and the caller has promised libc valid arguments.
        unsafe {
            let real: unsafe extern "C" fn($($type),*) -> $result = std::mem::transmute(REAL.address());
            real($($argument),*)
        }
    }};
}

// These clocks are read without a system call.

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
    if !is_inside() {
        return original!(clock_gettime: fn(clock: clockid_t, time: *mut timespec) -> c_int);
    }
    // SAFETY: the caller has promised it to libc.
    unsafe { call(libc::SYS_clock_gettime, &[clock as usize, time as usize]) as c_int }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn gettimeofday(time: *mut timeval, zone: *mut c_void) -> c_int {
    if !is_inside() {
        return original!(gettimeofday: fn(time: *mut timeval, zone: *mut c_void) -> c_int);
    }
    // SAFETY: the caller has promised it to libc.
    unsafe { call(libc::SYS_gettimeofday, &[time as usize]) as c_int }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn time(seconds: *mut time_t) -> time_t {
    if !is_inside() {
        return original!(time: fn(seconds: *mut time_t) -> time_t);
    }
    // SAFETY: the caller has promised it to libc.
    unsafe { call(libc::SYS_time, &[seconds as usize]) as time_t }
}

// A new version of libc reads these bytes without a system call.

#[unsafe(no_mangle)]
unsafe extern "C" fn getentropy(start: *mut c_void, len: usize) -> c_int {
    // SAFETY: the caller has promised it to libc.
    if unsafe { getrandom(start, len, 0) } == len as isize { 0 } else { -1 }
}

// Threads take turns.

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    function: Function,
    argument: *mut c_void,
) -> c_int {
    let (mut started, mut start_argument) = (function, argument);
    let mut number = 0;
    if is_inside() {
        let turn;
        (number, turn) = with(|kernel| kernel.threads.add());
        started = begin_thread;
        start_argument = Box::into_raw(Box::new(Start { function, argument, turn })).cast();
    }
    let result = original!(pthread_create: fn(
        thread: *mut pthread_t, attributes: *const pthread_attr_t, started: Function, start_argument: *mut c_void
    ) -> c_int);
    if is_inside() {
        if result != 0 {
            give_up(
                format!("needs a thread, which this machine refuses with error {result}"),
                "start fewer or smaller threads",
            );
        }
        // SAFETY: libc has written the id of the new thread.
        let id = unsafe { *thread };
        with(|kernel| kernel.threads.start(number, id));
    }
    result
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_join(thread: pthread_t, result: *mut *mut c_void) -> c_int {
    if is_inside() {
        while let Some(number) = with(|kernel| kernel.threads.alive(thread)) {
            wait(Wait::Thread(number), None);
        }
    }
    original!(pthread_join: fn(thread: pthread_t, result: *mut *mut c_void) -> c_int)
}

// A program that blocks the signals of traps would end at the next trap.

/// The signals of trapped calls and instructions.
const TRAPS: [c_int; 2] = [libc::SIGSYS, libc::SIGSEGV];

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_sigmask(how: c_int, signals: *const sigset_t, before: *mut sigset_t) -> c_int {
    let mut signals = signals;
    let mut others;
    if is_inside() && !signals.is_null() {
        // SAFETY: the caller has promised libc a valid set.
        unsafe {
            others = *signals;
            for trap in TRAPS {
                libc::sigdelset(&mut others, trap);
            }
        }
        signals = &others;
    }
    original!(pthread_sigmask: fn(how: c_int, signals: *const sigset_t, before: *mut sigset_t) -> c_int)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn sigprocmask(how: c_int, signals: *const sigset_t, before: *mut sigset_t) -> c_int {
    // SAFETY: the caller has promised it to libc.
    match unsafe { pthread_sigmask(how, signals, before) } {
        0 => 0,
        error => fail(error),
    }
}

// A node has no other processes. libc blocks all signals before it creates one, so a trap would only kill it.

#[unsafe(no_mangle)]
extern "C" fn fork() -> pid_t {
    if is_inside() {
        refuse("fork()", NO_PROCESSES);
    }
    original!(fork: fn() -> pid_t)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn posix_spawnp(
    pid: *mut pid_t,
    program: *const c_char,
    actions: *const c_void,
    attributes: *const c_void,
    arguments: *const *const c_char,
    environment: *const *const c_char,
) -> c_int {
    if is_inside() {
        // SAFETY: the caller has promised it to libc.
        let (program, arguments) = unsafe { (text(program as usize), texts(arguments)) };
        refuse(&format!("posix_spawnp({program:?}, {arguments:?})"), NO_PROCESSES);
    }
    original!(posix_spawnp: fn(
        pid: *mut pid_t, program: *const c_char, actions: *const c_void, attributes: *const c_void,
        arguments: *const *const c_char, environment: *const *const c_char
    ) -> c_int)
}

/// The texts of a list that ends with a null pointer.
///
/// # Safety
/// The list and its texts must be readable.
unsafe fn texts(list: *const *const c_char) -> Vec<String> {
    // SAFETY: the caller vouches for the list, and nothing behind its end is read.
    unsafe { (0..).map(|index| *list.add(index) as usize).take_while(|at| *at != 0).map(|at| text(at)).collect() }
}

/// Names lead to the hosts of the simulation.
#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(
    node: *const c_char,
    service: *const c_char,
    hints: *const addrinfo,
    found: *mut *mut addrinfo,
) -> c_int {
    let mut node = node;
    let address;
    if is_inside() && !node.is_null() {
        // SAFETY: the caller has promised it to libc.
        let name = unsafe { text(node as usize) };
        match processes::find_host(&name) {
            Some(known) => {
                address = std::ffi::CString::new(known.to_string()).expect("an address contains no zero");
                node = address.as_ptr();
            }
            None if name.parse::<std::net::IpAddr>().is_ok() => {}
            None => return libc::EAI_NONAME,
        }
    }
    // A numeric address needs no server.
    original!(getaddrinfo: fn(
        node: *const c_char, service: *const c_char, hints: *const addrinfo, found: *mut *mut addrinfo
    ) -> c_int)
}

/// The class of the exceptions that a Rust program throws.
const RUST: u64 = u64::from_ne_bytes(*b"MOZ\0RUST");

/// Sees each panic. The program may have replaced the hook that reports it, and tokio catches it.
///
/// # Safety
/// The pointer must lead to an exception, which begins with its class.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn _Unwind_RaiseException(exception: *mut u64) -> c_int {
    static REAL: real::Original = real::Original::new(c"_Unwind_RaiseException");
    // SAFETY: the caller vouches for the pointer, and the address is that of this function in the real library.
    unsafe {
        if is_inside() && *exception == RUST {
            panics::on_unwind();
        }
        let real: unsafe extern "C-unwind" fn(*mut u64) -> c_int = std::mem::transmute(REAL.address());
        real(exception)
    }
}
