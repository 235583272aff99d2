//! The functions of libc that this crate replaces. Outside of a node's process they act as always.
//!
//! The linker prefers these definitions to those of libc, also for code in C. Most are here only for their speed: a trap takes
//! about a microsecond. The others make no system call that could be caught.

use std::arch::global_asm;
use std::ffi::{CStr, c_char, c_int, c_long, c_uint, c_void};
use std::sync::OnceLock;

use libc::{
    clockid_t, epoll_event, iovec, msghdr, pid_t, pthread_attr_t, pthread_t, sockaddr, socklen_t, time_t, timespec,
    timeval,
};

use super::memory::Pointer;
use super::table::NO_PROCESSES;
use super::{pass, simulate};
use crate::linux::host::{real, tuning};
use crate::linux::kernel::error::Error;
use crate::linux::kernel::identity::PROCESS_ID;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Wait};
use crate::linux::node::{
    Function, Role, Start, begin_thread, give_up, handle_signals, is_inside, panics, refuse, role, startup, wait, with,
};
use crate::linux::platform::turns;

pub const KEEP: *const () = read as *const ();

/// Makes a system call for a function of libc.
///
/// # Safety
/// The arguments must be valid for this call.
unsafe fn call(number: c_long, arguments: &[usize]) -> isize {
    let mut all = [0; 6];
    all[..arguments.len()].copy_from_slice(arguments);
    // SAFETY: the caller vouches for the arguments.
    let result = unsafe {
        match role() {
            // The constructor of an allocator such as mimalloc draws its addresses.
            Role::Stranger if number == libc::SYS_getrandom && startup::is_starting() => pass(number, all),
            Role::Stranger => real::result(real::call(number, all)),
            _ if is_inside() => simulate(number, all),
            _ => pass(number, all),
        }
    };
    match result {
        Ok(value) => value as isize,
        Err(error) => fail(error) as isize,
    }
}

/// Returns an error as libc does.
fn fail(error: Error) -> c_int {
    // SAFETY: the address belongs to this thread.
    unsafe { *libc::__errno_location() = error.number() };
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

/// Defines weak symbols, for functions that a test may define itself to inject errors. They pass all arguments on.
macro_rules! weak {
    ($($name:ident = $function:path,)*) => {$(
        global_asm!(
            concat!(".weak ", stringify!($name)),
            concat!(".type ", stringify!($name), ", @function"),
            concat!(stringify!($name), ": jmp {}"),
            concat!(".size ", stringify!($name), ", . - ", stringify!($name)),
            sym $function,
        );
    )*};
}

macro_rules! weak_calls {
    ($($name:ident = $number:ident,)*) => {
        weak! { $($name = forward::<{ libc::$number }>,)* }
    };
}

weak_calls! {
    accept4 = SYS_accept4,
    close = SYS_close,
    connect = SYS_connect,
    epoll_ctl = SYS_epoll_ctl,
    fcntl = SYS_fcntl,
    fcntl64 = SYS_fcntl,
    fdatasync = SYS_fdatasync,
    fstat64 = SYS_fstat,
    fsync = SYS_fsync,
    ftruncate64 = SYS_ftruncate,
    geteuid = SYS_geteuid,
    getpeername = SYS_getpeername,
    getpid = SYS_getpid,
    getsockname = SYS_getsockname,
    getsockopt = SYS_getsockopt,
    pread64 = SYS_pread64,
    pwrite64 = SYS_pwrite64,
    setsockopt = SYS_setsockopt,
    shutdown = SYS_shutdown,
    socket = SYS_socket,
}

unsafe extern "C" fn forward<const NUMBER: c_long>(a: usize, b: usize, c: usize, d: usize, e: usize) -> isize {
    // SAFETY: the caller has promised it to libc, and each call ignores the registers that it does not need.
    unsafe { call(NUMBER, &[a, b, c, d, e]) }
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

#[used]
#[unsafe(link_section = ".init_array.00000")]
static BEFORE_MAIN: extern "C" fn() = take_over_from_intercept;

/// The crate `intercept` defines these functions, because tests of state machines do not link this crate.
extern "C" fn take_over_from_intercept() {
    use intercept::functions::{CLOCK_GETTIME, GETTIMEOFDAY, PTHREAD_CREATE, TIME};
    // SAFETY: each function has the signature and the contract of its namesake in libc.
    unsafe {
        CLOCK_GETTIME.redirect(clock_gettime as *const ());
        GETTIMEOFDAY.redirect(gettimeofday as *const ());
        TIME.redirect(time as *const ());
        PTHREAD_CREATE.redirect(pthread_create as *const ());
    }
}

// These clocks are read without a system call.

unsafe extern "C" fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
    if role() == Role::Stranger {
        tuning::undo();
        return original!(clock_gettime: fn(clock: clockid_t, time: *mut timespec) -> c_int);
    }
    // SAFETY: the caller has promised it to libc.
    unsafe { call(libc::SYS_clock_gettime, &[clock as usize, time as usize]) as c_int }
}

unsafe extern "C" fn gettimeofday(time: *mut timeval, zone: *mut c_void) -> c_int {
    if !is_inside() {
        tuning::undo();
        return original!(gettimeofday: fn(time: *mut timeval, zone: *mut c_void) -> c_int);
    }
    // SAFETY: the caller has promised it to libc.
    unsafe { call(libc::SYS_gettimeofday, &[time as usize, zone as usize]) as c_int }
}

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

/// The function of the first thread that a copy starts. It runs the test.
static FIRST: OnceLock<Function> = OnceLock::new();

/// Begins once the test runner waits for the result. Otherwise both would allocate at the same time, in an order that each node inherits.
extern "C" fn begin_first(argument: *mut c_void) -> *mut c_void {
    real::let_main_thread_settle();
    FIRST.get().expect("`pthread_create` has set it")(argument)
}

unsafe extern "C" fn pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    function: Function,
    argument: *mut c_void,
) -> c_int {
    let create = |function, argument| {
        original!(pthread_create: fn(
            thread: *mut pthread_t, attributes: *const pthread_attr_t, function: Function, argument: *mut c_void
        ) -> c_int)
    };
    if !is_inside() {
        tuning::undo();
        let is_first = startup::is_main_of_copy() && FIRST.set(function).is_ok();
        return create(if is_first { begin_first } else { function }, argument);
    }
    let Ok(number) = with(|kernel| kernel.check_tasks().map(|()| kernel.add_thread())) else { return libc::EAGAIN };
    with(|_| turns::add(number));
    let start = Box::into_raw(Box::new(Start { function, argument }));
    let result = turns::creating(number, || create(begin_thread, start.cast()));
    if result != 0 {
        give_up(
            format!("needs a thread, which this machine refuses with error {result}"),
            "start fewer or smaller threads",
        );
    }
    with(|kernel| kernel.process.threads.make_runnable(number));
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_join(thread: pthread_t, result: *mut *mut c_void) -> c_int {
    // libc refuses a thread that joins itself.
    // SAFETY: the call has no arguments.
    if is_inside() && thread != unsafe { libc::pthread_self() } {
        while let Some(number) = turns::find(thread) {
            wait(Wait { on: Awaited::Thread(number), until: None, breaks: Breaks::ForHandlers });
            handle_signals();
        }
    }
    original!(pthread_join: fn(thread: pthread_t, result: *mut *mut c_void) -> c_int)
}

// libc would use the real ids of processes and processors.

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_kill(thread: pthread_t, signal: c_int) -> c_int {
    if !is_inside() {
        return original!(pthread_kill: fn(thread: pthread_t, signal: c_int) -> c_int);
    }
    // A thread that has ended ignores the signal.
    let Some(thread) = turns::find(thread) else { return 0 };
    // SAFETY: the arguments are numbers.
    unsafe { simulate(libc::SYS_tgkill, [PROCESS_ID as usize, thread as usize, signal as usize, 0, 0, 0]) }
        .err()
        .map_or(0, Error::number)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_cancel(thread: pthread_t) -> c_int {
    if is_inside() {
        refuse("pthread_cancel()", "let the thread look at a flag, and return");
    }
    original!(pthread_cancel: fn(thread: pthread_t) -> c_int)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_getcpuclockid(thread: pthread_t, clock: *mut clockid_t) -> c_int {
    if !is_inside() {
        return original!(pthread_getcpuclockid: fn(thread: pthread_t, clock: *mut clockid_t) -> c_int);
    }
    let Some(thread) = turns::find(thread) else { return libc::ESRCH };
    // SAFETY: the caller has promised it to libc.
    unsafe { clock.write(!(thread as clockid_t) << 3 | 6) };
    0
}

#[unsafe(no_mangle)]
extern "C" fn sched_getcpu() -> c_int {
    if role() == Role::Stranger { original!(sched_getcpu: fn() -> c_int) } else { 0 }
}

// A linked program has no other processes. These functions name the program, and a trap would show only `clone`.

#[unsafe(no_mangle)]
extern "C" fn fork() -> pid_t {
    if is_inside() {
        refuse("fork()", NO_PROCESSES);
    }
    tuning::undo();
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
        // SAFETY: both are only read.
        let [program, list] = [program as usize, arguments as usize].map(|address| unsafe { Pointer::new(address) });
        let arguments: Vec<String> = (0..).map_while(|index| list.at(index * 8).follow().ok()?.text().ok()).collect();
        let program = program.text().unwrap_or_default();
        refuse(&format!("posix_spawnp({program:?}, {arguments:?})"), NO_PROCESSES);
    }
    tuning::undo();
    original!(posix_spawnp: fn(
        pid: *mut pid_t, program: *const c_char, actions: *const c_void, attributes: *const c_void,
        arguments: *const *const c_char, environment: *const *const c_char
    ) -> c_int)
}

static SPAWNERS: [real::Original; 3] =
    [real::Original::new(c"popen"), real::Original::new(c"posix_spawn"), real::Original::new(c"system")];

weak! {
    popen = spawn::<0>,
    posix_spawn = spawn::<1>,
    system = spawn::<2>,
}

/// Calls one of the [`SPAWNERS`].
unsafe extern "C" fn spawn<const INDEX: usize>(a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> usize {
    tuning::undo();
    // SAFETY: the caller has promised it to libc, and each function ignores the registers that it does not need.
    unsafe {
        let real: unsafe extern "C" fn(usize, usize, usize, usize, usize, usize) -> usize =
            std::mem::transmute(SPAWNERS[INDEX].address());
        real(a, b, c, d, e, f)
    }
}

/// Gives libc the address in place of the name of one host. Otherwise it would read `/etc/hosts` with nine trapped calls, and some
/// programs resolve a name for each datagram.
#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(
    node: *const c_char,
    service: *const c_char,
    hints: *const libc::addrinfo,
    found: *mut *mut libc::addrinfo,
) -> c_int {
    // SAFETY: the caller has promised libc a text or null, and hints or null.
    let (name, wishes) = unsafe { ((!node.is_null()).then(|| CStr::from_ptr(node)), hints.as_ref()) };
    let is_plain = wishes.is_none_or(|wishes| wishes.ai_flags == 0 && wishes.ai_family != libc::AF_INET6);
    let address = name.filter(|_| is_inside() && is_plain).and_then(|name| {
        with(|kernel| {
            let mut hosts = kernel.machine.hosts.iter().filter(|(known, _)| known.as_bytes() == name.to_bytes());
            let is_generated = !kernel.machine.files.real.has_own_hosts();
            hosts.next().filter(|_| is_generated && hosts.next().is_none()).map(|(_, address)| format!("{address}\0"))
        })
    });
    let node = address.as_ref().map_or(node, |address| address.as_ptr().cast());
    original!(getaddrinfo: fn(
        node: *const c_char, service: *const c_char, hints: *const libc::addrinfo, found: *mut *mut libc::addrinfo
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
