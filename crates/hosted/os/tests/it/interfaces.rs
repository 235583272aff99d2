//! The network interfaces, as libc lists them.

use std::ffi::CStr;
use std::net::{IpAddr, Ipv4Addr};

use crate::node::Node;

/// Prints each address with its interface and its netmask.
fn list(_: &str) {
    let mut next = std::ptr::null_mut();
    // SAFETY: libc returns a list, whose addresses have the type of their family.
    unsafe {
        let ip = |address: *mut libc::sockaddr| match address.as_ref()?.sa_family.into() {
            libc::AF_INET => {
                Some(Ipv4Addr::from(u32::from_be((*address.cast::<libc::sockaddr_in>()).sin_addr.s_addr)).into())
            }
            libc::AF_INET6 => Some(IpAddr::from((*address.cast::<libc::sockaddr_in6>()).sin6_addr.s6_addr)),
            _ => None,
        };
        assert_eq!(libc::getifaddrs(&mut next), 0);
        while let Some(entry) = next.as_ref() {
            if let (Some(address), Some(mask)) = (ip(entry.ifa_addr), ip(entry.ifa_netmask)) {
                let (mut name, index) = ([0; libc::IF_NAMESIZE], libc::if_nametoindex(entry.ifa_name));
                let name = CStr::from_ptr(libc::if_indextoname(index, name.as_mut_ptr())).to_string_lossy();
                let has_multicast = entry.ifa_flags & libc::IFF_MULTICAST as u32 != 0;
                println!("{index} {name} {address} {mask} {has_multicast}");
            }
            next = entry.ifa_next;
        }
    }
}

#[test]
fn getifaddrs_lists_the_invented_interfaces() {
    let mut lines = Vec::new();
    Node::new("interfaces", list).run("", |line| lines.push(line.to_owned())).unwrap();
    let expected = [
        "1 lo 127.0.0.1 255.0.0.0 false",
        "2 eth0 10.0.0.1 255.0.0.0 true",
        "1 lo ::1 ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff false",
        "2 eth0 fd00::a00:1 ffff:ffff:ffff:ffff:: true",
    ];
    assert_eq!(lines, expected);
}
