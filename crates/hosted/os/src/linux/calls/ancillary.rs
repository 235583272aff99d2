//! The control messages of `sendmsg` and `recvmsg`.

use std::ffi::c_int;

use libc::{SCM_CREDENTIALS, SCM_RIGHTS, SOL_SOCKET};

use crate::linux::kernel::Kernel;
use crate::linux::kernel::credentials::Capability;
use crate::linux::kernel::error::{EINVAL, EPERM, ETOOMANYREFS, Error};
use crate::linux::kernel::machine::Family;
use crate::linux::kernel::options::number_at;
use crate::linux::kernel::process::Process;
use crate::linux::kernel::socket::{Control, Enclosures, Identity, Received};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::with;

/// The length of a `cmsghdr`.
const HEAD_LEN: usize = 16;
/// `SCM_MAX_FD`.
const OBJECTS_MAX: usize = 253;

pub fn parse(mut bytes: &[u8]) -> Result<Vec<Control>, Error> {
    let mut controls = Vec::new();
    while bytes.len() >= HEAD_LEN {
        let (len, level, kind) = (number_at(bytes, 0)? as usize, number_at(bytes, 8)?, number_at(bytes, 12)?);
        controls.push(Control { level, kind, bytes: bytes.get(HEAD_LEN..len).ok_or(EINVAL)?.into() });
        bytes = bytes.get(len.next_multiple_of(8)..).unwrap_or_default();
    }
    Ok(controls)
}

/// Reads the control messages of `SOL_SOCKET`. The running thread then holds the objects.
pub fn enclose(kernel: &mut Kernel, family: Family, controls: &[Control]) -> Result<Enclosures, Error> {
    let mut enclosures = kernel.process.enclosures();
    for Control { kind, bytes, .. } in controls.iter().filter(|control| control.level == SOL_SOCKET) {
        let numbers: Vec<u32> = bytes.as_chunks().0.iter().copied().map(u32::from_ne_bytes).collect();
        match (family, *kind) {
            (Family::Unix, SCM_RIGHTS) if enclosures.objects.len() + numbers.len() <= OBJECTS_MAX => {
                for descriptor in numbers {
                    enclosures.objects.push(kernel.adopted_object(descriptor as c_int)?);
                }
            }
            (Family::Unix, SCM_CREDENTIALS) if bytes.len() == size_of::<Identity>() => {
                (enclosures.sender, enclosures.is_signed) =
                    (vouch(&kernel.process, [numbers[0], numbers[1], numbers[2]])?, true);
            }
            (Family::Unix, _) => return Err(EINVAL),
            (_, SCM_RIGHTS | SCM_CREDENTIALS) => {}
            _ => return Err(Limit::SocketControl.into()),
        }
    }
    if !enclosures.objects.is_empty() && kernel.machine.unix.in_flight > kernel.process.descriptors_end() {
        kernel.process.credentials.require(Capability::SysResource).or(Err(ETOOMANYREFS))?;
    }
    enclosures.objects.iter().for_each(|object| kernel.hold(*object));
    Ok(enclosures)
}

/// Fails unless the process may claim this identity.
fn vouch(process: &Process, claimed @ [id, user, group]: Identity) -> Result<Identity, Error> {
    if user == u32::MAX || group == u32::MAX {
        return Err(EINVAL);
    }
    let own = &process.credentials;
    let is_true = id == process.ties.id
        && (own.user.contain(user) || own.can(Capability::Setuid))
        && (own.group.contain(group) || own.can(Capability::Setgid));
    is_true.then_some(claimed).ok_or(EPERM)
}

/// Returns the control messages for a buffer, and whether some did not fit. Each object gets a descriptor, or is closed.
pub fn deliver(received: &Received, room: usize, flags: c_int) -> (Vec<u8>, bool) {
    let (mut written, mut is_cut) = (Vec::new(), false);
    for control in &received.controls {
        is_cut |= !append(control, &mut written, room);
    }
    let fitting = (room - written.len()).saturating_sub(HEAD_LEN) / size_of::<c_int>();
    let (kept, lost) = received.objects.split_at(fitting.min(received.objects.len()));
    let flags = if flags & libc::MSG_CMSG_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC };
    let descriptors = kept.iter().flat_map(|object| with(|kernel| kernel.describe(*object, flags, 0)));
    let bytes: Vec<u8> = descriptors.flat_map(c_int::to_ne_bytes).collect();
    lost.iter().for_each(|object| with(|kernel| kernel.machine.release(*object)));
    is_cut |= bytes.len() / size_of::<c_int>() < received.objects.len();
    if !bytes.is_empty() {
        append(&Control { level: SOL_SOCKET, kind: SCM_RIGHTS, bytes }, &mut written, room);
    }
    (written, is_cut)
}

/// Returns whether the whole message fits.
fn append(Control { level, kind, bytes }: &Control, written: &mut Vec<u8>, room: usize) -> bool {
    let len = (HEAD_LEN + bytes.len()).min(room - written.len());
    if len >= HEAD_LEN {
        written.extend(&[&len.to_ne_bytes()[..], &level.to_ne_bytes(), &kind.to_ne_bytes(), bytes].concat()[..len]);
        written.resize(written.len().next_multiple_of(8).min(room), 0);
    }
    len == HEAD_LEN + bytes.len()
}
