//! Each known system call, with its support. The dispatch, the filter of seccomp, all messages and the manual read these rows.
//!
//! A row has the calls, their [parameters](Row::parameters), and their [`Support`]. A second one after
//! `|` is that for executables. A handler is an expression with the value of the call, and fails with `?`.

use std::ffi::c_long;

use libc::{
    AT_FDCWD, AT_REMOVEDIR, AT_SYMLINK_NOFOLLOW, CLOCK_MONOTONIC, CLONE_VFORK, CLONE_VM, O_CREAT, O_TRUNC, O_WRONLY,
    SIGCHLD, SYS_madvise, SYS_mprotect, SYS_mremap, SYS_munmap, SYS_shmat, SYS_shmctl, SYS_shmdt, SYS_shmget,
};

use super::attributes::{self, Target};
use super::memory::{Argument, Buffers, raw};
use super::row::{Area, Index, Row, Support, Value, index, numbers, table};
use super::users::Subject::{Group, User};
use super::waiting::masked;
use super::{
    aio, children, controls, descriptors, files, folders, locks, maps, messages, opening, polls, processes, resources,
    semaphores, signals, sockets, splices, status, threads, time, timers, transfers, users, watches,
};
use crate::disk::{ROOT, Scope};
use crate::linux::kernel::error::{EINVAL, ENOSYS, EOPNOTSUPP, EPERM};
use crate::linux::node::{self, Prelude, lack, with};

/// The advice for refused calls, each as part of a sentence.
pub const NO_PROCESSES: &str =
    "a linked program is one process, so use a thread or another node, or run it by `executable`";
const AVOID: &str =
    "avoid the call in this test, for example by an option or a cargo feature of the code in the backtrace";

#[expect(unused_variables, reason = "few calls have six arguments")]
pub static AREAS: &[Area] = table! {
    all @ [a, b, c, d, e, f], loader,

    "reading and writing"
    SYS_read: "ixl" => Simulated(transfers::read(a.int(), None, Ok(Buffers::one(b, c)), false)?),
    SYS_write: "ibl" => Simulated(transfers::write(a.int(), None, Ok(Buffers::one(b, c)), false)?),
    SYS_readv: "ixl" => Simulated(transfers::read(a.int(), None, Buffers::many(b, c.number()), true)?),
    SYS_writev: "ixl" => Simulated(transfers::write(a.int(), None, Buffers::many(b, c.number()), true)?),
    SYS_pread64: "ixll" => Simulated(transfers::read(a.int(), Some(transfers::position(d)?), Ok(Buffers::one(b, c)), false)?),
    SYS_pwrite64: "ixll" => Simulated(transfers::write(a.int(), Some(transfers::position(d)?), Ok(Buffers::one(b, c)), false)?),
    SYS_preadv: "ixll" => Simulated(transfers::read(a.int(), Some(transfers::position(d)?), Buffers::many(b, c.number()), true)?),
    SYS_pwritev: "ixll" => Simulated(transfers::write(a.int(), Some(transfers::position(d)?), Buffers::many(b, c.number()), true)?),
    SYS_preadv2: "ixillx" => Simulated(transfers::read_with(a.int(), d, Buffers::many(b, c.number()), f.int())?),
    SYS_pwritev2: "ixillx" => Simulated(transfers::write_with(a.int(), d, Buffers::many(b, c.number()), f.int())?),
    SYS_sendfile: "iixl" => Simulated(splices::send_file(a.int(), b.int(), c, d.number())?),
    SYS_splice: "ixixlx" => Simulated(splices::splice((a.int(), b), (c.int(), d), e.number(), f.int())?),
    SYS_tee: "iilx" => Simulated(splices::tee(a.int(), b.int(), c.number(), d.int())?),
    SYS_vmsplice: "ixlx" => Simulated(splices::splice_memory(a.int(), Buffers::many(b, c.number()), d.int())?),
    SYS_copy_file_range: "ixixlx" => Simulated(splices::copy_range((a.int(), b), (c.int(), d), e.number(), f.int())?),

    "descriptors"
    SYS_close: "i" => Simulated(descriptors::close(a.int())?),
    SYS_close_range: "iii" => Simulated(descriptors::close_range(a.int() as u32, b.int() as u32, c.int())?),
    SYS_dup: "i" => Simulated(descriptors::duplicate(a.int(), 0, 0)?),
    SYS_dup2: "ii" => Simulated(descriptors::duplicate_to(a.int(), b.int(), None)?),
    SYS_dup3: "iii" => Simulated(descriptors::duplicate_to(a.int(), b.int(), Some(c.int()))?),
    SYS_fcntl: "iii" => Simulated(descriptors::fcntl(a.int(), b.int(), c)?),
    SYS_ioctl: "ixx" => Simulated(descriptors::ioctl(a.int(), b.int() as u32, c)?),
    SYS_pipe: "x" => Simulated(descriptors::open_pipe(a, 0)?),
    SYS_pipe2: "xx" => Simulated(descriptors::open_pipe(a, b.int())?),
    SYS_eventfd: "i" => Simulated(descriptors::open_event_counter(a.int() as u32, 0)?),
    SYS_eventfd2: "ii" => Simulated(descriptors::open_event_counter(a.int() as u32, b.int())?),

    "files"
    SYS_open: "sxx" => Simulated(opening::open(a.path(), b.int(), c.int() as u32)?),
    SYS_creat: "si" => Simulated(opening::open(a.path(), O_CREAT | O_WRONLY | O_TRUNC, b.int() as u32)?),
    SYS_openat: "dsxx" => Simulated(opening::open(b.path_at(a.int()), c.int(), d.int() as u32)?),
    SYS_fsync: "i" => Simulated(files::sync(a.int(), Scope::All)?),
    SYS_fdatasync: "i" => Simulated(files::sync(a.int(), Scope::Data)?),
    SYS_syncfs: "i" => Simulated(files::sync_disk(a.int())?),
    // This call has no errors.
    SYS_sync: "" => Simulated(files::sync_file(ROOT, Scope::Disk).unwrap_or(())),
    SYS_sync_file_range: "illi" => Simulated(files::write_back(a.int(), b.number() as i64, c.number() as i64, d.int() as u32)?),
    SYS_lseek: "ili" => Simulated(files::seek(a.int(), b.number() as i64, c.int())?),
    SYS_truncate: "sl" => Simulated(files::truncate(a.path(), b.number() as i64)?),
    SYS_ftruncate: "il" => Simulated(files::truncate_open(a.int(), b.number() as i64)?),
    SYS_fallocate: "iill" => Simulated(files::allocate(a.int(), b.int(), c.number() as i64, d.number() as i64)?),
    SYS_fadvise64: "illi" => Simulated(files::advise(a.int(), b.number() as i64, c.number() as i64, d.int())?),
    SYS_readahead: "ill" => Simulated(files::read_ahead(a.int(), b.number() as i64, c.number() as i64)?),
    SYS_flock: "ii" => Simulated(locks::whole(a.int(), b.int())?),
    SYS_openat2: "xxxxxx" => Absent(ENOSYS),

    "names"
    SYS_unlink: "s" => Simulated(folders::remove(a.path(), 0)?),
    SYS_rmdir: "s" => Simulated(folders::remove(a.path(), AT_REMOVEDIR)?),
    SYS_unlinkat: "dsi" => Simulated(folders::remove(b.path_at(a.int()), c.int())?),
    SYS_mkdir: "sx" => Simulated(folders::create_folder(a.path()?, b.int() as u32)?),
    SYS_mkdirat: "dsi" => Simulated(folders::create_folder(b.path_at(a.int())?, c.int() as u32)?),
    SYS_mknod: "sxx" => Simulated(folders::create_node(a.path(), b.int() as u32)?),
    SYS_mknodat: "dsxx" => Simulated(folders::create_node(b.path_at(a.int()), c.int() as u32)?),
    SYS_symlink: "ss" => Simulated(folders::create_link(a.path()?, b.path())?),
    SYS_symlinkat: "sds" => Simulated(folders::create_link(a.path()?, c.path_at(b.int()))?),
    SYS_link: "ss" => Simulated(folders::link(a.path(), b.path(), 0)?),
    SYS_linkat: "dsdsx" => Simulated(folders::link(b.path_at(a.int()), d.path_at(c.int()), e.int())?),
    SYS_rename: "ss" => Simulated(folders::rename(a.path(), b.path(), 0)?),
    SYS_renameat: "dsds" => Simulated(folders::rename(b.path_at(a.int()), d.path_at(c.int()), 0)?),
    SYS_renameat2: "dsdsx" => Simulated(folders::rename(b.path_at(a.int()), d.path_at(c.int()), e.int() as u32)?),
    SYS_getdents64: "ixl" => Simulated(folders::list(a.int(), Buffers::one(b, c), false)?),
    SYS_getdents: "ixl" => Simulated(folders::list(a.int(), Buffers::one(b, c), true)?),
    SYS_getcwd: "xl" => Simulated(folders::current(a, b.number())?),
    SYS_chdir: "s" => Simulated(folders::enter(a.path()?, 0)?),
    SYS_fchdir: "i" => Simulated(folders::enter_open(a.int())?),
    SYS_chroot: "s" => Simulated(folders::change_root(a.path()?)?),
    SYS_name_to_handle_at | SYS_open_by_handle_at: "xxxxxx" => Refused(AVOID) | Absent(EPERM),

    "attributes"
    SYS_umask: "i" => Simulated(with(|kernel| std::mem::replace(&mut kernel.process.umask, a.int() as u32 & 0o777))),
    SYS_access: "si" => Simulated(attributes::access(a.path(), b.int(), 0)?),
    SYS_faccessat: "dsi" => Simulated(attributes::access(b.path_at(a.int()), c.int(), 0)?),
    SYS_faccessat2: "dsii" => Simulated(attributes::access(b.path_at(a.int()), c.int(), d.int())?),
    SYS_chmod: "si" => Simulated(attributes::change_mode(Target::at(AT_FDCWD, a, 0)?, b.int() as u32)?),
    SYS_fchmod: "ii" => Simulated(attributes::change_mode(Target::open(a.int())?, b.int() as u32)?),
    SYS_fchmodat: "dsi" => Simulated(attributes::change_mode(Target::at(a.int(), b, 0)?, c.int() as u32)?),
    SYS_fchmodat2: "dsii" => Simulated(attributes::change_mode(Target::at(a.int(), b, d.int())?, c.int() as u32)?),
    SYS_chown: "sii" => Simulated(attributes::change_owner(Target::at(AT_FDCWD, a, 0)?, b.id(), c.id())?),
    SYS_lchown: "sii" => Simulated(attributes::change_owner(Target::at(AT_FDCWD, a, AT_SYMLINK_NOFOLLOW)?, b.id(), c.id())?),
    SYS_fchown: "iii" => Simulated(attributes::change_owner(Target::open(a.int())?, b.id(), c.id())?),
    SYS_fchownat: "dsiii" => Simulated(attributes::change_owner(Target::at(a.int(), b, e.int())?, c.id(), d.id())?),
    SYS_utime: "sx" => Simulated(attributes::change_times(Target::at(AT_FDCWD, a, 0), attributes::seconds(b)?)?),
    SYS_utimes: "sx" => Simulated(attributes::change_times(Target::at(AT_FDCWD, a, 0), attributes::microseconds(b)?)?),
    SYS_futimesat: "dsx" => Simulated(attributes::change_times(Target::optional(a.int(), b, 0), attributes::microseconds(c)?)?),
    SYS_utimensat: "dsxi" => Simulated(attributes::change_times(Target::optional(a.int(), b, d.int()), c.read_optional()?)?),
    SYS_fstat: "ix" => Simulated(status::stat_open(a.int(), b)?),
    SYS_stat: "sx" => Simulated(status::stat(AT_FDCWD, a, 0, b)?),
    SYS_lstat: "sx" => Simulated(status::stat(AT_FDCWD, a, AT_SYMLINK_NOFOLLOW, b)?),
    SYS_newfstatat: "dsxx" => Simulated(status::stat(a.int(), b, d.int(), c)?),
    SYS_statx: "dsxxx" => Simulated(status::statx(a.int(), b, c.int(), d.int() as u32, e)?),
    SYS_statfs: "sx" => Simulated(status::describe_system_at(a, b)?),
    SYS_fstatfs: "ix" => Simulated(status::describe_system_of(a.int(), b)?),
    SYS_readlink: "sxi" => Simulated(status::read_link(a.path(), b, c.int())?),
    SYS_readlinkat: "dsxi" => Simulated(status::read_link(b.path_at(a.int()), c, d.int())?),
    SYS_getxattr | SYS_fgetxattr | SYS_lgetxattr | SYS_listxattr | SYS_flistxattr | SYS_llistxattr
    | SYS_removexattr | SYS_fremovexattr | SYS_lremovexattr | SYS_setxattr | SYS_fsetxattr
    | SYS_lsetxattr: "xxxxxx" => Absent(EOPNOTSUPP),

    "sockets"
    SYS_socket: "iii" => Simulated(sockets::open(a.int(), b.int(), c.int())?),
    SYS_socketpair: "iiix" => Simulated(sockets::open_pair(a.int(), b.int(), c.int(), d)?),
    SYS_bind: "iai" => Simulated(sockets::bind(a.int(), b, c.int())?),
    SYS_listen: "ii" => Simulated(sockets::listen(a.int(), b.int())?),
    SYS_connect: "iai" => Simulated(sockets::connect(a.int(), b, c.int())?),
    SYS_accept: "ixx" => Simulated(sockets::accept(a.int(), b, c, 0)?),
    SYS_accept4: "ixxi" => Simulated(sockets::accept(a.int(), b, c, d.int())?),
    SYS_getsockname: "ixx" => Simulated(sockets::own_address(a.int(), b, c)?),
    SYS_getpeername: "ixx" => Simulated(sockets::peer_address(a.int(), b, c)?),
    SYS_getsockopt: "iiixx" => Simulated(sockets::option(a.int(), b.int(), c.int(), d, e)?),
    SYS_setsockopt: "iiixx" => Simulated(sockets::set_option(a.int(), b.int(), c.int(), d, e.int())?),
    SYS_shutdown: "ii" => Simulated(sockets::shut_down(a.int(), b.int())?),
    SYS_sendto: "iblxai" => Simulated(messages::send(a.int(), Buffers::one(b, c), d.int(), e, f.int())?),
    SYS_recvfrom: "ixlxxx" => Simulated(messages::receive(a.int(), Buffers::one(b, c), d.int(), e, f)?),
    SYS_sendmsg: "ixx" => Simulated(messages::send_message(a.int(), b, c.int())?),
    SYS_recvmsg: "ixx" => Simulated(messages::receive_message(a.int(), b, c.int())?),
    SYS_sendmmsg: "ixix" => Simulated(messages::send_messages(a.int(), b, c.int() as u32, d.int())?),
    SYS_recvmmsg: "ixixx" => Simulated(messages::receive_messages(a.int(), b, c.int() as u32, d.int(), e)?),

    "polling"
    SYS_epoll_create: "i" => Simulated(if a.int() > 0 { polls::open_epoll(0) } else { Err(EINVAL) }?),
    SYS_epoll_create1: "i" => Simulated(polls::open_epoll(a.int())?),
    SYS_epoll_ctl: "iiix" => Simulated(polls::change_interest(a.int(), b.int(), c.int(), d)?),
    SYS_epoll_wait: "ixii" => Simulated(polls::wait_for_events(a.int(), b, c.int(), polls::millis(d))?),
    SYS_epoll_pwait: "ixiixl" => Simulated(masked(e, f.number(), || polls::wait_for_events(a.int(), b, c.int(), polls::millis(d)))?),
    SYS_epoll_pwait2: "ixixxl" => Simulated(d.timeout_ns().and_then(|ns| masked(e, f.number(), || polls::wait_for_events(a.int(), b, c.int(), ns)))?),
    SYS_poll: "xii" => Simulated(polls::poll(a, b.int() as u32, polls::millis(c))?),
    SYS_ppoll: "xixxl" => Simulated(polls::poll_masked(a, b.int() as u32, c, d, e.number())?),
    SYS_select: "ixxxx" => Simulated(polls::select(a.int(), [b, c, d], e, None)?),
    SYS_pselect6: "ixxxxx" => Simulated(polls::select(a.int(), [b, c, d], e, Some(f))?),

    "time"
    SYS_clock_gettime: "ix" => Simulated(Threads; time::read_clock(a.int(), b)?),
    SYS_clock_getres: "ix" => Simulated(time::resolution(a.int(), b)?),
    SYS_gettimeofday: "xx" => Simulated(time::read_time_of_day(a, b)?),
    SYS_time: "x" => Simulated(time::read_seconds(a)?),
    SYS_nanosleep: "xx" => Simulated(time::sleep(CLOCK_MONOTONIC, 0, a, b)?),
    SYS_clock_nanosleep: "iixx" => Simulated(time::sleep(a.int(), b.int(), c, d)?),
    SYS_timerfd_create: "ii" => Simulated(time::open_timer(a.int(), b.int())?),
    SYS_timerfd_settime: "ixxx" => Simulated(time::set_timer(a.int(), b.int(), c, d)?),
    SYS_timerfd_gettime: "ix" => Simulated(time::read_timer(a.int(), b)?),
    SYS_alarm: "i" => Simulated(timers::alarm(a.int() as u32)?),
    SYS_setitimer: "ixx" => Simulated(timers::change_interval(a.int(), Some(b), c)?),
    SYS_getitimer: "ix" => Simulated(timers::change_interval(a.int(), None, b)?),
    SYS_timer_create: "ixx" => Simulated(timers::create(a.int(), b, c)?),
    SYS_timer_settime: "ixxx" => Simulated(timers::set(a.int() as u32, b.int(), c, d)?),
    SYS_timer_gettime: "ix" => Simulated(timers::read(a.int() as u32, b)?),
    SYS_timer_getoverrun: "i" => Simulated(timers::overruns(a.int() as u32)?),
    SYS_timer_delete: "i" => Simulated(timers::delete(a.int() as u32)?),
    SYS_adjtimex: "x" => Simulated(time::describe_discipline(libc::CLOCK_REALTIME, a)?),
    SYS_clock_adjtime: "ix" => Simulated(time::describe_discipline(a.int(), b)?),

    "signals"
    SYS_rt_sigaction: "ixxl" => Simulated(signals::change_action(a.int(), b, c, d.number())?),
    SYS_rt_sigprocmask: "ixxl" => Simulated(Time; signals::change_mask(a.int(), b, c, d.number())?),
    SYS_rt_sigpending: "xl" => Simulated(signals::pending(a, b.number())?),
    SYS_rt_sigsuspend: "xl" => Simulated(signals::suspend(a, b.number())?),
    SYS_rt_sigtimedwait: "xxxl" => Simulated(signals::wait_for(a, b, c, d.number())?),
    SYS_pause: "" => Simulated(signals::pause()?),
    SYS_signalfd: "ixl" => Simulated(signals::open(a.int(), b, c.number(), 0)?),
    SYS_signalfd4: "ixli" => Simulated(signals::open(a.int(), b, c.number(), d.int())?),
    SYS_kill: "ii" => Simulated(signals::kill(a.int(), b.int())?),
    SYS_tkill: "ii" => Simulated(signals::kill_thread(None, a.int(), b.int(), None)?),
    SYS_tgkill: "iii" => Simulated(signals::kill_thread(Some(a.int()), b.int(), c.int(), None)?),
    SYS_rt_sigqueueinfo: "iix" => Simulated(signals::queue(a.int(), b.int(), c.read()?)?),
    SYS_rt_tgsigqueueinfo: "iiix" => Simulated(signals::kill_thread(Some(a.int()), b.int(), c.int(), Some(d.read()?))?),
    SYS_pidfd_send_signal: "iixx" => Simulated(signals::kill_open(a.int(), b.int(), c, d.int())?),
    SYS_sigaltstack: "xx" => Passed | Loaded(loader.change_signal_stack(a.number(), b.number())?),
    SYS_rt_sigreturn: "" => Passed | Loaded(loader.end_handler()),
    SYS_restart_syscall: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),

    "threads"
    SYS_futex: "xiixxx" => Simulated(threads::futex(a, b.int(), c.int() as u32, d, e, f.int() as u32)?),
    SYS_sched_yield: "" => Simulated(node::give_way()),
    SYS_sched_getaffinity: "iix" => Simulated(processes::affinity(a.int(), b.int() as u32 as usize, c)?),
    SYS_sched_setaffinity: "iix" => Simulated(processes::set_affinity(a.int(), b.int() as u32 as usize, c)?),
    SYS_sched_getscheduler: "i" => Simulated(resources::policy(a.int())?),
    SYS_sched_setscheduler: "iix" => Simulated(resources::set_policy(a.int(), Some(b.int()), c)?),
    SYS_sched_getparam: "ix" => Simulated(resources::policy(a.int()).and_then(|_| b.write(0))?),
    SYS_sched_setparam: "ix" => Simulated(resources::set_policy(a.int(), None, b)?),
    SYS_sched_rr_get_interval: "ix" => Simulated(resources::policy(a.int()).and_then(|_| b.write([0u64; 2]))?),
    SYS_getpriority: "ii" => Simulated(resources::priority(a.int() as u32, b.int())?),
    SYS_setpriority: "iii" => Simulated(resources::set_priority(a.int() as u32, b.int(), c.int())?),
    SYS_sched_get_priority_min: "i" => Simulated(resources::priority_range(a.int())?[0]),
    SYS_sched_get_priority_max: "i" => Simulated(resources::priority_range(a.int())?[1]),
    SYS_getcpu: "xx" => Simulated(a.write_optional(0).and(b.write_optional(0))?),
    // The disk has no queue.
    SYS_ioprio_get | SYS_ioprio_set: "iii" => Simulated(()),
    // For the threads of `pthread_create`, `entry::traps` takes the first two before they get here. It needs all registers.
    SYS_clone: "xxxxx" => Refused(NO_PROCESSES) | Loaded(loader.spawn(raw(all))?),
    SYS_exit: "i" => Refused(AVOID) | Loaded(loader.end_thread(a.int())),
    SYS_set_tid_address: "x" => Refused(AVOID) | Loaded(loader.clear_at_end(a.number())),
    SYS_arch_prctl: "xx" => Passed | Loaded(loader.control_thread(a.number(), b.number())?),
    SYS_set_robust_list: "xl" => Passed | Immediate(threads::set_robust_list(a.number(), b.number())?),
    SYS_get_robust_list: "ixx" => Refused(AVOID) | Simulated(threads::robust_list(a.int(), b, c)?),
    SYS_membarrier: "xx" => Passed | Immediate(Err::<(), _>(lack("membarrier", ENOSYS))?),
    SYS_clone3: "xl" => Declined,
    // All threads would share one area. The glibc of a linked program does not ask, because its call has failed after the relaunch.
    SYS_rseq: "xixx" => Absent(ENOSYS) | Declined,
    SYS_futex_waitv: "xxxxxx" => Absent(ENOSYS),
    SYS_get_thread_area | SYS_modify_ldt | SYS_sched_getattr | SYS_sched_setattr
        | SYS_set_thread_area: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),

    "processes"
    SYS_getpid: "" => Simulated(children::own().id),
    SYS_getppid: "" => Simulated(children::own().parent),
    SYS_getpgrp: "" => Simulated(children::own().group),
    SYS_getpgid: "i" => Simulated(children::ties(a.int())?.group),
    SYS_getsid: "i" => Simulated(children::ties(a.int())?.session),
    SYS_setpgid: "ii" => Simulated(children::set_group(a.int(), b.int())?),
    SYS_setsid: "" => Simulated(children::start_session()?),
    SYS_wait4: "ixix" => Simulated(children::wait_for_status(a.int(), b, c.int(), d)?),
    SYS_waitid: "iixix" => Simulated(children::wait_for_info(a.int() as u32, b.int(), c, d.int(), e)?),
    SYS_pidfd_open: "ix" => Simulated(children::open(a.int(), b.int())?),
    SYS_gettid: "" => Simulated(processes::thread_id()),
    SYS_getrlimit: "ix" => Simulated(resources::change_limit(0, a.int() as u32, Argument::NULL, b)?),
    SYS_setrlimit: "ix" => Simulated(b.read::<u64>().and_then(|_| resources::change_limit(0, a.int() as u32, b, Argument::NULL))?),
    SYS_prlimit64: "iixx" => Simulated(resources::change_limit(a.int(), b.int() as u32, c, d)?),
    SYS_prctl: "ixx" => ByArguments(controls::control_support(a.int())),
    SYS_personality: "x" => Simulated(controls::change_personality(a.int())?),
    SYS_getrusage: "ix" => Simulated(processes::usage(a.int(), b)?),
    SYS_times: "x" => Simulated(processes::times(a)?),
    SYS_sysinfo: "x" => Simulated(processes::describe_machine(a)?),
    SYS_uname: "x" => Simulated(processes::name_system(a)?),
    SYS_getrandom: "xli" => Simulated(Threads; processes::randomise(Buffers::one(a, b), c.int())?),
    SYS_exit_group: "i" => Simulated(node::end(a.int())),
    SYS_fork: "" => Refused(NO_PROCESSES) | Loaded(loader.spawn([SIGCHLD as usize, 0, 0, 0, 0, 0])?),
    SYS_vfork: "" => Refused(NO_PROCESSES) | Loaded(loader.spawn([(CLONE_VM | CLONE_VFORK | SIGCHLD) as usize, 0, 0, 0, 0, 0])?),
    SYS_execve: "sxx" =>
        Refused(NO_PROCESSES) | Loaded(loader.exec([AT_FDCWD as usize, a.number(), b.number(), c.number(), 0, 0])?),
    SYS_execveat: "dsxxx" => Refused(NO_PROCESSES) | Loaded(loader.exec(raw(all))?),
    SYS_perf_event_open: "xxxxxx" => Absent(ENOSYS),
    SYS_process_mrelease: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),
    SYS_kcmp | SYS_pidfd_getfd | SYS_process_madvise | SYS_process_vm_readv | SYS_process_vm_writev | SYS_ptrace
        | SYS_setns | SYS_unshare: "xxxxxx" => Refused(AVOID) | Absent(EPERM),

    "users and sandboxes"
    SYS_getuid: "" => Simulated(User.ids().real),
    SYS_geteuid: "" => Simulated(User.ids().effective),
    SYS_getresuid: "xxx" => Simulated(User.write([a, b, c])?),
    SYS_setuid: "i" => Simulated(User.set(a.id())?),
    SYS_setreuid: "ii" => Simulated(User.set_two(a.id(), b.id())?),
    SYS_setresuid: "iii" => Simulated(User.set_three([a.id(), b.id(), c.id()])?),
    SYS_setfsuid: "i" => Simulated(User.set_for_files(a.id())),
    SYS_getgid: "" => Simulated(Group.ids().real),
    SYS_getegid: "" => Simulated(Group.ids().effective),
    SYS_getresgid: "xxx" => Simulated(Group.write([a, b, c])?),
    SYS_setgid: "i" => Simulated(Group.set(a.id())?),
    SYS_setregid: "ii" => Simulated(Group.set_two(a.id(), b.id())?),
    SYS_setresgid: "iii" => Simulated(Group.set_three([a.id(), b.id(), c.id()])?),
    SYS_setfsgid: "i" => Simulated(Group.set_for_files(a.id())),
    SYS_getgroups: "ix" => Simulated(users::groups(a.int(), b)?),
    SYS_setgroups: "ix" => Simulated(users::set_groups(a.int() as u32, b)?),
    SYS_capget: "xx" => Simulated(users::capabilities(a, b)?),
    SYS_capset: "xx" => Simulated(users::set_capabilities(a, b)?),
    SYS_landlock_create_ruleset: "xxxxxx" => Absent(ENOSYS),
    SYS_landlock_add_rule | SYS_landlock_restrict_self | SYS_seccomp: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),
    SYS_add_key | SYS_bpf | SYS_keyctl | SYS_request_key: "xxxxxx" => Refused(AVOID) | Absent(EPERM),

    "memory"
    SYS_mmap: "xlxxil" => Simulated(Time; maps::Call::new(all).map()?) | Loaded(loader.map(raw(all))?),
    // An allocator makes these calls with its lock held, so no other thread may run.
    SYS_munmap: "xl" => Immediate(maps::Call::new(all).change(SYS_munmap)?) | Loaded(loader.change_map(SYS_munmap, raw(all))?),
    SYS_mprotect: "xlx" => Immediate(maps::Call::new(all).change(SYS_mprotect)?) | Loaded(loader.change_map(SYS_mprotect, raw(all))?),
    SYS_madvise: "xli" => Immediate(maps::Call::new(all).change(SYS_madvise)?) | Loaded(loader.change_map(SYS_madvise, raw(all))?),
    SYS_mremap: "xllxx" => Immediate(maps::Call::new(all).change(SYS_mremap)?) | Loaded(loader.change_map(SYS_mremap, raw(all))?),
    SYS_msync: "xlx" => Simulated(maps::sync(a.number(), b.number(), c.int())?),
    // The model does not list the memory of a linked program.
    SYS_mincore: "xlx" => Absent(ENOSYS) | Simulated(maps::residence(a.number(), b.number(), c)?),
    SYS_brk: "x" => Passed | Loaded(loader.move_break(a.number())),
    SYS_mlock | SYS_mlock2: "xlx" => Simulated(resources::lock_memory(b.number())?),
    SYS_mlockall: "x" => Simulated(resources::lock_memory(usize::MAX)?),
    SYS_munlock | SYS_munlockall: "xxx" => Simulated(()),
    SYS_get_mempolicy | SYS_mbind | SYS_memfd_secret | SYS_pkey_alloc | SYS_set_mempolicy
    | SYS_userfaultfd: "xxxxxx" => Absent(ENOSYS),
    SYS_memfd_create: "sx" => Simulated(opening::open_memory(a, b.int())?),
    SYS_migrate_pages | SYS_move_pages | SYS_mseal | SYS_pkey_free | SYS_pkey_mprotect
    | SYS_remap_file_pages | SYS_set_mempolicy_home_node: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),

    "System V and POSIX IPC"
    SYS_shmget: "xlx" => Refused(AVOID) | Loaded(loader.share(SYS_shmget, raw(all))?),
    SYS_shmat: "ixx" => Refused(AVOID) | Loaded(loader.share(SYS_shmat, raw(all))?),
    SYS_shmdt: "x" => Refused(AVOID) | Loaded(loader.share(SYS_shmdt, raw(all))?),
    SYS_shmctl: "iix" => Refused(AVOID) | Loaded(loader.share(SYS_shmctl, raw(all))?),
    SYS_semget: "xix" => Simulated(semaphores::get(a.int(), b.int(), c.int())?),
    SYS_semop: "ixi" => Simulated(semaphores::operate(a.int(), b, c.int() as u32, Argument::NULL)?),
    SYS_semtimedop: "ixix" => Simulated(semaphores::operate(a.int(), b, c.int() as u32, d)?),
    SYS_semctl: "iiix" => Simulated(semaphores::control(a.int(), b.int(), c.int(), d)?),
    SYS_mq_getsetattr | SYS_mq_notify | SYS_mq_open | SYS_mq_timedreceive | SYS_mq_timedsend | SYS_mq_unlink
        | SYS_msgctl | SYS_msgget | SYS_msgrcv | SYS_msgsnd: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),

    "watching files"
    SYS_inotify_init: "" => Simulated(watches::open(0)?),
    SYS_inotify_init1: "x" => Simulated(watches::open(a.int())?),
    SYS_inotify_add_watch: "isx" => Simulated(watches::add(a.int(), b.path(), c.int() as u32)?),
    SYS_inotify_rm_watch: "ii" => Simulated(watches::remove(a.int(), b.int())?),
    SYS_fanotify_init | SYS_fanotify_mark: "xxxxxx" => Refused(AVOID) | Absent(EPERM),

    "asynchronous I/O"
    // The ring of a context is a shared map, which a snapshot of a linked program would not copy.
    SYS_io_setup: "ix" => Absent(ENOSYS) | Loaded(aio::open(loader, a.int() as u32, b)?),
    SYS_io_destroy: "x" => Absent(ENOSYS) | Loaded(aio::close(loader, a)?),
    SYS_io_submit: "xlx" => Absent(ENOSYS) | Simulated(aio::submit(a, b.number(), c)?),
    SYS_io_cancel: "xxx" => Absent(ENOSYS) | Simulated(aio::cancel(a, b)?),
    SYS_io_getevents: "xllxx" => Absent(ENOSYS) | Simulated(aio::take(a, [b, c], d, e, None)?),
    SYS_io_pgetevents: "xllxxx" => Absent(ENOSYS) | Simulated(aio::take(a, [b, c], d, e, Some(f))?),
    SYS_io_uring_setup: "xxxxxx" => Absent(ENOSYS),
    SYS_io_uring_enter | SYS_io_uring_register: "xxxxxx" => Refused(AVOID) | Absent(ENOSYS),

    "administration"
    SYS_acct | SYS_clock_settime | SYS_delete_module | SYS_finit_module | SYS_init_module | SYS_ioperm | SYS_iopl
        | SYS_kexec_file_load | SYS_kexec_load | SYS_mount | SYS_pivot_root | SYS_reboot | SYS_setdomainname
        | SYS_sethostname | SYS_settimeofday | SYS_swapoff | SYS_swapon | SYS_syslog | SYS_umount2
        | SYS_vhangup: "xxxxxx" => Absent(EPERM),
    SYS_fsconfig | SYS_fsmount | SYS_fsopen | SYS_fspick | SYS_lookup_dcookie | SYS_mount_setattr | SYS_move_mount
        | SYS_open_tree | SYS_quotactl | SYS_quotactl_fd | SYS_sysfs
        | SYS_ustat: "xxxxxx" => Refused(AVOID) | Absent(EPERM),
};

/// Returns the name and the row of a call, if it has one.
pub fn find(number: c_long) -> Option<(&'static str, &'static Row)> {
    static BY_NUMBER: Index = index(AREAS);
    *BY_NUMBER.get(number as usize)?
}
