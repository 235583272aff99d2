//! The uses of simulated calls that the model lacks.
//!
//! They end the run of a linked program, whose author can change it. An executable gets an error, because most servers have a fallback.

use std::ffi::c_int;

use libc::{EINVAL, ENOPROTOOPT, ENOSYS, EOPNOTSUPP, EPERM};
use serde::{Deserialize, Serialize};

use self::Answer::{Fatal, Named, Numbered};

/// What an executable gets.
#[derive(Clone, Copy)]
pub enum Answer {
    /// This error. The report lists the name.
    Named(&'static str, c_int),
    /// This error. The report lists the call with the arguments at these positions.
    Numbered(&'static [usize], c_int),
    /// No kernel would fail here, so the run ends.
    Fatal,
}

macro_rules! limits {
    ($($limit:ident: $name:literal, $way_out:literal, $answer:expr;)*) => {
        /// A use of a simulated call that is refused.
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
        pub enum Limit {
            $($limit),*
        }

        /// The description, the way out and the answer of each one, in their order.
        pub const LIMITS: &[(&str, &str, Answer)] = &[$(($name, $way_out, $answer)),*];
    };
}

limits! {
    CancelOnSet: "`TFD_TIMER_CANCEL_ON_SET`",
        "compare the wall clock with the monotonic one instead", Named("TFD_TIMER_CANCEL_ON_SET", EINVAL);
    FixedMap: "a shared map at a fixed address, of a file that a linked program has open for writing",
        "reserve the addresses with a map of that file, or let the kernel choose them", Fatal;
    FutexOperation: "a requeue of a futex with priority inheritance",
        "use a lock that only waits and wakes, such as those of `std`", Numbered(&[1], ENOSYS);
    HostDescriptors: "more real files, mapped files and `memfd`s than the host lets one process open",
        "raise the hard limit of `ulimit -n`", Fatal;
    HostMemory: "more memory than the host lets one process map",
        "raise `ulimit -v` and `ulimit -d`, which limit the address space", Fatal;
    HugeFile: "more than 1 GiB of data in one file",
        "configure smaller files", Fatal;
    HugeStep: "more than 1 GiB of writes to files, without a wait in between",
        "configure smaller files", Fatal;
    InheritedDescriptor: "a socket, pipe or removed file that the test has opened",
        "open it within the program", Fatal;
    InterfaceRequest: "a rare `ioctl` for the network, or one that changes it",
        "ask `getifaddrs` instead", Numbered(&[1], EOPNOTSUPP);
    NetlinkRequest: "a netlink request other than for all interfaces, addresses, routes or sockets",
        "ask `getifaddrs` or `ProgramContext::host` instead", Named("rtnetlink", EOPNOTSUPP);
    PacketPipe: "`O_DIRECT` for a pipe",
        "use a pair of `SOCK_SEQPACKET` sockets", Named("pipe_O_DIRECT", EINVAL);
    SocketControl: "a control message of `SOL_SOCKET` for TCP or UDP",
        "set the option for the whole socket", Named("cmsg_SOL_SOCKET", EINVAL);
    ProcessControl: "a rare operation of `prctl`",
        "turn off the sandbox or the hardening of the program in this test", Numbered(&[0], EINVAL);
    ProcessorSleep: "a sleep for processor time",
        "turn off the profiler in this test", Numbered(&[0], EOPNOTSUPP);
    LowerMemory: "a lower limit for the memory of a linked program",
        "leave this limit as it is in this test", Fatal;
    Lease: "a lease or `F_NOTIFY`",
        "use a lock or inotify instead", Numbered(&[1], EINVAL);
    SocketOption: "a rare socket option",
        "leave this option at its default in this test", Numbered(&[1, 2], ENOPROTOOPT);
    StoppingItself: "a signal that stops a process",
        "use the fault `pause`", Named("SIGSTOP", EPERM);
    UrgentData: "`MSG_OOB`",
        "send the byte in the stream, or over a second connection", Named("MSG_OOB", EOPNOTSUPP);
}
