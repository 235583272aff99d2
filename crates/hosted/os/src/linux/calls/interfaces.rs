//! The requests of netdevice(7). Each takes an `ifreq`: the name of an interface, and a value.

use std::ffi::c_int;
use std::net::Ipv4Addr;

use super::memory::Pointer;
use crate::linux::kernel::error::{EADDRNOTAVAIL, ENODEV, ENOTTY, Error};
use crate::linux::kernel::net::address;
use crate::linux::kernel::net::interface::Interface;
use crate::linux::kernel::unsupported::Limit;

const NAME_LEN: usize = 16;
const REQUEST_LEN: usize = 40;
const SIOCGIFTXQLEN: libc::Ioctl = 0x8942;

/// `domain` is that of the socket.
pub fn answer(host: Ipv4Addr, domain: c_int, request: libc::Ioctl, argument: Pointer) -> Result<(), Error> {
    let all = Interface::all(host);
    let value: fn(&Interface) -> Vec<u8> = match request {
        libc::SIOCGIFCONF => return list(&all, argument),
        libc::SIOCGIFNAME => {
            let index: u32 = argument.at(NAME_LEN).read()?;
            let found = all.iter().find(|it| it.index == index).ok_or(ENODEV)?;
            return argument.write_bytes(&name(found)[..=found.name().len()]);
        }
        libc::SIOCGIFINDEX => |it| it.index.to_ne_bytes().into(),
        libc::SIOCGIFFLAGS => |it| (it.flags as u16).to_ne_bytes().into(),
        libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR => |it| socket_address(it.address),
        libc::SIOCGIFBRDADDR => |it| socket_address(it.broadcast),
        libc::SIOCGIFNETMASK => |_| socket_address(Ipv4Addr::new(255, 0, 0, 0)),
        libc::SIOCGIFMTU => |it| it.mtu.to_ne_bytes().into(),
        libc::SIOCGIFHWADDR => |it| [&it.kind.to_ne_bytes()[..], &it.mac].concat(),
        libc::SIOCGIFMETRIC => |_| vec![0; 4],
        libc::SIOCGIFMAP => |_| vec![0; REQUEST_LEN - NAME_LEN],
        SIOCGIFTXQLEN => |_| 1_000u32.to_ne_bytes().into(),
        // Linux reads the `ifreq` first.
        libc::SIOCSIFLINK..=libc::SIOCETHTOOL => {
            return argument.bytes(REQUEST_LEN).and(Err(Limit::InterfaceRequest.into()));
        }
        _ => return Err(Limit::InterfaceRequest.into()),
    };
    let asked = argument.text_below(NAME_LEN)?.unwrap_or_default();
    let is_for_address =
        matches!(request, libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR | libc::SIOCGIFBRDADDR | libc::SIOCGIFNETMASK);
    // A name such as `lo:1` means a further address of the interface.
    match all.iter().find(|it| Some(it.name().as_bytes()) == asked.split(|byte| *byte == b':').next()) {
        _ if is_for_address && domain != libc::AF_INET => Err(ENOTTY),
        None => Err(ENODEV),
        Some(_) if is_for_address && asked.contains(&b':') => Err(EADDRNOTAVAIL),
        Some(found) => argument.at(NAME_LEN).write_bytes(&value(found)),
    }
}

/// Fills an `ifconf` with as many interfaces as fit. Without a buffer, it gets the length for all.
fn list(all: &[Interface], ifconf: Pointer) -> Result<(), Error> {
    let (room, out) = (ifconf.read::<c_int>()?.max(0) as usize, ifconf.at(8).follow()?);
    let mut bytes: Vec<u8> =
        all.iter().flat_map(|it| [name(it), socket_address(it.address), vec![0; 8]].concat()).collect();
    if !out.is_null() {
        bytes.truncate(room - room % REQUEST_LEN);
        out.write_bytes(&bytes)?;
    }
    ifconf.write(bytes.len() as c_int)
}

fn name(interface: &Interface) -> Vec<u8> {
    format!("{:\0<NAME_LEN$}", interface.name()).into_bytes()
}

fn socket_address(ip: Ipv4Addr) -> Vec<u8> {
    address::write(libc::AF_INET, (ip, 0).into())
}
