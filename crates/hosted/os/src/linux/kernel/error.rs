//! The reasons for which a call has no value.

use std::ffi::c_int;
use std::{fmt, io};

use serde::{Deserialize, Serialize};

use super::unsupported::{LIMITS, Limit};

/// The program sees only the first kind. The dispatch of a call handles the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Error {
    /// An error number of Linux.
    Errno(c_int),
    /// The call begins again, unless a handler without `SA_RESTART` has run.
    Restart,
    /// The call begins again after any handler.
    Resume,
    /// The call has met this descriptor, which was open before the node started.
    Inherited(c_int),
    /// A file would grow beyond `RLIMIT_FSIZE`. The thread gets `SIGXFSZ` and `EFBIG`.
    FileSize,
    /// The model lacks this use of the call.
    Refused(Limit),
}

impl Error {
    /// The number for the program.
    ///
    /// # Panics
    /// If the error is one for the dispatch.
    pub fn number(self) -> c_int {
        let Error::Errno(number) = self else { panic!("expected an error for the program, received {self:?}") };
        number
    }

    /// The value of RAX after the call.
    pub fn register(self) -> usize {
        -self.number() as isize as usize
    }
}

impl From<Limit> for Error {
    fn from(limit: Limit) -> Error {
        Error::Refused(limit)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Error::Errno(number) => io::Error::from_raw_os_error(number).fmt(f),
            Error::FileSize => EFBIG.fmt(f),
            Error::Restart | Error::Resume => f.write_str("a signal has interrupted the call"),
            Error::Inherited(descriptor) => write!(f, "descriptor {descriptor} belongs to the test"),
            Error::Refused(limit) => write!(f, "{} is not simulated", LIMITS[limit as usize].0),
        }
    }
}

macro_rules! errors {
    ($($name:ident)*) => {
        $(pub const $name: Error = Error::Errno(libc::$name);)*

        impl Error {
            /// Its name in C.
            pub fn name(self) -> Option<&'static str> {
                match self {
                    $($name => Some(stringify!($name)),)*
                    _ => None,
                }
            }
        }
    };
}

errors! {
    E2BIG EACCES EADDRINUSE EADDRNOTAVAIL EAFNOSUPPORT EAGAIN EALREADY EBADF EBUSY ECHILD ECONNABORTED ECONNREFUSED
    ECONNRESET EDEADLK EDESTADDRREQ EDOM EEXIST EFAULT EFBIG EIDRM EINPROGRESS EINTR EINVAL EIO EISCONN EISDIR ELIBBAD
    ELOOP EMFILE EMSGSIZE ENAMETOOLONG ENETUNREACH ENFILE ENOBUFS ENODEV ENOENT ENOEXEC ENOMEM ENOPROTOOPT ENOSPC ENOSYS
    ENOTCONN ENOTDIR ENOTEMPTY ENOTSOCK ENOTTY ENXIO EOPNOTSUPP EOVERFLOW EPERM EPIPE EPROTO EPROTONOSUPPORT EPROTOTYPE
    ERANGE EROFS ESOCKTNOSUPPORT ESPIPE ESRCH ETIMEDOUT ETOOMANYREFS ETXTBSY EXDEV
}
