//! The calls for users, groups and capabilities.

use std::ffi::c_int;

use super::memory::Pointer;
use crate::linux::kernel::credentials::{CAPABILITY_MAX, Capability, Credentials, Ids};
use crate::linux::kernel::error::{EINVAL, EPERM, Error};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::with;

/// `NGROUPS_MAX`.
const GROUPS_MAX: usize = 65_536;
/// The versions of `capget` and `capset`. The first one has sets of 32 bits.
const VERSIONS: [u32; 3] = [0x1998_0330, 0x2007_1026, 0x2008_0522];
/// Each secure bit has its lock in the next higher one.
const LOCKS: c_int = 0b1010_1010;

/// Whose ids a call concerns.
#[derive(Clone, Copy)]
pub enum Subject {
    User,
    Group,
}

impl Subject {
    pub fn ids(self) -> Ids {
        with(|kernel| match self {
            Subject::User => kernel.process.credentials.user,
            Subject::Group => kernel.process.credentials.group,
        })
    }

    /// Carries out `getresuid` or `getresgid`.
    pub fn write(self, outs: [Pointer; 3]) -> Result<(), Error> {
        let Ids { real, effective, saved, .. } = self.ids();
        outs.into_iter().zip([real, effective, saved]).try_for_each(|(out, id)| out.write(id))
    }

    /// Carries out `setuid` or `setgid`.
    pub fn set(self, id: Option<u32>) -> Result<(), Error> {
        let (id, old) = (id.ok_or(EINVAL)?, self.ids());
        let new = if self.is_privileged() { Ids::all(id) } else { Ids { effective: id, files: id, ..old } };
        self.change(new, id == old.real || id == old.saved)
    }

    /// Carries out `setreuid` or `setregid`.
    pub fn set_two(self, real: Option<u32>, effective: Option<u32>) -> Result<(), Error> {
        let old = self.ids();
        let mut new = Ids { real: real.unwrap_or(old.real), ..Ids::all(effective.unwrap_or(old.effective)) };
        if real.is_none() && effective.is_none_or(|id| id == old.real) {
            new.saved = old.saved;
        }
        self.change(new, [old.real, old.effective].contains(&new.real) && old.contain(new.effective))
    }

    /// Carries out `setresuid` or `setresgid`.
    pub fn set_three(self, ids @ [real, effective, saved]: [Option<u32>; 3]) -> Result<(), Error> {
        let old = self.ids();
        let (real, saved) = (real.unwrap_or(old.real), saved.unwrap_or(old.saved));
        let new = Ids { real, saved, ..Ids::all(effective.unwrap_or(old.effective)) };
        self.change(new, ids.into_iter().flatten().all(|id| old.contain(id)))
    }

    /// Carries out `setfsuid` or `setfsgid`. They return the old id, even after a failure.
    pub fn set_for_files(self, id: Option<u32>) -> u32 {
        let old = self.ids();
        _ = id.map(|files| self.change(Ids { files, ..old }, old.contain(files)));
        old.files
    }

    fn is_privileged(self) -> bool {
        let needed = match self {
            Subject::User => Capability::Setuid,
            Subject::Group => Capability::Setgid,
        };
        with(|kernel| kernel.process.credentials.can(needed))
    }

    /// `is_harmless` tells that the change needs no capability.
    fn change(self, new: Ids, is_harmless: bool) -> Result<(), Error> {
        if !is_harmless && !self.is_privileged() {
            return Err(EPERM);
        }
        with(|kernel| {
            kernel.process.change_credentials(|own| match self {
                Subject::User => own.become_user(new),
                Subject::Group => own.group = new,
            })
        });
        Ok(())
    }
}

pub fn groups(room: c_int, out: Pointer) -> Result<usize, Error> {
    let groups = with(|kernel| kernel.process.credentials.groups.clone());
    match room {
        0 => {}
        _ if room < groups.len() as c_int => return Err(EINVAL),
        _ => out.write_all(&groups)?,
    }
    Ok(groups.len())
}

pub fn set_groups(count: u32, list: Pointer) -> Result<(), Error> {
    with(|kernel| {
        kernel.process.credentials.require(Capability::Setgid)?;
        let mut groups = list.read_all(Some(count as usize).filter(|count| *count <= GROUPS_MAX).ok_or(EINVAL)?)?;
        groups.sort_unstable();
        let groups = Some(groups).filter(|it| !it.contains(&u32::MAX)).ok_or(EINVAL)?;
        kernel.process.change_credentials(|own| own.groups = groups);
        Ok(())
    })
}

/// Returns the number of words in each set. Libraries give a wrong version to learn the right one.
fn words(header: Pointer) -> Result<usize, Error> {
    match header.read()? {
        version if version == VERSIONS[0] => Ok(1),
        version if VERSIONS.contains(&version) => Ok(2),
        _ => header.write(VERSIONS[2]).and(Err(EINVAL)),
    }
}

/// Carries out `capget`.
pub fn capabilities(header: Pointer, out: Pointer) -> Result<(), Error> {
    let words = match words(header) {
        Ok(_) | Err(EINVAL) if out.is_null() => return Ok(()),
        words => words?,
    };
    let id = Some(header.at(4).read()?).filter(|id| *id >= 0).ok_or(EINVAL)?;
    let sets = with(|kernel| kernel.relative(id).map(|process| process.credentials.capabilities))?;
    let word = |shift: u32| [sets.effective, sets.permitted, sets.inheritable].map(|set| (set >> shift) as u32);
    out.write_all(&[word(0), word(32)][..words])
}

/// Carries out `capset`.
pub fn set_capabilities(header: Pointer, sets: Pointer) -> Result<(), Error> {
    let (words, id) = (words(header)?, header.at(4).read::<u32>()?);
    with(|kernel| {
        if id != 0 && id != kernel.process.threads.running() {
            return Err(EPERM);
        }
        let words: Vec<[u32; 3]> = sets.read_all(words)?;
        let join = |set: usize| words.iter().rev().fold(0, |high, word| high << 32 | u64::from(word[set]));
        let sets = [0, 1, 2].map(|set| join(set) & ((2 << CAPABILITY_MAX) - 1));
        kernel.process.change_credentials(|own| own.set_capabilities(sets))
    })
}

/// Carries out the operations of `prctl` that concern capabilities, and refuses all others.
pub fn control(own: &mut Credentials, operation: c_int, argument: usize, detail: usize) -> Result<c_int, Error> {
    let (may_change, sets, bits) = (own.require(Capability::Setpcap), &mut own.capabilities, own.secure_bits);
    // libcap asks until it has found the last capability.
    let set_of = |number: usize| if number <= CAPABILITY_MAX { Ok(1u64 << number) } else { Err(EINVAL) };
    match (operation, argument as c_int) {
        (libc::PR_CAPBSET_READ, _) => return Ok((sets.bounding & set_of(argument)? != 0).into()),
        (libc::PR_CAPBSET_DROP, _) => sets.bounding &= !may_change.and(set_of(argument))?,
        (libc::PR_GET_SECUREBITS, _) => return Ok(bits),
        (libc::PR_SET_SECUREBITS, new) => {
            let fixed = !0xff | bits & LOCKS | (bits & LOCKS) >> 1;
            own.secure_bits = if (new ^ bits) & fixed == 0 { may_change.and(Ok(new)) } else { Err(EPERM) }?;
        }
        (libc::PR_GET_KEEPCAPS, _) => return Ok((bits & libc::SECBIT_KEEP_CAPS != 0).into()),
        (libc::PR_SET_KEEPCAPS, 0 | 1) if bits & libc::SECBIT_KEEP_CAPS_LOCKED != 0 => return Err(EPERM),
        (libc::PR_SET_KEEPCAPS, 0) => own.secure_bits &= !libc::SECBIT_KEEP_CAPS,
        (libc::PR_SET_KEEPCAPS, 1) => own.secure_bits |= libc::SECBIT_KEEP_CAPS,
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_IS_SET) => return Ok((sets.ambient & set_of(detail)? != 0).into()),
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_LOWER) => sets.ambient &= !set_of(detail)?,
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_CLEAR_ALL) if detail == 0 => sets.ambient = 0,
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_RAISE) => {
            let raised = set_of(detail)? & sets.permitted & sets.inheritable;
            if raised == 0 || bits & libc::SECBIT_NO_CAP_AMBIENT_RAISE != 0 {
                return Err(EPERM);
            }
            sets.ambient |= raised;
        }
        (libc::PR_SET_KEEPCAPS | libc::PR_CAP_AMBIENT, _) => return Err(EINVAL),
        _ => return Err(Limit::ProcessControl.into()),
    }
    Ok(0)
}
